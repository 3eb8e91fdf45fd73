//! Limits what a write copies beside a member that has a nonce.
//!
//! A write copies parts of the stored value, and then reads the result back to see whether these parts mislead the
//! program's type. That shows nothing for an encrypted member, whose bytes differ in each write anyway. For example, a
//! copied `"version":1` could make the type read encrypted cents as euros. So beside such a member, a write copies only
//! what cannot have that effect:
//!
//! | stored | the type writes | the write | decided by |
//! |--|--|--|--|
//! | `"in_stock"` | `"InStock"` | copies it, as another spelling | [`is_only_respelled`] |
//! | `"v1"`, a declared variant | `"v2"` | stores `"v2"` | [`is_only_respelled`] |
//! | the key `"V1"` | the key `"V2"` | stores `"V2"` | [`may_be_version`] |
//! | no `version` | `"version":2` | adds it, unless it may be stored under a new name | [`refuse_added_default`] |
//! | `"pin":1234`, and no `secret` | an encrypted `secret` | is refused | [`refuse_conversion`] |
//! | `1`, whose effect cannot be seen | `2` | is refused | [`refuse_hidden_data`] |
//! | `"Paid"`, an unknown variant | `"Other"` | is refused, because it behaves like the `1` | [`refuse_hidden_data`] |
//! | an undeclared `"note":"x"` | nothing | copies it | [`refuse_hidden_data`] |
//!
//! A write calls the first three functions while it builds its result, and the other two before it accepts that result.

use super::lookalike::looks_equal;
use super::{Blob, Codec, Field, Item, Kind, Layout, Notation, Part, Problem, RoundTrip, Scope, StoredMap, ValueFault};
use super::{hidden, refusal, stored_array};

/// Reports whether an unchanged `part` can be copied as a whole, because each key and each scalar that the type writes
/// for it looks like the stored one.
pub(super) fn is_only_respelled(part: Part<'_>) -> bool {
    // A field that the type does not write is left to `refuse_hidden_data`.
    let Some(written) = part.reencoded else { return true };
    if part.is_written_back() || stored_array::is_equal_except_for_extra_fields(part.stored, written) {
        return true;
    }
    match part.layout() {
        Layout::Fields(map) => {
            let is_harmless = |field: &Field<'_>| {
                let has_harmless_key = field.name_hash == field.key.hash || !may_be_variant(&map);
                has_harmless_key && is_only_respelled(field.value)
            };
            !may_lack_version(&map) && map.fields.iter().all(is_harmless)
        }
        Layout::Elements(elements) => elements.into_iter().all(is_only_respelled),
        // A short ciphertext can seem unchanged by chance, but the stored one does not fit the new nonce beside it.
        Layout::Opaque => looks_equal(part.stored, written) && !part.differs_by_chance(),
    }
}

/// Reports whether the key of a stored `field` of `map` seems to be an alias, but may name an earlier version. That is
/// so for the variant `V1` in `{"V1":{…}}`, and for `euros` if the `new` value is an encrypted amount of `cents`.
pub(super) fn may_be_version(map: &StoredMap<'_>, field: &Field<'_>, new: &Item<'_>) -> bool {
    let is_encrypted = || field.value.prober.baseline_of(new).has_varying_part(new);
    field.name_hash != field.key.hash && (may_be_variant(map) || is_encrypted())
}

/// An enum is stored as a map with one entry, whose key is the variant.
fn may_be_variant(map: &StoredMap<'_>) -> bool {
    map.fields.len() == 1
}

/// An unchanged struct gets each absent field whose default may be a version, such as `"limit":3`. Fails if it also has
/// an undeclared field among its `extra` ones. A later version of the type may have renamed `limit` to that field, with
/// an alias, and could not read the two together.
pub(super) fn refuse_added_default<'v>(map: &StoredMap<'v>, extra: &[Field<'v>]) -> Result<(), ValueFault> {
    if !may_lack_version(map) {
        return Ok(());
    }
    let undeclared = extra.iter().find(|field| hidden::is_lost_entry(map.part, field.value));
    undeclared.map_or(Ok(()), |field| Err(Problem::DEFAULT_ADDED.at(field.value)))
}

/// Reports whether the type writes a field that is not stored, with another value than zero, false or an empty one.
fn may_lack_version(map: &StoredMap<'_>) -> bool {
    map.unpaired_entries.values().any(|added| !added.value.is_blank())
}

/// Fails if the type writes an encrypted field that a stored `sibling` lacks, and loses one that it has. The type may
/// have converted `{"pin":1234}` to `{"secret":…}`, and no probe of `pin` would show that.
///
/// Only the outermost struct is checked. A nested one with a nonce counts as changed, and so keeps no hidden data.
pub(super) fn refuse_conversion(sibling: Part<'_>) -> Result<(), ValueFault> {
    let Layout::Fields(map) = sibling.layout() else { return Ok(()) };
    let values = || map.fields.iter().map(|field| field.value);
    let stored_as_null = values().filter(|value| value.stored.kind == Kind::Null).filter_map(|value| value.reencoded);
    let mut not_stored = map.unpaired_entries.values().map(|entry| entry.value).chain(stored_as_null);
    if !not_stored.any(|written| sibling.prober.baseline_of(written).has_varying_part(written)) {
        return Ok(());
    }
    let lost = values().find(|&value| hidden::is_lost_entry_with_data(sibling, value));
    lost.map_or(Ok(()), |lost| Err(Problem::BESIDE_NONCE.at(lost)))
}

/// Fails if `result`, which the write is about to store, has data that the type loses, other than undeclared fields.
pub(super) fn refuse_hidden_data(codec: Codec, notation: Notation, result: &Blob) -> Result<(), ValueFault> {
    let round_trip = RoundTrip::new(codec, notation, result.clone(), &[]).ok_or_else(refusal::not_comparable)?;
    hidden::ensure_none_in_value(codec, notation, round_trip, Scope::ExceptUndeclared, |it| {
        Problem::BESIDE_NONCE.at(it)
    })
}
