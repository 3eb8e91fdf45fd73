//! Streams between this crate's client and server.
#![cfg(all(feature = "client", feature = "server"))]

use std::assert_matches;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::task::Poll;
use std::time::Duration;

use crate::echo::{self, *};
use futures_core::Stream;
use riak_runtime::Blob;
use riak_runtime::client::{CallError, CallExt, Connection, ConnectionConfig, ConnectionError, NotSent};
use riak_runtime::server::{Failure, Replies, ServerConfig, serve_connection};

#[tokio::test]
async fn a_stream_yields_its_responses_and_its_end() {
    let connection = connect(ConnectionConfig::new()).await;
    for (nonce, count, frames) in [("x", 0, 1), ("x", 3, 4), ("explicit", 3, 4), ("x", 10_000, 10_001)] {
        let responses = connection.call_stream(list(nonce, count)).await.unwrap().all().await.unwrap();
        assert_eq!(responses.len(), frames);
        for (index, response) in responses[..count as usize].iter().enumerate() {
            assert_eq!((response.nonce.to_str().unwrap(), response.count), (nonce, u32::try_from(index).ok()));
        }
        assert_eq!(responses.last().unwrap().flag, Some(true));
    }
    // Polled as a `Stream`, to its end and once more.
    let mut stream = pin!(connection.call_stream(list("x", 2)).await.unwrap());
    let mut received = 0;
    while let Some(response) = std::future::poll_fn(|cx| stream.as_mut().poll_next(cx)).await {
        response.unwrap();
        received += 1;
    }
    assert_eq!(received, 3);
    assert!(std::future::poll_fn(|cx| stream.as_mut().poll_next(cx)).await.is_none());
    assert!(connection.closed().is_none());
}

#[tokio::test]
async fn the_method_decides_whether_a_conditional_operation_streams() {
    let connection = connect(ConnectionConfig::new()).await;
    for flag in [None, Some(false), Some(true)] {
        let request = IndexReq { nonce: Blob::from("x"), count: Some(2), flag };
        let response = connection.call(&request).await.unwrap();
        assert_ne!(response.flag, Some(true), "the request asked for a stream");
        assert_eq!(connection.call_stream(&request).await.unwrap().all().await.unwrap().len(), 3);
    }
}

#[tokio::test]
async fn an_error_ends_a_stream_at_its_start_or_in_its_middle() {
    let connection = connect(ConnectionConfig::new()).await;
    assert_matches!(connection.call_stream(list("error", 0)).await, Err(CallError::Server(_)));
    assert_eq!(connection.call(echo::echo("still there")).await.unwrap().nonce, "still there");
    let mut stream = connection.call_stream(list("error", 2)).await.unwrap();
    assert!(stream.next().await.unwrap().is_ok());
    assert!(stream.next().await.unwrap().is_ok());
    assert_matches!(stream.next().await, Some(Err(CallError::Server(_))));
    assert!(stream.next().await.is_none());
    // The server may send the rest of the stream between other responses, so the connection is closed.
    assert_matches!(connection.closed(), Some(ConnectionError::Broken { .. }));
}

#[tokio::test]
async fn a_stream_has_the_connection_to_itself() {
    let connection = connect(ConnectionConfig::new()).await;
    // A call does nothing before it is polled.
    let not_begun = connection.call_stream(list("x", 1));
    let mut stream = connection.call_stream(list("x", 50_000)).await.unwrap();
    let mut waiting = pin!(connection.call(echo::echo("behind")));
    for _ in 0..2000 {
        let polled = std::future::poll_fn(|cx| Poll::Ready(waiting.as_mut().poll(cx))).await;
        assert!(polled.is_pending());
        stream.next().await.unwrap().unwrap();
    }
    assert_eq!(connection.waiting(), 1);
    assert_eq!(stream.all().await.unwrap().len(), 48_001);
    assert_eq!(waiting.await.unwrap().nonce, "behind");
    drop(not_begun);
    assert_eq!(connection.call(fold("alone")).await.unwrap().nonce, "alone");
}

