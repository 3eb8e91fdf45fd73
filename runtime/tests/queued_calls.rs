//! Calls that are queued in a pool: each is woken once, by its response, and none keeps the pool from closing.
#![cfg(all(feature = "client", feature = "server"))]

use std::assert_matches;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use crate::HANG_TIMEOUT;
use crate::echo::in_process::connect_to;
use crate::echo::{self, *};
use riak_runtime::client::{
    CallError, CallExt, CallOptions, Connecting, Connector, Node, NotSent, Pool, PoolConfig, With,
};
use riak_runtime::server::{Failure, unary};
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// A node in the same process. It accepts a connection for each permit of `connect_permits`, and responds to a request
/// for each permit of `response_permits`.
#[derive(Clone, Debug)]
struct GatedNode {
    connect_permits: Arc<Semaphore>,
    response_permits: Arc<Semaphore>,
    /// The nonces of the completed requests.
    completed_nonces: Arc<Mutex<Vec<String>>>,
}

impl Connector for GatedNode {
    fn connect<'a>(&'a self, _: &'a Node) -> Connecting<'a> {
        Box::pin(async move {
            self.connect_permits.acquire().await.unwrap().forget();
            let (response_permits, completed_nonces) =
                (Arc::clone(&self.response_permits), Arc::clone(&self.completed_nonces));
            Ok(connect_to(unary(move |request: EchoReq| {
                let (response_permits, completed_nonces) =
                    (Arc::clone(&response_permits), Arc::clone(&completed_nonces));
                async move {
                    response_permits.acquire().await.unwrap().forget();
                    completed_nonces.lock().unwrap().push(request.nonce.to_string_lossy().into_owned());
                    Ok::<_, Failure>(EchoResp { nonce: request.nonce, ..EchoResp::default() })
                }
            })))
        })
    }

    fn connect_timeout(&self) -> Duration {
        Duration::from_secs(10_000)
    }
}

/// Counts how often a call is woken.
#[derive(Default)]
struct WakeCounter(AtomicUsize);

impl Wake for WakeCounter {
    fn wake(self: Arc<Self>) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

type CallFuture<'p> = Pin<Box<dyn Future<Output = Result<EchoResp, CallError>> + 'p>>;

/// A call that the test polls itself, so that it sees whether the call is woken.
struct PolledCall<'p> {
    call: CallFuture<'p>,
    wakes: Arc<WakeCounter>,
    wakes_at_last_poll: usize,
}

impl<'p> PolledCall<'p> {
    fn new(pool: &'p Pool, nonce: &str) -> Self {
        Self::with_options(pool, nonce, CallOptions::new())
    }

    fn with_options(pool: &'p Pool, nonce: &str, options: CallOptions) -> Self {
        let request = echo::echo(nonce);
        let call = Box::pin(async move { With::new(pool, options).call(&request).await });
        let mut waiting = Self { call, wakes: Arc::default(), wakes_at_last_poll: 0 };
        assert!(waiting.poll().is_pending());
        waiting
    }

    fn wakes(&self) -> usize {
        self.wakes.0.load(Ordering::Relaxed)
    }

    fn poll(&mut self) -> Poll<Result<EchoResp, CallError>> {
        self.wakes_at_last_poll = self.wakes();
        let waker = Waker::from(Arc::clone(&self.wakes));
        self.call.as_mut().poll(&mut Context::from_waker(&waker))
    }

    /// Polls the call if it has been woken. Returns whether it has ended.
    fn poll_if_woken(&mut self) -> bool {
        self.wakes() > self.wakes_at_last_poll && self.poll().is_ready()
    }
}

/// Runs the tasks of connections and nodes until all of them are idle.
async fn settle() {
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
}

/// Makes `count` calls through a pool with one connection, so that all but the first are queued.
async fn queue_calls(pool: &Pool, count: usize) -> Vec<PolledCall<'_>> {
    pool.connect().await.unwrap();
    let calls = (0..count).map(|index| PolledCall::new(pool, &index.to_string())).collect();
    settle().await;
    let stats = pool.stats();
    assert_eq!((stats.connections, stats.in_flight, stats.waiting), (1, 1, count - 1));
    calls
}

/// Returns a pool of up to two connections. The node accepts only one of them.
fn gated_pool() -> (Pool, GatedNode) {
    let node = GatedNode {
        connect_permits: Arc::new(Semaphore::new(1)),
        response_permits: Arc::new(Semaphore::new(0)),
        completed_nonces: Arc::default(),
    };
    let config = PoolConfig::new().max_connections(2).wait_timeout(HOUR);
    (Pool::new(Node::new("gated", 1), Arc::new(node.clone()), config), node)
}

const HOUR: Duration = Duration::from_hours(1);

/// As after an overload, or if the program was paused: the callers are not polled before the connection is available.
#[tokio::test(start_paused = true)]
async fn thousands_of_calls_can_expire_in_the_queue() {
    let (pool, node) = gated_pool();
    let mut first = queue_calls(&pool, 1).await;
    let options = CallOptions::new().timeout(Duration::from_secs(1));
    let expired: Vec<_> = (0..5_000).map(|_| PolledCall::with_options(&pool, "expired", options)).collect();
    let mut last = PolledCall::new(&pool, "last");
    tokio::time::sleep(Duration::from_secs(2)).await;
    node.response_permits.add_permits(2);
    settle().await;
    assert!(first[0].poll_if_woken() && last.poll_if_woken());
    for call in expired {
        let result = call.call.await;
        assert_matches!(result, Err(CallError::NotSent(NotSent::Deadline)));
    }
    assert_eq!(*node.completed_nonces.lock().unwrap(), ["0", "last"]);
}

