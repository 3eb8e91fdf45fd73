//! Refuses a write that would keep doubtful data beside a member that is encrypted with a nonce.
//!
//! A write copies the stored data that the program's type loses, and then reads the result back to see whether the
//! copies mislead the type. That shows nothing for an encrypted member, whose bytes differ in each write anyway. So
//! each of these is refused:
//!
//! | stored | the type writes | the risk | refused by |
//! |--|--|--|--|
//! | `"pin":1234` | an encrypted `"secret"` | the type prefers the copied `pin` to the new secret | [`refuse_conversion`] |
//! | `"version":1` | `"version":2` for any number | the type reads encrypted cents as euros | [`refuse_hidden_data`] |
//! | `"Paid"`, an unknown variant | `"Other"` for any text | the same, because it behaves like that version | [`refuse_hidden_data`] |
//! | `{"max":5}` | the default `{"limit":3}` | a later type finds one field under both names | [`refuse_added_default`] |
//!
//! An undeclared field such as `"note":"x"` is otherwise kept.

use super::{Blob, Codec, Field, Kind, Layout, Notation, Part, Problem, RoundTrip, Scope, StoredMap, ValueFault};
use super::{hidden, refusal, version};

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

/// Beside a nonce, even an unchanged struct gets an absent default such as `"limit":3`, because that may be a version.
/// Fails if one of its `extra` fields, which the type does not write, is undeclared. A later version of the type may
/// have renamed `limit` to that field, with an alias, and could not read the two together.
pub(super) fn refuse_added_default<'v>(map: &StoredMap<'v>, extra: &[Field<'v>]) -> Result<(), ValueFault> {
    if !version::may_lack_version(map) {
        return Ok(());
    }
    let undeclared = extra.iter().find(|field| hidden::is_lost_entry(map.part, field.value));
    undeclared.map_or(Ok(()), |field| Err(Problem::DEFAULT_ADDED.at(field.value)))
}
