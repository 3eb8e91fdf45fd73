//! Limits what a write copies beside a member that has a nonce.
//!
//! A write copies parts of the stored value, and then reads the result back to see whether these parts mislead the
//! program's type. That shows nothing for an encrypted member, whose bytes differ in each write anyway. For example, a
//! copied `"version":1` could make the type read encrypted cents as euros. So beside such a member, a write copies only
//! what cannot have that effect:
//!
//! | stored | the type writes | the write |
//! |--|--|--|
//! | an undeclared `"note":"x"` | nothing | copies it |
//! | `"in_stock"` | `"InStock"` | copies it, because it is the same text in another spelling |
//! | `"v1"`, a declared variant | `"v2"` | stores `"v2"` |
//! | `1`, whose effect cannot be seen | `2` | is refused |
//! | a declared `"pin":1234` | nothing | is refused, because the type may prefer it to the encrypted pin |
//! | `"Paid"`, an unknown variant | `"Other"` | is refused, because it behaves just like the `1` |

use super::lookalike::looks_equal;
use super::{Blob, Codec, Field, Kind, Layout, Notation, Part, Problem, RoundTrip, Scope, ValueFault};
use super::{hidden, refusal, stored_array};

/// Fails if `result`, which the write is about to store, has data that the type loses, other than undeclared fields.
pub(super) fn refuse_hidden_data(codec: Codec, notation: Notation, result: &Blob) -> Result<(), ValueFault> {
    let round_trip = RoundTrip::new(codec, notation, result.clone(), &[]).ok_or_else(refusal::not_comparable)?;
    hidden::ensure_none_in_value(codec, notation, round_trip, Scope::ExceptUndeclared, |it| {
        Problem::BESIDE_NONCE.at(it)
    })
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

/// Reports whether each key and each scalar that the type writes for a stored `part` looks like the stored one.
/// Otherwise the write stores the type's own keys and scalars, as in the third row.
pub(super) fn is_only_respelled(part: Part<'_>) -> bool {
    // A field that the type does not write is left to `refuse_hidden_data`.
    let Some(written) = part.reencoded else { return true };
    let has_same_content =
        part.is_written_back() || stored_array::is_equal_except_for_extra_fields(part.stored, written);
    if has_same_content || part.differs_by_chance() {
        return true;
    }
    match part.layout() {
        Layout::Fields(map) => map.fields.iter().all(|field| !may_be_version(field) && is_only_respelled(field.value)),
        Layout::Elements(elements) => elements.into_iter().all(is_only_respelled),
        Layout::Opaque => looks_equal(part.stored, written),
    }
}

/// The `V1` of `{"V1":{"amount":…}}`, for which the type writes `V2`, behaves just like an alias.
fn may_be_version(field: &Field<'_>) -> bool {
    field.name_hash != field.key.hash && field.value.contains_nonce()
}
