//! Which node gets a call: calls are spread evenly, except that nodes that fail, hang or are still starting get few.

use riak_client::Riak;
use riak_client::riak::RpbGetBucketReq;
use riak_client::riak_kv::RpbListBucketsReq;
use riak_runtime::client::{BreakerState, ClusterConfig};
use tokio::time::Instant;

use super::server::{Server, cluster, error};
use super::{failures, get, gets, ms, put};

#[tokio::test(start_paused = true)]
async fn calls_are_spread_evenly() {
    let [one, other, third] = Server::start();
    let cluster = cluster(&[&one, &other, &third], ClusterConfig::new());
    for _ in 0..20 {
        gets(&cluster, 30).await;
    }
    let stats = cluster.stats();
    assert!(stats.nodes.iter().all(|node| (100..300).contains(&node.calls)), "{stats:?}");
    assert!(stats.nodes.iter().all(|node| node.in_flight == 0 && node.pool.in_flight == 0), "{stats:?}");
}

/// A node that fails at once responds fastest, and has the fewest calls in flight. It still has to get fewer calls than
/// others, and its full share once it works again.
#[tokio::test(start_paused = true)]
async fn a_failing_node_does_not_attract_calls() {
    for error in ["{insufficient_vnodes,0,need,2}", "{error,eio}", "timeout", "Error processing stream message: x"] {
        let [good, failing] = Server::start();
        good.set_latency(3);
        failing.fail_with(error);
        let riak = Riak::over(cluster(&[&good, &failing], ClusterConfig::new()));
        let failed = failures(200, async || riak.kv().put(put()).await).await;
        assert!(failed < 30, "{failed} of 200 calls: {error}");
        failing.stop_failing();
        let (before, start) = (failing.requests(), Instant::now());
        while failing.requests() < before + 20 {
            let _ = riak.kv().put(put()).await;
            assert!(start.elapsed() < ms(10_000), "the node gets no calls any more");
        }
    }
}

/// The starting node responds to pings, which must not bring calls back to it. It is also the faster node, so load
/// balancing alone would prefer it.
#[tokio::test(start_paused = true)]
async fn a_node_gets_few_calls_until_it_has_started() {
    let [good, starting] = Server::start();
    good.set_latency(2);
    starting.fail_with("Unknown message code: 9");
    let riak = Riak::over(cluster(&[&good, &starting], ClusterConfig::new()));
    for _ in 0..300 {
        riak.server().ping().await.unwrap();
        riak.kv().put(put()).await.unwrap();
        riak.server().ping().await.unwrap();
        riak.kv().get(get()).await.unwrap();
    }
    assert_ne!(riak.stats().nodes[1].breaker, BreakerState::Closed);
    assert!((5..60).contains(&starting.requests()), "{} of 600", starting.requests());
    starting.stop_failing();
    let (before, start) = (starting.requests(), Instant::now());
    while starting.requests() < before + 50 || riak.stats().nodes[1].breaker != BreakerState::Closed {
        riak.kv().get(get()).await.unwrap();
        assert!(start.elapsed() < ms(10_000), "the node does not get its share");
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_of_an_older_release_still_gets_supported_calls() {
    const GET: u8 = 9;
    let [newer, older] = Server::start();
    // An `RpbGetBucketResp` has a required field, so its body cannot be empty.
    newer.set_responses(|request| (request.code == 19).then(|| super::server::frame(20, b"\x0a\x00")));
    older.set_responses(|request| (request.code != GET).then(|| error("Unknown message code: 19")));
    let riak = Riak::over(cluster(&[&newer, &older], ClusterConfig::new()));
    // Until its first response to a get, the node cannot be told from one that is starting.
    while older.requests() == 0 {
        riak.kv().get(get()).await.unwrap();
    }
    for _ in 0..50 {
        riak.kv().get(get()).await.unwrap();
        // The other node supports these requests, so all of them succeed.
        riak.buckets().get_props(RpbGetBucketReq::new("b")).await.unwrap();
    }
    assert_eq!(riak.stats().nodes[1].breaker, BreakerState::Closed);
    let before = older.requests();
    for _ in 0..50 {
        riak.kv().get(get()).await.unwrap();
    }
    assert!(older.requests() > before + 10, "the node gets no calls any more");
}

/// The time of a slow connect or of a long call says nothing about the response time of quick calls. So the node gets
/// its share of quick calls at once.
#[tokio::test(start_paused = true)]
async fn slow_connects_and_long_calls_do_not_increase_the_latency_of_a_node() {
    for is_listing in [false, true] {
        let [one, other] = Server::start();
        let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new()));
        let set_both = |set: fn(&Server, u64), millis| [&one, &other].map(|server| set(server, millis));
        if is_listing {
            set_both(Server::set_latency, 300);
            riak.kv().list_buckets(RpbListBucketsReq::default()).await.unwrap();
            set_both(Server::set_latency, 1);
        } else {
            set_both(Server::set_connect_time, 300);
            riak.kv().get(get()).await.unwrap();
            set_both(Server::set_connect_time, 0);
        }
        for _ in 0..100 {
            riak.kv().get(get()).await.unwrap();
        }
        let requests = [one.requests(), other.requests()];
        assert!(requests.iter().all(|&requests| requests > 5), "{requests:?} {:?}", riak.stats());
    }
}
