//! How long a client waits for the response to a request that has a timeout for the server.

use std::assert_matches;
use std::time::Duration;

use riak_client::client::{Connection, ConnectionConfig};
use riak_client::operation::Request;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbCSBucketReq, RpbGetReq, RpbIndexReq, RpbListBucketsReq, RpbListKeysReq};
use riak_client::riak_ts::TsListKeysReq;
use riak_client::{CallError, CallOptions, Checked, Riak};
use riak_runtime::client::{With, stream};
use tokio::time::Instant;

use crate::replay::peer::Peer;

/// A server stops working on a request at its timeout, and reports that. A client that stops waiting earlier never
/// learns the outcome, and loses the connection if the request was for a stream.
#[tokio::test(start_paused = true)]
async fn a_client_waits_longer_than_the_timeout_for_the_server() {
    // The other end of the connection neither reads nor responds.
    let (client_socket, _server_socket) = tokio::io::duplex(1 << 16);
    let (connection, driver) = Connection::new(client_socket, ConnectionConfig::new());
    tokio::spawn(driver);
    let riak = Riak::over(connection);
    for (timeout, expected) in [(None, 70), (Some(1_000), 70), (Some(300_000), 310)] {
        let started = Instant::now();
        let error = riak.kv().get(RpbGetReq { timeout, ..RpbGetReq::new("b", "k") }).await.unwrap_err();
        assert_matches!(error, CallError::Timeout { .. });
        assert_eq!(started.elapsed().as_secs(), expected, "{timeout:?}");
    }
    for (timeout, expected) in [(None, 120), (Some(1_000), 120), (Some(600_000), 610)] {
        let (client_socket, _server_socket) = tokio::io::duplex(1 << 16);
        let (connection, driver) = Connection::new(client_socket, ConnectionConfig::new());
        tokio::spawn(driver);
        let riak = Riak::over(connection);
        let started = Instant::now();
        let keys = RpbListKeysReq { timeout, ..RpbListKeysReq::new("b") };
        let error = riak.kv().list_keys(keys).await.unwrap_err();
        assert_matches!(error, CallError::Timeout { .. });
        assert!(started.elapsed() < Duration::from_secs(expected + 1), "{timeout:?}: {:?}", started.elapsed());
        assert!(started.elapsed() >= Duration::from_secs(expected), "{timeout:?}: {:?}", started.elapsed());
    }
}

/// A shorter timeout in the request does not shorten the client's own limit, which is for servers that hang.
#[tokio::test(start_paused = true)]
async fn a_short_timeout_of_a_request_does_not_lengthen_a_limit() {
    let (client_socket, _server_socket) = tokio::io::duplex(1 << 16);
    let limit = Duration::from_secs(2);
    let (connection, driver) = Connection::new(client_socket, ConnectionConfig::new().call_timeout(limit));
    tokio::spawn(driver);
    let riak = Riak::over(connection);
    for (timeout, expected) in [(None, 2_000), (Some(1_000), 2_000), (Some(2_000), 2_500)] {
        let started = Instant::now();
        riak.kv().get(RpbGetReq { timeout, ..RpbGetReq::new("b", "k") }).await.unwrap_err();
        assert_eq!(started.elapsed().as_millis(), expected, "{timeout:?}");
    }
}

/// Returns the timeout for the server in a request whose caller has this timeout.
async fn sent_timeout<R: Request>(request: &R, timeout: Option<Duration>) -> Option<Duration> {
    let (client_socket, server_socket) = tokio::io::duplex(1 << 16);
    let (connection, driver) = Connection::new(client_socket, ConnectionConfig::new());
    tokio::spawn(driver);
    let options = CallOptions::new().timeout(timeout);
    let call = Checked::new(With::new(connection, options));
    let mut server = Peer { socket: server_socket };
    let frame = tokio::select! {
        frame = server.read() => frame.unwrap(),
        _ = stream::<_, _, R::Response>(&call, request) => panic!("there is no response"),
    };
    frame.decode::<R::Owned>().unwrap().server_timeout()
}

/// Without a timeout in the request, Riak ends a listing after a minute, and the listing of a table after eight minutes.
/// It ends a query when the operator wants it to: `secondary_index_timeout`.
#[tokio::test(start_paused = true)]
async fn a_listing_has_a_timeout_for_the_server_and_a_query_only_with_a_deadline() {
    let query = RpbIndexReq { key: Some("b".into()), ..RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq) };
    let seconds = |seconds| Some(Duration::from_secs(seconds));
    let day = seconds(24 * 60 * 60);
    let soon = Some(Duration::from_millis(1_900));
    for (timeout, of_listings, of_queries) in [(None, day, None), (seconds(2), soon, soon)] {
        assert_eq!(sent_timeout(&RpbListKeysReq::new("b"), timeout).await, of_listings);
        assert_eq!(sent_timeout(&RpbListBucketsReq::default(), timeout).await, of_listings);
        assert_eq!(sent_timeout(&TsListKeysReq::new("t"), timeout).await, of_listings);
        assert_eq!(sent_timeout(&RpbCSBucketReq::new("b", ""), timeout).await, of_queries);
        assert_eq!(sent_timeout(&query, timeout).await, of_queries);
    }
    assert_eq!(
        sent_timeout(&RpbListKeysReq { timeout: Some(5), ..RpbListKeysReq::new("b") }, None).await,
        Some(Duration::from_millis(5))
    );
    // The client waits for an hour for the single response of a unary query.
    let (client_socket, server_socket) = tokio::io::duplex(1 << 16);
    let (connection, driver) = Connection::new(client_socket, ConnectionConfig::new());
    tokio::spawn(driver);
    let riak = Riak::over(connection);
    let mut server = Peer { socket: server_socket };
    let frame = tokio::select! {
        frame = server.read() => frame.unwrap(),
        _ = riak.kv().index(&query) => panic!("there is no response"),
    };
    let sent = frame.decode::<RpbIndexReq>().unwrap();
    assert_eq!(sent.timeout, Some(3_599_900));
}
