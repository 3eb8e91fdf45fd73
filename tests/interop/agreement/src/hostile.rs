//! Worst-case inputs, whose decoded form takes as much memory as possible for their length.
//!
//! An element without fields has two bytes on the wire and a hundred in memory. For every message, these inputs repeat
//! the shortest element of every field, and of every nested field, as often as the length allows. Each input is
//! well-formed, and has all required fields.

use prost_reflect::{Cardinality, FieldDescriptor, Kind as Type, MessageDescriptor};

use crate::kinds::Kind;
use crate::peer;
use crate::sample::{Field, Fields, Nature, Wire};
use crate::wire::canonical;

/// The maximum nesting depth of elements.
const MAX_DEPTH: usize = 2;

/// Returns inputs for this message, each of `len` bytes or slightly fewer.
#[must_use]
pub fn inputs(kind: &Kind, len: usize) -> Vec<Vec<u8>> {
    let descriptor = peer::descriptor(kind.name);
    let units = units(&descriptor, MAX_DEPTH);
    let mut inputs: Vec<Vec<u8>> = units.iter().map(|unit| filled(&descriptor, &[unit], len)).collect();
    // The elements alternate, so that no two adjacent elements belong to the same field.
    for pair in units.windows(2) {
        inputs.push(filled(&descriptor, &[&pair[0], &pair[1]], len));
    }
    // All elements are nested in a single one.
    for field in descriptor.fields().filter(|field| !field.is_group()) {
        if let Type::Message(inner) = field.kind() {
            for unit in self::units(&inner, 0) {
                let elements = Wire::Bytes(filled(&inner, &[&unit], len.saturating_sub(10)));
                let element = Field { number: field.number(), value: elements, nature: Nature::Single };
                inputs.push(canonical(&[required(&descriptor), vec![element]].concat()));
            }
        }
    }
    inputs
}

/// Encodes the required fields, followed by repetitions of `units`.
fn filled(descriptor: &MessageDescriptor, units: &[&Field], len: usize) -> Vec<u8> {
    let mut bytes = canonical(&required(descriptor));
    let repeated: Vec<u8> = units.iter().flat_map(|unit| canonical(std::slice::from_ref(*unit))).collect();
    bytes.extend(repeated.repeat(len.saturating_sub(bytes.len()) / repeated.len()));
    bytes
}

/// Returns the shortest value of each field, and values that contain exactly one nested field.
fn units(descriptor: &MessageDescriptor, depth: usize) -> Fields {
    let mut fields = Vec::new();
    for field in descriptor.fields() {
        fields.push(shortest(&field));
        match field.kind() {
            Type::Message(inner) if depth > 0 => {
                for unit in units(&inner, depth - 1) {
                    fields.push(message([required(&inner), vec![unit]].concat(), &field));
                }
            }
            // The shortest value that a blob does not store inline.
            Type::Bytes => fields.push(Field { value: Wire::Bytes(vec![b'x'; 24]), ..shortest(&field) }),
            _ => {}
        }
    }
    fields.push(Field { number: 15, value: Wire::Varint(0), nature: Nature::Unknown });
    fields.push(Field { number: 15, value: Wire::Bytes(Vec::new()), nature: Nature::Unknown });
    fields.retain(|field| field.nature != Nature::Unknown || descriptor.get_field(field.number).is_none());
    fields
}

/// Returns the required fields of a message.
fn required(descriptor: &MessageDescriptor) -> Fields {
    let required = |field: &FieldDescriptor| field.cardinality() == Cardinality::Required;
    descriptor.fields().filter(required).map(|field| shortest(&field)).collect()
}

fn shortest(field: &FieldDescriptor) -> Field {
    let value = match field.kind() {
        Type::Message(inner) => return message(required(&inner), field),
        Type::Bytes | Type::String => Wire::Bytes(Vec::new()),
        Type::Fixed32 | Type::Sfixed32 | Type::Float => Wire::Fixed32([0; 4]),
        Type::Fixed64 | Type::Sfixed64 | Type::Double => Wire::Fixed64([0; 8]),
        Type::Enum(values) => {
            let first = values.values().next().map_or(0, |value| value.number());
            Wire::Varint(i64::from(first).cast_unsigned())
        }
        _ => Wire::Varint(0),
    };
    Field { number: field.number(), value, nature: Nature::Single }
}

fn message(fields: Fields, field: &FieldDescriptor) -> Field {
    let value = if field.is_group() { Wire::Group(fields) } else { Wire::Message(fields) };
    Field { number: field.number(), value, nature: Nature::Single }
}
