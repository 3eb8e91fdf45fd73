//! Tests that a run takes Riak's messages from the user's files or from the built-in ones, and never from both.

use std::fs;
use std::path::Path;
use std::process::Command;

use protoc_gen_riak::Config;

use crate::generating::{Schemas, assert_same, by_library, command, protoc, riak_schemas, run};
use crate::source::Files;

const SERVICES: &str = "riak_services.proto";

/// The files that a release of Riak has.
const RELEASE: [&str; 6] =
    ["riak.proto", "riak_dt.proto", "riak_kv.proto", "riak_search.proto", "riak_ts.proto", "riak_yokozuna.proto"];

fn built_in_text(name: &str) -> String {
    fs::read_to_string(riak_schemas().dir.join(name)).unwrap()
}

/// Returns copies of these built-in files in the directory `dir`, each with one more message.
fn copies(dir: &str, names: &[&str]) -> Files {
    let copy = |(index, name)| (format!("{dir}{name}"), format!("{}message Added{index} {{}}", built_in_text(name)));
    Files::new(&names.iter().copied().enumerate().map(copy).collect::<Vec<_>>())
}

/// The library with the built-in parser and, if this build has it, with the setting `protoc`.
fn configs() -> Vec<Config> {
    let with_protoc = Config::new().protoc(protoc_bin_vendored::protoc_bin_path().unwrap());
    [Config::new()].into_iter().chain(cfg!(feature = "protoc").then_some(with_protoc)).collect()
}

/// Runs the command in `dir`. Returns its errors, or `None` if it succeeds.
fn errors_of_command(dir: &Path, arguments: &[&str]) -> Option<String> {
    let out = tempfile::tempdir().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_protoc-gen-riak"));
    let output = command.args(["generate", "-o"]).arg(out.path()).args(arguments).current_dir(dir).output().unwrap();
    (!output.status.success()).then(|| String::from_utf8(output.stderr).unwrap().replace('\\', "/"))
}

#[test]
fn files_below_an_include_directory_cause_an_error_that_names_their_directory() {
    let files = copies("proto/riak_pb/src/", &RELEASE);
    for arguments in [&["-I", "proto", SERVICES][..], &["-I", ".", SERVICES], &["riak_kv.proto"]] {
        let errors = errors_of_command(files.dir(), arguments).unwrap();
        assert!(errors.contains("pass `proto/riak_pb/src` as an include directory"), "{errors}");
    }
    for config in configs() {
        let errors = config.generate(&[SERVICES], &[files.dir()]).unwrap_err().to_string();
        assert!(errors.contains("src` as an include directory"), "{errors}");
    }
    assert_eq!(errors_of_command(files.dir(), &["-I", ".", "-I", "proto/riak_pb/src", SERVICES]), None);

    fs::write(files.dir().join("own.proto"), "import \"riak.proto\"; message A { optional RpbPair a = 1; }").unwrap();
    assert!(errors_of_command(files.dir(), &["own.proto"]).is_some());
    assert_eq!(errors_of_command(files.dir(), &["--riak-client", "::riak_client", "own.proto"]), None);
    fs::write(files.dir().join("own.proto"), "import \"riak_options.proto\"; message A {}").unwrap();
    assert_eq!(errors_of_command(files.dir(), &["own.proto"]), None);
}

#[test]
fn other_files_below_an_include_directory_are_ignored() {
    let changed = built_in_text("riak.proto") + "message Added {}";
    let mut texts: Vec<(String, String)> =
        ["a/b/c/d", ".git/a", "a/.cache", "target/debug", "node_modules/a", "build/a"]
            .map(|dir| (format!("{dir}/riak.proto"), changed.clone()))
            .into();
    texts.extend([
        ("build/CACHEDIR.TAG".to_owned(), String::new()),
        ("same/riak.proto".to_owned(), built_in_text("riak.proto").replace('\n', "\r\n")),
        ("options/riak_options.proto".to_owned(), built_in_text("riak_options.proto") + "// Changed."),
        ("unrelated/riak.proto".to_owned(), "message Mine {}".to_owned()),
    ]);
    assert_eq!(errors_of_command(Files::new(&texts).dir(), &["riak.proto"]), None);
}

