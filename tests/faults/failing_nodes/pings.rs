//! Pings, which detect that the node of a stream, long call or second read accepts connections but does not respond. Such
//! calls may rightly be slow, so a long silence alone does not show that their node has failed.

use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;

use riak_client::riak_kv::{RpbGetReq, RpbListKeysReq};
use riak_client::{CallError, CallOptions, Riak};
use riak_runtime::client::{ClusterConfig, PoolConfig, RetryConfig};
use riak_runtime::operation::Retry;
use tokio::time::{Instant, sleep, timeout};

use super::server::{DirectConnector, INDEX, LIST_KEYS, PING, Server, State, cluster, cluster_with, frame};
use super::{calls, get, gets, index, ms, put, slow_get, wait_until};

/// The number of chunks in a listing.
const CHUNKS: usize = 100;

/// Starts nodes that take a minute for an index query, 50 seconds for a get of the key `slow`, and a second for each
/// chunk of a listing.
fn slow_nodes<const N: usize>() -> [Arc<Server>; N] {
    let servers = Server::start();
    for server in &servers {
        set_ping_time(server, 1);
        let last = frame(LIST_KEYS + 1, b"\x10\x01");
        let chunks = [frame(LIST_KEYS + 1, b"\x0a\x01k").repeat(CHUNKS - 1), last].concat();
        server.set_responses(move |request| (request.code == LIST_KEYS).then(|| chunks.clone()));
    }
    servers
}

fn set_ping_time(server: &Server, millis: u64) {
    server.set_latencies(move |request| match request.code {
        PING => ms(millis),
        INDEX => ms(60_000),
        LIST_KEYS => ms(1_000),
        _ if request.body.windows(4).any(|part| part == b"slow") => ms(50_000),
        _ => ms(1),
    });
}

fn set_states(servers: &[&Arc<Server>], state: State) {
    for server in servers {
        server.set_state(state);
    }
}

/// Pings detect the failure before the stream's own timeout does.
#[tokio::test(start_paused = true)]
async fn a_stream_ends_soon_after_its_node_has_frozen() {
    let servers: [_; 2] = slow_nodes();
    for servers in [&servers.each_ref()[..1], &servers.each_ref()] {
        set_states(servers, State::Up);
        let riak = Riak::over(cluster(servers, ClusterConfig::new()));
        let mut keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap();
        keys.next().await.unwrap().unwrap();
        set_states(servers, State::Frozen);
        let frozen_at = Instant::now();
        let error = loop {
            if let Err(error) = keys.next().await.expect("the stream has ended without an error") {
                break error;
            }
        };
        assert!(frozen_at.elapsed() < Duration::from_secs(20), "{:?}", frozen_at.elapsed());
        assert!(error.is_timeout() && error.to_string().contains("server:"), "{error}");
        assert!(keys.next().await.is_none());
    }
}

#[tokio::test(start_paused = true)]
async fn a_stream_survives_a_pause_shorter_than_its_duration() {
    let [server] = slow_nodes();
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let mut keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap();
    for seconds in 1..100 {
        if [5, 50].contains(&seconds) {
            server.set_state(State::Frozen);
            let server = Arc::clone(&server);
            tokio::spawn(async move {
                sleep(Duration::from_secs(seconds * 4 / 5)).await;
                server.set_state(State::Up);
            });
        }
        keys.next().await.unwrap().unwrap();
    }
}

/// A node that shuts down refuses the connections for pings, but completes its streams and long calls.
#[tokio::test(start_paused = true)]
async fn streams_and_long_calls_survive_refused_pings() {
    let [server] = slow_nodes();
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap();
    let query = calls(&riak, 1, |riak| async move { index(&riak).await });
    wait_until(|| server.requests() == 2).await;
    server.set_state(State::Down);
    assert_eq!(keys.all().await.unwrap().len(), CHUNKS);
    query.join_all().await.into_iter().for_each(Result::unwrap);
}

/// Without pings, the call would wait for the time limit of long calls, an hour.
#[tokio::test(start_paused = true)]
async fn a_long_call_fails_if_all_nodes_are_unresponsive() {
    for (count, retry) in [(1, Retry::Safe), (1, Retry::Never), (2, Retry::Safe), (2, Retry::Never)] {
        let servers: [_; 2] = slow_nodes();
        let servers = &servers.each_ref()[..count];
        set_states(servers, State::Frozen);
        let riak = Riak::over(cluster(servers, ClusterConfig::new()));
        let start = Instant::now();
        let error = index(&riak.with(CallOptions::new().retry(retry))).await.unwrap_err();
        assert!(start.elapsed() < Duration::from_secs(100), "{:?}: {error}", start.elapsed());
        assert_matches!(error.cause(), CallError::Timeout { sent: true, .. }, "{error:?}");
        let attempts: u64 = riak.stats().nodes.iter().map(|node| node.calls).sum();
        assert_eq!(attempts, if retry == Retry::Never { 1 } else { 3 });
    }
}

