//! Creates the descriptors of files, and reports all errors that `protoc` would report.
//!
//! Creation and checks happen in one pass: each element of the syntax tree is checked where its descriptor is created.
//!
//! Invariant: the descriptor of a file without errors equals that of `protoc`. The descriptor of a file with errors
//! contains all parts that could be parsed, so that their options can be checked. One run reports all errors of all
//! files. A name is not reported as unknown if it may be declared in a statement with a syntax error, or in a missing
//! file.

mod default_text;
mod enums;
mod fields;
mod message_values;
mod messages;
mod options;
mod ranges;
mod restrictions;
mod wire;

use std::collections::{HashMap, HashSet};

use super::ast::{File, Import, ImportKind, Method, Name, Service, Syntax, Visibility};
use super::comments::Comment;
use super::graph::{Graph, UnitRole};
use super::parser::Location;
use super::text::{SourceText, Span};
use super::types::{Lookup, SymbolKind, Types};
use crate::Diagnostic;
use crate::descriptor::source_code_info::Location as ProtoLocation;
use crate::descriptor::{
    FileDescriptorProto, FileDescriptorSet, MethodDescriptorProto, ServiceDescriptorProto, SourceCodeInfo,
    SymbolVisibility,
};
use crate::lookup::join;
use crate::path::step;

/// The highest field number.
pub(crate) const MAX_FIELD_NUMBER: i64 = (1 << 29) - 1;

/// Creates the descriptors of the inputs and of all their imports, imports first. `locations` has the locations of each
/// unit. [`add_locations`] adds them to the descriptors.
pub(crate) fn describe(
    types: &Types<'_>,
    locations: &mut [Vec<Location>],
    errors: &mut Vec<Diagnostic>,
) -> FileDescriptorSet {
    let mut set = FileDescriptorSet::default();
    let mut extension_numbers = HashMap::new();
    for &unit in &types.graph.imports_first {
        let Some(file) = types.graph.units[unit].file() else { continue };
        let mut describer = Describer {
            types,
            unit,
            syntax: file.syntax,
            locations: &mut locations[unit],
            errors,
            extension_numbers: &mut extension_numbers,
        };
        set.file.push(describer.file(file));
    }
    set
}

/// Adds the positions of elements to the descriptors of files. Drops each file's syntax tree first, so that the tree
/// and the positions are not in memory at the same time.
pub(crate) fn add_locations(set: &mut FileDescriptorSet, graph: &mut Graph, mut locations: Vec<Vec<Location>>) {
    let mut files = set.file.iter_mut();
    for &index in &graph.imports_first {
        let unit = &mut graph.units[index];
        let Some(file) = unit.parsed.take().and_then(|_tree| files.next()) else { continue };
        // Standard files get no positions, because the user's copy of such a file may be from another release.
        if unit.role != UnitRole::Standard {
            let locations = std::mem::take(&mut locations[index]);
            file.source_code_info = Some(Box::new(source_code_info(&unit.source, locations)));
        }
    }
}

fn source_code_info(source: &SourceText, locations: Vec<Location>) -> SourceCodeInfo {
    let locations = locations.into_iter().map(|from| {
        let mut location =
            ProtoLocation { path: from.path, span: source.span_numbers(from.span), ..Default::default() };
        if let Some(comments) = from.comments {
            let text = |comment: Option<Comment>| Some(comment?.text).filter(|text| !text.is_empty());
            location.leading_comments = text(comments.leading);
            location.trailing_comments = text(comments.trailing);
            location.leading_detached_comments = comments.detached.into_iter().map(|comment| comment.text).collect();
        }
        location
    });
    SourceCodeInfo { location: locations.collect(), ..Default::default() }
}

/// The state while the descriptor of one file is created.
struct Describer<'a> {
    types: &'a Types<'a>,
    unit: usize,
    syntax: Syntax,
    /// The positions of all elements. The paths of options are completed when their names are resolved.
    locations: &'a mut [Location],
    errors: &'a mut Vec<Diagnostic>,
    /// The index in [`Types::extensions`] of the first extension for each extended message and number.
    extension_numbers: &'a mut HashMap<(usize, i64), usize>,
}

