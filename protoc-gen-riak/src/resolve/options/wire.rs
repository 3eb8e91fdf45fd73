//! Reads the values of options for which the descriptor types have no fields.
//!
//! Custom options and edition features are unknown fields of the options messages.

use std::iter;

use protobuf::rt::WireType;
use protobuf::{CodedInputStream, UnknownFields, UnknownValue, UnknownValueRef};

/// A field of a message that is read by number.
#[derive(Debug)]
pub(crate) struct Entry {
    pub(crate) number: u32,
    pub(crate) value: UnknownValue,
}

impl Entry {
    /// Returns the value of an integer, bool or enum field.
    pub(crate) fn integer(&self) -> Option<u64> {
        match self.value {
            UnknownValue::Varint(value) => Some(value),
            _ => None,
        }
    }

    /// Reports whether an enum field has this number, as its single value or as one of its packed values.
    pub(crate) fn has_enum_number(&self, number: i32) -> bool {
        let mut packed = CodedInputStream::from_bytes(self.bytes().unwrap_or_default());
        let mut values = iter::from_fn(|| packed.read_raw_varint64().ok()).chain(self.integer());
        values.any(|value| value.cast_signed() == i64::from(number))
    }

    /// Returns the value of a string field.
    pub(crate) fn text(&self) -> Option<String> {
        self.bytes().map(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    /// Returns the value of a message, group, string or bytes field.
    pub(crate) fn bytes(&self) -> Option<&[u8]> {
        match &self.value {
            UnknownValue::LengthDelimited(bytes) => Some(bytes),
            _ => None,
        }
    }
}

/// Returns all values of a repeated message option, each in encoded form.
pub(crate) fn messages(unknown: &UnknownFields, number: u32) -> Vec<&[u8]> {
    unknown
        .iter()
        .filter_map(|(found, value)| match value {
            UnknownValueRef::LengthDelimited(bytes) if found == number => Some(bytes),
            _ => None,
        })
        .collect()
}

/// Decodes the value of a singular message option into its fields. Returns `None` if the option is not set. An option
/// that is written as `option (o).a = 1; option (o).b = 2;` has several encoded messages, which are merged by
/// concatenation.
pub(crate) fn message(unknown: &UnknownFields, number: u32) -> Option<Vec<Entry>> {
    let pieces = messages(unknown, number);
    if pieces.is_empty() { None } else { Some(entries(&pieces.concat()).collect()) }
}

/// Returns the value of a singular integer, bool or enum option. If it is set several times, the last value applies.
pub(crate) fn integer(unknown: &UnknownFields, number: u32) -> Option<u64> {
    unknown
        .iter()
        .filter_map(|(found, value)| match value {
            UnknownValueRef::Varint(value) if found == number => Some(value),
            _ => None,
        })
        .last()
}

/// Returns the fields of an encoded message or group, up to the first malformed field or the end tag of the group.
pub(crate) fn entries(bytes: &[u8]) -> impl Iterator<Item = Entry> {
    let mut input = CodedInputStream::from_bytes(bytes);
    iter::from_fn(move || {
        let tag = input.read_raw_tag_or_eof().ok()??;
        let (wire_type, start) = (WireType::new(tag & 7)?, usize::try_from(input.pos()).ok()?);
        let mut value = input.read_unknown(wire_type).ok()?;
        // `read_unknown` skips the fields of a group.
        if wire_type == WireType::StartGroup {
            value = UnknownValue::LengthDelimited(bytes[start..usize::try_from(input.pos()).ok()?].to_vec());
        }
        Some(Entry { number: tag >> 3, value })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encoded_parts_of_a_message_are_merged() {
        let mut unknown = UnknownFields::new();
        unknown.add_length_delimited(7, vec![0x08, 9, 0x12, 1, b'a']);
        unknown.add_length_delimited(8, vec![0x08, 1]);
        unknown.add_length_delimited(7, vec![0x10, 10]);
        let fields = message(&unknown, 7).unwrap();
        let read: Vec<_> = fields.iter().map(|entry| (entry.number, entry.integer(), entry.text())).collect();
        assert_eq!(read, [(1, Some(9), None), (2, None, Some("a".to_owned())), (2, Some(10), None),]);
        assert!(message(&unknown, 9).is_none());
        assert_eq!(messages(&unknown, 7).len(), 2);
    }

    #[test]
    fn the_last_value_of_an_integer_option_applies() {
        let mut unknown = UnknownFields::new();
        unknown.add_varint(3, 1);
        unknown.add_varint(3, 2);
        assert_eq!(integer(&unknown, 3), Some(2));
        assert_eq!(integer(&unknown, 4), None);
    }

    #[test]
    fn malformed_message_gives_the_fields_before_the_error() {
        assert_eq!(entries(&[0x08, 1, 0x12, 9]).count(), 1);
    }
}
