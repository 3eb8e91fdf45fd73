//! Tests of input and responses that are malformed, deep or long.

use riak_client::operation::ErrorFrame;
use riak_client::server::{Failure, Outbox, Service};
use riak_client::{Blob, Frame, MessageCode};
use riak_dynamic::wire::{Raw, put};
use riak_testkit::Node;
use serde_json::json;

use crate::{Outcome, command_for, node, riak, riak_with_input, run};

/// Responds to each request with one message code with the same body.
struct FixedResponse {
    request: u8,
    body: Blob,
}

impl Service for FixedResponse {
    fn serves(&self, code: u8) -> bool {
        code == self.request
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, _: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        outbox.frame(self.request + 1, &self.body)
    }
}

/// Sends a `DtFetchReq` to a node that responds with this body. `options` is the query of the URL.
async fn fetch(body: &[u8], options: &str) -> Outcome {
    let service = FixedResponse { request: MessageCode::DtFetchReq.into(), body: body.to_vec().into() };
    let node = Node::builder().with_service(service).start().await.unwrap();
    let args = ["call", "DtFetchReq", r#"{"type":"maps","bucket":"b","key":"k"}"#];
    run(command_for(&format!("{}?{options}", node.url()), &args), b"")
}

/// Returns a `DtFetchResp` whose value has this body.
fn response_with(value: &[u8]) -> Vec<u8> {
    let mut body = b"\x10\x03".to_vec();
    put(3, Raw::Delimited(value), &mut body);
    body
}

#[tokio::test(flavor = "multi_thread")]
async fn a_malformed_response_is_an_error() {
    for (body, fault) in [
        (&b"\x10\x03\x0a\x09abc"[..], "in DtFetchResp, context has 9 bytes, of which 3 are here"),
        (&response_with(b"\x08"), "in DtValue, counter_value is cut off"),
        (b"\x0a\x01c", "in DtFetchResp, the required field type is missing"),
        (b"\x12\x01c", "in DtFetchResp, the required field type is missing"),
    ] {
        fetch(body, "").await.assert_fails(1, &format!("its response cannot be decoded: {fault}"));
    }
    assert_eq!(fetch(b"\x10\x03\x78\x07", "").await.text(), "{\"15\":[7],\"type\":\"MAP\"}\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_limits_of_the_url_apply_to_a_response() {
    let field = b"\x0a\x05\x0a\x01m\x10\x05";
    let mut entry = field.to_vec();
    for _ in 0..110 {
        let mut outer = field.to_vec();
        put(6, Raw::Delimited(&entry), &mut outer);
        entry = outer;
    }
    let mut value = Vec::new();
    put(3, Raw::Delimited(&entry), &mut value);
    fetch(&response_with(&value), "").await.assert_fails(1, "decode_depth allows 100 levels");
    let deep = fetch(&response_with(&value), "decode_depth=120").await;
    assert_eq!(deep.text().matches(r#""name":"m""#).count(), 111);

    let large = response_with(&b"\x12\x00".repeat(10_000));
    fetch(&large, "decode_memory=100000").await.assert_fails(1, "more memory than decode_memory allows");
    assert_eq!(fetch(&large, "").await.text().matches(r#""""#).count(), 10_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn json_that_is_too_deep_is_called_so() {
    let node = node().await;
    let map = (0..200).fold(json!({}), |inner, _| json!({ "a_map": inner }));
    let object = json!({"type": "maps", "bucket": "b", "key": "k", "data": {"map": map}});
    for input in [format!("{object}\n"), format!("{object:#}\n")] {
        riak_with_input(&node, &["import"], input.as_bytes()).assert_fails(4, "this is too deep");
    }
    riak(&node, &["call", "get", &map.to_string()]).assert_fails(2, "the fields are too deep");
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_quote_only_an_excerpt_of_long_input() {
    let node = node().await;
    let long = "Ω ".repeat(5_000);
    let check = |outcome: Outcome| {
        let longest = outcome.stderr.lines().map(|line| line.matches("Ω").count() * "Ω ".len()).max().unwrap();
        assert!(outcome.code != 0 && longest > 0 && outcome.stderr.len() < 4_000, "{}", outcome.stderr);
        // A line can quote a name twice, in a command and in an option.
        assert!(longest <= 1_000, "{}", outcome.stderr);
    };
    let json_with = |member: &str, value| json!({"bucket": "b", "key": "k", member: value}).to_string();
    for args in [
        &[&*long][..],
        &["get", "b", &long],
        &["get", "b", "k", &long],
        &["export", "b", &long],
        &["import", &long],
        &["ls", "b", "--index", &long],
        &["put", "b", "k", "v", "--index", &format!("age_int={long}")],
        &["props", "b", &format!("n_val={long}")],
        &["--url", &format!("{}?{long}=1", node.url()), "ping"],
        &["call", &long],
        &["call", "get", "--proto", &long],
        &["call", "get", &json_with(&long, json!(1))],
        &["call", "get", &json_with("r", json!(long))],
        &["call", "get", &json_with("key", json!({ "base64": long }))],
    ] {
        check(riak(&node, args));
    }
    assert!(riak(&node, &["export", &long]).stderr.len() < 1_000);
    for line in [
        json_with(&long, json!(1)),
        json_with("key", json!(long)),
        json_with("values", json!(long)),
        json_with("data", json!({"map": {&long: 1}})),
        json!({"type": long, "bucket": "b", "key": "k", "values": [{"value": "v"}]}).to_string(),
    ] {
        check(riak_with_input(&node, &["import"], line.as_bytes()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_first_or_last_line_of_an_export_is_named() {
    const FIRST: &str = r#"{"export":{"bucket":"b"}}"#;
    const OBJECT: &str = r#"{"bucket":"b","key":"k","values":[{"value":"v"}]}"#;
    const LAST: &str = r#"{"end":{"objects":1}}"#;
    for (first, last, fault) in [
        (r#"{"export":{"bucket":"b"}},"#, LAST, "trailing characters"),
        (r#"{"export":{"bucket":"b",}}"#, LAST, "trailing comma"),
        (r#"{"export":{"buckt":"b"}}"#, LAST, "unknown field `buckt`"),
        (FIRST, r#"{"end":{"objects":1},}"#, "trailing comma"),
        (FIRST, r#"{"end":{"objects":"1"}}"#, r#"string "1", expected a whole number"#),
        (FIRST, "{end:{objects:1}}", "key must be a string"),
        (FIRST, r#"{"end":{}}"#, "missing field `objects`"),
    ] {
        let node = node().await;
        let outcome = riak_with_input(&node, &["import"], format!("{first}\n{OBJECT}\n{last}\n").as_bytes());
        outcome.assert_fails(4, fault);
        let (line, subject) = if last == LAST { (1, "first") } else { (3, "last") };
        assert!(outcome.stderr.starts_with(&format!("riak-cli: line {line}, column ")), "{}", outcome.stderr);
        outcome.assert_fails(4, &format!("the {subject} line of the export is damaged"));
        assert!(!outcome.stderr.contains("cut off"), "{}", outcome.stderr);
        let says_unknown = outcome.stderr.contains("cannot tell whether the export is complete");
        assert_eq!(says_unknown, last != LAST, "{}", outcome.stderr);
        assert_eq!(riak(&node, &["get", "b", "k"]).text(), "v");
    }

    // A damaged first line hides neither a missing object nor a missing end.
    let node = node().await;
    let import = |input: String| riak_with_input(&node, &["import"], input.as_bytes());
    import(format!("{FIRST},\n{LAST}\n")).assert_fails(4, "the input has 0 of 1 exported objects");
    import(format!("{FIRST},\n{OBJECT}\n")).assert_fails(4, "an export was cut off");
    import(format!("{FIRST}\n{OBJECT}\n{}", &LAST[..12])).assert_fails(4, "line 3 is cut off");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_as_a_json_array_is_not_called_cut_off() {
    let export = json!([
        {"export": {"bucket": "b"}},
        {"bucket": "b", "key": "k", "values": [{"value": "v"}]},
        {"end": {"objects": 1}},
    ]);
    let node = node().await;
    for input in [format!("{export}"), format!("{export}\n"), format!("{export:#}\n")] {
        let outcome = riak_with_input(&node, &["import"], input.as_bytes());
        outcome.assert_fails(4, "line 1: this is a JSON array");
        assert!(!outcome.stderr.contains("cut off") && !outcome.stderr.contains("not complete"), "{}", outcome.stderr);
    }
}
