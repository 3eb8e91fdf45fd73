//! The option `query_timeout`, on a paused clock.

use std::time::Duration;

use futures_util::future::join_all;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbCSBucketReq, RpbGetReq, RpbIndexReq, RpbListKeysReq, RpbMapRedReq};
use riak_client::{
    Blob, CallError, CallOptions, Checked, Message, ObjectError, Quorum, Quorums, Request, Riak, RiakObject, client,
};
use riak_testkit::{Cluster, Network, Node};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use crate::in_network;

/// More than one page of a typed query.
const ORDERS: usize = 1_100;

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "orders")]
struct Order {
    #[riak(key)]
    id: String,
    #[riak(index)]
    user: String,
}

/// Starts three nodes with the orders of the user `ada`, and a client with these options.
async fn start(options: &str) -> (Cluster, Riak) {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(3).start().await.unwrap();
    let riak = Riak::connect(in_network(&network, cluster.addrs(), options)).await.unwrap();
    for id in 0..ORDERS {
        riak.typed::<Order>().save_blindly(&Order { id: format!("{id:04}"), user: "ada".into() }).await.unwrap();
    }
    (cluster, riak)
}

fn without_pages() -> RpbIndexReq {
    RpbIndexReq::new("orders", "user_bin", IndexQueryType::Range).with_range_min("a").with_range_max("z")
}

fn page() -> RpbIndexReq {
    RpbIndexReq { max_results: Some(100), ..without_pages() }
}

fn delay_all_nodes(cluster: &Cluster, millis: u64) {
    (0..3).for_each(|node| cluster[node].set_delay(Duration::from_millis(millis)));
}

/// Returns after how many seconds a call times out, rounded up because the node is told to give up slightly earlier.
async fn seconds_until_timeout<T>(call: impl Future<Output = Result<T, CallError>>) -> u128 {
    let start = Instant::now();
    let error = call.await.err().expect("the call fails");
    assert!(error.is_timeout(), "{error}");
    for advice in ["_timeout", "max_streams", "set a deadline"] {
        assert!(!error.to_string().contains(advice), "{error}");
    }
    start.elapsed().as_millis().div_ceil(1000)
}

#[tokio::test(start_paused = true)]
async fn each_form_of_query_ends_in_time_while_a_node_is_frozen() {
    let (cluster, riak) = start("timeout=2s&query_timeout=5s").await;
    cluster[2].freeze();
    let with_quorums = riak.with_quorums(Quorums::new().r(Quorum::ONE));
    for query in [page(), page().with_term_regex("a$"), without_pages()] {
        assert_eq!(seconds_until_timeout(riak.kv().index(&query)).await, 5);
        assert_eq!(seconds_until_timeout(with_quorums.kv().index(&query)).await, 5);
        let (checked, body) = (Checked::new(riak.carrier()), Blob::from(query.encode_to_vec()));
        assert_eq!(seconds_until_timeout(client::frame(&checked, RpbIndexReq::OPERATION, &body)).await, 5);
        assert_eq!(seconds_until_timeout(async { riak.index_pages(query).next().await.unwrap() }).await, 5);
    }
    let typed = async {
        let Err(ObjectError::Call(error)) = riak.typed::<Order>().by_user("ada").await else { return Ok(()) };
        Err(error)
    };
    assert_eq!(seconds_until_timeout(typed).await, 5);
}

#[tokio::test(start_paused = true)]
async fn queries_that_wait_for_a_connection_end_in_time() {
    let (cluster, riak) = start("query_timeout=5s&max_streams=1").await;
    cluster[2].freeze();
    let kv = riak.kv();
    for query in [page(), without_pages()] {
        let times = join_all((0..20).map(|_| seconds_until_timeout(kv.index(&query)))).await;
        assert_eq!(times.into_iter().max(), Some(5));
    }
}

#[tokio::test(start_paused = true)]
async fn a_deadline_replaces_the_option_and_a_timeout_field_extends_it() {
    let (cluster, riak) = start("query_timeout=2s").await;
    delay_all_nodes(&cluster, 4_000);
    let with_deadline = |seconds| riak.with(CallOptions::new().timeout(Duration::from_secs(seconds)));
    assert_eq!(with_deadline(20).kv().index(without_pages()).await.unwrap().keys.len(), ORDERS);
    let longer = RpbIndexReq { timeout: Some(8_000), ..without_pages() };
    assert_eq!(riak.kv().index(&longer).await.unwrap().keys.len(), ORDERS);
    assert_eq!(seconds_until_timeout(with_deadline(1).kv().index(&longer)).await, 1);
    assert_eq!(seconds_until_timeout(riak.kv().index(without_pages())).await, 2);
}

#[tokio::test(start_paused = true)]
async fn other_calls_may_take_longer() {
    let (cluster, riak) = start("query_timeout=100ms").await;
    delay_all_nodes(&cluster, 500);
    let kv = riak.kv();
    assert_eq!(kv.get(RpbGetReq::new("orders", "0000")).await.unwrap().content.len(), 1);
    assert!(kv.index_stream(page()).await.is_ok());
    assert!(kv.list_keys(RpbListKeysReq::new("orders")).await.is_ok());
    assert!(kv.cs_bucket(RpbCSBucketReq::new("orders", "0")).await.is_ok());
    let job = RpbMapRedReq::new(r#"{"inputs": "orders", "query": []}"#, "application/json");
    assert!(riak.map_reduce().run(job).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn the_option_timeout_limits_no_query() {
    for options in ["timeout=100ms", "timeout=100ms&query_timeout=5s"] {
        let (cluster, riak) = start(options).await;
        delay_all_nodes(&cluster, 500);
        assert_eq!(riak.kv().index(page()).await.unwrap().keys.len(), 100);
        assert_eq!(riak.kv().index(without_pages()).await.unwrap().keys.len(), ORDERS);
    }
}

/// A stream of objects requests its next page before the reader needs it.
#[tokio::test(start_paused = true)]
async fn a_slow_reader_gets_all_pages() {
    let (cluster, riak) = start("timeout=2s&query_timeout=2s").await;
    delay_all_nodes(&cluster, 10);
    let mut orders = riak.typed::<Order>().by_user("ada").stream();
    for id in 0..ORDERS {
        assert_eq!(orders.next().await.unwrap().unwrap().id, format!("{id:04}"));
        sleep(Duration::from_secs(10)).await;
    }
    assert!(orders.next().await.is_none());
}
