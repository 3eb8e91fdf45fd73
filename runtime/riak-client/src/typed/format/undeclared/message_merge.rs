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
        changes.refuse_rebuilt_messages(&lost)?;

        let (mut restored, numbers_in_result) = (Vec::new(), field_numbers(&result));
        for field in lost {
            let siblings_agree = siblings.iter().all(|other| other.count(field) == sibling.count(field));
            restored.extend(bytes_to_restore(field, siblings_agree, &numbers_in_result)?);
        }
        // The last member of a oneof wins. So the unknown fields come first, and cannot override a member that is set.
        result = [&restored, result.as_slice()].concat().into();
    }
    Ok(result)
}

/// Returns the encoding of the `lost` field if it has to be added, and no bytes if the program has changed it on
/// purpose. Fails in any other case.
///
/// `siblings_agree` says whether all siblings have the field, so that the merge has had nothing to choose. For
/// `1:{7:"a"}`, the field is that whole nested message, and the caller has already refused a rebuilt one.
fn bytes_to_restore<'f>(
    lost: &'f Field,
    siblings_agree: bool,
    numbers_in_result: &Hashes,
) -> Result<&'f [u8], ValueFault> {
    let refused = || Err(refusal::field_lost_in_merge(lost.unknown_number));
    match &lost.place {
        // The result has no field 7. The merge has forgotten it, or has chosen a sibling without it.
        Place::Outermost { bytes } if !numbers_in_result.contains(&lost.unknown_number) => {
            if siblings_agree {
                refused()
            } else {
                Ok(bytes)
            }
        }
        // The result has another field 7, or lacks this version of a nested message.
        _ if siblings_agree => Ok(&[]),
        // The merge has chosen between two versions without knowing it.
        _ => refused(),
    }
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

    /// Fails if a nested message among the `lost` fields of a sibling seems to have been rebuilt without an unknown
    /// field.
    ///
    /// Suppose that two messages in the field 1 are lost, each with `7:"a"`. If no field 1 has changed, the program has
    /// removed them. Otherwise it may have edited them, and so two changed messages must have a `7:"a"`.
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
