//! [`pair`]: finds, for each entry of a stored map, the entry that the program's type writes for it.
//!
//! The *reencoded* map is what the type writes after reading the stored one. Entries with the same key are paired
//! first. If both maps have other entries, the type may have changed their keys:
//!
//! | the map is | stored key | reencoded key | result |
//! |--|--|--|--|
//! | a struct | `mail` | `email` | paired if `mail` is an alias of `email`; otherwise `mail` stays unpaired |
//! | a collection | `AB-12` | `ab12` | paired, because these are two spellings of an id |
//! | a collection | `Paid` | `Other` | no entry is paired, and the map is [opaque](Layout::Opaque) |

use super::{ByHash, Entry, Item, Layout, Part, hash, probe};

/// A stored struct, or a stored collection such as a `HashMap`.
pub(super) struct StoredMap<'v> {
    pub(super) part: Part<'v>,
    /// In their stored order.
    pub(super) fields: Vec<Field<'v>>,
    /// The reencoded entries that are paired with no stored one, such as defaults, by the hashes of their keys.
    pub(super) unpaired_entries: ByHash<Entry<'v>>,
}

/// An entry of a stored map.
#[derive(Clone, Copy)]
pub(super) struct Field<'v> {
    pub(super) key: &'v Item<'v>,
    /// The hash of the field's name in the type: that of `email` if `key` is its alias `mail`, and otherwise that of
    /// `key`.
    pub(super) name_hash: u64,
    pub(super) value: Part<'v>,
}

/// Returns the layout of `part`, whose stored and `reencoded` items are maps.
pub(super) fn pair<'v>(part: Part<'v>, reencoded: &'v Item<'v>) -> Layout<'v> {
    let unpaired_field = |Entry { key, value }| Field { key, name_hash: key.hash, value: part.child(value, None) };
    let fields = part.stored.entries().map(unpaired_field).collect();
    let mut map = StoredMap { part, fields, unpaired_entries: reencoded.entries_by_key() };
    map.pair_fields(|field, _| Some(field.key.hash));

    let may_have_changed_keys = map.has_unpaired_fields() && !map.unpaired_entries.is_empty();
    if may_have_changed_keys && probe::is_struct(part) {
        map.pair_aliases(reencoded);
    } else if may_have_changed_keys {
        map.pair_spellings_of_ids(reencoded);
        // A collection has no undeclared fields. So the type has replaced a key, and it is unknown by which one.
        if map.has_unpaired_fields() {
            return Layout::Opaque;
        }
    }
    map.unpaired_entries.shrink_to_fit();
    Layout::Fields(map)
}

impl<'v> StoredMap<'v> {
    fn has_unpaired_fields(&self) -> bool {
        self.fields.iter().any(|field| field.value.reencoded.is_none())
    }

    /// Other fields stay unpaired, such as one that the struct does not declare.
    fn pair_aliases(&mut self, reencoded: &'v Item<'v>) {
        self.pair_fields(|field, unpaired_entries| find_aliased_key(field, reencoded, unpaired_entries));
    }

    fn pair_spellings_of_ids(&mut self, reencoded: &'v Item<'v>) {
        let keys_by_id: ByHash<_> =
            reencoded.entries().filter_map(|it| Some((id_hash(it.key)?, it.key.hash))).collect();
        self.pair_fields(|field, _| keys_by_id.get(&id_hash(field.key)?).copied());
    }

    /// Calls `find_key` for each unpaired field. If it returns the hash of a key in `unpaired_entries`, that entry is
    /// removed from there, and paired with the field.
    fn pair_fields(&mut self, find_key: impl Fn(Field<'v>, &ByHash<Entry<'v>>) -> Option<u64>) {
        for field in self.fields.iter_mut().filter(|field| field.value.reencoded.is_none()) {
            let key_hash = find_key(*field, &self.unpaired_entries);
            if let Some(entry) = key_hash.and_then(|key_hash| self.unpaired_entries.remove(&key_hash)) {
                (field.name_hash, field.value.reencoded) = (entry.key.hash, Some(entry.value));
            }
        }
    }
}

/// Returns the hash of the `unpaired` key of which the key of `field` is an alias.
fn find_aliased_key<'v>(field: Field<'v>, reencoded: &'v Item<'v>, unpaired: &ByHash<Entry<'v>>) -> Option<u64> {
    if !probe::is_declared(field.value) {
        return None;
    }
    let mut candidates: Vec<_> = reencoded.entries().filter(|entry| unpaired.contains_key(&entry.key.hash)).collect();
    // Each test is slow, so the likely candidates, which have the same value, come first.
    candidates.sort_by_key(|candidate| candidate.value.hash != field.value.stored.hash);
    candidates.into_iter().find(|&candidate| probe::is_alias(field.value, candidate)).map(|entry| entry.key.hash)
}

/// Returns a hash of a key that ignores letter case and hyphens, in which the spellings of a UUID differ. Ignoring
/// more would pair keys that only happen to look alike.
fn id_hash(key: &Item<'_>) -> Option<u64> {
    key.text().map(|text| hash(text.replace('-', "").to_lowercase()))
}
