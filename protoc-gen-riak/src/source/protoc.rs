//! Reads schemas with an installed `protoc`, for users who want to use its parser.
//!
//! Files are found in the same way as without `protoc`. Built-in texts are written to a temporary directory, which is
//! the last include directory, because `protoc` only reads files.

use std::fs;
use std::io;
use std::path::Path;

use protobuf::Message as _;

use super::{Loaded, Sources, files, riaks_overlay};
use crate::resolve::options::foreign;
use crate::{Diagnostic, Diagnostics, encoding};

/// Reads files and their imports with the `protoc` at a path.
///
/// # Errors
///
/// Returns the errors that `protoc` reports, or the reason why it cannot be started.
pub(crate) fn load(protoc: &Path, sources: &Sources<'_>) -> Result<Loaded, Diagnostics> {
    let Some(position) =
        sources.overlays.iter().position(|path| riaks_overlay::is_services_file_newer_than_copies(sources, path))
    else {
        return run(protoc, sources);
    };
    // `protoc` would reject the overlay, so it reads only the files that the overlay imports.
    let mut schemas = sources.clone();
    schemas.overlays.remove(position);
    schemas.files.extend(files::copies_of_riaks_schemas(sources));
    let mut loaded = run(protoc, &schemas)?;
    riaks_overlay::add_services_file(&mut loaded)?;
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
    let find = |name: &Path| include.iter().map(|dir| dir.join(name)).find(|path| path.is_file());
    let inputs = sources.files.iter().chain(&sources.overlays);
    let inputs = inputs.map(|path| if path.is_file() { path.clone() } else { find(path).unwrap_or(path.clone()) });
    let parse = |flags: &[&str]| -> Result<Loaded, String> {
        let parsed = protobuf_parse::Parser::new()
            .protoc()
            .protoc_path(protoc)
            .protoc_extra_args(flags.iter().chain(&["--include_source_info"]))
            .capture_stderr()
            .includes(&include)
            .inputs(inputs.clone())
            .parse_and_typecheck()
            .map_err(|error| format!("{error:#}"))?;
        let mut loaded = Loaded {
            to_generate: parsed.relative_paths.iter().map(ToString::to_string).collect(),
            ..Loaded::default()
        };
        // `protobuf-parse` has its own types for descriptors.
        for file in parsed.file_descriptors {
            let encoded = file.write_to_bytes().map_err(|error| error.to_string())?;
            loaded.set.file.push(encoding::parse(&encoded).map_err(|error| error.to_string())?);
        }
        Ok(loaded)
    };
    let mut parsed = parse(&[]);
    if parsed.as_ref().is_ok_and(|parsed| foreign::has_number_conflict(&parsed.set.file)) {
        match parse(&["--retain_options"]) {
            // Old versions of `protoc` lack the flag, because they retain all options.
            Err(text) if text.contains("flag: --retain_options") => {}
            retained => parsed = retained,
        }
    }
    let mut loaded = parsed.map_err(|text| {
        let errors: Vec<Diagnostic> = text.lines().filter_map(parse_error).collect();
        if errors.is_empty() { plain(text) } else { Diagnostics::sorted(errors, []) }
    })?;
    for file in &loaded.set.file {
        let path = find(Path::new(file.name())).filter(|path| !path.starts_with(builtin.path()));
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
