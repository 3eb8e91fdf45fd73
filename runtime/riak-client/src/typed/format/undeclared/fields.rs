//! [`combine`]: decides which entries a struct or a map gets, from its new value and from its stored ones.
//!
//! There are several stored maps if concurrent writes have left *siblings*. In these examples, the program's type
//! declares `email` with the alias `mail`, and `work` and `fax` as `Option`s. It does not declare `note`, which is
//! therefore *hidden data*:
//!
//! | stored | new | [`Status`] of the stored field | result |
//! |--|--|--|--|
//! | `"mail":"a"` | `"email":"b"` | present | `"mail":"b"` |
//! | `"work":{…}` | absent | removed | absent, and reported to the caller |
//! | `"note":1` | absent | extra | `"note":1`, if [`extra_fields`] selects it |
//! | absent | `"fax":null` | | absent |

use super::{ByHash, Child, Entry, Field, Hashes, Item, Kind, Part, Problem, Slot, Spelling, StoredMap, ValueFault};
use super::{extra_fields, hidden, nonce, probe, version};

/// For each key of the new map, the fields that the siblings store under that key or under an alias of it.
type Sources<'v> = ByHash<Vec<Field<'v>>>;

/// Whether the type writes a stored field.
#[derive(PartialEq)]
enum Status {
    /// It does so after the program's change.
    Present,
    /// It does so only before the change.
    Removed,
    /// It never does.
    Extra,
}

impl Status {
    fn of(field: &Field<'_>, sources: &Sources<'_>) -> Self {
        match field.value.reencoded {
            _ if sources.contains_key(&field.name_hash) => Self::Present,
            Some(_) => Self::Removed,
            None => Self::Extra,
        }
    }
}

/// Returns the children to write for `new`, which are keys and values in turn, and the stored values that the program
/// has removed. `siblings` is not empty, and begins with the newest one.
pub(super) fn combine<'v, 'm>(
    new: &'v Item<'v>,
    siblings: &'m [StoredMap<'v>],
    spelling: Spelling,
) -> Result<(impl Iterator<Item = Child<'v>> + use<'v, 'm>, Vec<Part<'v>>), ValueFault> {
    let (sources, newest) = (find_sources(new, siblings), &siblings[0]);
    let removed = removed_values(siblings, &sources)?;
    let extra = extra_fields::select(siblings, |field| Status::of(field, &sources) == Status::Extra, spelling)?;
    let is_unchanged = is_unchanged_with_absent_fields(new, newest, &extra);
    if is_unchanged && spelling == Spelling::Lookalikes {
        nonce::refuse_added_default(newest, &extra)?;
    }

    let (leading, trailing) = split_leading(extra, newest);
    let copy = |field: Field<'v>| [Child::Copied(field.key), Child::Copied(field.value.stored)];
    let present = new.entries().filter_map(move |entry| match sources[&entry.key.hash].as_slice() {
        [] if stays_absent(entry, newest, is_unchanged, spelling) => None,
        sources => Some(present_entry(entry, sources, newest, spelling)),
    });
    let entries = leading.into_iter().map(copy).chain(present).chain(trailing.into_iter().map(copy));
    Ok((entries.flatten(), removed))
}

fn find_sources<'v>(new: &'v Item<'v>, siblings: &[StoredMap<'v>]) -> Sources<'v> {
    let mut sources: Sources<'v> = new.entries().map(|it| (it.key.hash, Vec::with_capacity(siblings.len()))).collect();
    for &field in siblings.iter().flat_map(|sibling| &sibling.fields) {
        if let Some(fields) = sources.get_mut(&field.name_hash) {
            fields.push(field);
        }
    }
    sources
}

fn removed_values<'v>(siblings: &[StoredMap<'v>], sources: &Sources<'v>) -> Result<Vec<Part<'v>>, ValueFault> {
    let fields = siblings.iter().flat_map(|sibling| &sibling.fields);
    let mut removed = Vec::new();
    for &Field { value, .. } in fields.filter(|field| Status::of(field, sources) == Status::Removed) {
        if !value.may_lose_data() || probe::can_be_removed(value) {
            removed.push(value);
        } else {
            // The field is not optional, like `home: Address`. It is absent only because the program has emptied the
            // struct, and `skip_serializing_if` leaves it out. That is a change of a nested struct, which must not have
            // hidden data.
            hidden::ensure_none(value, Problem::CHANGED)?;
        }
    }
    Ok(removed)
}

/// Reports whether the program has left a struct unchanged that lacks a field with a default.
/// Such a struct is not simply copied if its `HashSet` has another order in each write.
fn is_unchanged_with_absent_fields<'v>(new: &'v Item<'v>, newest: &StoredMap<'v>, extra: &[Field<'v>]) -> bool {
    // A stored field that the result lacks may have been converted. The entry that it has become must then be added.
    let has_converted_field = || {
        let copied: Hashes = extra.iter().map(|field| field.name_hash).collect();
        let mut dropped =
            newest.fields.iter().filter(|it| it.value.reencoded.is_none() && !copied.contains(&it.name_hash));
        // Only a blank field is probed, because `"year":2027` would seem redundant while the default year is 2027.
        dropped.any(|field| !field.value.stored.is_blank() || !probe::is_redundant(field.value))
    };
    !newest.unpaired_entries.is_empty() && newest.part.is_unchanged(new) && !has_converted_field()
}

/// Splits the `extra` fields into those with which the `newest` map begins, and the others. The former stay at the
/// start, because some programs need their `$type` first.
fn split_leading<'v>(mut extra: Vec<Field<'v>>, newest: &StoredMap<'v>) -> (Vec<Field<'v>>, Vec<Field<'v>>) {
    let leading = extra.iter().zip(&newest.fields).take_while(|(one, other)| std::ptr::eq(one.key, other.key));
    let trailing = extra.split_off(leading.count());
    (extra, trailing)
}

/// Reports whether to leave out a `new` entry that no sibling stores. `is_unchanged` is about the struct around it.
///
/// Suppose that a later version of the type has renamed `fax` to `phone`, with an alias, and has stored a `phone`. If
/// this version added `"fax":null`, the later one would find the field twice, and could not read the value.
fn stays_absent(new: Entry<'_>, stored: &StoredMap<'_>, is_unchanged: bool, spelling: Spelling) -> bool {
    // The bytes are compared, because the program may have reordered an `IndexMap`, or sorted a list.
    let is_default = stored.unpaired_entries.get(&new.key.hash).is_some_and(|it| it.value.bytes == new.value.bytes);
    let can_be_absent = match spelling {
        _ if new.value.kind == Kind::Null => true,
        Spelling::Stored | Spelling::StoredKeys => is_unchanged,
        // A default with content may be a `version`.
        Spelling::Lookalikes => is_unchanged && new.value.is_blank(),
        Spelling::New => false,
    };
    is_default && can_be_absent
}

/// Returns the key and the value to write for a new entry.
fn present_entry<'v>(
    new: Entry<'v>,
    sources: &[Field<'v>],
    newest: &StoredMap<'v>,
    spelling: Spelling,
) -> [Child<'v>; 2] {
    let key = match (sources.first(), spelling) {
        (None, _) => Child::Patched(Slot { new: new.key, sources: Vec::new() }),
        (Some(_), Spelling::New) => Child::Copied(new.key),
        (Some(stored), Spelling::Lookalikes) if version::key_may_be_version(newest, stored, new.value) => {
            Child::Copied(new.key)
        }
        (Some(stored), _) => Child::Copied(stored.key),
    };
    [key, Child::Patched(Slot { new: new.value, sources: sources.iter().map(|field| field.value).collect() })]
}
