//! Step 1 of a write, **read**: decodes and merges the siblings of an object. A `get` does only this step.
//!
//! *Siblings* are the values that concurrent writes have left under one key. For a type that declares only a set of `tags`:
//!
//! | sibling | stored | [`RoundTrip`]: decoded, and encoded again |
//! |--|--|--|
//! | newer | `{"tags":["a"],"note":"x"}` | `{"tags":["a"]}` |
//! | older | `{"tags":["b"]}` | `{"tags":["b"]}` |
//!
//! The result is a [`StoredObject`] with the tags `a` and `b`, and with both rows of the table. They let the later steps find the
//! `note` that the type does not declare.
//!
//! The round trip is made before the program changes the object, from the very object that it then changes. So an untouched
//! `HashSet` has the same order in the round trip and in the new value.

use std::cell::OnceCell;

use riak_runtime::Blob;

use super::format::RoundTrip;
use super::object::ReadClock;
use super::unread_terms::UnreadTerms;
use super::{Conversion, MergeRule, ObjectError, ObjectReader, RiakObject, Typed, has_several_values, newest_first};
use crate::VClock;
use crate::object::erasure::is_erased;
use crate::riak_kv::{RpbContent, RpbGetResp};
use crate::sibling_metrics::SiblingOutcome;

pub(super) type Result<T, E = ObjectError> = std::result::Result<T, E>;

/// An object that was read for a write.
pub(super) struct StoredObject<'c, T> {
    /// The merge of the siblings.
    pub(super) object: T,
    pub(super) siblings: StoredSiblings<'c>,
}

/// What a write replaces. The default is for an object that is not stored yet.
#[derive(Default)]
pub(super) struct StoredSiblings<'c> {
    /// All that the read has found, including tombstones.
    pub(super) contents: &'c [RpbContent],
    /// The values that count in a merge, from the newest to the oldest.
    pub(super) values: Vec<Sibling<'c>>,
    /// Whether a `save` has merged the stored object into the program's. The new value is then a merge even if there is only
    /// one sibling.
    pub(super) is_merged_into_object: bool,
}

/// A stored value, and what its type makes of it.
pub(super) struct Sibling<'c> {
    pub(super) content: &'c RpbContent,
    pub(super) notes: SiblingNotes,
}

/// The notes are filled through a shared reference, because [`RiakObject::read_from`] can return only the object. They stay
/// empty if the value is not of the type, or if the write drops all undeclared data.
#[derive(Debug, Default)]
pub(super) struct SiblingNotes {
    pub(super) round_trip: OnceCell<RoundTrip>,
    pub(super) unread_terms: OnceCell<Vec<UnreadTerms>>,
}

impl StoredSiblings<'_> {
    /// Reports whether the type is known to write each sibling exactly as it is stored.
    pub(super) fn are_round_trips_exact(&self) -> bool {
        self.values.iter().all(|sibling| sibling.notes.round_trip.get().is_some_and(RoundTrip::is_exact))
    }
}

impl<T: RiakObject, C> Typed<T, C> {
    /// Whether a conversion could drop the stamps that a merge needs. Only a round trip shows whether it does.
    const CONVERTS_STAMPS: bool = T::RECORDS_CHANGES && !matches!(T::CONVERSION, Conversion::Members([]));

    /// Returns the object in the response to a get; `None` if there is none, or if it is deleted or erased.
    pub(super) fn object_in(&self, key: &Blob, response: &RpbGetResp) -> Result<Option<T>> {
        let (contents, vclock) = (&response.content, response.vclock.clone().and_then(VClock::from_bytes));
        let mut checked = (Self::CONVERTS_STAMPS && has_several_values(contents)).then(Vec::new);
        let merged = Self::count_outcome(contents, self.merge(key, contents, vclock.as_ref(), checked.as_mut()))?;
        merged.map(|object| self.mark_as_read(key, object)).transpose()
    }

