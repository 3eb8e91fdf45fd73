//! `riak-node` hides Riak's login even if `--proto` leaves out Riak's schema.

use super::outcome;
use super::schema_dirs::{dir_with, for_each_conflicting_schema};

/// A login of `ada`, with the password `hunter2`.
const LOGIN_IN_HEX: &str = "0000000ffd0a03616461120768756e74657232";

#[track_caller]
fn assert_hides_login(text: &str) {
    assert!(!["hunter2", "68756e74657232", "616461"].iter().any(|part| text.contains(part)), "{text}");
}

#[test]
fn decode_hides_the_whole_body() {
    for_each_conflicting_schema(|schema| {
        let text = "unknown message (code 253, 14 bytes)\n  body: ***\n";
        assert_eq!(outcome(&["decode", "--proto", schema, LOGIN_IN_HEX]), (0, text.to_owned()));
        let (_, json) = outcome(&["decode", "--json", "--proto", schema, LOGIN_IN_HEX]);
        assert!(json.contains(r#""body":"***""#), "{json}");
        assert_hides_login(&json);
        let (_, other) = outcome(&["decode", "--json", "--proto", schema, &LOGIN_IN_HEX.replace("fd", "fc")]);
        assert!(other.contains("hunter2"), "{other}");
    });
}

/// Sends a frame through `inspect -v`. Returns the output and the path of the recording.
#[cfg(unix)]
fn inspect(schema: &str, frame_in_hex: &str) -> (String, String) {
    use std::io::Write;

    use super::ServerProcess;

    let recording = format!("{schema}.jsonl");
    let node = ServerProcess::start_node(&[]);
    let mut inspect = ServerProcess::start_inspect(node.addr, &["-v", "--proto", schema, "--record", &recording]);
    let mut socket = std::net::TcpStream::connect(inspect.addr).unwrap();
    socket.write_all(&riak_dynamic::hex::parse(frame_in_hex).unwrap()).unwrap();
    (inspect.read_until(&["→"]) + &inspect.stop("TERM").1, recording)
}

#[cfg(unix)]
#[test]
fn inspect_neither_prints_nor_records_the_body() {
    for_each_conflicting_schema(|schema| {
        // The password of the first login claims a byte too many.
        for (login, is_valid) in [(&*LOGIN_IN_HEX.replace("1207", "1208"), false), (LOGIN_IN_HEX, true)] {
            let (printed, recording) = inspect(schema, login);
            let recorded = std::fs::read_to_string(&recording).unwrap();
            assert!(printed.contains("body=***") && recorded.contains("2a2a2a"), "{printed}{recorded}");
            assert_hides_login(&(printed + &recorded));
            if is_valid {
                let (code, text) = outcome(&["replay", "--proto", schema, &recording]);
                assert_eq!(code, 0, "{text}");
            }
        }
    });
}

#[test]
fn a_users_message_with_the_same_code_stays_readable() {
    let text = "syntax = 'proto3'; import 'riak_options.proto';
        message Note { option (riak.code) = 253; string author = 1; string text = 2; }";
    let dir = dir_with(&[("app.proto", text)]);
    let schema = dir.path().join("app.proto").display().to_string();
    let (_, decoded) = outcome(&["decode", "--proto", &schema, LOGIN_IN_HEX]);
    assert!(decoded.contains("text: hunter2"), "{decoded}");
    #[cfg(unix)]
    assert!(std::fs::read_to_string(inspect(&schema, LOGIN_IN_HEX).1).unwrap().contains("68756e74657232"));
}
