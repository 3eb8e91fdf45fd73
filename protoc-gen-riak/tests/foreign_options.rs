//! Tests that a schema's own options give the same output with the numbers of Riak's options as with other numbers.

use crate::generating::{self, Program, Schemas, Settings, Texts, assert_same, command, protoc};
use crate::source::Files;

/// For each case: the extended message, the declaration of the option `own`, and a schema that sets the option.
const CASES: [(&str, &str, &str); 7] = [
    ("FieldOptions", "bool own = 50104", "message A { uint32 count = 1 [(own) = true]; }"),
    ("FieldOptions", "bool own = 50104", "message A { message B { string name = 1 [(own) = true]; } }"),
    ("FieldOptions", "Level own = 50104", "message A { string pin = 1 [(own) = PRIVATE]; }"),
    ("MessageOptions", "uint32 own = 50103", "message A { option (own) = 2; } message B { option (own) = 2; }"),
    ("FileOptions", "string own = 50102", "option (own) = 'sales'; message A {}"),
    (
        "MethodOptions",
        "Limits own = 50100",
        "message A {} message B {} service S { rpc Get(A) returns (B) { option (own) = { low: 3 high: 4 }; } }",
    ),
    (
        "ServiceOptions",
        "Limits own = 50101",
        "message A {} message B {} service S { option (own) = { low: 3 high: 4 }; rpc Get(A) returns (B); }",
    ),
];

/// The types of the options. `PRIVATE` has the same number as Riak's `QUORUM`.
const TYPES: &str = "import 'google/protobuf/descriptor.proto';
    message Limits { uint32 low = 1; uint32 high = 2; }
    enum Level { PUBLIC = 0; PRIVATE = 1 [debug_redact = true]; }";

/// A schema that sets all five of Riak's options.
const WITH_RIAKS_OPTIONS: &str = "import 'riak_options.proto';
    option (riak.field) = { path: 'Req.w' kind: QUORUM };
    message Req { option (riak.code) = 240; uint32 r = 1 [(riak.kind) = QUORUM]; uint32 w = 2; }
    message Resp {} message Fault { string text = 1; }
    service Store {
        option (riak.error) = { code: 242 type: 'Fault' text: 'text' };
        rpc Read(Req) returns (Resp) { option (riak.operation) = { response: 241 }; }
    }";

fn declaring(extendee: &str, declaration: &str) -> String {
    format!("{TYPES} extend google.protobuf.{extendee} {{ {declaration}; }}")
}

fn proto3(files: &[(&str, &str)]) -> Files {
    Files::new(&files.iter().map(|(name, text)| (name, format!("syntax = 'proto3'; {text}"))).collect::<Vec<_>>())
}

/// Asserts that the code and the warnings stay the same if the options get other numbers. Returns the code.
#[track_caller]
fn compare(program: Program, files: &[(&str, &str)], settings: Settings<'_>) -> Texts {
    let (code, warnings) = code_and_warnings(program, &proto3(files), settings);
    let texts: Vec<_> = files.iter().map(|(name, text)| (*name, text.replace("= 5010", "= 6010"))).collect();
    let renumbered = proto3(&texts.iter().map(|(name, text)| (*name, text.as_str())).collect::<Vec<_>>());
    let (expected_code, expected_warnings) = code_and_warnings(program, &renumbered, settings);
    assert_same(&code, &expected_code, &format!("{files:?}"));
    assert_eq!(warnings, expected_warnings, "{files:?}");
    code
}

/// Returns the warnings without the temporary directory, and without `protoc`'s own warnings about equal numbers and
/// unused imports, whose order varies.
fn code_and_warnings(program: Program, files: &Files, settings: Settings<'_>) -> (Texts, Vec<String>) {
    let (code, mut warnings) = generating::run(program, &files.schemas(), settings);
    warnings.retain(|line| !line.contains("has already been used") && !line.ends_with("is unused."));
    (code, warnings.iter().map(|line| files.without_dir(line)).collect())
}

