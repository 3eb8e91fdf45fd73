//! Edits of a map that wait for the same key share a read and a write.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use fastrand::Rng;
use futures_util::FutureExt;
use futures_util::future::join_all;
use riak_client::client::{Call, Cluster};
use riak_client::riak_dt::DtUpdateReq;
use riak_client::{
    CallError, CallOptions, Coded, Counter, MapUpdate, ObjectError, Quorum, Quorums, Retry, Riak, RiakMap,
};
use riak_runtime::client::{Answered, FrameStream, Outgoing};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::{
    Forwarding, OwnCall, ROUND_TRIP, Visits, count, may_have_been_applied, nodes, park_after, start, visit,
    with_timeout,
};
use crate::in_memory::start_in_memory;

#[derive(Debug)]
enum VisitError {
    Full,
    Object(ObjectError),
}

impl From<ObjectError> for VisitError {
    fn from(error: ObjectError) -> Self {
        Self::Object(error)
    }
}

/// Adds 1 to the count unless it has reached `max`, and returns the new count.
async fn visit_up_to(riak: &Riak, max: i64) -> Result<i64, VisitError> {
    let change = |visits: &mut Visits| {
        visits.count += 1;
        if visits.count > max { Err(VisitError::Full) } else { Ok(()) }
    };
    Ok(riak.typed_map("visits", "home").try_edit(change).await?.count.value())
}

/// With a limit of 1, all calls of `try_edit` decline.
#[tokio::test(start_paused = true)]
async fn fifty_tasks_make_five_hundred_edits_a_second() {
    for (tasks_that_try, max, expected_count) in [(0, 0, 2001), (25, i64::MAX, 2001), (25, 1, 1001), (50, 1, 1)] {
        let (_node, riak) = start("").await;
        let edit_often = |task, riak: Riak| async move {
            let mut counts = Vec::new();
            for _ in 0..40 {
                let result =
                    if task < tasks_that_try { visit_up_to(&riak, max).await } else { Ok(visit(&riak).await.unwrap()) };
                match result {
                    Ok(count) => counts.push(count),
                    Err(error) => assert!(matches!(error, VisitError::Full), "{error:?}"),
                }
            }
            counts
        };
        let started = Instant::now();
        let tasks: JoinSet<_> = (0..50).map(|task| edit_often(task, riak.clone())).collect();
        let mut counts = tasks.join_all().await.concat();
        let rate = 2000.0 / started.elapsed().as_secs_f64();
        println!("{tasks_that_try} tasks with the limit {max}: {rate:.0} edits a second");
        assert!(rate >= 500.0, "{rate}");
        counts.sort_unstable();
        assert!(counts.into_iter().eq(2..=expected_count));
        assert_eq!(count(&riak).await, expected_count);
    }
}

#[tokio::test(start_paused = true)]
async fn no_edit_times_out_at_fifty_a_second() {
    let (_node, riak) = start("timeout=2s").await;
    let mut tasks = JoinSet::new();
    for _ in 0..500 {
        let riak = riak.clone();
        tasks.spawn(async move { visit(&riak).await.unwrap() });
        sleep(Duration::from_millis(20)).await;
    }
    assert_eq!(tasks.join_all().await.into_iter().max(), Some(501));
}

#[tokio::test(start_paused = true)]
async fn an_edit_shares_no_read_that_began_before_its_call() {
    let (_node, riak) = start("").await;
    let visits = riak.typed_map::<Visits>("visits", "home");
    // Its read is answered, but it has not taken the response yet.
    let first = park_after(10, visit(&riak)).await;
    riak.convergent().update(visits.location(), MapUpdate::new().increment("count", 10)).await.unwrap();
    let (second, first) = tokio::join!(biased; visit(&riak), first);
    assert_eq!((first.unwrap(), second.unwrap()), (2, 13));
}

#[tokio::test(start_paused = true)]
async fn only_edits_with_the_same_quorums_and_retries_share_a_write() {
    let (_node, riak) = start("").await;
    let riak = OwnCall::client(&riak, Duration::ZERO, Forwarding::Unchanged);
    let strict = riak.with_quorums(Quorums::new().pw(Quorum::ONE));
    let retried = riak.with(CallOptions::new().retry(Retry::Safe));
    let limited = riak.with(CallOptions::new().timeout(Duration::from_secs(9)));
    let counts = tokio::try_join!(
        biased;
        visit(&riak),
        visit(&strict),
        visit(&strict),
        visit(&retried),
        visit(&riak),
        visit(&limited),
    );
    assert_eq!((counts.unwrap(), riak.carrier().writes()), ((2, 3, 4, 5, 6, 7), 4));
}

#[tokio::test(start_paused = true)]
async fn edits_share_no_write_through_a_call_that_may_treat_its_callers_differently() {
    tokio::task_local!(static TENANT: usize);

    struct Tenants([Cluster; 2]);

    impl Call for Tenants {
        async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
            self.0[TENANT.get()].unary(request).await
        }

        async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
            self.0[TENANT.get()].stream(request).await
        }

        fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
            Some(&self.0[0])
        }
    }

    let ((_first_node, first), (_second_node, second)) = (start("").await, start("").await);
    let riak = Riak::over(Tenants([first.carrier().clone(), second.carrier().clone()]));
    for result in join_all([0, 1, 0, 1, 0].map(|tenant| TENANT.scope(tenant, visit(&riak)))).await {
        result.unwrap();
    }
    assert_eq!((count(&first).await, count(&second).await), (4, 3));
}

