//! Tests of copies in which plain values meet data types.

use riak_client::riak_kv::RpbContent;
use riak_client::{Location, MapUpdate, MessageCode, Riak, Update};
use riak_testkit::Node;
use serde_json::{Value, json};

use crate::copies::objects_by_key;
use crate::{node, riak, riak_with_input};

/// Starts a node with the map `maps/users/ada`.
async fn node_with_map() -> (Node, Riak) {
    let node = node().await;
    let client = Riak::connect(node.addr()).await.unwrap();
    let ada = Location::new("users", "ada").of_type("maps");
    client.convergent().update(&ada, MapUpdate::new().assign("city", "Ulm")).await.unwrap();
    (node, client)
}

#[tokio::test(flavor = "multi_thread")]
async fn plain_values_are_not_imported_into_a_bucket_type_for_data_types() {
    let (node, _) = node_with_map().await;
    for key in ["a", "ada"] {
        riak(&node, &["put", "users", key, "plain"]).text();
    }
    let maps = || riak(&node, &["export", "-t", "maps", "users"]).text().to_owned();
    let (maps_before, plain) = (maps(), riak(&node, &["export", "users"]).text().to_owned());
    let refusal = "the bucket type maps is for data types";
    for args in [&["import", "-t", "maps"][..], &["import", "-t", "maps", "--replace"]] {
        riak_with_input(&node, args, plain.as_bytes()).assert_fails(1, refusal);
    }
    // The bucket type is checked even if an earlier line has a map for it.
    let lines = br#"{"type":"maps","bucket":"others","key":"k","data":{"map":{"city_register":"Ulm"}}}
{"type":"maps","bucket":"users","key":"ada","values":[{"value":"plain"}]}"#;
    riak_with_input(&node, &["import", "--replace"], lines).assert_fails(1, refusal);
    // A check that fails does not count as permission.
    node.fail_next(MessageCode::DtFetchReq, "{crash,here}", 1);
    riak_with_input(&node, &["import", "-t", "maps", "--replace"], plain.as_bytes()).assert_fails(1, "{crash,here}");
    assert_eq!(maps(), maps_before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bucket_of_maps_is_copied_with_its_plain_values() {
    let ((node, client), copy) = (node_with_map().await, node().await);
    let bob = Location::new("users", "bob").of_type("maps");
    client.objects().store_blindly(&bob, RpbContent::new("plain")).await.unwrap();
    let export = |node| riak(node, &["export", "-t", "maps", "users"]).text().to_owned();
    riak_with_input(&copy, &["import"], export(&node).as_bytes()).text();
    assert_eq!(riak(&copy, &["get", "-t", "maps", "users", "bob"]).text(), "plain");
    assert_eq!(objects_by_key(&export(&copy)), objects_by_key(&export(&node)));

    let reversed: Vec<_> = export(&node).lines().rev().map(|line| format!("{line}\n")).collect();
    riak_with_input(&copy, &["import"], reversed.concat().as_bytes()).assert_fails(1, "put its first line first");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_counter_with_a_plain_sibling_fails_to_be_exported() {
    let node = node().await;
    let client = Riak::connect(node.addr()).await.unwrap();
    riak(&node, &["props", "b", "allow_mult=true"]).text();
    let tombstone = RpbContent { deleted: Some(true), ..RpbContent::new("") };
    for (key, sibling) in [("mixed", RpbContent::new("plain")), ("once-deleted", tombstone)] {
        client.convergent().update(&Location::new("b", key), Update::increment(5)).await.unwrap();
        client.objects().store_blindly(&Location::new("b", key), sibling).await.unwrap();
    }
    let exported = riak(&node, &["export", "b"]);
    assert_eq!(exported.code, 4, "{}", exported.stderr);
    let error = "default/b/mixed: the object has a data type and a plain value as siblings";
    assert!(exported.stderr.contains(error), "{}", exported.stderr);
    // The export has no last line, so it does not count as complete.
    assert_eq!(
        String::from_utf8(exported.stdout).unwrap(),
        "{\"export\":{\"bucket\":\"b\"}}\n{\"bucket\":\"b\",\"key\":\"once-deleted\",\"data\":{\"counter\":5}}\n"
    );

    let shown: Value = riak(&node, &["get", "b", "mixed", "--json"]).text().parse().unwrap();
    assert_eq!((&shown["data"], &shown["values"][0]["value"]), (&json!({"counter": 5}), &json!("plain")));
    riak(&node, &["get", "b", "mixed"]).assert_fails(1, error);
    assert_eq!(riak(&node, &["get", "b", "once-deleted"]).text(), "5\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replacing_import_neither_leaves_nor_makes_a_mixed_key() {
    let (node, client) = node_with_map().await;
    for key in ["ada", "plain"] {
        let location = Location::new("users", key).of_type("maps");
        client.objects().store_blindly(&location, RpbContent::new("plain")).await.unwrap();
    }
    let first_line = json!({"export": {"bucket": "users", "type": "maps", "props": {"datatype": "map"}}});
    let map = json!({"map": {"city_register": "Bonn"}});
    for (key, member, value) in
        [("ada", "data", &map), ("plain", "data", &map), ("ada", "values", &json!([{"value": "v"}]))]
    {
        let get = || riak(&node, &["get", "-t", "maps", "users", key, "--json"]).text().to_owned();
        let (before, line) = (get(), json!({"type": "maps", "bucket": "users", "key": key, member: value}));
        let input = format!("{first_line}\n{line}\n{}\n", json!({"end": {"objects": 1}}));
        riak_with_input(&node, &["import", "--replace"], input.as_bytes())
            .assert_fails(4, &format!("maps/users/{key}: the object has a plain value where a data type is"));
        assert_eq!(get(), before);
    }
}

/// The steps of `docs/cli.md` for a key that `export` fails for.
async fn check_one_value_is_kept(bucket_type: &str, removed: &str, kept: &str) {
    let node = node().await;
    let client = Riak::connect(node.addr()).await.unwrap();
    riak(&node, &["props", "-t", bucket_type, "b", "allow_mult=true"]).text();
    let location = Location::new("b", "k").of_type(bucket_type);
    client.convergent().update(&location, Update::increment(5)).await.unwrap();
    client.objects().store_blindly(&location, RpbContent::new("plain")).await.unwrap();
    let export = || riak(&node, &["export", "-t", bucket_type, "b"]);
    let failed_export = export();
    assert_eq!(failed_export.code, 4, "{}", failed_export.stderr);

    let mut line: Value = riak(&node, &["get", "-t", bucket_type, "b", "k", "--json"]).text().parse().unwrap();
    line.as_object_mut().unwrap().remove(removed).unwrap();
    riak(&node, &["delete", "-t", bucket_type, "b", "k"]).text();
    let first_line = str::from_utf8(&failed_export.stdout).unwrap().lines().next().unwrap();
    let input = format!("{first_line}\n{line}\n{}\n", json!({"end": {"objects": 1}}));
    riak_with_input(&node, &["import"], input.as_bytes()).text();

    assert_eq!(riak(&node, &["get", "-t", bucket_type, "b", "k"]).text(), kept, "{bucket_type}");
    assert_eq!(objects_by_key(export().text()).len(), 1);
}

// Separate tests, so that their imports wait at the same time.
#[tokio::test(flavor = "multi_thread")]
async fn the_counter_of_a_mixed_key_can_be_kept() {
    check_one_value_is_kept("counters", "values", "5\n").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_plain_value_of_a_mixed_key_can_be_kept() {
    check_one_value_is_kept("counters", "data", "plain").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_counter_of_a_mixed_key_without_a_bucket_type_can_be_kept() {
    check_one_value_is_kept("default", "values", "5\n").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_plain_value_of_a_mixed_key_without_a_bucket_type_can_be_kept() {
    check_one_value_is_kept("default", "data", "plain").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_content_type_that_only_resembles_a_data_type_is_a_plain_value() {
    let (node, copy) = (node().await, node().await);
    riak(&node, &["put", "b", "k", "plain", "--content-type", "application/riak_backup"]).text();
    let exported = riak(&node, &["export", "b"]);
    riak_with_input(&copy, &["import"], exported.text().as_bytes()).text();
    assert_eq!(riak(&copy, &["get", "b", "k"]).text(), "plain");
    assert!(riak(&copy, &["get", "b", "k", "--json"]).text().contains("application/riak_backup"));
}
