//! Which nodes belong to the cluster: no write goes to another node, and finding out hardly delays a healthy cluster.

use std::assert_matches;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use riak_client::client::{BreakerState, Connection, DiscoverError, Dns, Node as Address};
use riak_client::config::Membership;
use riak_client::riak_kv::{RpbGetReq, RpbListKeysReq};
use riak_client::server::{Failure, Outbox, Service};
use riak_client::{CallError, ClientConfig, Frame, MessageCode, NotSent, Riak};
use riak_testkit::{Cluster, Faults, Network, Node, NodeBuilder, Proxy};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::{in_network, put, reporting};

const ALWAYS: u32 = 1_000_000;

/// No error may name the option without its condition, because an empty node then acknowledges writes.
const ADVICE_ABOUT_OFF: &str = "membership_check=off is safe only if every listed node is a member";

/// The members of a cluster, and an empty node that is a cluster of its own.
struct Nodes {
    network: Network,
    members: Cluster,
    empty: Node,
}

impl Nodes {
    async fn start(members: usize) -> Self {
        Self::start_with(members, Node::builder).await
    }

    async fn start_with(members: usize, builder: impl Fn() -> NodeBuilder) -> Self {
        let network = Network::new();
        let members = builder().network(&network).nodes(members).start().await.unwrap();
        let empty = builder().network(&network).start().await.unwrap();
        Self { network, members, empty }
    }

    /// Returns the address of the empty node, and then those of the members.
    fn all(&self) -> Vec<SocketAddr> {
        [vec![self.empty.addr()], self.members.addrs()].concat()
    }

    fn config(&self, listed: impl IntoIterator<Item = SocketAddr>, options: &str) -> ClientConfig {
        in_network(&self.network, listed, options)
    }

    /// Returns a link to each member with this round-trip time.
    fn links(&self, round_trip_millis: u64) -> Vec<Proxy> {
        let link = |node: &Node| {
            let proxy = Proxy::in_network(&self.network, node.addr(), 7).unwrap();
            proxy.set_faults(Faults::new().latency(Duration::from_millis(round_trip_millis / 2)));
            proxy
        };
        self.members.iter().map(link).collect()
    }

    /// Makes writes at once and over ten seconds, which all have to reach the members.
    async fn assert_members_get_all_writes(&self, riak: &Riak) {
        for number in 0..100 {
            riak.kv().put(put(number.to_string(), "v")).await.unwrap();
            sleep(Duration::from_millis(if number < 50 { 0 } else { 200 })).await;
        }
        assert_eq!(self.empty.store().len(), 0);
    }
}

/// Makes a node respond as one that does not serve a request, or not yet.
fn refuse(node: &Node, code: MessageCode) {
    node.fail_at_random(code, format!("Unknown message code: {}", u8::from(code)), ALWAYS);
}

fn deny_preflists(node: &Node) {
    let text = "Permission denied: User 'shop' does not have 'riak_kv.get_preflist' on default/riak-client";
    node.fail_at_random(MessageCode::RpbGetBucketKeyPreflistReq, text, ALWAYS);
}

/// Makes a node respond as one whose storage has not started yet.
fn make_starting(node: &Node) {
    use MessageCode::{RpbGetBucketKeyPreflistReq, RpbGetReq, RpbMembershipReq, RpbPutReq, RpbReplGetClusterIdReq};
    for code in [RpbReplGetClusterIdReq, RpbGetReq, RpbPutReq, RpbGetBucketKeyPreflistReq, RpbMembershipReq] {
        refuse(node, code);
    }
}

/// Makes a node respond to a user without the permission `riak_kv.get_preflist` as Riak 2.9 does.
fn hide_peers(node: &Node) {
    deny_preflists(node);
    refuse(node, MessageCode::RpbMembershipReq);
}

/// Makes writes for six seconds, which all have to succeed.
async fn write_for_a_while(riak: &Riak) {
    for number in 0..40 {
        riak.kv().put(put(number.to_string(), "v")).await.unwrap();
        sleep(Duration::from_millis(150)).await;
    }
}

fn calls_of_nodes(riak: &Riak) -> Vec<u64> {
    riak.stats().nodes.iter().map(|node| node.calls).collect()
}

/// Makes writes for some seconds, of which each node has to get a share.
async fn assert_all_nodes_get_writes(riak: &Riak) {
    write_for_a_while(riak).await;
    let before = calls_of_nodes(riak);
    write_for_a_while(riak).await;
    assert!(calls_of_nodes(riak).iter().zip(before).all(|(now, before)| *now > before), "{:#?}", riak.stats());
}

fn get() -> RpbGetReq {
    RpbGetReq::new("b", "k")
}

#[tokio::test(start_paused = true)]
async fn a_client_of_any_constructor_writes_to_no_empty_node() {
    for version in ["2.9.10", "3.2.3"] {
        let nodes = Nodes::start_with(3, || Node::builder().version(version)).await;
        let config = nodes.config(nodes.all(), "");
        nodes.assert_members_get_all_writes(&Riak::connect(&config).await.unwrap()).await;
        nodes.assert_members_get_all_writes(&Riak::lazy(&config).unwrap()).await;
        nodes.assert_members_get_all_writes(&Riak::over(config.build().unwrap())).await;
    }
}

