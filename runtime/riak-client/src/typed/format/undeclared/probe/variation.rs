//! [`Prober::only_sets_are_reordered`]: proves that a difference in order is not the program's change.
//!
//! [`Prober::is_set`] gives one answer for all arrays at the same place. That answer can be wrong, as when an `untagged` enum has
//! both a `HashSet` and a `Vec`. So before a write keeps a stored order in place of a new one, each array has
//! to show that it is a set: the type reads and writes the unchanged stored value, until that array comes out in another order.

use super::{Hashes, Input, Item, Kind, Prober, VARIATION_SAMPLES, hash};

/// The arrays in the baseline of an [`Input`] that the type has written in different orders.
#[derive(Default)]
pub(super) struct VaryingArrays {
    /// The hashes of their addresses.
    found: Hashes,
    round_trips: usize,
}

impl<'v> Prober<'v> {
    /// Reports whether each array that `new` has in another order than `reencoded` changes its order by itself. `reencoded` is
    /// what the type has written for the `stored` item, and so a part of the baseline, in which arrays are found by address.
    pub(crate) fn only_sets_are_reordered(
        &self,
        stored: &Item<'_>,
        reencoded: &'v Item<'v>,
        new: &'v Item<'v>,
    ) -> bool {
        let Input { root, baseline, varying_arrays, .. } = self.input_of(stored);
        let (unexplained, mut varying) = (reordered_arrays(reencoded, new), varying_arrays.borrow_mut());
        while !unexplained.is_subset(&varying.found) && varying.round_trips < VARIATION_SAMPLES {
            varying.round_trips += 1;
            let bytes = (self.codec.recode)(root.bytes).unwrap_or_default();
            if let Some(sample) = Item::parse(baseline.notation(), &bytes) {
                varying.found.extend(reordered_arrays(baseline, &sample));
            }
        }
        unexplained.is_subset(&varying.found)
    }
}

/// Returns the hashes of the addresses of the arrays in `first`, at any depth, that `second` has in another order.
pub(super) fn reordered_arrays<'f, 's>(first: &'f Item<'f>, second: &'s Item<'s>) -> Hashes {
    let (mut found, mut pending) = (Hashes::default(), vec![(first, second)]);
    while let Some((first, second)) = pending.pop() {
        match first.kind {
            _ if first.hash == second.hash => {}
            Kind::Map => pending.extend(first.common_values(second)),
            _ if second.is_permutation_of(first) => {
                found.insert(hash(first.address()));
                pending.extend(sorted_elements(first).into_iter().zip(sorted_elements(second)));
            }
            _ => pending.extend(first.children().iter().zip(second.children())),
        }
    }
    found
}

/// Two permutations of an array give the same result.
fn sorted_elements<'v>(array: &'v Item<'v>) -> Vec<&'v Item<'v>> {
    let mut elements: Vec<_> = array.children().iter().collect();
    elements.sort_unstable_by_key(|element| (element.unordered_hash, element.hash));
    elements
}
