//! The writes of one client to one key see each other's results, and none of them stalls the others.

mod groups;
mod leases;
mod ledger;
mod partition;
mod runtimes;
mod seeded;

use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use riak_client::client::{Call, Cluster};
use riak_client::riak::RpbBucketProps;
use riak_client::riak_dt::DtUpdateReq;
use riak_client::riak_kv::RpbPutReq;
use riak_client::{CallError, CallOptions, Coded, Counter, ObjectError, Riak, RiakMap, RiakObject};
use riak_runtime::client::{Answered, FrameStream, Outgoing, With};
use riak_testkit::{Node, NodeBuilder};
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use crate::in_memory::start_in_memory;

const ROUND_TRIP: Duration = Duration::from_millis(20);

#[derive(Debug, Default, RiakMap)]
struct Visits {
    count: Counter,
}

#[derive(Debug, Default, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "logs", bucket_type = "siblings")]
struct Log {
    #[riak(key)]
    id: u32,
    #[riak(merge = unite)]
    entries: BTreeSet<u32>,
}

fn unite(entries: &mut BTreeSet<u32>, others: BTreeSet<u32>) {
    entries.extend(others);
}

fn nodes() -> NodeBuilder {
    Node::builder().bucket_type("siblings", &RpbBucketProps::default())
}

/// Starts a node that responds after [`ROUND_TRIP`], and has a count of 1 and an empty log.
async fn start(options: &str) -> (Node, Riak) {
    let (node, riak) = start_in_memory(nodes(), options).await;
    visit(&riak).await.unwrap();
    riak.typed::<Log>().create(&Log::default()).await.unwrap();
    node.set_delay(ROUND_TRIP);
    (node, riak)
}

/// Adds 1 to the count, and returns the new count.
async fn visit<C: Call>(riak: &Riak<C>) -> Result<i64, ObjectError> {
    Ok(riak.typed_map::<Visits>("visits", "home").edit(|visits| visits.count += 1).await?.count.value())
}

async fn count<C: Call>(riak: &Riak<C>) -> i64 {
    riak.typed_map::<Visits>("visits", "home").get().await.unwrap().unwrap().count.value()
}

/// Adds an entry to the log, and returns the number of entries.
async fn append<C: Call + Clone>(riak: &Riak<C>, entry: u32) -> Result<usize, ObjectError> {
    Ok(riak.typed::<Log>().update(0, |log| _ = log.entries.insert(entry)).await?.entries.len())
}

fn with_timeout<C: Call + Clone>(riak: &Riak<C>, millis: u64) -> Riak<With<C>> {
    riak.with(CallOptions::new().timeout(Duration::from_millis(millis)))
}

fn may_have_been_applied(error: &ObjectError) -> bool {
    error.call_error().unwrap().may_have_been_applied()
}

/// Polls a future for this long, and returns it unfinished.
async fn park_after<F: Future>(millis: u64, future: F) -> Pin<Box<F>> {
    let mut future = Box::pin(future);
    assert!(timeout(Duration::from_millis(millis), &mut future).await.is_err(), "it has ended");
    future
}

/// A carrier of the program's own, which delays each write, as a rate limit does.
#[derive(Clone)]
struct OwnCall {
    cluster: Cluster,
    delay: Duration,
    forwarding: Forwarding,
    /// The number of writes that were passed on.
    writes: Arc<AtomicUsize>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Forwarding {
    Unchanged,
    /// Reads the message, as for a log, and passes the request on.
    Inspected,
    /// Sends a new request with the same bytes.
    Copied,
    /// Passes the request on. If that fails, waits again, and sends a new request with the same bytes.
    CopiedAfterError,
}

impl OwnCall {
    fn client(riak: &Riak, delay: Duration, forwarding: Forwarding) -> Riak<Self> {
        Riak::over(Self { cluster: riak.carrier().clone(), delay, forwarding, writes: Arc::default() })
    }

    fn writes(&self) -> usize {
        self.writes.load(Ordering::Relaxed)
    }
}

impl Call for OwnCall {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        if ![RpbPutReq::CODE, DtUpdateReq::CODE].contains(&request.operation().request) {
            return self.cluster.unary(request).await;
        }
        sleep(self.delay).await;
        self.writes.fetch_add(1, Ordering::Relaxed);
        if self.forwarding == Forwarding::CopiedAfterError {
            if let Ok(answered) = self.cluster.unary(request).await {
                return Ok(answered);
            }
            sleep(self.delay).await;
            return self.cluster.unary(&Outgoing::raw_unary(request.operation(), &request.body().unwrap())).await;
        }
        let body = (self.forwarding != Forwarding::Unchanged).then(|| request.body().unwrap());
        match body.filter(|_| self.forwarding == Forwarding::Copied) {
            Some(body) => self.cluster.unary(&Outgoing::raw_unary(request.operation(), &body)).await,
            None => self.cluster.unary(request).await,
        }
    }

    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        self.cluster.stream(request).await
    }

    fn allows_shared_requests(&self) -> bool {
        self.cluster.allows_shared_requests()
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        Some(&self.cluster)
    }
}