    /// Reads the object whose siblings are `contents` for a write; `None` if there is none, or if it is deleted or erased.
    pub(super) fn read<'c>(
        &self,
        key: &Blob,
        contents: &'c [RpbContent],
        vclock: Option<&VClock>,
    ) -> Result<Option<StoredObject<'c, T>>> {
        let mut values = Vec::new();
        let Some(merged) = self.merge(key, contents, vclock, Some(&mut values))? else { return Ok(None) };
        let siblings = StoredSiblings { contents, values, is_merged_into_object: false };
        Ok(Some(StoredObject { object: self.mark_as_read(key, merged)?, siblings }))
    }

    /// Returns the siblings for a write that does not need their object, and also replaces values that are not of its type.
    pub(super) fn read_siblings<'c>(&self, key: &Blob, contents: &'c [RpbContent]) -> StoredSiblings<'c> {
        let mut values = Vec::new();
        newest_first(contents).for_each(|content| _ = self.decode(key, content, None, Some(&mut values)));
        StoredSiblings { contents, values, is_merged_into_object: false }
    }

    /// Decodes the values in `contents`, and merges them by the rule of the type. Adds each to `siblings`, if a write needs them.
    pub(super) fn merge<'c>(
        &self,
        key: &Blob,
        contents: &'c [RpbContent],
        vclock: Option<&VClock>,
        mut siblings: Option<&mut Vec<Sibling<'c>>>,
    ) -> Result<Option<T>> {
        let mut values = newest_first(contents);
        let Some(newest) = values.next().filter(|_| !is_erased(contents)) else { return Ok(None) };
        // Equal values count, too, because two concurrent increments are equal.
        if matches!(T::MERGE, MergeRule::None) && has_several_values(contents) {
            return Err(ObjectError::Siblings(self.bucket.location_of(key.clone())));
        }
        let clock = ReadClock::new(vclock, contents);
        let mut merged = self.decode(key, newest, clock.as_ref(), siblings.as_deref_mut())?;
        if let MergeRule::Function(merge) = T::MERGE {
            for content in values {
                merge(&mut merged, self.decode(key, content, clock.as_ref(), siblings.as_deref_mut())?);
            }
        }
        Ok(Some(merged))
    }

    /// Updates the metrics with the `result` of merging `contents`, and returns that result. Call it once for each read.
    pub(super) fn count_outcome<R>(contents: &[RpbContent], result: Result<Option<R>>) -> Result<Option<R>> {
        if has_several_values(contents) {
            let outcome = match (&result, T::MERGE) {
                (Err(_), _) => SiblingOutcome::Failed,
                (Ok(None), _) | (Ok(_), MergeRule::Newest) => SiblingOutcome::Dropped,
                (Ok(_), _) => SiblingOutcome::Merged,
            };
            outcome.count(T::BUCKET);
        }
        result
    }

    /// Decodes one value. The object gets the `clock`, if its type has a member for it.
    ///
    /// The value is added to `siblings` even if decoding fails, because a value can be readable while its metadata is not. A
    /// `save` over such a sibling still keeps the undeclared fields of the value.
    pub(super) fn decode<'c>(
        &self,
        key: &Blob,
        content: &'c RpbContent,
        clock: Option<&ReadClock<'_>>,
        siblings: Option<&mut Vec<Sibling<'c>>>,
    ) -> Result<T> {
        let own_notes = SiblingNotes::default();
        let needs_notes = !self.drops_undeclared_fields || Self::CONVERTS_STAMPS;
        let notes = (siblings.is_some() && needs_notes).then_some(&own_notes);
        let (bucket_type, bucket) = (self.bucket.r#type.as_ref(), &self.bucket.name);
        let mut decoded = T::read_from(&ObjectReader { bucket_type, bucket, key, content, clock, notes });
        if let Some(round_trip) = own_notes.round_trip.get().filter(|_| Self::CONVERTS_STAMPS) {
            decoded = round_trip.check_stamps_converted(T::CONVERSION).and(decoded);
        }
        if let Some(siblings) = siblings {
            // The step *patch* keeps whatever the notes show as undeclared, so a write that drops such data passes none.
            let notes = if self.drops_undeclared_fields { SiblingNotes::default() } else { own_notes };
            siblings.push(Sibling { content, notes });
        }
        decoded.map_err(|fault| self.bucket.fault(key, content.content_type.as_ref(), fault))
    }
}
