//! `riak-node decode`.

use std::io::Write;
use std::process::{Command, Stdio};

use super::{PROGRAM, outcome};

const ERROR_FRAME: &str = "0000000c 000a0774696d656f75741000";

#[test]
fn frames_are_shown_with_their_fields() {
    let (code, text) = outcome(&["decode", ERROR_FRAME, "00 00 00 01 02"]);
    assert_eq!(code, 0, "{text}");
    let expected = "RpbErrorResp (code 0, 11 bytes)\n  errmsg: timeout\n  errcode: 0\nRpbPingResp (code 2, 0 bytes)\n";
    assert_eq!(text, expected);
    let (_, json) = outcome(&["decode", ERROR_FRAME, "--json"]);
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    assert_eq!(json["body"]["errmsg"], "timeout");
}

#[test]
fn frames_are_read_from_a_pipe_as_text_or_raw_bytes() {
    // PowerShell writes UTF-16 with a byte order mark.
    let utf_16: Vec<u8> =
        "\u{feff}".chars().chain(ERROR_FRAME.chars()).flat_map(|char| (char as u16).to_le_bytes()).collect();
    for input in [ERROR_FRAME.as_bytes(), &utf_16, b"\x00\x00\x00\x0c\x00\x0a\x07timeout\x10\x00"] {
        let mut child =
            Command::new(PROGRAM).arg("decode").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(input).unwrap();
        let output = child.wait_with_output().unwrap();
        assert!(String::from_utf8(output.stdout).unwrap().contains("errmsg: timeout"));
    }
}

#[test]
fn the_readable_part_of_a_damaged_frame_is_shown() {
    for (frame, shown, fault) in [
        // The length prefix of the value says 9 bytes.
        ("00 00 00 08 0a 12 01 63 0a 09 0a 01", "vclock: c", "content has 9 bytes, of which 2 are here"),
        ("00 00 00 20 0a 12 01 63", "vclock: c", "the frame should have 32 bytes behind its length, and has 4"),
        ("00 00 00 01 02 00 00", "RpbPingResp", "2 bytes are left"),
        ("00 00 00 03 c7 08 01", "unknown message (code 199", "body: 0x0801"),
        // A message within the message is cut off.
        ("00 00 00 04 0a 0a 01 0a", "RpbGetResp", "(value is cut off)"),
    ] {
        let (code, text) = outcome(&["decode", frame]);
        assert!(text.contains(shown) && text.contains(fault), "{text}");
        assert_eq!(code, i32::from(!shown.contains("unknown")), "{text}");
    }
    assert_eq!(outcome(&["decode", "00 0g"]), (1, "riak-node: `g` in `0g` is no hexadecimal digit\n".to_owned()));
}

#[test]
fn secrets_are_hidden() {
    let (_, text) = outcome(&["decode", "00 00 00 0e fd 0a 03 61 70 70 12 06 73 33 63 72 65 74"]);
    assert!(text.contains("user: app") && text.contains("password: ***") && !text.contains("s3cret"), "{text}");
}

#[test]
fn a_custom_schema_is_read_in_addition_to_riaks() {
    let schema = concat!(env!("CARGO_MANIFEST_DIR"), "/../examples/custom_service/proto/shop.proto");
    let (code, text) = outcome(&["decode", "--proto", schema, "00 00 00 04 e8 12 01 78", ERROR_FRAME]);
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("PriceReq (code 232, 3 bytes)\n  currency: x") && text.contains("RpbErrorResp"), "{text}");
    let (code, text) = outcome(&["decode", "--message", "RpbGetRqe", "0a 01 78"]);
    assert!(code == 1 && text.contains("did you mean \"RpbGetReq\"?"), "{text}");
    let (_, text) = outcome(&["decode", "--message", "RpbGetReq", "0a 01 78"]);
    assert_eq!(text, "RpbGetReq (3 bytes)\n  bucket: x\n");
}

