//! Tests that the files of a release of Riak give a table of codes and a client, or a warning that says how.
//!
//! The release here is a small one of our own. `published_schemas.rs` compiles the code for a real one.

use std::assert_matches;
use std::process::Command;

use protoc_gen_riak::Config;

use crate::generating::{Schemas, Settings, assert_same, by_library, command, protoc, riak_schemas, run};
use crate::resolving::codes_path;
use crate::source::{Files, fixtures};

const OVERLAY: Settings<'_> = &[("overlay", "riak_services.proto")];

const RIAK: &str = "syntax = \"proto2\";
    message RpbErrorResp { required bytes errmsg = 1; required uint32 errcode = 2; }
    message RpbPair { required bytes key = 1; }";

/// Has no field `timeout`, and cannot stream the results of an index.
const RIAK_KV: &str = "syntax = \"proto2\"; import \"riak.proto\";
    // Reads an object.
    message RpbGetReq { required bytes bucket = 1; required bytes key = 2; optional uint32 r = 3; }
    message RpbGetResp { optional bytes vclock = 2; repeated RpbPair pairs = 9; }
    message RpbIndexReq { required bytes bucket = 1; }
    message RpbIndexResp { repeated bytes keys = 1; }";

fn old_release() -> Files {
    Files::new(&[("riak.proto", RIAK), ("riak_kv.proto", RIAK_KV)])
}

/// Returns `riak_services.proto` as the only input, with `files` in the include directory.
fn services_beside(files: &Files) -> Schemas {
    Schemas { dir: files.dir().to_owned(), files: vec!["riak_services.proto".into()] }
}

#[test]
fn every_way_to_name_the_overlay_gives_the_same_code_and_one_warning() {
    let files = old_release();
    let (expected, warnings) = run(command, &files.schemas(), OVERLAY);
    assert!(
        expected["riak_services.rs"].contains("pub fn get<") && expected["message_code.rs"].contains("RpbGetReq = 9")
    );
    assert!(expected["riak_kv.rs"].contains("pub r: Option<Quorum>") && !expected.contains_key("riak_dt.rs"));
    let [warning] = &warnings[..] else { panic!("{warnings:?}") };
    assert!(warning.starts_with("riak_services.proto: these methods and services are left out"), "{warning}");
    let lost: Vec<&str> = warning.rsplit(": ").next().unwrap().split(", ").collect();
    assert!(["RiakKv.Put", "RiakKv.Index", "RiakDt"].iter().all(|name| lost.contains(name)), "{warning}");
    assert!(!lost.contains(&"RiakKv.Get") && !lost.contains(&"RiakKv"), "{warning}");

    let mut all_inputs = files.schemas();
    all_inputs.files.insert(0, "riak_services.proto".into());
    for (way, (code, found)) in [
        ("as the only input", run(command, &services_beside(&files), &[])),
        ("among the inputs", run(command, &all_inputs, &[])),
        ("as an input and an overlay", run(command, &all_inputs, OVERLAY)),
        ("with protoc", run(protoc, &files.schemas(), OVERLAY)),
        ("with protoc and an import", run(protoc, &files.schemas().only(&["riak_kv.proto"]), OVERLAY)),
    ] {
        assert_same(&code, &expected, way);
        assert_eq!(found, warnings, "{way}");
    }
    assert_same(&by_library(&services_beside(&files), &Config::new()).unwrap(), &expected, "in a build script");
    #[cfg(feature = "protoc")]
    for schemas in [services_beside(&files), all_inputs] {
        let config = Config::new().protoc(protoc_bin_vendored::protoc_bin_path().unwrap());
        assert_same(&by_library(&schemas, &config).unwrap(), &expected, "with the setting protoc");
    }
}

