//! Objects, in the store and through a client of the node.
//!
//! `command::replay` compares the node with recorded exchanges. These tests cover cases that no recording has.

use std::assert_matches;
use std::time::Duration;

use riak_client::riak::{RpbBucketProps, RpbPair};
use riak_client::riak_kv::{RpbContent, RpbCounterUpdateReq, RpbDelReq, RpbGetReq, RpbPutReq};
use riak_runtime::{Blob, Quorum};
use riak_testkit::{Clock, DeleteMode, Node, NodeBuilder, Refusal, Store};

use crate::put;

const START_TIME: Duration = Duration::from_micros(1_700_000_000_000_042);

fn builder() -> (NodeBuilder, Clock) {
    let clock = Clock::manual(START_TIME);
    (Node::builder().seed(1).clock(clock.clone()).bucket_type("mult", &RpbBucketProps::default()), clock)
}

fn values(contents: &[RpbContent]) -> Vec<String> {
    let mut values: Vec<_> = contents.iter().map(|content| content.value.to_string_lossy().into_owned()).collect();
    values.sort();
    values
}

fn vclock(store: &Store, key: &str) -> Option<Blob> {
    store.get(&RpbGetReq { deletedvclock: Some(true), ..RpbGetReq::new("b", key) }).unwrap().vclock
}

#[test]
fn a_seed_and_a_manual_clock_make_responses_reproducible() {
    let responses = || {
        let store = builder().0.build_store();
        let request = RpbPutReq { return_body: Some(true), ..RpbPutReq::new("b", RpbContent::new("v")) };
        [store.put(&request).unwrap(), store.put(&request).unwrap()]
    };
    let [one, two] = responses();
    assert_eq!([one.clone(), two.clone()], responses());
    assert_ne!(one.key, two.key);
    assert_eq!((one.content[0].last_mod, one.content[0].last_mod_usecs), (Some(1_700_000_000), Some(42)));
    let unseeded = Store::new().put(&RpbPutReq::new("b", RpbContent::new("v"))).unwrap();
    assert_ne!(unseeded.key, one.key);
}

#[test]
fn return_head_takes_precedence_over_return_body() {
    let store = builder().0.build_store();
    let request = RpbPutReq { return_body: Some(true), return_head: Some(true), ..put("k", "v") };
    let response = store.put(&request).unwrap();
    assert_eq!((&*response.content[0].value, response.key), (&b""[..], None));
    assert_eq!(values(&store.get(&RpbGetReq::new("b", "k")).unwrap().content), ["v"]);
}

#[test]
fn the_server_sets_vtag_and_time_unless_the_put_is_asis() {
    let store = builder().0.build_store();
    let content = RpbContent { vtag: Some("mine".into()), last_mod: Some(7), ..RpbContent::new("v") };
    store.put(&RpbPutReq { content: content.clone(), ..put("k", "") }).unwrap();
    let stored = store.object("default", "b", "k").unwrap().siblings.remove(0);
    assert!(stored.vtag != content.vtag && stored.last_mod == Some(1_700_000_000));
    store.put(&RpbPutReq { content: content.clone(), asis: Some(true), ..put("other", "") }).unwrap();
    let stored = store.object("default", "b", "other").unwrap().siblings.remove(0);
    assert_eq!((stored.vtag, stored.last_mod, stored.last_mod_usecs), (content.vtag, Some(7), None));
}

#[test]
fn an_asis_put_does_not_advance_the_clock() {
    let store = builder().0.build_store();
    store.put(&put("k", "one")).unwrap();
    let clock = vclock(&store, "k");
    store.put(&RpbPutReq { vclock: clock.clone(), asis: Some(true), ..put("k", "copy") }).unwrap();
    assert_eq!(vclock(&store, "k"), clock);
}