#[tokio::test(start_paused = true)]
async fn the_error_of_a_call_behind_an_unread_stream_says_what_to_do() {
    let (near, far) = tokio::io::duplex(1000);
    let (connection, driver) = Connection::new(near, ConnectionConfig::new().stream_buffer(4000));
    tokio::spawn(driver);
    tokio::spawn(async move { serve_connection(far, &EchoService(Mirror), &ServerConfig::new()).await });
    let stream = connection.call_stream(list("x", 5000)).await.unwrap();

    let error = connection.call(echo::echo("inside the loop")).await.unwrap_err();
    assert!(error.is_timeout() && error.is_retryable() && !error.may_have_been_applied());
    assert_eq!(
        error.to_string(),
        "the request was not sent: it has waited for 10s behind the unread stream of Echo.List, which has the connection \
         to itself: finish the stream first, or use a pool"
    );

    assert_eq!(stream.all().await.unwrap().len(), 5001);
    assert_eq!(connection.call(echo::echo("afterwards")).await.unwrap().nonce, "afterwards");
}

#[tokio::test]
async fn a_slow_consumer_exerts_back_pressure_on_the_server() {
    let (near, far) = tokio::io::duplex(1000);
    let config = ConnectionConfig::new().stream_buffer(4000);
    let (connection, driver) = Connection::new(near, config);
    tokio::spawn(driver);
    let service = EchoService(ResponseCounter(Arc::default()));
    let sent = Arc::clone(&service.0.0);
    tokio::spawn(async move { serve_connection(far, &service, &ServerConfig::new().write_buffer(1000)).await });
    let mut stream = connection.call_stream(list("x", 100_000)).await.unwrap();
    let count = || sent.load(Ordering::Relaxed);
    for _ in 0..50 {
        tokio::task::yield_now().await;
    }
    let stopped = count();
    for _ in 0..50 {
        tokio::task::yield_now().await;
    }
    assert_eq!(count(), stopped, "nothing is sent while the client does not read");
    assert!(stopped < 2000, "{stopped} responses were sent to a client that does not read");
    let mut received = 0;
    while let Some(response) = stream.next().await {
        response.unwrap();
        received += 1;
    }
    assert_eq!(received, 100_001);
}

/// Counts the responses that it could send.
#[derive(Clone)]
struct ResponseCounter(Arc<AtomicU32>);

impl EchoServer for ResponseCounter {
    async fn list(&self, request: ListReq, replies: &mut Replies<'_, ListResp>) -> Result<(), Failure> {
        for index in 0..request.count.unwrap_or(0) {
            replies.send(&ListResp { count: Some(index), ..ListResp::default() }).await?;
            self.0.fetch_add(1, Ordering::Relaxed);
        }
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn a_stream_that_goes_idle_times_out_and_closes_the_connection() {
    let (near, far) = tokio::io::duplex(1000);
    let config = ConnectionConfig::new().stream_idle_timeout(Some(Duration::from_secs(3)));
    let (connection, driver) = Connection::new(near, config);
    let driver = tokio::spawn(driver);
    tokio::spawn(async move { serve_connection(far, &EchoService(Mirror), &ServerConfig::new()).await });
    let mut stream = connection.call_stream(list("hang", 2)).await.unwrap();
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert!(stream.next().await.unwrap().is_ok());
    assert!(stream.next().await.unwrap().is_ok());
    assert_matches!(stream.next().await, Some(Err(CallError::Timeout { sent: true, .. })));
    assert!(stream.next().await.is_none());
    assert_matches!(driver.await.unwrap(), Err(ConnectionError::Abandoned { operation: "Echo.List" }));
    let error = connection.call(echo::echo("x")).await.unwrap_err();
    assert!(!error.may_have_been_applied() && error.is_retryable());
}

#[tokio::test]
async fn dropping_a_stream_closes_the_connection_and_waiting_calls_are_not_sent() {
    let connection = connect(ConnectionConfig::new()).await;
    let stream = connection.call_stream(list("x", 1_000_000)).await.unwrap();
    let mut waiting = pin!(connection.call(echo::echo("x")));
    assert!(std::future::poll_fn(|cx| Poll::Ready(waiting.as_mut().poll(cx))).await.is_pending());
    drop(stream);
    let error = waiting.await.unwrap_err();
    assert_matches!(&error, CallError::NotSent(NotSent::Connection(ConnectionError::Abandoned { .. })));
    assert!(connection.closed().is_some());
    // Dropping a stream after its end does not close the connection.
    let connection = connect(ConnectionConfig::new()).await;
    let mut stream = connection.call_stream(list("x", 0)).await.unwrap();
    stream.next().await.unwrap().unwrap();
    drop(stream);
    assert!(connection.closed().is_none());
}