/// The frame that ends a stream has a field that no schema declares.
#[test]
fn the_end_of_a_stream_without_a_flag_has_a_name() {
    let schema = tempfile::Builder::new().suffix(".proto").tempfile().unwrap().into_temp_path();
    let text = "syntax = \"proto3\"; import \"riak_options.proto\"; message Tick { option (riak.code) = 234; }";
    std::fs::write(&schema, text).unwrap();
    let frame = "00 00 00 07 ea f8 ff ff ff 0f 01";
    let (code, text) = outcome(&["decode", "--proto", schema.to_str().unwrap(), frame]);
    assert!(code == 0 && text.contains("Tick (code 234, 6 bytes)\n  end_of_stream: true"), "{text}");
}

/// A schema without an error message of its own has the default error frame. The code of its request is one of Riak's, so
/// that Riak's schema is left out.
#[test]
fn the_default_error_frame_has_a_text() {
    let schema = tempfile::Builder::new().suffix(".proto").tempfile().unwrap().into_temp_path();
    let text = r#"
        syntax = "proto3";
        import "riak_options.proto";
        message JobReq { option (riak.code) = 1; }
        message Job { option (riak.code) = 2; }
        service Jobs { rpc Get(JobReq) returns (Job); }"#;
    std::fs::write(&schema, text).unwrap();
    let frame = "00 00 00 0d 00 0a 06 6e 6f 20 6a 6f 62 10 07 18 01";
    let (code, text) = outcome(&["decode", "--proto", schema.to_str().unwrap(), frame]);
    assert_eq!((code, &*text), (0, "error (code 0, 12 bytes)\n  text: no job\n  number: 7\n  flags: 1\n"));
}

#[test]
fn numbers_that_json_lacks_are_strings() {
    let (code, text) = outcome(&["decode", "--json", "--message", "TsCell", "29 00 00 00 00 00 00 f0 7f"]);
    assert!(code == 0 && text.contains(r#"{"double_value":"Infinity"}"#), "{text}");
}

/// The capture has both directions of a connection. Each direction has its frames in two packets.
#[test]
fn a_packet_capture_is_read() {
    let file = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let packet = |port: u8, number: u8, bytes: &[u8]| {
        let length = u8::try_from(40 + bytes.len()).unwrap();
        let ip = [0x45, 0, 0, length, 0, 0, 0x40, 0, 64, 6, 0, 0, 127, 0, 0, 1, 127, 0, 0, 1];
        let tcp = [0, port, 0, 9, 0, 0, 0, number, 0, 0, 0, 0, 0x50, 0x18, 2, 0, 0, 0, 0, 0];
        let captured = u32::from(length).to_le_bytes();
        [&[0; 8][..], &captured, &captured, &ip, &tcp, bytes].concat()
    };
    let head = [0xa1b2_c3d4_u32, 0x0004_0002, 0, 0, 65_535, 101].map(u32::to_le_bytes).concat();
    let packets = [
        packet(1, 1, b"\0\0\0\x08\x09\x0a\x01b"),
        packet(1, 9, b"\x12\x02ad"),
        packet(2, 1, b"\0\0\0\x0c\0\x0a\x07time"),
        packet(2, 12, b"out\x10\0"),
    ];
    let decode = |packets: &[Vec<u8>]| {
        std::fs::write(&file, [&*head, &packets.concat()].concat()).unwrap();
        outcome(&["decode", "--file", file.to_str().unwrap()])
    };
    let (code, text) = decode(&packets);
    assert!(code == 0 && text.contains("  bucket: b\n  key: ad\nRpbErrorResp") && text.contains("timeout"), "{text}");
    // The capture lacks the packet after the ping.
    let (code, text) = decode(&[packet(1, 1, b"\0\0\0\x01\x01"), packets[1].clone()]);
    let missing = "127.0.0.1:1 to 127.0.0.1:9: the capture lacks bytes that were sent; the last 7 of 12";
    assert!(code == 1 && text.contains("RpbPingReq") && text.contains(missing), "{text}");
}
