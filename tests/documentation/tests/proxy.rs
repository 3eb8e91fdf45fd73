//! Tests the proxy of `riak_client::server` under load, between a client and the in-memory node.
//!
//! The build script copies the program from that documentation.

use std::net::SocketAddr;

use riak_client::client::Connection;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbIndexReq, RpbListKeysReq, RpbPutReq};
use riak_client::riak_services::RiakKv;
use riak_client::{Riak, ServerErrorKind};
use riak_testkit::Node;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

#[allow(dead_code, reason = "the test does not call the program's `serve`")]
#[allow(clippy::needless_pass_by_value, reason = "`map_err` passes errors by value")]
mod page {
    include!(concat!(env!("OUT_DIR"), "/proxy.rs"));

    /// Returns the proxy's service.
    pub(super) fn forward(riak: Riak) -> impl Service {
        Forward(riak)
    }

    /// Serves the proxy in front of a node.
    pub(super) async fn start(node: std::net::SocketAddr) -> std::net::SocketAddr {
        let riak = Riak::connect(node).await.unwrap();
        let listener = super::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(Server::default().serve(listener, Forward(riak)));
        address
    }
}

/// Returns a service that forwards all of Riak's requests.
pub(crate) fn forward(riak: Riak) -> impl riak_client::server::Service {
    page::forward(riak)
}

const KEY_COUNT: usize = 300;

/// Starts a node whose keys are so long that a frame of them fills the proxy's write buffer.
async fn start() -> (Node, SocketAddr) {
    let node = Node::start().await.unwrap();
    for number in 0..KEY_COUNT {
        let put = RpbPutReq { key: Some(key(number).into()), ..RpbPutReq::new("b", RpbContent::new("v")) };
        node.store().put(&put).unwrap();
    }
    let proxy = page::start(node.addr()).await;
    (node, proxy)
}

fn key(number: usize) -> String {
    format!("{number:01000}")
}

/// Returns a query for all keys.
fn all_keys() -> RpbIndexReq {
    RpbIndexReq {
        range_min: Some("0".into()),
        range_max: Some("1".into()),
        ..RpbIndexReq::new("b", "$key", IndexQueryType::Range)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn parallel_requests_and_streams_get_responses() {
    let (_node, proxy) = start().await;
    let riak = Riak::connect(proxy).await.unwrap();
    let mut tasks = JoinSet::new();
    for task in 0..32 {
        let riak = riak.clone();
        tasks.spawn(async move {
            for round in 0..20 {
                let number = (task * 20 + round) % KEY_COUNT;
                let found = riak.kv().get(RpbGetReq::new("b", key(number))).await.unwrap();
                assert_eq!(found.content[0].value, "v");
                if round % 5 == 0 {
                    let mut keys = 0;
                    let mut responses = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap();
                    while let Some(response) = responses.next().await {
                        keys += response.unwrap().keys.len();
                    }
                    assert_eq!(keys, KEY_COUNT);
                }
            }
        });
    }
    while let Some(ended) = tasks.join_next().await {
        ended.unwrap();
    }
}

#[tokio::test]
async fn responses_of_one_connection_have_the_order_of_the_requests() {
    let (_node, proxy) = start().await;
    let connection = Connection::connect(proxy).await.unwrap();
    let kv = RiakKv::new(&connection);
    for _ in 0..20 {
        // The client writes all requests at once. The response to the query is one frame, because it does not ask for a
        // stream.
        let (object, index, missing) = tokio::join!(
            kv.get(RpbGetReq::new("b", key(1))),
            kv.index(all_keys()),
            kv.get(RpbGetReq::new("b", "missing")),
        );
        assert_eq!(object.unwrap().content[0].value, "v");
        assert_eq!(index.unwrap().keys.len(), KEY_COUNT);
        assert_eq!(missing.unwrap().content, []);

        let mut keys = 0;
        let mut responses = kv.index_stream(all_keys()).await.unwrap();
        while let Some(response) = responses.next().await {
            keys += response.unwrap().keys.len();
        }
        assert_eq!(keys, KEY_COUNT);
    }
}

#[tokio::test]
async fn errors_of_the_node_are_forwarded_unchanged() {
    let (_node, proxy) = start().await;
    let riak = Riak::connect(proxy).await.unwrap();
    let get = RpbGetReq { r#type: Some("missing".into()), ..RpbGetReq::new("b", "k") };
    let error = riak.kv().get(get).await.unwrap_err();
    assert!(error.is(ServerErrorKind::NoSuchBucketType), "{error}");
    riak.server().ping().await.unwrap();
}
