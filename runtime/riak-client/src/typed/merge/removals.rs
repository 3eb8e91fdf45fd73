//! [`Removals`]: the keys that were removed from a set or a map, so that a merge does not restore them.
//!
//! A key can be both present and among the removals: it was then inserted again after that removal. So in a merge, an entry
//! survives unless the other sibling knows of a later removal of its key:
//!
//! | one sibling | the other sibling | merged |
//! |--|--|--|
//! | present | absent | present: it was added |
//! | present | absent, removed at 5 | absent |
//! | present, removed at 5 | absent, removed at 5 | present: it was added again |
//! | present, removed at 5 | absent, removed at 7 | absent |
//!
//! The stamp 0 is no removal. It marks a struct that was *inserted* into a map under a new key, so that a merge prefers it to a
//! fallback. The mark has no key of its own, because earlier clients would take that for an entry. If the key has a removal,
//! the mark adds one to its stamp. So two creations are still merged with each other, and a fallback counts as removed.
//!
//! Invariant: each other stamp in `removed_at` is greater than `forgotten_until`.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::time::Duration;

use super::entry::EntryChange;
use super::stamp::Stamp;
use super::tracking::check_stamps;
use super::{Recording, ValueFault};

/// The key under which the removals are stored.
pub(super) const REMOVED: &str = "$removed";

/// The key under which [`Removals::forgotten_until`] is stored.
pub(super) const FORGOTTEN: &str = "$forgotten";

#[derive(Clone)]
pub(super) struct Removals<K> {
    /// The last removal of each key.
    pub(super) removed_at: BTreeMap<K, Stamp>,
    /// The last removal that the program has forgotten. A merge ignores the removals up to it that a sibling still has,
    /// because they would remove a key that was inserted after it was forgotten.
    pub(super) forgotten_until: Stamp,
    /// The keys with which the collection has started, if a stored collection may not show them. They let a write remove a key
    /// from a new entry, or from a copy.
    pub(super) initial_keys: Option<BTreeSet<K>>,
    /// Whether the update forgets its own removals, too, which are known only at its end.
    forgets_all: bool,
}

impl<K> Removals<K> {
    pub(super) const fn new() -> Self {
        Self { removed_at: BTreeMap::new(), forgotten_until: Stamp::NONE, initial_keys: None, forgets_all: false }
    }

    /// Reports whether nothing was ever removed, so that the collection is stored in its plain form.
    pub(super) fn is_plain(&self) -> bool {
        self.removed_at.is_empty() && self.forgotten_until.is_none()
    }
}

impl<K: Ord> Removals<K> {
    /// Returns the time up to which this sibling knows of the removals of a key.
    fn known_until(&self, key: &K) -> Stamp {
        self.removed_at.get(key).copied().unwrap_or_default().max(self.forgotten_until)
    }

    /// Reports whether a key has the mark of an inserted struct.
    pub(super) fn is_inserted(&self, key: &K) -> bool {
        self.removed_at.get(key) == Some(&Stamp::NONE)
    }

    /// Reports whether a key was removed here after the sibling with `other` has inserted it.
    pub(super) fn is_removed_since(&self, other: &Self, key: &K) -> bool {
        self.removed_at.get(key).is_some_and(|removed_at| *removed_at > other.known_until(key))
    }

    pub(super) fn merge(&mut self, other: Self) {
        for (key, stamp) in other.removed_at {
            let removed_at = self.removed_at.entry(key).or_default();
            *removed_at = stamp.max(*removed_at);
        }
        self.forget_until(other.forgotten_until);
    }

    pub(super) fn forget_older_than(&mut self, age: Duration) {
        self.forgets_all |= age.is_zero();
        let limit = Stamp::ago(age);
        let last_old_removal = self.removed_at.values().filter(|removed_at| **removed_at <= limit).max();
        self.forget_until(last_old_removal.copied().unwrap_or_default());
    }

    fn forget_until(&mut self, stamp: Stamp) {
        self.forgotten_until = stamp.max(self.forgotten_until);
        self.removed_at.retain(|_, removed_at| removed_at.is_none() || *removed_at > self.forgotten_until);
    }

    /// Stores the mark of a creation, or a removal of the entry that the key has had.
    pub(super) fn mark(&mut self, key: K, change: EntryChange) -> Result<(), ValueFault> {
        let stamp = match (change, self.removed_at.get(&key)) {
            (EntryChange::Creation, None | Some(&Stamp::NONE)) => Stamp::NONE,
            (EntryChange::Creation, Some(removed_at)) => Stamp(removed_at.0.saturating_add(1)),
            _ => self.known_until(&key).next()?,
        };
        self.removed_at.insert(key, stamp);
        Ok(())
    }
}

impl<K: Ord + Clone> Removals<K> {
    /// Replaces the removals with the `earlier` ones, and with those of the keys that a write has `removed`. What the write has
    /// forgotten stays forgotten.
    pub(super) fn record(
        &mut self,
        earlier: &Self,
        removed: BTreeSet<K>,
        recording: Recording,
    ) -> Result<(), ValueFault> {
        // Old instances can read the collection only while it has no removals.
        if recording.keeps_plain && earlier.is_plain() {
            *self = Self::new();
            return Ok(());
        }
        self.removed_at.clone_from(&earlier.removed_at);
        self.forget_until(earlier.forgotten_until);
        if mem::take(&mut self.forgets_all) {
            // No sibling has this update's removals. Forgetting up to their time would also void those of concurrent writes.
            self.forget_until(self.removed_at.values().copied().max().unwrap_or_default());
            self.removed_at.retain(|key, _| !removed.contains(key));
            return Ok(());
        }
        removed.into_iter().try_for_each(|key| self.mark(key, EntryChange::Replacement))
    }

    /// Fails unless the stamps are those of `original`. Takes over what no encoding has.
    pub(super) fn check_read_back(&mut self, original: &Self) -> Result<(), ValueFault> {
        (self.initial_keys, self.forgets_all) = (original.initial_keys.clone(), original.forgets_all);
        check_stamps(self.removed_at == original.removed_at && self.forgotten_until == original.forgotten_until)
    }
}
