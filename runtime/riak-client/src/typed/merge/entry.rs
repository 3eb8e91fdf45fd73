//! [`Entry`]: adds an entry to a [`MergeMap`](super::MergeMap), so that its initial value loses to any concurrent change.
//!
//! When an update ends, it sees only the final entry. So the initial values are marked when they enter the map. A value that
//! the program changes or replaces after that loses its mark.

use std::collections::btree_map;

use super::{Comparison, MergeMember, Recording};

/// An entry of a [`MergeMap`](super::MergeMap), which may be vacant.
///
/// If two writers add the same key, what one of them changes wins over the initial value of the other.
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

/// Marks the members of a value that the program inserts as initial values. A value without members is a change.
pub(super) fn inserted<V: MergeMember>(value: V) -> V {
    mark(value, Recording { is_inserted_entry: true, ..Comparison::Insertion.into() })
}

fn mark<V: MergeMember>(mut value: V, recording: Recording) -> V {
    // Only a comparison with a stored value can fail.
    _ = value.record_changes(None, recording);
    value
}
