//! [`Patch::map`]: applies the changes of a struct or a map field by field, and keeps its undeclared fields.

use super::{Fields, Part, Patch, Patched, Presence, Shape};
use crate::typed::format::item::{ByHash, Entry, Hashes, Item, Place, ROOT, field_place, hash};
use crate::typed::merge::stored_form::StoredRemovals;

impl<'v> Patch<'_, 'v> {
    /// Returns the patched map. `new` is a map, and so are the stored and the reencoded form of all `parts`.
    pub(super) fn map(&mut self, parts: &[Part<'v>], new: Item<'v>, place: Place, presence: Presence) -> Patched<'v> {
        let is_struct = self.shapes.at(place) != Shape::Map;
        let Fields { parts: mut fields, added } = self.stored_fields(parts, new, place);
        // Unlike a struct, a map ignores no key. If a key is not written back, the type has read it as another key, such as an
        // unknown variant as `Other`. Then it is not known which entry is which.
        if !is_struct && fields.iter().any(|field| field.reencoded.is_none() && field.loss.first.is_some()) {
            return self.whole(parts, Some(new), place, presence);
        }
        let keeps_fields = fields.iter().any(|field| field.reencoded.is_none() || field.loss.first.is_some());
        let place_of = |entry: &Entry<'_>| field_place(place, entry.key);
        // The fields that are not stored, each with the default that the type has read.
        let defaults: Hashes = added.iter().map(|entry| hash((place_of(entry), entry.value.bytes))).collect();
        let in_new_order: Vec<_> = new.entries().collect();
        let new_entries: ByHash<_> = in_new_order.iter().map(|entry| (place_of(entry), entry)).collect();

        // A struct keeps the order of its stored fields, because some programs need their `$type` first. A map has the order
        // of the new form.
        let mut order: Vec<_> = fields.iter().map(|field| field.place).collect();
        let new_start = if is_struct { order.len() } else { 0 };
        order.splice(new_start..new_start, in_new_order.iter().map(place_of));
        let mut seen = Hashes::default();
        order.retain(|&place| seen.insert(place));

        fields.sort_unstable_by_key(|field| (field.place, field.sibling));
        let mut encoded = Vec::new();
        for child in order {
            let start = fields.partition_point(|field| field.place < child);
            let mut own: Vec<_> = fields[start..].iter().copied().take_while(|field| field.place == child).collect();
            let (key, value) = new_entries.get(&child).map(|entry| (entry.key, entry.value)).unzip();
            let stored_key = own.first().and_then(|field| field.field_name).or(key.map(|key| key.bytes));
            let bytes = if own.is_empty() && value.is_some_and(|it| defaults.contains(&hash((child, it.bytes)))) {
                // An unchanged default stays absent beside kept fields. A newer type may have renamed this field and kept
                // the old name as an alias, and would fail to read a value that has both names.
                let is_replaced = self.siblings.iter().any(|sibling| sibling.replaced.contains(&child));
                value.filter(|_| is_replaced || !keeps_fields).map(|value| value.bytes.into())
            } else {
                self.changes.written.extend(key.filter(|_| own.is_empty()));
                // The key of a map's entry is no field name, which `is_removal` relies on.
                own.iter_mut().filter(|_| !is_struct).for_each(|entry| entry.field_name = None);
                let presence = if own.len() == parts.len() { presence } else { Presence::InSomeSiblings };
                self.part(own, value, child, presence)?
            };
            encoded.extend(stored_key.zip(bytes).into_iter().flat_map(|(key, bytes)| [key.into(), bytes]));
        }
        // The outermost map keeps its stored CBOR tags.
        let with_tags = parts.first().filter(|_| place == ROOT).map_or(new, |root| root.stored);
        Ok(Some(with_tags.with_children(encoded).into()))
    }

    /// Returns the fields of all `parts`, except for each entry that `new` has removed after the sibling's insertion. Those
    /// are recorded as removed, so that a new entry under the same key inherits nothing. Dropped and converted fields are
    /// returned as added, because their stored values do not count.
    fn stored_fields(&mut self, parts: &[Part<'v>], new: Item<'v>, place: Place) -> Fields<'v> {
        let removals_in = |map| StoredRemovals::of(map, |key| field_place(place, key));
        let (mut all, new_removals) = (Fields::default(), removals_in(new));
        for part in parts {
            let (sibling, reencoded) = (&mut self.siblings[part.sibling], part.reencoded.unwrap_or(new));
            let (mut own, own_removals) = (sibling.fields(part.stored, reencoded, place), removals_in(reencoded));
            self.changes
                .remove(own.parts.extract_if(.., |field| new_removals.is_removed_since(&own_removals, field.place)));
            let is_replaced = |entry: &Entry<'_>| sibling.replaced.contains(&field_place(place, entry.key));
            let written = (!sibling.replaced.is_empty()).then(|| reencoded.entries());
            all.added.extend(written.into_iter().flatten().filter(is_replaced).chain(own.added));
            all.parts.extend(own.parts);
        }
        all
    }
}
