//! The first call of a client: it reaches no node outside of the cluster, and starts discovery.

use std::time::Duration;

use riak_client::client::Node as NodeAddress;
use riak_client::{CallError, ConnectError, Riak};
use riak_testkit::{Network, Node};
use tokio::time::{Instant, sleep};

use crate::in_memory::config_with_login;
use crate::{in_network, put};

#[tokio::test(start_paused = true)]
async fn the_first_write_goes_to_no_empty_node() {
    for member_delay in [0, 150] {
        let network = Network::new();
        let cluster = Node::builder().network(&network).nodes(3).start().await.unwrap();
        let empty = Node::builder().network(&network).seed(9).start().await.unwrap();
        cluster.iter().for_each(|node| node.set_delay(Duration::from_millis(member_delay)));
        let config = in_network(&network, [vec![empty.addr()], cluster.addrs()].concat(), "");
        for number in 0..20 {
            let riak =
                if number % 2 == 0 { Riak::connect(&config).await.unwrap() } else { Riak::lazy(&config).unwrap() };
            riak.kv().put(put(number.to_string(), "v")).await.unwrap();
            let outside: Vec<bool> = riak.stats().nodes.iter().map(|node| node.is_outside).collect();
            assert_eq!(outside, [true, false, false, false]);
        }
        assert!(empty.store().is_empty(), "members respond after {member_delay} ms");
    }
}

