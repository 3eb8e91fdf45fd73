//! Writes the binary form of a message as text.
//!
//! Invariant: writing fails only if the formatter fails, because `to_string` panics at an error. Bytes that are not
//! protobuf can be in an `Any`, an extension, the body of a raw message, and unknown fields that a program has set. A
//! nested message with such bytes is written as a string. The outermost message is written up to these bytes, and a comment
//! gives their number.

use std::borrow::Cow;
use std::fmt::{self, Write as _};

use super::{UNKNOWN_TABLE, is_url};
use crate::Message;
use crate::table::{
    Count, MapEntry, MessageWriter, ProtoOptions, Raw, SpecialJson, Table, Type, TypeRegistry, WireField, canonical,
    fields, split_at_malformed_field,
};

impl<M: Message> fmt::Display for MessageWriter<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let registry = self.options.registry::<M>();
        let bytes = self.binary();
        let (well_formed, malformed) = split_at_malformed_field(M::TABLE, &registry, &bytes);
        let mut writer = TextWriter { options: self.options, registry, depth: 0, indent: 0, has_begun: false, out: f };
        writer.fields(M::TABLE, &canonical(M::TABLE, &registry, well_formed).unwrap_or_default())?;
        if !malformed.is_empty() {
            writer.begin(&format!("# bytes that are not protobuf: {}", malformed.len()))?;
        }
        Ok(())
    }
}

struct TextWriter<'w, 'f> {
    options: &'w ProtoOptions,
    registry: TypeRegistry<'w>,
    /// The number of messages around the current message.
    depth: usize,
    /// The number of open braces, which map entries have too.
    indent: usize,
    has_begun: bool,
    out: &'w mut fmt::Formatter<'f>,
}

impl TextWriter<'_, '_> {
    fn fields(&mut self, table: &'static Table, bytes: &[u8]) -> fmt::Result {
        if table.special == Some(SpecialJson::Any)
            && let Some((url, table, bytes)) = self.packed_message(bytes)
        {
            self.begin(&format!("[{url}]"))?;
            return self.message(table, &bytes);
        }
        let options = self.options;
        for WireField { number, known, raw } in fields(table, self.registry, bytes) {
            let Some((slot, field)) = known else {
                self.unknown(number, raw)?;
                continue;
            };
            // The content of an `Any` of unknown type may contain a secret.
            let may_be_secret = field.secret || table.special == Some(SpecialJson::Any) && field.number == 2;
            if may_be_secret && options.omits_secrets {
                continue;
            }
            let name = table.unique_text_name(slot, field);
            let Count::Map(key) = field.count else {
                field.values(raw).try_for_each(|raw| self.value(&name, field.ty, raw))?;
                continue;
            };
            match MapEntry::parse(key, &field.ty, raw.bytes()) {
                Ok(None) => {}
                Ok(Some(entry)) => {
                    self.begin(&name)?;
                    self.block(|writer| {
                        for (name, ty, mut part) in [("key", *key, entry.key), ("value", field.ty, entry.value)] {
                            writer.value(name, ty, part.value(ty.wire_type()).map_err(|_| fmt::Error)?)?;
                        }
                        Ok(())
                    })?;
                }
                Err(_) => self.value(&name, Type::Bytes, raw)?,
            }
        }
        Ok(())
    }

    /// Writes an unknown field, if the options ask for it. The field may be a secret.
    fn unknown(&mut self, number: u32, raw: Raw<'_>) -> fmt::Result {
        let ty = match raw {
            _ if !self.options.writes_unknown_fields || self.options.omits_secrets => return Ok(()),
            Raw::Varint(_) => Type::Uint64,
            Raw::Fixed32(_) => Type::Fixed32,
            Raw::Fixed64(_) => Type::Fixed64,
            Raw::Delimited(&[]) => Type::Bytes,
            // Bytes that could be a message are written as a message.
            Raw::Delimited(_) | Raw::Group(_) => Type::Message(|| UNKNOWN_TABLE),
        };
        self.value(&number.to_string(), ty, raw)
    }

