//! The files of a run and their imports.
//!
//! Cyclic and missing imports are errors. They are collected, so that one run reports all of them.

mod duplicates;
mod import_order;

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};

use super::Sources;
use super::ast::{File, ImportKind, Name};
use super::files;
use super::parser::{self, ParsedFile};
use super::text::{SourceText, Span};
use crate::builtin::{self, DESCRIPTOR_FILE, SERVICES_FILE, STANDARD_FILES, is_riak_schema};
use crate::suggestions::SuggestionBudget;
use crate::{Diagnostic, encoding};

/// The reason why a unit is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum UnitRole {
    Input,
    Overlay,
    Import,
    /// Imported, and among the standard files.
    Standard,
}

/// A file of the run, with its syntax tree and its imports.
pub(crate) struct Unit {
    pub(crate) source: SourceText,
    /// `None` if the file cannot be read, or if its syntax or edition is unknown.
    pub(crate) parsed: Option<ParsedFile>,
    pub(crate) role: UnitRole,
    /// The unit of each import statement, or `None` for a missing file.
    pub(crate) imports: Vec<Option<usize>>,
}

impl Unit {
    pub(crate) fn file(&self) -> Option<&File> {
        self.parsed.as_ref().map(|parsed| &parsed.file)
    }

    /// Returns the units that this unit imports with statements whose kind `is_included` accepts.
    fn imported_units(&self, is_included: impl Fn(ImportKind) -> bool) -> impl Iterator<Item = usize> {
        let imports = self.file().into_iter().flat_map(|file| &file.imports).zip(&self.imports);
        imports.filter(move |(import, _)| is_included(import.kind)).filter_map(|(_, unit)| *unit)
    }

    /// Reports whether the unit is an input file or an overlay, and not only an import.
    pub(crate) fn is_root(&self) -> bool {
        matches!(self.role, UnitRole::Input | UnitRole::Overlay)
    }

    /// Reports whether the unit is the built-in `riak_services.proto`, or an unchanged copy of it.
    pub(crate) fn is_built_in_services_file(&self) -> bool {
        self.source.name == SERVICES_FILE && self.source.text() == builtin::services_text()
    }

    /// Reports whether the names of all declarations and imports of the unit are known.
    pub(crate) fn is_complete(&self) -> bool {
        self.parsed.as_ref().is_some_and(|parsed| !parsed.skipped.may_declare_anything)
            && self.imports.iter().all(Option::is_some)
    }

    /// Creates an error at an offset. Returns `None` for a standard file, because an error there always follows from a
    /// user's file that declares the same names.
    pub(crate) fn error(&self, offset: usize, message: impl Into<String>) -> Option<Diagnostic> {
        (self.role != UnitRole::Standard).then(|| self.source.diagnose(offset, message))
    }

    /// Returns a warning if the file is not UTF-8, because its texts may have been decoded wrongly.
    pub(crate) fn encoding_warning(&self) -> Option<Diagnostic> {
        let text = self.source.text();
        let &(first, _) = self.source.replaced_bytes(Span { start: 0, end: text.len() }).first()?;
        let shown: String = text[first..].chars().take_while(|char| !char.is_ascii()).take(20).collect();
        let message = format!("{} Here, that gives `{shown}`", encoding::NOT_UTF_8_WARNING);
        Some(self.source.diagnose(first, message))
    }

    /// Returns a warning if a comment hides the rest of the file. This happens with `//` if lines end with only a
    /// carriage return. `protoc` treats the text the same way.
    pub(crate) fn hidden_rest_warning(&self) -> Option<Diagnostic> {
        let text = self.source.text();
        let mut rest = text[self.parsed.as_ref()?.end..].trim_start();
        // Block comments are skipped, because they may contain `//`, for example in a URL.
        while let Some(block) = rest.strip_prefix("/*") {
            rest = block.split_once("*/")?.1.trim_start();
        }
        let comment = text.len() - rest.len();
        let hides_text = rest.starts_with("//") && !text.contains('\n') && rest.trim_end().contains('\r');
        let message = "this comment hides the rest of the file, because lines end with only a carriage return: save \
                       it with line feeds";
        hides_text.then(|| self.source.diagnose(comment, message))
    }
}

