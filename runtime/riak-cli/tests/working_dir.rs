//! `riak-cli` reads no schema that its arguments do not name or import.

use std::fs;
use std::path::Path;

use riak_testkit::Node;

use crate::schema_dirs::{CHESS, dir_with, same_in_all_dirs};
use crate::{command, node, riak, run};

const GET: &str = r#"{"bucket":"b","key":"k"}"#;

/// Returns all that the command prints.
fn output_in(dir: &Path, node: &Node, args: &[&str]) -> String {
    let mut command = command(node, args);
    command.current_dir(dir);
    let outcome = run(command, b"");
    String::from_utf8(outcome.stdout).unwrap() + &outcome.stderr
}

#[tokio::test(flavor = "multi_thread")]
async fn props_prints_and_sets_all_properties() {
    let node = node().await;
    let text = same_in_all_dirs(|dir| output_in(dir, &node, &["props", "-t", "maps", "b"]));
    assert!(text.contains("datatype=map\n"), "{text}");
    assert_eq!(same_in_all_dirs(|dir| output_in(dir, &node, &["props", "b", "r=one"])), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn export_records_the_data_type() {
    let node = node().await;
    let text = same_in_all_dirs(|dir| output_in(dir, &node, &["export", "-t", "maps", "b", "--allow-empty"]));
    assert!(text.contains(r#""datatype":"map""#), "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn call_knows_riaks_requests() {
    let node = node().await;
    assert_eq!(same_in_all_dirs(|dir| output_in(dir, &node, &["call", "get", GET])), "{}\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn call_updates_a_map() {
    let node = node().await;
    let update = r#"{"type":"maps","bucket":"b","key":"KEY","op":{"map_op":{"updates":[
        {"field":{"name":"city","type":"REGISTER"},"register_op":"Ulm"}]}}}"#;
    let mut keys = 0..;
    let text = same_in_all_dirs(|dir| {
        let key = keys.next().unwrap().to_string();
        let response = output_in(dir, &node, &["call", "DtUpdateReq", &update.replace("KEY", &key)]);
        response + &String::from_utf8(riak(&node, &["get", "-t", "maps", "b", &key]).stdout).unwrap()
    });
    assert_eq!(text, "{}\n{\"city_register\":\"Ulm\"}\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn call_knows_riaks_requests_beside_a_schema_of_the_user() {
    let node = node().await;
    let texts = same_in_all_dirs(|dir| {
        fs::write(dir.join("chess.proto"), CHESS).unwrap();
        let other_dir = dir_with(&[("chess.proto", CHESS)]);
        ["chess.proto", other_dir.path().join("chess.proto").to_str().unwrap()]
            .map(|schema| output_in(dir, &node, &["call", "--proto", schema, "get", GET]))
    });
    assert_eq!(texts, ["{}\n"; 2]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_release_is_used_if_one_of_its_files_is_named_or_imported() {
    let node = node().await;
    let release = dir_with(&[
        ("riak.proto", include_str!("../../../proto/riak.proto")),
        ("riak_kv.proto", &include_str!("../../../proto/riak_kv.proto").replace("bool head =", "bool renamed =")),
        ("chess.proto", "syntax = \"proto3\"; import \"riak.proto\";"),
    ]);
    let get = r#"{"bucket":"b","key":"k","renamed":true}"#;
    let working_dir = dir_with(&[("riak_services.proto", "")]);
    for name in ["riak_kv.proto", "chess.proto"] {
        let schema = release.path().join(name);
        let args = ["call", "--proto", schema.to_str().unwrap(), "get", get];
        assert_eq!(output_in(working_dir.path(), &node, &args), "{}\n");
    }
}
