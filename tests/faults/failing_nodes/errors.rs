//! The errors of calls to failing nodes: which nodes were tried, their errors, and what to do.

use std::assert_matches;
use std::sync::Arc;

use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbContent, RpbIndexReq, RpbListKeysReq, RpbPutReq};
use riak_client::{CallError, CallOptions, Riak};
use riak_runtime::DecodeLimits;
use riak_runtime::client::{
    Call, Cluster, ClusterConfig, Connection, ConnectionConfig, ConnectionError, NotSent, RetryConfig, TcpConnector,
};
use riak_testkit::Node;

use super::get;
use super::server::{Server, State, cluster, error, frame};

#[tokio::test(start_paused = true)]
async fn an_error_names_every_node_that_was_tried() {
    let [one, other] = Server::start();
    let config = ClusterConfig::new().retry(RetryConfig::new().max_attempts(2));
    let riak = Riak::over(cluster(&[&one, &other], config));
    let nodes = [&one.node, &other.node];
    one.set_state(State::Down);
    other.set_state(State::Down);
    for error in [riak.kv().get(get()).await.unwrap_err(), riak.carrier().connect().await.unwrap_err()] {
        let CallError::Tried(tried) = &error else { panic!("{error:?}") };
        assert_eq!(tried.attempts().len(), 2);
        assert!(nodes.iter().all(|node| error.to_string().contains(&node.to_string())), "{error}");
        assert!(!error.may_have_been_applied() && error.connection_error().is_some(), "{error:?}");
    }
}

/// The error may be in a response or in the middle of a stream, or occur while connecting.
#[tokio::test(start_paused = true)]
async fn every_kind_of_error_names_the_last_node() {
    let [one, other] = Server::start();
    one.set_state(State::Down);
    let last_node = |error: &CallError| match error {
        CallError::Tried(tried) => tried.last().node.clone(),
        _ => error.server_error().unwrap().node.clone().unwrap(),
    };
    let riak = Riak::over(cluster(&[&one, &other], ClusterConfig::new()));
    for (response, is_expected) in [
        (error("modified"), (|error| matches!(error, CallError::Server(_))) as fn(&CallError) -> bool),
        // A truncated response.
        (frame(10, &[0x0a, 5]), |error| matches!(error, CallError::Decode(_))),
    ] {
        other.set_responses(move |request| (request.code != 1).then(|| response.clone()));
        for _ in 0..20 {
            let error = riak.kv().get(get()).await.unwrap_err();
            assert!(is_expected(error.cause()) && last_node(&error) == other.node, "{error:?}");
        }
    }
    // A chunk of keys, followed by half of a frame.
    other.set_responses(|request| (request.code != 1).then(|| [frame(18, b"\x0a\x01a"), vec![0; 4]].concat()));
    let mut keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap();
    assert_eq!(keys.next().await.unwrap().unwrap().keys, ["a"]);
    let error = keys.next().await.unwrap().unwrap_err();
    assert_matches!(error.connection_error(), Some(ConnectionError::Frame(_)), "{error:?}");
    assert_eq!(last_node(&error), other.node);
    one.set_state(State::Lost);
    let quick = Riak::over(cluster(&[&one], ClusterConfig::new())).with(CallOptions::new().timeout(super::ms(50)));
    let error = quick.kv().get(get()).await.unwrap_err();
    assert_matches!(error.cause(), CallError::NotSent(NotSent::Connecting { .. }), "{error:?}");
    assert_eq!(last_node(&error), one.node);
}

#[tokio::test]
async fn without_nodes_nothing_is_sent() {
    let cluster = cluster(&[], ClusterConfig::new());
    assert_matches!(cluster.connect().await, Err(CallError::NotSent(NotSent::NoNodes)));
    let result = Riak::over(cluster).kv().get(get()).await;
    assert_matches!(result, Err(CallError::NotSent(NotSent::NoNodes)));
}

/// Starts an HTTP server. It ignores input that is not HTTP, as Riak does.
#[cfg(target_os = "linux")]
async fn start_http_server(address: &str) -> std::net::SocketAddr {
    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
    use tokio::net::TcpListener;

    let listener = TcpListener::bind(address).await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            tokio::spawn(async move {
                let (mut socket, mut line) = (BufReader::new(socket), Vec::new());
                while socket.read_until(b'\n', &mut line).await? > 0 {
                    if line.ends_with(b" HTTP/1.0\r\n") {
                        return socket.write_all(b"HTTP/1.1 200 OK\r\n\r\nOK").await;
                    }
                    line.clear();
                }
                Ok(())
            });
        }
    });
    address
}

/// Each test process uses a loopback address of its own, on which these ports are free.
#[cfg(target_os = "linux")]
#[tokio::test]
async fn connecting_to_riaks_http_port_names_the_protocol() {
    use std::time::Duration;

    use tokio::time::timeout;

    let [high, low] = u16::try_from(std::process::id() % 65_000).unwrap().to_be_bytes();
    // Port 10018 is the HTTP port of the first node of a development cluster. The node's port for Protocol Buffers is
    // 10017.
    for port in [8098, 10_018] {
        let address = start_http_server(&format!("127.98.{high}.{}:{port}", low.max(1))).await;
        let error = timeout(Duration::from_secs(20), Riak::connect(address)).await.expect("an error").unwrap_err();
        let text = error.to_string();
        assert!(text.contains("speaks HTTP") && text.contains("8087"), "{text}");
    }
}

/// The limits of the connection apply to calls of clusters and of single connections.
#[tokio::test]
async fn decoding_respects_the_limits_of_the_connection() {
    let node = Node::builder().ring_size(1).part_size(20_000).start().await.unwrap();
    for number in 0..10_000 {
        let content = RpbContent::new("v");
        let put = RpbPutReq { key: Some(format!("{number}").into()), ..RpbPutReq::new("b", content) };
        node.store().put(&put).unwrap();
    }
    let limits = DecodeLimits::new().memory(50_000);
    for (limits, is_within_limits) in [(DecodeLimits::DEFAULT, true), (limits, false)] {
        let config = ConnectionConfig::new().decode_limits(limits);
        let connection = Connection::connect_with(node.addr(), config.clone()).await.unwrap();
        let connector = Arc::new(TcpConnector::new(config));
        let cluster = Cluster::new([node.addr().into()], connector, ClusterConfig::new());
        check_limits(&Riak::over(connection), is_within_limits).await;
        check_limits(&Riak::over(cluster.clone()).with(CallOptions::new()), is_within_limits).await;
    }
}

async fn check_limits<C: Call>(riak: &Riak<C>, is_within_limits: bool) {
    let all = RpbIndexReq { key: Some("b".into()), ..RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq) };
    let exceeds_memory_limit = |error: &CallError| matches!(error.cause(), CallError::Decode(error) if error.to_string().contains("DecodeLimits::memory"));
    let response = riak.kv().index(&all).await.map(|response| response.keys.len());
    assert!(if is_within_limits { response.unwrap() == 10_000 } else { exceeds_memory_limit(&response.unwrap_err()) });
    let mut stream = riak.kv().index_stream(&all).await.unwrap();
    let chunk = stream.next().await.unwrap();
    assert!(chunk.is_ok() == is_within_limits && chunk.err().as_ref().is_none_or(exceeds_memory_limit));
}
