//! Calls do not wait for each other while the node could handle them in parallel, and do not wait for connections that
//! cost more time than they save.

use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;

use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbIndexReq, RpbListKeysReq, RpbPutReq};
use riak_client::{CallError, ClientConfig, Riak};
use riak_runtime::client::{
    CallOptions, Cluster, ClusterConfig, ConnectionConfig, NotSent, Pool, PoolConfig, QueueLimit, RoundRobin,
};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::server::{DirectConnector, LIST_KEYS, Server, State, cluster, frame, pool};
use super::{calls, failures, get, gets, list, ms, slow_get, wait_until};

fn start_with_slow_key(millis: u64) -> Arc<Server> {
    let [server] = Server::start();
    server.set_slow_key(millis);
    server
}

#[tokio::test(start_paused = true)]
async fn slow_calls_run_side_by_side_on_a_fresh_client() {
    let [server] = Server::start();
    server.set_latency(300);
    let start = Instant::now();
    gets(&cluster(&[&server], ClusterConfig::new()), 16).await;
    assert!(start.elapsed() < ms(500), "{:?} {:?}", start.elapsed(), server.connections());
}

#[tokio::test(start_paused = true)]
async fn short_calls_do_not_wait_for_a_slow_call() {
    let riak = Riak::over(cluster(&[&start_with_slow_key(5_000)], ClusterConfig::new()));
    riak.kv().get(get()).await.unwrap();
    let slow_call = riak.clone();
    let slow_call = tokio::spawn(async move { slow_call.kv().get(slow_get()).await });
    tokio::task::yield_now().await;
    for _ in 0..100 {
        timeout(ms(100), riak.kv().get(get())).await.expect("the call waits for the slow call").unwrap();
    }
    slow_call.await.unwrap().unwrap();
}

/// With a connection for each caller, no call waits: each takes its millisecond.
#[tokio::test(start_paused = true)]
async fn calls_of_sixteen_callers_wait_no_longer_than_with_a_connection_for_each() {
    let server = start_with_slow_key(200);
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let mut callers = JoinSet::new();
    for caller in 0..16 {
        let riak = riak.clone();
        callers.spawn(async move {
            let mut short = Vec::new();
            for count in 0..300 {
                let is_slow = (count + 6 * caller) % 100 == 99;
                let start = Instant::now();
                riak.kv().get(if is_slow { slow_get() } else { get() }).await.unwrap();
                if !is_slow {
                    short.push(start.elapsed());
                }
            }
            short
        });
    }
    let mut short = callers.join_all().await.concat();
    short.sort_unstable();
    let p99 = short[short.len() * 99 / 100];
    // Timers have a resolution of one millisecond.
    assert!(p99 <= ms(3), "{p99:?}, at most {:?}", short.last());
    assert!(server.connections().len() <= PoolConfig::new().max_connections);
}

/// A node needs more than a second of processor time to check a password.
#[tokio::test(start_paused = true)]
async fn costly_logins_do_not_double_the_time_of_many_writes() {
    let mut took = Vec::new();
    for max_connections in [1, 16] {
        let [server] = Server::start();
        server.set_login_time(1_200);
        let pool = PoolConfig::new().max_connections(max_connections);
        let riak = Riak::over(cluster(&[&server], ClusterConfig::new().pool(pool)));
        let start = Instant::now();
        let puts = (0..1_500)
            .map(|key| RpbPutReq { key: Some(key.to_string().into()), ..RpbPutReq::new("b", RpbContent::new("v")) });
        assert!(riak.bulk().put_many(puts).all().await.iter().all(Result::is_ok));
        took.push(start.elapsed());
    }
    assert!(took[1] < 2 * took[0], "{took:?}");
}

#[tokio::test(start_paused = true)]
async fn cancelled_calls_keep_no_connection_from_other_calls() {
    let riak = Riak::over(cluster(&[&start_with_slow_key(60_000)], ClusterConfig::new()));
    let hurried = riak.with(CallOptions::new().timeout(ms(100)));
    let given_up =
        calls(
            &hurried,
            PoolConfig::new().max_connections,
            |riak| async move { riak.kv().get(slow_get()).await.map(drop) },
        );
    given_up.join_all().await.into_iter().for_each(|result| drop(result.unwrap_err()));
    timeout(ms(5_000), riak.kv().get(get())).await.expect("the call waits for cancelled calls").unwrap();
}

