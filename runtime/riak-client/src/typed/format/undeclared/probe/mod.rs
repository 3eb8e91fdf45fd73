//! [`Prober`]: finds out how the program's type reads one item of an encoded value, by trying it.
//!
//! `serde` does not tell which fields a type declares. So a *probe* makes an [`Edit`] to one item, decodes the result as the
//! type, and encodes it again. It compares this *output* with the *baseline*, which is the output without the edit. For
//! example, if `{"a":1,"zip":"x"}` and `{"a":1,"zip":"junk"}` both have the output `{"a":1}`, the type ignores `zip`.
//!
//! Each item gets its own probes, because two rows of a list can look alike and still have different types, as the variants of an
//! enum do. To keep that fast, an item in a large collection is probed in an *excerpt*, which lacks the other rows.
//!
//! | files | job |
//! |--|--|
//! | [`fields`], [`containers`] | answer the questions of other modules, such as [`is_unused_field`] |
//! | this one | chooses between an excerpt and the whole value, and caches the probes |
//! | [`run`], [`edit`] | run one probe |
//! | [`excerpt`], [`level`], [`outline`], [`shorten`], [`footprint`] | make an excerpt, and check it against the whole value |
//! | [`baseline`], [`samples`], [`differences`] | compare an output with the baseline |
//! | [`recoder`] | calls the type, and limits how many bytes it decodes |

mod baseline;
mod containers;
mod differences;
mod edit;
mod excerpt;
mod fields;
mod footprint;
mod level;
mod outline;
mod recoder;
mod run;
mod samples;
mod shorten;

use std::cell::{OnceCell, RefCell};

pub(super) use self::baseline::Agreement;
use self::baseline::{Baseline, Unordered};
pub(super) use self::containers::{is_collection, is_struct, keeps_order};
use self::edit::{Edit, Effect};
use self::excerpt::{Excerpt, Excerpts};
pub(super) use self::fields::{
    accepts_array, can_be_removed, is_alias, is_declared, is_ignored, is_read_like, is_unused_field,
};
use self::footprint::Footprints;
use self::recoder::Recoder;
use super::round_trip::parse;
use super::{Blob, ByHash, Codec, Entry, Hashes, Item, JUNK, Kind, Movement, Notation, Part, RoundTrip, Step};
use super::{VARIATION_SAMPLES, ValueFault, has_junk, hash, refusal};

pub(super) struct Prober<'v> {
    recoder: &'v Recoder,
    /// The new value, and then each stored sibling.
    values: Vec<Value<'v>>,
    /// The cache of [`Prober::effect`].
    effects: RefCell<ByHash<Effect>>,
    excerpts: Excerpts<'v>,
}

/// A whole value, whose items can be probed. The cells are caches, and are about the output of the baseline.
struct Value<'v> {
    baseline: Baseline<'v>,
    footprints: OnceCell<Footprints>,
    is_output_readable: OnceCell<bool>,
}

/// Calls `search` with a prober for the stored and reencoded `siblings` and for the `new` value, and returns its result. Returns a
/// refusal instead if the probes have needed too many decodes, because their effects are then wrong.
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
    part.prober.effect(part.stored, edit)
}

impl<'v> Prober<'v> {
    fn new(recoder: &'v Recoder, siblings: &'v [RoundTrip<Item<'v>>], new: &'v Item<'v>) -> Self {
        let value = |(input, output)| Value {
            baseline: Baseline::new(recoder, input, output),
            footprints: OnceCell::new(),
            is_output_readable: OnceCell::new(),
        };
        // The type has written the new value, so that value is its own output.
        let round_trips = [(new, new)].into_iter().chain(siblings.iter().map(|it| (&it.stored, &it.reencoded)));
        Self {
            recoder,
            values: round_trips.map(value).collect(),
            effects: RefCell::default(),
            excerpts: Excerpts::default(),
        }
    }

    /// Returns the baseline whose input or output contains `item`.
    pub(super) fn baseline_of(&self, item: &Item<'_>) -> &Baseline<'v> {
        &self.value_of(item).baseline
    }

    fn value_of(&self, item: &Item<'_>) -> &Value<'v> {
        let has_item = |it: &&Value<'v>| it.baseline.input.contains(item) || it.baseline.output.contains(item);
        self.values.iter().find(has_item).expect("each item is a part of an input or an output")
    }

    /// Returns the outermost item of the encoding that contains `item`.
    pub(super) fn root_of(&self, item: &Item<'_>) -> &'v Item<'v> {
        let Baseline { input, output, .. } = self.baseline_of(item);
        if input.contains(item) { input } else { output }
    }

    pub(super) fn is_outermost(&self, item: &Item<'_>) -> bool {
        item.address() == self.root_of(item).address()
    }

    /// Reports whether the type can read what it writes for the stored value that contains `item`.
    fn reads_own_output(&self, item: &Item<'_>) -> bool {
        let Value { baseline, is_output_readable, .. } = self.value_of(item);
        *is_output_readable.get_or_init(|| self.recoder.recode(baseline.output.bytes).is_some())
    }

    /// Returns the effect of an edit to `item`.
    fn effect(&self, item: &'v Item<'v>, edit: Edit<'v>) -> Effect {
        // The write is refused anyway, and building an edited value takes time.
        if self.recoder.is_exhausted() {
            return Effect::Refused;
        }
        let key = hash((item.address(), edit.id()));
        *self.effects.borrow_mut().entry(key).or_insert_with(|| self.probe(item, edit))
    }

    fn probe(&self, item: &'v Item<'v>, edit: Edit<'v>) -> Effect {
        let (root, Value { baseline, footprints, .. }) = (self.root_of(item), self.value_of(item));
        let whole_output = || footprints.get_or_init(|| Footprints::of(baseline.output));
        let in_excerpt = |excerpt: Excerpt| {
            let effect = run::probe_excerpt(self.recoder, &excerpt, edit, whole_output)?;
            // If the type reads an excerpt as another variant, that shows only in hidden data, which the type then writes. What
            // it has written itself has none. There, a fallback such as `"Other"` could pass as an ordinary text.
            let is_stored = !baseline.output.contains(item);
            let may_hide_fallback = !item.is_container() && effect.is_accepted();
            (is_stored || !(excerpt.has_alternatives || may_hide_fallback)).then_some(effect)
        };
        let excerpt = self.excerpts.make(self.recoder, root, item);
        excerpt.and_then(in_excerpt).unwrap_or_else(|| run::probe_whole_value(baseline, root, item, edit))
    }
}
