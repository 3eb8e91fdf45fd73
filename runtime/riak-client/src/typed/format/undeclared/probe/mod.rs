//! [`Prober`]: finds out how the program's type reads one item of an encoded value, by trying it.
//!
//! `serde` does not tell which fields a type declares. So a *probe* makes an [`Edit`] to one item, decodes the result
//! as the type, and encodes it again. It compares this *output* with the output without the edit, which a [`Baseline`]
//! keeps. For example, if `{"a":1,"zip":"x"}` and `{"a":1,"zip":"junk"}` both have the output `{"a":1}`, the type
//! ignores `zip`.
//!
//! Each item gets its own probes, because two rows of a list can look alike and still have different types, as the
//! variants of an enum do. To keep that fast, an item in a large collection is probed in an *excerpt*, which lacks the
//! other rows.
//!
//! | files | job |
//! |--|--|
//! | [`fields`], [`numbers`], [`containers`], [`order`] | answer the questions of other modules, such as [`is_unused_field`] |
//! | this one | chooses between an excerpt and the whole value, and caches the probes |
//! | [`edit`], [`effect`] | run one probe |
//! | [`excerpt`] | makes an excerpt, and checks that the type reads it like the whole value |
//! | [`agreement`], [`differences`] | compare two outputs |
//! | [`baseline`], [`samples`] | find out which items of an output vary without an edit |
//! | [`recoder`] | calls the type, and limits how many bytes it decodes |

mod agreement;
mod baseline;
mod containers;
mod differences;
mod edit;
mod effect;
mod excerpt;
mod fields;
mod numbers;
mod order;
mod recoder;
mod samples;

use std::cell::RefCell;

pub(super) use self::agreement::Agreement;
use self::agreement::Unordered;
use self::baseline::Baseline;
pub(super) use self::containers::{is_collection, is_struct};
use self::edit::Edit;
use self::effect::Effect;
use self::excerpt::Excerpts;
pub(super) use self::fields::{
    accepts_array, can_be_removed, is_alias, is_declared, is_ignored, is_read_like, is_redundant,
    is_undeclared_in_plain_struct, is_unused_field,
};
pub(super) use self::order::keeps_order;
use self::recoder::Recoder;
use super::round_trip::parse;
use super::{Blob, ByHash, Codec, Entry, Hashes, Item, JUNK, Kind, Movement, Notation, Part, RoundTrip, Step};
use super::{VARIATION_SAMPLES, ValueFault, has_junk, hash, refusal};

pub(super) struct Prober<'v> {
    recoder: &'v Recoder,
    /// One for the new value, and then one for each stored sibling.
    baselines: Vec<Baseline<'v>>,
    /// The cache of [`effect_of`].
    effects: RefCell<ByHash<Effect>>,
    excerpts: Excerpts<'v>,
}

/// Parses the values, and calls `search` with a prober, the outermost part of each sibling, and the outermost item of
/// `new`.
///
/// Returns the result of `search`, unless the probes have used up their budget. From then on each probe reports
/// [`Effect::Refused`] without a test, so that result may be wrong, and is replaced by a refusal.
pub(super) fn with_prober<T>(
    codec: Codec,
    siblings: &[RoundTrip<Blob>],
    new: &[u8],
    notation: Notation,
    search: impl for<'v> FnOnce(&'v Prober<'v>, Vec<Part<'v>>, &'v Item<'v>) -> Result<T, ValueFault>,
) -> Result<T, ValueFault> {
    let size = siblings.iter().map(|it| it.stored.len()).sum::<usize>().max(new.len());
    let recoder = Recoder::new(codec, size);
    let siblings: Vec<_> = siblings.iter().map(|it| it.parse(notation)).collect::<Result<_, _>>()?;
    let new = parse(notation, new)?;
    let prober = Prober::new(&recoder, &siblings, &new);
    let result = search(&prober, siblings.iter().map(|it| Part::outermost(&prober, it)).collect(), &new);
    if recoder.is_exhausted() { Err(refusal::too_many_probes()) } else { result }
}

/// Returns the effect of an edit to the stored item of `part`.
fn effect_of<'v>(part: Part<'v>, edit: Edit<'v>) -> Effect {
    let Part { prober, stored: item, .. } = part;
    // The write is refused anyway, and building an edited value takes time.
    if prober.recoder.is_exhausted() {
        return Effect::Refused;
    }
    let probe_whole_value = || {
        let edited = edit.apply(prober.root_of(item), item);
        Effect::observe(prober.baseline_of(item), &edited, edit, || part.output_path())
    };
    let probe = || prober.excerpts.probe(part, edit).unwrap_or_else(probe_whole_value);
    // The cache stays borrowed during the probe, which never starts another one.
    *prober.effects.borrow_mut().entry(hash((item.address(), edit.id()))).or_insert_with(probe)
}

impl<'v> Prober<'v> {
    fn new(recoder: &'v Recoder, siblings: &'v [RoundTrip<Item<'v>>], new: &'v Item<'v>) -> Self {
        // The type has written the new value, so that value is its own output.
        let mut baselines = vec![Baseline::new(recoder, new, new)];
        baselines.extend(siblings.iter().map(|it| Baseline::new(recoder, &it.stored, &it.reencoded)));
        Self { recoder, baselines, effects: RefCell::default(), excerpts: Excerpts::default() }
    }

    /// Returns the baseline whose input or output contains `item` itself, by its address, and not just an equal item.
    pub(super) fn baseline_of(&self, item: &Item<'_>) -> &Baseline<'v> {
        let has_item = |it: &&Baseline<'v>| it.input.contains(item) || it.output.contains(item);
        self.baselines.iter().find(has_item).expect("each item is a part of an input or an output")
    }

    /// Returns the outermost item of the encoding that contains `item`.
    pub(super) fn root_of(&self, item: &Item<'_>) -> &'v Item<'v> {
        let Baseline { input, output, .. } = self.baseline_of(item);
        if input.contains(item) { input } else { output }
    }

    /// Reports whether the type has written `item`, which is then a part of the new value or of a reencoded one.
    fn is_in_output(&self, item: &Item<'_>) -> bool {
        self.baseline_of(item).output.contains(item)
    }

    pub(super) fn is_outermost(&self, item: &Item<'_>) -> bool {
        item.address() == self.root_of(item).address()
    }
}
