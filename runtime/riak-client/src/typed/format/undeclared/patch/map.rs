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
//! The default of `tags` stays absent, because `note` could be its new name. A newer type that has renamed `tags` to `note`, and
//! keeps the old name as an alias, would fail to read a value with both names.

use super::{Patch, Patched, Presence, Slot, StoredPart};
use crate::typed::format::item::{ByHash, Hashes, Item, Place, ROOT, field_place, hash};
use crate::typed::format::read_back::tracer::Shape;
use crate::typed::merge::stored_form::StoredRemovals;

/// The fields that all siblings have in one map.
#[derive(Default)]
struct StoredFields<'v> {
    parts: Vec<StoredPart<'v>>,
    /// For each absent field, a hash of its place and of the default that the type has read.
    defaults: Hashes,
}

impl<'v> Patch<'_, 'v> {
    /// `new` is a map, and so are the stored and the reencoded form of each part in `slot`.
    pub(super) fn build_map(&mut self, slot: Slot<'v>, new: Item<'v>) -> Patched<'v> {
        let is_struct = self.shapes.at(slot.place) != Shape::Map;
        let StoredFields { parts: mut stored, defaults } = self.stored_fields(&slot, new);
        // Unlike a struct, a map ignores no key. If a key is not written back, the type has read it as another key, such as an
        // unknown variant as `Other`. Then it is not known which entry is which.
        if !is_struct && stored.iter().any(|part| part.reencoded.is_none() && part.loss.first.is_some()) {
            return self.build(self.decide_whole(&slot)?, slot);
        }
        let keeps_stored_data = stored.iter().any(|part| part.reencoded.is_none() || part.loss.first.is_some());
        let new_fields: Vec<_> = new.entries().collect();
        let new_order: Vec<_> = new_fields.iter().map(|field| field_place(slot.place, field.key)).collect();
        let new_by_place: ByHash<_> = new_order.iter().copied().zip(&new_fields).collect();
        let stored_order = stored.iter().map(|part| part.place).collect();
        // A struct keeps the order of its stored fields, because some programs need their `$type` first.
        let order = if is_struct { union(stored_order, new_order) } else { union(new_order, stored_order) };
        stored.sort_unstable_by_key(|part| (part.place, part.sibling));

        let mut children = Vec::new();
        for place in order {
            let start = stored.partition_point(|part| part.place < place);
            let mut parts: Vec<_> = stored[start..].iter().copied().take_while(|part| part.place == place).collect();
            let new_field = new_by_place.get(&place);
            // The stored key comes first, because it may be an alias.
            let key = parts.first().and_then(|part| part.stored_key).or(new_field.map(|field| field.key.bytes));
            let value = match new_field.filter(|_| parts.is_empty()) {
                Some(absent) if defaults.contains(&hash((place, absent.value.bytes))) => {
                    let is_replaced = self.siblings.iter().any(|sibling| sibling.replaced.contains(&place));
                    (is_replaced || !keeps_stored_data).then(|| absent.value.bytes.into())
                }
                added => {
                    if let Some(added) = added {
                        self.changes.written.push(added.key);
                    }
                    // An absent part without a key counts as a removed entry. A field of a struct may only have been skipped.
                    parts.iter_mut().filter(|_| !is_struct).for_each(|entry| entry.stored_key = None);
                    let presence =
                        if parts.len() == slot.parts.len() { slot.presence } else { Presence::InSomeSiblings };
                    self.fill(Slot { place, parts, new: new_field.map(|field| field.value), presence })?
                }
            };
            if let (Some(key), Some(value)) = (key, value) {
                children.extend([key.into(), value]);
            }
        }
        // The outermost map keeps its stored CBOR tags.
        let template = slot.parts.first().filter(|_| slot.place == ROOT).map_or(new, |root| root.stored);
        Ok(Some(template.with_children(children).into()))
    }

    /// Collects the fields of all parts in `slot`, and records those that the `new` map has removed.
    fn stored_fields(&mut self, slot: &Slot<'v>, new: Item<'v>) -> StoredFields<'v> {
        let place_of = |key: Item<'_>| field_place(slot.place, key);
        let (mut all, new_removals) = (StoredFields::default(), StoredRemovals::of(new, place_of));
        for part in &slot.parts {
            let (sibling, reencoded) = (&mut self.siblings[part.sibling], part.reencoded.unwrap_or(new));
            let mut own = sibling.compare_maps(part.stored, reencoded, slot.place);
            // A `MergeMap` can have a new entry under a key that it has removed, and that entry must inherit nothing.
            let own_removals = StoredRemovals::of(reencoded, place_of);
            let removed = own.parts.extract_if(.., |entry| new_removals.is_removed_since(&own_removals, entry.place));
            removed.for_each(|entry| self.changes.record_removed(entry));
            // The stored values of dropped and converted fields do not count, so these fields are treated as absent.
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
