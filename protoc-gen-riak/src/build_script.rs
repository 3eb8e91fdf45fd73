//! Support for build scripts: tells cargo which files were read, and stops a run of the generator from overwriting the
//! modules of another run.
//!
//! Invariant: cargo runs a build script again if a file that was read has changed, and after an error. Neither a build
//! nor an edit of Rust code makes it run again.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{self, Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::{env, fs};

use crate::printable::printable;
use crate::{Diagnostic, Error, OutputFile};

/// Reports whether this process is a build script. Cargo sets `TARGET` only for build scripts. It also sets the other
/// two variables for programs and tests of a package with a build script.
pub(crate) fn in_build_script() -> bool {
    ["OUT_DIR", "CARGO_MANIFEST_DIR", "TARGET"].into_iter().all(|name| env::var_os(name).is_some())
}

/// Reports whether this process is a build script, and `dir` is in its `OUT_DIR`.
pub(crate) fn is_in_out_dir(dir: &Path) -> bool {
    let out_dir = env::var_os("OUT_DIR").filter(|_| in_build_script()).map(PathBuf::from);
    out_dir.is_some_and(|out_dir| path_to_watch(dir).starts_with(path_to_watch(&out_dir)))
}

/// In a build script, tells cargo which files were read, and prints the warnings.
pub(crate) fn report(files_read: &[PathBuf], warnings: &[Diagnostic]) {
    if !in_build_script() {
        return;
    }
    for path in files_read {
        watch(path);
    }
    for warning in warnings {
        instruct_cargo("warning", &warning.to_string());
    }
}

/// In a build script, tells cargo to watch directories in which a new file would hide a file that was read.
///
/// Cargo cannot watch a file that does not exist, but only all files below a directory. So directories are left out if
/// building or programming changes them.
pub(crate) fn watch_directories(searched_dirs: &BTreeSet<PathBuf>, output: &Path) {
    if !in_build_script() {
        return;
    }
    let variables = ["OUT_DIR", "CARGO_MANIFEST_DIR"].into_iter().filter_map(env::var_os).map(PathBuf::from);
    let build_dirs: Vec<PathBuf> =
        variables.chain([output.to_owned()]).filter_map(|dir| dir.canonicalize().ok()).collect();
    searched_dirs.iter().filter(|dir| !may_change_with_code(dir, &build_dirs)).for_each(|dir| watch(dir));
}

/// Reports whether a Rust file or one of `build_dirs`, which are canonical, is below a directory. Follows symbolic links,
/// as cargo does, and skips what cannot be read.
fn may_change_with_code(dir: &Path, build_dirs: &[PathBuf]) -> bool {
    let mut visited = BTreeSet::new();
    let mut queue = vec![dir.to_owned()];
    while let Some(dir) = queue.pop() {
        let Some(dir) = dir.canonicalize().ok().filter(|dir| visited.insert(dir.clone())) else { continue };
        if build_dirs.iter().any(|build_dir| build_dir.starts_with(&dir)) {
            return true;
        }
        for path in fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path()) {
            if path.is_dir() {
                queue.push(path);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                return true;
            }
        }
    }
    false
}

fn watch(path: &Path) {
    // A path with a line break becomes a path that does not exist, so cargo always runs the build script again.
    instruct_cargo("rerun-if-changed", &path_to_watch(path).to_string_lossy());
}

fn instruct_cargo(instruction: &str, value: &str) {
    println!("cargo:{instruction}={}", printable(value));
}

