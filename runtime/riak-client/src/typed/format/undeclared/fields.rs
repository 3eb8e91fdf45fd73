//! [`combine`]: decides which entries a struct or a map gets, from its new value and from the maps that siblings store.
//!
//! In these examples, the program's type declares `email` with the alias `mail`, and `work` and `fax` as `Option`s:
//!
//! | stored | new | result |
//! |--|--|--|
//! | `"mail":"a"` | `"email":"b"` | the new value under the stored key |
//! | `"work":{…}` | absent | reported as removed |
//! | absent | `"fax":null` | stays absent |
//! | `"note":1` | absent | copied, if [`extra_fields`] selects it |

use super::{ByHash, Child, Entry, Field, Item, Kind, Part, Problem, Slot, Spelling, StoredMap, ValueFault};
use super::{extra_fields, hidden};

/// Returns the keys and values to write for `new` in turn, and adds the values that the program has removed to `removed`.
/// `maps` is not empty, and begins with the map of the newest sibling.
pub(super) fn combine<'v>(
    new: &'v Item<'v>,
    maps: &[StoredMap<'v>],
    spelling: Spelling,
    removed: &mut Vec<Part<'v>>,
) -> Result<Vec<Child<'v>>, ValueFault> {
    let new_entries = new.entries_by_key();
    let mut sources = ByHash::<Vec<Field<'v>>>::default();
    for &field in maps.iter().flat_map(|map| &map.fields) {
        if new_entries.contains_key(&field.name_hash) {
            sources.entry(field.name_hash).or_default().push(field);
        } else if let Some(reencoded) = field.value.reencoded {
            // A program cannot remove a field of the type `Address`. If that field is absent, the program has emptied the
            // address, and `skip_serializing_if` has left it out. So the address has changed.
            if field.value.prober.is_required_struct(reencoded) {
                hidden::ensure_none(field.value, Problem::CHANGED)?;
            }
            removed.push(field.value);
        }
    }
    let extra = extra_fields::select(maps, &new_entries, spelling)?;
    let (leading, trailing) = extra.split_at(count_leading(&extra, &maps[0]));
    let copy = |field: &Field<'v>| [Child::Stored(field.key), Child::Stored(field.value.stored)];
    let entries = declared_entries(new, &maps[0], sources);
    Ok(leading.iter().flat_map(copy).chain(entries).chain(trailing.iter().flat_map(copy)).collect())
}

/// Returns how many of the `extra` fields `map` begins with. They stay there, because some programs need their `$type` first.
fn count_leading<'v>(extra: &[Field<'v>], map: &StoredMap<'v>) -> usize {
    extra.iter().zip(&map.fields).take_while(|(extra, stored)| std::ptr::eq(extra.key, stored.key)).count()
}

/// Returns the keys and values of `new` in turn. `sources` has the stored fields for each of its keys.
fn declared_entries<'v>(
    new: &'v Item<'v>,
    newest: &StoredMap<'v>,
    mut sources: ByHash<Vec<Field<'v>>>,
) -> Vec<Child<'v>> {
    let (before, mut children) = (newest.reencoded.entries_by_key(), Vec::new());
    for Entry { key, value } in new.entries() {
        let sources = sources.remove(&key.hash).unwrap_or_default();
        let was_null = before.get(&key.hash).is_some_and(|entry| entry.value.kind == Kind::Null);
        children.push(match sources.first() {
            Some(stored) => Child::Stored(stored.key),
            // Suppose that a later version of the type has renamed `fax` to `phone`, with an alias, and has stored a `phone`.
            // If this version added `"fax":null`, the later one would find the field twice, and could not read the value.
            None if was_null && value.kind == Kind::Null => continue,
            None => Child::New(Slot { new: key, sources: Vec::new() }),
        });
        children.push(Child::New(Slot { new: value, sources: sources.iter().map(|field| field.value).collect() }));
    }
    children
}
