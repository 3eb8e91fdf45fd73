//! `erase`: no write brings an erased object back, and nothing of it stays stored.

use std::assert_matches;
use std::time::Duration;

use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbIndexReq, RpbLink, RpbPutReq};
use riak_client::{Coded, Fetched, Latest, Location, MergeSet, ObjectError, Riak, RiakObject, Update, VClock};
use riak_testkit::ConditionalPutMode::ApiOnly;
use riak_testkit::{Network, Node};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::lost_updates::Recorded;
use crate::in_memory::start_in_memory;
use crate::{another_client, connect, in_network};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "patients", bucket_type = "siblings")]
struct Patient {
    #[riak(key)]
    id: u32,
    #[riak(index, merge)]
    ward: Latest<u32>,
    #[riak(merge)]
    allergies: MergeSet<String>,
    #[serde(skip)]
    #[riak(vclock)]
    clock: Option<VClock>,
}

fn patient(id: u32) -> Patient {
    Patient { id, ward: 1.into(), allergies: ["efavirenz".into()].into(), clock: None }
}

fn move_to_next_ward(patient: &mut Patient) {
    *patient.ward += 1;
}

/// This form is in users' buckets, so every later release has to read it.
fn marker() -> RpbContent {
    RpbContent::new("").with_content_type("application/x-riak-erased")
}

/// Returns the siblings of a patient, without what Riak sets.
async fn stored(riak: &Riak, id: u32) -> Vec<RpbContent> {
    let response = riak.kv().get(riak.typed::<Patient>().location(id).get()).await.unwrap();
    let as_written = |content| RpbContent { vtag: None, last_mod: None, last_mod_usecs: None, ..content };
    response.content.into_iter().map(as_written).collect()
}

async fn assert_only_markers(riak: &Riak, id: u32) {
    let mut siblings = stored(riak, id).await;
    siblings.dedup();
    assert_eq!(siblings, [marker()]);
}

#[tokio::test]
async fn only_the_marker_stays_even_of_unreadable_siblings() {
    let riak = connect().await;
    let patients = riak.typed::<Patient>();
    patients.create(&patient(1)).await.unwrap();
    patients.update(1, |patient| patient.allergies.clear()).await.unwrap();
    let pair = |name: &'static str| RpbPair { value: Some("efavirenz".into()), ..RpbPair::new(name) };
    let links =
        vec![RpbLink { bucket: Some("b".into()), key: Some("k".into()), tag: Some("t".into()), ..RpbLink::default() }];
    let unreadable =
        RpbContent { indexes: vec![pair("drug_bin")], usermeta: vec![pair("drug")], links, ..RpbContent::new("?") };
    riak.objects().store_blindly(&patients.location(1), unreadable).await.unwrap();
    // The first write of the second patient may be late.
    for id in [1, 2] {
        patients.erase(id).await.unwrap();
        assert_eq!(stored(&riak, id).await, [marker()]);
    }
}

#[tokio::test]
async fn a_late_write_stays_hidden_until_it_is_removed() {
    let riak = connect().await;
    let patients = riak.typed::<Patient>();
    for id in 0..4 {
        patients.create(&patient(id)).await.unwrap();
        let read = patients.get(id).await.unwrap().unwrap();
        patients.erase(id).await.unwrap();
        let late = RpbPutReq::new("patients", RpbContent::new("late")).with_key(id.to_string()).with_type("siblings");
        riak.kv().put(late.with_vclock(read.clock.unwrap())).await.unwrap();
        patients.save_blindly(&patient(id)).await.unwrap();
        assert_eq!(stored(&riak, id).await.len(), 3);
        assert_eq!((patients.get(id).await.unwrap(), patients.fetch(id).await.unwrap()), (None, Fetched::NotFound));
    }
    assert_eq!(patients.get_many(0..4).all().await.unwrap(), []);
    assert_eq!(patients.all().await.unwrap(), []);
    assert_eq!(patients.by_ward(..).page(9).await.unwrap().objects, []);
    assert_eq!(patients.by_ward(1).with_terms().all().await.unwrap(), []);

    patients.erase(0).await.unwrap();
    assert_eq!(patients.merge_siblings().await.unwrap(), 3);
    for id in 0..4 {
        assert_eq!(stored(&riak, id).await, [marker()]);
    }
}

