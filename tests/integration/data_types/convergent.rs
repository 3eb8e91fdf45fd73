//! The data types of `riak-client` against the node, end to end.
//!
//! There are no prepared responses: clients read the values that other clients have written.

use std::assert_matches;
use std::net::SocketAddr;
use std::sync::Arc;

use riak_client::data_type::{Map, Seen, Set};
use riak_client::riak::{RpbBucketProps, RpbSetBucketReq};
use riak_client::riak_dt::map_field::MapFieldType;
use riak_client::riak_dt::{DtUpdateReq, MapEntry};
use riak_client::{CallError, DataType, Fetched, Location, MapUpdate, Riak, ServerErrorKind, SetUpdate, Update};
use riak_testkit::DeleteMode;

use super::requests::*;
use crate::{connect, node_address};

/// Returns two independent clients of a node.
async fn connect_twice(node: SocketAddr) -> [Riak; 2] {
    [Riak::connect(node).await.unwrap(), Riak::connect(node).await.unwrap()]
}

fn location(kind: &'static str) -> Location {
    Location::new("b", "k").of_type(kind)
}

async fn read_set(riak: &Riak) -> Set {
    match riak.convergent().fetch(&location("sets")).await.unwrap() {
        Some(DataType::Set(set)) => set,
        other => panic!("no set: {other:?}"),
    }
}

async fn read_map(riak: &Riak) -> Map {
    match riak.convergent().fetch(&location("maps")).await.unwrap() {
        Some(DataType::Map(map)) => map,
        other => panic!("no map: {other:?}"),
    }
}

fn entry<'a>(entries: &'a [MapEntry], name: &str) -> &'a MapEntry {
    entries.iter().find(|entry| *entry.field.name == *name.as_bytes()).unwrap()
}

/// In the default bucket type, only the counter request of Riak 1.4 returns the new value, so the client sends that
/// request.
#[tokio::test]
async fn a_counter_of_the_default_type_returns_its_value() {
    // In a cluster, the properties of the bucket may reach the other nodes later than the updates.
    let node = builder().start().await.unwrap();
    let [riak, other] = connect_twice(node.addr()).await;
    let props = RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() };
    riak.buckets().set_props(&RpbSetBucketReq::new("b", props)).await.unwrap();
    for (at, riak, by, expected) in [
        (Location::new("b", "k"), &riak, 5, 5),
        (location("default"), &other, 4, 9),
        (Location::new("b", "k"), &riak, -10, -1),
    ] {
        let counted = riak.convergent().update_and_fetch(&at, Update::increment(by)).await.unwrap();
        assert_eq!(counted, DataType::Counter(expected));
    }
}

#[tokio::test]
async fn counters_hyperloglogs_sets_and_maps_round_trip() {
    let [riak, other] = connect_twice(node_address().await).await;
    for kind in ["counters", "hlls", "sets", "maps"] {
        assert_eq!(riak.convergent().fetch(&location(kind)).await.unwrap(), None);
    }
    let convergent = riak.convergent();
    convergent.update(&location("counters"), Update::increment(5)).await.unwrap();
    convergent.update(&location("counters"), Update::increment(-7)).await.unwrap();
    convergent.update(&location("hlls"), Update::observe(["a", "b", "a"])).await.unwrap();
    convergent.update(&location("sets"), SetUpdate::new().insert("b").insert("a")).await.unwrap();
    let inner = MapUpdate::new()
        .increment("n", 2)
        .assign("r", "value")
        .enable("f")
        .insert("s", "e")
        .map("m", |map| map.increment("n", 1));
    convergent.update(&location("maps"), inner).await.unwrap();

    let convergent = other.convergent();
    let found = |kind| async move { convergent.fetch(&location(kind)).await.unwrap().unwrap() };
    assert_eq!(found("counters").await, DataType::Counter(-2));
    assert_eq!(found("hlls").await, DataType::Hll(2));
    assert_eq!(read_set(&other).await.elements, ["a", "b"]);
    let map = read_map(&other).await;
    assert_eq!(map.entries.len(), 5);
    assert_eq!(entry(&map.entries, "n").counter_value, Some(2));
    assert_eq!(entry(&map.entries, "r").register_value, Some("value".into()));
    assert_eq!(entry(&map.entries, "f").flag_value, Some(true));
    assert_eq!(entry(&map.entries, "s").set_value, ["e"]);
    assert_eq!(entry(&map.entries, "m").map_value[0].counter_value, Some(1));
}

