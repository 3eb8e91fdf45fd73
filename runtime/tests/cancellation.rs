//! Dropping a call at any point affects no other call.
//!
//! The tests use a small executor that polls only woken tasks, in an order derived from a seed, so that a lost wake-up
//! shows as a task that never finishes.
#![cfg(all(feature = "client", feature = "server"))]

use std::cell::RefCell;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use crate::echo::{self, *};
use fastrand::Rng;
use riak_runtime::Blob;
use riak_runtime::client::{self, CallError, Connection, ConnectionConfig, ConnectionError, NotSent};
use riak_runtime::server::{Failure, Replies, ServerConfig, serve_connection};

#[derive(Default)]
struct WakeFlag(AtomicBool);

impl Wake for WakeFlag {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Relaxed);
    }
}

struct Task {
    future: Option<Pin<Box<dyn Future<Output = ()>>>>,
    woken: Arc<WakeFlag>,
    polls: usize,
}

impl Task {
    fn new(future: impl Future<Output = ()> + 'static) -> Self {
        let woken = Arc::new(WakeFlag(AtomicBool::new(true)));
        Self { future: Some(Box::pin(future)), woken, polls: 0 }
    }
}

/// Yields to other tasks this many times.
struct Yield(u64);

impl Future for Yield {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        if self.0 == 0 {
            return Poll::Ready(());
        }
        self.0 -= 1;
        cx.waker().wake_by_ref();
        Poll::Pending
    }
}

/// [`Mirror`], with a delay that each request's `count` sets.
struct SlowMirror;

impl EchoServer for SlowMirror {
    async fn echo(&self, request: EchoReq) -> Result<EchoResp, Failure> {
        Yield(u64::from(request.count.unwrap_or(0))).await;
        Mirror.echo(request).await
    }

    async fn fold(&self, request: FoldReq) -> Result<FoldResp, Failure> {
        Yield(3).await;
        Mirror.fold(request).await
    }

