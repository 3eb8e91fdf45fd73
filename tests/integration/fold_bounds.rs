//! The bounds of `erase_keys` and `reap_tombs`, which Riak ignores while their flag is false.

use std::assert_matches;
use std::future::ready;
use std::sync::mpsc;

use riak_client::client::{Connection, NotSent, frame};
use riak_client::operation::Request;
use riak_client::riak_kv::rpb_aae_fold_erase_keys_req::ChangeMethod;
use riak_client::riak_kv::{
    RpbAaeFoldEraseKeysReq, RpbAaeFoldEraseKeysReqRef, RpbAaeFoldKeyCountResp, RpbAaeFoldReapTombsReq, RpbKeysCount,
};
use riak_client::riak_services::RiakAae;
use riak_client::{CallError, Checked, Decode, Message, Owned, Riak};
use riak_runtime::server::{Service, unary};
use riak_testkit::Node;

use crate::start_and_connect;

const METHODS: [ChangeMethod; 3] = [ChangeMethod::Job, ChangeMethod::Local, ChangeMethod::Count];

/// Serves one fold, and passes each encoded request to `sender`.
fn recorder<R: Request<Response = RpbAaeFoldKeyCountResp> + Owned>(sender: mpsc::Sender<Vec<u8>>) -> impl Service {
    unary(move |request: R| {
        sender.send(request.encode_to_vec()).unwrap();
        let keys_count = vec![RpbKeysCount::new("dispatched_count", 1)];
        ready(Ok(RpbAaeFoldKeyCountResp { keys_count, ..RpbAaeFoldKeyCountResp::default() }))
    })
}

/// Returns a node, its client, and the folds that reach the node.
async fn start() -> (Node, Riak, mpsc::Receiver<Vec<u8>>) {
    let (sender, received) = mpsc::channel();
    let node = Node::builder()
        .with_service(recorder::<RpbAaeFoldEraseKeysReq>(sender.clone()))
        .with_service(recorder::<RpbAaeFoldReapTombsReq>(sender));
    let (node, riak) = start_and_connect(node).await;
    (node, riak, received)
}

/// Calls `erase_keys`, and `reap_tombs` with the same fields: with the client for programs, with the generated client on a
/// bare connection, and as an encoded body through `Checked`.
async fn erase_and_reap(node: &Node, riak: &Riak, erase: &RpbAaeFoldEraseKeysReq) -> [Result<(), CallError>; 5] {
    let body = erase.encode_to_vec();
    let reap = RpbAaeFoldReapTombsReq::decode(&body).unwrap();
    let connection = Connection::connect(node.addr()).await.unwrap();
    let bare = RiakAae::new(&connection);
    [
        riak.anti_entropy().erase_keys(erase).await.map(drop),
        riak.anti_entropy().reap_tombs(&reap).await.map(drop),
        bare.erase_keys(RpbAaeFoldEraseKeysReqRef::decode(&body).unwrap()).await.map(drop),
        bare.reap_tombs(&reap).await.map(drop),
        frame(&Checked::new(&connection), RpbAaeFoldEraseKeysReq::OPERATION, &body.clone().into()).await.map(drop),
    ]
}

#[tokio::test]
async fn a_bound_that_riak_would_ignore_is_refused() {
    let (node, riak, received) = start().await;
    for change_method in METHODS {
        let all =
            || RpbAaeFoldEraseKeysReq { bucket: "b".into(), change_method, job_id: Some(1), ..Default::default() };
        let by_key = || RpbAaeFoldEraseKeysReq { key_range: true, ..all().with_start_key("a").with_end_key("z") };
        let by_time = || RpbAaeFoldEraseKeysReq { modified_range: true, ..all() };
        for (request, cause) in [
            (all().with_start_key("a"), "`key_range` is false"),
            (all().with_start_key("").with_end_key("z"), "`key_range` is false"),
            (RpbAaeFoldEraseKeysReq { id_filter: vec![0], ..all() }, "`segment_filter` is false"),
            (all().with_last_mod_start(1), "`modified_range` is false"),
            (all().with_last_mod_start(0).with_last_mod_end(9), "`modified_range` is false"),
            (by_key().with_last_mod_end(9), "`modified_range` is false"),
            (by_time(), "`modified_range` needs both"),
            (by_time().with_last_mod_start(0), "`modified_range` needs both"),
            (by_time().with_last_mod_end(9), "`modified_range` needs both"),
        ] {
            for result in erase_and_reap(&node, &riak, &request).await {
                let error = result.expect_err(cause);
                assert_matches!(error.cause(), CallError::NotSent(NotSent::Refused { .. }), "{error:?}");
                assert!(error.to_string().contains(cause), "{error}");
            }
        }
    }
    assert_eq!(received.try_iter().count(), 0);
}

#[tokio::test]
async fn other_deletions_are_sent_unchanged() {
    let (node, riak, received) = start().await;
    for change_method in METHODS {
        let all =
            || RpbAaeFoldEraseKeysReq { bucket: "b".into(), change_method, job_id: Some(1), ..Default::default() };
        for request in [
            all(),
            all().with_start_key("").with_end_key("").with_last_mod_start(0).with_last_mod_end(0),
            RpbAaeFoldEraseKeysReq { key_range: true, ..all().with_start_key("a").with_end_key("z") },
            RpbAaeFoldEraseKeysReq { segment_filter: true, id_filter: vec![0, 7], ..all() },
            RpbAaeFoldEraseKeysReq { modified_range: true, ..all().with_last_mod_start(0).with_last_mod_end(9) },
            RpbAaeFoldEraseKeysReq { modified_range: true, ..all().with_last_mod_start(0).with_last_mod_end(0) },
        ] {
            for result in erase_and_reap(&node, &riak, &request).await {
                result.unwrap();
                assert_eq!(received.try_recv().unwrap(), request.encode_to_vec());
            }
        }
    }
}

#[tokio::test]
async fn a_proxy_forwards_a_frame_whatever_its_bounds_are() {
    let (node, _riak, received) = start().await;
    let body = RpbAaeFoldEraseKeysReq::default().with_start_key("a").encode_to_vec();
    let connection = Connection::connect(node.addr()).await.unwrap();
    frame(&connection, RpbAaeFoldEraseKeysReq::OPERATION, &body.clone().into()).await.unwrap();
    assert_eq!(received.try_recv().unwrap(), body);
}
