//! Makes the built-in `riak_services.proto` usable with the schemas of any release of Riak.
//!
//! Riak's own `.proto` files only declare messages. The generator's `riak_services.proto`, here called the *services
//! file*, imports them and adds the message codes and the methods. It is written for the newest version of Riak's
//! files, which is built into the generator. But users may have *copies*: files with the same names, such as
//! `riak_kv.proto`, from the release that they run. A copy takes the place of the built-in file.
//!
//! A copy from an older release lacks messages and fields that the services file refers to. What happens then depends
//! on the role in which the parser reads the services file:
//!
//! - In an *input*, which is a file that the user passes to the generator, a reference to a missing message is an
//!   error. The same holds for a file that an input imports.
//! - An *overlay* is *pruned* first: the parser removes each method and option that refers to something missing.
//!
//! For example, the `riak_kv.proto` of an old release has no `RpbCoverageReq`. As an input, the services file would
//! fail to compile. As an overlay, it only loses the method `Coverage`, and a warning says so.
//!
//! Schemas are read either by the generator's own parser or by `protoc`, and this file has an entry point for each:
//!
//! - [`make_overlay_if_needed`] runs before the generator's parser, and chooses the role of the services file.
//! - [`add_services_file`] runs after `protoc`, which cannot prune. It reads the services file with the generator's
//!   parser instead, and adds the result to the descriptors (parsed schemas) that `protoc` has produced.

use std::fmt::Write as _;
use std::path::Path;

use protobuf::descriptor::FileDescriptorProto;

use super::graph::{Graph, Unit, UnitRole};
use super::{Loaded, Sources, files, overlay};
use crate::Diagnostics;
use crate::builtin::{self, OPTIONS_FILE, SERVICES_FILE, STANDARD_FILES, is_riak_schema};

// Before the generator's parser reads the schemas.

/// Returns `sources` with the services file among the overlays, if it needs pruning and is an input or an import.
pub(crate) fn make_overlay_if_needed<'a>(sources: &Sources<'a>) -> Sources<'a> {
    let mut inputs = Vec::new();
    let mut overlays = sources.overlays.clone();
    for path in &sources.files {
        if is_services_file_to_prune(sources, path) {
            overlays.push(path.clone());
        } else {
            inputs.push(path.clone());
        }
    }
    // A user's schema may import the services file, for example for the message `riak.RpbDelResp`. If the file is
    // listed as an overlay as well, the import gets the pruned file.
    if is_services_file_to_prune(sources, Path::new(SERVICES_FILE)) && is_services_file_only_imported(sources) {
        overlays.push(SERVICES_FILE.into());
    }
    Sources { files: inputs, overlays, ..sources.clone() }
}

/// Reports whether `path` is the unedited services file, and refers to something that the user's copies lack.
///
/// If nothing is missing, the file must keep its role, because an input and an overlay import different files. Suppose
/// that a user has copied only `riak_kv.proto`, to add a field. An input still imports the built-in `riak_dt.proto`. An
/// overlay would take the copy for a release that has no `riak_dt.proto`, and lose the methods for that file.
pub(super) fn is_services_file_to_prune(sources: &Sources<'_>, path: &Path) -> bool {
    let has_copies = || files::copies_of_riaks_schemas(sources).next().is_some();
    if !path.ends_with(SERVICES_FILE) || !has_copies() {
        return false;
    }
    // Only parsing shows what is missing. So the file and its imports are parsed once on trial, and errors are ignored.
    // The real run parses them again, because a file's role has to be known before its imports are read.
    let only_this_file = Sources { files: vec![path.to_owned()], overlays: Vec::new(), ..sources.clone() };
    let trial = Graph::read(&only_this_file);
    // A graph has a unit for each parsed file, and lists its inputs first.
    let input_index = 0;
    let is_unedited = trial.units.get(input_index).is_some_and(Unit::is_built_in_services_file);
    is_unedited && !overlay::matches_schemas(&trial, input_index)
}

/// Reports whether a schema imports the services file, although that file is neither an input nor an overlay.
fn is_services_file_only_imported(sources: &Sources<'_>) -> bool {
    // This needs a trial of its own, because the one in `is_services_file_to_prune` leaves out the user's inputs.
    let trial = Graph::read(sources);
    trial.units.iter().any(|unit| unit.is_built_in_services_file() && unit.role == UnitRole::Import)
}

// After `protoc` has read the schemas.

/// Adds the pruned services file to the descriptors that `protoc` has produced, and marks it for code generation. Also
/// adds those of its imports that `protoc` has not read, and a warning if an older release costs it methods.
///
/// # Errors
///
/// Returns an error for each message that both a user's file and an added file declare.
pub(crate) fn add_services_file(loaded: &mut Loaded) -> Result<(), Diagnostics> {
    if !loaded.to_generate.iter().any(|name| name == SERVICES_FILE) {
        loaded.to_generate.push(SERVICES_FILE.to_owned());
    }
    let from_protoc = &loaded.set.file;
    if find_file(from_protoc, SERVICES_FILE).is_some() {
        // `protoc` has read a services file itself, which the user may have edited. That file is used as it is.
        return Ok(());
    }

    let pruned = parse_services_file_for(from_protoc)?;
    // The only warning of pruning lists the lost methods, and blames an older release. That would be false if a schema
    // merely imports the built-in `riak.proto`: methods are then lost because `protoc` has not read Riak's other files.
    if !pruned.notices.is_empty() && has_other_release(from_protoc)? {
        loaded.notices.extend(pruned.notices);
    }
    // For each file that `protoc` has read, `pruned` has only a stub, which must not replace the real descriptor.
    let mut new_files = pruned.set.file;
    new_files.retain(|file| find_file(from_protoc, file.name()).is_none());
    loaded.set.file.append(&mut new_files);
    Ok(())
}

