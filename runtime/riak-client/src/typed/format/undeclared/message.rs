//! [`write_over`] for protobuf: keeps the unknown fields of stored messages, or refuses the write.
//!
//! A message *keeps* the fields that its type does not declare if it has a member with `#[riak(unknown)]`, and otherwise
//! *discards* them. While a closure runs, `UnknownFields::kept_in` and `Ignore::discards_in` collect these fields from
//! the protobuf decoder of the thread. They find none for a format of the program's own, whose value is therefore replaced.
//!
//! A merge that keeps the newest of two siblings lacks the unknown fields of the older one. If the type does not declare the
//! field 7, and declares the field 1 as a message:
//!
//! | newest | older | result |
//! |--|--|--|
//! | `{}` | `{7:"a"}` | `{7:"a"}` |
//! | `{7:"b"}` | `{7:"a"}` | refused, because the siblings differ |
//! | `{1:{}}` | `{1:{7:"a"}}` | refused, because the two nested messages need not be versions of the same one |

use std::collections::{BTreeMap, BTreeSet};

use riak_runtime::Decode;
use riak_runtime::client::Excerpt;
use riak_runtime::wire::{Ignore, UnknownFields, varint};

use super::{Blob, Codec, DROP_ADVICE, ValueFault};

/// How often a message has each encoded field.
type FieldCounts = BTreeMap<Vec<u8>, usize>;

/// Limits the recursion in bytes that only look like nested messages.
const MAX_SORT_DEPTH: usize = 32;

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

/// Returns the unknown fields that the type keeps when it decodes `message`, at any depth.
fn kept_fields(codec: &Codec<'_>, message: &[u8]) -> Vec<Vec<u8>> {
    UnknownFields::kept_in(|| _ = (codec.is_readable)(&Blob::copy_from_slice(message)))
}

/// Returns all fields of the outermost message. `UnknownFields` declares no field, so it keeps each as a whole.
fn outermost_fields(message: &Blob) -> Vec<Vec<u8>> {
    UnknownFields::kept_in(|| _ = UnknownFields::decode(message))
}

/// Counts the fields of the outermost message that are unknown, or contain an unknown field.
fn fields_to_protect(codec: &Codec<'_>, message: &Blob) -> FieldCounts {
    let mut counts = FieldCounts::new();
    for field in outermost_fields(message) {
        // A single field is a message too, so the type can decode it alone.
        let unknown = kept_fields(codec, &field);
        if unknown.contains(&field) {
            *counts.entry(field).or_default() += 1;
        } else if !unknown.is_empty() {
            *counts.entry(with_sorted_fields(field, MAX_SORT_DEPTH)).or_default() += 1;
        }
    }
    counts
}

/// Sorts the fields of an encoded nested message, because a `HashMap` in it writes its entries in another order each time. A field
/// that is no message stays as it is.
fn with_sorted_fields(field: Vec<u8>, levels_left: usize) -> Vec<u8> {
    let Some((tag, tag_len)) = varint::decode(&field) else { return field };
    let is_length_delimited = tag & 7 == 2;
    let Some((_, length_len)) = varint::decode(&field[tag_len..]).filter(|_| is_length_delimited && levels_left > 0)
    else {
        return field;
    };
    let (header, payload) = field.split_at(tag_len + length_len);
    let children = outermost_fields(&Blob::copy_from_slice(payload));
    if children.concat() != payload {
        return field;
    }
    let mut children: Vec<_> = children.into_iter().map(|child| with_sorted_fields(child, levels_left - 1)).collect();
    children.sort_unstable();
    [header, &children.concat()].concat()
}

/// Returns `merged` with the unknown fields that only some `siblings` have.
fn with_fields_of_siblings(codec: &Codec<'_>, siblings: &[Blob], mut merged: Blob) -> Result<Blob, ValueFault> {
    // Another program may have written the fields in another order, so the siblings are encoded again, as `merged` is.
    let reencoded = siblings.iter().filter_map(|sibling| (codec.recode)(sibling));
    let siblings: Vec<_> = reencoded.map(|sibling| (fields_to_protect(codec, &sibling), sibling)).collect();
    for (fields, sibling) in &siblings {
        let (in_merged, mut lost) = (fields_to_protect(codec, &merged), fields.clone());
        // A repeated field can occur several times, so these closures compare counts.
        let is_missing = |field: &[u8]| in_merged.get(field) < fields.get(field);
        // A merge keeps what all siblings have. So if such a field is missing, the program has removed it.
        let is_in_all = |field: &[u8]| siblings.iter().all(|(others, _)| others.get(field) == fields.get(field));
        lost.retain(|field, _| is_missing(field) && !is_in_all(field));
        if !can_restore(codec, &merged, &lost) {
            return Err(refusal(codec, &lost));
        }
        // The last member of a oneof wins. So the unknown fields come first, and cannot override a member that the program has set.
        let restored = outermost_fields(sibling).into_iter().filter(|field| lost.contains_key(field));
        merged = restored.flatten().chain(merged.iter().copied()).collect::<Vec<_>>().into();
    }
    Ok(merged)
}

/// Reports whether the `lost` fields can be added to `message`: none is a declared message, or has a number that is in use.
fn can_restore(codec: &Codec<'_>, message: &Blob, lost: &FieldCounts) -> bool {
    let used_numbers: BTreeSet<_> = outermost_fields(message).iter().map(|field| number(field)).collect();
    let is_unknown_as_a_whole = |field: &Vec<u8>| kept_fields(codec, field).contains(field);
    lost.keys().all(|field| is_unknown_as_a_whole(field) && !used_numbers.contains(&number(field)))
}

fn refusal(codec: &Codec<'_>, lost: &FieldCounts) -> ValueFault {
    let unknown_fields = lost.keys().flat_map(|field| kept_fields(codec, field));
    let numbers: BTreeSet<_> = unknown_fields.filter_map(|field| number(&field)).collect();
    ValueFault::new(format!(
        "not stored, since siblings differ in the fields of a member with `#[riak(unknown)]`, and the merge would lose those \
         with the numbers {}: declare them, or drop them {DROP_ADVICE}",
        Excerpt(format!("{:?}", Vec::from_iter(numbers)))
    ))
}

/// Returns the number of an encoded field: its first varint, without the wire type.
fn number(field: &[u8]) -> Option<u64> {
    varint::decode(field).map(|(tag, _)| tag >> 3)
}
