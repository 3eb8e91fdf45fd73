//! Random changes of one key, whose futures are cancelled or parked, whose functions fail or panic, and whose writes fail.
//!
//! `TURN_SEEDS` sets the number of seeds.

use std::collections::{BTreeMap, BTreeSet};
use std::future::{pending, poll_fn};
use std::panic::resume_unwind;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use fastrand::Rng;
use futures_util::future::join_all;
use riak_client::client::Call;
use riak_client::riak_dt::DtUpdateReq;
use riak_client::riak_kv::RpbPutReq;
use riak_client::{CallOptions, Coded, Counter, ObjectError, Quorum, Quorums, Riak, RiakMap};
use riak_testkit::Network;
use tokio::time::{sleep, timeout};

use super::{Forwarding, Log, OwnCall, may_have_been_applied, nodes};
use crate::in_network;

const CALLS: u32 = 50;

#[derive(Default, RiakMap)]
struct MapLog {
    count: Counter,
    entries: BTreeSet<u32>,
}

#[derive(Clone, Copy, Debug)]
struct Scenario {
    seed: u64,
    is_map: bool,
    forwarding: Forwarding,
    /// Whether writes can time out, and so be applied after later ones.
    has_short_timeouts: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum End {
    Applied,
    Declined,
    Panicked,
    NotApplied,
    Unknown,
    Cancelled,
}

impl From<ObjectError> for End {
    fn from(error: ObjectError) -> Self {
        if may_have_been_applied(&error) { Self::Unknown } else { Self::NotApplied }
    }
}

/// The entries that the last run of each call's function has seen.
type Seen = Mutex<BTreeMap<u32, BTreeSet<u32>>>;

fn millis(random: &mut Rng, max: u64) -> Duration {
    Duration::from_millis(random.u64(..max))
}

/// Adds an entry, with random options and a function that may fail.
async fn add_entry(riak: Riak<OwnCall>, scenario: Scenario, entry: u32, mut random: Rng, seen: Arc<Seen>) -> End {
    let limit = match random.u8(..3) {
        0 => None,
        1 if scenario.has_short_timeouts => Some(millis(&mut random, 600)),
        _ => Some(Duration::from_secs(random.u64(100..200))),
    };
    let quorums = if random.u8(..8) == 0 { Quorums::new().pw(Quorum::QUORUM) } else { Quorums::new() };
    let (riak, fate) = (riak.with(CallOptions::new().timeout(limit)).with_quorums(quorums), random.u8(..20));
    let add = |entries: &mut BTreeSet<u32>| {
        seen.lock().unwrap().insert(entry, entries.clone());
        entries.insert(entry);
        match fate {
            // Unlike `panic!`, this prints nothing.
            0 => resume_unwind(Box::new(End::Panicked)),
            1..=3 => Err(End::Declined),
            _ => Ok(()),
        }
    };
    let result = if scenario.is_map {
        let change = |log: &mut MapLog| {
            log.count += 1;
            add(&mut log.entries)
        };
        riak.typed_map("logs", 0).try_edit(change).await.map(drop)
    } else {
        riak.typed::<Log>().try_update(0, |log| add(&mut log.entries)).await.map(drop)
    };
    result.err().unwrap_or(End::Applied)
}

/// Awaits a call, but may park or cancel it after any poll.
async fn disturb(call: impl Future<Output = End>, mut random: Rng) -> End {
    let (mut call, may_park, may_cancel) = (pin!(call), random.u8(..3) == 0, random.u8(..4) == 0);
    let odds = random.u8(2..20);
    loop {
        let poll_until_disturbed = poll_fn(|cx| match call.as_mut().poll(cx) {
            Poll::Pending if (may_park || may_cancel) && random.u8(..odds) == 0 => Poll::Ready(None),
            poll => poll.map(Some),
        });
        if let Some(end) = poll_until_disturbed.await {
            return end;
        }
        if may_park {
            sleep(millis(&mut random, 400)).await;
        }
        if may_cancel && random.bool() {
            return End::Cancelled;
        }
    }
}

async fn stored_entries(riak: &Riak<impl Call + Clone>, scenario: Scenario) -> BTreeSet<u32> {
    let riak = riak.with_quorums(Quorums::new().r(Quorum::ALL));
    if !scenario.is_map {
        return riak.typed::<Log>().get(0).await.unwrap().unwrap().entries;
    }
    let log = riak.typed_map::<MapLog>("logs", 0).get().await.unwrap().unwrap_or_default();
    assert_eq!(log.count, i64::try_from(log.entries.len()).unwrap(), "{scenario:?}");
    log.entries
}

async fn run(scenario: Scenario) -> Vec<End> {
    let (network, mut random, seen) = (Network::new(), Rng::with_seed(scenario.seed), Arc::<Seen>::default());
    let cluster = nodes().seed(scenario.seed).network(&network).nodes(3).start().await.unwrap();
    let options = if random.bool() { "" } else { "pool_max=1&max_in_flight=1" };
    let riak = Riak::connect(in_network(&network, cluster.addrs(), options)).await.unwrap();
    riak.typed::<Log>().create(&Log::default()).await.unwrap();
    let riak = OwnCall::client(&riak, millis(&mut random, 10), scenario.forwarding);

    let mut tasks = Vec::new();
    for entry in 0..CALLS {
        let (node, max_delay) = (&cluster[random.usize(..3)], if random.u8(..10) == 0 { 400 } else { 20 });
        node.set_delay(millis(&mut random, max_delay));
        if random.u8(..12) == 0 {
            let response = random.choice(["overload", "timeout", "{precommit_fail,no}", "all_nodes_down"]).unwrap();
            node.fail_next(if scenario.is_map { DtUpdateReq::CODE } else { RpbPutReq::CODE }, response, 1);
        }
        let call = add_entry(riak.clone(), scenario, entry, random.fork(), Arc::clone(&seen));
        tasks.push(tokio::spawn(disturb(call, random.fork())));
        if random.u8(..4) == 0 {
            sleep(millis(&mut random, 100)).await;
        }
    }
    let results = timeout(Duration::from_secs(60), join_all(tasks)).await.expect("no call stalls");
    let ends: Vec<_> =
        results.into_iter().map(|end| end.unwrap_or_else(|error| *error.into_panic().downcast().unwrap())).collect();
    // Late writes arrive.
    timeout(Duration::from_secs(10), pending::<()>()).await.unwrap_err();
    let stored = stored_entries(&riak, scenario).await;
    judge(scenario, &ends, &seen.lock().unwrap(), &stored);
    ends
}

fn judge(scenario: Scenario, ends: &[End], seen: &BTreeMap<u32, BTreeSet<u32>>, stored: &BTreeSet<u32>) {
    // A cancelled copy is a write that the client cannot follow.
    let has_late_writes = scenario.has_short_timeouts || scenario.forwarding == Forwarding::Copied;
    let mut ordered = Vec::new();
    for (entry, &end) in (0..).zip(ends) {
        if !matches!(end, End::Unknown | End::Cancelled) {
            assert_eq!(stored.contains(&entry), end == End::Applied, "{scenario:?}: {entry} is {end:?}");
        }
        if matches!(end, End::Applied | End::Declined) {
            assert!(seen[&entry].is_subset(stored), "{scenario:?}: {entry} has seen a change that was lost");
        }
        if end == End::Applied || (stored.contains(&entry) && !has_late_writes) {
            ordered.push(entry);
        }
    }
    for (position, one) in ordered.iter().enumerate() {
        for other in &ordered[..position] {
            let has_seen = |one, other| seen[one].contains(other);
            assert!(has_seen(one, other) != has_seen(other, one), "{scenario:?}: {one} and {other} are concurrent");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn changes_see_each_other_and_errors_are_true() {
    let seeds = std::env::var("TURN_SEEDS").map_or(24, |seeds| seeds.parse().unwrap());
    for is_map in [true, false] {
        let mut counts = BTreeMap::<End, u64>::new();
        for seed in 0..seeds {
            let forwarding =
                [Forwarding::Unchanged, Forwarding::Inspected, Forwarding::Copied][usize::try_from(seed % 3).unwrap()];
            for end in run(Scenario { seed, is_map, forwarding, has_short_timeouts: seed % 2 == 0 }).await {
                *counts.entry(end).or_default() += 1;
            }
        }
        println!("map: {is_map}, {counts:?}");
        assert!(counts.len() == 6 && counts[&End::Applied] > seeds * u64::from(CALLS) / 3, "{counts:?}");
    }
}
