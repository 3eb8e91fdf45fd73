//! A listed node that has not joined the cluster, and the requests with which a cluster tests its nodes.

use std::sync::Barrier;
use std::time::Duration;

use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
use riak_runtime::client::{CallExt, Cluster, ClusterConfig, Node as Address};
use riak_runtime::{Blob, Frame, Request, RiakMessage};
use riak_testkit::{Network, Node};
use tokio::time::sleep;

use crate::clients::{Carrier, Client, INTERFACES, connector};
use crate::server::Server;

fn put(number: usize) -> RpbPutReq {
    RpbPutReq::new("b", RpbContent::new("v")).with_key(number.to_string())
}

#[tokio::test(start_paused = true)]
async fn a_node_that_has_not_joined_gets_no_write() {
    let network = Network::new();
    let members = Node::builder().network(&network).nodes(3).start().await.unwrap();
    let lone = Node::builder().network(&network).start().await.unwrap();
    for (interface, member_count) in INTERFACES.into_iter().flat_map(|interface| [(interface, 1), (interface, 3)]) {
        let nodes = || [lone.addr()].into_iter().chain(members.addrs()).take(1 + member_count).map(Address::from);
        let connected = Cluster::new(nodes(), connector(&network), ClusterConfig::new());
        connected.connect().await.unwrap();
        for cluster in [
            Cluster::for_riak(nodes(), connector(&network), ClusterConfig::new()),
            Cluster::new(nodes(), connector(&network), ClusterConfig::new()),
            connected,
        ] {
            let client = Client::new(interface, Carrier::Cluster(cluster));
            for number in 0..20 {
                client.call(&put(number)).await.unwrap();
                assert_eq!(client.call(&RpbGetReq::new("b", number.to_string())).await.unwrap().content.len(), 1);
            }
            assert!(lone.store().is_empty(), "{client:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_writes_of_several_threads_and_set_nodes_do_not_race() {
    let network = Network::new();
    let members = Node::builder().network(&network).nodes(3).start().await.unwrap();
    let lone = Node::builder().network(&network).start().await.unwrap();
    let nodes: Vec<Address> = [lone.addr()].into_iter().chain(members.addrs()).map(Address::from).collect();
    let (runtime, barrier) = (tokio::runtime::Handle::current(), Barrier::new(3));
    for number in 0..50 {
        let cluster = Cluster::new(nodes[..3].to_vec(), connector(&network), ClusterConfig::new());
        let write = || {
            barrier.wait();
            // A paused machine can make the write time out, but must not send it to the wrong node.
            _ = runtime.block_on(cluster.call(put(number)));
        };
        std::thread::scope(|scope| {
            scope.spawn(write);
            scope.spawn(write);
            barrier.wait();
            (0..20).for_each(|round| cluster.set_nodes(nodes[..3 + round % 2].to_vec()));
        });
    }
    assert!(lone.store().is_empty() && !members[0].store().is_empty());
}

/// A request of another protocol, which has set `served_by` although it need not.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 232, response = Pong, served_by = "api", retry = "read_only")]
struct OwnPing;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 233)]
struct Pong;

/// The codes of `OwnPing`, and of Riak's ping, release, preference list and cluster id.
const WATCHED_CODES: &[u8] = &[232, 1, 7, 33, 129];

/// Returns the codes that a node receives in ten minutes after `first_call`, while it is listed with a node that is down.
async fn codes_after(config: ClusterConfig, first_call: impl AsyncFnOnce(&Cluster)) -> Vec<u8> {
    let server =
        Server::recording(WATCHED_CODES, |request| Ok(Frame { code: request.code + 1, body: Blob::new() })).await;
    let cluster =
        Cluster::new([server.node.addr().into(), Address::new("127.0.0.1", 1)], connector(&server.network), config);
    first_call(&cluster).await;
    server.take();
    sleep(Duration::from_mins(10)).await;
    server.take().iter().map(|frame| frame.code).collect()
}

#[tokio::test(start_paused = true)]
async fn a_server_of_another_protocol_gets_no_request_of_riak() {
    let codes = codes_after(ClusterConfig::new(), async |cluster| _ = cluster.call(OwnPing).await.unwrap()).await;
    assert!(codes.is_empty(), "{codes:?}");
}

#[tokio::test(start_paused = true)]
async fn riaks_ping_is_sent_unless_the_program_has_set_another() {
    let write = async |cluster: &Cluster| drop(cluster.call(put(0)).await.unwrap());
    let unchecked = || ClusterConfig::new().membership_check(false);
    for (config, ping) in [(unchecked(), 1), (unchecked().ping(OwnPing::OPERATION), 232)] {
        let codes = codes_after(config, write).await;
        assert!(!codes.is_empty() && codes.iter().all(|code| *code == ping), "{codes:?}");
    }
}
