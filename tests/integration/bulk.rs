//! Bulk calls, cancelled streams, and node discovery.

use std::assert_matches;
use std::collections::BTreeSet;
use std::time::Duration;

use riak_client::client::{BreakerState, Cluster, Connection, ConnectionConfig, Node as NodeAddress};
use riak_client::config::{Discovery, Membership};
use riak_client::riak_dt::{DtOp, DtUpdateReq, GSetOp};
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbDelReq, RpbGetReq, RpbGetResp, RpbIndexReq, RpbListKeysReq};
use riak_client::riak_services::{RpbPingReq, RpbPingResp};
use riak_client::{CallError, CallOptions, ClientConfig, NotSent, Quorums, Riak, ServerErrorKind};
use riak_runtime::client::{Discover, DiscoverError, Discovering, Dns};
use riak_runtime::server::{Server, Service, unary};
use riak_testkit::{Network, Node, ReservedAddr};

use crate::in_memory::start_in_memory;
use crate::index_pages::put;
use crate::{connect, reporting};

fn get(number: usize) -> RpbGetReq {
    RpbGetReq::new("b", format!("k{number:05}"))
}

#[tokio::test]
async fn results_and_pages_can_be_moved_to_other_tasks() {
    let riak = connect().await;
    let with_timeout = riak.with(CallOptions::new().timeout(Duration::from_secs(60)));
    let results = with_timeout.bulk().put_many((0..10).map(put));
    drop(riak);
    assert!(tokio::spawn(results.all()).await.unwrap().iter().all(Result::is_ok));
    let query = RpbIndexReq { key: Some("3".into()), ..RpbIndexReq::new("b", "n_int", IndexQueryType::Eq) };
    let mut pages = with_timeout.index_pages(query);
    let quick = tokio::spawn(async move { with_timeout.kv().get(&get(3)).await });
    assert_eq!(quick.await.unwrap().unwrap().content.len(), 1);
    let page = tokio::spawn(async move { pages.next().await }).await.unwrap();
    assert_eq!(page.unwrap().unwrap().len(), 1);
}

#[tokio::test]
async fn a_client_with_options_and_quorums_has_statistics_and_can_be_closed() {
    let riak = connect().await;
    let strict = riak.with(CallOptions::new().timeout(Duration::from_secs(60))).with_quorums(Quorums::new().r(1));
    strict.kv().get(get(1)).await.unwrap();
    assert_eq!(strict.stats().nodes[0].calls, 1);
    strict.close().await;
    assert_matches!(riak.kv().get(get(1)).await.unwrap_err().cause(), CallError::NotSent(NotSent::Closed));
}

#[tokio::test]
async fn a_read_may_fail_whatever_its_timeout_is() {
    let riak = connect().await.with(CallOptions::new().timeout(Duration::MAX));
    let results = riak.bulk().get_many([RpbGetReq::new("b", "")]).all().await;
    assert!(results[0].as_ref().is_err_and(|error| error.is(ServerErrorKind::EmptyName)), "{results:?}");
}

#[tokio::test]
async fn each_request_has_exactly_one_result() {
    let riak = connect().await;
    assert!(riak.bulk().put_many((0..500).map(put)).all().await.iter().all(Result::is_ok));
    // Every tenth request is refused.
    let requests = (0..500).map(|number| match number % 10 {
        3 => RpbGetReq::new("b", ""),
        _ => get(number),
    });
    let mut results = riak.bulk().concurrency(32).get_many(requests);
    let mut seen = BTreeSet::new();
    while let Some((index, result)) = results.next().await {
        assert!(seen.insert(index), "{index} comes twice");
        match result {
            Ok(found) => assert_eq!(found.content[0].value, format!("v{index}").as_str()),
            Err(error) => assert!(index % 10 == 3, "{index}: {error}"),
        }
    }
    assert_eq!(seen.len(), 500);
    let mut next = 0;
    let mut ordered = riak.bulk().ordered().delete_many((0..500).map(|n| RpbDelReq::new("b", format!("k{n:05}"))));
    while let Some((index, result)) = ordered.next().await {
        result.unwrap();
        assert_eq!(index, next);
        next += 1;
    }
    assert_eq!(next, 500);
    let found = riak.bulk().get_many((0..500).map(get)).all().await;
    assert!(found.into_iter().all(|found| found.unwrap().content.is_empty()));
}

#[tokio::test]
async fn concurrency_is_bounded_and_dropping_the_results_affects_no_other_call() {
    let riak = connect().await;
    let mut results = riak.bulk().concurrency(7).get_many((0..1000).map(get));
    let mut max_in_flight = 0;
    for _ in 0..100 {
        results.next().await.unwrap().1.unwrap();
        max_in_flight = max_in_flight.max(riak.stats().nodes[0].in_flight);
    }
    assert!((1..=7).contains(&max_in_flight), "{max_in_flight}");
    drop(results);
    assert_eq!(riak.stats().nodes[0].in_flight, 0);
    riak.kv().get(get(1)).await.unwrap();
}

