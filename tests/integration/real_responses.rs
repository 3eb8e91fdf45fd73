//! Requests that a real node responds to in an unexpected way, or not at all, and the results that the client returns.
//!
//! The responses are those of a real node of Riak 3.2. Additional services respond to the requests that the in-memory
//! node does not serve.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use riak_client::client::{Call, ConnectionConfig};
use riak_client::operation::Request;
use riak_client::riak_kv::rpb_aae_fold_tree_resp::RpbTreeSize;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::*;
use riak_client::riak_repl::{RpbReplGetClusterIdReq, RpbReplGetClusterIdResp, RpbReplGetReq};
use riak_client::riak_services::RpbPingReq;
use riak_client::{Blob, CallError, Coded, Frame, Message, Riak, ServerErrorKind};
use riak_runtime::operation::ErrorFrame;
use riak_runtime::server::{ErrorReply, Failure, Outbox, Service};
use riak_testkit::Node;
use tokio::time::timeout;

use crate::in_memory::start_in_memory;
use crate::replay::transcript;
use crate::{node_address, start_and_connect};

/// Responds to requests with certain message codes in place of the node.
struct Responder<F>(F, &'static [u8]);

impl<F: Fn(&Frame) -> Result<Frame, Failure> + Send + Sync + 'static> Service for Responder<F> {
    fn serves(&self, code: u8) -> bool {
        self.1.contains(&code)
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        RpbPingReq::OPERATION.error
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        let response = (self.0)(&request)?;
        outbox.frame(response.code, &response.body)
    }
}

fn frame<M: Message + Coded>(message: &M) -> Frame {
    Frame { code: M::CODE, body: message.encode_to_vec().into() }
}

const FOLD_CODES: &[u8] = &[210, 211, 212, 213, 214, 215, 216, 217, 218, 219, 223, 230, 231];

/// Responds like a node that has no objects, or like a node that runs without Tictac AAE. Their responses differ only
/// in the root of the tree.
fn empty_response(request: &Frame, root: &'static [u8]) -> Frame {
    let counts = |of: &'static str| frame(&RpbAaeFoldKeyCountResp::new(of));
    match request.code {
        RpbAaeFoldMergeRootNValReq::CODE => {
            let tree =
                RpbAaeFoldTreeResp { level_one: Some(root.into()), ..RpbAaeFoldTreeResp::new(RpbTreeSize::Large) };
            frame(&tree)
        }
        RpbAaeFoldMergeBranchNValReq::CODE | RpbAaeFoldMergeTreesRangeReq::CODE => {
            frame(&RpbAaeFoldTreeResp::new(RpbTreeSize::Large))
        }
        RpbAaeFoldListBucketsReq::CODE => Frame { code: RpbAaeFoldListBucketsResp::CODE, body: Blob::new() },
        RpbAaeFoldFindKeysReq::CODE => counts("find_keys"),
        RpbAaeFoldObjectStatsReq::CODE => {
            let total = RpbKeysCount::new("total_count", 0);
            frame(&RpbAaeFoldKeyCountResp { keys_count: vec![total], ..RpbAaeFoldKeyCountResp::new("stats") })
        }
        RpbAaeFoldReplKeysReq::CODE
        | RpbAaeFoldRepairKeysReq::CODE
        | RpbAaeFoldReapTombsReq::CODE
        | RpbAaeFoldEraseKeysReq::CODE => {
            let none = RpbKeysCount::new("dispatched_count", 0);
            frame(&RpbAaeFoldKeyCountResp { keys_count: vec![none], ..RpbAaeFoldKeyCountResp::new("erase_keys") })
        }
        _ => frame(&RpbAaeFoldKeyValueResp::new("clock")),
    }
}

