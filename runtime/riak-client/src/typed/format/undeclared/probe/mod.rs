//! [`Prober`]: finds out how the program's type reads an item of an encoded value, by trying it.
//!
//! `serde` does not tell which fields a type declares. So a *probe* modifies one item, decodes the whole value as the type,
//! encodes it again, and looks at this *output*. For example, if `{"a":1,"zip":"x"}` and `{"a":1,"zip":"junk"}` both have the
//! output `{"a":1}`, the type does not use `zip`.
//!
//! This file runs probes. [`containers`], [`order`], [`fields`] and [`values`] have the questions, and
//! [`answers`] caches their answers.

mod answers;
mod containers;
mod fields;
mod order;
mod values;

use std::cell::RefCell;

use super::agreement::{Agreement, compare};
use super::difference::differences;
use super::{Blob, ByHash, Entry, Item, JUNK, Kind, Recode, Step, has_junk, hash, tokens};

/// A whole value, and what the type writes after reading it.
#[derive(Clone, Copy)]
pub(super) struct RoundTrip<'v> {
    pub(super) input: &'v Item<'v>,
    pub(super) output: &'v Item<'v>,
}

pub(super) struct Prober<'v> {
    /// The items of these inputs can be probed.
    round_trips: Vec<RoundTrip<'v>>,
    /// Decodes a whole value as the type, and encodes it again.
    pub(super) recode: Recode<'v>,
    /// The cache of [`Prober::ask`].
    answers: RefCell<ByHash<bool>>,
}

impl<'v> Prober<'v> {
    /// Returns a prober for the items of each sibling's input and output, and for those of the `new` value.
    pub(super) fn new(siblings: impl Iterator<Item = RoundTrip<'v>>, new: &'v Item<'v>, recode: Recode<'v>) -> Self {
        // The items that the type has written can be probed too. Reading them again is assumed to change nothing.
        let of_encoding = |item| RoundTrip { input: item, output: item };
        let round_trips = siblings.flat_map(|it| [it, of_encoding(it.output)]).chain([of_encoding(new)]).collect();
        Self { round_trips, recode, answers: RefCell::default() }
    }

    /// Returns the round trip whose input contains `item`. Items are identified by the address of their bytes, so this panics
    /// for an item from any other buffer.
    pub(super) fn round_trip_of(&self, item: &Item<'_>) -> RoundTrip<'v> {
        let found = self.round_trips.iter().find(|it| it.input.addresses().contains(&item.address()));
        *found.expect("each item is a part of an input")
    }

    /// Returns the output with `bytes` in place of `item`; `None` if the type refuses that value.
    fn output_with(&self, item: &Item<'_>, bytes: &[u8]) -> Option<Blob> {
        (self.recode)(&self.round_trip_of(item).input.with_replaced(item, bytes))
    }

    /// Returns the output with *junk* in place of `item`: another number or boolean, or a text that no value is expected to have.
    fn output_with_junk(&self, item: &Item<'_>) -> Option<Blob> {
        self.output_with(item, &item.other_value(JUNK))
    }

    /// Returns the output with other elements, or with other keys and values in turn, in `parent`.
    fn output_with_children(
        &self,
        parent: &Item<'_>,
        children: impl IntoIterator<Item = &'v Item<'v>>,
    ) -> Option<Blob> {
        let children: Vec<_> = children.into_iter().map(|child| child.bytes).collect();
        self.output_with(parent, &parent.with_children(&children))
    }

    /// Reports whether `output` equals the *baseline*, which is the output without a modification of `item`.
    fn is_baseline(&self, item: &Item<'_>, output: Option<Blob>) -> bool {
        // The comparison would overlook junk in a part that varies, such as a `HashSet` of structs with a nonce.
        output.is_some_and(|it| !has_junk(&it) && compare(self, self.round_trip_of(item), &it) != Agreement::Different)
    }

    /// Reports whether `output` has as many items as the baseline.
    fn has_baseline_size(&self, item: &Item<'_>, output: &[u8]) -> bool {
        let baseline = self.round_trip_of(item).output;
        tokens(baseline.notation(), output).count() == baseline.tokens().count()
    }
}
