//! [`Ledger`]: gives out numbers through one client, and compares what each call was told with what is stored. For tests
//! on in-memory nodes and on a real cluster.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};

use futures_util::future::join_all;
use riak_client::client::Call;
use riak_client::{Counter, ObjectError, Quorum, Quorums, Riak, RiakMap};

/// The number of maps. Their keys have different primary nodes.
const KEYS: u32 = 8;

/// How many tasks draw numbers from each map at a time.
const TASKS_PER_KEY: u32 = 4;

#[derive(Default, RiakMap)]
struct Dispenser {
    numbers: BTreeSet<u32>,
    /// The ids of the calls that were applied.
    calls: BTreeSet<u32>,
    /// How often a call was applied.
    count: Counter,
}

/// A call, and the number that it has got.
struct Entry {
    key: u32,
    call: u32,
    result: Result<u32, ObjectError>,
}

pub(super) struct Ledger {
    bucket: String,
    next_call: AtomicU32,
    entries: Mutex<Vec<Entry>>,
}

/// The quorums with which one client decides consistently in a partition.
pub(super) fn primary_quorums() -> Quorums {
    Quorums::new().pr(Quorum::QUORUM).pw(Quorum::QUORUM)
}

impl Ledger {
    pub(super) fn new(bucket: String) -> Self {
        Self { bucket, next_call: AtomicU32::new(0), entries: Mutex::default() }
    }

    /// Lets each task ask for this many numbers. Returns how many numbers were given out.
    pub(super) async fn draw(&self, riak: &Riak<impl Call>, calls_per_task: u32) -> usize {
        let tasks = (0..KEYS * TASKS_PER_KEY).map(async |task| {
            let mut successes = 0;
            for _ in 0..calls_per_task {
                let entry = self.draw_one(riak, task % KEYS).await;
                successes += usize::from(entry.result.is_ok());
                self.entries.lock().unwrap().push(entry);
            }
            successes
        });
        join_all(tasks).await.into_iter().sum()
    }

    async fn draw_one(&self, riak: &Riak<impl Call>, key: u32) -> Entry {
        let (call, mut number) = (self.next_call.fetch_add(1, Ordering::Relaxed), 0);
        let edit = riak.typed_map::<Dispenser>(self.bucket.clone(), key).edit(|dispenser| {
            number = dispenser.numbers.last().map_or(1, |last| last + 1);
            dispenser.numbers.insert(number);
            dispenser.calls.insert(call);
            dispenser.count += 1;
        });
        Entry { key, call, result: edit.await.map(|_| number) }
    }

    /// Returns how often a call has got a number that another call had got.
    pub(super) fn duplicates(&self) -> usize {
        let (entries, mut numbers) = (self.entries.lock().unwrap(), BTreeSet::new());
        entries
            .iter()
            .filter(|entry| entry.result.as_ref().is_ok_and(|number| !numbers.insert((entry.key, *number))))
            .count()
    }

    /// Checks that no acknowledged call is lost, that none is applied twice, and that no error is untrue.
    pub(super) async fn assert_matches_stored(&self, riak: &Riak) {
        let all_replicas = riak.with_quorums(Quorums::new().r(Quorum::ALL));
        for key in 0..KEYS {
            let stored = all_replicas.typed_map::<Dispenser>(self.bucket.clone(), key).get().await.unwrap().unwrap();
            assert_eq!(stored.count, i64::try_from(stored.calls.len()).unwrap(), "key {key}");
            for Entry { call, result, .. } in self.entries.lock().unwrap().iter().filter(|entry| entry.key == key) {
                let is_unknown =
                    result.as_ref().is_err_and(|error| error.call_error().unwrap().may_have_been_applied());
                assert!(is_unknown || stored.calls.contains(call) == result.is_ok(), "call {call}: {result:?}");
            }
        }
    }
}
