//! Decides whether Riak's messages come from the user's files or from the built-in ones.
//!
//! A *message file* is one of Riak's own schemas, such as `riak_kv.proto`, in contrast to `riak_services.proto` and
//! `riak_options.proto`. An *own copy* is a message file whose text differs from the built-in text.
//!
//! | the user has                                                 | the built-in message files          |
//! |--------------------------------------------------------------|-------------------------------------|
//! | an own copy in an include directory                          | cannot be imported                  |
//! | none there, but an include directory that does not exist     | cause an error if they are imported |
//! | none there, but one in a subdirectory of an include directory | cause an error if they are imported |
//! | no own copy                                                  | are used                            |
//!
//! Otherwise, the client would get requests that the user's release of Riak lacks.

use std::fs;
use std::path::{Path, PathBuf};

use super::graph::{Graph, shares_names};
use super::{Sources, files, parse_built_in, parser};
use crate::Diagnostic;
use crate::builtin::{self, is_built_in_text, is_message_file};

/// How many levels of subdirectories are searched. That reaches `proto/riak_pb/src` from `.`.
const SEARCHED_LEVELS: usize = 3;

/// Directories that build tools fill. Others are recognised by their file `CACHEDIR.TAG`.
const BUILD_DIRS: [&str; 3] = ["target", "node_modules", "_build"];

/// Returns the path of an own copy that an import would find.
pub(super) fn own_copy(sources: &Sources<'_>) -> Option<PathBuf> {
    own_copies(&sources.include).next().map(|(_, path)| path)
}

/// Returns the names and paths of the own copies that are found in the directories `include`.
fn own_copies(include: &[PathBuf]) -> impl Iterator<Item = (&'static str, PathBuf)> {
    let names = builtin::FILES.iter().map(|(name, _)| *name).filter(|name| is_message_file(name));
    let copies = names.filter_map(|name| Some((name, files::find_in(include, name)?)));
    copies.filter(|(name, path)| !files::read(name, path).is_ok_and(|copy| is_built_in_text(name, copy.text())))
}

/// Returns the include directories. If one has an own copy, the directory of `protoc-gen-riak include-dir` is left out,
/// because its files are the built-in ones.
pub(crate) fn include_dirs(all: Vec<PathBuf>) -> Vec<PathBuf> {
    let others: Vec<PathBuf> = all.iter().filter(|dir| !dir.ends_with(builtin::INCLUDE_DIR_SUFFIX)).cloned().collect();
    if own_copies(&others).next().is_some() { others } else { all }
}

/// Returns those built-in texts of `sources` that may be imported.
pub(super) fn importable<'a>(sources: &Sources<'a>) -> Vec<(&'a str, &'a str)> {
    let has_own_copy = own_copy(sources).is_some();
    sources.builtin.iter().copied().filter(|(name, _)| !(has_own_copy && is_message_file(name))).collect()
}

/// Returns the error for a message file that is missing beside an own copy.
pub(super) fn missing_file_text(sources: &Sources<'_>, name: &str) -> Option<String> {
    let own_copy = files::display_path(&own_copy(sources).filter(|_| is_message_file(name))?);
    Some(format!(
        "`{name}` is in no include directory, and the built-in file may be from another release of Riak than \
         `{own_copy}`: copy your release's file beside that one. `protoc-gen-riak include-dir` prints the directory \
         of the built-in files"
    ))
}

/// Returns an error if `graph` has built-in message files, although the user has probably meant others.
pub(super) fn unintended_built_in_error(graph: &Graph, sources: &Sources<'_>) -> Option<Diagnostic> {
    if graph.has_own_copy || !graph.has_message_files() {
        return None;
    }
    if let Some(dir) = sources.include.iter().find(|dir| !dir.is_dir()) {
        let text = "there is no such include directory, so Riak's built-in schemas would be used instead of yours: \
                    correct the path, or remove it";
        return Some(Diagnostic::new(files::display_path(dir), 0, 0, text));
    }
    let dir = sources.searches_for_copies.then(|| subdirectory_with_own_copy(&sources.include))??;
    let dir = files::display_path(&dir);
    let text = format!(
        "this directory has schemas of Riak, but the built-in ones would be used: pass `{dir}` as an include \
         directory. For the built-in schemas, pass only include directories that do not contain it"
    );
    Some(Diagnostic::new(dir, 0, 0, text))
}

/// Returns the nearest subdirectory with an own copy, except for files that only have the name of a message file.
fn subdirectory_with_own_copy(include: &[PathBuf]) -> Option<PathBuf> {
    let has_riaks_types = |(name, path): (&str, PathBuf)| {
        let parsed = files::read(name, &path).ok().and_then(|copy| parser::parse(&copy).0);
        parsed.is_some_and(|copy| shares_names(&copy.file, &parse_built_in(builtin::FILES, name)))
    };
    let mut dirs = include.to_vec();
    (0..SEARCHED_LEVELS).find_map(|_| {
        dirs = dirs.iter().flat_map(|dir| searched_subdirectories(dir)).collect();
        dirs.sort();
        dirs.iter().find(|dir| own_copies(std::slice::from_ref(dir)).any(has_riaks_types)).cloned()
    })
}

/// Returns the subdirectories that are neither hidden nor the output of a build.
fn searched_subdirectories(dir: &Path) -> impl Iterator<Item = PathBuf> {
    let names = fs::read_dir(dir).into_iter().flatten().flatten().filter_map(|it| it.file_name().into_string().ok());
    let names = names.filter(|name| !name.starts_with('.') && !BUILD_DIRS.contains(&name.as_str()));
    let paths = names.map(|name| files::join_include(dir, &name));
    paths.filter(|path| path.is_dir() && !path.join("CACHEDIR.TAG").exists())
}
