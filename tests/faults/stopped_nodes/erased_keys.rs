//! The markers that a node gets late, by hinted handoff, do not hide the objects that have reused their keys.

use riak_client::{ObjectError, Riak};

use crate::real_cluster::{RealCluster, new_bucket};
use crate::{Log, LogObjects};

const OBJECTS: u32 = 50;

/// Reuses each key, and returns how often a concurrent marker has made that fail.
async fn reuse_keys(logs: &LogObjects) -> u32 {
    let mut refusals = 0;
    for number in 0..OBJECTS {
        logs.delete(number.to_string()).await.unwrap();
        while let Err(error) = logs.reuse_erased_key(&Log::new(number, &["new"])).await {
            assert!(matches!(error, ObjectError::Erased(_)), "{error}");
            refusals += 1;
        }
    }
    refusals
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reused_keys_keep_their_objects_after_the_handoff() {
    let cluster = RealCluster::connect().await;
    let [alone, merged] = [(); 2].map(|()| new_bucket());
    let cleaner = Riak::over(cluster.riak.carrier().clone()).typed::<Log>().in_bucket(merged.clone());
    let [alone, merged] = [alone, merged].map(|bucket| cluster.riak.typed::<Log>().in_bucket(bucket));
    let objects = || [&alone, &merged].into_iter().flat_map(|logs| (0..OBJECTS).map(move |number| (logs, number)));
    for (logs, number) in objects() {
        logs.create(&Log::new(number, &["old"])).await.unwrap();
    }
    cluster.kill(3..4).await;
    for (logs, number) in objects() {
        logs.erase(number.to_string()).await.unwrap();
    }
    for number in 0..OBJECTS {
        merged.save_blindly(&Log::new(number, &["late"])).await.unwrap();
    }
    cluster.start().await;

    assert_eq!(reuse_keys(&alone).await, 0);
    let (refusals, cleanup_result) = tokio::join!(reuse_keys(&merged), cleaner.merge_siblings());
    println!("beside {} cleanups, {refusals} attempts to reuse a key were refused", cleanup_result.unwrap());
    cluster.restore().await;

    for logs in [&alone, &merged] {
        logs.merge_siblings().await.unwrap();
    }
    for (logs, number) in objects() {
        assert_eq!(logs.get(number.to_string()).await.unwrap(), Some(Log::new(number, &["new"])));
    }
}
