//! Requests of the replication between clusters, whose format depends on the release.

use riak_client::riak_repl::RpbReplGetReq;
use riak_runtime::client::{CallExt, Checked};
use riak_runtime::{Coded, Message};
use riak_testkit::Node;

use crate::server::{Server, empty_response};

async fn start(version: &'static str) -> Server {
    Server::of(Node::builder().version(version), &[RpbReplGetReq::CODE], Box::new(empty_response)).await
}

#[tokio::test(start_paused = true)]
async fn a_request_gets_the_format_of_the_release_once() {
    let request = RpbReplGetReq::new("b", "k", "cluster");
    for (version, prefix) in [("2.9.10", &[][..]), ("3.4.2", &[RpbReplGetReq::CODE])] {
        let server = start(version).await;
        for client in server.clients() {
            client.call(&request).await.unwrap();
            Checked::new(Checked::new(&client.carrier)).call(&request).await.unwrap();
            let bodies: Vec<_> = server.take().iter().map(|frame| frame.body.to_vec()).collect();
            assert_eq!(bodies, vec![[prefix, &request.encode_to_vec()].concat(); 2], "{client:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_release_that_crashes_on_both_formats_gets_neither() {
    let server = start("3.0.6").await;
    for client in server.clients() {
        assert!(client.refusal(&RpbReplGetReq::new("b", "k", "cluster")).await.contains("upgrade the node"));
    }
    assert_eq!(server.take(), []);
}