    /// Returns the type URL, the table and the fields of the message in an `Any`, if its type is known, it is not
    /// nested too deep, and the text can be read back.
    fn packed_message<'b>(&self, bytes: &'b [u8]) -> Option<(&'b str, &'static Table, Cow<'b, [u8]>)> {
        // An `Any` has a field 1 and a field 2, as map entries do.
        let MapEntry { key: mut url, mut value } = MapEntry::parse(&Type::String, &Type::Bytes, bytes).ok()??;
        let url = std::str::from_utf8(url.delimited().ok()?).ok().filter(|url| is_url(url))?;
        let table = self.registry.packed_table(url).ok()?;
        Some((url, table, self.nested_fields(table, value.delimited().ok()?)?))
    }

    /// Returns the canonical form of a message inside the current one. Returns `None` if the message is malformed, is
    /// nested too deep, or has no table.
    fn nested_fields<'b>(&self, table: &Table, bytes: &'b [u8]) -> Option<Cow<'b, [u8]>> {
        table.check(self.depth + 1).ok()?;
        canonical(table, &self.registry.inside(table), bytes).ok()
    }

    /// Starts a new line, or adds a space in the one-line format, and writes `name`.
    fn begin(&mut self, name: &str) -> fmt::Result {
        let has_lines = self.out.alternate();
        if std::mem::replace(&mut self.has_begun, true) {
            self.out.write_char(if has_lines { '\n' } else { ' ' })?;
        }
        let indent = if has_lines { 2 * self.indent } else { 0 };
        write!(self.out, "{:indent$}{name}", "")
    }

    /// Writes a nested message, whose bytes are from [`Self::nested_fields`].
    fn message(&mut self, table: &'static Table, bytes: &[u8]) -> fmt::Result {
        let outer = self.registry;
        self.registry = outer.inside(table);
        self.depth += 1;
        self.block(|writer| writer.fields(table, bytes))?;
        self.depth -= 1;
        self.registry = outer;
        Ok(())
    }

    /// Writes fields between braces.
    fn block(&mut self, fields: impl FnOnce(&mut Self) -> fmt::Result) -> fmt::Result {
        self.out.write_str(" {")?;
        self.indent += 1;
        fields(self)?;
        self.indent -= 1;
        self.begin("}")
    }

    fn value(&mut self, name: &str, ty: Type, raw: Raw<'_>) -> fmt::Result {
        self.begin(name)?;
        if let Type::Message(table) | Type::Group(table) = ty {
            match self.nested_fields(table(), raw.bytes()) {
                Some(bytes) => return self.message(table(), &bytes),
                None if self.options.omits_secrets => return self.block(|_| Ok(())),
                None => {}
            }
        }
        self.out.write_str(": ")?;
        #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
        match (ty, raw) {
            (Type::Bool, Raw::Varint(value)) => write!(self.out, "{}", value != 0),
            (Type::Float, Raw::Fixed32(bits)) => write!(self.out, "{:?}", f32::from_bits(bits)),
            (Type::Double, Raw::Fixed64(bits)) => write!(self.out, "{:?}", f64::from_bits(bits)),
            (Type::Enum(table), Raw::Varint(value)) if table.name_of(value as i32).is_some() => {
                self.out.write_str(table.name_of(value as i32).unwrap_or_default())
            }
            _ => match ty.decode_integer(raw) {
                Some(value) => write!(self.out, "{value}"),
                None => self.quoted(raw.bytes()),
            },
        }
    }

    /// Writes a quoted string. Characters of UTF-8 stay readable.
    fn quoted(&mut self, bytes: &[u8]) -> fmt::Result {
        self.out.write_char('"')?;
        for chunk in bytes.utf8_chunks() {
            for char in chunk.valid().chars() {
                match char {
                    '\n' => self.out.write_str("\\n")?,
                    '"' | '\\' => write!(self.out, "\\{char}")?,
                    // Always three digits, because the next character may be a digit.
                    _ if char.is_ascii_control() => write!(self.out, "\\{:03o}", u32::from(char))?,
                    _ => self.out.write_char(char)?,
                }
            }
            for byte in chunk.invalid() {
                write!(self.out, "\\{byte:03o}")?;
            }
        }
        self.out.write_char('"')
    }
}