#[test]
fn an_unchanged_copy_of_the_overlay_is_an_overlay_too() {
    let overlay = std::fs::read_to_string(riak_schemas().dir.join("riak_services.proto")).unwrap();
    let files = Files::new(&[("riak.proto", RIAK), ("riak_kv.proto", RIAK_KV), ("riak_services.proto", &overlay)]);
    let (code, warnings) = run(command, &files.schemas(), &[]);
    assert_same(&code, &run(command, &old_release().schemas(), OVERLAY).0, "the copy makes a difference");
    assert_eq!(warnings.len(), 1, "{warnings:?}");
}

#[test]
fn an_imported_overlay_is_an_overlay_too() {
    let own = "syntax = \"proto2\"; import \"riak_services.proto\"; message A { optional riak.RpbPingReq ping = 1; }";
    let files = Files::new(&[("riak.proto", RIAK), ("riak_kv.proto", RIAK_KV), ("a.proto", own)]);
    let schemas = files.schemas().only(&["a.proto"]);
    assert_eq!(run(command, &schemas, &[]), run(command, &schemas, OVERLAY));
}

/// `riak_dt.proto` does not import `riak.proto`, so the services lose their error frame as well as their methods.
#[test]
fn a_file_without_the_error_response_causes_one_warning() {
    let files = Files::new(&[("riak_dt.proto", "syntax = \"proto2\"; message DtFetchReq {} message DtFetchResp {}")]);
    for program in [command, protoc] {
        let (code, warnings) = run(program, &files.schemas(), OVERLAY);
        assert!(code["riak_services.rs"].contains("pub struct RiakDt<"));
        assert_eq!(warnings.len(), 1, "{warnings:?}");
    }
}

#[test]
fn the_plugin_applies_the_overlay_to_a_fork_like_the_command() {
    let acme = "edition = \"2023\"; package acme; import \"riak_kv.proto\"; import \"riak_options.proto\";
        message CountReq { option (riak.code) = 232; RpbGetReq get = 1; map<string, int32> message = 2; }";
    let files = Files::new(&[
        ("riak.proto", "syntax = \"proto2\"; import public \"fork/base.proto\";"),
        ("fork/base.proto", RIAK),
        ("riak_kv.proto", RIAK_KV),
        ("acme.proto", acme),
    ]);
    let (code, _) = run(protoc, &files.schemas(), OVERLAY);
    assert_same(&code, &run(command, &files.schemas(), OVERLAY).0, "the plugin differs from the command");
    assert!(code["message_code.rs"].contains("CountReq = 232") && code["message_code.rs"].contains("RpbErrorResp = 0"));
}

#[test]
fn without_copies_the_plugin_takes_the_built_in_schemas() {
    let files = Files::new(&[("a.proto", "syntax = \"proto3\"; message A {}")]);
    let (code, warnings) = run(protoc, &files.schemas(), OVERLAY);
    assert_same(&code, &run(command, &files.schemas(), OVERLAY).0, "the plugin differs from the command");
    assert!(code.contains_key("riak_dt.rs") && warnings.is_empty(), "{warnings:?}");
}

#[test]
fn an_error_in_an_overlay_that_protoc_has_read_names_the_setting() {
    let text = std::fs::read_to_string(riak_schemas().dir.join("riak_kv.proto")).unwrap();
    let files = Files::new(&[("riak_kv.proto", text.replace("node_confirms", "renamed"))]);
    let output = protoc(&services_beside(&files), &[], files.dir());
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success() && stderr.trim_end().ends_with("overlay=riak_services.proto"), "{stderr}");
}

/// A schema with a request whose response only `riak_services.proto` declares.
const PURGE: &str = "syntax = \"proto2\"; import \"riak_services.proto\"; import \"riak_options.proto\";
    message PurgeReq { option (riak.code) = 232; }
    service Acme { rpc Purge(PurgeReq) returns (riak.RpbDelResp) { option (riak.operation) = { response: 14 }; } }";

