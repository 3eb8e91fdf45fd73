//! With `--proto`, `riak-node` shows only the length of bytes that the schema does not explain.

use riak_dynamic::hex::to_hex;

use super::outcome;
use super::schema_dirs::{dir_with, for_each_conflicting_schema};

/// A login of `ada`, with the password `hunter2`.
const LOGIN_IN_HEX: &str = "0000000ffd0a03616461120768756e74657232";

const SCHEMA: &str = "
    syntax = 'proto2';
    import 'riak_options.proto';
    import 'google/protobuf/any.proto';
    message Login {
      option (riak.code) = 232;
      optional string user = 1;
      optional google.protobuf.Any proof = 2;
      optional uint32 attempt = 3;
      extensions 10 to 20;
    }
    extend Login {
      optional string password = 10 [debug_redact = true];
      optional uint32 pin = 11 [debug_redact = true];
    }
    message Password { optional string text = 1 [debug_redact = true]; }";

fn frame_in_hex(code: u8, body: &[u8]) -> String {
    to_hex(&[&u32::try_from(body.len() + 1).unwrap().to_be_bytes()[..], &[code], body].concat())
}

#[track_caller]
fn assert_hides_secrets(text: &str) {
    assert!(!["hunter2", "68756e74657232", "98765", "cd8306"].iter().any(|part| text.contains(part)), "{text}");
}

/// Sends a frame through `inspect -v`. Returns the output and the recording.
#[cfg(unix)]
fn inspect(schema: &str, frame_in_hex: &str) -> (String, String) {
    use std::io::Write;

    use super::ServerProcess;

    let recording = format!("{schema}.jsonl");
    let node = ServerProcess::start_node(&[]);
    let mut inspect = ServerProcess::start_inspect(node.addr, &["-v", "--proto", schema, "--record", &recording]);
    let mut socket = std::net::TcpStream::connect(inspect.addr).unwrap();
    socket.write_all(&riak_dynamic::hex::parse(frame_in_hex).unwrap()).unwrap();
    (inspect.read_until(&["→"]) + &inspect.stop("TERM").1, std::fs::read_to_string(recording).unwrap())
}

/// Checks that `decode` and `inspect` print `shown` for a frame, and that no output has a secret.
#[track_caller]
fn check_frame(schema: &str, frame_in_hex: &str, shown: &str) {
    let (code, text) = outcome(&["decode", "--proto", schema, frame_in_hex]);
    assert!(code == 0 && text.contains(shown), "{text}");
    assert_hides_secrets(&(text + &outcome(&["decode", "--json", "--proto", schema, frame_in_hex]).1));
    #[cfg(unix)]
    {
        let (printed, recorded) = inspect(schema, frame_in_hex);
        assert!(printed.contains(shown) && recorded.contains("\"send\""), "{printed}{recorded}");
        assert_hides_secrets(&(printed + &recorded));
    }
}

#[test]
fn secrets_that_the_schema_cannot_mark_are_hidden() {
    let dir = dir_with(&[("app.proto", SCHEMA)]);
    let schema = dir.path().join("app.proto").display().to_string();
    for (code, body, shown) in [
        // Extensions.
        (232, &b"\x0a\x03ada\x52\x07hunter2"[..], "10: (7 bytes)"),
        (232, b"\x0a\x03ada\x58\xcd\x83\x06", "11: ***"),
        // An `Any`.
        (232, b"\x12\x17\x0a\x0at/Password\x12\x09\x0a\x07hunter2", "value: (9 bytes)"),
        // A message without a code.
        (240, b"\x0a\x07hunter2", "body: (9 bytes)"),
        // An unknown group, and a value of another type than its field's.
        (232, b"\x23\x0a\x07hunter2\x24", "4: ***"),
        (232, b"\x0a\x03ada\x1a\x07hunter2", "user: ada"),
    ] {
        check_frame(&schema, &frame_in_hex(code, body), shown);
    }
}

#[test]
fn riaks_login_is_hidden_if_riaks_schema_is_left_out() {
    for_each_conflicting_schema(|schema| {
        check_frame(schema, LOGIN_IN_HEX, "body: (14 bytes)");
        // The password claims a byte too many.
        check_frame(schema, &LOGIN_IN_HEX.replace("1207", "1208"), "body: (14 bytes)");
    });
}

#[test]
fn a_users_message_with_the_code_of_the_login_stays_readable() {
    let text = "syntax = 'proto3'; import 'riak_options.proto';
        message Note { option (riak.code) = 253; string author = 1; string text = 2; }";
    let dir = dir_with(&[("app.proto", text)]);
    let schema = dir.path().join("app.proto").display().to_string();
    let (_, decoded) = outcome(&["decode", "--proto", &schema, LOGIN_IN_HEX]);
    assert!(decoded.contains("text: hunter2"), "{decoded}");
    #[cfg(unix)]
    assert!(inspect(&schema, LOGIN_IN_HEX).1.contains("68756e74657232"));
}
