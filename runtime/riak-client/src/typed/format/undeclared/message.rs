//! [`write()`] for protobuf: keeps the unknown fields of stored messages, or refuses the write.
//!
//! A message *keeps* the fields that its type does not declare if it has a member with `#[riak(unknown)]`, and
//! otherwise *discards* them. This crate's protobuf decoder reports both cases. If a format uses another decoder,
//! nothing is reported, and the new value is stored as it is.
//!
//! Concurrent writes leave several stored messages, the *siblings*. If the program's merge chooses the newest one, it
//! lacks the unknown fields of the older one. Suppose that the type does not declare the field 7, and declares the
//! field 1 as a message:
//!
//! | newest | older | result |
//! |--|--|--|
//! | `{}` | `{7:"a"}` | `{7:"a"}` |
//! | `{7:"b"}` | `{7:"a"}` | refused, because the field 7 can have only one of the values |
//! | `{1:{}}` | `{1:{7:"a"}}` | refused, because the two nested messages need not be versions of the same one |

use riak_runtime::wire::Ignore;

use super::message_fields::{UnknownData, field_numbers, numbers_of_changed_fields};
use super::{Blob, Codec, ValueFault, refusal};

/// Returns the bytes to store in place of `siblings`.
pub(super) fn write(codec: Codec, siblings: &[Blob], new: Blob, content_type: &str) -> Result<Blob, ValueFault> {
    let has_discarded_fields = siblings.iter().any(|sibling| discards_fields(codec, sibling));
    match siblings {
        // The program has changed nothing, so the stored bytes can stay.
        [stored] if has_discarded_fields && (codec.recode)(stored).is_some_and(|it| it == new) => Ok(stored.clone()),
        _ if has_discarded_fields => Err(refusal::fields_discarded()),
        // After a merge, the new message can lack unknown fields. A value in another format cannot be split into
        // fields.
        [_, _, ..] if content_type.to_ascii_lowercase().contains("protobuf") => restore_all(codec, siblings, new),
        _ => Ok(new),
    }
}

/// Reports whether the type reads a stored message, but discards some of its fields.
fn discards_fields(codec: Codec, stored: &Blob) -> bool {
    // `discards_in` reports whether any protobuf decoder discards a field while the closure runs.
    let mut is_readable = false;
    let has_discarded = Ignore::discards_in(|| is_readable = codec.is_readable(stored));
    has_discarded && is_readable
}

/// Returns `merged` with the unknown fields that it has lost from any of the `siblings`.
fn restore_all(codec: Codec, siblings: &[Blob], merged: Blob) -> Result<Blob, ValueFault> {
    // Another program may have encoded the declared fields differently, so the siblings are encoded again, as `merged`
    // is.
    let siblings: Vec<_> = siblings.iter().filter_map(|sibling| (codec.recode)(sibling)).collect();
    let all: Vec<_> = siblings.iter().map(|sibling| UnknownData::of(codec, sibling)).collect();
    refuse_rebuilt_messages(codec, &merged, &siblings, &all)?;
    all.iter().try_fold(merged, |merged, sibling| restore(codec, &merged, sibling, &all))
}

/// Fails if the siblings have `1:{7:"a"}`, and `merged` has a changed field 1, but no `7:"a"`. The merge has then probably
/// built a new nested message, and has forgotten its unknown fields. `all` has the unknown data of the `siblings`.
fn refuse_rebuilt_messages(
    codec: Codec,
    merged: &[u8],
    siblings: &[Blob],
    all: &[UnknownData],
) -> Result<(), ValueFault> {
    let mut nested = all.iter().flat_map(|it| &it.fields).filter(|field| field.restorable_bytes.is_none()).peekable();
    if nested.peek().is_none() {
        return Ok(());
    }
    let (in_merged, changed) = (UnknownData::of(codec, merged), numbers_of_changed_fields(merged, siblings));
    match nested.find(|field| changed.contains(&field.number) && !in_merged.has_unknown_fields_of(field)) {
        Some(field) => Err(refusal::field_lost_in_merge(field.unknown_number)),
        None => Ok(()),
    }
}

/// Returns `merged` with the unknown fields that it has lost from `sibling`, which is one of `all` siblings.
fn restore(codec: Codec, merged: &[u8], sibling: &UnknownData, all: &[UnknownData]) -> Result<Blob, ValueFault> {
    let (in_merged, numbers_in_merged) = (UnknownData::of(codec, merged), field_numbers(merged));
    let mut restored = Vec::new();
    // A repeated field can occur several times, so counts are compared.
    for field in sibling.fields.iter().filter(|field| in_merged.count(field) < sibling.count(field)) {
        let loss = match &field.restorable_bytes {
            None => Loss::InNestedMessage,
            Some(_) if numbers_in_merged.contains(&field.unknown_number) => Loss::Replaced,
            Some(bytes) => Loss::Absent(bytes),
        };
        let is_in_all_siblings = all.iter().all(|other| other.count(field) == sibling.count(field));
        match loss {
            // The merge has chosen a sibling without the field.
            Loss::Absent(bytes) if !is_in_all_siblings => restored.extend(bytes),
            // The siblings agree, so the program has changed the field or the nested message on purpose.
            Loss::Replaced | Loss::InNestedMessage if is_in_all_siblings => {}
            // Either the siblings conflict, or the merge has built a new message and forgotten a field that all of them
            // have.
            _ => return Err(refusal::field_lost_in_merge(field.unknown_number)),
        }
    }
    // The last member of a oneof wins. So the unknown fields come first, and cannot override a member that is set.
    Ok([&restored, merged].concat().into())
}

/// How a merged message lacks an unknown field of a sibling.
enum Loss<'f> {
    /// The sibling has `7:"a"`, which has these bytes, and the merged message has no field 7.
    Absent(&'f [u8]),
    /// The sibling has `7:"a"`, and the merged message has `7:"b"`.
    Replaced,
    /// The sibling has `1:{7:"a"}`, and the merged message has another field 1, or none.
    InNestedMessage,
}
