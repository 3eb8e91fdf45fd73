//! Clusters: the responses while nodes are down, frozen, or cut off, and afterwards.
//!
//! Requests go directly to a node's store, except in tests that depend on the socket.

use std::time::Duration;

use riak_client::riak::RpbBucketProps;
use riak_client::riak_dt::{DtFetchReq, DtUpdateReq};
use riak_client::riak_kv::{
    RpbContent, RpbCounterUpdateReq, RpbDelReq, RpbGetBucketKeyPreflistReq, RpbGetReq, RpbListKeysReq, RpbPutReq,
};
use riak_client::{CallOptions, Location, Newest, Quorums, Riak, ServerErrorKind, Update};
use riak_runtime::Quorum;
use riak_testkit::{Clock, Cluster, Node, Store};

use crate::data_types::requests::{count, counter, map, set};

const DAY: Duration = Duration::from_hours(24);

fn siblings() -> RpbBucketProps {
    RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() }
}

async fn start() -> Cluster {
    Node::builder().bucket_type("mult", &siblings()).nodes(3).start().await.unwrap()
}

/// A cluster in which hinted handoff is paused until the clock is advanced.
async fn start_without_handoff() -> (Cluster, Clock) {
    let clock = Clock::manual(DAY);
    let builder = Node::builder().clock(clock.clone()).bucket_type("mult", &siblings());
    (builder.nodes(3).handoff_delay(DAY).start().await.unwrap(), clock)
}

