//! Reads a message from the text format.
//!
//! The text is converted to protobuf's binary form, which the message's own decoder then decodes. For example,
//! `id: 7 items { name: "a" }` becomes `08 07 12 03 0a 01 61`. The parser's functions follow this grammar:
//!
//! ```text
//! fields       = (name field_value ("," | ";")?)*
//! field_value  = ":" (single_value | elements)          `elements` for a list or a map
//! elements     = element | "[" (element ("," element)*)? "]"
//! element      = single_value | map_entry
//! map_entry    = "{" fields "}"                         with the names `key` and `value`
//! single_value = message | string+ | word
//! message      = "{" fields "}"
//! ```
//!
//! The colon is optional for messages and maps, and `<` and `>` may replace their braces.
//!
//! Invariant: a field that is not a list or a map is written to the binary form only once, because decoding would merge
//! several occurrences. In text, setting such a field twice is an error.

use super::scan::{ScanResult, Scanner};
use super::{TextError, UNKNOWN_TABLE, is_url, number};
use crate::Excerpt;
use crate::json::MISSING_ENUM_TABLE;
use crate::table::{BinaryBuilder, Count, Field, FromWire, MessageReader, Raw, SlotSet, SpecialJson, Table, Type, put};
use crate::wire::{END_GROUP, GROUP};
use crate::{DecodeErrorKind, Message as _};

impl<M: FromWire> MessageReader<'_, M> {
    /// Reads a message in protobuf's text format.
    ///
    /// # Errors
    ///
    /// If the text is not a valid message of this type. The error says where, and what is wrong.
    pub fn text(self, text: &str) -> Result<M, TextError> {
        let (mut scanner, mut builder) = (Scanner::new(text), BinaryBuilder::new::<M::Message>(self.options));
        let table = M::Message::TABLE;
        let read = builder.message(table, |builder| scanner.read_fields(None, table, builder));
        read.map_err(|fault| scanner.error_at(scanner.start, fault))?;
        M::from_wire(builder.bytes).map_err(|error| match &scanner.non_utf8_errors[..] {
            // The decoder's error has no line and column. They are known only if a single string can have caused it.
            [(offset, fault)] if *error.kind() == DecodeErrorKind::InvalidUtf8 => {
                scanner.error_at(*offset, fault.clone())
            }
            _ => TextError::Message(error),
        })
    }
}

