//! Tests that the plugin, the library and the command line write the same text, byte for byte.

use std::assert_matches;
use std::fmt::Write as _;

use crate::generating::{
    self, Schemas, Settings, Texts, assert_same, by_command, by_library, by_protoc, edition_schemas, foreign_schemas,
    riak_schemas,
};
use crate::source::Files;
use protoc_gen_riak::{BytesType, Config};

/// Generates code with the library, the command line and the plugin, and checks that the results are equal.
#[track_caller]
fn generate_in_all_ways(schemas: &Schemas, settings: Settings<'_>, config: &Config) -> Texts {
    let texts = by_library(schemas, config).unwrap_or_else(|error| panic!("{error}"));
    assert_same(&by_command(schemas, settings), &texts, "the command line differs from the library");
    assert_same(&by_protoc(schemas, settings), &texts, "the plugin differs from the library");
    texts
}

#[test]
fn all_entry_points_agree_on_riaks_schemas() {
    let texts = generate_in_all_ways(&riak_schemas(), &[], &Config::new());
    // No code is emitted for the options file, although `proto/*.proto` includes it.
    assert!(riak_schemas().files.iter().any(|file| file.ends_with("riak_options.proto")));
    assert!(!texts.contains_key("riak_options.rs"));
    assert!(texts["riak_services.rs"].contains("pub struct RiakKv<C>"));
}

#[cfg(not(feature = "protoc"))]
#[test]
fn error_about_the_protoc_setting_names_the_cargo_feature() {
    let error = by_library(&riak_schemas(), &Config::new().protoc("protoc")).unwrap_err();
    assert_matches!(&error, protoc_gen_riak::Error::Parameter { name, .. } if name == "protoc");
    assert!(error.to_string().contains("feature `protoc`"), "{error}");
}

#[test]
fn all_entry_points_agree_on_editions() {
    let texts = generate_in_all_ways(&edition_schemas(), &[], &Config::new());
    for part in [
        "pub explicit: Option<i32>",
        "pub implicit: i32",
        "pub needed: String",
        "wire::put_optional_group(0x23, &self.delimited",
        "wire::Int32::put_packed(0x2a",
        "wire::Enum::put_repeated(0x30",
        "pub enum Closed {",
        "pub struct Open(pub i32);",
    ] {
        assert!(texts["edition2023.rs"].contains(part), "{part} is not in\n{}", texts["edition2023.rs"]);
    }
    assert!(texts["edition2024.rs"].contains("pub struct C "));
}

#[test]
fn all_entry_points_agree_on_comments_that_are_not_utf_8() {
    let text = b"syntax = \"proto2\";\noption java_package = \"caf\\xff\";\n\
        // Caf\xe9 \xa9.\nmessage A { /* \xe9 */ optional string a = 1 [default = \"caf\xc3\xa9\"]; // \xe9\n}\n";
    let texts = generate_in_all_ways(&Files::new(&[("a.proto", text)]).schemas(), &[], &Config::new());
    let code = &texts["a.rs"];
    assert!(code.contains("/// Caf\u{fffd} \u{fffd}.\n") && code.contains("\"café\""), "{code}");
}

#[test]
fn a_default_or_json_name_that_is_not_utf_8_is_an_error() {
    for option in [&b"default = 'caf\xe9'"[..], br"default = 'caf\xe9'", b"json_name = '\xe9'", br"json_name = '\xe9'"]
    {
        let text = [b"syntax = 'proto2'; message A { optional string a = 1 [", option, b"]; }"].concat();
        let files = Files::new(&[("a.proto", text)]);
        for program in [crate::generating::command, crate::generating::protoc] {
            let output = program(&files.schemas(), &[], tempfile::tempdir().unwrap().path());
            let errors = String::from_utf8_lossy(&output.stderr);
            assert!(!output.status.success() && errors.contains("not UTF-8 text"), "{errors}");
            // Saving the file in another encoding does not change an escape.
            assert!(!option.contains(&b'\\') || errors.contains(": correct "), "{errors}");
        }
    }
}

