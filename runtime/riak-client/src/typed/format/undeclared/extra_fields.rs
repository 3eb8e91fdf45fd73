//! [`select`]: decides which extra fields of a stored struct are written again.
//!
//! A stored field is *extra* if the program's type does not write it, either before or after the change:
//!
//! | extra field | example | is written again |
//! |--|--|--|
//! | *unused* | an undeclared `"note":1` | yes; the write is refused if a sibling has another `note` |
//! | *omitted* | `"tags":[]`, with `skip_serializing_if` | only if the write keeps the [stored spelling](Spelling::Stored) |
//! | *converted* | `"first"` and `"last"`, which the type writes as `"name"` | no, because `name` has its content |

use super::{ByHash, Field, Problem, Spelling, StoredMap, ValueFault, hidden};

/// Returns the fields to write, with each name once. `extra` has the extra fields of all siblings, each with its
/// map, from the newest sibling to the oldest.
pub(super) fn select<'v>(
    extra: &[(&StoredMap<'v>, Field<'v>)],
    spelling: Spelling,
) -> Result<Vec<Field<'v>>, ValueFault> {
    let (mut selected, mut selected_by_name) = (Vec::new(), ByHash::default());
    for &(map, field) in extra {
        if !is_written_again(map, field, spelling) {
            // A converted field can be a struct with an undeclared field, which would be lost with it.
            hidden::ensure_none(field.value, Problem::CHANGED)?;
            continue;
        }
        match selected_by_name.insert(field.name_hash, field) {
            None => selected.push(field),
            Some(newer) if is_conflict(newer, field) => return Err(Problem::SIBLINGS_DIFFER.at(field.value)),
            Some(_) => {}
        }
    }
    Ok(selected)
}

fn is_written_again(map: &StoredMap<'_>, field: Field<'_>, spelling: Spelling) -> bool {
    // A type that converts `"first"` to `"name"` writes an entry that is not stored. An empty field has nothing to convert.
    let is_unused_or_omitted = map.unpaired_entries.is_empty() || field.value.stored.is_blank();
    // The first test saves the slow second one.
    (is_unused_or_omitted && spelling == Spelling::Stored) || field.value.prober.is_unused_field(field.value.stored)
}

/// Reports whether two siblings have different values in a field that the type does not use, so that no merge has chosen
/// between them. Two spellings of an omitted field, such as `[]` and `null`, are no conflict.
fn is_conflict(one: Field<'_>, other: Field<'_>) -> bool {
    one.value.stored.hash != other.value.stored.hash
        && (hidden::is_hidden_field(one.value) || hidden::is_hidden_field(other.value))
}
