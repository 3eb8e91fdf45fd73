//! Closing a pool ends in time even if responses are unread, for example because the closing task holds the stream.
#![cfg(all(feature = "client", feature = "server"))]

use std::assert_matches;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use crate::echo::in_process::InProcess;
use crate::echo::{self, *};
use riak_runtime::client::{
    Call, CallError, CallExt, Cluster, ClusterConfig, Connection, ConnectionConfig, ConnectionError, Node, Pool,
    PoolConfig,
};
use tokio::time::Instant;

fn pool() -> Pool {
    Pool::new(Node::new("one", 1), Arc::new(InProcess), PoolConfig::new())
}

/// Closes the pool and returns how long that took.
async fn close(pool: &Pool) -> Duration {
    let start = Instant::now();
    tokio::time::timeout(Duration::from_hours(1), pool.close()).await.expect("closing never ends");
    start.elapsed()
}

#[tokio::test(start_paused = true)]
async fn a_stream_releases_its_connection_with_its_last_response() {
    let pool = pool();
    let mut responses = pool.call_stream(&list("x", 3)).await.unwrap();
    while responses.next().await.unwrap().unwrap().flag != Some(true) {}
    assert_eq!(pool.stats().streams, 0);
    // Another stream uses the same connection, and dropping the first stream does not close the connection.
    let connects = pool.stats().connects;
    let mut other = pool.call_stream(&list("x", 3)).await.unwrap();
    assert_eq!(pool.stats().connects, connects);
    assert!(responses.next().await.is_none());
    drop(responses);
    while other.next().await.is_some_and(|response| response.unwrap().flag != Some(true)) {}
    assert_eq!(close(&pool).await, Duration::ZERO);
    assert!(other.next().await.is_none());
}

#[tokio::test(start_paused = true)]
async fn a_response_that_has_arrived_can_be_taken_from_a_closed_pool() {
    let pool = pool();
    let request = echo::echo("x");
    let mut call = pin!(pool.call(&request));
    assert!(std::future::poll_fn(|cx| Poll::Ready(call.as_mut().poll(cx))).await.is_pending());
    // The request is sent and its response arrives without another poll.
    tokio::time::sleep(Duration::from_millis(1)).await;
    // The response to this cancelled call never arrives.
    let request = echo::echo("hang");
    tokio::time::timeout(Duration::from_millis(1), pool.call(&request)).await.unwrap_err();
    assert!(close(&pool).await < Duration::from_secs(1));
    assert_eq!(call.await.unwrap().nonce, "x");
}

#[tokio::test(start_paused = true)]
async fn closing_ends_streams_that_are_not_read() {
    for (nonce, count) in [("hang", 10), ("x", 100), ("x", 100_000)] {
        let pool = pool();
        let mut responses = pool.call_stream(&list(nonce, count)).await.unwrap();
        responses.next().await.unwrap().unwrap();
        let took = close(&pool).await;
        if nonce == "x" && count == 100 {
            assert!(took < Duration::from_secs(1), "closing waits for responses that have arrived");
            assert_eq!(responses.all().await.unwrap().len(), 100);
            continue;
        }
        assert!(took >= Duration::from_secs(5) && took < Duration::from_secs(6), "{took:?}");
        let error = loop {
            if let Err(error) = responses.next().await.expect("the stream is not complete") {
                break error;
            }
        };
        assert_matches!(error, CallError::Lost(ConnectionError::Stopped));
    }
}

#[tokio::test(start_paused = true)]
async fn closing_waits_for_streams_that_are_read_slowly() {
    let pool = pool();
    let mut responses = pool.call_stream(&list("x", 10_000)).await.unwrap();
    let reading = tokio::spawn(async move {
        let mut count = 0;
        while let Some(response) = responses.next().await {
            response.unwrap();
            count += 1;
            if count % 1000 == 0 {
                tokio::time::sleep(Duration::from_secs(4)).await;
            }
        }
        count
    });
    // Responses that have arrived can still be read afterwards.
    assert!(close(&pool).await >= Duration::from_secs(8));
    assert_eq!(reading.await.unwrap(), 10_001);
}

/// Retries a call while its error is retryable, and returns the last error.
async fn retry_until_final(call: &impl Call) -> CallError {
    loop {
        match call.call(echo::echo("x")).await {
            Err(error) if error.is_retryable() => {}
            result => break result.expect_err("the client is closed"),
        }
    }
}

#[tokio::test]
async fn the_error_of_a_closed_client_is_not_retryable() {
    let pool = pool();
    pool.call(echo::echo("x")).await.unwrap();
    close(&pool).await;
    let nodes = [Node::new("one", 1), Node::new("two", 1)];
    let cluster = Cluster::new(nodes, Arc::new(InProcess), ClusterConfig::new());
    cluster.call(echo::echo("x")).await.unwrap();
    cluster.close().await;
    let errors = [
        tokio::time::timeout(crate::HANG_TIMEOUT, retry_until_final(&pool))
            .await
            .expect("the pool's error is retryable"),
        tokio::time::timeout(crate::HANG_TIMEOUT, retry_until_final(&cluster))
            .await
            .expect("the cluster's error is retryable"),
        pool.call_stream(list("x", 3)).await.unwrap_err(),
        cluster.call_stream(list("x", 3)).await.unwrap_err(),
        cluster.connect().await.unwrap_err(),
    ];
    for error in errors {
        assert!(!error.is_retryable() && !error.may_have_been_applied(), "{error:?}");
        assert!(error.to_string().contains("the client was closed"), "{error}");
    }
}

/// The errors are retryable, because the call may succeed on another connection.
#[tokio::test]
async fn a_loop_of_calls_that_fail_at_once_yields_to_other_tasks() {
    let (connection, driver) = Connection::new(tokio::io::empty(), ConnectionConfig::new());
    drop(driver);
    tokio::time::timeout(Duration::from_millis(50), retry_until_final(&connection)).await.unwrap_err();
    let streams = async { while connection.call_stream(list("x", 3)).await.is_err() {} };
    tokio::time::timeout(Duration::from_millis(50), streams).await.unwrap_err();
}
