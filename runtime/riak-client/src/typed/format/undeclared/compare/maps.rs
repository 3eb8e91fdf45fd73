//! Compares the fields of a stored struct or map with those that its type writes back, which is the *reencoded* map.
//!
//! Fields are paired by their keys. For a stored field that is left over, these explanations are tried in order:
//!
//! | stored | reencoded | explanation | is it lost? |
//! |--|--|--|--|
//! | `{"mail":"a"}` | `{"email":"a"}` | `mail` is an alias | no |
//! | `{"tags":[]}` | `{}` | the struct declares `tags`, and skips an empty list | no |
//! | `{"status":"Paid"}` | `{"state":"Other"}` | `status` is an alias, and has an unknown variant | yes |
//! | `{"zip":1}` | `{}` | `zip` is undeclared | yes |
//!
//! The two forms alone do not show whether the struct declares a field. A *probe* does: it decodes the value with that field
//! repeated, which `serde` refuses only for a declared field. Probes are slow, so each call passes an id, and a field counts
//! as declared without a probe if an earlier field with the same id was declared.
//!
//! A field is *added* if only the reencoded map has its key. A value is *blank* if it is null, false, zero or empty. A
//! *substitute* is a scalar that the type writes in place of stored data, as `"Other"` above.

use super::{Comparison, Loss, StoredPart};
use crate::typed::format::item::{ByHash, Hashes, Item, KeyValue, Kind, Place, ROOT, field_place, hash, meaning};

/// How many of the added fields are tried as the new name of a stored field, because each try compares two values.
const MAX_NEW_NAMES: usize = 32;

/// A stored map, and the result of comparing it with its reencoded form.
pub(in super::super) struct ComparedMap<'v> {
    stored: Item<'v>,
    place: Place,
    /// A hash of all stored keys, for the ids of probes. Elements of a list that have the same keys are assumed to be of the
    /// same struct type, so they share their probes.
    keys_hash: u64,
    /// Each stored field, with its loss.
    pub(in super::super) parts: Vec<StoredPart<'v>>,
    /// The added fields. `compare_maps` finally removes the renamed ones, so that only the defaults of absent fields remain.
    pub(in super::super) added: Vec<KeyValue<'v>>,
    /// The added fields by the [`meaning`] of their keys, which ignores the letter case.
    added_by_meaning: ByHash<KeyValue<'v>>,
    /// The key hashes of the added fields that have turned out to be stored fields under a new name.
    renamed: Hashes,
}

