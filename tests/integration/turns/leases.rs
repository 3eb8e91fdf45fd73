//! An operation that is no longer polled is overtaken, but never while its write is in flight.

use std::sync::Mutex;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt, stream};
use riak_client::riak_dt::DtUpdateReq;
use riak_client::{Coded, Quorum, Quorums, Riak};
use riak_testkit::ConditionalPutMode;
use tokio::time::{Instant, sleep, timeout};

use super::{
    Forwarding, Log, OwnCall, ROUND_TRIP, Visits, append, count, may_have_been_applied, nodes, park_after, start,
    visit, with_timeout,
};
use crate::in_memory::start_in_memory;
use crate::{block_on, connect};

const FORWARDINGS: [Forwarding; 3] = [Forwarding::Unchanged, Forwarding::Inspected, Forwarding::Copied];

#[tokio::test(start_paused = true)]
async fn a_loop_over_a_stream_of_edits_can_edit_the_same_key() {
    let (node, riak) = start("").await;
    for (delay, max_seconds) in [(Duration::ZERO, 3), (ROUND_TRIP, 7)] {
        node.set_delay(delay);
        let (before, started) = (count(&riak).await, Instant::now());
        let (mut edits, mut counts) = (stream::iter(0..100).map(|_| visit(&riak)).buffer_unordered(16), Vec::new());
        while let Some(edit) = edits.next().await {
            counts.extend([edit.unwrap(), visit(&riak).await.unwrap()]);
        }
        counts.sort_unstable();
        assert!(counts.into_iter().eq(before + 1..=before + 200));
        assert!(started.elapsed().as_secs() < max_seconds, "{:?}", started.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_loop_over_a_stream_of_updates_can_update_the_same_key() {
    let (_node, riak) = start("").await;
    let started = Instant::now();
    let (mut updates, mut lens) = (stream::iter(0..30).map(|it| append(&riak, it)).buffer_unordered(8), Vec::new());
    while let Some(update) = updates.next().await {
        lens.push(update.unwrap());
        lens.push(append(&riak, 100 + u32::try_from(lens.len()).unwrap()).await.unwrap());
    }
    lens.sort_unstable();
    assert!(lens.into_iter().eq(1..=60));
    assert!(started.elapsed().as_secs() < 6, "{:?}", started.elapsed());
}

/// The edits are parked while they wait, read, run their functions, and write.
#[tokio::test(start_paused = true)]
async fn any_number_of_parked_edits_delay_another_by_a_fraction_of_a_second() {
    for millis in (5..85).step_by(10) {
        let (_node, riak) = start("").await;
        let parked = park_after(millis, join_all((0..300).map(|_| visit(&riak)))).await;
        let started = Instant::now();
        let mut counts = vec![visit(&riak).await.unwrap()];
        assert!(started.elapsed() < Duration::from_millis(500), "{millis}: {:?}", started.elapsed());
        counts.extend(parked.await.into_iter().map(Result::unwrap));
        counts.sort_unstable();
        assert!(counts.into_iter().eq(2..=302), "{millis}");
        assert_eq!(count(&riak).await, 302);
    }
}

#[tokio::test(start_paused = true)]
async fn thousands_of_waiters_overtake_a_parked_update_within_a_fraction_of_a_second() {
    let (_node, riak) = start("").await;
    let _parked = park_after(10, append(&riak, 0)).await;
    let started = Instant::now();
    let mut updates: FuturesUnordered<_> = (1..5000).map(|entry| append(&riak, entry)).collect();
    assert_eq!(updates.next().await.unwrap().unwrap(), 1);
    assert!(started.elapsed() < Duration::from_millis(200), "{:?}", started.elapsed());

    // Now all of them are parked.
    let started = Instant::now();
    assert_eq!(append(&riak, 0).await.unwrap(), 2);
    assert!(started.elapsed() < Duration::from_millis(500), "{:?}", started.elapsed());
}

#[tokio::test(start_paused = true)]
async fn an_overtaken_update_never_sends_what_it_has_computed() {
    for forwarding in FORWARDINGS {
        let (_node, riak) = start("").await;
        let riak = OwnCall::client(&riak, Duration::from_millis(100), forwarding);
        let parked = park_after(80, append(&riak, 1)).await;
        let started = Instant::now();
        assert_eq!(append(&riak, 2).await.unwrap(), 1, "{forwarding:?}");
        assert!(started.elapsed() < Duration::from_millis(500));
        assert_eq!((parked.await.unwrap(), riak.carrier().writes()), (2, 2), "{forwarding:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_overtaken_edit_whose_function_has_run_fails_as_not_applied() {
    for forwarding in FORWARDINGS {
        let (_node, riak) = start("").await;
        let riak = OwnCall::client(&riak, Duration::from_millis(100), forwarding);
        let parked = park_after(80, visit(&riak)).await;
        // With other quorums, this edit cannot send the changes of the parked one.
        assert_eq!(visit(&riak.with_quorums(Quorums::new().w(Quorum::ALL))).await.unwrap(), 2);
        let error = parked.await.unwrap_err();
        assert!(error.to_string().starts_with("maps/visits/home was not changed, because the future of this edit"));
        assert!(!may_have_been_applied(&error) && error.call_error().unwrap().is_retryable(), "{error}");
        assert_eq!((count(&riak).await, riak.carrier().writes()), (2, 1), "{forwarding:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_overtaken_edit_is_not_repeated_by_a_call_of_the_program() {
    let (node, riak) = start("").await;
    let riak = OwnCall::client(&riak, Duration::from_millis(100), Forwarding::CopiedAfterError);
    node.fail_next(DtUpdateReq::CODE, "{precommit_fail,no}", 1);
    // It is parked between its refused write and the copy.
    let parked = park_after(190, visit(&riak)).await;
    assert_eq!(visit(&riak).await.unwrap(), 3, "this edit also sends the changes of the parked one");
    assert_eq!((parked.await.unwrap(), count(&riak).await), (2, 3));
}

/// Polls an update only at this interval, while another task keeps writing its key.
async fn update_beside_a_writer(
    interval: Duration,
    pause_of_writer: Duration,
) -> Result<usize, riak_client::ObjectError> {
    let (_node, riak) = start("").await;
    let writer = tokio::spawn({
        let riak = riak.clone();
        async move {
            for entry in 1..u32::MAX {
                append(&riak, entry).await.unwrap();
                sleep(pause_of_writer).await;
            }
        }
    });
    let mut update = Box::pin(append(&riak, 0));
    for _ in 0..50 {
        if let Some(result) = update.as_mut().now_or_never() {
            assert!(!writer.is_finished());
            writer.abort();
            return result;
        }
        sleep(interval).await;
    }
    panic!("the update does not end");
}

#[tokio::test(start_paused = true)]
async fn an_update_that_is_polled_rarely_succeeds_or_gets_an_error_that_says_so() {
    for pause in [Duration::ZERO, Duration::from_millis(100)] {
        update_beside_a_writer(Duration::from_secs(1), pause).await.unwrap();
        let error = update_beside_a_writer(Duration::from_secs(4), pause).await.unwrap_err();
        assert!(error.to_string().contains("spawn it as a task") && !may_have_been_applied(&error), "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_edit_that_is_polled_rarely_gets_an_error_that_says_so() {
    for (delay_ms, pause_ms) in [(0, 100), (20, 0), (20, 100), (500, 0)] {
        let (node, riak) = start("").await;
        node.set_delay(Duration::from_millis(delay_ms));
        let writer = tokio::spawn({
            let riak = riak.clone();
            async move {
                while visit(&riak).await.is_ok() {
                    sleep(Duration::from_millis(pause_ms)).await;
                }
            }
        });
        let patient = with_timeout(&riak, 3_600_000);
        let mut edit = Box::pin(visit(&patient));
        let result = loop {
            match edit.as_mut().now_or_never() {
                Some(result) => break result,
                None => sleep(Duration::from_secs(4)).await,
            }
        };
        writer.abort();
        let error = result.unwrap_err();
        assert!(error.to_string().contains("spawn it as a task"), "{error}");
    }
}

/// The turn passes on only between the polls of the update, after its lease as a waiter has ended.
#[tokio::test(start_paused = true)]
async fn a_waiter_that_is_polled_rarely_gets_a_turn() {
    let (node, riak) = start("").await;
    node.set_delay(Duration::from_millis(500));
    let writers = [1, 2].map(|entry| {
        let riak = riak.clone();
        tokio::spawn(async move { while append(&riak, entry).await.is_ok() {} })
    });
    sleep(Duration::from_millis(300)).await;
    let mut update = Box::pin(append(&riak, 0));
    for _ in 0..30 {
        if let Some(result) = update.as_mut().now_or_never() {
            assert_eq!(result.unwrap(), 3);
            return writers.iter().for_each(tokio::task::JoinHandle::abort);
        }
        sleep(Duration::from_secs(1)).await;
    }
    panic!("the update does not end");
}

/// A pool sends a queued request without polling its future.
#[tokio::test(start_paused = true)]
async fn a_write_that_is_overtaken_in_the_queue_of_a_pool_is_not_sent() {
    let (node, riak) = start("pool_max=1&max_in_flight=1").await;
    let mut parked = park_after(10, append(&riak, 1)).await;
    sleep(2 * ROUND_TRIP).await;
    // Occupies the only connection, so that the put is queued.
    node.set_delay(Duration::from_secs(1));
    let busy = park_after(1, count(&riak)).await;
    node.set_delay(ROUND_TRIP);
    assert!((&mut parked).now_or_never().is_none());
    assert_eq!(append(&riak, 2).await.unwrap(), 1);
    assert_eq!(parked.await.unwrap(), 2);
    busy.await;
}

#[tokio::test(start_paused = true)]
async fn no_turn_begins_while_the_write_of_a_parked_update_is_in_flight() {
    for forwarding in FORWARDINGS {
        let slow_puts = ConditionalPutMode::ApiOnly { gap: Duration::from_secs(2) };
        let (_node, riak) = start_in_memory(nodes().conditional_put_mode(slow_puts), "").await;
        riak.typed::<Log>().create(&Log::default()).await.unwrap();
        let riak = OwnCall::client(&riak, Duration::ZERO, forwarding);
        let parked = park_after(100, append(&riak, 1)).await;
        let resumed = async {
            sleep(Duration::from_secs(3)).await;
            parked.await
        };
        assert_eq!(tokio::try_join!(resumed, append(&riak, 2)).unwrap(), (1, 2), "{forwarding:?}");
        assert_eq!(riak.carrier().writes(), 2);
    }
}

#[tokio::test(start_paused = true)]
async fn calls_without_a_timeout_fail_soon_behind_a_write_without_a_response() {
    let (node, riak) = start("").await;
    let mut first = park_after(10, visit(&riak)).await;
    node.set_delay(Duration::from_secs(30));
    timeout(2 * ROUND_TRIP, &mut first).await.unwrap_err();
    node.set_delay(ROUND_TRIP);
    let (started, limited) = (Instant::now(), with_timeout(&riak, 100_000));
    let without_timeout = async {
        for error in join_all((0..10).map(|_| visit(&riak))).await.into_iter().map(Result::unwrap_err) {
            assert!(error.to_string().contains("earlier write of the same key has had no response for 5s"), "{error}");
            assert!(!may_have_been_applied(&error), "{error}");
        }
        assert_eq!(started.elapsed().as_secs(), 5);
    };
    let (first, (), with_time) = tokio::join!(first, without_timeout, visit(&limited));
    assert_eq!((first.unwrap(), with_time.unwrap(), count(&riak).await), (2, 3, 3));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_function_that_waits_for_a_write_of_its_own_key_gets_an_error_that_says_so() {
    let (riak, errors) = (connect().await, Mutex::new(Vec::new()));
    let keep_error = |error: riak_client::ObjectError| errors.lock().unwrap().push(error);
    let visits = riak.typed_map::<Visits>("visits", "home");
    visits.edit(|_| keep_error(block_on(visit(&riak)).unwrap_err())).await.unwrap();
    let logs = riak.typed::<Log>();
    logs.update_or_create(&Log::default(), |_| keep_error(block_on(logs.delete(0)).unwrap_err())).await.unwrap();
    // The write is made on another thread.
    let spawn = |riak: Riak| block_on(tokio::spawn(async move { visit(&riak).await })).unwrap();
    visits.edit(|_| keep_error(spawn(riak.clone()).unwrap_err())).await.unwrap();

    let errors = errors.into_inner().unwrap();
    assert_eq!(errors.len(), 3);
    for error in errors {
        assert!(error.to_string().contains("must not wait for another write of that key"), "{error}");
        assert!(!may_have_been_applied(&error), "{error}");
    }
}
