//! Tests of `riak-cli`, which run the program as its users do, against the in-memory node.

#[cfg(unix)]
mod backups;
mod clocks;
mod copies;
mod erased_objects;
mod existing_objects;
mod gate;
mod hooks;
mod interruptions;
mod invalid_input;
mod links;
mod listings;
mod mixed_values;
mod objects;
mod outages;
mod outside_nodes;
#[cfg(unix)]
mod progress;
mod requests;
#[path = "../../../tests/integration/command/schema_dirs.rs"]
mod schema_dirs;
#[cfg(unix)]
mod shell_loops;
mod slow_links;
#[cfg(unix)]
mod terminal;
#[cfg(unix)]
mod terminal_exports;
mod usage;
mod working_dir;

use std::io::Write;
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use riak_client::MessageCode;
use riak_client::riak::RpbBucketProps;
use riak_testkit::Node;

const PROGRAM: &str = env!("CARGO_BIN_EXE_riak-cli");

/// The output and the exit code of a command.
#[derive(Debug)]
struct Outcome {
    code: i32,
    stdout: Vec<u8>,
    /// The messages of the command.
    stderr: String,
}

impl Outcome {
    /// Checks that the command succeeded, and returns its output.
    #[track_caller]
    fn text(&self) -> &str {
        assert_eq!(self.code, 0, "{}", self.stderr);
        std::str::from_utf8(&self.stdout).unwrap()
    }

    /// Checks that the command failed with this exit code, and printed only an error with this text.
    #[track_caller]
    fn assert_fails(&self, code: i32, text: &str) {
        assert_eq!((self.code, &*self.stdout), (code, &b""[..]), "{}", self.stderr);
        assert!(self.stderr.contains(text), "{}", self.stderr);
    }
}

/// Runs a command with this standard input.
fn run(mut command: Command, input: &[u8]) -> Outcome {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let (mut stdin, input) = (child.stdin.take().unwrap(), input.to_vec());
    // The command may print before it has read all of its input, or read nothing.
    let writer = thread::spawn(move || drop(stdin.write_all(&input)));
    let output = child.wait_with_output().unwrap();
    writer.join().unwrap();
    Outcome {
        code: output.status.code().unwrap(),
        stdout: output.stdout,
        stderr: String::from_utf8(output.stderr).unwrap(),
    }
}

/// Returns a command that calls a node.
fn command(node: &Node, args: &[&str]) -> Command {
    command_for(&node.url(), args)
}

/// Returns a command that calls the nodes of this URL.
fn command_for(url: &str, args: &[&str]) -> Command {
    let mut command = Command::new(PROGRAM);
    command.env("RIAK_URL", url).env_remove("RIAK_PASSWORD").args(args);
    command
}

fn riak(node: &Node, args: &[&str]) -> Outcome {
    run(command(node, args), b"")
}

fn riak_with_input(node: &Node, args: &[&str], input: &[u8]) -> Outcome {
    run(command(node, args), input)
}

/// Waits until a condition holds, for events that only polling can show.
async fn until(mut condition: impl AsyncFnMut() -> bool) {
    while !condition().await {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

/// Starts a node with data types, and the bucket type `accounts`, which keeps siblings.
async fn node() -> Node {
    Node::builder().bucket_type("accounts", &RpbBucketProps::default()).start().await.unwrap()
}

/// Makes a node respond as if it had Riak's default storage backend, which has no indexes.
fn without_indexes(node: Node) -> Node {
    node.fail_next(MessageCode::RpbIndexReq, "{indexes_not_supported,riak_kv_bitcask_backend}", usize::MAX);
    node
}
