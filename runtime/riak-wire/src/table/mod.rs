//! [`Table`]: the names, numbers and types of a message's fields, for JSON and the text format. Feature `json`.
//!
//! The generator's setting `json` gives each message a [`Table`], and `#[derive(RiakMessage)]` does so with the
//! runtime's feature `json`. [`json`](crate::json) and [`text`](crate::text) use the tables to convert from and to the
//! binary form, so that messages need no code for these formats. Programs use only [`ProtoOptions`], and [`Types`], the
//! list of a schema's messages.
//!
//! Invariant: a table has the numbers, types and labels that the message's codec has, since both come from the same
//! model. The fields of a table are in ascending order of their numbers.

mod ambiguity;
mod build;
mod canonical;
mod names;
mod nested_types;
mod numeric;
mod options;
mod slot_set;
mod special;
mod walk;

use std::fmt;

pub(crate) use build::BinaryBuilder;
pub(crate) use canonical::canonical;
pub(crate) use numeric::MIN_INEXACT_INTEGER;
pub use options::{FromWire, MessageReader, MessageWriter, ProtoOptions};
pub(crate) use slot_set::SlotSet;
pub(crate) use special::SpecialJson;
pub(crate) use walk::{MapEntry, WireField, fields, split_at_malformed_field};

use crate::wire::DELIMITED;
pub(crate) use crate::wire::raw::{Cursor, Malformed, Raw, put, put_value, put_varint};
use crate::{DecodeLimits, Excerpt, Message};

/// How many levels of messages may be nested in the outermost message: the default limit of the decoder, in which map
/// entries do not count. The message in an `Any` or an extension counts here, although the decoder keeps it as bytes,
/// because a few kilobytes could have thousands of levels, and overflow the stack.
pub(crate) const MAX_DEPTH: usize = DecodeLimits::DEFAULT.depth as usize;

/// Returns the error for messages that exceed [`MAX_DEPTH`].
pub(crate) fn too_deep_error() -> String {
    format!("messages nest more than {MAX_DEPTH} levels deep")
}

/// Returns the table of a message. Tables refer to each other by functions, because the table of a recursive message
/// refers to itself.
#[must_use]
pub const fn table<M: Message>() -> &'static Table {
    M::TABLE
}

/// A function that returns the table of a message.
pub type TableFn = fn() -> &'static Table;

/// The fields of a message.
#[derive(Debug)]
pub struct Table {
    pub(crate) name: &'static str,
    pub(crate) fields: &'static [Field],
    pub(crate) oneofs: &'static [&'static [Field]],
    pub(crate) types: &'static Types,
    pub(crate) reserved: &'static [&'static str],
    /// Whether several fields may have a name in common, in JSON or in the schema.
    pub(crate) is_ambiguous: bool,
    pub(crate) special: Option<SpecialJson>,
}

impl Table {
    /// Creates the table of a message from its full name, the types that an `Any` in it may hold, and its fields in
    /// ascending order of their numbers.
    #[must_use]
    pub const fn new(name: &'static str, types: &'static Types, fields: &'static [Field]) -> Self {
        Self {
            name,
            fields,
            oneofs: &[],
            types,
            reserved: &[],
            is_ambiguous: false,
            special: SpecialJson::of_message(name),
        }
    }

    /// Creates the placeholder for a message without a table.
    pub(crate) const fn missing(name: &'static str) -> Self {
        Self { special: Some(SpecialJson::Missing), ..Self::new(name, &Types::NONE, &[]) }
    }

