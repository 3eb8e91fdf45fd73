//! [`OutputIndex`]: answers whether an encoded item includes a reduced copy, without reading the original each time.
//!
//! The copy lacks most list elements and map entries. So indexes do not count, only keys. For the original
//! `{"text":"Hi","rows":[[6,"a"],[7,"b"]]}`:
//!
//! | copy | is included |
//! |--|--|
//! | `{"rows":[[7,"b"]]}` | yes |
//! | `{"rows":[[7,"a"]]}` | no, because no element is equal to this one |
//! | `{"zip":0}` | no, because there is no `zip` |
//!
//! Making the copy changes some values. These count as included if their keys exist:
//!
//! | value in the copy | why it differs |
//! |--|--|
//! | `""`, `0` or `null` | a long text has been emptied, or a missing field has got its default |
//! | a scalar beside a large collection | it may be computed from that collection, like a `total` |
//! | a member that is encrypted with a nonce | it differs in each write |

use super::shape::is_large;
use super::{Baseline, Hashes, Item, Kind, hash};

/// A cache, to which [`OutputIndex::includes`] adds each original on first use.
#[derive(Default)]
pub(super) struct OutputIndex {
    /// Each [`Place`] that exists.
    places: Hashes,
    /// The places with an item that is so large that a copy may have been shortened.
    places_of_large_items: Hashes,
    /// The result of [`Place::id_of`] for each item.
    items: Hashes,
}

/// A hash of the address of an original, and of the way from there down to a descendant. All elements of an array have
/// the same place.
#[derive(Clone, Copy)]
struct Place(u64);

impl Place {
    fn of_value(self, key: &Item<'_>) -> Self {
        Self(hash((self.0, key.hash)))
    }

    fn of_elements(self) -> Self {
        Self(hash(self.0))
    }

    /// Returns a hash that stands for `item` at this place.
    fn id_of(self, item: &Item<'_>) -> u64 {
        hash((self.0, item.unordered_hash))
    }
}

impl OutputIndex {
    /// Reports whether the `original` has each value of the `copy` under the same keys, except for those in the second
    /// table.
    ///
    /// `copy` is a part of the output of the `excerpt`, whose samples show which members have a nonce.
    pub(super) fn includes<'s>(&mut self, original: &Item<'_>, copy: &'s Item<'s>, excerpt: &Baseline<'_>) -> bool {
        let root = Place(hash(original.address()));
        if !self.places.contains(&root.0) {
            self.insert(root, original);
        }
        copy.kind == original.kind && self.has_equal_or_parts(root, copy, excerpt)
    }

    fn is_large_at(&self, place: Place) -> bool {
        self.places_of_large_items.contains(&place.0)
    }

    /// Parses the children one at a time, so that they need no memory.
    fn insert(&mut self, place: Place, item: &Item<'_>) {
        self.places.insert(place.0);
        self.places_of_large_items.extend(is_large(item).then_some(place.0));
        self.items.insert(place.id_of(item));
        match item.kind {
            Kind::Null | Kind::Scalar => {}
            Kind::Map => item.parse_entries().for_each(|(key, value)| self.insert(place.of_value(&key), &value)),
            Kind::Array => item.parse_children().for_each(|element| self.insert(place.of_elements(), &element)),
        }
    }

    /// An item is included if an equal one is at its place, or else if each of its children is included.
    fn has_equal_or_parts<'s>(&self, place: Place, item: &'s Item<'s>, excerpt: &Baseline<'_>) -> bool {
        let includes_children = || match item.kind {
            Kind::Null | Kind::Scalar => false,
            Kind::Map => self.has_each_entry(place, item, excerpt),
            Kind::Array => item.children().iter().all(|it| self.has_equal_element(place.of_elements(), it, excerpt)),
        };
        // `varies` finds an encrypted text. `has_nonce` also finds an encrypted array in which only some bytes have
        // changed.
        let differs_in_each_write = || excerpt.varies(item) || excerpt.has_nonce(item);
        self.items.contains(&place.id_of(item)) || includes_children() || differs_in_each_write()
    }

    /// Each entry needs its key in the original, and also its value, unless the second table exempts it.
    fn has_each_entry<'s>(&self, place: Place, map: &'s Item<'s>, excerpt: &Baseline<'_>) -> bool {
        let mut values = map.entries().map(|entry| (place.of_value(entry.key), entry.value));
        let has_large_value = values.clone().any(|(place, _)| self.is_large_at(place));
        values.all(|(place, value)| {
            let may_be_total = has_large_value && !value.is_container() && !self.is_large_at(place);
            let needs_only_key = value.is_blank() || may_be_total;
            if needs_only_key { self.places.contains(&place.0) } else { self.has_equal_or_parts(place, value, excerpt) }
        })
    }

    /// An element needs an equal element, because the children of `[7,"a"]` would match those of two different ones.
    /// Only an element that cannot be equal, because it has been shortened or has a nonce, is compared by its children.
    fn has_equal_element<'s>(&self, place: Place, element: &'s Item<'s>, excerpt: &Baseline<'_>) -> bool {
        let cannot_be_equal = || self.is_large_at(place) || excerpt.has_varying_part(element);
        self.items.contains(&place.id_of(element))
            || (cannot_be_equal() && self.has_equal_or_parts(place, element, excerpt))
    }
}
