//! Calls beside a listing, which keeps its connection until it has been read.

use std::assert_matches;
use std::collections::BTreeSet;

use riak_client::riak_kv::{RpbContent, RpbListKeysReq, RpbPutReq};
use riak_client::{Blob, CallError, NotSent, Riak};
use riak_testkit::Node;

use crate::connect;
use crate::in_memory::start_in_memory;

async fn put_objects(riak: &Riak, bucket: &'static str, count: usize) {
    for key in 0..count {
        let put = RpbPutReq { key: Some(key.to_string().into()), ..RpbPutReq::new(bucket, RpbContent::new("v")) };
        riak.kv().put(put).await.unwrap();
    }
}

#[tokio::test]
async fn a_loop_over_a_listing_can_list_another_bucket() {
    let riak = connect().await;
    put_objects(&riak, "outer", 20).await;
    put_objects(&riak, "inner", 5).await;
    let kv = riak.kv();
    let mut found = BTreeSet::new();
    let mut outer = kv.list_keys(RpbListKeysReq::new("outer")).await.unwrap();
    while let Some(part) = outer.next().await {
        for key in part.unwrap().keys {
            let inner = kv.list_keys(RpbListKeysReq::new("inner")).await.unwrap().all().await.unwrap();
            let inner: BTreeSet<Blob> = inner.into_iter().flat_map(|part| part.keys).collect();
            assert_eq!(inner.len(), 5);
            found.insert(key);
        }
    }
    assert_eq!(found.len(), 20);
}

/// A stream is read from the socket only as fast as the caller reads it.
#[tokio::test(start_paused = true)]
async fn streams_lease_connections_and_return_them() {
    let (_node, riak) = start_in_memory(Node::builder().part_size(10), "stream_buffer=1&max_streams=2").await;
    put_objects(&riak, "b", 200).await;
    let list = async || riak.kv().list_keys(RpbListKeysReq::new("b")).await;
    let (first, second) = (list().await.unwrap(), list().await.unwrap());
    assert_eq!(riak.stats().nodes[0].pool.streams, 2);
    let error = list().await.unwrap_err();
    assert_matches!(error.cause(), CallError::NotSent(NotSent::PoolTimeout { .. }), "{error:?}");
    // Unary calls continue while streams are open.
    put_objects(&riak, "other", 1).await;
    drop(second);
    assert_eq!(first.all().await.unwrap().iter().map(|part| part.keys.len()).sum::<usize>(), 200);

    let before = riak.stats().nodes[0].pool.connects;
    list().await.unwrap().all().await.unwrap();
    let pool = riak.stats().nodes[0].pool;
    assert_eq!((pool.connects, pool.streams), (before, 0), "the first one's connection is used again");
}