// `erased_objects` of `riak-cli` runs each write against an erased key.

#[tokio::test]
async fn a_key_is_reused_only_if_it_has_no_object() {
    let riak = connect().await;
    let patients = riak.typed::<Patient>();
    patients.erase(1).await.unwrap();
    patients.save_blindly(&patient(1)).await.unwrap();
    let error = patients.create(&patient(1)).await.unwrap_err();
    assert!(error.to_string().contains("`reuse_erased_key`") && !error.to_string().contains("delete"), "{error}");
    for id in [1, 2] {
        patients.reuse_erased_key(&patient(id)).await.unwrap();
        assert_eq!(patients.update(id, move_to_next_ward).await.unwrap().ward, 2);
        assert_matches!(patients.reuse_erased_key(&patient(id)).await, Err(ObjectError::Exists(_)));
        assert_eq!(patients.get(id).await.unwrap().unwrap().ward, 2);
    }
}

#[tokio::test(start_paused = true)]
async fn reusing_a_key_fails_if_a_marker_remains() {
    let gap = Duration::from_secs(1);
    let (_node, riak) = start_in_memory(Node::builder().conditional_put_mode(ApiOnly { gap }), "").await;
    let patients = riak.typed::<Patient>();
    patients.erase(1).await.unwrap();
    let (new, location) = (patient(1), patients.location(1));
    // Another marker arrives after Riak has checked the condition of the put.
    let late_marker = async {
        sleep(gap / 2).await;
        riak.objects().store_blindly(&location, marker()).await.unwrap();
    };
    let (reused, ()) = tokio::join!(patients.reuse_erased_key(&new), late_marker);
    assert_matches!(reused, Err(ObjectError::Erased(_)));
    assert_only_markers(&riak, 1).await;
    patients.reuse_erased_key(&new).await.unwrap();
    assert!(patients.get(1).await.unwrap().is_some());
}

#[tokio::test(start_paused = true)]
async fn a_cleanup_does_not_hide_an_object_that_has_reused_the_key_since_its_read() {
    let delay = Duration::from_millis(100);
    let (node, riak) = start_in_memory(Node::builder(), "").await;
    let (patients, others) = (riak.typed::<Patient>(), another_client(&riak).typed::<Patient>());
    for id in 0..20 {
        patients.erase(id).await.unwrap();
        patients.save_blindly(&patient(id)).await.unwrap();
        node.set_delay(delay);
        let reuse = async {
            sleep(delay * id / 7 + delay / 20).await;
            patients.reuse_erased_key(&patient(id)).await
        };
        let (reused, merged) = tokio::join!(reuse, others.merge_siblings_of([id]));
        assert_matches!((reused, merged), (Ok(()), Ok(_)), "{id}");
        assert!(patients.get(id).await.unwrap().is_some(), "{id}");
    }
}

#[tokio::test(start_paused = true)]
async fn reused_keys_stay_visible_after_the_handoff_of_their_markers() {
    let network = Network::new();
    let cluster =
        Node::builder().network(&network).nodes(4).handoff_delay(Duration::from_secs(60)).start().await.unwrap();
    let riak = Riak::connect(in_network(&network, [cluster[0].addr()], "")).await.unwrap();
    let patients = riak.typed::<Patient>();
    for id in 0..50 {
        patients.create(&patient(id)).await.unwrap();
    }
    cluster[3].stop();
    for id in 0..50 {
        patients.erase(id).await.unwrap();
    }
    cluster[3].restart().await.unwrap();
    for id in 0..50 {
        // A job that sweeps old objects, and enough time for Riak to remove a tombstone.
        patients.delete(id).await.unwrap();
    }
    sleep(Duration::from_secs(10)).await;
    for id in 0..50 {
        patients.reuse_erased_key(&Patient { allergies: MergeSet::new(), ..patient(id) }).await.unwrap();
    }
    sleep(Duration::from_secs(600)).await;
    assert_eq!(patients.merge_siblings().await.unwrap(), 0);
    let found = patients.get_many(0..50).all().await.unwrap();
    assert!(found.len() == 50 && found.iter().all(|patient| patient.allergies.is_empty()), "{found:?}");
}

