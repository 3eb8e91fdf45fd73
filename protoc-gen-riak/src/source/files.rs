//! Finds the input files and their imports in the include directories.
//!
//! A name is looked up in the include directories in order, then in the built-in texts of the caller, and then in the
//! standard files that every protobuf compiler provides.

use std::fs;
use std::io;
use std::path::{self, Component, Path, PathBuf};

use riak_codegen::suggest::nearest;

use super::text::SourceText;
use super::{Sources, lexer};
use crate::Diagnostic;
use crate::builtin::STANDARD_FILES;
use crate::encoding::{Decoded, decode_file};

/// Returns the built-in text with this name.
pub(crate) fn built_in_text<'a>(texts: &[(&str, &'a str)], name: &str) -> Option<&'a str> {
    texts.iter().find(|(known, _)| *known == name).map(|(_, text)| *text)
}

/// Returns the path of the first file with this name in the include directories.
pub(crate) fn find_on_disk(sources: &Sources<'_>, name: &str) -> Option<PathBuf> {
    find_in(&sources.include, name)
}

/// Returns the path of the first file with this name in `dirs`.
pub(super) fn find_in(dirs: &[PathBuf], name: &str) -> Option<PathBuf> {
    dirs.iter().map(|dir| join_include(dir, name)).find(|path| path.is_file())
}

/// Returns the existing directories that a search for the file `name` can pass through: each include directory, and its
/// subdirectories that are part of the name.
pub(crate) fn searched_dirs(sources: &Sources<'_>, name: &str) -> impl Iterator<Item = PathBuf> {
    let dirs = sources.include.iter().flat_map(|dir| Path::new(name).ancestors().skip(1).map(|inner| dir.join(inner)));
    // Collecting the components removes the trailing separator that joining an empty path adds.
    dirs.map(|dir| dir.components().collect::<PathBuf>()).filter(|dir| dir.is_dir())
}

/// Returns a warning for each include directory that does not exist or is a file.
pub(crate) fn missing_dir_warnings(include: &[PathBuf]) -> impl Iterator<Item = Diagnostic> {
    include.iter().filter(|dir| !dir.is_dir()).map(|dir| {
        let text = if dir.exists() {
            "this is a file, not an include directory: name the directory to which imports are relative"
        } else {
            "there is no such include directory: correct the path, or create the directory. A build script does not \
             run again if the directory appears later"
        };
        Diagnostic::new(display_path(dir), 0, 0, text)
    })
}

/// Joins a directory and a name, without a leading `./`.
pub(super) fn join_include(dir: &Path, name: &str) -> PathBuf {
    if dir == Path::new(".") { PathBuf::from(name) } else { dir.join(name) }
}

/// Reads a file. `name` is the name in import statements. Only comments may have bytes that are not valid text.
pub(crate) fn read(name: &str, path: &Path) -> Result<SourceText, String> {
    let bytes = fs::read(path).map_err(|error| unreadable_reason(&error))?;
    let Decoded { text, is_lossy } = decode_file(&bytes)?;
    let source = SourceText::of_file(name, path, text, is_lossy);
    let tokens = if is_lossy { lexer::lex(source.text()).tokens } else { Vec::new() };
    match tokens.iter().find(|token| source.slice(token.span).contains(char::REPLACEMENT_CHARACTER)) {
        Some(token) => {
            let (line, _) = source.line_and_column(token.span.start);
            Err(format!("is not UTF-8 text in line {line}: save it as UTF-8"))
        }
        None => Ok(source),
    }
}

fn unreadable_reason(error: &io::Error) -> String {
    format!("cannot be read: {error}")
}

/// Returns the error for a malformed name in an import statement.
pub(crate) fn name_error(name: &str) -> Option<&'static str> {
    if name.is_empty() {
        Some("the name is empty: name the file to import")
    } else if name.contains('\\') {
        Some("write `/` instead of `\\` in the name of a file to import")
    } else if name.starts_with('/') {
        Some("the name of a file to import is relative to an include directory: remove the `/`")
    } else if name.split('/').any(|part| matches!(part, "" | "." | "..")) {
        Some(
            "the name of a file to import cannot have an empty part, `.` or `..`: it is relative to an include \
             directory",
        )
    } else {
        None
    }
}

