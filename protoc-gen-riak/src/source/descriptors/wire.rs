//! Encodes the values of options.
//!
//! In a descriptor, custom options are unknown fields, because the descriptor's type does not declare them.

use riak_wire::varint::zigzag64;
use riak_wire::wire::raw::{Raw, put, put_value};

use super::MAX_FIELD_NUMBER;
use crate::descriptor::field_descriptor_proto::Type;
use crate::source::ast::{Value, ValueKind};

/// An encoded field: its number and its value.
pub(crate) type Record = (u32, Encoded);

/// A value as it is encoded on the wire.
#[derive(Debug)]
pub(crate) enum Encoded {
    Number(Raw<'static>),
    /// One value of a packed repeated field.
    Packed(Raw<'static>),
    Bytes(Vec<u8>),
    Message(Vec<Record>),
    Group(Vec<Record>),
}

/// Merges the records of an option into the records of the previous options. `depth` is the number of nested messages
/// in the option's name. These messages are merged.
pub(crate) fn merge_records(into: &mut Vec<Record>, from: Vec<Record>, depth: usize) {
    for (number, value) in from {
        let known = into.iter_mut().find(|(known, _)| *known == number);
        match (known, value) {
            (Some((_, Encoded::Message(inner))), Encoded::Message(more))
            | (Some((_, Encoded::Group(inner))), Encoded::Group(more))
                if depth > 0 =>
            {
                merge_records(inner, more, depth - 1);
            }
            (_, value) => into.push((number, value)),
        }
    }
}

/// Reports whether records have a value at a path of field numbers. Each number after the first is that of a field in
/// the message that the previous number selects.
pub(crate) fn is_set(records: &[Record], path: &[i32]) -> bool {
    let Some((first, rest)) = path.split_first() else { return true };
    records.iter().filter(|(number, _)| number.cast_signed() == *first).any(|(_, value)| match value {
        Encoded::Message(inner) | Encoded::Group(inner) => is_set(inner, rest),
        Encoded::Number(_) | Encoded::Packed(_) | Encoded::Bytes(_) => true,
    })
}

/// Encodes the fields of a message, in the order of their numbers.
pub(crate) fn encode_message(mut records: Vec<Record>) -> Vec<u8> {
    // No tag can hold an invalid number, which is reported where its field is declared.
    records.retain(|(number, _)| (1..=MAX_FIELD_NUMBER).contains(&i64::from(*number)));
    records.sort_by_key(|(number, _)| *number);
    let (mut records, mut out) = (records.into_iter().peekable(), Vec::new());
    while let Some((number, value)) = records.next() {
        match value {
            Encoded::Number(value) => put(number, value, &mut out),
            Encoded::Packed(first) => {
                let mut run = Vec::new();
                put_value(first, &mut run);
                while let Some((_, Encoded::Packed(next))) = records.next_if(|(next, _)| *next == number) {
                    put_value(next, &mut run);
                }
                put(number, Raw::Delimited(&run), &mut out);
            }
            Encoded::Bytes(bytes) => put(number, Raw::Delimited(&bytes), &mut out),
            Encoded::Message(records) => put(number, Raw::Delimited(&encode_message(records)), &mut out),
            Encoded::Group(records) => put(number, Raw::Group(&encode_message(records)), &mut out),
        }
    }
    out
}

/// Encodes a value. The value must fit its type.
pub(crate) fn encode_scalar(scalar: Type, value: &Value) -> Encoded {
    // The value fits 64 bits, signed or unsigned. Its bits are the same in both cases.
    let signed = value.integer().unwrap_or_default();
    let bits = i64::try_from(signed).map_or_else(|_| u64::try_from(signed).unwrap_or(u64::MAX), i64::cast_unsigned);
    let [a, b, c, d, ..] = bits.to_le_bytes();
    let low = u32::from_le_bytes([a, b, c, d]);
    Encoded::Number(match scalar {
        Type::Double => Raw::Fixed64(value.as_f64().to_bits()),
        Type::Float => Raw::Fixed32(value.as_f32().to_bits()),
        Type::Int32 | Type::Int64 | Type::Uint32 | Type::Uint64 => Raw::Varint(bits),
        Type::Sint32 | Type::Sint64 => Raw::Varint(zigzag64(bits.cast_signed())),
        Type::Fixed32 | Type::Sfixed32 => Raw::Fixed32(low),
        Type::Fixed64 | Type::Sfixed64 => Raw::Fixed64(bits),
        Type::Bool => Raw::Varint(u64::from(value.is_word("true"))),
        _ => match &value.kind {
            ValueKind::Text(bytes) => return Encoded::Bytes(bytes.clone()),
            _ => return Encoded::Bytes(Vec::new()),
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_come_in_the_order_of_their_numbers() {
        let scalar = |number, value| (number, Encoded::Number(value));
        let records = vec![
            (2, Encoded::Bytes(b"ab".to_vec())),
            scalar(1, Raw::Varint(300)),
            scalar(2, Raw::Fixed32(1)),
            scalar(16, Raw::Fixed64(2)),
            (3, Encoded::Group(vec![scalar(1, Raw::Varint(5))])),
        ];
        let expected = [
            0x08, 0xac, 0x02, 0x12, 2, b'a', b'b', 0x15, 1, 0, 0, 0, 0x1b, 0x08, 5, 0x1c, 0x81, 0x01, 2, 0, 0, 0, 0, 0,
            0, 0,
        ];
        assert_eq!(encode_message(records), expected);
    }
}
