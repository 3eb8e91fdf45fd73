//! How long requests to a healthy node wait for the replicas at a frozen node.

use std::assert_matches;
use std::time::Duration;

use riak_client::client::{Connection, ConnectionConfig};
use riak_client::riak_dt::{CounterOp, DtFetchReq, DtOp, DtUpdateReq};
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbDelReq, RpbGetReq, RpbIndexReq, RpbListKeysReq, RpbMapRedReq, RpbPutReq};
use riak_client::{CallError, Quorum, Riak, ServerErrorKind};
use riak_testkit::{Cluster, Network, Node};
use tokio::time::{Instant, sleep};

use crate::put;

/// Starts three nodes with the object `b/k`, freezes the last one, and connects to the first one.
async fn start() -> (Cluster, Riak<Connection>) {
    let network = Network::new();
    let cluster = Node::builder().network(&network).data_types().nodes(3).start().await.unwrap();
    cluster[0].store().put(&put("k", "old")).unwrap();
    cluster[2].freeze();
    let (connection, driver) = Connection::new(network.connect(cluster[0].addr()).unwrap(), ConnectionConfig::new());
    tokio::spawn(driver);
    (cluster, Riak::over(connection))
}

/// Returns the number of seconds after which Riak responds with its error `timeout`.
async fn seconds_until_timeout<T>(call: impl Future<Output = Result<T, CallError>>) -> u64 {
    let start = Instant::now();
    let error = call.await.err().expect("the call fails");
    assert!(error.is(ServerErrorKind::Timeout), "{error}");
    start.elapsed().as_secs()
}

fn increment_at_all_replicas() -> DtUpdateReq {
    let op = DtOp { counter_op: Some(CounterOp::default()), ..DtOp::default() };
    DtUpdateReq { key: Some("k".into()), w: Some(Quorum::ALL), ..DtUpdateReq::new("b", "counters", op) }
}

fn all_keys() -> RpbIndexReq {
    RpbIndexReq { key: Some("b".into()), ..RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq) }
}

#[tokio::test(start_paused = true)]
async fn requests_that_do_not_need_the_frozen_node_do_not_wait() {
    let (_cluster, riak) = start().await;
    let start = Instant::now();
    riak.kv().put(put("k", "new")).await.unwrap();
    riak.kv().get(RpbGetReq::new("b", "missing")).await.unwrap();
    riak.kv().get(RpbGetReq { pr: Some(Quorum::QUORUM), ..RpbGetReq::new("b", "missing") }).await.unwrap();
    assert_eq!(start.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn requests_that_need_the_frozen_node_wait_until_their_timeouts() {
    let (_cluster, riak) = start().await;
    let (all, timeout) = (Some(Quorum::ALL), Some(2_000));
    let any_replica = RpbGetReq { r: Some(Quorum::ONE), notfound_ok: Some(false), ..RpbGetReq::new("b", "missing") };
    assert_eq!(seconds_until_timeout(riak.kv().get(&any_replica)).await, 60);
    assert_eq!(seconds_until_timeout(riak.kv().get(RpbGetReq { timeout, ..any_replica })).await, 2);
    assert_eq!(seconds_until_timeout(riak.kv().put(RpbPutReq { w: all, timeout, ..put("k", "new") })).await, 2);
    let delete = RpbDelReq { r: all, timeout, ..RpbDelReq::new("b", "k") };
    assert_eq!(seconds_until_timeout(riak.kv().delete(delete)).await, 2);
    let update = DtUpdateReq { timeout, ..increment_at_all_replicas() };
    assert_eq!(seconds_until_timeout(riak.data_types().update(update)).await, 2);
    let fetch = DtFetchReq { r: all, timeout, ..DtFetchReq::new("b", "k", "counters") };
    assert_eq!(seconds_until_timeout(riak.data_types().fetch(fetch)).await, 60, "Riak ignores this timeout");

    let query = RpbIndexReq { timeout, ..all_keys() };
    assert_eq!(seconds_until_timeout(riak.kv().index(&query)).await, 2);
    assert_eq!(seconds_until_timeout(riak.kv().index_stream(&query)).await, 2);
    assert_eq!(
        seconds_until_timeout(riak.kv().list_keys(RpbListKeysReq { timeout, ..RpbListKeysReq::new("b") })).await,
        2
    );
    let job = RpbMapRedReq::new(r#"{"inputs": "b", "query": [], "timeout": 2000}"#, "application/json");
    assert_eq!(seconds_until_timeout(riak.map_reduce().run(job)).await, 2);
}

#[tokio::test(start_paused = true)]
async fn waiting_requests_succeed_when_the_node_is_thawed_and_are_applied_once() {
    let (cluster, riak) = start().await;
    let thaw_after = async |seconds| {
        sleep(Duration::from_secs(seconds)).await;
        cluster[2].thaw();
    };
    let (start, data_types, kv) = (Instant::now(), riak.data_types(), riak.kv());
    tokio::join!(data_types.update(increment_at_all_replicas()), thaw_after(5)).0.unwrap();
    assert_eq!(start.elapsed().as_secs(), 5);
    let counter = cluster[2].store().fetch(&DtFetchReq::new("b", "k", "counters")).unwrap();
    assert_eq!(counter.value.unwrap().counter_value, Some(1));

    cluster[2].freeze();
    let found = tokio::join!(kv.index(all_keys()), thaw_after(600)).0.unwrap();
    assert_eq!((found.keys, start.elapsed().as_secs()), (vec!["k".into()], 605));
}

#[tokio::test(start_paused = true)]
async fn a_frozen_node_that_is_stopped_responds_to_no_request_that_was_waiting() {
    let (cluster, riak) = start().await;
    let stop = async {
        sleep(Duration::from_secs(1)).await;
        cluster[0].freeze();
        cluster[2].thaw();
        sleep(Duration::from_secs(1)).await;
        cluster[0].stop();
    };
    let kv = riak.kv();
    let (read, ()) = tokio::join!(kv.get(RpbGetReq { r: Some(Quorum::ALL), ..RpbGetReq::new("b", "k") }), stop);
    assert_matches!(read, Err(CallError::Lost(_)));
}
