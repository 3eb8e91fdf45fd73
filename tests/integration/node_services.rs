//! The node as a part of a test: additional services, several nodes on one store, and shutdown.
//!
//! After its end, a node has no open connections and no tasks.

use std::time::Duration;

use riak_client::client::Connection;
use riak_client::riak::rpb_bucket_props::SyncOnWrite;
use riak_client::riak::{RpbBucketProps, RpbGetBucketReq, RpbSetBucketReq};
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbGetReq, RpbGetResp, RpbIndexReq, RpbIndexResp, RpbSetClientIdReq};
use riak_client::riak_services::{RiakKvServer, RiakKvService};
use riak_client::{Message, MessageCode, Riak};
use riak_runtime::operation::ErrorFrame;
use riak_runtime::server::{ErrorReply, Failure, Outbox, ServerConfig, Service};
use riak_runtime::{Blob, Frame};
use riak_testkit::{Node, ReservedAddr, Store};
use tokio::net::TcpStream;

use crate::replay::peer::Peer;
use crate::{put, start_and_connect};

/// Echoes the body of requests with the code 199, which no message of Riak has.
struct Echo;

impl Service for Echo {
    fn serves(&self, code: u8) -> bool {
        code == 199
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        None
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        outbox.frame(198, &request.body)
    }
}

/// Responds to every get with an overload error.
struct OverloadedService;

impl RiakKvServer for OverloadedService {
    async fn get(&self, _: RpbGetReq) -> Result<RpbGetResp, Failure> {
        Err(ErrorReply::new("overload").into())
    }
}

#[tokio::test]
async fn custom_services_share_the_connection_with_riaks_services() {
    let node = Node::builder().with_service(Echo).start().await.unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    for _ in 0..3 {
        let echoed = peer.request(&Frame { code: 199, body: "hello".into() }).await;
        assert_eq!(echoed, Some(Frame { code: 198, body: "hello".into() }));
        peer.expect_idle("between").await;
    }
}

#[tokio::test]
async fn a_custom_service_can_replace_the_nodes_responses() {
    let node = Node::builder().with_service(RiakKvService(OverloadedService)).with_service(Echo).start().await.unwrap();
    node.store().put(&put("k", "v")).unwrap();
    let riak = Riak::connect(node.addr()).await.unwrap();
    let error = riak.kv().get(&RpbGetReq::new("b", "k")).await.unwrap_err();
    assert!(error.to_string().contains("overload"), "{error}");
    riak.server().ping().await.unwrap();
}

#[tokio::test]
async fn injected_errors_replace_the_next_responses_of_any_connection() {
    let node = Node::builder().with_service(Echo).start().await.unwrap();
    let (mut one, mut other) = (Peer::connect(node.addr()).await, Peer::connect(node.addr()).await);
    let get = Frame { code: 9, body: RpbGetReq::new("b", "k").encode_to_vec().into() };
    node.fail_next(MessageCode::RpbGetReq, "overload", 2);
    let error = Some(Frame { code: 0, body: b"\x0a\x08overload\x10\x00".into() });
    for peer in [&mut one, &mut other] {
        assert_eq!(peer.request(&get).await, error);
    }
    assert_eq!(one.request(&get).await, Some(Frame { code: 10, body: Blob::new() }));

    // A code that the node does not serve.
    node.fail_next(MessageCode::RpbSearchQueryReq, "overload", 1);
    let query = Frame { code: 27, body: Blob::new() };
    assert_eq!(other.request(&query).await, error);
    assert_ne!(other.request(&query).await, error);
}

#[tokio::test]
async fn client_ids_belong_to_their_connection() {
    let node = Node::start().await.unwrap();
    let (one, two) = (Riak::connect(node.addr()).await.unwrap(), Riak::connect(node.addr()).await.unwrap());
    one.server().set_client_id(&RpbSetClientIdReq::new("me")).await.unwrap();
    assert_eq!(one.server().get_client_id().await.unwrap().client_id, "me");
    assert_eq!(two.server().get_client_id().await.unwrap().client_id, [0; 4]);
}

