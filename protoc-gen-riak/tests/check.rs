//! Tests `generate --check`.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::generating::texts;
use crate::source::Files;

/// Runs the command `generate` in `dir`. Returns the exit code and the lines of errors and warnings.
fn generate(dir: &Path, arguments: &[&str]) -> (i32, Vec<String>) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_protoc-gen-riak"));
    let output = command.arg("generate").args(arguments).current_dir(dir).output().unwrap();
    let errors = String::from_utf8(output.stderr).unwrap().replace('\\', "/");
    (output.status.code().unwrap(), errors.lines().map(str::to_owned).collect())
}

#[test]
fn missing_changed_and_left_over_files_are_named_and_nothing_is_written() {
    let schema = |name: &str| format!("syntax = \"proto3\"; message {name} {{}}");
    let files = Files::new(&[("a.proto", schema("A")), ("old/b.proto", schema("B")), ("c.proto", schema("C"))]);
    let (dir, out) = (files.dir(), files.dir().join("out"));
    assert_eq!(generate(dir, &["--check", "-o", "out", "a.proto"]).0, 1);
    assert!(!out.exists());

    assert_eq!(generate(dir, &["-o", "out", "a.proto", "old/b.proto"]).0, 0);
    // Neither of these belongs to the run that is checked.
    assert_eq!(generate(dir, &["-o", "out/second", "c.proto"]).0, 0);
    fs::write(out.join("own.rs"), "fn own() {}").unwrap();
    assert_eq!(generate(dir, &["-o", "out", "a.proto", "old/b.proto", "--check"]), (0, vec![]));

    let before = texts(&out);
    let (code, errors) = generate(dir, &["--check", "-o", "out", "a.proto", "c.proto"]);
    let expected = [
        "out/c.rs: this file is missing or unreadable: run the command without --check",
        "out/mod.rs: this file would change: run the command without --check",
        "out/old/b.rs: this file is no longer generated: delete it",
    ];
    assert_eq!((code, errors), (1, expected.map(str::to_owned).into()));
    assert_eq!(texts(&out), before);

    // The module stays behind, although the new root module does not declare it.
    assert_eq!(generate(dir, &["-o", "out", "a.proto", "c.proto"]).0, 0);
    assert_eq!(generate(dir, &["--check", "-o", "out", "a.proto", "c.proto"]), (1, vec![expected[2].to_owned()]));
}
