//! [`write`] for protobuf: keeps the unknown fields of stored messages, or refuses the write.
//!
//! A message *keeps* the fields that its type does not declare if it has a member with `#[riak(unknown)]`, and otherwise
//! *discards* them. Only the protobuf decoder reports such fields, so a value in a format of the program's own is replaced.
//!
//! Concurrent writes leave several stored messages, the *siblings*. If the program's merge chooses the newest one, it lacks the
//! unknown fields of the older one. Suppose that the type does not declare the field 7, and declares the field 1 as a message:
//!
//! | newest | older | result |
//! |--|--|--|
//! | `{}` | `{7:"a"}` | `{7:"a"}` |
//! | `{7:"b"}` | `{7:"a"}` | refused, because the field 7 can have only one of the values |
//! | `{1:{}}` | `{1:{7:"a"}}` | refused, because the two nested messages need not be versions of the same one |

use riak_runtime::wire::Ignore;

use super::message_fields::{UnknownData, field_numbers, unknown_data};
use super::{Blob, Codec, Counts, ValueFault, refusal};

/// Returns the bytes to store in place of `siblings`.
pub(super) fn write(codec: Codec, siblings: &[Blob], new: Blob) -> Result<Blob, ValueFault> {
    // `discards_in` watches the decoder while the closure runs.
    let discards_fields = |it| Ignore::discards_in(|| _ = (codec.is_readable)(it)) && (codec.is_readable)(it);
    if !siblings.iter().any(discards_fields) {
        return if siblings.len() > 1 { with_fields_of_siblings(codec, siblings, new) } else { Ok(new) };
    }
    match siblings {
        // The program has changed nothing, so the stored bytes can stay.
        [stored] if (codec.recode)(stored).is_some_and(|reencoded| reencoded == new) => Ok(stored.clone()),
        _ => Err(refusal::fields_discarded()),
    }
}

/// Returns `merged` with the unknown fields that only some `siblings` have.
fn with_fields_of_siblings(codec: Codec, siblings: &[Blob], mut merged: Blob) -> Result<Blob, ValueFault> {
    // Another program may have encoded the declared fields differently, so the siblings are encoded again, as `merged` is.
    let siblings: Vec<_> = siblings.iter().filter_map(|it| Some(unknown_data(codec, &(codec.recode)(it)?))).collect();
    // A repeated field can occur several times, so fields are counted.
    let count_fields = |fields: &[UnknownData]| Counts::of(fields.iter().map(|field| field.hash));
    let counts: Vec<_> = siblings.iter().map(|fields| count_fields(fields)).collect();
    for (fields, in_sibling) in siblings.iter().zip(&counts) {
        let (in_merged, used_numbers) = (count_fields(&unknown_data(codec, &merged)), field_numbers(&merged));
        let is_missing = |hash| in_merged.count(hash) < in_sibling.count(hash);
        // A merge keeps what all siblings have. So if such a field is missing, the program has removed it.
        let is_in_all = |hash| counts.iter().all(|in_other| in_other.count(hash) == in_sibling.count(hash));
        let mut restored = Vec::new();
        for field in fields.iter().filter(|field| is_missing(field.hash) && !is_in_all(field.hash)) {
            match &field.outermost_bytes {
                Some(bytes) if !used_numbers.contains(&field.number) => restored.extend(bytes),
                _ => return Err(refusal::field_lost_in_merge(field.number)),
            }
        }
        // The last member of a oneof wins. So the unknown fields come first, and cannot override a member that is set.
        merged = [&restored, merged.as_slice()].concat().into();
    }
    Ok(merged)
}
