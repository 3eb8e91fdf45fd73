//! [`Prober::compare`]: decides whether two encodings that the program's type has written stand for the same value.
//!
//! The expected encoding is a part of a *baseline*: what the type has written after reading an input. The actual one can differ
//! from it through chance or time. So the type reads and writes that input again, as often as needed. Each result is a *sample*.
//! All methods in this file take samples when they need them, and share them with later calls.
//!
//! | expected | actual | samples | because of | agreement |
//! |--|--|--|--|--|
//! | `[1,2]` | `[2,1]` | `[1,2]`, `[2,1]` | a `HashSet` | [`Agreement::Equal`] |
//! | `5` | `0` | `0` | `skip_deserializing`, in a value that the program has just encoded | [`Agreement::Equal`] |
//! | `"x7"` | `"k2"` | `"p9"`, `"a4"` | a nonce | [`Agreement::EqualWhereComparable`] |
//! | `10` | `11` | `12`, `12`, … | a clock as a default | [`Agreement::Unclear`] |
//! | `1` | `2` | `1`, `1`, … | another value | [`Agreement::Different`] |

use std::cell::Ref;

use super::differences::{Aspect, Comparison, Difference};
use super::samples::{Sampled, Samples, samples_to_reorder};
use super::{Input, Item, Kind, Prober, VARIATION_SAMPLES, hash};

/// Enough samples to notice a nonce. With two, a random byte would be equal too often.
const FEW_SAMPLES: usize = 4;

/// From the best agreement to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Agreement {
    Equal,
    /// The encodings differ only in members that the type writes differently each time.
    EqualWhereComparable,
    /// The samples equal neither encoding, as after a clock has ticked twice. So the cause of the difference is unknown.
    Unclear,
    Different,
}

/// In which arrays another order is no difference.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Unordered {
    Sets,
    AllArrays,
}

impl<'v> Prober<'v> {
    /// Applies the table to each difference, and returns the worst agreement.
    pub(crate) fn compare<'a>(&self, expected: &'v Item<'v>, actual: &'a Item<'a>, unordered: Unordered) -> Agreement {
        let is_set = |array: &Item<'_>| unordered == Unordered::AllArrays || self.is_set(array);
        let judge = |difference: Difference<'v, 'a>| match difference.aspect {
            Aspect::Order if is_set(difference.expected) => Agreement::Equal,
            Aspect::Order => Agreement::Different,
            Aspect::Value => self.judge_value(difference.expected, difference.actual),
        };
        let is_atomic = |item: &Item<'_>| self.samples(item).value_at(item) != Sampled::Same;
        let differences = Comparison { is_set: &is_set, is_atomic: &is_atomic }.differences(expected, actual);
        differences.into_iter().map(judge).max().unwrap_or(Agreement::Equal)
    }

    /// Takes samples until one explains the difference, or until there are enough.
    fn judge_value(&self, expected: &Item<'_>, actual: &Item<'_>) -> Agreement {
        let needs_sample = || self.samples(expected).count() < samples_needed(expected, actual);
        loop {
            let sampled = self.samples(expected).value_at(expected);
            match sampled {
                Sampled::Varying => return Agreement::EqualWhereComparable,
                Sampled::Other(hash) if hash == actual.hash => return Agreement::Equal,
                _ if needs_sample() => self.take_sample(expected),
                Sampled::Other(_) => return Agreement::Unclear,
                Sampled::Same => return Agreement::Different,
            }
        }
    }

    /// Reports whether two items differ at most in the order of maps and sets. Unlike in `compare`, a nonce is a difference.
    pub(crate) fn is_same<'a>(&self, expected: &'v Item<'v>, actual: &'a Item<'a>) -> bool {
        let is_set = |array: &Item<'_>| self.is_set(array);
        let differences = || Comparison { is_set: &is_set, is_atomic: &|_| false }.differences(expected, actual);
        expected.unordered_hash == actual.unordered_hash
            && differences().iter().all(|it| it.aspect == Aspect::Order && is_set(it.expected))
    }

    /// Reports whether the type changes the order of a written array by itself, so that two orders stand for the same value.
    pub(crate) fn is_set(&self, array: &Item<'_>) -> bool {
        loop {
            if let Some(is_set) = self.samples(array).is_set(array) {
                return is_set;
            }
            self.take_sample(array);
        }
    }

    /// Reports whether a written scalar or array of bytes changes in one round trip, as it does if it is encrypted with a nonce.
    pub(crate) fn has_nonce(&self, written: &Item<'_>) -> bool {
        // A struct around such a member changes too, but its other members can be compared.
        let is_bytes = written.kind == Kind::Array && written.parse_children().all(|byte| byte.is_integer());
        if written.is_container() && !is_bytes {
            return false;
        }
        if self.samples(written).count() == 0 {
            self.take_sample(written);
        }
        let samples = self.samples(written);
        [written].into_iter().chain(written.children()).any(|item| samples.value_at(item) != Sampled::Same)
    }

    /// Returns the samples of the baseline that contains `written`.
    fn samples(&self, written: &Item<'_>) -> Ref<'_, Samples> {
        self.input_of(written).samples.borrow()
    }

    /// Adds a sample of the baseline that contains `written`. If the type cannot read the input, the sample counts as equal.
    pub(super) fn take_sample(&self, written: &Item<'_>) {
        let Input { root, baseline, samples, .. } = self.input_of(written);
        let bytes = self.recode(root.bytes).filter(|bytes| *bytes != *baseline.bytes);
        let sample = bytes.as_ref().and_then(|bytes| Item::parse(baseline.notation(), bytes));
        samples.borrow_mut().add(baseline, sample.as_ref());
    }
}

/// Returns how many samples have to be equal before an item counts as constant.
fn samples_needed(expected: &Item<'_>, actual: &Item<'_>) -> usize {
    let unordered_bytes = |item: &Item<'_>| item.bytes.iter().map(hash).fold(0, u64::wrapping_add);
    if expected.kind == Kind::Array && expected.child_count() == actual.child_count() {
        // `[[1,"x"],[2,"y"]]` and `[[2,"p"],[1,"q"]]` may be two orders of a `HashSet` whose elements have a nonce.
        samples_to_reorder(expected).max(FEW_SAMPLES)
    } else if expected.is_string() && unordered_bytes(expected) == unordered_bytes(actual) {
        // `"rw"` and `"wr"` may be a `HashSet` that is written as one text. It has the same order in half of the samples.
        VARIATION_SAMPLES
    } else {
        FEW_SAMPLES
    }
}
