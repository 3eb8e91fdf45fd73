//! Nodes that are slow, always or once, and calls whose deadlines are too short for them.

use std::sync::Arc;
use std::time::Duration;

use riak_client::riak_kv::RpbGetReq;
use riak_client::{CallOptions, Riak};
use riak_runtime::client::{BreakerState, ClusterConfig, ConnectionConfig, PoolConfig, RetryConfig};
use riak_runtime::operation::Retry;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::server::{DirectConnector, Server, cluster, cluster_with};
use super::{calls, get, gets, ms, slow_get};

/// Makes a get every ten milliseconds.
async fn get_for_seconds(riak: &Riak, seconds: u64) {
    let start = Instant::now();
    while start.elapsed() < Duration::from_secs(seconds) {
        riak.kv().get(get()).await.unwrap();
        sleep(ms(10)).await;
    }
}

/// Checks that each of these nodes gets a good share of the gets of the next four seconds.
async fn check_shares(riak: &Riak, servers: &[Arc<Server>; 2]) {
    let before = servers.each_ref().map(|server| server.requests());
    get_for_seconds(riak, 4).await;
    let requests = [0, 1].map(|index| servers[index].requests() - before[index]);
    assert!(requests.iter().all(|requests| *requests > 100), "{requests:?}");
}

/// The measured latency decays even without calls. So after a single slow call, even of a minute, the node gets fewer
/// calls only for a few seconds.
#[tokio::test(start_paused = true)]
async fn a_node_that_was_slow_once_soon_gets_as_many_calls_as_before() {
    for (millis, time_limit, seconds) in [
        // A sample has a weight of one eighth, so the averages are 12, 1,250 and 7,500 times the average of the other
        // node.
        (100, None, 2),
        (10_000, None, 6),
        (60_000, None, 8),
        // The call times out.
        (60_000, Some(Duration::from_secs(1)), 2),
    ] {
        let servers: [_; 2] = Server::start();
        servers[0].set_slow_key(millis);
        let riak = Riak::over(cluster(&servers.each_ref(), ClusterConfig::new()));
        get_for_seconds(&riak, 1).await;
        let mut options = CallOptions::new().retry(Retry::Never);
        options.timeout = time_limit;
        loop {
            let before = servers[0].requests();
            let result = riak.with(options).kv().get(slow_get()).await;
            if servers[0].requests() > before {
                assert_eq!(result.is_ok(), time_limit.is_none(), "{result:?}");
                break;
            }
        }
        get_for_seconds(&riak, seconds).await;
        check_shares(&riak, &servers).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_whose_slow_call_was_cancelled_soon_gets_as_many_calls_as_before() {
    let servers: [_; 2] = Server::start();
    servers[0].set_slow_key(60_000);
    let riak = Riak::over(cluster(&servers.each_ref(), ClusterConfig::new()));
    while timeout(ms(1_000), riak.kv().get(slow_get())).await.is_ok() {}
    // Until the late response arrives, only the connection is avoided, not the node.
    get_for_seconds(&riak, 4).await;
    check_shares(&riak, &servers).await;
}

/// If many connections carry the calls to a node that responds at once, each of them carries so few that they are not
/// batched, and throughput falls to a fraction.
#[tokio::test(start_paused = true)]
async fn after_an_overload_as_many_connections_as_before_carry_the_calls() {
    let [server] = Server::start();
    server.set_latency(0);
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let connections_in_use = async |rounds| {
        let before = server.connections();
        for _ in 0..rounds {
            gets(riak.carrier(), 256).await;
        }
        let after = server.connections();
        after.iter().enumerate().filter(|(index, count)| before.get(*index) != Some(*count)).count()
    };
    connections_in_use(20).await;
    let before = connections_in_use(20).await;
    server.set_latency(2);
    connections_in_use(20).await;
    server.set_latency(0);
    connections_in_use(100).await;
    assert_eq!(connections_in_use(20).await, before);
}

/// A timeout that is shorter than the node's usual latency does not count as a failure: one caller with short deadlines
/// must not open the breaker for all callers.
#[tokio::test(start_paused = true)]
async fn deadlines_below_the_latency_are_no_failures_of_the_node() {
    let [server] = Server::start();
    server.set_latency(20);
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let impatient = |millis| riak.with(CallOptions::new().retry(Retry::Never).timeout(ms(millis)));
    for _ in 0..2 {
        for _ in 0..10 {
            riak.kv().get(get()).await.unwrap();
        }
        for _ in 0..20 {
            impatient(2).kv().get(get()).await.unwrap_err();
        }
        let node = &riak.stats().nodes[0];
        assert_eq!((node.breaker, node.failures), (BreakerState::Closed, 0));
    }
    // Timeouts well above the usual latency do count.
    server.set_latency(60_000);
    // The sixth call starts the probe, which takes a second.
    for _ in 0..16 {
        impatient(100).kv().get(get()).await.unwrap_err();
    }
    assert_ne!(riak.stats().nodes[0].breaker, BreakerState::Closed);
}

#[tokio::test(start_paused = true)]
async fn deadlines_that_pass_while_connecting_are_no_failures_of_the_node() {
    let [server] = Server::start();
    server.set_connect_time(200);
    // Each call needs a new connection.
    let pool = PoolConfig::new().min_connections(0).idle_timeout(Duration::ZERO);
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new().pool(pool)));
    riak.kv().get(get()).await.unwrap();
    sleep(ms(1)).await;
    let impatient = riak.with(CallOptions::new().timeout(ms(100)));
    let gets = calls(&impatient, 5, |impatient| async move { impatient.kv().get(get()).await.map(drop) });
    gets.join_all().await.into_iter().for_each(|result| drop(result.unwrap_err()));
    let node = &riak.stats().nodes[0];
    assert_eq!((node.breaker, node.failures), (BreakerState::Closed, 0));
}

