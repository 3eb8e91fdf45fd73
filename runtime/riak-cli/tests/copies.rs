//! Tests of `export` and `import`.

use std::collections::BTreeMap;

use riak_client::riak::{RpbBucketProps, RpbPair};
use riak_client::riak_kv::{RpbContent, RpbLink};
use riak_client::{DataType, Fetched, Location, MapUpdate, MessageCode, Quorum, Riak, SetUpdate, Update};
use riak_testkit::Node;
use serde_json::{Value, json};

use crate::{Outcome, node, riak, riak_with_input, without_indexes};

/// Stores an object with all metadata that an object can have, siblings, and a deleted object.
async fn store_examples(node: &Node) -> Riak {
    let client = Riak::connect(node.addr()).await.unwrap();
    let pair =
        |name: &str, value: &str| RpbPair { value: Some(value.to_owned().into()), ..RpbPair::new(name.to_owned()) };
    let full = RpbContent {
        content_type: Some("text/plain".into()),
        charset: Some("utf-8".into()),
        content_encoding: Some("gzip".into()),
        indexes: vec![pair("age_int", "37"), pair("age_int", "38"), pair("email_bin", "ä")],
        usermeta: vec![pair("source", "web"), pair("empty", "")],
        links: vec![RpbLink {
            bucket: Some("b".into()),
            key: Some("k".into()),
            tag: Some("t".into()),
            ..RpbLink::default()
        }],
        ..RpbContent::new(b"\xff\0")
    };
    let location = |key: &'static [u8]| Location::new("users", key).of_type("accounts");
    client.objects().store_blindly(&location(b"full"), full.clone()).await.unwrap();
    client.objects().store_blindly(&location(b"\xfe\n"), RpbContent::new("binary key")).await.unwrap();
    for value in ["one", "other", "third"] {
        client
            .objects()
            .store_blindly(
                &location(b"siblings"),
                RpbContent { usermeta: vec![pair("of", value)], ..RpbContent::new(value) },
            )
            .await
            .unwrap();
    }
    client.objects().store_blindly(&location(b"deleted"), full).await.unwrap();
    riak(node, &["delete", "-t", "accounts", "users", "deleted"]).text();
    client
}

/// Returns the objects of an export by their keys, without clocks and times.
pub(crate) fn objects_by_key(exported: &str) -> BTreeMap<String, Value> {
    let lines = exported.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let objects = lines.filter(|line| line.get("key").is_some()).map(|mut object| {
        object.as_object_mut().unwrap().remove("vclock");
        for value in object["values"].as_array_mut().into_iter().flatten() {
            value.as_object_mut().unwrap().remove("last_modified");
            value["indexes"].as_array_mut().into_iter().for_each(|pairs| pairs.sort_by_key(Value::to_string));
            value["metadata"].as_array_mut().into_iter().for_each(|pairs| pairs.sort_by_key(Value::to_string));
        }
        object["values"].as_array_mut().into_iter().for_each(|values| values.sort_by_key(Value::to_string));
        (object["key"].to_string(), object)
    });
    objects.collect()
}

