//! Tests the errors about schemas. Each error must have a position and advice, and one run must report all errors.
//!
//! In `fixtures/errors.txt`, `# name` begins a test case, and `## name` begins each of its files, which are read
//! together. The expected errors of a line are in comments at its end, `//! column: text`. `//! protoc` marks a line
//! for which only `protoc` reports an error. In `fixtures/lines`, the first empty line separates a common header from
//! the test cases. Each line after the empty line is a separate test case: a schema that consists of the header and
//! this line.

use std::assert_matches;

use protoc_gen_riak::descriptor::field_descriptor_proto::Type;
use protoc_gen_riak::resolve::{Options, resolve};
use protoc_gen_riak::source::{Sources, load};
use riak_wire::Decode as _;
use riak_wire::wire::UnknownFields;
use riak_wire::wire::raw::{Raw, put};

use crate::generating::{self, texts};
use crate::resolving::{descriptors, resolved_one};
use crate::source::{self, Files, fixtures, split_expected_errors};

/// Compares the errors of schemas with the expected errors in their comments.
///
/// `protoc` stops after the first kind of error. It must report at least one error, and for a single file, no errors on
/// other lines. If `protoc` accepts the files, the plugin must report the same errors.
#[track_caller]
fn check(commented: &[(&str, &str)]) {
    let (mut texts, mut expected) = (Vec::new(), Vec::new());
    for (name, text) in commented {
        let (text, errors) = split_expected_errors(name, text);
        texts.push((*name, text));
        expected.extend(errors);
    }
    let is_expected = |place: &str| expected.iter().any(|error| error.starts_with(place));
    let files = Files::new(&texts);
    let ours: Vec<&String> = expected.iter().filter(|error| !error.ends_with(":protoc")).collect();
    assert_eq!(files.errors().iter().collect::<Vec<_>>(), ours, "{texts:?}");

    if ours.is_empty() {
        let output = source::protoc(&[files.dir()], &["-o", source::NULL_DEVICE], &files.paths());
        assert!(output.status.success(), "{texts:?}: {}", String::from_utf8_lossy(&output.stderr));
        return;
    }
    let out = tempfile::tempdir().unwrap();
    let output = generating::protoc(&files.schemas(), &[], out.path());
    let theirs = files.without_dir(&String::from_utf8_lossy(&output.stderr));
    assert!(!output.status.success(), "protoc accepts {texts:?}");
    if let Some(plugin) = theirs.strip_prefix("--riak_out: ") {
        assert_eq!(plugin.lines().collect::<Vec<_>>(), ours);
    } else if commented.len() == 1 {
        for line in theirs.lines().filter(|line| !line.contains("warning: ")) {
            let place: Vec<&str> = line.split_inclusive(':').take(2).collect();
            // An error about the whole file has the position of the first character.
            let has_line = place[1].starts_with(|first: char| first.is_ascii_digit()) && !line.contains(":1:1: ");
            assert!(!has_line || is_expected(&place.concat()), "protoc reports another error: {line}");
        }
    }
}

/// Returns the names and files of all test cases.
fn cases() -> impl Iterator<Item = (&'static str, Vec<(&'static str, &'static str)>)> {
    let cases = include_str!("fixtures/errors.txt").trim_start_matches("# ").split("\n# ");
    cases.map(|case| {
        let mut parts = case.split("\n## ");
        (parts.next().unwrap(), parts.map(|file| file.split_once('\n').unwrap()).collect())
    })
}

/// Returns the files of a test case.
pub(crate) fn case(name: &str) -> Files {
    let (_, files) = cases().find(|(case, _)| *case == name).unwrap();
    Files::new(&files)
}

#[test]
fn errors_are_at_the_expected_positions() {
    cases().for_each(|(_, files)| check(&files));
}

#[test]
fn short_schemas_are_rejected_where_protoc_rejects_them() {
    for text in texts(&fixtures("lines")).values() {
        let (head, lines) = text.split_once("\n\n").unwrap();
        for line in lines.lines() {
            check(&[("a.proto", &format!("{head}\n{line}"))]);
        }
    }
}

