//! Tests that control characters in stored data reach neither a terminal nor a message.

use std::ffi::OsStr;
use std::fs::File;
use std::io::Read;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::process::Stdio;

use riak_testkit::Node;
use rustix::fs::{Mode, OFlags};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use serde_json::json;

use crate::{command, node, riak, riak_with_input};

/// Clears the screen, in both forms of the sequence.
const CLEAR: &str = "a\x1b[2J\u{9b}2J";
const CLEAR_ESCAPED: &str = r"a\u001b[2J\u009b2J";
const CLEAR_IN_BASE64: &str = r#"{"base64":"YRtbMkrCmzJK"}"#;

/// Opens a pseudo-terminal. Returns the end that the test reads, and the end for a command.
pub(crate) fn open_terminal() -> (File, OwnedFd) {
    let controller = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
    grantpt(&controller).and_then(|()| unlockpt(&controller)).unwrap();
    let path = ptsname(&controller, Vec::new()).unwrap();
    let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
    let terminal = rustix::fs::open(OsStr::from_bytes(path.as_bytes()), flags, Mode::empty()).unwrap();
    (controller.into(), terminal)
}

/// Returns the output of a terminal, after the command has closed its end.
pub(crate) fn read_all(controller: &mut File) -> String {
    let mut output = Vec::new();
    // On Linux, the end of the output is an error.
    let _ = controller.read_to_end(&mut output);
    String::from_utf8(output).unwrap()
}

/// Runs a command whose standard output is a terminal, and returns the output.
fn on_terminal(node: &Node, args: &[&str]) -> String {
    let (mut controller, terminal) = open_terminal();
    let mut child = command(node, args).stdout(terminal).stderr(Stdio::null()).spawn().unwrap();
    let output = read_all(&mut controller);
    assert!(child.wait().unwrap().success(), "{args:?}");
    output.replace("\r\n", "\n")
}

#[track_caller]
fn assert_escaped(output: &str, expected: &str) {
    assert!(!output.contains(['\x1b', '\u{9b}']) && output.contains(expected), "{output:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn results_on_a_terminal_are_escaped() {
    let node = node().await;
    let value = format!("{CLEAR}\n\tsecond line");
    riak(&node, &["put", "b", CLEAR, &value]).text();
    assert_eq!(riak(&node, &["get", "b", CLEAR]).text(), value, "a pipe gets the exact bytes");
    assert_eq!(on_terminal(&node, &["get", "b", CLEAR]), format!("{CLEAR_ESCAPED}\n\tsecond line\n"));

    let update = json!({"type": "sets", "bucket": "b", "key": "k", "op": {"set_op": {"adds": [CLEAR]}}});
    riak(&node, &["call", "DtUpdateReq", &update.to_string()]).text();
    riak(&node, &["props", "b", &format!("backend={CLEAR_IN_BASE64}"), "--force"]).text();
    for (args, expected) in [
        (&["get", "b", CLEAR, "--json"][..], CLEAR_ESCAPED),
        (&["get", "-t", "sets", "b", "k"], CLEAR_ESCAPED),
        (&["export", "b"], CLEAR_ESCAPED),
        (&["call", "RpbListKeysReq", r#"{"bucket":"b"}"#], CLEAR_ESCAPED),
        (&["call", "RpbGetBucketReq", r#"{"bucket":"b"}"#], CLEAR_ESCAPED),
        (&["ls", "b"], CLEAR_IN_BASE64),
        (&["props", "b"], &format!("backend={CLEAR_IN_BASE64}\n")),
    ] {
        assert_escaped(&on_terminal(&node, args), expected);
    }
    let node = Node::builder().node_name(CLEAR).start().await.unwrap();
    assert_escaped(&on_terminal(&node, &["ping"]), CLEAR_IN_BASE64);
}

#[tokio::test(flavor = "multi_thread")]
async fn messages_are_escaped() {
    let node = node().await;
    let name = format!("default/b/{CLEAR_IN_BASE64}: ");
    for (args, expected) in [
        (&["get", "b", CLEAR][..], &*name),
        (&["delete", "b", CLEAR], &name),
        (&["get", "-t", CLEAR, "b", "k"], "riak-cli: "),
        (&["get", "b", "k", CLEAR], "unexpected argument"),
    ] {
        assert_escaped(&riak(&node, args).stderr, expected);
    }
    for (line, expected) in [
        (json!({"bucket": "b", "key": CLEAR}), &*name),
        (json!({"bucket": "b", "key": CLEAR, "values": [{"value": "1"}, {"value": "2"}]}), &name),
        (json!({"bucket": "b", "key": "k", CLEAR: 1}), CLEAR_ESCAPED),
        (json!({"bucket": "b", "key": {"base64": CLEAR}}), CLEAR_ESCAPED),
        (json!({"type": "maps", "bucket": "b", "key": "k", "data": {"map": {CLEAR: 1}}}), CLEAR_ESCAPED),
    ] {
        assert_escaped(&riak_with_input(&node, &["import"], line.to_string().as_bytes()).stderr, expected);
    }
}
