//! No acknowledged update is lost, although each node coordinates some of the updates.

use futures_util::future::join_all;
use riak_client::Riak;

use crate::real_cluster::RealCluster;
use crate::tallies::{
    Tally, assert_in_some_sibling, assert_one_of_16_creates_succeeds, count_with_16_tasks, increment, tally,
    update_through,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_client_does_not_race_with_itself() {
    let cluster = RealCluster::connect().await;
    assert_eq!(count_with_16_tasks(&cluster.riak, fastrand::u32(..), 50).await, 800);
    assert_one_of_16_creates_succeeds(&cluster.riak, fastrand::u32(..)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_acknowledged_update_of_four_clients_is_in_some_sibling_after_a_partition() {
    let cluster = RealCluster::connect().await;
    let connect = async |node| Riak::connect(format!("riak://{node}?timeout=5s")).await.unwrap();
    let clients = join_all(cluster.riak.stats().nodes.into_iter().map(|stats| connect(stats.node))).await;
    let id = fastrand::u32(..);
    let before = update_through(&clients, id, 0..200).await;
    cluster.partition(2).await;
    let during = update_through(&clients, id, 200..400).await;
    cluster.heal().await;
    println!("acknowledged: {} of 200 before the partition, {} of 200 during it", before.len(), during.len());
    assert!(during.len() >= 4);
    assert_in_some_sibling(&cluster.riak, id, &[before, during].concat()).await;
}

#[tokio::test]
async fn updates_in_the_default_bucket_type_are_refused() {
    let cluster = RealCluster::connect().await;
    let (tallies, id) = (cluster.riak.typed::<Tally>().of_type("default"), fastrand::u32(..));
    let error = tallies.update_or_create(&tally(id, 0), increment).await.unwrap_err();
    assert!(error.to_string().contains("keeps no siblings"), "{error}");
    assert_eq!(tallies.get(id).await.unwrap(), None);
}
