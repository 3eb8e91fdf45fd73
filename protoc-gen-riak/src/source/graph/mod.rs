//! [`Graph`]: all `.proto` files that the generator reads, and which of them imports which.
//!
//! Each file is a [`Unit`], and is identified by its index in [`Graph::units`]. The *roots* are the files that the user
//! has named: the inputs, and the overlays, which add services and options to other schemas. For example, if the input
//! `shop.proto` imports `item.proto`:
//!
//! | index | name                               | role       | imports     |
//! |-------|------------------------------------|------------|-------------|
//! | 0     | `shop.proto`                       | `Input`    | `[Some(1)]` |
//! | 1     | `item.proto`                       | `Import`   | `[]`        |
//! | 2     | `google/protobuf/descriptor.proto` | `Standard` | `[]`        |
//!
//! Building a graph never fails. Errors, such as a missing or cyclic import, are collected in [`Graph::errors`], so
//! that the user sees all of them at once.

mod duplicates;
mod import_order;
mod imports;
mod overlay_imports;
mod unit;

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};

pub(crate) use duplicates::shares_names;
pub(crate) use unit::{Unit, UnitRole};

use super::ast::ImportKind;
use super::text::SourceText;
use super::{Sources, files, parser, release};
use crate::Diagnostic;
use crate::builtin::{DESCRIPTOR_FILE, SERVICES_FILE, STANDARD_FILES};
use crate::suggestions::SuggestionBudget;

#[derive(Default)]
pub(crate) struct Graph {
    /// The roots, followed by the files that they import, directly or indirectly.
    pub(crate) units: Vec<Unit>,
    /// The indexes of the roots and of all their imports. Each unit comes after the units that it imports.
    pub(crate) imports_first: Vec<usize>,
    pub(crate) errors: Vec<Diagnostic>,
    /// Whether Riak's messages come from the user's files: see [`release`].
    pub(crate) has_own_copy: bool,
    /// The index of each unit, by the name that an import statement would have for it.
    by_name: HashMap<String, usize>,
    /// Limits the searches for a similar name, which the error about a missing import suggests.
    suggestions: SuggestionBudget,
}

impl Graph {
    /// Reads the inputs, the overlays and all their imports.
    pub(crate) fn read(sources: &Sources<'_>) -> Self {
        let mut sources = sources.clone();
        if sources.include.is_empty() {
            sources.include.push(PathBuf::from("."));
        }
        let builtin = release::importable(&sources);
        let sources = &Sources { builtin: &builtin, ..sources };
        let mut graph = Self { has_own_copy: release::own_copy(sources).is_some(), ..Self::default() };
        for path in &sources.files {
            graph.add_root(files::read_input(sources, path), path, UnitRole::Input);
        }
        let input_count = graph.units.len();
        for path in &sources.overlays {
            graph.add_root(files::read_overlay(sources, path), path, UnitRole::Overlay);
        }
        let services = (input_count..graph.units.len()).find(|&root| graph.units[root].is_built_in_services_file());
        for root in (0..graph.units.len()).filter(|&root| Some(root) != services) {
            graph.read_imports(sources, root);
        }
        if let Some(services) = services {
            graph.read_imports_of_services_file(sources, services);
        }
        graph.errors.extend(release::unintended_built_in_error(&graph, sources));
        graph.checked_and_ordered()
    }

    /// Reads the inputs of `sources`, and the overlay `riak_services.proto`. The overlay and its imports are looked up
    /// only in `riak_include`, and then among the built-in texts.
    pub(crate) fn read_with_services(sources: &Sources<'_>, riak_include: &[PathBuf]) -> Self {
        let riak_sources = Sources { include: riak_include.into(), builtin: sources.builtin, ..Sources::default() };
        let riak_sources = Sources { builtin: &release::importable(&riak_sources), ..riak_sources };
        let mut graph = Self { has_own_copy: release::own_copy(&riak_sources).is_some(), ..Self::default() };
        for path in &sources.files {
            graph.add_root(files::read_input(sources, path), path, UnitRole::Input);
        }
        let input_count = graph.units.len();
        let services = files::read_by_name(&riak_sources, SERVICES_FILE).expect("the overlay is built in");
        graph.add_root(services, Path::new(SERVICES_FILE), UnitRole::Overlay);
        for root in 0..graph.units.len() {
            graph.read_imports(if root < input_count { sources } else { &riak_sources }, root);
        }
        graph.checked_and_ordered()
    }

