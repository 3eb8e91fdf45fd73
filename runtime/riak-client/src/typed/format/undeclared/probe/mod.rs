//! [`Prober`]: finds out how the program's type reads an item of an encoded value, by trying it.
//!
//! `serde` does not tell which fields a type declares. So a *probe* makes an [`Edit`] to one item, decodes the whole value as
//! the type, and encodes it again. It compares this output with the *baseline*, which is the output without the edit. For
//! example, if `{"a":1,"zip":"x"}` and `{"a":1,"zip":"junk"}` both have the output `{"a":1}`, the type ignores `zip`.
//!
//! The methods of the prober are in these files. Each row calls the rows below it, and `effect` and `compare` call back into
//! [`shape`] and [`order`]:
//!
//! | files | job | methods |
//! |--|--|--|
//! | [`fields`], [`values`], [`shape`], [`order`] | answer the questions of other modules | `is_unused_field`, `is_lost`, `is_set`, … |
//! | [`cache`], [`enums`] | share a probe between similar items | `effect` |
//! | this one, and [`edit`] | run one probe | `probe` |
//! | [`agreement`], [`differences`] | compare an output with the baseline | `compare` |
//! | [`variation`] | finds the arrays whose order is random, without an edit | `only_sets_are_reordered` |

mod agreement;
mod cache;
mod differences;
mod edit;
mod enums;
mod fields;
mod order;
mod shape;
mod values;
mod variation;

use std::cell::{OnceCell, RefCell};

pub(super) use self::agreement::Agreement;
use self::agreement::Sample;
use self::cache::{Place, Sharing};
use self::edit::{Edit, Effect};
use self::enums::Tagging;
use self::shape::Shape;
use self::variation::VaryingArrays;
use super::{
    Blob, ByHash, Codec, Entry, Hashes, Item, JUNK, Kind, RoundTrip, Step, VARIATION_SAMPLES, has_junk, hash, tokens,
};

/// A whole encoded value, whose items can be probed.
struct Input<'v> {
    root: &'v Item<'v>,
    baseline: &'v Item<'v>,
    /// The cache of [`Prober::has_nonce`].
    sample: OnceCell<Sample>,
    /// The cache of [`Prober::only_sets_are_reordered`].
    varying_arrays: RefCell<VaryingArrays>,
}

pub(super) struct Prober<'v> {
    codec: Codec,
    inputs: Vec<Input<'v>>,
    /// The caches of [`Prober::effect`], for probes that hold for one variant of an enum, and for the others.
    variant_effects: RefCell<ByHash<Effect>>,
    effects: RefCell<ByHash<Effect>>,
    /// The caches of [`Prober::tagging`] and [`Prober::variant_of`].
    taggings: RefCell<ByHash<Tagging>>,
    variants: RefCell<ByHash<Option<u64>>>,
    /// For each place, the values that [`Prober::is_among_first_values`] has admitted.
    first_values: RefCell<ByHash<Hashes>>,
}

impl<'v> Prober<'v> {
    /// Returns a prober for the items of each stored and each reencoded sibling, and for those of the `new` value.
    pub(super) fn new(codec: Codec, siblings: &'v [RoundTrip<Item<'v>>], new: &'v Item<'v>) -> Self {
        let input =
            |root, baseline| Input { root, baseline, sample: OnceCell::new(), varying_arrays: RefCell::default() };
        // A value that the type has written is its own baseline.
        let mut inputs = vec![input(new, new)];
        for RoundTrip { stored, reencoded } in siblings {
            inputs.extend([input(stored, reencoded), input(reencoded, reencoded)]);
        }
        Self {
            codec,
            inputs,
            variant_effects: RefCell::default(),
            effects: RefCell::default(),
            taggings: RefCell::default(),
            variants: RefCell::default(),
            first_values: RefCell::default(),
        }
    }

    /// Returns the whole value that contains `item`.
    pub(super) fn root_of(&self, item: &Item<'_>) -> &'v Item<'v> {
        self.input_of(item).root
    }

    pub(super) fn is_outermost(&self, item: &Item<'_>) -> bool {
        item.address() == self.root_of(item).address()
    }

    /// Items are identified by the address of their bytes, so this panics for an item from any other buffer.
    fn input_of(&self, item: &Item<'_>) -> &Input<'v> {
        let found = self.inputs.iter().find(|input| input.root.addresses().contains(&item.address()));
        found.expect("each item is a part of an input")
    }

    /// Runs a probe, without the cache.
    fn probe(&self, item: &'v Item<'v>, edit: Edit<'v>) -> Effect {
        if let Edit::ReverseElements = edit {
            return self.probe_reversal(item);
        }
        let input @ Input { root, baseline, .. } = self.input_of(item);
        let Some(output) = (self.codec.recode)(&edit.apply(root, item)) else { return Effect::Refused };
        let is_ignored = if edit.changes_child_count() {
            // The number of items shows the effect. `compare` would call `shape` and `is_set`, which make these edits, and so
            // would recurse without end.
            tokens(baseline.notation(), &output).count() == baseline.tokens().count()
        } else if has_junk(&output) {
            return Effect::JunkWritten;
        } else {
            // In doubt the edit counts as ignored, which protects the item as hidden data.
            self.compare(input, &output) != Agreement::Different
        };
        if is_ignored { Effect::Ignored } else { Effect::Changed }
    }
}
