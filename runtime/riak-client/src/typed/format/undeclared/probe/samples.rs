//! [`Samples`]: the items of an encoded value that the program's type writes differently each time.
//!
//! The type reads and writes the same input several times. The first result is the *baseline*, and each further one is
//! a *sample*. Each item that is passed to a method in this file has to be a part of the baseline.

use super::differences::{Aspect, Comparison, Difference};
use super::{ByHash, Hashes, Item, Kind, Movement, VARIATION_SAMPLES, hash};

/// Enough samples to notice a nonce: even a single random byte is equal in all four with a chance of only 2^-32.
const FEW_SAMPLES: usize = 4;

/// How the samples so far differ from the baseline. Items are identified by the hashes of their addresses.
#[derive(Default)]
pub(super) struct Samples {
    count: usize,
    /// The arrays whose elements have certainly moved, as from `[1,2]` to `[2,1]`.
    reordered: Hashes,
    /// The arrays that have changed as from `[[1,2],[2,1]]` to `[[2,1],[1,2]]`. Either the outer array is a set, or
    /// both inner ones are.
    possibly_reordered: Hashes,
    differing_values: ByHash<DifferingValue>,
}

/// A value that differs from an item of the baseline. It is from the first sample that has differed there.
struct DifferingValue {
    hash: u64,
    /// How many samples have had this value.
    count: usize,
}

/// What the samples have in place of an item.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Sampled {
    /// All of them equal the baseline, or there is no sample yet.
    AsInBaseline,
    /// All of them differ from the baseline, and have the item with this hash.
    AlwaysOther(u64),
    /// The samples differ from each other.
    Varying,
}

impl Samples {
    pub(super) fn count(&self) -> usize {
        self.count
    }

    /// Records the differences of a `sample`. `None` stands for a sample without any.
    pub(super) fn add<'b, 's>(&mut self, baseline: &'b Item<'b>, sample: Option<&'s Item<'s>>) {
        self.count += 1;
        let Some(sample) = sample else { return };
        // Both outputs are for the same input, so any array that seems to have another order is a candidate for a set.
        let comparison = Comparison { is_set: &|_| true, is_atomic: &|_| false };
        for Difference { aspect, expected, actual, .. } in comparison.differences(baseline, sample) {
            let id = id_of(expected);
            match aspect {
                Aspect::Order if expected.movement_to(actual) == Movement::Certain => _ = self.reordered.insert(id),
                Aspect::Order => _ = self.possibly_reordered.insert(id),
                Aspect::Value => {
                    let first =
                        self.differing_values.entry(id).or_insert(DifferingValue { hash: actual.hash, count: 0 });
                    first.count += usize::from(first.hash == actual.hash);
                }
            }
        }
    }

    pub(super) fn value_at(&self, item: &Item<'_>) -> Sampled {
        match self.differing_values.get(&id_of(item)) {
            None => Sampled::AsInBaseline,
            Some(other) if other.count == self.count => Sampled::AlwaysOther(other.hash),
            Some(_) => Sampled::Varying,
        }
    }

    /// Reports whether the type changes the order of an array by itself. Returns `None` if that takes more samples to
    /// tell.
    pub(super) fn is_set(&self, array: &Item<'_>) -> Option<bool> {
        if self.reordered.contains(&id_of(array)) {
            Some(true)
        } else if self.possibly_reordered.contains(&id_of(array)) {
            // `[[1,2],[2,1]]` has become `[[2,1],[1,2]]`. If the inner arrays are the sets, each changes on its own, so
            // some sample has `[[1,2],[1,2]]`. If no inner array has changed on its own in many samples, the outer
            // array is the set.
            (self.count >= VARIATION_SAMPLES).then(|| !self.has_reordered_descendant(array))
        } else {
            (self.count >= samples_needed_for_order(array)).then_some(false)
        }
    }

    fn has_reordered_descendant(&self, item: &Item<'_>) -> bool {
        let is_reordered = |it| [&self.reordered, &self.possibly_reordered].iter().any(|all| all.contains(&id_of(it)));
        item.children()
            .iter()
            .any(|child| child.has_arrays && (is_reordered(child) || self.has_reordered_descendant(child)))
    }
}

fn id_of(item: &Item<'_>) -> u64 {
    hash(item.address())
}

/// Returns how many samples are needed to rule out that `actual` differs from the `expected` item of the baseline only
/// by chance.
pub(super) fn samples_needed_for_value(expected: &Item<'_>, actual: &Item<'_>) -> usize {
    if expected.kind == Kind::Array && expected.child_count() == actual.child_count() {
        // `[[1,"x"],[2,"y"]]` and `[[2,"p"],[1,"q"]]` may be two orders of a `HashSet` whose elements have a nonce.
        samples_needed_for_order(expected).max(FEW_SAMPLES)
    } else if is_anagram(expected, actual) {
        // `"rw"` and `"wr"` may be a `HashSet` that is written as one text.
        VARIATION_SAMPLES
    } else {
        FEW_SAMPLES
    }
}

/// Reports whether `text` is a text, and `other` has the same bytes in any order.
pub(super) fn is_anagram(text: &Item<'_>, other: &Item<'_>) -> bool {
    let unordered_bytes = |item: &Item<'_>| item.bytes.iter().map(hash).fold(0, u64::wrapping_add);
    text.bytes.len() == other.bytes.len() && text.is_string() && unordered_bytes(text) == unordered_bytes(other)
}

/// Returns how many samples show that `array` is no `HashSet`. A set of two elements keeps its order in each sample
/// with a chance of 1/2, and so in all 40 `VARIATION_SAMPLES` with a chance of 2^-40. Each further element at least
/// halves the chance for one sample, so `n` elements need 40/(n-1) samples.
fn samples_needed_for_order(array: &Item<'_>) -> usize {
    let distinct: Hashes = array.children().iter().take(VARIATION_SAMPLES).map(|it| it.unordered_hash).collect();
    VARIATION_SAMPLES.div_ceil(distinct.len().max(2) - 1)
}
