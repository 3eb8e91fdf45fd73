//! Runs the two recipes that add `Checked` to a generated client, with other types than those of `riak-client`.
//!
//! The build script copies the recipes from `docs/generated-code.md` and `docs/extending-riak.md`.

use std::error::Error;
use std::time::Duration;

use riak_runtime::Blob;
use riak_runtime::client::{Call, Connection};
use riak_testkit::Node;
use tokio::time::Instant;

use crate::in_memory::start_in_memory;
use crate::without_client::generated;
use generated::riak::RpbPair;
use generated::riak_kv::rpb_index_req::IndexQueryType;
use generated::riak_kv::{RpbContent, RpbIndexReq, RpbPutReq};
use generated::riak_services::RiakKv;

async fn store_orders(kv: &RiakKv<impl Call + Clone>) {
    for (user, key) in [("ada", "ada-1"), ("ada", "ada-2"), ("bob", "bob-1")] {
        let content = RpbContent::new("order").with_indexes([RpbPair::new("user_bin").with_value(user)]);
        kv.put(RpbPutReq::new("orders", content).with_key(key)).await.unwrap();
    }
}

/// Returns the query for a page with one order of this user.
fn page_of(user: &str) -> RpbIndexReq {
    let query = RpbIndexReq::new("orders", "user_bin", IndexQueryType::Range).with_max_results(1);
    query.with_range_min(user).with_range_max(format!("{user}~"))
}

/// Queries Bob's orders with the continuation of a query for Ada's.
async fn keys_after_foreign_continuation(kv: &RiakKv<impl Call + Clone>) -> Vec<Blob> {
    let continuation = kv.index(page_of("ada")).await.unwrap().continuation.unwrap();
    kv.index(page_of("bob").with_continuation(continuation)).await.unwrap().keys
}

#[tokio::test]
async fn a_checked_connection_returns_no_key_before_the_range() -> Result<(), Box<dyn Error>> {
    let node = Node::start().await?;
    let checked = include!(concat!(env!("OUT_DIR"), "/checked_connection.rs"));
    store_orders(&checked).await;
    assert_eq!(keys_after_foreign_continuation(&checked).await, ["bob-1"]);

    let unchecked = RiakKv::new(Connection::connect(node.addr()).await?);
    assert_eq!(keys_after_foreign_continuation(&unchecked).await, ["ada-2"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_checked_carrier_returns_no_key_before_the_range() {
    let (_node, riak) = start_in_memory(Node::builder(), "").await;
    let checked = include!(concat!(env!("OUT_DIR"), "/checked_carrier.rs"));
    store_orders(&checked).await;
    assert_eq!(keys_after_foreign_continuation(&checked).await, ["bob-1"]);

    let unchecked = RiakKv::new(riak.carrier());
    assert_eq!(keys_after_foreign_continuation(&unchecked).await, ["ada-2"]);
}

#[tokio::test(start_paused = true)]
async fn query_timeout_ends_a_slow_page_only_on_a_checked_carrier() {
    let (node, riak) = start_in_memory(Node::builder(), "query_timeout=2s").await;
    let checked = include!(concat!(env!("OUT_DIR"), "/checked_carrier.rs"));
    store_orders(&checked).await;
    node.set_delay(Duration::from_secs(4));

    let unchecked = RiakKv::new(riak.carrier());
    assert_eq!(unchecked.index(page_of("bob")).await.unwrap().keys, ["bob-1"]);

    let start = Instant::now();
    let error = checked.index(page_of("bob")).await.unwrap_err();
    assert!(error.is_timeout(), "{error}");
    // Rounded up, because the node is told to give up slightly earlier.
    assert_eq!(start.elapsed().as_millis().div_ceil(1000), 2);
}
