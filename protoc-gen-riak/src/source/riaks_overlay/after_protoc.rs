//! Adds the generator's `riak_services.proto`, the *services file*, to the schemas that `protoc` has read.
//!
//! The services file imports Riak's own `.proto` files, whose newest versions are built into the generator. A user's
//! files may come from an older release. For example, an old `riak_kv.proto` has no `RpbCoverageReq`, so `protoc` would
//! reject the method `Coverage` of the services file. The generator's own parser can *prune* the file instead, which
//! removes each method and option that refers to something missing.
//!
//! | `protoc` has read    | the services file is      | it imports Riak's files from     |
//! |----------------------|---------------------------|----------------------------------|
//! | a services file      | that file, as it is       | the files that `protoc` has read |
//! | some of Riak's files | the built-in file, pruned | only those files, as stubs       |
//! | none of Riak's files | the built-in file, whole  | the built-in files               |
//!
//! `protoc` passes on *descriptors*, which are parsed schemas, but the parser needs text. A [`Stub`] is a text that is
//! made from a descriptor, and has only the names of its messages and fields.

use super::stub::Stub;
use crate::Diagnostics;
use crate::builtin::{self, OPTIONS_FILE, SERVICES_FILE, STANDARD_FILES, is_riak_schema};
use crate::descriptor::FileDescriptorProto;
use crate::source::graph::{Graph, UnitRole};
use crate::source::{Loaded, Sources, describe, files};

/// Adds the pruned services file to `loaded`, which is the result of `protoc`, and marks it for code generation. Also
/// adds those of its imports that `protoc` has not read, and a warning if an older release costs it methods that
/// the setting `only` selects.
///
/// # Errors
///
/// Returns an error for each message that both a user's file and an added file declare.
pub(crate) fn add_services_file(loaded: &mut Loaded, only: &[String]) -> Result<(), Diagnostics> {
    if !loaded.to_generate.iter().any(|name| name == SERVICES_FILE) {
        loaded.to_generate.push(SERVICES_FILE.to_owned());
    }
    let from_protoc = &loaded.set.file;
    if find_file(from_protoc, SERVICES_FILE).is_some() {
        // The first row of the table. The user may have edited this file, so the built-in file must not replace it.
        return Ok(());
    }

    let pruned = parse_services_file_for(from_protoc, only)?;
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
    parse_services_file(&[], builtin::FILES, &[])
}

/// Returns the descriptors of the services file, pruned to fit the files that `protoc` has read, and of its imports.
fn parse_services_file_for(from_protoc: &[FileDescriptorProto], only: &[String]) -> Result<Loaded, Diagnostics> {
    let stubs: Vec<Stub<'_>> = from_protoc.iter().filter(|file| needs_stub(file.name())).map(Stub::of).collect();

    let mut importable = builtin::FILES.to_vec();
    // This condition tells the second row of the table from the third. The files that `protoc` has read count as the
    // user's whole release, because a built-in file would add methods that the user's Riak may not have.
    if from_protoc.iter().any(|file| is_riak_schema(file.name())) {
        importable.retain(|(name, _text)| !is_riak_schema(name));
    }
    parse_services_file(&stubs, &importable, only)
}

/// Parses and prunes the services file. Each of its imports is looked up among the `stubs`, and then among the
/// `importable` files, which are pairs of a name and a text. Nothing is read from disk.
fn parse_services_file(
    stubs: &[Stub<'_>],
    importable: &[(&str, &str)],
    only: &[String],
) -> Result<Loaded, Diagnostics> {
    let inputs = stubs.iter().map(|stub| (stub.file_name, stub.text.as_str(), UnitRole::Input));
    // The parser prunes only files in this role.
    let services_file = (
        SERVICES_FILE,
        files::built_in_text(builtin::FILES, SERVICES_FILE).expect("it is built in"),
        UnitRole::Overlay,
    );
    let mut graph = Graph::of_texts(inputs.chain([services_file]), importable);
    // This enables the warning about lost methods. `add_services_file` checks whether it is true.
    graph.has_own_copy = true;
    // This step prunes the services file, checks all files, and creates their descriptors.
    describe(graph, &Sources { builtin: builtin::FILES, only, ..Sources::default() }).map_err(|failed| failed.errors)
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
