//! Nodes that accept requests and do not respond: suspended processes, lost machines, long garbage collections. Only
//! calls that the node has received may fail.

use std::future::Future;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbGetReq, RpbIndexReq, RpbMapRedReq};
use riak_client::{CallError, CallOptions, Riak};
use riak_runtime::client::{BreakerState, ClusterConfig, PoolConfig};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep, timeout};

use super::server::{Server, State, cluster, frame};
use super::{calls, failures, get, gets, list, ms, put};

const TASKS: usize = 8;

/// Makes calls from several tasks to two nodes, one of which is frozen for two minutes, and checks that few calls
/// are lost.
async fn check_calls_during_freeze<F>(call: impl Fn(Riak) -> F + Clone + Send + 'static)
where
    F: Future<Output = Result<(), CallError>> + Send,
{
    let [failing, other] = Server::start();
    failing.set_latency(200);
    other.set_latency(200);
    let riak = Riak::over(cluster(&[&failing, &other], ClusterConfig::new()));
    let (lost, succeeded) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicUsize::new(0)));
    let mut tasks = JoinSet::new();
    for _ in 0..TASKS {
        let (riak, call) = (riak.clone(), call.clone());
        let (lost, succeeded) = (Arc::clone(&lost), Arc::clone(&succeeded));
        tasks.spawn(async move {
            loop {
                let start = Instant::now();
                let is_in_time = call(riak.clone()).await.is_ok() && start.elapsed() < Duration::from_secs(2);
                if is_in_time { &succeeded } else { &lost }.fetch_add(1, Ordering::SeqCst);
            }
        });
    }
    sleep(Duration::from_secs(2)).await;
    failing.set_state(State::Frozen);
    sleep(Duration::from_secs(120)).await;
    failing.set_state(State::Up);
    sleep(Duration::from_secs(5)).await;
    let before = [failing.requests(), other.requests()];
    sleep(Duration::from_secs(5)).await;
    let requests = [failing.requests() - before[0], other.requests() - before[1]];
    let (lost, succeeded) = (lost.load(Ordering::SeqCst), succeeded.load(Ordering::SeqCst));
    assert!(lost <= TASKS, "{lost} calls were lost, {succeeded} succeeded");
    assert!(succeeded > 120 * 5 * TASKS / 3, "most tasks waited: {succeeded} calls succeeded");
    assert!(requests[0] > requests[1] / 2, "the node does not get its share again: {requests:?}");
}

/// No other call detects that the node does not respond.
#[tokio::test(start_paused = true)]
async fn a_single_call_fails_over_from_a_frozen_node() {
    let servers: [_; 3] = Server::start();
    let riak = Riak::over(cluster(&servers.each_ref(), ClusterConfig::new().timeout(Duration::from_secs(30))));
    let gets = async || failures(30, async || riak.kv().get(get()).await).await;
    assert_eq!(gets().await, 0);
    servers[0].set_state(State::Frozen);
    let start = Instant::now();
    assert_eq!(gets().await, 0);
    assert!(start.elapsed() < ms(4_000), "{:?}", start.elapsed());
}

/// The first reads have gone to other nodes, so only second reads can show that the node is frozen. If the ping gets no
/// connection, because the node completes no login, the node has until the read's own timeout.
#[tokio::test(start_paused = true)]
async fn a_second_read_fails_over_from_a_frozen_node() {
    for (login_ms, timeout_ms, max_ms) in [(0, 1_000, 1_300), (0, 2_000, 1_300), (50, 1_000, 1_400), (50, 2_000, 2_400)]
    {
        let [freezes, other] = Server::start();
        freezes.set_login_time(login_ms);
        let cluster = cluster(&[&freezes, &other], ClusterConfig::new());
        let riak = Riak::over(cluster.clone());
        while freezes.requests() == 0 {
            riak.kv().get(get()).await.unwrap();
        }
        freezes.set_state(State::Frozen);
        let (marked, requests) = (riak.with(CallOptions::new().second_read()), freezes.requests());
        while freezes.requests() == requests {
            let start = Instant::now();
            marked.kv().get(RpbGetReq { timeout: Some(timeout_ms), ..get() }).await.unwrap();
            assert!(start.elapsed() < ms(max_ms), "{login_ms}, {timeout_ms}: {:?}", start.elapsed());
        }
        sleep(ms(1_000)).await;
        let breakers: Vec<_> = cluster.stats().nodes.iter().map(|node| node.breaker).collect();
        assert_eq!(breakers, [BreakerState::Open, BreakerState::Closed]);
    }
}

