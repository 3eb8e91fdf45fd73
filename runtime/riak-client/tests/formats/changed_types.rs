//! An update by an old program fails, or keeps what a new program has stored: with random values, in all three formats.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr};

use ciborium::Value;
use fastrand::Rng;
use riak_client::Blob;
use riak_client::typed::{Cbor, Format, Json, MessagePack};
use serde::{Deserialize, Serialize};

use crate::random_values::{SEEDS, write_cbor};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Log<E> {
    updates: u32,
    events: Vec<E>,
    children: BTreeMap<String, Log<E>>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Old {
    Move(i32, i32),
    Cancelled,
    Login { from: Ipv4Addr },
    Colour(Option<[f32; 3]>),
    Hash([u8; 16]),
    Size(u8, u8, #[serde(skip_deserializing)] u8),
    Unchanged(u8, [u8; 2]),
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum New {
    Move(i32, i32, i32),
    Cancelled(String),
    Login { from: Ipv6Addr },
    Colour(Option<[f32; 4]>),
    Hash(Blob),
    Size(u8, u8, #[serde(skip_deserializing)] u8),
    Unchanged(u8, [u8; 2]),
}

impl Log<New> {
    /// Only CBOR reads `Size`, so `has_sizes` is false for the other formats.
    fn random(rng: &mut Rng, levels: u8, has_sizes: bool) -> Self {
        let events = (0..rng.u8(..5)).map(|_| match rng.u8(..30) {
            0 => New::Move(rng.i32(..), rng.i32(..), rng.i32(..)),
            1 => New::Cancelled("x".repeat(rng.usize(..9))),
            2 => New::Login { from: rng.u128(..).into() },
            3 => New::Colour(Some([rng.f32(); 4])),
            4 => New::Hash((0..rng.u8(17..=32)).map(|_| rng.u8(..)).collect::<Vec<_>>().into()),
            5..15 if has_sizes => New::Size(rng.u8(..), rng.u8(..), 0),
            _ => New::Unchanged(rng.u8(..), [rng.u8(..); 2]),
        });
        let events = events.collect();
        let children = (0..rng.u8(..=levels)).map(|n| (format!("c{n}"), Self::random(rng, levels - 1, has_sizes)));
        Self { updates: 0, events, children: children.collect() }
    }

    /// Returns the paths of the events whose variant has changed.
    fn changed_paths(&self) -> Vec<String> {
        let is_changed = |index: &usize| !matches!(self.events[*index], New::Size(..) | New::Unchanged(..));
        let mut paths: Vec<_> = (0..self.events.len()).filter(is_changed).map(|n| format!("events[{n}]")).collect();
        for (name, child) in &self.children {
            paths.extend(child.changed_paths().iter().map(|path| format!("children.{name}.{path}")));
        }
        paths
    }
}

fn check<F: Format<Log<Old>> + Format<Log<New>>>(has_sizes: bool, store: fn(&Log<New>, &mut Rng) -> Blob) {
    let mut refusals = 0;
    for seed in 0..SEEDS {
        let mut rng = Rng::with_seed(seed);
        let new = Log::random(&mut rng, 2, has_sizes);
        match <F as Format<Log<Old>>>::decode(&store(&new, &mut rng)) {
            Ok(old) => {
                let updated = F::encode(&Log { updates: 1, ..old }).unwrap();
                assert_eq!(F::decode(&updated), Ok(Log { updates: 1, ..new }), "seed {seed}");
            }
            Err(fault) => {
                let field = fault.field.as_deref().unwrap_or_default();
                assert!(new.changed_paths().iter().any(|path| field.starts_with(path)), "seed {seed}: {fault}");
                refusals += 1;
            }
        }
    }
    assert!((SEEDS / 4..SEEDS * 3 / 4).contains(&refusals), "{refusals} refusals");
}

#[test]
fn an_update_of_json_fails_or_keeps_the_data() {
    check::<Json>(false, |log, _| Json::encode(log).unwrap());
}

#[test]
fn an_update_of_message_pack_fails_or_keeps_the_data() {
    check::<MessagePack>(false, |log, _| MessagePack::encode(log).unwrap());
}

#[test]
fn an_update_of_cbor_fails_or_keeps_the_data() {
    check::<Cbor>(true, |log, rng| {
        let tree: Value = Cbor::decode(&Cbor::encode(log).unwrap()).unwrap();
        let mut bytes = Vec::new();
        write_cbor(&tree, rng, &mut bytes);
        bytes.into()
    });
}
