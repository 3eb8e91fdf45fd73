//! Converts the operations of a schema that is read at run time to [`Operation`], which clients and servers use.
//!
//! Invariant: the result equals the constant that `protoc-gen-riak` writes into generated code for the same schema.

use riak_client::operation::{
    self, Alternative, ErrorFlags, ErrorFrame, FieldRule, FieldTest, IntegerEncoding, Mode, Operation, StreamEnd,
};
use riak_codegen::model::{self, Field, Schema, Service, Type};

/// Converts an operation of `service`. The result is leaked, because a schema is used until the program ends.
pub(crate) fn convert(schema: &Schema, service: &Service, source: &model::Operation) -> &'static Operation {
    let fields = |message| schema.message(message).fields.as_slice();
    let (request, response) = (fields(source.request), fields(source.response));
    let flag = |done: Option<usize>| done.map(|index| &response[index]);
    let mode = match source.mode {
        model::Mode::Unary => Mode::Unary,
        model::Mode::Stream { done } => Mode::Stream(stream_end(flag(done))),
        model::Mode::Conditional { done, stream_if } => {
            Mode::Conditional { end: stream_end(flag(done)), stream_if: request[stream_if].number }
        }
    };
    let alternatives = source.alternatives.iter().map(|&(code, message)| {
        let end = match source.mode {
            model::Mode::Unary => None,
            model::Mode::Stream { done } | model::Mode::Conditional { done, .. } => {
                alternative_stream_end(flag(done), fields(message))
            }
        };
        Alternative { code, end }
    });
    let operation = Operation {
        alternatives: alternatives.collect::<Vec<_>>().leak(),
        error: error_frame(schema, service),
        error_flags: error_flags(schema, service),
        mode,
        streams_by_default: source.streams_by_default(schema),
        cost: match source.cost {
            model::Cost::Unary => operation::Cost::Unary,
            model::Cost::Long => operation::Cost::Long,
        },
        retry: match source.retry {
            model::Retry::Never => operation::Retry::Never,
            model::Retry::Safe => operation::Retry::Safe,
            model::Retry::IfUnsent => operation::Retry::IfUnsent,
            model::Retry::IfContext => operation::Retry::IfContext,
            model::Retry::ReadOnly => operation::Retry::ReadOnly,
            model::Retry::Once => operation::Retry::Once,
        },
        absent: match source.absent {
            model::Absent::Defaults => operation::Absent::Defaults,
            model::Absent::NotFound => operation::Absent::NotFound,
            model::Absent::Ok => operation::Absent::Ok,
            model::Absent::EmptyList => operation::Absent::EmptyList,
        },
        bodyless: source.bodyless,
        handshake: source.handshake,
        since: source.since.clone().map(leak),
        served_by: source.served_by.clone().map(leak),
        timeout: source.timeout.map(|field| request[field].number),
        timeout_encoding: match source.timeout.map(|field| request[field].ty) {
            Some(Type::Sint32 | Type::Sint64) => IntegerEncoding::Zigzag,
            Some(Type::Fixed32 | Type::Sfixed32) => IntegerEncoding::Fixed32,
            Some(Type::Fixed64 | Type::Sfixed64) => IntegerEncoding::Fixed64,
            _ => IntegerEncoding::Varint,
        },
        rules: source.rules.iter().map(field_rule).collect::<Vec<_>>().leak(),
        ..Operation::new(leak(format!("{}.{}", service.name, source.name)), source.request_code, source.response_code)
    };
    Box::leak(Box::new(operation))
}

fn field_rule(rule: &model::FieldRule) -> FieldRule {
    let convert = |tests: &[model::FieldTest]| {
        let tests = tests.iter().map(|test| match *test {
            model::FieldTest::Present(number) => FieldTest::Present(number),
            model::FieldTest::NonZero(number) => FieldTest::NonZero(number),
        });
        &*tests.collect::<Vec<_>>().leak()
    };
    FieldRule { if_set: convert(&rule.if_set), needs: convert(&rule.needs), reason: leak(rule.reason.clone()) }
}

