//! Tests that Ctrl-C ends a shell's loop of imports on a terminal.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::thread;

use riak_client::MessageCode;
use signal_hook::consts::SIGINT;

use crate::gate::GatedNode;
use crate::terminal::open_terminal;
use crate::{PROGRAM, command, node, riak, until};

/// Sends SIGINT to the whole process group, as a terminal does.
fn interrupt_group(leader: &Child) {
    assert!(Command::new("kill").args(["-INT", "--", &format!("-{}", leader.id())]).status().unwrap().success());
}

/// Restores the buckets `a` and `b` in a loop of bash, and presses Ctrl-C during the write to `a`. Checks that the loop
/// ends without changing `b`. `redirection` applies to each import, and can append to the file `log`.
async fn check_loop_ends(redirection: &str) {
    // Tests that run in the background ignore SIGINT, and bash would inherit that. With a handler installed here,
    // `exec` resets the signal to its default action.
    signal_hook::flag::register_conditional_default(SIGINT, Arc::new(true.into())).unwrap();
    let node = GatedNode::start(MessageCode::RpbPutReq).await;
    let dir = tempfile::tempdir().unwrap();
    for bucket in ["a", "b"] {
        let backup = format!(r#"{{"bucket":"{bucket}","key":"k","values":[{{"value":"old"}}]}}"#);
        fs::write(dir.path().join(bucket), backup).unwrap();
        riak(&node, &["put", bucket, "k", "new"]).text();
    }
    node.hold_after(0);
    let (mut controller, terminal) = open_terminal();
    let script = format!(r#"for f in a b; do "$0" import --replace < $f {redirection}; done"#);
    let mut shell = Command::new("bash")
        .args(["-c", &script, PROGRAM])
        .current_dir(&dir)
        .env("RIAK_URL", node.url())
        .env_remove("RIAK_PASSWORD")
        .stdin(Stdio::null())
        .stdout(terminal.try_clone().unwrap())
        .stderr(terminal)
        .process_group(0)
        .spawn()
        .unwrap();
    let log_path = dir.path().join("log");
    let mut log = File::options().create(true).append(true).open(&log_path).unwrap();
    // On Linux, the end of the output is an error.
    let reader = thread::spawn(move || drop(io::copy(&mut controller, &mut log)));
    let messages = || fs::read_to_string(&log_path).unwrap();
    until(async || node.is_holding() || reader.is_finished()).await;

    interrupt_group(&shell);
    until(async || messages().contains("waiting for the writes in flight") || reader.is_finished()).await;
    node.open();
    reader.join().unwrap();
    let (status, messages) = (shell.wait().unwrap(), messages());
    assert_eq!(riak(&node, &["get", "b", "k"]).text(), "new", "{messages}");
    assert_eq!(status.signal(), Some(SIGINT), "{messages}");
    assert!(messages.contains("riak-cli: interrupted after "), "{messages}");
}

#[tokio::test(flavor = "multi_thread")]
async fn ctrl_c_ends_a_loop_of_imports() {
    check_loop_ends("").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn ctrl_c_ends_the_loop_if_only_one_output_is_a_terminal() {
    tokio::join!(check_loop_ends(">> log"), check_loop_ends("2>> log"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_that_is_already_ending_also_ends_by_sigint() {
    let node = node().await;
    let (_controller, terminal) = open_terminal();
    // Standard error is a full socket, so the import blocks in its last message.
    let (mut stderr, mut messages) = UnixStream::pair().unwrap();
    stderr.set_nonblocking(true).unwrap();
    while stderr.write(b" ").is_ok() {}
    stderr.set_nonblocking(false).unwrap();
    let mut import = command(&node, &["import"])
        .stdin(Stdio::piped())
        .stdout(terminal)
        .stderr(OwnedFd::from(stderr))
        .process_group(0)
        .spawn()
        .unwrap();
    until(async || node.connections() > 0).await;
    let line = br#"{"type":"missing","bucket":"b","key":"k","values":[{"value":"v"}]}"#;
    import.stdin.take().unwrap().write_all(line).unwrap();
    // The import closes its connections before it prints why it has ended.
    until(async || node.connections() == 0).await;

    interrupt_group(&import);
    let mut text = String::new();
    messages.read_to_string(&mut text).unwrap();
    assert!(text.trim_start().starts_with("riak-cli: the cluster has no bucket type"), "{text}");
    assert_eq!(import.wait().unwrap().signal(), Some(SIGINT));
}
