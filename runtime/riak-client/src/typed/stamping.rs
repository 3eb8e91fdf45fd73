//! Step 2 of a write, **stamp**: gives the time of the write to each member that the program has changed.
//!
//! The program can change an object in any way, so the changes are found by a comparison with a [`Baseline`]. That is the
//! object from which the program has started. A type need not be `Clone`, so the baseline is decoded a second time:
//!
//! | | `status` | `title` |
//! |--|--|--|
//! | baseline | `"Open"` | `"Help"` |
//! | the program's object | `"Closed"` | `"Help"` |
//! | [`StampedObject`] | `{"$at":1799152415123456,"$value":"Closed"}` | `"Help"` |
//!
//! This step also refuses the changes that a merge could undo, such as a lower value of a member with `merge = max`. The
//! module [`merge`](super::merge) has the rules for each kind of member.

use riak_runtime::Blob;

use super::merge::{Path, Rank, Recording, Start, Walk, WriteKind};
use super::read::Result;
use super::{RiakObject, Typed};
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;

/// The object with which the program's object is compared.
pub(super) enum Baseline<'c, T> {
    /// There is none, because the merge of the type needs no comparison.
    Unneeded,
    /// The program has changed this stored object.
    Stored(T),
    /// Nothing is stored, and the program has changed this fallback.
    Fallback(T),
    /// The program overwrites these siblings, whatever they are.
    Overwritten(&'c [RpbContent]),
}

/// An object whose changes have their stamps.
pub(super) struct StampedObject<T> {
    pub(super) object: T,
    /// The metadata entry with the [`Rank`] of the object, if the write gives it a new rank.
    pub(super) rank: Option<RpbPair>,
}

impl<T: RiakObject, C> Typed<T, C> {
    /// Returns the baseline for a change of the object in `contents`.
    ///
    /// Call this before you decode the object for the program. An absent field may default to the present time, and the
    /// program's object must not get the earlier time, because `merge = max` would refuse that.
    pub(super) fn stored_baseline(&self, key: &Blob, contents: &[RpbContent]) -> Result<Baseline<'static, T>> {
        let stored = if T::WALK_MEMBERS.is_some() { self.merge(key, contents, None, None)? } else { None };
        Ok(stored.map_or(Baseline::Unneeded, Baseline::Stored))
    }

    /// Stamps the differences of `object` from `baseline`. Fails for a change that a merge could undo.
    pub(super) fn stamp(&self, key: &Blob, mut object: T, baseline: Baseline<'_, T>) -> Result<StampedObject<T>> {
        let (kind, baseline, rank) = match baseline {
            Baseline::Unneeded => return Ok(StampedObject { object, rank: None }),
            Baseline::Stored(stored) => (WriteKind::Update, Some(stored), None),
            Baseline::Fallback(fallback) => (WriteKind::Fallback, Some(fallback), Some(Rank::fallback_entry())),
            Baseline::Overwritten(contents) => {
                let rank = Rank::replacement_entry(contents).map_err(|fault| self.bucket.refusal(key, None, fault))?;
                // The new stamps have to exceed the stored ones. Siblings that cannot be read have none.
                (WriteKind::Replacement, self.merge(key, contents, None, None).unwrap_or(None), Some(rank))
            }
        };
        let recording = Recording { kind, path: self.path_of(key), keeps_plain: false };
        self.walk(key, &mut object, baseline.as_ref(), Walk::RecordChanges(recording))?;
        Ok(StampedObject { object, rank })
    }

    /// Lets each merging member of an object remember where it was read.
    pub(super) fn mark_as_read(&self, key: &Blob, mut object: T) -> Result<T> {
        if T::RECORDS_CHANGES {
            self.walk(key, &mut object, None, Walk::MarkStart(Start::Read(self.path_of(key))))?;
        }
        Ok(object)
    }

    /// Takes a walk through the members of `object`, if they need any. [`Walk`] says what `other` is.
    pub(super) fn walk(&self, key: &Blob, object: &mut T, other: Option<&T>, walk: Walk) -> Result<()> {
        let Some(walk_members) = T::WALK_MEMBERS else { return Ok(()) };
        walk_members(object, other, walk).map_err(|fault| self.bucket.refusal(key, None, fault))
    }

    fn path_of(&self, key: &Blob) -> Path {
        Path::of((&self.bucket.r#type, &self.bucket.name, key))
    }
}
