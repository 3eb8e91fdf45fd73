//! One client gives out numbers from maps, while nodes are frozen, killed or cut off from each other.

use crate::ledger::{Ledger, primary_quorums};
use crate::real_cluster::{RealCluster, new_bucket};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_edit_is_lost_or_doubled_while_nodes_are_frozen_or_killed() {
    let cluster = RealCluster::connect().await;
    let (riak, ledger) = (&cluster.riak, Ledger::new(new_bucket()));
    assert_eq!((ledger.draw(riak, 10).await, ledger.duplicates()), (320, 0));

    let freeze_for_a_while = async {
        cluster.freeze(3..4).await;
        tokio::time::sleep(std::time::Duration::from_secs(8)).await;
        cluster.thaw().await;
    };
    let while_frozen = tokio::join!(ledger.draw(riak, 60), freeze_for_a_while).0;
    let while_killed = tokio::join!(ledger.draw(riak, 60), cluster.kill(3..4)).0 + ledger.draw(riak, 10).await;
    cluster.restore().await;
    println!("acknowledged: {while_frozen} of 1920 around a freeze, {while_killed} of 2240 around a kill");
    assert!(while_frozen > 0 && while_killed > 0);
    ledger.assert_matches_stored(riak).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_primary_quorums_no_number_is_given_out_twice_in_a_partition() {
    let cluster = RealCluster::connect().await;
    let (riak, ledger) = (cluster.riak.with_quorums(primary_quorums()), Ledger::new(new_bucket()));
    assert_eq!(ledger.draw(&riak, 2).await, 64);
    cluster.partition(2).await;
    let during = ledger.draw(&riak, 30).await;
    cluster.heal().await;
    let after = ledger.draw(&riak, 2).await;
    println!("acknowledged: {during} of 960 during the partition, {after} of 64 after it");
    assert!(during > 0 && after > 0);
    assert_eq!(ledger.duplicates(), 0);
    ledger.assert_matches_stored(&cluster.riak).await;
}
