//! The option `query_timeout`, on a paused clock.

use std::time::Duration;

use futures_util::future::join_all;
use riak_client::operation::Request;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbCSBucketReq, RpbGetReq, RpbIndexReq, RpbIndexResp, RpbListKeysReq, RpbMapRedReq};
use riak_client::{
    Blob, CallError, CallOptions, Checked, Message, MessageCode, ObjectError, Quorum, Quorums, Riak, RiakObject, client,
};
use riak_runtime::server::unary;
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

/// Makes 50 gets and 10 queries a second, while each page takes 6 seconds. Returns the number of gets that fail.
/// `inject_fault` is called once a second, with the number of that second.
async fn failed_gets_beside_slow_pages(inject_fault: impl Fn(&Cluster, u32)) -> usize {
    let slow_pages = unary(|_: RpbIndexReq| async {
        sleep(Duration::from_secs(6)).await;
        Ok(RpbIndexResp::default())
    });
    let network = Network::new();
    let cluster = Node::builder().network(&network).with_service(slow_pages).nodes(3).start().await.unwrap();
    let riak = Riak::connect(in_network(&network, cluster.addrs(), "timeout=2s&query_timeout=5s")).await.unwrap();
    let mut gets = Vec::new();
    for step in 0..18_000 {
        if step % 50 == 0 {
            inject_fault(&cluster, step / 50);
        }
        if step % 5 == 0 {
            let riak = riak.clone();
            tokio::spawn(async move { riak.kv().index(page()).await });
        }
        let riak = riak.clone();
        gets.push(tokio::spawn(async move { riak.kv().get(RpbGetReq::new("orders", "0000")).await }));
        sleep(Duration::from_millis(20)).await;
    }
    join_all(gets).await.into_iter().map(Result::unwrap).filter(Result::is_err).count()
}

#[tokio::test(start_paused = true)]
async fn beside_slow_pages_gets_are_retried_after_an_overload() {
    let overload = |cluster: &Cluster, _| cluster[0].fail_next(MessageCode::RpbGetReq, "overload", 1);
    assert_eq!(failed_gets_beside_slow_pages(overload).await, 0);
}

#[tokio::test(start_paused = true)]
async fn beside_slow_pages_gets_leave_a_frozen_node() {
    // Several times, because the number of retries that the queries have left in the budget varies.
    let freeze = |cluster: &Cluster, second| match second % 30 {
        24 => cluster[2].freeze(),
        29 => cluster[2].thaw(),
        _ => {}
    };
    assert_eq!(failed_gets_beside_slow_pages(freeze).await, 0);
}

/// Makes queries that Riak fails, until the budget allows them no retry. Returns the number of their retries.
async fn use_up_retries(cluster: &Cluster, riak: &Riak, options: CallOptions) -> u64 {
    let before = riak.stats().repeats;
    for _ in 0..10 {
        (0..3).for_each(|node| cluster[node].fail_next(MessageCode::RpbIndexReq, "overload", 3));
        riak.with(options).kv().index(page()).await.unwrap_err();
    }
    (0..3).for_each(|node| _ = cluster[node].stop_failing());
    riak.stats().repeats - before
}

#[tokio::test(start_paused = true)]
async fn only_requests_under_the_option_leave_half_of_the_reserve() {
    let own_deadline = CallOptions::new().timeout(Duration::from_secs(5));
    for (limit, options, retries) in
        [("5s", CallOptions::new(), 5), ("5s", own_deadline, 10), ("off", CallOptions::new(), 10)]
    {
        let (cluster, riak) = start(&format!("query_timeout={limit}&retry_reserve=10&retry_percent=0")).await;
        assert_eq!(use_up_retries(&cluster, &riak, options).await, retries, "{limit}, {options:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_page_that_cannot_be_retried_gets_all_the_time() {
    let (cluster, riak) = start("query_timeout=5s&retry_reserve=10&retry_percent=0").await;
    use_up_retries(&cluster, &riak, CallOptions::new()).await;
    delay_all_nodes(&cluster, 3_000);
    assert_eq!(riak.kv().index(page()).await.unwrap().keys.len(), 100);
}
