//! [`Fields`]: reads and changes an encoded message by field number, without its Rust type.
//!
//! Invariant: a change keeps all other bytes of the message, so the fields that a fork of Riak has added survive it. Malformed
//! trailing bytes are kept too, so that Riak reports them.

use std::iter;

pub(crate) use crate::wire::raw::Raw;
use crate::wire::raw::{Cursor, put};

/// An encoded message. Reading ends at the first malformed field. If a singular field occurs twice, the last one counts.
#[derive(Clone, Copy, Default)]
pub(crate) struct Fields<'b>(pub(crate) &'b [u8]);

impl<'b> Fields<'b> {
    /// Returns the number and the value of each field.
    #[inline(always)]
    pub(crate) fn iter(self) -> impl Iterator<Item = (u32, Raw<'b>)> {
        let mut cursor = Cursor { rest: self.0 };
        iter::from_fn(move || cursor.field().ok()?.map(|(tag, value)| (tag >> 3, value)))
    }

    fn values(self, number: u32) -> impl Iterator<Item = Raw<'b>> {
        self.iter().filter_map(move |(other, value)| (other == number).then_some(value))
    }

    pub(crate) fn has(self, number: u32) -> bool {
        self.values(number).next().is_some()
    }

    /// Returns the elements of a repeated field of messages.
    pub(crate) fn messages(self, number: u32) -> impl Iterator<Item = Self> {
        self.values(number).filter_map(|value| if let Raw::Delimited(bytes) = value { Some(Self(bytes)) } else { None })
    }

    pub(crate) fn message(self, number: u32) -> Option<Self> {
        self.messages(number).last()
    }

    pub(crate) fn bytes(self, number: u32) -> Option<&'b [u8]> {
        self.message(number).map(|message| message.0)
    }

    /// Returns the value of an unsigned integer, a bool or an enum.
    pub(crate) fn varint(self, number: u32) -> Option<u64> {
        self.values(number).filter_map(|value| if let Raw::Varint(value) = value { Some(value) } else { None }).last()
    }

    /// Returns the number of an enum's value; `None` if the field is absent, or its value exceeds a `u32`.
    pub(crate) fn enum_value(self, number: u32) -> Option<u32> {
        self.varint(number)?.try_into().ok()
    }

    pub(crate) fn is_true(self, number: u32) -> bool {
        self.varint(number).is_some_and(|value| value != 0)
    }

    /// Returns the message without the fields whose numbers are `removed`, and with the fields `added`.
    pub(crate) fn edited<'a>(self, removed: &[u32], added: impl IntoIterator<Item = (u32, Raw<'a>)>) -> Vec<u8> {
        let (mut kept, mut cursor, mut rest) = (Vec::with_capacity(self.0.len()), Cursor { rest: self.0 }, self.0);
        while let Ok(Some((tag, _))) = cursor.field() {
            if !removed.contains(&(tag >> 3)) {
                kept.extend_from_slice(&rest[..rest.len() - cursor.rest.len()]);
            }
            rest = cursor.rest;
        }
        for (number, value) in added {
            put(number, value, &mut kept);
        }
        kept.extend_from_slice(rest);
        kept
    }

    /// Returns the message with another value in one field.
    pub(crate) fn with(self, number: u32, value: Raw<'_>) -> Vec<u8> {
        self.edited(&[number], [(number, value)])
    }
}

pub(crate) const FALSE: Raw<'_> = Raw::Varint(0);
pub(crate) const TRUE: Raw<'_> = Raw::Varint(1);

/// Encodes a message with these fields.
pub(crate) fn encode<'a>(fields: impl IntoIterator<Item = (u32, Raw<'a>)>) -> Vec<u8> {
    Fields::default().edited(&[], fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_value_of_a_field_counts() {
        let message = Fields(b"\x08\x01\x12\x01a\x08\x00\x12\x01b");
        assert_eq!((message.varint(1), message.bytes(2), message.varint(2)), (Some(0), Some(&b"b"[..]), None));
    }

    #[test]
    fn a_change_keeps_other_fields_and_a_malformed_end() {
        // A number, a group, the number again, and a text that is cut off.
        let message = Fields(b"\x08\x01\x1b\x08\x07\x1c\x08\x02\x12\x05a");
        assert_eq!(message.with(1, Raw::Varint(9)), b"\x1b\x08\x07\x1c\x08\x09\x12\x05a");
    }
}