/// Returns the path for cargo to watch. Symbolic links are not resolved, so that cargo also runs the script again if a
/// link has a new target.
fn path_to_watch(path: &Path) -> PathBuf {
    path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

fn hash(text: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    text.hash(&mut hasher);
    hasher.finish()
}

/// The files that a build script has written: a hash of each file's text, by directory and name.
#[derive(Debug, Default)]
pub(crate) struct WrittenFiles(Mutex<BTreeMap<PathBuf, BTreeMap<String, u64>>>);

/// The files that this process has written.
pub(crate) static WRITTEN_FILES: WrittenFiles = WrittenFiles(Mutex::new(BTreeMap::new()));

impl WrittenFiles {
    /// Records the files that a run is about to write. `files` must end with the root module. Returns a warning for
    /// each module that an earlier run wrote with other content.
    ///
    /// # Errors
    ///
    /// Returns an error if an earlier run wrote modules into this directory that the new `mod.rs` does not declare.
    pub(crate) fn record(&self, dir: &Path, files: &[OutputFile]) -> Result<Vec<Diagnostic>, Error> {
        let texts: BTreeMap<String, u64> = files.iter().map(|file| (file.name.clone(), hash(&file.text))).collect();
        let mut written = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let earlier_files = written.entry(dir.to_owned()).or_default();
        let lost: Vec<String> = earlier_files.keys().filter(|name| !texts.contains_key(*name)).cloned().collect();
        if !lost.is_empty() {
            return Err(Error::Overwritten { path: dir.join("mod.rs"), lost });
        }
        // The root module may change, because it declares the modules of both runs.
        let modules = files.split_last().map_or(&[][..], |(_root, modules)| modules);
        let replaced = modules
            .iter()
            .filter(|file| earlier_files.get(&file.name).is_some_and(|hash| Some(hash) != texts.get(&file.name)));
        let warnings = replaced.map(|file| {
            let path = dir.join(&file.name).display().to_string();
            let message = "this replaces the output of an earlier call in this build script, for another file of \
                           this name or with other settings: give each call a directory of its own with `out_dir`";
            Diagnostic::new(path, 0, 0, message)
        });
        let warnings = warnings.collect();
        *earlier_files = texts;
        Ok(warnings)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(unix)]
    #[test]
    fn symbolic_links_are_watched_rather_than_their_targets() {
        let dir = tempfile::tempdir().unwrap();
        let link = dir.path().join("link.proto");
        std::os::unix::fs::symlink(dir.path().join("file.proto"), &link).unwrap();
        std::fs::write(dir.path().join("file.proto"), "").unwrap();
        assert_eq!(path_to_watch(&link), link);
        // Cargo may resolve paths against another directory.
        assert_eq!(path_to_watch(Path::new("a.proto")), env::current_dir().unwrap().join("a.proto"));
    }

    #[test]
    fn a_run_may_not_drop_the_modules_of_an_earlier_run() {
        let written = WrittenFiles::default();
        let record = |dir: &str, names: &[&str]| {
            let file = |name: &&str| OutputFile { name: (*name).to_owned(), text: String::new() };
            let files: Vec<OutputFile> = names.iter().map(file).collect();
            let warnings = written.record(Path::new(dir), &files).map_err(|error| error.to_string())?;
            assert_eq!(warnings, []);
            Ok::<(), String>(())
        };
        record("out", &["a.rs", "c.rs", "mod.rs"]).unwrap();
        record("out", &["a.rs", "c.rs", "mod.rs"]).unwrap();
        record("out/b", &["b.rs", "mod.rs"]).unwrap();
        let error = record("out", &["b.rs", "mod.rs"]).unwrap_err();
        assert_eq!(
            error,
            format!(
                "{}: an earlier call in this build script wrote it, and it would no longer declare a.rs, c.rs: \
                 name all files in one call, or give each call a directory of its own with `out_dir`",
                Path::new("out").join("mod.rs").display()
            )
        );
        record("out", &["a.rs", "b.rs", "c.rs", "mod.rs"]).unwrap();
    }

    #[test]
    fn a_replaced_module_causes_a_warning() {
        let written = WrittenFiles::default();
        let record = |texts: [&str; 2]| {
            let names = ["shop.rs", "mod.rs"];
            let file = |(name, text): (&str, &str)| OutputFile { name: name.to_owned(), text: text.to_owned() };
            let files: Vec<OutputFile> = names.into_iter().zip(texts).map(file).collect();
            written.record(Path::new("out"), &files).unwrap()
        };
        assert_eq!(record(["of the old shop", "root"]), []);
        assert_eq!(record(["of the old shop", "larger root"]), []);
        let warnings = record(["of the new shop", "larger root"]);
        let [warning] = &warnings[..] else { panic!("{warnings:?}") };
        let shop = Path::new("out").join("shop.rs").display().to_string();
        assert!(
            warning.to_string().starts_with(&format!("{shop}: this replaces the output of an earlier call")),
            "{warning}"
        );
    }
}
