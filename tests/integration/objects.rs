//! Objects that several clients change at once, and stored data types, which must not be written as objects.

use std::assert_matches;
use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use riak_client::client::{Call, Cluster};
use riak_client::object::ConcurrentWrites;
use riak_client::riak::{
    RpbBucketProps, RpbGetBucketReq, RpbGetBucketResp, RpbPair, RpbResetBucketReq, RpbSetBucketReq, RpbSetBucketTypeReq,
};
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{
    RpbContent, RpbCounterUpdateReq, RpbDelReq, RpbGetReq, RpbGetResp, RpbIndexReq, RpbPutReq, RpbPutResp,
};
use riak_client::riak_services::{RiakBucketServer, RiakBucketService, RiakKvServer, RiakKvService};
use riak_client::{
    CallError, CallOptions, Coded, Fetched, Location, MessageCode, Newest, Riak, ServerErrorKind, Update, VClock,
};
use riak_runtime::client::{Answered, FrameStream, NotSent, Outgoing};
use riak_runtime::server::Failure;
use riak_testkit::{ConditionalPutMode, DeleteMode, Network, Node};
use tokio::time::Instant;

use crate::in_memory::start_in_memory;
use crate::second_reads::FallbackResponses;
use crate::{block_on, connect, in_network, start_and_connect};

/// Starts a node that keeps tombstones. The buckets of the type `siblings` keep siblings, and those of the type `strong`
/// are strongly consistent. Buckets of the default type have neither property.
async fn start() -> (Node, Riak) {
    let consistent = RpbBucketProps { consistent: Some(true), ..RpbBucketProps::default() };
    let node = Node::builder().bucket_type("siblings", &RpbBucketProps::default());
    start_and_connect(node.bucket_type("strong", &consistent).delete_mode(DeleteMode::Keep)).await
}

fn locations() -> [Location; 2] {
    [Location::new("b", "k"), Location::new("b", "k").of_type("siblings")]
}

/// Adds one to a number.
#[expect(clippy::unnecessary_wraps, reason = "it is what update() takes")]
fn increment(found: Option<RpbContent>) -> Option<RpbContent> {
    let number = found.map_or(0, |content| content.value.to_string_lossy().parse::<u32>().unwrap());
    Some(RpbContent::new((number + 1).to_string()))
}

/// Returns a put as another client would send it directly to the node.
fn put(location: &Location, value: &str) -> RpbPutReq {
    RpbPutReq {
        r#type: location.bucket_type().cloned(),
        key: Some(location.key().clone()),
        ..RpbPutReq::new(location.bucket().clone(), RpbContent::new(value))
    }
}

/// Replaces an object, or a tombstone, as another client would.
async fn overwrite(riak: &Riak, location: &Location, value: &str) {
    let found = riak.kv().get(RpbGetReq { deletedvclock: Some(true), ..location.get() }).await.unwrap();
    riak.kv().put(RpbPutReq { vclock: found.vclock, ..put(location, value) }).await.unwrap();
}

fn delete(location: &Location) -> RpbDelReq {
    RpbDelReq {
        r#type: location.bucket_type().cloned(),
        ..RpbDelReq::new(location.bucket().clone(), location.key().clone())
    }
}