#[test]
fn an_error_in_an_imported_overlay_names_the_way_with_two_runs() {
    let text = std::fs::read_to_string(riak_schemas().dir.join("riak_kv.proto")).unwrap();
    let files = Files::new(&[("riak_kv.proto", &*text.replace("node_confirms", "renamed")), ("acme.proto", PURGE)]);
    for settings in [&[], OVERLAY] {
        let output = protoc(&files.schemas(), settings, files.dir());
        let stderr = String::from_utf8(output.stderr).unwrap();
        let advice = stderr.lines().last().unwrap();
        assert!(!output.status.success() && advice.contains("run protoc twice"), "{stderr}");
        assert!(advice.contains("overlay=riak_services.proto") && advice.contains("riak_client="), "{advice}");
    }
}

/// Tests a paragraph of "Riak's files with `protoc`" in `src/rare_cases.md`. `compiles.rs` compiles such code.
#[test]
fn two_runs_of_protoc_let_a_schema_import_the_overlay() {
    let (release, _) = run(protoc, &old_release().schemas(), OVERLAY);
    assert!(release["riak_services.rs"].contains("pub struct RpbDelResp"));
    let (own, warnings) =
        run(protoc, &Files::new(&[("acme.proto", PURGE)]).schemas(), &[("riak_client", "crate::riak")]);
    assert!(own["acme.rs"].contains("crate::riak::riak_services::RpbDelResp"), "{}", own["acme.rs"]);
    assert_eq!(warnings, [""; 0]);
}

/// Tests the limit that the same paragraph names.
#[test]
fn only_protoc_cannot_combine_an_import_of_the_overlay_with_a_message_of_a_fork() {
    let own = format!("{PURGE} import \"riak_kv.proto\"; message Job {{ optional RpbForkOnly step = 1; }}");
    let without_fork = Files::new(&[("acme.proto", &own)]);
    let second_run = protoc(&without_fork.schemas(), &[("riak_client", "crate::riak")], without_fork.dir());
    let stderr = String::from_utf8(second_run.stderr).unwrap();
    assert!(!second_run.status.success() && stderr.contains("\"RpbForkOnly\" is not defined"), "{stderr}");

    let fork = format!("{RIAK_KV} message RpbForkOnly {{}}");
    let files = Files::new(&[("riak.proto", RIAK), ("riak_kv.proto", &fork), ("acme.proto", &own)]);
    let schemas = files.schemas().only(&["acme.proto"]);
    let (code, _) = run(command, &schemas, &[]);
    assert!(code["acme.rs"].contains("RpbForkOnly") && code["riak_kv.rs"].contains("pub struct RpbForkOnly"));
    assert_same(&by_library(&schemas, &Config::new()).unwrap(), &code, "a build script gives other code");
}

#[test]
fn an_import_of_a_built_in_schema_is_no_older_release() {
    let own = "syntax = \"proto2\"; import \"riak.proto\"; message A { optional RpbPair pair = 1; }";
    let files = Files::new(&[("a.proto", own)]);
    assert_eq!(run(protoc, &files.schemas(), OVERLAY).1, [""; 0]);
    let with_client = [OVERLAY[0], ("riak_client", "::riak_client")];
    assert_eq!(run(protoc, &files.schemas(), &with_client), run(command, &files.schemas(), &with_client));
    let older = Files::new(&[("a.proto", own), ("riak.proto", RIAK)]);
    assert_eq!(run(protoc, &older.schemas().only(&["a.proto"]), OVERLAY).1.len(), 1);
}

#[test]
fn a_table_without_the_overlay_causes_a_warning_if_methods_are_missing() {
    // The response to this request is `RpbSetBucketResp`, which its name does not tell.
    let unpaired = format!("{RIAK} message RpbSetBucketTypeReq {{ required bytes type = 1; }}");
    let files = Files::new(&[("riak.proto", unpaired.as_str()), ("riak_kv.proto", RIAK_KV)]);
    let warnings = |program, rows: &str, more: Settings<'_>| {
        let table = files.dir().join("codes.csv");
        std::fs::write(&table, rows).unwrap();
        let (_, mut found) = run(program, &files.schemas(), &[&[("codes", table.to_str().unwrap())], more].concat());
        found.retain(|warning| !warning.contains("older release"));
        found
    };
    let whole_table = std::fs::read_to_string(codes_path()).unwrap();
    for program in [command, protoc] {
        let found = warnings(program, &whole_table, &[]);
        let [warning] = &found[..] else { panic!("{found:?}") };
        assert!(warning.contains("RpbSetBucketTypeReq") && !warning.contains("RpbGetReq"), "{warning}");
        assert!(warning.contains("add the setting overlay=riak_services.proto"), "{warning}");

        assert_eq!(warnings(program, &whole_table, OVERLAY), [""; 0]);
        assert_eq!(warnings(program, &whole_table, &[("client", "false"), ("server", "false")]), [""; 0]);
        assert_eq!(warnings(program, "9,RpbGetReq,riak_kv\n10,RpbGetResp,riak_kv", &[]), [""; 0]);
    }
}