/// A replicated version with the same vclock is added to versions without a dot, and replaces those with a dot.
#[test]
fn asis_puts_with_the_same_clock_add_or_replace_versions() {
    for (kind, both) in [("default", &["2"][..]), ("mult", &["1", "2"])] {
        let store = builder().0.build_store();
        let copy = |key, value, vclock: Option<Blob>| {
            let options = RpbPutReq { r#type: Some(kind.into()), asis: Some(true), vclock, ..put(key, value) };
            let response = store.put(&RpbPutReq { return_body: Some(true), ..options }).unwrap();
            values(&response.content)
        };
        assert_eq!(copy("k", "1", None), ["1"]);
        assert_eq!(copy("k", "2", None), both, "{kind}");
        let read = RpbGetReq { r#type: Some(kind.into()), ..RpbGetReq::new("b", "k") };
        assert_eq!(store.get(&read).unwrap().unchanged, Some(true), "its clock is empty");
        store.put(&RpbPutReq { r#type: Some(kind.into()), ..put("own", "1") }).unwrap();
        let clock = store.object(kind, "b", "own").unwrap().vclock;
        assert_eq!(copy("own", "2", Some(clock)), ["2"]);
    }
}

#[test]
fn a_put_with_deleted_false_stores_an_object() {
    let store = builder().0.build_store();
    let content = RpbContent { deleted: Some(false), ..RpbContent::new("v") };
    store.put(&RpbPutReq { content, ..put("k", "") }).unwrap();
    assert_eq!(values(&store.get(&RpbGetReq::new("b", "k")).unwrap().content), ["v"]);
}

#[test]
fn a_key_of_more_than_64_kib_crashes_a_write_and_finds_nothing() {
    let store = Node::builder().build_store();
    let key = |len| Blob::from(vec![b'k'; len]);
    store.put(&put(key(65_536), "v")).unwrap();
    let error = store.put(&put(key(65_537), "v")).unwrap_err();
    assert!(error.closes() && error.to_string().contains("key_too_large"), "{error}");
    assert!(store.update_counter(&RpbCounterUpdateReq::new("b", key(65_537), 1)).unwrap_err().closes());
    assert_eq!(store.get(&RpbGetReq::new("b", key(65_537))).unwrap().content, []);
    store.delete(&RpbDelReq::new("b", key(65_537))).unwrap();
}

#[test]
fn a_put_without_a_key_finds_no_object() {
    let store = builder().0.build_store();
    let put = RpbPutReq::new("b", RpbContent::new("v"));
    let stored = store.put(&RpbPutReq { if_none_match: Some(true), ..put.clone() }).unwrap();
    assert_eq!(store.keys("default", "b"), [stored.key.unwrap()]);
    assert_eq!(store.put(&RpbPutReq { if_not_modified: Some(true), ..put }), Err(Refusal::NotFound));
}

/// Replication may deliver the versions of an object in any order.
#[test]
fn an_asis_put_of_a_version_that_was_seen_changes_nothing() {
    for kind in ["default", "mult"] {
        let store = builder().0.build_store();
        let put = |key, value| RpbPutReq { r#type: Some(kind.into()), ..put(key, value) };
        let clock = |key: &str| store.object(kind, "b", key).unwrap().vclock;
        let copy = |vclock, value: &str| {
            let content = RpbContent { last_mod: Some(7), ..RpbContent::new(value) };
            let copy = RpbPutReq { vclock: Some(vclock), asis: Some(true), content, ..put("k", "") };
            store.put(&copy).unwrap();
            values(&store.object(kind, "b", "k").unwrap().siblings)
        };
        store.put(&put("k", "new")).unwrap();
        store.put(&put("elsewhere", "x")).unwrap();
        let seen = clock("k");
        let merged = copy(clock("elsewhere"), "concurrent");
        assert_eq!(merged.last().unwrap(), "new");
        assert_eq!(copy(seen, "old"), merged, "{kind}");
    }
}

#[test]
fn buckets_keep_siblings_according_to_their_properties() {
    for (props, expected) in [
        (RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() }, &["one", "two"][..]),
        (RpbBucketProps { allow_mult: Some(false), ..RpbBucketProps::default() }, &["two"]),
        (RpbBucketProps { allow_mult: Some(true), last_write_wins: Some(true), ..RpbBucketProps::default() }, &["two"]),
    ] {
        let store = builder().0.bucket_type("default", &props).build_store();
        store.put(&put("k", "one")).unwrap();
        store.put(&put("k", "two")).unwrap();
        assert_eq!(values(&store.get(&RpbGetReq::new("b", "k")).unwrap().content), expected, "{props:?}");
    }
}

#[test]
fn every_put_replaces_and_normalises_the_indexes() {
    let store = builder().0.build_store();
    let pair = |name: &str, term: &str| RpbPair { value: Some(term.into()), ..RpbPair::new(name) };
    let with = |indexes| RpbPutReq { content: RpbContent { indexes, ..RpbContent::new("v") }, ..put("k", "") };
    store.put(&with(vec![pair("Age_INT", "-007"), pair("name_bin", "A")])).unwrap();
    let indexes = |store: &Store| store.object("default", "b", "k").unwrap().siblings.remove(0).indexes;
    assert_eq!(indexes(&store), [pair("age_int", "-7"), pair("name_bin", "A")]);
    store.put(&with(vec![])).unwrap();
    assert_eq!(indexes(&store), []);
    let refusal = store.put(&with(vec![pair("nope", "x"), pair("age_int", "old"), pair("nope", "y")])).unwrap_err();
    assert_eq!(
        refusal.to_string(),
        "{precommit_fail,[{field_parsing_failed,{<<\"age_int\">>,<<\"old\">>}},{unknown_field_type,<<\"nope\">>}]}"
    );
    assert_eq!(indexes(&store), [], "what is refused changes nothing");
}

#[test]
fn tombstones_are_reaped_according_to_the_delete_mode() {
    let second = Duration::from_secs(1);
    for (mode, after_two, after_four) in [
        (DeleteMode::Immediate, false, false),
        (DeleteMode::After(second * 3), true, false),
        (DeleteMode::Keep, true, true),
    ] {
        let (builder, clock) = builder();
        let store = builder.delete_mode(mode).build_store();
        store.put(&put("k", "v")).unwrap();
        store.delete(&RpbDelReq::new("b", "k")).unwrap();
        assert_eq!((store.len(), store.keys("default", "b").len(), store.buckets("default").len()), (0, 0, 0));
        for (wait, exists) in [(second * 2, after_two), (second * 2, after_four)] {
            clock.advance(wait);
            assert_eq!(vclock(&store, "k").is_some(), exists, "{mode:?}");
            assert_eq!(store.object("default", "b", "k").is_some(), exists, "{mode:?}");
        }
    }
}

#[test]
fn an_overwritten_tombstone_is_not_reaped() {
    let (builder, clock) = builder();
    let store = builder.build_store();
    store.put(&put("k", "one")).unwrap();
    store.delete(&RpbDelReq::new("b", "k")).unwrap();
    let tombstone = vclock(&store, "k");
    store.put(&RpbPutReq { vclock: tombstone, ..put("k", "two") }).unwrap();
    clock.advance(Duration::from_secs(10));
    assert_eq!(values(&store.get(&RpbGetReq::new("b", "k")).unwrap().content), ["two"]);
}

#[test]
fn a_delete_with_an_n_val_leaves_the_tombstone_until_the_next_read() {
    let (builder, clock) = builder();
    let store = builder.build_store();
    store.put(&put("k", "v")).unwrap();
    store.delete(&RpbDelReq { n_val: Some(1), ..RpbDelReq::new("b", "k") }).unwrap();
    clock.advance(Duration::from_secs(10));
    // A read with an `n_val` does not reap the tombstone either.
    store.get(&RpbGetReq { n_val: Some(1), ..RpbGetReq::new("b", "k") }).unwrap();
    clock.advance(Duration::from_secs(10));
    assert!(vclock(&store, "k").is_some());
    clock.advance(Duration::from_secs(3));
    assert!(vclock(&store, "k").is_none());
}

#[test]
fn a_stale_clock_does_not_cover_a_recreated_object() {
    let (builder, clock) = builder();
    let store = builder.build_store();
    let typed = |request: RpbPutReq| RpbPutReq { r#type: Some("mult".into()), ..request };
    let get = RpbGetReq { r#type: Some("mult".into()), ..RpbGetReq::new("b", "k") };
    store.put(&typed(put("k", "old"))).unwrap();
    let stale = store.get(&get).unwrap().vclock;
    store.delete(&RpbDelReq { r#type: Some("mult".into()), ..RpbDelReq::new("b", "k") }).unwrap();
    clock.advance(Duration::from_secs(10));
    store.put(&typed(put("k", "new"))).unwrap();
    store.put(&RpbPutReq { vclock: stale, ..typed(put("k", "late")) }).unwrap();
    assert_eq!(values(&store.get(&get).unwrap().content), ["late", "new"]);
}

#[test]
fn invalid_requests_are_refused() {
    let store = builder().0.max_object_size(100).build_store();
    let empty = |part: &str| {
        let part_is = |name: &str| if part == name { Blob::new() } else { name.into() };
        let request = RpbPutReq { key: Some(part_is("key")), r#type: Some(part_is("mult")), ..put("k", "v") };
        store.put(&RpbPutReq { bucket: part_is("bucket"), ..request }).unwrap_err()
    };
    assert_eq!(empty("bucket"), Refusal::EmptyBucket);
    assert_eq!(empty("key"), Refusal::EmptyKey);
    assert_eq!(empty("mult"), Refusal::EmptyType);
    assert_eq!(store.put(&RpbPutReq { r#type: Some("no".into()), ..put("k", "v") }), Err(Refusal::NoType));
    assert_eq!(store.put(&RpbPutReq { dw: Some(Quorum(4)), ..put("k", "v") }), Err(Refusal::NValViolation(3)));
    let large = store.put(&put("k", "v".repeat(200))).unwrap_err();
    assert_matches!(large, Refusal::TooLarge(200..400));
    let foreign = store.put(&RpbPutReq { vclock: Some("k\u{1}".into()), ..put("k", "v") }).unwrap_err();
    assert!(foreign.closes(), "{foreign}");
    assert!(store.is_empty());
}

/// A delete without a clock is a read followed by a write; with a clock, only a write. Quorums of a step that is not
/// reached are not checked.
#[test]
fn a_delete_checks_only_quorums_of_executed_steps() {
    let store = builder().0.build_store();
    let many = || Some(Quorum(9));
    let delete = |key: &str| RpbDelReq::new("b", key.to_owned());
    let refused = Err(Refusal::NValViolation(3));
    for (request, with_key, without_key) in [
        (RpbDelReq { r: many(), ..delete("k") }, refused.clone(), refused.clone()),
        (RpbDelReq { pr: many(), ..delete("k") }, refused.clone(), refused.clone()),
        (RpbDelReq { w: many(), ..delete("k") }, refused.clone(), Ok(())),
        (RpbDelReq { dw: many(), ..delete("k") }, refused.clone(), Ok(())),
        (RpbDelReq { rw: many(), ..delete("k") }, refused.clone(), refused.clone()),
        (RpbDelReq { rw: many(), r: Some(Quorum::ONE), ..delete("k") }, refused.clone(), Ok(())),
        (RpbDelReq { rw: many(), r: Some(Quorum::DEFAULT), ..delete("k") }, refused.clone(), refused.clone()),
        (RpbDelReq { rw: many(), w: Some(Quorum::ONE), ..delete("k") }, Ok(()), Ok(())),
        (RpbDelReq { n_val: Some(4), ..delete("k") }, Err(Refusal::NValViolation(4)), Err(Refusal::NValViolation(4))),
    ] {
        assert_eq!(store.delete(&RpbDelReq { key: "none".into(), ..request.clone() }), without_key);
        store.put(&put("k", "v")).unwrap();
        assert_eq!(store.delete(&request), with_key, "{request:?}");
    }
    store.put(&put("k", "v")).unwrap();
    let vclock = vclock(&store, "k");
    store.delete(&RpbDelReq { vclock, r: many(), pr: many(), ..delete("k") }).unwrap();
    assert!(store.is_empty());
}

#[test]
fn a_delete_uses_the_rw_quorum_of_its_bucket() {
    let props = RpbBucketProps { rw: Some(Quorum(4)), ..RpbBucketProps::default() };
    let store = builder().0.bucket_type("default", &props).build_store();
    store.put(&put("k", "v")).unwrap();
    assert_eq!(store.delete(&RpbDelReq::new("b", "k")), Err(Refusal::NValViolation(3)));
    store.delete(&RpbDelReq { w: Some(Quorum::QUORUM), ..RpbDelReq::new("b", "k") }).unwrap();
    assert!(store.is_empty());
}

/// Riak neither reads the stored object nor checks the index entries, and never returns the new one.
#[test]
fn a_put_in_a_write_once_bucket_replaces_the_object() {
    let props = RpbBucketProps { write_once: Some(true), ..RpbBucketProps::default() };
    for nodes in [1, 3] {
        let store = builder().0.bucket_type("once", &props).nodes(nodes).build_store();
        let term = RpbPair { value: Some("no number".into()), ..RpbPair::new("n_int") };
        let get = RpbGetReq { r#type: Some("once".into()), ..RpbGetReq::new("b", "k") };
        let mut clocks = Vec::new();
        for value in ["one", "two"] {
            let content = RpbContent { indexes: vec![term.clone()], ..RpbContent::new(value) };
            let put = RpbPutReq { return_body: Some(true), key: Some("k".into()), ..RpbPutReq::new("b", content) };
            let response = store.put(&RpbPutReq { r#type: Some("once".into()), ..put }).unwrap();
            assert_eq!((response.content, response.vclock), (Vec::new(), None));
            let found = store.get(&get).unwrap();
            assert_eq!(values(&found.content), [value]);
            clocks.push(found.vclock);
        }
        assert_eq!(clocks[0], clocks[1]);
        store.delete(&RpbDelReq { r#type: Some("once".into()), ..RpbDelReq::new("b", "k") }).unwrap();
        assert_eq!(store.get(&get).unwrap().content, []);
    }
}
