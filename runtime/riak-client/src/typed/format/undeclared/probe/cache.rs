//! [`Prober::effect`]: shares a probe between similar items, so that the time of a write stays linear.
//!
//! A *probe* edits one item, and lets the program's type read and write the whole value. Items at the same *place* have the
//! same Rust type, so one probe can stand for all of them. A place is a path without the steps into collections:
//!
//! | paths | same place |
//! |--|--|
//! | `lines[0].tags` and `lines[1].tags` | yes |
//! | `homes.ada` and `homes.bob`, in a `HashMap` | yes |
//! | `home` and `work`, in a struct | no |
//! | `events[0].status` and `events[1].status`, in two variants of an enum | no |
//!
//! Invariant: a write caches at most [`MAX_PROBES`] and [`MAX_VARIANT_PROBES`] probes.

use std::cell::RefCell;
use std::hash::Hash;

use super::{ByHash, Edit, Effect, Item, Kind, Prober, Shape, Step, Tagging, hash};

/// After this many probes, each further effect is unknown.
const MAX_PROBES: usize = 1024;

/// After this many probes for single variants, the variants of an enum share the further probes. Otherwise the updates of a
/// deep tree, or of an `untagged` enum with many optional fields, would be refused.
const MAX_VARIANT_PROBES: usize = 512;

/// How many different values at one place [`Prober::is_among_first_values`] admits.
const MAX_VALUES_AT_PLACE: usize = 16;

/// A map with more keys and values than this is not expected to be a plain struct.
const MAX_CHILDREN_OF_STRUCT: usize = 64;

#[derive(Clone, Copy, Default)]
pub(super) struct Place {
    /// The hash of the steps.
    path: u64,
    /// The hash of the variant of the innermost enum around the place. With those of outer enums too, a recursive type would
    /// have exponentially many places.
    variant: Option<u64>,
}

impl Place {
    /// Returns the place that a `step` leads to.
    fn then(self, step: impl Hash) -> Self {
        Self { path: hash((self.path, step)), ..self }
    }
}

/// Which items at one place share a probe. In any case, they have to be of the same kind, and all or none of them empty.
#[derive(Clone, Copy, Hash)]
pub(super) enum Sharing {
    /// All of them, whatever their values are.
    All,
    /// The arrays that the type has written. In a stored array, an edit can also be ignored because an element is unread.
    WrittenArrays,
    /// The maps whose first key has this hash.
    SameFirstKey(u64),
    /// Either those that the type writes as a name, or the others.
    WrittenAsName(bool),
    /// Those that the type writes as the item with this hash.
    WrittenAs(u64),
    /// The items with this hash.
    Equal(u64),
    /// The items with this hash that are, or are elements of, the item at this address.
    EqualWithin { address: usize, hash: u64 },
}

impl<'v> Prober<'v> {
    /// Returns the effect of an edit to `item`, or to a similar item that was probed before.
    pub(super) fn effect(&self, item: &'v Item<'v>, edit: Edit<'v>, sharing: Sharing) -> Effect {
        self.effect_at(self.place_of(item), item, edit, sharing)
    }

    /// Like [`effect`](Self::effect), for a caller that has the place of `item`.
    pub(super) fn effect_at(&self, place: Place, item: &'v Item<'v>, edit: Edit<'v>, sharing: Sharing) -> Effect {
        // An edit replaces a number differently from a text, and an empty field can be left out where another is not.
        let key = hash((place.path, item.kind, item.is_number(), item.is_blank(), edit.id(), sharing));
        let probe = || self.probe(item, edit);
        let for_variant = |variant| cached(&self.variant_effects, MAX_VARIANT_PROBES, hash((key, variant)), probe);
        place
            .variant
            .and_then(for_variant)
            .or_else(|| cached(&self.effects, MAX_PROBES, key, probe))
            .unwrap_or(Effect::Unknown)
    }

    /// Reports whether the hash `value` is one of the first few for the place of `item`, and may therefore get a probe of its
    /// own. A place has more than one type if [`Tagging`] misses an enum, such as a flattened one. Different values then
    /// keep the hidden data of one type from passing as the spelling of another.
    pub(super) fn is_among_first_values(&self, item: &Item<'_>, value: u64) -> bool {
        let place = self.key_of(self.place_of(item));
        let mut first_values = self.first_values.borrow_mut();
        let values = first_values.entry(place).or_default();
        // Most probes are kept for the questions without whose answer a write is refused.
        if values.len() < MAX_VALUES_AT_PLACE && self.effects.borrow().len() < MAX_PROBES / 4 {
            values.insert(value);
        }
        values.contains(&value)
    }

    /// Returns a hash of a place, which includes its variant as long as variants get probes of their own.
    pub(super) fn key_of(&self, place: Place) -> u64 {
        hash((place.path, place.variant.filter(|_| self.variant_effects.borrow().len() < MAX_VARIANT_PROBES)))
    }

    pub(crate) fn is_exhausted(&self) -> bool {
        self.effects.borrow().len() >= MAX_PROBES
    }

    /// Returns the place of an item. To do so, it probes each container around the item, from the outermost one inwards. These
    /// probes do not call this method for the item again, because they need only the place of their container, which is known
    /// by then. After too many probes, each container counts as a struct, so that no items share a place by mistake.
    pub(super) fn place_of(&self, item: &Item<'_>) -> Place {
        let (mut place, mut is_in_untagged_enum) = (Place::default(), false);
        for (parent, step, child) in self.root_of(item).ancestors_of(item) {
            place = match step {
                _ if self.shape_at(place, parent, Sharing::All) == Shape::Collection => place.then("any element"),
                // `{"size":2,"ada":{…},"bob":{…},…}` is a struct with a flattened `HashMap`. Its thousands of values would
                // each have a place of their own, so those with the same keys get the same place.
                _ if parent.child_count() > MAX_CHILDREN_OF_STRUCT && child.kind == Kind::Map => {
                    place.then(child.keys_hash())
                }
                // Inside an `untagged` enum, no other enum can be recognized.
                Step::Key(key) if is_in_untagged_enum => place.then(key.hash),
                Step::Key(key) => {
                    let tagging = self.tagging(place, parent);
                    is_in_untagged_enum = tagging == Tagging::Untagged;
                    Place { variant: self.variant_of(parent, tagging).or(place.variant), ..place.then(key.hash) }
                }
                Step::Index(index) => place.then(index),
            };
        }
        place
    }
}

/// Returns the effect that `cache` has for `key`, or else runs the `probe`; `None` if the cache already has `limit` effects.
fn cached(cache: &RefCell<ByHash<Effect>>, limit: usize, key: u64, probe: impl FnOnce() -> Effect) -> Option<Effect> {
    if let Some(&effect) = cache.borrow().get(&key) {
        return Some(effect);
    }
    if cache.borrow().len() >= limit {
        return None;
    }
    // A probe can ask for other effects, so the cache is not borrowed while it runs.
    let effect = probe();
    cache.borrow_mut().insert(key, effect);
    Some(effect)
}
