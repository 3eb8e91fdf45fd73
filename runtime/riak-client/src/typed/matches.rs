//! [`Matches`]: the results of a query, and the reads that they come from.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt, TryStreamExt};
use riak_runtime::Message;
use riak_runtime::client::{Call, CallError};

use super::ObjectError;
use super::bucket::Bucket;
use crate::bulk::DEFAULT_CONCURRENCY;
use crate::index::IndexEntry;
use crate::jobs::{Job, ResultOrder, run_jobs};
use crate::object::ReplicaReader;
use crate::riak_kv::RpbGetResp;

/// The results of a query or [`Typed::get_many`](super::Typed::get_many), one at a time.
///
/// An object that cannot be read is an error, after which other objects can follow. An error of the query itself is the
/// last item.
#[must_use = "nothing is requested until `next` is polled"]
pub struct Matches<'c, T> {
    matches: BoxStream<'c, Result<T, ObjectError>>,
}

impl<'c, T> Matches<'c, T> {
    pub(super) fn new(matches: impl Stream<Item = Result<T, ObjectError>> + Send + 'c) -> Self {
        Self { matches: Box::pin(matches) }
    }

    /// Returns the next result; `None` after the last result.
    ///
    /// Cancel safe: no result is lost if the future is dropped.
    pub async fn next(&mut self) -> Option<Result<T, ObjectError>> {
        self.matches.next().await
    }

    /// Returns all remaining results.
    ///
    /// # Errors
    ///
    /// Fails with the first error.
    pub async fn all(self) -> Result<Vec<T>, ObjectError> {
        self.matches.try_collect().await
    }
}

impl<T> Stream for Matches<'_, T> {
    type Item = Result<T, ObjectError>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.matches.as_mut().poll_next(cx)
    }
}

opaque_debug!(Matches<'c, T>);

/// An index entry, and the response to the get of its object.
pub(super) struct Read {
    pub(super) entry: IndexEntry,
    pub(super) response: RpbGetResp,
}

impl<C: Call + Clone> Bucket<C> {
    /// Reads the objects of index entries, several at a time. Returns one item for each item of `entries`, in their order.
    pub(super) fn read_all<S>(&self, entries: S) -> impl Stream<Item = Result<Read, ObjectError>> + Send + use<C, S>
    where
        S: Stream<Item = Result<IndexEntry, ObjectError>> + Send,
    {
        let bucket = Arc::new(self.clone());
        let jobs = entries.map(move |entry| ReadJob { bucket: Arc::clone(&bucket), entry });
        let results = run_jobs(self.riak.carrier(), jobs, DEFAULT_CONCURRENCY, ResultOrder::OfJobs);
        results.map(|(_, job, response)| Ok(Read { entry: job.entry?, response: response? }))
    }
}

/// The read of the object of an index entry. An error of the query takes the place of an entry, to keep its position.
struct ReadJob<C> {
    bucket: Arc<Bucket<C>>,
    entry: Result<IndexEntry, ObjectError>,
}

impl<C: Call> Job for ReadJob<C> {
    type Output = RpbGetResp;

    const IS_READ: bool = true;

    async fn run(&self) -> Result<RpbGetResp, CallError> {
        let Ok(entry) = &self.entry else { return Ok(RpbGetResp::default()) };
        ReplicaReader::DEFAULT.get(&self.bucket.riak, &self.bucket.request(entry.key.clone())).await
    }

    fn request_len(&self) -> usize {
        self.bucket.name.len() + self.entry.as_ref().map_or(0, |entry| entry.key.len())
    }

    fn response_len(response: &RpbGetResp) -> usize {
        response.encoded_len()
    }
}
