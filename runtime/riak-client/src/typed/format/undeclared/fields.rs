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
use super::{extra_fields, hidden};

/// Returns the keys and values to write for `new` in turn, and adds the values that the program has removed to `removed`.
/// `maps` is not empty, and begins with the map of the newest sibling.
pub(super) fn combine<'v, 'm>(
    new: &'v Item<'v>,
    maps: &'m [StoredMap<'v>],
    spelling: Spelling,
    removed: &mut Vec<Part<'v>>,
) -> Result<impl Iterator<Item = Child<'v>> + use<'v, 'm>, ValueFault> {
    // For each key of `new`, the fields that the siblings store for it.
    let mut sources: ByHash<_> = new.entries().map(|it| (it.key.hash, Vec::with_capacity(maps.len()))).collect();
    for &field in maps.iter().flat_map(|map| &map.fields) {
        match (sources.get_mut(&field.name_hash), field.value.reencoded) {
            (Some(fields), _) => fields.push(field),
            // The field is extra: the type writes it neither before nor after the change.
            (None, None) => {}
            (None, Some(before)) if field.value.prober.can_be_removed(before) => removed.push(field.value),
            // `home: Address` cannot be removed. So the program has emptied the address, and `skip_serializing_if` has left it
            // out. Like any change of a nested struct, that is refused if the address has hidden data.
            (None, Some(_)) => hidden::ensure_none(field.value, Problem::CHANGED)?,
        }
    }
    let is_extra = |field: &Field<'v>| field.value.reencoded.is_none() && !sources.contains_key(&field.name_hash);
    let (newest, mut leading) = (&maps[0], extra_fields::select(maps, is_extra, spelling)?);
    // The extra fields with which the stored map begins stay there, because some programs need their `$type` first.
    let leading_count =
        leading.iter().zip(&newest.fields).take_while(|(one, other)| std::ptr::eq(one.key, other.key)).count();
    let trailing = leading.split_off(leading_count);

    let copy = |field: Field<'v>| [Child::Stored(field.key), Child::Stored(field.value.stored)];
    let declared = new.entries().filter_map(move |entry| declared_entry(entry, &sources[&entry.key.hash], newest));
    Ok(leading.into_iter().map(copy).chain(declared).chain(trailing.into_iter().map(copy)).flatten())
}

/// Returns the key and the value to write for a new entry; `None` if the entry stays absent.
fn declared_entry<'v>(new: Entry<'v>, sources: &[Field<'v>], newest: &StoredMap<'v>) -> Option<[Child<'v>; 2]> {
    let was_null = || newest.unpaired_entries.get(&new.key.hash).is_some_and(|entry| entry.value.kind == Kind::Null);
    let key = match sources.first() {
        Some(stored) => Child::Stored(stored.key),
        // Suppose that a later version of the type has renamed `fax` to `phone`, with an alias, and has stored a `phone`.
        // If this version added `"fax":null`, the later one would find the field twice, and could not read the value.
        None if new.value.kind == Kind::Null && was_null() => return None,
        None => Child::New(Slot { new: new.key, sources: Vec::new() }),
    };
    Some([key, Child::New(Slot { new: new.value, sources: sources.iter().map(|field| field.value).collect() })])
}
