//! Tests of schemas that import an edited copy of `riak_options.proto`.

use crate::generating::{self, Program, Texts, assert_same, command, protoc};
use crate::source::Files;

const OPTIONS: [(&str, u32); 5] =
    [("operation", 50100), ("error", 50101), ("field", 50102), ("code", 50103), ("kind", 50104)];

/// Each of the five options changes the code, but the schema is valid without any one of them.
const SCHEMA: &str = "syntax = 'proto3'; import 'riak_options.proto';
    option (riak.field) = { path: 'Req.pin' kind: SECRET };
    message Req { option (riak.code) = 240; string password = 1 [(riak.kind) = SECRET]; string pin = 2; }
    message Resp { option (riak.code) = 241; }
    message Notice { option (riak.code) = 243; }
    message Fault { string text = 1; }
    service Store {
        option (riak.error) = { code: 242 type: 'Fault' text: 'text' };
        rpc Read(Req) returns (Resp) { option (riak.operation) = { request: 240 response: 241 retry: SAFE }; }
    }";

fn original() -> String {
    std::fs::read_to_string(generating::root().join("../proto/riak_options.proto")).unwrap()
}

/// Renames an option to `renamed`, in its declaration or where it is set.
fn rename(text: &str, name: &str) -> String {
    text.replace(&format!(" {name} = 5010"), " renamed = 5010").replace(&format!("(riak.{name})"), "(riak.renamed)")
}

fn renumber(copy: &str, number: u32) -> String {
    copy.replace(&format!("= {number};"), "= 60000;")
}

fn field_option(declaration: &str) -> String {
    format!("extend google.protobuf.FieldOptions {{ optional {declaration}; }}")
}

/// Returns the code and the warnings.
fn generate(program: Program, schema: &str, copy: &str) -> (Texts, Vec<String>) {
    let files = Files::new(&[("a.proto", schema), ("riak_options.proto", copy)]);
    generating::run(program, &files.schemas().only(&["a.proto"]), &[])
}

#[test]
fn a_renamed_option_keeps_its_meaning() {
    for program in [command, protoc] {
        let (expected, _) = generate(program, SCHEMA, &original());
        for (name, _) in OPTIONS {
            let (code, warnings) = generate(program, &rename(SCHEMA, name), &rename(&original(), name));
            assert_same(&code, &expected, name);
            assert!(warnings.is_empty(), "{warnings:?}");
        }
    }
}

#[test]
fn a_value_of_a_renamed_option_can_have_debug_redact() {
    let schema = SCHEMA.replace("= SECRET", "= KEY");
    let copy = original().replace("KEY = 5;", "KEY = 5 [debug_redact = true];");
    for program in [command, protoc] {
        let (expected, _) = generate(program, &schema, &copy);
        assert_ne!(expected, generate(program, &schema, &original()).0);
        assert_same(&generate(program, &rename(&schema, "kind"), &rename(&copy, "kind")).0, &expected, "kind");
    }
}

#[test]
fn an_overlay_with_a_renamed_option_is_pruned() {
    let overlay = "import 'riak_options.proto'; import 'a.proto';
        option (riak.field) = { path: 'A.missing' kind: KEY };
        service S {
            option (riak.error) = { code: 242 type: 'Missing' text: 'text' };
            rpc Get(A) returns (B) { option (riak.operation) = { request: 240 response: 241 timeout: 'missing' }; }
        }";
    let generate = |overlay: &str, copy: &str| {
        let schema = "message A {} message B {}";
        let files = Files::new(&[("a.proto", schema), ("overlay.proto", overlay), ("riak_options.proto", copy)]);
        let schemas = files.schemas().only(&["a.proto"]);
        generating::run(command, &schemas, &[("overlay", schemas.dir.join("overlay.proto").to_str().unwrap())])
    };
    let (expected, _) = generate(overlay, &original());
    for name in ["operation", "error", "field"] {
        let (code, warnings) = generate(&rename(overlay, name), &rename(&original(), name));
        assert_same(&code, &expected, name);
        assert_eq!(warnings.len(), 3, "{warnings:?}");
    }
}

/// Returns the errors of the command and of the plugin.
fn errors(schema: &str, copy: &str) -> [String; 2] {
    let files = Files::new(&[("a.proto", schema), ("riak_options.proto", copy)]);
    [command, protoc].map(|program| {
        let output = program(&files.schemas().only(&["a.proto"]), &[], tempfile::tempdir().unwrap().path());
        assert!(!output.status.success(), "{copy}");
        String::from_utf8(output.stderr).unwrap()
    })
}

