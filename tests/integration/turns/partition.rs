//! In a partition, one client reaches both sides. Its decisions hold only with `pr` and `pw` at quorum.

use std::time::Duration;

use riak_client::{Quorums, Riak};
use riak_testkit::Network;
use tokio::time::sleep;

use super::ledger::{Ledger, primary_quorums};
use super::nodes;
use crate::in_network;

/// Draws numbers before, during and after a partition. Returns how many were given out twice.
async fn duplicates_with(quorums: Quorums) -> usize {
    let network = Network::new();
    let cluster = nodes().network(&network).nodes(4).start().await.unwrap();
    let riak = Riak::connect(in_network(&network, cluster.addrs(), "")).await.unwrap();
    cluster.iter().for_each(|node| node.set_delay(Duration::from_millis(2)));
    let (ledger, deciding) = (Ledger::new("numbers".into()), riak.with_quorums(quorums));
    assert_eq!(ledger.draw(&deciding, 2).await, 64);
    cluster.cut_off(&[0, 1]);
    assert!(ledger.draw(&deciding, 20).await > 50);
    cluster.heal();
    ledger.draw(&deciding, 2).await;
    sleep(Duration::from_secs(600)).await;
    ledger.assert_matches_stored(&riak).await;
    ledger.duplicates()
}

#[tokio::test(start_paused = true)]
async fn with_primary_quorums_no_number_is_given_out_twice() {
    assert_eq!(duplicates_with(primary_quorums()).await, 0);
    assert!(duplicates_with(Quorums::new()).await > 0, "the client does not reach both sides");
}
