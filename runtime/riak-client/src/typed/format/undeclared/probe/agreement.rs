//! [`Prober::compare`]: decides whether two encodings that the program's type has written stand for the same value.
//!
//! The encodings can differ although the values are equal: in the order of a map or a set, and in a member that is encrypted
//! with a nonce. To recognize such a member, the type reads and writes the expected value again, several times. Each result
//! is a *sample*. If the samples differ in a member, that member *varies*, and cannot be compared.

use super::{ByHash, Item, Kind, Prober, VARIATION_SAMPLES, hash};

/// How many samples have to be equal before an item counts as constant. With two, a random byte would be equal too often.
const FEW_SAMPLES: usize = 4;

/// From the best agreement to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Agreement {
    Equal,
    /// The encodings differ only in members that vary.
    EqualWhereComparable,
    Different,
}

impl<'v> Prober<'v> {
    /// Compares `expected` with what the type writes after reading `bytes`.
    pub(crate) fn read_back(&self, bytes: &[u8], expected: &'v Item<'v>) -> Agreement {
        if bytes == expected.bytes {
            return Agreement::Equal;
        }
        (self.codec.recode)(bytes).map_or(Agreement::Different, |actual| self.compare(expected, &actual))
    }

    /// Compares two whole values, of which `actual` is the output of a round trip. The worst of their differences decides.
    pub(super) fn compare(&self, expected: &'v Item<'v>, actual: &[u8]) -> Agreement {
        if actual == expected.bytes {
            return Agreement::Equal;
        }
        let Some(actual) = Item::parse(expected.notation(), actual) else { return Agreement::Different };
        let differences = self.differences(expected, &actual).into_iter();
        differences.map(|(expected, actual)| self.judge(expected, actual)).max().unwrap_or(Agreement::Equal)
    }

    /// Decides what it means that two encodings have these different items in the same place.
    fn judge(&self, expected: &Item<'_>, actual: &Item<'_>) -> Agreement {
        let first_sample = self.hash_in_sample(expected, 0);
        // A `HashSet` of two elements that is written as one text has the same order half of the time. So two items that
        // have the same bytes in another order get more samples.
        let unordered_hash = |item: &Item<'_>| item.bytes.iter().map(hash).fold(0, u64::wrapping_add);
        let count = if unordered_hash(expected) == unordered_hash(actual) { VARIATION_SAMPLES } else { FEW_SAMPLES };
        let varies = || (1..count).any(|index| self.hash_in_sample(expected, index) != first_sample);
        if first_sample == actual.hash {
            // For example, `expected` is a `5` with `skip_deserializing`, which the type reads as `0` from either encoding.
            Agreement::Equal
        } else if expected.kind == actual.kind && varies() {
            Agreement::EqualWhereComparable
        } else {
            Agreement::Different
        }
    }

    /// Reports whether a written item is a scalar or an array of bytes that is encrypted with a nonce.
    pub(crate) fn has_nonce(&self, written: &'v Item<'v>) -> bool {
        let varies = |item: &Item<'_>| self.hash_in_sample(item, 0) != item.hash;
        // A struct around such a member varies too, but its other members can be compared.
        let is_bytes = written.kind == Kind::Array && written.parse_children().all(|byte| byte.is_integer());
        (!written.is_container() || is_bytes) && (varies(written) || written.children().iter().any(varies))
    }

    /// Returns the hash of what the sample with this index has in place of an item.
    fn hash_in_sample(&self, item: &Item<'_>, index: usize) -> u64 {
        let input = self.input_of(item);
        let sample = input.samples[index].get_or_init(|| self.take_sample(input.root).unwrap_or_default());
        sample.get(&hash(item.address())).copied().unwrap_or(item.hash)
    }

    /// Returns the hash of each item in which a new sample differs from `root`, by the address of the item in `root`.
    fn take_sample(&self, root: &'v Item<'v>) -> Option<ByHash<u64>> {
        let sample = (self.codec.recode)(root.bytes)?;
        let sample = Item::parse(root.notation(), &sample)?;
        let differences = self.differences(root, &sample).into_iter();
        Some(differences.map(|(in_root, in_sample)| (hash(in_root.address()), in_sample.hash)).collect())
    }
}
