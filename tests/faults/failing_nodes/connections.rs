//! Connections that hang, break or expire: at most the calls on them fail, and no later calls.

use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;

use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbIndexReq, RpbPutReq};
use riak_client::{CallError, CallOptions, Riak};
use riak_runtime::client::{Cluster, ClusterConfig, ConnectionConfig, Pool, PoolConfig, TcpConnector};
use riak_testkit::Node;
use tokio::net::TcpListener;
use tokio::runtime::Builder;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::server::{DirectConnector, PING, Server, cluster, frame, pool};
use super::{failures, get, gets, list, ms, put, wait_until};

#[tokio::test(start_paused = true)]
async fn connections_lost_while_idle_fail_no_call() {
    let [server] = Server::start();
    let pool = pool(&server, PoolConfig::new());
    server.set_latency(20);
    while pool.stats().connections < 16 {
        gets(&pool, 64).await;
    }
    server.close_connections();
    wait_until(|| server.open_connections() == 0).await;
    gets(&pool, 1).await;
}

/// The call that the connection was opened for has been cancelled, and the client has not noticed yet that the server
/// has closed the connection.
#[tokio::test(start_paused = true)]
async fn a_connection_lost_before_its_first_use_fails_no_call() {
    let [server] = Server::start();
    server.set_connect_time(1_000);
    let pool = pool(&server, PoolConfig::new().min_connections(0));
    let riak = Riak::over(&pool);
    timeout(ms(500), list(&riak)).await.unwrap_err();
    sleep(ms(1_000)).await;
    assert_eq!(pool.stats().connects, 1);
    server.close_connections();
    list(&riak).await.unwrap();
    assert_eq!(pool.stats().connects, 2);
}

/// A program that only calls `block_on` now and then does not read its sockets in between. Meanwhile, the server closes
/// the connection, or sends a second response.
#[test]
fn events_on_a_socket_between_two_calls_of_block_on_fail_no_call() {
    let runtime = |threads| Builder::new_multi_thread().worker_threads(threads).enable_all().build().unwrap();
    let servers = runtime(1);
    for responds_twice in [false, true] {
        let [server] = Server::start();
        // Each frame takes 50 ms, so that the second response arrives after `block_on` has returned.
        server.set_latency(50);
        server.set_responses(move |request| {
            (responds_twice && request.code != PING).then(|| frame(request.code + 1, &[]).repeat(2))
        });
        let address = servers.block_on(async { server.listen(TcpListener::bind("127.0.0.1:0").await.unwrap()) });
        let client = Builder::new_current_thread().enable_all().build().unwrap();
        let riak = Riak::over(Pool::new(address.into(), Arc::new(TcpConnector::default()), PoolConfig::new()));
        for _ in 0..3 {
            client.block_on(riak.kv().get(get())).unwrap();
            std::thread::sleep(ms(100));
            if !responds_twice {
                server.close_connections();
                servers.block_on(wait_until(|| server.open_connections() == 0));
                std::thread::sleep(ms(50));
            }
        }
    }
}

/// Makes a call that times out, and to which the server responds only after an hour, so that the connection hangs.
async fn lose_connection(riak: &Riak<&Pool>, server: &Server) {
    server.set_latency(3_600_000);
    riak.with(CallOptions::new().timeout(ms(50))).kv().get(get()).await.unwrap_err();
    server.set_latency(1);
}

#[tokio::test(start_paused = true)]
async fn a_silently_lost_connection_fails_only_its_own_call() {
    // With a single connection, the pool waits longer before it replaces the connection.
    for (max_connections, most_failed) in [(64, 0), (1, 4)] {
        let [server] = Server::start();
        let pool = pool(&server, PoolConfig::new().max_connections(max_connections));
        let riak = Riak::over(&pool);
        riak.kv().get(get()).await.unwrap();
        lose_connection(&riak, &server).await;
        let quick = riak.with(CallOptions::new().timeout(ms(500)));
        let failed = failures(50, async || quick.kv().get(get()).await).await;
        assert!(failed <= most_failed, "{failed} of 50 calls with {max_connections} connections");
        // The pool does not keep the connection for the outstanding response.
        timeout(ms(15_000), wait_until(|| pool.stats().connections == 1)).await.expect("the lost connection is kept");
        assert_eq!(pool.stats().connects, 2);
    }
}