/// Makes each fold, and returns their errors.
async fn fold_errors<C: Call>(riak: &Riak<C>) -> Vec<Option<CallError>> {
    let aae = riak.anti_entropy();
    vec![
        aae.merge_root_n_val(&RpbAaeFoldMergeRootNValReq::new(3_u32)).await.err(),
        aae.merge_branch_n_val(&RpbAaeFoldMergeBranchNValReq::new(3_u32)).await.err(),
        aae.merge_trees_range(&RpbAaeFoldMergeTreesRangeReq::default()).await.err(),
        aae.fetch_clocks_n_val(&RpbAaeFoldFetchClocksNValReq::new(3_u32)).await.err(),
        aae.fetch_clocks_range(&RpbAaeFoldFetchClocksRangeReq::default()).await.err(),
        aae.find_keys(&RpbAaeFoldFindKeysReq::default()).await.err(),
        aae.object_stats(&RpbAaeFoldObjectStatsReq::default()).await.err(),
        aae.repl_keys(&RpbAaeFoldReplKeysReq::default()).await.err(),
        aae.find_tombs(&RpbAaeFoldFindTombsReq::default()).await.err(),
        aae.repair_keys(&RpbAaeFoldRepairKeysReq::default()).await.err(),
        aae.list_buckets(&RpbAaeFoldListBucketsReq::default()).await.err(),
        aae.reap_tombs(&RpbAaeFoldReapTombsReq::default().with_job_id(1)).await.err(),
        aae.erase_keys(&RpbAaeFoldEraseKeysReq::default().with_job_id(1)).await.err(),
        riak.object_stats(&RpbAaeFoldObjectStatsReq::default()).await.err(),
    ]
}

#[tokio::test]
async fn a_fold_without_tictac_aae_is_an_error_and_an_empty_fold_is_not() {
    let off = Responder(|request: &Frame| Ok(empty_response(request, b"")), FOLD_CODES);
    let (node, riak) = start_and_connect(Node::builder().with_service(off)).await;
    let single = Riak::connect_one(node.addr(), ConnectionConfig::new()).await.unwrap();
    for errors in [fold_errors(&riak).await, fold_errors(&single).await] {
        for error in errors {
            let error = error.expect("it finds nothing");
            assert_matches!(error.cause(), CallError::Misconfigured { .. }, "{error:?}");
            assert!(error.to_string().contains("`tictacaae_active = active`"), "{error}");
            assert!(!error.may_have_been_applied() && !error.is_retryable());
        }
    }
    let active = Responder(|request: &Frame| Ok(empty_response(request, &[0; 16_384])), FOLD_CODES);
    let (_node, riak) = start_and_connect(Node::builder().with_service(active)).await;
    assert!(fold_errors(&riak).await.iter().all(Option::is_none));
}

/// The recorded node has a tombstone with the key `gone`. Current releases also return its vector clock.
#[tokio::test]
async fn tombstones_are_found_on_old_and_new_releases() {
    let recorded = transcript("riak-3.0.16").pop().unwrap();
    let search: RpbAaeFoldFindTombsReq = recorded.send[0].decode().unwrap();
    // Riak leaves out the name of the default bucket type.
    for (bucket_type, returned_type) in [(None, None), (Some("default"), None), (Some("sets"), Some("sets"))] {
        let search = RpbAaeFoldFindTombsReq { r#type: bucket_type.map(Blob::from), ..search.clone() };
        let tombstone = |clock| RpbKeysValue {
            r#type: returned_type.map(Blob::from),
            ..RpbKeysValue::new("tombs2", "gone", clock)
        };
        let with_clock = vec![tombstone("clock")];
        let current = RpbAaeFoldKeyValueResp { keys_value: with_clock, ..RpbAaeFoldKeyValueResp::new("clock") };
        for (response, clock) in [(recorded.recv[0].clone(), ""), (frame(&current), "clock")] {
            let finds_one = Responder(move |_: &Frame| Ok(response.clone()), &[RpbAaeFoldFindTombsReq::CODE]);
            let (node, riak) = start_and_connect(Node::builder().with_service(finds_one)).await;
            let single = Riak::connect_one(node.addr(), ConnectionConfig::new()).await.unwrap();
            for found in
                [riak.anti_entropy().find_tombs(&search).await, single.anti_entropy().find_tombs(&search).await]
            {
                assert_eq!(found.unwrap().keys_value, [tombstone(clock)]);
            }
        }
    }
}

/// The schema declares counts with 32 bits, but the server also sends larger numbers.
#[tokio::test]
async fn the_size_of_a_large_bucket_is_not_truncated() {
    // Two objects without siblings, of 5,000,000,000 bytes together. The size of each is in the order of 10^9 bytes.
    let body = b"\x0a\x05stats\
                 \x12\x0f\x0a\x0btotal_count\x18\x02\
                 \x12\x12\x0a\x0atotal_size\x18\x80\xe4\x97\xd0\x12\
                 \x12\x0b\x0a\x05sizes\x10\x09\x18\x02\
                 \x12\x0e\x0a\x08siblings\x10\x01\x18\x02";
    let large =
        Responder(|_: &Frame| Ok(Frame { code: RpbAaeFoldKeyCountResp::CODE, body: (&body[..]).into() }), FOLD_CODES);
    let (_node, riak) = start_and_connect(Node::builder().with_service(large)).await;
    let all = RpbAaeFoldObjectStatsReq::new("b", false, false);
    let stats = riak.object_stats(&all).await.unwrap();
    assert_eq!((stats.count, stats.size), (2, 5_000_000_000));
    assert_eq!((stats.sizes, stats.siblings), ([(9, 2)].into(), [(1, 2)].into()));
    let response = riak.anti_entropy().object_stats(&all).await.unwrap();
    let counts: Vec<u64> = response.keys_count.iter().map(|counted| counted.count).collect();
    assert_eq!(counts, [2, 5_000_000_000, 2, 2]);
}

/// Since 3.0.7, the body begins with the message code. A request in the format of the other releases crashes the node.
/// Returns a client of such a node, and the number of its crashes.
async fn replicating_node(version: &'static str, expects_code: bool) -> (Node, Riak, Arc<AtomicUsize>) {
    // Captured from Riak 2.9.10.
    const CLUSTER_ID: &[u8] = b"\x0a\x2c{'riak12100@127.0.0.1',{1798,228396,417948}}";
    let crashes = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&crashes);
    let served = move |request: &Frame| {
        let body = match (request.body.strip_prefix(&[request.code]), expects_code) {
            (Some(body), true) => body,
            (None, false) => &request.body,
            _ => {
                counted.fetch_add(1, Ordering::Relaxed);
                return Err(Failure::unprocessable("error:function_clause:[{riak_repl_pb_get,decode,[129,<<129>>]}]"));
            }
        };
        if request.code == RpbReplGetClusterIdReq::CODE {
            assert_eq!(body, b"");
            return Ok(Frame { code: RpbReplGetClusterIdResp::CODE, body: CLUSTER_ID.into() });
        }
        assert_eq!(body, RpbReplGetReq::new("b", "k", "cluster").encode_to_vec());
        Ok(frame(&RpbGetResp { content: vec![RpbContent::new("v")], ..RpbGetResp::default() }))
    };
    let node = Node::builder().version(version).with_service(Responder(served, &[128, 129]));
    let (node, riak) = start_and_connect(node).await;
    (node, riak, crashes)
}

