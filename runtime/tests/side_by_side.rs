//! The calls of a service of one's own run side by side, also after the client has seen only quick responses.
#![cfg(all(feature = "client", feature = "server"))]

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::echo::in_process::connect_to;
use riak_derive::RiakMessage;
use riak_runtime::Request;
use riak_runtime::client::{
    Call, CallExt, Cluster, ClusterConfig, Connecting, Connector, Node, Pool, PoolConfig, frame,
};
use riak_runtime::server::{Service, in_process, unary};
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

/// Takes this many seconds.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 1, response = Done)]
struct Work(#[riak(tag = 1)] u64);

/// The same, but declared as long.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 2, response = Done, cost = "long")]
struct LongWork(#[riak(tag = 1)] u64);

/// Waits for a job.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 3, response = Done)]
struct Take;

/// Brings a job.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 4, response = Done)]
struct Put;

/// Brings a job as well, but is one of Riak's requests.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 5, response = Done, served_by = "kv")]
struct RiakPut;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 20)]
struct Done;

fn service() -> impl Service {
    let work = async |seconds| {
        if seconds > 0 {
            sleep(Duration::from_secs(seconds)).await;
        }
        Ok(Done)
    };
    let job = Arc::new(Notify::new());
    let awaited_job = Arc::clone(&job);
    let take = move |_: Take| {
        let job = Arc::clone(&awaited_job);
        async move {
            job.notified().await;
            Ok(Done)
        }
    };
    let put = move || {
        job.notify_one();
        std::future::ready(Ok(Done))
    };
    let riak_put = put.clone();
    (
        unary(move |Work(seconds): Work| work(seconds)),
        unary(move |LongWork(seconds): LongWork| work(seconds)),
        unary(take),
        unary(move |_: Put| put()),
        unary(move |_: RiakPut| riak_put()),
    )
}

/// Connects to a service without a socket, so that the clock can be paused.
struct Pipes<S>(Arc<S>);

impl<S: Service> Connector for Pipes<S> {
    fn connect<'a>(&'a self, _: &'a Node) -> Connecting<'a> {
        Box::pin(std::future::ready(Ok(connect_to(Arc::clone(&self.0)))))
    }
}

impl<S> std::fmt::Debug for Pipes<S> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Pipes")
    }
}

/// Returns a client with the limits of `Cluster::lazy`.
fn lazy_cluster() -> Cluster {
    let config = ClusterConfig::new().timeout(Duration::from_secs(10)).pool(PoolConfig::new().max_streams(256));
    Cluster::new([Node::new("in-process", 0)], Arc::new(Pipes(Arc::new(service()))), config)
}