#[tokio::test]
async fn an_error_names_the_requested_object() {
    // A real node never responds to a query of a missing bucket type, which the client has to recognise.
    let riak = connect().await.with(CallOptions::new().timeout(Duration::from_secs(30)));
    let at = Location::new("b", "k").of_type("nope");
    let query = RpbIndexReq { r#type: Some("nope".into()), ..RpbIndexReq::new("b", "n_int", IndexQueryType::Eq) };
    for (result, subject) in [
        (riak.kv().get(at.get()).await.map(drop), "nope/b/k: "),
        (riak.kv().put(put(&at, "v")).await.map(drop), "nope/b/k: "),
        (riak.kv().put(RpbPutReq { key: None, ..put(&at, "v") }).await.map(drop), "nope/b: "),
        (riak.kv().delete(delete(&at)).await.map(drop), "nope/b/k: "),
        (riak.convergent().fetch(&at).await.map(drop), "nope/b/k: "),
        (riak.convergent().update(&at, Update::increment(1)).await, "nope/b/k: "),
        (riak.kv().index(RpbIndexReq { key: Some("1".into()), ..query }).await.map(drop), "nope/b/n_int: "),
    ] {
        let error = result.unwrap_err();
        assert!(error.is(ServerErrorKind::NoSuchBucketType) && error.to_string().starts_with(subject), "{error}");
    }
    // A counter of Riak 1.4, which has no bucket type.
    let error = riak.kv().update_counter(RpbCounterUpdateReq::new("b", "k", 1)).await.unwrap_err().to_string();
    assert!(error.starts_with("default/b/k: "), "{error}");
}

async fn stored_value(riak: &Riak, location: &Location) -> String {
    let Fetched::Found(object) = riak.objects().fetch(location).await.unwrap() else { panic!("there is one value") };
    object.content.value.to_string_lossy().into_owned()
}

/// Stores an object, and returns its vclock.
async fn store_and_read(riak: &Riak, location: &Location) -> VClock {
    riak.kv().put(put(location, "old")).await.unwrap();
    riak.kv().get(location.get()).await.unwrap().vclock.and_then(VClock::from_bytes).unwrap()
}

/// Reports whether there is no object, but maybe a tombstone: by default, Riak keeps tombstones for three seconds.
async fn is_deleted(riak: &Riak, location: &Location) -> bool {
    matches!(riak.objects().fetch(location).await.unwrap(), Fetched::NotFound | Fetched::Tombstone(_))
}

#[tokio::test]
async fn concurrent_updates_are_all_applied() {
    let (_node, riak) = start().await;
    let objects = riak.objects();
    for location in locations() {
        for _ in 0..10 {
            let (one, other) = tokio::join!(
                objects.update(&location, &Newest, increment),
                objects.update(&location, &Newest, increment)
            );
            one.unwrap();
            other.unwrap();
        }
        assert_eq!(stored_value(&riak, &location).await, "20", "{location:?}");
        let many: Vec<_> = (0..40)
            .map(|_| {
                let (riak, location) = (riak.clone(), location.clone());
                tokio::spawn(async move { riak.objects().update(&location, &Newest, increment).await })
            })
            .collect();
        for update in many {
            update.await.unwrap().unwrap();
        }
        assert_eq!(stored_value(&riak, &location).await, "60", "{location:?}");
    }
}

/// If other clients write between the read and the write, the change is applied to the latest version.
#[tokio::test(flavor = "multi_thread")]
async fn an_update_is_retried_after_a_concurrent_write() {
    let riak = connect().await;
    for location in locations() {
        let round = Cell::new(0);
        // Other clients create the object, change it, delete it, and create it again.
        let interfere = |found: Option<RpbContent>| {
            let expected = [None, Some("1"), Some("2"), None, Some("3")][round.get()];
            assert_eq!(found.map(|content| content.value), expected.map(Into::into), "{}", round.get());
            let write_concurrently = |value| block_on(overwrite(&riak, &location, value));
            match round.get() {
                0 => write_concurrently("1"),
                1 => write_concurrently("2"),
                2 => block_on(riak.kv().delete(delete(&location))).map(drop).unwrap(),
                3 => write_concurrently("3"),
                _ => {}
            }
            round.set(round.get() + 1);
            Some(RpbContent::new("mine"))
        };
        assert_eq!(riak.objects().update(&location, &Newest, interfere).await.unwrap().unwrap().value, "mine");
        assert_eq!((round.get(), stored_value(&riak, &location).await.as_str()), (5, "mine"), "{location:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_update_that_always_loses_the_race_reports_the_conflict() {
    let riak = connect().await;
    let location = Location::new("b", "k");
    let rounds = Cell::new(0);
    let always_late = |_: Option<RpbContent>| {
        rounds.set(rounds.get() + 1);
        block_on(overwrite(&riak, &location, "theirs"));
        Some(RpbContent::new("mine"))
    };
    let error = riak.objects().update(&location, &Newest, always_late).await.unwrap_err();
    assert!(error.is(ServerErrorKind::ConditionFailed) && !error.may_have_been_applied(), "{error}");
    assert!(error.to_string().starts_with("default/b/k was not changed, because other writers were first 32 times"));
    assert!(!error.is_timeout());
    assert_eq!((rounds.get(), stored_value(&riak, &location).await.as_str()), (32, "theirs"));
}

/// For strongly consistent objects, Riak compares the vclock itself, and crashes on `if_not_modified`, which other
/// objects need.
#[tokio::test]
async fn a_strongly_consistent_object_is_updated_only_if_unchanged_since_the_read() {
    let (node, riak) = start().await;
    let store = node.store();
    let location = Location::new("b", "k").of_type("strong");
    let objects = riak.objects();
    let write_concurrently = || {
        let vclock = store.get(&location.get()).unwrap().vclock;
        store.put(&RpbPutReq { vclock, ..put(&location, "theirs") }).unwrap();
    };
    let rounds = Cell::new(0);
    let late_twice = |_: Option<RpbContent>| {
        rounds.set(rounds.get() + 1);
        if rounds.get() < 3 {
            write_concurrently();
        }
        Some(RpbContent::new("mine"))
    };
    objects.update(&location, &Newest, late_twice).await.unwrap();
    assert_eq!((rounds.get(), stored_value(&riak, &location).await.as_str()), (3, "mine"));
    let stale = objects.fetch(&location).await.unwrap().resolve(&Newest).1.unwrap();
    write_concurrently();
    for error in [
        objects.create(&location, RpbContent::new("new")).await.unwrap_err(),
        objects.store(&location, RpbContent::new("late"), &stale).await.unwrap_err(),
        objects.delete(&location, &stale).await.unwrap_err(),
    ] {
        assert!(error.is(ServerErrorKind::Conflict), "{error}");
    }
    assert_eq!(stored_value(&riak, &location).await, "theirs");
}

/// Responds to requests for bucket properties, and counts them.
#[derive(Clone)]
struct CountedProperties {
    is_consistent: bool,
    requests: Arc<AtomicU32>,
}

impl RiakBucketServer for CountedProperties {
    async fn get_props(&self, _: RpbGetBucketReq) -> Result<RpbGetBucketResp, Failure> {
        self.requests.fetch_add(1, Ordering::Relaxed);
        let props = RpbBucketProps { consistent: Some(self.is_consistent), ..RpbBucketProps::default() };
        Ok(RpbGetBucketResp::new(props))
    }
}

/// In the second cluster, the bucket type of the same name is strongly consistent. Its nodes crash on the condition
/// that the first cluster needs.
#[tokio::test]
async fn the_properties_of_a_bucket_type_are_fetched_once_for_each_client() {
    let location = Location::new("b", "k").of_type("renewed");
    for is_consistent in [false, true] {
        let properties = CountedProperties { is_consistent, requests: Arc::default() };
        let props = RpbBucketProps { consistent: Some(is_consistent), ..RpbBucketProps::default() };
        let node = Node::builder().bucket_type("renewed", &props);
        let (_node, riak) = start_and_connect(node.with_service(RiakBucketService(properties.clone()))).await;
        for _ in 0..100 {
            riak.objects().update(&location, &Newest, increment).await.unwrap();
        }
        assert_eq!(stored_value(&riak, &location).await, "100");
        let requests = properties.requests.load(Ordering::Relaxed);
        assert_eq!(requests, 1, "{is_consistent}");
    }
}

/// Without the properties, the put for a strongly consistent object crashes in Riak, and the update starts again.
#[tokio::test]
async fn the_properties_of_a_bucket_type_are_fetched_again_after_an_error() {
    let consistent = RpbBucketProps { consistent: Some(true), ..RpbBucketProps::default() };
    let (node, riak) = start_and_connect(Node::builder().bucket_type("unread", &consistent)).await;
    let location = Location::new("b", "k").of_type("unread");
    node.fail_next(MessageCode::RpbGetBucketReq, "overload", usize::MAX);
    riak.objects().update(&location, &Newest, increment).await.unwrap();
    node.stop_failing();
    let rounds = Cell::new(0);
    let count_rounds = |found| {
        rounds.set(rounds.get() + 1);
        increment(found)
    };
    riak.objects().update(&location, &Newest, count_rounds).await.unwrap();
    assert_eq!((rounds.get(), stored_value(&riak, &location).await.as_str()), (1, "2"));
}

/// By default, Riak checks a condition and writes in two steps. Concurrent writes in between are kept only in buckets
/// with siblings.
#[tokio::test]
async fn concurrent_updates_are_lost_only_without_siblings_and_token() {
    let api_only = ConditionalPutMode::ApiOnly { gap: Duration::from_millis(500) };
    let joined = |siblings: Vec<RpbContent>| {
        RpbContent::new(siblings.iter().flat_map(|sibling| sibling.value.to_vec()).collect::<Vec<_>>())
    };
    let [plain, with_siblings] = locations();
    for (mode, location, writes, kept) in [
        (api_only, &plain, ConcurrentWrites::Overwritten, 1),
        (ConditionalPutMode::PreferToken, &plain, ConcurrentWrites::Overwritten, 2),
        (api_only, &with_siblings, ConcurrentWrites::Kept, 2),
    ] {
        let node = Node::builder().bucket_type("siblings", &RpbBucketProps::default());
        let node = node.conditional_put_mode(mode).start().await.unwrap();
        // A node handles one request of a connection at a time, so each update has its own connection.
        let (one, other) = (Riak::connect(node.addr()).await.unwrap(), Riak::connect(node.addr()).await.unwrap());
        let add = |found: Option<RpbContent>| {
            let found = found.map_or_else(Vec::new, |content| content.value.to_vec());
            Some(RpbContent::new([&found[..], b"x"].concat()))
        };
        tokio::try_join!(one.objects().update(location, &Newest, add), other.objects().update(location, &Newest, add))
            .unwrap();
        let (found, _) = one.objects().fetch(location).await.unwrap().resolve(&joined);
        assert_eq!(found.unwrap().value.len(), kept, "{mode:?} {location:?}");
        assert_eq!(one.objects().concurrent_writes(location).await.unwrap(), writes);
    }
}

/// Has an object at each key, but accepts every put, whatever its condition is. Releases before 3.4 do so if the read
/// for the condition fails, because they treat that as `not found`, or if fallback nodes respond, which do not have
/// the object.
#[derive(Clone, Default)]
struct NodeWithoutConditions(Arc<AtomicU32>);

impl RiakKvServer for NodeWithoutConditions {
    async fn get(&self, _: RpbGetReq) -> Result<RpbGetResp, Failure> {
        let content = vec![RpbContent::new("theirs")];
        Ok(RpbGetResp { content, vclock: Some("clock".into()), ..RpbGetResp::default() })
    }

    async fn put(&self, _: RpbPutReq) -> Result<RpbPutResp, Failure> {
        self.0.fetch_add(1, Ordering::Relaxed);
        Ok(RpbPutResp::default())
    }
}

#[tokio::test]
async fn a_create_does_not_overwrite_an_object_found_by_its_read() {
    let puts = NodeWithoutConditions::default();
    let node = Node::builder().bucket_type("siblings", &RpbBucketProps::default());
    let (_node, riak) = start_and_connect(node.with_service(RiakKvService(puts.clone()))).await;
    let location = Location::new("b", "k").of_type("siblings");
    let error = riak.objects().create(&location, RpbContent::new("mine")).await.unwrap_err();
    assert!(error.is(ServerErrorKind::ConditionFailed) && !error.may_have_been_applied(), "{error}");
    assert!(error.to_string().starts_with(&location.to_string()), "{error}");
    assert_eq!(puts.0.load(Ordering::Relaxed), 0);
}

/// Loses the response to the first delete, and runs a function before the caller notices.
struct LostResponse<'c, F> {
    cluster: &'c Cluster,
    has_lost: AtomicBool,
    is_applied: bool,
    meanwhile: F,
}

impl<F: Fn() + Send + Sync> Call for LostResponse<'_, F> {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        if request.operation().request != RpbDelReq::CODE || self.has_lost.swap(true, Ordering::Relaxed) {
            return self.cluster.unary(request).await;
        }
        if self.is_applied {
            self.cluster.unary(request).await?;
        }
        (self.meanwhile)();
        Err(CallError::Timeout { after: Duration::from_secs(1), sent: true })
    }

    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        self.cluster.stream(request).await
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        Some(self.cluster)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delete_with_an_unknown_outcome_keeps_an_object_that_was_created_anew() {
    for location in locations() {
        for (is_applied, is_created_anew) in [(true, false), (false, false), (true, true), (false, true)] {
            let place = format!("{location:?}, applied {is_applied}, created anew {is_created_anew}");
            let riak = connect().await;
            let read = store_and_read(&riak, &location).await;
            let create_anew = || {
                if is_created_anew {
                    block_on(overwrite(&riak, &location, "new"));
                }
            };
            let loses_response = LostResponse {
                cluster: riak.carrier(),
                has_lost: AtomicBool::new(false),
                is_applied,
                meanwhile: create_anew,
            };
            let result = Riak::over(&loses_response).objects().delete(&location, &read).await;
            if is_created_anew {
                assert!(result.unwrap_err().may_have_been_applied(), "{place}");
                assert_eq!(stored_value(&riak, &location).await, "new", "{place}");
            } else {
                result.unwrap();
                assert!(is_deleted(&riak, &location).await, "{place}");
            }
        }
    }
}

