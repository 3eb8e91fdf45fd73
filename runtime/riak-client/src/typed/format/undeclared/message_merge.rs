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
use super::{Blob, Codec, Hashes, ValueFault, refusal};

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
        let so_far = Merged {
            unknown_data: UnknownData::of(codec, &result),
            numbers: field_numbers(&result),
            changed_numbers: &changed_numbers,
        };
        let mut restored = Vec::new();
        // A repeated field can occur several times, so counts are compared.
        for lost in sibling.fields.iter().filter(|field| so_far.unknown_data.count(field) < sibling.count(field)) {
            let siblings_agree = siblings.iter().all(|other| other.count(lost) == sibling.count(lost));
            match (so_far.classify(lost, sibling), siblings_agree) {
                // The merge has chosen a sibling without the field.
                (Loss::Absent(bytes), false) => restored.extend(bytes),
                // The merge had nothing to choose, so the program has made this change on purpose.
                (Loss::Changed, true) => {}
                // The merge has forgotten the field, or has chosen between two versions without knowing it.
                (Loss::Absent(_), true) | (Loss::Rebuilt, _) | (Loss::Changed, false) => {
                    return Err(refusal::field_lost_in_merge(lost.unknown_number));
                }
            }
        }
        // The last member of a oneof wins. So the unknown fields come first, and cannot override a member that is set.
        result = [&restored, result.as_slice()].concat().into();
    }
    Ok(result)
}

/// The merged message, with the fields that have been restored from earlier siblings.
struct Merged<'m> {
    unknown_data: UnknownData,
    /// The numbers of all its fields.
    numbers: Hashes,
    /// The numbers of the fields that no sibling has in this form.
    changed_numbers: &'m Hashes,
}

/// What the merged message has in place of a sibling's field.
enum Loss<'f> {
    /// Nothing in place of `7:"a"`, which has these bytes.
    Absent(&'f [u8]),
    /// `7:"b"` in place of `7:"a"`. Or `1:{2:5,7:"a"}`, or nothing, in place of `1:{7:"a"}`.
    Changed,
    /// `1:{}` in place of `1:{7:"a"}`.
    Rebuilt,
}

impl Merged<'_> {
    fn classify<'f>(&self, lost: &'f Field, sibling: &UnknownData) -> Loss<'f> {
        match &lost.place {
            Place::Outermost { .. } if self.numbers.contains(&lost.unknown_number) => Loss::Changed,
            Place::Outermost { bytes } => Loss::Absent(bytes),
            Place::Nested { outer_number, unknown_hashes } => {
                let is_missing = |&hash: &u64| self.unknown_data.count_nested(hash) < sibling.count_nested(hash);
                let is_rebuilt = self.changed_numbers.contains(outer_number) && unknown_hashes.iter().any(is_missing);
                if is_rebuilt { Loss::Rebuilt } else { Loss::Changed }
            }
        }
    }
}
