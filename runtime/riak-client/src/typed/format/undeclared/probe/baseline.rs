//! [`Baseline`]: what the program's type writes for an input, with the means to compare another encoding with it.
//!
//! Two encodings of one value can differ through chance or time. So a comparison lets the type read and write the input again, as
//! often as needed. Each result is a *sample*, and is kept for later comparisons. A difference counts only if no sample explains it:
//!
//! | expected | actual | samples | because of | agreement |
//! |--|--|--|--|--|
//! | `[1,2]` | `[2,1]` | `[1,2]`, `[2,1]` | a `HashSet` | [`Agreement::Equal`] |
//! | `5` | `0` | `0` | a field that the type writes, but always reads as `0` | [`Agreement::Equal`] |
//! | `"x7"` | `"k2"` | `"p9"`, `"a4"` | a nonce | [`Agreement::EqualWhereComparable`] |
//! | `10` | `11` | `12`, `12`, … | the present time as a default | [`Agreement::Unclear`] |
//! | `1` | `2` | `1`, `1`, … | another value | [`Agreement::Different`] |
//!
//! Each expected or written item in this file has to be a part of the baseline's output.

use std::cell::RefCell;

use super::differences::{Aspect, Comparison, Difference};
use super::samples::{Sampled, Samples, samples_to_compare};
use super::{Item, Kind, Recoder};

/// From the best agreement to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Agreement {
    Equal,
    /// The encodings differ only in members that the type writes differently each time.
    EqualWhereComparable,
    /// The samples have a third value, so it is unknown why the encodings differ.
    Unclear,
    Different,
}

/// In which arrays another order is no difference.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Unordered {
    Sets,
    AllArrays,
}

pub(crate) struct Baseline<'v> {
    pub(super) recoder: &'v Recoder,
    pub(super) input: &'v Item<'v>,
    pub(super) output: &'v Item<'v>,
    samples: RefCell<Samples>,
}

impl<'v> Baseline<'v> {
    pub(super) fn new(recoder: &'v Recoder, input: &'v Item<'v>, output: &'v Item<'v>) -> Self {
        Self { recoder, input, output, samples: RefCell::default() }
    }

    /// Compares the output with what the type writes after reading `other_input`. The worst difference decides.
    pub(crate) fn agreement_with(&self, other_input: &[u8]) -> Agreement {
        let Some(actual) = self.recoder.recode(other_input) else { return Agreement::Different };
        let judged = self.judge_differences(&actual, Unordered::Sets);
        judged.into_iter().map(|(_, agreement)| agreement).max().unwrap_or(Agreement::Equal)
    }

    /// Returns the items of the output that certainly differ in the `actual` encoding.
    pub(super) fn changed_items(&self, actual: &[u8], unordered: Unordered) -> Vec<&'v Item<'v>> {
        let find = || -> Vec<_> {
            let judged = self.judge_differences(actual, unordered).into_iter();
            judged.filter(|&(_, agreement)| agreement == Agreement::Different).map(|(item, _)| item).collect()
        };
        let earlier_samples = self.samples.borrow().count();
        let changed = find();
        if changed.is_empty() || self.samples.borrow().count() > earlier_samples {
            return changed;
        }
        // A default may be the present time. If that has advanced from 10 to 11 since the last sample, only a new sample has it.
        self.take_sample();
        find()
    }

    /// Applies the table to each item of the output that differs in the `actual` encoding.
    fn judge_differences(&self, actual: &[u8], unordered: Unordered) -> Vec<(&'v Item<'v>, Agreement)> {
        if actual == self.output.bytes {
            return Vec::new();
        }
        let Some(actual) = &Item::parse(self.output.notation(), actual) else {
            return vec![(self.output, Agreement::Different)];
        };
        let is_set = |array: &Item<'_>| unordered == Unordered::AllArrays || self.is_set(array);
        // The samples say nothing about the inside of an item that varies as a whole.
        let is_atomic = |item: &Item<'_>| self.samples.borrow().value_at(item) != Sampled::Same;
        let judge = |Difference { aspect, expected, actual, .. }| match aspect {
            Aspect::Order if is_set(expected) => (expected, Agreement::Equal),
            Aspect::Order => (expected, Agreement::Different),
            Aspect::Value => (expected, self.judge_value(expected, actual)),
        };
        let comparison = Comparison { is_set: &is_set, is_atomic: &is_atomic };
        loop {
            let earlier_samples = self.samples.borrow().count();
            let judged = comparison.differences(self.output, actual).into_iter().map(judge).collect();
            // New samples may have shown that an item varies as a whole, which makes the differences inside it meaningless. The
            // loop ends, because no difference needs more than `VARIATION_SAMPLES`.
            if self.samples.borrow().count() == earlier_samples {
                return judged;
            }
        }
    }

    /// Takes samples until one explains the difference, or until there are enough.
    fn judge_value(&self, expected: &Item<'_>, actual: &Item<'_>) -> Agreement {
        let needs_sample = || self.samples.borrow().count() < samples_to_compare(expected, actual);
        loop {
            let sampled = self.samples.borrow().value_at(expected);
            match sampled {
                Sampled::Varying => return Agreement::EqualWhereComparable,
                Sampled::Other(hash) if hash == actual.hash => return Agreement::Equal,
                _ if needs_sample() => self.take_sample(),
                Sampled::Other(_) => return Agreement::Unclear,
                Sampled::Same => return Agreement::Different,
            }
        }
    }

    /// Reports whether two items differ at most in the order of maps and sets. Another nonce is a difference here.
    pub(crate) fn is_same<'a>(&self, expected: &'v Item<'v>, actual: &'a Item<'a>) -> bool {
        let is_set = |array: &Item<'_>| self.is_set(array);
        let differences = || Comparison { is_set: &is_set, is_atomic: &|_| false }.differences(expected, actual);
        expected.unordered_hash == actual.unordered_hash
            && differences().iter().all(|it| it.aspect == Aspect::Order && is_set(it.expected))
    }

    /// Reports whether the type changes the order of a written array by itself, so that two orders stand for the same value.
    pub(crate) fn is_set(&self, array: &Item<'_>) -> bool {
        loop {
            if let Some(is_set) = self.samples.borrow().is_set(array) {
                return is_set;
            }
            self.take_sample();
        }
    }

    /// Reports whether a written scalar or array of bytes changes in one round trip, as it does if it is encrypted with a nonce.
    pub(crate) fn has_nonce(&self, written: &Item<'_>) -> bool {
        // A struct around such a member changes too, but its other members can be compared.
        let is_bytes = written.kind == Kind::Array && written.parse_children().all(|byte| byte.is_integer());
        if written.is_container() && !is_bytes {
            return false;
        }
        if self.samples.borrow().count() == 0 {
            self.take_sample();
        }
        let samples = self.samples.borrow();
        [written].into_iter().chain(written.children()).any(|item| samples.value_at(item) != Sampled::Same)
    }

    /// If the type cannot read the input, the sample counts as equal to the output.
    fn take_sample(&self) {
        let bytes = self.recoder.recode(self.input.bytes).filter(|bytes| *bytes != *self.output.bytes);
        let sample = bytes.as_ref().and_then(|bytes| Item::parse(self.output.notation(), bytes));
        self.samples.borrow_mut().add(self.output, sample.as_ref());
    }
}