#[tokio::test]
async fn a_delete_does_not_succeed_while_a_replica_has_the_object() {
    for location in locations() {
        for is_applied in [true, false] {
            let riak = connect().await;
            let read = store_and_read(&riak, &location).await;
            let has_lost = AtomicBool::new(false);
            let loses_response = LostResponse { cluster: riak.carrier(), has_lost, is_applied, meanwhile: || () };
            Riak::over(FallbackResponses::new(&loses_response)).objects().delete(&location, &read).await.unwrap();
            assert!(is_deleted(&riak, &location).await, "{location:?}, applied {is_applied}");
        }
    }
}

/// Retrying any of these requests could undo a write that another client has made in the meantime.
#[tokio::test]
async fn deletes_and_changes_of_properties_are_not_retried() {
    let (node, riak) = start().await;
    let location = Location::new("b", "k");
    node.store().put(&put(&location, "v")).unwrap();
    let vclock = node.store().get(&location.get()).unwrap().vclock;
    let assert_uncertain = |error: CallError| assert!(error.may_have_been_applied(), "{error}");
    node.fail_next(MessageCode::RpbDelReq, "timeout", 1);
    assert_uncertain(riak.kv().delete(RpbDelReq { vclock, ..delete(&location) }).await.unwrap_err());
    assert_eq!(stored_value(&riak, &location).await, "v");

    let props = || RpbBucketProps { n_val: Some(2), ..RpbBucketProps::default() };
    node.fail_next(MessageCode::RpbSetBucketReq, "timeout", 1);
    assert_uncertain(riak.buckets().set_props(RpbSetBucketReq::new("b", props())).await.unwrap_err());
    node.fail_next(MessageCode::RpbSetBucketTypeReq, "timeout", 1);
    assert_uncertain(riak.buckets().set_type_props(RpbSetBucketTypeReq::new("siblings", props())).await.unwrap_err());
    for kind in ["default", "siblings"] {
        assert_eq!(node.store().bucket_props(kind, "b").unwrap().n_val, Some(3), "{kind}");
    }
    riak.buckets().set_props(RpbSetBucketReq::new("b", props())).await.unwrap();
    node.fail_next(MessageCode::RpbResetBucketReq, "timeout", 1);
    assert_uncertain(riak.buckets().reset_props(RpbResetBucketReq::new("b")).await.unwrap_err());
    assert_eq!(node.store().bucket_props("default", "b").unwrap().n_val, Some(2));
}

