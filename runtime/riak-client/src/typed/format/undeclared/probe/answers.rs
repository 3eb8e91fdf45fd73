//! [`Prober::ask`]: caches the answers to questions about a type, so that the time of a write stays linear.
//!
//! A *probe*, which answers a question, decodes and encodes the whole value. So items at the same *place* share their answers.
//! A place is a path without the indexes of lists and the keys of maps:
//!
//! | paths | same place |
//! |--|--|
//! | `lines[0].tags` and `lines[1].tags` | yes |
//! | `homes.ada` and `homes.bob`, in a `HashMap` | yes |
//! | `home` and `work`, in a struct | no |
//!
//! Invariant: a write asks at most [`MAX_QUESTIONS`] different questions.

use std::hash::Hash;

use super::{Item, Kind, Prober, Step, hash};

const MAX_QUESTIONS: usize = 512;

/// A map with more entries is not expected to be a plain struct.
const MAX_STRUCT_FIELDS: usize = 32;

impl<'v> Prober<'v> {
    /// Returns the answer to a question for the place of `item`, and calls `probe` if it is not cached. `question` is
    /// the key in the cache: a name, together with any argument that changes the answer.
    ///
    /// Returns `None` after too many questions. The caller then has to assume the worst, so that the write is refused
    /// rather than wrong.
    pub(super) fn ask(&self, item: &Item<'_>, question: impl Hash, probe: impl FnOnce() -> bool) -> Option<bool> {
        self.ask_at(self.place_of(item), question, probe)
    }

    fn ask_at(&self, place: u64, question: impl Hash, probe: impl FnOnce() -> bool) -> Option<bool> {
        let key = hash((place, question));
        let cached = self.answers.borrow().get(&key).copied();
        if cached.is_some() || self.is_exhausted() {
            return cached;
        }
        let answer = probe();
        self.answers.borrow_mut().insert(key, answer);
        Some(answer)
    }

    /// Reports whether no further question gets an answer.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.answers.borrow().len() >= MAX_QUESTIONS
    }

    /// Reports whether the containers at the place of this one are lists, sets or maps, rather than structs or tuples. An empty
    /// container counts as a struct.
    pub(crate) fn is_collection(&self, container: &'v Item<'v>) -> bool {
        self.is_collection_at(self.place_of(container), container)
    }

    fn is_collection_at(&self, place: u64, container: &'v Item<'v>) -> bool {
        let probe = || self.behaves_as_collection(container);
        !container.children().is_empty()
            && self.ask_at(place, ("is_collection", container.kind), probe).unwrap_or(false)
    }

    /// Returns a hash of the place of an item. This asks, from the outermost container inwards, whether each is a collection.
    fn place_of(&self, item: &Item<'_>) -> u64 {
        self.round_trip_of(item).input.ancestors_of(item).fold(0, |place, (parent, step, child)| match step {
            _ if self.is_collection_at(place, parent) => hash(place),
            // A struct with a flattened `HashMap` can have thousands of entries, each of which would be a place of its own. So
            // values with the same fields share a place.
            _ if child.kind == Kind::Map && has_many_entries(parent) => hash((place, child.keys_hash())),
            Step::Key(key) => hash((place, key.hash)),
            Step::Index(index) => hash((place, index)),
        })
    }
}

fn has_many_entries(map: &Item<'_>) -> bool {
    // The children are the keys and the values.
    map.children().len() > 2 * MAX_STRUCT_FIELDS
}