/// Returns the descriptors of the whole services file and of all built-in files that it imports.
///
/// # Errors
///
/// Returns an error only if a built-in file is invalid, which is a bug of the generator.
pub(crate) fn parse_built_in_schemas() -> Result<Loaded, Diagnostics> {
    parse_services_file(&[], builtin::FILES)
}

/// Returns the descriptors of the services file, pruned to fit the files that `protoc` has read, and of its imports.
fn parse_services_file_for(from_protoc: &[FileDescriptorProto]) -> Result<Loaded, Diagnostics> {
    let stubs: Vec<Stub<'_>> = from_protoc.iter().filter(|file| needs_stub(file.name())).map(Stub::of).collect();

    // If `protoc` has read some of Riak's files, these count as the whole release. A file that is not among them must
    // stay missing, because the built-in file would add methods that the user's Riak may not have.
    let mut importable = builtin::FILES.to_vec();
    if from_protoc.iter().any(|file| is_riak_schema(file.name())) {
        importable.retain(|(name, _text)| !is_riak_schema(name));
    }
    parse_services_file(&stubs, &importable)
}

/// Parses the services file as an overlay. Each of its imports is looked up among the `stubs`, and then among the
/// `importable` files, which are pairs of a name and a text. Nothing is read from disk.
fn parse_services_file(stubs: &[Stub<'_>], importable: &[(&str, &str)]) -> Result<Loaded, Diagnostics> {
    let inputs = stubs.iter().map(|stub| (stub.file_name, stub.text.as_str(), UnitRole::Input));
    let services_file = (SERVICES_FILE, builtin::services_text(), UnitRole::Overlay);
    let graph = Graph::of_texts(inputs.chain([services_file]), importable);
    // This step prunes the overlay, checks all files, and creates their descriptors.
    super::describe(graph, builtin::FILES).map_err(|failed| failed.errors)
}

/// Reports whether one of Riak's files that `protoc` has read declares other messages or fields than the built-in file
/// of that name. The contents have to be compared, because `protoc` does not say where it has found a file.
fn has_other_release(from_protoc: &[FileDescriptorProto]) -> Result<bool, Diagnostics> {
    let built_in = parse_built_in_schemas()?.set.file;
    let mut riaks_files = from_protoc.iter().filter(|file| is_riak_schema(file.name()));
    Ok(riaks_files.any(|file| find_file(&built_in, file.name()).map(Stub::of) != Some(Stub::of(file))))
}

fn find_file<'d>(descriptors: &'d [FileDescriptorProto], name: &str) -> Option<&'d FileDescriptorProto> {
    descriptors.iter().find(|file| file.name() == name)
}

/// Reports whether a file that `protoc` has read is passed to the parser as a stub. `riak_options.proto` and protobuf's
/// standard files are parsed from their built-in texts instead, because they declare the options that the services file
/// uses, and a stub would leave these declarations out.
fn needs_stub(file_name: &str) -> bool {
    let is_standard_file = STANDARD_FILES.iter().any(|(name, _text)| *name == file_name);
    file_name != OPTIONS_FILE && !is_standard_file
}

/// A minimal `.proto` text that stands in for a file that `protoc` has read.
///
/// The parser needs text, but `protoc` passes on only descriptors. Pruning only asks whether a top-level message or one
/// of its fields exists. So a stub keeps their names, and gives every field the same type:
///
/// ```proto
/// message RpbGetReq { required bytes bucket = 1; optional uint32 r = 3; } // the real file
/// message RpbGetReq { optional bytes bucket = 1; optional bytes r = 3; }  // its stub
/// ```
#[derive(PartialEq)]
struct Stub<'d> {
    file_name: &'d str,
    text: String,
}

impl<'d> Stub<'d> {
    fn of(file: &'d FileDescriptorProto) -> Self {
        // The results of `write!` are ignored, because writing to a `String` cannot fail.
        let mut text = String::new();
        if !file.package().is_empty() {
            let _ = write!(text, "package {};", file.package());
        }
        // Public imports are kept, because the services file sees their messages as if this file declared them.
        for import in public_imports(file) {
            let _ = write!(text, "import public \"{}\";", import.as_bytes().escape_ascii());
        }
        for message in &file.message_type {
            let _ = write!(text, "message {} {{", message.name());
            for field in &message.field {
                let _ = write!(text, "optional bytes {} = {};", field.name(), field.number());
            }
            text.push('}');
        }
        Self { file_name: file.name(), text }
    }
}

/// Returns the names in a file's `import public` statements. A descriptor has them as indexes into all its imports.
fn public_imports(file: &FileDescriptorProto) -> impl Iterator<Item = &String> {
    file.public_dependency.iter().filter_map(|&index| file.dependency.get(usize::try_from(index).ok()?))
}