/// Returns the name of the file that was probably meant by a missing import. The import may be relative to the
/// importing file, lack the extension, or be misspelt.
pub(crate) fn suggest_import(sources: &Sources<'_>, importer: &str, name: &str) -> Option<String> {
    let dir = importer.rsplit_once('/').map_or("", |(dir, _)| dir);
    let stem = name.strip_suffix(".proto").unwrap_or(name);
    let normalize = |path: String| {
        let mut parts: Vec<&str> = Vec::new();
        for part in path.split(['/', '\\']).filter(|part| !matches!(*part, "" | ".")) {
            match part {
                ".." => drop(parts.pop()?),
                part => parts.push(part),
            }
        }
        Some(parts.join("/"))
    };
    let names = [format!("{stem}.proto"), format!("{dir}/{stem}.proto")].map(normalize);
    let names = || names.iter().flatten().filter(|candidate| *candidate != name);
    let built_in_names = || sources.builtin.iter().chain(STANDARD_FILES).map(|(name, _)| *name);
    names()
        .find(|name| find_on_disk(sources, name).is_some() || built_in_names().any(|known| known == *name))
        .cloned()
        .or_else(|| sources.include.iter().find_map(|dir| most_similar_path(dir, name)))
        .or_else(|| {
            // The extension `.proto` is ignored, because all names have it.
            let stems = built_in_names().filter_map(|name| name.strip_suffix(".proto"));
            nearest(stem, stems).map(|stem| format!("{stem}.proto"))
        })
}

/// Returns the path below a directory that is most similar to `name`.
fn most_similar_path(dir: &Path, name: &str) -> Option<String> {
    let (first, rest) = name.split_once('/').map_or((name, None), |(first, rest)| (first, Some(rest)));
    let entries = fs::read_dir(dir).ok()?.flatten();
    let mut entries: Vec<String> = entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    let Some(rest) = rest else {
        entries.retain_mut(|entry| entry.strip_suffix(".proto").map(str::len).map(|len| entry.truncate(len)).is_some());
        let stem = first.strip_suffix(".proto").unwrap_or(first);
        return nearest(stem, entries.iter().map(String::as_str)).map(|stem| format!("{stem}.proto"));
    };
    let found = nearest(first, entries.iter().map(String::as_str))?;
    Some(format!("{found}/{}", most_similar_path(&dir.join(found), rest)?))
}

/// Reads an input: a file in an include directory, or any name that an import statement can have.
pub(crate) fn read_input(sources: &Sources<'_>, path: &Path) -> Result<SourceText, String> {
    if !path.is_file() {
        let name = path.to_str().filter(|name| name_error(name).is_none());
        return name
            .and_then(|name| read_by_name(sources, name))
            .unwrap_or_else(|| Err(not_found_error(sources, path)));
    }
    let name = name_under(&sources.include, path)?;
    // The first include directory that contains the file takes precedence, as in imports.
    if let Some(first) = find_on_disk(sources, &name).filter(|first| !same_file(first, path)) {
        return Err(format!(
            "is hidden by `{}`, which has the same name in an include directory that comes first: name that one, or \
             change the order of the directories",
            display_path(&first)
        ));
    }
    read(&name, path)
}

/// Reads the file or the built-in text with this name. Returns `None` if there is neither.
pub(crate) fn read_by_name(sources: &Sources<'_>, name: &str) -> Option<Result<SourceText, String>> {
    if let Some(path) = find_on_disk(sources, name) {
        return Some(read(name, &path));
    }
    let text = built_in_text(sources.builtin, name).or_else(|| built_in_text(STANDARD_FILES, name))?;
    Some(Ok(SourceText::new(name, name, text)))
}

/// Returns the error for a path without a file.
fn not_found_error(sources: &Sources<'_>, path: &Path) -> String {
    match fs::metadata(path) {
        Ok(_) => "is not a file: name a `.proto` file".to_owned(),
        Err(error) if error.kind() == io::ErrorKind::NotFound && path.is_relative() => format!(
            "does not exist, nor is it in an include directory (searched: {}): correct the name, or add the \
             directory that holds it",
            list_dirs(&sources.include)
        ),
        Err(error) => unreadable_reason(&error),
    }
}

/// Reads an overlay. Unlike other inputs, it may be outside of the include directories.
pub(crate) fn read_overlay(sources: &Sources<'_>, path: &Path) -> Result<SourceText, String> {
    if path.is_file() {
        let name = match name_under(&sources.include, path) {
            Ok(name) => name,
            Err(reason) => path.file_name().and_then(|name| name.to_str()).map(str::to_owned).ok_or(reason)?,
        };
        return read(&name, path);
    }
    read_input(sources, path)
}

/// Returns a path as diagnostics print it.
pub(crate) fn display_path(path: &Path) -> String {
    path.display().to_string()
}