#[test]
fn the_overlay_is_not_advised_if_a_declared_service_uses_one_of_riaks_requests() {
    let unpaired = format!("{RIAK} message RpbSetBucketTypeReq {{ required bytes type = 1; }}");
    let with_method = |method: &str| {
        let own = format!(
            "syntax = \"proto2\"; import \"riak_kv.proto\"; import \"riak_options.proto\";
            message OwnReq {{ option (riak.code) = 240; optional RpbGetReq get = 1; }}
            message OwnResp {{ option (riak.code) = 241; }}
            service Own {{ {method} }}"
        );
        Files::new(&[("riak.proto", unpaired.as_str()), ("riak_kv.proto", RIAK_KV), ("own.proto", &own)])
    };
    let table = codes_path();
    for program in [command, protoc] {
        let warnings = |files: &Files, more: Settings<'_>| {
            let settings = [&[("codes", table.to_str().unwrap())], more].concat();
            let (code, mut warnings) = run(program, &files.schemas(), &settings);
            assert!(code["own.rs"].contains("pub struct Own<C>"), "{warnings:?}");
            warnings.retain(|warning| !warning.contains("older release"));
            warnings
        };
        assert_eq!(warnings(&with_method("rpc Get(RpbGetReq) returns (RpbGetResp);"), &[]), [""; 0]);

        // The overlay keeps a service with other requests.
        let files = with_method("rpc Send(OwnReq) returns (OwnResp);");
        let found = warnings(&files, &[]);
        assert_matches!(&found[..], [it] if it.contains("add the setting overlay="));
        assert_eq!(warnings(&files, OVERLAY), [""; 0]);
    }
}

/// Tests a sentence of "Services and message codes" in `docs/generated-code.md`.
#[test]
fn the_codes_of_imported_files_stay_in_riak_client() {
    let table = codes_path();
    let settings = [("riak_client", "::riak_client"), ("codes", table.to_str().unwrap())];
    let files = Files::new(&[("a.proto", "syntax = \"proto2\"; import \"riak.proto\"; message A {}")]);
    let (code, warnings) = run(command, &files.schemas(), &settings);
    assert!(code["message_code.rs"].contains("RpbGetReq = 9") && !code["message_code.rs"].contains("RpbPingReq"));
    assert_eq!(warnings, [""; 0]);
}

#[test]
fn the_newest_release_causes_no_warning() {
    let names =
        ["riak", "riak_kv", "riak_dt", "riak_search", "riak_ts", "riak_yokozuna"].map(|it| format!("{it}.proto"));
    let text = |name: &String| std::fs::read_to_string(riak_schemas().dir.join(name)).unwrap();
    let files = Files::new(&names.each_ref().map(|name| (name, text(name))));
    assert_eq!(run(protoc, &files.schemas(), OVERLAY).1, [""; 0]);
}

#[test]
fn riaks_files_without_codes_cause_a_warning_that_names_the_setting() {
    let files = old_release();
    for program in [command, protoc] {
        for schemas in [files.schemas(), files.schemas().only(&["riak_kv.proto"])] {
            let (code, warnings) = run(program, &schemas, &[]);
            let [warning] = &warnings[..] else { panic!("{warnings:?}") };
            assert!(warning.contains("add the setting overlay=riak_services.proto"), "{warning}");
            assert_eq!(run(program, &schemas, &[("code_tables", "false")]), (code, vec![]));
        }
    }
    let nested = Files::new(&[("src/riak.proto", RIAK)]);
    assert!(run(command, &nested.schemas(), &[]).1[0].contains("make their directory an include directory"));
}

