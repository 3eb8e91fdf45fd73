//! Stores the merge of siblings, so that queries find the merged object.
//!
//! Riak indexes each sibling, and not their merge. If one client reopens a ticket while another moves it to a new team, the
//! merged ticket belongs under a term that neither sibling has. No query can tell that it is missing there.

use std::future::ready;
use std::pin::pin;

use futures_util::{StreamExt, TryStreamExt, stream};
use riak_runtime::Message;
use riak_runtime::client::{Call, CallError, Excerpt, NotSent, ServerError};

use super::content::Need;
use super::erase::{is_erased, marker_replacing};
use super::index_range::IndexRange;
use super::{MergeRule, ObjectError, RiakObject, Typed, has_several_values};
use crate::bulk::DEFAULT_CONCURRENCY;
use crate::jobs::{Job, ResultOrder, run_jobs};
use crate::object::time_limit::TimeLimit;
use crate::object::{BucketCheck, Changed, PutRules, Stored, is_conflict};
use crate::riak_kv::RpbContent;
use crate::{Fetched, Location};

/// How often siblings are replaced if each attempt meets another concurrent write.
pub(super) const MAX_WRITES: usize = 16;

/// Returns the error after [`MAX_WRITES`] attempts, which is that of any other lost race.
pub(super) fn too_many_writers() -> CallError {
    CallError::Server(ServerError::new("modified", 0)).of_operation("other writers kept adding siblings".into())
}

impl<T: RiakObject, C: Call> Typed<T, C> {
    /// Whether merged siblings can have a term that none of them has.
    pub(super) const MERGES_TERMS: bool = T::HAS_COMPUTED_INDEX && matches!(T::MERGE, MergeRule::Function(_));

    /// Makes a write, and then replaces the siblings that must not stay, in the time that is left: those whose merge no query
    /// would find, or those of an erased object. `write` returns `None` if it has found the object erased.
    ///
    /// `write` is a function, because an `async fn` would store a future twice (rust-lang/rust#62958).
    pub(super) async fn write_and_store_merge<R, E, F>(
        &self,
        location: &Location,
        write: impl FnOnce() -> F,
    ) -> Result<R, E>
    where
        E: From<ObjectError>,
        F: Future<Output = Result<Option<(R, Stored)>, E>>,
    {
        let limit = TimeLimit::of(self.bucket.riak.carrier());
        // Boxed, to keep the future of the common case small.
        let store_merged = |need| Box::pin(self.store_merged(location, need, limit));
        let Some((result, stored)) = write().await? else {
            // If this fails, the data stays hidden, and the write is refused all the same.
            _ = store_merged(Need::Always).await;
            return Err(ObjectError::Erased(location.clone()).into());
        };
        if stored.has_siblings {
            store_merged(Need::IfTermIsMissing).await.map_err(|error| unlisted(location, &error))?;
        }
        Ok(result)
    }

    /// Returns the rules for the puts of this type.
    pub(super) const fn put_rules(check: BucketCheck) -> PutRules {
        PutRules { check, reports_siblings: Self::MERGES_TERMS }
    }

    /// Replaces the siblings of an object with their merge. Reports whether it has written.
    async fn store_merged(&self, location: &Location, mut need: Need, limit: TimeLimit) -> Result<bool, ObjectError> {
        // Only a bucket that keeps siblings returns any, so the bucket needs no check.
        let rules = Self::put_rules(BucketCheck::LastWriteMayWin);
        for writes in 0..MAX_WRITES {
            let round =
                move |found| self.merged_content(location, &found, need).map(|content| Changed { content, result: () });
            let (changed, stored) =
                limit.apply_to(&self.bucket.riak).objects().update_fetched(location, rules, round).await?;
            if !stored.has_siblings {
                return Ok(writes > 0 || changed.content.is_some());
            }
            need = Need::IfTermIsMissing;
        }
        Err(too_many_writers().into())
    }

    /// Returns the content to store in place of the siblings; `None` if they can stay.
    fn merged_content(
        &self,
        location: &Location,
        found: &Fetched,
        need: Need,
    ) -> Result<Option<RpbContent>, ObjectError> {
        let siblings = found.contents();
        if is_erased(siblings) {
            return Ok(marker_replacing(siblings));
        }
        if !has_several_values(siblings) {
            return Ok(None);
        }
        self.encode_merge_of(location.key(), siblings, need)
    }
}

