//! Tests which services are resolved, and the default properties of their operations.

use super::*;
use riak_codegen::model::{Mode, Retry, Service};

/// Returns a schema with messages that have codes, and the service `S` with these methods.
fn schema(more: &str, methods: &str) -> String {
    format!(
        "syntax = \"proto2\";\nimport \"riak_options.proto\";\n\
         message GetReq {{ option (riak.code) = 1; }}\nmessage GetResp {{ option (riak.code) = 2; required bool on = 1; }}\n\
         message Plain {{}}\n{more}\nservice S {{ {methods} }}"
    )
}

/// Resolves the result of [`schema`], and returns its services and warnings.
fn services(more: &str, methods: &str) -> (Vec<Service>, Vec<String>) {
    let (schema, warnings) = resolved_one("a.proto", &schema(more, methods), &Options::default());
    (schema.services().cloned().collect(), warnings)
}

#[test]
fn services_need_no_options_if_their_messages_have_codes() {
    let watch = "message WatchReq { option (riak.code) = 3; }";
    let (services, warnings) =
        services(watch, "rpc Get(GetReq) returns (GetResp); rpc Watch(WatchReq) returns (stream GetResp);");
    assert_eq!(warnings, [""; 0]);
    let [service] = &services[..] else { panic!("{services:?}") };
    assert!(service.has_default_error());
    let operations = service.operations.iter();
    let found: Vec<_> =
        operations.map(|found| (found.request_code, found.response_code, found.mode, found.retry)).collect();
    let stream = Mode::Stream { done: None };
    assert_eq!(found, [(1, 2, Mode::Unary, Retry::Never), (3, 2, stream, Retry::Never)]);
}

#[test]
fn options_override_inferred_properties() {
    let more =
        "message LoseReq { option (riak.code) = 3; } message Oops { option (riak.code) = 9; optional string t = 1; }";
    let (services, warnings) = services(
        more,
        "option (riak.error) = { type: \"Oops\" text: \"t\" };
         rpc Get(GetReq) returns (GetResp) { option (riak.operation) = { retry: SAFE }; }
         rpc Lose(LoseReq) returns (GetResp) { option (riak.operation) = { alternative: { type: \"Oops\" } }; }
         rpc Put(Plain) returns (GetResp) { option (riak.operation) = { request: 4 }; }",
    );
    assert_eq!(warnings, [""; 0]);
    let [service] = &services[..] else { panic!("{services:?}") };
    assert_eq!(service.error.unwrap().code, 9);
    let [get, lose, put] = &service.operations[..] else { panic!("{service:?}") };
    assert_eq!((get.retry, lose.alternatives[0].0, put.request_code, put.response_code), (Retry::Safe, 9, 4, 2));
}

#[test]
fn a_message_has_the_code_that_any_method_gives_it() {
    let more = "message PutReq { option (riak.code) = 3; } message Done {}";
    let (services, warnings) = services(
        more,
        "rpc Get(GetReq) returns (Done); rpc Put(PutReq) returns (Done) { option (riak.operation) = { response: 4 }; }",
    );
    assert_eq!(warnings, [""; 0]);
    assert!(services[0].operations.iter().all(|operation| operation.response_code == 4));
}

/// Such a service may be a gRPC service, so it must not cause an error.
#[test]
fn a_service_without_options_is_left_out_if_something_is_missing() {
    let grpc = "neither an option nor a table has the codes of its messages. For a gRPC service, use the crate \
                tonic-prost-build";
    for (more, methods, reason) in [
        (
            "",
            "rpc Get(GetReq) returns (GetResp); rpc Do(Plain) returns (GetResp);",
            "neither an option nor a table has the message code of Plain",
        ),
        ("", "rpc Do(Plain) returns (Plain);", grpc),
        ("", "rpc Get(stream GetReq) returns (GetResp);", "the request of Get is a stream, and a request is one frame"),
        (
            "service R { rpc Get(GetReq) returns (GetResp) { option (riak.operation) = { retry: SAFE }; } }",
            "rpc Pick(GetReq) returns (GetResp);",
            "GetReq is the request of another method",
        ),
        (
            "",
            "rpc Get(GetReq) returns (GetResp); rpc Pick(GetReq) returns (GetResp);",
            "GetReq is the request of another method",
        ),
        ("", "", grpc),
    ] {
        let (services, warnings) = services(more, methods);
        assert!(services.iter().all(|service| service.name != "S"), "{services:?}");
        assert_eq!(warnings, [format!("a.proto:7:9: service S is left out: {reason}")]);
    }
}

#[test]
fn errors_that_no_client_would_get_cause_a_warning() {
    let more = "message ZeroReq { option (riak.code) = 4; } message Zero { option (riak.code) = 0; }";
    let (services, warnings) = services(more, "rpc Do(ZeroReq) returns (Zero);");
    assert!(!services[0].has_default_error());
    assert_eq!(
        warnings,
        [
            "a.proto:6:60: Zero has the code 0, which errors have by default, so that an error of a handler of S closes the \
          connection: give the message another code, or name a frame for errors in the option riak.error"
        ]
    );
    let (services, warnings) = self::services(
        "message Problem { option (riak.code) = 9; optional string text = 1; }",
        "option (riak.error) = { type: \"Problem\" text: \"text\" }; rpc Do(GetReq) returns (Problem);",
    );
    assert!(services[0].errors_close_connection);
    assert_eq!(
        warnings,
        [
            "a.proto:6:19: Problem has the code 9, as errors do, so that an error of a handler of S closes the connection: \
          respond with another message, or name another one in the option riak.error"
        ]
    );
    // A request may have the code of the error frame, because clients send no errors.
    let (services, warnings) = self::services("message Z { option (riak.code) = 0; }", "rpc Do(Z) returns (GetResp);");
    assert!(services[0].has_default_error() && warnings.is_empty(), "{warnings:?}");
}

#[test]
fn a_last_frame_that_other_languages_cannot_decode_causes_a_warning() {
    let more = "message R { option (riak.code) = 4; required string a = 1; required bool done = 2; }";
    let (_, warnings) =
        services(more, "rpc Do(GetReq) returns (stream R) { option (riak.operation) = { done: \"done\" }; }");
    let [warning] = &warnings[..] else { panic!("{warnings:?}") };
    assert!(warning.contains("R.a is required, and the last frame of S.Do has only \"done\" unless"), "{warning}");
}
