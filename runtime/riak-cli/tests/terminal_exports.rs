//! Tests exports whose data and messages go through one terminal, as with `ssh -t`.

use std::io::Write;
use std::process::Stdio;

use riak_client::MessageCode;
use riak_testkit::Node;
use serde_json::json;

use crate::copies::objects_by_key;
use crate::terminal::{open_terminal, read_all};
use crate::{command, node, riak, riak_with_input, without_indexes};

/// Runs a command in a terminal, and types `input`. Returns the exit code, and all that the terminal receives.
fn through_terminal(node: &Node, args: &[&str], input: &str) -> (i32, String) {
    let (mut controller, terminal) = open_terminal();
    controller.write_all(input.as_bytes()).unwrap();
    let mut child = command(node, args)
        .env("TERM", "xterm")
        .env_remove("NO_COLOR")
        .stdin(terminal.try_clone().unwrap())
        .stdout(terminal.try_clone().unwrap())
        .stderr(terminal)
        .spawn()
        .unwrap();
    let output = read_all(&mut controller);
    (child.wait().unwrap().code().unwrap(), output)
}

/// Exports a bucket through a terminal, imports the output into another node, and compares the objects of both nodes.
async fn check_round_trip(source: &Node, bucket_type: &str, flags: &[&str]) {
    // The objects fill the export's buffer several times.
    let values = json!([{"value": "v".repeat(1_000)}]);
    let line = |key: u32| json!({"type": bucket_type, "bucket": "users", "key": key.to_string(), "values": values});
    let lines: Vec<_> = (0..300).map(|key| line(key).to_string()).collect();
    riak_with_input(source, &["import"], lines.join("\n").as_bytes()).text();

    let export = [&["export", "-t", bucket_type, "users"], flags].concat();
    let (code, output) = through_terminal(source, &export, "");
    assert_eq!(code, 0, "{output}");
    let target = node().await;
    let import = riak_with_input(&target, &["import"], output.as_bytes());
    assert_eq!((import.code, &*import.stderr), (0, "objects written: 300\n"));
    assert_eq!(objects_by_key(riak(&target, &export).text()), objects_by_key(riak(source, &export).text()));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_can_be_imported() {
    for bucket_type in ["default", "accounts"] {
        check_round_trip(&node().await, bucket_type, &[]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_with_a_scan_can_be_imported() {
    for bucket_type in ["default", "accounts"] {
        check_round_trip(&without_indexes(node().await), bucket_type, &["--scan"]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn prompts_and_other_messages_are_still_shown() {
    let node = without_indexes(node().await);
    let (code, output) = through_terminal(&node, &["export", "users"], "y\n");
    assert!(code == 3 && output.contains("Go on? [y/N]") && output.contains("users has no objects"), "{output}");

    riak(&node, &["put", "users", "ada", "1"]).text();
    node.fail_next(MessageCode::RpbGetReq, "Permission denied", usize::MAX);
    let (code, output) = through_terminal(&node, &["export", "users", "--scan"], "");
    assert!(code == 4 && output.contains("users/ada: ") && output.contains("failed: 1"), "{output}");
}

#[tokio::test(flavor = "multi_thread")]
async fn props_asks_before_a_harmful_change() {
    let node = node().await;
    for (answer, expected_code, n_val) in [("\n", 1, "n_val=3\n"), ("y\n", 0, "n_val=5\n")] {
        let (code, output) = through_terminal(&node, &["props", "users", "n_val=5"], answer);
        assert!(code == expected_code && output.contains("from 3 to 5") && output.contains("Go on?"), "{output}");
        assert!(riak(&node, &["props", "users"]).text().contains(n_val));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_summary_is_shown_if_only_one_output_is_a_terminal() {
    let node = node().await;
    riak(&node, &["put", "users", "ada", "1"]).text();
    let export = || command(&node, &["export", "users"]);

    let (mut controller, terminal) = open_terminal();
    let mut child = export().stdout(Stdio::null()).stderr(terminal).spawn().unwrap();
    let messages = read_all(&mut controller);
    assert!(child.wait().unwrap().success());
    assert!(messages.ends_with("objects exported: 1\r\n"), "{messages:?}");

    let (mut controller, terminal) = open_terminal();
    let child = export().stdout(terminal).stderr(Stdio::piped()).spawn().unwrap();
    read_all(&mut controller);
    assert_eq!(child.wait_with_output().unwrap().stderr, b"objects exported: 1\n");
}