#[test]
fn messages_and_values_nest_at_most_64_levels() {
    let nested = |levels: usize| {
        Files::new(&[("a.proto", format!("{}{}", "message A {".repeat(levels), "}".repeat(levels)))]).errors()
    };
    assert_eq!(nested(64), [""; 0]);
    for levels in [65, 100_000] {
        assert_eq!(nested(levels), ["a.proto:1:715: messages nest more than 64 levels deep: flatten them"]);
    }
    for open in ["{ a ", "{ a: [", "{ a < b "] {
        let errors = Files::new(&[("a.proto", format!("option (x) = {};", open.repeat(100_000)))]).errors();
        assert!(errors[0].ends_with("values nest more than 64 levels deep: flatten them"), "{errors:?}");
    }
}

#[test]
fn errors_name_control_characters() {
    check(&[(
        "a.proto",
        "/* a\0b */ //! 5: the character '\\0' is not allowed in a comment either: save the file as UTF-8 text",
    )]);
    check(&[("a.proto", "option a = 'b\0'; //! 12: this string has no end on its line: close it with `'`")]);
}

#[test]
fn a_file_that_is_read_under_two_names_is_one_error() {
    let any = "syntax = \"proto3\";\npackage google.protobuf;\nmessage Any { string type_url = 1; bytes value = 2; }";
    let user = "syntax = \"proto3\";\npackage a;\nimport \"google/protobuf/any.proto\";\n\
                message User { google.protobuf.Any any = 1; }";
    let files = Files::new(&[("vendor/google/protobuf/any.proto", any), ("user.proto", user)]);
    assert_eq!(
        files.errors(),
        ["vendor/google/protobuf/any.proto: the file repeats `google/protobuf/any.proto`, which is read as well: \
          leave it out, and import that one"]
    );
    let include = vec![files.dir().to_owned(), files.dir().join("vendor")];
    let sources = Sources { include, files: files.paths(), ..Sources::default() };
    let errors = load(&sources).unwrap_err();
    assert_eq!(
        errors.iter().map(|error| files.shown(error)).collect::<Vec<_>>(),
        ["vendor/google/protobuf/any.proto: the file is read twice, as `vendor/google/protobuf/any.proto` and as \
          `google/protobuf/any.proto`: import it by one of these names, and put the include directory of that name \
          first"]
    );
}

/// An unknown kind may come from a `protoc` that reads another version of `riak_options.proto`.
#[test]
fn an_unknown_kind_is_an_error_wherever_it_is_given() {
    let text = r#"import "riak_options.proto";
option (riak.field) = { path: "Resp.value" kind: KEY };
message M { optional bytes b = 1 [(riak.kind) = KEY]; }
message Resp { optional bytes value = 1; }"#;
    let files = Files::new(&[("a.proto", text)]);
    let mut set = descriptors(files.dir(), &["a.proto"]);
    let file = set.file.iter_mut().find(|file| file.name() == "a.proto").unwrap();
    let at_field = file.message_type.iter_mut().find(|message| message.name() == "M").unwrap();
    let option = |number, value| {
        let mut encoded = Vec::new();
        put(number, value, &mut encoded);
        UnknownFields::decode(&encoded).unwrap()
    };
    at_field.field[0].options.as_mut().unwrap().unknown_fields = option(50104, Raw::Varint(99));
    file.options.as_mut().unwrap().unknown_fields = option(50102, Raw::Delimited(b"\x0a\x0aResp.value\x10\x63"));
    let errors = resolve(&set, &["a.proto".to_owned()], &Options::default()).unwrap_err().to_string();
    assert_eq!(
        errors.lines().collect::<Vec<_>>(),
        [
            "a.proto:2:1: the kind of Resp.value: 99 is not a kind that this generator knows: riak_options.proto lists them",
            "a.proto:3:35: the kind of M.b: 99 is not a kind that this generator knows: riak_options.proto lists them",
        ]
    );
}