#[tokio::test]
async fn puts_keep_empty_metadata_and_need_a_key_for_a_condition() {
    let riak = connect().await;
    let location = Location::new("b", "k");
    let tagged = RpbContent { usermeta: vec![RpbPair::new("tag")], ..RpbContent::new("v") };
    let request = RpbPutReq { content: tagged, ..put(&location, "") };
    let tag = async || {
        let found = riak.kv().get(location.get()).await.unwrap();
        found.content[0].usermeta[0].value.clone().unwrap()
    };
    // Riak would replace an absent value by `undefined`.
    riak.kv().put(&request).await.unwrap();
    assert_eq!(tag().await, "");
    riak.objects().store_blindly(&location, request.content.clone()).await.unwrap();
    assert_eq!(tag().await, "");
    // With some storage backends, a node does not respond to a request with an empty key.
    let keyless = RpbPutReq { key: None, if_none_match: Some(true), ..request };
    let error = riak.kv().put(keyless).await.unwrap_err();
    assert_matches!(error.cause(), CallError::NotSent(NotSent::Refused { .. }), "{error}");
}

/// A timeout applies to an update as a whole, retries after conflicts included, wherever it is set.
#[tokio::test(start_paused = true)]
async fn an_update_has_one_timeout_for_all_its_rounds() {
    let network = Network::new();
    let node = Node::builder().network(&network).start().await.unwrap();
    let plain = Riak::connect(in_network(&network, [node.addr()], "")).await.unwrap();
    let location = Location::new("b", "k");
    let always_late = |_: Option<RpbContent>| {
        node.store().put(&put(&location, "theirs")).unwrap();
        Some(RpbContent::new("mine"))
    };
    let limit = Duration::from_millis(100);
    let configured = Riak::connect(in_network(&network, [node.addr()], "timeout=100ms")).await.unwrap();
    for riak in [plain.with(CallOptions::new().timeout(limit)), configured.with(CallOptions::new())] {
        let started = Instant::now();
        let error = riak.objects().update(&location, &Newest, always_late).await.unwrap_err();
        assert!(started.elapsed() <= limit, "{:?}", started.elapsed());
        assert!(error.to_string().contains("the time ran out after other writers were first"), "{error}");
        assert!(error.is_timeout() && !error.may_have_been_applied(), "{error}");
    }
}

