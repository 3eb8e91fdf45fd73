//! The syntax tree of a `.proto` file, with the position of each element.
//!
//! Lists are in the same order as in `FileDescriptorProto`. A group is a field and a nested message. A map field is a
//! field and a nested message without content. The fields of a oneof are among the fields of its message.

pub(crate) use riak_codegen::ident::json_name;

use super::text::Span;
use crate::builtin::is_options_or_feature_set;
use crate::descriptor::Edition;
use crate::descriptor::field_descriptor_proto::Type;
use crate::features::Features;
use crate::lookup::without_dot;

/// An identifier, or several identifiers joined by dots, as written.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Name {
    pub(crate) text: String,
    pub(crate) span: Span,
}

/// The syntax of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Syntax {
    #[default]
    Proto2,
    Proto3,
    Edition2023,
    Edition2024,
    Edition2026,
}

impl Syntax {
    /// Returns the edition, or `None` for proto2 and proto3.
    pub(crate) fn edition(self) -> Option<Edition> {
        match self {
            Self::Proto2 | Self::Proto3 => None,
            Self::Edition2023 => Some(Edition::Edition2023),
            Self::Edition2024 => Some(Edition::Edition2024),
            Self::Edition2026 => Some(Edition::Edition2026),
        }
    }

    /// Returns the year of an edition, or 0 for proto2 and proto3.
    pub(crate) fn year(self) -> u32 {
        match self {
            Self::Proto2 | Self::Proto3 => 0,
            Self::Edition2023 => 2023,
            Self::Edition2024 => 2024,
            Self::Edition2026 => 2026,
        }
    }

