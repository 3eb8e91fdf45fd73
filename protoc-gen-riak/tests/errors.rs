//! Tests error reports: one run reports all errors with their positions, and writes no files.

use std::assert_matches;
use std::path::{MAIN_SEPARATOR, Path, PathBuf};
use std::process::{Command, Output};
use std::time::SystemTime;
use std::{env, fs};

use crate::generating::{by_library, command, root};
use crate::schema_errors::case;
use crate::source::Files;
use protoc_gen_riak::{Config, Error};

/// Returns the text and the modification time of `a.rs` in an output directory, and the number of files.
fn output_state(dir: &Path) -> (String, SystemTime, usize) {
    let path = dir.join("a.rs");
    let modified = fs::metadata(&path).unwrap().modified().unwrap();
    (fs::read_to_string(&path).unwrap(), modified, fs::read_dir(dir).unwrap().count())
}

#[test]
fn one_run_reports_all_errors_of_all_files() {
    let files = case("three_files");
    let schemas = files.schemas();
    let out = tempfile::tempdir().unwrap();
    fs::write(out.path().join("a.rs"), "as it was\n").unwrap();
    let before = output_state(out.path());

    let error = Config::new().out_dir(out.path()).compile(&schemas.files, &[&schemas.dir]).unwrap_err();
    assert_matches!(&error, Error::Schema(errors) if errors.len() > 6);
    let output = command(&schemas, &[], out.path());
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(output.stdout, b"");
    assert_eq!(String::from_utf8(output.stderr).unwrap(), format!("{error}\n"));
    assert_eq!(output_state(out.path()), before);

    // The command `codes` only reports the errors in the files that it reads.
    let codes = run(&["codes", "-I", schemas.dir.to_str().unwrap(), schemas.files[0].to_str().unwrap()]);
    assert_eq!(codes.status.code(), Some(1));
    let error = error.to_string();
    let without_c = error.lines().filter(|line| !line.contains("c.proto"));
    assert!(String::from_utf8(codes.stderr).unwrap().lines().eq(without_c));
}

#[test]
fn a_second_run_does_not_rewrite_files() {
    let files = Files::new(&[("a.proto", "syntax = \"proto3\";\nmessage A {}\n")]);
    let out = files.dir().join("out");
    let run = || {
        let output = command(&files.schemas(), &[], &out);
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        output_state(&out)
    };
    assert_eq!(run(), run());
}

fn run(args: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_protoc-gen-riak")).args(args).output().unwrap()
}

#[test]
fn exit_code_distinguishes_usage_errors_from_schema_errors() {
    let riak = root().join("../proto/riak.proto");
    let (riak, include) = (riak.to_str().unwrap(), root().join("../proto"));
    let include = include.to_str().unwrap();
    for (args, expected) in [
        (&["generat"][..], "there is no command generat: there are generate, codes, include-dir, completions"),
        (&["generate", "-I", include, riak], "say where to write to: -o OUT"),
        (&["generate", "-o", "x"], "no .proto files were named"),
        (&["generate", "-o"], "-o has no value"),
        (&["generate", "-o", "x", "--borowed=true", riak], "did you mean borrowed?"),
        (&["generate", "-o", "x", "--client=maybe", riak], "write true or false, and not maybe"),
        (&["generate", "-o", "x", "-I", include, "--owned=false", riak], "set client, server and code_tables to false"),
        (
            &["generate", "-o", "x", "-I", include, "--owned=false", "--borrowed=false", riak],
            "no message is generated without owned and borrowed forms",
        ),
        (&["codes", "--format=xml", "-I", include, riak], "xml"),
    ] {
        let output = run(args);
        let text = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(2), "{args:?}: {text}");
        assert!(text.contains(expected) && text.contains("--help"), "{args:?}: {text}");
        assert_eq!(output.stdout, b"");
    }
    // A missing file is not a usage error.
    let output = run(&["generate", "-o", "x", "-I", include, "no_such.proto"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8(output.stderr).unwrap().contains("no_such.proto"));
}