#[test]
fn other_files_without_codes_cause_no_warning() {
    for file in [("riak.proto", "message Mine {}"), ("a.proto", "import \"riak.proto\"; message A {}")] {
        assert_eq!(run(command, &Files::new(&[file]).schemas(), &[]).1, [""; 0]);
    }
}

/// Returns files with the declarations of `OpenRiak` 3.4.1 in `riak_pb/src`, and a user's schema that imports them.
fn openriak_3_4() -> (Files, Schemas) {
    let read = |name| std::fs::read_to_string(fixtures("openriak_3_4").join(name)).unwrap();
    let own = "syntax = \"proto2\"; import \"riak.proto\"; message Plan { optional RpbBucketProps props = 1; }";
    let files = Files::new(&[
        ("riak_pb/src/riak.proto", read("riak.proto")),
        ("riak_pb/src/riak_kv.proto", read("riak_kv.proto")),
        ("riak_pb/src/own.proto", own.to_owned()),
    ]);
    let schemas = Schemas::in_dir(files.dir().join("riak_pb/src"));
    (files, schemas)
}

#[test]
fn the_files_of_openriak_3_4_are_accepted_although_they_declare_backend_twice() {
    let table = codes_path();
    let codes = ("codes", table.to_str().unwrap());
    for inputs in [&["riak.proto", "riak_kv.proto"][..], &["own.proto"]] {
        for settings in [&[], OVERLAY, &[codes], &[codes, OVERLAY[0], ("json", "true")]] {
            let (_files, schemas) = openriak_3_4();
            let code = &run(command, &schemas.only(inputs), settings).0["riak.rs"];
            assert!(code.contains("pub backend: Option<Blob>") && code.contains("Backend = 0"), "{settings:?}");
        }
    }
}

#[test]
fn any_other_value_with_the_name_of_a_field_is_an_error() {
    for text in [
        "message Props { optional bytes backend = 1; enum SyncOnWrite { backend = 0; } }",
        "package a; message RpbBucketProps { optional bytes backend = 1; enum SyncOnWrite { backend = 0; } }",
        "message RpbBucketProps { optional bytes backend = 1; enum Other { backend = 0; } }",
        "message RpbBucketProps { optional bytes one = 1; enum SyncOnWrite { one = 0; } }",
        "message RpbBucketProps { message backend {} enum SyncOnWrite { backend = 0; } }",
        "message RpbBucketProps { optional bytes backend = 1; enum SyncOnWrite { backend = 0; backend = 1; } }",
    ] {
        let errors = Files::new(&[("a.proto", format!("syntax = \"proto2\"; {text}"))]).errors();
        assert!(errors.iter().any(|error| error.contains("is already a")), "{text}: {errors:?}");
    }
}

#[cfg(unix)]
#[test]
fn protoc_accepts_the_files_of_openriak_3_4_after_the_line_in_the_manual() {
    let (files, schemas) = openriak_3_4();
    let refusal = protoc(&schemas, OVERLAY, files.dir());
    assert!(String::from_utf8_lossy(&refusal.stderr).contains("\"backend\" is already defined"), "{refusal:?}");

    let line = include_str!("../../docs/generating.md").lines().find(|line| line.starts_with("sed ")).unwrap();
    assert!(Command::new("sh").args(["-c", line]).current_dir(files.dir()).status().unwrap().success());
    let (code, _) = run(protoc, &schemas, OVERLAY);
    assert!(code["riak.rs"].contains("pub backend: Option<Blob>") && code["riak.rs"].contains("Backend = 0"));
    assert!(code["riak_services.rs"].contains("pub fn set_props<"));
}
