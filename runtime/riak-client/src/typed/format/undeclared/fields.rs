//! [`combine`]: decides which entries a struct or a map gets, from its new value and from the maps that siblings store.
//!
//! In these examples, the program's type declares `email` with the alias `mail`, and `work` and `fax` as `Option`s. It
//! does not declare `note`, which is therefore *hidden data*:
//!
//! | stored | new | result |
//! |--|--|--|
//! | `"mail":"a"` | `"email":"b"` | the new value under the stored key |
//! | `"work":{…}` | absent | reported as removed |
//! | absent | `"fax":null` | stays absent |
//! | `"note":1` | absent | copied, if [`extra_fields`] selects it |

use super::{ByHash, Child, Entry, Field, Item, Kind, Part, Problem, Slot, Spelling, StoredMap, ValueFault};
use super::{extra_fields, hidden, probe};

/// Returns the keys and values to write for `new` in turn, and the stored values that the program has removed. `maps` is not
/// empty, and begins with the map of the newest sibling.
pub(super) fn combine<'v, 'm>(
    new: &'v Item<'v>,
    maps: &'m [StoredMap<'v>],
    spelling: Spelling,
) -> Result<(impl Iterator<Item = Child<'v>> + use<'v, 'm>, Vec<Part<'v>>), ValueFault> {
    let (sources, newest) = (sources_by_key(new, maps), &maps[0]);
    // A stored field that is absent from `new` is *removed* if the type wrote it before the change, and otherwise *extra*.
    let is_absent = |field: &Field<'v>| !sources.contains_key(&field.name_hash);
    let removed = removed_values(maps.iter().flat_map(|map| &map.fields).copied().filter(is_absent))?;

    let extra = extra_fields::select(maps, |field| is_absent(field) && field.value.reencoded.is_none(), spelling)?;
    let (leading, trailing) = split_off_trailing(extra, newest);

    let copy = |field: Field<'v>| [Child::Stored(field.key), Child::Stored(field.value.stored)];
    let declared = new.entries().filter_map(move |entry| declared_entry(entry, &sources[&entry.key.hash], newest));
    let entries = leading.into_iter().map(copy).chain(declared).chain(trailing.into_iter().map(copy));
    Ok((entries.flatten(), removed))
}

/// Returns, for each key of `new`, the fields that the siblings store for it.
fn sources_by_key<'v>(new: &'v Item<'v>, maps: &[StoredMap<'v>]) -> ByHash<Vec<Field<'v>>> {
    let mut sources: ByHash<_> = new.entries().map(|it| (it.key.hash, Vec::with_capacity(maps.len()))).collect();
    for &field in maps.iter().flat_map(|map| &map.fields) {
        if let Some(fields) = sources.get_mut(&field.name_hash) {
            fields.push(field);
        }
    }
    sources
}

/// Returns the values that the program has removed, among the stored fields that are `absent` from the new map.
fn removed_values<'v>(absent: impl Iterator<Item = Field<'v>>) -> Result<Vec<Part<'v>>, ValueFault> {
    let mut removed = Vec::new();
    for Field { value, .. } in absent.filter(|field| field.value.reencoded.is_some()) {
        if !value.may_lose_data() || probe::can_be_removed(value) {
            removed.push(value);
        } else {
            // The field is a struct such as `home: Address`, which exists even when `skip_serializing_if` leaves it out. So the
            // program has changed the struct, which is refused if it has hidden data.
            hidden::ensure_none(value, Problem::CHANGED)?;
        }
    }
    Ok(removed)
}

/// Splits the `extra` fields into those with which the `newest` map begins, and the others. The former stay at the start,
/// because some programs need their `$type` first.
fn split_off_trailing<'v>(mut extra: Vec<Field<'v>>, newest: &StoredMap<'v>) -> (Vec<Field<'v>>, Vec<Field<'v>>) {
    let leading = extra.iter().zip(&newest.fields).take_while(|(one, other)| std::ptr::eq(one.key, other.key));
    let trailing = extra.split_off(leading.count());
    (extra, trailing)
}

/// Returns the key and the value to write for a new entry; `None` if the entry stays absent.
fn declared_entry<'v>(new: Entry<'v>, sources: &[Field<'v>], newest: &StoredMap<'v>) -> Option<[Child<'v>; 2]> {
    // The type has read a field that is not stored as `None`, and the program has left it so.
    let is_still_none =
        || newest.unpaired_entries.get(&new.key.hash).is_some_and(|entry| entry.value.kind == Kind::Null);
    let key = match sources.first() {
        Some(stored) => Child::Stored(stored.key),
        // Suppose that a later version of the type has renamed `fax` to `phone`, with an alias, and has stored a `phone`.
        // If this version added `"fax":null`, the later one would find the field twice, and could not read the value.
        None if new.value.kind == Kind::Null && is_still_none() => return None,
        None => Child::New(Slot { new: new.key, sources: Vec::new() }),
    };
    Some([key, Child::New(Slot { new: new.value, sources: sources.iter().map(|field| field.value).collect() })])
}
