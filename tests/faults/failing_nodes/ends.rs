//! Clients that are closed and runtimes that end, in the middle of calls: each call ends, and calls of other runtimes
//! do not fail.

use std::assert_matches;
use std::sync::mpsc;
use std::time::Duration;

use riak_client::riak_kv::RpbListKeysReq;
use riak_client::{CallError, CallOptions, Riak};
use riak_runtime::client::{ClusterConfig, ConnectionError, NotSent, PoolConfig};
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Runtime};
use tokio::time::{Instant, sleep, timeout};

use super::server::{LIST_KEYS, Server, State, cluster, frame, pool};
use super::{calls, get, gets, ms, put, wait_until};

fn runtime(threads: usize) -> Runtime {
    Builder::new_multi_thread().worker_threads(threads).enable_all().build().unwrap()
}

/// Closing also waits for calls at a node that has been removed from the cluster.
#[tokio::test(start_paused = true)]
async fn closing_waits_for_calls_and_closes_all_connections() {
    let [removed, other] = Server::start();
    removed.set_latency(200);
    let cluster = cluster(&[&removed], ClusterConfig::new());
    let riak = Riak::over(cluster.clone());
    let running = calls(&riak, 50, |riak| async move { riak.kv().put(put()).await });
    wait_until(|| removed.requests() > 0).await;
    cluster.set_nodes([other.node.clone()]);
    cluster.close().await;
    let mut succeeded = 0;
    for result in running.join_all().await {
        match result {
            Ok(_) => succeeded += 1,
            Err(error) => assert!(!error.may_have_been_applied(), "{error}"),
        }
    }
    assert!(succeeded > 0);
    wait_until(|| removed.open_connections() == 0).await;
    // Setting new nodes does not reopen the client.
    cluster.set_nodes([removed.node.clone(), other.node.clone()]);
    let error = riak.kv().get(get()).await.unwrap_err();
    assert_matches!(error, CallError::NotSent(NotSent::Closed));
    assert!(cluster.connect().await.is_err());
    assert_eq!(removed.open_connections() + other.open_connections(), 0);
}

/// This holds even if the future is dropped before the tasks of the connections have run.
#[tokio::test(start_paused = true)]
async fn a_client_stays_closed_if_the_close_future_is_dropped() {
    let [server] = Server::start();
    server.set_latency(3_600_000);
    let cluster = cluster(&[&server], ClusterConfig::new());
    let riak = Riak::over(cluster.clone());
    let waiting = riak.clone();
    let waiting = tokio::spawn(async move { waiting.kv().get(get()).await.map(drop) });
    wait_until(|| server.requests() > 0).await;
    let mut closing = Box::pin(cluster.close());
    std::future::poll_fn(|context| {
        assert!(closing.as_mut().poll(context).is_pending(), "a call is in flight");
        std::task::Poll::Ready(())
    })
    .await;
    drop(closing);
    let error = riak.kv().get(get()).await.unwrap_err();
    assert_matches!(error, CallError::NotSent(NotSent::Closed));
    assert_eq!(cluster.stats().repeats, 0, "no call is retried");
    assert!(!waiting.is_finished(), "the call in flight continues");
    waiting.abort();
}

#[tokio::test(start_paused = true)]
async fn closing_waits_for_calls_on_expired_connections() {
    let [server] = Server::start();
    server.set_latency(2_500);
    let pool = pool(&server, PoolConfig::new().min_connections(0).max_lifetime(ms(100)));
    let riak = Riak::over(pool.clone());
    let call = tokio::spawn(async move { riak.kv().get(get()).await.map(drop) });
    wait_until(|| pool.stats().connects > 0 && pool.stats().connections == 0).await;
    pool.close().await;
    sleep(ms(20)).await;
    assert!(call.is_finished());
    call.await.unwrap().unwrap();
}

/// The second call opens a new connection, on which the frozen node never responds.
#[tokio::test(start_paused = true)]
async fn closing_does_not_wait_for_an_unresponsive_node() {
    let [server] = Server::start();
    let config = ClusterConfig::new().pool(PoolConfig::new().idle_timeout(Duration::ZERO));
    let riak = Riak::over(cluster(&[&server], config));
    riak.kv().get(get()).await.unwrap();
    server.set_state(State::Frozen);
    sleep(ms(1)).await;
    riak.with(CallOptions::new().timeout(ms(1_000))).kv().get(get()).await.unwrap_err();
    let start = Instant::now();
    riak.carrier().close().await;
    assert!(start.elapsed() < ms(1_000), "{:?}", start.elapsed());
}