impl Describer<'_> {
    fn error(&mut self, span: Span, message: impl Into<String>) {
        self.errors.extend(self.types.graph.units[self.unit].error(span.start, message));
    }

    fn line(&self, span: Span) -> u32 {
        self.types.graph.units[self.unit].source.line_and_column(span.start).0
    }

    fn file(&mut self, from: &File) -> FileDescriptorProto {
        let syntax = match self.syntax {
            // In descriptors of proto2 files, `syntax` is not set.
            Syntax::Proto2 => None,
            Syntax::Proto3 => Some("proto3"),
            Syntax::Edition2023 | Syntax::Edition2024 | Syntax::Edition2026 => Some("editions"),
        };
        let mut to = FileDescriptorProto {
            name: Some(self.types.graph.units[self.unit].source.name.clone()),
            package: from.package.as_ref().map(|name| name.text.clone()),
            syntax: syntax.map(str::to_owned),
            edition: self.syntax.edition(),
            ..Default::default()
        };
        self.imports(&mut to, &from.imports);
        let package = from.package();
        to.options = self.options(package, &from.options);
        to.message_type = from.messages.iter().map(|message| self.message(package, message)).collect();
        to.enum_type = from.enums.iter().map(|declared| self.enumeration(package, declared)).collect();
        to.extension = from.extensions.iter().map(|extension| self.extension(package, extension)).collect();
        to.service = from.services.iter().map(|service| self.service(package, service)).collect();
        to
    }

    fn imports(&mut self, to: &mut FileDescriptorProto, imports: &[Import]) {
        let mut seen = HashSet::new();
        let mut follows_import_option = false;
        for import in imports {
            let name = import.name.text.clone();
            if !seen.insert(&import.name.text) {
                self.error(import.name.span, format!("`{name}` is imported twice: once is enough"));
            }
            if follows_import_option && import.kind != ImportKind::Option {
                self.error(import.name.span, format!("`{name}` is imported below an `import option`: move it up"));
            }
            follows_import_option |= import.kind == ImportKind::Option;
            let index = step(to.dependency.len());
            match import.kind {
                ImportKind::Plain => {}
                ImportKind::Public => to.public_dependency.push(index),
                ImportKind::Weak => to.weak_dependency.push(index),
                ImportKind::Option => {
                    to.option_dependency.push(name);
                    continue;
                }
            }
            to.dependency.push(name);
        }
    }

    fn service(&mut self, package: &str, from: &Service) -> ServiceDescriptorProto {
        let mut to = ServiceDescriptorProto {
            name: Some(from.name.text.clone()),
            options: self.options(package, &from.options),
            ..Default::default()
        };
        let scope = join(package, &from.name.text);
        to.method = from.methods.iter().map(|method| self.method(&scope, method)).collect();
        to
    }

    fn method(&mut self, scope: &str, from: &Method) -> MethodDescriptorProto {
        let mut to = MethodDescriptorProto {
            name: Some(from.name.text.clone()),
            input_type: self.message_name(scope, &from.input),
            output_type: self.message_name(scope, &from.output),
            client_streaming: from.client_streams.then_some(true),
            server_streaming: from.server_streams.then_some(true),
            options: self.options(scope, &from.options),
            ..Default::default()
        };
        if from.has_block {
            to.options.get_or_insert_default();
        }
        to
    }

    /// Returns the full name of a message, with a leading dot. Returns `None` for an unknown message, which has already
    /// been reported.
    fn message_name(&self, scope: &str, name: &Name) -> Option<String> {
        match self.types.lookup_any(self.unit, scope, &name.text) {
            Lookup::Found(SymbolKind::Message(id)) => Some(format!(".{}", self.types.messages[id].full_name)),
            _ => None,
        }
    }
}

fn visibility(keyword: Visibility) -> SymbolVisibility {
    match keyword {
        Visibility::Local => SymbolVisibility::VisibilityLocal,
        Visibility::Export => SymbolVisibility::VisibilityExport,
    }
}

fn names(names: &[Name]) -> Vec<String> {
    names.iter().map(|name| name.text.clone()).collect()
}

/// Converts a number to 32 bits. Numbers that do not fit have already been reported.
fn to_i32(number: i64) -> i32 {
    i32::try_from(number).unwrap_or(i32::MAX)
}
