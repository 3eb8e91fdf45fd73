//! [`pair`]: finds, for each entry of a stored map, the entry that the program's type writes for it.
//!
//! The *reencoded* map is what the type writes after reading the stored one. Entries with the same key are paired first. If
//! both maps have other entries, the type may have changed their keys:
//!
//! | the map is | stored key | reencoded key | result |
//! |--|--|--|--|
//! | a struct | `mail` | `email` | paired if `mail` is an alias of `email`; otherwise `mail` stays unpaired |
//! | a collection | `AB-12` | `ab12` | paired, because these are two spellings of an id |
//! | a collection | `Paid` | `Other` | no entry is paired, and the map is [opaque](Layout::Opaque) |

use super::{ByHash, Entry, Item, Layout, Part, Shape, hash};

/// A stored struct, or a stored collection such as a `HashMap`.
pub(super) struct StoredMap<'v> {
    /// In their stored order.
    pub(super) fields: Vec<Field<'v>>,
    /// The reencoded entries that are paired with no stored one, such as defaults, by the hashes of their keys.
    pub(super) added_entries: ByHash<Entry<'v>>,
}

/// An entry of a stored map.
#[derive(Clone, Copy)]
pub(super) struct Field<'v> {
    pub(super) key: &'v Item<'v>,
    /// The hash of the field's name in the type: that of `email` if `key` is its alias `mail`, and otherwise that of `key`.
    pub(super) name_hash: u64,
    pub(super) value: Part<'v>,
}

/// Returns the layout of the stored `map`.
pub(super) fn pair<'v>(map: Part<'v>, reencoded: &'v Item<'v>) -> Layout<'v> {
    let prober = map.prober;
    let fields =
        map.stored.entries().map(|it| Field { key: it.key, name_hash: it.key.hash, value: map.child(it.value, None) });
    let mut paired = StoredMap { fields: fields.collect(), added_entries: reencoded.entries_by_key() };
    paired.pair_by(|field, _| Some(field.key.hash));
    if paired.added_entries.is_empty() || !paired.has_unpaired_fields() {
        return Layout::Fields(paired);
    }
    // `shape` comes first, because `exact_shape` is slow for many collections.
    if prober.shape(reencoded) == Shape::Struct && prober.exact_shape(reencoded) == Shape::Struct {
        paired.pair_by(|field, added_entries| aliased_key(field, reencoded, added_entries));
        return Layout::Fields(paired);
    }
    let keys_by_id: ByHash<_> = reencoded.entries().filter_map(|it| Some((id_hash(it.key)?, it.key.hash))).collect();
    paired.pair_by(|field, _| keys_by_id.get(&id_hash(field.key)?).copied());
    if paired.has_unpaired_fields() { Layout::Opaque } else { Layout::Fields(paired) }
}

impl<'v> StoredMap<'v> {
    fn has_unpaired_fields(&self) -> bool {
        self.fields.iter().any(|field| field.value.reencoded.is_none())
    }

    /// Pairs each unpaired field with the one of `added_entries` whose key has the hash that `find_key` returns.
    fn pair_by(&mut self, find_key: impl Fn(Field<'v>, &ByHash<Entry<'v>>) -> Option<u64>) {
        for field in self.fields.iter_mut().filter(|field| field.value.reencoded.is_none()) {
            if let Some(entry) = find_key(*field, &self.added_entries).and_then(|key| self.added_entries.remove(&key)) {
                (field.name_hash, field.value.reencoded) = (entry.key.hash, Some(entry.value));
            }
        }
    }
}

/// Returns the hash of the key in `added_entries` of which the key of `field` is an alias.
fn aliased_key<'v>(field: Field<'v>, reencoded: &'v Item<'v>, added_entries: &ByHash<Entry<'v>>) -> Option<u64> {
    let Part { prober, stored, .. } = field.value;
    if prober.is_unused_field(stored) {
        return None;
    }
    let mut candidates: Vec<_> = reencoded.entries().filter(|it| added_entries.contains_key(&it.key.hash)).collect();
    // Each test decodes the whole value, so the likely candidates, which have the same value, come first.
    candidates.sort_by_key(|candidate| candidate.value.hash != stored.hash);
    candidates.into_iter().find(|&candidate| prober.is_alias(stored, candidate)).map(|entry| entry.key.hash)
}

/// Returns a hash of a key that ignores letter case and hyphens, in which the spellings of a UUID differ.
fn id_hash(key: &Item<'_>) -> Option<u64> {
    key.text().map(|text| hash(text.replace('-', "").to_lowercase()))
}
