//! Bulks of small calls that are slow for another reason than their load. Their calls are still made together.

use std::time::Duration;

use riak_client::riak_kv::RpbGetReq;
use riak_client::{Riak, RiakObject};
use riak_testkit::{Cluster, Faults, Network, Node, Proxy};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::{in_network, put};

/// Starts four nodes, links to them with this round-trip time, and a client with these options.
async fn start(round_trip_millis: u64, options: &str) -> (Cluster, Vec<Proxy>, Riak) {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(4).start().await.unwrap();
    let links: Vec<Proxy> = cluster.iter().map(|node| Proxy::in_network(&network, node.addr(), 7).unwrap()).collect();
    for link in &links {
        link.set_faults(Faults::new().latency(Duration::from_millis(round_trip_millis / 2)));
    }
    let riak = Riak::connect(in_network(&network, links.iter().map(Proxy::addr), options)).await.unwrap();
    (cluster, links, riak)
}

fn gets(count: usize) -> impl Iterator<Item = RpbGetReq> {
    (0..count).map(|number| RpbGetReq::new("b", number.to_string()))
}

async fn assert_ends_within<T>(seconds: u64, job: impl Future<Output = T>) -> T {
    let started = Instant::now();
    let output = job.await;
    assert!(started.elapsed() <= Duration::from_secs(seconds), "{:?}", started.elapsed());
    output
}

#[derive(Debug, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "notes")]
struct Note {
    #[riak(key)]
    id: String,
}

/// Each key takes a second read.
async fn assert_all_missing(riak: &Riak, count: usize) {
    let found = riak.typed::<Note>().get_many((0..count).map(|number| number.to_string()));
    assert!(found.all().await.unwrap().is_empty());
}

#[tokio::test(start_paused = true)]
async fn missing_keys_are_read_together_beside_a_frozen_node() {
    let (cluster, _links, riak) = start(2, "timeout=5s").await;
    cluster[3].freeze();
    assert_ends_within(7, assert_all_missing(&riak, 1000)).await;
}

#[tokio::test(start_paused = true)]
async fn missing_keys_are_read_together_from_far_away() {
    let (_cluster, _links, riak) = start(100, "timeout=1s").await;
    assert_ends_within(7, assert_all_missing(&riak, 500)).await;
}

#[tokio::test(start_paused = true)]
async fn objects_are_written_together_from_far_away() {
    let (_cluster, _links, riak) = start(250, "timeout=2s&pool_max=64").await;
    let puts = riak.bulk().put_many((0..100).map(|number| put(number.to_string(), "v")));
    assert_ends_within(6, puts.all()).await.into_iter().for_each(|result| drop(result.unwrap()));
}

#[tokio::test(start_paused = true)]
async fn calls_fail_together_while_all_nodes_are_down() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(4).start().await.unwrap();
    let riak = Riak::connect(in_network(&network, cluster.addrs(), "timeout=1s")).await.unwrap();
    cluster.iter().for_each(Node::stop);

    let results = assert_ends_within(7, riak.bulk().get_many(gets(200)).all()).await;
    assert_eq!(results.iter().filter(|result| result.is_err()).count(), 200);

    let puts = riak.bulk().put_many((0..40).map(|number| put(number.to_string(), vec![0; 100_000])));
    let results = assert_ends_within(3, puts.all()).await;
    assert_eq!(
        results.iter().filter(|result| result.as_ref().is_err_and(|error| !error.may_have_been_applied())).count(),
        40
    );
}
