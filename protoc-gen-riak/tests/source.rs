//! Helpers for tests of the `.proto` reader.

use std::ffi::OsStr;
use std::path::{MAIN_SEPARATOR, MAIN_SEPARATOR_STR, Path, PathBuf};
use std::process::{Command, Output};

use protoc_gen_riak::descriptor::FileDescriptorSet;
use protoc_gen_riak::source::{Loaded, Sources, load};
use protoc_gen_riak::{Config, Diagnostic, Diagnostics, Error};
use riak_wire::Decode as _;

use crate::generating::Schemas;

/// Returns the path of a directory of fixtures.
pub(crate) fn fixtures(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(name)
}

/// Returns `protoc`'s descriptors of files and their imports.
pub(crate) fn protoc_descriptors(include: &[&Path], args: &[&str], files: &[impl AsRef<OsStr>]) -> FileDescriptorSet {
    let out = tempfile::tempdir().unwrap();
    let set = out.path().join("set");
    let into = format!("--descriptor_set_out={}", set.display());
    let args = [&["--include_imports", "--include_source_info", &into], args].concat();
    let output = protoc(include, &args, files);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    FileDescriptorSet::decode(&std::fs::read(set).unwrap()).unwrap()
}

/// An output file that discards its content. Without the prefix, `protoc` would create a real file called `NUL`.
pub(crate) const NULL_DEVICE: &str = if cfg!(windows) { r"\\?\NUL" } else { "/dev/null" };

/// Runs `protoc`.
pub(crate) fn protoc(include: &[&Path], args: &[&str], files: &[impl AsRef<OsStr>]) -> Output {
    let mut command = Command::new(protoc_bin_vendored::protoc_bin_path().unwrap());
    for dir in include {
        command.arg("-I").arg(dir);
    }
    command.args(args).args(files).output().unwrap()
}

/// Splits a schema into its text and the expected errors, which are in comments at the end of lines:
/// `//! column: text`.
pub(crate) fn split_expected_errors(name: &str, text: &str) -> (String, Vec<String>) {
    let (mut lines, mut errors) = (Vec::new(), Vec::new());
    for (line, number) in text.lines().zip(1..) {
        let mut parts = line.split(" //! ");
        lines.extend(parts.next());
        errors.extend(parts.map(|error| format!("{name}:{number}:{error}")));
    }
    (lines.join("\n"), errors)
}

/// Files in a temporary directory, which is removed on drop.
pub(crate) struct Files {
    dir: tempfile::TempDir,
    names: Vec<String>,
}

impl Files {
    pub(crate) fn new(files: &[(impl AsRef<str>, impl AsRef<[u8]>)]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = dir.path().join(name.as_ref());
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        let names = files.iter().map(|(name, _)| name.as_ref().to_owned()).collect();
        Self { dir, names }
    }

    pub(crate) fn dir(&self) -> &Path {
        self.dir.path()
    }

    pub(crate) fn paths(&self) -> Vec<PathBuf> {
        self.names.iter().map(|name| self.dir().join(name)).collect()
    }

    /// Reads all files.
    pub(crate) fn load(&self) -> Result<Loaded, Diagnostics> {
        load(&Sources { include: vec![self.dir().to_owned()], files: self.paths(), ..Sources::default() })
    }

    pub(crate) fn schemas(&self) -> Schemas {
        Schemas { dir: self.dir().to_owned(), files: self.paths() }
    }

    /// Returns a text without the directory in the names of files.
    pub(crate) fn without_dir(&self, text: &str) -> String {
        let dir = self.dir().display().to_string();
        let text = text.replace(&format!("{dir}{MAIN_SEPARATOR}"), "").replace(&dir, "DIR");
        // On Windows, paths have backslashes.
        self.names
            .iter()
            .filter(|name| name.contains('/'))
            .fold(text, |text, name| text.replace(&name.replace('/', MAIN_SEPARATOR_STR), name))
    }

    pub(crate) fn shown(&self, diagnostic: &Diagnostic) -> String {
        self.without_dir(&diagnostic.to_string())
    }

    /// Returns the errors that the generator reports for all files.
    pub(crate) fn errors(&self) -> Vec<String> {
        match Config::new().generate(&self.paths(), &[self.dir()]) {
            Ok(_) => Vec::new(),
            Err(Error::Schema(errors)) => errors.iter().map(|error| self.shown(error)).collect(),
            Err(error) => panic!("{error}"),
        }
    }
}

/// Returns the number of rounds of a random test. `FUZZ=100` multiplies it by 100. `.ci/run` sets a factor.
pub(crate) fn rounds(usual: u64) -> u64 {
    usual * std::env::var("FUZZ").map_or(1, |factor| factor.parse().unwrap())
}