const EXPORT_ARGS: [&str; 4] = ["export", "-t", "accounts", "users"];

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_has_all_values_and_metadata() {
    let (node, copy) = (node().await, crate::node().await);
    store_examples(&node).await;
    let exported = riak(&node, &EXPORT_ARGS);
    assert_eq!(objects_by_key(exported.text()).len(), 3, "{}", exported.text());
    assert!(exported.stderr.contains("objects exported: 3"), "{}", exported.stderr);
    let imported = riak_with_input(&copy, &["import"], &exported.stdout);
    assert!(imported.text().is_empty() && imported.stderr.contains("objects written: 3"), "{}", imported.stderr);
    assert_eq!(objects_by_key(riak(&copy, &EXPORT_ARGS).text()), objects_by_key(exported.text()));

    // A second import changes nothing.
    let second_import = riak_with_input(&copy, &["import"], &exported.stdout);
    assert!(second_import.stderr.contains("objects written: 0, left as they are: 3"), "{}", second_import.stderr);
    assert_eq!(objects_by_key(riak(&copy, &EXPORT_ARGS).text()), objects_by_key(exported.text()));
    riak(&copy, &["put", "-t", "accounts", "users", "siblings", "changed", "--force"]).text();
    assert_eq!(riak_with_input(&copy, &["import"], &exported.stdout).code, 0);
    assert_eq!(riak(&copy, &["get", "-t", "accounts", "users", "siblings"]).text(), "changed");
    assert_eq!(riak_with_input(&copy, &["import", "--replace"], &exported.stdout).code, 0);
    assert_eq!(objects_by_key(riak(&copy, &EXPORT_ARGS).text()), objects_by_key(exported.text()));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_is_restored_under_another_name() {
    let node = node().await;
    store_examples(&node).await;
    let exported = riak(&node, &EXPORT_ARGS);
    riak(&node, &["put", "-t", "accounts", "users", "full", "changed", "--keep-indexes"]).text();
    riak_with_input(&node, &["import", "--replace", "--bucket", "restored"], &exported.stdout).text();
    let restored = riak(&node, &["export", "-t", "accounts", "restored"]).text().replace("restored", "users");
    assert_eq!(objects_by_key(&restored), objects_by_key(exported.text()));
    assert_eq!(riak(&node, &["get", "-t", "accounts", "users", "full"]).text(), "changed");

    let line = br#"{"type":"accounts","bucket":"b","key":"k","values":[{"value":"v"}]}"#;
    riak_with_input(&node, &["import", "-t", "default"], line).text();
    assert_eq!(riak(&node, &["get", "b", "k"]).text(), "v");
    riak_with_input(&node, &["import", "-t", "new"], &exported.stdout).assert_fails(1, r#"create(<<"new">>, ["#);
}

#[tokio::test(flavor = "multi_thread")]
async fn two_buckets_are_not_imported_into_one() {
    let node = node().await;
    let lines = br#"{"bucket":"a","key":"k","values":[{"value":"of a"}]}
{"bucket":"b","key":"k","values":[{"value":"of b"}]}"#;
    let refused = riak_with_input(&node, &["import", "--replace", "--bucket", "c"], lines);
    refused.assert_fails(2, "ends before default/b/k, because it would be stored in the same bucket as default/a/k");
    assert_eq!(riak(&node, &["get", "c", "k"]).text(), "of a");
    riak_with_input(&node, &["import", "-t", "accounts"], lines).text();
    assert_eq!(riak(&node, &["get", "-t", "accounts", "b", "k"]).text(), "of b");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_advice_for_two_buckets_selects_one_of_them() {
    let node = node().await;
    let buckets = [&["a"][..], &["-t", "accounts", "a"], &["b"]];
    let exports = buckets.map(|bucket| {
        riak(&node, &[&["put"], bucket, &["k", &bucket.join("/").replace("-t/", "")]].concat()).text();
        riak(&node, &[&["export"], bucket].concat()).text().to_owned()
    });
    for (order, second_bucket) in [([0, 1, 2], "accounts/a"), ([1, 0, 2], "a"), ([0, 2, 1], "b")] {
        let (file, copy) = (order.map(|number| &*exports[number]).concat(), crate::node().await);
        let refused = riak_with_input(&copy, &["import", "-t", "default", "--bucket", "c"], file.as_bytes());
        refused.assert_fails(2, "grep -F '");
        let pattern = refused.stderr.split('\'').nth(1).unwrap();
        let selected = file.lines().filter(|line| line.contains(pattern)).collect::<Vec<_>>().join("\n");
        riak_with_input(&copy, &["import", "-t", "default", "--bucket", "d"], selected.as_bytes()).text();
        assert_eq!(riak(&copy, &["get", "d", "k"]).text(), second_bucket);
    }
}

/// Scripts change the bucket type in an export with `sed`, which relies on the order of the JSON members.
#[tokio::test(flavor = "multi_thread")]
async fn an_export_can_be_imported_into_another_bucket_type() {
    let node = node().await;
    riak(&node, &["put", "users", "ada", "37"]).text();
    let exported = riak(&node, &["export", "users"]);
    let edited = exported.text().replace("\n{\"bucket\":", "\n{\"type\":\"accounts\",\"bucket\":");
    let imported = riak_with_input(&node, &["import"], edited.as_bytes());
    assert!(imported.code == 0 && imported.stderr.contains("objects written: 1"), "{}", imported.stderr);
    assert_eq!(riak(&node, &["get", "-t", "accounts", "users", "ada"]).text(), "37");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scan_finds_the_same_objects() {
    let node = without_indexes(node().await);
    store_examples(&node).await;
    let scanned = riak(&node, &[&EXPORT_ARGS[..], &["--scan"]].concat());
    node.stop_failing();
    assert_eq!(objects_by_key(scanned.text()), objects_by_key(riak(&node, &EXPORT_ARGS).text()));
}

/// Riak stores a data type under the empty key, but refuses to read it as an object.
#[tokio::test(flavor = "multi_thread")]
async fn an_empty_key_does_not_end_a_listing_or_an_export() {
    for node in [node().await, without_indexes(node().await)] {
        let client = Riak::connect(node.addr()).await.unwrap();
        for key in ["a", "", "b"] {
            let location = Location::new("pages", key).of_type("counters");
            client.convergent().update(&location, Update::increment(1)).await.unwrap();
        }
        let listed = riak(&node, &["ls", "--scan", "-t", "counters", "pages"]);
        let mut keys: Vec<&str> = listed.text().lines().collect();
        keys.sort_unstable();
        assert_eq!(keys, ["", "a", "b"]);

        let exported = riak(&node, &["export", "--scan", "-t", "counters", "pages"]);
        assert_eq!(exported.code, 4, "{}", exported.stderr);
        for text in ["counters/pages/: ", "objects exported: 2, failed: 1"] {
            assert!(exported.stderr.contains(text), "{}", exported.stderr);
        }
        let copy = crate::node().await;
        riak_with_input(&copy, &["import"], &exported.stdout).assert_fails(4, "the input is not complete");
        assert_eq!(riak(&copy, &["ls", "-t", "counters", "pages"]).text(), "a\nb\n");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn siblings_are_not_written_to_a_bucket_that_keeps_none() {
    let node = node().await;
    let lines = br#"{"bucket":"users","key":"ada","values":[{"value":"1"},{"value":"2"}]}
{"bucket":"users","key":"bob","values":[{"value":"1"}]}"#;
    let imported = riak_with_input(&node, &["import"], lines);
    imported.assert_fails(4, "default/users/ada: the object has siblings, and this bucket keeps none");
    let command = format!("`riak-cli --url riak://{} props users allow_mult=true`", node.addr());
    assert!(imported.stderr.contains(&command), "{}", imported.stderr);
    assert!(imported.stderr.contains("objects written: 1, failed: 1"), "{}", imported.stderr);
    riak(&node, &["get", "users", "ada"]).assert_fails(3, "");
    riak(&node, &["props", "users", "allow_mult=true"]).text();
    assert_eq!(riak_with_input(&node, &["import"], lines).code, 0);
    riak(&node, &["get", "users", "ada"]).assert_fails(1, "2 siblings");
}

const SIBLINGS: &[u8] = br#"{"bucket":"users","key":"ada","values":[{"value":"1"},{"value":"2"}]}"#;

#[tokio::test(flavor = "multi_thread")]
async fn the_advice_for_siblings_turns_off_last_write_wins() {
    for (allow_mult, advice) in [
        ("allow_mult=true", "props users last_write_wins=false"),
        ("allow_mult=false", "props users allow_mult=true last_write_wins=false"),
    ] {
        let node = node().await;
        riak(&node, &["props", "users", allow_mult, "last_write_wins=true"]).text();
        riak_with_input(&node, &["import"], SIBLINGS).assert_fails(4, &format!("{advice}`"));
        riak(&node, &advice.split(' ').collect::<Vec<_>>()).text();
        riak_with_input(&node, &["import"], SIBLINGS).text();
        riak(&node, &["get", "users", "ada"]).assert_fails(1, "2 siblings");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_advice_for_siblings_is_another_type_if_no_property_helps() {
    for (name, props) in [
        ("write_once", RpbBucketProps { write_once: Some(true), ..RpbBucketProps::default() }),
        ("consistent", RpbBucketProps { consistent: Some(true), ..RpbBucketProps::default() }),
    ] {
        let node = Node::builder().bucket_type("fixed", &props).start().await.unwrap();
        riak_with_input(&node, &["import", "-t", "fixed"], SIBLINGS)
            .assert_fails(4, &format!("{name}=true cannot be changed, so select another bucket type with -t"));
    }
}

/// Starts a node whose only object is the data type `b/k`.
async fn node_with_data_type(bucket_type: &'static str, update: Update) -> Node {
    let node = node().await;
    let client = Riak::connect(node.addr()).await.unwrap();
    client.convergent().update(&Location::new("b", "k").of_type(bucket_type), update).await.unwrap();
    node
}

/// Checks that the copy of a data type has this value, also after further imports.
async fn check_data_type_is_copied(bucket_type: &'static str, update: Update, value: &str) {
    let (node, copy) = (node_with_data_type(bucket_type, update).await, node().await);
    let get = |node: &Node| riak(node, &["get", "-t", bucket_type, "b", "k"]).text().to_owned();
    assert_eq!(get(&node), value);
    let exported = riak(&node, &["export", "-t", bucket_type, "b"]);
    exported.text();
    riak_with_input(&copy, &["import"], &exported.stdout).text();
    assert_eq!(get(&copy), value);
    let second_import = riak_with_input(&copy, &["import"], &exported.stdout);
    assert!(second_import.stderr.contains("left as they are: 1"), "{}", second_import.stderr);
    riak_with_input(&copy, &["import", "--replace"], &exported.stdout).text();
    assert_eq!(get(&copy), value);
}

#[tokio::test(flavor = "multi_thread")]
async fn counters_are_copied() {
    check_data_type_is_copied("counters", Update::increment(-5), "-5\n").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sets_are_copied() {
    let update = SetUpdate::new().insert("a").insert(b"\xff");
    check_data_type_is_copied("sets", update.into(), "[\"a\",{\"base64\":\"/w==\"}]\n").await;
    check_data_type_is_copied("gsets", Update::grow(["a", "b"]), "[\"a\",\"b\"]\n").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn maps_are_copied() {
    let update = MapUpdate::new().increment("visits", 3).insert("tags", "x").assign("first_name", "Ada").enable("paid");
    let update = update.map("address", |address| address.assign("city", "Ulm"));
    let value = "{\"address_map\":{\"city_register\":\"Ulm\"},\"first_name_register\":\"Ada\",\"paid_flag\":true,\
                 \"tags_set\":[\"x\"],\"visits_counter\":3}\n";
    check_data_type_is_copied("maps", update.into(), value).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hyperloglog_is_neither_exported_nor_imported() {
    let node = node_with_data_type("hlls", Update::observe(["a", "b"])).await;
    let exported = riak(&node, &["export", "-t", "hlls", "b"]);
    assert!(
        exported.code == 4 && exported.stderr.contains("hlls/b/k: a HyperLogLog cannot be exported"),
        "{exported:?}"
    );
    assert_eq!(String::from_utf8(exported.stdout).unwrap().lines().count(), 1, "there is only the first line");
    let line = riak(&node, &["get", "-t", "hlls", "b", "k", "--json"]).stdout;
    riak_with_input(&crate::node().await, &["import"], &line).assert_fails(4, "a HyperLogLog cannot be written");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flag_that_is_false_is_imported() {
    let node = node().await;
    for (key, args, map) in [
        ("new", &["import"][..], json!({"paid_flag": false})),
        ("k", &["import"], json!({"a_map": {"paid_flag": false}, "sent_flag": true})),
        ("k", &["import", "--replace"], json!({"new_flag": false, "sent_flag": false})),
    ] {
        let line = json!({"type": "maps", "bucket": "b", "key": key, "data": {"map": map}});
        riak_with_input(&node, args, line.to_string().as_bytes()).text();
        assert_eq!(riak(&node, &["get", "-t", "maps", "b", key]).text(), format!("{map}\n"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_field_of_a_map_can_have_an_empty_name() {
    let (node, copy) = (node().await, crate::node().await);
    let client = Riak::connect(node.addr()).await.unwrap();
    let update = MapUpdate::new().increment("", 3).map("", |inner| inner.assign("", "x"));
    client.convergent().update(&Location::new("b", "k").of_type("maps"), update).await.unwrap();
    let exported = riak(&node, &["export", "-t", "maps", "b"]);
    riak_with_input(&copy, &["import"], exported.text().as_bytes()).text();
    let copied = riak(&copy, &["get", "-t", "maps", "b", "k"]);
    assert_eq!(copied.text(), "{\"_counter\":3,\"_map\":{\"_register\":\"x\"}}\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replaced_data_type_has_only_the_new_value() {
    let node = node().await;
    let client = Riak::connect(node.addr()).await.unwrap();
    let (map, set) = (Location::new("b", "k").of_type("maps"), Location::new("b", "k").of_type("sets"));
    client.convergent().update(&map, MapUpdate::new().increment("visits", 3).assign("old", "x")).await.unwrap();
    client.convergent().update(&set, SetUpdate::new().insert("old").insert("a")).await.unwrap();
    let lines = br#"{"type":"maps","bucket":"b","key":"k","data":{"map":{"visits_counter":4}}}
{"type":"sets","bucket":"b","key":"k","data":{"set":["a","b"]}}"#;
    riak_with_input(&node, &["import", "--replace"], lines).text();
    assert_eq!(riak(&node, &["get", "-t", "maps", "b", "k"]).text(), "{\"visits_counter\":4}\n");
    let Some(DataType::Set(set)) = client.convergent().fetch(&set).await.unwrap() else { panic!("it is a set") };
    assert_eq!(set.elements, ["a", "b"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_bucket_type_is_reported_before_anything_is_written() {
    let node = node().await;
    store_examples(&node).await;
    riak(&node, &["put", "-t", "accounts", "users", "a", "x"]).text();
    let exported = riak(&node, &EXPORT_ARGS);
    exported.text();
    let copy = Node::start().await.unwrap();
    let imported = riak_with_input(&copy, &["import"], &exported.stdout);
    imported.assert_fails(
        1,
        r#"  riak eval 'riak_core_bucket_type:create(<<"accounts">>, [{allow_mult, true}, {n_val, 3}]).'
  riak eval 'riak_core_bucket_type:activate(<<"accounts">>).'"#,
    );
    assert!(imported.stderr.contains("--bucket-type 'accounts:allow_mult=true,n_val=3'"), "{}", imported.stderr);
    let counter = br#"{"type":"visits","bucket":"b","key":"k","data":{"counter":4}}"#;
    riak_with_input(&copy, &["import"], counter).assert_fails(1, r#"create(<<"visits">>, [{datatype, counter}])"#);
    let gset = br#"{"type":"seen","bucket":"b","key":"k","data":{"gset":["a"]}}"#;
    riak_with_input(&copy, &["import"], gset).assert_fails(1, "Grow-only sets exist since Riak 2.2.5");
    let object = br#"{"type":"plain","bucket":"b","key":"k","values":[{"value":"v"}]}"#;
    riak_with_input(&copy, &["import"], object).assert_fails(1, "--bucket-type plain\n");
}

/// A real node accepts the printed commands, and creates types with the same properties.
#[tokio::test(flavor = "multi_thread")]
async fn the_command_for_a_missing_bucket_type_has_all_properties() {
    let props = RpbBucketProps { allow_mult: Some(false), r: Some(Quorum::ONE), ..RpbBucketProps::default() };
    let node = Node::builder().bucket_type("plain", &props).start().await.unwrap();
    riak(&node, &["put", "-t", "plain", "b", "k", "v"]).text();
    let exported = riak(&node, &["export", "-t", "plain", "b"]);
    let copy = crate::node().await;
    riak_with_input(&copy, &["import"], exported.text().as_bytes())
        .assert_fails(1, r#"create(<<"plain">>, [{allow_mult, false}, {n_val, 3}, {r, one}])"#);
    for (recorded, expected) in [
        // Without `allow_mult`, the recorded properties mean that it is false.
        (r#"{"n_val":3}"#, "{allow_mult, false}, {n_val, 3}"),
        (
            r#"{"allow_mult":true,"last_write_wins":true,"n_val":3}"#,
            "{allow_mult, true}, {dvv_enabled, false}, {last_write_wins, true}, {n_val, 3}",
        ),
    ] {
        let lines = format!(
            "{{\"export\":{{\"bucket\":\"b\",\"type\":\"old\",\"props\":{recorded}}}}}\n\
             {{\"type\":\"old\",\"bucket\":\"b\",\"key\":\"k\",\"values\":[{{\"value\":\"v\"}}]}}"
        );
        let imported = riak_with_input(&copy, &["import"], lines.as_bytes());
        imported.assert_fails(1, &format!(r#"create(<<"old">>, [{expected}])"#));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn names_and_properties_stay_text_in_the_command_for_a_missing_bucket_type() {
    let lines = r#"{"export":{"bucket":"b","type":"'\"$é","props":{"r":"';x","a()":1}}}
        {"type":"'\"$é","bucket":"b","key":"k","values":[{"value":"v"}]}"#;
    let refused = riak_with_input(&node().await, &["import"], lines.as_bytes());
    for expected in [
        "create(<<39,34,36,195,169>>, [",
        "{r, <<39,59,120>>}",
        "{<<97,40,41>>, 1}",
        "activate(<<39,34,36,195,169>>).'\n",
        r#"--bucket-type ''\''"$é:"#,
        r"r='\'';x",
    ] {
        refused.assert_fails(1, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_newest_sibling_stays_the_newest() {
    let node = node().await;
    let lines = br#"{"type":"accounts","bucket":"b","key":"k","values":[
        {"value":"","deleted":true,"last_modified":"2026-12-22T16:00:02Z"},
        {"value":"a","last_modified":"2026-12-22T16:00:03Z"},
        {"value":"b","last_modified":"2026-12-22T16:00:01Z"}]}"#;
    let line: Vec<u8> = lines.iter().copied().filter(|byte| *byte != b'\n').collect();
    riak_with_input(&node, &["import"], &line).text();
    let client = Riak::connect(node.addr()).await.unwrap();
    let found = client.objects().fetch(&Location::new("b", "k").of_type("accounts")).await.unwrap();
    let Fetched::Siblings(siblings) = found else { panic!("there are siblings: {found:?}") };
    let mut contents = siblings.contents;
    contents.sort_by_key(|content| (content.last_mod, content.last_mod_usecs));
    let order: Vec<_> = contents.iter().map(|content| (content.deleted == Some(true), &*content.value)).collect();
    assert_eq!(order, [(false, &b"b"[..]), (false, b"a"), (true, b"")]);
}

/// The first exports record fewer properties, and have `""` for each absent part of a link.
#[tokio::test(flavor = "multi_thread")]
async fn an_export_in_the_first_format_is_imported_whole() {
    let export = r#"{"export":{"bucket":"users","type":"accounts","props":{"allow_mult":true,"n_val":3}}}
{"type":"accounts","bucket":"users","key":{"base64":"/wA="},"values":[{"value":"a","links":[["b","k",""]],"last_modified":"2026-12-22T16:12:50.782387Z"},{"value":"","deleted":true}],"vclock":"text"}
{"type":"accounts","bucket":"users","key":"ada","values":[{"value":"{}","content_type":"application/json","charset":"utf-8","indexes":[["age_int","37"]],"metadata":[["of","web"]]}],"vclock":{"base64":"a85hYA=="}}
{"end":{"objects":2}}
"#;
    let node = node().await;
    riak_with_input(&node, &["import"], export.as_bytes()).text();
    assert_eq!(objects_by_key(riak(&node, &EXPORT_ARGS).text()), objects_by_key(export));
}

/// Imports files that were converted by shells and editors, or cut off by a broken connection.
#[tokio::test(flavor = "multi_thread")]
async fn files_in_other_encodings_are_read() {
    let node = node().await;
    for key in ["Zoë", "ada", "😀"] {
        riak(&node, &["put", "users", key, key]).text();
    }
    let exported = riak(&node, &["export", "users"]);
    let text = exported.text();
    let crlf = text.replace('\n', "\r\n");
    let utf_16 = |text: &str| -> Vec<u8> { text.encode_utf16().flat_map(u16::to_le_bytes).collect() };
    let import = async |bytes: &[u8]| -> (Outcome, usize) {
        let copy = crate::node().await;
        let imported = riak_with_input(&copy, &["import"], bytes);
        let found =
            ["Zoë", "ada", "😀"].into_iter().filter(|key| riak(&copy, &["get", "users", key]).stdout == key.as_bytes());
        (imported, found.count())
    };
    for whole in [
        text.as_bytes().to_vec(),
        text.trim_end().into(),
        crlf.clone().into_bytes(),
        [b"\xef\xbb\xbf", crlf.as_bytes()].concat(),
        [&b"\xff\xfe"[..], &utf_16(&crlf)].concat(),
        format!("{text}\n\n").into_bytes(),
        // Two exports in one file, and objects without the first and last line of their export.
        [text, text].concat().into_bytes(),
        text.lines().filter(|line| line.contains("\"key\"")).collect::<Vec<_>>().join("\n").into_bytes(),
    ] {
        let (imported, found) = import(&whole).await;
        assert_eq!((imported.code, found), (0, 3), "{}", imported.stderr);
    }
    let without_end = &text[..text.find("{\"end\"").unwrap()];
    for (cut_off, expected_count) in [(without_end, 3), (&without_end[..without_end.len() - 9], 2)] {
        let (imported, found) = import(cut_off.as_bytes()).await;
        assert_eq!(found, expected_count);
        imported.assert_fails(4, "an export was cut off");
    }
    let (imported, _) = import(format!("{text}not JSON\n").as_bytes()).await;
    imported.assert_fails(4, "line 6, column 2: this is not valid JSON\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn files_with_missing_objects_are_reported() {
    let node = node().await;
    for key in ["a", "b", "c"] {
        riak(&node, &["put", "users", key, "x"]).text();
    }
    let exported = riak(&node, &["export", "users"]);
    let lines: Vec<&str> = exported.text().lines().collect();
    let imported = riak_with_input(&node, &["import"], [&lines[..2], &lines[3..]].concat().join("\n").as_bytes());
    imported.assert_fails(4, "the input has 2 of 3 exported objects");
    assert!(imported.stderr.contains("left as they are: 2; the input is not complete"), "{}", imported.stderr);
    for empty in ["", "\n"] {
        riak_with_input(&node, &["import"], empty.as_bytes())
            .assert_fails(4, "the input is empty: did the export fail?");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_empty_export_is_complete_only_if_the_user_allows_it() {
    let node = node().await;
    riak(&node, &["put", "-t", "accounts", "users", "ada", "x"]).text();
    let exported = riak(&node, &["export", "users"]);
    assert_eq!((exported.code, &*exported.stdout), (3, &b"{\"export\":{\"bucket\":\"users\"}}\n"[..]));
    let error =
        "the bucket users has no objects in the bucket type default: check its name and -t, or add --allow-empty";
    assert!(exported.stderr.contains(error), "{}", exported.stderr);
    riak_with_input(&node, &["import"], &exported.stdout).assert_fails(4, "the input is not complete");

    let allowed = riak(&node, &["export", "users", "--allow-empty"]);
    riak_with_input(&node, &["import"], allowed.text().as_bytes()).text();
}

/// Returns an object in the bucket `b` as `jq` prints it, on several lines.
fn indented_object(key: &str) -> String {
    let object = json!({"bucket": "b", "key": key, "values": [{"value": "x", "indexes": [["age_int", "37"]]}]});
    format!("{object:#}\n")
}

#[tokio::test(flavor = "multi_thread")]
async fn an_object_can_have_several_lines() {
    let node = node().await;
    riak(&node, &["put", "users", "ada", "37", "--index", "age_int=37"]).text();
    let exported = riak(&node, &["export", "users"]);
    let indented = exported.text().lines().map(|line| format!("{:#}\n", line.parse::<Value>().unwrap()));
    let copy = crate::node().await;
    let imported = riak_with_input(&copy, &["import"], indented.collect::<String>().as_bytes());
    assert!(imported.code == 0 && imported.stderr.contains("objects written: 1"), "{}", imported.stderr);
    assert_eq!(objects_by_key(riak(&copy, &["export", "users"]).text()), objects_by_key(exported.text()));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unfinished_line_loses_no_other_object() {
    let line = |key: &str| format!("{{\"bucket\":\"b\",\"key\":\"{key}\",\"values\":[{{\"value\":\"x\"}}]}}\n");
    let unfinished = "{\"bucket\":\"b\",\"key\":\"k\",\"values\":[\n";
    for (input, expected_keys, error) in [
        ([&line("1"), unfinished, &line("2"), &line("3")].concat(), "1\n2\n3\n", "line 2: this is not valid JSON\n"),
        // The last line could belong to the unfinished value.
        ([unfinished, &line("1")].concat(), "1\n", "line 1: this is not valid JSON\n"),
        ([unfinished, unfinished, &indented_object("1")].concat(), "1\n", "line 2: this is not valid JSON\n"),
        (
            indented_object("1") + &indented_object("2").replace("\"2\"", "2") + &indented_object("3"),
            "1\n3\n",
            "line 16: invalid type: integer `2`, expected a text",
        ),
        // The rest of a long value does not count as further errors, after which the import would stop.
        (
            [&line("1"), "{\"data\":{\"set\":[\n", &"\"x\",\n".repeat(200), "]]\n", &line("2")].concat(),
            "1\n2\n",
            "line 2: this is not valid JSON\n",
        ),
    ] {
        let node = node().await;
        let imported = riak_with_input(&node, &["import"], input.as_bytes());
        imported.assert_fails(4, error);
        assert_eq!(riak(&node, &["ls", "b"]).text(), expected_keys, "{}", imported.stderr);
        assert_eq!(imported.stderr.matches("riak-cli: line").count(), input.matches(unfinished).count().max(1));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_lines_of_exports_can_be_sorted() {
    let node = node().await;
    riak(&node, &["put", "users", "a", "x"]).text();
    for key in ["b", "c"] {
        riak(&node, &["put", "-t", "accounts", "users", key, "x"]).text();
    }
    let exports = [riak(&node, &EXPORT_ARGS).text(), riak(&node, &["export", "users"]).text()].concat();
    let mut lines: Vec<&str> = exports.lines().collect();
    lines.sort_unstable();
    let copy = crate::node().await;
    let imported = riak_with_input(&copy, &["import"], lines.join("\n").as_bytes());
    assert!(imported.code == 0 && imported.stderr.contains("objects written: 3"), "{}", imported.stderr);

    // The default bucket type has no recorded properties, and its `export` line comes last.
    let without_types = Node::start().await.unwrap();
    riak_with_input(&without_types, &["import"], lines.join("\n").as_bytes())
        .assert_fails(1, r#"create(<<"accounts">>, [{allow_mult, true}, {n_val, 3}])"#);

    for (missing, error) in [("{\"end\"", "was cut off"), ("{\"type\"", "the input has 2 of 3 exported objects")] {
        let missing = lines.iter().position(|line| line.starts_with(missing)).unwrap();
        let rest = [&lines[..missing], &lines[missing + 1..]].concat();
        riak_with_input(&copy, &["import"], rest.join("\n").as_bytes()).assert_fails(4, error);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn lines_can_end_with_only_a_carriage_return() {
    let node = node().await;
    riak(&node, &["put", "users", "ada", "x\ry"]).text();
    let exported = (riak(&node, &["export", "users"]).text().to_owned() + &indented_object("1")).replace('\n', "\r");
    for input in [&exported, exported.trim_end(), &format!("{exported}\n")] {
        let copy = crate::node().await;
        let imported = riak_with_input(&copy, &["import"], input.as_bytes());
        assert_eq!((imported.code, &*imported.stderr), (0, "objects written: 2\n"));
        assert_eq!(riak(&copy, &["get", "users", "ada"]).text(), "x\ry");
    }
    let mixed = b"\r{\"end\":{\"objects\":0}}\r\n\r{\"bucket\":\"b\"}\r";
    riak_with_input(&node, &["import"], mixed).assert_fails(4, "line 4, column 14: missing field `key`");
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_describe_invalid_lines() {
    let node = node().await;
    for (line, description) in [
        (
            &br#"{"bucket":"b","key":1,"values":[]}"#[..],
            "line 1, column 21: invalid type: integer `1`, expected a text",
        ),
        (br#"{"bucket":"b","key":"k","values":{}}"#, "invalid type: map, expected a list\n"),
        (
            br#"{"bucket":"b","key":"k","values":["x"]}"#,
            "expected a value with its metadata: {\"value\":\"\u{2026}\"}\n",
        ),
        (
            br#"{"bucket":"b","key":"k","data":{"counter":"1"}}"#,
            "invalid type: string \"1\", expected a whole number\n",
        ),
        (br#"{"bucket":"b"}"#, "line 1, column 14: missing field `key`\n"),
        (br#"{"bucket":"b","key":"k"}"#, "default/b/k: the line has neither `values` nor `data`\n"),
        (br#"{"bucket":"b","key":"k","values":[{"value":"x"}],"data":{"counter":1}}"#, "both `values` and `data`"),
        (
            br#"[{"bucket":"b","key":"k","values":[]}]"#,
            "line 1: this is a JSON array, not an object: pipe `jq -c '.[]'",
        ),
        (b"\n[\n  {\n    \"bucket\": \"b\"\n  }\n]\n", "line 2: this is a JSON array"),
        (b"{\"bucket\":\"b\",\"key\":\"Zo\xeb\"}", "line 1: this is not UTF-8: convert it"),
        (b"{\n\"bucket\":\"b\",\n\"key\":\"Zo\xeb\"}\n", "line 1: this is not UTF-8: convert it"),
        (b"{\0}\0", "line 1: this is not UTF-8: convert it to UTF-8, or to UTF-16 with a byte order mark"),
    ] {
        riak_with_input(&node, &["import"], line).assert_fails(4, description);
    }
}

/// A whole command would lack the user's options, and so use another cluster, bucket type or bucket.
#[tokio::test(flavor = "multi_thread")]
async fn hints_say_what_to_change_in_the_command() {
    let node = node().await;
    let import = ["import", "-t", "accounts", "--bucket", "restored"];
    let two_buckets = br#"{"bucket":"a","key":"k","values":[{"value":"of a"}]}
{"bucket":"b","key":"k","values":[{"value":"of b"}]}"#;
    for (args, input, code, hint) in [
        (&["export", "-t", "accounts", "users", "users.jsonl"][..], &b""[..], 2, "write `>` before users.jsonl"),
        (&["import", "--bucket", "restored", "users.jsonl"], b"", 2, "write `<` before users.jsonl"),
        (&import, b"\x1f\x8b\x08\0\0", 2, "this is a gzip file: pipe `zcat FILE` into the same command"),
        (&import, b"[]\n", 4, "pipe `jq -c '.[]' FILE` into the same command"),
        (&import, two_buckets, 2, "into the same command, without `< FILE`, and with another name for --bucket"),
    ] {
        let refused = riak_with_input(&node, args, input);
        refused.assert_fails(code, hint);
        assert!(!refused.stderr.contains("riak-cli "), "{}", refused.stderr);
    }
}

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread")]
async fn an_import_from_a_terminal_says_what_to_add_to_the_command() {
    let node = node().await;
    let (_controller, terminal) = crate::terminal::open_terminal();
    let refused = crate::command(&node, &["import", "--bucket", "restored"]).stdin(terminal).output().unwrap();
    assert_eq!(refused.status.code(), Some(2));
    let message = String::from_utf8(refused.stderr).unwrap();
    assert_eq!(message, "riak-cli: objects are read from standard input: add `< FILE` to the command\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_without_a_value_erases_nothing() {
    let node = node().await;
    riak(&node, &["put", "u", "a", "kept"]).text();
    let replace = |values: &str| {
        let line = format!("\n{{\"bucket\":\"u\",\"key\":\"a\",\"values\":[{values}]}}");
        riak_with_input(&node, &["import", "--replace"], line.as_bytes())
    };
    replace(r#"{"content_type":"text/plain"}"#).assert_fails(4, "line 2, column 63: missing field `value`");
    for values in ["", "{}", "[]", r#"{"value":null}"#, r#"{"value":"x"},{}"#] {
        replace(values).assert_fails(4, "failed: 1");
    }
    assert_eq!(riak(&node, &["get", "u", "a"]).text(), "kept");
    replace(r#"{"value":""}"#).text();
    assert_eq!(riak(&node, &["get", "u", "a"]).text(), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn objects_that_cannot_be_read_are_reported() {
    let node = node().await;
    for key in ["a", "b", "c"] {
        riak(&node, &["put", "users", key, "x"]).text();
    }
    // The client does not retry this error.
    node.fail_next(MessageCode::RpbGetReq, "{crash,here}", 1);
    let exported = riak(&node, &["export", "users"]);
    assert_eq!(exported.code, 4);
    assert!(exported.stderr.contains("objects exported: 2, failed: 1"), "{}", exported.stderr);
    assert!(exported.stderr.contains("default/users/"), "{}", exported.stderr);
    riak_with_input(&crate::node().await, &["import"], &exported.stdout).assert_fails(4, "has failed: export it again");
}

/// Repeating the command that made the backup would replace its good values with the damaged ones.
#[tokio::test(flavor = "multi_thread")]
async fn the_error_for_a_truncated_backup_warns_against_exporting_over_it() {
    let node = node().await;
    riak(&node, &["put", "users", "ada", "good"]).text();
    let exported = riak(&node, &["export", "users"]);
    let (truncated, _) = exported.text().split_once(r#"{"end""#).unwrap();
    let imported = riak_with_input(&node, &["import", "--replace"], truncated.as_bytes());
    imported.assert_fails(4, "riak-cli: an export was cut off, or has failed: ");
    imported.assert_fails(4, "a pipe or a new file, never over the input file");
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_name_the_object() {
    let node = node().await;
    let line = format!(r#"{{"bucket":"users","key":"large","values":[{{"value":"{}"}}]}}"#, "x".repeat(200_000));
    node.fail_next(MessageCode::RpbPutReq, "overload", usize::MAX);
    // The import waits for an overloaded node as long as a call may take.
    let url = format!("riak://{}?timeout=1s", node.addr());
    riak_with_input(&node, &["--url", &url, "import"], line.as_bytes()).assert_fails(4, "default/users/large: ");
    node.stop_failing();
    assert_eq!(riak_with_input(&node, &["import"], line.as_bytes()).code, 0);
    // The client closes the connection, because the response is too long.
    let url = format!("riak://{}?max_frame=100000", node.addr());
    let exported = riak(&node, &["--url", &url, "export", "users"]);
    assert!(
        exported.code == 4 && exported.stderr.starts_with("riak-cli: default/users/large: "),
        "{}",
        exported.stderr
    );
}
