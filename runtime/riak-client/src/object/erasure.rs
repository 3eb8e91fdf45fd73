//! [`Objects::erase`]: replaces an object with a *marker*, which hides each value that is stored beside it.
//!
//! A tombstone cannot do that, because Riak removes it after seconds, and keeps a concurrent value in its place.
//!
//! Invariant: a write that has read a marker writes nothing but the marker, except for [`Objects::reuse_erased_key`]. No
//! marker is deleted either: Riak forgets the clock of a deleted key, so a replica's old copy of the marker would count as
//! concurrent with a new object, and hide it.

use riak_runtime::Quorum;
use riak_runtime::client::{Call, CallError, Excerpt, NotSent};

use super::fetched::is_deleted;
use super::turn::Turn;
use super::update::{MAX_WRITES, Rounds, too_many_writers};
use super::vclock::ClockSource;
use super::{BucketCheck, Fetched, Location, Objects, PutRules, Stored, TypeKind, VClock, exists_error, line_breaks};
use crate::riak_kv::{RpbContent, RpbPutReq};

/// The content type of the marker, which has nothing else. A client that does not know it refuses to decode it.
const MARKER_TYPE: &str = "application/x-riak-erased";

const CHECK_OF_ERASE: BucketCheck = BucketCheck::NoLostWrites {
    opt_out: "call `delete` while nothing writes the object, and check later that no late write has brought it back",
};

/// What [`Objects::reuse_erased_key`] needs of its bucket.
pub(crate) const CHECK_OF_REUSE: BucketCheck =
    BucketCheck::NoLostWrites { opt_out: "call `store_blindly` or `save_blindly`" };

/// Returns the content that an erased object has.
#[doc(hidden)]
#[must_use]
pub fn erasure_marker() -> RpbContent {
    RpbContent::new("").with_content_type(MARKER_TYPE)
}

/// Reports whether a sibling makes its object erased.
#[doc(hidden)]
#[must_use]
pub fn is_erasure_marker(content: &RpbContent) -> bool {
    content.content_type.as_ref().is_some_and(|name| *name == *MARKER_TYPE) && !is_deleted(content)
}

/// Reports whether the object with these siblings is erased. Their heads are enough.
pub(crate) fn is_erased(siblings: &[RpbContent]) -> bool {
    siblings.iter().any(is_erasure_marker)
}

/// Reports whether the object with these siblings is erased, and still holds data.
pub(crate) fn has_hidden_values(siblings: &[RpbContent]) -> bool {
    let has_no_data =
        |content: &RpbContent| is_deleted(content) || is_erasure_marker(content) && content.value.is_empty();
    is_erased(siblings) && !siblings.iter().all(has_no_data)
}

/// Returns the text of the error for a write of an erased object.
pub(crate) fn erased_text(location: &Location) -> String {
    format!("{} is erased, and is not written again: `reuse_erased_key` stores a new object there", Excerpt(location))
}

impl Fetched {
    /// Reports whether the object is [erased](Objects::erase). The contents are then its marker, and any values that have
    /// arrived since, which a program should not use.
    #[must_use]
    pub fn is_erased(&self) -> bool {
        is_erased(self.contents())
    }
}

impl<C: Call> Objects<'_, C> {
    /// Removes an object for good: unlike after [`delete`](Self::delete), no concurrent or late write brings it back.
    ///
    /// All siblings are replaced with a marker that has no value, indexes, metadata or links. The key need not exist. This
    /// returns when a read finds nothing but the marker. From then on:
    ///
    /// - Writes fail with the cause [`NotSent::Erased`], and deletes succeed, but keep the marker. Only the methods named
    ///   `…_blindly`, [`Riak::kv`](crate::Riak::kv), and in a bulk `call_many` and puts without a clock, send what they are given.
    /// - A value that arrives later is stored beside the marker. [`Fetched::is_erased`] then tells that it is hidden. The
    ///   next `erase`, or a write or delete that finds the marker, removes the value.
    /// - The key stays, and is listed. So it must not be personal data itself.
    ///
    /// Backups keep the data, and so do Riak's files until they are compacted.
    ///
    /// ```
    /// # riak_rustdoc::run(async |riak| {
    /// use riak_client::riak_kv::RpbContent;
    /// use riak_client::{CallError, Location, NotSent};
    ///
    /// let (objects, scan) = (riak.objects(), Location::new("scans", "7").of_type("siblings"));
    /// objects.erase(&scan).await?;
    /// let error = objects.create(&scan, RpbContent::new("old")).await.unwrap_err();
    /// assert!(matches!(error.cause(), CallError::NotSent(NotSent::Erased)));
    /// assert!(objects.fetch(&scan).await?.is_erased());
    ///
    /// objects.reuse_erased_key(&scan, RpbContent::new("new")).await?;
    /// # Ok(()) });
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if a call fails, if the bucket keeps no siblings or is for data types, and if other writers keep adding
    /// siblings. It is safe to call it again.
    ///
    /// # Panics
    ///
    /// Panics as [`update`](Self::update) does.
    pub async fn erase(self, location: &Location) -> Result<(), CallError> {
        let mut turn = self.riak.turn(location);
        let kind = turn.read(|riak| async move { riak.check_bucket(location, CHECK_OF_ERASE).await }).await?;
        if kind == TypeKind::DataType {
            let reason = "a data type cannot be erased, because its updates ignore a marker: stop its writers, remove its \
                          contents with an update, and then delete it";
            return Err(NotSent::Refused { reason }.into());
        }
        turn.write_marker(true, false).await
    }

    /// Stores a new object under the key of an [erased](Self::erase) one, in place of its marker. If the key does not
    /// exist, this creates the object. A read then confirms that no marker remains.
    ///
    /// **This ends the protection of the key.** A write with a clock from before the erasure then brings the old data back,
    /// as a sibling. So prefer a new key. [`erase`](Self::erase) has an example.
    ///
    /// # Errors
    ///
    /// Fails as [`create`](Self::create) does, so also if the key has an object that is not erased. If a marker remains, as
    /// after a concurrent `erase`, the new value is removed, and the cause is [`NotSent::Erased`]. Also fails without a
    /// majority of the key's primary replicas.
    ///
    /// # Panics
    ///
    /// Panics as [`update`](Self::update) does.
    pub async fn reuse_erased_key(self, location: &Location, content: RpbContent) -> Result<(), CallError> {
        line_breaks::check(location, &content, &[])?;
        self.write_over_marker(location, content, CHECK_OF_REUSE.into()).await.map(drop)
    }

    pub(crate) async fn write_over_marker(
        self,
        location: &Location,
        content: RpbContent,
        rules: PutRules,
    ) -> Result<Stored, CallError> {
        let mut rounds = Rounds::new(self.riak.turn(location), rules);
        let stored = loop {
            let (found, put) = rounds.read().await?;
            if !found.contents().is_empty() && !found.is_erased() {
                return Err(exists_error(location));
            }
            let put = RpbPutReq { content: content.clone(), pw: Some(Quorum::QUORUM), ..put };
            if let Some(stored) = rounds.write(&put).await? {
                break stored;
            }
        };
        // A marker that remains is not overwritten, because it may be that of a later `erase`.
        match rounds.read().await {
            Ok((found, _)) if found.is_erased() => Err(rounds.turn.undo_write_to_erased().await),
            Ok(_) => Ok(stored),
            Err(error) => {
                let text = format!("{} was written, but may still be erased, so read it: {error}", Excerpt(location));
                Err(error.after_applied_write(text))
            }
        }
    }

    /// Fails as a write of an erased object does, if the read of a write has `found` a marker.
    #[doc(hidden)]
    pub async fn check_not_erased(self, location: &Location, found: &Fetched) -> Result<(), CallError> {
        if found.is_erased() { Err(self.riak.turn(location).refuse_write_to_erased().await) } else { Ok(()) }
    }
}