/// Also if calls are so rare that each of them finds a probe due. An idle client sends nothing.
#[tokio::test(start_paused = true)]
async fn no_call_waits_for_a_node_that_is_down() {
    for state in [State::Frozen, State::Lost] {
        let servers: [_; 3] = Server::start();
        let riak = Riak::over(cluster(&servers.each_ref(), ClusterConfig::new()));
        gets(riak.carrier(), 30).await;
        servers[0].set_state(state);
        assert_eq!(failures(30, async || riak.kv().get(get()).await).await, 0);
        for number in 0..60 {
            sleep(ms(2_000)).await;
            let start = Instant::now();
            match number % 3 {
                0 => riak.kv().get(get()).await.map(drop),
                1 => riak.kv().put(put()).await.map(drop),
                _ => list(&riak).await,
            }
            .unwrap();
            assert!(start.elapsed() < ms(100), "{state:?}, call {number}: {:?}", start.elapsed());
        }
        sleep(ms(5_000)).await;
        let before = (servers[0].requests(), servers[0].connects());
        sleep(ms(60_000)).await;
        assert_eq!((servers[0].requests(), servers[0].connects()), before);
        servers[0].set_state(State::Up);
        for _ in 0..100 {
            sleep(ms(100)).await;
            riak.kv().get(get()).await.unwrap();
        }
        assert!(servers[0].requests() > before.0 + 10, "the node gets calls again");
    }
}

/// The address belongs to a load balancer, whose other nodes serve.
#[tokio::test(start_paused = true)]
async fn a_read_is_repeated_over_another_connection_to_the_same_address() {
    let [server] = Server::start();
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    riak.kv().get(get()).await.unwrap();
    // The node behind the present connection no longer responds.
    server.set_firewall_timeout(1);
    let start = Instant::now();
    let (result, ()) = tokio::join!(
        async {
            sleep(ms(10)).await;
            riak.kv().get(get()).await
        },
        async {
            sleep(ms(20)).await;
            server.set_firewall_timeout(u64::MAX);
        }
    );
    result.unwrap();
    assert!(start.elapsed() < ms(11_000), "{:?}", start.elapsed());
}

#[tokio::test(start_paused = true)]
async fn listings_fail_over_from_a_frozen_node() {
    check_calls_during_freeze(|riak| async move { list(&riak).await }).await;
}

#[tokio::test(start_paused = true)]
async fn index_queries_fail_over_from_a_frozen_node() {
    let query = |riak: Riak| async move {
        let query = RpbIndexReq::new("b", "n_int", IndexQueryType::Range);
        riak.kv().index_stream(query).await?.all().await.map(drop)
    };
    check_calls_during_freeze(query).await;
}

/// A job may have side effects, and is not run again.
#[tokio::test(start_paused = true)]
async fn few_map_reduce_jobs_are_sent_to_a_frozen_node() {
    let run = |riak: Riak| async move {
        riak.map_reduce().run(RpbMapRedReq::new("{}", "application/json")).await?.all().await.map(drop)
    };
    check_calls_during_freeze(run).await;
}

/// The callers cancel the calls at the frozen node, so the client gets no errors.
#[tokio::test(start_paused = true)]
async fn few_writes_are_sent_to_a_frozen_node() {
    check_calls_during_freeze(|riak| async move {
        let hurried = riak.with(CallOptions::new().timeout(ms(5_000)));
        hurried.kv().put(put()).await.map(drop)
    })
    .await;
    let [good, hanging] = Server::start();
    hanging.set_state(State::Frozen);
    let riak = Riak::over(cluster(&[&good, &hanging], ClusterConfig::new()));
    let lost = failures(100, async || timeout(ms(20), riak.kv().put(put())).await).await;
    assert!(lost < 20, "{lost} of 100 calls went to a node that hangs");
}

