//! [`Part`]: a stored item together with its *old* item, which is what the type writes after reading it.
//!
//! Invariant: the children of the two are paired only if the pairing is certain. Otherwise a part is [`Layout::Opaque`].
//!
//! | stored | old | layout |
//! |--|--|--|
//! | `{"mail":"a","zip":1}` | `{"email":"a"}` | fields: `mail` with `email` if it is an alias, and `zip` with nothing |
//! | `[1.50,2]` | `[1.5,2]` | elements, by their positions |
//! | `[{"a":2,"zip":1},{"a":1}]` | `[{"a":1},{"a":2}]` | opaque, because the type has reordered this set |
//! | `{"Paid":1}` | `{"Other":1}` | opaque, because the type has replaced a key of this map |

use super::change::is_unchanged;
use super::{ByHash, Entry, Item, Kind, Prober, hash};

#[derive(Clone, Copy)]
pub(super) struct Part<'v> {
    pub(super) stored: &'v Item<'v>,
    /// `None` if the type does not write the item, or if the item is inside an opaque part.
    pub(super) old: Option<&'v Item<'v>>,
}

pub(super) enum Layout<'v> {
    Fields(StoredMap<'v>),
    Elements(Vec<Part<'v>>),
    /// The part can only be kept or replaced as a whole: a scalar, or a container that the type converts.
    Opaque,
}

/// A struct or a map.
pub(super) struct StoredMap<'v> {
    pub(super) stored: &'v Item<'v>,
    pub(super) old: &'v Item<'v>,
    /// In their stored order.
    pub(super) fields: Vec<Field<'v>>,
    /// Whether the type writes fields that are not stored, such as defaults.
    pub(super) lacks_written_fields: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Field<'v> {
    pub(super) stored: Entry<'v>,
    /// The entry that the type writes for the stored one, which has another key if the stored key is an alias.
    pub(super) old: Option<Entry<'v>>,
}

impl<'v> Field<'v> {
    /// Returns the hash of the key that the type would write.
    pub(super) fn name(self) -> u64 {
        self.old.unwrap_or(self.stored).key.hash
    }

    pub(super) fn value(self) -> Part<'v> {
        Part { stored: self.stored.value, old: self.old.map(|old| old.value) }
    }
}

impl<'v> Part<'v> {
    /// Reports whether the type writes all that is stored, in any order.
    pub(super) fn is_written_back(self) -> bool {
        self.old.is_some_and(|old| old.unordered_hash == self.stored.unordered_hash)
    }

    pub(super) fn is_unchanged(self, prober: &Prober<'v>, new: &'v Item<'v>) -> bool {
        self.old.is_some_and(|old| is_unchanged(prober, old, new))
    }

    /// Reports whether the type may have left out stored data. It has not if the stored item is empty, or if the two items
    /// differ because they are encrypted with a nonce.
    pub(super) fn may_have_hidden_data(self, prober: &Prober<'v>) -> bool {
        let Self { stored, old } = self;
        let is_empty = stored.kind == Kind::Null || (stored.is_blank() && old.is_none_or(Item::is_blank));
        !(self.is_written_back() || is_empty || old.is_some_and(|old| prober.is_nonce(stored, old)))
    }

    pub(super) fn layout(self, prober: &Prober<'v>) -> Layout<'v> {
        match self.old.filter(|old| old.kind == self.stored.kind) {
            Some(old) if old.kind == Kind::Map => pair_fields(prober, self.stored, old),
            Some(old) if old.kind == Kind::Array => pair_elements(prober, self.stored, old),
            _ => Layout::Opaque,
        }
    }

    /// Returns the opaque parts at any depth that may have hidden data, such as `"Paid"` with its old item `"Other"`.
    pub(super) fn opaque_parts(self, prober: &Prober<'v>) -> Vec<Self> {
        match self.may_have_hidden_data(prober).then(|| self.layout(prober)) {
            Some(Layout::Fields(map)) => map.fields.iter().flat_map(|it| it.value().opaque_parts(prober)).collect(),
            Some(Layout::Elements(elements)) => elements.iter().flat_map(|it| it.opaque_parts(prober)).collect(),
            Some(Layout::Opaque) => vec![self],
            None => Vec::new(),
        }
    }
}

/// Pairs entries by their keys, and the remaining fields of a struct by their aliases.
fn pair_fields<'v>(prober: &Prober<'v>, stored: &'v Item<'v>, old: &'v Item<'v>) -> Layout<'v> {
    let mut unpaired = old.entries_by_key();
    let by_key = |stored: Entry<'v>| Field { stored, old: unpaired.remove(&stored.key.hash) };
    let mut fields: Vec<_> = stored.entries().map(by_key).collect();
    let has_other_keys = !unpaired.is_empty() && fields.iter().any(|field| field.old.is_none());
    if has_other_keys && prober.is_collection(old) {
        // Two spellings of a UUID differ in their letter case and hyphens. Any other key may be an unknown variant.
        let letters = |entry: Entry<'_>| entry.key.text().map(|text| hash(text.replace('-', "").to_lowercase()));
        let mut by_letters: ByHash<_> = unpaired.drain().filter_map(|(_, it)| Some((letters(it)?, it))).collect();
        for field in fields.iter_mut().filter(|field| field.old.is_none()) {
            let Some(old) = letters(field.stored).and_then(|it| by_letters.remove(&it)) else { return Layout::Opaque };
            field.old = Some(old);
        }
    }
    let may_be_alias = |it: &Field<'v>| has_other_keys && it.old.is_none() && !prober.is_unused(stored, it.stored);
    for field in fields.iter_mut().filter(|field| may_be_alias(field)) {
        let mut candidates: Vec<_> = old.entries().filter(|old| unpaired.contains_key(&old.key.hash)).collect();
        // Those with the same value come first, to save probes.
        candidates.sort_by_key(|old| old.value.hash != field.stored.value.hash);
        field.old = candidates.into_iter().find(|&old| prober.is_alias(stored, field.stored, old));
        unpaired.remove(&field.name());
    }
    Layout::Fields(StoredMap { stored, old, fields, lacks_written_fields: !unpaired.is_empty() })
}

/// Pairs elements by their positions, if the type has kept them there.
fn pair_elements<'v>(prober: &Prober<'v>, stored: &'v Item<'v>, old: &'v Item<'v>) -> Layout<'v> {
    let pairs = stored.children().iter().zip(old.children());
    let is_in_place = stored.children().len() == old.children().len()
        && (pairs.clone().all(|(stored, old)| has_all_fields_of(stored, old))
            || (!prober.is_nonce(stored, old) && prober.keeps_order(old)));
    let parts = pairs.map(|(stored, old)| Part { stored, old: Some(old) });
    if is_in_place { Layout::Elements(parts.collect()) } else { Layout::Opaque }
}

/// Reports whether `stored` is `old` with further fields at most, such as `{"a":1,"zip":2}` for `{"a":1}`. If all elements
/// of an array are, it is in its stored order, and the type need not be asked.
fn has_all_fields_of(stored: &Item<'_>, old: &Item<'_>) -> bool {
    if stored.hash == old.hash || stored.kind != Kind::Map || old.kind != Kind::Map {
        return stored.hash == old.hash;
    }
    let (stored, old) = (stored.parse_children(), old.parse_children());
    // Each search continues after the previous one, to keep the time linear.
    let mut entries = stored.chunks(2);
    old.chunks(2).all(|old| entries.any(|entry| entry[0].hash == old[0].hash && has_all_fields_of(&entry[1], &old[1])))
}
