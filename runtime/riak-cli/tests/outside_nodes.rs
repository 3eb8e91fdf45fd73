//! Tests of URLs that also name a node outside of the cluster.

use std::fmt::Write;
use std::io::Read;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use riak_client::operation::ErrorFrame;
use riak_client::riak_repl::RpbReplGetClusterIdResp;
use riak_client::server::{Failure, Outbox, Service};
use riak_client::{Frame, MessageCode};
use riak_testkit::{Cluster, Faults, Node, Proxy};

use crate::{Outcome, command_for, riak, riak_with_input, run, until};

/// Returns the input of an import: objects in the bucket `b` with values of 1,000 bytes.
fn lines(count: usize) -> String {
    (0..count).fold(String::new(), |mut lines, key| {
        writeln!(lines, r#"{{"bucket":"b","key":"{key}","values":[{{"value":"{key:01000}"}}]}}"#).unwrap();
        lines
    })
}

/// Three members with 20 objects, and an empty node.
struct Nodes {
    cluster: Cluster,
    empty: Node,
}

impl Nodes {
    async fn start() -> Self {
        let cluster = Node::builder().nodes(3).start().await.unwrap();
        riak_with_input(&cluster[0], &["import"], lines(20).as_bytes()).text();
        Self { cluster, empty: Node::start().await.unwrap() }
    }

    fn run(&self, args: &[&str], input: &str) -> Outcome {
        let url = self.cluster.url().replace("riak://", &format!("riak://{},", self.empty.addr()));
        run(command_for(&url, args), input.as_bytes())
    }
}

/// Checks that an export has all objects of [`Nodes`], or has failed and has no last line.
#[track_caller]
fn assert_whole_or_failed(exported: &Outcome) {
    let end =
        String::from_utf8_lossy(&exported.stdout).lines().find(|line| line.contains("\"end\"")).map(str::to_owned);
    assert_eq!(end.as_deref(), (exported.code == 0).then_some(r#"{"end":{"objects":20}}"#), "{}", exported.stderr);
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_name_an_empty_node_once_and_do_not_use_it() {
    let nodes = Nodes::start().await;
    let message = format!("riak-cli: {} is outside of the cluster", nodes.empty.addr());
    for (args, expected) in [
        (&["export", "b"][..], r#"{"end":{"objects":20}}"#),
        (&["ls", "b"], "19\n"),
        (&["get", "b", "19"], "00019"),
        (&["put", "other", "k", "v"], ""),
        (&["import", "--replace"], ""),
    ] {
        // A command does not wait long for the response that shows a node to be outside.
        let is_named = (0..100).any(|_| {
            let outcome = nodes.run(args, &lines(20));
            assert!(outcome.text().contains(expected), "{args:?}");
            outcome.stderr.matches(&message).count() == 1
        });
        assert!(is_named, "{args:?}");
    }
    for _ in 0..10 {
        assert_whole_or_failed(&nodes.run(&["export", "b"], ""));
    }
    assert_eq!(riak(&nodes.empty, &["ls"]).text(), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ping_marks_a_node_outside_of_the_cluster() {
    let nodes = Nodes::start().await;
    let pinged = nodes.run(&["ping"], "");
    let output = String::from_utf8(pinged.stdout).unwrap();
    let marked: Vec<&str> = output.lines().filter(|line| line.ends_with(" ms  outside of the cluster")).collect();
    assert!(marked.len() == 1 && marked[0].starts_with(&format!("{} ", nodes.empty.addr())), "{output}");
    assert_eq!((pinged.code, &*pinged.stderr), (4, "riak-cli: 1 of 4 nodes are outside of the cluster\n"));
    assert_eq!(run(command_for(&nodes.cluster.url(), &["ping"]), b"").text().lines().count(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_waits_for_members_that_are_slower_than_the_empty_node() {
    let nodes = Nodes::start().await;
    let proxy = Proxy::start(nodes.cluster[0].addr(), 1).await.unwrap();
    proxy.set_faults(Faults::new().latency(Duration::from_millis(300)));
    let url = format!("riak://{},{}", nodes.empty.addr(), proxy.addr());
    let is_whole = (0..10).any(|_| {
        let exported = run(command_for(&url, &["export", "b"]), b"");
        assert_whole_or_failed(&exported);
        exported.code == 0
    });
    assert!(is_whole);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_fails_if_only_the_empty_node_responds() {
    let nodes = Nodes::start().await;
    nodes.cluster.iter().for_each(Node::stop);
    let url = format!("riak://{},{}?timeout=1s", nodes.empty.addr(), nodes.cluster[0].addr());
    for (args, input) in
        [(&["export", "b"][..], String::new()), (&["import"], lines(1)), (&["get", "b", "0"], String::new())]
    {
        let failed = run(command_for(&url, args), input.as_bytes());
        assert_eq!(failed.code, 1, "{}", failed.stderr);
    }
    assert!(nodes.empty.store().is_empty());

    // A member is used even if its peers are down.
    nodes.cluster[0].restart().await.unwrap();
    let put = run(command_for(&nodes.cluster.url(), &["put", "b", "k", "v"]), b"");
    assert_eq!((put.code, &*put.stderr), (0, ""));
}

/// Names a cluster of its own, and counts how often it is asked for that.
#[derive(Clone, Default)]
struct IdRequests(Arc<AtomicUsize>);

impl Service for IdRequests {
    fn serves(&self, code: u8) -> bool {
        code == u8::from(MessageCode::RpbReplGetClusterIdReq)
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, _: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        self.0.fetch_add(1, Ordering::Relaxed);
        outbox.answer(&RpbReplGetClusterIdResp::new("empty"))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_fails_if_a_node_that_it_has_called_loses_its_data() {
    let cluster = Node::builder().nodes(3).start().await.unwrap();
    riak_with_input(&cluster[0], &["import"], lines(1_000).as_bytes()).text();
    let mut export = command_for(&format!("{}?timeout=3s", cluster.url()), &["export", "b"]);
    let mut child = export.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // The export is then blocked, because the rest of its output is not read.
    child.stdout.as_mut().unwrap().take(500_000).read_to_end(&mut Vec::new()).unwrap();

    cluster[2].stop();
    let requests = IdRequests::default();
    let mut empty = None;
    until(async || {
        empty = Node::builder().bind(cluster[2].addr()).with_service(requests.clone()).start().await.ok();
        empty.is_some()
    })
    .await;
    // The second request shows that the client has the response to the first one.
    until(async || requests.0.load(Ordering::Relaxed) >= 2 || child.try_wait().unwrap().is_some()).await;

    let output = child.wait_with_output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(stderr.contains(&format!("{} got requests, and is now outside", cluster[2].addr())), "{stderr}");
    assert_eq!(output.status.code(), Some(1));
    assert!(!String::from_utf8(output.stdout).unwrap().contains("\"end\""));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_fails_if_its_only_node_loses_its_data() {
    let node = Node::start().await.unwrap();
    riak_with_input(&node, &["import"], lines(1_000).as_bytes()).text();
    let mut export = command_for(&node.url(), &["export", "b"]);
    let mut child = export.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // The export is then blocked, because the rest of its output is not read.
    child.stdout.as_mut().unwrap().take(500_000).read_to_end(&mut Vec::new()).unwrap();

    node.stop();
    let mut empty = None;
    until(async || {
        empty = Node::builder().bind(node.addr()).start().await.ok();
        empty.is_some()
    })
    .await;

    let output = child.wait_with_output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(stderr.contains(&format!("{} got requests, and is now outside", node.addr())), "{stderr}");
    assert_eq!(output.status.code(), Some(1));
    assert!(!String::from_utf8(output.stdout).unwrap().contains("\"end\""));
}