    /// Adds oneofs, each as a list of its fields.
    #[must_use]
    pub const fn oneofs(self, oneofs: &'static [&'static [Field]]) -> Self {
        Self { oneofs, ..self }
    }

    /// Adds the oneofs of a derived message. Only the compiler sees whether their fields have names of other fields.
    #[must_use]
    pub const fn separate_oneofs(self, oneofs: &'static [&'static [Field]]) -> Self {
        let is_ambiguous = ambiguity::oneofs_are_ambiguous(self.fields, oneofs);
        Self { oneofs, is_ambiguous, ..self }
    }

    /// Says that several fields have a name in common, in JSON or in the schema.
    #[must_use]
    pub const fn ambiguous(self) -> Self {
        Self { is_ambiguous: true, ..self }
    }

    /// Sets the reserved names, which are skipped where they are read as text.
    #[must_use]
    pub const fn reserved(self, reserved: &'static [&'static str]) -> Self {
        Self { reserved, ..self }
    }

    /// Finds a field by its number, and returns its slot as well. Each field has a slot, and the members of a oneof
    /// share a slot.
    pub(crate) fn by_number(&self, number: u32) -> Option<(usize, &'static Field)> {
        match self.fields.binary_search_by_key(&number, |field| field.number) {
            Ok(slot) => Some((slot, &self.fields[slot])),
            Err(_) => self.oneof_members().find(|(_, field)| field.number == number),
        }
    }

    /// Finds a field by its tag without a search, if the numbers have no gaps up to it, or if it has the slot `likely_slot`.
    /// Members of oneofs are not found.
    #[inline]
    pub(crate) fn guess_by_tag(&self, tag: u32, likely_slot: usize) -> Option<(usize, &'static Field)> {
        let at = |slot: usize| self.fields.get(slot).filter(|field| field.tag == tag).map(|field| (slot, field));
        at((tag >> 3).wrapping_sub(1) as usize).or_else(|| at(likely_slot))
    }

    /// Returns the members of all oneofs, each with the slot of its oneof.
    fn oneof_members(&self) -> impl Iterator<Item = (usize, &'static Field)> {
        let oneofs = self.oneofs.iter().zip(self.fields.len()..);
        oneofs.flat_map(|(members, slot)| members.iter().map(move |field| (slot, field)))
    }

    /// Returns the error for a name that no field has.
    pub(crate) fn unknown_field_error(&self, name: &str) -> String {
        format!("{} has no field {}", self.name, Excerpt(format_args!("{name:?}")))
    }

    /// Returns the error for a field that is set twice.
    pub(crate) fn set_twice_error(&self, slot: usize, field: &Field) -> String {
        let text = if slot < self.fields.len() { "twice" } else { "beside another field of its oneof" };
        format!("{} is set {text}", self.full_name(field))
    }

    /// Returns the full name of a field. The name of an extension is a full name already.
    pub(crate) fn full_name(&self, field: &Field) -> String {
        if field.name.contains('.') { field.name.to_owned() } else { format!("{}.{}", self.name, field.name) }
    }

    /// Reports whether this is the placeholder for a missing table.
    pub(crate) const fn is_missing(&self) -> bool {
        matches!(self.special, Some(SpecialJson::Missing))
    }

    /// Checks that there is a table, and that `depth`, the number of messages around this one, is at most [`MAX_DEPTH`].
    pub(crate) fn check(&self, depth: usize) -> Result<(), String> {
        match depth {
            _ if depth > MAX_DEPTH => Err(too_deep_error()),
            _ if self.is_missing() => Err(format!(
                "{} has no table, which JSON and text need: generate it with the setting `json`, or derive it with the \
                 feature `json`; Riak's own messages have tables with the feature `json` of `riak-client`",
                self.name
            )),
            _ => Ok(()),
        }
    }

    /// Reports whether a slot is that of a field or oneof, and not of an extension.
    #[inline]
    pub(crate) fn has_slot(&self, slot: usize) -> bool {
        slot < self.fields.len() + self.oneofs.len()
    }

    /// Returns the position in the binary form of the field with this slot. A codec writes fields in the order of their
    /// numbers, a oneof at the lowest number of its members, and extensions after all fields.
    fn position(&self, slot: usize) -> u32 {
        if let Some(field) = self.fields.get(slot) {
            return field.number;
        }
        let members = self.oneofs.get(slot - self.fields.len()).copied().unwrap_or_default();
        let lowest = members.iter().map(|field| field.number).min();
        // Field numbers have at most 29 bits.
        lowest.unwrap_or_else(|| (1 << 29) + u32::try_from(slot).unwrap_or_default())
    }
}

/// A field, or an extension.
#[derive(Clone, Copy, Debug)]
pub struct Field {
    pub(crate) number: u32,
    /// The tag before a value, entry or packed run.
    pub(crate) tag: u32,
    pub(crate) name: &'static str,
    pub(crate) json: &'static str,
    pub(crate) ty: Type,
    pub(crate) count: Count,
    pub(crate) secret: bool,
    /// Whether each value is known and may be shown: the field is not a secret, and not a closed enum. Stored,
    /// because the JSON writer tests it for each field.
    pub(crate) is_plain: bool,
}

/// How often a field occurs.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Count {
    /// At most once.
    Single,
    /// Once, unless its value is zero or empty.
    Implicit,
    Repeated,
    /// Any number of times, written as one run.
    Packed,
    /// Once for each key, whose type is given.
    Map(&'static Type),
}

impl Field {
    /// Creates a field that occurs at most once. Its name in JSON is its name in the schema, unless
    /// [`json`](Self::json) gives another.
    #[must_use]
    pub const fn new(number: u32, name: &'static str, ty: Type) -> Self {
        let tag = number << 3 | ty.wire_type();
        let is_plain = !matches!(ty, Type::Enum(EnumTable { closed: true, .. }));
        Self { number, tag, name, json: name, ty, count: Count::Single, secret: false, is_plain }
    }

