//! How a client behaves when nodes fail: against the fake node of `server.rs`.
//!
//! | file | |
//! |--|--|
//! | `unreachable` | nodes that cannot be connected to, or close connections at once |
//! | `frozen` | nodes that accept everything and do not respond |
//! | `pings` | pings, which detect that the node of a stream, long call or second read does not respond |
//! | `slow` | nodes that are slow, always or once |
//! | `errors` | nodes that respond with errors, and the errors that callers get |
//! | `retries` | which calls are retried, where, and how often |
//! | `balance` | which node gets a call |
//! | `waiting` | when calls wait for each other, or for connections |
//! | `connections` | connections that are lost, interrupted or expired |
//! | `streams` | how the end of a stream affects the circuit breaker of its node |
//! | `workers` | many streams and long calls that wait at a service other than Riak |
//! | `fairness` | streams and servers that never wait |
//! | `descriptors` | more callers than the client may have open files |
//! | `discovery` | lists of nodes that change, and sources that fail |
//! | `ends` | clients that are closed, and runtimes that end |

mod balance;
mod connections;
// Other systems allow the servers too few open files by default.
#[cfg(target_os = "linux")]
mod descriptors;
mod discovery;
mod ends;
mod errors;
mod fairness;
mod frozen;
mod pings;
mod retries;
mod server;
mod slow;
mod streams;
mod unreachable;
mod waiting;
mod workers;

use std::time::Duration;

use riak_client::client::Call;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbIndexReq, RpbListKeysReq, RpbPutReq};
use riak_client::{CallError, Riak};
use tokio::task::JoinSet;
use tokio::time::sleep;

fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn get() -> RpbGetReq {
    RpbGetReq::new("b", "k")
}

/// Takes longer than other gets at a server with a [slow key](server::Server::set_slow_key).
fn slow_get() -> RpbGetReq {
    RpbGetReq::new("b", "slow")
}

fn put() -> RpbPutReq {
    RpbPutReq { key: Some("k".into()), ..RpbPutReq::new("b", RpbContent::new("v")) }
}

async fn list<C: Call>(riak: &Riak<C>) -> Result<(), CallError> {
    riak.kv().list_keys(RpbListKeysReq::new("b")).await?.all().await.map(drop)
}

/// Makes an index query. Like a stream, it has a connection to itself, but it gets a single response.
async fn index<C: Call>(riak: &Riak<C>) -> Result<(), CallError> {
    riak.kv().index(RpbIndexReq::new("b", "n_int", IndexQueryType::Range)).await.map(drop)
}

/// Makes this many gets at once, all of which succeed.
async fn gets<C: Call + Clone + 'static>(call: &C, count: usize) {
    let calls = calls(&Riak::over(call.clone()), count, |riak| async move { riak.kv().get(get()).await.map(drop) });
    calls.join_all().await.into_iter().for_each(Result::unwrap);
}

/// Starts this many calls at once.
fn calls<C, F>(riak: &Riak<C>, count: usize, call: impl Fn(Riak<C>) -> F) -> JoinSet<F::Output>
where
    C: Clone,
    F: Future<Output: Send> + Send + 'static,
{
    (0..count).map(|_| call(riak.clone())).collect()
}

/// Makes this many calls one after the other, and returns how many failed.
async fn failures<T, E>(count: usize, mut call: impl AsyncFnMut() -> Result<T, E>) -> usize {
    let mut failed = 0;
    for _ in 0..count {
        failed += usize::from(call().await.is_err());
    }
    failed
}

/// Waits until a condition holds, which it has to soon.
async fn wait_until(condition: impl Fn() -> bool) {
    for _ in 0..6000 {
        if condition() {
            return;
        }
        sleep(ms(5)).await;
    }
    panic!("not within 30 seconds");
}
