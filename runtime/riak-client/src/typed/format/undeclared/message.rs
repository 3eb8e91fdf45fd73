//! [`write_over`] for protobuf: keeps the unknown fields of stored messages, or refuses the write.
//!
//! While a message is decoded, the decoder records the unknown fields that it discards or keeps. So this file calls
//! `is_readable`, which decodes, inside `discards_in` and `kept_in`, which return these records. For a format other than
//! protobuf, nothing is recorded, and the value is replaced.
//!
//! If only an older sibling has the unknown field 7, a merge that keeps the newest message lacks it. Field 7 is restored if
//! it belongs to the outermost message. In a nested message, it has no certain place, so the write is refused.

use std::collections::{BTreeMap, BTreeSet};

use riak_runtime::client::Excerpt;
use riak_runtime::wire::{Ignore, UnknownFields, varint};
use riak_runtime::{Blob, Decode};

use super::refusal::DROP_ADVICE;
use super::{Codec, ValueFault};

/// How often a message has each encoded field.
type FieldCounts = BTreeMap<Vec<u8>, usize>;

pub(super) fn write_over(codec: &Codec<'_>, siblings: &[Blob], new: Blob) -> Result<Blob, ValueFault> {
    let Codec { recode, is_readable } = codec;
    let has_discarded_fields = |stored: &Blob| Ignore::discards_in(|| _ = is_readable(stored)) && is_readable(stored);
    match (siblings, siblings.iter().any(has_discarded_fields)) {
        ([] | [_], false) => Ok(new),
        (_, false) => with_fields_of_siblings(codec, siblings, new),
        ([stored], true) if recode(stored).is_some_and(|old| old == new) => Ok(stored.clone()),
        (_, true) => Err(ValueFault::new(format!(
            "not stored, since the stored message has fields or enum values that the type does not declare: declare them, \
             keep them in a member with `#[riak(unknown)]` in each message, or drop them {DROP_ADVICE}"
        ))),
    }
}

/// Returns `merged` with the unknown fields that only some `siblings` have.
fn with_fields_of_siblings(codec: &Codec<'_>, siblings: &[Blob], mut merged: Blob) -> Result<Blob, ValueFault> {
    let is_readable = codec.is_readable;
    let unknown_fields = |message: &Blob| count(UnknownFields::kept_in(|| _ = is_readable(message)));
    let siblings: Vec<_> = siblings.iter().filter(|it| is_readable(it)).map(|it| (it, unknown_fields(it))).collect();
    for (sibling, fields) in &siblings {
        let (in_merged, mut lost) = (unknown_fields(&merged), fields.clone());
        // If all siblings have a field, then the program has removed it, and not the merge.
        let is_in_all = |field: &[u8]| siblings.iter().all(|(_, others)| others.get(field) == fields.get(field));
        lost.retain(|field, _| in_merged.get(field) < fields.get(field) && !is_in_all(field));
        merged = restore(&merged, &lost, sibling)?;
    }
    Ok(merged)
}

/// Returns `message` with the `lost` fields of `sibling`. Fails if one of them belongs to a nested message, or has a number
/// that `message` uses.
fn restore(message: &Blob, lost: &FieldCounts, sibling: &Blob) -> Result<Blob, ValueFault> {
    let numbers: BTreeSet<_> = lost.keys().filter_map(|field| number(field)).collect();
    let outermost_with_numbers = |message: &Blob| {
        let mut fields = UnknownFields::kept_in(|| _ = UnknownFields::decode(message));
        fields.retain(|field| number(field).is_some_and(|number| numbers.contains(&number)));
        fields
    };
    let restored = outermost_with_numbers(sibling);
    let is_any_nested = count(restored.clone()) != *lost;
    let is_any_number_in_use = !outermost_with_numbers(message).is_empty();
    if is_any_nested || is_any_number_in_use {
        return Err(ValueFault::new(format!(
            "not stored, since siblings differ in the fields of a member with `#[riak(unknown)]`, and the merge would lose \
             those with the numbers {}: declare them, or drop them {DROP_ADVICE}",
            Excerpt(format!("{:?}", Vec::from_iter(&numbers)))
        )));
    }
    // Unknown fields come first, so that they do not override a declared member of their oneof.
    Ok([&restored.concat(), message.as_slice()].concat().into())
}

fn count(fields: Vec<Vec<u8>>) -> FieldCounts {
    let mut counts = FieldCounts::new();
    for field in fields {
        *counts.entry(field).or_default() += 1;
    }
    counts
}

/// Returns the number of an encoded field: its first varint, without the wire type.
fn number(field: &[u8]) -> Option<u64> {
    varint::decode(field).map(|(tag, _)| tag >> 3)
}
