//! Retries: which calls are retried, where, and how often. Calls that may have been applied or cannot succeed are never
//! retried. The retry budget limits retries of failed calls, because they add to an overload.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use riak_client::riak_dt::{CounterOp, DtOp, DtUpdateReq};
use riak_client::riak_kv::{RpbContent, RpbCounterUpdateReq, RpbDelReq, RpbGetReq, RpbPutReq};
use riak_client::{CallError, CallOptions, Coded, Fetched, Frame, Location, Riak, ServerErrorKind};
use riak_runtime::client::{
    BreakerConfig, BreakerState, Cluster, ClusterConfig, NotSent, RetryConfig, RoundRobin, TcpConnector,
};
use riak_runtime::operation::Retry;
use riak_runtime::server::ServerConfig;
use riak_testkit::Node;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::server::{DirectConnector, Server, cluster, error};
use super::{calls, get, gets, list, ms, put, wait_until};

/// A retried delete could delete a later write of another client, even if it has a vclock.
#[tokio::test(start_paused = true)]
async fn a_write_that_may_have_been_applied_is_sent_once() {
    let [one, other] = Server::start();
    one.set_latency(3_600_000);
    other.set_latency(3_600_000);
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new()));
    let quick = riak.with(CallOptions::new().timeout(ms(100)));
    let increment = CounterOp { increment: Some(1), ..CounterOp::default() };
    let increment = DtOp { counter_op: Some(increment), ..DtOp::default() };
    let increment = DtUpdateReq { key: Some("k".into()), ..DtUpdateReq::new("b", "counters", increment) };
    let with_clock = RpbDelReq { vclock: Some("c".into()), ..RpbDelReq::new("b", "k") };
    let errors = [
        quick.kv().put(put()).await.unwrap_err(),
        quick.kv().update_counter(RpbCounterUpdateReq::new("b", "k", 1)).await.unwrap_err(),
        quick.data_types().update(&increment).await.unwrap_err(),
        quick.kv().delete(RpbDelReq::new("b", "k")).await.unwrap_err(),
        quick.kv().delete(with_clock).await.unwrap_err(),
    ];
    for error in &errors {
        assert!(error.may_have_been_applied() && error.is_timeout(), "{error}");
        assert_matches!(error.cause(), CallError::Timeout { sent: true, .. }, "{error:?}");
        assert!(!error.is(ServerErrorKind::Timeout), "{error:?}");
    }
    assert_eq!(one.requests() + other.requests(), errors.len());
    // The caller can declare the request safe to retry.
    let safe = CallOptions::new().timeout(ms(1_000)).retry(Retry::Safe);
    riak.with(safe).kv().put(put()).await.unwrap_err();
    assert_eq!(one.requests() + other.requests(), errors.len() + 3);
}

/// A node that has just started may not know the others yet, and refuses writes because of too few replicas, or crashes
/// on them. A write may begin with a read, which can fail. Nothing is written then.
#[tokio::test(start_paused = true)]
async fn a_refused_write_is_sent_to_another_node() {
    for error in [
        "{insufficient_vnodes,1,need,2}",
        "all_nodes_down",
        "Unknown message code: 11",
        "Error processing incoming message: error:function_clause:[{orddict,fetch,[riak_kv_pb_object,[]],[]}]",
        "{r_val_unsatisfied,2,1}",
    ] {
        let [good, isolated] = Server::start();
        isolated.fail_with(error);
        let riak = Riak::over(cluster(&[&good, &isolated], ClusterConfig::new()));
        for _ in 0..50 {
            riak.kv().put(put()).await.unwrap();
        }
        assert!(isolated.requests() > 0, "the isolated node was never tried");
    }
}

/// Other nodes would refuse the request as well, and each attempt would send all of its bytes.
#[tokio::test]
async fn a_request_that_a_server_finds_too_long_is_sent_once() {
    let config = ServerConfig::new().max_frame(1000);
    let mut nodes = Vec::new();
    for _ in 0..3 {
        nodes.push(Node::builder().server_config(config.clone()).start().await.unwrap());
    }
    // The first request is sent completely before the response arrives, and the second one only in part.
    for size in [2_000, 40_000_000] {
        let addresses = nodes.iter().map(|node| node.addr().into());
        let riak = Riak::over(Cluster::new(
            addresses,
            Arc::new(TcpConnector::default()),
            ClusterConfig::new().membership_check(false),
        ));
        let content = RpbContent::new(vec![7; size]);
        let put = RpbPutReq { key: Some("k".into()), ..RpbPutReq::new("b", content) };
        let error = riak.kv().put(put).await.unwrap_err();
        assert!(error.is(ServerErrorKind::TooLarge), "{error:?}");
        assert!(!error.may_have_been_applied() && !error.is_retryable(), "{error:?}");
        let stats = riak.stats();
        let calls: u64 = stats.nodes.iter().map(|node| node.calls).sum();
        let connects: u64 = stats.nodes.iter().map(|node| node.pool.connects).sum();
        assert_eq!((calls, connects), (1, 1), "{stats:?}");
        if matches!(error.cause(), CallError::NotSent(NotSent::Interrupted(_))) {
            let open: usize = stats.nodes.iter().map(|node| node.pool.connections).sum();
            assert_eq!(open, 0, "the call has ended with its connection");
        }
    }
}