/// Returns the number of the error frame's field for flags, if it has one.
fn error_flags(schema: &Schema, service: &Service) -> Option<u32> {
    let Some(error) = service.error else { return service.has_default_error().then_some(ErrorFlags::DEFAULT_FIELD) };
    Some(schema.message(error.message).fields[error.flags?].number)
}

/// Returns the frame with which a service responds to a failed request; `None` if errors close the connection.
pub(crate) fn error_frame(schema: &Schema, service: &Service) -> Option<ErrorFrame> {
    if !service.sends_errors() {
        return None;
    }
    let Some(error) = service.error else { return Some(ErrorFrame::RIAK) };
    let fields = &schema.message(error.message).fields;
    let number = error.number.map(|number| fields[number].number);
    Some(ErrorFrame { code: error.code, text: fields[error.text].number, number })
}

fn leak(text: String) -> &'static str {
    text.leak()
}

/// Converts the field that marks the last response of a stream, if the schema declares one. Its default applies to
/// responses without the field.
fn stream_end(flag: Option<&Field>) -> StreamEnd {
    flag.map_or(StreamEnd::NO_FLAG, |flag| StreamEnd { field: flag.number, when_absent: flag.is_true_by_default() })
}

/// Returns the end of a stream for an alternative response with these fields: a bool with the name of the regular
/// response's `flag`. `None` if the alternative has none, and so never ends the stream.
fn alternative_stream_end(flag: Option<&Field>, fields: &[Field]) -> Option<StreamEnd> {
    let Some(flag) = flag else { return Some(StreamEnd::NO_FLAG) };
    let same = fields.iter().find(|field| field.name == flag.name && field.ty == Type::Bool);
    same.map(|same| stream_end(Some(same)))
}

#[cfg(test)]
mod tests {
    use riak_client::MessageCode;
    use riak_client::operation::{Alternative, ErrorFrame, Mode, StreamEnd};

    use crate::Protocol;
    use crate::protocol::riak;

    /// Riak's schema has every property of operations, except streams without a flag for the end.
    #[test]
    fn the_operations_of_riak_are_those_of_the_generated_code() {
        let operations = (0..=u8::MAX).filter_map(|code| MessageCode::try_from(code).ok()?.operation());
        for generated in operations {
            assert_eq!(riak().operation(generated.request), Some(generated));
        }
    }

    #[test]
    fn streams_and_errors_of_other_schemas_are_converted() {
        let directory = std::env::temp_dir();
        let name = format!("riak-dynamic-operation-{}.proto", std::process::id());
        let schema = r#"
            syntax = "proto2";
            import "riak_options.proto";
            message WatchReq { option (riak.code) = 1; }
            message Target { option (riak.code) = 2; }
            message ScanReq { option (riak.code) = 3; }
            message ScanResp { option (riak.code) = 4; optional bool last = 5 [default = true]; }
            message Partial { option (riak.code) = 5; optional bool last = 6; }
            message Gone { option (riak.code) = 6; }
            message Problem { option (riak.code) = 7; optional string reason = 8; }
            service Thermostat { rpc Watch(WatchReq) returns (stream Target); }
            service Store {
              option (riak.error) = { type: "Problem" text: "reason" };
              rpc Scan(ScanReq) returns (stream ScanResp) {
                option (riak.operation) = {
                  done: "last"
                  alternative: { type: "Partial" }
                  alternative: { type: "Gone" }
                };
              }
            }"#;
        std::fs::write(directory.join(&name), schema).unwrap();
        let protocol = Protocol::load(&[name.clone().into()], std::slice::from_ref(&directory), false);
        std::fs::remove_file(directory.join(name)).unwrap();
        let protocol = protocol.unwrap();
        let watch = protocol.operation(1).unwrap();
        assert_eq!((watch.mode, watch.error), (Mode::Stream(StreamEnd::NO_FLAG), Some(ErrorFrame::RIAK)));
        let scan = protocol.operation(3).unwrap();
        assert_eq!(scan.mode, Mode::Stream(StreamEnd { field: 5, when_absent: true }));
        let partial = Alternative { code: 5, end: Some(StreamEnd { field: 6, when_absent: false }) };
        assert_eq!(scan.alternatives, [partial, Alternative { code: 6, end: None }]);
        assert_eq!(scan.error, Some(ErrorFrame { code: 7, text: 8, number: None }));
    }
}
