//! Tests with real builds when cargo runs a build script again.

use std::fs;
use std::process::Command;
use std::time::{Duration, SystemTime};

use crate::source::Files;

const SCHEMA: &str = "syntax = \"proto3\"; import \"riak_options.proto\"; import \"riak.proto\"; message A {}";

/// A package without dependencies, in the directory `package`, with its `target` inside.
struct Package(Files);

impl Package {
    /// Creates a package whose build script generates code for `schema`, which is relative to the package.
    fn new(include: &str, schema: &str) -> Self {
        // The command prints the same as `Config::compile`, and need not be compiled again.
        let build_script = format!(
            r#"fn main() {{
                let out = std::env::var("OUT_DIR").unwrap();
                let args = ["generate", "-o", &out, "-I", {include:?}, {schema:?}];
                assert!(std::process::Command::new({:?}).args(args).status().unwrap().success());
            }}"#,
            env!("CARGO_BIN_EXE_protoc-gen-riak"),
        );
        let package = Self(Files::new(&[
            ("package/Cargo.toml", "[package]\nname = \"package\"\nedition = \"2024\"\n[workspace]\n"),
            ("package/build.rs", &build_script),
            ("package/src/lib.rs", ""),
            ("package/proto/README.md", ""),
        ]));
        fs::write(package.0.dir().join("package").join(schema), SCHEMA).unwrap();
        package
    }

    /// Builds the package, and reports whether cargo ran the build script.
    fn build_runs_generator(&self) -> bool {
        let mut cargo = Command::new(env!("CARGO"));
        cargo.args(["check", "--offline", "--verbose", "--color=never", "--target-dir=target"]);
        let output = cargo.current_dir(self.0.dir().join("package")).output().unwrap();
        let log = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{log}");
        log.lines().any(|line| line.contains("Running") && line.contains("build-script-build"))
    }

    /// Writes a file. Its time is in the future, so that cargo notices the change on any file system.
    fn edit(&self, name: &str, text: &str) {
        let path = self.0.dir().join("package").join(name);
        fs::write(&path, text).unwrap();
        let file = fs::File::options().write(true).open(path).unwrap();
        file.set_modified(SystemTime::now() + Duration::from_secs(60)).unwrap();
    }

    #[track_caller]
    fn assert_only_schema_runs_generator(&self, schema: &str) {
        assert!(self.build_runs_generator());
        assert!(!self.build_runs_generator(), "nothing has changed");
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
        std::os::unix::fs::symlink(target, package.0.dir().join("package").join(link)).unwrap();
        package.assert_only_schema_runs_generator(schema);
    }
}

#[test]
fn a_new_schema_that_hides_an_import_runs_the_generator() {
    let package = Package::new("proto", "proto/a.proto");
    assert!(package.build_runs_generator());
    assert!(!package.build_runs_generator());
    package.edit("proto/riak.proto", "syntax = \"proto2\";");
    assert!(package.build_runs_generator());
}
