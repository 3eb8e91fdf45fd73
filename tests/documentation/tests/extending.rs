//! Tests the example of `docs/extending-riak.md`: requests that only some nodes have.
//!
//! The build script copies the program from the page. The program has a test of its own, which runs here, too.

use riak_client::Riak;
use riak_client::riak_kv::RpbGetReq;
use riak_client::server::{Server, Service, unary};
use riak_testkit::Node;
use tokio::net::TcpListener;

#[allow(dead_code, reason = "the test does not call the program's `main`, which needs a real node")]
#[allow(clippy::default_trait_access, reason = "the page ends struct literals in the shortest way")]
mod page {
    include!(concat!(env!("OUT_DIR"), "/extending.rs"));
    include!(concat!(env!("OUT_DIR"), "/extending_deadline.rs"));

    /// Returns a service that responds to one of the page's requests: each bucket has seven keys.
    pub(super) fn seven_keys() -> impl super::Service {
        super::unary(|_: CountKeysReq| async { Ok(generated::acme::CountKeysResp::new(7)) })
    }

    /// Counts the keys in the bucket `users`, with the function on the page.
    pub(super) async fn count(riak: &Riak) -> u64 {
        count_users(riak).await.unwrap()
    }

    include!(concat!(env!("OUT_DIR"), "/extending_test.rs"));
}

#[tokio::test]
async fn a_proxy_serves_one_request_and_forwards_the_others() {
    let node = Node::start().await.unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let forward = crate::proxy::forward(Riak::connect(node.addr()).await.unwrap());
    tokio::spawn(Server::default().serve(listener, (page::seven_keys(), forward)));

    let riak = Riak::connect(address).await.unwrap();
    assert_eq!(page::count(&riak).await, 7);
    assert_eq!(riak.kv().get(RpbGetReq::new("users", "ada")).await.unwrap().content, []);
}