/// A call that waits on a connection never moves to another connection, so calls wait before they are assigned to a
/// connection. While there is no connection, the limit for queued calls does not apply.
#[tokio::test(start_paused = true)]
async fn a_burst_on_a_cold_pool_spreads_over_connections() {
    let [server] = Server::start();
    server.set_latency(10);
    server.set_connect_time(60);
    let pool = pool(&server, PoolConfig::new().max_connections(16).max_waiting(1));
    gets(&pool, 600).await;
    assert_eq!(pool.stats().connections, 16);
    // An even share is 38 calls.
    assert!(server.connections().iter().all(|&calls| calls < 300), "{:?}", server.connections());
}

/// While no further connection can be opened, the only connection carries all calls.
#[tokio::test(start_paused = true)]
async fn calls_use_the_existing_connection_while_a_connect_hangs() {
    let [server] = Server::start();
    let hour = Duration::from_hours(1);
    let connector = DirectConnector(ConnectionConfig::new().connect_timeout(hour));
    let config = PoolConfig::new().wait_timeout(hour);
    let pool = Pool::new(server.node.clone(), Arc::new(connector), config);
    gets(&pool, 1).await;
    server.set_connect_time(3_600_000);
    timeout(Duration::from_secs(60), gets(&pool, 100)).await.expect("the calls wait for a connect");
    assert!(server.connects() > 1, "no other connection was opened");
    assert_eq!(pool.stats().connects, 1);
}