    /// Sets the name in JSON.
    #[must_use]
    pub const fn json(self, json: &'static str) -> Self {
        Self { json, ..self }
    }

    /// Makes the field implicit: it is not written if it is zero or empty.
    #[must_use]
    pub const fn implicit(self) -> Self {
        Self { count: Count::Implicit, ..self }
    }

    /// Makes the field a list.
    #[must_use]
    pub const fn repeated(self) -> Self {
        Self { count: Count::Repeated, ..self }
    }

    /// Makes the field a list that is written as one run.
    #[must_use]
    pub const fn packed(self) -> Self {
        Self { count: Count::Packed, tag: self.number << 3 | DELIMITED, ..self }
    }

    /// Makes the field a map from keys of this type.
    #[must_use]
    pub const fn map(self, key: &'static Type) -> Self {
        Self { count: Count::Map(key), tag: self.number << 3 | DELIMITED, ..self }
    }

    /// Makes the field a secret, which logs leave out.
    #[must_use]
    pub const fn secret(self) -> Self {
        Self { secret: true, is_plain: false, ..self }
    }

    /// Reports whether the field is a list or a map.
    #[inline]
    pub(crate) fn is_repeated(&self) -> bool {
        matches!(self.count, Count::Repeated | Count::Packed | Count::Map(_))
    }

    /// Returns the wire type of a value or entry outside of packed runs.
    pub(crate) fn wire_type(&self) -> u32 {
        if matches!(self.count, Count::Map(_)) { DELIMITED } else { self.ty.wire_type() }
    }
}

/// The type of a field's values, or of the values of a map. Hidden from the documentation, because compiler errors
/// would otherwise print `String` with its path, to tell it from `Type::String`.
#[derive(Clone, Copy, Debug)]
#[doc(hidden)]
pub enum Type {
    Int32,
    Int64,
    Uint32,
    Uint64,
    Sint32,
    Sint64,
    Fixed32,
    Fixed64,
    Sfixed32,
    Sfixed64,
    Float,
    Double,
    Bool,
    String,
    Bytes,
    Enum(&'static EnumTable),
    Message(TableFn),
    /// A message between a start tag and an end tag.
    Group(TableFn),
}

impl Type {
    /// Returns the wire type of a single value.
    pub(crate) const fn wire_type(self) -> u32 {
        use crate::wire;
        match self {
            Self::Fixed64 | Self::Sfixed64 | Self::Double => wire::FIXED64,
            Self::Fixed32 | Self::Sfixed32 | Self::Float => wire::FIXED32,
            Self::String | Self::Bytes | Self::Message(_) => wire::DELIMITED,
            Self::Group(_) => wire::GROUP,
            _ => wire::VARINT,
        }
    }
}

/// Formats the expected value for errors.
impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Bool => "a bool",
            Self::String => "a text",
            Self::Bytes => "bytes",
            Self::Double | Self::Float => "a number",
            Self::Int32 | Self::Sint32 | Self::Sfixed32 => "a whole number of 32 bits",
            Self::Uint32 | Self::Fixed32 => "a whole number of 32 bits that is not negative",
            Self::Uint64 | Self::Fixed64 => "a whole number of 64 bits that is not negative",
            Self::Enum(table) => return write!(f, "a value of {}", table.name),
            _ => "a whole number of 64 bits",
        })
    }
}

/// The values of an enum.
#[derive(Debug)]
pub struct EnumTable {
    pub(crate) name: &'static str,
    pub(crate) closed: bool,
    /// The names and numbers. A name is empty if a value before it has the same name.
    pub(crate) values: &'static [(&'static str, i32)],
    /// The names and numbers of the values that have another name in JSON.
    pub(crate) json_names: &'static [(&'static str, i32)],
}

