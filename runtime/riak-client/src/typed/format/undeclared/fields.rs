//! [`mix`]: decides which entries a struct or a map gets, from its new value and from the maps that siblings store.
//!
//! Each stored field is *written* (the new value has it), *removed* (only the old form has it) or *unwritten* (neither).
//!
//! For a type that declares `email` with the alias `mail`, and the options `fax` and `work`:
//!
//! | stored | new | decision |
//! |--|--|--|
//! | `"mail":"a"` | `"email":"b"` | the new value under the stored key |
//! | `"note":1` | | kept, unless a sibling has another `note` |
//! | | `"fax":null` | stays absent |
//! | `"work":{…}` | | reported as removed |

use super::hidden::{self, is_hidden_field};
use super::part::{Field, Part, StoredMap};
use super::plan::{Action, Plan, Slot, Spelling};
use super::{ByHash, Entry, Item, Kind, Prober, Problem, ValueFault};

/// Returns the plan for `new`. `maps` has the newest sibling's map first.
pub(super) fn mix<'v>(
    prober: &Prober<'v>,
    new: &'v Item<'v>,
    maps: &[StoredMap<'v>],
    spelling: Spelling,
) -> Result<Plan<'v>, ValueFault> {
    let (in_new, mut removed) = (new.entries_by_key(), Vec::new());
    let (mut written, mut unwritten) = (FieldsByName::default(), Vec::new());
    for (index, map) in maps.iter().enumerate() {
        for &field in &map.fields {
            if in_new.contains_key(&field.name()) {
                written.entry(field.name()).or_default().push(field);
            } else if let Some(old) = field.old {
                // `skip_serializing_if` leaves out a struct that the program has emptied. That is a change, and no removal.
                if prober.is_required_struct(map.old, old) {
                    hidden::refuse(prober, field.value(), Problem::CHANGED)?;
                }
                removed.push(field.value());
            } else {
                // Only the newest sibling keeps its spelling. If the type writes fields that this map lacks, it may have
                // converted this field to them, so a field with content stays only if the type does not use it.
                let may_be_converted = map.lacks_written_fields && !field.stored.value.is_blank();
                let keeps_spelling = spelling == Spelling::Stored && index == 0 && !may_be_converted;
                let is_kept = keeps_spelling || prober.is_unused(map.stored, field.stored);
                unwritten.push(Unwritten { map: map.stored, entry: field.stored, is_kept });
            }
        }
    }
    let children = assemble(new, &maps[0], written, &kept_entries(prober, &unwritten)?);
    Ok(Plan { action: Action::Assemble(children), removed })
}

/// The siblings' fields that the new value has too, by the hash of the name that the type writes.
type FieldsByName<'v> = ByHash<Vec<Field<'v>>>;

/// Returns the keys and values of the result in turn: the entries of `new`, and around them the `kept` entries.
fn assemble<'v>(
    new: &'v Item<'v>,
    newest: &StoredMap<'v>,
    mut written: FieldsByName<'v>,
    kept: &[Entry<'v>],
) -> Vec<Slot<'v>> {
    // Entries at the start stay there, because some programs need their `$type` first.
    let is_in_place = |(kept, stored): &(&Entry<'_>, Entry<'_>)| kept.key.address() == stored.key.address();
    let (leading, trailing) = kept.split_at(kept.iter().zip(newest.stored.entries()).take_while(is_in_place).count());
    let copy = |new| Slot { new, sources: Vec::new() };
    let copy_entry = |entry: &Entry<'v>| [copy(entry.key), copy(entry.value)];

    let mut children: Vec<_> = leading.iter().flat_map(copy_entry).collect();
    let in_old = newest.old.entries_by_key();
    for Entry { key, value } in new.entries() {
        let fields = written.remove(&key.hash).unwrap_or_default();
        let was_null = in_old.get(&key.hash).is_some_and(|old| old.value.kind == Kind::Null);
        // If a newer type has stored `"phone"` and has `"fax"` as its alias, an added `"fax":null` would be a duplicate.
        let stays_absent = fields.is_empty() && was_null && value.kind == Kind::Null;
        if !stays_absent {
            children.push(copy(fields.first().map_or(key, |field| field.stored.key)));
            children.push(Slot { new: value, sources: fields.into_iter().map(Field::value).collect() });
        }
    }
    children.extend(trailing.iter().flat_map(copy_entry));
    children
}

/// A stored entry that the type does not write, either before or after the change.
struct Unwritten<'v> {
    map: &'v Item<'v>,
    entry: Entry<'v>,
    /// `false` for a field of an earlier version, whose content the type writes in other fields.
    is_kept: bool,
}

/// Returns the entries to keep, with each key once. Fails if siblings differ in hidden data, or if some would be lost.
fn kept_entries<'v>(prober: &Prober<'v>, unwritten: &[Unwritten<'v>]) -> Result<Vec<Entry<'v>>, ValueFault> {
    let is_hidden = |field: &Unwritten<'v>| is_hidden_field(prober, field.map, field.entry);
    let (mut kept, mut first_by_key) = (Vec::new(), ByHash::default());
    for field in unwritten {
        let first = *first_by_key.entry(field.entry.key.hash).or_insert(field);
        if first.entry.value.hash != field.entry.value.hash && (is_hidden(first) || is_hidden(field)) {
            return Err(Problem::SIBLINGS_DIFFER.at(prober, field.entry.value));
        }
        if !field.is_kept {
            hidden::refuse(prober, Part { stored: field.entry.value, old: None }, Problem::CHANGED)?;
        } else if std::ptr::eq(first, field) {
            kept.push(field.entry);
        }
    }
    Ok(kept)
}
