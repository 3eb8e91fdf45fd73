//! [`BinaryBuilder`]: builds the binary form of a message while JSON or text is read.

use std::borrow::Cow;
use std::fmt;
use std::mem::replace;

use super::{Field, ProtoOptions, Raw, Table, TypeRegistry, canonical, put, put_varint};
use crate::wire::DELIMITED;
use crate::{Message, varint};

pub(crate) struct BinaryBuilder<'o> {
    pub(crate) options: &'o ProtoOptions,
    pub(crate) registry: TypeRegistry<'o>,
    /// The number of messages that have begun and not ended.
    depth: usize,
    /// The message and the field that are being read, for errors.
    pub(crate) current: (&'static Table, Option<&'static Field>),
    /// Whether that field, or a field around its message, is a secret, whose values errors must not quote.
    pub(crate) is_in_secret: bool,
    pub(crate) bytes: Vec<u8>,
    /// Whether the current message is inside an `Any` or an extension, where its bytes are visible to programs.
    pub(crate) has_visible_bytes: bool,
    /// Whether the current message has extensions, which are among its unknown fields.
    has_extensions: bool,
}

impl<'o> BinaryBuilder<'o> {
    pub(crate) fn new<M: Message>(options: &'o ProtoOptions) -> Self {
        let (registry, bytes) = (options.registry::<M>(), Vec::with_capacity(1024));
        Self {
            options,
            registry,
            depth: 0,
            current: (M::TABLE, None),
            is_in_secret: false,
            bytes,
            has_visible_bytes: false,
            has_extensions: false,
        }
    }

    /// Returns the text of an error, with the name of the message or field that is being read.
    #[cold]
    pub(crate) fn error_text(&self, fault: &str) -> String {
        format!("{self}: {fault}")
    }

    /// Checks that the next message has a table, and is not nested too deep.
    #[inline]
    pub(crate) fn check(&self, table: &Table) -> Result<(), String> {
        table.check(self.depth).map_err(|fault| self.error_text(&fault))
    }

    #[inline]
    pub(crate) fn tag(&mut self, number: u32, wire_type: u32) {
        put_varint(u64::from(number << 3 | wire_type), &mut self.bytes);
    }

    /// Writes a length-delimited field. One byte is reserved for the length, which most often is enough.
    pub(crate) fn delimited<T>(&mut self, number: u32, write: impl FnOnce(&mut Self) -> T) -> T {
        self.tag(number, DELIMITED);
        self.bytes.push(0);
        let start = self.bytes.len();
        let written = write(self);
        let len = (self.bytes.len() - start) as u64;
        self.bytes[start - 1] = len.to_le_bytes()[0];
        if len >= 0x80 {
            // The other bytes of the length are written after the value, and rotated to its front.
            self.bytes[start - 1] |= 0x80;
            put_varint(len >> 7, &mut self.bytes);
            self.bytes[start..].rotate_right(varint::len(len >> 7));
        }
        written
    }

    /// Writes the fields of a message. If programs can see the bytes, converts them to [`canonical`] form, so that a
    /// message that was written as JSON or text is read back with the same bytes.
    pub(crate) fn message<T, E>(
        &mut self,
        table: &'static Table,
        write: impl FnOnce(&mut Self) -> Result<T, E>,
    ) -> Result<T, E> {
        let (start, outer_has_extensions) = (self.bytes.len(), replace(&mut self.has_extensions, false));
        self.depth += 1;
        let written = write(self)?;
        self.depth -= 1;
        let has_extensions = replace(&mut self.has_extensions, outer_has_extensions);
        if (self.has_visible_bytes || has_extensions)
            && let Ok(Cow::Owned(fields)) = canonical(table, &self.registry, &self.bytes[start..])
        {
            self.bytes.truncate(start);
            self.bytes.extend(fields);
        }
        Ok(written)
    }

    /// Writes the value of an extension.
    pub(crate) fn extension<T>(&mut self, write: impl FnOnce(&mut Self) -> T) -> T {
        self.has_extensions = true;
        self.with_visible_bytes(write)
    }

    /// Writes the fields of an `Any` that holds a message of this type.
    pub(crate) fn any<T>(&mut self, url: &str, write: impl FnOnce(&mut Self) -> T) -> T {
        put(1, Raw::Delimited(url.as_bytes()), &mut self.bytes);
        self.with_visible_bytes(|builder| builder.delimited(2, write))
    }

    /// Writes a value whose bytes are visible to programs.
    fn with_visible_bytes<T>(&mut self, write: impl FnOnce(&mut Self) -> T) -> T {
        let had_visible_bytes = replace(&mut self.has_visible_bytes, true);
        let written = write(self);
        self.has_visible_bytes = had_visible_bytes;
        written
    }
}

/// Prints the name of the field or message that is being read.
impl fmt::Display for BinaryBuilder<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (table, field) = self.current;
        f.write_str(&field.map_or_else(|| table.name.to_owned(), |field| table.full_name(field)))
    }
}