#[test]
fn all_entry_points_agree_on_unrelated_schemas() {
    let mut schemas = foreign_schemas();
    let texts = by_library(&schemas, &Config::new()).unwrap();
    assert_same(&by_command(&schemas, &[]), &texts, "the command line differs from the library");
    schemas.files.reverse();
    assert_same(&by_protoc(&schemas, &[]), &texts, "the plugin or the order of files makes a difference");
    for name in ["acme.rs", "acme/stock.rs", "acme/stock/part.rs", "acme/mod_.rs", "type/async.rs"] {
        assert!(texts.contains_key(name), "{name} is not among {:?}", texts.keys());
    }
    assert!(texts["acme/calls.rs"].contains("pub struct Store<C>"));
    assert!(texts["acme/calls.rs"].contains("StoreServer"));
    // Both parsers produce the same comments.
    let acme = &texts["acme.rs"];
    for line in [
        "    /// Above the field.\n",
        "    /// Only behind the field.\n",
        "    /// Behind the value.\n",
        "/// with a margin of stars, a \\<tag>, an \\[index\\], `code`, and\n",
        "/// Recursive in every way.\n",
    ] {
        assert!(acme.contains(line), "{line}");
    }
    assert!(!acme.contains("Detached"));
}

#[test]
fn all_entry_points_agree_on_settings() {
    let codes = generating::root().join("../tests/fixtures/riak_pb_messages.csv");
    let settings = [
        ("codes", codes.to_str().unwrap()),
        ("bytes", "vec"),
        ("bytes", ".RpbContent.value=bytes"),
        ("boxed", ".RpbPutReq"),
        ("unknown_fields", ".RpbPair=false"),
        ("borrowed", "false"),
        ("setters", "true"),
        ("client_feature", "c"),
        ("server_feature", "s"),
        ("code_tables", "false"),
        ("runtime", "crate::rt"),
        ("extern_path", "riak_repl.proto=::other"),
    ];
    let config = Config::new()
        .codes(&codes)
        .bytes(".", BytesType::Vec)
        .bytes(".RpbContent.value", BytesType::Bytes)
        .boxed(".RpbPutReq")
        .unknown_fields(".RpbPair", false)
        .borrowed(false)
        .setters(true)
        .client_feature("c")
        .server_feature("s")
        .code_tables(false)
        .runtime("crate::rt")
        .unwrap()
        .extern_path("riak_repl.proto", "::other")
        .unwrap();
    let schemas = riak_schemas().only(&["riak.proto", "riak_kv.proto"]);
    let texts = generate_in_all_ways(&schemas, &settings, &config);
    assert!(texts["riak_kv.rs"].contains("use crate::rt::bytes::Bytes;"));
    assert!(texts["riak_kv.rs"].contains("pub value: Bytes"));
    assert!(texts["riak_kv.rs"].contains("pub content: Box<RpbContent>"));
    assert!(!texts["riak_kv.rs"].contains("RpbContentRef"));
}

#[test]
fn tables_for_json_need_no_clients_and_servers() {
    let settings = [("client", "false"), ("server", "false"), ("json", "true"), ("json_feature", "j")];
    let schemas = foreign_schemas().only(&["acme/calls.proto"]);
    let config = Config::new().client(false).server(false).json(true).json_feature("j");
    let texts = generate_in_all_ways(&schemas, &settings, &config);
    assert!(texts["acme/calls.rs"].contains("    #[cfg(feature = \"j\")]\n    const TABLE: "));
    assert!(!texts["acme/calls.rs"].contains("pub struct Store<C>"));
    assert!(!texts["acme/calls.rs"].contains("StoreServer"));
}

#[test]
fn all_entry_points_use_the_types_of_another_crate() {
    let text = "syntax = \"proto2\";
        import \"riak.proto\"; import \"riak_kv.proto\"; import \"riak_options.proto\";
        message PriceReq { required RpbPair pair = 1; repeated RpbContent contents = 2; }
        message PriceResp { optional RpbContent content = 1; oneof o { RpbPair one = 2; } }
        service Shop { rpc Price(PriceReq) returns (PriceResp) {
            option (riak.operation) = { request: 232 response: 233 };
        } }";
    let files = Files::new(&[("shop.proto", text)]);
    let settings = [("riak_client", "::riak_client")];
    let config = Config::new().riak_client("::riak_client").unwrap();
    let texts = generate_in_all_ways(&files.schemas(), &settings, &config);
    assert_eq!(texts.keys().collect::<Vec<_>>(), ["any_message.rs", "message_code.rs", "mod.rs", "shop.rs"]);
    assert!(texts["shop.rs"].contains("::riak_client::riak::{"));
}

