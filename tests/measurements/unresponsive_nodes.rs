//! Measures how long calls take if a node stops responding. `docs/options.md` lists the times.
//!
//! `cargo run -p riak-measurements --bin unresponsive_nodes` freezes in-memory nodes, and takes four minutes.

use std::time::{Duration, Instant};

use riak_client::riak_kv::{
    RpbContent, RpbGetReq, RpbIndexReq, RpbListKeysReq, RpbMapRedReq, RpbPutReq, rpb_index_req,
};
use riak_client::{CallError, CallOptions, Riak};
use riak_testkit::Node;
use tokio::task::JoinSet;

/// The number of concurrent calls, which is large enough that some of them go to the frozen node.
const CALL_COUNT: usize = 8;

const CALL_KINDS: [&str; 6] = ["get", "put", "index, a page", "index, all", "list_keys", "map_reduce"];

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!(
        "the slowest of {CALL_COUNT} calls, {:>30} {:>30}",
        "one of two nodes is frozen", "the only node is frozen"
    );
    for deadline in [None, Some(Duration::from_secs(1))] {
        println!("{}", if deadline.is_some() { "\nwith a deadline of 1 s" } else { "\nwithout a deadline" });
        let mut rows = JoinSet::new();
        for (row, kind) in CALL_KINDS.into_iter().enumerate() {
            rows.spawn(async move {
                let (one_of_two, only) =
                    tokio::join!(time_slowest_call(kind, 2, deadline), time_slowest_call(kind, 1, deadline));
                (row, format!("{kind:<25} {one_of_two:>30} {only:>30}"))
            });
        }
        let mut rows = rows.join_all().await;
        rows.sort_unstable();
        for (_, row) in rows {
            println!("{row}");
        }
    }
    Ok(())
}

/// Makes calls to one or two nodes, of which one is frozen. Returns the result and the duration of the slowest call.
async fn time_slowest_call(kind: &'static str, nodes: usize, deadline: Option<Duration>) -> String {
    // Nodes of one cluster would depend on each other. With the same seed, separate nodes report the same cluster id, so
    // that the client uses both.
    let frozen = Node::builder().seed(1).start().await.expect("there is a free port");
    let other = Node::builder().seed(1).start().await.expect("there is a free port");
    let url = if nodes == 1 { frozen.url() } else { format!("{},{}", frozen.url(), other.addr()) };
    let riak = Riak::connect(url).await.expect("the nodes run");
    frozen.freeze();
    let mut calls = JoinSet::new();
    for _ in 0..CALL_COUNT {
        let riak = riak.clone();
        calls.spawn(async move {
            let start = Instant::now();
            let result = match deadline {
                Some(deadline) => call(kind, &riak.with(CallOptions::new().timeout(deadline))).await,
                None => call(kind, &riak).await,
            };
            (start.elapsed(), if result.is_ok() { "succeeds" } else { "fails" })
        });
    }
    let (time, end) = calls.join_all().await.into_iter().max().expect("there are calls");
    format!("{end} after {:.1} s", time.as_secs_f64())
}

async fn call<C: riak_client::client::Call + Clone>(kind: &str, riak: &Riak<C>) -> Result<(), CallError> {
    let query = RpbIndexReq {
        range_min: Some("18".into()),
        range_max: Some("99".into()),
        ..RpbIndexReq::new("users", "age_int", rpb_index_req::IndexQueryType::Range)
    };
    match kind {
        "get" => riak.kv().get(RpbGetReq::new("users", "ada")).await.map(drop),
        "put" => riak.kv().put(RpbPutReq::new("users", RpbContent::new("{}"))).await.map(drop),
        "index, a page" => riak.index_pages(query).next().await.transpose().map(drop),
        "index, all" => riak.kv().index(query).await.map(drop),
        "list_keys" => riak.kv().list_keys(RpbListKeysReq::new("users")).await?.all().await.map(drop),
        _ => {
            let job = RpbMapRedReq::new(r#"{"inputs": "users", "query": []}"#, "application/json");
            riak.map_reduce().run(job).await?.all().await.map(drop)
        }
    }
}