impl<C: Call> Turn<'_, C> {
    /// Reports whether a write with this clock could replace a marker. Reads only if the clock is from bytes.
    pub(super) async fn may_replace_marker(&mut self, clock: &VClock) -> Result<bool, CallError> {
        if clock.source != ClockSource::Bytes {
            return Ok(clock.source == ClockSource::ReadOfMarker);
        }
        let location = self.location;
        // Boxed, to keep the future of the common case small.
        let read = Box::pin(self.read(|riak| async move { riak.objects().fetch_or_fail(location.head()).await }));
        Ok(read.await?.is_erased())
    }

    /// Ends a write that has found a marker before its put: removes the hidden values, and returns the error of the write.
    pub(crate) async fn refuse_write_to_erased(self) -> CallError {
        let location = self.location;
        self.remove_hidden_values().await.err().unwrap_or_else(|| erased_error(location))
    }

    /// Ends a write whose value was stored beside a marker: removes that value, and returns the error of the write.
    pub(super) async fn undo_write_to_erased(self) -> CallError {
        let location = self.location;
        Box::pin(self.write_marker(false, true)).await.err().unwrap_or_else(|| erased_error(location))
    }

    /// Leaves only the marker of an erased object. Changes nothing if the object is not erased any more.
    pub(crate) async fn remove_hidden_values(self) -> Result<(), CallError> {
        // Boxed, to keep the futures of the writes small, which rarely find a marker.
        Box::pin(self.write_marker(false, false)).await
    }

    /// Replaces all siblings with a marker, until a read finds no hidden values. `has_written` says whether the operation
    /// has made a write before. An `erase` always writes, because the marker that it reads may have been replaced on other nodes.
    ///
    /// Each put has a condition, so that no new marker hides an object that has reused the key since the read. A cleanup and
    /// a reuse both need a majority of the primary replicas, so that they cannot succeed on two sides of a partition.
    async fn write_marker(self, is_erase: bool, mut has_written: bool) -> Result<(), CallError> {
        let location = self.location;
        // `erase` has checked the bucket, and otherwise the bucket has a marker already.
        let mut rounds = Rounds::new(self, BucketCheck::LastWriteMayWin.into());
        let (mut writes, pw) = (0, (!is_erase).then_some(Quorum::QUORUM));
        let error = loop {
            let is_done = |found: &Fetched| {
                !has_hidden_values(found.contents()) && (!is_erase || writes > 0 && found.is_erased())
            };
            let put = match rounds.read().await {
                Ok((found, _)) if is_done(&found) => return Ok(()),
                Ok(_) if writes == MAX_WRITES => break too_many_writers(),
                Ok((_, put)) => RpbPutReq { content: erasure_marker(), pw, ..put },
                Err(error) => break error,
            };
            match rounds.write(&put).await {
                Ok(Some(_)) => (writes, has_written) = (writes + 1, true),
                Ok(None) => {}
                Err(error) => break error,
            }
        };
        if !has_written {
            return Err(error);
        }
        let text = format!("{} is erased, but may still hold data, so call `erase` again: {error}", Excerpt(location));
        Err(error.after_applied_write(text))
    }
}

fn erased_error(location: &Location) -> CallError {
    CallError::from(NotSent::Erased).of_operation(erased_text(location))
}
