//! One node of four is down: all calls succeed, and after its return, nothing is lost, doubled or back.

use std::assert_matches;

use riak_client::{DataType, Fetched, ObjectError, SetUpdate, Update};

use super::real_cluster::RealCluster;
use super::{Data, Log};

const OBJECTS: u32 = 40;

pub(crate) async fn prepare(cluster: &RealCluster, data: &Data<'_>) {
    let logs = data.logs();
    for number in 0..OBJECTS {
        logs.create(&Log::new(number, &["before"])).await.unwrap();
        logs.create(&Log::new(format!("deleted {number}"), &["before"])).await.unwrap();
    }
    for number in 0..OBJECTS {
        logs.delete(format!("deleted {number}")).await.unwrap();
    }
    // A node that stops before it has got a tombstone brings the object back.
    cluster
        .wait_until("the tombstones are reaped", async || {
            for number in 0..OBJECTS {
                if logs.fetch(format!("deleted {number}")).await.unwrap() != Fetched::NotFound {
                    return false;
                }
            }
            true
        })
        .await;
    data.riak.convergent().update(&data.location("sets", 0), SetUpdate::new().insert("before")).await.unwrap();
    data.riak.convergent().update(&data.location("counters", 0), Update::increment(1)).await.unwrap();
    data.profile(0).edit(|profile| profile.name = "Ada".into()).await.unwrap();
}

/// Changes all objects while the node is down.
pub(crate) async fn change(data: &Data<'_>) {
    let logs = data.logs();
    for number in 0..OBJECTS {
        logs.update(number.to_string(), |log| log.add("during")).await.unwrap();
        assert_matches!(logs.create(&Log::new(number, &[])).await, Err(ObjectError::Exists(_)));
        logs.create(&Log::new(format!("new {number}"), &["during"])).await.unwrap();
        let add = SetUpdate::new().insert(number.to_string());
        data.riak.convergent().update(&data.location("sets", 0), add).await.unwrap();
        data.riak.convergent().update(&data.location("counters", 0), Update::increment(1)).await.unwrap();
        data.profile(0).edit(|profile| profile.visits += 1).await.unwrap();
    }
    assert_eq!(logs.by_owner(1).keys().all().await.unwrap().len(), 2 * OBJECTS as usize);
}

/// Checks that all acknowledged changes are there, once.
pub(crate) async fn check(data: &Data<'_>) {
    let logs = data.logs();
    for number in 0..OBJECTS {
        let found = logs.get_many([number.to_string(), format!("new {number}"), format!("deleted {number}")]);
        let expected = [Log::new(number, &["before", "during"]), Log::new(format!("new {number}"), &["during"])];
        assert_eq!(found.all().await.unwrap(), expected);
    }
    assert_eq!(logs.by_owner(1).await.unwrap().len(), 2 * OBJECTS as usize);
    let found = data.riak.convergent().fetch(&data.location("sets", 0)).await.unwrap();
    assert_matches!(found, Some(DataType::Set(set)) if set.elements.len() == 1 + OBJECTS as usize);
    let increments = i64::from(OBJECTS);
    let found = data.riak.convergent().fetch(&data.location("counters", 0)).await.unwrap();
    assert_eq!(found, Some(DataType::Counter(1 + increments)));
    let found = data.profile(0).get().await.unwrap().unwrap();
    assert_eq!((found.name.as_str(), i64::from(found.visits)), ("Ada", increments));
}