/// `protoc` rejects such a schema, but another program may pass its descriptors to the plugin or to `resolve`.
#[test]
fn a_map_with_an_invalid_key_or_value_type_is_an_error() {
    let files = Files::new(&[("a.proto", "message M { map<int32, int32> m = 1; }")]);
    let valid = descriptors(files.dir(), &["a.proto"]);
    for (type_name, expected) in [
        (".Lost", "a.proto:1:31: the type \".Lost\" of M.m is not known"),
        (".M.MEntry", "a.proto:1:31: M.m is a map whose key or value is a map"),
    ] {
        for key_or_value in 0..2 {
            let mut set = valid.clone();
            let field = &mut set.file[0].message_type[0].nested_type[0].field[key_or_value];
            field.r#type = Some(Type::Message);
            field.type_name = Some(type_name.to_owned());
            let errors = resolve(&set, &["a.proto".to_owned()], &Options::default()).err();
            assert_eq!(errors.map(|errors| errors.to_string()).as_deref(), Some(expected));
        }
    }
}

/// This is only a warning, because servers with another implementation may set the field.
#[test]
fn required_field_that_an_error_does_not_set_causes_a_warning() {
    let text = r#"syntax = "proto2";
import "riak_options.proto";
message Err { required string text = 1; required uint32 number = 2; required bytes trace = 3; }
message Pong { optional bool ok = 1; }
service S {
  option (riak.error) = { code: 0 type: "Err" text: "text" number: "number" };
  rpc Ping (Pong) returns (Pong) { option (riak.operation) = { request: 1 response: 1 }; }
}"#;
    let (_, warnings) = resolved_one("a.proto", text, &Options::default());
    let expected =
        "a.proto:6:3: Err.trace is required, and a generated server sends errors without it: make it optional";
    assert_eq!(warnings, [expected]);
}

/// The message and the method that sends it have the same mistake.
#[test]
fn an_invalid_or_duplicate_code_is_reported_once() {
    let schema = |codes: [u32; 2]| {
        format!(
            "syntax = \"proto3\";\nimport \"riak_options.proto\";\nmessage Req {{ option (riak.code) = {}; }}\n\
             message Resp {{ option (riak.code) = {}; }}\nservice S {{ rpc Get(Req) returns (Resp); }}",
            codes[0], codes[1]
        )
    };
    let errors = |codes| Files::new(&[("a.proto", schema(codes))]).errors();
    let invalid = "a.proto:3:15: 256 is not a code for Req: a code is from 1 to 255; 0 is for errors";
    assert_eq!(errors([256, 2]), [invalid]);
    let duplicate =
        "a.proto:4:16: code 1 of Resp is already the code of Req (a.proto:3): each code belongs to one message";
    assert_eq!(errors([1, 1]), [duplicate]);
}

#[test]
fn no_method_hides_the_clone_of_its_client() {
    let text = "syntax = \"proto3\";\nimport \"riak_options.proto\";\nmessage Req { option (riak.code) = 1; }\n\
                message Resp { option (riak.code) = 2; }\nservice Repo { rpc Clone(Req) returns (Resp); }";
    let (schema, warnings) = resolved_one("a.proto", text, &Options::default());
    assert_eq!(schema.services().next().unwrap().operations[0].rust_name, "clone_");
    assert_eq!(warnings, [""; 0]);
}

#[test]
fn an_option_whose_field_has_an_invalid_number_causes_the_error_about_that_number() {
    for number in ["0", "536870912", "1234567890"] {
        for (declaration, option) in [
            ("extend google.protobuf.FileOptions { optional int32 o = NUMBER; }", "option (o) = 1;"),
            (
                "extend google.protobuf.FileOptions { optional M o = NUMBER; } message M { optional int32 a = 1; }",
                "option (o).a = 1;",
            ),
            (
                "extend google.protobuf.FileOptions { optional M o = 5000; } message M { optional int32 a = NUMBER; }",
                "option (o) = { a: 1 };",
            ),
        ] {
            let errors = |option| {
                let text =
                    format!("syntax = \"proto2\"; import \"google/protobuf/descriptor.proto\"; {declaration} {option}");
                Files::new(&[("a.proto", text.replace("NUMBER", number))]).errors()
            };
            assert_matches!(&errors("")[..], [error] if error.contains("number"));
            assert_eq!(errors(option), errors(""));
        }
    }
}
