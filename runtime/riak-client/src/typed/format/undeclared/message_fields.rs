//! [`UnknownData`]: the fields of an encoded protobuf message that the program's type keeps as unknown fields.
//!
//! An encoded field is a tag and a value, and a message is a sequence of fields. So a single field is a message too.
//!
//! `UnknownFields::kept_in` runs a closure, and returns each field that the protobuf decoder of this thread has
//! meanwhile put into an `UnknownFields`, at any depth. That also works if the decoder is called by a format of the
//! program's own.

use riak_runtime::Decode;
use riak_runtime::wire::{UnknownFields, varint};

use super::{Blob, ByHash, Codec, Counts, Hashes, hash};

/// Limits the recursion in bytes that only look like nested messages.
const MAX_DEPTH: usize = 32;

/// The fields of one message that have unknown data, in their order.
pub(super) struct UnknownData {
    pub(super) fields: Vec<Field>,
    counts: Counts,
}

/// A field of the outermost message that is unknown, or contains an unknown field.
pub(super) struct Field {
    /// The hash of the whole field, including its declared parts.
    hash: u64,
    /// The number of the first unknown field, which is 7 in both examples of [`Place`].
    pub(super) unknown_number: u64,
    pub(super) place: Place,
}

/// Where the unknown field is. In the examples, the type does not declare the number 7.
pub(super) enum Place {
    /// `7:"a"`, with its encoding, which can be added to another message.
    Outermost { bytes: Vec<u8> },
    /// `1:{7:"a"}`, with the number 1, and for each unknown field in it, a hash of the 1 and that field.
    Nested { outer_number: u64, unknown_hashes: Vec<u64> },
}

impl UnknownData {
    pub(super) fn of(codec: Codec, message: &[u8]) -> Self {
        let fields: Vec<_> = split(message).into_iter().filter_map(|field| Field::parse(codec, field)).collect();
        Self { counts: Counts::of(fields.iter().map(|field| field.hash)), fields }
    }

    /// Returns the fields that `other` lacks. If this message has a field twice and `other` once, that is one of the
    /// two.
    pub(super) fn missing_from(&self, other: &Self) -> Vec<&Field> {
        let mut occurrences = ByHash::<usize>::default();
        let is_missing = |field: &&Field| {
            let occurrence = occurrences.entry(field.hash).or_default();
            *occurrence += 1;
            *occurrence > other.count(field)
        };
        self.fields.iter().filter(is_missing).collect()
    }

    /// Returns how often this message has a field, which can be from another message.
    pub(super) fn count(&self, field: &Field) -> usize {
        self.counts.count(field.hash)
    }
}

impl Field {
    /// Returns `None` if the type declares all of the field that has these `bytes`.
    fn parse(codec: Codec, bytes: Vec<u8>) -> Option<Self> {
        let unknown_fields = UnknownFields::kept_in(|| _ = codec.is_readable(&Blob::copy_from_slice(&bytes)));
        let unknown_number = number(unknown_fields.first()?)?;
        // The decoder keeps all of `7:"a"`, but of `1:{7:"a"}` only the inner field.
        if unknown_fields.contains(&bytes) {
            return Some(Self { hash: hash(&bytes), unknown_number, place: Place::Outermost { bytes } });
        }
        let outer_number = number(&bytes)?;
        let unknown_hashes = unknown_fields.iter().map(|unknown| hash((outer_number, unknown))).collect();
        let place = Place::Nested { outer_number, unknown_hashes };
        Some(Self { hash: unordered_hash(&bytes, MAX_DEPTH), unknown_number, place })
    }
}

/// Counts the `unknown_hashes` of the nested messages among these `fields`.
pub(super) fn count_nested<'f>(fields: impl IntoIterator<Item = &'f Field>) -> Counts {
    let unknown_hashes = fields.into_iter().flat_map(|field| match &field.place {
        Place::Outermost { .. } => &[],
        Place::Nested { unknown_hashes, .. } => unknown_hashes.as_slice(),
    });
    Counts::of(unknown_hashes.copied())
}

/// Returns a message with those fields of `message` that equal no field of any of the `others`.
pub(super) fn changed_fields(message: &[u8], others: &[Blob]) -> Vec<u8> {
    let hash = |field: &[u8]| unordered_hash(field, MAX_DEPTH);
    let in_others: Hashes = others.iter().flat_map(|other| split(other)).map(|field| hash(&field)).collect();
    split(message).into_iter().filter(|field| !in_others.contains(&hash(field))).flatten().collect()
}

/// Returns the numbers of the declared and unknown fields of the outermost message.
pub(super) fn field_numbers(message: &[u8]) -> Hashes {
    split(message).iter().filter_map(|field| number(field)).collect()
}

/// Splits a message into its fields. `UnknownFields` declares no field, so it keeps each as a whole.
fn split(message: &[u8]) -> Vec<Vec<u8>> {
    UnknownFields::kept_in(|| _ = UnknownFields::decode(message))
}

/// A tag has the number of its field, and in its three lowest bits the wire type.
fn number(field: &[u8]) -> Option<u64> {
    varint::decode(field).map(|(tag, _)| tag >> 3)
}

/// Returns a hash of a field that ignores the order of the fields in it, because a `HashMap` writes its entries in
/// another order each time.
fn unordered_hash(field: &[u8], levels_left: usize) -> u64 {
    let Some(children) = nested_fields(field).filter(|_| levels_left > 0) else { return hash(field) };
    hash((
        number(field),
        children.iter().map(|child| unordered_hash(child, levels_left - 1)).fold(0, u64::wrapping_add),
    ))
}

/// Returns the fields of the message in `field`; `None` if its value is no message, such as a number or most texts.
fn nested_fields(field: &[u8]) -> Option<Vec<Vec<u8>>> {
    let is_length_delimited = |tag: u64| tag & 7 == 2;
    let (_, tag_len) = varint::decode(field).filter(|&(tag, _)| is_length_delimited(tag))?;
    let (_, length_len) = varint::decode(&field[tag_len..])?;
    let payload = &field[tag_len + length_len..];
    Some(split(payload)).filter(|fields| fields.concat() == payload)
}
