//! Tests of copies over a link on which 64 objects at a time would not arrive within the timeout.

use riak_testkit::{Faults, Node, Proxy};

use crate::copies::objects_by_key;
use crate::{Outcome, command_for, riak, run};

/// Each object takes 40 ms, so 64 of them take 2.6 s.
const OBJECT_LEN: usize = 20_000;
const BYTES_PER_SECOND: u64 = 500_000;

/// Runs a command over a slow link. Options shorten the time limits of the client. On a busy machine, a single object can
/// exceed them, so a command that fails is repeated with longer limits and a link that is slower by the same factor.
async fn run_over_slow_link(node: &Node, args: &[&str], input: &str) -> Outcome {
    let mut factor = 1;
    loop {
        let proxy = Proxy::start(node.addr(), 1).await.unwrap();
        proxy.set_faults(Faults::new().bytes_per_second(BYTES_PER_SECOND / factor));
        let url = format!("riak://{}?timeout={}ms", proxy.addr(), 600 * factor);
        let outcome = run(command_for(&url, args), input.as_bytes());
        if outcome.code == 0 || factor == 16 {
            return outcome;
        }
        factor *= 4;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_over_a_slow_link_is_complete() {
    let node = Node::start().await.unwrap();
    // After the small objects, the link seems to be fast enough for 64 objects at a time.
    let line = |key: usize| {
        let value = "x".repeat(if key < 100 { 1 } else { OBJECT_LEN });
        format!("{{\"bucket\":\"b\",\"key\":\"{key:03}\",\"values\":[{{\"value\":\"{value}\"}}]}}\n")
    };
    let lines: String = (0..180).map(line).collect();
    run_over_slow_link(&node, &["import", "--replace"], &lines).await.text();
    assert_eq!(objects_by_key(riak(&node, &["export", "b"]).text()), objects_by_key(&lines));
    let exported = run_over_slow_link(&node, &["export", "b"], "").await;
    assert_eq!(objects_by_key(exported.text()), objects_by_key(&lines));
}