/// The attempts at further nodes do not use up the retry budget.
#[tokio::test(start_paused = true)]
async fn a_request_that_nodes_do_not_serve_is_tried_once_at_each() {
    let [one, other] = Server::start();
    let retry = RetryConfig::new().budget_percent(0).budget_reserve(1);
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new().retry(retry)));
    one.fail_with("Unknown message code: 9");
    other.fail_with("Unknown message code: 9");
    for calls in 1..=20 {
        let error = riak.kv().get(get()).await.unwrap_err();
        assert!(error.is(ServerErrorKind::NotServed), "{error:?}");
        assert_eq!([one.requests(), other.requests()], [calls; 2]);
    }
}

#[tokio::test(start_paused = true)]
async fn retries_are_bounded_per_call_and_by_a_budget() {
    let [one, other] = Server::start();
    one.fail_with("overload");
    other.fail_with("overload");
    let retry = RetryConfig::new().max_attempts(3).budget_percent(10).budget_reserve(5);
    let breaker = BreakerConfig::new().failures(1_000_000);
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new().retry(retry).breaker(breaker)));
    let sent = || one.requests() + other.requests();
    let error = riak.kv().get(get()).await.unwrap_err();
    assert_eq!(sent(), 3);
    assert_eq!(error.server_error().unwrap().text, "overload");
    for _ in 0..99 {
        riak.kv().get(get()).await.unwrap_err();
    }
    assert!((105..=116).contains(&sent()), "{}", sent());
}

/// A call whose deadline leaves no time for a retry does not use up the budget.
#[tokio::test(start_paused = true)]
async fn an_attempt_that_is_not_made_uses_no_budget() {
    let [one, other] = Server::start();
    let retry = RetryConfig::new().budget_percent(0).budget_reserve(1).backoff_min(ms(400));
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new().retry(retry)));
    one.fail_with("overload");
    other.fail_with("overload");
    let hurried = riak.with(CallOptions::new().timeout(ms(100)));
    hurried.kv().get(get()).await.unwrap_err();
    assert_eq!(one.requests() + other.requests(), 1);
    // The budget's single retry is still available.
    riak.kv().get(get()).await.unwrap_err();
    assert_eq!(one.requests() + other.requests(), 3);
}

/// Without a retry left, a slow read is not cancelled, because the node may be about to respond to it.
#[tokio::test(start_paused = true)]
async fn without_a_retry_left_an_attempt_has_all_the_time_of_its_call() {
    let [one, other] = Server::start();
    one.set_latency(200);
    other.set_latency(200);
    let retry = RetryConfig::new().attempt_timeout(ms(50)).budget_percent(0).budget_reserve(1);
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new().retry(retry)));
    // The first call uses up the budget, and then waits.
    for requests in [2, 3, 4] {
        riak.kv().get(get()).await.unwrap();
        assert_eq!(one.requests() + other.requests(), requests);
    }
}

/// Only calls at the hanging node need the retry budget. They move to another node after half of their timeout while
/// the budget lasts. After that, calls wait.
#[tokio::test(start_paused = true)]
async fn the_retry_budget_is_used_for_calls_at_a_hanging_node() {
    let [good, hanging] = Server::start();
    hanging.set_latency(1_500);
    let retry = RetryConfig::new().budget_percent(0).budget_reserve(3);
    let config = ClusterConfig::new().membership_check(false).retry(retry).breaker(BreakerConfig::new().failures(1000));
    let nodes = [&good, &hanging].map(|server| server.node.clone());
    let cluster = Cluster::balanced(nodes, Arc::new(DirectConnector::default()), config, Arc::new(RoundRobin::new()));
    let riak = Riak::over(cluster.clone()).with(CallOptions::new().timeout(ms(2_000)));
    let results = join_all((0..30).map(|_| async { riak.kv().get(get()).await })).await;
    let failed = results.iter().filter(|result| result.is_err()).count();
    assert_eq!((failed, cluster.stats().repeats), (0, 3), "{:?}", cluster.stats());
}