/// Returns the error of a write that was applied, but whose merge was not stored because of `error`.
fn unlisted(location: &Location, error: &ObjectError) -> ObjectError {
    let text = format!(
        "{} was written, so do not repeat the change. But its merge with a concurrent write was not stored, so a computed \
         index may miss it until you call `update(key, |_| ())` or `merge_siblings()`: {error}",
        Excerpt(location)
    );
    // A conflict must not be the cause, because programs take that for an update that has written nothing.
    let cause = error.call_error().filter(|cause| !is_conflict(cause)).cloned();
    let refused = || NotSent::Refused { reason: "the merge of the siblings cannot be stored" }.into();
    cause.unwrap_or_else(refused).after_applied_write(text).into()
}

impl<T: RiakObject, C: Call + Clone> Typed<T, C> {
    /// Merges and stores each object of the bucket that has siblings, and returns their number. Of an
    /// [erased](Self::erase) object, only the marker stays. Reads all objects, and needs a storage backend with indexes.
    ///
    /// Call this after a partition or another outage, when the nodes have no more transfers. No writer has seen the siblings
    /// that were made meanwhile, so a computed index can lack the terms of their merge.
    ///
    /// ```
    /// # #[derive(serde::Serialize, serde::Deserialize, riak_client::RiakObject)]
    /// # #[riak(bucket = "tickets", bucket_type = "siblings")]
    /// # struct Ticket { #[riak(key)] id: u64, #[riak(merge)] team: riak_client::Latest<String> }
    /// # riak_rustdoc::run(async |riak| {
    /// let merged = riak.typed::<Ticket>().merge_siblings().await?;
    /// println!("{merged} tickets had siblings");
    /// # Ok(()) });
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if a call fails. If an object cannot be merged, as for [`update`](Self::update), this goes on with the others,
    /// and then fails with the first such error. It is safe to call it again.
    ///
    /// # Panics
    ///
    /// Panics as [`update`](Self::update) does.
    pub async fn merge_siblings(&self) -> Result<u64, ObjectError> {
        let range = IndexRange::of_bucket(&self.bucket.name);
        let reads = self.bucket.read_all(self.bucket.entries(&range, self.all().request()));
        let jobs = reads.try_filter_map(|read| {
            let (location, len) = (self.bucket.location_of(read.entry.key), read.response.encoded_len());
            ready(Ok(has_several_values(&read.response.content).then_some(MergeJob { objects: self, location, len })))
        });
        // The keys are collected first, so that no read is left waiting during a write.
        let jobs = stream::iter(jobs.try_collect::<Vec<_>>().await?);
        let mut results = pin!(run_jobs(self.bucket.riak.carrier(), jobs, DEFAULT_CONCURRENCY, ResultOrder::OfJobs));
        let (mut count, mut first_error) = (0, None);
        while let Some((_, _, result)) = results.next().await {
            match result? {
                Ok(has_written) => count += u64::from(has_written),
                Err(error) => _ = first_error.get_or_insert(error),
            }
        }
        first_error.map_or(Ok(count), Err)
    }
}

/// Stores the merge of one object.
struct MergeJob<'o, T, C> {
    objects: &'o Typed<T, C>,
    location: Location,
    /// The size of the siblings in bytes, which the job reads again.
    len: usize,
}

impl<T: RiakObject, C: Call> Job for MergeJob<'_, T, C> {
    /// Whether the job has written, or why the object cannot be merged, which says nothing about the load.
    type Output = Result<bool, ObjectError>;

    const IS_READ: bool = false;

    async fn run(&self) -> Result<Self::Output, CallError> {
        let limit = TimeLimit::of(self.objects.bucket.riak.carrier());
        match self.objects.store_merged(&self.location, Need::Always, limit).await {
            Err(ObjectError::Call(error)) => Err(error),
            result => Ok(result),
        }
    }

    fn request_len(&self) -> usize {
        self.len
    }

    fn response_len(_: &Self::Output) -> usize {
        0
    }
}
