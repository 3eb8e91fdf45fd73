//! Tests of `put` and `delete` with the clock of an earlier `get`.

use riak_client::riak_kv::RpbContent;
use riak_client::{Location, MessageCode, Riak};
use riak_testkit::Node;
use serde_json::Value;

use crate::existing_objects::consistent_node;
use crate::gate::GatedNode;
use crate::{Outcome, command, node, riak, run, until};

/// Runs a command for the object `users/ada` in a bucket type.
fn on_ada(node: &Node, bucket_type: &str, command: &str, args: &[&str]) -> Outcome {
    riak(node, &[&[command, "-t", bucket_type, "users", "ada"], args].concat())
}

fn clock(node: &Node, bucket_type: &str) -> String {
    on_ada(node, bucket_type, "get", &["--json"]).text().parse::<Value>().unwrap()["vclock"].to_string()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_after_the_read_is_not_destroyed() {
    for (node, bucket_type) in [(node().await, "accounts"), (consistent_node().await, "strong")] {
        let ada = |command, args: &[&str]| on_ada(&node, bucket_type, command, args);
        ada("put", &["first", "--index", "age_int=37"]).text();
        let old = clock(&node, bucket_type);
        ada("put", &["in between", "--keep-indexes"]).text();
        ada("put", &["late", "--vclock", &old]).assert_fails(5, "users/ada was changed or deleted");
        ada("delete", &["--vclock", &old]).assert_fails(5, "users/ada was changed or deleted");
        assert_eq!(ada("get", &[]).text(), "in between");

        ada("put", &["again", "--vclock", &clock(&node, bucket_type)]).assert_fails(2, "the terms of age_int");
        ada("put", &["again", "--keep-indexes", "--vclock", &clock(&node, bucket_type)]).text();
        assert_eq!(ada("get", &[]).text(), "again");
        assert!(ada("get", &["--json"]).text().contains("age_int"));

        let last = clock(&node, bucket_type);
        ada("delete", &["--vclock", &last]).text();
        ada("put", &["revived", "--vclock", &last]).assert_fails(5, "was changed or deleted");
        ada("get", &[]).assert_fails(3, "no such object");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_after_the_commands_own_read_is_not_destroyed() {
    let node = GatedNode::start(MessageCode::RpbPutReq).await;
    on_ada(&node, "accounts", "put", &["first"]).text();
    let put = command(&node, &["put", "-t", "accounts", "users", "ada", "late", "--vclock", &clock(&node, "accounts")]);
    node.hold_after(0);
    let put = std::thread::spawn(move || run(put, b""));
    until(async || node.is_holding() || put.is_finished()).await;
    on_ada(node.backend(), "accounts", "put", &["in between"]).text();
    node.open();
    put.join().unwrap().assert_fails(5, "was changed");
    assert_eq!(on_ada(&node, "accounts", "get", &[]).text(), "in between");
}

#[tokio::test(flavor = "multi_thread")]
async fn siblings_that_arise_during_a_put_are_not_destroyed() {
    let node = GatedNode::start(MessageCode::RpbPutReq).await;
    on_ada(&node, "accounts", "put", &["first"]).text();
    let put = command(&node, &["put", "-t", "accounts", "users", "ada", "late"]);
    node.hold_after(0);
    let put = std::thread::spawn(move || run(put, b""));
    until(async || node.is_holding() || put.is_finished()).await;
    let client = Riak::connect(node.backend().addr()).await.unwrap();
    let ada = Location::new("users", "ada").of_type("accounts");
    client.objects().store_blindly(&ada, RpbContent::new("other")).await.unwrap();
    node.open();
    put.join().unwrap().assert_fails(2, "has 2 siblings");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_put_with_their_clock_replaces_siblings() {
    let node = node().await;
    let client = Riak::connect(node.addr()).await.unwrap();
    for value in ["one", "other"] {
        let ada = Location::new("users", "ada").of_type("accounts");
        client.objects().store_blindly(&ada, RpbContent::new(value)).await.unwrap();
    }
    on_ada(&node, "accounts", "put", &["both", "--vclock", &clock(&node, "accounts")]).text();
    assert_eq!(on_ada(&node, "accounts", "get", &[]).text(), "both");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_clock_is_refused_where_it_cannot_protect() {
    let node = node().await;
    let ada = |command, args: &[&str]| on_ada(&node, "default", command, args);
    ada("put", &["first"]).text();
    let clock = clock(&node, "default");
    ada("put", &["second", "--vclock", &clock]).assert_fails(1, "the bucket keeps no siblings");
    ada("delete", &["--vclock", &clock]).assert_fails(1, "the bucket keeps no siblings");
    // What a script has after a `get` that has failed.
    for missing in ["", "null"] {
        ada("put", &["second", "--vclock", missing]).assert_fails(2, "pass the member `vclock` of `get --json`");
    }
    assert_eq!(ada("get", &[]).text(), "first");
}
