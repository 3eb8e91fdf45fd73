//! Patches a struct or a map field by field, so that it keeps its undeclared fields.
//!
//! For a struct that declares `age`, and `tags` with a default:
//!
//! | | `note` | `age` | `tags` |
//! |--|--|--|--|
//! | stored | `"x"` | `36` | |
//! | *reencoded*: what the type writes for that | | `36` | `[]` |
//! | *new*: what it writes after the program's change | | `37` | `[]` |
//! | result | `"x"` | `37` | |
//!
//! The result lacks `tags`, although the new form has it. The reason is that `note` could be a newer name of `tags`. A newer
//! type with that name, and with `tags` as its alias, would fail to read a value that has both.
//!
//! *Siblings* are the stored values that the write replaces. A *part* is what one sibling has stored at one *place*, which
//! is a hash of the path to a field. A part has a *loss* if its reencoded form lacks some of its data.

use super::{Patch, Patched, Presence, Slot, StoredPart};
use crate::typed::format::item::{ByHash, Hashes, Item, Place, ROOT, field_place, hash};
use crate::typed::format::read_back::tracer::Shape;
use crate::typed::merge::stored_form::StoredRemovals;

/// The stored fields of one struct or map, collected from all siblings.
#[derive(Default)]
struct StoredFields<'v> {
    /// One part for each field of each sibling.
    parts: Vec<StoredPart<'v>>,
    /// For each field that a sibling lacks, `hash((place, default))`. The default is the encoding that the type writes for
    /// it.
    defaults: Hashes,
}

impl<'v> Patch<'_, 'v> {
    /// Returns the patched struct or map. It chooses the order of the fields, and then the key and the value of each field.
    ///
    /// `new` is an encoded map, and so are the stored and the reencoded form of each part in `slot`.
    pub(super) fn build_map(&mut self, slot: Slot<'v>, new: Item<'v>) -> Patched<'v> {
        let is_struct = self.shapes.at(slot.place) != Shape::Map;
        let StoredFields { parts: mut stored, defaults } = self.stored_fields(&slot, new);
        // A Rust map reads every key. So if a stored key is not written back, the type has read it as another key, such as
        // an unknown variant as `Other`. Stored and new entries then cannot be paired, so the map is handled as a whole.
        if !is_struct && stored.iter().any(|part| part.reencoded.is_none() && part.loss.first.is_some()) {
            return self.build(self.decide_whole(&slot)?, slot);
        }
        // Whether any field is not written back, or only in part, as `note` in the example.
        let keeps_stored_data = stored.iter().any(|part| part.reencoded.is_none() || part.loss.first.is_some());
        let new_fields: Vec<_> = new.entries().collect();
        let new_order: Vec<_> = new_fields.iter().map(|field| field_place(slot.place, field.key)).collect();
        let new_by_place: ByHash<_> = new_order.iter().copied().zip(&new_fields).collect();
        let stored_order = stored.iter().map(|part| part.place).collect();
        // A struct keeps the order of its stored fields, because some programs need their `$type` first. A map gets the new
        // order.
        let order = if is_struct { union(stored_order, new_order) } else { union(new_order, stored_order) };
        // Sorted, so that the loop finds the parts of each place by binary search.
        stored.sort_unstable_by_key(|part| (part.place, part.sibling));

        let mut children = Vec::new();
        for place in order {
            let start = stored.partition_point(|part| part.place < place);
            let parts: Vec<_> = stored[start..].iter().copied().take_while(|part| part.place == place).collect();
            let new_field = new_by_place.get(&place);
            // The stored key is preferred, so that a field that is stored under an alias keeps that name.
            let key = parts.first().and_then(|part| part.stored_key).or(new_field.map(|field| field.key.bytes));
            let value = match new_field.filter(|_| parts.is_empty()) {
                // No sibling has the field, and the program has left it at its default, as `tags` in the example. The
                // default is written only if the type drops or converts this field, or if no stored field could be its newer
                // name.
                Some(absent) if defaults.contains(&hash((place, absent.value.bytes))) => {
                    let is_replaced = self.siblings.iter().any(|sibling| sibling.replaced.contains(&place));
                    (is_replaced || !keeps_stored_data).then(|| absent.value.bytes.into())
                }
                // Any other field. `added` is `Some` if no sibling has the field, and the program has given it a value.
                added => {
                    if let Some(added) = added {
                        self.changes.written.push(added.key);
                    }
                    // If a sibling lacks this field, the type's merge has chosen whether the new value has it.
                    let presence =
                        if parts.len() == slot.parts.len() { slot.presence } else { Presence::InSomeSiblings };
                    let new = new_field.map(|field| field.value);
                    self.fill(Slot { place, parts, new, presence, is_entry: !is_struct })?
                }
            };
            // Without a value, the field is left out.
            if let (Some(key), Some(value)) = (key, value) {
                children.extend([key.into(), value]);
            }
        }
        // The template gives the result its CBOR tags: the stored tags for the outermost map, and else the new tags.
        let template = slot.parts.first().filter(|_| slot.place == ROOT).map_or(new, |root| root.stored);
        Ok(Some(template.with_children(children).into()))
    }

    /// Collects the fields of all parts in `slot`. If `new` is a `MergeMap`, the entries that it lists as removed are left
    /// out, and are recorded in `self.changes`.
    fn stored_fields(&mut self, slot: &Slot<'v>, new: Item<'v>) -> StoredFields<'v> {
        let place_of = |key: Item<'_>| field_place(slot.place, key);
        let (mut all, new_removals) = (StoredFields::default(), StoredRemovals::of(new, place_of));
        for part in &slot.parts {
            let (sibling, reencoded) = (&mut self.siblings[part.sibling], part.reencoded.unwrap_or(new));
            let mut own = sibling.compare_maps(part.stored, reencoded, slot.place);
            // A key of a `MergeMap` can be removed and then inserted again. The new entry must not inherit the undeclared
            // data of the old entry, so the old entry is taken out of this sibling's parts.
            let own_removals = StoredRemovals::of(reencoded, place_of);
            let removed = own.parts.extract_if(.., |entry| new_removals.is_removed_since(&own_removals, entry.place));
            removed.for_each(|entry| self.changes.record_removed(entry));
            // `compare_maps` leaves out the fields that the type drops or converts. They are treated as absent fields, whose
            // default is their reencoded value.
            if !sibling.replaced.is_empty() {
                own.added.extend(reencoded.entries().filter(|field| sibling.replaced.contains(&place_of(field.key))));
            }
            all.defaults.extend(own.added.iter().map(|field| hash((place_of(field.key), field.value.bytes))));
            all.parts.append(&mut own.parts);
        }
        all
    }
}

/// Returns the places of `first` and then those of `second`, each once.
fn union(first: Vec<Place>, second: Vec<Place>) -> Vec<Place> {
    let mut seen = Hashes::default();
    first.into_iter().chain(second).filter(|&place| seen.insert(place)).collect()
}
