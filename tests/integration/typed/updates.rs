//! Concurrent updates of one object, also over a network with faults, and during a restart of the node.

use std::collections::BTreeSet;
use std::time::Duration;

use riak_client::riak::RpbBucketProps;
use riak_client::{CallOptions, Riak, RiakObject};
use riak_testkit::{ConditionalPutMode, Faults, Node, Proxy};
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;

use crate::{block_on, node_address};

const TASK_COUNT: u32 = 8;

#[derive(Clone, Debug, Default, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "logs", bucket_type = "siblings")]
struct Log {
    #[riak(key)]
    name: String,
    #[riak(merge = grow_only)]
    updates: BTreeSet<u32>,
}

/// The environment variable `SOAK_UPDATES` sets the number of updates, of all tasks together.
fn number_of_updates() -> u32 {
    std::env::var("SOAK_UPDATES").map_or(240, |text| text.parse().expect("a number"))
}

/// Riak checks and writes in two steps, so that concurrent updates can both succeed, and are kept as siblings. An
/// update with an unknown outcome is retried.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_update_is_lost_where_siblings_are_kept() {
    let mode = ConditionalPutMode::ApiOnly { gap: Duration::from_micros(200) };
    let node = Node::builder().bucket_type("siblings", &RpbBucketProps::default());
    let reserved = riak_testkit::ReservedAddr::new().unwrap();
    let node = node.conditional_put_mode(mode).bind(reserved.addr()).start().await.unwrap();
    let (address, store) = (node.addr(), node.store().clone());
    let proxy = Proxy::start(address, 1).await.unwrap();
    proxy.set_faults(Faults::new().cut(5000).stall(2000).delay(5000));

    let mut tasks = JoinSet::new();
    for task in 0..TASK_COUNT {
        // A node handles one request of a connection at a time, so each task has its own connection.
        let riak = Riak::connect(proxy.addr()).await.unwrap();
        let riak = riak.with(CallOptions::new().timeout(Duration::from_secs(1)));
        tasks.spawn(async move {
            let (logs, empty) = (riak.typed::<Log>(), Log { name: "all".into(), ..Log::default() });
            let mut retries = 0;
            for number in (0..number_of_updates()).filter(|number| number % TASK_COUNT == task) {
                let add = |log: &mut Log| {
                    log.updates.insert(number);
                };
                while let Err(error) = logs.update_or_create(&empty, add).await {
                    assert!(error.call_error().is_some(), "{error}");
                    retries += 1;
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
            }
            retries
        });
    }

    // The node restarts after a third of the updates.
    let restarts_at = usize::try_from(number_of_updates() / 3).unwrap();
    let direct = Riak::connect(address).await.unwrap();
    let count =
        async |riak: &Riak| riak.typed::<Log>().get("all").await.ok().flatten().map_or(0, |log| log.updates.len());
    while count(&direct).await < restarts_at {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    // The shutdown waits for requests in progress. The proxy has stalled some of them, so the wait is limited.
    let _ = tokio::time::timeout(Duration::from_secs(5), node.shutdown()).await;
    let _node = Node::builder().store(store).bind(address).start().await.unwrap();

    let retries: u32 = tasks.join_all().await.into_iter().sum();
    println!("{} updates, {retries} of them again, {} faults", number_of_updates(), proxy.faults());
    assert!(retries > 0 && proxy.faults() > 0, "nothing was put to the test");
    let log = direct.typed::<Log>().get("all").await.unwrap().unwrap();
    assert_eq!(log.updates, (0..number_of_updates()).collect());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_update_that_starts_over_returns_the_result_of_its_last_run() {
    let address = node_address().await;
    let [logs, other] = [(); 2].map(|()| Riak::lazy(address).unwrap().typed::<Log>());
    let log = |updates: &[u32]| Log { name: "all".into(), updates: updates.iter().copied().collect() };
    logs.replace(&log(&[])).await.unwrap();
    let add_and_count = |current: &mut Log| {
        if current.updates.is_empty() {
            block_on(other.replace(&log(&[1]))).unwrap();
        }
        current.updates.insert(2);
        current.updates.len()
    };
    assert_eq!(logs.update_returning("all", add_and_count).await.unwrap(), 2);
    assert_eq!(logs.get("all").await.unwrap().unwrap().updates, [1, 2].into());
}
