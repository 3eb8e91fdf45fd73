//! Reads text into the binary form of a message.
//!
//! Invariant: a field that is not a list or a map is written to the binary form only once, because decoding would merge
//! several occurrences. In text, setting such a field twice is an error.

use std::error::Error;
use std::fmt;
use std::str::FromStr;

use super::scan::{ScanResult, Scanner};
use super::{UNKNOWN_TABLE, is_url};
use crate::json::MISSING_ENUM_TABLE;
use crate::table::{
    BinaryBuilder, Count, EnumTable, Field, FromWire, MessageReader, Raw, SlotSet, SpecialJson, Table, Type, put,
};
use crate::wire::{END_GROUP, GROUP};
use crate::{DecodeError, DecodeErrorKind, Message as _};

/// Why a text is not a valid message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TextError {
    /// The text is malformed, or the message has no such field or value.
    Text {
        /// The line, counted from 1.
        line: usize,
        /// The character in the line, counted from 1.
        column: usize,
        /// What is wrong.
        fault: String,
    },
    /// The text lacks a required field, has several strings that are not UTF-8, or the message takes too much memory.
    Message(DecodeError),
}

impl fmt::Display for TextError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text { line, column, fault } => write!(f, "line {line}, column {column}: {fault}"),
            Self::Message(error) => error.fmt(f),
        }
    }
}

impl Error for TextError {}

impl<M: FromWire> MessageReader<'_, M> {
    /// Reads a message in protobuf's text format.
    ///
    /// # Errors
    ///
    /// If the text is not a valid message of this type. The error says where, and what is wrong.
    pub fn text(self, text: &str) -> Result<M, TextError> {
        let (mut scanner, mut builder) = (Scanner::new(text), BinaryBuilder::new::<M::Message>(self.options));
        let table = M::Message::TABLE;
        let read = builder.fields(table, |builder| scanner.fields(None, table, builder));
        read.map_err(|fault| scanner.error_at(scanner.start, fault))?;
        M::from_wire(builder.bytes).map_err(|error| match &scanner.non_utf8_errors[..] {
            // If there are several such strings, only the codec's error tells which of them it has rejected.
            [(offset, fault)] if *error.kind() == DecodeErrorKind::InvalidUtf8 => {
                scanner.error_at(*offset, fault.clone())
            }
            _ => TextError::Message(error),
        })
    }
}

/// The names of bools in text. Numbers are accepted as well.
const BOOL_NAMES: &EnumTable =
    &EnumTable::closed("", &[("true", 1), ("True", 1), ("t", 1), ("false", 0), ("False", 0), ("f", 0)]);

