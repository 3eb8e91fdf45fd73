//! Encodes the values of options.
//!
//! In a descriptor, custom options are unknown fields, because the descriptor's type does not declare them.

use protobuf::descriptor::field_descriptor_proto::Type;
use protobuf::rt::WireType;
use protobuf::{CodedOutputStream, UnknownValue};

use super::MAX_FIELD_NUMBER;
use crate::source::ast::{Value, ValueKind};

/// An encoded field: its number and its value.
pub(crate) type Record = (u32, Encoded);

/// A value as it is encoded on the wire.
#[derive(Debug)]
pub(crate) enum Encoded {
    Scalar(UnknownValue),
    /// One value of a packed repeated field.
    Packed(UnknownValue),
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
        Encoded::Scalar(_) | Encoded::Packed(_) => true,
    })
}

/// Encodes the fields of a message, in the order of their numbers.
pub(crate) fn encode_message(records: Vec<Record>) -> Vec<u8> {
    encode_with(|out| write_records(records, out))
}

fn encode_with(write: impl FnOnce(&mut CodedOutputStream<'_>) -> protobuf::Result<()>) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut out = CodedOutputStream::vec(&mut bytes);
    write(&mut out).and_then(|()| out.flush()).expect("memory takes all that is written");
    drop(out);
    bytes
}

fn write_records(mut records: Vec<Record>, out: &mut CodedOutputStream<'_>) -> protobuf::Result<()> {
    // The stream panics on a number that no tag can hold. An invalid number is reported where its field is declared.
    records.retain(|(number, _)| (1..=MAX_FIELD_NUMBER).contains(&i64::from(*number)));
    records.sort_by_key(|(number, _)| *number);
    let mut records = records.into_iter().peekable();
    while let Some((number, value)) = records.next() {
        match value {
            Encoded::Scalar(value) => out.write_unknown(number, value.get_ref())?,
            Encoded::Packed(first) => {
                let run = encode_with(|run| {
                    run.write_unknown_no_tag(first.get_ref())?;
                    while let Some((_, Encoded::Packed(next))) = records.next_if(|(next, _)| *next == number) {
                        run.write_unknown_no_tag(next.get_ref())?;
                    }
                    Ok(())
                });
                out.write_bytes(number, &run)?;
            }
            Encoded::Message(records) => out.write_bytes(number, &encode_message(records))?,
            Encoded::Group(records) => {
                out.write_tag(number, WireType::StartGroup)?;
                write_records(records, out)?;
                out.write_tag(number, WireType::EndGroup)?;
            }
        }
    }
    Ok(())
}

/// Encodes a value. The value must fit its type.
pub(crate) fn encode_scalar(scalar: Type, value: &Value) -> UnknownValue {
    // The value fits 64 bits, signed or unsigned. Its bits are the same in both cases.
    let signed = value.integer().unwrap_or_default();
    let bits = i64::try_from(signed).map_or_else(|_| u64::try_from(signed).unwrap_or(u64::MAX), i64::cast_unsigned);
    let [a, b, c, d, ..] = bits.to_le_bytes();
    let low = u32::from_le_bytes([a, b, c, d]);
    match scalar {
        Type::TYPE_DOUBLE => UnknownValue::double(value.as_f64()),
        Type::TYPE_FLOAT => UnknownValue::float(value.as_f32()),
        Type::TYPE_INT32 | Type::TYPE_INT64 | Type::TYPE_UINT32 | Type::TYPE_UINT64 => UnknownValue::Varint(bits),
        Type::TYPE_SINT32 | Type::TYPE_SINT64 => UnknownValue::sint64(bits.cast_signed()),
        Type::TYPE_FIXED32 | Type::TYPE_SFIXED32 => UnknownValue::Fixed32(low),
        Type::TYPE_FIXED64 | Type::TYPE_SFIXED64 => UnknownValue::Fixed64(bits),
        Type::TYPE_BOOL => UnknownValue::Varint(u64::from(value.is_word("true"))),
        _ => match &value.kind {
            ValueKind::Text(bytes) => UnknownValue::LengthDelimited(bytes.clone()),
            _ => UnknownValue::LengthDelimited(Vec::new()),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_come_in_the_order_of_their_numbers() {
        let scalar = |number, value| (number, Encoded::Scalar(value));
        let records = vec![
            scalar(2, UnknownValue::LengthDelimited(b"ab".to_vec())),
            scalar(1, UnknownValue::Varint(300)),
            scalar(2, UnknownValue::Fixed32(1)),
            scalar(16, UnknownValue::Fixed64(2)),
            (3, Encoded::Group(vec![scalar(1, UnknownValue::Varint(5))])),
        ];
        let expected = [
            0x08, 0xac, 0x02, 0x12, 2, b'a', b'b', 0x15, 1, 0, 0, 0, 0x1b, 0x08, 5, 0x1c, 0x81, 0x01, 2, 0, 0, 0, 0, 0,
            0, 0,
        ];
        assert_eq!(encode_message(records), expected);
    }
}
