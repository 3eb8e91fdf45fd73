//! [`write_over`] for protobuf, whose decoder reports the unknown fields that it discards or keeps.
//!
//! For any other format, the decoder reports nothing, so the value is replaced.

use std::collections::{BTreeMap, BTreeSet};

use riak_runtime::wire::{Ignore, UnknownFields};
use riak_runtime::{Blob, Decode};

use super::refusal::Refusal;
use crate::typed::format::Recode;

/// Encoded fields, each with its tag.
type Fields = Vec<Vec<u8>>;

/// Returns `new` with the unknown fields that only some `siblings` have. Fails if an unknown field would be lost.
pub(super) fn write_over(
    siblings: &[Blob],
    new: Blob,
    recode: Recode<'_>,
    is_readable: &dyn Fn(&Blob) -> bool,
) -> Result<Blob, Refusal> {
    for stored in siblings {
        if Ignore::discards_in(|| _ = is_readable(stored)) && is_readable(stored) {
            let is_unchanged = siblings.len() == 1 && recode(stored).is_some_and(|old| old == new);
            return if is_unchanged { Ok(stored.clone()) } else { Err(Refusal::UnknownProtobufFields) };
        }
    }
    if siblings.len() < 2 {
        return Ok(new);
    }
    let unknown_fields = |message: &Blob| count(UnknownFields::kept_in(|| _ = is_readable(message)));
    let siblings: Vec<_> = siblings.iter().filter(|it| is_readable(it)).map(|it| (it, unknown_fields(it))).collect();
    let mut result = new;
    for (stored, fields) in &siblings {
        let in_result = unknown_fields(&result);
        // If all siblings have a field, then the program has removed it, and not the merge.
        let is_in_all = |field| siblings.iter().all(|(_, others)| others.get(field) == fields.get(field));
        let lost = fields.keys().filter(|&field| in_result.get(field) < fields.get(field) && !is_in_all(field));
        let lost: BTreeMap<_, _> = lost.map(|field| (field.clone(), fields[field])).collect();
        let numbers = lost.keys().filter_map(|field| number(field)).collect();
        result = with_outermost_fields(&result, &lost, stored).ok_or(Refusal::ProtobufSiblingsDiffer { numbers })?;
    }
    Ok(result)
}

/// Returns `message` with the `lost` fields of `sibling`. Returns `None` if one of them belongs to a nested message, or
/// has a number that `message` uses.
fn with_outermost_fields(message: &Blob, lost: &BTreeMap<Vec<u8>, usize>, sibling: &Blob) -> Option<Blob> {
    let outermost = |message: &Blob| UnknownFields::kept_in(|| _ = UnknownFields::decode(message));
    let numbers: BTreeSet<_> = lost.keys().map(|field| number(field)).collect();
    let restored: Fields = outermost(sibling).into_iter().filter(|field| numbers.contains(&number(field))).collect();
    let is_number_used = outermost(message).iter().any(|field| numbers.contains(&number(field)));
    // Unknown fields come first, so that they do not override a declared member of their oneof.
    let result = [&restored.concat(), message.as_slice()].concat();
    (!is_number_used && count(restored) == *lost).then(|| result.into())
}

fn count(fields: Fields) -> BTreeMap<Vec<u8>, usize> {
    let mut counts = BTreeMap::new();
    for field in fields {
        *counts.entry(field).or_default() += 1;
    }
    counts
}

/// Returns the number of an encoded field: its first varint, without the wire type.
fn number(field: &[u8]) -> Option<u64> {
    riak_runtime::wire::varint::decode(field).map(|(tag, _)| tag >> 3)
}