/// Makes `count` calls at the same time, which all have to succeed. Returns how many whole seconds they have taken.
async fn call_together<R>(client: &(impl Call + Clone + 'static), request: R, count: usize) -> u64
where
    R: Request<Response = Done> + Clone + Send + 'static,
{
    let (started_at, mut calls) = (Instant::now(), JoinSet::new());
    for _ in 0..count {
        let (client, request) = (client.clone(), request.clone());
        calls.spawn(async move { client.call(request).await.unwrap() });
    }
    calls.join_all().await;
    started_at.elapsed().as_secs()
}

/// Shows the client that the server responds at once, also to several calls on one connection. Then pauses.
async fn make_quick_calls(client: &(impl Call + Clone + 'static)) {
    for _ in 0..30 {
        call_together(client, Work(0), 12).await;
    }
    sleep(Duration::from_secs(1)).await;
}

#[tokio::test(start_paused = true)]
async fn slow_calls_run_side_by_side_after_quick_calls() {
    let (cluster, pool) = (lazy_cluster(), in_process(service()));
    make_quick_calls(&cluster).await;
    assert_eq!(call_together(&cluster, Work(2), 12).await, 2);
    make_quick_calls(&pool).await;
    assert_eq!(call_together(&pool, Work(2), 12).await, 2);
}

/// Makes a call that waits for a job, and then the call that brings the job.
async fn take_and_put(client: &impl Call, put: impl Request<Response = Done>) {
    let started_at = Instant::now();
    let (taken, put) = tokio::join!(biased; client.call(Take), client.call(put));
    taken.and(put).unwrap();
    assert_eq!(started_at.elapsed().as_secs(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_call_that_waits_for_another_one_does_not_block_it() {
    let (cluster, pool) = (lazy_cluster(), in_process(service()));
    make_quick_calls(&cluster).await;
    take_and_put(&cluster, Put).await;
    make_quick_calls(&pool).await;
    take_and_put(&pool, Put).await;
}

/// Calls that are made one after the other leave the client with a single connection.
#[tokio::test(start_paused = true)]
async fn a_call_waits_for_a_new_connection_instead_of_sharing_the_only_one() {
    let pool = in_process(service());
    for _ in 0..10 {
        pool.call(Work(0)).await.unwrap();
    }
    assert_eq!(pool.stats().connections, 1);
    take_and_put(&pool, Put).await;
}

#[tokio::test(start_paused = true)]
async fn a_request_of_riak_is_not_sent_behind_a_call_of_another_service() {
    let pool = in_process(service());
    make_quick_calls(&pool).await;
    take_and_put(&pool, RiakPut).await;
}

/// A proxy makes such calls.
#[tokio::test(start_paused = true)]
async fn calls_with_encoded_bodies_run_side_by_side() {
    let (pool, body) = (in_process(service()), riak_runtime::Blob::new());
    make_quick_calls(&pool).await;
    let (taken, put) = tokio::join!(biased; frame(&pool, Take::OPERATION, &body), frame(&pool, Put::OPERATION, &body));
    taken.and(put).unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_pool_with_one_connection_still_pipelines_calls() {
    let config = PoolConfig::new().max_connections(1);
    let pool = Pool::new(Node::new("in-process", 0), Arc::new(Pipes(Arc::new(service()))), config);
    make_quick_calls(&pool).await;
    let in_flight = async {
        sleep(Duration::from_millis(500)).await;
        pool.stats().in_flight
    };
    assert_eq!(tokio::join!(call_together(&pool, Work(1), 4), in_flight), (4, 4));
}

#[tokio::test(start_paused = true)]
async fn only_long_calls_run_more_than_16_at_a_time() {
    assert_eq!(call_together(&lazy_cluster(), Work(1), 17).await, 2);
    assert_eq!(call_together(&lazy_cluster(), LongWork(1), 200).await, 1);
    // The timeout of the cluster does not apply to them.
    assert_eq!(call_together(&lazy_cluster(), LongWork(60), 1).await, 60);
}

/// Opens one connection, and is refused further ones.
#[derive(Debug)]
struct OnlyOnce<C>(C, AtomicBool);

impl<C: Connector> Connector for OnlyOnce<C> {
    fn connect<'a>(&'a self, node: &'a Node) -> Connecting<'a> {
        if self.1.swap(true, Ordering::Relaxed) {
            return Box::pin(std::future::ready(Err(io::Error::from(io::ErrorKind::ConnectionRefused).into())));
        }
        self.0.connect(node)
    }
}

#[tokio::test(start_paused = true)]
async fn calls_share_a_connection_while_no_other_can_be_opened() {
    let connector = OnlyOnce(Pipes(Arc::new(service())), AtomicBool::new(false));
    let pool = Pool::new(Node::new("in-process", 0), Arc::new(connector), PoolConfig::new());
    for _ in 0..30 {
        call_together(&pool, Work(0), 12).await;
    }
    let mut takes = JoinSet::new();
    for _ in 0..2 {
        let pool = pool.clone();
        takes.spawn(async move { pool.call(Take).await });
    }
    sleep(Duration::from_millis(1)).await;
    assert_eq!((pool.stats().connections, pool.stats().in_flight), (1, 2));
}
