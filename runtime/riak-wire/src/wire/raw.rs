//! Reads and writes fields without knowing the type of their message: [`Cursor`] and [`put`].
//!
//! Each field is a *tag* and a value. The tag is the varint `number << 3 | wire_type`, and the wire type determines
//! where the value ends:
//!
//! | bytes         | number | wire type   | value                       |
//! |---------------|--------|-------------|-----------------------------|
//! | `08 96 01`    | 1      | `VARINT`    | `Raw::Varint(150)`          |
//! | `12 02 68 69` | 2      | `DELIMITED` | `Raw::Delimited(b"hi")`     |
//! | `1b 08 01 1c` | 3      | `GROUP`     | `Raw::Group(&[0x08, 0x01])` |
#![cfg_attr(not(feature = "json"), expect(dead_code, reason = "JSON and the text format use the rest"))]

use std::hint::cold_path;

use super::{DELIMITED, END_GROUP, FIXED32, FIXED64, GROUP, VARINT};
use crate::varint;

/// A value as its wire type describes it. Only the schema tells whether a `Varint` is an `int32` or a `bool`, for
/// example.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(missing_docs, reason = "protobuf's wire types")]
pub enum Raw<'a> {
    Varint(u64),
    Fixed64(u64),
    Delimited(&'a [u8]),
    /// The fields between a start tag and its end tag.
    Group(&'a [u8]),
    Fixed32(u32),
}

impl<'a> Raw<'a> {
    #[inline]
    pub(crate) fn wire_type(self) -> u32 {
        match self {
            Self::Varint(_) => VARINT,
            Self::Fixed64(_) => FIXED64,
            Self::Delimited(_) => DELIMITED,
            Self::Group(_) => GROUP,
            Self::Fixed32(_) => FIXED32,
        }
    }

    /// Returns the bytes of a length-delimited value or a group, and no bytes for a number.
    #[inline]
    pub(crate) fn bytes(self) -> &'a [u8] {
        match self {
            Self::Delimited(bytes) | Self::Group(bytes) => bytes,
            _ => &[],
        }
    }

    /// Reports whether this is zero or empty.
    #[inline]
    pub(crate) fn is_zero(self) -> bool {
        match self {
            Self::Varint(value) | Self::Fixed64(value) => value == 0,
            Self::Fixed32(value) => value == 0,
            Self::Delimited(bytes) | Self::Group(bytes) => bytes.is_empty(),
        }
    }
}

/// Bytes that are not protobuf.
#[derive(Debug, PartialEq, Eq)]
pub struct Malformed;

/// Reads fields or single values. After an error, no bytes are left, so a loop over the bytes always ends.
#[derive(Clone, Copy, Debug)]
pub struct Cursor<'a> {
    /// The bytes that are not read yet.
    pub rest: &'a [u8],
}

impl<'a> Cursor<'a> {
    /// A cursor from which any number is read as zero, and any length-delimited value as empty. It stands for the value
    /// of an absent field.
    pub(crate) const ZERO: Self = Self { rest: &[0; 8] };

    /// Reads the tag and the value of the next field; `None` at the end.
    ///
    /// # Errors
    ///
    /// If the field is malformed.
    #[expect(clippy::inline_always, reason = "a call returns the field through memory")]
    #[inline(always)]
    pub fn field(&mut self) -> Result<Option<(u32, Raw<'a>)>, Malformed> {
        if self.rest.is_empty() {
            return Ok(None);
        }
        let tag = self.tag()?;
        // The most common wire type saves the call of `value`.
        let value = if tag & 7 == DELIMITED { Raw::Delimited(self.delimited()?) } else { self.value(tag)? };
        Ok(Some((tag, value)))
    }

    #[inline]
    pub(crate) fn tag(&mut self) -> Result<u32, Malformed> {
        u32::try_from(self.varint()?).or_else(|_| self.fail())
    }