impl Scanner<'_> {
    fn error_at(&self, offset: usize, fault: String) -> TextError {
        let (line, column) = self.position(offset);
        TextError::Text { line, column, fault }
    }

    /// Reads fields up to `end`, or to the end of the text.
    fn fields(&mut self, end: Option<char>, table: &'static Table, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        let (mut seen, outer) = (SlotSet::default(), builder.current);
        while !self.ends(end) {
            let name = self.name()?;
            let bracketed = name.strip_prefix('[').map(|name| &name[..name.len() - 1]);
            let url = bracketed.filter(|name| table.special == Some(SpecialJson::Any) && name.contains('/'));
            let found = match bracketed {
                // The type of an `Any`.
                _ if url.is_some() => table.by_number(1),
                Some(name) => builder.registry.extension(table, |field| field.name == name),
                None => table.field_by_text_name(&name),
            };
            match (found, url) {
                (Some((slot, field)), _) if !seen.insert(slot) && !field.is_repeated() => {
                    return Err(table.set_twice_error(slot, field));
                }
                (_, Some(url)) => self.any(url, builder)?,
                (Some((slot, field)), _) => {
                    builder.current = (table, Some(field));
                    if table.has_slot(slot) {
                        self.values(field, builder)?;
                    } else {
                        builder.extension(|builder| self.values(field, builder))?;
                    }
                }
                _ if builder.options.skips_unknown || table.name.is_empty() || table.reserved.contains(&&*name) => {
                    self.take(':');
                    self.list(|scanner| scanner.skip(builder))?;
                }
                _ => return Err(table.unknown_field_error(&name)),
            }
            let _ = self.take(',') || self.take(';');
        }
        builder.current = outer;
        Ok(())
    }

    /// Reads the colon and the values after the name of a field.
    fn values(&mut self, field: &Field, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        let is_message = matches!(field.ty, Type::Message(_) | Type::Group(_));
        if !self.take(':') && !is_message && !matches!(field.count, Count::Map(_)) {
            return Err(format!("expected a colon after {}", field.name));
        }
        if field.is_repeated() {
            self.list(|scanner| scanner.value(field, builder))
        } else {
            self.value(field, builder)
        }
    }

    /// Reads a value, or a list of them.
    fn list(&mut self, mut value: impl FnMut(&mut Self) -> ScanResult<()>) -> ScanResult<()> {
        if !self.take('[') {
            return value(self);
        }
        let mut is_end = self.take(']');
        while !is_end {
            value(self)?;
            is_end = self.take(']');
            if !is_end && !self.take(',') {
                return Err("expected a comma, or the end of the list".to_owned());
            }
        }
        Ok(())
    }

    fn value(&mut self, field: &Field, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        let Count::Map(key) = field.count else { return self.single(field.number, field.ty, builder) };
        builder.delimited(field.number, |builder| {
            let (end, mut seen) = (self.open(builder)?, SlotSet::default());
            while !self.take(end) {
                let part = match &*self.name()? {
                    "key" => Field::new(1, "key", *key),
                    "value" => Field::new(2, "value", field.ty),
                    _ => return Err(format!("expected the key or the value of an entry of {builder}")),
                };
                if !seen.insert(part.number as usize) {
                    return Err(format!("the {} of an entry of {builder} is set twice", part.name));
                }
                self.values(&part, builder)?;
                let _ = self.take(',') || self.take(';');
            }
            Ok(())
        })
    }

    fn single(&mut self, number: u32, ty: Type, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        let text;
        let raw = match ty {
            Type::Message(table) => return builder.delimited(number, |builder| self.message(table(), builder)),
            Type::Group(table) => {
                builder.tag(number, GROUP);
                self.message(table(), builder)?;
                builder.tag(number, END_GROUP);
                return Ok(());
            }
            Type::String | Type::Bytes => {
                text = self.quoted()?;
                // Only the codec knows whether a `string` field has to be UTF-8, because it may be stored as bytes.
                if matches!(ty, Type::String) && text.as_deref().is_some_and(|text| std::str::from_utf8(text).is_err())
                {
                    let fault = format!("expected {ty} for {builder}");
                    // The codec does not decode extensions or the message in an `Any`, so it would accept any bytes.
                    if builder.has_visible_bytes {
                        return Err(fault);
                    }
                    self.non_utf8_errors.push((self.start, fault));
                }
                text.as_deref().map(Raw::Delimited)
            }
            Type::Bool => self.scalar(Type::Enum(BOOL_NAMES)),
            _ => self.scalar(ty),
        };
        let raw = raw.ok_or_else(|| match ty {
            Type::Enum(table) if table.name.is_empty() => builder.error_text(MISSING_ENUM_TABLE),
            _ => format!("expected {ty} for {builder}"),
        })?;
        put(number, raw, &mut builder.bytes);
        Ok(())
    }

    fn scalar(&mut self, ty: Type) -> Option<Raw<'static>> {
        let word = self.word();
        let named = match ty {
            Type::Float => return parse_float(&word).map(|value: f32| Raw::Fixed32(value.to_bits())),
            Type::Double => return parse_float(&word).map(|value: f64| Raw::Fixed64(value.to_bits())),
            Type::Enum(table) => table.number_of(&word).map(i128::from),
            _ => None,
        };
        ty.encode_integer(named.or_else(|| parse_integer(&word))?).filter(|raw| ty.knows(*raw))
    }

    /// Reads a message between braces.
    fn message(&mut self, table: &'static Table, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        let end = self.open(builder)?;
        builder.check(table)?;
        builder.message_with_types(table, |builder| self.fields(Some(end), table, builder))
    }

    /// Reads the opening bracket of a message, and returns its closing bracket.
    fn open(&mut self, builder: &BinaryBuilder<'_>) -> ScanResult<char> {
        match self.take('{') {
            true => Ok('}'),
            false if self.take('<') => Ok('>'),
            false => Err(format!("expected a `{{` for {builder}")),
        }
    }

    /// Reads the message in an `Any` with this type URL.
    fn any(&mut self, url: &str, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        let table = builder.registry.packed_table(url).map_err(|fault| builder.error_text(&fault))?;
        if !is_url(url) {
            return Err(builder.error_text(&format!("{url:?} is no URL")));
        }
        self.take(':');
        builder.any(url, |builder| self.message(table, builder))
    }

    /// Skips a value whose type is not known.
    fn skip(&mut self, builder: &mut BinaryBuilder<'_>) -> ScanResult<()> {
        if self.next().starts_with(['{', '<']) {
            return self.message(UNKNOWN_TABLE, builder);
        }
        if self.quoted()?.is_none() && self.word().is_empty() {
            return Err("expected a value".to_owned());
        }
        Ok(())
    }
}

/// Parses a whole number: decimal, octal after a zero, or hexadecimal.
fn parse_integer(word: &str) -> Option<i128> {
    let digits = word.strip_prefix('-').unwrap_or(word);
    let (radix, number) = match digits.as_bytes() {
        [b'0', b'x' | b'X', ..] => (16, &digits[2..]),
        [b'0', _, ..] => (8, &digits[1..]),
        _ => (10, digits),
    };
    let number = i128::from_str_radix(number, radix).ok()?;
    Some(if digits == word { number } else { -number })
}

/// Parses a decimal number, `inf` or `nan`.
fn parse_float<F: FromStr>(word: &str) -> Option<F> {
    let digits = word.strip_prefix('-').unwrap_or(word);
    let is_octal = matches!(digits.as_bytes(), [b'0', b'0'..=b'9', ..]);
    let without_suffix = || word.strip_suffix(['f', 'F']).filter(|word| !word.ends_with(char::is_alphabetic));
    if is_octal { None } else { word.parse().ok().or_else(|| without_suffix()?.parse().ok()) }
}