/// Delays calls by half a second if the function returns true for the request's code.
struct DelayedCalls<'c, F>(&'c Cluster, F);

impl<F: Fn(u8) -> bool + Send + Sync> Call for DelayedCalls<'_, F> {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        if (self.1)(request.operation().request) {
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
        self.0.unary(request).await
    }

    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        self.0.stream(request).await
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        Some(self.0)
    }
}

/// The pause after a conflict fits into the timeout, but the next read or write does not.
#[tokio::test(start_paused = true)]
async fn an_update_that_runs_out_of_time_after_a_conflict_reports_both() {
    let (node, riak) = start_in_memory(Node::builder(), "").await;
    let location = Location::new("b", "k");
    for code in [RpbGetReq::CODE, RpbPutReq::CODE] {
        let rounds = Cell::new(0);
        let always_late = |_: Option<RpbContent>| {
            rounds.set(rounds.get() + 1);
            node.store().put(&put(&location, "theirs")).unwrap();
            Some(RpbContent::new("mine"))
        };
        // An object that is not found would be read twice.
        node.store().put(&put(&location, "theirs")).unwrap();
        let requests = AtomicU32::new(0);
        let delayed =
            DelayedCalls(riak.carrier(), |sent| sent == code && requests.fetch_add(1, Ordering::Relaxed) == 1);
        let limited = Riak::over(&delayed).with(CallOptions::new().timeout(Duration::from_millis(400)));
        let error = limited.objects().update(&location, &Newest, always_late).await.unwrap_err();
        assert!(error.is_timeout() && !error.may_have_been_applied(), "{error}");
        assert!(error.to_string().contains("the time ran out after other writers were first once"), "{error}");
        assert_eq!(rounds.get(), if code == RpbGetReq::CODE { 1 } else { 2 });
    }
}

