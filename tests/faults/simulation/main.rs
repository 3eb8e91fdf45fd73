//! Tests the client against a simulated cluster with random faults. The simulation searches for wrong results, and for
//! calls that fail although a minimal client would have succeeded.
//!
//! A seed determines a *scenario*: a cluster, a client, and a sequence of jobs and faults. A *job* calls one method of
//! the client for some keys. The scenario runs on a paused clock over connections in memory, so that the same seed
//! always gives the same run. If a run breaks a rule, the test prints its seed, and the shortest sequence that still
//! breaks it.
//!
//! ```sh
//! cargo test -p riak-testkit --test simulation                                         # the fixed seeds
//! SIMULATION_SEEDS=480 cargo test -p riak-testkit --test simulation                    # more of them
//! SIMULATION_SEED=7 cargo test -p riak-testkit --test simulation                       # one seed
//! SIMULATION_SEED=7 SIMULATION_TRACE=1 cargo test -p riak-testkit --test simulation    # if it fails, with all frames
//! SIMULATION_SECONDS=3600 cargo test -p riak-testkit --test simulation -- --nocapture  # random seeds
//! ```
//!
//! `.ci/compare-client` runs the same scenarios with the client of an earlier commit, and compares time, requests and
//! connections, which the rules hardly check. So the simulation may use only those parts of the client's interface that
//! already exist in that commit.
//!
//! | to change | open |
//! |--|--|
//! | the rules that the client has to keep | `rules`, `exceptions`, and `plain` for the client to compare with |
//! | what a run can consist of | `scenario`, `method`, and `draw` for the probabilities |
//! | how a method is called, and what it stores | `calls`, `data` |
//! | how nodes fail | `world`, `conditions` |
//! | how the client is set up | `client`, `node_list`, `forwarder` |
//! | the order of a run, and what it records | `run`, `survey`, `history`, `trace` |
//! | what is compared with an earlier commit | `measures`, and the program `print_measures` |

mod calls;
mod client;
mod conditions;
mod data;
mod draw;
mod exceptions;
mod forwarder;
mod history;
mod method;
mod node_list;
mod plain;
mod rules;
mod run;
mod scenario;
mod shrink;
mod survey;
mod trace;
mod type_caches;
mod world;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, RandomState};
use std::ops::Range;
use std::sync::Mutex;
use std::thread;
use std::time::Instant;

use rules::Violation;
use scenario::Scenario;

/// The number of fixed seeds, unless `SIMULATION_SEEDS` sets it. `.ci/run` runs more.
const DEFAULT_SEEDS: u64 = 48;

/// Seeds with which random searches have found faults that the fixed ones miss: two false results while most nodes come back
/// empty, and an attempt that has ended early without a retry.
const FOUND_SEEDS: [u64; 3] = [2_811_853_886, 2_474_287_652, 3_444_719_599];

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{name} has to be a number")))
}

fn fixed_seeds() -> Range<u64> {
    0..variable("SIMULATION_SEEDS").unwrap_or(DEFAULT_SEEDS)
}

fn seeds() -> Box<dyn Iterator<Item = u64> + Send> {
    if let Some(seed) = variable("SIMULATION_SEED") {
        return Box::new(std::iter::once(seed));
    }
    let Some(seconds) = variable("SIMULATION_SECONDS") else {
        return Box::new(fixed_seeds().chain(FOUND_SEEDS));
    };
    // Not `Rng::new`, which starts from the generator of the thread: each run seeds that one.
    let (start, mut rng) = (Instant::now(), fastrand::Rng::with_seed(RandomState::new().hash_one(seconds)));
    Box::new(std::iter::from_fn(move || (start.elapsed().as_secs() < seconds).then(|| u64::from(rng.u32(..)))))
}

fn violations(scenario: &Scenario) -> Vec<Violation> {
    rules::violations(&run::run(scenario))
}

/// Returns the shortest form of a scenario that still has this kind of violation, as text.
fn shortest_sequence(scenario: &Scenario, summary: &str) -> String {
    let same_kind = |scenario: &Scenario| violations(scenario).into_iter().find(|other| other.summary == summary);
    let shortest = shrink::shortest(scenario.clone(), |scenario| same_kind(scenario).is_some());
    let violation = same_kind(&shortest).expect("the same scenario gives the same run");
    if variable("SIMULATION_TRACE").is_some() {
        trace::with_trace(|| drop(run::run(&shortest)));
    }
    format!("the shortest sequence fails with: {}\n{shortest}", violation.details)
}

/// Runs a seed. If it breaks rules, prints the most important violation, and returns its summary.
fn check(seed: u64) -> Option<String> {
    let scenario = draw::scenario(seed);
    let found = std::panic::catch_unwind(|| violations(&scenario));
    let found = found.unwrap_or_else(|_| panic!("SIMULATION_SEED={seed} panics:\n{scenario}"));
    let Violation { rule, summary, details } = found.into_iter().min_by_key(|violation| violation.rule)?;
    println!("SIMULATION_SEED={seed} breaks the rule {rule:?}: {summary}: {details}");
    Some(summary)
}

#[test]
fn the_client_keeps_the_rules() {
    type_caches::fill();
    let (seeds, results) = (Mutex::new(seeds()), Mutex::new(BTreeMap::new()));
    let check_seeds = || {
        for seed in std::iter::from_fn(|| seeds.lock().unwrap().next()) {
            let summary = check(seed);
            results.lock().unwrap().insert(seed, summary);
        }
    };
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(check_seeds);
        }
    });
    let results = results.into_inner().unwrap();
    let failures: Vec<_> = results.iter().filter_map(|(seed, summary)| Some((*seed, summary.as_ref()?))).collect();
    println!("{} of {} runs have failed", failures.len(), results.len());
    // Shortening takes many runs, so it is done only for the first failure of each kind.
    let mut kinds = BTreeSet::new();
    for (seed, summary) in failures.iter().filter(|(_, summary)| kinds.insert(summary)) {
        println!("seed {seed}: {}", shortest_sequence(&draw::scenario(*seed), summary));
    }
    assert!(failures.is_empty(), "the client has broken rules");
}

#[test]
fn the_same_seed_gives_the_same_run() {
    type_caches::fill();
    // A small share of the fixed seeds, because each of them runs twice.
    for seed in 0..fixed_seeds().end.div_ceil(24) {
        let scenario = draw::scenario(seed);
        let [first, second] = [(); 2].map(|()| format!("{:?}", run::run(&scenario)));
        assert!(first == second, "seed {seed}:\n{first}\n{second}");
    }
}
