//! Reads schemas with an installed `protoc`, for users who want to use its parser.
//!
//! Files are found in the same way as without `protoc`. Built-in texts are written to a temporary directory, which is
//! the last include directory, because `protoc` only reads files.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use super::graph::{Graph, UnitRole};
use super::{Loaded, Sources, files, release, riaks_overlay};
use crate::builtin::{SERVICES_FILE, is_message_file};
use crate::{Diagnostic, Diagnostics, encoding};

/// Reads files and their imports with the `protoc` at a path.
///
/// # Errors
///
/// Returns the errors that `protoc` reports, or the reason why it cannot be started.
pub(crate) fn load(protoc: &Path, sources: &Sources<'_>) -> Result<Loaded, Diagnostics> {
    // The built-in parser only chooses among Riak's files. Its other errors are left to `protoc`.
    let graph = Graph::read(sources);
    if let Some(error) = release::unintended_built_in_error(&graph, sources) {
        return Err(error.into());
    }
    let mut schemas = Sources { builtin: &release::importable(sources), ..sources.clone() };
    if !graph.units.iter().any(|unit| unit.is_built_in_services_file() && unit.role == UnitRole::Overlay) {
        return run(protoc, &schemas);
    }
    // `protoc` may reject the overlay, so it reads only the files that the overlay imports.
    schemas.files.append(&mut schemas.overlays);
    schemas.files.retain(|path| !path.ends_with(SERVICES_FILE));
    let names = graph.units.iter().map(|unit| &unit.source.name);
    schemas.files.extend(names.filter(|name| is_message_file(name)).map(PathBuf::from));
    let mut loaded = run(protoc, &schemas)?;
    riaks_overlay::add_services_file(&mut loaded, sources.only)?;
    Ok(loaded)
}

/// Passes all files and overlays to `protoc`.
fn run(protoc: &Path, sources: &Sources<'_>) -> Result<Loaded, Diagnostics> {
    let plain = |message: String| Diagnostics::from(Diagnostic::new(files::display_path(protoc), 0, 0, message));
    let builtin = write_builtin_texts(sources).map_err(|error| {
        plain(format!("its built-in imports cannot be written to the directory for temporary files: {error}"))
    })?;
    let mut include = sources.include.clone();
    include.push(builtin.path().to_owned());
    let inputs: Vec<&PathBuf> = sources.files.iter().chain(&sources.overlays).collect();
    let output = builtin.path().join("descriptors");
    let describe = |flags: &[&str]| {
        let mut command = Command::new(protoc);
        command.args(["--include_imports", "--include_source_info"]).args(flags).arg("-o").arg(&output);
        command.args(include.iter().flat_map(|dir| [Path::new("-I"), dir])).args(&inputs);
        let result = command.output().map_err(|error| format!("this program cannot be started: {error}"))?;
        if !result.status.success() {
            return Err(String::from_utf8_lossy(&result.stderr).trim().to_owned());
        }
        fs::read(&output).map_err(|error| format!("its output cannot be read: {error}"))
    };
    // By default, `protoc` removes the options with `RETENTION_SOURCE`, which can mark secrets.
    let encoded = match describe(&["--retain_options"]) {
        // Old versions of `protoc` lack the flag, because they retain all options.
        Err(text) if text.contains("flag: --retain_options") => describe(&[]),
        retained => retained,
    };
    let encoded = encoded.map_err(|text| {
        let errors: Vec<Diagnostic> = text.lines().filter_map(parse_error).collect();
        if errors.is_empty() { plain(text) } else { Diagnostics::sorted(errors, []) }
    })?;
    let set = encoding::parse(&encoded).map_err(|error| plain(format!("its output cannot be read: {error}")))?;
    // An input is a path, or the name that an import statement would have.
    let name = |path: &&PathBuf| {
        let under_include = files::name_under(&include, path).ok().filter(|_| path.is_file());
        under_include.unwrap_or_else(|| files::display_path(path))
    };
    let mut loaded = Loaded { set, to_generate: inputs.iter().map(name).collect(), ..Loaded::default() };
    for file in &loaded.set.file {
        let path = files::find_on_disk(sources, file.name());
        let shown = path.as_deref().map_or_else(|| file.name().to_owned(), files::display_path);
        loaded.shown.insert(file.name().to_owned(), shown);
        loaded.read.extend(path);
    }
    Ok(loaded)
}

/// Writes the built-in texts to a temporary directory.
fn write_builtin_texts(sources: &Sources<'_>) -> io::Result<tempfile::TempDir> {
    let dir = tempfile::tempdir()?;
    for (name, text) in sources.builtin {
        let path = dir.path().join(name);
        fs::create_dir_all(path.parent().unwrap_or(dir.path()))?;
        fs::write(path, text)?;
    }
    Ok(dir)
}

/// Parses an error message of the form `file:line:column: message`. Returns `None` for a warning.
fn parse_error(line: &str) -> Option<Diagnostic> {
    let (location, message) = line.split_once(": ").filter(|(_, message)| !message.starts_with("warning: "))?;
    let mut parts = location.rsplitn(3, ':');
    let (column, line) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
    Some(Diagnostic::new(parts.next()?, line, column, message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_of_protoc_are_parsed() {
        let parsed_error = |line| parse_error(line).map(|error| error.to_string());
        assert_eq!(
            parsed_error("a/b.proto:3:12: \"X\" is not defined.").unwrap(),
            "a/b.proto:3:12: \"X\" is not defined."
        );
        assert_eq!(parsed_error("a.proto:3:12: warning: Import b.proto is unused."), None);
        assert_eq!(parsed_error("b.proto: File not found."), None);
    }
}