#[test]
fn borrowed_forms_are_generated_without_owned_forms() {
    let settings = [("owned", "false"), ("client", "false"), ("server", "false"), ("code_tables", "false")];
    let config = Config::new().owned(false).client(false).server(false).code_tables(false);
    let texts = generate_in_all_ways(&riak_schemas().only(&["riak.proto", "riak_kv.proto"]), &settings, &config);
    let kv = &texts["riak_kv.rs"];
    assert!(kv.contains("pub struct RpbContentRef<'a>") && !kv.contains("pub struct RpbContent "));
    // Without owned forms, the borrowed forms have the comments of the schema.
    assert!(kv.contains("    /// The key.\n    pub key: &'a [u8],"));
}

#[test]
fn many_paths_along_required_fields_take_little_time() {
    // 2^60 paths lead from the first message to the last one.
    let mut text = "syntax = \"proto2\";\nmessage M60 { optional string text = 1; }\n".to_owned();
    for level in 0..60 {
        let next = level + 1;
        writeln!(text, "message M{level} {{ required M{next} left = 1; required M{next} right = 2; }}").unwrap();
    }
    let texts = by_library(&Files::new(&[("paths.proto", text)]).schemas(), &Config::new()).unwrap();
    assert!(texts["paths.rs"].contains("pub struct M0 {"));
}

/// Generates code for schemas with these names. Returns the name of the file with the message of each schema.
fn output_files(names: &[&str]) -> Vec<String> {
    let schema = |(index, name)| (name, format!("syntax = \"proto3\"; message M{index} {{}}"));
    let files = Files::new(&names.iter().enumerate().map(schema).collect::<Vec<_>>());
    let texts = generate_in_all_ways(&files.schemas(), &[], &Config::new());
    let file_of = |index| texts.iter().find(|(_, text)| text.contains(&format!("pub struct M{index} ")));
    (0..names.len()).map(|index| file_of(index).map_or("none", |(name, _)| name).to_owned()).collect()
}

#[test]
fn no_schema_gets_the_file_of_another_module() {
    for name in ["mod.proto", "Mod.proto", "MOD.proto", "mod-.proto"] {
        assert_eq!(output_files(&[name]), ["mod_.rs"], "{name}");
    }
    assert_eq!(output_files(&["mod-.proto", "mod.proto"]), ["mod__.rs", "mod_.rs"]);
    // The compiler refuses a module that has both `a.rs` and `a/mod.rs`.
    assert_eq!(output_files(&["a.proto", "a/Mod.proto"]), ["a.rs", "a/mod_.rs"]);
    assert_eq!(output_files(&["mod/Mod.proto", "mod~.proto"]), ["mod_/mod_.rs", "mod_.rs"]);
    assert_eq!(output_files(&["MessageCode.proto", "ANY_MESSAGE.proto"]), ["message_code_.rs", "any_message_.rs"]);
}

#[test]
fn a_module_may_be_called_mod_if_its_file_is_free() {
    assert_eq!(output_files(&["a/Mod.proto", "Mod/b.proto"]), ["a/mod.rs", "mod/b.rs"]);
    let files = Files::new(&[("a.proto", "message A {}"), ("a/Mod.proto", "import \"a.proto\"; message B {}")]);
    let texts = by_command(&files.schemas(), &[("extern_path", "a.proto=::other")]);
    assert_eq!(texts.keys().collect::<Vec<_>>(), ["a/mod.rs", "mod.rs"]);
}

#[test]
fn two_schemas_called_mod_cause_a_warning() {
    let files = Files::new(&[("mod-.proto", "syntax = \"proto3\";"), ("mod.proto", "syntax = \"proto3\";")]);
    let (_, warnings) = generating::run(generating::command, &files.schemas(), &[]);
    let expected = "the module of mod-.proto is `mod__` in Rust, because the module of mod.proto is `mod_`";
    assert_matches!(&warnings[..], [it] if it.contains(expected));
}
