//! [`BuildScript`]: tells cargo when to run the generator again.
//!
//! Cargo runs a script again if a watched path is missing, or if the path, or anything below it, has been modified
//! since the last run began. So a path that each run or each build modifies must not be watched.
//!
//! | watched | to notice | except |
//! |--|--|--|
//! | the files that were read | an edit | those in `OUT_DIR`, which the script writes |
//! | their directories, and the include directories | a new schema | those in `OUT_DIR`, and those with files that the script or a build may write |
//!
//! A script or a build is assumed to write any file except for schemas, the files that were read, and those that
//! people keep beside schemas, such as a README or the contents of `.git`.
//!
//! Generated files are not watched, because the script may move, format or delete them.

use std::collections::BTreeSet;
use std::path::{self, Path, PathBuf};
use std::{env, fs};

use crate::Diagnostic;
use crate::printable::printable;
use crate::source::files::same_file;

/// The build script that this process is, or that has started this process.
pub(crate) struct BuildScript {
    /// The canonical path of `OUT_DIR`.
    out_dir: PathBuf,
    /// The canonical path of the directory with `Cargo.toml`.
    package_dir: PathBuf,
}

impl BuildScript {
    /// Returns `None` outside of a build script.
    pub(crate) fn current() -> Option<Self> {
        // Cargo also sets the other two variables for programs and tests of a package with a build script.
        env::var_os("TARGET")?;
        let dir = |variable| env::var_os(variable).map(|dir| canonical(dir.as_ref()));
        Some(Self { out_dir: dir("OUT_DIR")?, package_dir: dir("CARGO_MANIFEST_DIR")? })
    }

    /// Reports whether a path is in `OUT_DIR`, where only this script writes.
    pub(crate) fn owns(&self, path: &Path) -> bool {
        canonical(path).starts_with(&self.out_dir)
    }

    /// Watches files or directories.
    pub(crate) fn watch(&self, paths: &[PathBuf]) {
        paths.iter().filter(|path| !self.owns(path)).for_each(|path| rerun_if_changed(path));
    }

    /// Watches the files that were `read`.
    pub(crate) fn watch_input(&self, read: &[PathBuf]) {
        if read.is_empty() {
            // All schemas are built in. Without any path, cargo would watch every file of the package.
            rerun_if_changed(&self.package_dir.join("Cargo.toml"));
        }
        self.watch(read);
    }

    /// Watches those of `dirs` that hold nothing but schemas, files that were `read`, such as a table of codes, files
    /// that [people keep](is_kept_by_people) beside schemas, and hidden directories. `output` has the generated code.
    pub(crate) fn watch_directories(&self, dirs: BTreeSet<PathBuf>, read: &[PathBuf], output: &Path) {
        let is_schema = |path: &Path| path.extension().is_some_and(|extension| extension == "proto");
        let is_input = |path: &Path| is_schema(path) || read.iter().any(|file| same_file(file, path));
        // A build writes to a hidden directory if its target directory or the generated code is in there.
        let build_dirs = [self.out_dir.clone(), canonical(output)];
        let is_written = |dir: &Path| build_dirs.iter().any(|build_dir| build_dir.starts_with(canonical(dir)));
        let is_accepted = |path: &Path| {
            if path.is_dir() { is_hidden(path) && !is_written(path) } else { is_kept_by_people(path) || is_input(path) }
        };
        self.watch(&dirs.into_iter().filter(|dir| holds_only(dir, is_accepted)).collect::<Vec<_>>());
    }

    /// Makes cargo run the script at the next build, because a script may continue after an error.
    pub(crate) fn rerun_after_error(&self) {
        rerun_if_changed(&self.out_dir.join("protoc-gen-riak.failed"));
    }
}

/// Makes cargo show a warning.
pub(crate) fn warn(warning: &Diagnostic) {
    instruct_cargo("warning", &warning.to_string());
}

