//! Tests of `import` into a bucket whose objects an application has changed.

use riak_client::MessageCode;
use riak_client::riak::RpbBucketProps;
use riak_testkit::Node;
use serde_json::{Value, json};

use crate::gate::GatedNode;
use crate::{command, node, riak, riak_with_input, run, until};

const NOTICE: &str =
    "existing objects are not overwritten; --replace overwrites them, and with them all changes since the export\n";

/// Returns the line of an object in `accounts/orders`, whose siblings were written in the order of `values`. The line
/// lists them in the opposite order, because Riak returns siblings in any order.
fn line_with_siblings(key: &str, values: &[&str]) -> String {
    let sibling = |(second, value)| json!({"value": value, "last_modified": format!("2026-01-31T12:00:0{second}Z")});
    let values: Vec<Value> = values.iter().enumerate().rev().map(sibling).collect();
    format!("{}\n", json!({"type": "accounts", "bucket": "orders", "key": key, "values": values}))
}

#[tokio::test(flavor = "multi_thread")]
async fn only_replace_brings_back_a_sibling_that_was_removed() {
    let node = node().await;
    let exported = ["open", "paid", "sent"];
    let cases: [(&str, &[&str]); 5] = [
        ("resolved", &["paid"]),
        ("with-gap", &["open", "sent"]),
        ("with-new-value", &["open", "returned"]),
        // An interrupted import would leave these two as well.
        ("oldest", &["open"]),
        ("two-oldest", &["open", "paid"]),
    ];
    let values = |key| {
        let object: Value = riak(&node, &["get", "-t", "accounts", "orders", key, "--json"]).text().parse().unwrap();
        let siblings = object["values"].as_array().unwrap().iter();
        let mut values: Vec<String> = siblings.map(|sibling| sibling["value"].as_str().unwrap().to_owned()).collect();
        values.sort_unstable();
        values
    };
    let existing = cases.map(|(key, before)| line_with_siblings(key, before)).concat();
    riak_with_input(&node, &["import"], existing.as_bytes()).text();
    let backup = cases.map(|(key, _)| line_with_siblings(key, &exported)).concat();
    let imported = riak_with_input(&node, &["import"], backup.as_bytes());
    imported.assert_fails(4, "objects written: 0, left as they are: 3, failed: 2");
    for key in ["oldest", "two-oldest"] {
        let error = imported.stderr.lines().find(|line| line.contains(&format!("orders/{key}: "))).unwrap();
        assert!(error.contains("only the oldest of the exported siblings") && error.ends_with("--replace"), "{error}");
    }
    for (key, before) in cases {
        assert_eq!(values(key), before, "{key}");
    }
    riak_with_input(&node, &["import", "--replace"], backup.as_bytes()).text();
    for (key, _) in cases {
        assert_eq!(values(key), exported, "{key}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_completes_the_siblings_that_it_has_begun_itself() {
    let node = GatedNode::start(MessageCode::RpbPutReq).await;
    node.hold_after(1);
    let (import, line) = (command(&node, &["import"]), line_with_siblings("k", &["open", "paid", "sent"]));
    let import = std::thread::spawn(move || run(import, line.as_bytes()));
    until(async || node.is_holding() || import.is_finished()).await;
    node.crash_and_restart(|| import.is_finished()).await;
    import.join().unwrap().text();
    riak(&node, &["get", "-t", "accounts", "orders", "k"]).assert_fails(1, "3 siblings");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_says_that_only_replace_restores_a_changed_object() {
    let node = node().await;
    let import = |args: &[&str], input: &str| {
        let imported = riak_with_input(&node, args, input.as_bytes());
        assert_eq!(imported.stdout, b"");
        (imported.code, imported.stderr)
    };
    let backup = r#"{"bucket":"users","key":"ada","values":[{"value":"good"}]}"#;
    assert_eq!(import(&["import"], backup), (0, "objects written: 1\n".to_owned()));
    riak(&node, &["put", "users", "ada", "damaged"]).text();

    let summary = "objects written: 0, left as they are: 1";
    assert_eq!(import(&["import"], backup), (0, format!("{NOTICE}{summary}\n")));
    let (code, messages) = import(&["import"], &format!("{backup}\n{{}}\n"));
    assert!(code == 4 && messages.ends_with(&format!("{NOTICE}riak-cli: {summary}, failed: 1\n")), "{messages}");
    assert_eq!(riak(&node, &["get", "users", "ada"]).text(), "damaged");

    assert_eq!(import(&["import", "--replace"], backup), (0, "objects written: 1\n".to_owned()));
    assert_eq!(riak(&node, &["get", "users", "ada"]).text(), "good");
}

/// Starts a node with the strongly consistent bucket type `strong`.
pub(crate) async fn consistent_node() -> Node {
    let props = RpbBucketProps { consistent: Some(true), ..RpbBucketProps::default() };
    Node::builder().bucket_type("strong", &props).start().await.unwrap()
}

const CONSISTENT_LINE: &[u8] = br#"{"type":"strong","bucket":"b","key":"k","values":[{"value":"imported"}]}"#;

/// Riak's error for a strongly consistent write that conflicts with another one.
const CONFLICT: &str = "failed";

#[tokio::test(flavor = "multi_thread")]
async fn a_write_is_repeated_after_a_conflict() {
    let node = consistent_node().await;
    // The first import creates the object, and the second one replaces it.
    for args in [&["import"][..], &["import", "--replace"]] {
        node.fail_next(MessageCode::RpbPutReq, CONFLICT, 1);
        let imported = riak_with_input(&node, args, CONSISTENT_LINE);
        assert_eq!((imported.code, &*imported.stderr), (0, "objects written: 1\n"));
        assert_eq!(riak(&node, &["get", "-t", "strong", "b", "k"]).text(), "imported");
        riak(&node, &["put", "-t", "strong", "b", "k", "changed"]).text();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_object_fails_if_each_write_has_a_conflict() {
    let node = consistent_node().await;
    riak(&node, &["put", "-t", "strong", "b", "k", "changed"]).text();
    node.fail_next(MessageCode::RpbPutReq, CONFLICT, usize::MAX);
    // The import repeats a write for as long as a call may take.
    let url = format!("{}?timeout=5s", node.url());
    riak_with_input(&node, &["--url", &url, "import", "--replace"], CONSISTENT_LINE)
        .assert_fails(4, "objects written: 0, failed: 1");
}