/// If the probe excluded its node, a node that hung once would get no more calls until the probe ends.
#[tokio::test(start_paused = true)]
async fn a_hanging_probe_without_a_retry_left_does_not_exclude_its_node() {
    let [one, other] = Server::start();
    let retry = RetryConfig::new().budget_percent(0).budget_reserve(0);
    let breaker = BreakerConfig::new().open_min(ms(10)).open_max(ms(20)).probe_timeout(ms(50));
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new().retry(retry).breaker(breaker)));
    let is_any = |state| riak.stats().nodes.iter().any(|node| node.breaker == state);
    one.fail_with("overload");
    other.fail_with("overload");
    while is_any(BreakerState::Closed) {
        riak.kv().get(get()).await.unwrap_err();
    }
    for server in [&one, &other] {
        server.stop_failing();
        server.set_latency(3_600_000);
    }
    let mut hanging = JoinSet::new();
    while !is_any(BreakerState::HalfOpen) {
        let riak = riak.clone();
        hanging.spawn(async move { riak.kv().get(get()).await });
        sleep(ms(5)).await;
    }
    one.set_latency(1);
    other.set_latency(1);
    let start = Instant::now();
    while is_any(BreakerState::Open) || is_any(BreakerState::HalfOpen) {
        let _ = timeout(ms(500), riak.kv().get(get())).await;
        assert!(start.elapsed() < ms(10_000), "a node gets no calls any more: {:?}", riak.stats());
    }
}

/// A stream that is slow to begin is not used as a probe, and is not cancelled.
#[tokio::test(start_paused = true)]
async fn a_slow_stream_is_started_only_once() {
    let [one, other] = Server::start();
    one.set_latency(600);
    other.set_latency(600);
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new()));
    list(&riak.with(CallOptions::new().timeout(ms(1_000)))).await.unwrap();
    assert_eq!(one.requests() + other.requests(), 1, "the stream was started again");
}

/// Without a timeout in the request, the client cancels two attempts, and waits for the third.
#[tokio::test(start_paused = true)]
async fn a_request_with_its_own_timeout_is_not_cancelled_earlier() {
    let [one, other] = Server::start();
    one.set_latency(3_600_000);
    other.set_latency(3_600_000);
    let retry = RetryConfig::new().attempt_timeout(ms(50));
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new().retry(retry)));
    let sent = || one.requests() + other.requests();
    let patient = RpbGetReq { timeout: Some(60_000), ..get() };
    timeout(ms(200), riak.kv().get(patient)).await.unwrap_err();
    assert_eq!(sent(), 1);
    let call = tokio::spawn(async move { riak.kv().get(get()).await });
    wait_until(|| sent() == 1 + 3).await;
    sleep(Duration::from_secs(5)).await;
    assert!(!call.is_finished() && sent() == 1 + 3);
    call.abort();
}

/// The options of a single call take precedence, whether they are set with the client or in the request.
#[tokio::test(start_paused = true)]
async fn the_timeout_of_a_call_replaces_that_of_the_client() {
    let [server] = Server::start();
    server.set_latency(2_000);
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new().timeout(ms(500))));
    // A timeout that exceeds the clock's range is valid, too.
    for timeout in [ms(5_000), Duration::MAX] {
        riak.with(CallOptions::new().timeout(timeout)).kv().get(get()).await.unwrap();
    }
    riak.kv().get(RpbGetReq { timeout: Some(8_000), ..get() }).await.unwrap();
    for (hurried, millis) in [(CallOptions::new(), 500), (CallOptions::new().timeout(ms(100)), 100)] {
        let start = Instant::now();
        assert!(riak.with(hurried).kv().get(get()).await.unwrap_err().is_timeout());
        let took = start.elapsed();
        assert!(took >= ms(millis) && took < ms(millis + 50), "{took:?}");
    }
}

