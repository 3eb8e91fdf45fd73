//! [`Prober::compare`]: decides whether two encodings that the program's type has written stand for the same value.
//!
//! The expected one is the *baseline*: what the type writes after reading an [`Input`]. To recognize members that differ each
//! time, the type reads and writes that input again, several times. Each result is a *sample*.
//!
//! | baseline | actual | samples | because of | agreement |
//! |--|--|--|--|--|
//! | `[1,2]` | `[2,1]` | not needed | a `HashSet` | [`Agreement::Equal`] |
//! | `5` | `0` | `0`, `0`, … | `skip_deserializing`, in a value that is its own baseline | [`Agreement::Equal`] |
//! | `"x7"` | `"k2"` | `"p9"`, `"a4"`, … | a nonce, or the present time as a default | [`Agreement::EqualWhereComparable`] |
//! | `1` | `2` | `1`, `1`, … | another value | [`Agreement::Different`] |

use super::{ByHash, Input, Item, Kind, Prober, VARIATION_SAMPLES, hash};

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
    /// Compares the `new` value with what the type writes after reading `bytes`.
    pub(crate) fn read_back(&self, bytes: &[u8], new: &'v Item<'v>) -> Agreement {
        if bytes == new.bytes {
            return Agreement::Equal;
        }
        (self.codec.recode)(bytes).map_or(Agreement::Different, |actual| self.compare(self.input_of(new), &actual))
    }

    /// Compares the baseline of `input` with the `actual` output of a round trip. The worst of their differences decides.
    pub(super) fn compare(&self, input: &Input<'v>, actual: &[u8]) -> Agreement {
        if actual == input.baseline.bytes {
            return Agreement::Equal;
        }
        let Some(actual) = Item::parse(input.baseline.notation(), actual) else { return Agreement::Different };
        let differences = self.differences(input.baseline, &actual).into_iter();
        differences.map(|(expected, actual)| self.judge(input, expected, actual)).max().unwrap_or(Agreement::Equal)
    }

    /// Applies the last three rows of the table to an `expected` item of the baseline, in whose place the output has `actual`.
    fn judge(&self, input: &Input<'v>, expected: &Item<'_>, actual: &Item<'_>) -> Agreement {
        // A `HashSet` of two elements that is written as one text has the same order half of the time. So two items that
        // have the same bytes in another order get more samples.
        let byte_set = |item: &Item<'_>| item.bytes.iter().map(hash).fold(0, u64::wrapping_add);
        let count = if byte_set(expected) == byte_set(actual) { VARIATION_SAMPLES } else { FEW_SAMPLES };
        let sample = |index| self.hash_in_sample(input, index, expected);
        if sample(0) == actual.hash {
            Agreement::Equal
        } else if expected.kind == actual.kind && (1..count).any(|index| sample(index) != sample(0)) {
            Agreement::EqualWhereComparable
        } else {
            Agreement::Different
        }
    }

    /// Reports whether a written scalar or array of bytes changes in one round trip, as it does if it is encrypted with a
    /// nonce. This is asked about many items, so it takes only one sample.
    pub(crate) fn has_nonce(&self, written: &'v Item<'v>) -> bool {
        let changes = |item: &Item<'_>| self.hash_in_sample(self.input_of(written), 0, item) != item.hash;
        // A struct around such a member changes too, but its other members can be compared.
        let is_bytes = written.kind == Kind::Array && written.parse_children().all(|byte| byte.is_integer());
        (!written.is_container() || is_bytes) && (changes(written) || written.children().iter().any(changes))
    }

    /// Returns the hash of what the sample with this index has in place of an `item` of the baseline.
    fn hash_in_sample(&self, input: &Input<'v>, index: usize, item: &Item<'_>) -> u64 {
        let sample = input.samples[index].get_or_init(|| self.take_sample(input).unwrap_or_default());
        sample.get(&hash(item.address())).copied().unwrap_or(item.hash)
    }

    /// Returns the hash of each item in which a new sample differs from the baseline, by the address of the baseline's item.
    /// Returns `None` if the type cannot read the input.
    fn take_sample(&self, Input { root, baseline, .. }: &Input<'v>) -> Option<ByHash<u64>> {
        let sample = (self.codec.recode)(root.bytes)?;
        let sample = Item::parse(baseline.notation(), &sample)?;
        let differences = self.differences(baseline, &sample).into_iter();
        Some(differences.map(|(in_baseline, in_sample)| (hash(in_baseline.address()), in_sample.hash)).collect())
    }
}