/// Riak 3.0.7 reports no members, and few users may ask for the nodes of an object.
#[tokio::test(start_paused = true)]
async fn of_two_nodes_the_one_with_peers_is_the_member() {
    for restrict in [deny_preflists, |node: &Node| refuse(node, MessageCode::RpbMembershipReq), hide_peers] {
        let nodes = Nodes::start(3).await;
        restrict(&nodes.members[0]);
        let (member, empty) = (nodes.members[0].addr(), nodes.empty.addr());
        for listed in [[member, empty], [empty, member]] {
            nodes.assert_members_get_all_writes(&Riak::connect(nodes.config(listed, "")).await.unwrap()).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn discovery_by_membership_removes_an_empty_node() {
    let nodes = Nodes::start(3).await;
    let riak = Riak::connect(nodes.config(nodes.all(), "")).await.unwrap();
    riak.carrier().discover(&Membership).await.unwrap();
    assert!(!riak.carrier().nodes().contains(&nodes.empty.addr().into()));
}

const DISCOVERY: &str = "discover=membership&discover_every=3s";

/// As after a loss of power. The empty node reports only itself.
#[tokio::test(start_paused = true)]
async fn discovery_returns_to_members_that_start_after_an_empty_node() {
    let nodes = Nodes::start(3).await;
    nodes.members.iter().for_each(Node::stop);
    let riak = Riak::connect(nodes.config(nodes.all()[..3].to_vec(), DISCOVERY)).await.unwrap();
    riak.kv().put(put("k", "v")).await.unwrap_err();

    for node in nodes.members.iter() {
        node.restart().await.unwrap();
    }
    sleep(Duration::from_secs(60)).await;
    nodes.assert_members_get_all_writes(&riak).await;
    assert_eq!(riak.carrier().nodes(), nodes.members.addrs().into_iter().map(Address::from).collect::<Vec<_>>());
}

/// The last member that is up reports only itself, and is the first to come back.
#[tokio::test(start_paused = true)]
async fn discovery_does_not_follow_the_last_member_when_it_loses_its_data() {
    let mut nodes = Nodes::start(3).await;
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), DISCOVERY)).await.unwrap();
    for node in nodes.members.iter() {
        // Reads show the client that the previous node is down, so that discovery may remove it.
        for _ in 0..100 {
            let _ = riak.kv().get(get()).await;
            sleep(Duration::from_millis(100)).await;
        }
        node.stop();
    }
    nodes.empty = Node::builder().network(&nodes.network).bind(nodes.members[2].addr()).start().await.unwrap();
    sleep(Duration::from_secs(10)).await;
    riak.kv().put(put("k", "v")).await.unwrap_err();

    for node in &nodes.members[..2] {
        node.restart().await.unwrap();
    }
    sleep(Duration::from_secs(60)).await;
    nodes.assert_members_get_all_writes(&riak).await;
}

#[tokio::test(start_paused = true)]
async fn only_a_response_with_several_nodes_changes_the_list() {
    let nodes = Nodes::start(1).await;
    let (member, unusable) = (nodes.members[0].addr(), SocketAddr::from(([0, 0, 0, 0], 8087)));
    // Returns the client's list if the response has changed it.
    let changed_list = async |reported: &[SocketAddr]| {
        let listed = Node::builder().network(&nodes.network).with_service(reporting(reported)).start().await.unwrap();
        let riak = Riak::connect(nodes.config([listed.addr()], "")).await.unwrap();
        riak.carrier().discover(&Membership).await?;
        Ok(Some(riak.carrier().nodes()).filter(|list| *list != [listed.addr().into()]))
    };
    assert_eq!(changed_list(&[member]).await.unwrap(), None);
    assert_eq!(changed_list(&[member, unusable]).await.unwrap(), Some(vec![member.into()]));
    assert_matches!(changed_list(&[unusable]).await, Err(DiscoverError::NoNodes));
}

/// The listed address stands for a host name that leads to the empty node.
#[tokio::test(start_paused = true)]
async fn an_empty_node_in_dns_gets_no_writes() {
    let nodes = Nodes::start(3).await;
    let riak = Riak::lazy(nodes.config([nodes.empty.addr()], "")).unwrap();
    let dns = Dns::new(nodes.all().into_iter().map(Address::from));
    riak.carrier().keep_discovering(Arc::new(dns), Duration::from_secs(60));
    nodes.assert_members_get_all_writes(&riak).await;
}

#[tokio::test(start_paused = true)]
async fn dns_is_asked_again_soon_if_the_client_starts_before_the_nodes() {
    let nodes = Nodes::start(3).await;
    nodes.members.iter().for_each(Node::stop);
    let riak = Riak::lazy(nodes.config([nodes.empty.addr()], "")).unwrap();
    let members: Vec<Address> = nodes.members.addrs().into_iter().map(Address::from).collect();
    riak.carrier().keep_discovering(Arc::new(Dns::new(members.clone())), Duration::from_secs(60));
    sleep(Duration::from_secs(1)).await;
    for node in nodes.members.iter() {
        node.restart().await.unwrap();
    }
    sleep(Duration::from_secs(1)).await;
    assert_eq!(riak.carrier().nodes(), members);
}