#[track_caller]
fn assert_renumbered(schema: &str, copy: &str, name: &str, number: u32) {
    for errors in errors(schema, copy) {
        let parts = [format!("changes the number of `{name}`"), format!("restore the number {number}")];
        assert!(parts.iter().all(|part| errors.contains(part)), "{errors}");
    }
}

#[test]
fn a_renumbered_option_is_an_error() {
    for (name, number) in OPTIONS {
        assert_renumbered(SCHEMA, &renumber(&original(), number), name, number);
        // Without its name and number, `code` looks like any other `uint32`.
        if name != "code" {
            assert_renumbered(&rename(SCHEMA, name), &renumber(&rename(&original(), name), number), "renamed", number);
        }
    }
}

#[test]
fn a_renumbered_value_or_field_is_an_error() {
    let swapped = original().replace("SECRET = 8;", "SECRET = 6;").replace("TEXT = 6;", "TEXT = 8;");
    assert_renumbered(SCHEMA, &swapped, "SECRET", 8);
    assert_renumbered(SCHEMA, &swapped.replace("Kind", "Meaning"), "SECRET", 8);
    assert_renumbered(SCHEMA, &original().replace("  SAFE = 1;", "  SAFE = 9;"), "SAFE", 1);
    assert_renumbered(SCHEMA, &original().replace("string done = 3;", "string done = 99;"), "Operation.done", 3);
}

#[test]
fn a_renumbered_excerpt_is_an_error() {
    let schema = "import 'riak_options.proto'; message A { optional string pin = 1 [(riak.kind) = SECRET]; }";
    let excerpt = |kind, secret| {
        let option = field_option(&format!("Kind kind = {kind}"));
        format!("package riak; import 'google/protobuf/descriptor.proto'; {option} enum Kind {{ SECRET = {secret}; }}")
    };
    assert_renumbered(schema, &excerpt(50000, 8), "kind", 50104);
    assert_renumbered(schema, &excerpt(50104, 0), "SECRET", 8);
}

#[test]
fn an_added_option_gets_no_warning() {
    for program in [command, protoc] {
        let (expected, _) = generate(program, SCHEMA, &original());
        for own in ["bool own = 60000", "Kind own = 60000", "string kind = 60000", "Kind kind = 60000"] {
            let copy = rename(&original(), "kind") + &field_option(own);
            assert_eq!(generate(program, &rename(SCHEMA, "kind"), &copy), (expected.clone(), Vec::new()), "{own}");
        }
        let without_code = original().replace("code = 50103", "version = 60000");
        let schema = "syntax = 'proto3'; import 'riak_options.proto'; message A { option (riak.version) = 2; }";
        assert_eq!(generate(program, schema, &without_code).1, [""; 0]);
    }
}

#[test]
fn an_added_option_does_not_hide_that_another_is_renumbered() {
    let copy = renumber(&original(), 50104) + &field_option("bool own = 50104");
    assert_renumbered(SCHEMA, &copy, "kind", 50104);
}

/// Returns the command's errors for each order in which a schema can import `own.proto` and `riak_options.proto`.
fn errors_in_both_orders(own: &str, copy: Option<&str>) -> [String; 2] {
    [["own", "riak_options"], ["riak_options", "own"]].map(|[first, second]| {
        let schema = format!("import '{first}.proto'; import '{second}.proto'; message A {{}}");
        let mut texts = vec![("a.proto", &*schema), ("own.proto", own)];
        texts.extend(copy.map(|copy| ("riak_options.proto", copy)));
        let files = Files::new(&texts);
        let output = command(&files.schemas().only(&["a.proto"]), &[], tempfile::tempdir().unwrap().path());
        assert!(!output.status.success());
        files.without_dir(&String::from_utf8(output.stderr).unwrap())
    })
}

#[test]
fn a_duplicate_number_is_reported_at_the_users_option() {
    for copy in [None, Some(original()), Some(rename(&original(), "kind"))] {
        for name in ["own", "kind"] {
            let option = field_option(&format!("bool {name} = 50104"));
            let own = format!("import 'google/protobuf/descriptor.proto'; {option}");
            let [first, second] = errors_in_both_orders(&own, copy.as_deref());
            assert_eq!(first, second);
            assert!(first.contains("own.proto:1:") && first.contains(&format!("50104 of `{name}`")), "{first}");
        }
    }
}

#[test]
fn the_error_about_two_copies_advises_no_other_number() {
    for errors in errors_in_both_orders(&original().replace("package riak;", "package vendor;"), None) {
        assert!(errors.contains("use only one") && !errors.contains("choose another"), "{errors}");
    }
}
