//! Recognizes the stored parts that may be a *version*: a mark that tells the program's type how to read other fields.
//!
//! Suppose that the type reads `amount` as euros in version 1, and always writes version 2 and cents. A write that
//! copies the stored mark beside the new cents is wrong. If `amount` is encrypted, reading the result back does not
//! show that. So the write copies no part that has one of these forms:
//!
//! | form | stored | the type writes | recognized by |
//! |--|--|--|--|
//! | a scalar | `{"unit":"Euros","amount":…}` | `{"unit":"Cents","amount":…}` | [`looks_equal`] |
//! | an absent field | `{"amount":…}` | `{"v":2,"amount":…}` | [`gains_field_with_content`] |
//! | the variant of an enum | `{"V1":{…}}` | `{"V2":{…}}` | [`key_may_be_version`] |
//! | the name of the encrypted field | `{"euros":…}` | `{"cents":…}` | [`key_may_be_version`] |
//!
//! The write stores the type's own form instead, or fails in `nonce.rs`. So taking a harmless part for a version costs
//! a stored spelling or an error, and missing a version makes the write wrong.

use super::lookalike::looks_equal;
use super::{Field, Item, Layout, Part, StoredMap, stored_array};

/// Reports whether a write can copy a `part` that seems unchanged, because it has none of the forms at any depth.
/// The last form cannot occur, because an encrypted field counts as a change. `part.reencoded` is what the type writes
/// after reading `part.stored`.
pub(super) fn can_be_copied(part: Part<'_>) -> bool {
    // A field that the type does not write is checked later, in `nonce.rs`.
    let Some(written) = part.reencoded else { return true };
    if part.is_written_back() || stored_array::is_equal_except_for_extra_fields(part.stored, written) {
        return true;
    }
    match part.layout() {
        Layout::Fields(map) => {
            let may_have_other_variant = may_be_variant(&map) && map.fields.iter().any(is_renamed);
            let may_have_version = gains_field_with_content(&map) || may_have_other_variant;
            !may_have_version && map.fields.iter().all(|field| can_be_copied(field.value))
        }
        Layout::Elements(elements) => elements.into_iter().all(can_be_copied),
        // A ciphertext of one byte seems unchanged in one of 256 writes. It must not be copied, because the stored one
        // does not fit the new nonce beside it.
        Layout::Opaque => looks_equal(part.stored, written) && !part.differs_by_chance(),
    }
}

/// Reports whether the type writes a field that is not stored, with another value than zero, false or an empty one.
pub(super) fn gains_field_with_content(map: &StoredMap<'_>) -> bool {
    map.unpaired_entries.values().any(|added| !added.value.is_blank())
}

/// Reports whether the type renames a stored `field` of `map` as in the last two forms. Any other new name is only an
/// alias. `new` is the value that the program writes for the field.
pub(super) fn key_may_be_version(map: &StoredMap<'_>, field: &Field<'_>, new: &Item<'_>) -> bool {
    let is_encrypted = || field.value.prober.baseline_of(new).has_varying_part(new);
    is_renamed(field) && (may_be_variant(map) || is_encrypted())
}

/// Reports whether the type writes a stored field under another key.
fn is_renamed(field: &Field<'_>) -> bool {
    field.name_hash != field.key.hash
}

/// An enum is stored as a map with one entry, whose key is the variant.
fn may_be_variant(map: &StoredMap<'_>) -> bool {
    map.fields.len() == 1
}
