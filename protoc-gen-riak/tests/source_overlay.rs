//! Tests overlays: options for declarations that an older schema does not have are removed with a warning, and all
//! other options stay.
//!
//! `fixtures/overlays` has the schema `old.proto` and overlays for it. The expected warnings are in comments at the end
//! of lines, as in `schema_errors`.

use std::path::PathBuf;

use protoc_gen_riak::descriptor::FileDescriptorProto;
use protoc_gen_riak::source::{Loaded, Sources, load};
use protoc_gen_riak::{Config, Diagnostic, Diagnostics, builtin};
use riak_wire::wire::UnknownFields;
use riak_wire::wire::raw::{Cursor, Raw};

use crate::source::{Files, fixtures, split_expected_errors};

fn text(name: &str) -> String {
    std::fs::read_to_string(fixtures("overlays").join(name)).unwrap()
}

/// Reads the schema with an overlay. The errors or warnings must be those in the overlay's comments.
fn read_with_overlay(overlay: &str) -> Result<Loaded, Diagnostics> {
    let (text_of_overlay, expected) = split_expected_errors("over.proto", &text(overlay));
    let files = Files::new(&[("old.proto", text("old.proto")), ("over.proto", text_of_overlay)]);
    let loaded = load(&Sources {
        include: vec![files.dir().to_owned()],
        files: vec![files.dir().join("old.proto")],
        overlays: vec![files.dir().join("over.proto")],
        builtin: builtin::FILES,
        ..Sources::default()
    });
    let found: &[Diagnostic] = match &loaded {
        Ok(loaded) => &loaded.notices,
        Err(errors) => errors.as_slice(),
    };
    assert_eq!(found.iter().map(|found| files.shown(found)).collect::<Vec<_>>(), expected);
    loaded
}

/// Returns the encoded values of the message option with this number.
fn option_values(options: &UnknownFields, number: u32) -> Vec<&[u8]> {
    let mut cursor = Cursor { rest: options.as_bytes() };
    let values = std::iter::from_fn(|| cursor.field().unwrap()).filter_map(|(tag, value)| match value {
        Raw::Delimited(bytes) if tag >> 3 == number => Some(bytes),
        _ => None,
    });
    values.collect()
}

/// Returns the remaining part of an overlay, and its methods with their encoded operation options.
fn remaining_overlay(overlay: &str) -> (FileDescriptorProto, Vec<(String, Vec<u8>)>) {
    let loaded = read_with_overlay(overlay).unwrap();
    assert_eq!(loaded.to_generate, ["old.proto", "over.proto"]);
    let file = loaded.set.file.into_iter().find(|file| file.name() == "over.proto").unwrap();
    let methods = file.service.iter().flat_map(|service| &service.method).map(|method| {
        let operation = option_values(&method.options().unknown_fields, 50100).concat();
        (method.name().to_owned(), operation)
    });
    let methods = methods.collect();
    (file, methods)
}

#[test]
fn a_matching_overlay_is_unchanged() {
    let (_, methods) = remaining_overlay("fits.proto");
    assert_eq!(methods.len(), 2);
    // Both alternatives are present.
    for name in ["done", "stream", "timeout", "GetResp", "ErrorResp"] {
        assert!(methods[0].1.windows(name.len()).any(|bytes| bytes == name.as_bytes()), "{name}");
    }
}

#[test]
fn methods_with_missing_messages_are_left_out() {
    let (file, methods) = remaining_overlay("methods.proto");
    assert_eq!(methods.iter().map(|(name, _)| name).collect::<Vec<_>>(), ["Get"]);
    let location = file.source_code_info().location.iter().find(|location| location.path == [6, 0, 2, 0]).unwrap();
    assert_eq!((location.leading_comments(), location.span[0]), (" Stays.\n", 9));
    assert_eq!(location.leading_detached_comments.len(), 0);
}

#[test]
fn a_stream_never_becomes_a_single_response() {
    assert_eq!(remaining_overlay("streams.proto").1, []);
}

#[test]
fn parts_of_a_method_are_left_out_separately() {
    let (_, methods) = remaining_overlay("parts.proto");
    assert_eq!(methods[0].1, [8, 1, 16, 2]);
    assert_eq!(methods[1].1, [&[8, 1, 16, 2, 42, 12, 8, 4, 18, 8][..], b"ListResp"].concat());
    assert_eq!(methods[2].1, [8, 1, 16, 2]);
}

#[test]
fn kinds_and_error_frames_with_missing_fields_are_left_out() {
    let (file, _) = remaining_overlay("facts.proto");
    assert_eq!(option_values(&file.options().unknown_fields, 50102).len(), 1);
}

#[test]
fn errors_in_an_overlay_are_reported() {
    assert!(read_with_overlay("errors.proto").is_err());
}