/// Responds to each get with "not found" after a short delay.
fn slow_service() -> impl Service {
    unary(|_: RpbGetReq| async {
        tokio::time::sleep(Duration::from_millis(2)).await;
        Ok(RpbGetResp::default())
    })
}

/// A connection closes after too many cancelled calls without a response, and this client has a single connection.
#[tokio::test(start_paused = true)]
async fn dropping_bulk_results_keeps_the_only_connection_open() {
    let network = Network::new();
    let node = Node::builder().network(&network).with_service(slow_service()).start().await.unwrap();
    for max_owed in [1, 10, 128] {
        let config = ConnectionConfig::new().max_owed(max_owed);
        let (connection, driver) = Connection::new(network.connect(node.addr()).unwrap(), config);
        tokio::spawn(driver);
        let riak = Riak::over(connection);
        let mut results = riak.bulk().concurrency(1000).get_many((0..2000).map(get));
        results.next().await.unwrap().1.unwrap();
        let in_flight = riak.carrier().in_flight();
        assert!(in_flight <= max_owed && in_flight + 1 >= max_owed, "{in_flight} of {max_owed}");
        drop(results);
        riak.server().ping().await.unwrap();
    }
}

#[tokio::test]
async fn requests_that_crash_riak_are_refused_in_bulk_as_well() {
    let riak = connect().await;
    let gset = DtOp { gset_op: Some(GSetOp::default()), ..DtOp::default() };
    let grow = DtUpdateReq { return_body: Some(true), ..DtUpdateReq::new("b", "gsets", gset) };
    let error = riak.bulk().call_many([grow]).all().await.remove(0).unwrap_err();
    assert_matches!(error, CallError::NotSent(NotSent::Refused { .. }));
    let query = RpbIndexReq { key: Some("x".into()), ..RpbIndexReq::new("b", "n_int", IndexQueryType::Eq) };
    let error = riak.bulk().call_many([query]).all().await.remove(0).unwrap_err();
    assert_matches!(error, CallError::NotSent(NotSent::Refused { .. }));
}

/// The second and third stream would fail if the first one still counted towards the limit.
#[tokio::test(start_paused = true)]
async fn streams_dropped_half_way_leave_the_pool_intact() {
    let (node, riak) = start_in_memory(Node::builder().part_size(10), "max_streams=2&stream_buffer=1000").await;
    (0..2000).for_each(|number| drop(node.store().put(&put(number)).unwrap()));
    let (list, kv) = (RpbListKeysReq::new("b"), riak.kv());
    for round in 0..20 {
        let (mut one, mut other) = tokio::try_join!(kv.list_keys(&list), kv.list_keys(&list)).unwrap();
        assert_eq!(riak.stats().nodes[0].pool.streams, 2, "round {round}");
        one.next().await.unwrap().unwrap();
        other.next().await.unwrap().unwrap();
        // Streams do not delay a unary call.
        riak.kv().get(get(1)).await.unwrap();
        drop((one, other));
        assert_eq!(riak.stats().nodes[0].pool.streams, 0, "round {round}");
        // The connections of the streams are closed, and another connection stays open.
        let closed = async {
            while node.connections() > 1 {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(30), closed).await.expect("they stay open");
    }
    let (stats, node) = (riak.stats(), &riak.stats().nodes[0]);
    assert_eq!((node.in_flight, node.failures, stats.repeats), (0, 0, 0), "{node:?}");
}

/// A cluster may know its nodes by addresses that the client cannot reach, or that the nodes' certificates do not
/// cover. A client that used only these addresses would lose all nodes.
#[tokio::test]
async fn unreachable_nodes_are_not_added() {
    let down = ReservedAddr::new().unwrap();
    let unused_address = down.addr();
    let node = Node::builder().with_service(reporting(&[unused_address; 2])).start().await.unwrap();
    let config = ClientConfig::new([NodeAddress::from(node.addr())]);
    let riak = Riak::connect(&config).await.unwrap();
    let error = riak.carrier().discover(&Membership).await.unwrap_err();
    assert_matches!(&error, DiscoverError::Unreachable { node, .. } if *node == unused_address.into());
    assert_eq!(riak.stats().discovery_error, Some(error.to_string()));
    assert_eq!(riak.carrier().nodes(), config.nodes);
    riak.server().ping().await.unwrap();
    // Reachable nodes in the list are used.
    let other = Node::start().await.unwrap();
    let both = FixedNodes([unused_address.into(), other.addr().into()]);
    riak.carrier().discover(&both).await.unwrap();
    assert_eq!(riak.stats().discovery_error, None);
    assert_eq!(riak.carrier().nodes(), [NodeAddress::from(other.addr())]);
}

/// Riak before 3.0.10 does not support the request.
#[tokio::test]
async fn a_cluster_that_does_not_serve_membership_is_reported() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let ping = unary(|_: RpbPingReq| async { Ok(RpbPingResp::default()) });
    let server = tokio::spawn(Server::default().serve(listener, ping));
    let riak = Riak::connect(format!("riak://{address}?discover=membership")).await.unwrap();
    let error = loop {
        if let Some(error) = riak.stats().discovery_error {
            break error;
        }
        tokio::time::sleep(Duration::from_millis(2)).await;
    };
    let expected = "the cluster does not serve RiakRepl.Membership, which needs version 3.0.10 or later: discover nodes \
                    by DNS, or not at all";
    assert_eq!(error, expected);
    server.abort();
}