fn put(key: &str, value: &str) -> RpbPutReq {
    RpbPutReq { r#type: Some("mult".into()), key: Some(key.into()), ..RpbPutReq::new("b", RpbContent::new(value)) }
}

fn get(key: &str) -> RpbGetReq {
    RpbGetReq { r#type: Some("mult".into()), ..RpbGetReq::new("b", key) }
}

fn values(store: &Store, request: &RpbGetReq) -> Vec<String> {
    let found = store.get(request).unwrap().content;
    let mut values: Vec<_> = found.iter().map(|one| one.value.to_string_lossy().into_owned()).collect();
    values.sort();
    values
}

fn refusal_text<T: std::fmt::Debug>(result: Result<T, riak_testkit::Refusal>) -> String {
    result.unwrap_err().to_string()
}

#[tokio::test]
async fn every_node_serves_every_object() {
    let cluster = start().await;
    for number in 0..60 {
        let key = number.to_string();
        cluster[number % 3].store().put(&put(&key, &key)).unwrap();
        for node in cluster.iter() {
            assert_eq!(values(node.store(), &get(&key)), [key.as_str()]);
            assert!(node.store().object("mult", "b", key.as_str()).is_some(), "the node has a replica");
        }
    }
    let riak = Riak::connect(cluster.url()).await.unwrap();
    let members = riak.replication().membership().await.unwrap().up_nodes;
    let ports: Vec<_> = cluster.addrs().iter().map(|addr| u32::from(addr.port())).collect();
    assert_eq!(members.iter().map(|member| member.port).collect::<Vec<_>>(), ports);
}

#[tokio::test]
async fn fallback_nodes_replace_a_node_that_is_down() {
    let cluster = start().await;
    let store = cluster[1].store();
    cluster[0].stop();
    for number in 0..30 {
        let key = number.to_string();
        store.put(&RpbPutReq { w: Some(Quorum::ALL), ..put(&key, "1") }).unwrap();
        assert_eq!(values(store, &get(&key)), ["1"]);
        let strict = RpbPutReq { pw: Some(3.into()), ..put(&key, "2") };
        assert_eq!(refusal_text(store.put(&strict)), "{pw_val_unsatisfied,3,2}");
        assert_eq!(refusal_text(store.get(&RpbGetReq { pr: Some(3.into()), ..get(&key) })), "{pr_val_unsatisfied,3,2}");
        let confirmed = RpbGetReq { node_confirms: Some(3), ..get(&key) };
        assert_eq!(refusal_text(store.get(&confirmed)), "{insufficient_nodes,2,need,3}");
        let primaries = RpbGetReq { sloppy_quorum: Some(false), r: Some(3.into()), ..get(&key) };
        assert_eq!(refusal_text(store.get(&primaries)), "{insufficient_vnodes,2,need,3}");
        assert_eq!(cluster[0].store().object("mult", "b", key.as_str()), None);
    }
    let preflist =
        RpbGetBucketKeyPreflistReq { r#type: Some("mult".into()), ..RpbGetBucketKeyPreflistReq::new("b", "1") };
    let riak = Riak::connect(cluster[1].addr()).await.unwrap();
    let places = riak.kv().preflist(&preflist).await.unwrap().preflist;
    assert_eq!(places.iter().map(|place| place.primary).collect::<Vec<_>>(), [true; 3]);
    assert!(places.iter().any(|place| place.node == "riak1@127.0.0.1"), "the stopped node is listed: {places:?}");
    // Hinted handoff follows as soon as the node is back.
    cluster[0].restart().await.unwrap();
    assert_eq!(cluster[0].store().keys("mult", "b").len(), 30);
}

#[tokio::test]
async fn node_confirms_of_a_write_is_a_quorum() {
    let cluster = start().await;
    let confirmed = RpbPutReq { node_confirms: Some(Quorum::ALL.0), ..put("k", "1") };
    cluster[0].store().put(&confirmed).unwrap();
    cluster[2].stop();
    assert_eq!(refusal_text(cluster[0].store().put(&confirmed)), "{node_confirms_val_unsatisfied,3,2}");
}

#[tokio::test]
async fn a_write_without_any_available_primary_is_refused() {
    let single = RpbBucketProps { n_val: Some(1), ..siblings() };
    let cluster = Node::builder().bucket_type("mult", &single).nodes(3).start().await.unwrap();
    cluster[0].store().put(&put("k", "1")).unwrap();
    let owner = cluster.iter().position(|node| !node.store().is_empty()).unwrap();
    cluster[owner].stop();
    let store = cluster[(owner + 1) % 3].store();
    let strict = RpbPutReq { sloppy_quorum: Some(false), ..put("k", "2") };
    assert_eq!(refusal_text(store.put(&strict)), "all_nodes_down");
    store.put(&put("k", "2")).unwrap();
}

#[tokio::test]
async fn the_condition_of_a_put_is_checked_with_the_quorum_options_of_the_put() {
    let cluster = start().await;
    let store = cluster[0].store();
    cluster[1].stop();
    cluster[2].stop();
    store.put(&put("k", "1")).unwrap();
    let update = RpbPutReq { if_not_modified: Some(true), ..put("k", "2") };
    assert_eq!(refusal_text(store.put(&update)), "modified");
    let strict = RpbPutReq { sloppy_quorum: Some(false), ..update };
    assert_eq!(refusal_text(store.put(&strict)), "{insufficient_vnodes,1,need,2}");
}

#[tokio::test]
async fn counters_of_the_default_type_are_read_with_the_options_of_the_request() {
    let builder = Node::builder().bucket_type("default", &siblings()).nodes(3).handoff_delay(DAY);
    let cluster = builder.start().await.unwrap();
    cluster[2].stop();
    cluster[0].store().update_counter(&RpbCounterUpdateReq::new("b", "visits", 1)).unwrap();
    cluster[2].restart().await.unwrap();
    let fetch =
        DtFetchReq { r: Some(Quorum::ALL), notfound_ok: Some(false), ..DtFetchReq::new("b", "visits", "default") };
    let error = refusal_text(cluster[0].store().fetch(&fetch));
    assert!(error.starts_with("{r_val_unsatisfied,3,"), "{error}");
}

#[tokio::test]
async fn a_cluster_continues_with_the_store_of_the_previous_cluster() {
    let cluster = start().await;
    cluster[0].store().put(&put("k", "1")).unwrap();
    let store = cluster[0].store().clone();
    cluster.shutdown().await;
    let cluster = Node::builder().store(store).nodes(3).start().await.unwrap();
    for node in cluster.iter() {
        assert_eq!(values(node.store(), &get("k")), ["1"]);
    }
}

#[tokio::test]
async fn a_frozen_node_delays_requests_that_need_its_replica() {
    let cluster = start().await;
    let store = cluster[0].store();
    store.put(&put("k", "1")).unwrap();
    cluster[2].freeze();
    assert_eq!(values(store, &get("k")), ["1"]);
    assert_eq!(refusal_text(store.get(&RpbGetReq { r: Some(3.into()), ..get("k") })), "timeout");
    let seen = store.get(&get("k")).unwrap().vclock;
    let update = RpbPutReq { vclock: seen, w: Some(3.into()), ..put("k", "2") };
    assert_eq!(refusal_text(store.put(&update)), "timeout");
    // Clients of the frozen node wait as well.
    let frozen = Riak::lazy(riak_client::ClientConfig::new([cluster[2].addr().into()])).unwrap();
    let limited = frozen.with(CallOptions::new().timeout(Duration::from_millis(50)));
    assert!(limited.server().ping().await.is_err());
    cluster[2].thaw();
    let replica = cluster[2].store().object("mult", "b", "k").unwrap();
    assert_eq!(replica.siblings[0].value, "2", "the write went on with the node");
}

#[tokio::test]
async fn writes_on_both_sides_of_a_partition_become_siblings() {
    let cluster = start().await;
    cluster[0].store().put(&put("k", "0")).unwrap();
    let vclock = cluster[0].store().get(&get("k")).unwrap().vclock;
    cluster.cut_off(&[0]);
    for (node, value) in [(0, "a"), (1, "b"), (2, "b2")] {
        cluster[node].store().put(&RpbPutReq { vclock: vclock.clone(), ..put("k", value) }).unwrap();
    }
    assert_eq!(values(cluster[0].store(), &get("k")), ["a"]);
    assert_eq!(values(cluster[1].store(), &get("k")), ["b", "b2"]);
    assert_eq!(values(cluster[2].store(), &get("k")), ["b", "b2"]);
    let strict = RpbGetReq { pr: Some(Quorum::QUORUM), ..get("k") };
    assert_eq!(refusal_text(cluster[0].store().get(&strict)), "{pr_val_unsatisfied,2,1}");
    assert!(cluster[1].store().get(&strict).is_ok());
    // In the default type, which keeps no siblings, the later write wins.
    let plain = |value: &str| RpbPutReq { r#type: None, ..put("k", value) };
    cluster[1].store().put(&plain("first")).unwrap();
    cluster[0].store().put(&plain("second")).unwrap();
    cluster.heal();
    for node in cluster.iter() {
        assert_eq!(values(node.store(), &get("k")), ["a", "b", "b2"]);
        assert_eq!(values(node.store(), &RpbGetReq::new("b", "k")), ["second"]);
    }
}

#[tokio::test]
async fn data_types_converge_after_a_partition() {
    let cluster = start().await;
    let update = |kind: &str, op| DtUpdateReq { key: Some("k".into()), ..DtUpdateReq::new("b", kind, op) };
    let fetch = |node: usize, kind: &str| {
        let found = cluster[node].store().fetch(&DtFetchReq::new("b", "k", kind)).unwrap();
        (found.value.unwrap(), found.context)
    };
    cluster[0].store().update(&update("sets", set(&["x", "y"], &[]))).unwrap();
    cluster[1].store().update(&update("counters", counter(5))).unwrap();
    let seen = fetch(2, "sets").1;
    cluster.cut_off(&[2]);
    for (node, by) in [(0, 10), (1, 100), (2, -1_000)] {
        cluster[node].store().update(&update("counters", counter(by))).unwrap();
        cluster[node].store().update(&update("maps", map(vec![count("n", by)], vec![]))).unwrap();
    }
    // One side removes an element that the other adds again.
    cluster[0].store().update(&update("sets", set(&["x"], &[]))).unwrap();
    let remove = DtUpdateReq { context: seen, ..update("sets", set(&["z"], &["x", "y"])) };
    cluster[2].store().update(&remove).unwrap();
    assert_eq!(fetch(0, "counters").0.counter_value, Some(115));
    assert_eq!(fetch(2, "counters").0.counter_value, Some(-995));
    cluster.heal();
    for node in 0..3 {
        assert_eq!(fetch(node, "counters").0.counter_value, Some(-885));
        assert_eq!(fetch(node, "maps").0.map_value[0].counter_value, Some(-890));
        assert_eq!(fetch(node, "sets").0.set_value, ["x", "z"]);
    }
}

#[tokio::test]
async fn a_read_with_a_low_quorum_may_miss_a_write_and_repairs_the_replica() {
    let (cluster, clock) = start_without_handoff().await;
    cluster[2].stop();
    cluster[0].store().put(&put("k", "1")).unwrap();
    cluster[2].restart().await.unwrap();
    let one = RpbGetReq { r: Some(1.into()), ..get("k") };
    // The node's own replica responds first, with `not found`.
    assert_eq!(values(cluster[2].store(), &one), [""; 0]);
    // The first read has repaired the replica.
    assert_eq!(values(cluster[2].store(), &one), ["1"]);
    cluster[2].stop();
    let vclock = cluster[0].store().get(&get("k")).unwrap().vclock;
    cluster[0].store().put(&RpbPutReq { vclock, ..put("k", "2") }).unwrap();
    cluster[0].store().put(&put("other", "3")).unwrap();
    cluster[2].restart().await.unwrap();
    assert_eq!(values(cluster[2].store(), &get("k")), ["2"], "a quorum has one that knows");
    let certain = RpbGetReq { notfound_ok: Some(false), ..one };
    let other = RpbGetReq { key: "other".into(), ..certain };
    assert_eq!(values(cluster[2].store(), &other), ["3"]);
    assert_eq!(cluster[2].store().keys("mult", "b").len(), 2);
    clock.advance(DAY);
    assert_eq!(cluster[2].store().keys("mult", "b").len(), 2);
}

/// A fallback node loses its counter for a key with hinted handoff. If it then gets an old version of the object, its
/// next write must not reuse a dot that other nodes have.
#[tokio::test]
async fn a_write_after_read_repair_gets_a_new_dot() {
    let clock = Clock::manual(DAY);
    let builder = Node::builder().clock(clock.clone()).bucket_type("mult", &siblings());
    let cluster = builder.nodes(4).handoff_delay(DAY).start().await.unwrap();
    cluster[0].store().put(&put("k", "0")).unwrap();
    let has_none = |node: &Node| node.store().object("mult", "b", "k").is_none();
    let other = cluster.iter().position(has_none).unwrap();
    // The last primary node of the key.
    let last = (other + 3) % 4;
    let store = cluster[other].store();
    cluster.cut_off(&[other, last]);
    store.put(&put("k", "1")).unwrap();
    cluster[last].stop();
    store.put(&put("k", "2")).unwrap();
    cluster.heal();
    clock.advance(DAY);
    let first = cluster[(other + 1) % 4].store().object("mult", "b", "k").unwrap();
    assert_eq!(first.siblings.len(), 3, "it has got what was written for it");
    cluster[last].restart().await.unwrap();
    cluster.cut_off(&[other, last]);
    assert_eq!(values(store, &RpbGetReq { r: Some(Quorum::ALL), ..get("k") }), ["0", "1"]);
    store.put(&put("k", "3")).unwrap();
    cluster.heal();
    clock.advance(DAY);
    for node in cluster.iter() {
        assert_eq!(values(node.store(), &get("k")), ["0", "1", "2", "3"]);
    }
}

#[tokio::test]
async fn a_tombstone_stays_until_all_nodes_have_a_copy() {
    let clock = Clock::manual(DAY);
    let cluster = Node::builder().clock(clock.clone()).nodes(3).start().await.unwrap();
    let put = RpbPutReq { r#type: None, ..put("k", "1") };
    cluster[0].store().put(&put).unwrap();
    cluster[2].stop();
    cluster[0].store().delete(&RpbDelReq::new("b", "k")).unwrap();
    clock.advance(Duration::from_secs(60));
    assert!(cluster[0].store().object("default", "b", "k").is_some());
    cluster[2].restart().await.unwrap();
    let read = RpbGetReq { deletedvclock: Some(true), ..RpbGetReq::new("b", "k") };
    assert!(cluster[2].store().get(&read).unwrap().vclock.is_some());
    clock.advance(Duration::from_secs(60));
    for node in cluster.iter() {
        assert_eq!(node.store().object("default", "b", "k"), None);
    }
}

/// A node that was down while the others reaped a tombstone still has it, and read repair restores it.
#[tokio::test]
async fn a_tombstone_that_comes_back_is_reaped_again() {
    let clock = Clock::manual(DAY);
    let cluster = Node::builder().clock(clock.clone()).nodes(3).start().await.unwrap();
    let is_there = |node: &Node| node.store().object("default", "b", "k").is_some();
    for node in cluster.iter() {
        node.store().put(&RpbPutReq { r#type: None, ..put("k", "1") }).unwrap();
    }
    cluster[0].store().delete(&RpbDelReq::new("b", "k")).unwrap();
    cluster[2].stop();
    clock.advance(Duration::from_secs(60));
    assert!(!is_there(&cluster[0]));
    cluster[2].restart().await.unwrap();
    assert!(is_there(&cluster[2]));
    // The first read repairs all nodes, and the second one finds the tombstone at each of them.
    for _ in 0..2 {
        cluster[0].store().get(&RpbGetReq::new("b", "k")).unwrap();
        clock.advance(Duration::from_secs(60));
    }
    assert!(!cluster.iter().any(is_there));
}

#[tokio::test]
async fn requests_use_the_quorums_of_the_client() {
    let cluster = start().await;
    let riak = Riak::connect(cluster[1].addr()).await.unwrap();
    let strict = riak.with_quorums(Quorums::new().pr(Quorum::ALL).pw(Quorum::ALL));
    let (object, visits) = (Location::new("b", "k"), Location::new("b", "visits").of_type("counters"));
    strict.objects().store_blindly(&object, RpbContent::new("1")).await.unwrap();
    strict.convergent().update(&visits, Update::increment(1)).await.unwrap();
    cluster[0].stop();
    let errors = [
        strict.objects().fetch(&object).await.err(),
        strict.objects().store_blindly(&object, RpbContent::new("2")).await.err(),
        strict.objects().delete_blindly(&object).await.err(),
        strict.convergent().fetch(&visits).await.err(),
        strict.convergent().update(&visits, Update::increment(1)).await.err(),
    ];
    for error in errors {
        assert!(error.as_ref().is_some_and(|error| error.is(ServerErrorKind::QuorumUnmet)), "{error:?}");
    }
    riak.objects().fetch(&object).await.unwrap();
    // Options in the request take precedence.
    let relaxed = RpbGetReq { pr: Some(Quorum::ONE), ..object.get() };
    assert_ne!(strict.kv().get(&relaxed).await.unwrap().content, []);
}

/// A node that is cut off finds too few replicas to check the condition of an update, and writes nothing then.
#[tokio::test]
async fn an_update_is_retried_at_another_node_if_one_cannot_check_its_condition() {
    let quorum = Some(Quorum::QUORUM);
    let strict = RpbBucketProps { pr: quorum, pw: quorum, ..RpbBucketProps::default() };
    let cluster = Node::builder().bucket_type("strict", &strict).nodes(3).start().await.unwrap();
    let riak = Riak::connect(cluster.url()).await.unwrap();
    let object = Location::new("b", "k").of_type("strict");
    riak.objects().create(&object, RpbContent::new("")).await.unwrap();
    cluster.cut_off(&[0]);
    for _ in 0..50 {
        let add = |found: Option<RpbContent>| found.map(|old| RpbContent::new([&old.value[..], b"."].concat()));
        riak.objects().update(&object, &Newest, add).await.unwrap();
    }
    let found = riak.kv().get(object.get()).await.unwrap();
    assert_eq!(found.content[0].value.len(), 50);
}

#[tokio::test]
async fn keys_have_as_many_replicas_as_n_val_says() {
    let cluster = Node::builder().bucket_type("mult", &siblings()).nodes(5).start().await.unwrap();
    for number in 0..50 {
        cluster[0].store().put(&put(&number.to_string(), "1")).unwrap();
    }
    let copies = || cluster.iter().map(|node| node.store().keys("mult", "b").len()).sum::<usize>();
    assert_eq!(copies(), 150);
    cluster[1].stop();
    cluster[2].stop();
    for number in 50..100 {
        cluster[0].store().put(&put(&number.to_string(), "1")).unwrap();
    }
    let riak = Riak::connect(cluster[3].addr()).await.unwrap();
    let keys = RpbListKeysReq { r#type: Some("mult".into()), ..RpbListKeysReq::new("b") };
    let parts = riak.kv().list_keys(&keys).await.unwrap().all().await.unwrap();
    assert_eq!(parts.iter().map(|part| part.keys.len()).sum::<usize>(), 100);
    // With three consecutive nodes down, some keys have no replica.
    cluster[3].stop();
    let riak = Riak::connect(cluster[4].addr()).await.unwrap();
    let error = riak.kv().list_keys(&keys).await.err().unwrap().to_string();
    assert!(error.contains("insufficient_vnodes_available"), "{error}");
    for node in 1..4 {
        cluster[node].restart().await.unwrap();
    }
    assert_eq!(copies(), 300);
}