#[tokio::test]
async fn an_update_can_return_the_new_value() {
    let [riak, other] = connect_twice(node_address().await).await;
    let convergent = riak.convergent();
    other.convergent().update(&location("counters"), Update::increment(5)).await.unwrap();
    let counted = convergent.update_and_fetch(&location("counters"), Update::increment(-7)).await;
    assert_eq!(counted.unwrap(), DataType::Counter(-2));
    let observed = convergent.update_and_fetch(&location("hlls"), Update::observe(["a"])).await;
    assert_eq!(observed.unwrap(), DataType::Hll(1));

    // The result has a context, so elements can be removed without another read.
    let grown = SetUpdate::new().insert("b").insert("a");
    let set = match convergent.update_and_fetch(&location("sets"), grown).await.unwrap() {
        DataType::Set(set) => set,
        other => panic!("no set: {other:?}"),
    };
    assert_eq!(set.elements, ["a", "b"]);
    convergent.update(&location("sets"), set.update().remove("b")).await.unwrap();
    assert_eq!(read_set(&other).await.elements, ["a"]);
    let filled = MapUpdate::new().enable("f").assign("r", "value");
    let map = match convergent.update_and_fetch(&location("maps"), filled).await.unwrap() {
        DataType::Map(map) => map,
        other => panic!("no map: {other:?}"),
    };
    assert_eq!(map.fields().register("r"), Some(&"value".into()));
    convergent.update(&location("maps"), map.update().disable("f")).await.unwrap();
    assert_eq!(read_map(&other).await.fields().flag("f"), Some(false));
}

#[tokio::test]
async fn a_grow_only_set_round_trips_but_no_update_returns_it() {
    let [riak, other] = connect_twice(node_address().await).await;
    let version = riak.server().get_server_info().await.unwrap().server_version.unwrap();
    if version.to_string_lossy().split('.').map_while(|number| number.parse::<u32>().ok()).lt([2, 2, 5]) {
        println!("skipped: Riak {version} has no grow-only sets");
        return;
    }
    let (convergent, at) = (riak.convergent(), location("gsets"));
    let refused = convergent.update_and_fetch(&at, Update::grow(["c"])).await.unwrap_err();
    assert!(refused.to_string().contains("fetch the set"), "{refused}");
    assert_eq!(other.convergent().fetch(&at).await.unwrap(), None);
    convergent.update(&at, Update::grow(["b", "a"])).await.unwrap();
    assert_eq!(other.convergent().fetch(&at).await.unwrap(), Some(DataType::GSet(blobs(&["a", "b"]))));
}

/// Concurrent additions of other clients stay, at any depth.
#[tokio::test]
async fn a_removal_has_the_context_of_its_read() {
    let [one, other] = connect_twice(node_address().await).await;
    let (sets, maps) = (location("sets"), location("maps"));
    one.convergent().update(&sets, SetUpdate::new().insert("x").insert("y")).await.unwrap();
    let seen = read_set(&one).await;
    other.convergent().update(&sets, SetUpdate::new().insert("x")).await.unwrap();
    one.convergent().update(&sets, seen.update().remove("x").remove("y").insert("z")).await.unwrap();
    assert_eq!(read_set(&other).await.elements, ["x", "z"]);

    let cart = |map: MapUpdate| map.increment("visits", 5).insert("tags", "old").enable("open");
    one.convergent().update(&maps, cart(MapUpdate::new()).map("inner", cart)).await.unwrap();
    let seen = read_map(&one).await;
    let add_tags = |map: MapUpdate| map.insert("tags", "old").insert("tags", "new");
    other.convergent().update(&maps, add_tags(MapUpdate::new()).map("inner", add_tags)).await.unwrap();
    let remove_all = |map: MapUpdate<Seen>| {
        map.remove("visits", MapFieldType::Counter).remove_from_set("tags", "old").disable("open")
    };
    one.convergent().update(&maps, remove_all(seen.update()).map("inner", remove_all)).await.unwrap();
    let map = read_map(&other).await;
    for fields in [map.fields(), map.fields().map("inner").unwrap()] {
        assert_eq!((fields.counter("visits"), fields.flag("open")), (None, Some(false)));
        assert_eq!(fields.set("tags"), Some(&blobs(&["new", "old"])[..]));
    }
}