/// The first ping on a new connection has more time than the connect timeout. A deadline that passes during the ping is
/// no failure of the node.
#[tokio::test(start_paused = true)]
async fn a_node_that_responds_slowly_can_be_connected_to_again() {
    let [server] = Server::start();
    server.set_latencies(|_| ms(200));
    let connector = Arc::new(DirectConnector(ConnectionConfig::new().connect_timeout(ms(100))));
    // Each call has a connection of its own.
    let config = ClusterConfig::new().pool(PoolConfig::new().idle_timeout(Duration::ZERO));
    let riak = Riak::over(cluster_with(connector, &[&server], config));
    for _ in 0..30 {
        riak.kv().get(get()).await.unwrap();
        sleep(ms(1)).await;
    }
    assert!(riak.stats().nodes[0].latency > ms(150), "a ping counts with its real time: {:?}", riak.stats());
    riak.with(CallOptions::new().timeout(ms(100))).kv().get(get()).await.unwrap_err();
    let node = &riak.stats().nodes[0];
    assert_eq!((node.breaker, node.failures), (BreakerState::Closed, 0));
}

/// A call that cannot fail over may hang at its node for long. As a probe, it would delay the detection of the
/// recovery.
#[tokio::test(start_paused = true)]
async fn a_call_that_cannot_fail_over_is_never_a_probe() {
    let [slow, quick] = Server::start();
    slow.set_latency(60_000);
    let config = ClusterConfig::new().retry(RetryConfig::new().max_attempts(1));
    let riak = Riak::over(cluster(&[&slow, &quick], config));
    let impatient = riak.with(CallOptions::new().timeout(ms(50)));
    while riak.stats().nodes[0].breaker == BreakerState::Closed {
        let _ = impatient.kv().get(slow_get()).await;
        sleep(ms(500)).await;
    }
    slow.set_slow_key(60_000);
    let mut running = JoinSet::new();
    let mut get_until_received = async |get: fn() -> RpbGetReq| {
        let (before, start) = (slow.requests(), Instant::now());
        while slow.requests() == before && start.elapsed() < Duration::from_secs(5) {
            let riak = riak.clone();
            running.spawn(async move { riak.kv().get(get()).await });
            sleep(ms(10)).await;
        }
    };
    get_until_received(slow_get).await;
    get_until_received(get).await;
    assert_eq!(riak.stats().nodes[0].breaker, BreakerState::Closed);
}

/// Only some of the calls to a busy node are measured, but enough that the average does not decay between them, even at
/// a latency of ten seconds.
#[tokio::test(start_paused = true)]
async fn the_latency_of_a_busy_slow_node_is_measured_often_enough() {
    let [server] = Server::start();
    server.set_latency(10_000);
    let config = ClusterConfig::new().pool(PoolConfig::new().max_connections(80));
    let riak = Riak::over(cluster(&[&server], config));
    let mut running = JoinSet::new();
    for _ in 0..80 {
        let riak = riak.clone();
        running.spawn(async move {
            loop {
                riak.kv().get(get()).await.unwrap();
            }
        });
        sleep(ms(125)).await;
    }
    sleep(Duration::from_secs(100)).await;
    let node = &riak.stats().nodes[0];
    assert!(node.in_flight == 80 && node.latency > Duration::from_secs(8), "{node:?}");
}
