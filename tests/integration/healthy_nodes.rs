//! Healthy nodes at which calls, pings and probes are delayed by others. They stay up, and their calls succeed.

use std::time::Duration;

use riak_client::client::BreakerState;
use riak_client::riak_dt::DtFetchReq;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbGetReq, RpbIndexReq, RpbPutReq};
use riak_client::{Fetched, Location, Quorum, Riak};
use riak_testkit::{Cluster, Faults, Network, Node, Proxy};
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::{in_network, put};

/// Starts four nodes and a client of the first one, and freezes the others.
async fn start_beside_frozen_nodes(options: &str) -> (Cluster, Riak) {
    let network = Network::new();
    let cluster = Node::builder().network(&network).data_types().nodes(4).start().await.unwrap();
    let riak = Riak::connect(in_network(&network, [cluster[0].addr()], options)).await.unwrap();
    cluster[1..].iter().for_each(Node::freeze);
    (cluster, riak)
}

/// Makes a read that waits for the frozen nodes for a minute, because Riak ignores its timeout.
async fn fetch_from_all_replicas(riak: Riak) {
    let fetch = DtFetchReq { r: Some(Quorum::ALL), ..DtFetchReq::new("b", "k", "counters") };
    riak.data_types().fetch(fetch).await.unwrap_err();
}

