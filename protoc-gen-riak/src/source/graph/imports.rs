//! Follows import statements: finds and reads the imported files, and reports those that are missing.
//!
//! For `import "a/b.proto";`, the first of these applies:
//!
//! 1. The graph already has a file of that name.
//! 2. An include directory has the file.
//! 3. The generator has a built-in text of that name: one of Riak's schemas, or a standard file of protobuf.
//! 4. The file is missing. That is an error at the statement, unless the statement is in an overlay.
//!
//! Step 3 does not apply to Riak's messages if the user has their own copies, which [`release`] explains.

use super::{Graph, Unit, UnitRole};
use crate::builtin::STANDARD_FILES;
use crate::source::ast::Name;
use crate::source::text::SourceText;
use crate::source::{Sources, files, release};

impl Graph {
    /// Reads all files that the unit `root` imports, directly or indirectly. Sets [`Unit::imports`] of `root`, and of
    /// each unit that this adds.
    pub(super) fn read_imports(&mut self, sources: &Sources<'_>, root: usize) {
        let mut pending = vec![root];
        while let Some(importer) = pending.pop() {
            // Only an overlay can lose the methods that the user's release lacks. An edited file keeps its role, because
            // a reference to something missing may be the user's mistake.
            if self.has_own_copy && self.units[importer].is_built_in_services_file() {
                self.units[importer].role = UnitRole::Overlay;
            }
            let first_new_unit = self.units.len();
            let statements = self.units[importer].file().into_iter().flat_map(|file| &file.imports);
            let names: Vec<Name> = statements.map(|statement| statement.name.clone()).collect();
            let imports = names.iter().map(|name| self.follow_import(sources, importer, name)).collect();
            self.units[importer].imports = imports;
            pending.extend(first_new_unit..self.units.len());
        }
    }

    /// Returns the index of the unit that a statement imports, and adds that unit if it is new.
    fn follow_import(&mut self, sources: &Sources<'_>, importer: usize, name: &Name) -> Option<usize> {
        if let Some(&known) = self.by_name.get(&name.text) {
            return Some(known);
        }
        let added = self.add_imported_file(sources, &name.text);
        if added.is_none() && self.units[importer].role != UnitRole::Overlay {
            let text = release::missing_file_text(sources, &name.text)
                .unwrap_or_else(|| self.missing_import_text(sources, importer, &name.text));
            self.errors.push(self.units[importer].source.diagnose(name.span.start, text));
        }
        added
    }

    /// Adds the file with this name from an include directory, or otherwise from the built-in texts.
    fn add_imported_file(&mut self, sources: &Sources<'_>, name: &str) -> Option<usize> {
        if files::name_error(name).is_some() {
            return None;
        }
        let Some(path) = files::find_on_disk(sources, name) else {
            let (text, role) = match files::built_in_text(sources.builtin, name) {
                Some(text) => (text, UnitRole::Import),
                None => (files::built_in_text(STANDARD_FILES, name)?, UnitRole::Standard),
            };
            return Some(self.parse_and_add(SourceText::new(name, name, text), role));
        };
        Some(match files::read(name, &path) {
            Ok(source) => self.parse_and_add(source, UnitRole::Import),
            // The file gets an empty unit, so that its importers do not report it as missing as well.
            Err(reason) => {
                let shown_path = files::display_path(&path);
                self.report_unreadable(shown_path.clone(), &reason);
                let source = SourceText::new(name, shown_path, "");
                self.add(Unit { source, parsed: None, role: UnitRole::Import, imports: Vec::new() })
            }
        })
    }

    /// Returns the error for an import that is not found, with the file that was probably meant.
    fn missing_import_text(&self, sources: &Sources<'_>, importer: usize, name: &str) -> String {
        let reason = files::name_error(name).map_or_else(
            || format!("`{name}` is in no include directory (searched: {})", files::list_dirs(&sources.include)),
            str::to_owned,
        );
        // For `c.proto`, this finds a `sub/c.proto` that the graph already has.
        let known_in_other_dir = || {
            let suffix = format!("/{}", name.rsplit('/').next().unwrap_or(name));
            self.by_name.keys().filter(|known| known.ends_with(&suffix)).min().cloned()
        };
        let importer_name = &self.units[importer].source.name;
        let suggestion =
            self.suggestions.search(|| files::suggest_import(sources, importer_name, name).or_else(known_in_other_dir));
        match suggestion {
            Some(suggestion) if suggestion.ends_with(&format!("/{name}")) => {
                format!("{reason}: write `{suggestion}`, or add the directory that holds it")
            }
            Some(suggestion) => format!("{reason}: did you mean `{suggestion}`?"),
            None if files::name_error(name).is_some() => reason,
            None if name.starts_with("google/protobuf/") => {
                format!("{reason}: add the directory `include` of protobuf's release, or correct the name")
            }
            None => format!("{reason}: add the directory that holds it, or correct the name"),
        }
    }
}
