//! [`Prober`]: finds out how the program's type reads an item of an encoded value, by trying it.
//!
//! `serde` does not tell which fields a type declares. So a *probe* makes an [`Edit`] to one item, decodes the whole value as
//! the type, and encodes it again. It compares this output with the *baseline*, which is the output without the edit. For
//! example, if `{"a":1,"zip":"x"}` and `{"a":1,"zip":"junk"}` both have the output `{"a":1}`, the type ignores `zip`.
//!
//! This file runs probes and caches their effects. [`questions`], [`lost_values`] and [`shape`] interpret the effects.
//!
//! Invariant: a write runs at most [`MAX_PROBES`] probes, so that its time is linear in the size of the value.

mod agreement;
mod differences;
mod edit;
mod lost_values;
mod questions;
mod shape;

use std::cell::{OnceCell, RefCell};
use std::hash::Hash;

pub(super) use self::agreement::Agreement;
use self::edit::Edit;
pub(super) use self::shape::Shape;
use super::{ByHash, Codec, Entry, Item, JUNK, Kind, Step, VARIATION_SAMPLES, has_junk, hash, tokens};

const MAX_PROBES: usize = 512;

/// What an [`Edit`] does to the output.
#[derive(Clone, Copy, PartialEq)]
enum Effect {
    /// The type cannot read the edited value.
    Refused,
    /// The output equals the baseline.
    Ignored,
    /// The output contains the text of [`Edit::Junk`].
    JunkWritten,
    /// The output differs from the baseline in another way.
    Changed,
    /// The write has run too many probes. The caller has to assume the effect with which no data can be lost.
    Unknown,
}

/// A whole encoded value, whose items can be probed.
struct Input<'v> {
    root: &'v Item<'v>,
    baseline: &'v Item<'v>,
    /// The cache of `hash_in_sample`.
    samples: [OnceCell<ByHash<u64>>; VARIATION_SAMPLES],
}

pub(super) struct Prober<'v> {
    codec: Codec,
    inputs: Vec<Input<'v>>,
    effects: RefCell<ByHash<Effect>>,
}

impl<'v> Prober<'v> {
    /// Each of `siblings` has a stored value, and what the type writes after reading it. `new` is the value to write.
    pub(super) fn new(codec: Codec, siblings: &'v [[Item<'v>; 2]], new: &'v Item<'v>) -> Self {
        let input = |root, baseline| Input { root, baseline, samples: [const { OnceCell::new() }; VARIATION_SAMPLES] };
        // A value that the type has written is its own baseline.
        let inputs = siblings.iter().flat_map(|[stored, written]| [input(stored, written), input(written, written)]);
        Self { codec, inputs: inputs.chain([input(new, new)]).collect(), effects: RefCell::default() }
    }

    /// Returns the whole value that contains `item`.
    pub(super) fn root_of(&self, item: &Item<'_>) -> &'v Item<'v> {
        self.input_of(item).root
    }

    pub(super) fn is_outermost(&self, item: &Item<'_>) -> bool {
        item.address() == self.root_of(item).address()
    }

    pub(super) fn is_exhausted(&self) -> bool {
        self.effects.borrow().len() >= MAX_PROBES
    }

    /// Items are identified by the address of their bytes, so this panics for an item from any other buffer.
    fn input_of(&self, item: &Item<'_>) -> &Input<'v> {
        let found = self.inputs.iter().find(|input| input.root.addresses().contains(&item.address()));
        found.expect("each item is a part of an input")
    }

    /// Returns the effect of an edit to `item`.
    ///
    /// One probe stands for all items that have the same [place](Self::place_of) and the same `group`. So `group` has to
    /// contain whatever else can change the effect, including the arguments of `edit`.
    fn effect(&self, item: &'v Item<'v>, edit: Edit<'v>, group: impl Hash) -> Effect {
        self.effect_at(self.place_of(item), item, edit, group)
    }

    fn effect_at(&self, place: u64, item: &'v Item<'v>, edit: Edit<'v>, group: impl Hash) -> Effect {
        let key = hash((place, item.kind, std::mem::discriminant(&edit), group));
        let cached = self.effects.borrow().get(&key).copied();
        if cached.is_some() || self.is_exhausted() {
            return cached.unwrap_or(Effect::Unknown);
        }
        let effect = self.probe(item, edit);
        self.effects.borrow_mut().insert(key, effect);
        effect
    }

    fn probe(&self, item: &'v Item<'v>, edit: Edit<'v>) -> Effect {
        let Input { root, baseline, .. } = self.input_of(item);
        let Some(output) = (self.codec.recode)(&edit.apply(root, item)) else { return Effect::Refused };
        let is_ignored = match edit {
            // `compare` uses these two edits to find sets. To end that recursion, they only count the items.
            Edit::RepeatChildren | Edit::AddUnknownKey => {
                tokens(baseline.notation(), &output).count() == baseline.tokens().count()
            }
            _ if has_junk(&output) => return Effect::JunkWritten,
            _ => self.compare(baseline, &output) != Agreement::Different,
        };
        if is_ignored { Effect::Ignored } else { Effect::Changed }
    }
}