#[tokio::test(start_paused = true)]
async fn a_save_whose_value_was_not_removed_says_so() {
    let (node, riak) = start_in_memory(Node::builder(), "").await;
    let patients = riak.typed::<Patient>();
    patients.create(&patient(1)).await.unwrap();
    let read = patients.get(1).await.unwrap().unwrap();
    patients.erase(1).await.unwrap();
    node.fail_next(RpbGetReq::CODE, "overload", usize::MAX);
    let error = patients.save(&read).await.unwrap_err();
    assert!(error.may_have_been_applied() && !error.is_retryable() && !error.is_bad_input(), "{error}");
    assert!(error.to_string().contains("call `erase` again"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn late_data_is_removed_without_indexes() {
    let (node, riak) = start_in_memory(Node::builder(), "").await;
    node.fail_next(RpbIndexReq::CODE, "{indexes_not_supported,riak_kv_bitcask_backend}", usize::MAX);
    let patients = riak.typed::<Patient>();
    patients.erase(1).await.unwrap();
    patients.save_blindly(&patient(1)).await.unwrap();
    // Earlier releases of `riak-cli put` stored their value with the content type of the marker.
    riak.objects().store_blindly(&patients.location(2), RpbContent { value: "late".into(), ..marker() }).await.unwrap();
    let error = patients.merge_siblings().await.unwrap_err();
    assert!(error.to_string().contains("`merge_siblings_of`"), "{error}");
    let keys = patients.list_keys_by_scanning_the_cluster().all().await.unwrap();
    assert_eq!(patients.merge_siblings_of(keys).await.unwrap(), 2);
    for id in [1, 2] {
        assert_eq!(stored(&riak, id).await, [marker()]);
    }
}

#[tokio::test]
async fn no_marker_is_stored_in_place_of_a_data_type() {
    let riak = connect().await;
    let [existing, missing] = ["ada", "bob"].map(|key| Location::new("coins", key).of_type("counters"));
    riak.convergent().update(&existing, Update::increment(1)).await.unwrap();
    for location in [existing, missing] {
        let error = riak.objects().erase(&location).await.unwrap_err();
        assert!(error.to_string().contains("then delete it"), "{error}");
        assert!(!riak.objects().fetch(&location).await.unwrap().is_erased());
    }
}

#[tokio::test]
async fn the_marker_wins_whatever_the_merge_is() {
    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "patients", bucket_type = "siblings", merge = newest)]
    struct NewestWins {
        #[riak(key)]
        id: u32,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "patients", bucket_type = "siblings")]
    struct Unmerged {
        #[riak(key)]
        id: u32,
    }

    let riak = connect().await;
    let (newest, unmerged) = (riak.typed::<NewestWins>(), riak.typed::<Unmerged>());
    newest.erase(1).await.unwrap();
    newest.save_blindly(&NewestWins { id: 1 }).await.unwrap();
    assert_eq!((newest.get(1).await.unwrap(), unmerged.get(1).await.unwrap()), (None, None));
    assert_eq!(unmerged.merge_siblings().await.unwrap(), 1);
    assert_matches!(newest.save(&NewestWins { id: 1 }).await, Err(ObjectError::Erased(_)));

    let error = newest.of_type("plain").erase(1).await.unwrap_err().to_string();
    assert!(error.contains("keeps no siblings") && error.contains("call `delete`"), "{error}");
}

#[tokio::test]
async fn other_writes_cost_no_further_request() {
    let riak = Recorded::client(&connect().await);
    let patients = riak.typed::<Patient>();
    patients.create(&patient(1)).await.unwrap();
    riak.carrier().take_counts();
    patients.update(1, move_to_next_ward).await.unwrap();
    assert_matches!(patients.create(&patient(1)).await, Err(ObjectError::Exists(_)));
    assert_eq!(riak.carrier().take_counts(), [2, 1, 0]);
    patients.save(&patients.get(1).await.unwrap().unwrap()).await.unwrap();
    assert_eq!(riak.carrier().take_counts(), [1, 1, 0]);
    for is_from_bytes in [false, true] {
        let (content, clock) = riak.objects().fetch(&patients.location(1)).await.unwrap().resolve(&riak_client::Newest);
        let clock = if is_from_bytes { VClock::from_bytes(clock.unwrap()) } else { clock };
        riak.objects().store(&patients.location(1), content.unwrap(), &clock.unwrap()).await.unwrap();
        assert_eq!(riak.carrier().take_counts(), [1 + usize::from(is_from_bytes), 1, 0]);
    }
    patients.erase(1).await.unwrap();
    assert_eq!(riak.carrier().take_counts(), [2, 1, 0], "the second read confirms the marker");
}

