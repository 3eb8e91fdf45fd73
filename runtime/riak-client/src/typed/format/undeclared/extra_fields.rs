//! [`select`]: decides which extra fields of a stored struct are written again.
//!
//! A stored field is *extra* if the program's type does not write it, either before or after the change:
//!
//! | extra field | example | is written again |
//! |--|--|--|
//! | *unused* | an undeclared `"note":1` | yes; the write is refused if a sibling has another `note` |
//! | *omitted* | `"tags":[]`, with `skip_serializing_if` | only that of the newest sibling, and only with [`Spelling::Stored`] |
//! | *converted* | `"first"` and `"last"`, which the type writes as `"name"` | no, because `name` has its content |

use super::{ByHash, Field, Problem, Spelling, StoredMap, ValueFault, hidden, probe};

/// Returns the fields to write, with each name once. `maps` has the struct as each *sibling* stores it, from the newest to the
/// oldest; concurrent writes leave several. `is_extra` tells the extra fields from the others.
pub(super) fn select<'v>(
    maps: &[StoredMap<'v>],
    is_extra: impl Fn(&Field<'v>) -> bool,
    spelling: Spelling,
) -> Result<Vec<Field<'v>>, ValueFault> {
    let (mut selected, mut first_by_name) = (Vec::new(), ByHash::<Field<'v>>::default());
    for (index, map) in maps.iter().enumerate() {
        // Only the newest sibling keeps its omitted fields. If an older one has `"mail":null`, and `mail` is an alias of the newest
        // one's `"email":"a"`, the type could not read the two together.
        let keeps_omitted = spelling == Spelling::Stored && index == 0;
        for &field in map.fields.iter().filter(|field| is_extra(field)) {
            let first = *first_by_name.entry(field.name_hash).or_insert(field);
            refuse_conflict(first, field)?;
            // The probe is slow. It is not needed if the field is either unused or omitted, and both kinds stay.
            let stays = (keeps_omitted && !may_be_converted(map, field)) || probe::is_unused_field(field.value);
            if !stays {
                // If a converted `"address":{…}` has an undeclared `zip`, that would be lost with it.
                hidden::ensure_none(field.value, Problem::CHANGED)?;
            } else if std::ptr::eq(first.key, field.key) {
                selected.push(field);
            }
        }
    }
    Ok(selected)
}

/// A conversion needs a stored field with content, such as `"first":"Ada"`, and a written entry that is not stored, such as `"name"`.
fn may_be_converted(map: &StoredMap<'_>, field: Field<'_>) -> bool {
    !field.value.stored.is_blank() && !map.unpaired_entries.is_empty()
}

/// Fails if two siblings have different values in an unused field, because the program's merge has not seen them. Two spellings of
/// an omitted field, such as `[]` and `null`, are no conflict.
fn refuse_conflict(first: Field<'_>, later: Field<'_>) -> Result<(), ValueFault> {
    let differ = first.value.stored.hash != later.value.stored.hash;
    if differ && (hidden::is_hidden_field(first.value) || hidden::is_hidden_field(later.value)) {
        return Err(Problem::SIBLINGS_DIFFER.at(later.value));
    }
    Ok(())
}
