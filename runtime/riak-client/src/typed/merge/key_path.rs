//! [`KeyPath`]: under which keys a value was read, which tells an edited entry of a map from a new struct in its place.
//!
//! A struct with `#[derive(Merge)]` has no field for that, so its `Latest`, `MergeSet` and `MergeMap` members each remember
//! their key path. They keep it when they are moved or cloned.

use std::cell::Cell;
use std::hash::Hash;

use crate::typed::format::item::hash;

thread_local! {
    /// The key path of the values that this thread is decoding. `Deserialize` has no argument that could carry it.
    static CURRENT: Cell<KeyPath> = const { Cell::new(KeyPath(0)) };
}

/// A hash of the keys of the `MergeMap`s around a value.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct KeyPath(u64);

impl KeyPath {
    /// Returns the key path of a value that is being decoded.
    pub(super) fn current() -> Self {
        CURRENT.get()
    }

    /// Appends a key to the current key path, until the guard is dropped.
    pub(super) fn enter(key: impl Hash) -> KeyPathGuard {
        KeyPathGuard(CURRENT.replace(Self(hash((Self::current().0, key)))))
    }
}

/// Restores the key path of the map after an entry, also after an error or a panic.
pub(super) struct KeyPathGuard(KeyPath);

impl Drop for KeyPathGuard {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}

/// The members of a struct, counted by what they show about the stored struct in its place.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default)]
pub struct MemberCounts {
    /// Read under the same keys as the stored member.
    read: usize,
    /// Made by the program, or read under another key.
    new: usize,
    /// Without a key path, as with `immutable` or `max`, or absent from the stored struct.
    unknown: usize,
}

impl MemberCounts {
    /// A single member that has no key path.
    pub const UNKNOWN: Self = Self { read: 0, new: 0, unknown: 1 };

    /// Counts a single member by its key path, and by that of the stored member.
    pub(super) fn of(key_path: Option<KeyPath>, stored: Option<KeyPath>) -> Self {
        match stored {
            None => Self::UNKNOWN,
            Some(_) if key_path == stored => Self { read: 1, ..Self::default() },
            Some(_) => Self { new: 1, ..Self::default() },
        }
    }

    /// Reports whether a struct that the program has inserted is another one than the stored struct.
    pub(super) fn is_new_if_inserted(self) -> bool {
        self.read == 0 && self.new > 0
    }

    /// Reports whether a struct that the program has changed in place may be another one.
    ///
    /// `*comment = other` looks like an assignment to each member. So this is false wherever an ordinary edit looks the same,
    /// such as `comment.text = "Hi".into()` if the other members are `immutable`.
    pub(super) fn is_new_in_place(self) -> bool {
        self.read == 0 && self.unknown == 0 && self.new > 1
    }

    /// Adds up the counts of the members of a struct.
    #[must_use]
    pub fn total(members: &[Self]) -> Self {
        let sum = |count: fn(&Self) -> usize| members.iter().map(count).sum();
        Self { read: sum(|it| it.read), new: sum(|it| it.new), unknown: sum(|it| it.unknown) }
    }
}