#[tokio::test(start_paused = true)]
async fn thousands_of_tasks_can_wait_for_the_first_connection() {
    let (pool, node) = gated_pool();
    node.connect_permits.forget_permits(1);
    let mut connecting: Vec<_> = (0..5_000).map(|_| Box::pin(pool.connect())).collect();
    let mut context = Context::from_waker(Waker::noop());
    assert!(connecting.iter_mut().all(|connect| connect.as_mut().poll(&mut context).is_pending()));
    node.connect_permits.add_permits(1);
    settle().await;
    for connect in connecting {
        connect.await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn queued_calls_are_woken_in_order_and_only_by_their_responses() {
    let (pool, node) = gated_pool();
    let mut calls = queue_calls(&pool, 10).await;
    tokio::time::sleep(Duration::from_secs(9)).await;
    assert!(calls.iter().all(|call| call.wakes() == 0), "a queued call was woken without a reason");
    for ended in 0..10 {
        tokio::time::sleep(Duration::from_millis(1)).await;
        node.response_permits.add_permits(1);
        settle().await;
        assert!(calls[ended].poll_if_woken(), "call {ended} has its response");
        assert!(calls[ended + 1..].iter().all(|call| call.wakes() == 0), "a call was woken before its response");
        // The response has freed the connection for the next request. A new call is queued after all earlier calls.
        let newcomer = (ended < 9).then(|| PolledCall::new(&pool, "newcomer"));
        calls.iter_mut().skip(ended + 1).for_each(|call| assert!(!call.poll_if_woken()));
        drop(newcomer);
    }
    assert_eq!(*node.completed_nonces.lock().unwrap(), (0..10).map(|index| index.to_string()).collect::<Vec<_>>());
}

#[tokio::test(start_paused = true)]
async fn a_queued_call_is_sent_after_the_late_response_to_a_cancelled_call() {
    let (pool, node) = gated_pool();
    let mut calls = queue_calls(&pool, 3).await;
    drop(calls.remove(0));
    settle().await;
    assert!(!calls[0].poll_if_woken(), "the node has not responded to the cancelled request yet");
    let start = Instant::now();
    node.response_permits.add_permits(2);
    settle().await;
    assert!(calls[0].poll_if_woken(), "the call was not sent after the late response");
    assert_eq!(start.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn queued_calls_are_sent_on_new_connections_and_fail_when_the_pool_closes() {
    let (pool, node) = gated_pool();
    let calls = queue_calls(&pool, 3).await;
    node.connect_permits.add_permits(1);
    settle().await;
    assert!(calls.iter().all(|call| call.wakes() == 0), "a call was woken before its response");
    assert_eq!((pool.stats().connections, pool.stats().in_flight), (2, 2));
    drop(calls);

    let (pool, _node) = gated_pool();
    let mut calls = queue_calls(&pool, 40).await;
    assert!(tokio::time::timeout(Duration::ZERO, pool.close()).await.is_err());
    for call in calls.iter_mut().skip(1) {
        let Poll::Ready(Err(error)) = call.poll() else { panic!("the call is still queued") };
        assert_matches!(error, CallError::NotSent(NotSent::Closed));
    }
}

#[test]
fn a_call_that_panics_outside_of_a_runtime_does_not_keep_the_pool_open() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let (pool, node) = gated_pool();
    node.connect_permits.add_permits(10);
    runtime.block_on(pool.connect()).unwrap();
    let busy = PolledCall::new(&pool, "busy");
    // The call needs another connection, but without a runtime no task can be spawned to open it.
    let request = echo::echo("no runtime");
    let mut call = pin!(async { pool.call(&request).await });
    let poll_once = || call.as_mut().poll(&mut Context::from_waker(Waker::noop()));
    assert!(catch_unwind(AssertUnwindSafe(poll_once)).is_err());
    drop(busy);
    assert_eq!(pool.stats().in_flight, 0);
    runtime.block_on(async {
        tokio::time::timeout(HANG_TIMEOUT, pool.close()).await.expect("closing waits for the call that panicked");
    });
}

/// The runtime that has begun to connect may never run again.
#[test]
fn a_call_does_not_wait_for_a_connection_that_another_runtime_opens() {
    let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let within = |pool: Pool, limit| async move {
        let request = echo::echo("x");
        tokio::time::timeout(limit, pool.call(&request)).await
    };
    for first_continues in [false, true] {
        let (pool, node) = gated_pool();
        node.connect_permits.forget_permits(1);
        node.response_permits.add_permits(10);
        let (first, second) = (runtime(), runtime());
        assert!(
            first.block_on(within(pool.clone(), Duration::from_millis(10))).is_err(),
            "the node takes no connection"
        );
        if first_continues {
            assert!(
                second.block_on(within(pool.clone(), Duration::from_millis(10))).is_err(),
                "the node still takes no connection"
            );
        }
        node.connect_permits.add_permits(10);
        if first_continues {
            first.block_on(async { tokio::time::sleep(Duration::from_millis(50)).await });
        }
        let response = second.block_on(within(pool.clone(), HANG_TIMEOUT));
        response.expect("the call waits for the first runtime").unwrap();
    }
}
