//! `is_retryable` is true only if another try could succeed, and cannot apply a change twice.

use std::time::Duration;

use riak_client::riak_kv::RpbContent;
use riak_client::{CallError, CallOptions, Location, MessageCode, Newest, ObjectError, Retry, Update};
use riak_testkit::Node;

use crate::in_memory::start_in_memory;
use crate::put;

#[tokio::test(start_paused = true)]
async fn an_increment_is_retryable_only_if_it_was_not_applied() {
    let (node, riak) = start_in_memory(Node::builder(), "timeout=1s&attempts=1").await;
    let coins = Location::new("coins", "ada").of_type("counters");
    let increment = async || riak.convergent().update(&coins, Update::increment(1)).await;
    increment().await.unwrap();
    for (response, is_retryable) in [("timeout", false), ("overload", false), ("all_nodes_down", true)] {
        node.fail_next(MessageCode::DtUpdateReq, response, 1);
        let error = increment().await.unwrap_err();
        assert_eq!((error.is_transient(), error.is_retryable()), (true, is_retryable), "{error}");
        assert_eq!(ObjectError::from(error).is_retryable(), is_retryable);
    }
    node.set_delay(Duration::from_secs(2));
    let error = increment().await.unwrap_err();
    assert!(error.is_timeout() && error.is_transient() && !error.is_retryable(), "{error}");
    let error = riak.convergent().fetch(&coins).await.unwrap_err();
    assert!(error.is_timeout() && error.is_retryable(), "{error}");
}

#[tokio::test(start_paused = true)]
async fn a_safe_retry_class_makes_a_put_retryable_but_no_update() {
    // One attempt fails with the error of the server, and several with a list of the attempts.
    for options in ["attempts=1", "attempts=2"] {
        let (node, riak) = start_in_memory(Node::builder(), options).await;
        let safe = riak.with(CallOptions::new().retry(Retry::Safe));
        node.fail_next(MessageCode::RpbPutReq, "timeout", usize::MAX);
        let facts = |error: CallError| (error.may_have_been_applied(), error.is_retryable());
        assert_eq!(facts(riak.kv().put(put("k", "v")).await.unwrap_err()), (true, false));
        assert_eq!(facts(safe.kv().put(put("k", "v")).await.unwrap_err()), (true, true));
        let updated = safe.objects().update(&Location::new("b", "k"), &Newest, |_| Some(RpbContent::new("v"))).await;
        assert_eq!(facts(updated.unwrap_err()), (true, false));
    }
}
