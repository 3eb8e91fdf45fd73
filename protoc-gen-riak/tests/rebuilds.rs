//! Tests with real builds when cargo runs a build script again.

use std::assert_matches;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, SystemTime};

use tempfile::{NamedTempFile, TempPath};

use crate::source::Files;

/// A schema without imports, so that cargo watches no directory because of an import.
const SCHEMA: &str = "syntax = \"proto3\"; message A {}";

/// A package without dependencies, in the directory `package`, with its `target` inside.
struct Package {
    files: Files,
    /// A file that each run of the build script writes to. It is outside of `files`, so that neither cargo nor the
    /// generator sees it.
    run_marker: TempPath,
}

impl Package {
    /// Creates a package whose build script generates code for `schema`, which is relative to the package.
    fn new(include: &str, schema: &str) -> Self {
        let package = Self::with_script(&format!(r#"generate(&["-o", out, "-I", {include:?}, {schema:?}]);"#));
        package.write(schema, SCHEMA);
        package
    }

    /// Creates a package whose build script has these statements. They can use the variable `out` for `OUT_DIR`, and
    /// the function `generate`, which takes the arguments of the command.
    fn with_script(statements: &str) -> Self {
        let run_marker = NamedTempFile::new().unwrap().into_temp_path();
        // The command prints the same as `Config::compile`, and need not be compiled again.
        let build_script = format!(
            r#"use std::fs;
            fn generate(args: &[&str]) {{
                assert!(std::process::Command::new({:?}).arg("generate").args(args).status().unwrap().success());
            }}
            fn main() {{
                fs::write({:?}, "ran").unwrap();
                let out = &std::env::var("OUT_DIR").unwrap();
                {statements}
            }}"#,
            env!("CARGO_BIN_EXE_protoc-gen-riak"),
            run_marker.to_str().unwrap(),
        );
        let files = Files::new(&[
            ("package/Cargo.toml", "[package]\nname = \"package\"\nedition = \"2024\"\n[workspace]\n"),
            ("package/.cargo/config.toml", "build.target-dir = \"target\""),
            ("package/build.rs", &build_script),
            ("package/src/lib.rs", ""),
        ]);
        Self { files, run_marker }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.files.dir().join("package").join(name)
    }

    fn write(&self, name: &str, text: &str) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), text).unwrap();
    }

    /// Builds the package, and reports whether cargo ran the build script.
    fn build_runs_generator(&self) -> bool {
        fs::write(&self.run_marker, "").unwrap();
        let mut cargo = Command::new(env!("CARGO"));
        cargo.args(["check", "--offline", "--verbose", "--color=never"]);
        // The package's own configuration decides where its target directory is.
        cargo.env_remove("CARGO_TARGET_DIR").env_remove("CARGO_BUILD_TARGET_DIR");
        let output = cargo.current_dir(self.path(".")).output().unwrap();
        let log = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{log}");
        fs::read_to_string(&self.run_marker).unwrap() == "ran"
    }

    /// Writes a file. Its time is in the future, so that cargo notices the change on any file system.
    fn edit(&self, name: &str, text: &str) {
        self.write(name, text);
        let file = fs::File::options().write(true).open(self.path(name)).unwrap();
        file.set_modified(SystemTime::now() + Duration::from_secs(60)).unwrap();
    }

    #[track_caller]
    fn assert_generator_runs_once(&self) {
        assert!(self.build_runs_generator());
        assert!(!self.build_runs_generator(), "nothing has changed");
    }

    #[track_caller]
    fn assert_only_schema_runs_generator(&self, schema: &str) {
        self.assert_generator_runs_once();
        self.edit("src/lib.rs", "// edited");
        assert!(!self.build_runs_generator(), "only Rust code has changed");
        self.edit(schema, &format!("{SCHEMA} message B {{}}"));
        assert!(self.build_runs_generator());
    }
}

#[test]
fn an_include_directory_may_contain_the_package_or_its_code() {
    for (include, schema) in [("..", "../a.proto"), ("src", "src/a.proto")] {
        Package::new(include, schema).assert_only_schema_runs_generator(schema);
    }
}

#[cfg(unix)]
#[test]
fn a_symbolic_link_may_lead_to_the_package_or_its_code() {
    // The link is the include directory, or inside of it.
    for (include, schema, link, target) in [
        ("link", "../a.proto", "link", ".."),
        ("link", "src/a.proto", "link", "src"),
        ("proto", "proto/a.proto", "proto/link", "../src"),
    ] {
        let package = Package::new(include, schema);
        std::os::unix::fs::symlink(target, package.path(link)).unwrap();
        package.assert_only_schema_runs_generator(schema);
    }
}

#[test]
fn a_new_schema_that_hides_an_import_runs_the_generator() {
    let package = Package::new("proto", "proto/a.proto");
    package.write("proto/a.proto", "import \"riak.proto\";");
    package.assert_generator_runs_once();
    package.edit("proto/riak.proto", "syntax = \"proto2\";");
    assert!(package.build_runs_generator());
}

#[test]
fn a_new_schema_in_a_listed_directory_runs_the_generator() {
    for include in ["proto", "."] {
        let package = Package::with_script(&format!(
            r#"let files = fs::read_dir("proto/shop").unwrap().map(|file| file.unwrap().path().display().to_string());
            let files: Vec<String> = files.collect();
            let mut args = vec!["-o", out, "-I", {include:?}];
            args.extend(files.iter().map(String::as_str));
            generate(&args);"#
        ));
        package.write("proto/shop/a.proto", SCHEMA);
        package.assert_generator_runs_once();
        package.edit("proto/shop/b.proto", "message B {}");
        assert!(package.build_runs_generator(), "{include}");
    }
}

