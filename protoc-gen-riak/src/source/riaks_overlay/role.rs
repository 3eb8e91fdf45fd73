//! Chooses whether the generator's `riak_services.proto`, the *services file*, is read as an overlay.
//!
//! The services file imports Riak's own `.proto` files, whose newest versions are built into the generator. A user may
//! have *copies* of these files from an older release. For example, an old `riak_kv.proto` has no `RpbCoverageReq`,
//! which the method `Coverage` of the services file refers to.
//!
//! That is an error if the services file is an *input*, which the user passes to the generator, or is imported by one.
//! From an *overlay*, the parser removes the method instead. So the role depends on the files that the user has:
//!
//! | the user has                  | role of the services file | it imports Riak's files from        |
//! |-------------------------------|---------------------------|-------------------------------------|
//! | no copies                     | unchanged                 | the built-in files                  |
//! | an edited services file       | unchanged                 | the copies, then the built-in files |
//! | copies that have all it needs | unchanged                 | the copies, then the built-in files |
//! | copies that lack something    | overlay                   | the copies, and what they import    |
//!
//! The last column is the reason why the file is not always an overlay. A user who has copied only `riak_kv.proto`, to
//! add a field, would lose the methods for the built-in `riak_dt.proto`.

use std::path::Path;

use crate::builtin::SERVICES_FILE;
use crate::source::graph::{Graph, Unit, UnitRole};
use crate::source::{Sources, files, overlay};

/// Returns `sources`, which lists the files to read, with the services file among the overlays if the table says so.
pub(crate) fn make_overlay_if_needed<'a>(sources: &Sources<'a>) -> Sources<'a> {
    let mut inputs = Vec::new();
    let mut overlays = sources.overlays.clone();
    for path in &sources.files {
        if is_services_file_newer_than_copies(sources, path) {
            overlays.push(path.clone());
        } else {
            inputs.push(path.clone());
        }
    }
    // A user's schema may import the services file, for example for the message `riak.RpbDelResp`. If the file is
    // listed as an overlay as well, the import gets that overlay.
    if is_services_file_newer_than_copies(sources, Path::new(SERVICES_FILE)) && is_services_file_only_imported(sources)
    {
        overlays.push(SERVICES_FILE.into());
    }
    Sources { files: inputs, overlays, ..sources.clone() }
}

/// Reports whether `path` is the unedited services file, and refers to something that the user's copies lack.
///
/// Only parsing shows that, so this function reads the file and its imports from disk, as if the file were an input.
/// The real run cannot use the result, because the role decides which files are imported.
pub(crate) fn is_services_file_newer_than_copies(sources: &Sources<'_>, path: &Path) -> bool {
    if !path.ends_with(SERVICES_FILE) {
        return false;
    }
    // No copies: the built-in files have all that the services file refers to.
    if files::copies_of_riaks_schemas(sources).next().is_none() {
        return false;
    }
    // A graph has a unit for each parsed file, and lists its inputs first. Its errors are left to the real run.
    let trial = Graph::read(&Sources { files: vec![path.to_owned()], overlays: Vec::new(), ..sources.clone() });
    let input_index = 0;
    // An edited services file: a reference to something missing may be the user's mistake, and has to stay an error.
    if !trial.units.get(input_index).is_some_and(Unit::is_built_in_services_file) {
        return false;
    }
    // The last two rows of the table.
    let copies_have_all_it_needs = overlay::matches_schemas(&trial, input_index);
    !copies_have_all_it_needs
}

/// Reports whether a schema imports the services file, although that file is neither an input nor an overlay. Parses
/// all of the user's files on trial to find their imports. The trial in [`is_services_file_newer_than_copies`] does not
/// read those files, so its result cannot be reused.
fn is_services_file_only_imported(sources: &Sources<'_>) -> bool {
    let trial = Graph::read(sources);
    trial.units.iter().any(|unit| unit.is_built_in_services_file() && unit.role == UnitRole::Import)
}