/// What the name before a value stands for.
enum Name<'n> {
    /// A field, or an extension such as `[shop.gift]`. The slot is the index that identifies it within its message. The
    /// members of a oneof share a slot.
    Field { slot: usize, field: &'static Field },
    /// In an `Any`, the type of the packed message, such as `[example.com/shop.Item]`. This is the URL without
    /// brackets.
    TypeUrl(&'n str),
    /// No field has this name, but its value may be skipped.
    Ignored,
}

/// Looks up a name in the message with this table. Fails if the name is unknown and may not be ignored.
fn resolve_name<'n>(name: &'n str, table: &Table, builder: &BinaryBuilder<'_>) -> ScanResult<Name<'n>> {
    let found = match name.strip_prefix('[').and_then(|name| name.strip_suffix(']')) {
        Some(url) if table.special == Some(SpecialJson::Any) && url.contains('/') => return Ok(Name::TypeUrl(url)),
        Some(extension) => builder.registry.extension(table, |field| field.name == extension),
        None => table.field_by_text_name(name),
    };
    // The table without a name is `UNKNOWN_TABLE`, with which a whole message is skipped.
    let ignores_unknown_names = builder.options.skips_unknown || table.name.is_empty();
    match found {
        Some((slot, field)) => Ok(Name::Field { slot, field }),
        None if ignores_unknown_names || table.reserved.contains(&name) => Ok(Name::Ignored),
        None => Err(table.unknown_field_error(name)),
    }
}

/// The parser. In the texts of errors, `{builder}` is the name of the field that is being read.
impl Scanner<'_> {
    /// Reads fields up to the closing bracket `end`, or to the end of the text.
    fn read_fields(&mut self, end: Option<char>, table: &'static Table, builder: &mut BinaryBuilder) -> ScanResult<()> {
        let (mut seen, outer_location) = (SlotSet::default(), builder.current);
        let mut set_once = |(slot, field): (usize, &Field)| {
            if seen.insert(slot) || field.is_repeated() { Ok(()) } else { Err(table.set_twice_error(slot, field)) }
        };
        while !self.ends(end) {
            match resolve_name(&self.name()?, table, builder)? {
                Name::Field { slot, field } => {
                    set_once((slot, field))?;
                    builder.current = (table, Some(field));
                    if table.has_slot(slot) {
                        self.read_field_value(field, builder)?;
                    } else {
                        builder.extension(|builder| self.read_field_value(field, builder))?;
                    }
                }
                Name::TypeUrl(url) => {
                    // This sets both fields of the `Any`: `type_url` and `value`.
                    table.by_number(1).map_or(Ok(()), &mut set_once)?;
                    table.by_number(2).map_or(Ok(()), &mut set_once)?;
                    self.read_packed_message(url, builder)?;
                }
                Name::Ignored => {
                    self.take(':');
                    self.read_elements(|scanner| scanner.skip_element(builder))?;
                }
            }
            let _ = self.take(',') || self.take(';');
        }
        builder.current = outer_location;
        Ok(())
    }

    /// Reads all that follows the name of a field.
    fn read_field_value(&mut self, field: &Field, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        let has_braces = matches!(field.ty, Type::Message(_) | Type::Group(_)) || matches!(field.count, Count::Map(_));
        if !self.take(':') && !has_braces {
            return Err(format!("expected a colon after {}", field.name));
        }
        match field.count {
            Count::Single | Count::Implicit => self.read_single_value(field, builder),
            Count::Repeated | Count::Packed => self.read_elements(|scanner| scanner.read_single_value(field, builder)),
            Count::Map(key_type) => self.read_elements(|scanner| scanner.read_map_entry(field, *key_type, builder)),
        }
    }

    /// Reads one element, or any number of elements in square brackets.
    fn read_elements(&mut self, mut read_element: impl FnMut(&mut Self) -> ScanResult<()>) -> ScanResult<()> {
        if !self.take('[') {
            return read_element(self);
        }
        let mut is_end = self.take(']');
        while !is_end {
            read_element(self)?;
            is_end = self.take(']');
            if !is_end && !self.take(',') {
                return Err("expected a comma, or the end of the list".to_owned());
            }
        }
        Ok(())
    }

    /// Reads an entry of a map. In the binary form, it is a message with the key as field 1 and the value as field 2.
    fn read_map_entry(&mut self, field: &Field, key_type: Type, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        builder.delimited(field.number, |builder| {
            let (end, mut seen) = (self.read_opening_bracket(builder)?, SlotSet::default());
            while !self.take(end) {
                let part = match &*self.name()? {
                    "key" => Field::new(1, "key", key_type),
                    "value" => Field::new(2, "value", field.ty),
                    _ => return Err(format!("expected the key or the value of an entry of {builder}")),
                };
                if !seen.insert(part.number as usize) {
                    return Err(format!("the {} of an entry of {builder} is set twice", part.name));
                }
                self.read_field_value(&part, builder)?;
                let _ = self.take(',') || self.take(';');
            }
            Ok(())
        })
    }

    /// Reads one value of the field's type, and writes it with its tag.
    fn read_single_value(&mut self, field: &Field, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        match field.ty {
            Type::Message(table) => builder.delimited(field.number, |builder| self.read_message(table(), builder))?,
            Type::Group(table) => {
                builder.tag(field.number, GROUP);
                self.read_message(table(), builder)?;
                builder.tag(field.number, END_GROUP);
            }
            Type::String | Type::Bytes => {
                let bytes = self.quoted()?.ok_or_else(|| wrong_value_error(field.ty, builder))?;
                if matches!(field.ty, Type::String) && std::str::from_utf8(&bytes).is_err() {
                    self.refuse_or_record_non_utf8(builder)?;
                }
                put(field.number, Raw::Delimited(&bytes), &mut builder.bytes);
            }
            ty => {
                let raw = number::parse(ty, &self.word()).ok_or_else(|| wrong_value_error(ty, builder))?;
                put(field.number, raw, &mut builder.bytes);
            }
        }
        Ok(())
    }

    /// Handles a `string` that is not UTF-8. The message may store the field as bytes, which only its decoder knows. So
    /// the error is recorded, in case the decoder refuses the string.
    fn refuse_or_record_non_utf8(&mut self, builder: &BinaryBuilder<'_>) -> ScanResult<()> {
        let fault = wrong_value_error(Type::String, builder);
        // Inside an extension or an `Any`, the decoder keeps the bytes without checking them.
        if builder.has_visible_bytes {
            return Err(fault);
        }
        self.non_utf8_errors.push((self.start, fault));
        Ok(())
    }

    /// Reads a nested message with its brackets.
    fn read_message(&mut self, table: &'static Table, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        let end = self.read_opening_bracket(builder)?;
        // Fails if the message is nested too deep, or if its type has no table.
        builder.check(table)?;
        builder.message_with_types(table, |builder| self.read_fields(Some(end), table, builder))
    }

    /// Reads `{` or `<`, and returns the matching closing bracket.
    fn read_opening_bracket(&mut self, builder: &BinaryBuilder<'_>) -> ScanResult<char> {
        match self.take('{') {
            true => Ok('}'),
            false if self.take('<') => Ok('>'),
            false => Err(format!("expected a `{{` for {builder}")),
        }
    }

    /// Reads the message in an `Any` with this type URL.
    fn read_packed_message(&mut self, url: &str, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        let table = builder.registry.packed_table(url).map_err(|fault| builder.error_text(&fault))?;
        if !is_url(url) {
            return Err(builder.error_text(&format!("{} is no URL", Excerpt(format_args!("{url:?}")))));
        }
        self.take(':');
        builder.any(url, |builder| self.read_message(table, builder))
    }

    /// Skips a message, a string or a word, without knowing its type.
    fn skip_element(&mut self, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        if self.next().starts_with(['{', '<']) {
            return self.read_message(UNKNOWN_TABLE, builder);
        }
        if self.quoted()?.is_none() && self.word().is_empty() {
            return Err("expected a value".to_owned());
        }
        Ok(())
    }
}

/// Returns the text of the error for a value that does not have the type `ty`.
fn wrong_value_error(ty: Type, builder: &BinaryBuilder<'_>) -> String {
    match ty {
        // An enum that was generated without its names has a placeholder table with an empty name.
        Type::Enum(table) if table.name.is_empty() => builder.error_text(MISSING_ENUM_TABLE),
        _ => format!("expected {ty} for {builder}"),
    }
}
