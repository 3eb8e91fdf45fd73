//! `discover=membership` while nodes are frozen or down. Riak responds to its request only when no member is frozen.

use std::assert_matches;
use std::future::pending;
use std::net::SocketAddr;
use std::time::Duration;

use riak_client::client::{BreakerState, DiscoverError, Node as Address};
use riak_client::config::Membership;
use riak_client::riak_kv::RpbMembershipReq;
use riak_client::{MessageCode, Riak};
use riak_runtime::server::unary;
use riak_testkit::{Cluster, Network, Node};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::{in_network, membership_response, put, reporting};

/// Without a `timeout`, and with one that is much shorter or longer than the time limit of a query.
const TIMEOUTS: [&str; 4] = ["timeout=off", "timeout=100ms", "timeout=2s", "timeout=30s"];

/// Longer than a query takes with any of the `TIMEOUTS`.
const LONG_FREEZE: Duration = Duration::from_secs(100);

/// Starts a node that never responds to the membership request, as if another member were frozen. The nodes of all calls
/// have the same cluster id.
async fn node_beside_frozen_member(network: &Network) -> Node {
    let hold_back = unary(|_: RpbMembershipReq| pending());
    Node::builder().network(network).seed(1).with_service(hold_back).start().await.unwrap()
}

async fn start_cluster() -> (Network, Cluster) {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(4).start().await.unwrap();
    (network, cluster)
}

/// Returns a client that queries the members only when the test calls `discover`.
async fn connect(network: &Network, nodes: &[SocketAddr], options: &str) -> Riak {
    Riak::connect(in_network(network, nodes.iter().copied(), options)).await.unwrap()
}

async fn connect_with_discovery(network: &Network, nodes: &[SocketAddr], options: &str) -> Riak {
    connect(network, nodes, &format!("discover=membership&discover_every=3s&{options}")).await
}

/// Returns a client that calls `preferred` first, because its other node is slower. Also returns the slower node, and the
/// two joining nodes that only the slower node reports.
async fn connect_preferring(network: &Network, preferred: &Node, options: &str) -> (Riak, Node, Cluster) {
    let node = || Node::builder().network(network).seed(1);
    let joining = node().nodes(2).start().await.unwrap();
    let slower = node().with_service(reporting(&joining.addrs())).start().await.unwrap();
    slower.set_delay(Duration::from_millis(20));
    let riak = connect(network, &[preferred.addr(), slower.addr()], options).await;
    sleep(Duration::from_millis(200)).await;
    (riak, slower, joining)
}

fn addresses(nodes: &[SocketAddr]) -> Vec<Address> {
    nodes.iter().copied().map(Address::from).collect()
}

