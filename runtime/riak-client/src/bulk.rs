//! [`Bulk`]: many calls, a limited number at a time, with a result for each.
//!
//! No task is spawned: the calls make progress while the results are polled. Invariant: each request has one result,
//! even if other requests fail, and the number of calls in flight never exceeds the concurrency.

use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use riak_runtime::client::{Call, CallError, unary};
use riak_runtime::operation::{Cost, Retry};
use riak_runtime::{Message, Request};

use crate::jobs::{Job, ResultOrder, run_jobs};
use crate::object::ReplicaReader;
use crate::object::erasure::is_erased;
use crate::object::time_limit::TimeLimit;
use crate::riak_kv::{RpbDelReq, RpbGetReq, RpbGetResp, RpbPutReq, RpbPutResp};
use crate::riak_services::RpbDelResp;
use crate::{Checked, Location, Riak};

/// The default number of calls in flight.
pub(crate) const DEFAULT_CONCURRENCY: usize = 64;

/// Makes many calls with limited concurrency: see [`Riak::bulk`].
///
/// No task is spawned.
#[derive(Debug)]
pub struct Bulk<C> {
    riak: Riak<C>,
    concurrency: usize,
    order: ResultOrder,
}

impl<C: Call> Riak<C> {
    /// Makes many calls, a limited number at a time, with a result for each.
    ///
    /// A call that fails does not stop the other calls.
    ///
    /// Requests that Riak is known to crash on are refused: see [`Checked`].
    ///
    /// ```
    /// # riak_rustdoc::run(async |riak| {
    /// # let keys = ["ada".to_owned(), "alan".to_owned()];
    /// use riak_client::riak_kv::RpbGetReq;
    ///
    /// let requests = keys.iter().map(|key| RpbGetReq::new("users", key.as_str()));
    /// let mut results = riak.bulk().concurrency(200).get_many(requests);
    /// while let Some((index, result)) = results.next().await {
    ///     match result {
    ///         Ok(found) => println!("{}: {:?}", keys[index], found.content),
    ///         Err(error) => println!("{}: {error}", keys[index]),
    ///     }
    /// }
    /// # Ok(()) });
    /// ```
    pub fn bulk(&self) -> Bulk<C>
    where
        C: Clone,
    {
        Bulk { riak: self.clone(), concurrency: DEFAULT_CONCURRENCY, order: ResultOrder::OfArrival }
    }
}

impl<C: Call + Clone> Bulk<C> {
    /// Sets how many calls are in flight at most.
    ///
    /// Default 64; 0 counts as 1. Of large values, so few are in flight that each takes about a third of the timeout
    /// at most, or of 10 seconds. Together, they have at most a quarter of `max_queued_bytes`, which is 16 MiB by default.
    /// Reads begin with a single call, because the size of their responses is unknown.
    ///
    /// Calls beyond the number of connections to a node (`pool_max`) wait for a connection.
    /// Over a single connection ([`Riak::connect_one`]) the number never exceeds its `max_owed`, 128 by default.
    #[must_use]
    pub fn concurrency(mut self, calls: usize) -> Self {
        self.concurrency = calls.max(1);
        self
    }

    /// Returns results in the order of the requests, instead of as they arrive.
    ///
    /// A slow call then holds up the results after it.
    #[must_use]
    pub fn ordered(mut self) -> Self {
        self.order = ResultOrder::OfJobs;
        self
    }

    /// Gets many objects. For an object that does not exist, the response has no content.
    ///
    /// An object that is not found is read again, as [`Objects`](crate::object::Objects) describes.
    pub fn get_many<'c, I>(self, requests: I) -> Results<'c, RpbGetResp>
    where
        I: IntoIterator<Item = RpbGetReq, IntoIter: Send + 'c>,
        C: 'c,
    {
        self.run(requests, |riak, request| Get { riak, request })
    }