    /// Like [`Self::read`], but reads nothing from disk. Each root is a name, a text and a role. `builtin` has the name
    /// and the text of each file that can be imported, besides protobuf's standard files.
    pub(crate) fn of_texts<'t>(
        roots: impl Iterator<Item = (&'t str, &'t str, UnitRole)>,
        builtin: &[(&str, &str)],
    ) -> Self {
        let mut graph = Self::default();
        for (name, text, role) in roots {
            graph.parse_and_add(SourceText::new(name, name, text), role);
        }
        for root in 0..graph.units.len() {
            graph.read_imports(&Sources { builtin, ..Sources::default() }, root);
        }
        graph.checked_and_ordered()
    }

    /// Checks and orders a graph whose imports have been read.
    fn checked_and_ordered(mut self) -> Self {
        self.merge_duplicates();
        // `descriptor.proto` declares protobuf's own options, so it is needed even if no file imports it.
        let descriptor = files::built_in_text(STANDARD_FILES, DESCRIPTOR_FILE);
        if let Some(text) = descriptor.filter(|_| !self.by_name.contains_key(DESCRIPTOR_FILE)) {
            self.parse_and_add(SourceText::new(DESCRIPTOR_FILE, DESCRIPTOR_FILE, text), UnitRole::Standard);
        }
        self.order_units();
        self
    }

    /// Adds an input or an overlay. `source` is the result of reading `path`.
    fn add_root(&mut self, source: Result<SourceText, String>, path: &Path, role: UnitRole) {
        match source {
            Ok(source) => match self.by_name.get(&source.name) {
                Some(&known) if self.units[known].source.text() != source.text() => {
                    let other = &self.units[known].source.display_name;
                    let reason = format!("has the same name as `{other}`, which is read as well: rename one");
                    self.report_unreadable(source.display_name, &reason);
                }
                // An overlay may be among the inputs too, as with the pattern `*.proto`. The later role applies.
                Some(&known) => self.units[known].role = role,
                None => _ = self.parse_and_add(source, role),
            },
            Err(reason) => self.report_unreadable(files::display_path(path), &reason),
        }
    }

    /// Adds a file and its syntax errors, and returns its index. Does not follow its imports.
    fn parse_and_add(&mut self, source: SourceText, role: UnitRole) -> usize {
        let (parsed, errors) = parser::parse(&source);
        self.errors.extend(errors.into_iter().map(|error| source.diagnose(error.offset, error.message)));
        self.add(Unit { source, parsed, role, imports: Vec::new() })
    }

    fn add(&mut self, unit: Unit) -> usize {
        let index = self.units.len();
        self.by_name.insert(unit.source.name.clone(), index);
        self.units.push(unit);
        index
    }

    /// Adds an error about a whole file. `reason` continues the sentence "the file …".
    fn report_unreadable(&mut self, shown_path: String, reason: &str) {
        self.errors.push(Diagnostic::new(shown_path, 0, 0, format!("the file {reason}")));
    }

    /// Returns the units whose declarations the unit at `index` may use: the unit itself, its imports, and all that
    /// these re-export with `import public`.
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
        let fully_visible = self.visible_units_through(index, |kind| kind != ImportKind::Option);
        self.visible_units(index).difference(&fully_visible).copied().collect()
    }

    /// Like [`Self::visible_units`], but follows only those of the unit's own imports whose kind `is_included` accepts.
    fn visible_units_through(&self, index: usize, is_included: impl Fn(ImportKind) -> bool) -> HashSet<usize> {
        let mut visible = HashSet::from([index]);
        let mut pending: Vec<usize> = self.units[index].imported_units(is_included).collect();
        while let Some(unit) = pending.pop() {
            if visible.insert(unit) {
                pending.extend(self.units[unit].imported_units(|kind| kind == ImportKind::Public));
            }
        }
        visible
    }
}
