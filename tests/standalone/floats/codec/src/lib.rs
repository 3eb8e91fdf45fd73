//! Tests that a program that depends only on `riak-runtime` and `serde_json` reads floats in the JSON of messages exactly.
#![cfg(test)]

use riak_runtime::RiakMessage;
use riak_runtime::json::ProtoJson;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, RiakMessage, Serialize, Deserialize)]
struct Place {
    #[riak(tag = 1)]
    longitude: f64,
    #[riak(tag = 2)]
    height: f32,
}

/// Without its feature `float_roundtrip`, `serde_json` reads one in eight of these numbers as an adjacent number.
#[test]
fn every_float_is_read_as_it_was_written() {
    let mut rng = fastrand::Rng::with_seed(1);
    for _ in 0..10_000 {
        let (longitude, height) = (f64::from_bits(rng.u64(..)), f32::from_bits(rng.u32(..)));
        for longitude in [longitude, rng.f64() * 360.0 - 180.0, 31.245_270_191_439_438] {
            if !longitude.is_finite() || !height.is_finite() {
                continue;
            }
            let place = Place { longitude, height };
            let text = serde_json::to_string(&ProtoJson(&place)).unwrap();
            assert_eq!(serde_json::from_str::<ProtoJson<Place>>(&text).unwrap().0, place);
            let text = serde_json::to_string(&place).unwrap();
            assert_eq!(serde_json::from_str::<Place>(&text).unwrap(), place);
        }
    }
}