fn assert_in_service(riak: &Riak) {
    for node in riak.stats().nodes {
        assert_eq!(node.breaker, BreakerState::Closed, "{node:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn puts_succeed_at_once_while_the_response_is_held_back() {
    for options in ["timeout=2s&pool_max=1", "timeout=2s&pool_max=1&max_streams=1", "timeout=2s", "pool_max=1"] {
        for node_count in [1, 2] {
            let network = Network::new();
            let nodes = [node_beside_frozen_member(&network).await, node_beside_frozen_member(&network).await];
            let listed: Vec<_> = nodes.iter().take(node_count).map(Node::addr).collect();
            let riak = connect_with_discovery(&network, &listed, options).await;
            let mut writers = JoinSet::new();
            for writer in 0..24 {
                let riak = riak.clone();
                writers.spawn(async move {
                    for _ in 0..60 {
                        let put = timeout(Duration::from_millis(100), riak.kv().put(put(writer.to_string(), "v")));
                        put.await.unwrap_or_else(|_| panic!("a put waits with {options}")).unwrap();
                        sleep(Duration::from_millis(500)).await;
                    }
                });
            }
            writers.join_all().await;
            assert!(riak.stats().discovery_error.is_some(), "{options}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_query_without_a_response_is_reported_and_changes_no_node() {
    for options in TIMEOUTS {
        for listed_count in [1, 3] {
            let (network, cluster) = start_cluster().await;
            cluster[3].freeze();
            let listed = &cluster.addrs()[..listed_count];
            let riak = connect_with_discovery(&network, listed, options).await;
            let start = Instant::now();
            while start.elapsed() < LONG_FREEZE {
                sleep(Duration::from_millis(100)).await;
                assert_in_service(&riak);
            }
            let stats = riak.stats();
            let error = stats.discovery_error.unwrap();
            assert!(error.starts_with("the cluster could not be asked for its nodes: no response came"), "{error}");
            assert_eq!(riak.carrier().nodes(), addresses(listed));
            assert!(stats.nodes.iter().all(|node| node.failures == 0), "{options}: {:#?}", stats.nodes);

            cluster[3].thaw();
            sleep(Duration::from_secs(4)).await;
            assert_eq!((riak.carrier().nodes(), riak.stats().discovery_error), (addresses(&cluster.addrs()), None));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_query_ends_after_twelve_seconds_or_twice_the_timeout() {
    for (options, seconds) in TIMEOUTS.into_iter().zip([12, 12, 12, 60]) {
        let (network, cluster) = start_cluster().await;
        let riak = connect(&network, &cluster.addrs()[..3], options).await;
        cluster[3].freeze();
        let start = Instant::now();
        let error = riak.carrier().discover(&Membership).await.unwrap_err();
        assert_matches!(&error, DiscoverError::Call(error) if error.is_timeout());
        assert_eq!(start.elapsed().as_secs(), seconds, "{options}");
    }
}

#[tokio::test(start_paused = true)]
async fn queries_leave_no_connections_behind() {
    let (network, cluster) = start_cluster().await;
    let riak = connect_with_discovery(&network, &cluster.addrs()[..3], "timeout=2s").await;
    // One connection each for the query, for pings, and for short calls.
    let assert_few_connections = || {
        for node in riak.stats().nodes {
            assert!(node.pool.connections <= 3, "{node:?}");
        }
    };
    for _ in 0..2 {
        cluster[3].freeze();
        sleep(LONG_FREEZE).await;
        assert_few_connections();
        cluster[3].thaw();
        sleep(LONG_FREEZE).await;
        assert_few_connections();
        assert!(cluster.iter().all(|node| node.connections() <= 3));
    }

    cluster[3].freeze();
    sleep(Duration::from_secs(5)).await;
    timeout(Duration::from_secs(3), riak.close()).await.expect("closing waits for the query");
    cluster[3].thaw();
    sleep(Duration::from_secs(1)).await;
    assert!(cluster.iter().all(|node| node.connections() == 0));
}

/// The nodes do not wait for each other, as in Riak after a member has been frozen for about a minute.
#[tokio::test(start_paused = true)]
async fn a_query_moves_on_from_a_node_that_is_frozen_or_down() {
    for options in TIMEOUTS {
        for fail in [Node::freeze, Node::stop] {
            let network = Network::new();
            let failing = Node::builder().network(&network).seed(1).start().await.unwrap();
            let (riak, _slower, joining) = connect_preferring(&network, &failing, options).await;
            fail(&failing);
            riak.carrier().discover(&Membership).await.unwrap();
            assert_eq!((riak.carrier().nodes(), riak.stats().repeats), (addresses(&joining.addrs()), 1), "{options}");
        }
    }
}

/// If `attempt_timeout` exceeds the time limit of a query, the first query may fail. The second has to reach another node.
#[tokio::test(start_paused = true)]
async fn discovery_leaves_a_frozen_node_even_if_attempts_outlast_the_query() {
    for options in TIMEOUTS {
        for attempt_timeout in ["15s", "off"] {
            let options = format!("{options}&attempt_timeout={attempt_timeout}");
            let network = Network::new();
            let frozen = Node::builder().network(&network).seed(1).start().await.unwrap();
            let (riak, _slower, joining) = connect_preferring(&network, &frozen, &options).await;
            frozen.freeze();
            if riak.carrier().discover(&Membership).await.is_err() {
                riak.carrier().discover(&Membership).await.unwrap_or_else(|error| panic!("{options}: {error}"));
            }
            assert_eq!(riak.carrier().nodes(), addresses(&joining.addrs()), "{options}");
        }
    }
}

/// As if only the faster node, which the client prefers, were cut off from a member.
#[tokio::test(start_paused = true)]
async fn a_query_moves_on_from_a_node_that_responds_to_all_other_requests() {
    for options in TIMEOUTS {
        let network = Network::new();
        let waiting = node_beside_frozen_member(&network).await;
        let (riak, _slower, joining) = connect_preferring(&network, &waiting, options).await;
        riak.carrier().discover(&Membership).await.unwrap();
        assert_eq!((riak.carrier().nodes(), riak.stats().repeats), (addresses(&joining.addrs()), 1), "{options}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_slow_response_is_not_given_up() {
    let network = Network::new();
    let joining = Node::builder().network(&network).seed(1).nodes(2).start().await.unwrap();
    let response = membership_response(&joining.addrs());
    let respond_slowly = unary(move |_: RpbMembershipReq| {
        let response = response.clone();
        async move {
            sleep(Duration::from_secs(8)).await;
            Ok(response)
        }
    });
    let slow = Node::builder().network(&network).seed(1).with_service(respond_slowly);
    let nodes = slow.nodes(2).start().await.unwrap();
    for options in TIMEOUTS {
        let riak = connect(&network, &nodes.addrs(), options).await;
        riak.carrier().discover(&Membership).await.unwrap();
        assert_eq!(riak.carrier().nodes(), addresses(&joining.addrs()));
    }
}

/// While nodes are down or may be starting, a call is tried until its `timeout`, and without one only briefly.
#[tokio::test(start_paused = true)]
async fn the_time_limit_neither_hides_nor_delays_other_errors() {
    for (options, max_seconds) in TIMEOUTS.into_iter().zip([0, 0, 2, 30]) {
        let (network, cluster) = start_cluster().await;
        let riak = connect(&network, &cluster.addrs(), options).await;
        let failed_query = async || {
            let start = Instant::now();
            let error = riak.carrier().discover(&Membership).await.unwrap_err();
            assert!(start.elapsed().as_secs() <= max_seconds, "{options}: {:?}", start.elapsed());
            error
        };

        for node in cluster.iter() {
            node.fail_next(MessageCode::RpbMembershipReq, "Unknown message code: 206", usize::MAX);
        }
        let error = failed_query().await;
        assert_matches!(error, DiscoverError::NotServed { .. }, "{options}: {error}");

        cluster.iter().for_each(Node::stop);
        let error = failed_query().await;
        assert_matches!(&error, DiscoverError::Call(error) if !error.is_timeout(), "{options}: {error}");
    }
}