/// Without a timeout, writes that were sent wait until the node is thawed, because they must not be retried. Writes
/// that were not sent go to the other node.
#[tokio::test(start_paused = true)]
async fn unsent_writes_fail_over_from_a_frozen_node() {
    let servers: [_; 3] = Server::start();
    for server in &servers {
        server.set_latency(20);
    }
    let config = ClusterConfig::new().pool(PoolConfig::new().max_connections(1));
    let riak = Riak::over(cluster(&servers.each_ref(), config));
    let succeeded = Arc::new(Mutex::new(vec![0; 24]));
    let mut writers = JoinSet::new();
    for writer in 0..24 {
        let (riak, succeeded) = (riak.clone(), Arc::clone(&succeeded));
        writers.spawn(async move {
            loop {
                match riak.kv().put(put()).await {
                    Ok(_) => succeeded.lock().unwrap()[writer] += 1,
                    Err(error) => return error,
                }
            }
        });
    }
    sleep(ms(2_000)).await;
    servers[0].set_state(State::Frozen);
    sleep(ms(3_000)).await;
    succeeded.lock().unwrap().fill(0);
    sleep(ms(3_000)).await;
    let blocked = succeeded.lock().unwrap().iter().filter(|responses| **responses == 0).count();
    assert!(blocked <= 4, "{blocked} of 24 writers wait");
    // The calls end after Riak's own timeout, with an error that says that the outcome is unknown.
    for _ in 0..blocked {
        let writer = timeout(Duration::from_secs(70), writers.join_next()).await;
        let error = writer.expect("the write waits for ever").expect("there is another writer").unwrap();
        assert!(error.is_timeout() && error.may_have_been_applied(), "{error}");
    }
}

/// An index query may take long, but other calls detect that the node hangs.
#[tokio::test(start_paused = true)]
async fn unary_index_queries_fail_over_from_a_frozen_node() {
    for (max_results, seconds) in [(Some(20), 15), (None, 30)] {
        let [good, hanging] = Server::start();
        hanging.set_state(State::Frozen);
        let riak = Riak::over(cluster(&[&good, &hanging], ClusterConfig::new()));
        let query = RpbIndexReq { max_results, ..RpbIndexReq::new("b", "n_int", IndexQueryType::Range) };
        let start = Instant::now();
        let index = |riak: Riak| {
            let query = query.clone();
            async move { riak.kv().index(&query).await.map(drop) }
        };
        let mut queries = calls(&riak, 8, index);
        sleep(ms(10)).await;
        assert!(hanging.requests() > 0, "the hanging node got no query");
        while !queries.is_empty() {
            riak.kv().get(get()).await.unwrap();
            sleep(ms(10)).await;
            while let Some(query) = queries.try_join_next() {
                query.unwrap().unwrap();
            }
            assert!(start.elapsed() < Duration::from_secs(seconds), "{} queries are still in flight", queries.len());
        }
    }
}

/// The only address can be that of a load balancer, so that another node responds to the next attempt.
#[tokio::test(start_paused = true)]
async fn an_unanswered_index_page_is_retried_at_the_only_node() {
    let [server] = Server::start();
    server.set_latency(3_600_000);
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new()));
    let page = RpbIndexReq { max_results: Some(20), ..RpbIndexReq::new("b", "n_int", IndexQueryType::Range) };
    let call = tokio::spawn(async move { riak.kv().index(&page).await.map(drop) });
    sleep(ms(10)).await;
    server.set_latency(1);
    let result = timeout(Duration::from_secs(90), call).await;
    result.expect("the call waits for the hanging connection").unwrap().unwrap();
}

/// Pages have no deadline unless the program sets one.
#[tokio::test(start_paused = true)]
async fn a_page_of_an_index_fails_if_no_node_responds_to_it() {
    let servers = Server::start::<2>();
    for server in &servers {
        server.set_latency(3_600_000);
    }
    let riak = Riak::over(cluster(&servers.each_ref(), ClusterConfig::new()));
    let page = RpbIndexReq { max_results: Some(20), ..RpbIndexReq::new("b", "n_int", IndexQueryType::Range) };
    let result = timeout(Duration::from_secs(300), riak.kv().index(&page)).await;
    assert!(result.expect("the last attempt has no limit").is_err_and(|error| error.is_timeout()));
}

/// Makes a call at one of two nodes, changes the state of the other node after three seconds, and returns the first
/// node.
async fn call_and_fail_other_node<T: Send + 'static>(
    servers: &[Arc<Server>; 2],
    state: State,
    call: impl Future<Output = T> + Send + 'static,
) -> (&Server, JoinHandle<T>) {
    let [one, other] = servers;
    let (before, call) = (one.requests(), tokio::spawn(call));
    sleep(ms(3_000)).await;
    let [serving, lost] = if one.requests() > before { [one, other] } else { [other, one] };
    lost.set_state(state);
    if state == State::Down {
        lost.close_connections();
    }
    (serving, call)
}

