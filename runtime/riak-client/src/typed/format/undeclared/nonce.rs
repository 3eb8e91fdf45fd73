//! Refuses a write that would keep doubtful data in a value that has an encrypted member.
//!
//! A write copies the *hidden data*, which is stored data that the program's type loses. It then reads the result back,
//! to see whether the copies mislead the type. That shows nothing for a member that is encrypted with a nonce, because
//! its bytes differ in each write anyway. So the write runs these checks, in this order:
//!
//! | check | stored | the type writes | the risk |
//! |--|--|--|--|
//! | [`refuse_added_default`] | the nested struct `{"max":5}` | `{"limit":3}` | a later type finds one field under both names |
//! | [`refuse_conversion`] | `"pin":1234` | an encrypted `"secret"` | the type prefers the copied `pin` to the new secret |
//! | [`refuse_hidden_data`] | `"version":1` | `"version":2`, for any number | the type reads encrypted cents as euros |

use super::{Blob, Codec, Field, Item, Kind, Layout, Notation, Part, Problem, RoundTrip, Scope, StoredMap, ValueFault};
use super::{hidden, refusal, version};

/// Checks a nested struct that the program has not changed. `unwritten` has its fields that the type does not write.
///
/// Such a struct is usually copied. But its absent fields could tell the type how to read the encrypted member, as an
/// absent `version` does, so the write adds each default that has content. This fails if the struct also has an
/// undeclared field, because of this case:
///
/// 1. A later type has renamed `limit` to `max`, still reads `limit` as an alias, and has stored `{"max":5}`.
/// 2. This type does not declare `max`, and would store `{"max":5,"limit":3}`.
/// 3. The later type would then fail with "duplicate field".
pub(super) fn refuse_added_default<'v>(map: &StoredMap<'v>, unwritten: &[Field<'v>]) -> Result<(), ValueFault> {
    if !version::gains_field_with_content(map) {
        return Ok(());
    }
    let undeclared = unwritten.iter().find(|field| hidden::is_lost_entry(map.part, field.value));
    undeclared.map_or(Ok(()), |field| Err(Problem::DEFAULT_ADDED.at(field.value)))
}

/// Fails if the type gains an encrypted field when it reads the `outermost` struct, and loses a stored field. It may
/// have converted the one to the other.
///
/// A nested struct needs no such check. With an encrypted field it always counts as changed, and so keeps no hidden
/// data.
pub(super) fn refuse_conversion(outermost: Part<'_>) -> Result<(), ValueFault> {
    let Layout::Fields(map) = outermost.layout() else { return Ok(()) };
    if !gains_encrypted_field(&map) {
        return Ok(());
    }
    let lost = map.fields.iter().find(|field| hidden::is_lost_entry_with_data(outermost, field.value));
    lost.map_or(Ok(()), |field| Err(Problem::BESIDE_NONCE.at(field.value)))
}

/// Reports whether the type writes an encrypted value for a field that is absent or `null` in the stored `map`.
fn gains_encrypted_field(map: &StoredMap<'_>) -> bool {
    let for_absent = map.unpaired_entries.values().map(|entry| entry.value);
    let nulls = map.fields.iter().filter(|field| field.value.stored.kind == Kind::Null);
    let for_nulls = nulls.filter_map(|field| field.value.reencoded);
    // An encrypted value is recognized by differing each time that the type writes it.
    let is_encrypted = |written: &Item<'_>| map.part.prober.baseline_of(written).has_varying_part(written);
    for_absent.chain(for_nulls).any(is_encrypted)
}

/// Fails if `result`, which the write is about to store, has hidden data that the type may read. Only an undeclared
/// field of a plain struct passes. An unknown variant does not, because it behaves just like the `version` in the
/// table.
pub(super) fn refuse_hidden_data(codec: Codec, notation: Notation, result: &Blob) -> Result<(), ValueFault> {
    let round_trip = RoundTrip::new(codec, notation, result.clone(), &[]).ok_or_else(refusal::not_comparable)?;
    let refuse = |hidden_data: Part<'_>| Problem::BESIDE_NONCE.at(hidden_data);
    hidden::ensure_none_in_value(codec, notation, round_trip, Scope::ExceptUndeclared, refuse)
}
