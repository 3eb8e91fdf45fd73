//! Reads `.proto` files without `protoc`.
//!
//! ```text
//! files ── lexer ── parser ── graph ── overlay ── types ── descriptors
//! ```
//!
//! `lexer` and `parser` turn the text of a file into a syntax tree (`ast`). `graph` follows its imports, and `overlay`
//! removes parts of overlays that do not apply. `types` resolves names, and `descriptors` checks each element of the
//! tree and creates its descriptor.
//!
//! Invariant: [`load`] returns the same as `protoc --include_imports --include_source_info`, with two exceptions.
//! [`load`] includes options that `protoc` drops because they are only for parsers. The standard files that every
//! protobuf compiler provides have no source code info, unless they are in an include directory.
//! `tests/source_protoc.rs` compares the results of [`load`] and `protoc` for thousands of published files.

mod ast;
mod comments;
mod descriptors;
mod feature_options;
pub(crate) mod files;
mod graph;
mod lexer;
mod overlay;
mod parser;
#[cfg(feature = "protoc")]
pub(crate) mod protoc;
pub(crate) mod release;
pub(crate) mod riaks_overlay;
mod text;
mod types;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::PathBuf;

use crate::descriptor::FileDescriptorSet;
use crate::lookup::last_part;
use crate::{Diagnostic, Diagnostics, builtin};
use ast::{FieldType, scalar_name};
use graph::{Graph, Unit};
use types::Types;

/// The files to read, and the directories to search.
#[derive(Debug, Clone, Default)]
pub struct Sources<'a> {
    /// The directories in which imports are looked up, in this order. Empty means the current directory.
    pub include: Vec<PathBuf>,
    /// The files to read. Each must be in an include directory, or be the name of a built-in text.
    pub files: Vec<PathBuf>,
    /// Overlays: files that import schemas and add options to them. Options for messages, fields and files that do not
    /// exist are removed, with a warning. An overlay may also be outside of the include directories.
    pub overlays: Vec<PathBuf>,
    /// The names and texts of files that are used if no include directory contains them.
    pub builtin: &'a [(&'a str, &'a str)],
    /// Whether the use of Riak's built-in messages is an error if a subdirectory of an include directory has others.
    pub searches_for_copies: bool,
    /// The values of the setting `only`. Unless this is empty, the removal of other methods causes no warning.
    pub only: &'a [String],
}

/// The files that were read.
#[derive(Debug, Clone, Default)]
pub struct Loaded {
    /// All files, with positions and comments. Each file comes after its imports.
    pub set: FileDescriptorSet,
    /// The names of the files and overlays that [`Sources`] lists, as they are in `set`.
    pub to_generate: Vec<String>,
    /// Every file that was read from disk, including imports.
    pub read: Vec<PathBuf>,
    /// Warnings about removed parts of overlays, and about files that are not UTF-8.
    pub notices: Vec<Diagnostic>,
    /// The name that diagnostics show for each file in `set`: its path, if it has one.
    pub shown: BTreeMap<String, String>,
}

impl Loaded {
    /// Reports whether the text of a file may be other than the built-in text. `protoc` does not say where a file is.
    pub(crate) fn may_be_copy(&self, name: &str) -> bool {
        self.read.is_empty() || self.read.iter().any(|path| path.ends_with(name))
    }
}

/// Reads files and their imports.
///
/// # Errors
///
/// Returns all errors of all files. Each statement has at most one syntax error. These are the files that `protoc`
/// rejects, except that the rules of editions 2024 and 2026 for the style of names, and for the number of fields, values
/// and oneofs, are not checked. Nor are those for the JSON names of enum values, and for `debug_redact` in a file that
/// is read with `import option`. Unlike in `protoc`, names have a maximum length, and strings have to be UTF-8.
pub fn load(sources: &Sources<'_>) -> Result<Loaded, Diagnostics> {
    read(sources).map_err(|failed| failed.errors)
}

/// Returns the types of the fields of [`crate::descriptor`], by message and number. All names are short, such as `Location`.
pub(crate) fn field_types_in_descriptors() -> HashMap<String, HashMap<i64, String>> {
    let names = ["google/protobuf/descriptor.proto", "google/protobuf/compiler/plugin.proto"];
    let mut pending: Vec<_> =
        names.iter().flat_map(|name| parse_built_in(builtin::STANDARD_FILES, name).messages).collect();
    let mut types = HashMap::new();
    while let Some(message) = pending.pop() {
        let fields = message.fields.iter().filter_map(|field| match &field.ty {
            FieldType::Scalar(scalar) => Some((field.number.value, scalar_name(*scalar).to_owned())),
            FieldType::Named(name) => Some((field.number.value, last_part(&name.text).to_owned())),
            FieldType::Group(_) | FieldType::Map(..) => None,
        });
        types.insert(message.name.text, fields.collect());
        pending.extend(message.messages);
    }
    types
}

