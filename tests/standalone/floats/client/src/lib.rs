//! Tests that a program that depends only on `riak-client` reads floats exactly, in objects and in results of map-reduce.
#![cfg(test)]

use riak_client::riak_kv::{RpbMapRedReq, RpbMapRedResp};
use riak_client::riak_services::{RiakMapReduceServer, RiakMapReduceService};
use riak_client::server::{Failure, Replies, Server};
use riak_client::typed::{Format, Json};
use riak_client::{Inputs, Riak};
use serde::{Deserialize, Serialize};
use serde_json::Value;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Place {
    longitude: f64,
    measured: Value,
}

/// Without its feature `float_roundtrip`, `serde_json` reads this number as an adjacent one.
const LONGITUDE: f64 = 31.245_270_191_439_438;

#[test]
fn a_float_in_an_object_is_read_as_it_was_written() {
    for step in 0..10_000 {
        let longitude = LONGITUDE + f64::from(step) / 997.0;
        let place = Place { longitude, measured: longitude.into() };
        let read: Place = Json::decode(&Json::encode(&place).unwrap()).unwrap();
        assert_eq!(read, place);
    }
}

struct Longitude;

impl RiakMapReduceServer for Longitude {
    async fn run(&self, _: RpbMapRedReq, replies: &mut Replies<'_, RpbMapRedResp>) -> Result<(), Failure> {
        let response = Some(format!("[{LONGITUDE}]").into());
        replies.send(&RpbMapRedResp { phase: Some(0), response, ..RpbMapRedResp::default() }).await?;
        replies.send(&RpbMapRedResp { done: Some(true), ..RpbMapRedResp::default() }).await
    }
}

#[tokio::test]
async fn a_float_that_map_reduce_returns_is_exact() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(Server::default().serve(listener, RiakMapReduceService(Longitude)));
    let riak = Riak::connect(address).await.unwrap();
    let found: Vec<f64> = riak.map_reduce_over(Inputs::bucket("b")).map_object_value().all().await.unwrap();
    assert_eq!(found, [LONGITUDE]);
}