#[tokio::test(start_paused = true)]
async fn an_empty_node_that_is_added_while_a_member_is_frozen_gets_no_writes() {
    let nodes = Nodes::start(4).await;
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "")).await.unwrap();
    nodes.members[0].freeze();
    // A write that meets the frozen node is not repeated, so reads have to find it first.
    while riak.stats().nodes[0].breaker == BreakerState::Closed {
        riak.kv().get(get()).await.unwrap();
        sleep(Duration::from_millis(100)).await;
    }
    riak.carrier().set_nodes(nodes.all().into_iter().map(Address::from));
    nodes.assert_members_get_all_writes(&riak).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_that_is_back_without_its_data_gets_no_writes() {
    let mut nodes = Nodes::start(4).await;
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "")).await.unwrap();
    nodes.members[0].stop();
    sleep(Duration::from_secs(6)).await;
    nodes.empty = Node::builder().network(&nodes.network).bind(nodes.members[0].addr()).start().await.unwrap();
    nodes.assert_members_get_all_writes(&riak).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_without_its_data_does_not_replace_a_member_that_is_down() {
    let nodes = Nodes::start(3).await;
    let riak = Riak::connect(nodes.config(nodes.members.addrs()[..2].to_vec(), "timeout=1s")).await.unwrap();
    nodes.members[..2].iter().for_each(Node::stop);
    sleep(Duration::from_secs(6)).await;
    let empty = Node::builder().network(&nodes.network).bind(nodes.members[0].addr()).start().await.unwrap();
    sleep(Duration::from_secs(6)).await;
    riak.kv().put(put("k", "v")).await.unwrap_err();
    assert!(empty.store().is_empty());
}

/// The second address stands for a host name, which the client calls again while no discovered node works.
#[tokio::test(start_paused = true)]
async fn an_empty_node_with_two_addresses_does_not_replace_a_member_that_is_down() {
    let nodes = Nodes::start(3).await;
    let host_name = Proxy::in_network(&nodes.network, nodes.empty.addr(), 7).unwrap();
    let riak = Riak::lazy(nodes.config([host_name.addr()], "timeout=1s")).unwrap();
    let dns = Dns::new(nodes.all()[..2].iter().copied().map(Address::from));
    riak.carrier().keep_discovering(Arc::new(dns), Duration::from_secs(60));
    write_for_a_while(&riak).await;
    nodes.members[0].stop();
    for _ in 0..10 {
        riak.kv().put(put("k", "v")).await.unwrap_err();
    }
    assert!(riak.carrier().nodes().contains(&host_name.addr().into()) && nodes.empty.store().is_empty());
}

#[tokio::test(start_paused = true)]
async fn an_empty_node_that_fails_to_name_its_release_gets_no_writes() {
    let nodes = Nodes::start(3).await;
    nodes.empty.fail_next(MessageCode::RpbGetServerInfoReq, "Unknown message code: 7", 1);
    nodes.assert_members_get_all_writes(&Riak::connect(nodes.config(nodes.all(), "")).await.unwrap()).await;
}

