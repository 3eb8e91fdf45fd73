//! Reads the values of options for which the descriptor types have no fields.
//!
//! Custom options are unknown fields of the options messages.

use std::iter;

use riak_wire::wire::UnknownFields;
use riak_wire::wire::raw::{Cursor, Raw};

/// A field of a message that is read by number.
#[derive(Debug)]
pub(crate) struct Entry<'a> {
    pub(crate) number: u32,
    pub(crate) value: Raw<'a>,
}

impl<'a> Entry<'a> {
    /// Returns the value of an integer, bool or enum field.
    pub(crate) fn integer(&self) -> Option<u64> {
        match self.value {
            Raw::Varint(value) => Some(value),
            _ => None,
        }
    }

    /// Reports whether an enum field has this number, as its single value or as one of its packed values.
    pub(crate) fn has_enum_number(&self, number: i32) -> bool {
        let mut packed = Cursor { rest: self.bytes().unwrap_or_default() };
        let mut values = iter::from_fn(|| packed.varint().ok()).chain(self.integer());
        values.any(|value| value.cast_signed() == i64::from(number))
    }

    /// Returns the value of a string field.
    pub(crate) fn text(&self) -> Option<String> {
        self.bytes().map(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    /// Returns the value of a message, group, string or bytes field.
    pub(crate) fn bytes(&self) -> Option<&'a [u8]> {
        match self.value {
            Raw::Delimited(bytes) | Raw::Group(bytes) => Some(bytes),
            _ => None,
        }
    }
}

/// Returns the values of an option. Groups are left out, because no option that is read by its number is a group.
pub(crate) fn values(unknown: &UnknownFields, number: u32) -> impl Iterator<Item = Entry<'_>> {
    entries(unknown.as_bytes()).filter(move |entry| entry.number == number && !matches!(entry.value, Raw::Group(_)))
}

/// Returns all values of a repeated message option, each in encoded form.
pub(crate) fn messages(unknown: &UnknownFields, number: u32) -> Vec<&[u8]> {
    values(unknown, number).filter_map(|entry| entry.bytes()).collect()
}

/// Returns the value of a singular integer, bool or enum option. If it is set several times, the last value applies.
pub(crate) fn integer(unknown: &UnknownFields, number: u32) -> Option<u64> {
    values(unknown, number).filter_map(|entry| entry.integer()).last()
}

/// Returns the fields of an encoded message or group, up to the first malformed field.
pub(crate) fn entries(bytes: &[u8]) -> impl Iterator<Item = Entry<'_>> {
    let mut input = Cursor { rest: bytes };
    iter::from_fn(move || input.field().ok()?).map(|(tag, value)| Entry { number: tag >> 3, value })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_value_of_an_integer_option_applies() {
        let mut unknown = UnknownFields::new();
        unknown.push(&[0x18, 1, 0x18, 2]);
        assert_eq!(integer(&unknown, 3), Some(2));
        assert_eq!(integer(&unknown, 4), None);
    }

    #[test]
    fn malformed_message_gives_the_fields_before_the_error() {
        assert_eq!(entries(&[0x08, 1, 0x12, 9]).count(), 1);
    }
}