fn parse_built_in(texts: &[(&str, &str)], name: &str) -> ast::File {
    let text = files::built_in_text(texts, name).expect("the file is built in");
    parser::parse(&text::SourceText::new("", "", text)).0.expect("the built-in schemas are valid").file
}

/// Reads `files` and their imports from the directories `include`, together with Riak's schemas and
/// `riak_services.proto`. Without `files`, nothing is read from disk.
///
/// Riak's files are the built-in texts, so that a file that merely has the same name changes nothing. But if `files`
/// name or import a copy of one of Riak's files, all are looked up in `include`, so that two releases are not mixed.
///
/// # Errors
///
/// As [`load`].
pub fn load_with_riak(files: &[PathBuf], include: &[PathBuf]) -> Result<Loaded, Diagnostics> {
    let sources =
        Sources { include: include.into(), files: files.into(), builtin: builtin::FILES, ..Sources::default() };
    let is_copy = |unit: &Unit| {
        builtin::is_riak_schema(&unit.source.name) && files::find_on_disk(&sources, &unit.source.name).is_some()
    };
    let graph = match (!files.is_empty()).then(|| Graph::read(&sources)) {
        Some(own) if !own.errors.is_empty() => own,
        Some(own) if own.units.iter().any(is_copy) => Graph::read_with_services(&sources, include),
        _ => Graph::read_with_services(&sources, &[]),
    };
    describe(graph, &sources).map_err(|failed| failed.errors)
}

/// The errors of a run, and the parts of the files that could be read.
#[derive(Debug)]
pub(crate) struct FailedLoad {
    pub(crate) errors: Diagnostics,
    pub(crate) loaded: Loaded,
    /// The names, in diagnostics, of the files without errors whose imports have no errors either.
    pub(crate) valid_files: BTreeSet<String>,
    /// The names of the files in diagnostics, in the order of diagnostics.
    pub(crate) order: Vec<String>,
}

/// Reads files and their imports. If there are errors, the error value also has the parts that could be read.
pub(crate) fn read(sources: &Sources<'_>) -> Result<Loaded, Box<FailedLoad>> {
    describe(Graph::read(sources), sources)
}

/// Checks the files of a graph, and creates their descriptors. Errors suggest the built-in texts of `sources`.
fn describe(mut graph: Graph, sources: &Sources<'_>) -> Result<Loaded, Box<FailedLoad>> {
    let mut notices = overlay::prune(&mut graph, sources.only);
    notices.extend(graph.units.iter().filter_map(Unit::encoding_warning));
    let mut errors = std::mem::take(&mut graph.errors);
    errors.extend(graph.units.iter().filter_map(Unit::hidden_rest_error));
    let parsed = graph.units.iter_mut().map(|unit| unit.parsed.as_mut());
    let mut locations: Vec<_> =
        parsed.map(|parsed| parsed.map_or_else(Vec::new, |parsed| std::mem::take(&mut parsed.locations))).collect();
    let types = Types::collect(&graph, sources.builtin, &mut errors);
    let mut set = descriptors::describe(&types, &mut locations, &mut errors);
    drop(types);
    let valid_files = valid_files(&graph, &errors);
    let order: Vec<String> = graph.units.iter().map(|unit| unit.source.display_name.clone()).collect();
    let to_generate = graph.units.iter().filter(|unit| unit.is_root() && unit.parsed.is_some());
    let to_generate = to_generate.map(|unit| unit.source.name.clone()).collect();
    descriptors::add_locations(&mut set, &mut graph, locations);
    let sorted = |found| Diagnostics::sorted(found, order.iter().map(String::as_str));
    let loaded = Loaded {
        set,
        to_generate,
        read: graph.units.iter().filter_map(|unit| unit.source.path.clone()).collect(),
        notices: sorted(notices).into_iter().collect(),
        shown: graph.units.into_iter().map(|unit| (unit.source.name, unit.source.display_name)).collect(),
    };
    if errors.is_empty() {
        return Ok(loaded);
    }
    let errors = sorted(errors);
    Err(Box::new(FailedLoad { errors, loaded, valid_files, order }))
}

/// Returns the names, in diagnostics, of the files without errors whose imports have no errors either.
fn valid_files(graph: &Graph, errors: &[Diagnostic]) -> BTreeSet<String> {
    let files_with_errors: HashSet<&str> = errors.iter().map(|error| error.file.as_str()).collect();
    let mut is_valid = vec![false; graph.units.len()];
    for &index in &graph.imports_first {
        let unit = &graph.units[index];
        is_valid[index] = !files_with_errors.contains(unit.source.display_name.as_str())
            && unit.imports.iter().flatten().all(|&import| is_valid[import]);
    }
    let units = graph.units.iter().zip(is_valid);
    units.filter(|(_, is_valid)| *is_valid).map(|(unit, _)| unit.source.display_name.clone()).collect()
}
