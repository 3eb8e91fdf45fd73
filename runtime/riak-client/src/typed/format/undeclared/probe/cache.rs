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
//! Invariant: a write runs at most [`MAX_PROBES`] probes.

use std::hash::Hash;

use super::{Edit, Effect, Item, Kind, Prober, Shape, Step, hash};

const MAX_PROBES: usize = 1024;

/// A map with more keys and values than this is not expected to be a plain struct.
const MAX_CHILDREN_OF_STRUCT: usize = 64;

/// The hash of a place.
#[derive(Clone, Copy, Default, Hash)]
pub(super) struct Place(u64);

impl Place {
    /// Returns the place that a `step` leads to.
    pub(super) fn then(self, step: impl Hash) -> Self {
        Self(hash((self, step)))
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
        let key = hash((place, item.kind, item.is_number(), item.is_blank(), edit.id(), sharing));
        if let Some(&effect) = self.effects.borrow().get(&key) {
            return effect;
        }
        if self.is_exhausted() {
            return Effect::Unknown;
        }
        let effect = self.probe(item, edit);
        self.effects.borrow_mut().insert(key, effect);
        effect
    }

    pub(crate) fn is_exhausted(&self) -> bool {
        self.effects.borrow().len() >= MAX_PROBES
    }

    /// Returns the place of an item. To do so, it probes each container around the item, from the outermost one inwards. These
    /// probes do not call this method for the item again, because they need only the place of their container, which is known
    /// by then. After too many probes, each container counts as a struct, so that no items share a place by mistake.
    pub(super) fn place_of(&self, item: &Item<'_>) -> Place {
        let mut place = Place::default();
        for (parent, step, child) in self.root_of(item).ancestors_of(item) {
            place = match step {
                _ if self.shape_at(place, parent, Sharing::All) == Shape::Collection => place.then("any element"),
                // `{"size":2,"ada":{…},"bob":{…},…}` is a struct with a flattened `HashMap`. Its thousands of values would
                // each have a place of their own, so those with the same keys get the same place.
                _ if parent.child_count() > MAX_CHILDREN_OF_STRUCT && child.kind == Kind::Map => {
                    place.then(child.keys_hash())
                }
                Step::Key(key) => place.then((self.variant_of(place, parent), key.hash)),
                Step::Index(index) => place.then(index),
            };
        }
        place
    }
}