/// As in a synchronous program, whose runtime runs only during calls.
#[tokio::test(start_paused = true)]
async fn a_node_that_has_lost_its_data_while_the_program_was_paused_gets_no_writes() {
    for _ in 0..10 {
        let mut nodes = Nodes::start(4).await;
        let riak = Riak::connect(nodes.config(nodes.members.addrs(), "")).await.unwrap();
        sleep(Duration::from_secs(1)).await;
        nodes.members[0].stop();
        nodes.empty = Node::builder().network(&nodes.network).bind(nodes.members[0].addr()).start().await.unwrap();
        // Its answer is still on the way when the first write begins.
        nodes.empty.set_delay(Duration::from_millis(10));
        tokio::time::advance(Duration::from_hours(1)).await;
        nodes.assert_members_get_all_writes(&riak).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_call_at_the_gate_finds_a_node_that_comes_back() {
    let nodes = Nodes::start(4).await;
    let (frozen, stopped) = (&nodes.members[0], &nodes.members[1]);
    frozen.freeze();
    stopped.stop();
    let riak = Riak::lazy(nodes.config([frozen.addr(), stopped.addr()], "timeout=3s")).unwrap();
    let restart = async {
        sleep(Duration::from_millis(500)).await;
        stopped.restart().await.unwrap();
    };
    tokio::join!(riak.kv().put(put("k", "v")), restart).0.unwrap();
}

/// A release of Riak, and a function that takes from a node the requests that its build lacks.
type Build = (&'static str, fn(&Node));

/// With cluster ids, without `riak_repl`, and older than ids.
const BUILDS: [Build; 3] = [
    ("3.2.3", |_| ()),
    ("3.2.3", |node| refuse(node, MessageCode::RpbReplGetClusterIdReq)),
    ("2.2.3", |node| refuse(node, MessageCode::RpbMembershipReq)),
];

/// Starts three members and an empty node for each build, and for each set of permissions.
async fn nodes_of_all_kinds() -> Vec<Nodes> {
    let mut all = Vec::new();
    for (version, build) in BUILDS {
        for restrict in [|_: &Node| (), deny_preflists, hide_peers] {
            let nodes = Nodes::start_with(3, || Node::builder().version(version)).await;
            for node in nodes.members.iter().chain([&nodes.empty]) {
                build(node);
                restrict(node);
            }
            all.push(nodes);
        }
    }
    all
}

#[tokio::test(start_paused = true)]
async fn an_empty_node_gets_no_calls_if_the_client_starts_while_the_members_are_down() {
    for nodes in nodes_of_all_kinds().await {
        nodes.members.iter().for_each(Node::stop);
        for listed in [2, 3] {
            let config = nodes.config(nodes.all()[..listed].to_vec(), "timeout=2s");
            for riak in [Riak::connect(&config).await.unwrap(), Riak::lazy(&config).unwrap()] {
                let started = Instant::now();
                let error = riak.kv().put(put("k", "v")).await.unwrap_err();
                assert!(started.elapsed() > Duration::from_secs(1), "the call waits for the members");
                assert!(!error.may_have_been_applied() && error.is_retryable(), "{error}");
                assert!(error.to_string().contains("the node may be empty"), "{error}");
                assert!(error.to_string().contains(ADVICE_ABOUT_OFF), "{error}");
                riak.kv().get(get()).await.unwrap_err();
            }
        }
        assert!(nodes.empty.store().is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn the_last_member_that_is_up_gets_the_calls_of_a_new_client() {
    for nodes in nodes_of_all_kinds().await {
        nodes.members[1..].iter().for_each(Node::stop);
        write_for_a_while(&Riak::lazy(nodes.config(nodes.members.addrs(), "timeout=2s")).unwrap()).await;
    }
}

/// Both nodes list only themselves as members that are up.
#[tokio::test(start_paused = true)]
async fn an_empty_node_and_the_last_member_make_no_majority_if_the_user_may_not_tell_them_apart() {
    for (_, build) in &BUILDS[..2] {
        let mut nodes = Nodes::start(3).await;
        nodes.empty = Node::builder().network(&nodes.network).node_name("new@127.0.0.1").start().await.unwrap();
        for node in [&nodes.empty, &nodes.members[0]] {
            build(node);
            deny_preflists(node);
            node.fail_at_random(
                MessageCode::RpbGetReq,
                "Permission denied: User 'shop' does not have 'riak_kv.get'",
                ALWAYS,
            );
        }
        nodes.members[1..].iter().for_each(Node::stop);
        let riak = Riak::connect(nodes.config(nodes.all()[..3].to_vec(), "timeout=1s")).await.unwrap();
        let error = riak.kv().put(put("k", "v")).await.unwrap_err().to_string();
        assert!(error.contains("the permission riak_kv.get_preflist"), "{error}");
        assert!(nodes.empty.store().is_empty());
    }
}

/// Each new installation of Riak has the same name, so that name does not show that two addresses lead to one node.
#[tokio::test(start_paused = true)]
async fn empty_nodes_with_the_default_name_make_no_majority() {
    for (version, build) in BUILDS {
        let nodes = Nodes::start_with(3, || Node::builder().version(version)).await;
        let other = Node::builder().version(version).network(&nodes.network).start().await.unwrap();
        [&nodes.empty, &other].into_iter().for_each(build);
        nodes.members.iter().for_each(Node::stop);
        let listed = [nodes.empty.addr(), other.addr(), nodes.members[0].addr()];
        let riak = Riak::connect(nodes.config(listed, "timeout=1s")).await.unwrap();
        let error = riak.kv().put(put("k", "v")).await.unwrap_err();
        assert_matches!(error.cause(), CallError::NotSent(NotSent::MayBeEmpty), "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_single_node_with_a_name_of_its_own_gets_calls_at_two_addresses() {
    for (version, build) in BUILDS {
        let nodes = Nodes::start_with(1, || Node::builder().version(version).node_name("db@10.0.0.1")).await;
        build(&nodes.members[0]);
        let links = nodes.links(0);
        let listed = [nodes.members[0].addr(), links[0].addr()];
        write_for_a_while(&Riak::connect(nodes.config(listed, "timeout=1s")).await.unwrap()).await;
    }
}

/// The second address stands for a host name, which the client calls again while the node is down.
#[tokio::test(start_paused = true)]
async fn a_discovered_single_node_with_the_default_name_gets_calls_after_a_restart() {
    for (version, build) in BUILDS {
        let nodes = Nodes::start_with(1, || Node::builder().version(version)).await;
        let node = &nodes.empty;
        build(node);
        let host_name = Proxy::in_network(&nodes.network, node.addr(), 7).unwrap();
        let riak = Riak::lazy(nodes.config([host_name.addr()], "timeout=1s")).unwrap();
        riak.carrier().keep_discovering(Arc::new(Dns::new([Address::from(node.addr())])), Duration::from_secs(60));
        write_for_a_while(&riak).await;
        node.stop();
        for _ in 0..10 {
            riak.kv().put(put("k", "v")).await.unwrap_err();
        }
        node.restart().await.unwrap();
        // Without ids, the two addresses may be two empty nodes, until the next query of DNS removes the host name.
        let restarted_at = Instant::now();
        while riak.kv().put(put("k", "v")).await.is_err() {
            assert!(restarted_at.elapsed() < Duration::from_secs(70));
            sleep(Duration::from_secs(1)).await;
        }
        write_for_a_while(&riak).await;
    }
}

#[tokio::test(start_paused = true)]
async fn without_ids_an_empty_node_is_recognised_by_its_peers() {
    for (version, build) in BUILDS {
        let mut nodes = Nodes::start_with(4, || Node::builder().version(version)).await;
        nodes.members.iter().chain([&nodes.empty]).for_each(build);
        let riak = Riak::connect(nodes.config(nodes.all(), "")).await.unwrap();
        nodes.assert_members_get_all_writes(&riak).await;
        assert!(riak.stats().nodes[0].is_outside);

        // A member loses its data between two inquiries.
        nodes.members[0].stop();
        let builder = Node::builder().version(version).network(&nodes.network);
        nodes.empty = builder.bind(nodes.members[0].addr()).start().await.unwrap();
        build(&nodes.empty);
        sleep(Duration::from_secs(6)).await;
        nodes.assert_members_get_all_writes(&riak).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_server_without_preference_lists_gets_calls_while_the_other_one_is_down() {
    use MessageCode::{RpbGetBucketKeyPreflistReq, RpbGetServerInfoReq, RpbMembershipReq};
    let nodes = Nodes::start(2).await;
    for code in [RpbGetServerInfoReq, RpbGetBucketKeyPreflistReq, RpbMembershipReq] {
        refuse(&nodes.members[0], code);
    }
    nodes.members[1].stop();
    write_for_a_while(&Riak::lazy(nodes.config(nodes.members.addrs(), "timeout=1s")).unwrap()).await;
}

/// Riak 3.0.0 to 3.0.6 do not return the ids of their clusters.
#[tokio::test(start_paused = true)]
async fn of_two_single_nodes_none_gets_calls_before_or_after_an_upgrade() {
    let old = Nodes::start_with(1, || Node::builder().version("3.0.6")).await;
    let riak = Riak::connect(old.config([old.members[0].addr(), old.empty.addr()], "timeout=1s")).await.unwrap();
    let assert_no_node_gets_calls = async || {
        let error = riak.kv().get(get()).await.unwrap_err();
        assert_matches!(error.cause(), CallError::NotSent(NotSent::MayBeEmpty), "{error}");
    };
    assert_no_node_gets_calls().await;

    let upgrade = async |node: &Node| {
        node.stop();
        Node::builder().network(&old.network).version("3.0.17-nhse").bind(node.addr()).start().await.unwrap()
    };
    let _new = [upgrade(&old.members[0]).await, upgrade(&old.empty).await];
    sleep(Duration::from_secs(6)).await;
    assert_no_node_gets_calls().await;
}

#[tokio::test(start_paused = true)]
async fn an_empty_node_gets_no_writes_while_the_member_is_starting() {
    let nodes = Nodes::start(3).await;
    let member = &nodes.members[0];
    refuse(member, MessageCode::RpbReplGetClusterIdReq);
    refuse(member, MessageCode::RpbPutReq);
    let riak = Riak::connect(nodes.config([nodes.empty.addr(), member.addr()], "timeout=1s")).await.unwrap();
    assert!(!riak.kv().put(put("k", "v")).await.unwrap_err().may_have_been_applied());
    member.stop_failing();
    sleep(Duration::from_hours(1)).await;
    nodes.assert_members_get_all_writes(&riak).await;
}

#[tokio::test(start_paused = true)]
async fn an_empty_node_gets_no_writes_if_all_nodes_start_together_and_it_is_up_first() {
    for millis in (0..1000).step_by(50) {
        let nodes = Nodes::start(3).await;
        nodes.members.iter().chain([&nodes.empty]).for_each(make_starting);
        let riak = Riak::connect(nodes.config(nodes.all(), "timeout=3s")).await.unwrap();
        let end_start = async {
            sleep(Duration::from_millis(millis)).await;
            nodes.empty.stop_failing();
            refuse(&nodes.empty, MessageCode::RpbReplGetClusterIdReq);
        };
        let (result, ()) = tokio::join!(async { riak.kv().put(put("k", "v")).await }, end_start);
        assert!(!result.unwrap_err().may_have_been_applied());
        assert!(nodes.empty.store().is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn an_empty_node_that_starts_with_most_members_gets_no_writes() {
    let nodes = Nodes::start(3).await;
    for node in [&nodes.empty, &nodes.members[1], &nodes.members[2]] {
        refuse(node, MessageCode::RpbReplGetClusterIdReq);
    }
    nodes.assert_members_get_all_writes(&Riak::connect(nodes.config(nodes.all(), "")).await.unwrap()).await;
}

#[tokio::test(start_paused = true)]
async fn calls_succeed_during_a_rolling_upgrade_to_a_build_without_ids() {
    for restrict in [|_: &Node| (), deny_preflists] {
        for listed in [2, 4] {
            let nodes = Nodes::start(4).await;
            nodes.members.iter().for_each(restrict);
            let config = nodes.config(nodes.members.addrs()[..listed].to_vec(), "timeout=1s");
            let riak = Riak::connect(config).await.unwrap();
            for node in nodes.members.iter() {
                node.stop();
                // A write on a connection that is just closing has an unknown outcome.
                sleep(Duration::from_millis(1)).await;
                write_for_a_while(&riak).await;
                refuse(node, MessageCode::RpbReplGetClusterIdReq);
                node.restart().await.unwrap();
                assert_all_nodes_get_writes(&riak).await;
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_single_node_with_two_addresses_gets_calls_after_an_upgrade_to_a_build_without_ids() {
    let nodes = Nodes::start(1).await;
    let link = nodes.links(0).remove(0);
    let riak = Riak::connect(nodes.config([nodes.members[0].addr(), link.addr()], "timeout=1s")).await.unwrap();
    refuse(&nodes.members[0], MessageCode::RpbReplGetClusterIdReq);
    assert_all_nodes_get_writes(&riak).await;
}

/// A node that starts serves objects a little earlier than its id, and an empty one is the first to do so.
#[tokio::test(start_paused = true)]
async fn an_empty_node_gets_no_writes_while_all_nodes_restart() {
    for restrict in [|_: &Node| (), deny_preflists, hide_peers] {
        let mut nodes = Nodes::start(4).await;
        let riak = Riak::connect(nodes.config(nodes.members.addrs(), "timeout=1s")).await.unwrap();
        nodes.members.iter().for_each(Node::stop);
        sleep(Duration::from_secs(6)).await;
        nodes.empty = Node::builder().network(&nodes.network).bind(nodes.members[0].addr()).start().await.unwrap();
        refuse(&nodes.empty, MessageCode::RpbReplGetClusterIdReq);
        restrict(&nodes.empty);
        for node in &nodes.members[1..] {
            make_starting(node);
            node.restart().await.unwrap();
        }
        for _ in 0..10 {
            assert!(!riak.kv().put(put("k", "v")).await.unwrap_err().may_have_been_applied());
        }
        for node in nodes.members.iter() {
            node.stop_failing();
        }
        nodes.assert_members_get_all_writes(&riak).await;
    }
}

#[tokio::test(start_paused = true)]
async fn an_empty_node_gets_no_writes_while_no_restarted_node_names_its_cluster() {
    let mut nodes = Nodes::start(4).await;
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "timeout=1s")).await.unwrap();
    nodes.members.iter().for_each(Node::stop);
    sleep(Duration::from_secs(6)).await;
    nodes.empty = Node::builder().network(&nodes.network).bind(nodes.members[0].addr()).start().await.unwrap();
    for node in nodes.members[1..].iter().chain([&nodes.empty]) {
        refuse(node, MessageCode::RpbReplGetClusterIdReq);
        node.restart().await.unwrap();
    }
    nodes.assert_members_get_all_writes(&riak).await;
}

#[tokio::test(start_paused = true)]
async fn a_member_that_cannot_show_its_peers_gets_calls_while_the_other_one_is_starting() {
    let nodes = Nodes::start_with(3, || Node::builder().version("2.9.10")).await;
    hide_peers(&nodes.members[0]);
    make_starting(&nodes.members[1]);
    write_for_a_while(&Riak::lazy(nodes.config(nodes.members.addrs()[..2].to_vec(), "timeout=1s")).unwrap()).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_that_joins_gets_calls() {
    let mut nodes = Nodes::start(4).await;
    nodes.members[0].stop();
    nodes.empty = Node::builder().network(&nodes.network).bind(nodes.members[0].addr()).start().await.unwrap();
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "")).await.unwrap();
    nodes.assert_members_get_all_writes(&riak).await;
    assert!(riak.stats().nodes[0].is_outside);
    nodes.empty.stop();
    nodes.members[0].restart().await.unwrap();
    assert_all_nodes_get_writes(&riak).await;
}

/// The empty node is the only one that has responded when half of the read's time is over.
#[tokio::test(start_paused = true)]
async fn an_early_read_does_not_return_the_result_of_an_empty_node() {
    let nodes = Nodes::start(3).await;
    nodes.members[0].store().put(&put("k", "v")).unwrap();
    nodes.empty.set_delay(Duration::from_millis(2600));
    nodes.members.iter().for_each(|node| node.set_delay(Duration::from_secs(3)));
    let riak = Riak::lazy(nodes.config(nodes.all(), "timeout=10s")).unwrap();
    let found = riak.kv().get(get()).await;
    assert_eq!(calls_of_nodes(&riak)[0], 1, "the empty node has got the read");
    assert!(found.is_err() || !found.unwrap().content.is_empty());
}

#[tokio::test(start_paused = true)]
async fn the_breakers_of_an_idle_client_close_after_a_rolling_restart() {
    let nodes = Nodes::start(4).await;
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "")).await.unwrap();
    for (number, node) in nodes.members.iter().enumerate() {
        node.stop();
        sleep(Duration::from_secs(10)).await;
        assert_eq!(riak.stats().nodes[number].breaker, BreakerState::Open);
        node.restart().await.unwrap();
        sleep(Duration::from_secs(10)).await;
        assert!(riak.stats().nodes.iter().all(|node| node.breaker == BreakerState::Closed), "{:#?}", riak.stats());
    }
}

#[tokio::test(start_paused = true)]
async fn without_the_membership_check_no_node_is_asked_and_each_gets_calls() {
    let (network, count) = (Network::new(), RequestCount::default());
    let builder = || Node::builder().network(&network).with_service(count.clone());
    let (members, empty) = (builder().nodes(2).start().await.unwrap(), builder().start().await.unwrap());
    let config = in_network(&network, [members.addrs(), vec![empty.addr()]].concat(), "membership_check=off");
    for riak in [Riak::connect(&config).await.unwrap(), Riak::lazy(&config).unwrap()] {
        assert!(riak.stats().nodes.iter().all(|node| !node.is_unconfirmed));
        assert_all_nodes_get_writes(&riak).await;
        count.take();
        sleep(Duration::from_secs(60)).await;
        assert_eq!(count.take(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn slow_nodes_do_not_count_as_down_before_the_first_response() {
    let nodes = Nodes::start(3).await;
    nodes.members.iter().for_each(|node| node.set_delay(Duration::from_millis(2500)));
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "")).await.unwrap();
    assert!(riak.stats().nodes.iter().all(|node| node.breaker == BreakerState::Closed), "{:?}", riak.stats());
}

#[tokio::test(start_paused = true)]
async fn a_nearby_node_of_another_cluster_gets_no_writes() {
    let nodes = Nodes::start(3).await;
    let (links, other) = (nodes.links(20), Node::builder().network(&nodes.network).nodes(3).start().await.unwrap());
    let config = nodes.config([other[0].addr()].into_iter().chain(links.iter().map(Proxy::addr)), "");
    for _ in 0..20 {
        Riak::connect(&config).await.unwrap().kv().put(put("k", "v")).await.unwrap();
    }
    assert!(other[0].store().is_empty());
}

#[tokio::test(start_paused = true)]
async fn nodes_without_cluster_ids_get_calls_while_one_is_stopped() {
    let nodes = Nodes::start(5).await;
    nodes.members.iter().for_each(|node| refuse(node, MessageCode::RpbReplGetClusterIdReq));
    nodes.members[0].stop();
    let started = Instant::now();
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "")).await.unwrap();
    assert!(started.elapsed() < Duration::from_millis(100), "{:?}", started.elapsed());
    nodes.assert_members_get_all_writes(&riak).await;
}

#[tokio::test(start_paused = true)]
async fn a_new_client_succeeds_at_nodes_that_take_a_third_of_its_timeout() {
    let nodes = Nodes::start(4).await;
    nodes.members.iter().for_each(|node| node.set_delay(Duration::from_millis(1100)));
    let config = nodes.config(nodes.members.addrs(), "timeout=3s");
    Riak::connect(&config).await.unwrap().kv().put(put("k", "v")).await.unwrap();
    assert_eq!(Riak::lazy(&config).unwrap().kv().get(get()).await.unwrap().content[0].value, "v");
}

#[tokio::test(start_paused = true)]
async fn a_lazy_client_succeeds_from_far_away() {
    let nodes = Nodes::start(4).await;
    let links = nodes.links(100);
    let config = nodes.config(links.iter().map(Proxy::addr), "timeout=500ms");
    Riak::lazy(&config).unwrap().kv().get(get()).await.unwrap();
    Riak::lazy(&config).unwrap().kv().put(put("k", "v")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn an_unlisted_frozen_member_does_not_delay_a_user_with_few_permissions() {
    let nodes = Nodes::start(4).await;
    nodes.members.iter().for_each(deny_preflists);
    nodes.members[3].freeze();
    for listed in 1..=3 {
        let started = Instant::now();
        let riak =
            Riak::connect(nodes.config(nodes.members.addrs()[..listed].to_vec(), "timeout=500ms")).await.unwrap();
        assert!(started.elapsed() < Duration::from_millis(20), "{:?}", started.elapsed());
        riak.kv().put(put("k", "v")).await.unwrap();
    }
}

/// Counts the requests of all nodes, and leaves them to the nodes' own services.
#[derive(Clone, Default)]
struct RequestCount(Arc<AtomicUsize>);

impl RequestCount {
    fn take(&self) -> usize {
        self.0.swap(0, Ordering::Relaxed)
    }
}

impl Service for RequestCount {
    fn serves(&self, _: u8) -> bool {
        self.0.fetch_add(1, Ordering::Relaxed);
        false
    }

    fn error_frame(&self, _: Option<u8>) -> Option<riak_client::operation::ErrorFrame> {
        None
    }

    async fn call(&self, request: Frame, _: &mut Outbox) -> Result<(), Failure> {
        Err(Failure::unknown_code(request.code))
    }
}

#[tokio::test(start_paused = true)]
async fn a_short_program_and_an_idle_client_make_few_requests() {
    let (network, count) = (Network::new(), RequestCount::default());
    let cluster = Node::builder().network(&network).with_service(count.clone()).nodes(4).start().await.unwrap();
    // A node asks its services several times about each request.
    let (connection, driver) = Connection::new(network.connect(cluster[0].addr()).unwrap(), <_>::default());
    tokio::spawn(driver);
    Riak::over(connection).kv().get(get()).await.unwrap();
    let counts_per_request = count.take();

    let riak = Riak::connect(in_network(&network, cluster.addrs(), "")).await.unwrap();
    riak.kv().get(get()).await.unwrap();
    sleep(Duration::from_secs(1)).await;
    let connections: u64 = riak.stats().nodes.iter().map(|node| node.pool.connects).sum();
    let requests = count.take() / counts_per_request;
    assert!(connections <= 8 && (1..=14).contains(&requests), "{connections} connections, {requests} requests");

    sleep(Duration::from_secs(60)).await;
    assert_eq!(count.take() / counts_per_request, 4 * 12, "each node is asked for its cluster every five seconds");
}

#[tokio::test(start_paused = true)]
async fn the_work_for_calls_at_the_gate_does_not_grow_with_their_number() {
    let mut requests = Vec::new();
    for pause in [100, 2] {
        let (network, count) = (Network::new(), RequestCount::default());
        let cluster = Node::builder().network(&network).with_service(count.clone()).nodes(4).start().await.unwrap();
        let riak = Riak::connect(in_network(&network, cluster.addrs(), "timeout=2s")).await.unwrap();
        cluster.iter().for_each(Node::stop);
        sleep(Duration::from_secs(6)).await;
        for node in cluster.iter() {
            make_starting(node);
            node.restart().await.unwrap();
        }
        cluster[0].freeze();
        let mut calls = JoinSet::new();
        for _ in 0..3000 / pause {
            calls.spawn(count_polls(riak.clone()));
            sleep(Duration::from_millis(pause)).await;
        }
        let most_polls = calls.join_all().await.into_iter().max().unwrap();
        assert!(most_polls <= 10, "a call was woken {most_polls} times");
        requests.push(count.take());
    }
    assert!(requests[1] <= 2 * requests[0], "{requests:?}");
}

/// Makes a write that has to fail, and returns how often its future was polled.
async fn count_polls(riak: Riak) -> usize {
    let (kv, mut polls) = (riak.kv(), 0);
    let mut write = std::pin::pin!(kv.put(put("k", "v")));
    let counted = std::future::poll_fn(|context| {
        polls += 1;
        write.as_mut().poll(context)
    });
    counted.await.unwrap_err();
    polls
}

#[tokio::test(start_paused = true)]
async fn a_call_without_a_deadline_waits_at_the_gate_for_wait_timeout() {
    let nodes = Nodes::start(3).await;
    nodes.members.iter().for_each(Node::freeze);
    let riak = Riak::lazy(nodes.config(nodes.members.addrs(), "wait_timeout=1s&attempts=2")).unwrap();
    let listing = timeout(Duration::from_millis(2100), riak.kv().list_keys(RpbListKeysReq::new("b"))).await;
    assert!(listing.expect("it ends").is_err_and(|error| error.is_timeout()));
}

/// As for a client in a static, which is created without a runtime, and then used by several.
#[test]
fn a_client_outlives_the_runtime_of_a_cancelled_first_call() {
    let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let runtime_of_nodes = tokio::runtime::Runtime::new().unwrap();
    let nodes = runtime_of_nodes.block_on(Nodes::start(3));
    let riak = Riak::lazy(nodes.config(nodes.all(), "attempts=1&timeout=off")).unwrap();

    nodes.members.iter().for_each(Node::freeze);
    runtime().block_on(async { timeout(Duration::from_millis(20), riak.kv().put(put("k", "v"))).await.unwrap_err() });
    nodes.members.iter().for_each(Node::thaw);
    for number in 0..20 {
        runtime().block_on(riak.kv().put(put(number.to_string(), "v"))).unwrap();
    }
    assert!(nodes.empty.store().is_empty());
}

#[tokio::test(start_paused = true)]
async fn close_waits_for_a_call_at_the_gate() {
    let nodes = Nodes::start(3).await;
    nodes.members.iter().for_each(|node| node.set_delay(Duration::from_millis(200)));
    let riak = Riak::lazy(nodes.config(nodes.all(), "")).unwrap();
    let close = async {
        sleep(Duration::from_millis(50)).await;
        riak.close().await;
        assert_eq!(nodes.members[0].store().len(), 1);
    };
    let (written, ()) = tokio::join!(riak.kv().put(put("k", "v")), close);
    written.unwrap();
}

#[tokio::test(start_paused = true)]
async fn close_waits_for_an_early_read() {
    let nodes = Nodes::start(3).await;
    nodes.members.iter().for_each(|node| node.set_delay(Duration::from_millis(1100)));
    let riak = Riak::lazy(nodes.config(nodes.members.addrs(), "timeout=3s")).unwrap();
    let close = async {
        sleep(Duration::from_millis(1600)).await;
        riak.close().await;
    };
    tokio::join!(riak.kv().get(get()), close).0.unwrap();
}

#[tokio::test(start_paused = true)]
async fn the_error_of_a_call_that_has_waited_at_the_gate_says_so() {
    let nodes = Nodes::start(3).await;
    nodes.members.iter().for_each(|node| node.set_delay(Duration::from_millis(400)));
    let riak = Riak::lazy(nodes.config(nodes.members.addrs(), "timeout=500ms")).unwrap();
    let error = riak.kv().put(put("k", "v")).await.unwrap_err();
    assert_matches!(error.cause(), CallError::NotSent(NotSent::Unconfirmed { .. }), "{error:#?}");
    assert!(error.to_string().contains("waited to learn which nodes belong to the cluster"), "{error}");
    assert!(error.to_string().contains(ADVICE_ABOUT_OFF), "{error}");
}

/// The members restart after an upgrade to a build without ids, and an empty node is up first.
#[tokio::test(start_paused = true)]
async fn the_error_beside_an_empty_node_says_when_the_check_may_be_turned_off() {
    let mut nodes = Nodes::start(4).await;
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "timeout=1s")).await.unwrap();
    nodes.members.iter().for_each(Node::stop);
    sleep(Duration::from_secs(6)).await;
    nodes.empty = Node::builder().network(&nodes.network).bind(nodes.members[0].addr()).start().await.unwrap();
    refuse(&nodes.empty, MessageCode::RpbReplGetClusterIdReq);
    for node in &nodes.members[1..] {
        make_starting(node);
        node.restart().await.unwrap();
    }
    let error = riak.kv().put(put("k", "v")).await.unwrap_err().to_string();
    assert!(error.contains(ADVICE_ABOUT_OFF), "{error}");
    assert!(nodes.empty.store().is_empty());
}

#[tokio::test(start_paused = true)]
async fn the_error_names_the_node_on_which_the_cluster_has_been_rebuilt() {
    let nodes = Nodes::start(3).await;
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "timeout=1s")).await.unwrap();
    nodes.members.iter().for_each(Node::stop);
    let rebuilt = Node::builder().network(&nodes.network).bind(nodes.members[2].addr()).start().await.unwrap();
    sleep(Duration::from_secs(10)).await;
    let error = riak.kv().put(put("k", "v")).await.unwrap_err().to_string();
    assert!(error.contains(&rebuilt.addr().to_string()) && error.contains("belongs to another cluster"), "{error}");
    assert!(error.contains(ADVICE_ABOUT_OFF), "{error}");
    assert!(rebuilt.store().is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_member_that_reaches_no_peer_counts_as_down() {
    let nodes = Nodes::start(4).await;
    let riak = Riak::connect(nodes.config(nodes.members.addrs(), "timeout=2s")).await.unwrap();
    nodes.members.isolate(0);
    let (end, mut failures) = (Instant::now() + Duration::from_secs(60), 0);
    for number in (0_u32..).take_while(|_| Instant::now() < end) {
        failures += usize::from(riak.kv().put(put(number.to_string(), "v")).await.is_err());
        sleep(Duration::from_millis(20)).await;
    }
    assert!((1..=9).contains(&failures), "{failures}");
    assert_ne!(riak.stats().nodes[0].breaker, BreakerState::Closed);
}
