//! `riak-node` reads no schema that its arguments do not name or import.

use std::fs;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::Command;

use super::schema_dirs::{CHESS, dir_with, same_in_all_dirs};
use super::{PROGRAM, ServerProcess};

/// A login with the password `s3cret`.
const LOGIN_IN_HEX: &str = "0000000efd0a036170701206733363726574";
const GET: &[u8] = b"\0\0\0\x07\x09\x0a\x01b\x12\x01k";

fn command_in(dir: &Path) -> Command {
    let mut command = Command::new(PROGRAM);
    command.current_dir(dir);
    command
}

/// Returns all that the command prints.
fn output_in(dir: &Path, args: &[&str]) -> String {
    let output = command_in(dir).args(args).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

/// Sends a frame, and returns the response as escaped text.
fn response(addr: SocketAddr, request: &[u8]) -> String {
    let mut socket = TcpStream::connect(addr).unwrap();
    socket.write_all(request).unwrap();
    let mut len = [0; 4];
    socket.read_exact(&mut len).unwrap();
    let mut frame = Vec::new();
    socket.take(u32::from_be_bytes(len).into()).read_to_end(&mut frame).unwrap();
    frame.escape_ascii().to_string()
}

#[test]
fn decode_hides_a_password() {
    let text = same_in_all_dirs(|dir| output_in(dir, &["decode", LOGIN_IN_HEX]));
    assert!(text.contains("password: ***"), "{text}");
}

#[test]
fn decode_hides_a_password_with_a_schema_of_the_user() {
    let texts = same_in_all_dirs(|dir| {
        fs::write(dir.join("chess.proto"), CHESS).unwrap();
        let other_dir = dir_with(&[("chess.proto", CHESS)]);
        ["chess.proto", other_dir.path().join("chess.proto").to_str().unwrap()]
            .map(|schema| output_in(dir, &["decode", "--proto", schema, LOGIN_IN_HEX]))
    });
    assert!(texts.iter().all(|text| text.contains("password: ***")), "{texts:?}");
}

/// Returns what `inspect` prints about a request, without the time, and what it records.
#[cfg(unix)]
fn inspect_in(dir: &Path, node: SocketAddr, request: &[u8]) -> (String, String) {
    let mut inspect = ServerProcess::start_inspect_with(command_in(dir), node, &["--record", "calls.jsonl"]);
    response(inspect.addr, request);
    let line = inspect.read_until(&["→"]);
    inspect.stop("TERM");
    (line.rsplit_once(", ").unwrap().0.to_owned(), fs::read_to_string(dir.join("calls.jsonl")).unwrap())
}

#[cfg(unix)]
#[test]
fn inspect_neither_prints_nor_records_a_password() {
    let node = ServerProcess::start_node(&[]);
    let login = riak_dynamic::hex::parse(LOGIN_IN_HEX).unwrap();
    let (line, recorded) = same_in_all_dirs(|dir| inspect_in(dir, node.addr, &login));
    assert!(line.contains("password=***"), "{line}");
    assert!(recorded.contains("2a2a2a") && !recorded.contains("733363726574"), "{recorded}");
}

#[cfg(unix)]
#[test]
fn replay_names_the_response_that_differs() {
    let node = ServerProcess::start_node(&["--fail", "get=overload"]);
    let (_, recorded) = inspect_in(dir_with(&[]).path(), node.addr, GET);
    let text = same_in_all_dirs(|dir| {
        fs::write(dir.join("calls.jsonl"), &recorded).unwrap();
        output_in(dir, &["replay", "calls.jsonl"])
    });
    assert!(text.contains("RpbGetResp"), "{text}");
}

#[test]
fn a_request_fails_by_its_name() {
    let error = same_in_all_dirs(|dir| {
        let node = ServerProcess::start_node_with(command_in(dir), &["--fail", "get=overload"]);
        response(node.addr, GET)
    });
    assert!(error.contains("overload"), "{error}");
}

#[test]
fn a_bucket_type_has_its_properties() {
    let get_type_props = b"\0\0\0\x09\x1f\x0a\x06visits";
    let props = same_in_all_dirs(|dir| {
        let node = ServerProcess::start_node_with(command_in(dir), &["--bucket-type", "visits:datatype=counter"]);
        response(node.addr, get_type_props)
    });
    assert!(props.contains("counter"), "{props}");
}
