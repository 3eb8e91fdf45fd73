//! One node of four is frozen. The second read of an object that does not exist waits for this node.

use std::time::Duration;

use riak_client::client::BreakerState;
use tokio::time::Instant;

use super::Log;
use super::real_cluster::{RealCluster, new_bucket};

const OBJECTS: u32 = 20;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_frozen_node_delays_second_reads_only_for_a_short_time() {
    let cluster = RealCluster::connect().await;
    let logs = cluster.riak.typed::<Log>().in_bucket(new_bucket());
    for number in 0..OBJECTS {
        logs.create(&Log::new(number, &["before"])).await.unwrap();
    }

    cluster.freeze(3..4).await;
    let mut longest = Duration::ZERO;
    for number in 0..OBJECTS {
        assert!(logs.get(number.to_string()).await.unwrap().is_some());
        let started = Instant::now();
        assert_eq!(logs.get(format!("missing {number}")).await.unwrap(), None);
        longest = longest.max(started.elapsed());
    }
    assert!(longest >= Duration::from_millis(200), "no second read has waited for the frozen node: {longest:?}");
    let started = Instant::now();
    let missing = (0..1000).map(|number| format!("missing too {number}"));
    assert_eq!(logs.get_many(missing).all().await.unwrap(), []);
    println!("up to {longest:?} for an object, {:?} for 1,000", started.elapsed());
    let up = cluster.riak.stats().nodes.iter().filter(|node| node.breaker == BreakerState::Closed).count();
    assert!(up >= 3, "second reads have opened a breaker: {:?}", cluster.riak.stats());
    cluster.thaw().await;
}