#[tokio::test]
async fn nodes_on_one_store_look_like_a_cluster() {
    let store = Store::new();
    let reserved = ReservedAddr::new().unwrap();
    let one = Node::builder().bind(reserved.addr()).store(store.clone()).node_name("one@x").start().await.unwrap();
    let two = Node::builder().store(store.clone()).node_name("two@x").start().await.unwrap();
    let riak = Riak::connect(one.addr()).await.unwrap();
    riak.kv().put(&put("k", "v")).await.unwrap();
    let riak = Riak::connect(two.addr()).await.unwrap();
    assert_eq!(riak.kv().get(&RpbGetReq::new("b", "k")).await.unwrap().content.len(), 1);
    assert_eq!(riak.server().get_server_info().await.unwrap().node, Some(Blob::from("two@x")));
    // A new node can continue with the store.
    let addr = one.addr();
    one.shutdown().await;
    let one = Node::builder().store(store).bind(addr).start().await.unwrap();
    assert_eq!(one.store().keys("default", "b"), ["k"]);
}

#[tokio::test]
async fn shutting_down_or_dropping_a_node_closes_all_its_connections() {
    // The grace period is the time in which a client may close its side.
    let config = ServerConfig::new().grace(Duration::from_millis(100));
    let reserved = ReservedAddr::new().unwrap();
    let node = Node::builder().bind(reserved.addr()).server_config(config).start().await.unwrap();
    let addr = node.addr();
    let idle = Connection::connect(addr).await.unwrap();
    assert!(Riak::over(idle).server().ping().await.is_ok());
    let mut peer = Peer::connect(addr).await;
    peer.expect_idle("before").await;
    assert!(node.connections() >= 1);
    node.shutdown().await;
    peer.expect_closed("after the shutdown").await;
    assert!(TcpStream::connect(addr).await.is_err());

    let node = Node::start().await.unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    peer.expect_idle("before").await;
    drop(node);
    peer.expect_closed("after the drop").await;
}

#[tokio::test]
async fn a_dropped_node_can_be_replaced_at_once() {
    let reserved = ReservedAddr::new().unwrap();
    let mut node = Node::builder().bind(reserved.addr()).start().await.unwrap();
    node.store().put(&put("k", "v")).unwrap();
    let riak = Riak::connect(node.addr()).await.unwrap();
    for _ in 0..20 {
        riak.server().ping().await.unwrap();
        let (addr, store) = (node.addr(), node.store().clone());
        drop(node);
        node = Node::builder().bind(addr).store(store).start().await.unwrap();
        assert_eq!(riak.kv().get(&RpbGetReq::new("b", "k")).await.unwrap().content.len(), 1);
    }
    let error = Node::builder().bind(node.addr()).start().await.unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::AddrInUse);
}

/// Linux chooses among 7,000 ports for such listeners, so without a reservation, about 14 of them would get one of these.
#[cfg(target_os = "linux")]
#[tokio::test]
async fn no_listener_gets_a_reserved_port_or_that_of_a_stopped_node() {
    let (node, cluster) = (Node::start().await.unwrap(), Node::builder().nodes(3).start().await.unwrap());
    let reserved = ReservedAddr::new().unwrap();
    let error = TcpStream::connect(reserved.addr()).await.unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::ConnectionRefused);
    let mut addresses = vec![reserved.addr()];
    for node in cluster.iter().chain([&node]) {
        node.stop();
        addresses.push(node.addr());
    }
    for _ in 0..20_000 {
        // Lets the tasks of the stopped nodes end.
        tokio::task::yield_now().await;
        let chosen = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        assert!(!addresses.contains(&chosen), "{chosen}");
    }
    node.restart().await.unwrap();
}