/// The live migration of a virtual machine can pause a node for half a minute.
#[tokio::test(start_paused = true)]
async fn a_long_call_that_must_not_be_retried_survives_a_pause_of_its_node() {
    let [server] = slow_nodes();
    server.set_state(State::Frozen);
    let once = Riak::over(cluster(&[&server], ClusterConfig::new())).with(CallOptions::new().retry(Retry::Never));
    let call = tokio::spawn(async move { index(&once).await });
    sleep(Duration::from_secs(30)).await;
    server.set_state(State::Up);
    call.await.unwrap().unwrap();
}

/// All connections of the pool carry calls that must not be retried.
#[tokio::test(start_paused = true)]
async fn a_ping_queued_after_unanswered_calls_counts_as_unanswered() {
    let [freezes, other] = slow_nodes();
    let config = ClusterConfig::new().pool(PoolConfig::new().max_connections(1));
    let riak = Riak::over(cluster(&[&freezes, &other], config));
    freezes.set_state(State::Frozen);
    let _writes = calls(&riak, 10, |riak| async move { riak.kv().put(put()).await.map(drop) });
    let start = Instant::now();
    let queries = calls(&riak, 8, |riak| async move { index(&riak).await });
    queries.join_all().await.into_iter().for_each(Result::unwrap);
    // All writes share one connection.
    let used = freezes.connections().into_iter().filter(|requests| *requests > 0).count();
    assert!(used > 1, "the frozen node got no query");
    assert!(start.elapsed() < Duration::from_secs(90), "{:?}", start.elapsed());
}

/// A slow call occupies the only connection for short calls. The response to the ping arrives on a connection for
/// streams, or after the slow call.
#[tokio::test(start_paused = true)]
async fn a_long_call_is_not_cancelled_because_a_ping_is_queued() {
    for max_streams in [1, 8] {
        let [server] = slow_nodes();
        let pool = PoolConfig::new().max_connections(1).max_streams(max_streams);
        // Without time limit for the slow call.
        let retry = RetryConfig::new().attempt_timeout(None);
        let riak = Riak::over(cluster(&[&server], ClusterConfig::new().pool(pool).retry(retry)));
        let slow = async { riak.kv().get(slow_get()).await.map(drop) };
        let (slow, query) = tokio::join!(slow, index(&riak));
        slow.and(query).unwrap();
        assert_eq!(server.requests(), 2);
    }
}

