//! [`compare`]: decides whether a type has read two inputs as the same value, by comparing what it then writes.
//!
//! The two outputs can differ although the values are equal, for example in a member that is encrypted with a nonce. To
//! recognize such members, the type reads the first input again, several times. What it then writes is called a *sample*.

use std::cell::OnceCell;

use super::difference::{Difference, differences};
use super::{ByHash, Item, Prober, RoundTrip, VARIATION_SAMPLES, hash};

/// How many samples have to be equal before an item counts as constant. With two, a random byte would be equal too often.
const SAMPLES: usize = 4;

/// How two outputs of a type compare, apart from the order of maps and sets.
#[derive(PartialEq)]
pub(super) enum Agreement {
    Equal,
    /// They differ only in members that the type writes differently each time.
    EqualWhereComparable,
    Different,
}

/// Compares the output of `first` with the `second` output.
pub(super) fn compare<'v>(prober: &Prober<'v>, first: RoundTrip<'v>, second: &[u8]) -> Agreement {
    if second == first.output.bytes {
        return Agreement::Equal;
    }
    let Some(second) = Item::parse(first.output.notation(), second) else { return Agreement::Different };
    let samples = Samples { prober, first, taken: [const { OnceCell::new() }; VARIATION_SAMPLES] };
    let mut agreement = Agreement::Equal;
    for difference in differences(prober, first.output, &second) {
        match judge(&difference, &samples) {
            Agreement::Equal => {}
            Agreement::EqualWhereComparable => agreement = Agreement::EqualWhereComparable,
            Agreement::Different => return Agreement::Different,
        }
    }
    agreement
}

/// Decides whether one item in which the outputs differ shows that the values differ.
fn judge(&Difference { first, second }: &Difference<'_, '_>, samples: &Samples<'_, '_>) -> Agreement {
    // A `HashSet` of two elements that is written as one text has the same order half of the time. So if the items may be such
    // texts, more samples are needed.
    let count = if is_anagram(first, second) { VARIATION_SAMPLES } else { SAMPLES };
    let varies = || (1..count).any(|index| samples.hash_of(first, index) != samples.hash_of(first, 0));
    if samples.hash_of(first, 0) == second.hash {
        // For example, the first output has a `5` with `skip_deserializing`, and the type reads both inputs as `0`.
        Agreement::Equal
    } else if first.kind == second.kind && varies() {
        Agreement::EqualWhereComparable
    } else {
        Agreement::Different
    }
}

/// Reports whether two items have the same bytes in another order.
fn is_anagram(one: &Item<'_>, other: &Item<'_>) -> bool {
    let sum = |item: &Item<'_>| item.bytes.iter().map(hash).fold(0, u64::wrapping_add);
    sum(one) == sum(other)
}

/// The samples of the first input. Each is taken when it is first needed, because that decodes the whole value.
struct Samples<'p, 'v> {
    prober: &'p Prober<'v>,
    first: RoundTrip<'v>,
    /// A sample is stored as its differences from the first output. Each maps the address of an item in that output to the
    /// hash of the sample's item.
    taken: [OnceCell<ByHash<u64>>; VARIATION_SAMPLES],
}

impl Samples<'_, '_> {
    /// Returns the hash of what the sample with this index has in place of an item of the first output.
    fn hash_of(&self, item: &Item<'_>, index: usize) -> u64 {
        let sample = self.taken[index].get_or_init(|| self.take().unwrap_or_default());
        sample.get(&hash(item.address())).copied().unwrap_or(item.hash)
    }

    /// Returns `None` if the type cannot read the input.
    fn take(&self) -> Option<ByHash<u64>> {
        let sample = (self.prober.recode)(self.first.input.bytes)?;
        let sample = Item::parse(self.first.output.notation(), &sample)?;
        let differences = differences(self.prober, self.first.output, &sample);
        Some(differences.iter().map(|it| (hash(it.first.address()), it.second.hash)).collect())
    }
}
