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

use super::message_fields::{Field, Place, UnknownData, changed_fields, count_nested, field_numbers};
use super::{Blob, Codec, Counts, Hashes, ValueFault, refusal};

/// Returns `merged` with the unknown fields that it has lost from any of the `stored` siblings.
pub(super) fn restore_unknown_fields(codec: Codec, stored: &[Blob], merged: Blob) -> Result<Blob, ValueFault> {
    // Another program may have encoded the declared fields differently, so the siblings are encoded again, as `merged`
    // is.
    let reencoded: Vec<_> = stored.iter().filter_map(|sibling| (codec.recode)(sibling)).collect();
    let siblings: Vec<_> = reencoded.iter().map(|sibling| UnknownData::of(codec, sibling)).collect();
    if siblings.iter().all(|sibling| sibling.fields.is_empty()) {
        return Ok(merged);
    }
    let changes = Changes::of(codec, &merged, &reencoded);
    let mut result = merged;
    for sibling in &siblings {
        let lost = sibling.missing_from(&UnknownData::of(codec, &result));
        let numbers_in_result = field_numbers(&result);
        changes.refuse_rebuilt_messages(&lost)?;

        let mut restored = Vec::new();
        for field in lost {
            let siblings_agree = siblings.iter().all(|other| other.count(field) == sibling.count(field));
            let absent_field = match &field.place {
                Place::Outermost { bytes } if !numbers_in_result.contains(&field.unknown_number) => Some(bytes),
                _ => None,
            };
            match (absent_field, siblings_agree) {
                // The merge has chosen a sibling without the field.
                (Some(bytes), false) => restored.extend(bytes),
                // The merge had nothing to choose, so the program has changed the field or the nested message on
                // purpose.
                (None, true) => {}
                // The merge has forgotten the field, or has chosen between two versions without knowing it.
                (Some(_), true) | (None, false) => return Err(refusal::field_lost_in_merge(field.unknown_number)),
            }
        }
        // The last member of a oneof wins. So the unknown fields come first, and cannot override a member that is set.
        result = [&restored, result.as_slice()].concat().into();
    }
    Ok(result)
}

/// The fields of the merged message that no sibling has in this form.
struct Changes {
    numbers: Hashes,
    /// How many of them are nested messages with each unknown field.
    nested_counts: Counts,
}

impl Changes {
    fn of(codec: Codec, merged: &[u8], siblings: &[Blob]) -> Self {
        let changed = changed_fields(merged, siblings);
        Self { numbers: field_numbers(&changed), nested_counts: count_nested(&UnknownData::of(codec, &changed).fields) }
    }

    /// The merged message lacks the `lost` fields of a sibling. Fails if one is `1:{7:"a"}`, and a changed field 1 may
    /// be its new version, but the changed fields have too few `7:"a"` for all the lost ones.
    fn refuse_rebuilt_messages(&self, lost: &[&Field]) -> Result<(), ValueFault> {
        let lost_counts = count_nested(lost.iter().copied());
        let is_missing = |&hash: &u64| self.nested_counts.count(hash) < lost_counts.count(hash);
        for field in lost {
            if let Place::Nested { outer_number, unknown_hashes } = &field.place
                && self.numbers.contains(outer_number)
                && unknown_hashes.iter().any(is_missing)
            {
                return Err(refusal::field_lost_in_merge(field.unknown_number));
            }
        }
        Ok(())
    }
}
