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

use crate::Riak;
use crate::checked::Checked;
use crate::jobs::{Job, ResultOrder, run_jobs};
use crate::riak_kv::{RpbDelReq, RpbGetReq, RpbGetResp, RpbPutReq, RpbPutResp};
use crate::riak_services::RpbDelResp;

/// The default number of calls in flight.
pub(crate) const DEFAULT_CONCURRENCY: usize = 64;

/// Makes many calls with limited concurrency: see [`Riak::bulk`].
///
/// No task is spawned.
#[derive(Debug)]
pub struct Bulk<C> {
    call: Checked<C>,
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
    /// ```no_run
    /// # async fn example(riak: riak_client::Riak, keys: Vec<String>) {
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
    /// # }
    /// ```
    pub fn bulk(&self) -> Bulk<C>
    where
        C: Clone,
    {
        Bulk {
            call: Checked::new(self.carrier().clone()),
            concurrency: DEFAULT_CONCURRENCY,
            order: ResultOrder::OfArrival,
        }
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
    pub fn get_many<'c, I>(self, requests: I) -> Results<'c, RpbGetResp>
    where
        I: IntoIterator<Item = RpbGetReq, IntoIter: Send + 'c>,
        C: 'c,
    {
        self.call_many(requests)
    }

    /// Stores many objects.
    ///
    /// A put that fails may have been applied: see [`CallError::may_have_been_applied`].
    pub fn put_many<'c, I>(self, requests: I) -> Results<'c, RpbPutResp>
    where
        I: IntoIterator<Item = RpbPutReq, IntoIter: Send + 'c>,
        C: 'c,
    {
        self.call_many(requests)
    }

    /// Deletes many objects.
    ///
    /// **A delete can succeed and delete nothing.** Without a vector clock, Riak first reads the object, and while two of its
    /// nodes are down, that read can miss it. `pr` with a quorum prevents that, but not after a node has lost its data.
    /// Vector clocks from [`get_many`](Self::get_many) are not enough either, because that method makes no second read, and can
    /// miss the object, too. So if each delete counts, use `typed().delete`, or [`Objects::delete`](crate::Objects::delete)
    /// with the vector clock from [`Objects::fetch`](crate::Objects::fetch).
    pub fn delete_many<'c, I>(self, requests: I) -> Results<'c, RpbDelResp>
    where
        I: IntoIterator<Item = RpbDelReq, IntoIter: Send + 'c>,
        C: 'c,
    {
        self.call_many(requests)
    }

    /// Makes many calls with requests of one type, each of which gets a single response.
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
        let call = self.call.clone();
        let jobs = stream::iter(requests).map(move |request| SingleCall { call: call.clone(), request });
        let results = run_jobs(&self.call, jobs, self.concurrency, self.order);
        Results { results: results.map(|(index, _, result)| (index, result)).boxed() }
    }
}

/// The call for one request.
struct SingleCall<C, R> {
    call: C,
    request: R,
}

impl<C: Call, R: Request> Job for SingleCall<C, R> {
    type Output = R::Response;

    const IS_READ: bool = matches!(R::OPERATION.retry, Retry::ReadOnly);
    const IS_LONG: bool = matches!(R::OPERATION.cost, Cost::Long);

    fn run(&self) -> impl Future<Output = Result<R::Response, CallError>> + Send {
        unary(&self.call, &self.request)
    }

    fn request_len(&self) -> usize {
        self.request.encoded_len()
    }

    fn response_len(response: &R::Response) -> usize {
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