fn errors(program: Program, files: &[(&str, &str)]) -> String {
    let output = program(&proto3(files).schemas(), &[], tempfile::tempdir().unwrap().path());
    assert!(!output.status.success(), "{files:?}");
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn the_number_of_an_option_changes_neither_code_nor_warnings() {
    for (extendee, declaration, schema) in CASES {
        let own = declaring(extendee, declaration);
        let nested = format!("{} }} }}", own.replace("extend", "message Outer { message Inner { extend"));
        let importing = format!("import 'all.proto'; {}", schema.replace("(own)", "(Outer.Inner.own)"));
        for program in [command, protoc] {
            compare(program, &[("a.proto", &format!("{own} {schema}"))], &[]);
            let files = [("a.proto", &*importing), ("all.proto", "import public 'own.proto';"), ("own.proto", &nested)];
            compare(program, &files, &[]);
        }
    }
}

#[test]
fn an_option_can_come_from_an_import_for_options() {
    let own = format!("syntax = 'proto3'; {}", declaring("FieldOptions", "bool own = 50104"));
    let schema = "edition = '2024'; import option 'own.proto'; message A { uint32 count = 1 [(own) = true]; }";
    let files = Files::new(&[("a.proto", schema), ("own.proto", &own)]);
    for program in [command, protoc] {
        let (code, _) = generating::run(program, &files.schemas().only(&["a.proto"]), &[]);
        assert!(code["a.rs"].contains("pub count: Option<u32>"), "{}", code["a.rs"]);
    }
}

#[test]
fn the_plugin_reads_the_option_that_each_file_imports() {
    for (extendee, declaration, schema) in CASES {
        let own = declaring(extendee, declaration);
        // Each file also has the other declaration among its indirect imports, whose options it cannot set.
        for (own_import, riaks_import) in [("import 'store.proto';", ""), ("", "import 'a.proto';")] {
            let schema = format!("import 'team.proto'; {own_import} {schema}");
            let riaks = format!("{riaks_import} {WITH_RIAKS_OPTIONS}");
            let code = compare(protoc, &[("a.proto", &schema), ("store.proto", &riaks), ("team.proto", &own)], &[]);
            assert!(code["store.rs"].contains("pub r: Quorum") && code["store.rs"].contains("pub struct Store<C>"));
        }
    }
}

/// `protoc` encodes the options of its inputs again, with the first declaration of each number that it has read.
#[test]
fn an_option_of_an_unrelated_file_changes_no_value_of_riaks_options() {
    let riaks = format!(
        "{WITH_RIAKS_OPTIONS} option (riak.field) = {{ path: 'Login.pin' kind: SECRET }};
        message Login {{ string pin = 1; string password = 2 [(riak.kind) = SECRET]; }}"
    );
    for (extendee, declaration) in [
        ("MessageOptions", "bool own = 50103"),
        ("MessageOptions", "bool code = 50103"),
        ("FileOptions", "string own = 50102"),
        ("FieldOptions", "bool own = 50104"),
        ("FieldOptions", "repeated uint32 own = 50104"),
        ("FieldOptions", "uint32 own = 50104 [retention = RETENTION_SOURCE]"),
        ("MethodOptions", "Limits own = 50100"),
        ("ServiceOptions", "Limits own = 50101"),
    ] {
        let files = [("own.proto", &*declaring(extendee, declaration)), ("store.proto", &riaks)];
        let code = compare(protoc, &files, &[]);
        assert!(code["store.rs"].contains("const CODE: u8 = 240"));
        #[cfg(feature = "protoc")]
        {
            let config = protoc_gen_riak::Config::new().protoc(protoc_bin_vendored::protoc_bin_path().unwrap());
            assert_same(&generating::by_library(&proto3(&files).schemas(), &config).unwrap(), &code, declaration);
        }
    }
}

#[test]
fn two_own_options_with_one_number_keep_a_secret() {
    let first = declaring("FieldOptions", "Level level = 50104");
    let second = "import 'z.proto'; import 'google/protobuf/descriptor.proto';
        extend google.protobuf.FieldOptions { string own = 50104; }";
    let schema = "import 'z.proto'; import 'own.proto'; message A { string pin = 1 [(level) = PRIVATE]; }";
    compare(protoc, &[("a.proto", schema), ("own.proto", second), ("z.proto", &first)], &[]);
}

#[test]
fn a_file_that_imports_both_declarations_cannot_set_their_number() {
    for (extendee, declaration, schema) in CASES {
        let own = declaring(extendee, declaration);
        let imports = "import 'own.proto'; import 'riak_options.proto';";
        let files = [("a.proto", &*format!("{imports} {schema}")), ("own.proto", &own)];
        let (_, number) = declaration.rsplit_once(' ').unwrap();
        assert!(errors(command, &files).contains(number));
        let text = errors(protoc, &files);
        assert!(text.contains("a.proto") && text.contains("give `own` in own.proto another number"), "{text}");

        compare(protoc, &[("a.proto", &format!("{imports} message A {{ uint32 a = 1; }}")), ("own.proto", &own)], &[]);
    }
}

#[test]
fn a_file_can_set_both_options_if_their_wire_types_or_extendees_differ() {
    for (extendee, declaration, schema) in [
        ("MessageOptions", "string own = 50103", "message A { option (own) = 'sales'; }"),
        ("MessageOptions", "uint32 own = 50104", "message A { option (own) = 1; }"),
        ("ServiceOptions", "bool own = 50101", "service S { option (own) = true; }"),
        ("FieldOptions", "Privacy own = 50104", "message A { string pin = 1 [(own).level = PRIVATE]; }"),
    ] {
        let own = format!("{} message Privacy {{ Level level = 1; }}", declaring(extendee, declaration));
        let schema = format!("import 'team.proto'; {WITH_RIAKS_OPTIONS} {schema}");
        compare(protoc, &[("a.proto", &schema), ("team.proto", &own)], &[]);
    }
}

#[test]
fn an_overlay_keeps_its_own_options() {
    let overlay = "import 'google/protobuf/descriptor.proto'; import 'a.proto';
        message Notes { string first = 1; string second = 2; string third = 3; }
        extend google.protobuf.MethodOptions { Notes of_method = 50100; }
        extend google.protobuf.ServiceOptions { Notes of_service = 50101; }
        extend google.protobuf.FileOptions { Notes of_file = 50102; }
        option (of_file) = { first: 'example.com' };
        service S {
            option (of_service) = { second: 'sales' };
            rpc Get(A) returns (B) { option (of_method) = { third: 'slow' }; }
        }";
    let with_overlay: Program = |schemas, _, out| {
        let path = schemas.dir.join("overlay.proto");
        command(&Schemas::in_dir(&schemas.dir).only(&["a.proto"]), &[("overlay", path.to_str().unwrap())], out)
    };
    compare(with_overlay, &[("a.proto", "message A {} message B {}"), ("overlay.proto", overlay)], &[]);
}

#[test]
fn a_copy_of_riaks_options_can_have_another_path_and_package() {
    let options = std::fs::read_to_string(generating::root().join("../proto/riak_options.proto")).unwrap();
    let schema = WITH_RIAKS_OPTIONS.replace("riak_options", "vendor/frames").replace("(riak.", "(vendor.");
    let with_copy = Files::new(&[
        ("a.proto", format!("syntax = 'proto3'; {schema}")),
        ("vendor/frames.proto", options.replace("package riak;", "package vendor;")),
    ]);
    for program in [command, protoc] {
        let (expected, _) = generating::run(program, &proto3(&[("a.proto", WITH_RIAKS_OPTIONS)]).schemas(), &[]);
        assert_same(&generating::run(program, &with_copy.schemas(), &[]).0, &expected, "the copy gives other code");
    }
}
