//! [`WholeOutput::covers`]: checks that the program's type keeps no data in an excerpt that it loses in the whole value.
//!
//! An *excerpt* is a copy of a large value that lacks most of its rows. The *output* for either is what the type writes after
//! reading it. The two outputs are compared at the part that is to be probed:
//!
//! | stored part | in the whole output | in the output for the excerpt | is covered |
//! |--|--|--|--|
//! | `"10:00.000"` | `"10:00"` | `"10:00"` | yes |
//! | `"Paid"` | `"Other"` | `"Paid"` | no |
//!
//! If the part has no counterpart in the whole output, they are compared at the innermost container around it that has one:
//!
//! | stored part | in the whole output | in the output for the excerpt | is covered |
//! |--|--|--|--|
//! | the `zip` of `{"id":1,"zip":2}` | `{"id":1}` | `{"id":1}` | yes |
//! | the same | `{"id":1}` | `{"id":1,"zip":2}` | no |
//! | the `"b"` of the set `["b","a"]` | `["A","B"]` | `["B"]` | yes |

use super::{Baseline, Entry, Hashes, Item, Kind, Level, Part, Step, hash};

/// An index of the compared items of the whole output, with all their descendants. It keeps the check of each of 10,000 elements
/// of a set from reading that set again.
#[derive(Default)]
pub(super) struct WholeOutput {
    /// Each [`Place`], and each place together with an item that is there.
    hashes: Hashes,
}

/// A hash of the path from a compared item down to a descendant. It has no indexes, because an excerpt lacks rows. So in
/// `{"rows":[6,7]}`, the list and both numbers are at the place `rows`.
#[derive(Clone, Copy)]
struct Place(u64);

impl Place {
    fn below(self, key: &Item<'_>) -> Self {
        Self(hash(("key", self.0, key.hash)))
    }

    /// Returns the hash of a scalar at this place, or of the kind of a container at this place.
    fn with(self, item: &Item<'_>) -> u64 {
        hash(("item", self.0, if item.is_container() { hash(item.kind) } else { item.hash }))
    }
}

impl WholeOutput {
    /// Applies the tables to `part`. The `levels` lead to its row, and say which rows the `excerpt` lacks.
    pub(super) fn covers(&mut self, excerpt: &Baseline<'_>, levels: &[Level<'_>], part: Part<'_>) -> bool {
        let in_whole = part.reencoded.unwrap_or(part.reencoded_ancestor);
        let mut path = part.prober.root_of(in_whole).path_to(in_whole);
        for (step, level) in path.iter_mut().zip(levels) {
            if let Step::Index(index) = step {
                *index = level.reduced_position();
            }
        }
        let Some(in_excerpt) = excerpt.output.at(&path) else { return false };
        if in_excerpt.unordered_hash == in_whole.unordered_hash {
            return true;
        }
        let place = Place(hash(in_whole.address()));
        if !self.hashes.contains(&place.0) {
            self.insert(place, in_whole);
        }
        self.contains(place, in_excerpt, excerpt)
    }

    /// Parses the children one at a time, so that they need no memory.
    fn insert(&mut self, place: Place, item: &Item<'_>) {
        self.hashes.extend([place.0, place.with(item)]);
        match item.kind {
            Kind::Null | Kind::Scalar => {}
            Kind::Map => item.parse_entries().for_each(|(key, value)| self.insert(place.below(&key), &value)),
            Kind::Array => item.parse_children().for_each(|element| self.insert(place, &element)),
        }
    }

    /// Reports whether the whole output has `item` and all its descendants. `item` is a part of the output for the `excerpt`.
    fn contains<'e>(&self, place: Place, item: &'e Item<'e>, excerpt: &Baseline<'_>) -> bool {
        let has_entry = |Entry { key, value }: Entry<'e>| {
            let place = place.below(key);
            // A default such as `""` has no data. It is written for a field that the excerpt has emptied or left out.
            if value.is_blank() { self.hashes.contains(&place.0) } else { self.contains(place, value, excerpt) }
        };
        let has_children = || match item.kind {
            Kind::Map => item.entries().all(has_entry),
            _ => item.children().iter().all(|element| self.contains(place, element, excerpt)),
        };
        // A member with a nonce differs in each output.
        (self.hashes.contains(&place.with(item)) && has_children()) || excerpt.varies(item)
    }
}
