//! [`select`]: decides which extra fields of a stored struct are written again.
//!
//! A stored field is *extra* if the program's type does not write it, either before or after the change:
//!
//! | extra field | example | is written again |
//! |--|--|--|
//! | *unused* | an undeclared `"note":1` | yes; the write is refused if a sibling has another `note` |
//! | *omitted* | `"tags":[]` with `skip_serializing_if` | only that of the newest sibling, and only with [`Spelling::Stored`] |
//! | *converted* | `"first"` and `"last"`, which become `"name"` | no, because the new fields have its content |

use super::{ByHash, Entry, Field, Problem, Spelling, StoredMap, ValueFault, hidden};

/// Returns the extra fields to write, with each key once. `maps` has the struct as each sibling stores it, from the newest
/// to the oldest.
pub(super) fn select<'v>(
    maps: &[StoredMap<'v>],
    new_entries: &ByHash<Entry<'v>>,
    spelling: Spelling,
) -> Result<Vec<Field<'v>>, ValueFault> {
    let is_extra = |field: &&Field<'v>| field.value.reencoded.is_none() && !new_entries.contains_key(&field.name_hash);
    let (mut selected, mut first_with_name) = (Vec::new(), ByHash::default());
    for (index, map) in maps.iter().enumerate() {
        let may_keep_omitted = spelling == Spelling::Stored && index == 0;
        for field in map.fields.iter().filter(is_extra) {
            let first = *first_with_name.entry(field.name_hash).or_insert(field);
            let is_first = std::ptr::eq(first, field);
            if differ_in_unused_field(first, field) {
                return Err(Problem::SIBLINGS_DIFFER.at(field.value));
            }
            match classify(map, field, may_keep_omitted) {
                Extra::Omitted | Extra::Unused if is_first => selected.push(*field),
                Extra::Omitted | Extra::Unused => {}
                // The field may be a struct with an undeclared field, which would be lost with it.
                Extra::Used => hidden::ensure_none(field.value, Problem::CHANGED)?,
            }
        }
    }
    Ok(selected)
}

/// Reports whether two siblings have different values in a field that the type does not use. No merge has chosen between them.
/// A hidden field is an unused field that is not null.
fn differ_in_unused_field(one: &Field<'_>, other: &Field<'_>) -> bool {
    one.value.stored.hash != other.value.stored.hash
        && (hidden::is_hidden_field(one.value) || hidden::is_hidden_field(other.value))
}

enum Extra {
    /// Not converted, and so kept without asking the type whether it is omitted or unused. Asking is slow.
    Omitted,
    Unused,
    /// Converted, or omitted where the stored spelling is not kept.
    Used,
}

fn classify(map: &StoredMap<'_>, field: &Field<'_>, may_keep_omitted: bool) -> Extra {
    if may_keep_omitted && !may_be_converted(map, field) {
        Extra::Omitted
    } else if field.value.prober.is_unused_field(field.value.stored) {
        Extra::Unused
    } else {
        Extra::Used
    }
}

/// A type that converts `"first"` to `"name"` writes an entry that is not stored. An empty field has nothing to convert.
fn may_be_converted(map: &StoredMap<'_>, field: &Field<'_>) -> bool {
    map.has_added_entries && !field.value.stored.is_blank()
}