/// Reports whether a file is one that people or their editors write, and builds do not.
fn is_kept_by_people(path: &Path) -> bool {
    let original_name = path.file_name().unwrap_or_default().to_string_lossy();
    let name = original_name.to_lowercase();
    let extension = name.rsplit('.').next().unwrap_or_default();
    // Such as `.gitignore`, Vim's `.a.proto.swp`, and Emacs's `#a.proto#` and `a.proto~`.
    let is_hidden_or_of_editor = is_hidden(path) || name.starts_with('#') || name.ends_with('~');
    let is_documentation = name.starts_with("readme") || matches!(extension, "md" | "markdown");
    // Such as `buf.yaml`, `buf.gen.yaml` and `buf.lock`.
    let is_of_buf = name.starts_with("buf.") && matches!(extension, "yaml" | "yml" | "lock");
    // Such as `LICENSE-MIT` and `license.txt`, but not `license.bin`, which a build may make from `license.proto`.
    let is_licence = ["LICENSE", "LICENCE", "COPYING", "NOTICE"]
        .iter()
        .any(|word| original_name.contains(word) || name.trim_end_matches(".txt").eq_ignore_ascii_case(word));
    is_hidden_or_of_editor || is_documentation || is_of_buf || is_licence
}

fn is_hidden(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
}

/// Reports whether `is_accepted` accepts each file below a directory, or a subdirectory that contains the file. Follows
/// symbolic links, as cargo does, and skips what cannot be read.
fn holds_only(dir: &Path, is_accepted: impl Fn(&Path) -> bool) -> bool {
    let mut visited = BTreeSet::new();
    let mut queue = vec![dir.to_owned()];
    while let Some(dir) = queue.pop() {
        let Some(dir) = dir.canonicalize().ok().filter(|dir| visited.insert(dir.clone())) else { continue };
        for path in fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path()) {
            if is_accepted(&path) {
                continue;
            }
            if !path.is_dir() {
                return false;
            }
            queue.push(path);
        }
    }
    true
}

fn rerun_if_changed(path: &Path) {
    // A path with a line break becomes a path that does not exist, so cargo always runs the build script again.
    instruct_cargo("rerun-if-changed", &absolute(path).to_string_lossy());
}

fn instruct_cargo(instruction: &str, value: &str) {
    println!("cargo:{instruction}={}", printable(value));
}

/// Returns a path that does not depend on the current directory. Symbolic links stay, so that cargo looks at the target
/// that a link has at the next build. Cargo compares only times, so a new target counts only if it is newer.
fn absolute(path: &Path) -> PathBuf {
    path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Resolves the symbolic links in a path, whose last parts need not exist.
fn canonical(path: &Path) -> PathBuf {
    let path = absolute(path);
    let resolve = |existing: &Path| Some(existing.canonicalize().ok()?.join(path.strip_prefix(existing).ok()?));
    path.ancestors().find_map(resolve).unwrap_or(path)
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn symbolic_links_are_watched_rather_than_their_targets() {
        let dir = tempfile::tempdir().unwrap();
        let link = dir.path().join("link.proto");
        symlink(dir.path().join("file.proto"), &link).unwrap();
        fs::write(dir.path().join("file.proto"), "").unwrap();
        assert_eq!(absolute(&link), link);
        // Cargo may resolve paths against another directory.
        assert_eq!(absolute(Path::new("a.proto")), env::current_dir().unwrap().join("a.proto"));
    }

    #[test]
    fn the_target_of_a_link_decides_whether_the_script_owns_it() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        fs::create_dir(path("out")).unwrap();
        fs::write(path("a.proto"), "").unwrap();
        symlink(path("a.proto"), path("out/a.proto")).unwrap();
        symlink(path("out"), path("link")).unwrap();
        let script = BuildScript { out_dir: canonical(&path("out")), package_dir: canonical(dir.path()) };
        assert!(!script.owns(&path("out/a.proto")));
        assert!(script.owns(&path("link/missing/b.proto")));
    }
}