#[test]
fn errors_are_printed_as_text_and_as_json() {
    let files = Files::new(&[("shop.proto", "syntax = \"proto3\";\nmessage A {\n  Itm item = 1;\n}\n")]);
    let (path, out) = (files.dir().join("shop.proto"), files.dir().join("out"));
    let (include, file) = (files.dir().to_str().unwrap(), path.to_str().unwrap());
    let printed = |format: &[&str]| {
        let args = [&["generate", "-I", include, "-o", out.to_str().unwrap(), file], format].concat();
        let output = run(&args);
        assert_eq!(output.status.code(), Some(1));
        String::from_utf8(output.stderr).unwrap()
    };
    let short = printed(&[]);
    assert_eq!(printed(&["--error-format", "short"]), short);
    assert!(short.starts_with(&format!("{file}:3:3: ")) && short.lines().count() == 1, "{short}");
    let text = printed(&["--error-format", "text"]);
    assert_eq!(text, format!("{short}  |\n3 |   Itm item = 1;\n  |   ^^^\n"));
    // A build script prints the error of `main` with `Debug`.
    let error = by_library(&files.schemas(), &Config::new()).unwrap_err();
    assert_eq!(format!("{error:?}\n"), format!("\n{text}"));
    let json = printed(&["--error-format=json"]);
    let escaped = file.replace('\\', r"\\");
    let position =
        format!("{{\"level\": \"error\", \"file\": \"{escaped}\", \"line\": 3, \"column\": 3, \"message\": ");
    assert!(json.starts_with(&position) && json.ends_with("}\n") && json.lines().count() == 1, "{json}");
    let usage = run(&["generate", "--error-format", "json", file]);
    let text = String::from_utf8(usage.stderr).unwrap();
    assert_eq!(text, "{\"level\": \"error\", \"message\": \"say where to write to: -o OUT\"}\n");
}

#[cfg(target_os = "linux")]
#[test]
fn usage_is_printed_in_a_terminal() {
    // Opening this file creates a terminal.
    let terminal = fs::File::open("/dev/ptmx").unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_protoc-gen-riak")).stdin(terminal).output().unwrap();
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(text.contains("this is a plugin that protoc starts") && text.contains("--help"), "{text}");
    assert_eq!(output.status.code(), Some(2));
}

#[test]
fn usage_is_printed_without_a_request() {
    // Standard input is empty: neither a terminal nor a request from protoc.
    let output = run(&[]);
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success(), "{text}");
    assert!(text.contains("protoc") && text.lines().count() <= 3, "{text}");
    let help = run(&["--help"]);
    assert!(help.status.success());
    let text = String::from_utf8(help.stdout).unwrap();
    for setting in ["codes", "overlay", "extern_path", "riak_client", "bytes", "code_tables", "--riak_opt"] {
        assert!(text.contains(setting), "{setting} is not in the help");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn paths_on_the_command_line_need_not_be_utf_8() {
    use std::ffi::OsString;
    use std::os::unix::ffi::OsStringExt as _;

    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join(OsString::from_vec(b"caf\xe9".to_vec()));
    fs::create_dir(&dir).unwrap();
    fs::write(dir.join("a.proto"), "syntax = \"proto3\";\nmessage A {}\n").unwrap();
    fs::write(dir.join("codes.csv"), "7,A\n").unwrap();
    let run = |include: &[OsString]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_protoc-gen-riak"));
        command.arg("generate").args(include).arg("--codes").arg(dir.join("codes.csv"));
        command.arg("-o").arg(dir.join("out")).arg(dir.join("a.proto")).output().unwrap()
    };
    let output = run(&["-I".into(), dir.clone().into()]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(fs::read_to_string(dir.join("out/message_code.rs")).unwrap().contains('7'));
    // A value that is attached to a flag is not treated as a file.
    let output = run(&[OsString::from_vec(b"-Icaf\xe9".to_vec())]);
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(text.contains("-Icaf\u{fffd} is not UTF-8: write the value as an argument of its own"), "{text}");
}

#[test]
fn build_script_that_ignores_an_error_runs_again() {
    let files = Files::new(&[
        ("a.proto", "syntax = \"proto3\";\nimport \"b.proto\";\n"),
        ("b.proto", "syntax = \"proto3\";\nmessage\n"),
    ]);
    let mut command = Command::new(env!("CARGO_BIN_EXE_protoc-gen-riak"));
    let variables = ["OUT_DIR", "CARGO_MANIFEST_DIR", "TARGET"].map(|name| (name, files.dir()));
    command.current_dir(files.dir()).envs(variables).args(["generate", "-o", "out", "a.proto"]);
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    let text = String::from_utf8(output.stdout).unwrap();
    // The error is in an imported file, which the build script does not list.
    let mut watched = text.lines().filter_map(|line| line.strip_prefix("cargo:rerun-if-changed="));
    assert!(watched.any(|path| path.ends_with("b.proto") || !Path::new(path).exists()), "{text}");
}

const DIR_VARIABLE: &str = "DIR_OF_THE_BUILD_SCRIPT";

#[test]
#[ignore = "is the build script of the test below"]
fn the_build_script() {
    let dir = PathBuf::from(env::var_os(DIR_VARIABLE).unwrap());
    for include in ["one", "two"].map(|name| dir.join(name)) {
        Config::new().out_dir(dir.join("out")).compile(&[include.join("a.proto")], &[include]).unwrap();
    }
}

/// Calls are compared only within the process of a build script, so the build script is this program again.
#[test]
fn a_call_that_replaces_the_module_of_an_earlier_call_causes_a_warning() {
    let files = Files::new(&[
        ("one/a.proto", "syntax = \"proto3\";\nmessage A {}\n"),
        ("two/a.proto", "syntax = \"proto3\";\nmessage B {}\n"),
    ]);
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--ignored", "--exact", "--nocapture", "errors::the_build_script"]);
    command.envs(["OUT_DIR", "CARGO_MANIFEST_DIR", "TARGET", DIR_VARIABLE].map(|name| (name, files.dir())));
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = files.without_dir(&String::from_utf8(output.stdout).unwrap());
    let warnings: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("cargo:warning=")).collect();
    assert_matches!(warnings[..], [warning] if warning.contains("a.rs: this replaces the output"), "{text}");
}

