//! [`OutputIndex`]: answers whether a large encoded item includes a small one, without reading the large one each time.
//!
//! The small item is a copy of the large one that lacks most list elements and map entries. So indexes do not count, only keys.
//! For the large item `{"text":"Hi","rows":[{"n":6},{"n":7}]}`:
//!
//! | small item | is included |
//! |--|--|
//! | `{"rows":[{"n":7}]}` | yes |
//! | `{"rows":[{"n":8}]}` | no, because no `n` is `8` |
//! | `{"rows":[{"n":7,"zip":0}]}` | no, because no row has a `zip` |
//! | `{"text":""}` | yes, because a blank value such as `""`, `0` or `null` has no data |

use super::{Entry, Hashes, Item, Kind, hash};

/// Has each large item that [`OutputIndex::includes`] has been called with.
#[derive(Default)]
pub(super) struct OutputIndex {
    /// Each [`Place`] that exists.
    places: Hashes,
    /// The result of [`Place::with`] for each item.
    items: Hashes,
}

/// A hash of the address of a large item, and of the keys on the way from there down to a descendant. In the example, the `6` and
/// the `7` are both at the place `rows.n`.
#[derive(Clone, Copy)]
struct Place(u64);

impl Place {
    fn below(self, key: &Item<'_>) -> Self {
        Self(hash((self.0, key.hash)))
    }

    /// Returns a hash of this place together with a scalar, or together with the kind of a container.
    fn with(self, item: &Item<'_>) -> u64 {
        hash((self.0, if item.is_container() { hash(item.kind) } else { item.hash }))
    }
}

/// Reports whether a descendant of the small item counts as included, whatever the large item has in its place.
pub(super) type IsExempt<'f> = &'f dyn Fn(&Item<'_>) -> bool;

impl OutputIndex {
    pub(super) fn includes<'s>(&mut self, large: &Item<'_>, small: &'s Item<'s>, is_exempt: IsExempt<'_>) -> bool {
        let root = Place(hash(large.address()));
        if !self.places.contains(&root.0) {
            self.insert(root, large);
        }
        self.contains(root, small, is_exempt)
    }

    /// Parses the children one at a time, so that they need no memory.
    fn insert(&mut self, place: Place, item: &Item<'_>) {
        self.places.insert(place.0);
        self.items.insert(place.with(item));
        match item.kind {
            Kind::Null | Kind::Scalar => {}
            Kind::Map => item.parse_entries().for_each(|(key, value)| self.insert(place.below(&key), &value)),
            Kind::Array => item.parse_children().for_each(|element| self.insert(place, &element)),
        }
    }

    fn contains<'s>(&self, place: Place, item: &'s Item<'s>, is_exempt: IsExempt<'_>) -> bool {
        let contains_entry = |Entry { key, value }: Entry<'s>| {
            let place = place.below(key);
            if value.is_blank() { self.places.contains(&place.0) } else { self.contains(place, value, is_exempt) }
        };
        let contains_children = || match item.kind {
            Kind::Map => item.entries().all(contains_entry),
            _ => item.children().iter().all(|element| self.contains(place, element, is_exempt)),
        };
        (self.items.contains(&place.with(item)) && contains_children()) || is_exempt(item)
    }
}