    async fn list(&self, request: ListReq, replies: &mut Replies<'_, ListResp>) -> Result<(), Failure> {
        Yield(1).await;
        Mirror.list(request, replies).await
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Unary,
    Stream,
    Long,
}

/// The result of each call, or `None` if it did not finish.
type Results = Rc<RefCell<Vec<Option<Result<(), CallError>>>>>;

async fn call(kind: Kind, connection: Connection, nonce: String, pace: u32) -> Result<(), CallError> {
    match kind {
        Kind::Unary => {
            let request = EchoReq { nonce: Blob::from(&nonce), count: Some(pace), flag: None };
            let response: EchoResp = client::unary(&connection, &request).await?;
            assert_eq!(response.nonce, nonce, "the response belongs to another call");
        }
        Kind::Long => {
            let response: FoldResp = client::unary(&connection, fold(&nonce)).await?;
            assert_eq!(response.nonce, nonce, "the response belongs to another call");
        }
        Kind::Stream => {
            let mut responses = client::stream::<_, _, ListResp>(&connection, list(&nonce, 3)).await?;
            for _ in 0..3 {
                let response = responses.next().await.expect("three responses and an end")?;
                assert_eq!(response.nonce, nonce, "the response belongs to another call");
                Yield(1).await;
            }
            assert_eq!(responses.next().await.expect("an end")?.flag, Some(true));
            assert!(responses.next().await.is_none());
        }
    }
    Ok(())
}

/// Runs one scenario, in which one of the calls may be dropped after some polls. Returns the number of polls that each
/// call took.
fn run(seed: u64, dropped_call: Option<(usize, usize)>) -> Vec<usize> {
    let mut random = Rng::with_seed(seed);
    let exclusive = random.u64(..3) == 0;
    let calls = random.usize(2..8);
    let kinds: Vec<Kind> = (0..calls)
        .map(|_| match random.u64(..6) {
            0 if exclusive => Kind::Stream,
            1 if exclusive => Kind::Long,
            _ => Kind::Unary,
        })
        .collect();
    let config = ConnectionConfig::new()
        .max_in_flight(random.usize(1..5))
        .stream_buffer(64)
        .wait_timeout(None)
        .call_timeout(None)
        .long_call_timeout(None)
        .stream_idle_timeout(None);
    // The pipe is so small that it splits frames.
    let (near, far) = tokio::io::duplex(random.usize(3..63));
    let (connection, driver) = Connection::new(near, config);
    let results: Results = Rc::new(RefCell::new((0..calls).map(|_| None).collect()));

    let mut tasks: Vec<Task> = (0..calls)
        .map(|index| {
            let (kind, connection, results) = (kinds[index], connection.clone(), Rc::clone(&results));
            let (delay, pace) = (random.u64(..6), random.u32(..4));
            Task::new(async move {
                Yield(delay).await;
                let nonce = format!("{seed}/{index}");
                let end = call(kind, connection, nonce, pace).await;
                results.borrow_mut()[index] = Some(end);
            })
        })
        .collect();
    drop(connection);
    tasks.push(Task::new(async move {
        let _ = driver.await;
    }));
    tasks.push(Task::new(async move {
        let _ = serve_connection(far, &EchoService(SlowMirror), &ServerConfig::new().write_buffer(32)).await;
    }));

    let mut dropped_kind = None;
    loop {
        if let Some((index, drop_after)) = dropped_call
            && dropped_kind.is_none()
            && tasks[index].polls == drop_after
        {
            tasks[index].future = None;
            dropped_kind = Some(kinds[index]);
        }
        let ready: Vec<usize> = (0..tasks.len())
            .filter(|&index| tasks[index].future.is_some() && tasks[index].woken.0.load(Ordering::Relaxed))
            .collect();
        if ready.is_empty() {
            break;
        }
        let index = ready[random.usize(..ready.len())];
        let task = &mut tasks[index];
        task.woken.0.store(false, Ordering::Relaxed);
        task.polls += 1;
        let waker = Waker::from(Arc::clone(&task.woken));
        let future = task.future.as_mut().expect("it is ready");
        if future.as_mut().poll(&mut Context::from_waker(&waker)).is_ready() {
            task.future = None;
        }
    }
    for (index, task) in tasks.iter().enumerate() {
        assert!(task.future.is_none(), "task {index} of {calls} calls never finished");
    }
    for (index, end) in results.borrow().iter().enumerate() {
        match end {
            None => {
                assert_eq!(dropped_call.map(|(dropped_call, _)| dropped_call), Some(index), "call {index} has no end");
            }
            Some(Ok(())) => {}
            // Only dropping a stream or a long call fails other calls, and only calls that were not sent.
            Some(Err(CallError::NotSent(NotSent::Connection(ConnectionError::Abandoned { .. }))))
                if dropped_kind.is_some_and(|kind| kind != Kind::Unary) => {}
            Some(Err(error)) => panic!("call {index} failed: {error:?}"),
        }
    }
    tasks[..calls].iter().map(|task| task.polls).collect()
}

#[test]
fn dropping_a_call_after_any_number_of_polls_affects_no_other_call() {
    let mut runs = 0;
    for seed in 0..250 {
        let baseline = run_or_report(seed, None);
        for (call, &polls) in baseline.iter().enumerate() {
            for drop_after in 0..polls {
                run_or_report(seed, Some((call, drop_after)));
                runs += 1;
            }
        }
    }
    assert!(runs > 1_500, "only {runs} runs");
}

fn run_or_report(seed: u64, dropped_call: Option<(usize, usize)>) -> Vec<usize> {
    std::panic::catch_unwind(|| run(seed, dropped_call))
        .unwrap_or_else(|_| panic!("seed {seed}, dropping (call, after how many polls) {dropped_call:?}"))
}

/// Uses real sockets and threads. Each task drops its calls after random timeouts.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dropping_calls_under_load_affects_no_other_call() {
    let address = mirror().await;
    let config = ConnectionConfig::new().max_in_flight(32).max_owed(usize::MAX);
    let connection = Connection::connect_with(address, config).await.unwrap();
    let tasks: Vec<_> = (0..64_u64)
        .map(|task| {
            let connection = connection.clone();
            tokio::spawn(async move {
                let mut random = Rng::with_seed(task);
                let mut completed = 0;
                for round in 0..200 {
                    let nonce = format!("{task}/{round}");
                    let call = client::unary::<_, _, EchoResp>(&connection, echo::echo(&nonce));
                    let timeout = Duration::from_micros(random.u64(..2000));
                    if let Ok(response) = tokio::time::timeout(timeout, call).await {
                        assert_eq!(response.unwrap().nonce, nonce);
                        completed += 1;
                    }
                }
                completed
            })
        })
        .collect();
    let mut completed = 0;
    for task in tasks {
        completed += task.await.unwrap();
    }
    assert!(completed > 0);
    // The response to this call arrives after all outstanding responses.
    let last: EchoResp = client::unary(&connection, echo::echo("last")).await.unwrap();
    assert_eq!(last.nonce, "last");
    assert_eq!((connection.in_flight(), connection.waiting()), (0, 0));
}
