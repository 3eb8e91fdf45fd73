//! Tests the codes and streams in the model of Riak's own schemas. `riak_client_is_fresh` compares the generated code,
//! which depends on all other parts of the model.

use crate::resolving::{codes_path, proto_dir, resolved};
use protoc_gen_riak::resolve::Options;
use riak_codegen::model::{Direction, Mode, Schema, Type};

/// The codes in Riak's table that no option sets, because the messages are never sent as frames.
const NESTED_CODES: [u8; 2] = [102, 103];

fn riak_model() -> Schema {
    let (schema, warnings) = resolved(&proto_dir(), &["riak_services.proto"], &Options::default());
    assert_eq!(warnings, [""; 0]);
    schema
}

#[test]
fn codes_are_those_of_the_published_table() {
    let schema = riak_model();
    let found: Vec<(u8, &str)> = schema.frames.iter().map(|frame| (frame.code, frame.name.as_str())).collect();
    let table = std::fs::read_to_string(codes_path()).unwrap();
    for line in table.lines() {
        let mut cells = line.split(',');
        let published = (cells.next().unwrap().parse().unwrap(), cells.next().unwrap());
        assert!(found.contains(&published) || NESTED_CODES.contains(&published.0), "{published:?}");
    }
    for frame in &schema.frames {
        let expected = match frame.name.as_str() {
            "TsTtbMsg" | "RpbStartTls" => Direction::Both,
            name if name.ends_with("Req") => Direction::Request,
            _ => Direction::Response,
        };
        assert_eq!(frame.direction, expected, "{}", frame.name);
        assert_eq!(frame.raw, frame.code == 104);
        assert!(frame.message.is_some());
    }
}

#[test]
fn streams_end_at_the_field_that_the_protocol_defines() {
    let schema = riak_model();
    let mut always_streamed = Vec::new();
    let mut streamed_on_request = Vec::new();
    for operation in schema.services().flat_map(|service| &service.operations) {
        let (done, list) = match operation.mode {
            Mode::Unary => continue,
            Mode::Stream { done } => (done, &mut always_streamed),
            Mode::Conditional { done, stream_if } => {
                let switch = &schema.message(operation.request).fields[stream_if];
                assert_eq!((switch.name.as_str(), switch.ty), ("stream", Type::Bool));
                (done, &mut streamed_on_request)
            }
        };
        assert_eq!(schema.message(operation.response).fields[done.unwrap()].name, "done");
        list.push(operation.request_code);
    }
    always_streamed.sort_unstable();
    streamed_on_request.sort_unstable();
    assert!(always_streamed.starts_with(&[17, 23, 40, 98]), "{always_streamed:?}");
    assert!(streamed_on_request.starts_with(&[15, 25]), "{streamed_on_request:?}");
}

#[test]
fn the_order_of_files_does_not_matter() {
    let files = ["riak.proto", "riak_kv.proto", "riak_services.proto", "riak_ts.proto"];
    let mut backwards = files;
    backwards.reverse();
    let dir = proto_dir();
    let forwards = resolved(&dir, &files, &Options::default());
    assert_eq!(forwards, resolved(&dir, &backwards, &Options::default()));
    assert_eq!(forwards.0, riak_model());
}
