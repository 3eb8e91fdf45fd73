//! How an entry comes into a [`MergeMap`](super::MergeMap), and what that makes it in a merge.
//!
//! Concurrent writes can put different structs under one key. A merge has to know whether each write has edited the stored
//! struct, or has made a new struct. So the map notes how the program has put a value there, the `Arrival`, and the write
//! derives an `EntryChange` from that.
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
//! A write sees only the final entry, and has to tell the values with which a new entry began from those that the program
//! has set afterwards. So the members of a new entry are flagged as *initial* when they enter the map. A member that the
//! program changes afterwards is no longer initial, and gets a *stamp*: the time of the write, by which it wins in a merge.
//!
//! The *merging members* of a struct are those of the types `Latest`, `MergeSet` and `MergeMap`. Each remembers the path at
//! which it was read, which shows whether a struct is still the stored one.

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
    /// As a part of a whole new map, as from `collect`, or by an `insert` of a struct that may have been read under this
    /// key. The members are not flagged as initial yet, because only the write can tell whether the struct is new.
    Unmarked,
    /// As a part of a map that the program has deserialized, as when it patches the object's JSON. No member knows its path.
    Parsed,
    /// In no way that the map has seen: the value was read, or has come through a mutable reference.
    InPlace,
}

/// What a write has done to an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum EntryChange {
    /// The value is compared with the stored one. If the key was vacant, only the members that were set get a stamp.
    Edit,
    /// A struct under a new key. The map stores a marker for the key, so that this struct wins over a concurrent fallback.
    Creation,
    /// A struct in place of another one: a removal and an insertion.
    Replacement,
}

impl EntryChange {
    /// Stamps the changes of an entry, and returns the kind of its change. `old_value` is the value that its key had before
    /// the write.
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
        // The struct has turned out to be new, but its members were not flagged as initial when it arrived.
        if change != Self::Edit && matches!(arrival, Arrival::Unmarked | Arrival::InPlace) {
            mark_start(value, Start::Initial);
        }
        // Only an edit is compared with the old value, because a new struct inherits nothing from it.
        value.walk(old_value.filter(|_| change == Self::Edit), Walk::RecordChanges(recording))?;
        Ok(change)
    }

    /// Returns the kind of change. `is_stored` is whether the key had a value before the write. The first arm that matches
    /// wins.
    ///
    /// Returns `None` if a new struct cannot be told from an edit, because either guess could undo a concurrent change.
    fn decide<V: MergeMember>(value: &V, is_stored: bool, arrival: Arrival, recording: Recording) -> Option<Self> {
        let is_replace = recording.kind == WriteKind::Replacement;
        match arrival {
            // Only structs are created or replaced, and only without `merge = keep_plain`.
            _ if !V::IS_STRUCT || recording.keeps_plain => Some(Self::Edit),
            // `replace` also overwrites an entry that its read has missed.
            _ if !is_stored && is_replace => Some(Self::Replacement),
            // `entry(key).or_insert(new)` for a vacant key.
            Arrival::Fallback if !is_stored => Some(Self::Edit),
            // Any other struct under a vacant key. In all arms below, the key is stored.
            _ if !is_stored => Some(Self::Creation),
            // The struct is the stored one if one of its members was read here. A struct without merging members cannot show
            // where it was read, so it is assumed to be the stored one.
            _ if V::MERGING_MEMBERS == 0 || value.was_read_at(Some(recording.path)) => Some(Self::Edit),
            // The round trip has dropped the paths of all entries, also of those that the program has not touched.
            Arrival::Parsed => Some(Self::Edit),
            // All merging members were assigned through a mutable reference, by `*entry = other` or one by one. These two
            // cannot be told apart. With a single member, this counts as an edit. With more, it is ambiguous, except in a
            // `replace`.
            Arrival::InPlace if V::MERGING_MEMBERS == 1 => Some(Self::Edit),
            Arrival::InPlace if !is_replace => None,
            // Another struct under a stored key, as after `insert(key, new)`.
            _ => Some(Self::Replacement),
        }
    }
}

/// Tells each merging member of `value` how the program has got it, for example as an initial value.
pub(super) fn mark_start(value: &mut impl MergeMember, start: Start) {
    // This walk cannot fail.
    _ = value.walk(None, Walk::MarkStart(start));
}