/// Starts two nodes that never finish the response to a query. If `begins` is set, they send a key and more bytes than
/// the client buffers, and otherwise nothing.
async fn start_with_endless_queries(begins: bool) -> ([Arc<Server>; 2], Riak) {
    let servers: [_; 2] = Server::start();
    let cluster = cluster(&servers.each_ref(), ClusterConfig::new());
    gets(&cluster, 20).await;
    let responses =
        [frame(26, b"\x0a\x01k"), frame(26, &[b"\x0a\xe0\xa7\x12".to_vec(), vec![0; 300_000]].concat())].concat();
    for server in &servers {
        let responses = responses.clone();
        server.set_latencies(move |request| ms(if request.code == 25 && !begins { 3_600_000 } else { 1 }));
        server.set_responses(move |request| (request.code == 25 && begins).then(|| responses.clone()));
    }
    (servers, Riak::over(cluster))
}

/// A query waits for ever if its node has forwarded it to a node that then fails, although the first node responds to
/// all other requests.
async fn check_query_during_outage_of_other_node(state: State, seconds: u64) {
    for begins in [false, true] {
        let (servers, riak) = start_with_endless_queries(begins).await;
        let query = RpbIndexReq::new("b", "n_int", IndexQueryType::Range);
        let query = async move { riak.kv().index_stream(query).await?.all().await };
        let (serving, query) = call_and_fail_other_node(&servers, state, query).await;
        serving.set_latency(1);
        let result = timeout(Duration::from_secs(seconds), query).await.expect("the query never ends").unwrap();
        assert_eq!(result.is_err(), begins, "{result:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_query_ends_soon_after_its_node_has_lost_another_node() {
    check_query_during_outage_of_other_node(State::Down, 20).await;
}

/// No other call detects that the node has frozen.
#[tokio::test(start_paused = true)]
async fn a_query_ends_soon_after_another_node_has_frozen() {
    check_query_during_outage_of_other_node(State::Frozen, 30).await;
}

/// While the caller does not read the stream, the node cannot send more.
#[tokio::test(start_paused = true)]
async fn a_stream_has_time_to_continue_when_its_caller_reads_again() {
    let (servers, riak) = start_with_endless_queries(true).await;
    let query = RpbIndexReq::new("b", "n_int", IndexQueryType::Range);
    let other = riak.clone();
    let stream = async move { other.kv().index_stream(query).await };
    let mut responses = call_and_fail_other_node(&servers, State::Down, stream).await.1.await.unwrap().unwrap();
    sleep(Duration::from_secs(60)).await;
    let start = Instant::now();
    for _ in 0..2 {
        responses.next().await.unwrap().unwrap();
    }
    responses.next().await.unwrap().unwrap_err();
    assert!((ms(9_000)..ms(90_000)).contains(&start.elapsed()), "{:?}", start.elapsed());
}

/// Riak ends the job after the job's timeout. The client must not retry the job.
#[tokio::test(start_paused = true)]
async fn a_job_continues_after_its_node_has_lost_another_node() {
    let servers: [_; 2] = Server::start();
    let cluster = cluster(&servers.each_ref(), ClusterConfig::new());
    gets(&cluster, 20).await;
    for server in &servers {
        server.set_latency(110_000);
    }
    let job = RpbMapRedReq::new("{}", "application/json");
    let job = async move { Riak::over(cluster).map_reduce().run(job).await?.all().await };
    call_and_fail_other_node(&servers, State::Down, job).await.1.await.unwrap().unwrap();
}

/// Waiting is better than a retry if the pause is shorter than the time that the node has worked on the call.
#[tokio::test(start_paused = true)]
async fn a_long_call_outlives_a_pause_of_its_node() {
    let [good, pauses] = Server::start();
    let riak = Riak::over(cluster(&[&good, &pauses], ClusterConfig::new()));
    let get_for_seconds = async |seconds: u64| {
        let start = Instant::now();
        while start.elapsed() < Duration::from_secs(seconds) {
            riak.kv().get(get()).await.unwrap();
            sleep(ms(50)).await;
        }
    };
    pauses.set_latency(200_000);
    let mut queries = JoinSet::new();
    while pauses.requests() == 0 {
        let riak = riak.clone();
        let query = RpbIndexReq::new("b", "n_int", IndexQueryType::Range);
        queries.spawn(async move { riak.kv().index(&query).await.map(drop) });
        sleep(ms(10)).await;
    }
    pauses.set_latency(1);
    get_for_seconds(100).await;
    pauses.set_state(State::Frozen);
    get_for_seconds(40).await;
    pauses.set_state(State::Up);
    assert!(riak.stats().nodes[1].failures > 0, "the pause was not detected");
    while queries.try_join_next().is_some() {}
    assert_eq!(queries.len(), 1, "the query was retried at another node");
    queries.join_next().await.unwrap().unwrap().unwrap();
}