#[tokio::test(start_paused = true)]
async fn an_erase_that_has_failed_says_whether_it_may_have_been_applied() {
    let start = |options| start_in_memory(Node::builder(), options);
    let (node, riak) = start("").await;
    node.fail_next(RpbPutReq::CODE, "modified", 32);
    let error = riak.typed::<Patient>().erase(1).await.unwrap_err();
    assert!(error.is_retryable() && !error.may_have_been_applied(), "{error}");

    // The time ends during the read that would confirm the marker.
    let (node, riak) = start("timeout=500ms").await;
    riak.typed::<Patient>().create(&patient(1)).await.unwrap();
    node.set_delay(Duration::from_millis(200));
    let error = riak.typed::<Patient>().erase(1).await.unwrap_err();
    assert!(error.may_have_been_applied() && error.to_string().contains("call `erase` again"), "{error}");
}

#[tokio::test]
async fn objects_that_are_erased_beside_edits_stay_hidden() {
    let riak = connect().await;
    let (patients, others) = (riak.typed::<Patient>(), another_client(&riak).typed::<Patient>());
    for id in 0..50 {
        patients.create(&patient(id)).await.unwrap();
        let (erased, edited) = tokio::join!(patients.erase(id), others.update(id, move_to_next_ward));
        assert_matches!((erased, edited), (Ok(()), Ok(_) | Err(ObjectError::Erased(_))));
    }
    assert_eq!(patients.get_many(0..50).all().await.unwrap(), []);
    patients.merge_siblings().await.unwrap();
    for id in 0..50 {
        assert_only_markers(&riak, id).await;
    }
}

#[tokio::test(start_paused = true)]
async fn objects_that_are_erased_on_one_side_of_a_partition_stay_hidden() {
    let network = Network::new();
    let nodes = Node::builder().network(&network).nodes(4);
    let cluster = nodes.start().await.unwrap();
    let side = async |node: usize| Riak::connect(in_network(&network, [cluster[node].addr()], "")).await.unwrap();
    let (riak, other_side) = (side(0).await, side(3).await);
    let (patients, others) = (riak.typed::<Patient>(), other_side.typed::<Patient>());
    for id in 0..50 {
        patients.create(&patient(id)).await.unwrap();
    }
    cluster.cut_off(&[0, 1]);
    for id in 0..50 {
        patients.erase(id).await.unwrap();
        others.update_or_create(&patient(id), move_to_next_ward).await.unwrap();
    }
    cluster.heal();
    sleep(Duration::from_secs(600)).await;
    assert_eq!(others.get_many(0..50).all().await.unwrap(), []);
    assert_eq!(others.merge_siblings().await.unwrap(), 50);
    for id in 0..50 {
        assert_only_markers(&riak, id).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_has_missed_the_reuse_of_a_key_neither_hides_the_object_nor_skips_an_erase() {
    for erases_again in [false, true] {
        let network = Network::new();
        let cluster = Node::builder().network(&network).nodes(4).start().await.unwrap();
        let side = async |node: usize| Riak::connect(in_network(&network, [cluster[node].addr()], "")).await.unwrap();
        let (patients, others) = (side(0).await.typed::<Patient>(), side(3).await.typed::<Patient>());
        for id in 0..50 {
            patients.erase(id).await.unwrap();
            if !erases_again {
                // A late value, which the refused update below tries to remove.
                patients.save_blindly(&patient(id)).await.unwrap();
            }
        }
        cluster.cut_off(&[3]);
        for id in 0..50 {
            patients.reuse_erased_key(&patient(id)).await.unwrap();
            if erases_again {
                others.erase(id).await.unwrap();
            } else {
                others.update(id, move_to_next_ward).await.unwrap_err();
            }
        }
        cluster.heal();
        sleep(Duration::from_secs(600)).await;
        assert_eq!(patients.get_many(0..50).all().await.unwrap().len(), if erases_again { 0 } else { 50 });
    }
}