#[tokio::test(start_paused = true)]
async fn a_stream_on_a_lost_connection_closes_idle_connections() {
    let [server] = Server::start();
    let pool = pool(&server, PoolConfig::new().min_connections(0));
    let riak = Riak::over(&pool);
    server.set_latency(50);
    let (one, other, third, fourth) = tokio::join!(list(&riak), list(&riak), list(&riak), list(&riak));
    one.and(other).and(third).and(fourth).unwrap();
    assert_eq!(server.open_connections(), 4);
    server.set_latency(3_600_000);
    let quick = riak.with(CallOptions::new().timeout(ms(50)));
    list(&quick).await.unwrap_err();
    server.set_latency(1);
    list(&quick).await.unwrap();
    assert_eq!(pool.stats().connects, 5);
}

/// A firewall drops three idle connections, while calls keep the fourth in use.
#[tokio::test(start_paused = true)]
async fn one_call_shows_that_a_firewall_has_dropped_idle_connections() {
    let [server] = Server::start();
    server.set_firewall_timeout(2_000);
    let pool = pool(&server, PoolConfig::new().min_connections(0));
    let riak = Riak::over(&pool);
    server.set_latency(50);
    let (one, other, third, fourth) = tokio::join!(list(&riak), list(&riak), list(&riak), list(&riak));
    one.and(other).and(third).and(fourth).unwrap();
    for _ in 0..10 {
        riak.kv().get(get()).await.unwrap();
        sleep(ms(500)).await;
    }
    let quick = riak.with(CallOptions::new().timeout(ms(500)));
    let mut failed = 0;
    for _ in 0..4 {
        let (one, other) = tokio::join!(list(&quick), list(&quick));
        failed += usize::from(one.is_err()) + usize::from(other.is_err());
    }
    assert_eq!(failed, 1);
}

/// Firewalls drop idle connections without notice, and later bytes are lost.
#[tokio::test(start_paused = true)]
async fn a_connection_that_was_idle_for_long_is_not_used() {
    let [server] = Server::start();
    server.set_firewall_timeout(2_000);
    let pool = PoolConfig::new().idle_timeout(ms(1_000));
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new().pool(pool).timeout(ms(5_000))));
    for _ in 0..5 {
        riak.kv().put(put()).await.unwrap();
        sleep(ms(3_500)).await;
    }
}

/// A node takes more than a second to check a password.
#[tokio::test(start_paused = true)]
async fn an_old_connection_is_used_until_its_successor_has_logged_in() {
    let [server] = Server::start();
    server.set_login_time(1_200);
    let pool = PoolConfig::new().max_lifetime(ms(10_000));
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new().pool(pool)));
    riak.kv().get(get()).await.unwrap();
    let start = Instant::now();
    while start.elapsed() < ms(60_000) {
        timeout(ms(50), riak.kv().get(get())).await.expect("the call waits for a login").unwrap();
        sleep(ms(10)).await;
    }
    assert!((4..8).contains(&server.connects()), "{} connects in a minute", server.connects());
    // A successor may be logging in just now.
    wait_until(|| server.open_connections() == 1).await;
}

#[tokio::test(start_paused = true)]
async fn a_program_that_is_idle_for_long_keeps_its_connection() {
    let [server] = Server::start();
    server.set_firewall_timeout(300_000);
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new().pool(PoolConfig::new().max_lifetime(None))));
    gets(riak.carrier(), 4).await;
    let connects = server.connects();
    sleep(Duration::from_hours(1)).await;
    assert_eq!(server.open_connections(), 1);
    riak.kv().get(get()).await.unwrap();
    assert_eq!(server.connects(), connects, "the client has connected again");
}

