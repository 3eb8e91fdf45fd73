//! Converts the operations of a schema that is read at run time to [`Operation`], which clients and servers use.
//!
//! Invariant: the result equals the constant that `protoc-gen-riak` writes into generated code for the same schema.

use riak_client::operation::{
    self, Alternative, ErrorFlags, ErrorFrame, FieldRule, FieldTest, IntegerEncoding, Mode, Operation, StreamEnd,
};
use riak_codegen::model::{self, EndFlag, Schema, Service};

/// Converts an operation of `service`. The result is leaked, because a schema is used until the program ends.
pub(crate) fn convert(schema: &Schema, service: &Service, source: &model::Operation) -> &'static Operation {
    let end = |done| stream_end(source.end_flag(schema, done));
    let mode = match source.mode {
        model::Mode::Unary => Mode::Unary,
        model::Mode::Stream { done } => Mode::Stream(end(done)),
        model::Mode::Conditional { done, stream_if } => {
            Mode::Conditional { end: end(done), stream_if: schema.message(source.request).fields[stream_if].number }
        }
    };
    let alternatives = source.alternatives.iter().map(|&(code, message)| Alternative {
        code,
        end: source.alternative_end_flag(schema, message).map(stream_end),
    });
    let default_flags = service.has_default_error().then_some(ErrorFlags::DEFAULT_FIELD);
    let timeout = source.timeout_field(schema);
    let operation = Operation {
        alternatives: alternatives.collect::<Vec<_>>().leak(),
        error: error_frame(schema, service),
        error_flags: default_flags.or(service.declared_error_flags(schema)),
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
        timeout: timeout.map(|timeout| timeout.number),
        timeout_encoding: match timeout.map(|timeout| timeout.encoding) {
            Some(model::IntegerEncoding::Varint) | None => IntegerEncoding::Varint,
            Some(model::IntegerEncoding::Zigzag) => IntegerEncoding::Zigzag,
            Some(model::IntegerEncoding::Fixed32) => IntegerEncoding::Fixed32,
            Some(model::IntegerEncoding::Fixed64) => IntegerEncoding::Fixed64,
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

/// Returns the frame with which a service responds to a failed request; `None` if errors close the connection.
pub(crate) fn error_frame(schema: &Schema, service: &Service) -> Option<ErrorFrame> {
    service.error_fields(schema).map(|model::ErrorFields { code, text, number }| ErrorFrame { code, text, number })
}

fn leak(text: String) -> &'static str {
    text.leak()
}

fn stream_end(flag: EndFlag) -> StreamEnd {
    match flag {
        EndFlag::NoField => StreamEnd::NO_FLAG,
        EndFlag::Field { number, when_absent } => StreamEnd { field: number, when_absent },
    }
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
