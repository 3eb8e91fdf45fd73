//! A simulation that searches for false successes, and for failures that a plain client would not have.
//!
//! A seed decides a scenario: a cluster, a client, and a sequence of jobs and faults. The scenario runs on a paused clock
//! over connections in memory, so that the same seed gives the same run. A failure prints its seed, and the shortest
//! sequence that still fails.
//!
//! ```sh
//! cargo test -p riak-testkit --test simulation                                         # the fixed seeds
//! SIMULATION_SEED=7 cargo test -p riak-testkit --test simulation                       # one seed
//! SIMULATION_SEED=7 SIMULATION_TRACE=1 cargo test -p riak-testkit --test simulation    # if it fails, with all frames
//! SIMULATION_SECONDS=3600 cargo test -p riak-testkit --test simulation -- --nocapture  # random seeds
//! ```
//!
//! | to change | open |
//! |--|--|
//! | what has to hold | `rules`, `exceptions`, and `plain` for the client to compare with |
//! | what a run can consist of | `scenario`, `method`, and `draw` for the chances |
//! | how a method is called, and what it stores | `calls`, `data` |
//! | how nodes fail | `world`, `conditions` |
//! | how the client is set up | `client`, `forwarder` |
//! | the course of a run, and what it records | `run`, `history`, `trace` |

mod calls;
mod client;
mod conditions;
mod data;
mod draw;
mod exceptions;
mod forwarder;
mod history;
mod method;
mod plain;
mod rules;
mod run;
mod scenario;
mod shrink;
mod trace;
mod type_caches;
mod world;

use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};
use std::ops::Range;
use std::time::Instant;

use rules::Violation;
use scenario::Scenario;

/// With [`SEEDS_OF_RARE_FAULTS`], these take about 20 seconds.
const FIXED_SEEDS: Range<u64> = 0..200;

/// Seeds that have found faults which few scenarios show. A change of `draw` gives them other scenarios.
const SEEDS_OF_RARE_FAULTS: [u64; 20] = [
    2_410_955_666, // `create` beside a frozen replica
    1_751_981_749, // a second read at an overloaded node
    714_880_712,   // an increment behind a crash, through the forwarder
    4_254_678_051, // more large puts than fit into the queue
    1_975_646_957, // many large reads over a slow link
    3_869_258_904, // a ping behind large puts on a slow link
    2_534_358_402, // a ping while index pages wait for frozen nodes
    2_616_350_626, // a probe whose replicas are all frozen
    1_590_643_480, // more second reads than connections
    1_186_265_472, // a deadline during the setup of a connection
    1_879_703_420, // a ping behind queued calls
    2_599_575_466, // a full queue at the only node that is up
    4_245_325_863, // connections that wait for the responses to cancelled calls
    2_460_488_677, // `connect` to a node that starts and freezes
    1_197_929_616, // many large reads at once after one has failed
    119_736_446,   // a connection that was opened while its node was frozen
    1_125_270_942, // an empty node that starts while all members are down
    362_792_511,   // a bulk whose calls are spread unevenly over slow links
    2_195_771_476, // several bulks that fill the queue together
    432_452_275,   // a query that waits at a stopped node for longer than the timeout
];

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{name} has to be a number")))
}

fn seeds() -> Box<dyn Iterator<Item = u64>> {
    if let Some(seed) = variable("SIMULATION_SEED") {
        return Box::new(std::iter::once(seed));
    }
    let Some(seconds) = variable("SIMULATION_SECONDS") else {
        return Box::new(FIXED_SEEDS.chain(SEEDS_OF_RARE_FAULTS));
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

#[test]
fn the_client_keeps_the_rules() {
    type_caches::fill();
    let (mut runs, mut failures) = (0, Vec::new());
    for seed in seeds() {
        let scenario = draw::scenario(seed);
        let found = std::panic::catch_unwind(|| violations(&scenario));
        let found = found.unwrap_or_else(|_| panic!("SIMULATION_SEED={seed} panics:\n{scenario}"));
        if let Some(Violation { rule, summary, details }) = found.into_iter().min_by_key(|violation| violation.rule) {
            println!("SIMULATION_SEED={seed} breaks the rule {rule:?}: {summary}: {details}");
            failures.push((seed, summary));
        }
        runs += 1;
    }
    println!("{} of {runs} runs have failed", failures.len());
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
    for seed in 0..20 {
        let scenario = draw::scenario(seed);
        let [first, second] = [(); 2].map(|()| format!("{:?}", run::run(&scenario)));
        assert!(first == second, "seed {seed}:\n{first}\n{second}");
    }
}
