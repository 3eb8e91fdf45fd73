//! Runs the recipe of `docs/extending-riak.md` that gives a generated client the carrier of `riak-client`.

use riak_runtime::Blob;
use riak_runtime::client::{Call, CallOptions, With};
use riak_testkit::Node;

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

#[tokio::test(start_paused = true)]
async fn the_client_returns_no_key_before_the_range_unless_it_skips_the_checks() {
    let (_node, riak) = start_in_memory(Node::builder(), "").await;
    let checked = include!(concat!(env!("OUT_DIR"), "/over_carrier.rs"));
    store_orders(&checked).await;
    assert_eq!(keys_after_foreign_continuation(&checked).await, ["bob-1"]);

    let unchecked = RiakKv::new(With::new(riak.carrier(), CallOptions::new().unchecked(true)));
    assert_eq!(keys_after_foreign_continuation(&unchecked).await, ["ada-2"]);
}