impl EnumTable {
    /// Creates the table of an enum that keeps unknown numbers.
    #[must_use]
    pub const fn open(name: &'static str, values: &'static [(&'static str, i32)]) -> Self {
        Self { name, closed: false, values, json_names: &[] }
    }

    /// Creates the table of an enum that has no other numbers than these.
    #[must_use]
    pub const fn closed(name: &'static str, values: &'static [(&'static str, i32)]) -> Self {
        Self { name, closed: true, values, json_names: &[] }
    }

    /// Gives the values with these numbers other names in JSON. Their declared names are still read, and the text format
    /// has only those.
    ///
    /// ```
    /// # extern crate riak_wire as riak_runtime;
    /// use riak_runtime::table::EnumTable;
    ///
    /// const SIZE: EnumTable = EnumTable::open("Size", &[("SIZE_SMALL", 0), ("SIZE_LARGE", 1)]).json(&[("xl", 1)]);
    /// ```
    #[must_use]
    pub const fn json(self, json_names: &'static [(&'static str, i32)]) -> Self {
        Self { json_names, ..self }
    }
}

/// The types of a schema that are found by name: messages in an `Any`, and extensions.
///
/// The generator's setting `json` writes such a list, `TYPES`, for all messages that it generates in one run, and their
/// tables refer to it. [`ProtoOptions::types`] adds the lists of other crates.
#[derive(Debug)]
pub struct Types {
    pub(crate) messages: &'static [TableFn],
    /// The extensions, each with the full name of the message that it extends.
    pub(crate) extensions: &'static [(&'static str, Field)],
}

impl Types {
    /// An empty list, for derived messages.
    pub const NONE: Self = Self::new(&[]);

    /// Creates a list of messages.
    #[must_use]
    pub const fn new(messages: &'static [TableFn]) -> Self {
        Self { messages, extensions: &[] }
    }

    /// Adds extensions, each with the full name of the message that it extends.
    #[must_use]
    pub const fn extensions(self, extensions: &'static [(&'static str, Field)]) -> Self {
        Self { extensions, ..self }
    }
}

/// Finds types by name: in the message's own list and in the lists of the options.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TypeRegistry<'o> {
    pub(crate) own: &'static Types,
    pub(crate) added: &'o [&'static Types],
}

impl TypeRegistry<'_> {
    fn lists(&self) -> impl Iterator<Item = &'static Types> {
        std::iter::once(self.own).chain(self.added.iter().copied())
    }

    /// Reports whether one of the lists has an extension of this message.
    pub(crate) fn extends(&self, table: &Table) -> bool {
        self.extension(table, |_| true).is_some()
    }

    /// Finds the table of the message in an `Any` with this type URL, or returns the text of an error.
    pub(crate) fn packed_table(&self, url: &str) -> Result<&'static Table, String> {
        let named = url.rsplit_once('/').and_then(|(_, name)| {
            self.lists()
                .flat_map(|types| types.messages)
                .map(|table| table())
                .find(|table| table.name == name && !table.is_missing())
        });
        named.ok_or_else(|| {
            format!(
                "an `Any` holds the unknown type {}: add the types of its schema with `ProtoOptions::types`",
                Excerpt(format_args!("{url:?}"))
            )
        })
    }

    /// Finds an extension of a message. Returns its slot as well, as [`Table::by_number`] does.
    pub(crate) fn extension(
        &self,
        table: &Table,
        is_wanted: impl Fn(&Field) -> bool,
    ) -> Option<(usize, &'static Field)> {
        let first = table.fields.len() + table.oneofs.len();
        let extensions = self.lists().flat_map(|types| types.extensions).zip(first..);
        extensions
            .filter(|((extended, _), _)| *extended == table.name)
            .find_map(|((_, field), slot)| is_wanted(field).then_some((slot, field)))
    }

    /// Finds a field by its name in JSON or in the schema, or an extension. The search starts at `next`, the slot after
    /// the previous field.
    #[inline]
    pub(crate) fn by_json_name(&self, table: &Table, name: &str, next: usize) -> Option<(usize, &'static Field)> {
        let mut slot = if table.is_ambiguous { 0 } else { next };
        while let Some(field) = table.fields.get(slot) {
            if field.json == name {
                return Some((slot, field));
            }
            slot += 1;
        }
        self.by_name(table, name)
    }

    fn by_name(&self, table: &Table, name: &str) -> Option<(usize, &'static Field)> {
        table.field_by_json_name(name).or_else(|| {
            let extension = name.strip_prefix('[')?.strip_suffix(']')?;
            self.extension(table, |field| field.name == extension)
        })
    }

    /// Finds a field or an extension by its number.
    pub(crate) fn by_number(&self, table: &Table, number: u32) -> Option<(usize, &'static Field)> {
        table.by_number(number).or_else(|| self.extension(table, |field| field.number == number))
    }

    /// Finds a field or an extension by its tag. `next` is the slot after the previous field, which is tried first.
    #[inline]
    pub(crate) fn by_tag(&self, table: &Table, tag: u32, next: usize) -> Option<(usize, &'static Field)> {
        table.guess_by_tag(tag, next).or_else(|| self.by_number(table, tag >> 3).filter(|(_, field)| field.tag == tag))
    }
}
