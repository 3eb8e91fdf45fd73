//! [`Prober::compare`]: decides whether two encodings that the program's type has written stand for the same value.
//!
//! The expected one is the *baseline*: what the type has written after reading an [`Input`]. A difference from it may have no
//! other cause than chance or time. So the type reads and writes that input again, several times. Each result is a *sample*.
//!
//! | baseline | actual | samples | because of | agreement |
//! |--|--|--|--|--|
//! | `5` | `0` | `0`, `0`, … | `skip_deserializing`, in a value that is its own baseline | [`Agreement::Equal`] |
//! | `"x7"` | `"k2"` | `"p9"`, `"a4"`, … | a nonce | [`Agreement::EqualWhereComparable`] |
//! | `10` | `11` | `12`, `12`, … | a clock as a default | [`Agreement::Unclear`] |
//! | `1` | `2` | `1`, `1`, … | another value | [`Agreement::Different`] |
//!
//! Invariant: samples are taken after the actual encoding. Earlier ones would not show that a clock has ticked since.

use std::cell::LazyCell;
use std::ops::Deref;

use super::{ByHash, Input, Item, Kind, Prober, VARIATION_SAMPLES, hash};

/// Enough samples to notice a nonce. With two, a random byte would be equal too often.
const FEW_SAMPLES: usize = 4;

/// From the best agreement to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Agreement {
    Equal,
    /// The encodings differ only in members that the type writes differently each time.
    EqualWhereComparable,
    /// The type no longer writes the baseline, so the difference proves nothing.
    Unclear,
    Different,
}

/// The items in which a sample differs from the baseline. Maps the address of the baseline's item to the hash of the sample's.
pub(super) struct Sample(ByHash<u64>);

impl Sample {
    /// Returns the hash of what the sample has in place of an item of the baseline.
    fn hash_at(&self, item: &Item<'_>) -> u64 {
        self.0.get(&hash(item.address())).copied().unwrap_or(item.hash)
    }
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
        // Each sample decodes the whole value, so it is taken only if `judge` looks at it.
        let samples: [_; VARIATION_SAMPLES] = std::array::from_fn(|_| LazyCell::new(|| self.take_sample(input)));
        let differences = self.differences(input.baseline, &actual).into_iter();
        differences.map(|(expected, actual)| judge(expected, actual, &samples)).max().unwrap_or(Agreement::Equal)
    }

    /// Reports whether a written scalar or array of bytes changes in one round trip, as it does if it is encrypted with a
    /// nonce. This is asked about many items, so all of them share one sample.
    pub(crate) fn has_nonce(&self, written: &'v Item<'v>) -> bool {
        let input = self.input_of(written);
        let changes = |item: &Item<'_>| input.sample.get_or_init(|| self.take_sample(input)).hash_at(item) != item.hash;
        // A struct around such a member changes too, but its other members can be compared.
        let is_bytes = written.kind == Kind::Array && written.parse_children().all(|byte| byte.is_integer());
        (!written.is_container() || is_bytes) && (changes(written) || written.children().iter().any(changes))
    }

    /// The sample has no differences if the type cannot read the input.
    fn take_sample(&self, Input { root, baseline, .. }: &Input<'v>) -> Sample {
        let bytes = (self.codec.recode)(root.bytes).unwrap_or_default();
        let Some(sample) = Item::parse(baseline.notation(), &bytes) else { return Sample(ByHash::default()) };
        let differences = self.differences(baseline, &sample).into_iter();
        Sample(differences.map(|(in_baseline, in_sample)| (hash(in_baseline.address()), in_sample.hash)).collect())
    }
}

/// Applies the table to an item of the baseline, and the different item that the actual encoding has in its place.
fn judge(expected: &Item<'_>, actual: &Item<'_>, samples: &[impl Deref<Target = Sample>]) -> Agreement {
    let first_sample = samples[0].hash_at(expected);
    // The type writes `actual` even for the unchanged input, so nothing else has caused the difference.
    if first_sample == actual.hash {
        return Agreement::Equal;
    }
    // The item varies by itself, so its values cannot be compared.
    let mut later_samples = samples[1..samples_needed(expected, actual)].iter();
    if expected.kind == actual.kind && later_samples.any(|sample| sample.hash_at(expected) != first_sample) {
        return Agreement::EqualWhereComparable;
    }
    // The item is constant now. If it is no longer the expected one, a clock has ticked since the baseline.
    if first_sample == expected.hash { Agreement::Different } else { Agreement::Unclear }
}

/// Returns how many samples have to be equal before an item counts as constant.
fn samples_needed(expected: &Item<'_>, actual: &Item<'_>) -> usize {
    let unordered_hash = |item: &Item<'_>| item.bytes.iter().map(hash).fold(0, u64::wrapping_add);
    // The same bytes in another order may be a `HashSet` that is written as one text. With two elements, it has the same order
    // half of the time.
    if unordered_hash(expected) == unordered_hash(actual) { VARIATION_SAMPLES } else { FEW_SAMPLES }
}