/// The write gets the rest of the timeout after the two reads of an object that does not exist.
#[tokio::test(start_paused = true)]
async fn an_update_whose_read_uses_up_the_timeout_does_not_write() {
    let (_node, riak) = start_in_memory(Node::builder().bucket_type("siblings", &RpbBucketProps::default()), "").await;
    let delayed = DelayedCalls(riak.carrier(), |_| true);
    let delayed = Riak::over(&delayed);
    let location = Location::new("b", "k").of_type("siblings");
    let short = delayed.with(CallOptions::new().timeout(Duration::from_millis(750)));
    for error in [
        short.objects().update(&location, &Newest, increment).await.unwrap_err(),
        short.objects().create(&location, RpbContent::new("1")).await.unwrap_err(),
    ] {
        assert!(!error.may_have_been_applied(), "{error}");
        assert_eq!(riak.objects().fetch(&location).await.unwrap(), Fetched::NotFound);
    }
    let enough = delayed.with(CallOptions::new().timeout(Duration::from_millis(1750)));
    enough.objects().update(&location, &Newest, increment).await.unwrap();
    assert_eq!(stored_value(&riak, &location).await, "1");
}

#[tokio::test]
async fn create_and_store_refuse_a_bucket_without_siblings() {
    let riak = connect().await;
    let objects = riak.objects();
    for bucket_type in ["default", "plain"] {
        let [old, new] = ["old", "new"].map(|key| Location::new("b", key).of_type(bucket_type));
        objects.store_blindly(&old, RpbContent::new("1")).await.unwrap();
        let clock = objects.fetch(&old).await.unwrap().resolve(&Newest).1.unwrap();
        for error in [
            objects.create(&new, RpbContent::new("7")).await.unwrap_err(),
            objects.store(&old, RpbContent::new("7"), &clock).await.unwrap_err(),
        ] {
            for part in ["keeps no siblings", "`update` with the resolver `Newest`", "`store_blindly`"] {
                assert!(error.to_string().contains(part), "{error}");
            }
            assert!(!error.may_have_been_applied() && !error.is_retryable(), "{error}");
        }
        assert_eq!(objects.fetch(&new).await.unwrap(), Fetched::NotFound);
        assert_eq!(objects.update(&old, &Newest, increment).await.unwrap().unwrap().value, "2");
    }
}

#[tokio::test]
async fn no_write_adds_a_line_break_to_metadata() {
    let riak = connect().await;
    let (objects, [old, new]) = (riak.objects(), ["old", "new"].map(|key| Location::new("b", key).of_type("siblings")));
    let with_pair = |pair| RpbContent { usermeta: vec![pair], ..RpbContent::new("v") };
    let stored = with_pair(RpbPair::new("note").with_value("two\nlines"));
    riak.kv().put(RpbPutReq { content: stored.clone(), ..put(&old, "") }).await.unwrap();
    let clock = objects.fetch(&old).await.unwrap().resolve(&Newest).1.unwrap();
    for (name, bad) in [
        ("note", with_pair(RpbPair::new("note").with_value("a\r\nSet-Cookie: secret"))),
        ("note", with_pair(RpbPair::new("note").with_value(b"\xff\nsecret"))),
        ("a\\nb", with_pair(RpbPair::new("a\nb").with_value("secret"))),
        ("content_type", RpbContent::new("v").with_content_type("text/plain\nsecret")),
        ("charset", RpbContent::new("v").with_charset("utf-8\rsecret")),
    ] {
        for error in [
            objects.create(&new, bad.clone()).await.unwrap_err(),
            objects.store(&old, bad.clone(), &clock).await.unwrap_err(),
            objects.store_blindly(&old, bad.clone()).await.unwrap_err(),
            objects.update(&old, &Newest, |_| Some(bad.clone())).await.unwrap_err(),
            objects.update_returning(&new, &Newest, |_| (Some(bad.clone()), ())).await.unwrap_err(),
        ] {
            let text = error.to_string();
            assert!(text.contains(&format!("`{name}`: not stored, because it has a line break")), "{text}");
            assert!(!text.contains("secret") && !error.may_have_been_applied(), "{text}");
        }
    }
    assert_eq!(objects.fetch(&new).await.unwrap(), Fetched::NotFound);

    // A stored line break keeps no write from succeeding.
    objects.store(&old, stored.clone(), &clock).await.unwrap();
    objects.store_blindly(&old, stored.clone()).await.unwrap();
    assert_eq!(objects.update(&old, &Newest, |found| found).await.unwrap().unwrap().usermeta, stored.usermeta);
}

