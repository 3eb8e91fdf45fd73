//! Finds files that are read twice, under two names.
//!
//! This happens if an include directory is inside another one, or contains a copy of an imported file. Every
//! declaration of such a file would be a duplicate.
//!
//! Such a file causes a single error, and its importers use one name for it.

use std::path::Path;

use super::{Graph, UnitRole};
use crate::source::ast::File;
use crate::source::files::same_file;

impl Graph {
    /// Reports each file that is also read under a shorter name. Its importers then import the file with the shorter
    /// name.
    pub(super) fn merge_duplicates(&mut self) {
        for unit in 0..self.units.len() {
            let Some(other) = self.shorter_name(unit) else { continue };
            // The standard files always have the right name.
            let (duplicate, original) =
                if self.units[unit].role == UnitRole::Standard { (other, unit) } else { (unit, other) };
            let [duplicate_source, original_source] = [duplicate, original].map(|unit| &self.units[unit].source);
            let (name, other_name) = (&duplicate_source.name, &original_source.name);
            let [path, other_path] = [duplicate_source, original_source].map(|source| Path::new(&source.display_name));
            let reason = if same_file(path, other_path) {
                format!(
                    "is read twice, as `{name}` and as `{other_name}`: import it by one of these names, and put the \
                     include directory of that name first"
                )
            } else {
                format!("repeats `{other_name}`, which is read as well: leave it out, and import that one")
            };
            self.report_unreadable(duplicate_source.display_name.clone(), &reason);
            self.units[duplicate].parsed = None;
            self.units[duplicate].imports.clear();
            for target in self.units.iter_mut().flat_map(|unit| unit.imports.iter_mut().flatten()) {
                if *target == duplicate {
                    *target = original;
                }
            }
        }
    }

    /// Returns the unit whose name is a suffix of this unit's name, if both declare the same names.
    fn shorter_name(&self, unit: usize) -> Option<usize> {
        let file = self.units[unit].file()?;
        let name = &self.units[unit].source.name;
        let suffixes = name.match_indices('/').map(|(at, _)| &name[at + 1..]);
        let others = suffixes.filter_map(|suffix| self.by_name.get(suffix).copied());
        others.into_iter().find(|&other| self.units[other].file().is_some_and(|other| shares_names(file, other)))
    }
}

/// Reports whether two files declare a message or an enum with the same full name.
pub(crate) fn shares_names(one: &File, other: &File) -> bool {
    fn names(file: &File) -> impl Iterator<Item = &str> {
        let messages = file.messages.iter().map(|message| message.name.text.as_str());
        messages.chain(file.enums.iter().map(|declared| declared.name.text.as_str()))
    }
    one.package() == other.package() && names(one).any(|name| names(other).any(|other| other == name))
}
