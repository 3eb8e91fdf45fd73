//! Messages in an `Any` or an extension, which are stored in the binary format, survive a round trip through JSON and
//! text.

use riak_agreement::formats;

#[test]
fn nested_messages_survive_json_and_text() {
    // Each message is read as text, and then written in both formats, in an `Any` and as an extension.
    for text in [
        "",
        "packed: []",
        "packed: [1, 2] colors: GREEN",
        "time { seconds: 5 }",
        "[formats.extension_time] { seconds: 5 }",
        "[formats.extension_packed]: [1, 2]",
        "[formats.extension_message] { packed: [] time {} }",
        "any { [type.googleapis.com/google.protobuf.Timestamp] { seconds: 5 } }",
        // The enum `NullValue` has no value with the number 1.
        "nothing: 1",
        "value { null_value: 1 }",
    ] {
        formats::check_text(&[b"\x01", text.as_bytes()].concat());
    }
    for json in [
        r#"{"packed":[]}"#,
        r#"{"nothing":1}"#,
        r#"{"any":{"@type":"type.googleapis.com/formats.Everything","nothing":1}}"#,
        r#"{"time":"1970-01-01T00:00:05Z"}"#,
        r#"{"[formats.extension_time]":"1970-01-01T00:00:05Z"}"#,
        r#"{"[formats.extension_packed]":[]}"#,
        r#"{"any":{"@type":"type.googleapis.com/google.protobuf.Timestamp","value":"1970-01-01T00:00:05Z"}}"#,
    ] {
        formats::check_json(&[b"\x01", json.as_bytes()].concat());
    }
}
