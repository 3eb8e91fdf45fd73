//! Tests of `call`.

use std::fs;
use std::process::Command;

use riak_client::operation::ErrorFrame;
use riak_client::riak_kv::{RpbAaeFoldEraseKeysReq, RpbIndexReq, RpbPutReq, RpbPutResp};
use riak_client::server::{ErrorReply, Failure, Outbox, Server, Service, unary};
use riak_client::{Coded, Frame, MessageCode};
use riak_testkit::Node;
use serde_json::{Value, json};

use crate::schema_dirs::{dir_with, for_each_conflicting_schema};
use crate::{PROGRAM, command_for, node, riak, riak_with_input, run};

#[tokio::test(flavor = "multi_thread")]
async fn any_request_can_be_sent_as_json() {
    let node = node().await;
    let put = r#"{"bucket":"users","key":"ada","w":"quorum",
                  "content":{"value":{"base64":"/wA="},"indexes":[{"key":"age_int","value":"37"}]}}"#;
    assert_eq!(riak(&node, &["call", "RpbPutReq", put]).text(), "{}\n");
    let got: Value =
        serde_json::from_str(riak(&node, &["call", "get", r#"{"bucket":"users","key":"ada"}"#]).text()).unwrap();
    assert_eq!(got["content"][0]["value"], json!({"base64": "/wA="}));
    let get = b"\xef\xbb\xbf{\"bucket\":\"users\",\r\n\"key\":\"nobody\"}";
    assert_eq!(riak_with_input(&node, &["call", "RpbGetReq", "-"], get).text(), "{}\n");
    assert_eq!(riak(&node, &["call", "RpbPingReq"]).text(), "{}\n");
    let keys = riak(&node, &["call", "RpbListKeysReq", r#"{"bucket":"users"}"#]);
    assert!(keys.text().contains("\"ada\"") && keys.text().ends_with("{\"done\":true}\n"), "{}", keys.text());
    let count = r#"{"type":"counters","bucket":"b","key":"k","op":{"counter_op":{"increment":-9007199254740993}}}"#;
    riak(&node, &["call", "DtUpdateReq", count]).text();
    assert_eq!(riak(&node, &["get", "-t", "counters", "b", "k"]).text(), "-9007199254740993\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn fields_can_be_in_utf_16_and_numbers_in_quotes() {
    let node = node().await;
    let update = r#"{"type":"counters","bucket":"b","key":"ä","op":{"counter_op":{"increment":"9007199254740993"}}}"#;
    let utf_16: Vec<u8> = format!("\u{feff}{update}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
    riak_with_input(&node, &["call", "DtUpdateReq", "-"], &utf_16).text();
    assert_eq!(riak(&node, &["get", "-t", "counters", "b", "ä"]).text(), "9007199254740993\n");
    riak_with_input(&node, &["call", "RpbGetReq", "-"], b"{\"bucket\":\"b\",\"key\":\"\xe4\"}")
        .assert_fails(2, "this is not UTF-8");
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_name_the_mistake_in_a_request() {
    let node = node().await;
    for (args, hint) in [
        (&["RpbGetRq", "{}"][..], "did you mean"),
        (&["RpbGetReq"], "RpbGetReq needs the field bucket"),
        (&["RpbGetReq", "{bucket:users}"], "not valid JSON"),
        (&["RpbGetReq", r#"{"bucket":"b","kye":"k"}"#], "did you mean \"key\"?"),
        (&["RpbGetReq", r#"{"bucket":"b","key":1}"#], "key is a text"),
        (&["RpbGetReq", r#"{"bucket":"b","key":"k","r":-1}"#], "r is a number from 0"),
        (&["--proto", "missing.proto", "MoveReq"], "missing.proto"),
    ] {
        riak(&node, &[&["call"], args].concat()).assert_fails(2, hint);
    }
    // A node would crash on this request.
    let update = r#"{"type":"counters","bucket":"b","key":"k","op":{}}"#;
    riak(&node, &["call", "DtUpdateReq", update]).assert_fails(1, "one operation");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deletion_whose_bounds_riak_would_ignore_is_refused() {
    let node = node().await;
    let old = r#"{"bucket":"b","key_range":false,"segment_filter":false,"modified_range":false,
                  "last_mod_start":0,"last_mod_end":9,"change_method":"local"}"#;
    for request in ["RpbAaeFoldEraseKeysReq", "RpbAaeFoldReapTombsReq"] {
        riak(&node, &["call", request, old]).assert_fails(1, "`modified_range` is false");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_own_request_with_the_code_of_a_delete_is_refused() {
    let node = node().await;
    riak(&node, &["put", "b", "k", "v"]).text();
    let directory = tempfile::tempdir().unwrap();
    let schema = directory.path().join("shop.proto");
    let text = r#"import "riak.proto"; import "riak_options.proto";
        message OrderReq { option (riak.code) = 13; optional bytes shop = 1; optional bytes item = 2; }
        message OrderResp { option (riak.code) = 14; }
        service Shop { rpc Order(OrderReq) returns (OrderResp); }"#;
    std::fs::write(&schema, text).unwrap();
    let args = ["call", "--proto", schema.to_str().unwrap(), "OrderReq", r#"{"shop":"b","item":"k"}"#];
    riak(&node, &args).assert_fails(2, "OrderReq has the code 13");
    assert_eq!(riak(&node, &["get", "b", "k"]).text(), "v");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_that_breaks_a_rule_of_the_users_schema_is_refused() {
    let node = node().await;
    let directory = tempfile::tempdir().unwrap();
    let schema = directory.path().join("shop.proto");
    let text = r#"import "riak_options.proto";
        message WipeReq { option (riak.code) = 232; optional bytes from = 1; optional bool ranged = 2; }
        message WipeResp { option (riak.code) = 233; }
        service Shop {
          rpc Wipe(WipeReq) returns (WipeResp) {
            option (riak.operation) = { rule { if_set: "from" needs: "ranged" reason: "set ranged to true" } };
          }
        }"#;
    std::fs::write(&schema, text).unwrap();
    let call = |fields| riak(&node, &["call", "--proto", schema.to_str().unwrap(), "WipeReq", fields]);
    call(r#"{"from":"a"}"#).assert_fails(1, "set ranged to true");
    call(r#"{"from":"a","ranged":true}"#).assert_fails(1, "Unknown message code: 232");
}

/// Never responds to a query or an `erase_keys`, like a real node if their bucket type does not exist.
struct Silent;

impl Service for Silent {
    fn serves(&self, code: u8) -> bool {
        matches!(code, RpbIndexReq::CODE | RpbAaeFoldEraseKeysReq::CODE)
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        None
    }

    async fn call(&self, _: Frame, _: &mut Outbox) -> Result<(), Failure> {
        std::future::pending().await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_query_or_fold_with_a_wrong_bucket_type_fails() {
    let node = Node::builder().with_service(Silent).start().await.unwrap();
    // The timeout only reports a hang.
    let url = format!("{}?long_timeout=60s", node.url());
    let query = json!({"bucket": "b", "index": "age_int", "qtype": "eq", "key": "1"});
    let erase = json!({
        "bucket": "b", "key_range": false, "segment_filter": false, "modified_range": false, "change_method": "local"
    });
    for (request, mut fields, subject) in [
        ("RpbIndexReq", query, "riak-cli: acounts/b/age_int: "),
        ("RpbAaeFoldEraseKeysReq", erase, "riak-cli: acounts: "),
    ] {
        for (bucket_type, error) in [("acounts", subject), ("", "the bucket type is empty")] {
            fields["type"] = json!(bucket_type);
            run(command_for(&url, &["call", request, &fields.to_string()]), b"").assert_fails(1, error);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_query_is_sent_if_its_bucket_type_may_not_be_looked_up() {
    let node = node().await;
    riak(&node, &["put", "-t", "accounts", "users", "ada", "v", "--index", "age_int=1"]).text();
    let refusal = "Permission denied: User 'ada' does not have 'riak_kv.get' on accounts/b";
    node.fail_next(MessageCode::RpbGetReq, refusal, usize::MAX);
    let query = r#"{"type":"accounts","bucket":"users","index":"age_int","qtype":"eq","key":"1"}"#;
    assert_eq!(riak(&node, &["call", "RpbIndexReq", query]).text(), "{\"keys\":[\"ada\"]}\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_error_for_invalid_base64_or_hex_is_one_sentence() {
    let node = node().await;
    for (key, start) in [
        (r#"{"base64":"!!"}"#, "riak-cli: key: `!!` is not valid base64: "),
        (r#"{"hex":"0g"}"#, "riak-cli: key: `g` in `0g` is no hexadecimal digit\n"),
    ] {
        let outcome = riak(&node, &["call", "RpbGetReq", &format!(r#"{{"bucket":"b","key":{key}}}"#)]);
        outcome.assert_fails(2, start);
        assert!(!outcome.stderr.contains(key), "{}", outcome.stderr);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_of_another_schema_are_sent() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("chess.proto");
    let schema = r#"
        syntax = "proto2";
        import "riak_options.proto";
        message MoveReq { required string to = 1; }
        message MoveResp {}
        service Chess {
          rpc Move(MoveReq) returns (MoveResp) {
            option (riak.operation) = { request: 232 response: 233 absent: DEFAULTS };
          }
        }"#;
    fs::write(&file, schema).unwrap();
    let args = ["call", "--proto", file.to_str().unwrap(), "MoveReq", r#"{"to":"e4"}"#];
    // The node has no such service.
    riak(&node().await, &args).assert_fails(1, "Unknown message code: 232");
}

/// A service that is not Riak's. Its message codes are those of requests of Riak.
struct Thermostat;

impl Service for Thermostat {
    fn serves(&self, code: u8) -> bool {
        matches!(code, 1 | 3)
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        if request.code == 1 {
            return Err(ErrorReply::new("the target has to be from 5 to 30 °C").into());
        }
        outbox.begin_stream();
        outbox.frame(4, &b"\x08\x14".into())?;
        outbox.frame(4, &b"\x08\x15".into())?;
        // The end of a stream without `done`.
        outbox.frame(4, &b"\xf8\xff\xff\xff\x0f\x01".into())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_service_of_another_schema_may_respond_with_a_stream() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("thermostat.proto");
    let schema = r#"
        syntax = "proto3";
        import "riak_options.proto";
        message SetReq { option (riak.code) = 1; uint32 celsius = 1; }
        message SetResp { option (riak.code) = 2; }
        message WatchReq { option (riak.code) = 3; }
        message Target { option (riak.code) = 4; uint32 celsius = 1; }
        service Thermostat {
          rpc Set(SetReq) returns (SetResp);
          rpc Watch(WatchReq) returns (stream Target);
        }"#;
    fs::write(&file, schema).unwrap();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("riak://{}", listener.local_addr().unwrap());
    tokio::spawn(Server::default().serve(listener, Thermostat));
    let call = |request: &str| {
        let mut command = Command::new(PROGRAM);
        command.args(["--url", &url, "call", "--proto", file.to_str().unwrap(), request]);
        run(command, b"")
    };
    assert_eq!(call("watch").text(), "{\"celsius\":20}\n{\"celsius\":21}\n");
    call("set").assert_fails(1, "the target has to be from 5 to 30 °C");
}

#[tokio::test(flavor = "multi_thread")]
async fn sync_on_write_is_sent_as_a_number_with_the_built_in_schema_and_with_that_of_the_release() {
    let release =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../../protoc-gen-riak/tests/fixtures/openriak_3_4/riak_kv.proto");
    let put = r#"{"bucket":"b","key":"k","content":{"value":"v"},"sync_on_write":"all"}"#;
    let (sender, received) = std::sync::mpsc::channel();
    let record = unary(move |put: RpbPutReq| {
        sender.send(put).unwrap();
        std::future::ready(Ok(RpbPutResp::default()))
    });
    let recorder = Node::builder().with_service(record).start().await.unwrap();
    for args in [&["call", "RpbPutReq", put][..], &["call", "--proto", release, "RpbPutReq", put]] {
        riak(&recorder, args).text();
        let sent = received.try_recv().unwrap();
        assert_eq!(sent.sync_on_write, Some(riak_client::riak_kv::rpb_put_req::SyncOnWrite::All));

        let node = node().await;
        riak(&node, args).text();
        assert_eq!(riak(&node, &["get", "b", "k"]).text(), "v");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_request_of_the_manual_sets_hooks_and_functions() {
    let page = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/cli.md")).unwrap();
    let (_, rest) = page.split_once("call RpbSetBucketReq '").unwrap();
    let (request, _) = rest.split_once('\'').unwrap();
    let node = node().await;
    let printed = |name: &str| {
        let props = riak(&node, &["props", "users"]);
        let value = props.text().lines().find_map(|line| line.strip_prefix(&format!("{name}="))).unwrap();
        serde_json::from_str::<Value>(value).unwrap()
    };
    let assert_sets = |request: &str, name: &str| {
        riak(&node, &["call", "RpbSetBucketReq", request]).text();
        assert_eq!(printed(name), serde_json::from_str::<Value>(request).unwrap()["props"][name]);
    };
    let default_function = printed("chash_keyfun");
    assert_sets(request, "precommit");
    assert_eq!(printed("chash_keyfun"), default_function, "a change would hide the bucket's objects");

    let member = page.split('`').find(|code| code.starts_with(r#""chash_keyfun":"#)).unwrap();
    assert_sets(&format!(r#"{{"bucket":"users","props":{{{member}}}}}"#), "chash_keyfun");
}

#[tokio::test(flavor = "multi_thread")]
async fn call_says_why_a_request_of_riak_is_unknown() {
    let node = node().await;
    for_each_conflicting_schema(|schema| {
        for name in ["get", "RpbGetReq"] {
            let outcome = riak(&node, &["call", "--proto", schema, name]);
            outcome.assert_fails(2, "Riak's schema was left out because it conflicts with yours");
            outcome.assert_fails(2, &format!("{name} works without --proto"));
        }
    });

    let text = "import 'riak_options.proto'; message RpbGetReq {} message Row {}
        service Rows { rpc Read(RpbGetReq) returns (Row) { option (riak.operation) = { request: 9 response: 10 }; } }";
    let own_get = dir_with(&[("app.proto", text)]);
    riak(&node, &["call", "--proto", own_get.path().join("app.proto").to_str().unwrap(), "put"])
        .assert_fails(2, "conflicts with yours");

    let older_release = dir_with(&[
        ("riak.proto", include_str!("../../../proto/riak.proto")),
        ("riak_kv.proto", &include_str!("../../../proto/riak_kv.proto").replace("RpbCoverageReq", "Other")),
    ]);
    riak(&node, &["call", "--proto", older_release.path().join("riak_kv.proto").to_str().unwrap(), "coverage"])
        .assert_fails(2, "your copy of Riak's schema lacks coverage");
}

#[tokio::test(flavor = "multi_thread")]
async fn call_suggests_only_requests_of_the_loaded_schema() {
    let node = node().await;
    let text = "import 'riak_options.proto';
        message MoveReq { option (riak.code) = 9; } message MoveResp { option (riak.code) = 10; }
        message DrawReq { option (riak.code) = 11; }
        service Chess { rpc Move(MoveReq) returns (MoveResp); rpc OfferDraw(DrawReq) returns (MoveResp); }";
    let dir = dir_with(&[("chess.proto", text)]);
    let call = |name| riak(&node, &["call", "--proto", dir.path().join("chess.proto").to_str().unwrap(), name]);
    call("xyzzy").assert_fails(2, "there is no request xyzzy; some are move and offer-draw\n");
    call("get").assert_fails(2, "there is no request get; some are move and offer-draw\nRiak's schema was left out");
    riak(&node, &["call", "xyzzy"]).assert_fails(2, "no request xyzzy; some are get, put, delete and list-keys\n");
}