/// Returns the name of a file in import statements.
pub(super) fn name_under(include: &[PathBuf], path: &Path) -> Result<String, String> {
    let absolute = |path: &Path| path::absolute(path).unwrap_or_else(|_| without_cur_dir(path));
    let absolute_path = absolute(path);
    // The name is empty if the file itself was given as an include directory.
    let has_name = |name: &&Path| name.file_name().is_some();
    let lexical = include.iter().find_map(|dir| absolute_path.strip_prefix(absolute(dir)).ok().filter(has_name));
    // With `..` or symbolic links, a file can be in an include directory although the file's path does not begin with
    // the directory's path.
    let name = lexical
        .filter(|name| name.components().all(|part| matches!(part, Component::Normal(_))))
        .map(Path::to_owned)
        .or_else(|| {
            let real = path.canonicalize().ok()?;
            include.iter().find_map(|dir| {
                let dir = dir.canonicalize().ok()?;
                real.strip_prefix(dir).ok().filter(has_name).map(Path::to_owned)
            })
        });
    let Some(name) = name else {
        return Err(format!(
            "is in no include directory (searched: {}): add the directory to which its imports are relative",
            list_dirs(include)
        ));
    };
    let mut parts = Vec::new();
    for part in name.components() {
        let part = part.as_os_str().to_str();
        parts.push(part.ok_or("has a name that is not UTF-8: rename it")?);
    }
    Ok(parts.join("/"))
}

/// Lists the include directories, for error messages, and marks those that do not exist or are files.
pub(crate) fn list_dirs(include: &[PathBuf]) -> String {
    let dirs: Vec<String> = include
        .iter()
        .map(|dir| {
            let problem = match dir.metadata() {
                Ok(metadata) if metadata.is_dir() => "",
                Ok(_) => ", which is a file",
                Err(_) => ", which does not exist",
            };
            format!("`{}`{problem}", display_path(dir))
        })
        .collect();
    dirs.join(", ")
}

/// Removes `.` components from a path. `..` is not removed, because its meaning depends on symbolic links.
fn without_cur_dir(path: &Path) -> PathBuf {
    path.components().filter(|part| *part != Component::CurDir).collect()
}

pub(crate) fn same_file(a: &Path, b: &Path) -> bool {
    without_cur_dir(a) == without_cur_dir(b) || matches!((a.canonicalize(), b.canonicalize()), (Ok(a), Ok(b)) if a == b)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_is_relative_to_the_first_include_directory_with_the_file() {
        let name = |include: &[&str], path: &str| {
            let include: Vec<PathBuf> = include.iter().map(PathBuf::from).collect();
            name_under(&include, Path::new(path))
        };
        assert_eq!(name(&["proto"], "proto/a/b.proto").unwrap(), "a/b.proto");
        assert_eq!(name(&["./proto/"], "proto/./b.proto").unwrap(), "b.proto");
        assert_eq!(name(&["."], "x/b.proto").unwrap(), "x/b.proto");
        assert_eq!(name(&["/i", "/i/j"], "/i/j/b.proto").unwrap(), "j/b.proto");
        // An absolute path also matches a relative include directory.
        let absolute_path = std::env::current_dir().unwrap().join("proto/a/b.proto");
        assert_eq!(name(&["proto"], absolute_path.to_str().unwrap()).unwrap(), "a/b.proto");
        let reason = name(&["src", "prto"], "other/b.proto").unwrap_err();
        let dirs = "`src`, `prto`, which does not exist";
        assert!(reason.starts_with(&format!("is in no include directory (searched: {dirs})")), "{reason}");
        assert!(name(&["b.proto"], "b.proto").unwrap_err().starts_with("is in no include directory"));
        assert_eq!(name(&["proto/b.proto", "proto"], "proto/b.proto").unwrap(), "b.proto");
    }

    #[test]
    fn a_missing_import_suggests_a_similar_name() {
        let sources = Sources { builtin: &[("riak.proto", ""), ("riak_kv.proto", "")], ..Sources::default() };
        let candidate = |name| suggest_import(&sources, "a.proto", name);
        assert_eq!(candidate("riak_vk.proto").as_deref(), Some("riak_kv.proto"));
        assert_eq!(candidate("./riak").as_deref(), Some("riak.proto"));
        assert_eq!(candidate("itm.proto"), None);
    }

    #[test]
    fn malformed_import_names_are_rejected() {
        for name in ["", "/a", "a//b", "./a", "a/../b", "a\\b", "a/"] {
            assert!(name_error(name).is_some(), "{name}");
        }
        assert_eq!(name_error("a/b.proto"), None);
    }
}