#[tokio::test]
async fn a_frozen_node_responds_before_it_shuts_down() {
    let node = Node::start().await.unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    peer.expect_idle("before").await;
    node.freeze();
    peer.send(&Frame { code: 1, body: Blob::new() }).await;
    tokio::time::sleep(Duration::from_millis(50)).await;
    let response = async move { assert_eq!(peer.read().await, Some(Frame { code: 2, body: Blob::new() })) };
    tokio::join!(node.shutdown(), response);
}

/// Each `#[tokio::test]` has a runtime of its own, and its nodes stop when that runtime ends.
#[test]
fn a_node_whose_runtime_has_ended_can_be_started_again() {
    let runtime = || tokio::runtime::Runtime::new().unwrap();
    let node = runtime().block_on(Node::start()).unwrap();
    node.store().put(&put("k", "v")).unwrap();
    runtime().block_on(async {
        assert!(TcpStream::connect(node.addr()).await.is_err());
        node.restart().await.unwrap();
        let riak = Riak::connect(node.addr()).await.unwrap();
        assert_eq!(riak.kv().get(&RpbGetReq::new("b", "k")).await.unwrap().content.len(), 1);
    });
}

#[test]
fn node_types_are_send_and_sync() {
    fn assert_send_sync<T: Send + Sync + 'static>(_: &T) {}
    assert_send_sync(&Node::builder());
    assert_send_sync(&Node::builder().with_service(Echo).start());
    assert_send_sync(&Store::new());
}

/// Riak 3.2.3 ignores these properties.
#[tokio::test]
async fn the_newest_properties_are_stored() {
    let (_node, riak) = start_and_connect(Node::builder()).await;
    let props = RpbBucketProps {
        node_confirms: Some(2),
        sync_on_write: Some(SyncOnWrite::All),
        aae_tree_exclude: Some(true),
        ..RpbBucketProps::default()
    };
    riak.buckets().set_props(RpbSetBucketReq::new("b", props.clone())).await.unwrap();
    let found = riak.buckets().get_props(RpbGetBucketReq::new("b")).await.unwrap().props;
    let newest = |props: &RpbBucketProps| (props.node_confirms, props.sync_on_write, props.aae_tree_exclude);
    assert_eq!(newest(&found), newest(&props));
}

/// After a stream that has failed in the middle, Riak does not reset the connection's count of results, so it never
/// recognizes a full page again.
#[tokio::test]
async fn after_a_failed_stream_pages_of_the_connection_have_no_continuation() {
    let builder = Node::builder().part_size(2).part_time(Duration::from_millis(10));
    let node = builder.start().await.unwrap();
    for key in ["a", "b", "c", "d", "e"] {
        node.store().put(&put(key, "v")).unwrap();
    }
    let page = RpbIndexReq {
        key: Some("b".into()),
        stream: Some(true),
        max_results: Some(4),
        ..RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq)
    };
    let broken = RpbIndexReq { timeout: Some(15), ..page.clone() };
    let mut one = Peer::connect(node.addr()).await;
    let mut other = Peer::connect(node.addr()).await;
    assert!(last_response(&mut one, &page).await.unwrap().continuation.is_some());
    assert_eq!(last_response(&mut one, &broken).await, None);
    assert_eq!(last_response(&mut one, &page).await.unwrap().continuation, None);
    assert!(last_response(&mut other, &page).await.unwrap().continuation.is_some());
}

/// Returns the last response of a stream; `None` if that is an error.
async fn last_response(peer: &mut Peer, query: &RpbIndexReq) -> Option<RpbIndexResp> {
    peer.send(&Frame { code: 25, body: query.encode_to_vec().into() }).await;
    loop {
        let frame = peer.read().await.unwrap();
        if frame.code == 0 {
            return None;
        }
        let response: RpbIndexResp = frame.decode().unwrap();
        if response.done == Some(true) {
            return Some(response);
        }
    }
}
