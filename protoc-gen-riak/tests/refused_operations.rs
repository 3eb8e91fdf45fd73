//! Tests the operations that the generator refuses, and the rules with which generated clients refuse requests.

use std::fs;

use protoc_gen_riak::Config;
use riak_codegen::model::{FieldRule, FieldTest};

use crate::generating::by_library;
use crate::resolving::{codes_path, operation, proto_dir, resolved_one};
use crate::source::Files;

/// Generates code for `acme.proto`, which imports `import`, and has `body`. Returns the text of the errors, if any.
fn error_of(import: &str, body: &str, config: &Config) -> Option<String> {
    let text = format!("syntax = \"proto2\"; import \"riak_options.proto\"; import \"{import}\";\n{body}");
    let files = Files::new(&[("acme.proto", text.as_str()), ("pairs.proto", "import \"riak.proto\";")]);
    by_library(&files.schemas().only(&["acme.proto"]), config).err().map(|error| error.to_string())
}

#[track_caller]
fn assert_contains(error: Option<String>, expected: &str) {
    let error = error.unwrap_or_else(|| panic!("no error for {expected}"));
    assert!(error.contains(expected), "{error}");
}

#[test]
fn a_response_that_may_end_a_riak_stream_is_an_error() {
    let error_for = |import: &str, method: &str| {
        let body = format!(
            "message SizesReq {{ option (riak.code) = 232; }}
             message SizesResp {{ option (riak.code) = 233; optional bool done = 1; }}
             service Acme {{ rpc Sizes(SizesReq) returns ({method} }}"
        );
        error_of(import, &body, &Config::new())
    };
    for (method, expected) in [
        ("SizesResp);", "Acme.Sizes returns a single SizesResp, whose field \"done\" ends a stream"),
        ("stream SizesResp);", "the field \"done\" of SizesResp does not end the stream of Acme.Sizes"),
    ] {
        // A file may also import Riak's messages through another file.
        for import in ["riak.proto", "pairs.proto"] {
            assert_contains(error_for(import, method), expected);
        }
        // The field may have another meaning in a schema that has nothing to do with Riak.
        assert_eq!(error_for("google/protobuf/empty.proto", method), None);
    }
    for (response, done) in [("SizesResp", ""), ("stream SizesResp", ""), ("stream SizesResp", "done")] {
        let method = format!("{response}) {{ option (riak.operation) = {{ done: \"{done}\" }}; }}");
        assert_eq!(error_for("riak.proto", &method), None);
    }
}

#[test]
fn done_is_also_checked_if_the_codes_are_in_a_table() {
    let table = Files::new(&[("codes.csv", "3,OrderReq\n4,Receipt\n")]);
    let body = "message OrderReq {} message Receipt { optional bool done = 1; }
                service Shop { rpc Order(OrderReq) returns (Receipt); }";
    let config = Config::new().codes(table.dir().join("codes.csv"));
    assert_contains(error_of("google/protobuf/empty.proto", body, &config), "Shop.Order returns a single Receipt");
}

#[test]
fn an_own_request_with_one_of_riaks_codes_is_an_error_if_the_schema_imports_riaks_files() {
    let error_for = |import: &str, request: &str, code: u8| {
        let body = format!(
            "message {request} {{}} message OrderResp {{}} service Shop {{ rpc Order({request}) returns (OrderResp) {{
               option (riak.operation) = {{ request: {code} response: 252 }}; }} }}"
        );
        error_of(import, &body, &Config::new())
    };
    for import in ["riak.proto", "pairs.proto"] {
        assert_contains(
            error_for(import, "OrderReq", 13),
            "OrderReq has the code 13, which is that of Riak's RpbDelReq",
        );
    }
    assert_eq!(error_for("google/protobuf/empty.proto", "OrderReq", 13), None);
    // A fork of Riak may have requests with codes that Riak does not use.
    for code in [110, 232] {
        assert_eq!(error_for("riak.proto", "OrderReq", code), None);
    }
    // Riak's own files do not declare the requests without fields.
    assert_eq!(error_for("riak.proto", "RpbPingReq", 1), None);

    let table = Files::new(&[("codes.csv", "13,OrderReq\n252,OrderResp\n")]);
    let config = Config::new().codes(table.dir().join("codes.csv"));
    assert_contains(error_of("riak.proto", "message OrderReq {} message OrderResp {}", &config), "Riak's RpbDelReq");
}

/// Returns a schema whose only method has this rule.
fn with_rule(rule: &str) -> String {
    format!(
        "message EraseReq {{ optional bytes start = 1; repeated uint32 ids = 2; optional EraseResp filter = 3;
           optional bool is_range = 4; optional uint32 end = 5; optional bool all = 6 [default = true]; }}
         message EraseResp {{}}
         service Store {{ rpc Erase(EraseReq) returns (EraseResp) {{
           option (riak.operation) = {{ request: 232 response: 233 rule {{ {rule} }} }}; }} }}"
    )
}

#[test]
fn the_names_in_a_rule_become_tests_that_fit_their_fields() {
    let rule = r#"if_set: ["start", "ids", "filter"] needs: "is_range" needs: "end" reason: "why""#;
    let text = format!("syntax = \"proto2\"; import \"riak_options.proto\"; {}", with_rule(rule));
    let (schema, _) = resolved_one("acme.proto", &text, &protoc_gen_riak::resolve::Options::default());
    let expected = FieldRule {
        if_set: vec![FieldTest::NonZero(1), FieldTest::Present(2), FieldTest::Present(3)],
        needs: vec![FieldTest::NonZero(4), FieldTest::Present(5)],
        reason: "why".to_owned(),
    };
    assert_eq!(operation(&schema, 232).rules, [expected]);
}

#[test]
fn a_rule_that_could_not_be_checked_is_an_error() {
    for (rule, expected) in [
        (r#"if_set: "stat" needs: "is_range" reason: "why""#, "EraseReq has no field \"stat\""),
        (r#"if_set: "start" needs: "is_rang" reason: "why""#, "EraseReq has no field \"is_rang\""),
        (r#"if_set: "start" needs: "all" reason: "why""#, "EraseReq.all has a default"),
        (r#"if_set: "start" reason: "why""#, "a rule for EraseReq is incomplete"),
    ] {
        assert_contains(error_of("riak.proto", &with_rule(rule), &Config::new()), expected);
    }
}

#[test]
fn riaks_requests_have_their_rules_without_the_built_in_overlay() {
    let [riak, kv] = ["riak.proto", "riak_kv.proto"].map(|name| (name, fs::read(proto_dir().join(name)).unwrap()));
    let own_overlay = b"import \"riak_options.proto\"; import \"riak_kv.proto\";
        service Folds {
          rpc Reap(RpbAaeFoldReapTombsReq) returns (RpbAaeFoldKeyCountResp) {
            option (riak.operation) = { request: 230 response: 222 };
          }
          rpc Erase(RpbAaeFoldEraseKeysReq) returns (RpbAaeFoldKeyCountResp) {
            option (riak.operation) = { request: 231 response: 222 };
          }
        }";
    let files = Files::new(&[riak, kv, ("folds.proto", own_overlay.to_vec())]);
    for config in [Config::new(), Config::new().codes(codes_path())] {
        let code: String = by_library(&files.schemas(), &config).unwrap().into_values().collect();
        for reason in ["`key_range` is false", "`segment_filter` is false", "`modified_range` needs both"] {
            assert_eq!(code.matches(reason).count(), 2, "{reason}");
        }
    }
}