    /// Returns the default features of a file with this syntax.
    pub(crate) fn features(self) -> Features {
        match self {
            Self::Proto2 => Features::PROTO2,
            Self::Proto3 => Features::PROTO3,
            Self::Edition2023 | Self::Edition2024 | Self::Edition2026 => Features::EDITION,
        }
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct File {
    pub(crate) syntax: Syntax,
    /// Whether the file has a `syntax` or `edition` statement. Otherwise, it is proto2.
    pub(crate) has_syntax_statement: bool,
    pub(crate) package: Option<Name>,
    pub(crate) imports: Vec<Import>,
    pub(crate) options: Vec<OptionAssignment>,
    pub(crate) messages: Vec<Message>,
    pub(crate) enums: Vec<Enum>,
    pub(crate) services: Vec<Service>,
    pub(crate) extensions: Vec<Field>,
}

impl File {
    /// Returns the package, or an empty string if there is none.
    pub(crate) fn package(&self) -> &str {
        self.package.as_ref().map_or("", |name| &name.text)
    }

    /// Returns the features that the file's declarations inherit.
    pub(crate) fn features(&self) -> Features {
        self.syntax.features().overridden_by(&self.options)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ImportKind {
    Plain,
    Public,
    Weak,
    /// `import option`: only the options of the file are visible.
    Option,
}

#[derive(Debug, Clone)]
pub(crate) struct Import {
    pub(crate) name: Name,
    pub(crate) kind: ImportKind,
    /// The whole statement.
    pub(crate) span: Span,
}

/// The keyword `local` or `export` before a type, which decides whether other files may use the type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Visibility {
    Local,
    Export,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Message {
    /// Whether this is the implicit nested message of a map field.
    pub(crate) is_map_entry: bool,
    pub(crate) visibility: Option<Visibility>,
    pub(crate) name: Name,
    pub(crate) fields: Vec<Field>,
    pub(crate) oneofs: Vec<Oneof>,
    pub(crate) messages: Vec<Message>,
    pub(crate) enums: Vec<Enum>,
    pub(crate) extensions: Vec<Field>,
    pub(crate) extension_ranges: Vec<Range>,
    pub(crate) reserved: Reservations,
    pub(crate) options: Vec<OptionAssignment>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Label {
    Optional,
    Required,
    Repeated,
}

/// The type of a field, as written.
#[derive(Debug, Clone)]
pub(crate) enum FieldType {
    Scalar(Type),
    /// A message or an enum.
    Named(Name),
    /// A group, with the name of its message.
    Group(Name),
    /// A map, with the types of its key and value, which are scalar or named.
    Map(Box<(FieldType, FieldType)>, Span),
}

impl FieldType {
    /// Returns the position of a type that is not scalar.
    pub(crate) fn span(&self) -> Option<Span> {
        match self {
            Self::Scalar(_) => None,
            Self::Named(name) | Self::Group(name) => Some(name.span),
            Self::Map(_, span) => Some(*span),
        }
    }
}

/// The name of each scalar type, and the constant for it in descriptors.
pub(crate) const SCALARS: [(&str, Type); 15] = [
    ("double", Type::Double),
    ("float", Type::Float),
    ("int32", Type::Int32),
    ("int64", Type::Int64),
    ("uint32", Type::Uint32),
    ("uint64", Type::Uint64),
    ("sint32", Type::Sint32),
    ("sint64", Type::Sint64),
    ("fixed32", Type::Fixed32),
    ("fixed64", Type::Fixed64),
    ("sfixed32", Type::Sfixed32),
    ("sfixed64", Type::Sfixed64),
    ("bool", Type::Bool),
    ("string", Type::String),
    ("bytes", Type::Bytes),
];

/// Returns the scalar type with this name.
pub(crate) fn scalar(name: &str) -> Option<Type> {
    SCALARS.iter().find(|(known, _)| *known == name).map(|(_, scalar)| *scalar)
}

/// Returns the name of a scalar type.
pub(crate) fn scalar_name(scalar: Type) -> &'static str {
    SCALARS.iter().find(|(_, known)| *known == scalar).map_or("", |(name, _)| name)
}

#[derive(Debug, Clone)]
pub(crate) struct Field {
    pub(crate) name: Name,
    pub(crate) label: Option<(Label, Span)>,
    pub(crate) ty: FieldType,
    pub(crate) number: Number,
    pub(crate) default: Option<(Value, Span)>,
    pub(crate) json_name: Option<(Name, Span)>,
    pub(crate) options: Vec<OptionAssignment>,
    /// The index of the oneof that contains the field.
    pub(crate) oneof: Option<usize>,
    /// The message that the field extends, if it is an extension.
    pub(crate) extendee: Option<Name>,
    /// The whole declaration.
    pub(crate) span: Span,
}

impl Field {
    /// Whether the field has a `json_name` that differs from its default JSON name.
    pub(crate) fn has_custom_json_name(&self) -> bool {
        self.json_name.as_ref().is_some_and(|(name, _)| name.text != json_name(&self.name.text))
    }
}

/// A number and its position. A number that does not fit 64 bits is clamped, because it is out of every valid range
/// anyway.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Number {
    pub(crate) value: i64,
    pub(crate) span: Span,
}

#[derive(Debug, Clone)]
pub(crate) struct Oneof {
    pub(crate) name: Name,
    pub(crate) options: Vec<OptionAssignment>,
}

/// A range of numbers, inclusive at both ends.
#[derive(Debug, Clone)]
pub(crate) struct Range {
    pub(crate) start: Number,
    pub(crate) end: RangeEnd,
    /// Only ranges for extensions have options.
    pub(crate) options: Vec<OptionAssignment>,
    pub(crate) span: Span,
}

impl Range {
    /// Returns the last number of the range. `max` is the highest number allowed.
    pub(crate) fn last(&self, max: i64) -> i64 {
        match self.end {
            RangeEnd::Number(number) => number.value,
            RangeEnd::Max => max,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RangeEnd {
    Number(Number),
    /// `max`, the highest number allowed.
    Max,
}

/// The numbers and names that a message or an enum reserves.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reservations {
    pub(crate) ranges: Vec<Range>,
    pub(crate) names: Vec<Name>,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Enum {
    pub(crate) visibility: Option<Visibility>,
    pub(crate) name: Name,
    pub(crate) values: Vec<EnumValue>,
    pub(crate) reserved: Reservations,
    pub(crate) options: Vec<OptionAssignment>,
    /// Whether all statements of the enum could be parsed.
    pub(crate) parsed_completely: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct EnumValue {
    pub(crate) name: Name,
    pub(crate) number: Number,
    pub(crate) options: Vec<OptionAssignment>,
}

#[derive(Debug, Clone)]
pub(crate) struct Service {
    pub(crate) name: Name,
    pub(crate) methods: Vec<Method>,
    pub(crate) options: Vec<OptionAssignment>,
}

#[derive(Debug, Clone)]
pub(crate) struct Method {
    pub(crate) name: Name,
    pub(crate) input: Name,
    pub(crate) output: Name,
    pub(crate) client_streams: bool,
    pub(crate) server_streams: bool,
    pub(crate) options: Vec<OptionAssignment>,
    /// Whether the method has a block for options, possibly empty.
    pub(crate) has_block: bool,
    /// The whole declaration, including its options.
    pub(crate) span: Span,
}

/// An option and its value.
#[derive(Debug, Clone)]
pub(crate) struct OptionAssignment {
    pub(crate) name: Vec<NamePart>,
    pub(crate) value: Value,
    /// The whole statement, or only `name = value` for an option in brackets.
    pub(crate) span: Span,
    /// The index of the option's entry in the list of locations. The path of that entry is completed when the option's
    /// name is resolved.
    pub(crate) location: usize,
}

impl OptionAssignment {
    /// Reports whether this sets the whole built-in option `name`, not one of its fields.
    pub(crate) fn is_built_in(&self, name: &str) -> bool {
        matches!(self.name.as_slice(), [part] if part.built_in_name() == Some(name))
    }

    /// Returns the position of the option's name.
    pub(crate) fn name_span(&self) -> Span {
        match (self.name.first(), self.name.last()) {
            (Some(first), Some(last)) => first.span.to(last.span),
            _ => self.span,
        }
    }

    /// Returns the option's name as it is written in a schema.
    pub(crate) fn written_name(&self) -> String {
        let parts: Vec<String> = self.name.iter().map(NamePart::as_written).collect();
        parts.join(".")
    }
}

/// Returns the assignment of the built-in option `name`, if any.
pub(crate) fn built_in_option<'o>(options: &'o [OptionAssignment], name: &str) -> Option<&'o OptionAssignment> {
    options.iter().find(|option| option.is_built_in(name))
}

/// Reports whether a built-in bool option is set to true.
pub(crate) fn is_true(options: &[OptionAssignment], name: &str) -> bool {
    built_in_option(options, name).is_some_and(|option| option.value.is_word("true"))
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NamePart {
    pub(crate) text: String,
    /// Whether the part names an extension: `(name)` in an option, `[name]` in a message value.
    pub(crate) is_extension: bool,
    pub(crate) span: Span,
}

impl NamePart {
    /// Returns the name of the built-in option that this part refers to, by its short name, or by its full name in
    /// parentheses, as in `(google.protobuf.FieldOptions.packed)`.
    pub(crate) fn built_in_name(&self) -> Option<&str> {
        if !self.is_extension {
            return Some(&self.text);
        }
        let (options, name) = without_dot(&self.text).rsplit_once('.')?;
        is_options_or_feature_set(options).then_some(name)
    }

    /// Reports whether the part refers to the option `features`, which belongs to editions.
    pub(crate) fn is_features(&self) -> bool {
        self.built_in_name() == Some("features")
    }

    pub(crate) fn as_written(&self) -> String {
        if self.is_extension { format!("({})", self.text) } else { self.text.clone() }
    }
}

/// The value of an option or a default.
#[derive(Debug, Clone)]
pub(crate) struct Value {
    pub(crate) kind: ValueKind,
    pub(crate) span: Span,
}

impl Value {
    /// Reports whether the value is this word.
    pub(crate) fn is_word(&self, word: &str) -> bool {
        matches!(&self.kind, ValueKind::Ident { negative: false, text } if text == word)
    }

    /// Returns the value if it is an integer.
    pub(crate) fn integer(&self) -> Option<i128> {
        match self.kind {
            ValueKind::Int { negative, magnitude } => {
                let magnitude = i128::from(magnitude);
                Some(if negative { -magnitude } else { magnitude })
            }
            _ => None,
        }
    }

    /// Returns the value as a floating-point number. Identifiers other than `nan` are read as infinity, and values that
    /// are neither numbers nor identifiers as 0.
    pub(crate) fn as_f64(&self) -> f64 {
        let (negative, size) = match &self.kind {
            ValueKind::Float(value) => return *value,
            #[allow(clippy::cast_precision_loss, reason = "rounding is intended")]
            ValueKind::Int { negative, magnitude } => (*negative, *magnitude as f64),
            ValueKind::Ident { negative, text } if text == "nan" => (*negative, f64::NAN),
            ValueKind::Ident { negative, .. } => (*negative, f64::INFINITY),
            _ => return 0.0,
        };
        if negative { -size } else { size }
    }

    /// Returns the value as a 32-bit number.
    #[allow(clippy::cast_possible_truncation, reason = "rounding is intended")]
    pub(crate) fn as_f32(&self) -> f32 {
        self.as_f64() as f32
    }
}

#[derive(Debug, Clone)]
pub(crate) enum ValueKind {
    /// An identifier. A `-` is only allowed before `inf` and `nan`.
    Ident {
        negative: bool,
        text: String,
    },
    /// An integer of at most 64 bits.
    Int {
        negative: bool,
        magnitude: u64,
    },
    /// A number with a decimal point or an exponent.
    Float(f64),
    Text(Vec<u8>),
    Message(Vec<ValueField>),
    List(Vec<Value>),
}

/// A field of a message value.
#[derive(Debug, Clone)]
pub(crate) struct ValueField {
    pub(crate) name: NamePart,
    pub(crate) value: Value,
    /// The field with its value and the separator that follows.
    pub(crate) span: Span,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_scalar_types_are_converted_both_ways() {
        for (name, _) in SCALARS {
            assert_eq!(scalar_name(scalar(name).unwrap()), name);
        }
        assert_eq!(scalar("map"), None);
    }
}