#[tokio::test(start_paused = true)]
async fn the_first_write_goes_to_no_empty_node_if_the_client_starts_before_the_nodes() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(3).start().await.unwrap();
    let empty = Node::builder().network(&network).start().await.unwrap();
    let config = in_network(&network, [vec![empty.addr()], cluster.addrs()].concat(), "timeout=10s");
    for number in 0..20 {
        let nodes = || cluster.iter().chain([&empty]);
        nodes().for_each(Node::stop);
        let restart = async {
            sleep(Duration::from_millis(2010 + 37 * number)).await;
            for node in nodes() {
                node.restart().await.unwrap();
            }
        };
        let write = async {
            let riak =
                if number % 2 == 0 { Riak::connect(&config).await.unwrap() } else { Riak::lazy(&config).unwrap() };
            riak.kv().put(put(number.to_string(), "v")).await.unwrap();
        };
        tokio::join!(restart, write);
        assert!(empty.store().is_empty(), "{number}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_lone_node_is_given_up_for_a_member_that_responds_later() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(3).start().await.unwrap();
    let empty = Node::builder().network(&network).start().await.unwrap();
    cluster[0].freeze();
    let riak = Riak::connect(in_network(&network, [empty.addr(), cluster[0].addr()], "")).await.unwrap();
    sleep(Duration::from_secs(3)).await;
    cluster[0].thaw();
    sleep(Duration::from_secs(6)).await;
    assert_eq!(riak.stats().nodes.iter().map(|node| node.is_outside).collect::<Vec<_>>(), [true, false]);
}

#[tokio::test(start_paused = true)]
async fn a_frozen_or_stopped_node_hardly_delays_the_first_write() {
    for fail in [Node::freeze, Node::stop] {
        let network = Network::new();
        let cluster = Node::builder().network(&network).nodes(4).start().await.unwrap();
        let lone = Node::builder().network(&network).start().await.unwrap();
        fail(&cluster[0]);
        let lists = [(cluster.addrs(), 0), (cluster.addrs()[..2].to_vec(), 25), (vec![lone.addr()], 0)];
        for (nodes, max_millis) in lists {
            let config = in_network(&network, nodes, "");
            for is_lazy in [false, true] {
                let started = Instant::now();
                let riak = if is_lazy { Riak::lazy(&config).unwrap() } else { Riak::connect(&config).await.unwrap() };
                riak.kv().put(put("k", "v")).await.unwrap();
                assert!(started.elapsed() <= Duration::from_millis(max_millis), "{:?}", started.elapsed());
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn connecting_to_frozen_or_slow_nodes_ends_with_the_timeout() {
    for fail in [Node::freeze, |node: &Node| node.set_delay(Duration::from_millis(60))] {
        let network = Network::new();
        let cluster = Node::builder().network(&network).nodes(2).start().await.unwrap();
        cluster[0].freeze();
        fail(&cluster[1]);
        let started = Instant::now();
        Riak::connect(in_network(&network, cluster.addrs(), "timeout=100ms")).await.unwrap();
        assert!(started.elapsed() <= Duration::from_millis(102), "{:?}", started.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn connecting_to_nodes_that_are_all_frozen_takes_a_second_or_half_of_the_timeout() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(4).start().await.unwrap();
    for (options, max_millis) in [("", 1010), ("timeout=2s", 1010), ("timeout=5s", 2510)] {
        cluster.iter().for_each(Node::freeze);
        let started = Instant::now();
        let riak = Riak::connect(in_network(&network, cluster.addrs(), options)).await.unwrap();
        assert!(started.elapsed() <= Duration::from_millis(max_millis), "{:?}", started.elapsed());
        cluster.iter().for_each(Node::thaw);
        riak.kv().put(put("k", "v")).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn the_error_of_connecting_tells_the_time_of_the_whole_call() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(2).start().await.unwrap();
    cluster.iter().for_each(Node::stop);
    for listed in [1, 2] {
        let started = Instant::now();
        let error = Riak::connect(in_network(&network, cluster.addrs()[..listed].to_vec(), "timeout=5s")).await;
        let Err(ConnectError::Call(CallError::Tried(tried))) = error else { panic!("{error:?}") };
        assert_eq!(
            tried.attempts().iter().map(|attempt| attempt.after).collect::<Vec<_>>(),
            vec![started.elapsed(); listed]
        );
        assert!(tried.to_string().contains("after 5.0s") && tried.to_string().contains("refused"), "{tried}");
    }
}

#[tokio::test(start_paused = true)]
async fn discovery_finds_all_nodes_soon_although_a_login_takes_longer_than_the_timeout() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(4).start().await.unwrap();
    let url = format!("{}?discover=membership&timeout=1s", cluster[0].url());
    let riak = Riak::lazy(config_with_login(network, &url, Duration::from_millis(1200))).unwrap();
    assert!(riak.server().ping().await.unwrap_err().is_timeout());
    sleep(Duration::from_secs(3)).await;
    assert_eq!(riak.carrier().nodes().len(), 4);
}

#[tokio::test(start_paused = true)]
async fn a_lazy_client_discovers_from_its_first_call() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(3).start().await.unwrap();
    let riak = Riak::lazy(in_network(&network, [cluster[0].addr()], "discover=membership")).unwrap();
    sleep(Duration::from_secs(10)).await;
    assert_eq!(cluster[0].connections(), 0);
    riak.server().ping().await.unwrap();
    sleep(Duration::from_secs(1)).await;
    assert_eq!(riak.carrier().nodes(), cluster.addrs().into_iter().map(NodeAddress::from).collect::<Vec<_>>());
}

#[tokio::test(start_paused = true)]
async fn a_node_that_starts_while_the_members_are_down_gets_no_write_before_it_has_named_its_cluster() {
    for options in ["", "timeout=1s"] {
        let network = Network::new();
        let cluster = Node::builder().network(&network).nodes(3).start().await.unwrap();
        let empty = Node::builder().network(&network).start().await.unwrap();
        empty.stop();
        let config = in_network(&network, [cluster.addrs(), vec![empty.addr()]].concat(), options);
        let riak = Riak::connect(config).await.unwrap();
        sleep(Duration::from_secs(2)).await;
        cluster.iter().for_each(Node::stop);
        empty.restart().await.unwrap();
        for _ in 0..5 {
            assert!(!riak.kv().put(put("k", "v")).await.unwrap_err().may_have_been_applied());
        }
        assert!(empty.store().is_empty(), "{options}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_member_that_starts_while_the_others_are_down_gets_the_next_write() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(5).start().await.unwrap();
    cluster[0].stop();
    let riak = Riak::connect(in_network(&network, cluster.addrs()[..3].to_vec(), "timeout=1s")).await.unwrap();
    sleep(Duration::from_secs(2)).await;
    cluster[1..3].iter().for_each(Node::stop);
    cluster[0].restart().await.unwrap();
    riak.kv().put(put("k", "v")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn nodes_that_are_too_slow_to_name_their_cluster_get_calls() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(2).start().await.unwrap();
    cluster.iter().for_each(|node| node.set_delay(Duration::from_millis(1500)));
    let riak = Riak::lazy(in_network(&network, cluster.addrs(), "")).unwrap();
    riak.kv().put(put("k", "v")).await.unwrap();
}
