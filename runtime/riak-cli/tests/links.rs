//! Tests that commands keep the difference between an empty and an absent part of a link.

use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbLink};
use riak_client::{Location, Riak};
use riak_testkit::Node;
use serde_json::{Value, json};

use crate::{node, riak, riak_with_input};

fn location() -> Location {
    Location::new("users", "ada").of_type("accounts")
}

fn link(parts: [Option<&'static str>; 3]) -> RpbLink {
    let [bucket, key, tag] = parts.map(|part| part.map(Into::into));
    RpbLink { bucket, key, tag, ..RpbLink::default() }
}

async fn siblings(node: &Node) -> Vec<RpbContent> {
    Riak::connect(node.addr()).await.unwrap().kv().get(location().get()).await.unwrap().content
}

/// Imports an object with these siblings. Each pair is a sibling's value, and the tag of its link.
fn import(node: &Node, siblings: &[(&str, &Value)]) {
    let values: Vec<_> =
        siblings.iter().map(|(value, tag)| json!({"value": value, "links": [["b", "k", tag]]})).collect();
    let line = json!({"type": "accounts", "bucket": "users", "key": "ada", "values": values});
    riak_with_input(node, &["import"], line.to_string().as_bytes()).text();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_and_a_put_keep_empty_and_absent_parts() {
    let parts = [None, Some(""), Some("name")];
    let links = parts.map(|bucket| parts.map(|key| parts.map(|tag| link([bucket, key, tag])))).concat().concat();
    let usermeta = vec![RpbPair::new("empty").with_value("")];
    let (source, copy) = (node().await, node().await);
    let client = Riak::connect(source.addr()).await.unwrap();
    for value in ["one", "other"] {
        let content = RpbContent { links: links.clone(), usermeta: usermeta.clone(), ..RpbContent::new(value) };
        client.objects().store_blindly(&location(), content).await.unwrap();
    }
    let assert_kept = async |count| {
        let found: Vec<_> = siblings(&copy).await.into_iter().map(|it| (it.links, it.usermeta)).collect();
        assert_eq!(found, vec![(links.clone(), usermeta.clone()); count]);
    };

    let exported = riak(&source, &["export", "-t", "accounts", "users"]);
    for _ in 0..2 {
        riak_with_input(&copy, &["import"], exported.text().as_bytes()).text();
        assert_kept(2).await;
    }
    riak(&copy, &["put", "-t", "accounts", "users", "ada", "changed", "--force"]).text();
    assert_kept(1).await;
    // Released commits can read these forms.
    assert!(exported.text().contains(r#"["name","",{"base64":""}]"#), "{}", exported.text());
}

#[tokio::test(flavor = "multi_thread")]
async fn an_empty_string_is_imported_as_an_absent_part() {
    let node = node().await;
    import(&node, &[("one", &json!(""))]);
    assert_eq!(siblings(&node).await[0].links, [link([Some("b"), Some("k"), None])]);
}