impl<'v> Comparison<'v> {
    /// Returns the loss of the whole map at `place`.
    pub(super) fn map_loss(&mut self, stored: Item<'v>, reencoded: Item<'v>, place: Place) -> Loss<'v> {
        let map = self.compare_maps(stored, reencoded, place);
        // A default loses nothing. But unless it is blank, the program sees data that is not stored, which counts as
        // altering.
        let of_defaults = Loss { first: None, is_altered: map.added.iter().any(|field| !field.value.is_blank()) };
        map.parts.iter().map(|part| part.loss).fold(of_defaults, Loss::and)
    }

    /// Pairs the fields of the `stored` and the reencoded (`written`) map at `place`, and finds the loss of each stored
    /// field.
    ///
    /// Leaves out the [replaced](Self::replaced) fields, which are the outermost fields that the type drops or converts.
    pub(in super::super) fn compare_maps(
        &mut self,
        stored: Item<'v>,
        written: Item<'v>,
        place: Place,
    ) -> ComparedMap<'v> {
        let is_kept = |field: &KeyValue<'_>| place != ROOT || !self.replaced.contains(&field_place(ROOT, field.key));
        let stored_fields: Vec<_> = stored.entries().filter(is_kept).collect();
        let stored_keys: Hashes = stored_fields.iter().map(|field| field.key.hash).collect();
        let (mut written_values, mut added) = (ByHash::default(), Vec::new());
        for field in written.entries().filter(is_kept) {
            written_values.insert(field.key.hash, field.value);
            if !stored_keys.contains(&field.key.hash) {
                added.push(field);
            }
        }
        let keys_hash = stored_keys.into_iter().fold(0, u64::wrapping_add);
        let added_by_meaning = added.iter().map(|field| (meaning(field.key), *field)).collect();
        let (parts, renamed) = (Vec::with_capacity(stored_fields.len()), Hashes::default());
        let mut map = ComparedMap { stored, place, keys_hash, parts, added, added_by_meaning, renamed };
        for field in stored_fields {
            let written = written_values.get(&field.key.hash).copied();
            let mut part = self.compare_part(field.value, written, field_place(place, field.key));
            if written.is_none() {
                part = self.explain_unwritten(field, part, &mut map);
            }
            map.parts.push(StoredPart { stored_key: Some(field.key.bytes), ..part });
        }
        map.added.retain(|field| !map.renamed.contains(&field.key.hash));
        map
    }

    /// Returns the part for a stored field whose key the type does not write, by the table at the top of this file. `lost`
    /// is the result if the field's data is lost.
    fn explain_unwritten(
        &mut self,
        field: KeyValue<'v>,
        lost: StoredPart<'v>,
        map: &mut ComparedMap<'v>,
    ) -> StoredPart<'v> {
        // Row 1: the type writes the same data under another key. The part moves to the place of that key.
        if let Some(new) = self.find_new_name(field, map) {
            map.renamed.insert(new.key.hash);
            let place = field_place(map.place, new.key);
            return StoredPart { place, reencoded: Some(new.value), loss: Loss::default(), ..lost };
        }
        let mut is_declared = || self.probes.is_declared(map.stored, field, hash((lost.place, map.keys_hash)));
        // Row 2: a null has no data, and a declared blank value is assumed to be skipped on purpose.
        if field.value.kind == Kind::Null || field.value.is_blank() && is_declared() {
            return StoredPart { loss: Loss::default(), ..lost };
        }
        // Row 3: the type reads the field, so it may write another value for it under another key. That key is unknown, so
        // the values of the added fields are all recorded as substitutes.
        if !field.value.is_blank() && !map.added.is_empty() && is_declared() {
            map.added.iter().take(MAX_NEW_NAMES).for_each(|new| _ = self.record_substitutes(field.value, new.value));
        }
        lost
    }

    /// Returns the added field that has the data of a stored `field` under another key. It tries two kinds of keys:
    ///
    /// ```text
    /// another spelling of the key   {"Mail":"a"} -> {"mail":"a"}    needs no probe
    /// any other key                 {"mail":"a"} -> {"email":"a"}   only if a probe shows that `mail` is declared
    /// ```
    fn find_new_name(&mut self, field: KeyValue<'v>, map: &ComparedMap<'v>) -> Option<KeyValue<'v>> {
        let respelled =
            if map.added.is_empty() { None } else { map.added_by_meaning.get(&meaning(field.key)).copied() };
        let respelled = respelled.filter(|&new| self.has_same_data(field, new, map.place));
        // A key that an earlier probe has found to be undeclared is not tried as an alias.
        if respelled.is_some() || self.probes.undeclared_names.contains(&field.key.hash) {
            return respelled;
        }
        let mut candidates = map.added.iter().take(MAX_NEW_NAMES).filter(|new| !map.renamed.contains(&new.key.hash));
        let new = *candidates.find(|new| self.has_same_data(field, **new, map.place))?;
        // An undeclared field can equal a default by chance, so only a probe shows that the key is an alias.
        self.probes.is_declared(map.stored, field, hash((field.key.hash, new.key.hash))).then_some(new)
    }

    /// Reports whether the `new` field of the map at `place` has all data of the `stored` field.
    fn has_same_data(&mut self, stored: KeyValue<'v>, new: KeyValue<'v>, place: Place) -> bool {
        if stored.value.kind == Kind::Null {
            return new.value.kind == Kind::Null;
        }
        let substitute_count = self.substitutes.len();
        let loss = self.loss(stored.value, new.value, field_place(place, new.key));
        // The two fields were only tried as a pair, so their differences are no substitutes.
        self.substitutes.truncate(substitute_count);
        loss.first.is_none()
    }
}
