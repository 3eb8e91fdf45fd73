//! [`Prober`]: finds out how the program's type reads one item of an encoded value, by trying it.
//!
//! `serde` does not tell which fields a type declares. So a *probe* makes an [`Edit`] to one item, decodes the result as the
//! type, and encodes it again. It compares this *output* with the *baseline*, which is the output without the edit. For
//! example, if `{"a":1,"zip":"x"}` and `{"a":1,"zip":"junk"}` both have the output `{"a":1}`, the type ignores `zip`.
//!
//! Each item gets its own probes, because two rows of a list can look alike and still have different types, as the variants of an
//! enum do. A *budget* limits the bytes that all probes of a write decode, so that its time stays linear.
//!
//! Each row of this table calls the rows below it:
//!
//! | files | job |
//! |--|--|
//! | [`fields`], [`containers`] | answer the questions of other modules, such as [`is_unused_field`] |
//! | this one | caches the probes, and counts the budget |
//! | [`run`], [`edit`] | run one probe |
//! | [`excerpt`], [`level`], [`outline`] | make a small copy of a large value, so that a probe is fast |
//! | [`agreement`], [`samples`], [`differences`] | compare an output with the baseline |

mod agreement;
mod containers;
mod differences;
mod edit;
mod excerpt;
mod fields;
mod level;
mod outline;
mod run;
mod samples;

use std::cell::{Cell, OnceCell, RefCell};

pub(super) use self::agreement::{Agreement, Unordered};
pub(super) use self::containers::{is_collection, is_struct, keeps_order};
use self::edit::{Edit, Effect};
use self::excerpt::{Excerpt, Excerpts};
pub(super) use self::fields::{
    accepts_array, can_be_removed, is_alias, is_default, is_ignored, is_read_like, is_unused_field,
};
use self::samples::Samples;
use super::{Blob, ByHash, Codec, Entry, Hashes, Item, JUNK, Kind, Movement, Part, RoundTrip, Step, VARIATION_SAMPLES};
use super::{ValueFault, has_junk, hash, refusal};

/// How many bytes the probes of any write may decode.
const MIN_BUDGET: usize = 128 << 20;

/// How many more bytes the probes may decode for each byte of the stored, the reencoded and the new form.
const BUDGET_PER_BYTE: usize = 64;

pub(super) struct Prober<'v> {
    codec: Codec,
    /// The new value, and then each stored sibling.
    inputs: Vec<Input<'v>>,
    /// How many bytes may still be decoded.
    budget: Cell<usize>,
    /// The cache of [`Prober::effect`].
    effects: RefCell<ByHash<Effect>>,
    excerpts: Excerpts<'v>,
}

/// A whole encoded value, whose items can be probed.
struct Input<'v> {
    root: &'v Item<'v>,
    /// What the type writes after reading `root`.
    baseline: &'v Item<'v>,
    samples: RefCell<Samples>,
    /// The cache of [`Prober::reads_own_output`].
    is_baseline_readable: OnceCell<bool>,
}

impl<'v> Prober<'v> {
    /// Returns a prober for the items of the stored and the reencoded `siblings`, and for those of the `new` value.
    pub(super) fn new(codec: Codec, siblings: &'v [RoundTrip<Item<'v>>], new: &'v Item<'v>) -> Self {
        // The type has written the new value, so that value is its own baseline.
        let forms = [(new, new)].into_iter().chain(siblings.iter().map(|it| (&it.stored, &it.reencoded)));
        let size: usize = forms.clone().map(|(root, baseline)| root.bytes.len() + baseline.bytes.len()).sum();
        let input = |(root, baseline)| Input {
            root,
            baseline,
            samples: RefCell::default(),
            is_baseline_readable: OnceCell::new(),
        };
        Self {
            codec,
            inputs: forms.map(input).collect(),
            budget: Cell::new(MIN_BUDGET.saturating_add(size.saturating_mul(BUDGET_PER_BYTE))),
            effects: RefCell::default(),
            excerpts: Excerpts::default(),
        }
    }

    /// Returns the `result` of a write, or a refusal if the budget is used up, because probes have then had wrong effects.
    pub(super) fn unless_exhausted<T>(&self, result: Result<T, ValueFault>) -> Result<T, ValueFault> {
        if self.is_exhausted() { Err(refusal::too_many_probes()) } else { result }
    }

    fn is_exhausted(&self) -> bool {
        self.budget.get() == 0
    }

    /// Decodes `bytes` as the type, and encodes the result. Returns `None` if that fails, or if the budget is used up.
    pub(super) fn recode(&self, bytes: &[u8]) -> Option<Blob> {
        self.budget.update(|budget| budget.saturating_sub(bytes.len()));
        if self.is_exhausted() { None } else { (self.codec.recode)(bytes) }
    }

    /// Returns the whole value that contains `item`.
    pub(super) fn root_of(&self, item: &Item<'_>) -> &'v Item<'v> {
        let Input { root, baseline, .. } = self.input_of(item);
        if root.contains(item) { root } else { baseline }
    }

    pub(super) fn is_outermost(&self, item: &Item<'_>) -> bool {
        item.address() == self.root_of(item).address()
    }

    fn input_of(&self, item: &Item<'_>) -> &Input<'v> {
        let has_item = |it: &&Input<'v>| it.root.contains(item) || it.baseline.contains(item);
        self.inputs.iter().find(has_item).expect("each item is a part of an input or its baseline")
    }

    /// Reports whether the type can read what it writes for the stored value that contains `item`.
    fn reads_own_output(&self, item: &Item<'_>) -> bool {
        let input = self.input_of(item);
        *input.is_baseline_readable.get_or_init(|| self.recode(input.baseline.bytes).is_some())
    }

    /// Returns the effect of an edit to the stored item of `part`.
    fn effect(&self, part: Part<'v>, edit: Edit<'v>) -> Effect {
        let key = hash((part.stored.address(), edit.id()));
        if let Some(&effect) = self.effects.borrow().get(&key) {
            return effect;
        }
        // Without a budget the effect does not matter, because `unless_exhausted` refuses the write.
        let effect = if self.is_exhausted() { Effect::Refused } else { run::probe(part, edit) };
        self.effects.borrow_mut().insert(key, effect);
        effect
    }
}