/// The old connections are dead, and the new connection waits for the response to its first ping.
#[tokio::test(start_paused = true)]
async fn the_error_of_a_call_to_an_unresponsive_node_does_not_blame_other_calls() {
    let [server] = slow_nodes();
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    riak.kv().get(get()).await.unwrap();
    server.set_state(State::Frozen);
    for _ in 0..30 {
        let error = riak.with(CallOptions::new().timeout(ms(1_000))).kv().get(get()).await.unwrap_err();
        assert!(!error.to_string().contains("fewer calls"), "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_long_call_survives_on_a_node_that_responds_to_pings_slowly() {
    let [server] = slow_nodes();
    set_ping_time(&server, 8_000);
    index(&Riak::over(cluster(&[&server], ClusterConfig::new()))).await.unwrap();
    assert_eq!(server.requests(), 1);
}

/// Most of these calls are queued.
#[tokio::test(start_paused = true)]
async fn hundreds_of_long_calls_cause_one_ping_a_second() {
    let [server] = slow_nodes();
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let _queries = calls(&riak, 500, |riak| async move { index(&riak).await });
    sleep(Duration::from_secs(50)).await;
    assert!((10..=100).contains(&server.pings()), "{}", server.pings());
}

#[tokio::test(start_paused = true)]
async fn a_stream_that_makes_progress_survives_the_failure_of_another_node() {
    let servers: [_; 2] = slow_nodes();
    let riak = Riak::over(cluster(&servers.each_ref(), ClusterConfig::new()));
    gets(riak.carrier(), 20).await;
    let keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap();
    let other = usize::from(riak.stats().nodes[0].in_flight > 0);
    servers[other].set_state(State::Frozen);
    assert_eq!(keys.all().await.unwrap().len(), CHUNKS);
}

/// An idle client sends no pings, and a node that failed before a long call began does not cause a retry.
#[tokio::test(start_paused = true)]
async fn nodes_are_pinged_only_during_long_calls() {
    let [one, freezes] = slow_nodes();
    // Without an idle timeout, no pings keep idle connections open.
    let config = ClusterConfig::new().pool(PoolConfig::new().idle_timeout(None));
    let riak = Riak::over(cluster(&[&one, &freezes], config));
    gets(riak.carrier(), 20).await;
    freezes.set_state(State::Frozen);
    index(&riak).await.unwrap();
    sleep(Duration::from_secs(20)).await;
    let pings = one.pings() + freezes.pings();
    sleep(Duration::from_secs(200)).await;
    assert_eq!(one.pings() + freezes.pings(), pings);
    let requests = one.requests() + freezes.requests();
    index(&riak).await.unwrap();
    assert_eq!(one.requests() + freezes.requests(), requests + 1);
}

/// The nodes are silent between the calls only because they have nothing to respond to.
#[tokio::test(start_paused = true)]
async fn a_second_read_that_waits_for_no_replica_causes_no_ping() {
    let servers = Server::start::<2>();
    let config = ClusterConfig::new().pool(PoolConfig::new().idle_timeout(None));
    let riak = Riak::over(cluster(&servers.each_ref(), config));
    gets(riak.carrier(), 20).await;
    for server in &servers {
        server.set_latency(200);
    }
    let pings = || servers.iter().map(|server| server.pings()).sum::<usize>();
    let before = pings();
    for _ in 0..10 {
        sleep(ms(1_530)).await;
        riak.with(CallOptions::new().second_read()).kv().get(get()).await.unwrap();
    }
    assert_eq!(pings(), before);
}

/// A freeze and another fault can have the same cause, such as an overloaded host.
#[tokio::test(start_paused = true)]
async fn a_second_read_stays_at_a_waiting_node_whose_ping_is_late() {
    type Fault = fn(&Server, u64);
    let faults: [(&str, Fault); 3] = [
        ("slow responses", |server, wait| {
            server.set_latencies(move |request| ms(500 + if request.code == PING { 0 } else { wait }));
        }),
        ("slow logins", |server, _| server.set_connect_time(5_000)),
        ("refused connections", |server, _| server.set_state(State::Down)),
    ];
    for (name, fault) in faults {
        for wait in [1_000, 2_000] {
            let servers = Server::start::<2>();
            let config = ClusterConfig::new().pool(PoolConfig::new().max_connections(1));
            let riak = Riak::over(cluster(&servers.each_ref(), config));
            while servers.iter().any(|server| server.requests() == 0) {
                riak.kv().get(get()).await.unwrap();
            }
            // The nodes are then watched as idle nodes.
            sleep(ms(2_150)).await;
            for server in &servers {
                server.set_latency(wait.into());
                fault(server, wait.into());
            }
            let marked = riak.with(CallOptions::new().second_read());
            marked.kv().get(RpbGetReq { timeout: Some(wait), ..get() }).await.unwrap();
            let stats = riak.stats();
            assert!(
                stats.repeats == 0 && stats.nodes.iter().all(|node| node.failures == 0),
                "{name}, {wait}: {stats:?}"
            );
        }
    }
}

/// For example after a change of the password. A queued ping would get the connection before the next read does.
#[tokio::test(start_paused = true)]
async fn pings_leave_the_only_connection_to_second_reads_while_connecting_fails() {
    let [server] = Server::start();
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new().pool(PoolConfig::new().max_connections(1))));
    riak.kv().get(get()).await.unwrap();
    server.set_state(State::Down);
    let (marked, connects) = (riak.with(CallOptions::new().second_read()), server.connects());
    for wait in (400..1_000).step_by(50) {
        server.set_latency(wait);
        marked.kv().get(RpbGetReq { timeout: Some(1_000), ..get() }).await.unwrap();
        server.set_latency(1);
        riak.kv().get(get()).await.unwrap();
    }
    assert_eq!(server.connects(), connects + 1);
}

/// A ping may be in flight when the client is dropped.
#[tokio::test(start_paused = true)]
async fn dropping_a_client_of_an_unresponsive_node_frees_everything() {
    let [server] = slow_nodes();
    server.set_state(State::Frozen);
    let connector = Arc::new(DirectConnector::default());
    let remaining = Arc::downgrade(&connector);
    let riak = Riak::over(cluster_with(connector, &[&server], ClusterConfig::new()));
    timeout(Duration::from_secs(5), index(&riak)).await.unwrap_err();
    drop(riak);
    sleep(Duration::from_secs(2)).await;
    assert_eq!(remaining.strong_count(), 0);
}
