//! Chooses which of Riak's files the built-in `riak_services.proto` imports, and removes an overlay's missing imports.
//!
//! `riak_services.proto` imports all files with Riak's messages. If it is an input, or another file imports it, it gets
//! all that can be found. If it is only listed as an overlay, it gets the same files as in the plugin, which knows only
//! the files that `protoc` has read:
//!
//! | the other roots and their imports include | the overlay imports |
//! |-------------------------------------------|---------------------|
//! | some of Riak's files                      | only these files    |
//! | none of Riak's files                      | all that are found  |

use super::Graph;
use crate::builtin::is_message_file;
use crate::source::{Sources, parser};

impl Graph {
    /// Reads the imports of the built-in overlay at `index`, which is no input. The imports of all other roots have to
    /// be read first.
    pub(super) fn read_imports_of_services_file(&mut self, sources: &Sources<'_>, index: usize) {
        let is_imported = self.units.iter().any(|unit| unit.imports.contains(&Some(index)));
        if is_imported || !self.has_message_files() {
            return self.read_imports(sources, index);
        }
        let builtin: Vec<_> = sources.builtin.iter().copied().filter(|(name, _)| !is_message_file(name)).collect();
        self.read_imports(&Sources { builtin: &builtin, ..Sources::default() }, index);
    }

    /// Reports whether the graph has one of the files with Riak's messages.
    pub(crate) fn has_message_files(&self) -> bool {
        self.units.iter().any(|unit| is_message_file(&unit.source.name))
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