#[tokio::test]
async fn requests_of_replication_have_the_format_of_the_release() {
    for (version, expects_code, expected_crashes) in [
        ("2.9.10", false, 0),
        ("3.0.7", true, 0),
        ("3.2.3", true, 0),
        ("unknown", true, 0),
        // During an upgrade, another node may have reported the release.
        ("2.9.10", true, 2),
        ("3.2.3", false, 2),
    ] {
        let (_node, riak, crashes) = replicating_node(version, expects_code).await;
        let id = riak.replication().get_cluster_id().await.unwrap();
        assert_eq!(id.cluster_id, "{'riak12100@127.0.0.1',{1798,228396,417948}}");
        let found = riak.replication().get(&RpbReplGetReq::new("b", "k", "cluster")).await.unwrap();
        assert_eq!(found.content[0].value, "v");
        assert_eq!(crashes.load(Ordering::Relaxed), expected_crashes, "{version}");
    }
}

#[tokio::test]
async fn a_release_that_crashes_on_both_formats_gets_no_request_of_replication() {
    let (_node, riak, crashes) = replicating_node("3.0.6", false).await;
    let error = riak.replication().get_cluster_id().await.unwrap_err();
    assert!(error.to_string().contains("Riak 3.0.0 to 3.0.6 crash on this request"), "{error}");
    assert_eq!(crashes.load(Ordering::Relaxed), 0);
}

/// The node removes the object from its queue with the first request.
#[tokio::test(start_paused = true)]
async fn a_fetch_from_a_replication_queue_is_sent_once() {
    for text in ["{pr_val_unsatisfied,2,1}", "{insufficient_vnodes,0,need,2}", "timeout", "overload"] {
        let fetches = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&fetches);
        let lacks_replicas = move |_: &Frame| {
            counted.fetch_add(1, Ordering::SeqCst);
            Err(ErrorReply::new(text).into())
        };
        let (_node, riak) = start_in_memory(Node::builder().with_service(Responder(lacks_replicas, &[202])), "").await;
        let quick = riak.with(riak_client::CallOptions::new().timeout(Duration::from_millis(500)));
        for error in [
            riak.replication().fetch(&RpbFetchReq::new("q")).await.unwrap_err(),
            quick.replication().fetch(&RpbFetchReq::new("q")).await.unwrap_err(),
        ] {
            assert!(error.may_have_been_applied(), "{error}");
        }
        assert_eq!(fetches.load(Ordering::SeqCst), 2, "{text}");
    }
}

