//! [`Tally`], and concurrent updates of it, for tests on in-memory nodes and on a real cluster.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use fastrand::Rng;
use futures_util::future::join_all;
use riak_client::client::Call;
use riak_client::{CallOptions, Fetched, ObjectError, Quorum, Quorums, Riak, RiakObject, VClock};
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use tokio::time::sleep;

/// A type without a merge.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tallies", bucket_type = "siblings")]
pub(super) struct Tally {
    #[riak(key)]
    pub(super) id: u32,
    #[riak(index)]
    pub(super) count: u32,
    /// The numbers of the updates that this value is based on.
    pub(super) updates: BTreeSet<u32>,
    #[serde(skip)]
    #[riak(vclock)]
    pub(super) clock: Option<VClock>,
}

pub(super) fn tally(id: u32, count: u32) -> Tally {
    Tally { id, count, ..Tally::default() }
}

pub(super) fn increment(tally: &mut Tally) {
    tally.count += 1;
}

/// Lets 16 tasks add 1 this many times each, through clones and derived clients. Returns the stored count.
pub(super) async fn count_with_16_tasks<C: Call + Clone + 'static>(
    riak: &Riak<C>,
    id: u32,
    updates_per_task: u32,
) -> u32 {
    async fn count<C: Call + Clone>(riak: Riak<C>, id: u32, updates: u32) {
        for _ in 0..updates {
            riak.typed::<Tally>().update_or_create(&tally(id, 0), increment).await.unwrap();
        }
    }
    let mut tasks = JoinSet::new();
    for task in 0..16 {
        match task % 3 {
            0 => tasks.spawn(count(riak.clone(), id, updates_per_task)),
            1 => tasks.spawn(count(riak.with(CallOptions::new()), id, updates_per_task)),
            _ => tasks.spawn(count(riak.with_quorums(Quorums::new().w(Quorum::QUORUM)), id, updates_per_task)),
        };
    }
    tasks.join_all().await;
    riak.typed::<Tally>().get(id).await.unwrap().unwrap().count
}

/// Makes updates with distinct numbers through each client, and returns the numbers of those that succeeded. Siblings are
/// resolved as a program would.
pub(super) async fn update_through(clients: &[Riak], id: u32, numbers: Range<u32>) -> Vec<u32> {
    let unite = |siblings: Vec<Tally>| Tally {
        updates: siblings.into_iter().flat_map(|sibling| sibling.updates).collect(),
        ..tally(id, 0)
    };
    let writers = clients.iter().enumerate().map(async |(position, riak)| {
        let (tallies, mut acknowledged) = (riak.typed::<Tally>(), Vec::new());
        for number in numbers.clone().skip(position).step_by(clients.len()) {
            // On a paused clock, clients in lockstep would make new siblings with each `resolve`.
            sleep(Duration::from_millis(Rng::with_seed(number.into()).u64(..8))).await;
            match tallies.update_or_create(&tally(id, 0), |tally| _ = tally.updates.insert(number)).await {
                Ok(_) => acknowledged.push(number),
                Err(ObjectError::Siblings(_)) => drop(tallies.resolve(id, unite).await),
                Err(error) => assert!(error.call_error().is_some(), "{error}"),
            }
        }
        acknowledged
    });
    join_all(writers).await.concat()
}

pub(super) async fn assert_in_some_sibling(riak: &Riak, id: u32, acknowledged: &[u32]) {
    let all_replicas = riak.with_quorums(Quorums::new().r(Quorum::ALL));
    let siblings = match all_replicas.typed::<Tally>().fetch(id).await.unwrap() {
        Fetched::Found(found) => vec![found.content],
        Fetched::Siblings(siblings) => siblings.contents,
        other => panic!("{other:?}"),
    };
    let stored: BTreeSet<u32> = siblings.into_iter().flat_map(|sibling| sibling.updates).collect();
    let lost: Vec<_> = acknowledged.iter().filter(|number| !stored.contains(number)).collect();
    assert!(acknowledged.len() >= 4 && lost.is_empty(), "{lost:?} of {acknowledged:?}");
}

pub(super) async fn assert_one_of_16_creates_succeeds(riak: &Riak, id: u32) {
    let tallies = riak.typed::<Tally>();
    let results = join_all((0..16).map(async |task| tallies.create(&tally(id, task)).await.map(|()| task))).await;
    let (created, refused): (Vec<_>, Vec<_>) = results.into_iter().partition(Result::is_ok);
    assert!(refused.iter().all(|error| matches!(error, Err(ObjectError::Exists(_)))), "{refused:?}");
    let [Ok(winner)] = created[..] else { panic!("{created:?}") };
    assert_eq!(tallies.get(id).await.unwrap().unwrap().count, winner);
}
