//! Queries and folds are not sent if their bucket type is empty or does not exist, because Riak would never respond.

use std::assert_matches;

use riak_client::client::{Call, NotSent, Outgoing};
use riak_client::operation::Request;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::*;
use riak_client::{Blob, CallError, Checked, Message, MessageCode, Riak, ServerErrorKind};
use riak_testkit::Node;

use crate::in_memory::start_in_memory;

/// The error with which the node responds to each query and fold.
const ARRIVED: &str = "the request has arrived";

/// Makes a request as a message, and with an encoded body. Returns the errors.
async fn errors_of<R: Request>(node: &Node, riak: &Riak, request: R) -> [CallError; 2] {
    node.fail_next(R::OPERATION.request, ARRIVED, usize::MAX);
    let (checked, body) = (Checked::new(riak.carrier()), Blob::from(request.encode_to_vec()));
    let error_of = async |request: Outgoing<'_>| {
        if request.is_stream() { checked.stream(&request).await.err() } else { checked.unary(&request).await.err() }
    };
    let message = error_of(Outgoing::unary(&request)).await;
    let encoded = error_of(Outgoing::raw_unary(R::OPERATION, &body)).await;
    [message, encoded].map(Option::unwrap)
}

/// Makes each kind of query and fold that has a bucket type, and returns the errors.
async fn all_errors(node: &Node, riak: &Riak, bucket_type: &'static str) -> Vec<CallError> {
    let mut errors = Vec::new();
    macro_rules! request {
        ($($request:expr),* $(,)?) => {$(
            errors.extend(errors_of(node, riak, $request.with_type(bucket_type)).await);
        )*};
    }
    let query = || RpbIndexReq::new("users", "age_int", IndexQueryType::Eq).with_key("1");
    request!(
        query(),
        RpbCSBucketReq::new("users", ""),
        RpbAaeFoldMergeTreesRangeReq::default(),
        RpbAaeFoldFetchClocksRangeReq::default(),
        RpbAaeFoldFindKeysReq::default(),
        RpbAaeFoldObjectStatsReq::default(),
        RpbAaeFoldReplKeysReq::default(),
        RpbAaeFoldFindTombsReq::default(),
        RpbAaeFoldRepairKeysReq::default(),
        RpbAaeFoldReapTombsReq::default().with_job_id(1),
        RpbAaeFoldEraseKeysReq::default().with_job_id(1),
    );
    errors.push(riak.kv().index_stream(query().with_type(bucket_type)).await.unwrap_err());
    errors.push(riak.index_pages(query().with_type(bucket_type)).next().await.unwrap().unwrap_err());
    errors.push(riak.object_stats(&RpbAaeFoldObjectStatsReq::default().with_type(bucket_type)).await.unwrap_err());
    errors
}

#[tokio::test(start_paused = true)]
async fn the_error_names_a_bucket_type_that_does_not_exist() {
    let (node, riak) = start_in_memory(Node::builder(), "").await;
    for error in all_errors(&node, &riak, "acounts").await {
        let text = error.to_string();
        assert!(error.is(ServerErrorKind::NoSuchBucketType), "{text}");
        assert!(text.starts_with("acounts: ") || text.starts_with("acounts/users/age_int: "), "{text}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_empty_bucket_type_is_refused() {
    let (node, riak) = start_in_memory(Node::builder(), "").await;
    for error in all_errors(&node, &riak, "").await {
        assert_matches!(error, CallError::NotSent(NotSent::Refused { .. }));
        assert!(error.to_string().contains("the bucket type is empty"), "{error}");
    }
    // Riak responds to listings itself.
    let listing = riak.kv().list_keys(RpbListKeysReq::new("users").with_type("")).await;
    assert!(listing.unwrap_err().is(ServerErrorKind::NoSuchBucketType));
}

#[tokio::test(start_paused = true)]
async fn requests_are_sent_if_the_type_exists_or_the_lookup_fails() {
    let (node, riak) = start_in_memory(Node::builder(), "").await;
    let mut errors = all_errors(&node, &riak, "default").await;
    errors.extend(all_errors(&node, &riak, "sets").await);
    let refusal = "Permission denied: User 'ada' does not have 'riak_kv.get' on unreadable/b";
    node.fail_next(MessageCode::RpbGetReq, refusal, usize::MAX);
    errors.extend(all_errors(&node, &riak, "unreadable").await);
    for error in errors {
        assert!(error.to_string().contains(ARRIVED), "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_type_of_a_replaced_body_counts() {
    let (_node, riak) = start_in_memory(Node::builder(), "").await;
    let query = |name| RpbIndexReq::new("users", "age_int", IndexQueryType::Eq).with_key("1").with_type(name);
    let checked = Checked::new(riak.carrier());
    for (original, sent, is_refused) in [("", "sets", false), ("sets", "", true)] {
        let (original, body) = (query(original), Blob::from(query(sent).encode_to_vec()));
        let error = checked.unary(&Outgoing::unary(&original).with_body(&body)).await.err();
        assert_eq!(error.is_some(), is_refused, "{error:?}");
    }
}
