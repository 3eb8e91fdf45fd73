//! Compares an output directory with the files of a run, for `generate --check`.

use std::fs;
use std::path::{Path, PathBuf};

use super::OutputFile;
use super::existing::OWN_HEADER;
use crate::Diagnostic;

/// Returns an error for each of `files` that is missing in `dir` or differs, and for each other module of this generator.
pub(crate) fn outdated_files(dir: &Path, files: &[OutputFile]) -> Vec<Diagnostic> {
    let error = |path: &Path, text: &str| Diagnostic::new(path.display().to_string(), 0, 0, text);
    let paths: Vec<PathBuf> = files.iter().map(|file| dir.join(&file.name)).collect();
    let mut errors = Vec::new();
    for (file, path) in files.iter().zip(&paths) {
        match fs::read(path) {
            Ok(text) if text == file.text.as_bytes() => {}
            Ok(_) => errors.push(error(path, "this file would change: run the command without --check")),
            Err(_) => errors.push(error(path, "this file is missing or unreadable: run the command without --check")),
        }
    }
    let left_over = generated_files(dir).into_iter().filter(|path| !paths.contains(path));
    errors.extend(left_over.map(|path| error(&path, "this file is no longer generated: delete it")));
    errors
}

/// Returns the files of this generator below `dir`, except in subdirectories with the root module of another run.
fn generated_files(dir: &Path) -> Vec<PathBuf> {
    let header = |path: &Path| {
        let text = fs::read_to_string(path).ok()?;
        text.lines().next().filter(|line| line.contains(OWN_HEADER)).map(str::to_owned)
    };
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        if entry.file_type().is_ok_and(|ty| ty.is_dir()) {
            // Only the header of a root module names no schema.
            if header(&path.join("mod.rs")).is_none_or(|line| line.contains(" from ")) {
                found.extend(generated_files(&path));
            }
        } else if path.extension().is_some_and(|extension| extension == "rs") && header(&path).is_some() {
            found.push(path);
        }
    }
    found.sort();
    found
}
