//! Stores the merge of siblings, so that queries find the merged object.
//!
//! Riak indexes each sibling, and not their merge. If one client reopens a ticket while another moves it to a new team, the
//! merged ticket belongs under a term that neither sibling has. No query can tell that it is missing there.

use std::collections::BTreeSet;
use std::future::ready;
use std::pin::pin;

use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use riak_runtime::Message;
use riak_runtime::client::{Call, CallError, Excerpt, NotSent, ServerErrorKind};

use super::content::Need;
use super::index_range::IndexRange;
use super::{IntoTerm, MergeRule, ObjectError, RiakObject, Typed, has_several_values};
use crate::bulk::DEFAULT_CONCURRENCY;
use crate::index::IndexEntry;
use crate::jobs::{Job, ResultOrder, run_jobs};
use crate::object::erasure::{has_hidden_values, is_erased};
use crate::object::time_limit::TimeLimit;
use crate::object::{BucketCheck, Changed, MAX_WRITES, PutRules, Stored, is_conflict, too_many_writers};
use crate::riak_kv::RpbContent;
use crate::{Fetched, Location};

impl<T: RiakObject, C: Call> Typed<T, C> {
    /// Whether merged siblings can have a term that none of them has.
    pub(super) const MERGES_TERMS: bool = T::HAS_COMPUTED_INDEX && matches!(T::MERGE, MergeRule::Function(_));

    /// Makes a write, and then replaces the siblings whose merge no query would find, in the time that is left.
    ///
    /// `write` is a function, because an `async fn` would store a future twice (rust-lang/rust#62958).
    pub(super) async fn write_and_store_merge<R, E, F>(
        &self,
        location: &Location,
        write: impl FnOnce() -> F,
    ) -> Result<R, E>
    where
        E: From<ObjectError>,
        F: Future<Output = Result<(R, Stored), E>>,
    {
        let limit = TimeLimit::of(self.bucket.riak.carrier());
        let (result, stored) = write().await?;
        if stored.has_siblings {
            // Boxed, to keep the future of the common case small.
            let merged = Box::pin(self.store_merged(location, Need::IfTermIsMissing, limit)).await;
            merged.map_err(|error| unlisted(location, &error))?;
        }
        Ok(result)
    }

    /// Returns the rules for the puts of this type.
    pub(super) const fn put_rules(check: BucketCheck) -> PutRules {
        PutRules { check, reports_siblings: Self::MERGES_TERMS }
    }

    /// Replaces the siblings of an object with their merge, or with the marker if it is erased. Reports whether there were
    /// any to replace.
    async fn store_merged(&self, location: &Location, mut need: Need, limit: TimeLimit) -> Result<bool, ObjectError> {
        // Only a bucket that keeps siblings returns any, so the bucket needs no check.
        let rules = Self::put_rules(BucketCheck::LastWriteMayWin);
        for writes in 0..MAX_WRITES {
            let round = move |found: Fetched| {
                let siblings = found.contents();
                let merge = has_several_values(siblings).then(|| self.encode_merge_of(location.key(), siblings, need));
                Ok(Changed { content: merge.transpose()?.flatten(), result: () })
            };
            let fail = |error| ObjectError::of_write(location, error);
            let (changed, stored) =
                match limit.apply_to(&self.bucket.riak).objects().update_fetched(location, rules, fail, round).await {
                    Err(ObjectError::Erased(_)) => return Ok(true),
                    result => result?,
                };
            if !stored.has_siblings {
                return Ok(writes > 0 || changed.content.is_some());
            }
            need = Need::IfTermIsMissing;
        }
        Err(too_many_writers().into())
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
    /// [erased](Self::erase) object, only the marker stays. Reads all objects, and needs a storage backend with indexes:
    /// on Bitcask, use [`merge_siblings_of`](Self::merge_siblings_of).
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
        match self.merge_entries(self.bucket.entries(&range, self.all().request())).await {
            Err(ObjectError::Call(error)) if error.is(ServerErrorKind::NoIndexes) => {
                let text = format!(
                    "`merge_siblings` needs indexes, so pass the keys of `list_keys_by_scanning_the_cluster()` to \
                     `merge_siblings_of` instead: {error}"
                );
                Err(error.of_operation(text).into())
            }
            result => result,
        }
    }

    /// Does the same as [`merge_siblings`](Self::merge_siblings) for the objects with these keys, on any storage backend.
    ///
    /// ```
    /// # #[derive(serde::Serialize, serde::Deserialize, riak_client::RiakObject)]
    /// # #[riak(bucket = "tickets", bucket_type = "siblings")]
    /// # struct Ticket { #[riak(key)] id: u64, #[riak(merge)] team: riak_client::Latest<String> }
    /// # riak_rustdoc::run(async |riak| {
    /// let tickets = riak.typed::<Ticket>();
    /// tickets.merge_siblings_of(tickets.list_keys_by_scanning_the_cluster().all().await?).await?;
    /// # Ok(()) });
    /// ```
    ///
    /// # Errors
    ///
    /// Fails as [`merge_siblings`](Self::merge_siblings) does.
    ///
    /// # Panics
    ///
    /// Panics as [`update`](Self::update) does.
    pub async fn merge_siblings_of<K: IntoTerm<T::Key>>(
        &self,
        keys: impl IntoIterator<Item = K>,
    ) -> Result<u64, ObjectError> {
        // A scan can list a key twice.
        let keys: BTreeSet<_> = keys.into_iter().map(IntoTerm::into_term).collect();
        let entries: Vec<_> = keys.into_iter().map(|key| Ok(IndexEntry { key, term: None, object: None })).collect();
        self.merge_entries(stream::iter(entries)).await
    }

    async fn merge_entries(
        &self,
        entries: impl Stream<Item = Result<IndexEntry, ObjectError>> + Send,
    ) -> Result<u64, ObjectError> {
        let jobs = self.bucket.read_all(entries).try_filter_map(|read| {
            let (location, len) = (self.bucket.location_of(read.entry.key), read.response.encoded_len());
            ready(Ok(needs_merge(&read.response.content).then_some(MergeJob { objects: self, location, len })))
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

fn needs_merge(siblings: &[RpbContent]) -> bool {
    if is_erased(siblings) { has_hidden_values(siblings) } else { has_several_values(siblings) }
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
