//! A pool pipelines calls to hide a long round trip, but not to a slow server that it knows to be near.
//!
//! The clock is paused, so the rates do not depend on the machine.
#![cfg(all(feature = "client", feature = "server"))]

use std::sync::Arc;
use std::time::Duration;

use riak_derive::RiakMessage;
use riak_runtime::client::{CallExt, Connecting, Connection, ConnectionConfig, Connector, Node, Pool, PoolConfig};
use riak_runtime::server::{ServerConfig, serve_connection, unary};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

use crate::load::ms;

/// Takes this many milliseconds on the server.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 1, response = Done, served_by = "kv")]
struct Work(#[riak(tag = 1)] u64);

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 20)]
struct Done;

#[derive(Debug)]
struct Link {
    round_trip: Duration,
    connect_time: Duration,
}

impl Link {
    fn into_pool(self) -> Pool {
        Pool::new(Node::new("in-process", 0), Arc::new(self), PoolConfig::new())
    }
}

impl Connector for Link {
    fn connect<'a>(&'a self, _: &'a Node) -> Connecting<'a> {
        Box::pin(async {
            sleep(self.connect_time).await;
            let (ours, theirs) = tokio::io::duplex(64 * 1024);
            let service = unary(async |Work(millis)| {
                if millis > 0 {
                    sleep(ms(millis)).await;
                }
                Ok(Done)
            });
            tokio::spawn(async move { serve_connection(theirs, &service, &ServerConfig::default()).await });
            let (reader, writer) = tokio::io::split(ours);
            let stream = tokio::io::join(delayed(reader, self.round_trip), writer);
            let (connection, driver) = Connection::new(stream, ConnectionConfig::new());
            tokio::spawn(driver);
            Ok(connection)
        })
    }
}

/// Returns a stream in which each byte of `source` arrives after `delay`.
fn delayed(mut source: impl AsyncRead + Send + Unpin + 'static, delay: Duration) -> impl AsyncRead + Unpin {
    let (reader, mut writer) = tokio::io::duplex(64 * 1024);
    let (sender, mut in_transit) = tokio::sync::mpsc::unbounded_channel();
    tokio::spawn(async move {
        let mut buffer = [0; 4096];
        while let Ok(len @ 1..) = source.read(&mut buffer).await {
            _ = sender.send((Instant::now() + delay, buffer[..len].to_vec()));
        }
    });
    tokio::spawn(async move {
        while let Some((arrives_at, bytes)) = in_transit.recv().await {
            sleep_until(arrives_at).await;
            _ = writer.write_all(&bytes).await;
        }
    });
    reader
}

const CALLERS: u64 = 256;

/// Returns the calls per second, once the pool has opened its connections. The times are in milliseconds.
async fn calls_per_second(round_trip: u64, server_time: u64) -> u64 {
    const SECONDS: u64 = 6;
    let pool = Link { round_trip: ms(round_trip), connect_time: ms(round_trip) }.into_pool();
    let start = Instant::now() + ms(50 * round_trip);
    let measured = start..start + Duration::from_secs(SECONDS);
    let mut callers = JoinSet::new();
    for _ in 0..CALLERS {
        let (pool, measured) = (pool.clone(), measured.clone());
        callers.spawn(async move {
            let mut calls = 0;
            while Instant::now() < measured.end {
                // Calls may time out in the queue.
                let is_done = pool.call(Work(server_time)).await.is_ok();
                calls += u64::from(is_done && measured.contains(&Instant::now()));
            }
            calls
        });
    }
    let rate = callers.join_all().await.iter().sum::<u64>() / SECONDS;
    println!("round trip {round_trip} ms, server {server_time} ms: {rate} calls a second");
    rate
}

#[tokio::test(start_paused = true)]
async fn calls_are_pipelined_at_any_distance() {
    let mut too_slow = Vec::new();
    for (round_trip, server_time) in [(80, 0), (95, 1), (120, 0), (300, 0)] {
        if calls_per_second(round_trip, server_time).await < CALLERS * 800 / round_trip {
            too_slow.push(round_trip);
        }
    }
    assert!(too_slow.is_empty(), "less than 0.8 calls for each caller and round trip of {too_slow:?} ms");
}

#[tokio::test(start_paused = true)]
async fn a_slow_server_works_on_all_connections() {
    assert!(calls_per_second(1, 120).await >= 16 * 900 / 120);
}

/// Connecting takes long with a slow login, or after a lost packet. One quick response shows that the node is near, also
/// for connections that have only had slow calls.
#[tokio::test(start_paused = true)]
async fn after_one_quick_response_slow_calls_are_not_pipelined_however_long_connecting_takes() {
    for (round_trip, connect_time, server_time) in [(1, 1, 120), (1, 150, 120), (1, 1000, 120), (30, 150, 80)] {
        let pool = Link { round_trip: ms(round_trip), connect_time: ms(connect_time) }.into_pool();
        pool.call(Work(0)).await.unwrap();
        let mut callers = JoinSet::<()>::new();
        for _ in 0..32 {
            let pool = pool.clone();
            callers.spawn(async move {
                loop {
                    _ = pool.call(Work(server_time)).await;
                }
            });
        }
        for _ in 0..800 {
            sleep(ms(50)).await;
            let stats = pool.stats();
            assert!(stats.in_flight <= stats.connections, "{connect_time} ms: {stats:?}");
        }
        assert_eq!(pool.stats().connections, 16);
    }
}
