//! [`WrittenFiles`]: stops a run of the generator from overwriting the modules of another run in the same build script.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use crate::{Diagnostic, Error, OutputFile};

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

fn hash(text: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    text.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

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
