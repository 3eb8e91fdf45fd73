//! How the end of a stream affects the circuit breaker of its node.

use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;

use riak_client::operation::{Operation, Request};
use riak_client::riak_kv::{RpbGetReq, RpbListKeysReq};
use riak_client::riak_services::RpbPingReq;
use riak_client::{CallError, CallOptions, Message, Riak};
use riak_runtime::client::{self, BreakerConfig, BreakerState, Cluster, ClusterConfig, FrameStream};
use tokio::time::{sleep, timeout};

use super::server::{DirectConnector, LIST_KEYS, PING, Server, frame};
use super::{get, ms};

// Without `served_by`, because a request of Riak would give the cluster a probe.
const GET: &Operation = &Operation { served_by: None, ..*RpbGetReq::OPERATION };
const LIST: &Operation = &Operation { served_by: None, ..*RpbListKeysReq::OPERATION };

/// Starts a node that sends some keys for a listing and then nothing, and does not respond to gets. Its breaker opens
/// for an hour after two failures, because there is no probe.
fn hanging_node(keys: Vec<u8>) -> (Arc<Server>, Riak) {
    let [server] = Server::start();
    server.set_latencies(|request| ms(if matches!(request.code, PING | LIST_KEYS) { 1 } else { 3_600_000 }));
    server.set_responses(move |request| (request.code == LIST_KEYS).then(|| keys.clone()));
    let hour = Duration::from_hours(1);
    let breaker = BreakerConfig::new().failures(2).open_min(hour).open_max(hour);
    let config = ClusterConfig::new().breaker(breaker).ping(RpbPingReq::OPERATION);
    let riak = Riak::over(Cluster::new([server.node.clone()], Arc::new(DirectConnector::default()), config));
    (server, riak)
}

fn one_key() -> Vec<u8> {
    frame(LIST_KEYS + 1, b"\x0a\x01k")
}

fn breaker(riak: &Riak) -> BreakerState {
    riak.stats().nodes[0].breaker
}

/// Makes a call to which the node does not respond in time.
async fn time_out_call(riak: &Riak) {
    let short = riak.with(CallOptions::new().timeout(ms(10)));
    client::frame(short.carrier(), GET, &get().encode_to_vec().into()).await.unwrap_err();
}

async fn list_keys(call: &impl client::Call) -> FrameStream {
    client::frames(call, LIST, &RpbListKeysReq::new("b").encode_to_vec().into()).await.unwrap()
}

/// Begins a listing and reads its only key.
async fn hanging_stream(riak: &Riak) -> FrameStream {
    let mut keys = list_keys(riak.carrier()).await;
    keys.next().await.unwrap().unwrap();
    keys
}

#[tokio::test(start_paused = true)]
async fn dropping_a_stream_does_not_close_the_breaker() {
    for is_polled in [false, true] {
        let (_server, riak) = hanging_node(one_key());
        let mut keys = hanging_stream(&riak).await;
        time_out_call(&riak).await;
        time_out_call(&riak).await;
        assert_eq!(breaker(&riak), BreakerState::Open);
        if is_polled {
            timeout(ms(10), keys.next()).await.unwrap_err();
        }
        drop(keys);
        assert_eq!(breaker(&riak), BreakerState::Open, "the last response is older than the failures");
    }
}

#[tokio::test(start_paused = true)]
async fn a_stream_resets_the_failure_count_unless_it_is_dropped_while_waiting() {
    for (is_polled, expected) in [(false, BreakerState::Closed), (true, BreakerState::Open)] {
        let (_server, riak) = hanging_node(one_key());
        time_out_call(&riak).await;
        let mut keys = hanging_stream(&riak).await;
        if is_polled {
            timeout(ms(10), keys.next()).await.unwrap_err();
        }
        drop(keys);
        time_out_call(&riak).await;
        assert_eq!(breaker(&riak), expected);
    }
}

/// Reading from the socket stops while the stream's buffer is full. If the deadline passes then, the caller is at
/// fault.
#[tokio::test(start_paused = true)]
async fn a_stream_that_is_read_too_slowly_is_no_failure_of_the_node() {
    // Five keys of 300,000 bytes.
    let keys = frame(LIST_KEYS + 1, &[b"\x0a\xe0\xa7\x12".to_vec(), vec![0; 300_000]].concat()).repeat(5);
    let (_server, riak) = hanging_node(keys);
    for _ in 0..3 {
        let short = riak.with(CallOptions::new().timeout(ms(1_000)));
        let mut keys = list_keys(short.carrier()).await;
        sleep(ms(2_000)).await;
        let error = loop {
            if let Err(error) = keys.next().await.expect("the stream has ended without an error") {
                break error;
            }
        };
        assert_matches!(error.cause(), CallError::Timeout { sent: true, .. }, "{error:?}");
        assert_eq!(breaker(&riak), BreakerState::Closed);
    }
}

/// The streams begin normally, and the connection closes in the middle of a frame.
#[tokio::test(start_paused = true)]
async fn interrupted_streams_count_as_failures_of_their_node() {
    let (_server, riak) = hanging_node([one_key(), vec![0; 4]].concat());
    for _ in 0..2 {
        assert_eq!(breaker(&riak), BreakerState::Closed);
        hanging_stream(&riak).await.next().await.unwrap().unwrap_err();
    }
    assert_eq!(breaker(&riak), BreakerState::Open);
}
