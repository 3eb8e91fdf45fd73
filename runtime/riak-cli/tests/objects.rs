//! Tests of `get`, `put` and `delete`.

use riak_client::riak_kv::{RpbContent, RpbGetReq};
use riak_client::{Location, Riak, Update};
use serde_json::{Value, json};

use crate::{node, riak, riak_with_input};

#[tokio::test(flavor = "multi_thread")]
async fn a_value_is_stored_printed_and_deleted_byte_for_byte() {
    let node = node().await;
    riak(&node, &["get", "users", "ada"]).assert_fails(3, "default/users/ada: there is no such object");
    assert_eq!(riak(&node, &["put", "users", "ada", r#"{"age":37}"#]).text(), "");
    assert_eq!(riak(&node, &["get", "users", "ada"]).text(), r#"{"age":37}"#);
    let picture = [&[0xff, 0xd8, 0, b'\r', b'\n'][..], &vec![7; 3_000_000]].concat();
    assert_eq!(riak_with_input(&node, &["put", "photos", "cat"], &picture).text(), "");
    assert_eq!(riak(&node, &["get", "photos", "cat"]).stdout, picture);
    assert_eq!(riak(&node, &["put", "numbers", "-1", "-5"]).text(), "");
    assert_eq!(riak(&node, &["get", "numbers", "-1"]).text(), "-5");

    assert_eq!(riak(&node, &["delete", "users", "ada"]).text(), "");
    riak(&node, &["delete", "users", "ada"]).assert_fails(3, "no such object");
    riak(&node, &["get", "users", "ada"]).assert_fails(3, "no such object");
    assert_eq!(riak(&node, &["put", "users", "ada", "again"]).text(), "");
    assert_eq!(riak(&node, &["get", "users", "ada"]).text(), "again");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_empty_value_is_stored_only_from_an_argument() {
    let node = node().await;
    assert_eq!(riak_with_input(&node, &["put", "users", "ada", "-"], b"piped").text(), "");
    for args in [&["put", "users", "ada"][..], &["put", "users", "ada", "-"]] {
        riak(&node, args).assert_fails(2, "to store an empty value, write '' after the key");
    }
    assert_eq!(riak(&node, &["get", "users", "ada"]).text(), "piped");
    assert_eq!(riak(&node, &["put", "users", "ada", ""]).text(), "");
    assert_eq!(riak(&node, &["get", "users", "ada"]).text(), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_put_keeps_indexes_and_metadata() {
    let node = node().await;
    let put = |args: &[&str]| assert_eq!(riak(&node, &[&["put", "users", "ada"], args].concat()).text(), "");
    put(&[r#"{"age":37}"#, "--index", "age_int=37", "--index", "email_bin=a@b.c", "--index", "email_bin=d@e.f"]);
    // Riak ignores the case of index names.
    put(&["38", "--index", "Age_INT=38", "--keep-indexes"]);
    let content = || async {
        let riak = Riak::connect(node.addr()).await.unwrap();
        riak.kv().get(RpbGetReq::new("users", "ada")).await.unwrap().content.remove(0)
    };
    let found = content().await;
    assert_eq!(found.content_type, Some("application/json".into()), "it stays as well");
    let mut terms: Vec<String> =
        found.indexes.iter().map(|pair| format!("{}={}", pair.key, pair.value.as_ref().unwrap())).collect();
    terms.sort();
    assert_eq!(terms, ["age_int=38", "email_bin=a@b.c", "email_bin=d@e.f"]);
    put(&["a,b", "--keep-indexes", "--index", "email_bin=", "--content-type", "text/csv"]);
    let found = content().await;
    assert_eq!((found.indexes.len(), found.content_type), (1, Some("text/csv".into())));
    riak(&node, &["put", "users", "ada", "x", "--index", "age=38"]).assert_fails(2, "age_int");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_value_needs_a_decision_about_each_index() {
    let node = node().await;
    let put = |args: &[&str]| riak(&node, &[&["put", "users", "ada"], args].concat());
    let stored = || {
        let object: Value = riak(&node, &["get", "users", "ada", "--json"]).text().parse().unwrap();
        (object["values"][0]["value"].clone(), object["values"][0]["indexes"].clone())
    };
    put(&["37", "--index", "age_int=37", "--index", "tag_bin=a", "--index", "tag_bin=b"]).text();
    let before = stored();
    put(&["38"]).assert_fails(2, "the terms of age_int, tag_bin would still be those of the old value");
    put(&["38", "--index", "age_int=38"]).assert_fails(2, "the terms of tag_bin would");
    put(&["38", "--keep-indexes", "--drop-indexes"]).assert_fails(2, "cannot be used with");
    put(&["37"]).text();
    assert_eq!(stored(), before);

    put(&["38", "--index", "age_int=38", "--index", "tag_bin="]).text();
    assert_eq!(stored(), (json!("38"), json!([["age_int", "38"]])));
    put(&["39", "--drop-indexes", "--index", "tag_bin=c"]).text();
    assert_eq!(stored(), (json!("39"), json!([["tag_bin", "c"]])));
    put(&["39", "--drop-indexes"]).text();
    assert_eq!(stored(), (json!("39"), Value::Null));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_put_says_when_json_is_stored_as_text() {
    let node = node().await;
    for (key, value, flags, message) in [
        ("a", &b"{age:37}"[..], &[][..], "stored as text/plain, and is not valid JSON: key must be a string"),
        (
            "a",
            br#"{"age":37}"#,
            &["--charset", "UTF-8"],
            "keeps its content type text/plain: --content-type application/json changes it",
        ),
        ("a", br#"{"age":37}"#, &["--content-type", "application/json"], ""),
        ("a", b"37", &[], ""),
        ("a", b"\x1f\x8b", &["--content-encoding", "gzip"], ""),
        ("b", b"\xef\xbb\xbf{\"age\":37}", &[], ""),
        ("b", b"[]", &[], ""),
        ("c", b"a,b", &["--content-type", "text/csv; charset=latin1"], ""),
        ("c", b"\xe4,b", &[], ""),
    ] {
        let outcome = riak_with_input(&node, &[&["put", "users", key], flags].concat(), value);
        outcome.text();
        let is_expected = outcome.stderr.contains(message) && outcome.stderr.is_empty() == message.is_empty();
        assert!(is_expected, "{}: {}", value.escape_ascii(), outcome.stderr);
    }
    assert!(riak(&node, &["get", "users", "b", "--json"]).text().contains("application/json"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_value_that_contradicts_the_content_type_is_refused() {
    let node = node().await;
    for (content_type, value, fault) in [
        ("application/json", &b"{age:38}"[..], "not valid JSON (key must be a string"),
        ("Application/LD+JSON; charset=utf-8", b"text", "not valid JSON"),
        ("application/json; charset=ISO-8859-1", b"{age:38}", "not valid JSON"),
        ("application/json", b"\"\xe4\"", "not UTF-8"),
        ("text/csv", b"\xff\xd8", "not UTF-8"),
        ("application/cbor", br#"{"age":38}"#, "JSON"),
    ] {
        let put = |value: &[u8], args: &[&str]| riak_with_input(&node, &[&["put", "b", "k"], args].concat(), value);
        put(b"37", &["--content-type", content_type]).text();
        put(value, &[]).assert_fails(2, &format!("the new value is {fault}"));
        assert_eq!(riak(&node, &["get", "b", "k"]).text(), "37");
        put(value, &["--content-type", content_type]).text();
        // The value is unchanged now.
        put(value, &["--index", "age_int=38"]).text();
        riak(&node, &["delete", "b", "k"]).text();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_value_that_is_valid_in_the_content_type_is_stored() {
    let node = node().await;
    for (content_type, value) in [
        ("application/x-ndjson", &br#"{"age":38}"#[..]),
        ("application/yaml", b"[38]"),
        ("application/javascript", b"[38]"),
        ("application/json; charset=ISO-8859-1", b"\"\xe4\""),
        ("application/json; charset=utf-16le", b"3\08\0"),
    ] {
        riak(&node, &["put", "b", "k", "37", "--content-type", content_type]).text();
        riak_with_input(&node, &["put", "b", "k"], value).text();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_import_adds_a_line_break_to_terms_and_metadata() {
    let node = node().await;
    let put = |args: &[&str]| riak(&node, &[&["put", "b", "k", "v"], args].concat());
    for (option, value) in [
        ("--index", "name_bin=a\nb"),
        ("--index", r#"name_bin={"base64":"YQ1i"}"#),
        ("--index", "a\nb_int=1"),
        ("--content-type", "text/plain\r\nSet-Cookie: a"),
        ("--content-encoding", "gzip\n"),
        ("--charset", "utf-8\r"),
    ] {
        put(&[option, value]).assert_fails(2, &format!("{option} has a line break"));
    }
    assert!(node.store().is_empty());

    let sibling = json!({"value": "old", "content_type": "a\nb", "indexes": [["name_bin", "a\r\nb"]], "metadata": [["m", "a\nb"]]});
    let line = json!({"bucket": "b", "key": "k", "values": [sibling]});
    riak_with_input(&node, &["import"], line.to_string().as_bytes()).text();
    put(&["--keep-indexes"]).text();
    put(&["--index", "name_bin=a\r\nb"]).text();
    let stored: Value = riak(&node, &["get", "b", "k", "--json"]).text().parse().unwrap();
    for member in ["content_type", "indexes", "metadata"] {
        assert_eq!(stored["values"][0][member], sibling[member]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_encoding_stays_as_long_as_the_value_is_unchanged() {
    let node = node().await;
    let client = Riak::connect(node.addr()).await.unwrap();
    // Returns the labels of the stored value, and the messages of the command.
    let put = async |value: &[u8], args: &[&str]| {
        let outcome = riak_with_input(&node, &[&["put", "gz", "b", "--keep-indexes"], args].concat(), value);
        outcome.text();
        let found = client.kv().get(RpbGetReq::new("gz", "b")).await.unwrap().content.remove(0);
        let labels = [found.content_type, found.content_encoding, found.charset];
        (labels.map(|label| label.map_or("-".to_owned(), |label| label.to_string())).join(" "), outcome.stderr)
    };
    let labelled = ("text/csv gzip utf-16".to_owned(), String::new());
    let flags = ["--content-type", "text/csv", "--content-encoding", "gzip", "--charset", "utf-16"];
    assert_eq!(put(b"\x1f\x8b1", &flags).await, labelled);
    assert_eq!(put(&riak(&node, &["get", "gz", "b"]).stdout, &["--index", "n_int=1"]).await, labelled);
    assert_eq!(put(b"\x1f\x8b2", &flags[2..]).await, labelled);
    assert_eq!(put(b"\x1f\x8b2", &["--charset", ""]).await.0, "text/csv gzip -");
    put(b"\x1f\x8b2", &flags).await;
    let (labels, messages) = put(b"a,b", &[]).await;
    assert_eq!(labels, "text/csv - -");
    assert!(messages.contains("had the encoding gzip, and the new one has none: --content-encoding"), "{messages}");
}

#[tokio::test(flavor = "multi_thread")]
async fn siblings_are_shown_and_replaced() {
    let node = node().await;
    let client = Riak::connect(node.addr()).await.unwrap();
    let ada = Location::new("users", "ada").of_type("accounts");
    for value in ["one", "other"] {
        client.objects().store_blindly(&ada, RpbContent::new(value)).await.unwrap();
    }
    riak(&node, &["get", "-t", "accounts", "users", "ada"])
        .assert_fails(1, "2 siblings, values that were written at the same time: --json");
    let shown: Value =
        serde_json::from_str(riak(&node, &["get", "-t", "accounts", "users", "ada", "--json"]).text()).unwrap();
    let mut values: Vec<&str> =
        shown["values"].as_array().unwrap().iter().map(|value| value["value"].as_str().unwrap()).collect();
    values.sort_unstable();
    assert_eq!(values, ["one", "other"]);
    let put = |args: &[&str]| riak(&node, &[&["put", "-t", "accounts", "users", "ada"], args].concat());
    // The value of the newest sibling would destroy the other one, too.
    for value in ["both", "other"] {
        put(&[value])
            .assert_fails(2, "has 2 siblings, values that were written at the same time, which this put would");
    }
    assert_eq!(
        riak(&node, &["get", "-t", "accounts", "users", "ada", "--json"]).text().parse::<Value>().unwrap(),
        shown
    );
    put(&["both", "--force", "--vclock", &shown["vclock"].to_string()]).assert_fails(2, "cannot be used with");
    assert_eq!(put(&["both", "--force"]).text(), "");
    assert_eq!(riak(&node, &["get", "-t", "accounts", "users", "ada"]).text(), "both");
}

#[tokio::test(flavor = "multi_thread")]
async fn data_types_are_json_and_cannot_be_overwritten_by_values() {
    let node = node().await;
    let client = Riak::connect(node.addr()).await.unwrap();
    let home = Location::new("pages", "home").of_type("counters");
    client.convergent().update(&home, Update::increment(5)).await.unwrap();
    assert_eq!(riak(&node, &["get", "-t", "counters", "pages", "home"]).text(), "5\n");
    let shown: Value =
        serde_json::from_str(riak(&node, &["get", "-t", "counters", "pages", "home", "--json"]).text()).unwrap();
    assert_eq!(shown, json!({"type": "counters", "bucket": "pages", "key": "home", "data": {"counter": 5}}));
    riak(&node, &["put", "-t", "counters", "pages", "home", "6"]).assert_fails(1, "is a data type");
    assert_eq!(riak(&node, &["delete", "-t", "counters", "pages", "home"]).text(), "");
    riak(&node, &["get", "-t", "counters", "pages", "home"]).assert_fails(3, "no such object");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_default_bucket_type_can_be_named() {
    let node = node().await;
    riak(&node, &["put", "-t", "default", "users", "ada", "37"]).text();
    assert_eq!(riak(&node, &["get", "users", "ada"]).text(), "37");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_value_is_not_stored_in_a_bucket_type_with_a_data_type() {
    let node = node().await;
    riak(&node, &["put", "-t", "counters", "pages", "new", "6"]).assert_fails(1, "is a data type");
    riak(&node, &["get", "-t", "counters", "pages", "new"]).assert_fails(3, "no such object");
    riak(&node, &["put", "b", "k", "6", "--content-type", "application/riak_counter"]).assert_fails(2, "reserves");
    riak(&node, &["props", "old", "allow_mult=true"]).text();
    let client = Riak::connect(node.addr()).await.unwrap();
    client.convergent().update(&Location::new("old", "k"), Update::increment(5)).await.unwrap();
    riak(&node, &["put", "old", "k", "6"]).assert_fails(1, "is a data type, which has operations");
    riak(&node, &["put", "-t", "nowhere", "pages", "new", "6"]).assert_fails(1, "riak admin bucket-type");
}
