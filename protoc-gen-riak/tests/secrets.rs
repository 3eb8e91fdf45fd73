//! Tests that a field which is marked as secret is hidden, or that a warning says that it is not.

use std::assert_matches;
use std::fs;

use crate::generating::{Texts, command, protoc, riak_schemas, run};
use crate::resolving::codes_path;
use crate::source::Files;

const AUTH: &str = "message RpbAuthReq { required bytes user = 1; required bytes password = 2; }";

/// Reports whether `Debug` hides a field, in both forms of its message.
fn hides(code: &Texts, file: &str, field: &str) -> bool {
    code[file].matches(&format!(".field({field:?}, &Secret)")).count() == 2
}

/// Returns a schema that imports a file, and marks the field with this path as a secret.
fn marking(import: &str, path: &str) -> String {
    format!(
        "syntax = \"proto2\"; import \"{import}\"; import \"riak_options.proto\";
        option (riak.field) = {{ path: \"{path}\" kind: SECRET }};"
    )
}

#[test]
fn riaks_password_is_hidden_without_the_overlay() {
    let table = codes_path();
    let built_in = Files::new(&[("a.proto", "syntax = \"proto2\"; import \"riak.proto\";")]);
    let copy = Files::new(&[("riak.proto", format!("syntax = \"proto2\"; {AUTH}"))]);
    let moved = Files::new(&[("fork/auth.proto", format!("syntax = \"proto2\"; package fork; {AUTH}"))]);
    for program in [command, protoc] {
        for (files, settings, file) in [
            (&built_in, &[][..], "riak.rs"),
            (&copy, &[("codes", table.to_str().unwrap())], "riak.rs"),
            (&moved, &[], "fork/auth.rs"),
        ] {
            let (code, _) = run(program, &files.schemas(), settings);
            assert!(hides(&code, file, "password") && !hides(&code, file, "user"), "{}", code[file]);
        }
    }
    let (code, _) = run(command, &copy.schemas(), &[("json", "true")]);
    assert_eq!(code["riak.rs"].matches(".secret()").count(), 1);
}

#[test]
fn an_overlay_names_messages_that_it_imports_indirectly() {
    let service = "service S {
        option (riak.error) = { code: 0 type: \"a.Failure\" text: \"text\" };
        rpc Get(Req) returns (Resp) {
            option (riak.operation) = { request: 1 response: 2 alternative: { code: 3 type: \"a.Login\" } };
        }
    }";
    let a = "syntax = \"proto2\"; package a; message Login { optional bytes token = 1; }
        message Failure { optional bytes text = 1; }";
    let b = "syntax = \"proto2\"; import \"a.proto\"; message Req { optional a.Login login = 1; } message Resp {}";
    let overlay = marking("b.proto", "a.Login.token") + service;
    let files = Files::new(&[("a.proto", a), ("b.proto", b), ("over.proto", &overlay)]);
    let (code, warnings) = run(command, &files.schemas().only(&["b.proto"]), &[("overlay", "over.proto")]);
    assert_eq!(warnings, [""; 0]);
    assert!(hides(&code, "a.rs", "token"));
    assert_eq!(code, run(command, &files.schemas(), &[]).0, "the file has another effect as an input");

    fs::write(files.dir().join("over.proto"), marking("b.proto", "a.Login.pin")).unwrap();
    let error = crate::generating::by_library(
        &files.schemas().only(&["b.proto"]),
        &protoc_gen_riak::Config::new().overlay("over.proto"),
    );
    assert!(error.unwrap_err().to_string().contains("a.Login has no field \"pin\""));
}

/// Returns the warnings about `own.proto`, beside `types.proto`, whose message `Login` belongs to another crate.
fn warnings_beside_another_crate(types_options: &str, own: &str, settings: &[(&str, &str)]) -> Vec<String> {
    let types = format!(
        "syntax = \"proto2\"; package types; import \"riak_options.proto\"; {types_options}
        message Login {{ optional bytes token = 1; optional string name = 2; }}"
    );
    let files = Files::new(&[("types.proto", types.as_str()), ("own.proto", own)]);
    let [from_command, from_plugin] =
        [command, protoc].map(|program| run(program, &files.schemas().only(&["own.proto"]), settings).1);
    let from_plugin: Vec<_> = from_plugin.into_iter().filter(|line| !line.ends_with(" is unused.")).collect();
    assert_eq!(from_command.iter().map(|line| files.without_dir(line)).collect::<Vec<_>>(), from_plugin);
    from_plugin
}

#[test]
fn a_secret_in_a_message_of_another_crate_causes_a_warning() {
    let own = marking("types.proto", "types.Login.token");
    for mapping in ["types.proto=::types", ".types=::types", ".types.Login=crate::Login"] {
        let settings = [("extern_path", mapping)];
        assert_eq!(
            warnings_beside_another_crate("", &own, &settings),
            ["own.proto:2:9: types.Login is not generated here, so its field token is SECRET only if that kind is \
              also set where the Rust type is generated or derived: make sure that the kind is set there"]
        );
        // The other crate has read this option, so the field is hidden.
        let in_types = "option (riak.field) = { path: \"Login.token\" kind: SECRET };";
        assert_eq!(warnings_beside_another_crate(in_types, &own, &settings), [""; 0]);
    }
    assert_eq!(warnings_beside_another_crate("", &own, &[]), [""; 0]);
}

#[test]
fn an_overlay_in_the_package_of_another_crate_causes_a_warning_unless_it_is_mapped_by_name() {
    let files = Files::new(&[
        ("types.proto", "syntax = \"proto2\"; package types; message Login { optional string token = 1; }"),
        ("app.proto", "syntax = \"proto2\"; import \"types.proto\"; message A { optional types.Login login = 1; }"),
        ("over.proto", &(marking("types.proto", "Login.token") + "package types;")),
    ]);
    let (package, file) = (("extern_path", ".types=::types"), ("extern_path", "over.proto=::types"));
    for (program, inputs, overlay) in [
        (command as fn(&_, &[(&str, &str)], &_) -> _, &["app.proto"][..], &[("overlay", "over.proto")][..]),
        (command, &["app.proto", "over.proto"], &[]),
        (protoc, &["app.proto", "over.proto"], &[]),
    ] {
        let warnings = |mappings: &[_]| {
            let (_, mut warnings) = run(program, &files.schemas().only(inputs), &[overlay, mappings].concat());
            warnings.retain(|line| !line.ends_with(" is unused."));
            warnings
        };
        let found = warnings(&[package]);
        assert_matches!(&found[..], [it] if it.contains("types.Login is not generated here"));
        assert_eq!(warnings(&[package, file]), [""; 0]);
    }
}

#[test]
fn moving_the_option_to_the_other_crate_hides_the_secret_and_keeps_the_service() {
    let types = "syntax = \"proto2\"; package types; message Login { optional string token = 1; }";
    let app = "syntax = \"proto2\"; import \"types.proto\";
        message Req { optional types.Login login = 1; } message Resp {}";
    let service = "service S { rpc Get(Req) returns (Resp) { option (riak.operation) = { request: 1 response: 2 }; } }";
    let generate_app = |overlay: String| {
        let files = Files::new(&[("types.proto", types), ("app.proto", app), ("over.proto", &(overlay + service))]);
        let settings = [("overlay", "over.proto"), ("extern_path", "types.proto=::types")];
        run(command, &files.schemas().only(&["app.proto"]), &settings)
    };
    let (_, warnings) = generate_app(marking("app.proto", "types.Login.token"));
    assert_matches!(&warnings[..], [it] if it.ends_with(": make sure that the kind is set there"));

    let (code, warnings) =
        generate_app("syntax = \"proto2\"; import \"app.proto\"; import \"riak_options.proto\";".to_owned());
    assert_eq!(warnings, [""; 0]);
    assert!(code["over.rs"].contains("pub struct S<C>"));
    let other = Files::new(&[("types.proto", types), ("secrets.proto", &marking("types.proto", "types.Login.token"))]);
    let (code, warnings) = run(command, &other.schemas().only(&["types.proto"]), &[("overlay", "secrets.proto")]);
    assert_eq!(warnings, [""; 0]);
    assert!(hides(&code, "types.rs", "token"));
}

#[test]
fn the_kinds_that_riak_client_has_cause_no_warning() {
    let warnings = |path| {
        let files = Files::new(&[("own.proto", marking("riak.proto", path))]);
        run(command, &files.schemas(), &[("riak_client", "::riak_client")]).1
    };
    assert_eq!(warnings("RpbAuthReq.password"), [""; 0]);
    assert_eq!(warnings("RpbGetServerInfoResp.node").len(), 1);
    let shared_content = [("extern_path", ".RpbContent=::riak_client::riak_kv::RpbContent")];
    assert_eq!(run(command, &riak_schemas(), &shared_content).1, [""; 0]);
}

#[test]
fn a_bytes_rule_for_a_message_of_another_crate_causes_a_warning() {
    let own = "syntax = \"proto2\"; import \"types.proto\"; message A { optional types.Login login = 1; }";
    let warnings = |rule| warnings_beside_another_crate("", own, &[("extern_path", ".types=::types"), ("bytes", rule)]);
    for rule in [".types.Login.token=vec", "types.Login.name=vec", ".types.Login=vec"] {
        let path = rule.trim_end_matches("=vec");
        let expected = format!("the rule bytes={path} has no effect, because types.Login is not generated here");
        assert_matches!(&warnings(rule)[..], [it] if it.contains(&expected));
    }
    // Such a rule is a default, and asks nothing of a certain field.
    assert_eq!(warnings(".=vec"), [""; 0]);
    assert_eq!(warnings(".types.Login.none=vec").len(), 1);
}

/// Tests a sentence of "Riak's files with `protoc`" in `src/rare_cases.md`.
#[test]
fn the_plugin_applies_an_edited_overlay_that_is_passed_like_a_schema() {
    let text = fs::read_to_string(riak_schemas().dir.join("riak_services.proto")).unwrap();
    let added = "option (riak.field) = { path: \"RpbAuthReq.user\" kind: SECRET };";
    let files = Files::new(&[("riak_services.proto", text + added)]);
    for settings in [&[][..], &[("overlay", "riak_services.proto")]] {
        assert!(hides(&run(protoc, &files.schemas(), settings).0, "riak.rs", "user"));
    }
}

/// Returns a schema with these fields in the message `Login`, and one with these custom options.
fn with_levels(options: &str, fields: &str) -> Files {
    let levels = format!(
        "syntax = \"proto2\"; import \"google/protobuf/descriptor.proto\";
        enum Level {{ PRIVATE = 0 [debug_redact = true]; PUBLIC = 1 [debug_redact = false]; TOP = -1 [debug_redact = true]; }}
        message Rule {{
          optional Level level = 1; repeated Rule rules = 2; map<int32, Level> by_id = 3; optional int32 rank = 4;
          optional group Old = 5 {{ optional Level level = 1; }}
          extensions 10 to 20;
          extend Rule {{ optional Level added = 10; }}
        }}
        message Draft {{ optional Rule rule = 1 [retention = RETENTION_SOURCE]; }}
        extend google.protobuf.FieldOptions {{ {options} }}"
    );
    let login = format!("syntax = \"proto3\"; import \"levels.proto\"; message Login {{ {fields} }}");
    Files::new(&[("levels.proto", levels), ("login.proto", login)])
}

#[test]
fn a_redacted_enum_value_anywhere_in_the_options_of_a_field_hides_it() {
    let options = "optional Level level = 50000; repeated Level levels = 50001; optional Rule rule = 50002;
        repeated Level packed_levels = 50003 [packed = true];";
    let places = [
        "(level) = $",
        "(levels) = PUBLIC, (levels) = $, (levels) = PUBLIC",
        "(packed_levels) = PUBLIC, (packed_levels) = $",
        "(rule).rank = 0, (rule).level = $",
        "(rule) = { rules: [{}, { rules { level: $ } }] }",
        "(rule) = { by_id { key: 0 value: $ } }",
        "(rule) = { Old { level: $ } }",
        "(rule) = { Old {} [Rule.added]: $ }",
    ];
    for value in ["PRIVATE", "TOP", "PUBLIC"] {
        let fields: Vec<_> = places.iter().zip(1..).map(|(place, n)| format!("string f{n} = {n} [{place}];")).collect();
        let files = with_levels(options, &(fields.concat().replace('$', value) + "Rule plain = 20;"));
        for program in [command, protoc] {
            let (code, warnings) = run(program, &files.schemas(), &[("json", "true")]);
            assert_eq!(warnings, [""; 0]);
            for (place, n) in places.iter().zip(1..) {
                assert_eq!(hides(&code, "login.rs", &format!("f{n}")), value != "PUBLIC", "{value} in {place}");
            }
            let secrets = if value == "PUBLIC" { 0 } else { places.len() };
            assert_eq!(code["login.rs"].matches(".secret()").count(), secrets);
            assert!(code["login.rs"].contains("pub f1: String,"));
        }
    }
}

#[test]
fn an_option_that_is_a_group_or_only_for_parsers_hides_the_field() {
    for (option, value) in [
        ("optional group Policy = 50000 { optional Level level = 1; }", "(policy).level"),
        ("optional Level level = 50000 [retention = RETENTION_SOURCE];", "(level)"),
        ("optional Draft draft = 50000;", "(draft).rule.level"),
    ] {
        let files =
            with_levels(option, &format!("string pin = 1 [{value} = PRIVATE]; string name = 2 [{value} = PUBLIC];"));
        fs::write(files.dir().join("top.proto"), "syntax = \"proto3\"; import public \"login.proto\";").unwrap();
        // `protoc` treats inputs and imports differently.
        for input in ["login.proto", "top.proto"] {
            let schemas = files.schemas().only(&[input]);
            let (code, warnings) = run(command, &schemas, &[]);
            assert!(hides(&code, "login.rs", "pin") && !hides(&code, "login.rs", "name"), "{option}");
            assert_eq!(warnings, [""; 0]);
            assert_eq!(run(protoc, &schemas, &[]), (code.clone(), warnings), "{option} in {input}");
            #[cfg(feature = "protoc")]
            {
                let config = protoc_gen_riak::Config::new().protoc(protoc_bin_vendored::protoc_bin_path().unwrap());
                match crate::generating::by_library(&schemas, &config) {
                    Ok(with_protoc) => assert_eq!(with_protoc, code, "{option} in {input}"),
                    Err(error) => assert!(option.contains("group") && error.to_string().contains("is a group")),
                }
            }
        }
    }
}
