//! Nodes that cannot be connected to, or close connections at once, and when calls return to them.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use riak_client::Riak;
use riak_runtime::client::{
    BreakerConfig, BreakerState, CallError, CallOptions, Cluster, ClusterConfig, Connecting, ConnectionConfig,
    ConnectionError, Connector, Node, NotSent, Pool, PoolConfig, RetryConfig, ServerError, TcpConnector,
};
use riak_testkit::ReservedAddr;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::server::{DirectConnector, LIST_KEYS, Server, State, cluster, pool};
use super::{calls, get, gets, index, list, ms, put, wait_until};

/// Neither connecting nor any call fails or is delayed. This includes puts, because the node never got them.
#[tokio::test(start_paused = true)]
async fn a_node_that_is_unreachable_from_the_start_fails_no_call() {
    for state in [State::Down, State::Lost, State::Closing, State::Frozen] {
        let [good, also_good, bad] = Server::start();
        bad.set_state(state);
        let breaker = BreakerConfig::new().probe_timeout(ms(100));
        let config = ClusterConfig::new().timeout(ms(400)).retry(RetryConfig::new().attempt_timeout(ms(200)));
        let cluster = cluster(&[&bad, &good, &also_good], config.breaker(breaker));
        let start = Instant::now();
        cluster.connect().await.unwrap();
        assert!(start.elapsed() < ms(300), "{state:?}: {:?}", start.elapsed());
        let riak = Riak::over(cluster);
        for _ in 0..100 {
            riak.kv().get(get()).await.unwrap();
            riak.kv().put(put()).await.unwrap();
            list(&riak).await.unwrap();
        }
        let [stats, working, _] = &riak.stats().nodes[..] else { panic!("there are three nodes") };
        assert!(stats.failures > 0 && stats.calls < 60, "{state:?}: {stats:?}");
        assert_ne!(stats.breaker, BreakerState::Closed, "{state:?}");
        assert!(stats.latency > working.latency, "{state:?}: the failing node seems to be the faster node: {stats:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn any_kind_of_call_detects_a_recovered_node() {
    for is_listing in [false, true] {
        let [good, bad] = Server::start();
        bad.set_state(State::Down);
        let riak = Riak::over(cluster(&[&good, &bad], ClusterConfig::new()));
        let call = async || if is_listing { list(&riak).await } else { riak.kv().put(put()).await.map(drop) };
        while riak.stats().nodes[1].breaker != BreakerState::Open {
            call().await.unwrap();
        }
        bad.set_state(State::Up);
        let start = Instant::now();
        while bad.requests() == 0 || riak.stats().nodes[1].breaker != BreakerState::Closed {
            call().await.unwrap();
            assert!(start.elapsed() < Duration::from_secs(8), "listings: {is_listing}");
            sleep(ms(2)).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_connection_that_is_closed_at_once_is_opened_again() {
    let [server] = Server::start();
    server.set_state(State::Closing);
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let call = {
        let riak = riak.clone();
        tokio::spawn(async move { riak.kv().get(get()).await })
    };
    while server.connects() == 0 {
        tokio::task::yield_now().await;
    }
    server.set_state(State::Up);
    call.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn connects_to_the_only_node_are_limited_for_any_number_of_callers() {
    for state in [State::Closing, State::Down] {
        let [server] = Server::start();
        server.set_state(state);
        let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
        let callers = calls(&riak, 50, |riak| async move {
            loop {
                riak.kv().get(get()).await.unwrap_err();
                riak.kv().put(put()).await.unwrap_err();
                sleep(ms(10)).await;
            }
        });
        sleep(ms(5_000)).await;
        assert!(server.connects() <= 50, "{state:?}: {} in five seconds", server.connects());
        drop(callers);
        server.set_state(State::Up);
        sleep(ms(5_000)).await;
        riak.kv().get(get()).await.unwrap();
    }
}

/// A node that is still starting refuses connections. A program that starts at the same time can set a timeout to wait
/// for the node.
#[tokio::test]
async fn connecting_waits_for_a_node_that_starts_in_time() {
    let reserved = ReservedAddr::new().unwrap();
    let url = format!("riak://{}?timeout=30s", reserved.addr());
    let connecting = tokio::spawn(async move { Riak::connect(url).await });
    sleep(ms(500)).await;
    let [server] = Server::start();
    server.listen(TcpListener::bind(reserved.addr()).await.unwrap());
    connecting.await.unwrap().unwrap().kv().get(get()).await.unwrap();
}

/// Nodes that restart refuse connections at first. Then their ports are open, but requests are refused or lack
/// replicas. No write is applied meanwhile.
#[tokio::test(start_paused = true)]
async fn calls_with_a_deadline_survive_the_restart_of_all_nodes() {
    let servers: [_; 5] = Server::start();
    let errors = ["Unknown message code: 11", "all_nodes_down", "{insufficient_vnodes,0,need,2}"];
    let causes = || [None].into_iter().chain(errors.map(Some));
    for (count, cause) in [1, 2, 5].into_iter().flat_map(|count| causes().map(move |cause| (count, cause))) {
        let servers = &servers.each_ref()[..count];
        let attempts = || servers.iter().map(|server| server.requests() + server.connects()).sum::<usize>();
        let before = attempts();
        for server in servers {
            match cause {
                Some(error) => server.fail_with(error),
                None => server.set_state(State::Down),
            }
        }
        let riak = Riak::over(cluster(servers, ClusterConfig::new()));
        let patient = riak.with(CallOptions::new().timeout(ms(10_000)));
        let puts = calls(&patient, 20, |riak| async move { riak.kv().put(put()).await.map(drop) });
        sleep(ms(8_000)).await;
        let attempts = attempts() - before;
        assert!(attempts < 20 * 50, "{count} nodes, {cause:?}: {attempts} attempts in 8 s");
        // The other nodes are still starting.
        let recovered = servers[count - 1];
        recovered.stop_failing();
        recovered.set_state(State::Up);
        puts.join_all().await.into_iter().for_each(Result::unwrap);
    }
}

/// No node has received the call, so it makes no difference whether it may be retried. The packets of a connect may be
/// lost, so that it ends only with a later one.
#[tokio::test(start_paused = true)]
async fn any_call_waits_for_the_only_node_until_its_deadline() {
    for state in [State::Up, State::Down, State::Closing] {
        let [server] = Server::start();
        let riak = Riak::over(cluster(&[&server], ClusterConfig::new().timeout(ms(4_000))));
        riak.kv().get(get()).await.unwrap();
        server.set_state(state);
        server.set_connect_time(if state == State::Up { 3_000 } else { 0 });
        server.close_connections();
        sleep(ms(1)).await;
        let (reading, writing) = (riak.clone(), riak);
        let read = tokio::spawn(async move { reading.kv().get(get()).await.map(drop) });
        let write = tokio::spawn(async move { writing.kv().put(put()).await.map(drop) });
        sleep(ms(3_000)).await;
        server.set_state(State::Up);
        for (kind, call) in [("read", read), ("write", write)] {
            call.await.unwrap().unwrap_or_else(|error| panic!("{state:?}, {kind}: {error}"));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_single_call_finds_the_recovered_node() {
    let servers: [_; 5] = Server::start();
    for server in &servers {
        server.set_state(State::Down);
    }
    let riak = Riak::over(cluster(&servers.each_ref(), ClusterConfig::new().timeout(ms(10_000))));
    let call = tokio::spawn(async move { riak.kv().get(get()).await });
    sleep(ms(3_000)).await;
    servers[4].set_state(State::Up);
    call.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn retries_of_calls_to_unreachable_nodes_end_at_the_deadline() {
    let [one, other] = Server::start();
    one.set_state(State::Down);
    other.set_state(State::Down);
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new().timeout(ms(10_000))));
    let start = Instant::now();
    let error = riak.kv().get(get()).await.unwrap_err();
    assert!((ms(8_000)..=ms(10_000)).contains(&start.elapsed()), "{:?}", start.elapsed());
    let CallError::Tried(tried) = &error else { panic!("{error:?}") };
    assert_eq!(tried.attempts().len(), 2, "each node is listed once: {error}");
    assert!(tried.last().after > ms(8_000), "{error}");
    assert!(!error.may_have_been_applied() && error.is_retryable());
}

#[tokio::test(start_paused = true)]
async fn without_a_deadline_or_a_second_attempt_a_call_to_an_unreachable_node_fails_at_once() {
    let [server] = Server::start();
    server.set_state(State::Down);
    let single = ClusterConfig::new().timeout(ms(10_000)).retry(RetryConfig::new().max_attempts(1));
    for (config, attempts) in [(ClusterConfig::new(), 3), (single, 1)] {
        let start = Instant::now();
        let error = Riak::over(cluster(&[&server], config)).kv().get(get()).await.unwrap_err();
        assert!(start.elapsed() < ms(1_000), "{:?}", start.elapsed());
        let CallError::Tried(tried) = &error else { panic!("{error:?}") };
        assert_eq!(tried.attempts().len(), attempts);
    }
}

/// This holds even after an outage of an hour. Writes must not be retried, so none of them can be a probe.
#[tokio::test(start_paused = true)]
async fn a_recovered_node_soon_gets_writes_again() {
    let [lost, other] = Server::start();
    let riak = Riak::over(cluster(&[&lost, &other], ClusterConfig::new()));
    // Makes a write every five seconds. Returns how many writes the first node got, and how many took longer than five
    // seconds.
    let writes = async |count: usize| {
        let (before, mut late) = (lost.requests(), 0);
        for _ in 0..count {
            let riak = riak.clone();
            let write = tokio::spawn(async move { riak.kv().put(put()).await.map(drop) });
            sleep(ms(5_000)).await;
            late += usize::from(!write.is_finished());
        }
        (lost.requests() - before, late)
    };
    assert!(writes(20).await.0 > 0);
    lost.set_state(State::Lost);
    let (_, late) = writes(720).await;
    assert!(late < 80, "{late} writes were sent to the node that was cut off");
    lost.set_state(State::Up);
    assert!(writes(20).await.0 > 0);
}

/// The only address is that of a load balancer, whose node is down for three seconds. The balancer accepts connections
/// meanwhile, and closes them at once or after a moment. If it closes them after a moment, the outcome of a write that
/// was sent would be unknown, so no write may be sent.
#[tokio::test(start_paused = true)]
async fn writes_with_a_deadline_survive_an_outage_behind_a_load_balancer() {
    for close_time in [0, 20] {
        let [balancer] = Server::start();
        balancer.set_close_time(close_time);
        let riak = Riak::over(cluster(&[&balancer], ClusterConfig::new().timeout(ms(10_000))));
        let end = Instant::now() + ms(6_000);
        let writers = calls(&riak, 16, |riak| async move {
            let mut errors = Vec::new();
            while Instant::now() < end {
                errors.extend(riak.kv().put(put()).await.err());
                sleep(ms(10)).await;
            }
            errors
        });
        // No write is in flight at this moment.
        sleep(ms(1_005)).await;
        balancer.set_state(State::Closing);
        balancer.close_connections();
        sleep(ms(3_000)).await;
        balancer.set_state(State::Up);
        let errors = writers.join_all().await.concat();
        assert!(errors.is_empty(), "{close_time}: {}: {:?}", errors.len(), errors[0]);
    }
}

/// A node that accepts no more connections, because it shuts down or has reached a limit, still serves its open
/// connections.
#[tokio::test(start_paused = true)]
async fn a_node_that_refuses_more_connections_does_not_count_as_down() {
    let [full, other] = Server::start();
    let riak = Riak::over(cluster(&[&full, &other], ClusterConfig::new().retry(RetryConfig::new().max_attempts(2))));
    while full.requests() == 0 {
        riak.kv().get(get()).await.unwrap();
    }
    full.set_state(State::Down);
    for _ in 0..20 {
        let gets = async { tokio::join!(riak.kv().get(get()), riak.kv().get(get())) };
        let ((one, other), query) = tokio::join!(gets, index(&riak));
        one.and(other).map(drop).and(query).unwrap();
        let stats = riak.stats();
        assert!(stats.nodes.iter().all(|node| node.breaker == BreakerState::Closed), "{stats:?}");
    }
}

/// A node that shuts down refuses connections, but completes its streams.
#[tokio::test(start_paused = true)]
async fn calls_do_not_wait_for_the_streams_of_a_node_that_refuses_connections() {
    let [stops, other] = Server::start();
    for server in [&stops, &other] {
        server.set_latencies(|request| ms(if request.code == LIST_KEYS { 3_600_000 } else { 1 }));
    }
    let riak = Riak::over(cluster(&[&stops, &other], ClusterConfig::new()));
    let _listings = calls(&riak, 4, |riak| async move { list(&riak).await });
    wait_until(|| stops.requests() > 0 && other.requests() > 0).await;
    stops.set_state(State::Down);
    sleep(ms(1_000)).await;
    for _ in 0..20 {
        let start = Instant::now();
        riak.kv().get(get()).await.unwrap();
        assert!(start.elapsed() < ms(1_000), "{:?}", start.elapsed());
    }
}

/// The stream waits until the previous stream has ended.
#[tokio::test(start_paused = true)]
async fn a_queued_stream_does_not_fail_because_connections_are_refused() {
    let [server] = Server::start();
    server.set_latency(5_000);
    let riak = Riak::over(pool(&server, PoolConfig::new().max_streams(1)));
    let listings = calls(&riak, 2, |riak| async move { list(&riak).await });
    wait_until(|| server.requests() == 1).await;
    server.set_state(State::Down);
    riak.kv().get(get()).await.expect_err("no connection can be opened");
    listings.join_all().await.into_iter().for_each(Result::unwrap);
}

#[tokio::test(start_paused = true)]
async fn connecting_to_a_node_that_never_starts_ends_in_time() {
    let [server] = Server::start();
    server.set_state(State::Down);
    let start = Instant::now();
    cluster(&[&server], ClusterConfig::new().timeout(ms(6_000))).connect().await.unwrap_err();
    assert!(start.elapsed() < ms(7_000), "{:?}", start.elapsed());
}

/// A host that is off refuses nothing, so connecting to it takes until the connect timeout of five seconds.
#[tokio::test(start_paused = true)]
async fn connecting_to_hosts_that_are_off_ends_at_the_timeout() {
    let servers: [_; 2] = Server::start();
    for server in &servers {
        server.set_state(State::Lost);
    }
    for servers in [&servers.each_ref()[..1], &servers.each_ref()] {
        let start = Instant::now();
        let error = cluster(servers, ClusterConfig::new().timeout(ms(200))).connect().await.unwrap_err();
        assert!(start.elapsed() <= ms(210), "{:?}", start.elapsed());
        let CallError::Tried(tried) = &error else { panic!("{error:?}") };
        assert_eq!(tried.attempts().len(), servers.len(), "{error}");
    }
}

/// The last attempt may be ended by the timeout.
#[tokio::test(start_paused = true)]
async fn the_error_of_connecting_says_why_nodes_refuse_connections() {
    let [server] = Server::start();
    server.set_state(State::Down);
    for millis in (1_000..1_300).step_by(20) {
        let error = cluster(&[&server], ClusterConfig::new().timeout(ms(millis))).connect().await.unwrap_err();
        assert!(error.to_string().contains("refused"), "{error}");
    }
}

/// This applies to calls, and to streams, which have a connection of their own.
#[tokio::test(start_paused = true)]
async fn a_connect_that_never_ends_times_out() {
    let [server] = Server::start();
    server.set_state(State::Lost);
    let connector = DirectConnector(ConnectionConfig::new().connect_timeout(ms(500)));
    let riak = Riak::over(Pool::new(server.node.clone(), Arc::new(connector), PoolConfig::new()));
    let (called, listed) = tokio::join!(riak.kv().get(get()), list(&riak));
    assert!(called.is_err() && listed.is_err());
    server.set_state(State::Up);
    riak.kv().get(get()).await.unwrap();
    list(&riak).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn failed_connects_are_retried_at_a_limited_rate() {
    let [server] = Server::start();
    let pool = pool(&server, PoolConfig::new());
    gets(&pool, 1).await;
    server.set_state(State::Down);
    for _ in 0..20 {
        gets(&pool, 50).await;
    }
    // The pool first opens as many connections as its maximum, and then one per second.
    assert!((2..100).contains(&server.connects()), "{}", server.connects());
}

/// A connector that refuses every connect, and counts them.
#[derive(Debug, Default)]
struct RefusingConnector(AtomicUsize);

impl Connector for RefusingConnector {
    fn connect<'a>(&'a self, _: &'a Node) -> Connecting<'a> {
        self.0.fetch_add(1, Ordering::SeqCst);
        Box::pin(async { Err(ConnectionError::Refused(ServerError::new("Authentication failed", 0))) })
    }
}

/// Other nodes would refuse the password as well, and retries may lock the account. Only the next call tries again.
#[tokio::test(start_paused = true)]
async fn a_wrong_password_is_tried_once_for_each_call() {
    let refusing = Arc::new(RefusingConnector::default());
    let nodes = ["a", "b", "c"].map(|host| Node::new(host, 1));
    let riak =
        Riak::over(Cluster::new(nodes, Arc::clone(&refusing) as _, ClusterConfig::new().membership_check(false)));
    for calls in 1..3 {
        let error = riak.kv().get(get()).await.unwrap_err();
        assert!(!error.is_retryable() && !error.may_have_been_applied(), "{error:?}");
        assert_matches!(error.cause(), CallError::NotSent(NotSent::Connection(_)), "{error:?}");
        sleep(ms(1_500)).await;
        assert_eq!(refusing.0.load(Ordering::SeqCst), calls);
    }
}

/// A socket that was closed fails in several ways, depending on how far the client has come.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sockets_that_are_closed_at_once_are_reported_as_closed_by_the_server() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let node = Node::from(listener.local_addr().unwrap());
    let closing = tokio::spawn(async move {
        loop {
            drop(listener.accept().await);
        }
    });
    // Each call has a pool of its own, because a pool waits before it connects again.
    let mut calls = JoinSet::new();
    for _ in 0..100 {
        let riak = Riak::over(Pool::new(node.clone(), Arc::new(TcpConnector::default()), PoolConfig::new()));
        calls.spawn(async move { riak.kv().get(get()).await });
    }
    for result in calls.join_all().await {
        let error = result.unwrap_err();
        let reason = error.connection_error();
        assert_matches!(reason, Some(ConnectionError::Closed { .. } | ConnectionError::Io(_)), "{error:?}");
    }
    let riak = Riak::over(Cluster::new([node], Arc::new(TcpConnector::default()), ClusterConfig::new()));
    riak.kv().get(get()).await.unwrap_err();
    let stats = &riak.stats().nodes[0];
    assert_eq!(stats.failures, stats.calls, "each failure counts as the node's: {stats:?}");
    closing.abort();
}