/// Calls beyond the limit fail at once, and queued calls are woken one by one.
#[tokio::test(start_paused = true)]
async fn the_queue_of_calls_is_bounded() {
    let [server] = Server::start();
    server.set_latency(1_000);
    let connector = DirectConnector(ConnectionConfig::new().max_in_flight(2).max_queued(3));
    let config = ClusterConfig::new().pool(PoolConfig::new().max_connections(1));
    let cluster = Cluster::new([server.node.clone()], Arc::new(connector), config);
    gets(&cluster, 1).await;
    let waiting = tokio::spawn({
        let cluster = cluster.clone();
        async move { gets(&cluster, 4).await }
    });
    wait_until(|| cluster.stats().nodes[0].pool.waiting == 3).await;
    let error = Riak::over(&cluster).kv().get(get()).await.unwrap_err();
    let CallError::NotSent(NotSent::QueueFull { max: QueueLimit::Calls(3) }) = error.cause() else {
        panic!("{error:?}")
    };
    waiting.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn the_queue_is_bounded_before_the_first_connection_is_open() {
    for (key_length, queued) in [(1, 3), (60, 1)] {
        let [server] = Server::start();
        server.set_state(State::Lost);
        let connector = DirectConnector(ConnectionConfig::new().max_queued(3).max_queued_bytes(100));
        let riak = Riak::over(Pool::new(server.node.clone(), Arc::new(connector), PoolConfig::new()));
        let get = RpbGetReq::new("b", "k".repeat(key_length));
        let _waiting = calls(&riak, queued, |riak| {
            let get = get.clone();
            async move { riak.kv().get(get).await.map(drop) }
        });
        sleep(ms(1)).await;
        let refused = riak.kv().get(&get).await.unwrap_err();
        assert_matches!(refused, CallError::NotSent(NotSent::QueueFull { .. }));
    }
}

/// A connect may take long because a packet was lost. The pool opens no connection that would be ready too late for the
/// queued calls. So it has to connect from time to time, to measure how long a connect takes now.
#[tokio::test(start_paused = true)]
async fn one_slow_connect_does_not_keep_the_pool_from_growing() {
    let [server] = Server::start();
    server.set_latency(10);
    server.set_connect_time(3_000);
    let pool = pool(&server, PoolConfig::new());
    let _callers = calls(&Riak::over(pool.clone()), 16, |riak| async move {
        loop {
            riak.kv().get(get()).await.unwrap();
        }
    });
    wait_until(|| server.connects() == 1).await;
    server.set_connect_time(0);
    sleep(ms(5_000)).await;
    assert!(pool.stats().connections > 8, "{:?}", pool.stats());
}

#[tokio::test(start_paused = true)]
async fn listings_beyond_the_limit_of_streams_are_queued() {
    let [server] = Server::start();
    server.set_latency(15_000);
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let listings = calls(&riak, 12, |riak| async move { list(&riak).await });
    listings.join_all().await.into_iter().for_each(Result::unwrap);
    // The listings have used as many connections as the limit allows.
    let carried = server.connections().into_iter().filter(|&calls| calls > 0).count();
    assert_eq!(carried, PoolConfig::new().max_streams);
}

/// Requests a page of an index.
async fn index_page(riak: Riak) -> Result<(), CallError> {
    let query = RpbIndexReq::new("b", "n_int", IndexQueryType::Range);
    riak.index_pages(query).next().await.unwrap().map(drop)
}

#[tokio::test(start_paused = true)]
async fn pages_of_an_index_do_not_wait_for_listings() {
    let [server] = Server::start();
    server.set_latencies(|request| ms(if request.code == LIST_KEYS { 60_000 } else { 100 }));
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let max_streams = PoolConfig::new().max_streams;
    let _listings = calls(&riak, 2 * max_streams, |riak| async move { list(&riak).await });
    wait_until(|| server.requests() == max_streams).await;
    let start = Instant::now();
    let pages = calls(&riak, 3 * max_streams, index_page);
    pages.join_all().await.into_iter().for_each(Result::unwrap);
    assert!((ms(300)..ms(400)).contains(&start.elapsed()), "{:?}", start.elapsed());
}

/// A listing keeps its connection until it has been read. If all these connections belong to loops that wait for another
/// listing, none would ever be free.
#[tokio::test(start_paused = true)]
async fn listings_within_loops_over_listings_do_not_wait_for_ever() {
    let [server] = Server::start();
    server.set_responses(|request| (request.code == LIST_KEYS).then(|| frame(LIST_KEYS + 1, b"\x0a\x01k")));
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let max_streams = PoolConfig::new().max_streams;
    let start = Instant::now();
    let loops = calls(&riak, max_streams, |riak| async move {
        let mut keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap();
        keys.next().await.unwrap().unwrap();
        // Index queries and short calls have connections of their own.
        index_page(riak.clone()).await.unwrap();
        riak.kv().get(get()).await.unwrap();
        (riak.kv().list_keys(RpbListKeysReq::new("b")).await.map(drop), keys)
    });
    for (listing, _keys) in loops.join_all().await {
        let error = listing.unwrap_err();
        assert!(error.to_string().contains("max_streams"), "{error}");
    }
    // After one timeout, the listings are found unread. After another, they have been unread for long enough.
    assert!(start.elapsed() < 3 * PoolConfig::new().wait_timeout, "{:?}", start.elapsed());
}

/// The error names the option as in the URL, not the field of a type.
#[tokio::test(start_paused = true)]
async fn the_error_of_a_listing_that_timed_out_in_the_queue_names_the_option() {
    let [server] = Server::start();
    server.set_latency(15_000);
    let config: ClientConfig = "riak://riak?max_streams=1&wait_timeout=100ms".parse().unwrap();
    let riak = Riak::over(cluster(&[&server], config.cluster));
    let first = riak.clone();
    let first = tokio::spawn(async move { list(&first).await });
    sleep(ms(10)).await;
    let error = list(&riak).await.unwrap_err().to_string();
    assert!(error.contains("max_streams") && !error.contains("::"), "{error}");
    first.await.unwrap().unwrap();
}

/// Nothing was sent, and another node may have capacity.
#[tokio::test(start_paused = true)]
async fn waiting_in_the_queue_is_no_failure_of_the_node() {
    let [busy, other] = Server::start();
    let config =
        ClusterConfig::new().membership_check(false).pool(PoolConfig::new().max_streams(1).wait_timeout(ms(100)));
    let nodes = [&busy, &other].map(|server| server.node.clone());
    let riak =
        Riak::over(Cluster::balanced(nodes, Arc::new(DirectConnector::default()), config, Arc::new(RoundRobin::new())));
    busy.set_latency(5_000);
    let holder = riak.clone();
    let holder = tokio::spawn(async move { list(&holder).await });
    wait_until(|| busy.requests() > 0).await;
    for _ in 0..4 {
        list(&riak).await.unwrap();
    }
    assert!(riak.stats().nodes.iter().all(|node| node.failures == 0), "{:?}", riak.stats());
    holder.abort();
}

/// A connection that is established too late for its caller is kept for the next one.
#[tokio::test(start_paused = true)]
async fn streams_with_short_deadlines_get_connections() {
    let [server] = Server::start();
    server.set_connect_time(150);
    let riak = Riak::over(pool(&server, PoolConfig::new().min_connections(0)));
    let quick = riak.with(CallOptions::new().timeout(ms(100)));
    let failed = failures(10, async || list(&quick).await).await;
    assert!(failed <= 3 && server.connects() == 1, "{failed}, {}", server.connects());
}