/// The files of a run.
#[derive(Default)]
pub(crate) struct Graph {
    /// The inputs, the overlays and all their imports.
    pub(crate) units: Vec<Unit>,
    /// The indexes of all units, each after its imports.
    pub(crate) imports_first: Vec<usize>,
    pub(crate) errors: Vec<Diagnostic>,
    by_name: HashMap<String, usize>,
    suggestions: SuggestionBudget,
}

impl Graph {
    /// Reads the inputs, the overlays and all their imports.
    pub(crate) fn read(sources: &Sources<'_>) -> Self {
        let mut sources = sources.clone();
        if sources.include.is_empty() {
            sources.include.push(PathBuf::from("."));
        }
        let sources = &sources;
        let mut graph = Self::default();
        for path in &sources.files {
            graph.add_root(files::read_input(sources, path), path, UnitRole::Input);
        }
        for path in &sources.overlays {
            graph.add_root(files::read_overlay(sources, path), path, UnitRole::Overlay);
        }
        graph.with_imports(sources)
    }

    /// Parses the `roots`, each with its name and text, and their imports from `builtin`. Reads nothing from disk.
    pub(crate) fn of_texts<'t>(
        roots: impl Iterator<Item = (&'t str, &'t str, UnitRole)>,
        builtin: &[(&str, &str)],
    ) -> Self {
        let mut graph = Self::default();
        for (name, text, role) in roots {
            graph.add(SourceText::new(name, name, text), role);
        }
        graph.with_imports(&Sources { builtin, ..Sources::default() })
    }

    /// Completes a graph that has only its roots.
    fn with_imports(mut self, sources: &Sources<'_>) -> Self {
        for root in 0..self.units.len() {
            self.read_imports(sources, root);
        }
        self.link_skipped_imports();
        self.unify_names();
        // `descriptor.proto` declares the built-in options, so it is needed even if no file imports it.
        let descriptor = files::built_in_text(STANDARD_FILES, DESCRIPTOR_FILE);
        if let Some(text) = descriptor.filter(|_| !self.by_name.contains_key(DESCRIPTOR_FILE)) {
            self.add(SourceText::new(DESCRIPTOR_FILE, DESCRIPTOR_FILE, text), UnitRole::Standard);
        }
        self.order_units();
        self
    }

    /// Lets overlays use the built-in schemas that they have skipped as those of another release, if a copy has turned
    /// out to import them.
    fn link_skipped_imports(&mut self) {
        for unit in self.units.iter_mut().filter(|unit| unit.role == UnitRole::Overlay) {
            let statements = unit.parsed.iter().flat_map(|parsed| &parsed.file.imports);
            unit.imports = statements.map(|import| self.by_name.get(&import.name.text).copied()).collect();
        }
    }

    /// Adds an input file or an overlay.
    fn add_root(&mut self, source: Result<SourceText, String>, path: &Path, role: UnitRole) {
        match source {
            Ok(source) => match self.by_name.get(&source.name) {
                // The inputs may contain the overlay as well, for example with the pattern `*.proto`.
                Some(&known) => self.units[known].role = role,
                None => _ = self.add(source, role),
            },
            Err(reason) => self.report_unreadable(files::display_path(path), &reason),
        }
    }

    fn report_unreadable(&mut self, shown: String, reason: &str) {
        self.errors.push(Diagnostic::new(shown, 0, 0, format!("the file {reason}")));
    }

    /// Parses a file and adds it.
    fn add(&mut self, source: SourceText, role: UnitRole) -> usize {
        let (parsed, errors) = parser::parse(&source);
        self.errors.extend(errors.into_iter().map(|error| source.diagnose(error.offset, error.message)));
        self.push(Unit { source, parsed, role, imports: Vec::new() })
    }

    fn push(&mut self, unit: Unit) -> usize {
        self.by_name.insert(unit.source.name.clone(), self.units.len());
        self.units.push(unit);
        self.units.len() - 1
    }

    /// Reads the imports of a unit, recursively.
    fn read_imports(&mut self, sources: &Sources<'_>, first: usize) {
        let mut queue = vec![first];
        while let Some(index) = queue.pop() {
            let unit = &self.units[index];
            let names = unit.file().map_or_else(Vec::new, |file| {
                file.imports.iter().map(|import| import.name.clone()).collect::<Vec<Name>>()
            });
            let is_overlay = unit.role == UnitRole::Overlay;
            // An overlay applies to the user's copies of Riak's schemas, if there are any. A file that their release
            // lacks must not be taken from another release.
            let has_copies = is_overlay && files::copies_of_riaks_schemas(sources).next().is_some();
            let mut targets = Vec::with_capacity(names.len());
            for name in names {
                let is_from_other_release =
                    || has_copies && files::find_on_disk(sources, &name.text).is_none() && is_riak_schema(&name.text);
                let target = match self.by_name.get(&name.text) {
                    Some(&known) => Some(known),
                    None if is_from_other_release() => None,
                    None => {
                        let added = self.add_import(sources, &name.text);
                        queue.extend(added);
                        added
                    }
                };
                if target.is_none() && !is_overlay {
                    let reason = self.missing_import(sources, index, &name.text);
                    let error = self.units[index].source.diagnose(name.span.start, reason);
                    self.errors.push(error);
                }
                targets.push(target);
            }
            self.units[index].imports = targets;
        }
    }

    /// Returns the error for an import that is not found, with the file that was probably meant.
    fn missing_import(&self, sources: &Sources<'_>, importer: usize, name: &str) -> String {
        let reason = files::name_error(name).map_or_else(
            || format!("`{name}` is in no include directory (searched: {})", files::list_dirs(&sources.include)),
            str::to_owned,
        );
        let in_other_dir = || {
            let suffix = format!("/{}", name.rsplit('/').next().unwrap_or(name));
            self.by_name.keys().filter(|known| known.ends_with(&suffix)).min().cloned()
        };
        let importer = &self.units[importer].source.name;
        let suggestion =
            self.suggestions.search(|| files::suggest_import(sources, importer, name).or_else(in_other_dir));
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

    /// Adds the file of an import, if there is one.
    fn add_import(&mut self, sources: &Sources<'_>, name: &str) -> Option<usize> {
        if files::name_error(name).is_some() {
            return None;
        }
        let Some(path) = files::find_on_disk(sources, name) else {
            let built_in = files::built_in_text(sources.builtin, name).map(|text| (text, UnitRole::Import));
            let (text, role) =
                built_in.or_else(|| Some((files::built_in_text(STANDARD_FILES, name)?, UnitRole::Standard)))?;
            return Some(self.add(SourceText::new(name, name, text), role));
        };
        Some(match files::read(name, &path) {
            Ok(source) => self.add(source, UnitRole::Import),
            Err(reason) => {
                let shown = files::display_path(&path);
                self.report_unreadable(shown.clone(), &reason);
                let source = SourceText::new(name, shown, "");
                self.push(Unit { source, parsed: None, role: UnitRole::Import, imports: Vec::new() })
            }
        })
    }

    /// Replaces the text of an overlay by a text of the same length without the missing imports.
    pub(crate) fn replace_text(&mut self, index: usize, text: String) {
        let unit = &mut self.units[index];
        unit.source.set_text(text);
        // Syntax errors have already been reported for the original text.
        unit.parsed = parser::parse(&unit.source).0;
        unit.imports.retain(Option::is_some);
    }

    /// Returns the units whose names a unit may use: the unit itself, its imports, and their public imports.
    pub(crate) fn visible_units(&self, index: usize) -> HashSet<usize> {
        self.visible_units_through(index, |_| true)
    }

    /// Returns the units that are visible to a unit only through `import option`, so that it can use only their
    /// options.
    pub(crate) fn option_only_units(&self, index: usize) -> HashSet<usize> {
        let mut imports = self.units[index].file().into_iter().flat_map(|file| &file.imports);
        if !imports.any(|import| import.kind == ImportKind::Option) {
            return HashSet::new();
        }
        let for_all = self.visible_units_through(index, |kind| kind != ImportKind::Option);
        self.visible_units(index).difference(&for_all).copied().collect()
    }

    /// Returns the units that are visible to a unit through imports whose kind `is_included` accepts.
    fn visible_units_through(&self, index: usize, is_included: impl Fn(ImportKind) -> bool) -> HashSet<usize> {
        let mut visible = HashSet::from([index]);
        let mut queue: Vec<usize> = self.units[index].imported_units(is_included).collect();
        while let Some(unit) = queue.pop() {
            if visible.insert(unit) {
                queue.extend(self.units[unit].imported_units(|kind| kind == ImportKind::Public));
            }
        }
        visible
    }
}
