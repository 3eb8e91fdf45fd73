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

use super::{ByHash, Entry, Item, Layout, Part, hash};

/// A stored struct, or a stored collection such as a `HashMap`.
pub(super) struct StoredMap<'v> {
    pub(super) reencoded: &'v Item<'v>,
    /// In their stored order.
    pub(super) fields: Vec<Field<'v>>,
    /// Whether the type writes entries that belong to no stored one, such as defaults.
    pub(super) has_added_entries: bool,
}

/// An entry of a stored map.
#[derive(Clone, Copy)]
pub(super) struct Field<'v> {
    pub(super) key: &'v Item<'v>,
    /// The hash of the field's name in the type: that of `email` if `key` is its alias `mail`, and otherwise that of `key`.
    pub(super) name_hash: u64,
    pub(super) value: Part<'v>,
}

impl<'v> Field<'v> {
    fn is_unpaired(&self) -> bool {
        self.value.reencoded.is_none()
    }

    /// Pairs this field with the entry of `unpaired` whose key has this hash, if there is one, and removes that entry.
    fn pair_with(&mut self, key_hash: u64, unpaired: &mut ByHash<Entry<'v>>) {
        if let Some(entry) = unpaired.remove(&key_hash) {
            (self.name_hash, self.value.reencoded) = (key_hash, Some(entry.value));
        }
    }
}

/// Returns the layout of the stored `map`.
pub(super) fn pair<'v>(map: Part<'v>, reencoded: &'v Item<'v>) -> Layout<'v> {
    let new_field = |Entry { key, value }| Field { key, name_hash: key.hash, value: map.child(value, None) };
    let mut fields: Vec<_> = map.stored.entries().map(new_field).collect();
    let mut unpaired = reencoded.entries_by_key();
    for field in &mut fields {
        field.pair_with(field.key.hash, &mut unpaired);
    }

    let may_have_changed_keys = !unpaired.is_empty() && fields.iter().any(Field::is_unpaired);
    if may_have_changed_keys && map.prober.may_be_map(reencoded) {
        pair_ids(&mut fields, &mut unpaired);
        if fields.iter().any(Field::is_unpaired) {
            return Layout::Opaque;
        }
    } else if may_have_changed_keys {
        pair_aliases(&mut fields, reencoded, &mut unpaired);
    }
    Layout::Fields(StoredMap { reencoded, fields, has_added_entries: !unpaired.is_empty() })
}

/// Pairs keys that differ only in letter case and hyphens, as the spellings of a UUID do.
fn pair_ids<'v>(fields: &mut [Field<'v>], unpaired: &mut ByHash<Entry<'v>>) {
    let normalize = |key: &Item<'_>| key.text().map(|text| hash(text.replace('-', "").to_lowercase()));
    let key_hashes: ByHash<_> = unpaired.values().filter_map(|it| Some((normalize(it.key)?, it.key.hash))).collect();
    for field in fields.iter_mut().filter(|field| field.is_unpaired()) {
        if let Some(&key_hash) = normalize(field.key).and_then(|id| key_hashes.get(&id)) {
            field.pair_with(key_hash, unpaired);
        }
    }
}

/// Pairs each field that is stored under an alias. A field that the type does not use is no alias.
fn pair_aliases<'v>(fields: &mut [Field<'v>], reencoded: &'v Item<'v>, unpaired: &mut ByHash<Entry<'v>>) {
    for field in fields.iter_mut().filter(|it| it.is_unpaired() && !it.value.prober.is_unused_field(it.value.stored)) {
        let Part { prober, stored, .. } = field.value;
        let mut candidates: Vec<_> = reencoded.entries().filter(|it| unpaired.contains_key(&it.key.hash)).collect();
        // Each test decodes the whole value, so the likely candidates, which have the same value, come first.
        candidates.sort_by_key(|candidate| candidate.value.hash != stored.hash);
        if let Some(entry) = candidates.into_iter().find(|&candidate| prober.is_alias(stored, candidate)) {
            field.pair_with(entry.key.hash, unpaired);
        }
    }
}
