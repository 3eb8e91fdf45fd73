//! Encodes random messages, in canonical form or in any of the non-canonical forms that decoders have to accept.
//!
//! By protobuf's rules, both forms encode the same message.

use std::collections::{BTreeMap, VecDeque};

use crate::choices::Choices;
use crate::sample::{Field, Fields, Nature, Wire};
use crate::varints::encoded;

/// Encodes fields as most encoders do: in order, with each number as short as possible.
#[must_use]
pub fn canonical(fields: &[Field]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for field in fields {
        // Without choices, the encoding is canonical.
        put(field, &mut Choices::new(&[]), &mut bytes, |fields, _| canonical(fields));
    }
    bytes
}

/// Encodes the same fields out of order, with overlong numbers, messages in pieces, packed
/// runs, and values that later ones replace.
pub fn non_canonical(fields: &[Field], choices: &mut Choices<'_>) -> Vec<u8> {
    let mut queues: BTreeMap<u32, VecDeque<Field>> = BTreeMap::new();
    for field in fields {
        let queue = queues.entry(field.number).or_default();
        if field.nature == Nature::Single {
            queue.extend(replaced_value(field, choices));
        }
        match &field.value {
            Wire::Message(inner) if field.nature == Nature::Single && choices.chance(100) => {
                let (first, second) = inner.split_at(choices.below(inner.len() + 1).min(inner.len()));
                for piece in [first, second] {
                    queue.push_back(Field { value: Wire::Message(piece.to_vec()), ..field.clone() });
                }
            }
            _ => queue.push_back(field.clone()),
        }
    }
    let mut bytes = Vec::new();
    while !queues.is_empty() {
        let numbers: Vec<u32> = queues.keys().copied().collect();
        let number = numbers[choices.below(numbers.len().min(256))];
        let Some(queue) = queues.get_mut(&number) else { continue };
        let is_packable = queue.front().is_some_and(|field| field.nature == Nature::Packable);
        let run = if is_packable && choices.chance(100) { 1 + choices.below(queue.len().min(256)) } else { 0 };
        if run > 0 {
            pack(number, queue.drain(..run), choices, &mut bytes);
        } else if let Some(field) = queue.pop_front() {
            put(&field, choices, &mut bytes, non_canonical);
        }
        if queue.is_empty() {
            queues.remove(&number);
        }
    }
    bytes
}

/// Returns a value to encode before the field's real value, which replaces it. Returns `None` for messages, which
/// decoders merge, and for enums, where a decoder keeps the last value that the enum has.
fn replaced_value(field: &Field, choices: &mut Choices<'_>) -> Option<Field> {
    if !choices.chance(30) {
        return None;
    }
    let value = match &field.value {
        Wire::Varint32(_) => Wire::Varint32(0),
        Wire::Fixed32(_) => Wire::Fixed32([1; 4]),
        Wire::Fixed64(_) => Wire::Fixed64([1; 8]),
        Wire::Bytes(_) => Wire::Bytes(vec![b'x'; 600 * choices.below(2) + 3]),
        Wire::Varint(_) | Wire::Message(_) | Wire::Group(_) => return None,
    };
    Some(Field { value, ..field.clone() })
}

type WriteFields = fn(&[Field], &mut Choices<'_>) -> Vec<u8>;

fn put(field: &Field, choices: &mut Choices<'_>, output: &mut Vec<u8>, write: WriteFields) {
    let mut tag = |wire_type: u64, output: &mut Vec<u8>| {
        // A tag has at most five bytes.
        varint(u64::from(field.number) << 3 | wire_type, 5, choices, output);
    };
    match &field.value {
        Wire::Varint(_) | Wire::Varint32(_) => tag(0, output),
        Wire::Fixed64(_) => tag(1, output),
        Wire::Bytes(_) | Wire::Message(_) => tag(2, output),
        Wire::Group(_) => tag(3, output),
        Wire::Fixed32(_) => tag(5, output),
    }
    match &field.value {
        Wire::Bytes(bytes) => delimited(bytes, choices, output),
        Wire::Message(fields) => {
            let bytes = write(fields, choices);
            delimited(&bytes, choices, output);
        }
        Wire::Group(fields) => {
            output.extend(write(fields, choices));
            varint(u64::from(field.number) << 3 | 4, 5, choices, output);
        }
        scalar => put_scalar(scalar, choices, output),
    }
}

fn put_scalar(value: &Wire, choices: &mut Choices<'_>, output: &mut Vec<u8>) {
    match value {
        Wire::Varint(value) => varint(*value, 10, choices, output),
        Wire::Varint32(value) => {
            let high = if choices.chance(30) { choices.word() << 32 } else { 0 };
            varint(value ^ high, 10, choices, output);
        }
        Wire::Fixed32(bytes) => output.extend(bytes),
        Wire::Fixed64(bytes) => output.extend(bytes),
        Wire::Bytes(_) | Wire::Message(_) | Wire::Group(_) => {}
    }
}

/// Encodes several values of a repeated field as a packed run.
fn pack(number: u32, fields: impl Iterator<Item = Field>, choices: &mut Choices<'_>, output: &mut Vec<u8>) {
    let mut run = Vec::new();
    fields.for_each(|field| put_scalar(&field.value, choices, &mut run));
    put(&Field { number, value: Wire::Bytes(run), nature: Nature::Single }, choices, output, non_canonical);
}

fn delimited(bytes: &[u8], choices: &mut Choices<'_>, output: &mut Vec<u8>) {
    varint(bytes.len() as u64, 10, choices, output);
    output.extend(bytes);
}

/// Encodes a varint in at most `max_len` bytes, which may be more than necessary.
fn varint(value: u64, max_len: usize, choices: &mut Choices<'_>, output: &mut Vec<u8>) {
    let start = output.len();
    output.extend(encoded(value));
    let len = output.len() - start;
    if choices.chance(12) {
        let len = (len + 1 + choices.below(3)).min(max_len);
        while output.len() - start < len {
            if let Some(last) = output.last_mut() {
                *last |= 0x80;
            }
            output.push(0);
        }
    }
}

/// Reports whether there is an unknown field, at any depth.
#[must_use]
pub fn has_unknown(fields: &Fields) -> bool {
    fields.iter().any(|field| {
        field.nature == Nature::Unknown
            || matches!(&field.value, Wire::Message(inner) | Wire::Group(inner) if has_unknown(inner))
    })
}