#[tokio::test]
async fn concurrent_increments_all_count() {
    let [one, other] = connect_twice(node_address().await).await;
    let clients = [Arc::new(one), Arc::new(other)];
    let calls = (0..200).map(|number| {
        let riak = Arc::clone(&clients[number % 2]);
        tokio::spawn(async move {
            riak.convergent().update(&location("counters"), Update::increment(1)).await.unwrap();
            riak.convergent().update(&location("maps"), MapUpdate::new().increment("n", 2)).await.unwrap();
        })
    });
    for call in calls.collect::<Vec<_>>() {
        call.await.unwrap();
    }
    assert_eq!(clients[0].convergent().fetch(&location("counters")).await.unwrap(), Some(DataType::Counter(200)));
    assert_eq!(entry(&read_map(&clients[1]).await.entries, "n").counter_value, Some(400));
}

#[tokio::test]
async fn deleting_uses_the_vclock_of_a_plain_read() {
    // In a cluster, another partition may coordinate the second update, and count its own events.
    let node = builder().delete_mode(DeleteMode::Keep).start().await.unwrap();
    let [one, other] = connect_twice(node.addr()).await;
    one.convergent().update(&location("sets"), SetUpdate::new().insert("x")).await.unwrap();
    let seen = read_set(&other).await;
    let Fetched::Found(object) = one.objects().fetch(&location("sets")).await.unwrap() else { panic!("it is there") };
    assert_eq!(object.content.content_type, Some("application/riak_set".into()));
    one.objects().delete(&location("sets"), object.vclock.as_ref().unwrap()).await.unwrap();
    assert_eq!(other.convergent().fetch(&location("sets")).await.unwrap(), None);
    // This creates a new set. Until the tombstone is reaped, the partition restarts its event counter at 1. The context
    // of the old set therefore also covers the first addition to the new set.
    one.convergent().update(&location("sets"), SetUpdate::new().insert("x").insert("y")).await.unwrap();
    other.convergent().update(&location("sets"), seen.update().remove("x").remove("y")).await.unwrap();
    assert_eq!(read_set(&one).await.elements, ["y"]);
}

#[tokio::test]
async fn errors_have_distinct_kinds() {
    let riak = connect().await;
    let convergent = riak.convergent();
    let kind = |error: CallError, kind| assert!(error.is(kind), "{error}");
    let wrong = convergent.update(&location("sets"), Update::increment(1)).await.unwrap_err();
    assert!(!wrong.may_have_been_applied());
    kind(wrong, ServerErrorKind::WrongDataType);
    kind(convergent.fetch(&location("plain")).await.unwrap_err(), ServerErrorKind::WrongDataType);
    kind(convergent.fetch(&location("nope")).await.unwrap_err(), ServerErrorKind::NoSuchBucketType);
    // The default bucket type only has the counters of Riak 1.4, and only in buckets with `allow_mult`, which this
    // bucket lacks.
    let legacy = Location::new("b", "k");
    let error = convergent.update(&legacy, Update::increment(1)).await.unwrap_err();
    kind(error, ServerErrorKind::WrongDataType);
    assert_eq!(convergent.fetch(&legacy).await.unwrap(), None);
    // A removal without a read can only be built by hand, and is not sent. The node would respond that it needs a
    // context.
    let request = update("sets", set(&[], &["x"]));
    assert_matches!(riak.data_types().update(&request).await, Err(CallError::NotSent(_)));
    // The response contains the key that the node has generated.
    let added = riak.data_types().update(&DtUpdateReq::new("b", "sets", set(&["x"], &[]))).await.unwrap();
    let made_up = Location::new("b", added.key.unwrap()).of_type("sets");
    assert!(convergent.fetch(&made_up).await.unwrap().is_some());
}
