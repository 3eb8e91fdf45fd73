//! Tests of `import` into a bucket whose objects an application has changed.

use riak_client::MessageCode;
use riak_client::riak::RpbBucketProps;
use riak_testkit::Node;
use serde_json::{Value, json};

use crate::{node, riak, riak_with_input};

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
async fn an_object_is_completed_only_if_it_has_the_oldest_siblings() {
    let node = node().await;
    let exported = ["open", "paid", "sent"];
    // The key, and the values before and after the import.
    let cases: [(&str, &[&str], &[&str]); 4] = [
        ("resolved", &["paid"], &["paid"]),
        ("with-gap", &["open", "sent"], &["open", "sent"]),
        ("with-new-value", &["open", "returned"], &["open", "returned"]),
        ("interrupted", &["open", "paid"], &exported),
    ];
    let existing = cases.map(|(key, before, _)| line_with_siblings(key, before)).concat();
    riak_with_input(&node, &["import"], existing.as_bytes()).text();
    let backup = cases.map(|(key, ..)| line_with_siblings(key, &exported)).concat();
    let imported = riak_with_input(&node, &["import"], backup.as_bytes());
    assert_eq!((imported.code, imported.stderr), (0, format!("{NOTICE}objects written: 1, left as they are: 3\n")));
    for (key, _, after) in cases {
        let object: Value = riak(&node, &["get", "-t", "accounts", "orders", key, "--json"]).text().parse().unwrap();
        let siblings = object["values"].as_array().unwrap();
        let mut values: Vec<&str> = siblings.iter().map(|sibling| sibling["value"].as_str().unwrap()).collect();
        values.sort_unstable();
        assert_eq!(values, after, "{key}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_says_that_only_replace_restores_a_changed_object() {
    let node = node().await;
    let import = |args: &[&str], input: &str| {
        let imported = riak_with_input(&node, args, input.as_bytes());
        assert!(imported.stdout.is_empty());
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
async fn consistent_node() -> Node {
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
