//! [`Agreement::between`]: decides whether two outputs of the program's type stand for the same value.
//!
//! An *output* is what the type writes after reading an input. The *expected* output is that of a [`Baseline`], and the
//! *actual* one is that for another input. They can also differ through chance or time. So a difference counts only if
//! it is not explained by the *samples*, which are further outputs for the input of the baseline:
//!
//! | expected | actual | samples | because of | agreement |
//! |--|--|--|--|--|
//! | `[1,2]` | `[2,1]` | `[1,2]`, `[2,1]` | a `HashSet` | [`Agreement::Equal`] |
//! | `5` | `0` | `0` | a field that the type writes, but always reads as `0` | [`Agreement::Equal`] |
//! | `"x7"` | `"k2"` | `"p9"`, `"a4"` | a nonce | [`Agreement::EqualWhereComparable`] |
//! | `10` | `11` | `12`, `12`, … | the present time as a default | [`Agreement::Unclear`] |
//! | `1` | `2` | `1`, `1`, … | another value | [`Agreement::Different`] |

use super::differences::{Aspect, Comparison, Difference};
use super::samples::{Sampled, Samples, is_anagram, samples_needed_for_value};
use super::{Baseline, Item};

/// From the best agreement to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Agreement {
    Equal,
    /// The outputs differ only in members that the type writes differently each time.
    EqualWhereComparable,
    /// The samples have a third value, so it is unknown why the outputs differ.
    Unclear,
    Different,
}

/// The arrays whose order a comparison ignores.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Unordered {
    Sets,
    AllArrays,
}

impl Agreement {
    /// Lets the type read `input`, and compares the output with the `expected` one.
    pub(crate) fn after_reading(expected: &Baseline<'_>, input: &[u8]) -> Self {
        let actual = expected.recoder.recode(input);
        actual.map_or(Self::Different, |actual| Self::between(expected, &actual, Unordered::Sets))
    }

    pub(super) fn between(expected: &Baseline<'_>, actual: &[u8], unordered: Unordered) -> Self {
        if actual == expected.output.bytes {
            return Self::Equal;
        }
        let Some(actual) = Item::parse(expected.output.notation(), actual) else { return Self::Different };
        let count_before = expected.sample_count();
        expected.sample_until(|samples| {
            let agreement = Judge { samples, unordered }.worst_agreement(expected.output, &actual)?;
            // A default may be the present time. If the clock has just ticked, `actual` differs from all earlier
            // samples too. So `Different` is final only with at least one sample that is newer than `actual`.
            let has_newer_sample = samples.count() > count_before;
            (agreement != Self::Different || has_newer_sample).then_some(agreement)
        })
    }
}

/// Applies the table. Each method returns `None` if it needs more samples. That ends, because none needs more than
/// `VARIATION_SAMPLES`.
struct Judge<'s> {
    samples: &'s Samples,
    unordered: Unordered,
}

impl Judge<'_> {
    fn worst_agreement<'e, 'a>(&self, expected: &'e Item<'e>, actual: &'a Item<'a>) -> Option<Agreement> {
        let comparison = Comparison {
            // While it is unknown whether an array is a set, it counts as one. `agreement` then returns `None` for its
            // order.
            is_set: &|array| self.is_unordered(array).unwrap_or(true),
            // The samples say nothing about the inside of an item that varies as a whole.
            is_atomic: &|item| self.samples.value_at(item) != Sampled::AsInBaseline,
        };
        let differences = comparison.differences(expected, actual);
        differences.iter().try_fold(Agreement::Equal, |worst, difference| Some(worst.max(self.agreement(difference)?)))
    }

    fn agreement(&self, &Difference { aspect, expected, actual, .. }: &Difference<'_, '_>) -> Option<Agreement> {
        if aspect == Aspect::Order {
            return Some(if self.is_unordered(expected)? { Agreement::Equal } else { Agreement::Different });
        }
        let has_enough_samples = || self.samples.count() >= samples_needed_for_value(expected, actual);
        match self.samples.value_at(expected) {
            // A `HashSet` that is written as one text.
            Sampled::Varying if is_anagram(expected, actual) => Some(Agreement::Equal),
            // A nonce.
            Sampled::Varying => Some(Agreement::EqualWhereComparable),
            // A field that is always read as `0`.
            Sampled::AlwaysOther(hash) if hash == actual.hash => Some(Agreement::Equal),
            // In the last two cases, a further sample could still show that the value varies.
            Sampled::AlwaysOther(_) => has_enough_samples().then_some(Agreement::Unclear),
            Sampled::AsInBaseline => has_enough_samples().then_some(Agreement::Different),
        }
    }

    fn is_unordered(&self, array: &Item<'_>) -> Option<bool> {
        if self.unordered == Unordered::AllArrays { Some(true) } else { self.samples.is_set(array) }
    }
}