#[tokio::test(start_paused = true)]
async fn connections_of_streams_are_closed_when_idle_or_old() {
    let config = PoolConfig::new().min_connections(0);
    for config in [config.clone().idle_timeout(ms(100)), config.max_lifetime(ms(100))] {
        let [server] = Server::start();
        let riak = Riak::over(pool(&server, config));
        list(&riak).await.unwrap();
        wait_until(|| server.open_connections() == 0).await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_maximum_number_of_connections_is_never_exceeded() {
    let [server] = Server::start();
    let pool = pool(&server, PoolConfig::new().max_connections(1));
    gets(&pool, 1).await;
    server.set_connect_time(200);
    server.close_connections();
    // The pool opens another connection by itself, and new calls wait for it.
    wait_until(|| server.connects() == 2).await;
    gets(&pool, 20).await;
    sleep(ms(300)).await;
    assert_eq!((pool.stats().connects, pool.stats().connections), (2, 1));
}

/// The call for which a connection is opened does not count as queued.
#[tokio::test(start_paused = true)]
async fn calls_are_made_with_the_smallest_and_the_largest_limits() {
    let none = PoolConfig::new().max_connections(0).max_streams(0).target_in_flight(0).max_waiting(0);
    let none = none.min_connections(0).idle_timeout(ms(10)).wait_timeout(ms(1_000));
    let long = Duration::MAX;
    let all = PoolConfig::new().max_lifetime(long).wait_timeout(long).idle_timeout(long);
    for config in [none, all.max_streams(usize::MAX)] {
        let [server] = Server::start();
        let connector = DirectConnector(ConnectionConfig::new().max_queued(0));
        let pool = Pool::new(server.node.clone(), Arc::new(connector), config);
        for _ in 0..2 {
            gets(&pool, 1).await;
            sleep(ms(20)).await;
            list(&Riak::over(&pool)).await.unwrap();
            sleep(ms(20)).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn without_idle_time_or_lifetime_each_call_has_its_own_connection() {
    let config = PoolConfig::new().min_connections(0);
    for config in [config.clone().idle_timeout(Duration::ZERO), config.max_lifetime(Duration::ZERO)] {
        let [server] = Server::start();
        let pool = pool(&server, config);
        for calls in 1..=3 {
            gets(&pool, 1).await;
            sleep(ms(1)).await;
            assert_eq!(pool.stats().connects, calls);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_response_that_is_too_long_fails_only_its_own_call() {
    let [server] = Server::start();
    let connector = DirectConnector(ConnectionConfig::new().max_frame(10_000));
    let config = ClusterConfig::new().pool(PoolConfig::new().max_connections(1));
    let riak = Riak::over(Cluster::new([server.node.clone()], Arc::new(connector), config));
    let content = RpbContent::new(vec![0; 50_000]);
    riak.kv().put(RpbPutReq { key: Some("large".into()), ..RpbPutReq::new("b", content) }).await.unwrap();
    let mut calls = JoinSet::new();
    for number in 0..21 {
        let riak = riak.clone();
        calls.spawn(async move {
            if number != 10 {
                riak.kv().put(put()).await.unwrap();
                return;
            }
            let error = riak.kv().get(RpbGetReq::new("b", "large")).await.unwrap_err();
            assert_matches!(error.cause(), CallError::TooLong { max: 10_000, .. }, "{error:?}");
        });
    }
    calls.join_all().await;
    assert_eq!(server.connections(), [22]);
}

/// After a query that has failed in the middle, Riak does not reset the connection's count of results. It then takes
/// the next page for the last one, and omits the continuation.
#[tokio::test]
async fn a_page_after_an_interrupted_stream_has_a_continuation() {
    let node = Node::builder().part_size(2).part_time(ms(10)).start().await.unwrap();
    let riak = Riak::connect(node.addr()).await.unwrap();
    for key in ["a", "b", "c", "d", "e"] {
        let put = RpbPutReq { key: Some(key.into()), ..put() };
        node.store().put(&put).unwrap();
    }
    let page = RpbIndexReq {
        key: Some("b".into()),
        stream: Some(true),
        max_results: Some(4),
        ..RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq)
    };
    let broken = RpbIndexReq { timeout: Some(15), ..page.clone() };
    riak.kv().index_stream(&broken).await.unwrap().all().await.unwrap_err();
    for _ in 0..3 {
        let responses = riak.kv().index_stream(&page).await.unwrap().all().await.unwrap();
        assert!(responses.last().unwrap().continuation.is_some(), "the walk would end here");
    }
}
