//! [`restore_unknown_fields`]: gives a merged protobuf message the unknown fields of its siblings, or refuses it.
//!
//! Concurrent writes leave several stored messages, the *siblings*, and the program's merge may choose one of them or
//! build a new one. In these examples, the type does not declare the field 7, and declares the field 1 as a message:
//!
//! | sibling | other sibling | merged | result |
//! |--|--|--|--|
//! | `{7:"a"}` | `{}` | `{}` | `{7:"a"}`, because the merge has only chosen the other sibling |
//! | `{7:"a"}` | `{7:"a"}` | `{}` | refused, because the merge has forgotten the field |
//! | `{7:"a"}` | `{7:"b"}` | `{7:"b"}` | refused, because the field can have only one of the values |
//! | `{7:"a"}` | `{7:"a"}` | `{7:"b"}` | accepted, because the program has changed the field on purpose |
//! | `{1:{7:"a"}}` | `{1:{}}` | `{1:{}}` | refused, because the two nested messages may be unrelated |
//! | `{1:{7:"a"}}` | `{1:{7:"a"}}` | `{1:{}}` | refused, because the merge has forgotten the field |
//! | `{1:{7:"a"}}` | `{1:{7:"a"}}` | `{}` or `{1:{2:5,7:"a"}}` | accepted, as a removal or an edit |

use super::message_fields::{Field, Place, UnknownData, field_numbers, numbers_of_changed_fields};
use super::{Blob, Codec, ValueFault, refusal};

/// Returns `merged` with the unknown fields that it has lost from any of the `stored` siblings.
pub(super) fn restore_unknown_fields(codec: Codec, stored: &[Blob], merged: Blob) -> Result<Blob, ValueFault> {
    // Another program may have encoded the declared fields differently, so the siblings are encoded again, as `merged`
    // is.
    let reencoded: Vec<_> = stored.iter().filter_map(|sibling| (codec.recode)(sibling)).collect();
    let siblings: Vec<_> = reencoded.iter().map(|sibling| UnknownData::of(codec, sibling)).collect();
    if siblings.iter().all(|sibling| sibling.fields.is_empty()) {
        return Ok(merged);
    }
    let changed_numbers = numbers_of_changed_fields(&merged, &reencoded);
    let mut result = merged;
    for sibling in &siblings {
        let (in_result, numbers_in_result) = (UnknownData::of(codec, &result), field_numbers(&result));
        let siblings_agree = |field: &Field| siblings.iter().all(|other| other.count(field) == sibling.count(field));
        let mut restored = Vec::new();
        // A repeated field can occur several times, so counts are compared.
        for lost in sibling.fields.iter().filter(|field| in_result.count(field) < sibling.count(field)) {
            let is_accepted = match &lost.place {
                // Rows 1 and 2 of the table.
                Place::Outermost { bytes } if !numbers_in_result.contains(&lost.unknown_number) => {
                    restored.extend(bytes);
                    !siblings_agree(lost)
                }
                // Rows 3 and 4.
                Place::Outermost { .. } => siblings_agree(lost),
                // Rows 5 to 7.
                Place::Nested { outer_number, unknown_hashes } => {
                    let is_removed = !changed_numbers.contains(outer_number);
                    let is_kept = |&hash: &u64| in_result.count_nested(hash) >= sibling.count_nested(hash);
                    siblings_agree(lost) && (is_removed || unknown_hashes.iter().all(is_kept))
                }
            };
            if !is_accepted {
                return Err(refusal::field_lost_in_merge(lost.unknown_number));
            }
        }
        // The last member of a oneof wins. So the unknown fields come first, and cannot override a member that is set.
        result = [&restored, result.as_slice()].concat().into();
    }
    Ok(result)
}