#[test]
fn a_schema_that_the_script_writes_does_not_run_the_generator() {
    let package = Package::with_script(
        r#"println!("cargo:rerun-if-changed=proto/a.proto");
        let dir = &format!("{out}/patched");
        fs::create_dir_all(dir).unwrap();
        fs::write(format!("{dir}/a.proto"), fs::read_to_string("proto/a.proto").unwrap() + "message C {}").unwrap();
        generate(&["-o", out, "-I", dir, "a.proto"]);"#,
    );
    package.write("proto/a.proto", SCHEMA);
    package.assert_only_schema_runs_generator("proto/a.proto");
}

#[test]
fn a_table_of_codes_may_be_beside_a_new_schema() {
    let package =
        Package::with_script(r#"generate(&["-o", out, "-I", "proto", "--codes", "proto/a.csv", "a.proto"]);"#);
    package.write("proto/a.proto", SCHEMA);
    package.write("proto/a.csv", "1,A");
    package.assert_generator_runs_once();
    package.edit("proto/b.proto", "message B {}");
    assert!(package.build_runs_generator());
}

#[test]
fn files_that_people_keep_may_be_beside_a_new_schema() {
    let package = Package::new("proto", "proto/a.proto");
    let notes = ["README", "README.txt", "shop/Changes.MD", "buf.yaml", "buf.gen.go.yaml", "buf.lock"];
    let licences = ["LICENSE", "LICENSE-APACHE", "LICENSE.MIT", "licence.txt", "COPYING", "NOTICE"];
    let hidden = [".gitignore", ".git/HEAD", ".git/refs/heads/main", "shop/.vscode/settings.json"];
    for name in [&notes[..], &licences, &hidden, &[".a.proto.swp", "a.proto~", "#a.proto#"]].concat() {
        package.write(&format!("proto/{name}"), "");
    }
    package.assert_generator_runs_once();
    package.edit("proto/b.proto", "message B {}");
    assert!(package.build_runs_generator());
}

#[test]
fn a_hidden_directory_may_contain_the_target_directory() {
    let package = Package::new("proto", "proto/a.proto");
    package.write(".cargo/config.toml", "build.target-dir = \"proto/.cache/target\"");
    package.assert_only_schema_runs_generator("proto/a.proto");
}

#[test]
fn the_script_may_write_other_files_beside_the_schemas() {
    let generate = r#"generate(&["-o", out, "-I", "proto", "a.proto"]);"#;
    let write = r#"fs::write("proto/license.bin", "").unwrap();"#;
    let package = Package::with_script(&format!("{write} {generate}"));
    package.write("proto/a.proto", SCHEMA);
    package.assert_only_schema_runs_generator("proto/a.proto");

    // In this order, only the second run of the generator can see the file.
    let package = Package::with_script(&format!("{generate} {write}"));
    package.write("proto/a.proto", SCHEMA);
    let runs: Vec<bool> = (0..3).map(|_| package.build_runs_generator()).collect();
    assert_matches!(runs[..], [true, _, false]);
}

#[test]
fn the_script_may_do_anything_with_the_output() {
    let generate = |dir: &str| format!(r#"generate(&["-o", {dir:?}, "-I", "proto", "a.proto"]);"#);
    let in_src = generate("src/generated");
    let reformat = r#"let text = fs::read_to_string("src/generated/a.rs").unwrap();
        fs::write("src/generated/a.rs", text.replace("    ", "\t")).unwrap();"#;
    let copy = r#"fs::copy("../tmp/a.rs", format!("{out}/a.rs")).unwrap(); fs::remove_dir_all("../tmp").unwrap();"#;
    for script in [
        format!(r#"{in_src} fs::rename("src/generated/mod.rs", "src/generated.rs").unwrap();"#),
        format!(r#"{in_src} fs::remove_file("src/generated/mod.rs").unwrap();"#),
        format!(r#"let _ = fs::remove_dir_all("src/generated"); {in_src} {reformat}"#),
        generate("../tmp") + copy,
        generate("proto/generated"),
        generate("proto/.generated"),
    ] {
        let package = Package::with_script(&script);
        package.write("proto/a.proto", SCHEMA);
        package.assert_generator_runs_once();
    }
}

/// Another crate that includes the output is compiled again only if the output is newer than its last build.
#[test]
fn output_has_the_time_at_which_it_was_written() {
    let package = Package::with_script(r#"generate(&["-o", "src/generated", "-I", "proto", "a.proto"]);"#);
    package.write("proto/a.proto", SCHEMA);
    let modified = |name| package.path(name).metadata().unwrap().modified().unwrap();
    let schema = fs::File::options().write(true).open(package.path("proto/a.proto")).unwrap();
    schema.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000_000)).unwrap();
    assert!(package.build_runs_generator());
    assert!(modified("src/generated/a.rs") >= modified("Cargo.lock"));
}

#[test]
fn a_built_in_schema_is_generated_once() {
    let package = Package::with_script(r#"generate(&["-o", out, "riak.proto"]);"#);
    package.assert_generator_runs_once();
    package.edit("src/lib.rs", "// edited");
    assert!(!package.build_runs_generator());
}
