//! Streams and servers whose next frame has always arrived let other tasks run. Without that, a `timeout` in the same
//! task would never end, and timers in other tasks would be late.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use riak_client::Riak;

use riak_client::riak_kv::RpbListKeysReq;
use riak_client::riak_services::{RpbPingReq, RpbPingResp};
use riak_client::server::{ServerConfig, serve_connection, unary};
use riak_runtime::client::PoolConfig;
use tokio::io::AsyncWriteExt;
use tokio::time::sleep;

use super::ms;
use super::server::{LIST_KEYS, PING, Server, frame, pool};

/// More frames than a task of tokio may process before it lets others run.
const FRAMES: usize = 1000;

#[tokio::test(start_paused = true)]
async fn a_loop_over_responses_that_have_arrived_lets_other_tasks_run() {
    let [server] = Server::start();
    server.set_latencies(|_| Duration::ZERO);
    server.set_responses(|request| {
        (request.code == LIST_KEYS).then(|| frame(LIST_KEYS + 1, b"\x0a\x01k").repeat(FRAMES))
    });
    let riak = Riak::over(pool(&server, PoolConfig::new()));
    let mut keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap();
    // All responses arrive.
    sleep(ms(1_000)).await;
    let other = tokio::spawn(async {});
    for _ in 0..FRAMES {
        keys.next().await.unwrap().unwrap();
    }
    assert!(other.is_finished());
}

#[tokio::test]
async fn a_server_whose_requests_have_arrived_lets_other_tasks_run() {
    let (mut client, socket) = tokio::io::duplex(64 * 1024);
    client.write_all(&frame(PING, &[]).repeat(FRAMES)).await.unwrap();
    let handled = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&handled);
    let service = unary(move |_: RpbPingReq| {
        count.fetch_add(1, Ordering::Relaxed);
        std::future::ready(Ok(RpbPingResp::default()))
    });
    let serving = tokio::spawn(async move { serve_connection(socket, &service, &ServerConfig::new()).await });
    // The server begins first, because tasks run in the order in which they were spawned.
    let other = tokio::spawn(async move { handled.load(Ordering::Relaxed) });
    assert!((1..FRAMES).contains(&other.await.unwrap()));
    serving.abort();
}
