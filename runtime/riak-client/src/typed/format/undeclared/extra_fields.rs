//! [`select`]: decides which extra fields of a stored struct are written again.
//!
//! A stored field is *extra* if the program's type never writes it:
//!
//! | extra field | example | is written again |
//! |--|--|--|
//! | *unused* | an undeclared `"note":1` | yes |
//! | *omitted* | `"tags":[]`, which `skip_serializing_if` leaves out | depends on [`Omitted`] |
//! | *converted* | `"first"` and `"last"`, which the type writes as `"name"` | no, because `name` has its content |
//!
//! Concurrent writes leave several stored structs, the *siblings*. The result gets the unused fields of all of them.

use super::{ByHash, Field, Hashes, Problem, Spelling, StoredMap, ValueFault, hidden};

/// What becomes of the omitted fields of one sibling.
#[derive(Clone, Copy, PartialEq)]
enum Omitted {
    Keep,
    Drop,
}

/// Returns the fields to write, with each name once. `siblings` are ordered from the newest to the oldest. `is_extra`
/// tells their extra fields from the others.
pub(super) fn select<'v>(
    siblings: &[StoredMap<'v>],
    is_extra: impl Fn(&Field<'v>) -> bool,
    spelling: Spelling,
) -> Result<Vec<Field<'v>>, ValueFault> {
    refuse_conflicts(siblings, &is_extra)?;
    let (mut selected, mut seen_names) = (Vec::new(), Hashes::default());
    for (index, sibling) in siblings.iter().enumerate() {
        // An older sibling's `"mail":null` may be an alias of the newest one's `"email":"a"`. With both, `serde` would
        // fail with "duplicate field".
        let keeps_omitted = matches!(spelling, Spelling::Stored | Spelling::Lookalikes) && index == 0;
        let omitted = if keeps_omitted { Omitted::Keep } else { Omitted::Drop };
        for &field in sibling.fields.iter().filter(|field| is_extra(field)) {
            let is_new_name = seen_names.insert(field.name_hash);
            if !is_written_again(sibling, field, omitted) {
                // If a converted `"address":{…}` has an undeclared `zip`, that would be lost with it.
                hidden::ensure_none(field.value, Problem::CHANGED)?;
            } else if is_new_name {
                selected.push(field);
            }
        }
    }
    Ok(selected)
}

/// An unused field is always written again, a converted one never, and an omitted one as `omitted` says.
fn is_written_again<'v>(map: &StoredMap<'v>, field: Field<'v>, omitted: Omitted) -> bool {
    // A conversion turns a field with content, such as `"first":"Ada"`, into an entry that is not stored, such as
    // `"name"`.
    let may_be_converted = !field.value.stored.is_blank() && !map.unpaired_entries.is_empty();
    match omitted {
        // Unused and omitted fields are both written again, so the slow probe that tells them apart is skipped.
        Omitted::Keep if !may_be_converted => true,
        // An entry that the type would lose is an unused one.
        Omitted::Keep | Omitted::Drop => hidden::is_lost_entry(map.part, field.value),
    }
}

/// Fails if two siblings have different values in an unused field, because the program's merge has not seen them. Two
/// spellings of an omitted field, such as `[]` and `null`, are no conflict.
fn refuse_conflicts<'v>(siblings: &[StoredMap<'v>], is_extra: impl Fn(&Field<'v>) -> bool) -> Result<(), ValueFault> {
    let mut first_by_name = ByHash::default();
    for map in siblings {
        for &Field { name_hash, value, .. } in map.fields.iter().filter(|field| is_extra(field)) {
            let (first_map, first) = *first_by_name.entry(name_hash).or_insert((map, value));
            let is_hidden = || {
                hidden::is_lost_entry_with_data(first_map.part, first)
                    || hidden::is_lost_entry_with_data(map.part, value)
            };
            if first.stored.hash != value.stored.hash && is_hidden() {
                return Err(Problem::SIBLINGS_DIFFER.at(value));
            }
        }
    }
    Ok(())
}