/// A read is repeated if it finds nothing. The node that gets this second read may wait for a frozen node, until the
/// timeout that the request sets.
#[tokio::test(start_paused = true)]
async fn a_second_read_that_times_out_has_no_consequences_for_the_node() {
    const CALLS: usize = 50;
    let servers = Server::start::<2>();
    let timeout_of = |request: &Frame| {
        let get = request.decode::<RpbGetReq>().ok()?;
        get.timeout.filter(|_| get.notfound_ok == Some(false))
    };
    for server in &servers {
        server.set_latencies(move |get| ms(timeout_of(get).unwrap_or(1).into()));
        server.set_responses(move |get| timeout_of(get).map(|_| error("timeout")));
    }
    let retry = RetryConfig::new().budget_percent(0).budget_reserve(1);
    let cluster = cluster(&servers.each_ref(), ClusterConfig::new().retry(retry));
    let riak = Riak::over(cluster.clone());
    let reads =
        calls(&riak, CALLS, |riak| async move { riak.objects().fetch(&Location::new("b", "k")).await.unwrap() });
    assert_eq!(reads.join_all().await, vec![Fetched::NotFound; CALLS]);
    let requests: usize = servers.iter().map(|server| server.requests()).sum();
    assert_eq!(requests, 3 * CALLS, "each is followed by a read of the primary replicas, and none is retried");
    gets(&cluster, CALLS).await;
    for node in cluster.stats().nodes {
        assert_eq!((node.breaker, node.failures), (BreakerState::Closed, 0));
    }
    // Until the average response time has fallen, one of the nodes gets all calls.
    sleep(ms(10_000)).await;
    // The budget still allows a retry.
    servers[0].fail_with("overload");
    for _ in 0..20 {
        let calls = servers[0].requests();
        riak.kv().get(get()).await.unwrap();
        if servers[0].requests() > calls {
            return;
        }
    }
    panic!("the node that fails was never tried");
}

/// The node waits for a frozen node, so its silence says nothing about itself.
#[tokio::test(start_paused = true)]
async fn a_node_stays_up_while_it_works_on_second_reads() {
    let servers = Server::start::<2>();
    servers[1].set_latency(50);
    let cluster = cluster(&servers.each_ref(), ClusterConfig::new());
    let riak = Riak::over(cluster.clone());
    gets(&cluster, 20).await;
    servers[0].set_latency(1_900);
    let marked = riak.with(CallOptions::new().second_read());
    let read = || marked.kv().get(RpbGetReq { timeout: Some(2_000), ..get() });
    let reads = async { tokio::join!(read(), read(), read(), read()) };
    let others = async {
        servers[1].set_latency(1);
        for _ in 0..15 {
            sleep(ms(100)).await;
            riak.kv().get(get()).await.unwrap();
        }
    };
    let ((first, second, third, fourth), ()) = tokio::join!(reads, others);
    first.and(second).and(third).and(fourth).unwrap();
    for node in cluster.stats().nodes {
        assert_eq!((node.breaker, node.failures), (BreakerState::Closed, 0));
    }
}

/// While the program works on an object, nobody polls the reads of the following objects, so that their deadlines pass.
#[tokio::test(start_paused = true)]
async fn reads_that_fail_during_a_pause_in_polling_are_made_again() {
    const KEYS: usize = 20;
    let [server] = Server::start();
    let riak = Riak::over(cluster(&[&server], ClusterConfig::new().timeout(ms(1_000))));
    riak.kv().put(put()).await.unwrap();
    // The first get succeeds, and the next ones fail once.
    let count = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&count);
    server.set_responses(move |request| {
        let is_get = request.code == RpbGetReq::CODE;
        (is_get && (1..KEYS).contains(&counted.fetch_add(1, Ordering::Relaxed))).then(|| error("overload"))
    });
    let mut results = riak.bulk().ordered().get_many((0..KEYS).map(|_| get()));
    while let Some((index, result)) = results.next().await {
        assert!(result.is_ok(), "{index}: {result:?}");
        sleep(ms(1_500)).await;
    }
    assert!(count.load(Ordering::Relaxed) > KEYS, "no get has failed");
}

/// Tests the advice at the field `sloppy_quorum`.
#[tokio::test(start_paused = true)]
async fn with_retry_once_a_write_without_enough_replicas_is_sent_once_and_may_have_been_applied() {
    for text in ["all_nodes_down", "{insufficient_vnodes,0,need,2}", "{insufficient_vnodes,1,need,2}"] {
        let [one, other] = Server::start();
        one.fail_with(text);
        other.fail_with(text);
        let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new()));
        let without_retry = riak.with(CallOptions::new().retry(Retry::Once));
        let increment = DtOp::default().with_counter_op(CounterOp::default().with_increment(1));
        let increment = DtUpdateReq::new("b", "counters", increment).with_key("k");
        let errors = [
            without_retry.kv().put(put().with_sloppy_quorum(false)).await.unwrap_err(),
            without_retry.kv().delete(RpbDelReq::new("b", "k").with_sloppy_quorum(false)).await.unwrap_err(),
            without_retry.data_types().update(increment.with_sloppy_quorum(false)).await.unwrap_err(),
        ];
        for error in &errors {
            assert!(error.is(ServerErrorKind::Unavailable) && error.may_have_been_applied(), "{error}");
        }
        assert_eq!(one.requests() + other.requests(), errors.len());
        assert!(!riak.kv().put(put().with_sloppy_quorum(false)).await.unwrap_err().may_have_been_applied());
    }
}