async fn assert_all_stay_up(riak: &Riak, seconds: u32) {
    for _ in 0..20 * seconds {
        sleep(Duration::from_millis(50)).await;
        for node in riak.stats().nodes {
            assert_eq!(node.breaker, BreakerState::Closed, "{:?}", node.outage_error);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn calls_that_wait_for_a_frozen_replica_open_no_breaker() {
    let (cluster, riak) = start_beside_frozen_nodes("timeout=200ms&breaker_failures=1&attempts=1&pool_max=256").await;
    cluster[2..].iter().for_each(Node::thaw);
    for _ in 0..60 {
        tokio::spawn(fetch_from_all_replicas(riak.clone()));
        assert_all_stay_up(&riak, 2).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_ping_does_not_wait_for_the_connections_of_index_pages() {
    let (_cluster, riak) = start_beside_frozen_nodes("max_streams=1").await;
    let query = RpbIndexReq { key: Some("b".into()), ..RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq) };
    let mut pages = riak.index_pages(query);
    tokio::spawn(async move { pages.next().await });
    tokio::spawn(fetch_from_all_replicas(riak.clone()));
    assert_all_stay_up(&riak, 30).await;
}

#[tokio::test(start_paused = true)]
async fn calls_whose_time_is_over_before_the_nodes_are_known_blame_no_node() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(2).start().await.unwrap();
    cluster.iter().for_each(|node| node.set_delay(Duration::from_millis(100)));
    let riak = Riak::lazy(in_network(&network, cluster.addrs(), "timeout=50ms&breaker_failures=1")).unwrap();
    let error = riak.kv().put(put("k", "v")).await.unwrap_err();
    assert!(!error.may_have_been_applied(), "{error}");
    assert_all_stay_up(&riak, 1).await;
}

#[tokio::test(start_paused = true)]
async fn a_deadline_during_the_ping_of_a_new_connection_opens_no_breaker() {
    let network = Network::new();
    let node = Node::builder().network(&network).start().await.unwrap();
    let riak = Riak::connect(in_network(&network, [node.addr()], "timeout=50ms")).await.unwrap();
    riak.server().ping().await.unwrap();
    // The crash closes the only connection, so the next one begins with a ping.
    let crash = RpbPutReq { vclock: Some("invalid".into()), ..put("k", "v") };
    riak.kv().put(crash).await.unwrap_err();
    node.set_delay(Duration::from_millis(100));
    assert!(!riak.kv().put(put("k", "v")).await.unwrap_err().may_have_been_applied());
    assert_all_stay_up(&riak, 1).await;
}

/// After three latencies, too little time is left for a retry.
#[tokio::test(start_paused = true)]
async fn an_attempt_does_not_end_early_if_no_retry_can_follow() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(3).start().await.unwrap();
    cluster.iter().for_each(|node| node.set_delay(Duration::from_millis(200)));
    let riak = Riak::connect(in_network(&network, cluster.addrs(), "timeout=900ms")).await.unwrap();
    cluster.iter().for_each(|node| node.set_delay(Duration::from_millis(700)));
    riak.kv().get(RpbGetReq::new("b", "k")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn second_reads_do_not_wait_one_after_another() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(3).start().await.unwrap();
    let proxy = Proxy::in_network(&network, cluster[0].addr(), 7).unwrap();
    proxy.set_faults(Faults::new().latency(Duration::from_millis(10)));
    let riak = Riak::connect(in_network(&network, [proxy.addr()], "timeout=5s&pool_max=2")).await.unwrap();
    cluster[2].freeze();
    let read = |riak: Riak| async move { riak.objects().fetch(&Location::new("b", "missing")).await };
    for result in (0..16).map(|_| read(riak.clone())).collect::<JoinSet<_>>().join_all().await {
        assert_eq!(result.unwrap(), Fetched::NotFound);
    }
}

#[tokio::test(start_paused = true)]
async fn a_ping_may_be_queued_behind_large_requests_on_a_slow_link() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(2).start().await.unwrap();
    let proxies: Vec<_> = cluster.iter().map(|node| Proxy::in_network(&network, node.addr(), 7).unwrap()).collect();
    let riak = Riak::connect(in_network(&network, proxies.iter().map(Proxy::addr), "")).await.unwrap();
    proxies[0].set_faults(Faults::new().bytes_per_second(50_000));
    let write = |number: usize| {
        let riak = riak.clone();
        async move { riak.kv().put(put(number.to_string(), vec![0; 20_000])).await.map(drop) }
    };
    let mut writes: JoinSet<_> = (0..32).map(write).collect();
    // Each new call makes the client look for nodes whose responses are overdue.
    for number in 0..5 {
        assert_all_stay_up(&riak, 1).await;
        writes.spawn(write(number));
    }
    writes.join_all().await.into_iter().for_each(Result::unwrap);
}

/// The timeout limits how long a query waits for a node to start, but not whether it moves to a node that is up.
#[tokio::test(start_paused = true)]
async fn a_query_that_has_waited_at_a_stopped_node_moves_to_another_node() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(4).start().await.unwrap();
    let riak = Riak::connect(in_network(&network, cluster.addrs(), "timeout=100ms")).await.unwrap();
    cluster[0].stop();
    let query = |riak: Riak| async move {
        let request = RpbIndexReq { key: Some("v".into()), ..RpbIndexReq::new("b", "f_bin", IndexQueryType::Eq) };
        riak.kv().index(request).await.map(drop)
    };
    let queries: JoinSet<_> = (0..20).map(|_| query(riak.clone())).collect();
    queries.join_all().await.into_iter().for_each(Result::unwrap);
}

/// Riak keeps a connection that the client has closed, for as long as it works on the request.
#[tokio::test(start_paused = true)]
async fn cancelled_calls_leave_few_connections_at_a_node() {
    let (cluster, riak) = start_beside_frozen_nodes("").await;
    cluster[2..].iter().for_each(Node::thaw);
    let mut callers = JoinSet::new();
    for caller in 0..64 {
        let riak = riak.clone();
        callers.spawn(async move {
            for number in 0..u32::MAX {
                let fetch = DtFetchReq {
                    r: Some(Quorum::ALL),
                    ..DtFetchReq::new("b", format!("{caller} {number}"), "counters")
                };
                let _ = tokio::time::timeout(Duration::from_millis(200), riak.data_types().fetch(fetch)).await;
                sleep(Duration::from_millis(10)).await;
            }
        });
    }
    for _ in 0..120 {
        sleep(Duration::from_secs(1)).await;
        assert!(cluster[0].connections() <= 90, "{}", cluster[0].connections());
    }
}
