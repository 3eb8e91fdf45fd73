//! Applies the built-in `riak_services.proto` to a user's copies of Riak's schemas, whichever program has read them.
//!
//! The file is written for the built-in schemas. The files that Riak publishes lack some of their messages and fields,
//! so it has to be an [overlay](super::overlay) for them, even if the user names it as an input, or imports it.
//!
//! | the schemas are read by | function |
//! |--|--|
//! | our parser | [`move_to_overlays`], before they are read |
//! | `protoc`, which refuses an overlay that does not match its schemas | [`add_to`], after they are read |

use std::fmt::Write as _;
use std::path::Path;

use protobuf::descriptor::FileDescriptorProto;

use super::graph::{Graph, Unit, UnitRole};
use super::{Loaded, Sources, files, overlay};
use crate::Diagnostics;
use crate::builtin::{self, OPTIONS_FILE, SERVICES_FILE, STANDARD_FILES, is_riak_schema};

/// Returns the sources with `riak_services.proto` as an overlay instead of an input or an import, if the copies need that.
pub(crate) fn move_to_overlays<'a>(sources: &Sources<'a>) -> Sources<'a> {
    let (mut overlays, files): (Vec<_>, _) =
        sources.files.iter().cloned().partition(|path| must_be_overlay(sources, path));
    let is_imported = |unit: &Unit| unit.is_riaks_overlay() && !unit.is_root();
    if must_be_overlay(sources, Path::new(SERVICES_FILE)) && Graph::read(sources).units.iter().any(is_imported) {
        overlays.push(SERVICES_FILE.into());
    }
    Sources { files, overlays: [sources.overlays.clone(), overlays].concat(), ..sources.clone() }
}

/// Reports whether `path` is the built-in `riak_services.proto`, and a copy of one of Riak's schemas in the include
/// directories lacks a declaration that it refers to. If the copies lack nothing, the file stays an ordinary input, whose
/// other imports are the built-in schemas.
pub(super) fn must_be_overlay(sources: &Sources<'_>, path: &Path) -> bool {
    if !path.ends_with(SERVICES_FILE) || files::copies_of_riaks_schemas(sources).next().is_none() {
        return false;
    }
    let graph = Graph::read(&Sources { files: vec![path.to_owned()], overlays: Vec::new(), ..sources.clone() });
    graph.units.first().is_some_and(|unit| unit.is_riaks_overlay() && !overlay::matches_schemas(&graph, 0))
}

/// Adds `riak_services.proto` and its imports to the files that `protoc` has read. If none of these files is one of
/// Riak's schemas, the built-in schemas are added as well.
///
/// # Errors
///
/// Returns an error for each name that a file has in common with the added files.
pub(crate) fn add_to(loaded: &mut Loaded) -> Result<(), Diagnostics> {
    if !loaded.to_generate.iter().any(|name| name == SERVICES_FILE) {
        loaded.to_generate.push(SERVICES_FILE.to_owned());
    }
    let has_file = |name: &str| loaded.set.file.iter().any(|file| file.name() == name);
    if has_file(SERVICES_FILE) {
        return Ok(());
    }
    let Loaded { mut set, notices, .. } = read_over(&loaded.set.file)?;
    set.file.retain(|file| !has_file(file.name()));
    // The only warning says that the schemas are those of an older release.
    if !notices.is_empty() && !are_like_built_in(&loaded.set.file)? {
        loaded.notices.extend(notices);
    }
    loaded.set.file.append(&mut set.file);
    Ok(())
}

/// Reports whether each of Riak's files among `schemas` has the same messages and fields as the built-in file. `protoc`
/// does not say where it has found a file.
fn are_like_built_in(schemas: &[FileDescriptorProto]) -> Result<bool, Diagnostics> {
    let built_in = read_over(&[])?.set.file;
    let mut riaks = schemas.iter().filter(|file| is_riak_schema(file.name()));
    Ok(riaks.all(|file| built_in.iter().any(|it| it.name() == file.name() && outline(it) == outline(file))))
}

/// Reads `riak_services.proto` as an overlay for the [outlines](outline) of `schemas`. Reads nothing from disk.
fn read_over(schemas: &[FileDescriptorProto]) -> Result<Loaded, Diagnostics> {
    // An outline has no options, so the files that declare options are read from their built-in texts.
    let has_outline = |name: &str| name != OPTIONS_FILE && files::built_in_text(STANDARD_FILES, name).is_none();
    let described = schemas.iter().filter(|file| has_outline(file.name()));
    let outlines: Vec<(&str, String)> = described.map(|file| (file.name(), outline(file))).collect();

    // A file that the user's release lacks must not be taken from another release.
    let has_copies = schemas.iter().any(|file| is_riak_schema(file.name()));
    let importable = builtin::FILES.iter().copied().filter(|(name, _)| !has_copies || !is_riak_schema(name));

    let inputs = outlines.iter().map(|(name, text)| (*name, text.as_str(), UnitRole::Input));
    let roots = inputs.chain([(SERVICES_FILE, builtin::services_text(), UnitRole::Overlay)]);
    let graph = Graph::of_texts(roots, &importable.collect::<Vec<_>>());
    super::describe(graph, builtin::FILES).map_err(|failed| failed.errors)
}

/// Returns the text of a schema that has all that the overlay can refer to in `file`: the names of its top-level
/// messages and of their fields.
fn outline(file: &FileDescriptorProto) -> String {
    let mut text = String::new();
    if !file.package().is_empty() {
        let _ = write!(text, "package {};", file.package());
    }
    for import in file.public_dependency.iter().filter_map(|&at| file.dependency.get(usize::try_from(at).ok()?)) {
        let _ = write!(text, "import public \"{}\";", import.as_bytes().escape_ascii());
    }
    for message in &file.message_type {
        let _ = write!(text, "message {} {{", message.name());
        for field in &message.field {
            let _ = write!(text, "optional bytes {} = {};", field.name(), field.number());
        }
        text.push('}');
    }
    text
}
