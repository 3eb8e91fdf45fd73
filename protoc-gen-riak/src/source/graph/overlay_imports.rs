//! Keeps an overlay from mixing the schemas of two releases of Riak.
//!
//! An *overlay* is a file that adds services and options to the schemas that it imports. For example,
//! `riak_services.proto` imports all of Riak's schemas. The newest release of these is built into the generator, but a
//! user may have *copies* from an older release in an include directory.
//!
//! Suppose that the user has copies of `riak.proto` and `riak_kv.proto`, but their release has no `riak_ts.proto`. With
//! the built-in `riak_ts.proto`, the client would get methods that the user's Riak does not have. So the overlay goes
//! without that file, in three steps:
//!
//! 1. While imports are read, the overlay's import is left unresolved: [`is_skipped`].
//! 2. If another file has imported the built-in file, the overlay gets it after all: [`Graph::link_skipped_imports`].
//! 3. Otherwise, the import statement is removed, with all that depends on it: [`Graph::replace_overlay_text`].
//!
//! Invariant: after each step, `Unit::imports` has one element for each import statement of the overlay.

use super::{Graph, UnitRole};
use crate::builtin::is_riak_schema;
use crate::source::{Sources, files, parser};

/// Reports whether `name` is one of Riak's schemas, and the user has copies of others, but not of this one.
pub(super) fn is_skipped(sources: &Sources<'_>, name: &str) -> bool {
    is_riak_schema(name)
        && files::find_on_disk(sources, name).is_none()
        && files::copies_of_riaks_schemas(sources).next().is_some()
}

impl Graph {
    /// Looks up the imports of each overlay again, now that the graph has all files.
    pub(super) fn link_skipped_imports(&mut self) {
        for overlay in self.units.iter_mut().filter(|unit| unit.role == UnitRole::Overlay) {
            let statements = overlay.file().into_iter().flat_map(|file| &file.imports);
            overlay.imports = statements.map(|statement| self.by_name.get(&statement.name.text).copied()).collect();
        }
    }

    /// Replaces the text of the overlay at `index`. In `text`, the caller has overwritten the statements of all
    /// unresolved imports with spaces, and has kept the other import statements.
    pub(crate) fn replace_overlay_text(&mut self, index: usize, text: String) {
        let overlay = &mut self.units[index];
        overlay.source.set_text(text);
        // Syntax errors have already been reported for the original text.
        let (parsed, _errors) = parser::parse(&overlay.source);
        overlay.parsed = parsed;
        overlay.imports.retain(Option::is_some);
    }
}
