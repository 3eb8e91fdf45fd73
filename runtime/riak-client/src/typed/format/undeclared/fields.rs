//! [`mix`]: decides which entries a struct or a map gets, from its new value and from the maps that siblings store.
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

/// `maps` has the newest sibling's map first.
pub(super) fn mix<'v>(
    prober: &Prober<'v>,
    new: &'v Item<'v>,
    maps: &[StoredMap<'v>],
    spelling: Spelling,
) -> Result<Plan<'v>, ValueFault> {
    let (in_new, mut removed) = (new.entries_by_key(), Vec::new());
    // The stored fields that `new` has, by their names; and those that the type neither wrote nor writes.
    let (mut written, mut unwritten) = (ByHash::<Vec<Field<'v>>>::default(), Vec::new());
    for (index, map) in maps.iter().enumerate() {
        let keeps_spelling = spelling == Spelling::Stored && index == 0;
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
                // If the type writes fields that are not stored, it may have converted this field to them.
                let is_spelling = keeps_spelling && (!map.lacks_written_fields || field.stored.value.is_blank());
                let is_kept = is_spelling || prober.is_unused(map.stored, field.stored);
                unwritten.push(Unwritten { map: map.stored, entry: field.stored, is_kept });
            }
        }
    }
    let kept = kept_entries(prober, &unwritten)?;
    // Entries at the start stay there, because some programs need their `$type` first.
    let is_in_place = |(kept, stored): &(&Entry<'_>, Entry<'_>)| kept.key.address() == stored.key.address();
    let (leading, trailing) = kept.split_at(kept.iter().zip(maps[0].stored.entries()).take_while(is_in_place).count());
    let copy = |new| Slot { new, sources: Vec::new() };
    let copy_entry = |entry: &Entry<'v>| [copy(entry.key), copy(entry.value)];

    let mut children: Vec<_> = leading.iter().flat_map(copy_entry).collect();
    let in_old = maps[0].old.entries_by_key();
    for Entry { key, value } in new.entries() {
        let fields = written.remove(&key.hash).unwrap_or_default();
        let was_null = in_old.get(&key.hash).is_some_and(|old| old.value.kind == Kind::Null);
        // A newer type may read the name as an alias, and would then find its field twice.
        let stays_absent = fields.is_empty() && was_null && value.kind == Kind::Null;
        if !stays_absent {
            children.push(copy(fields.first().map_or(key, |field| field.stored.key)));
            children.push(Slot { new: value, sources: fields.into_iter().map(Field::value).collect() });
        }
    }
    children.extend(trailing.iter().flat_map(copy_entry));
    Ok(Plan { action: Action::Assemble(children), removed })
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
