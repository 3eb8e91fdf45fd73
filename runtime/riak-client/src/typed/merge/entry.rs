//! How an entry comes into a [`MergeMap`](super::MergeMap), and what that makes it in a merge: see [`EntryChange`].
//!
//! When an update ends, it sees only the final entry. So the initial values are marked when they enter the map. A value that
//! the program changes or replaces after that loses its mark.

use std::collections::btree_map;

use super::{Comparison, MergeMember, Recording, ValueFault};

/// An entry of a [`MergeMap`](super::MergeMap), which may be vacant.
///
/// The value for a vacant entry is a *fallback*: it loses to what a concurrent write inserts or changes under the same key.
///
/// ```
/// use riak_client::{Latest, Merge, MergeMap};
///
/// #[derive(Merge)]
/// struct Member {
///     role: Latest<String>,
///     is_muted: Latest<bool>,
/// }
///
/// let guest = || Member { role: "guest".into(), is_muted: false.into() };
/// let mut members = MergeMap::new();
/// members.entry("ada").or_insert_with(guest).is_muted.set(true);
/// assert_eq!(members["ada"].role, "guest");
/// ```
#[derive(Debug)]
pub struct Entry<'m, K: Ord, V>(pub(super) btree_map::Entry<'m, K, V>);

impl<'m, K: Ord, V: MergeMember> Entry<'m, K, V> {
    /// Returns the value, after inserting `initial` if the entry is vacant.
    pub fn or_insert(self, initial: V) -> &'m mut V {
        self.or_insert_with(|| initial)
    }

    /// Returns the value, after inserting the result of `initial` if the entry is vacant.
    pub fn or_insert_with(self, initial: impl FnOnce() -> V) -> &'m mut V {
        self.0.or_insert_with(|| mark(initial(), Comparison::Insertion.into()))
    }

    /// Returns the value, after inserting the default if the entry is vacant.
    pub fn or_default(self) -> &'m mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }

    /// Changes the value if the entry is occupied.
    #[expect(clippy::return_self_not_must_use, reason = "the change alone is a use, as for `BTreeMap`")]
    pub fn and_modify(self, change: impl FnOnce(&mut V)) -> Self {
        Self(self.0.and_modify(change))
    }
}

/// How the program has put a value under its key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Arrival {
    /// With `insert`, `extend` or `append`.
    Insertion,
    /// With [`Entry`], or as a part of a new entry around the map.
    Fallback,
    /// With a new map, as from `collect`.
    Collected,
    /// In no way that the map has seen: the value was read, or has come through a mutable reference.
    InPlace,
}

/// What a write has done to an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum EntryChange {
    /// The value is compared with the stored one. Without that, it is a fallback, and only what was set gets a stamp.
    Edit,
    /// A struct under a new key, whose mark puts it before a concurrent fallback.
    Creation,
    /// A struct in place of another one: a removal and an insertion.
    Replacement,
}

impl EntryChange {
    /// Fails if a new struct cannot be told from an edit, because either guess could undo a concurrent change.
    pub(super) fn of<V: MergeMember>(
        value: &V,
        stored: Option<&V>,
        arrival: Arrival,
        recording: Recording,
    ) -> Result<Self, ValueFault> {
        if !V::IS_STRUCT || recording.keeps_plain || recording.comparison == Comparison::ReadBack {
            return Ok(Self::Edit);
        }
        let reason = "not stored, since all members of an entry were assigned, which can be an edit or a new entry: call `set` on \
                      the members to edit it, or `insert` to replace it";
        Ok(match stored.map(|stored| value.count_members(stored)) {
            Some(counts) if arrival == Arrival::InPlace && counts.is_new_in_place() => {
                recording.refuse_if(|| true, reason).map(|()| Self::Replacement)?
            }
            Some(counts) if arrival != Arrival::InPlace && counts.is_new_if_inserted() => Self::Replacement,
            Some(_) => Self::Edit,
            // `replace` also overwrites an entry that its read has missed.
            None if recording.comparison == Comparison::Replacement => Self::Replacement,
            None if arrival == Arrival::Fallback => Self::Edit,
            None => Self::Creation,
        })
    }
}

/// Marks the members of a value that the program inserts as initial values. A value without members is a change.
pub(super) fn inserted<V: MergeMember>(value: V) -> V {
    mark(value, Recording { is_inserted_entry: true, ..Comparison::Insertion.into() })
}

fn mark<V: MergeMember>(mut value: V, recording: Recording) -> V {
    // Only a comparison with a stored value can fail.
    _ = value.record_changes(None, recording);
    value
}