#[tokio::test(start_paused = true)]
async fn an_edit_that_has_seen_unsent_changes_gets_their_error() {
    for (response, is_unknown) in [("{precommit_fail,no}", false), ("timeout", true)] {
        let (node, riak) = start("").await;
        // The other edits wait behind this one, and so form a group.
        let before = park_after(10, visit_up_to(&riak, 0)).await;
        node.fail_next(DtUpdateReq::CODE, response, 1);
        let limits = [1, 2, 3, 3];
        let (results, _) = tokio::join!(biased; join_all(limits.map(|max| visit_up_to(&riak, max))), before);
        let [Err(VisitError::Full), rest @ ..] = &results[..] else { panic!("{results:?}") };
        for (result, has_changes) in rest.iter().zip([true, true, false]) {
            let Err(VisitError::Object(error)) = result else { panic!("{result:?}") };
            assert_eq!(may_have_been_applied(error), is_unknown && has_changes, "{error}");
            assert!(error.to_string().contains(response), "{error}");
            assert_eq!(error.is_timeout(), is_unknown, "{error}");
        }
        assert_eq!(count(&riak).await, 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_short_timeout_ends_only_its_own_edit() {
    let (_node, riak) = start("").await;
    let riak = OwnCall::client(&riak, Duration::from_secs(1), Forwarding::Unchanged);
    let (short, long) = (with_timeout(&riak, 500), with_timeout(&riak, 5000));
    let unchanged = riak.typed_map::<Visits>("visits", "home").edit(|_| ());
    let (_, first, second, third) = tokio::join!(biased; unchanged, visit(&short), visit(&long), visit(&short));
    for error in [first.unwrap_err(), third.unwrap_err()] {
        assert!(error.is_timeout() && may_have_been_applied(&error), "{error}");
    }
    assert_eq!((second.unwrap(), count(&riak).await), (3, 4));
}

#[tokio::test(start_paused = true)]
async fn the_other_edits_succeed_if_the_sender_of_their_write_is_cancelled() {
    // Cancelled before the write is sent, and while it is in flight.
    for millis in [60, 100] {
        let (_node, riak) = start("").await;
        let riak = OwnCall::client(&riak, 2 * ROUND_TRIP, Forwarding::Unchanged);
        let unchanged = riak.typed_map::<Visits>("visits", "home").edit(|_| ());
        let sender = timeout(Duration::from_millis(millis), visit(&riak));
        let (_, sender, second, third) = tokio::join!(biased; unchanged, sender, visit(&riak), visit(&riak));
        sender.unwrap_err();
        assert_eq!((second.unwrap(), third.unwrap(), count(&riak).await, riak.carrier().writes()), (3, 4, 4, 1));
    }
}

#[tokio::test(start_paused = true)]
async fn a_function_that_waits_for_an_earlier_edit_of_its_group_gets_an_error_that_says_so() {
    let (_node, riak) = start("").await;
    let visits = riak.typed_map::<Visits>("visits", "home");
    let earlier = visit(&riak).map(|result| Arc::new(result.unwrap_err())).shared();
    let waiting = visits.edit(|_| assert!(earlier.clone().now_or_never().is_some()));
    let (_, error, waiting) = tokio::join!(biased; visits.edit(|_| ()), earlier.clone(), waiting);
    assert!(error.to_string().contains("must not wait for another write") && may_have_been_applied(&error), "{error}");
    assert_eq!((waiting.unwrap().count.value(), count(&riak).await), (2, 2));
}

#[derive(Clone, Debug, Default, PartialEq, RiakMap)]
struct Shelf {
    count: Counter,
    label: Option<String>,
    is_open: bool,
    tags: BTreeSet<u8>,
    boxes: BTreeMap<u8, Shelf>,
}

fn change_at_random(shelf: &mut Shelf, random: &mut Rng) {
    let number = random.u8(..2);
    match random.u8(..10) {
        0 => shelf.count += random.i64(-2..3),
        1 => shelf.label = random.bool().then(|| number.to_string()),
        2 => shelf.is_open ^= true,
        3 => _ = shelf.tags.insert(number),
        4 => _ = shelf.tags.remove(&number),
        5 | 6 => _ = shelf.boxes.remove(&number),
        _ => change_at_random(shelf.boxes.entry(number).or_default(), random),
    }
}

/// Runs on a real node too, which shows that Riak applies the combined updates as the in-memory node does.
#[tokio::test]
async fn shared_edits_store_the_same_map_as_one_edit_after_the_other() {
    let riak = crate::connect().await;
    for seed in 0..30 {
        let (shelf, mut expected) = (riak.typed_map::<Shelf>("shelves", seed), Shelf::default());
        let change = |shelf: &mut Shelf, edit: u64| {
            let mut random = Rng::with_seed(1000 * seed + edit);
            (0..3).for_each(|_| change_at_random(shelf, &mut random));
        };
        for edits in [0..12, 12..24, 24..36] {
            let results = join_all(edits.clone().map(|edit| shelf.edit(move |shelf| change(shelf, edit)))).await;
            for (edit, result) in edits.zip(results) {
                change(&mut expected, edit);
                assert_eq!(result.unwrap(), expected, "seed {seed}");
            }
            assert_eq!(shelf.get().await.unwrap().unwrap_or_default(), expected, "seed {seed}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_shared_write_has_a_bounded_number_of_edits() {
    let (_node, riak) = start_in_memory(nodes(), "").await;
    let riak = OwnCall::client(&riak, Duration::ZERO, Forwarding::Unchanged);
    (0..1000)
        .map(|_| riak.clone())
        .map(async |riak| visit(&riak).await.unwrap())
        .collect::<JoinSet<_>>()
        .join_all()
        .await;
    assert_eq!((count(&riak).await, riak.carrier().writes()), (1000, 5));
}