/// The first cluster has the bucket type, and the second cluster does not.
#[tokio::test]
async fn known_bucket_types_are_remembered_for_each_cluster() {
    let query = || RpbIndexReq {
        r#type: Some("accounts".into()),
        key: Some("b".into()),
        ..RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq)
    };
    let (_node, riak) = start_and_connect(Node::builder().bucket_type("accounts", &<_>::default())).await;
    assert_eq!(riak.kv().index(query()).await.unwrap().keys, [""; 0]);
    let (_other, riak) = start_and_connect(Node::builder()).await;
    let missing = timeout(Duration::from_secs(30), riak.kv().index(query())).await.expect("an error");
    assert!(missing.unwrap_err().is(ServerErrorKind::NoSuchBucketType));
}

/// A real node never responds to some of these requests.
#[tokio::test]
async fn a_query_of_a_missing_bucket_type_ends_within_seconds() {
    let node = node_address().await;
    let riak = Riak::connect(node).await.unwrap();
    let single = Riak::connect_one(node, ConnectionConfig::new()).await.unwrap();
    let query = || RpbIndexReq {
        r#type: Some("gone".into()),
        key: Some("b".into()),
        ..RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq)
    };
    let all = async {
        vec![
            riak.kv().index(query()).await.unwrap_err(),
            riak.kv().index_stream(query()).await.unwrap_err(),
            riak.index_pages(query()).next().await.unwrap().unwrap_err(),
            single.kv().index(query()).await.unwrap_err(),
        ]
    };
    for error in timeout(Duration::from_secs(30), all).await.expect("a response, or an error") {
        assert!(error.is(ServerErrorKind::NoSuchBucketType), "{error}");
    }
}

#[tokio::test]
async fn a_fold_over_a_missing_bucket_type_ends_within_seconds() {
    /// Never responds. A real node also keeps a process for each such request.
    struct SilentService;
    impl Service for SilentService {
        fn serves(&self, code: u8) -> bool {
            FOLD_CODES.contains(&code)
        }

        fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
            None
        }

        async fn call(&self, _: Frame, _: &mut Outbox) -> Result<(), Failure> {
            panic!("the request is not sent")
        }
    }
    let (_node, riak) = start_and_connect(Node::builder().with_service(SilentService)).await;
    let tombs = RpbAaeFoldFindTombsReq { r#type: Some("gone".into()), ..RpbAaeFoldFindTombsReq::default() };
    let found = timeout(Duration::from_secs(30), riak.anti_entropy().find_tombs(&tombs)).await.expect("an error");
    assert!(found.unwrap_err().is(ServerErrorKind::NoSuchBucketType));
}

/// The text was captured from `OpenRiak` 3.2.3, which then closes the connection.
#[tokio::test]
async fn a_refused_permission_that_crashes_the_node_is_a_refusal() {
    const TEXT: &str = "Error processing incoming message: error:badarg:[{io_lib,format,
                                                  [<<\"Permission denied: User 'shop' does not have 'riak_kv.put' on default/a~b\">>,
                                                   []],
                                                  [{file,\"io_lib.erl\"},
                                                   {line,187}]}]";
    let node = Node::start().await.unwrap();
    let single = Riak::connect_one(node.addr(), ConnectionConfig::new()).await.unwrap();
    node.fail_next(RpbPutReq::CODE, TEXT, 1);
    let put = |key: &'static str| RpbPutReq { key: Some(key.into()), ..RpbPutReq::new("a~b", RpbContent::new("v")) };
    let (refused, next) = tokio::join!(single.kv().put(put("1")), single.kv().put(put("2")));
    let refused = refused.unwrap_err();
    assert!(refused.is(ServerErrorKind::PermissionDenied) && !refused.may_have_been_applied(), "{refused}");
    // A node does not process what it has received after such a request.
    assert_matches!(next, Err(CallError::NotSent(_)));
}

#[tokio::test]
async fn a_wrong_regular_expression_is_an_invalid_request() {
    let riak = Riak::connect(node_address().await).await.unwrap();
    for (index, pattern) in [("n_bin", "["), ("n_int", "1")] {
        let query = RpbIndexReq {
            range_min: Some("1".into()),
            range_max: Some("9".into()),
            term_regex: Some(pattern.into()),
            ..RpbIndexReq::new("b", index, IndexQueryType::Range)
        };
        let error = riak.kv().index(query).await.unwrap_err();
        assert!(error.is(ServerErrorKind::InvalidRequest), "{error}");
    }
}