    /// Stores many objects.
    ///
    /// For a request with a vector clock, the object is read first, and the put fails if the object is
    /// [erased](crate::object::Objects::erase). Other requests are sent as they are.
    /// A put that fails may have been applied: see [`CallError::may_have_been_applied`].
    pub fn put_many<'c, I>(self, requests: I) -> Results<'c, RpbPutResp>
    where
        I: IntoIterator<Item = RpbPutReq, IntoIter: Send + 'c>,
        C: 'c,
    {
        self.run(requests, |riak, request| Put { riak, request })
    }

    /// Deletes many objects.
    ///
    /// Each object is read first, as by [`get_many`](Self::get_many), so that the marker of an
    /// [erased](crate::object::Objects::erase) object stays. A request without a vector clock deletes the values that this
    /// read finds, because Riak itself could miss the object while nodes are down, and delete nothing.
    /// A delete that fails may have been applied: see [`CallError::may_have_been_applied`].
    pub fn delete_many<'c, I>(self, requests: I) -> Results<'c, RpbDelResp>
    where
        I: IntoIterator<Item = RpbDelReq, IntoIter: Send + 'c>,
        C: 'c,
    {
        self.run(requests, |riak, request| Delete { riak, request })
    }

    /// Makes many calls with requests of one type, each of which gets a single response. Like [`Riak::kv`], this sends
    /// only the given requests: for objects, use the other methods.
    ///
    /// A call that times out because of the other calls, or because the results were not polled, is repeated,
    /// unless it may have changed data.
    ///
    /// Requests are taken from the iterator as they are sent.
    pub fn call_many<'c, R, I>(self, requests: I) -> Results<'c, R::Response>
    where
        R: Request + 'c,
        I: IntoIterator<Item = R, IntoIter: Send + 'c>,
        C: 'c,
    {
        self.run(requests, |riak, request| SingleCall { riak, request })
    }

    /// Runs a job for each request.
    fn run<'c, I, J>(self, requests: I, job: fn(Riak<C>, I::Item) -> J) -> Results<'c, J::Output>
    where
        I: IntoIterator<Item: 'c, IntoIter: Send + 'c>,
        J: Job + 'c,
        C: 'c,
    {
        let riak = self.riak.clone();
        let jobs = stream::iter(requests).map(move |request| job(riak.clone(), request));
        let results = run_jobs(self.riak.carrier(), jobs, self.concurrency, self.order);
        Results { results: results.map(|(index, _, result)| (index, result)).boxed() }
    }
}

/// The call for one request.
struct SingleCall<C, R> {
    riak: Riak<C>,
    request: R,
}

impl<C: Call, R: Request> Job for SingleCall<C, R> {
    type Output = R::Response;

    const IS_READ: bool = matches!(R::OPERATION.retry, Retry::ReadOnly);
    const IS_LONG: bool = matches!(R::OPERATION.cost, Cost::Long);

    fn run(&self) -> impl Future<Output = Result<R::Response, CallError>> + Send {
        unary(Checked::new(self.riak.carrier()), &self.request)
    }

    fn request_len(&self) -> usize {
        self.request.encoded_len()
    }

    fn response_len(response: &R::Response) -> usize {
        response.encoded_len()
    }
}

/// The reads of one object.
struct Get<C> {
    riak: Riak<C>,
    request: RpbGetReq,
}

impl<C: Call> Job for Get<C> {
    type Output = RpbGetResp;

    const IS_READ: bool = true;

    async fn run(&self) -> Result<RpbGetResp, CallError> {
        // Without its clock, a tombstone would look like "not found", and the second read could find the deleted value on a
        // replica that has missed the delete.
        let request = RpbGetReq { deletedvclock: Some(true), ..self.request.clone() };
        let mut response = ReplicaReader::DEFAULT.get(&self.riak, &request).await?;
        if response.content.is_empty() && self.request.deletedvclock != Some(true) {
            response.vclock = None;
        }
        Ok(response)
    }

    fn request_len(&self) -> usize {
        self.request.encoded_len()
    }

    fn response_len(response: &RpbGetResp) -> usize {
        response.encoded_len()
    }
}

/// The put of one object, after a read if the request has a clock, with which it could replace a marker.
struct Put<C> {
    riak: Riak<C>,
    request: RpbPutReq,
}

