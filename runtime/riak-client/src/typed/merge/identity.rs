//! [`Identity`]: whether a `Latest`, `MergeSet` or `MergeMap` is the one that was read in its place.
//!
//! A struct with `#[derive(Merge)]` keeps its undeclared fields only if it has such a member. Otherwise the program has made
//! a new struct, or has moved one from another place, and that struct must not inherit them.
//!
//! Each value that is decoded from a stored object gets a number. An update decodes the object twice, so a value is in its
//! place if its counterpart in the second object has the same number.

use std::cell::Cell;

use super::{Comparison, Recording};
use crate::typed::format::item::hash;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Identity {
    /// Made by the program, or decoded from other bytes than a stored object.
    New,
    /// Decoded from a stored object, and not yet compared with it.
    Read(u32),
    /// Found in the place in which it was read.
    InPlace,
    /// Found in the place in which another value was read.
    Foreign,
}

thread_local! {
    /// The number of the next value that is decoded; `None` unless a stored object is being decoded. `Deserialize` has no
    /// argument that could carry it.
    static NEXT_NUMBER: Cell<Option<u32>> = const { Cell::new(None) };
    static SERIALIZED: Cell<SerializedMembers> = const { Cell::new(SerializedMembers { in_place: 0, foreign: 0 }) };
}

/// Runs `decode`, and numbers the values that it reads from these stored `bytes`.
pub(in crate::typed) fn read_from_store<T>(bytes: &[u8], decode: impl FnOnce() -> T) -> T {
    /// Restores the previous state, also if `decode` panics.
    struct Restore(Option<u32>);

    impl Drop for Restore {
        fn drop(&mut self) {
            NEXT_NUMBER.set(self.0);
        }
    }

    // The first number depends on the bytes, so that the values of other objects and siblings get other numbers.
    #[expect(clippy::cast_possible_truncation, reason = "any bits of a hash will do")]
    let _restore = Restore(NEXT_NUMBER.replace(Some(hash(bytes) as u32)));
    decode()
}

impl Identity {
    /// Returns the identity of a value that is being decoded, or of the default for an absent field.
    pub(super) fn next() -> Self {
        let number = NEXT_NUMBER.get();
        NEXT_NUMBER.set(number.map(|number| number.wrapping_add(1)));
        number.map_or(Self::New, Self::Read)
    }

    /// Compares the identity with that of the `other` value of a [`Comparison`].
    pub(super) fn record(&mut self, other: Option<Self>, recording: Recording) {
        *self = match (recording.comparison, *self) {
            (Comparison::ReadBack, _) => other.unwrap_or(Self::New),
            (Comparison::Insertion, own) => own,
            (_, own @ Self::Read(_)) if other == Some(own) => Self::InPlace,
            _ if matches!(other, Some(Self::Read(_))) => Self::Foreign,
            _ => Self::New,
        };
    }

    pub(super) fn count_as_serialized(self) {
        let mut members = SERIALIZED.get();
        match self {
            Self::InPlace => members.in_place = members.in_place.wrapping_add(1),
            Self::Foreign => members.foreign = members.foreign.wrapping_add(1),
            Self::New | Self::Read(_) => return,
        }
        SERIALIZED.set(members);
    }
}

/// How many compared values of the merging types this thread has serialized. The difference between the start and the end of a struct
/// shows its members, which a serializer cannot tell from plain values.
#[derive(Clone, Copy)]
pub(in crate::typed) struct SerializedMembers {
    pub(in crate::typed) in_place: u32,
    pub(in crate::typed) foreign: u32,
}

impl SerializedMembers {
    pub(in crate::typed) fn so_far() -> Self {
        SERIALIZED.get()
    }
}