/// A program may have a single client, and a runtime for each of its threads.
#[test]
fn a_runtime_that_ends_fails_no_call_of_another() {
    let servers = runtime(1);
    let [server] = Server::start();
    server.set_latency(300);
    let address = servers.block_on(async { server.listen(TcpListener::bind("127.0.0.1:0").await.unwrap()) });
    let riak = Riak::lazy(address).unwrap();
    let first_runtime = runtime(1);
    first_runtime.block_on(riak.kv().get(get())).unwrap();
    let (calls_started, started) = mpsc::channel();
    let other = std::thread::spawn({
        let riak = riak.clone();
        move || {
            runtime(1).block_on(async {
                let puts = calls(&riak, 8, |riak| async move { riak.kv().put(put()).await });
                calls_started.send(()).unwrap();
                puts.join_all().await
            })
        }
    });
    started.recv().unwrap();
    while server.requests() < 2 {
        std::thread::sleep(ms(1));
    }
    drop(first_runtime);
    for result in other.join().unwrap() {
        // An error is allowed if it says that the call was not sent.
        if let Err(error) = result {
            assert!(!error.may_have_been_applied(), "{error}");
        }
    }
}

/// Some programs create a runtime for each call.
#[test]
fn a_stream_survives_the_runtime_that_polled_it_first() {
    let [server] = Server::start();
    server.set_latency(50);
    server
        .set_responses(|request| (request.code == LIST_KEYS).then(|| frame(request.code + 1, b"\x0a\x01k").repeat(2)));
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    runtime(1).block_on(riak.server().ping()).unwrap();
    let mut keys = loop {
        let first = runtime(1);
        let mut keys = first.block_on(riak.kv().list_keys(RpbListKeysReq::new("b"))).unwrap();
        first.block_on(keys.next()).unwrap().unwrap();
        // On a busy machine, the second response may have arrived already.
        if first.block_on(async { timeout(ms(10), keys.next()).await }).is_err() {
            break keys;
        }
    };
    runtime(1).block_on(keys.next()).unwrap().unwrap();
}

#[test]
fn a_pool_outlives_the_runtime_of_its_first_call() {
    let [server] = Server::start();
    let pool = pool(&server, PoolConfig::new().min_connections(0).idle_timeout(ms(100)));
    let first = runtime(1);
    first.block_on(gets(&pool, 1));
    drop(first);
    runtime(1).block_on(async {
        gets(&pool, 1).await;
        wait_until(|| server.open_connections() == 0 && pool.stats().connections == 0).await;
    });
}

/// A task that still runs while its runtime shuts down cannot spawn the task that connects.
#[test]
fn a_call_in_a_runtime_that_shuts_down_does_not_hang() {
    let (sender, runtime_ended) = mpsc::channel();
    std::thread::spawn(move || {
        let runtime = runtime(2);
        runtime.spawn(async {
            std::thread::sleep(ms(200));
            let [server] = Server::start();
            let _ = Riak::over(pool(&server, PoolConfig::new())).kv().get(get()).await;
        });
        std::thread::sleep(ms(50));
        drop(runtime);
        sender.send(()).unwrap();
    });
    runtime_ended.recv_timeout(Duration::from_secs(20)).expect("the runtime ends");
}

/// A call that waits for the first connection fails with an error, without a panic.
#[test]
fn connecting_in_a_runtime_that_shuts_down_is_an_error() {
    let runtime = runtime(1);
    let handle = runtime.handle().clone();
    let [server] = Server::start();
    server.set_state(State::Lost);
    let cluster = cluster(&[&server], ClusterConfig::new());
    let connecting = std::thread::spawn(move || handle.block_on(cluster.connect()));
    runtime.block_on(wait_until(|| server.connects() > 0));
    runtime.shutdown_background();
    let error = connecting.join().unwrap().unwrap_err();
    assert_matches!(error.connection_error(), Some(ConnectionError::Stopped), "{error:?}");
}
