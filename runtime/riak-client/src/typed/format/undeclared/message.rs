//! [`write_over`] for protobuf: keeps the unknown fields of stored messages, or refuses the write.
//!
//! A message *keeps* the fields that its type does not declare if it has a member with `#[riak(unknown)]`, and otherwise
//! *discards* them. While a closure runs, `UnknownFields::kept_in` and `Ignore::discards_in` collect these fields from
//! the protobuf decoder of the thread. They find none for a format of the program's own, whose value is therefore replaced.
//!
//! If only an older sibling has the unknown field 7, a merge that keeps the newest message lacks it. Field 7 is restored if
//! it belongs to the outermost message. In a nested message, it has no certain place, so the write is refused.

use std::collections::{BTreeMap, BTreeSet};

use riak_runtime::Decode;
use riak_runtime::client::Excerpt;
use riak_runtime::wire::{Ignore, UnknownFields, varint};

use super::{Blob, Codec, DROP_ADVICE, ValueFault};

/// How often a message has each encoded field.
type FieldCounts = BTreeMap<Vec<u8>, usize>;

/// Returns the bytes to store in place of `siblings`.
pub(super) fn write_over(codec: &Codec<'_>, siblings: &[Blob], new: Blob) -> Result<Blob, ValueFault> {
    if !siblings.iter().any(|sibling| discards_fields(codec, sibling)) {
        return if siblings.len() > 1 { with_fields_of_siblings(codec, siblings, new) } else { Ok(new) };
    }
    match siblings {
        // The program has changed nothing, so the stored bytes can stay.
        [stored] if (codec.recode)(stored).is_some_and(|reencoded| reencoded == new) => Ok(stored.clone()),
        _ => Err(ValueFault::new(format!(
            "not stored, since the stored message has fields or enum values that the type does not declare: declare them, \
             keep them in a member with `#[riak(unknown)]` in each message, or drop them {DROP_ADVICE}"
        ))),
    }
}

/// Reports whether the type can decode `message`, but discards fields of it.
fn discards_fields(codec: &Codec<'_>, message: &Blob) -> bool {
    let mut is_readable = false;
    Ignore::discards_in(|| is_readable = (codec.is_readable)(message)) && is_readable
}

/// Returns the unknown fields that the type keeps when it decodes `message`, at any depth; `None` if it cannot decode it.
fn kept_fields(codec: &Codec<'_>, message: &Blob) -> Option<FieldCounts> {
    let mut is_readable = false;
    let fields = UnknownFields::kept_in(|| is_readable = (codec.is_readable)(message));
    is_readable.then(|| count(fields))
}

/// Returns `merged` with the unknown fields that only some `siblings` have.
fn with_fields_of_siblings(codec: &Codec<'_>, siblings: &[Blob], mut merged: Blob) -> Result<Blob, ValueFault> {
    let siblings: Vec<_> = siblings.iter().filter_map(|it| Some((it, kept_fields(codec, it)?))).collect();
    for (sibling, fields) in &siblings {
        let (in_merged, mut lost) = (kept_fields(codec, &merged).unwrap_or_default(), fields.clone());
        // A repeated field can occur several times, so these closures compare counts.
        let is_missing = |field: &[u8]| in_merged.get(field) < fields.get(field);
        // If all siblings have a field, then the program has removed it, and not the merge.
        let is_in_all = |field: &[u8]| siblings.iter().all(|(_, others)| others.get(field) == fields.get(field));
        lost.retain(|field, _| is_missing(field) && !is_in_all(field));
        merged = restore(&merged, &lost, sibling)?;
    }
    Ok(merged)
}

/// Returns `message` with the `lost` fields of `sibling`. Fails if one of them belongs to a nested message, or has a number
/// that `message` uses.
fn restore(message: &Blob, lost: &FieldCounts, sibling: &Blob) -> Result<Blob, ValueFault> {
    let numbers: BTreeSet<_> = lost.keys().filter_map(|field| number(field)).collect();
    // `UnknownFields` declares no field, so it keeps all fields of the outermost message, and decodes no nested one.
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
    // Of the members of a oneof, the last one wins. So unknown fields come first, and a member that the program has set stays.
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
