//! Tests when commands begin to draw their progress line on a terminal.

use std::fs::File;
use std::io::{BufReader, Read, Write};
use std::process::{Child, Stdio};
use std::time::Duration;

use riak_client::MessageCode;
use riak_testkit::Node;

use crate::gate::GatedNode;
use crate::terminal::open_terminal;
use crate::{command, node};

/// Starts a command whose standard error is a terminal, and returns the other end of the terminal.
fn start(node: &Node, args: &[&str]) -> (Child, File) {
    let (controller, terminal) = open_terminal();
    let mut command = command(node, args);
    command.env("TERM", "xterm").env_remove("NO_COLOR").stdin(Stdio::piped()).stdout(Stdio::null()).stderr(terminal);
    (command.spawn().unwrap(), controller)
}

/// Returns the output up to the end of `expected`.
fn read_until(controller: &File, expected: &str) -> String {
    let mut output = String::new();
    for byte in BufReader::new(controller).bytes().map_while(Result::ok) {
        output.push(byte.into());
        if output.ends_with(expected) {
            return output;
        }
    }
    panic!("{expected:?} is not in {output:?}");
}

/// Starts a node that has no indexes, and does not respond to scans.
async fn node_with_stalled_scans() -> GatedNode {
    let node = GatedNode::start(MessageCode::RpbListKeysReq).await;
    node.fail_next(MessageCode::RpbIndexReq, "{indexes_not_supported,riak_kv_bitcask_backend}", usize::MAX);
    node.hold_after(0);
    node
}

/// In `export | import`, a progress line would erase the question whether to scan.
#[tokio::test(flavor = "multi_thread")]
async fn import_draws_nothing_before_its_first_input() {
    let node = node().await;
    let (mut import, controller) = start(&node, &["import"]);
    // Gives the command time to draw. The test also passes if the command is late.
    tokio::time::sleep(Duration::from_millis(1_500)).await;
    drop(import.stdin.take());
    let message = "riak-cli: the input is empty";
    assert_eq!(read_until(&controller, message), message);
    drop(controller);
    assert!(!import.wait().unwrap().success());
}

#[tokio::test(flavor = "multi_thread")]
async fn import_shows_its_progress_after_its_first_input() {
    let node = node().await;
    let (mut import, controller) = start(&node, &["import"]);
    let mut input = import.stdin.take().unwrap();
    writeln!(input, r#"{{"bucket": "b", "key": "k", "values": [{{"value": "1"}}]}}"#).unwrap();
    read_until(&controller, "objects read");
    drop(input);
    read_until(&controller, "\n");
    assert!(import.wait().unwrap().success());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scan_shows_its_progress_before_its_first_key() {
    let node = node_with_stalled_scans().await;
    let (mut export, controller) = start(&node, &["export", "b", "--scan"]);
    read_until(&controller, "0 keys found");
    drop(controller);
    export.kill().and_then(|()| export.wait()).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn ls_shows_its_scan_if_both_outputs_are_terminals() {
    let node = node_with_stalled_scans().await;
    let (controller, terminal) = open_terminal();
    let mut ls = command(&node, &["ls", "b", "--scan"])
        .env("TERM", "xterm")
        .env_remove("NO_COLOR")
        .stdout(terminal.try_clone().unwrap())
        .stderr(terminal)
        .spawn()
        .unwrap();
    read_until(&controller, "0 keys found");
    drop(controller);
    ls.kill().and_then(|()| ls.wait()).unwrap();
}
