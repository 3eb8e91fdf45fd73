//! Tests that each request of `export`, `import` and `ls` waits for nodes that restart.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use futures_util::future::join_all;
use riak_client::operation::ErrorFrame;
use riak_client::riak_kv::{RpbContent, RpbListKeysReq, RpbListKeysResp, RpbPutReq};
use riak_client::server::{ErrorReply, Failure, Outbox, Service};
use riak_client::{Frame, MessageCode, Riak};
use riak_testkit::Node;

use crate::gate::GatedNode;
use crate::{Outcome, command, node, riak, run, until, without_indexes};

/// Runs a command, and restarts the node at the request that follows the first `passing` ones.
async fn run_with_restart(node: &GatedNode, passing: usize, args: &[&str], input: &'static [u8]) -> Outcome {
    node.hold_after(passing);
    let command = command(node, args);
    let command = thread::spawn(move || run(command, input));
    until(async || node.is_holding() || command.is_finished()).await;
    assert!(node.is_holding(), "{args:?}");
    node.crash_and_restart(|| command.is_finished()).await;
    command.join().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_listing_goes_on_with_the_page_that_has_failed() {
    let node = GatedNode::start(MessageCode::RpbIndexReq).await;
    let keys: Vec<String> = (0..10_500).map(|number| format!("{number:05}")).collect();
    let put = |key: &String| RpbPutReq { key: Some(key.clone().into()), ..RpbPutReq::new("b", RpbContent::new("v")) };
    let results = Riak::connect(node.addr()).await.unwrap().bulk().put_many(keys.iter().map(put)).all().await;
    assert!(results.iter().all(Result::is_ok));

    let listed = run_with_restart(&node, 1, &["ls", "b"], b"").await;
    assert!(listed.text().lines().eq(&keys));
    let exported = run_with_restart(&node, 1, &["export", "b"], b"").await;
    assert_eq!(exported.text().lines().last(), Some(r#"{"end":{"objects":10500}}"#));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_request_of_each_kind_waits_for_a_restart() {
    let line = br#"{"type":"accounts","bucket":"b","key":"k","values":[{"value":"v","indexes":[["n_int","1"]]}]}"#;
    let export = ["export", "-t", "accounts", "b"];
    let cases = [
        (MessageCode::RpbGetBucketTypeReq, &export[..], r#""props":{"allow_mult":true"#),
        (MessageCode::RpbIndexReq, &export, r#"{"end":{"objects":1}}"#),
        (MessageCode::RpbGetReq, &export, r#"{"end":{"objects":1}}"#),
        (MessageCode::RpbIndexReq, &["ls", "-t", "accounts"], "b\n"),
        (MessageCode::RpbIndexReq, &["ls", "-t", "accounts", "b", "--index", "n_int=1"], "k\n"),
        // The request that checks the bucket type.
        (MessageCode::RpbGetReq, &["import"], ""),
    ];
    // Concurrently, because each command waits for seconds.
    join_all(cases.map(async |(code, args, expected)| {
        let node = GatedNode::start(code).await;
        riak(&node, &["put", "-t", "accounts", "b", "k", "v", "--index", "n_int=1"]).text();
        let outcome = run_with_restart(&node, 0, args, line).await;
        assert!(outcome.text().contains(expected), "{code:?}, {args:?}: {}", outcome.text());
    }))
    .await;
}

/// While a node restarts, the other nodes cannot cover all partitions.
#[tokio::test(flavor = "multi_thread")]
async fn listings_wait_until_enough_nodes_are_up() {
    let node = node().await;
    riak(&node, &["put", "b", "k", "v"]).text();
    let fail = |node: &Node, code| node.fail_next(code, "insufficient_vnodes_available", 7);
    fail(&node, MessageCode::RpbListBucketsReq);
    assert_eq!(riak(&node, &["ls"]).text(), "b\n");
    fail(&node, MessageCode::RpbIndexReq);
    assert_eq!(riak(&node, &["ls", "b"]).text(), "k\n");
    let node = without_indexes(node);
    fail(&node, MessageCode::RpbListKeysReq);
    assert_eq!(riak(&node, &["ls", "b", "--scan"]).text(), "k\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_listing_fails_if_the_outage_outlasts_the_timeout() {
    let node = node().await;
    node.fail_next(MessageCode::RpbIndexReq, "insufficient_vnodes_available", usize::MAX);
    let url = format!("{}?timeout=1s", node.url());
    riak(&node, &["--url", &url, "ls", "b"]).assert_fails(1, "");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_fails_if_a_page_outlasts_the_query_timeout() {
    let node = GatedNode::start(MessageCode::RpbIndexReq).await;
    riak(&node, &["put", "b", "k", "v"]).text();
    let export = |options| riak(&node, &["--url", &format!("{}?{options}", node.url()), "export", "b"]);
    assert_eq!(export("query_timeout=1h").text().lines().last(), Some(r#"{"end":{"objects":1}}"#));

    node.hold_after(0);
    let failed = export("timeout=1s&query_timeout=200ms");
    assert_eq!(failed.code, 1, "{}", failed.stderr);
    assert!(!String::from_utf8_lossy(&failed.stdout).contains(r#"{"end":"#));
}

/// Lists the keys `a` and `b`. Its first listing fails between them.
#[derive(Default)]
struct BrokenScan {
    has_failed: AtomicBool,
}

impl Service for BrokenScan {
    fn serves(&self, code: u8) -> bool {
        code == u8::from(MessageCode::RpbListKeysReq)
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, _: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        let chunk = |key: &'static str| RpbListKeysResp { keys: vec![key.into()], ..RpbListKeysResp::default() };
        let mut replies = outbox.replies::<RpbListKeysReq>();
        replies.send(&chunk("a")).await?;
        if !self.has_failed.swap(true, Ordering::Relaxed) {
            return Err(ErrorReply::new("timeout").into());
        }
        replies.send(&chunk("b")).await?;
        replies.finish().await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scan_that_breaks_off_starts_over_and_lists_each_key_once() {
    let node = without_indexes(Node::builder().with_service(BrokenScan::default()).start().await.unwrap());
    assert_eq!(riak(&node, &["ls", "b", "--scan"]).text(), "a\nb\n");
}
