//! Two of the three primary nodes of an object are down. Two fallback nodes respond for them, which do not have the
//! object, and outvote the third primary node.

use std::assert_matches;
use std::collections::BTreeMap;

use riak_client::riak_kv::RpbContent;
use riak_client::{DataType, Fetched, Newest, ObjectError, SetUpdate, Update};
use tokio::task::JoinSet;

use super::real_cluster::RealCluster;
use super::{Data, Log};

/// About half of all objects have two primary nodes among the two that are down.
const OBJECTS: u32 = 80;

/// The number of tasks that change an object at once.
const WRITERS: u32 = 4;

pub(crate) async fn prepare(data: &Data<'_>) {
    let (logs, riak) = (data.logs(), data.riak);
    for number in 0..OBJECTS {
        logs.create(&Log::new(number, &["before"])).await.unwrap();
        riak.objects().store_blindly(&data.location("plain", number), RpbContent::new("before")).await.unwrap();
        riak.convergent().update(&data.location("sets", number), SetUpdate::new().insert("before")).await.unwrap();
        riak.convergent().update(&data.location("counters", number), Update::increment(1)).await.unwrap();
        data.profile(number).edit(|profile| profile.name = "Ada".into()).await.unwrap();
    }
}

/// Objects with a single primary node that is up, by their bucket types.
pub(crate) type Affected = BTreeMap<&'static str, Vec<u32>>;

pub(crate) async fn affected(cluster: &RealCluster, data: &Data<'_>) -> Affected {
    let running = cluster.running_nodes().await;
    let mut affected = Affected::new();
    // The replicas of an object depend on its bucket type, too.
    for bucket_type in ["siblings", "plain", "sets", "counters", "maps"] {
        let mut numbers = Vec::new();
        for number in 0..OBJECTS {
            if cluster.primary_nodes(&data.location(bucket_type, number), &running).await == 1 {
                numbers.push(number);
            }
        }
        assert!(!numbers.is_empty(), "no object of the type {bucket_type} has two of its primary nodes down");
        affected.insert(bucket_type, numbers);
    }
    affected
}

/// Finds and changes these objects while two of their primary nodes are down.
pub(crate) async fn change(data: &Data<'_>, affected: &Affected) {
    let (logs, riak) = (data.logs(), data.riak);
    for (index, &number) in affected["siblings"].iter().enumerate() {
        let key = number.to_string();
        let add = |log: &mut Log| log.add("during");
        let try_add = |log: &mut Log| {
            add(log);
            Ok::<_, ObjectError>(())
        };
        // Each of these finds the object by its own read, because a read repairs the fallbacks.
        match index % 5 {
            0 => assert!(logs.get(&*key).await.unwrap().is_some()),
            1 => assert!(matches!(logs.create(&Log::new(number, &[])).await, Err(ObjectError::Exists(_)))),
            2 => drop(logs.update(&*key, add).await.unwrap()),
            3 => drop(logs.update_or_create(&Log::new(number, &[]), add).await.unwrap()),
            _ => drop(logs.try_update(&*key, try_add).await.unwrap()),
        }
        if index % 5 < 2 {
            logs.update(&*key, add).await.unwrap();
        }
    }
    for (index, &number) in affected["plain"].iter().enumerate() {
        let location = data.location("plain", number);
        match index % 3 {
            0 => {
                let create = |found: Option<RpbContent>| found.is_none().then(|| RpbContent::new("during"));
                assert_eq!(riak.objects().update(&location, &Newest, create).await.unwrap(), None);
            }
            1 => {
                let append = |found: Option<RpbContent>| {
                    Some(RpbContent::new([&found.expect("it exists").value[..], b", during"].concat()))
                };
                riak.objects().update(&location, &Newest, append).await.unwrap();
            }
            _ => {
                let clock = riak.objects().fetch(&location).await.unwrap().vclock().cloned();
                riak.objects().delete(&location, &clock.expect("it exists")).await.unwrap();
                assert!(!matches!(riak.objects().fetch(&location).await.unwrap(), Fetched::Found(_)));
            }
        }
    }
    for &number in &affected["sets"] {
        let Some(DataType::Set(found)) = riak.convergent().fetch(&data.location("sets", number)).await.unwrap() else {
            panic!("there is a set");
        };
        riak.convergent().update(&data.location("sets", number), found.update().insert("during")).await.unwrap();
    }
    for &number in &affected["counters"] {
        assert_eq!(
            riak.convergent().fetch(&data.location("counters", number)).await.unwrap(),
            Some(DataType::Counter(1))
        );
        riak.convergent().update(&data.location("counters", number), Update::increment(1)).await.unwrap();
    }
    for &number in &affected["maps"] {
        // If the map were not found, the edit would replace the name by the default.
        data.profile(number).edit(|profile| profile.visits += 1).await.unwrap();
    }
    let contended = affected["siblings"][0];
    let mut writers = JoinSet::new();
    for writer in 0..WRITERS {
        let logs = logs.clone();
        writers.spawn(async move {
            for entry in 0..10 {
                let add = |log: &mut Log| log.add(format!("{writer}-{entry}"));
                logs.update(contended.to_string(), add).await.unwrap();
            }
        });
    }
    writers.join_all().await;
}

/// Checks that all acknowledged changes are there, once.
pub(crate) async fn check(data: &Data<'_>, affected: &Affected) {
    let (logs, riak) = (data.logs(), data.riak);
    let contended = affected["siblings"][0];
    for &number in &affected["siblings"] {
        let mut expected = Log::new(number, &["before", "during"]);
        if number == contended {
            let entries = (0..WRITERS).flat_map(|writer| (0..10).map(move |entry| format!("{writer}-{entry}")));
            expected.entries.extend(entries);
        }
        assert_eq!(logs.get(number.to_string()).await.unwrap(), Some(expected));
    }
    for (index, &number) in affected["plain"].iter().enumerate() {
        let found = riak.objects().fetch(&data.location("plain", number)).await.unwrap().resolve(&Newest).0;
        match index % 3 {
            0 => assert_eq!(found.unwrap().value, "before"),
            1 => assert_eq!(found.unwrap().value, "before, during"),
            // An object that was deleted while nodes were down can come back.
            _ => {}
        }
    }
    for &number in &affected["sets"] {
        let found = riak.convergent().fetch(&data.location("sets", number)).await.unwrap();
        assert_matches!(found, Some(DataType::Set(set)) if set.elements == ["before", "during"]);
    }
    for &number in &affected["counters"] {
        assert_eq!(
            riak.convergent().fetch(&data.location("counters", number)).await.unwrap(),
            Some(DataType::Counter(2))
        );
    }
    for &number in &affected["maps"] {
        let found = data.profile(number).get().await.unwrap().unwrap();
        assert_eq!((found.name.as_str(), i64::from(found.visits)), ("Ada", 1));
    }
}