#[test]
fn a_missing_include_directory_is_an_error_if_built_in_messages_would_be_used() {
    let files = copies("proto/", &RELEASE);
    let errors = errors_of_command(files.dir(), &["-I", "prto", SERVICES]).unwrap();
    assert!(errors.contains("prto: there is no such include directory, so Riak's built-in"), "{errors}");
    for config in configs() {
        let errors = config.generate(&[SERVICES], &[files.dir().join("prto")]).unwrap_err().to_string();
        assert!(errors.contains("there is no such include directory, so"), "{errors}");
    }
    assert_eq!(errors_of_command(files.dir(), &["-I", "prto", "-I", "proto", SERVICES]), None);
    assert_eq!(errors_of_command(files.dir(), &["-I", "prto", "google/protobuf/any.proto"]), None);
}

#[test]
fn no_built_in_messages_are_added_to_the_users_files() {
    let names: Vec<&str> = RELEASE.into_iter().filter(|name| *name != "riak_dt.proto").collect();
    let files = copies("", &names);
    let services = Schemas { dir: files.dir().to_owned(), files: vec![SERVICES.into()] };
    let (code, warnings) = run(command, &services, &[]);
    assert!(!code.contains_key("riak_dt.rs") && !code.contains_key("riak_repl.rs"));
    assert!(!code["riak_services.rs"].contains("RiakDt") && code["riak_services.rs"].contains("pub struct RiakKv<"));
    assert!(warnings.len() == 1 && warnings[0].ends_with(": RiakDt"), "{warnings:?}");
    assert_eq!(run(protoc, &files.schemas(), &[("overlay", SERVICES)]), (code.clone(), warnings));
    for config in configs() {
        assert_same(&by_library(&services, &config).unwrap(), &code, "the library differs from the command");
    }

    // The directory that `include-dir` prints is no way around that, wherever it stands.
    let built_in = files.dir().join("cache/protoc-gen-riak").join(env!("CARGO_PKG_VERSION"));
    fs::create_dir_all(&built_in).unwrap();
    for name in RELEASE {
        fs::write(built_in.join(name), built_in_text(name)).unwrap();
    }
    for include in [[files.dir(), &built_in], [&built_in, files.dir()]] {
        for config in configs() {
            let generated = config.generate(&[SERVICES], &include).unwrap();
            assert!(generated.iter().all(|file| file.name != "riak_dt.rs"), "{include:?}");
        }
    }

    // The step of the changelog.
    fs::write(files.dir().join("riak_repl.proto"), built_in_text("riak_repl.proto")).unwrap();
    assert!(run(command, &services, &[]).0["riak_services.rs"].contains("pub struct RiakRepl<"));
}

#[test]
fn a_file_that_the_users_files_lack_has_to_be_copied() {
    let files = copies("", &["riak_kv.proto"]);
    for input in ["riak_kv.proto", SERVICES] {
        let errors = errors_of_command(files.dir(), &[input]).unwrap();
        assert!(errors.contains("`riak.proto` is in no include directory"), "{errors}");
        assert!(errors.contains("`riak_kv.proto`: copy your release's file"), "{errors}");
        assert_eq!(errors.lines().count(), 1, "{errors}");
    }
    assert!(errors_of_command(files.dir(), &["riak_dt.proto"]).unwrap().contains("the file does not exist"));
}

#[test]
fn unchanged_copies_and_the_file_of_options_are_not_the_users_files() {
    let files = Files::new(&[
        ("riak_kv.proto", built_in_text("riak_kv.proto")),
        ("riak_options.proto", built_in_text("riak_options.proto") + "// Changed."),
    ]);
    let (code, warnings) = run(command, &Schemas { dir: files.dir().to_owned(), files: vec![SERVICES.into()] }, &[]);
    assert!(code.contains_key("riak_dt.rs") && warnings.is_empty(), "{warnings:?}");
}

#[test]
fn the_overlay_adds_the_methods_of_the_named_files_as_with_protoc() {
    let named = ["riak.proto", "riak_kv.proto", "riak_dt.proto", "riak_search.proto"];
    let files = copies("", &RELEASE);
    for schemas in [files.schemas().only(&named), riak_schemas().only(&named)] {
        let (code, warnings) = run(protoc, &schemas, &[("overlay", SERVICES)]);
        assert!(code.contains_key("riak_dt.rs") && !code.contains_key("riak_ts.rs"));
        assert_eq!(warnings.len(), usize::from(schemas.dir == files.dir()), "{warnings:?}");
        let (by_command, warnings_of_command) = run(command, &schemas, &[("overlay", SERVICES)]);
        assert_same(&by_command, &code, "the command differs from protoc");
        assert_eq!(warnings_of_command, warnings);
        for config in configs() {
            let by_library = by_library(&schemas, &config.overlay(SERVICES)).unwrap();
            assert_same(&by_library, &code, "the library differs from protoc");
        }
    }
}
