//! How an entry comes into a [`MergeMap`](super::MergeMap), and what that makes it in a merge.
//!
//! For a map of structs with `#[derive(Merge)]`:
//!
//! | the program calls | [`Arrival`] | [`EntryChange`] if the key is vacant | if the key is stored |
//! |--|--|--|--|
//! | `insert(key, new)` | `Insertion` | `Creation` | `Replacement` |
//! | `entry(key).or_insert(new)` | `Fallback` | `Edit` of a fallback | nothing happens |
//! | `insert(key, clone_of_the_entry)` | `Unmarked` | | `Edit` |
//! | `get_mut(key)`, and then `set` | `InPlace` | | `Edit` |
//!
//! A write sees only the final entry. So the members of a new entry are marked as initial values when they enter the map. A
//! member that the program changes after that loses its mark, and gets a stamp.

use std::collections::btree_map;

use super::{MergeMember, Recording, Start, ValueFault, Walk, WriteKind};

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
        self.0.or_insert_with(|| {
            let mut value = initial();
            mark_start(&mut value, Start::Initial);
            value
        })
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
    /// With a new map, as from `collect`, or as a struct that may have been put back where it was read.
    Unmarked,
    /// In no way that the map has seen: the value was read, or has come through a mutable reference.
    InPlace,
}

/// What a write has done to an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum EntryChange {
    /// The value is compared with the stored one. If the key was vacant, only the members that were set get a stamp.
    Edit,
    /// A struct under a new key, whose mark puts it before a concurrent fallback.
    Creation,
    /// A struct in place of another one: a removal and an insertion.
    Replacement,
}

impl EntryChange {
    /// Stamps the changes of an entry, and returns what it is. `old_value` is the value that its key had before the write.
    pub(super) fn record<V: MergeMember>(
        value: &mut V,
        old_value: Option<&V>,
        arrival: Arrival,
        recording: Recording,
    ) -> Result<Self, ValueFault> {
        let Some(change) = Self::decide(value, old_value.is_some(), arrival, recording) else {
            let reason = "not stored, since all merging members of an entry were assigned, which can be an edit or a new entry: \
                          call `set` on a member to edit the entry, or `insert` to replace it";
            return Err(ValueFault::new(reason));
        };
        if change != Self::Edit && matches!(arrival, Arrival::Unmarked | Arrival::InPlace) {
            mark_start(value, Start::Initial);
        }
        value.walk(old_value.filter(|_| change == Self::Edit), Walk::RecordChanges(recording))?;
        Ok(change)
    }

    /// Returns `None` if a new struct cannot be told from an edit, because either guess could undo a concurrent change.
    fn decide<V: MergeMember>(value: &V, is_stored: bool, arrival: Arrival, recording: Recording) -> Option<Self> {
        let is_replace = recording.kind == WriteKind::Replacement;
        match arrival {
            _ if !V::IS_STRUCT || recording.keeps_plain => Some(Self::Edit),
            // `replace` also overwrites an entry that its read has missed.
            _ if !is_stored && is_replace => Some(Self::Replacement),
            Arrival::Fallback if !is_stored => Some(Self::Edit),
            _ if !is_stored => Some(Self::Creation),
            // Without merging members, nothing shows where a struct was read.
            _ if V::MERGING_MEMBERS == 0 || value.was_read_at(Some(recording.path)) => Some(Self::Edit),
            // `*entry = other` looks like an assignment to each member. With a single member, that is an ordinary edit.
            Arrival::InPlace if V::MERGING_MEMBERS == 1 => Some(Self::Edit),
            Arrival::InPlace if !is_replace => None,
            _ => Some(Self::Replacement),
        }
    }
}

pub(super) fn mark_start(value: &mut impl MergeMember, start: Start) {
    // This walk cannot fail.
    _ = value.walk(None, Walk::MarkStart(start));
}
