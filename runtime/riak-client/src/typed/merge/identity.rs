//! [`Identity`]: whether a struct with `#[derive(Merge)]` is the stored one, or a new struct in its place.
//!
//! A new struct must inherit neither the concurrent edits nor the undeclared fields of the stored struct. The rule is: **a
//! struct is the stored one if one of its merging members was read at that [`Path`]**. The *merging members* are those of the
//! types `Latest`, `MergeSet` and `MergeMap`. Each remembers its path, also when it is moved or cloned:
//!
//! | the program puts under the key 1 of `seats` | its members were read at | the struct is |
//! |--|--|--|
//! | `Seat { role: "admin".into(), ..seats[&1].clone() }` | no path, and `seats/1/holder` | the stored one |
//! | `seats[&2].clone()` | `seats/2/role` and `seats/2/holder` | new |
//! | `waiting[&1].clone()` | `waiting/1/role` and `waiting/1/holder` | new |
//!
//! A member's `Identity` is filled in two steps. After a read, `mark_start` notes the path of the member. During a write,
//! `place_at` compares that path with the path at which the member is now.

use std::hash::Hash;
use std::num::NonZeroU64;

use serde::Serialize;

use super::stamp::Stamp;
use super::{Recording, Start, WriteKind};
use crate::typed::format::item::{Notation, hash};
use crate::typed::format::trace;
use crate::typed::thread_state::Placement;

/// A hash of an object's location, and of the members and keys that lead to a value in that object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Path(NonZeroU64);

/// How many of the highest bits of a path depend only on its object.
const OBJECT_BITS: u32 = 20;

impl Path {
    /// Returns the path of a whole object. The lowest bit is always set, so that an `Option<Path>` needs no extra space.
    pub(in crate::typed) fn of(location: impl Hash) -> Self {
        Self(NonZeroU64::MIN | hash(location))
    }

    /// Returns the path of a map's entry. It includes the time of the key's last removal, because an entry that was inserted
    /// after a removal is another entry.
    pub(super) fn entry(self, key: &impl Serialize, last_removal: Option<&Stamp>) -> Self {
        // `trace` hashes the key through `Serialize`, because a key need not be `Hash`. Its error is ignored, because the
        // write fails later for such a key. A stamp that `is_none` stands for no removal.
        self.child((trace(key, Notation::Json).ok(), last_removal.filter(|stamp| !stamp.is_none())))
    }

    /// Returns the path one `step` further. For a member of a struct, the step is its name.
    #[must_use]
    #[inline]
    pub fn child(self, step: impl Hash) -> Self {
        Self(NonZeroU64::MIN | self.object_bits() | (hash((self, step)) >> OBJECT_BITS))
    }

    /// Returns the part of the hash that all paths in one object share.
    #[inline]
    fn object_bits(self) -> u64 {
        self.0.get() & !(u64::MAX >> OBJECT_BITS)
    }
}

/// Where a merging member comes from, and where the last write has found it.
#[derive(Clone, Copy)]
pub(super) struct Identity {
    /// The path at which the member was read; `None` until `mark_start` has noted one, and if the program has made the
    /// member.
    pub(super) read_at: Option<Path>,
    /// Whether the member is a `MergeSet` or `MergeMap` that was decoded. That tells a stored set from the default of an
    /// absent field, and a map that the program has deserialized from one that it has built. Always `false` for a `Latest`.
    pub(super) is_decoded: bool,
    /// Whether the last write has found the member where it was read, or in the place of another member. That decides
    /// whether the struct around the member keeps its undeclared fields. `None` in a new entry, and before a write has seen
    /// the member.
    pub(super) placement: Option<Placement>,
}

impl Identity {
    /// The identity of a member that the program has made.
    pub(super) const NEW: Self = Self { read_at: None, is_decoded: false, placement: None };
    /// The identity of a set or map that was just decoded, and does not know its path yet.
    pub(super) const DECODED: Self = Self { is_decoded: true, ..Self::NEW };

    /// Reports whether the member was read at `path`. With `None`, reports whether it was read at any path.
    #[inline]
    pub(super) fn was_read_at(self, path: Option<Path>) -> bool {
        self.read_at.is_some_and(|read_at| path.is_none_or(|path| path == read_at))
    }

    /// Reports whether an update has copied or moved the member here from another path of the same object. `recording.path`
    /// is where the write has found the member.
    #[inline]
    pub(super) fn is_copy(self, recording: Recording) -> bool {
        let is_other_place = |path: Path| path != recording.path && path.object_bits() == recording.path.object_bits();
        recording.kind == WriteKind::Update && self.read_at.is_some_and(is_other_place)
    }

    /// Notes the path of a member that was read. Any other `start` changes nothing.
    #[inline]
    pub(super) fn mark_start(&mut self, start: Start) {
        if let Start::Read(path) = start {
            self.read_at = Some(path);
        }
    }

    /// Records that a write has found the member at `path`. `was_occupied` is whether that path had a member before.
    #[inline]
    pub(super) fn place_at(&mut self, path: Path, was_occupied: bool) {
        let placement = if self.read_at == Some(path) { Placement::InPlace } else { Placement::Replacing };
        self.placement = was_occupied.then_some(placement);
    }
}
