//! [`Footprints`]: tells whether an item of one encoding also occurs in another one, whose collections may be larger.
//!
//! The *place* of an item is its path without any index. So the `7` has the place `rows.n` both in `{"rows":[{"n":7}]}` and in
//! `{"rows":[{"n":6},{"n":7}]}`.
//!
//! | an item that is | occurs in the other encoding if that has |
//! |--|--|
//! | a scalar | an equal scalar at its place |
//! | a map | each of its keys at its place |
//! | an array | anything at its place |

use super::{Hashes, Item, Kind, Step, hash};

/// The hash of the place of the outermost item.
const ROOT: u64 = 0;

/// A hash for each place in one encoding, and for each scalar together with its place.
pub(super) struct Footprints(Hashes);

impl Footprints {
    pub(super) fn of(root: &Item<'_>) -> Self {
        let mut footprints = Self(Hashes::default());
        footprints.add(ROOT, root);
        footprints
    }

    /// Parses the children one at a time, so that they need no memory.
    fn add(&mut self, place: u64, item: &Item<'_>) {
        self.0.insert(place);
        match item.kind {
            Kind::Null | Kind::Scalar => _ = self.0.insert(scalar_at(place, item)),
            Kind::Map => item.parse_entries().for_each(|(key, value)| self.add(place_under(place, &key), &value)),
            Kind::Array => item.parse_children().for_each(|element| self.add(place, &element)),
        }
    }

    /// Applies the table to `item`, which is a descendant of `root`, the outermost item of another encoding.
    pub(super) fn contains<'r>(&self, root: &'r Item<'r>, item: &Item<'_>) -> bool {
        let place = root.ancestors_of(item).fold(ROOT, |place, (_, step, _)| match step {
            Step::Key(key) => place_under(place, key),
            Step::Index(_) => place,
        });
        match item.kind {
            Kind::Null | Kind::Scalar => self.0.contains(&scalar_at(place, item)),
            Kind::Map => item.parse_entries().all(|(key, _)| self.0.contains(&place_under(place, &key))),
            Kind::Array => self.0.contains(&place),
        }
    }
}

fn place_under(map: u64, key: &Item<'_>) -> u64 {
    hash(("key", map, key.hash))
}

fn scalar_at(place: u64, scalar: &Item<'_>) -> u64 {
    hash(("scalar", place, scalar.hash))
}
