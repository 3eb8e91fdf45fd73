//! The table of all declared names, and their lookup.
//!
//! A file can use its own declarations, the declarations of its imports, and the declarations of their public imports.
//!
//! Invariant: each full name, without a leading dot, refers to the symbol that was declared first. Any other
//! declaration of the name is an error. Files to which only the duplicate is visible resolve the name to the duplicate,
//! to avoid follow-up errors.

mod builtin_types;
mod declare;
mod lookup;
mod resolve;

use std::cell::OnceCell;
use std::collections::{BTreeSet, HashMap, HashSet};

use super::ast::{Enum, Field, Label, Message, Name, Syntax, is_true};
use super::descriptors::MAX_FIELD_NUMBER;
use super::graph::{Graph, Unit};
use crate::Diagnostic;
use crate::descriptor::field_descriptor_proto::Type;
use crate::descriptor::known_options::is_options_file;
use crate::features::{Features, FieldPresence};
use crate::suggestions::SuggestionBudget;

use builtin_types::BuiltinTypes;
pub(crate) use lookup::Lookup;

/// The kind of declaration that a name refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum SymbolKind {
    Message(usize),
    Enum(usize),
    EnumValue,
    /// A field of this message.
    Field(usize),
    Extension(usize),
    Oneof,
    Service,
    Method,
}

impl SymbolKind {
    fn is_type(self) -> bool {
        matches!(self, Self::Message(_) | Self::Enum(_))
    }

    /// Reports whether a declaration of this kind can contain other names.
    fn has_members(self) -> bool {
        self.is_type() || self == Self::Service
    }

    /// Returns the noun for error messages.
    fn noun(self) -> &'static str {
        match self {
            Self::Message(_) => "a message",
            Self::Enum(_) => "an enum",
            Self::EnumValue => "an enum value",
            Self::Field(_) => "a field",
            Self::Extension(_) => "an extension",
            Self::Oneof => "a oneof",
            Self::Service => "a service",
            Self::Method => "a method",
        }
    }
}

/// A declared name and its position.
#[derive(Debug, Clone, Copy)]
struct Symbol {
    unit: usize,
    offset: usize,
    kind: SymbolKind,
}

/// The resolved type of a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ValueType {
    Scalar(Type),
    Message(usize),
    Group(usize),
    Enum(usize),
    /// The type cannot be resolved. This is an error, unless an import could not be read.
    Unknown,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct FieldInfo<'g> {
    pub(crate) name: &'g str,
    pub(crate) number: i64,
    pub(crate) ty: ValueType,
    pub(crate) label: Label,
    /// Whether the values are packed.
    pub(crate) packed: bool,
    pub(crate) features: Features,
    /// `None` for the key and the value of a map.
    pub(crate) ast: Option<&'g Field>,
}

impl<'g> FieldInfo<'g> {
    /// Creates a singular field that has no declaration.
    pub(crate) fn singular(name: &'g str, number: i64, ty: ValueType, features: Features) -> Self {
        Self { name, number, ty, label: Label::Optional, packed: false, features, ast: None }
    }

    /// Reports whether the values may be packed.
    pub(crate) fn can_pack(&self) -> bool {
        self.label == Label::Repeated
            && match self.ty {
                ValueType::Scalar(scalar) => !matches!(scalar, Type::String | Type::Bytes),
                ValueType::Enum(_) | ValueType::Unknown => true,
                ValueType::Message(_) | ValueType::Group(_) => false,
            }
    }

    pub(crate) fn is_required(&self) -> bool {
        self.label == Label::Required
            || (self.label == Label::Optional && self.features.presence == FieldPresence::LegacyRequired)
    }
}

#[derive(Debug, Clone)]
pub(crate) struct MessageInfo<'g> {
    pub(crate) ast: &'g Message,
    pub(crate) full_name: String,
    pub(crate) features: Features,
    /// Whether the message can only be used in the file that declares it.
    pub(crate) is_local: bool,
    pub(crate) fields: Vec<FieldInfo<'g>>,
}

impl<'g> MessageInfo<'g> {
    pub(crate) fn field(&self, name: &str) -> Option<&FieldInfo<'g>> {
        self.fields.iter().find(|field| field.name == name)
    }

    pub(crate) fn is_message_set(&self) -> bool {
        is_true(&self.ast.options, "message_set_wire_format")
    }

    /// Returns the highest number that an extension can have.
    pub(crate) fn highest_extension(&self) -> i64 {
        if self.is_message_set() { i64::from(i32::MAX) - 1 } else { MAX_FIELD_NUMBER }
    }

    /// Returns the ranges of numbers for extensions, inclusive at both ends.
    pub(crate) fn extension_ranges(&self) -> impl Iterator<Item = (i64, i64)> {
        let highest = self.highest_extension();
        self.ast.extension_ranges.iter().map(move |range| (range.start.value, range.last(highest)))
    }

    /// Returns the range for extensions that contains a number.
    pub(crate) fn extension_range(&self, number: i64) -> Option<(i64, i64)> {
        self.extension_ranges().find(|(start, end)| (*start..=*end).contains(&number))
    }
}

#[derive(Debug, Clone)]
pub(crate) struct EnumInfo<'g> {
    pub(crate) ast: &'g Enum,
    pub(crate) full_name: String,
    pub(crate) closed: bool,
    /// Whether the enum can only be used in the file that declares it.
    pub(crate) is_local: bool,
}

