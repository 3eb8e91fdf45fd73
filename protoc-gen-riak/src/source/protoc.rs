//! Reads schemas with an installed `protoc`, for users who want to use its parser.
//!
//! Files are found in the same way as without `protoc`. Built-in texts are written to a temporary directory, which is
//! the last include directory, because `protoc` only reads files.

use std::path::{Path, PathBuf};

use super::graph::{Graph, UnitRole};
use super::{Loaded, Sources, files, release, riaks_overlay};
use crate::builtin::{SERVICES_FILE, is_message_file, write_into};
use crate::descriptor::feature_set::MessageEncoding;
use crate::descriptor::field_descriptor_proto::Type;
use crate::descriptor::{FieldDescriptorProto, FileDescriptorProto, extensions};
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
    let builtin = tempfile::tempdir().and_then(|dir| write_into(dir.path(), sources.builtin).map(|()| dir));
    let builtin = builtin.map_err(|error| {
        plain(format!("its built-in imports cannot be written to the directory for temporary files: {error}"))
    })?;
    let include = [&sources.include[..], &[builtin.path().to_owned()]].concat();
    // An input is a path, or the name that an import statement would have.
    let find = |name: &PathBuf| include.iter().map(|dir| dir.join(name)).find(|path| !name.is_file() && path.is_file());
    let inputs = sources.files.iter().chain(&sources.overlays).map(|path| find(path).unwrap_or(path.clone()));
    let parse = |flags: &[&str]| {
        let mut parser = protobuf_parse::Parser::new();
        parser.protoc().protoc_path(protoc).protoc_extra_args(flags.iter().chain(&["--include_source_info"]));
        parser.capture_stderr().includes(&include).inputs(inputs.clone());
        parser.parse_and_typecheck().map_err(|error| format!("{error:#}"))
    };
    // By default, `protoc` removes the options with `RETENTION_SOURCE`, which can mark secrets. Old versions lack the flag,
    // because they retain all options.
    let parsed = parse(&["--retain_options"])
        .or_else(|text| if text.contains("flag: --retain_options") { parse(&[]) } else { Err(text) });
    let parsed = parsed.map_err(|text| {
        let errors: Vec<Diagnostic> = text.lines().filter_map(parse_error).collect();
        if errors.is_empty() { plain(text) } else { Diagnostics::sorted(errors, []) }
    })?;
    let to_generate = parsed.relative_paths.iter().map(ToString::to_string).collect();
    let mut loaded = Loaded { to_generate, ..Loaded::default() };
    for file in parsed.file_descriptors {
        // `protobuf-parse` has its own types for descriptors.
        let encoded = protobuf::Message::write_to_bytes(&file).map_err(|error| plain(error.to_string()))?;
        let file: FileDescriptorProto = encoding::parse(&encoded).map_err(|error| plain(error.to_string()))?;
        if let Some(name) = extensions(&file).find(|it| is_group_option(it, &file)).map(FieldDescriptorProto::name) {
            let text =
                format!("the option `{name}` is a group, whose values would be lost: remove the setting `protoc`");
            return Err(plain(text));
        }
        let path = files::find_on_disk(sources, file.name());
        let shown = path.as_deref().map_or_else(|| file.name().to_owned(), files::display_path);
        loaded.shown.insert(file.name().to_owned(), shown);
        loaded.read.extend(path);
        loaded.set.file.push(file);
    }
    Ok(loaded)
}

/// Reports whether an extension is an option of fields that is encoded as a group. `protobuf-parse` drops the values of such
/// options, so a field that one of them marks with `debug_redact` would be printed.
fn is_group_option(extension: &FieldDescriptorProto, file: &FileDescriptorProto) -> bool {
    let encoding = extension.options().features().message_encoding.or(file.options().features().message_encoding);
    let is_delimited = extension.r#type() == Type::Message && encoding == Some(MessageEncoding::Delimited);
    extension.extendee() == ".google.protobuf.FieldOptions" && (extension.r#type() == Type::Group || is_delimited)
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