#[derive(Debug)]
struct FixedNodes([NodeAddress; 2]);

impl Discover for FixedNodes {
    fn nodes<'a>(&'a self, _: &'a Cluster) -> Discovering<'a> {
        Box::pin(async { Ok(self.0.to_vec()) })
    }
}

/// A cluster reports only nodes with exactly one listener.
#[tokio::test]
async fn a_working_node_stays_although_the_cluster_does_not_report_its_address() {
    // With the same seed, the nodes have the same cluster id.
    let named = Node::builder().seed(1).nodes(2).start().await.unwrap();
    let unnamed = Node::builder().seed(1).with_service(reporting(&named.addrs())).start().await.unwrap();
    let nodes = [&named[0], &named[1], &unnamed].map(|node| NodeAddress::from(node.addr()));
    let riak = Riak::over(ClientConfig::new(nodes.clone()).build().unwrap());
    riak.carrier().discover(&Membership).await.unwrap();
    assert_eq!(riak.carrier().nodes(), nodes);
    drop(unnamed);
    while riak.stats().nodes[2].breaker == BreakerState::Closed {
        riak.server().ping().await.unwrap();
    }
    riak.carrier().discover(&Membership).await.unwrap();
    assert_eq!(riak.carrier().nodes(), nodes[..2]);
}

#[tokio::test]
async fn nodes_are_discovered_by_membership_or_by_dns() {
    // All three nodes report the second and the third as the only members.
    let members = Node::builder().nodes(2).start().await.unwrap();
    let (second, third) = (&members[0], &members[1]);
    let first = Node::builder().with_service(reporting(&members.addrs())).start().await.unwrap();
    let url = format!("riak://{}?discover=membership&discover_every=10ms", first.addr());
    let riak = Riak::connect(&url).await.unwrap();
    while riak.carrier().nodes() != [second.addr(), third.addr()].map(NodeAddress::from) {
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    riak.server().ping().await.unwrap();
    // A new client, because periodic discovery could change the list between the following calls.
    let riak = Riak::connect(third.addr()).await.unwrap();
    let name = Dns::new([NodeAddress::new("localhost", second.addr().port())]);
    riak.carrier().discover(&name).await.unwrap();
    assert!(riak.carrier().nodes().contains(&NodeAddress::from(second.addr())));
    let every = Duration::from_millis(10);
    let config = ClientConfig::new([NodeAddress::new("localhost", second.addr().port())]);
    let named = Riak::connect(config.discovery(Discovery::dns().every(every))).await.unwrap();
    while !named.carrier().nodes().contains(&NodeAddress::from(second.addr())) {
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    // A source that finds no nodes leaves the list unchanged.
    let before = riak.carrier().nodes();
    // The name is invalid, so that no DNS server is queried.
    let unknown = NodeAddress::new("no\0host", 1);
    let error = riak.carrier().discover(&Dns::new([unknown.clone()])).await.unwrap_err();
    assert_matches!(&error, DiscoverError::Lookup { name, .. } if *name == unknown);
    assert_eq!(riak.carrier().nodes(), before);
}

/// While the consumer of a bulk awaits another call, the bulk's calls are not polled. They must not keep the other call
/// from getting a connection.
#[tokio::test(start_paused = true)]
async fn calls_between_bulk_results_do_not_wait_for_the_bulk() {
    let (_node, riak) = start_in_memory(Node::builder().with_service(slow_service()), "").await;
    let mut results = riak.bulk().get_many((0..200).map(get));
    let mut longest = Duration::ZERO;
    while let Some((_, result)) = results.next().await {
        result.unwrap();
        let started = tokio::time::Instant::now();
        riak.kv().get(get(1)).await.unwrap();
        longest = longest.max(started.elapsed());
    }
    assert!(longest < Duration::from_secs(1), "a call took {longest:?}");
    // After a second, the pool has replaced the connections that are reserved for calls that are not polled.
    let pool = riak.stats().nodes[0].pool;
    assert_eq!(pool.connects, pool.connections as u64, "{pool:?}");
}