#[test]
fn riaks_overlay_applies_to_schemas_without_some_files() {
    // These are like the schemas of an early release: without data types, search and time series, and with fewer
    // fields.
    let files = Files::new(&[
        (
            "riak.proto",
            "message RpbErrorResp { required bytes errmsg = 1; required uint32 errcode = 2; }
message RpbGetServerInfoResp { optional bytes node = 1; optional bytes server_version = 2; }
message RpbPair { required bytes key = 1; optional bytes value = 2; }
message RpbGetBucketReq { required bytes bucket = 1; }
message RpbGetBucketResp { required RpbBucketProps props = 1; }
message RpbBucketProps { optional uint32 n_val = 1; optional bool allow_mult = 2; }",
        ),
        (
            "riak_kv.proto",
            "import \"riak.proto\";
message RpbListKeysReq { required bytes bucket = 1; }
message RpbListKeysResp { repeated bytes keys = 1; optional bool done = 2; }
message RpbIndexReq { required bytes bucket = 1; required bytes index = 2; }
message RpbIndexResp { repeated bytes keys = 1; }",
        ),
    ]);
    let sources = |overlay: &str| Sources {
        include: vec![files.dir().to_owned()],
        files: files.paths(),
        overlays: vec![PathBuf::from(overlay)],
        builtin: builtin::FILES,
        ..Sources::default()
    };
    let loaded = load(&sources("riak_services.proto")).unwrap_or_else(|errors| panic!("{errors}"));
    let names: Vec<&str> = loaded.set.file.iter().map(protoc_gen_riak::descriptor::FileDescriptorProto::name).collect();
    assert_eq!(
        names,
        [
            "riak.proto",
            "riak_kv.proto",
            "google/protobuf/descriptor.proto",
            "riak_options.proto",
            "riak_services.proto"
        ]
    );
    assert_eq!(loaded.to_generate, ["riak.proto", "riak_kv.proto", "riak_services.proto"]);
    let [warning] = &loaded.notices[..] else { panic!("{:?}", loaded.notices) };
    assert!(warning.message.contains("RiakKv.Index") && !warning.message.contains("RiakKv.ListKeys"), "{warning}");
    let overlay = loaded.set.file.last().unwrap();
    let methods: Vec<_> = overlay.service.iter().flat_map(|service| &service.method).collect();
    let list_keys = methods.iter().find(|method| method.input_type() == ".RpbListKeysReq").unwrap();
    assert!(list_keys.server_streaming());
    assert!(methods.iter().all(|method| method.input_type() != ".RpbIndexReq"));
}

#[test]
fn riaks_overlay_applies_to_the_built_in_schemas() {
    let loaded =
        load(&Sources { overlays: vec!["riak_services.proto".into()], builtin: builtin::FILES, ..Sources::default() });
    let loaded = loaded.unwrap_or_else(|errors| panic!("{errors}"));
    assert_eq!(loaded.notices, []);
    assert_eq!(loaded.to_generate, ["riak_services.proto"]);
    assert_eq!(loaded.read, [""; 0].map(PathBuf::from));
}

/// Reads `overlay`, which has the name of the built-in overlay. Returns the names of its services, with the numbers of
/// their methods.
fn read_own_overlay(files: &Files, inputs: Vec<PathBuf>, overlay: PathBuf) -> Vec<String> {
    let include = vec![files.dir().to_owned()];
    let loaded = load(&Sources {
        include,
        files: inputs,
        overlays: vec![overlay],
        builtin: builtin::FILES,
        ..Sources::default()
    });
    let loaded = loaded.unwrap_or_else(|errors| panic!("{errors}"));
    let overlay = loaded.set.file.iter().find(|file| file.name() == "riak_services.proto").unwrap();
    overlay.service.iter().map(|service| format!("{} {}", service.name(), service.method.len())).collect()
}

#[test]
fn an_overlay_of_the_user_may_have_the_name_of_a_built_in_overlay() {
    let own =
        "import \"old.proto\"; service Own { rpc Get(GetReq) returns (GetResp); rpc New(NewReq) returns (GetResp); }";
    let files = Files::new(&[("old.proto", text("old.proto")), ("riak_services.proto", own.to_owned())]);
    let [schema, own] = ["old.proto", "riak_services.proto"].map(|name| files.dir().join(name));
    assert_eq!(read_own_overlay(&files, vec![schema.clone()], own.clone()), ["Own 1"]);
    assert_eq!(read_own_overlay(&files, vec![schema], "riak_services.proto".into()), ["Own 1"]);
    // The pattern `*.proto` also matches the overlay.
    assert_eq!(read_own_overlay(&files, files.paths(), own), ["Own 1"]);
}

/// Generates code for `login.proto` with overlays, which are in directories of their own.
fn generate_login(overlays: &[&str]) -> Result<(), String> {
    let mut texts = vec![("in/login.proto".to_owned(), "message Login { optional string password = 1; }".to_owned())];
    for (index, fact) in overlays.iter().enumerate() {
        let text = format!("import 'riak_options.proto'; import 'login.proto'; option (riak.field) = {{ {fact} }};");
        texts.push((format!("{index}/mine.proto"), text));
    }
    let files = Files::new(&texts);
    let config = files.paths().into_iter().skip(1).fold(Config::new(), Config::overlay);
    config.generate(&["login.proto"], &[files.dir().join("in")]).map(drop).map_err(|error| error.to_string())
}

#[test]
fn a_secret_for_a_missing_field_is_an_error() {
    for (fact, expected) in [
        ("path: 'Login.pasword' kind: SECRET", "did you mean \"password\"?"),
        ("kind: 8 path: 'Login.pasword'", "did you mean \"password\"?"),
        ("path: 'Logn.password' kind: SECRET", "Logn"),
        ("path: 'Login.pasword' kind: SECRT", "SECRT"),
    ] {
        let error = generate_login(&[fact]).expect_err(fact);
        assert!(error.contains("mine.proto:1:") && error.contains(expected), "{error}");
    }
    assert_eq!(generate_login(&["path: 'Login.pasword' kind: TEXT"]), Ok(()));
    // An edited copy of Riak's overlay has this option, and is also used with releases before 2.0.
    assert_eq!(generate_login(&["path: 'RpbAuthReq.password' kind: SECRET"]), Ok(()));
}

#[test]
fn two_overlays_with_one_name_are_an_error() {
    let error = generate_login(&["path: 'Login.user' kind: TEXT", "path: 'Login.password' kind: SECRET"]).unwrap_err();
    assert!(error.contains("has the same name as"), "{error}");
}