    /// Reads the value after a tag. The field number in the tag matters only for a group, whose end tag repeats it.
    ///
    /// # Errors
    ///
    /// If the value is malformed.
    #[inline]
    pub fn value(&mut self, tag: u32) -> Result<Raw<'a>, Malformed> {
        Ok(match tag & 7 {
            VARINT => Raw::Varint(self.varint()?),
            FIXED64 => Raw::Fixed64(u64::from_le_bytes(self.array()?)),
            DELIMITED => Raw::Delimited(self.delimited()?),
            GROUP => Raw::Group(self.group(tag >> 3)?),
            FIXED32 => Raw::Fixed32(u32::from_le_bytes(self.array()?)),
            _ => return self.fail(),
        })
    }

    /// Reads a varint.
    ///
    /// # Errors
    ///
    /// If the varint is cut off or too long.
    #[inline]
    pub fn varint(&mut self) -> Result<u64, Malformed> {
        if let [first @ ..0x80, rest @ ..] = self.rest {
            self.rest = rest;
            return Ok(u64::from(*first));
        }
        // With this hint, the path for one byte has no jump.
        cold_path();
        let Some((value, len)) = varint::decode(self.rest) else { return self.fail() };
        self.rest = &self.rest[len..];
        Ok(value)
    }

    /// Reads a length-delimited value.
    #[inline]
    pub(crate) fn delimited(&mut self) -> Result<&'a [u8], Malformed> {
        let len = usize::try_from(self.varint()?).or_else(|_| self.fail())?;
        let Some((bytes, rest)) = self.rest.split_at_checked(len) else { return self.fail() };
        self.rest = rest;
        Ok(bytes)
    }

    /// Reads a value of fixed length.
    #[inline]
    pub(crate) fn array<const N: usize>(&mut self) -> Result<[u8; N], Malformed> {
        let Some((array, rest)) = self.rest.split_first_chunk() else { return self.fail() };
        self.rest = rest;
        Ok(*array)
    }

    /// Reads the rest of a group after its start tag, and returns its fields without the end tag.
    #[cold]
    pub(crate) fn group(&mut self, number: u32) -> Result<&'a [u8], Malformed> {
        let start = self.rest;
        // A stack instead of recursion, because groups may be nested to any depth.
        let mut open_groups = vec![number];
        loop {
            let len_before_tag = start.len() - self.rest.len();
            let tag = self.tag()?;
            match tag & 7 {
                GROUP => open_groups.push(tag >> 3),
                END_GROUP => {
                    if open_groups.pop() != Some(tag >> 3) {
                        return self.fail();
                    }
                    if open_groups.is_empty() {
                        return Ok(&start[..len_before_tag]);
                    }
                }
                _ => drop(self.value(tag)?),
            }
        }
    }

    /// Has the same effect as `read(self)`, but is faster in a loop if `read` is not inlined. Such a function needs the
    /// address of its cursor. It gets that of a copy, so that the compiler can keep `self` in registers.
    #[inline]
    pub(crate) fn with_copy<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> T {
        let mut copy = *self;
        let value = read(&mut copy);
        *self = copy;
        value
    }

    #[inline]
    fn fail<T>(&mut self) -> Result<T, Malformed> {
        cold_path();
        self.rest = &[];
        Err(Malformed)
    }
}

/// Writes a varint.
#[inline]
pub(crate) fn put_varint(value: u64, out: &mut Vec<u8>) {
    if value < 0x80 {
        return out.push(value.to_le_bytes()[0]);
    }
    let mut buffer = [0; varint::MAX_LEN];
    let end = out.len() + varint::encode(value, &mut buffer).len();
    // A copy of constant length needs no call of `memcpy`.
    out.extend_from_slice(&buffer);
    out.truncate(end);
}

/// Writes a field.
pub fn put(number: u32, raw: Raw<'_>, out: &mut Vec<u8>) {
    put_varint(u64::from(number << 3 | raw.wire_type()), out);
    put_value(raw, out);
    if let Raw::Group(_) = raw {
        put_varint(u64::from(number << 3 | END_GROUP), out);
    }
}

/// Writes a value without its tag.
#[expect(clippy::inline_always, reason = "most callers know the kind of the value")]
#[inline(always)]
pub fn put_value(raw: Raw<'_>, out: &mut Vec<u8>) {
    match raw {
        Raw::Varint(value) => put_varint(value, out),
        Raw::Fixed64(value) => out.extend_from_slice(&value.to_le_bytes()),
        Raw::Fixed32(value) => out.extend_from_slice(&value.to_le_bytes()),
        Raw::Delimited(bytes) => {
            put_varint(bytes.len() as u64, out);
            out.extend_from_slice(bytes);
        }
        Raw::Group(bytes) => out.extend_from_slice(bytes),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_bytes_are_left_after_an_error() {
        for (fault, bytes) in [
            ("a tag of more than 32 bits", &[0x80, 0x80, 0x80, 0x80, 0x10][..]),
            ("an invalid wire type", &[0x0e]),
            ("an end tag without a group", &[0x0c]),
            ("the end tag of another group", &[0x0b, 0x14]),
            ("a length beyond the end", &[0x0a, 0x80, 0x80, 0x80, 0x80, 0x10]),
        ] {
            // A valid field follows.
            let mut cursor = Cursor { rest: &[bytes, &[0x08, 1]].concat() };
            assert_eq!((cursor.field(), cursor.rest), (Err(Malformed), &[][..]), "{fault}");
        }
    }
}
