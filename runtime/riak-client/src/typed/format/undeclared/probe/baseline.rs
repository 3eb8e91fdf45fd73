//! [`Baseline`]: an input, what the program's type writes after reading it, and how that output varies.
//!
//! A type need not write the same bytes twice: a `HashSet` changes its order, and an encrypted member its nonce. To
//! find such items, a baseline lets the type read and write its input again. Each result is a *sample*.
//!
//! Samples are slow, so only [`Baseline::sample_until`] takes them, and only until a question can be answered. They are
//! kept for later questions. Each question in this file is about an item of the baseline's `output`:
//!
//! | item | `varies` | `has_nonce` | `has_varying_part` |
//! |--|--|--|--|
//! | an encrypted text | yes | yes | yes |
//! | an array of encrypted bytes | only its elements | yes | yes |
//! | a struct with an encrypted member | no | no | yes |

use std::cell::{OnceCell, RefCell};

use super::differences::{Aspect, Comparison};
use super::samples::{Sampled, Samples, is_anagram};
use super::{Item, Kind, Recoder, VARIATION_SAMPLES};

pub(crate) struct Baseline<'v> {
    pub(super) recoder: &'v Recoder,
    pub(super) input: &'v Item<'v>,
    pub(super) output: &'v Item<'v>,
    samples: RefCell<Samples>,
    is_output_readable: OnceCell<bool>,
}

impl<'v> Baseline<'v> {
    pub(super) fn new(recoder: &'v Recoder, input: &'v Item<'v>, output: &'v Item<'v>) -> Self {
        Self { recoder, input, output, samples: RefCell::default(), is_output_readable: OnceCell::new() }
    }

    /// Reports whether the type can read what it has written. It cannot if a required field has `skip_serializing`.
    pub(super) fn is_output_readable(&self) -> bool {
        *self.is_output_readable.get_or_init(|| self.recoder.recode(self.output.bytes).is_some())
    }

    pub(super) fn sample_count(&self) -> usize {
        self.samples.borrow().count()
    }

    /// Takes one sample after another while `answer` returns `None`.
    ///
    /// The loop has no limit, so `answer` has to return `Some` from a certain count on. It must not call this baseline,
    /// whose samples are borrowed meanwhile.
    pub(super) fn sample_until<T>(&self, answer: impl Fn(&Samples) -> Option<T>) -> T {
        let mut samples = self.samples.borrow_mut();
        loop {
            if let Some(answer) = answer(&samples) {
                return answer;
            }
            // A sample that equals the output need not be parsed. If the type fails, the sample counts as equal too.
            let bytes = self.recoder.recode(self.input.bytes).filter(|bytes| *bytes != *self.output.bytes);
            let sample = bytes.as_ref().and_then(|bytes| Item::parse(self.output.notation(), bytes));
            samples.add(self.output, sample.as_ref());
        }
    }

    /// Reports whether the type changes the order of an array by itself, so that two orders stand for the same value.
    pub(crate) fn is_set(&self, array: &Item<'_>) -> bool {
        self.sample_until(|samples| samples.is_set(array))
    }

    /// Reports whether `other`, which can be from any encoding, differs from `item` at most in the order of maps and
    /// sets.
    pub(crate) fn is_same<'o>(&self, item: &'v Item<'v>, other: &'o Item<'o>) -> bool {
        let is_set = |array: &Item<'_>| self.is_set(array);
        let differences = || Comparison { is_set: &is_set, is_atomic: &|_| false }.differences(item, other);
        item.unordered_hash == other.unordered_hash
            && differences().iter().all(|it| it.aspect == Aspect::Order && is_set(it.expected))
    }

    /// Reports whether a scalar or an array of bytes changes in each write, as it does if it is encrypted with a nonce.
    pub(crate) fn has_nonce(&self, item: &Item<'_>) -> bool {
        let is_bytes = || item.kind == Kind::Array && item.parse_children().all(|byte| byte.is_integer());
        // A single byte of a nonce can be equal by chance, so any byte that changes counts for the whole array.
        (!item.is_container() || is_bytes()) && (self.varies(item) || item.children().iter().any(|it| self.varies(it)))
    }

    /// Reports whether `other` is the `text` in another order, which the type changes by itself, as if it joins a
    /// `HashSet`. A small set often keeps its order by chance, so a no takes many samples.
    pub(crate) fn is_shuffled(&self, text: &Item<'_>, other: &Item<'_>) -> bool {
        is_anagram(text, other)
            && self.sample_until(|samples| {
                let varies = samples.value_at(text) != Sampled::AsInBaseline;
                (varies || samples.count() >= VARIATION_SAMPLES).then_some(varies)
            })
    }

    /// Reports whether `item` or any of its descendants differs in each write.
    pub(crate) fn has_varying_part(&self, item: &Item<'_>) -> bool {
        self.varies(item) || item.children().iter().any(|child| self.has_varying_part(child))
    }

    /// Reports whether the samples have another value in place of `item`. If only a member of a struct changes, that
    /// holds for the member, and not for the struct. It takes only one sample, and so can miss a single random
    /// byte.
    pub(super) fn varies(&self, item: &Item<'_>) -> bool {
        self.sample_until(|samples| (samples.count() > 0).then(|| samples.value_at(item) != Sampled::AsInBaseline))
    }
}