impl EnumInfo<'_> {
    /// Returns the number of a value.
    pub(crate) fn number(&self, name: &str) -> Option<i64> {
        self.ast.values.iter().find(|value| value.name.text == name).map(|value| value.number.value)
    }
}

#[derive(Debug, Clone)]
pub(crate) struct ExtensionInfo<'g> {
    pub(crate) full_name: String,
    pub(crate) unit: usize,
    pub(crate) extendee: Option<usize>,
    pub(crate) field: FieldInfo<'g>,
}

/// All declared names of a run.
pub(crate) struct Types<'g> {
    pub(crate) graph: &'g Graph,
    /// The names and texts of the built-in files, from which imports are suggested.
    builtin: &'g [(&'g str, &'g str)],
    /// The types of the built-in files, which only errors need.
    builtin_index: OnceCell<BuiltinTypes>,
    pub(crate) suggestions: SuggestionBudget,
    symbols: HashMap<String, Symbol>,
    /// The duplicate declarations in other files, by full name.
    duplicates: HashMap<String, Vec<Symbol>>,
    pub(crate) messages: Vec<MessageInfo<'g>>,
    pub(crate) enums: Vec<EnumInfo<'g>>,
    pub(crate) extensions: Vec<ExtensionInfo<'g>>,
    /// The units in each package, and in each prefix of a package that ends before a dot.
    packages: HashMap<String, BTreeSet<usize>>,
    /// The units whose names each unit can use.
    visible_units: Vec<HashSet<usize>>,
    /// The units that each unit imports only for their options.
    option_only_units: Vec<HashSet<usize>>,
    /// The messages, enums and extensions, by unit and offset. The offset is the start of the name. For extensions, it
    /// is the start of the whole declaration, because the name of a group is also the name of its message.
    declared_at: HashMap<(usize, usize), SymbolKind>,
}

impl<'g> Types<'g> {
    /// Collects the names of all units and resolves the types of their fields.
    pub(crate) fn collect(graph: &'g Graph, builtin: &'g [(&'g str, &'g str)], errors: &mut Vec<Diagnostic>) -> Self {
        let mut types = Self {
            graph,
            builtin,
            builtin_index: OnceCell::new(),
            suggestions: SuggestionBudget::default(),
            symbols: HashMap::new(),
            duplicates: HashMap::new(),
            messages: Vec::new(),
            enums: Vec::new(),
            extensions: Vec::new(),
            packages: HashMap::new(),
            visible_units: (0..graph.units.len()).map(|unit| graph.visible_units(unit)).collect(),
            option_only_units: (0..graph.units.len()).map(|unit| graph.option_only_units(unit)).collect(),
            declared_at: HashMap::new(),
        };
        let files = || graph.units.iter().enumerate().filter_map(|(index, unit)| Some((index, unit.file()?)));
        for (unit, file) in files() {
            let package = file.package();
            let ends = package.match_indices('.').map(|(at, _)| at).chain([package.len()]);
            for end in ends.filter(|end| *end > 0) {
                types.packages.entry(package[..end].to_owned()).or_default().insert(unit);
            }
        }
        for (unit, file) in files() {
            Collector::new(&mut types, unit, file.syntax, errors).declare(file);
        }
        for (unit, file) in files() {
            Collector::new(&mut types, unit, file.syntax, errors).resolve(file);
        }
        types
    }

    /// Returns the message or enum whose name is at an offset, or the extension that starts there.
    pub(crate) fn declared_at(&self, unit: usize, offset: usize) -> Option<SymbolKind> {
        self.declared_at.get(&(unit, offset)).copied()
    }

    /// Reports whether `riak_options.proto`, or a copy of it, declares an extension.
    pub(crate) fn is_in_options_file(&self, extension: &ExtensionInfo<'_>) -> bool {
        let file = self.graph.units[extension.unit].file();
        file.is_some_and(|file| is_options_file(file.messages.iter().map(|message| &*message.name.text)))
    }

    /// Reports whether a name may be declared in a part of the unit or its imports that could not be parsed. In this
    /// case, an unknown name is not reported.
    pub(crate) fn may_be_unparsed(&self, unit: usize, name: &str) -> bool {
        let may_declare = |visible_unit: &Unit| {
            !visible_unit.is_complete()
                || visible_unit.parsed.iter().any(|parsed| name.split('.').any(|part| parsed.skipped.may_declare(part)))
        };
        self.visible_units[unit].iter().any(|&visible_unit| may_declare(&self.graph.units[visible_unit]))
    }
}

/// The state of collecting the names of one file.
struct Collector<'a, 'g> {
    types: &'a mut Types<'g>,
    unit: usize,
    syntax: Syntax,
    errors: &'a mut Vec<Diagnostic>,
    /// The uses of types that the file neither declares nor imports. They are reported at the end of the file.
    missing_types: Vec<MissingType>,
}

/// A use of a type that a file neither declares nor imports.
struct MissingType {
    name: Name,
    scope: String,
    found: Lookup,
    /// What the name has to be in this place, such as "a message".
    expected: &'static str,
}

impl<'a, 'g> Collector<'a, 'g> {
    fn new(types: &'a mut Types<'g>, unit: usize, syntax: Syntax, errors: &'a mut Vec<Diagnostic>) -> Self {
        Self { types, unit, syntax, errors, missing_types: Vec::new() }
    }

    fn error(&mut self, offset: usize, message: String) {
        self.errors.extend(self.types.graph.units[self.unit].error(offset, message));
    }
}