/// A plain read returns the stored form of a data type, which must not be written back.
#[tokio::test]
async fn data_types_are_not_written_as_objects() {
    let riak = connect().await;
    let objects = riak.objects();
    let refused = |error: CallError| {
        assert_matches!(error, CallError::NotSent(NotSent::Refused { .. }));
        assert!(error.to_string().contains("convergent()"), "{error}");
    };
    let location = &Location::new("b", "k").of_type("siblings");
    for kind in ["counter", "set", "map", "gset", "hll"] {
        let content_type = Some(format!("application/riak_{kind}").into());
        let stored = || RpbContent { content_type: content_type.clone(), ..RpbContent::new("\u{1}binary") };
        riak.kv().put(RpbPutReq { content: stored(), ..put(location, "") }).await.unwrap();
        let not_called = |_: Option<RpbContent>| -> Option<RpbContent> { panic!("it is not shown") };
        refused(objects.update(location, &Newest, not_called).await.unwrap_err());
        // Reading and deleting work as with any object.
        let (_, clock) = objects.fetch(location).await.unwrap().resolve(&Newest);
        let clock = clock.unwrap();
        refused(objects.store(location, stored(), &clock).await.unwrap_err());
        objects.delete(location, &clock).await.unwrap();
        refused(objects.create(location, stored()).await.unwrap_err());
        refused(objects.store_blindly(location, stored()).await.unwrap_err());
        refused(objects.update(location, &Newest, |_| Some(stored())).await.unwrap_err());
        assert!(is_deleted(&riak, location).await);
    }
}

/// Clients that are created for a call need not outlive it.
#[tokio::test]
async fn calls_can_run_concurrently() {
    let riak = connect().await;
    let [first, second] = ["a", "b"].map(|key| Location::new("b", key));
    let (a, b) =
        tokio::join!(riak.objects().store_blindly(&first, RpbContent::new("1")), riak.kv().put(put(&second, "2")),);
    a.and(b.map(drop)).unwrap();
    let [a, b] = ["a", "b"].map(|key| riak.kv().get(RpbGetReq::new("b", key)));
    let (a, b) = tokio::try_join!(a, b).unwrap();
    assert_eq!([a, b].map(|found| found.content[0].value.clone()), ["1", "2"]);
}

#[tokio::test]
async fn a_change_that_fails_writes_nothing() {
    let riak = connect().await;
    let location = Location::new("b", "k");
    let count = |found: Option<RpbContent>| {
        let mut content = found.unwrap_or_else(|| RpbContent::new("0"));
        content.value = (content.value.to_str()?.parse::<u32>()? + 1).to_string().into();
        Ok::<_, Box<dyn std::error::Error>>(Some(content))
    };
    riak.objects().try_update(&location, &Newest, count).await.unwrap();
    assert_eq!(stored_value(&riak, &location).await, "1");
    overwrite(&riak, &location, "many").await;
    let error = riak.objects().try_update(&location, &Newest, count).await.unwrap_err();
    assert!(error.is::<std::num::ParseIntError>(), "{error}");
    assert_eq!(stored_value(&riak, &location).await, "many");
}

/// An object with too many siblings refuses writes until the siblings are resolved.
#[tokio::test]
async fn an_update_resolves_siblings_at_their_maximum_number() {
    let builder = Node::builder().bucket_type("siblings", &RpbBucketProps::default()).max_siblings(2);
    let (_node, riak) = start_and_connect(builder).await;
    let location = Location::new("b", "k").of_type("siblings");
    let blindly = || riak.objects().store_blindly(&location, RpbContent::new("v"));
    blindly().await.and(blindly().await).unwrap();
    let error = blindly().await.unwrap_err();
    assert!(error.is(ServerErrorKind::TooManySiblings) && !error.may_have_been_applied(), "{error}");
    riak.objects().update(&location, &Newest, |found| found).await.unwrap();
    blindly().await.unwrap();
}