/// Returns the paths that cargo watches after a run of a build script.
fn watched_paths(files: &Files, args: &[&str]) -> Vec<String> {
    let package = files.dir().join("package");
    // Unix resolves symbolic links in the current directory, and the temporary directory of macOS is behind a link.
    let package = if cfg!(unix) { package.canonicalize().unwrap() } else { package };
    let mut command = Command::new(env!("CARGO_BIN_EXE_protoc-gen-riak"));
    let out = package.join("target");
    command.current_dir(&package).envs([("CARGO_MANIFEST_DIR", &package), ("OUT_DIR", &out), ("TARGET", &out)]);
    fs::create_dir_all(&out).unwrap();
    let output = command.args(["generate", "-o", "target"]).args(args).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    let paths = text.lines().filter_map(|line| line.strip_prefix("cargo:rerun-if-changed="));
    paths
        .map(|path| path.strip_prefix(package.to_str().unwrap()).unwrap_or(path).replace(MAIN_SEPARATOR, "/"))
        .collect()
}

/// Paths that do not exist must not be watched, because cargo would then run the build script each time.
#[test]
fn cargo_watches_the_files_that_were_read_and_their_directories() {
    let files = Files::new(&[
        ("package/proto/a.proto", "syntax = \"proto3\";\nimport \"far/b.proto\";\nimport \"riak_options.proto\";\n"),
        ("package/proto/near/c.proto", "syntax = \"proto3\";\n"),
        ("package/other/far/b.proto", "syntax = \"proto3\";\n"),
    ]);
    let args = ["-I", "proto", "-I", "other", "-I", "missing", "proto/a.proto"];
    assert_eq!(
        watched_paths(&files, &args),
        ["/proto/a.proto", "/other/far/b.proto", "/other", "/other/far", "/proto"]
    );
    // Directories with Rust code are not watched, but the directories of schemas below them.
    fs::write(files.dir().join("package/proto/mod.rs"), "").unwrap();
    assert_eq!(watched_paths(&files, &["proto/near/c.proto"]), ["/proto/near/c.proto", "/proto/near"]);
}

/// The reader may close the pipe early, as in `protoc-gen-riak generate … 2>&1 | head`.
#[test]
fn closed_standard_error_is_ignored() {
    let run = |text: &str| {
        let files = Files::new(&[("a.proto", text)]);
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let mut command = Command::new(env!("CARGO_BIN_EXE_protoc-gen-riak"));
        command.current_dir(files.dir()).args(["generate", "-o", "out", "a.proto"]).stderr(writer);
        (command.output().unwrap().status.code(), files.dir().join("out/mod.rs").exists())
    };
    // The first schema causes a warning, and the second an error.
    assert_eq!(run("syntax = \"proto3\"; message A {} service S { rpc M(A) returns (A); }"), (Some(0), true));
    assert_eq!(run("syntax = \"proto3\"; message A"), (Some(1), false));
}
