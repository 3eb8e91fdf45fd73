//! [`Part`]: a stored item together with its old form, and how the children of the two correspond.
//!
//! Invariant: children are paired only if the pairing is certain. Otherwise a part is [`Layout::Opaque`].

use super::change::is_unchanged;
use super::probe::Prober;
use crate::typed::format::item::{ByHash, Entry, Hashes, Item, Kind, Pairs, hash};

#[derive(Clone, Copy)]
pub(super) struct Part<'v> {
    pub(super) stored: &'v Item<'v>,
    /// `None` if the type does not write the item, or if it is not known where.
    pub(super) old: Option<&'v Item<'v>>,
}

pub(super) enum Layout<'v> {
    /// The entries of a struct or a map, in their stored order.
    Fields(Vec<Field<'v>>),
    /// The elements of an array, in the order of the old form.
    Elements(Vec<Part<'v>>),
    /// The part can only be kept or replaced as a whole: a scalar, or a container that the type converts.
    Opaque,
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
    /// Reports whether the type writes all that is stored, in any order. Such a part has no hidden data.
    pub(super) fn is_written_back(self) -> bool {
        self.old.is_some_and(|old| old.unordered_hash == self.stored.unordered_hash)
    }

    pub(super) fn is_unchanged(self, prober: &Prober<'v>, new: &'v Item<'v>) -> bool {
        self.old.is_some_and(|old| is_unchanged(prober, old, new))
    }

    /// Reports whether the stored item is worth a search for hidden data. A nonce differs from its old form in any case.
    pub(super) fn may_have_hidden_data(self, prober: &Prober<'v>) -> bool {
        let Self { stored, old } = self;
        let is_empty = stored.kind == Kind::Null || (stored.is_blank() && old.is_none_or(Item::is_blank));
        !(self.is_written_back() || is_empty || old.is_some_and(|old| prober.is_nonce(stored, old)))
    }

    pub(super) fn layout(self, prober: &Prober<'v>) -> Layout<'v> {
        let layout = self.old.filter(|old| old.kind == self.stored.kind).and_then(|old| match old.kind {
            Kind::Map => pair_fields(prober, self.stored, old).map(Layout::Fields),
            Kind::Array if !self.is_written_back() && prober.is_nonce(self.stored, old) => None,
            Kind::Array => pair_elements(prober, self.stored, old).map(Layout::Elements),
            Kind::Null | Kind::Scalar => None,
        });
        layout.unwrap_or(Layout::Opaque)
    }
}

/// Pairs entries by their keys and aliases. Returns `None` for a map whose keys the type replaces, as an unknown variant.
fn pair_fields<'v>(prober: &Prober<'v>, stored: &'v Item<'v>, old: &'v Item<'v>) -> Option<Vec<Field<'v>>> {
    let mut unpaired = old.entries_by_key();
    let mut fields: Vec<_> =
        stored.entries().map(|it| Field { stored: it, old: unpaired.remove(&it.key.hash) }).collect();
    if unpaired.is_empty() || fields.iter().all(|field| field.old.is_some()) {
        return Some(fields);
    }
    let mut unwritten = fields.iter_mut().filter(|field| field.old.is_none());
    if prober.is_collection(old) {
        let mut by_name: ByHash<_> = unpaired.into_values().map(|entry| (simplified_key(entry), entry)).collect();
        unwritten
            .try_for_each(|field| by_name.remove(&simplified_key(field.stored)).map(|old| field.old = Some(old)))?;
        return Some(fields);
    }
    for field in unwritten.filter(|field| !prober.is_unused(stored, field.stored)) {
        let value = field.stored.value;
        // The likely candidates come first, to save probes.
        let mut candidates: Vec<_> = old.entries().filter(|it| unpaired.contains_key(&it.key.hash)).collect();
        candidates.sort_by_key(|old| (old.value.hash != value.hash, old.value.kind != value.kind));
        field.old = candidates.into_iter().find(|&old| prober.is_alias(stored, field.stored, old));
        unpaired.remove(&field.name());
    }
    Some(fields)
}

/// Returns a hash of a key without its letter case and separators, in which two spellings of a UUID differ.
fn simplified_key(entry: Entry<'_>) -> u64 {
    entry.key.text().map_or(entry.key.hash, |text| hash(text.replace(['_', '-'], "").to_lowercase()))
}

/// Pairs the elements of a list by their positions, and those of a set by their content.
fn pair_elements<'v>(prober: &Prober<'v>, stored: &'v Item<'v>, old: &'v Item<'v>) -> Option<Vec<Part<'v>>> {
    let (stored_elements, old_elements) = (stored.children(), old.children());
    if stored_elements.len() != old_elements.len() {
        return None;
    }
    let mut pairs = Pairs::new(stored_elements.len(), old_elements.len());
    if stored.hash == old.hash || prober.keeps_order(old) {
        pairs.pair_in_place(|_| true);
    } else {
        let [stored_signatures, old_signatures] = signatures([stored_elements, old_elements]);
        pairs.pair_equal(|index| stored_elements[index].hash, |index| old_elements[index].hash);
        let mut seen = Hashes::default();
        let is_ambiguous = pairs.unpaired_targets().any(|index| !seen.insert(old_signatures[index]));
        if is_ambiguous {
            return None;
        }
        pairs.pair_equal(|index| stored_signatures[index], |index| old_signatures[index]);
    }
    let part = |(index, old)| Some(Part { stored: &stored_elements[pairs.source_of(index)?], old: Some(old) });
    old_elements.iter().enumerate().map(part).collect()
}

/// Returns a hash for each element of two forms of a set. It covers the scalars that both forms have equally often under
/// the same key, which leaves out hidden data, defaults and other spellings.
fn signatures<'v>(forms: [&'v [Item<'v>]; 2]) -> [Vec<u64>; 2] {
    let scalars = forms.map(|elements| elements.iter().map(|element| keyed_scalars(element, 0)).collect::<Vec<_>>());
    let mut surplus = ByHash::<isize>::default();
    for (form, count) in scalars.iter().zip([1, -1]) {
        form.iter().flatten().for_each(|&scalar| *surplus.entry(scalar).or_default() += count);
    }
    let signature = |scalars: Vec<u64>| scalars.into_iter().filter(|it| surplus[it] == 0).fold(0, u64::wrapping_add);
    scalars.map(|form| form.into_iter().map(signature).collect())
}

/// Returns a hash of each scalar in `item` together with its key, for which `item` itself has `key`.
fn keyed_scalars<'v>(item: &'v Item<'v>, key: u64) -> Vec<u64> {
    match item.kind {
        Kind::Map => item.entries().flat_map(|entry| keyed_scalars(entry.value, entry.key.hash)).collect(),
        Kind::Array => item.children().iter().flat_map(|element| keyed_scalars(element, key)).collect(),
        Kind::Null | Kind::Scalar => vec![hash((key, item.hash))],
    }
}