/// Merges the values of all siblings, as for a shopping cart.
fn join_values(siblings: Vec<RpbContent>) -> RpbContent {
    let mut values: Vec<String> =
        siblings.into_iter().map(|content| content.value.to_string_lossy().into_owned()).collect();
    values.sort();
    RpbContent::new(values.join("+"))
}

/// A resolver runs only if there is a conflict. Its result is stored with the clock of all siblings that it has seen,
/// which ends the conflict.
#[tokio::test]
async fn resolving_siblings_stores_the_result_and_ends_the_conflict() {
    let riak = connect().await;
    let (objects, at) = (riak.objects(), Location::new("b", "k").of_type("siblings"));
    objects.store_blindly(&at, RpbContent::new("one")).await.unwrap();
    let not_called = |_: Vec<RpbContent>| -> RpbContent { panic!("there is nothing to resolve") };
    let append = |found: Option<RpbContent>| {
        found.map(|content| RpbContent::new(format!("{}!", content.value.to_string_lossy())))
    };
    assert_eq!(objects.update(&at, &not_called, append).await.unwrap().unwrap().value, "one!");
    objects.store_blindly(&at, RpbContent::new("two")).await.unwrap();
    objects.store_blindly(&at, RpbContent::new("three")).await.unwrap();
    let Fetched::Siblings(siblings) = objects.fetch(&at).await.unwrap() else { panic!("there are three") };
    assert_eq!(siblings.contents.len(), 3);
    // An update that returns nothing writes nothing.
    assert_eq!(objects.update(&at, &join_values, |_| None).await.unwrap(), None);
    assert_matches!(objects.fetch(&at).await.unwrap(), Fetched::Siblings(_));
    objects.update(&at, &join_values, append).await.unwrap();
    let Fetched::Found(object) = objects.fetch(&at).await.unwrap() else { panic!("they are resolved") };
    assert_eq!(object.content.value, "one!+three+two!");
    // `Newest` is a resolver as well: it keeps the last sibling.
    objects.store_blindly(&at, RpbContent::new("last")).await.unwrap();
    assert_eq!(objects.update(&at, &Newest, |found| found).await.unwrap().unwrap().value, "last");
}

#[tokio::test]
async fn a_delete_removes_only_the_version_that_was_read() {
    let riak = connect().await;
    let (objects, at) = (riak.objects(), Location::new("b", "k").of_type("siblings"));
    assert_eq!(objects.fetch(&at).await.unwrap(), Fetched::NotFound);
    objects.create(&at, RpbContent::new("first")).await.unwrap();
    let error = objects.create(&at, RpbContent::new("again")).await.unwrap_err();
    assert_eq!(error.server_error().unwrap().kind(), ServerErrorKind::ConditionFailed);
    let Fetched::Found(read) = objects.fetch(&at).await.unwrap() else { panic!("it is there") };
    let read = read.vclock.unwrap();
    // Another client writes between the read and the delete.
    objects.store_blindly(&at, RpbContent::new("theirs")).await.unwrap();
    objects.delete(&at, &read).await.unwrap();
    let not_called = |_: Vec<RpbContent>| -> RpbContent { panic!("a tombstone is no value") };
    let (remaining, clock) = objects.fetch(&at).await.unwrap().resolve(&not_called);
    assert_eq!(remaining.unwrap().value, "theirs", "the delete took what it had not read");
    objects.delete(&at, &clock.unwrap()).await.unwrap();
    assert!(is_deleted(&riak, &at).await);
    let plain_get = RpbGetReq { r#type: Some("siblings".into()), ..RpbGetReq::new("b", "k") };
    // A plain get does not ask for the tombstone's clock; `fetch` does.
    assert!(riak.kv().get(plain_get).await.unwrap().vclock.is_none());
    objects.update(&at, &not_called, |found| found.is_none().then(|| RpbContent::new("recreated"))).await.unwrap();
    let Fetched::Found(recreated) = objects.fetch(&at).await.unwrap() else { panic!("no sibling of the tombstone") };
    assert_eq!(recreated.content.value, "recreated");
    objects.delete_blindly(&at).await.unwrap();
    assert!(is_deleted(&riak, &at).await);
    objects.create(&at, RpbContent::new("again")).await.unwrap();
    assert_matches!(objects.fetch(&at).await.unwrap(), Fetched::Found(_), "no sibling of the tombstone");
}

#[tokio::test(start_paused = true)]
async fn an_error_without_a_response_names_the_object() {
    let riak = Riak::lazy(crate::in_memory::config(Network::new(), "127.0.0.1?timeout=100ms")).unwrap();
    let error = riak.kv().get(RpbGetReq::new("users", "ada")).await.unwrap_err().to_string();
    assert!(error.starts_with("default/users/ada: no attempt succeeded: "), "{error}");
}