impl<C: Call> Job for Put<C> {
    type Output = RpbPutResp;

    const IS_READ: bool = false;

    async fn run(&self) -> Result<RpbPutResp, CallError> {
        let Self { riak, request } = self;
        let (Some(key), Some(_)) = (&request.key, &request.vclock) else { return riak.kv().put(request).await };
        let limit = TimeLimit::of(riak.carrier());
        let location = Location::within(request.r#type.as_ref(), &request.bucket, key.clone());
        let &RpbPutReq { timeout, sloppy_quorum, n_val, .. } = request;
        let head = RpbGetReq { timeout, sloppy_quorum, n_val, ..location.head() };
        // Boxed, to keep the future of a put without a clock small.
        if Box::pin(limit.apply_to(riak).objects().fetch_or_fail(head)).await?.is_erased() {
            return Err(limit.apply_to(riak).turn(&location).refuse_write_to_erased().await);
        }
        limit.apply_to(riak).kv().put(request).await
    }

    fn request_len(&self) -> usize {
        self.request.encoded_len()
    }

    fn response_len(response: &RpbPutResp) -> usize {
        response.encoded_len()
    }
}

/// The delete of one object, after a read.
struct Delete<C> {
    riak: Riak<C>,
    request: RpbDelReq,
}

impl<C: Call> Job for Delete<C> {
    type Output = RpbDelResp;

    const IS_READ: bool = false;

    async fn run(&self) -> Result<RpbDelResp, CallError> {
        let Self { riak, request } = self;
        let limit = TimeLimit::of(riak.carrier());
        let location = Location::within(request.r#type.as_ref(), &request.bucket, request.key.clone());
        let &RpbDelReq { r, rw, pr, timeout, sloppy_quorum, n_val, .. } = request;
        let head =
            RpbGetReq { deletedvclock: Some(true), r: r.or(rw), pr, timeout, sloppy_quorum, n_val, ..location.head() };
        let found = ReplicaReader::BEFORE_WRITE.get(&limit.apply_to(riak), &head).await?;
        if is_erased(&found.content) {
            limit.apply_to(riak).turn(&location).remove_hidden_values().await?;
            return Ok(RpbDelResp::default());
        }
        let vclock = match &request.vclock {
            Some(clock) if !clock.is_empty() => Some(clock.clone()),
            _ if found.content.is_empty() => return Ok(RpbDelResp::default()),
            _ => found.vclock,
        };
        limit.apply_to(riak).kv().delete(RpbDelReq { vclock, ..request.clone() }).await
    }

    fn request_len(&self) -> usize {
        self.request.encoded_len()
    }

    fn response_len(response: &RpbDelResp) -> usize {
        response.encoded_len()
    }
}

/// The results of many calls, each with the index of its request.
///
/// Calls make progress only while [`Results::next`] or the stream is polled.
///
/// Dropping the results cancels the calls in flight, without affecting other calls. However, a single connection
/// ([`Riak::connect_one`]) closes when more than `max_owed` responses to cancelled calls are outstanding.
#[must_use = "calls make progress only while the results are polled"]
pub struct Results<'c, A> {
    results: BoxStream<'c, (usize, Result<A, CallError>)>,
}

impl<A> Results<'_, A> {
    /// Returns the next result, with the index of its request from 0; `None` after the last.
    ///
    /// No result is lost if the future is dropped.
    pub async fn next(&mut self) -> Option<(usize, Result<A, CallError>)> {
        self.results.next().await
    }

    /// Returns all remaining results, in the order of the requests and without indexes.
    pub async fn all(self) -> Vec<Result<A, CallError>> {
        let mut all: Vec<_> = self.results.collect().await;
        all.sort_unstable_by_key(|(index, _)| *index);
        all.into_iter().map(|(_, result)| result).collect()
    }
}

impl<A> Stream for Results<'_, A> {
    type Item = (usize, Result<A, CallError>);

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.results.as_mut().poll_next(cx)
    }
}

opaque_debug!(Results<'c, A>);
