//! A client under pressure: bursts of calls, blocked threads, busy processors, connections that die in silence, and
//! nodes that fail while others are slow.
//!
//! Each test takes one step in a process of its own, so that an abort or a hang ends only this step. `load` has the
//! checks that follow each step.
//!
//! With `--ignored` and `PRESSURE_SEED`, `random_steps` takes random steps for `PRESSURE_MINUTES`, 60 by default. Each
//! process takes [`RANDOM_STEPS`] steps with the same client, and the next process has the next seed. The same seed leads
//! to the same steps.
//!
//! | file | |
//! |--|--|
//! | `steps` | the steps, and random sequences of them |
//! | `nodes` | the nodes, and the network in front of them |
//! | `load` | the calls, and the checks of their results |
//! | `process` | runs steps in a process of its own, which ends if it hangs |

mod load;
mod nodes;
mod process;
mod steps;

use std::time::{Duration, Instant};

use process::{SEED_VARIABLE, run_in_process};
use steps::Step;

/// The number of random steps that a process takes.
const RANDOM_STEPS: usize = 8;

macro_rules! steps {
    ($($name:ident: $nodes:literal nodes, $step:expr;)*) => {$(
        #[test]
        fn $name() {
            run_in_process(stringify!($name), None, $nodes, [$step]).unwrap();
        }
    )*};
}

steps! {
    burst: 1 nodes, Step::Burst { calls: 20_000, timeout: Duration::from_secs(1) };
    forgotten_connections: 1 nodes, Step::ForgottenConnections;
    stopped_and_slow_nodes: 5 nodes, Step::StoppedAndSlowNodes([1, 3]);
    blocked_threads: 1 nodes, Step::BlockedThreads { times: 12, time: Duration::from_millis(200) };
    busy_processors: 1 nodes, Step::BusyProcessors { threads_per_processor: 8 };
    first_connection: 1 nodes, Step::FirstConnection { tasks: 4_000 };
    endless_stream: 1 nodes, Step::EndlessStream;
    frozen_node: 5 nodes, Step::FrozenNode(2);
}

#[test]
#[ignore = "takes an hour, and needs PRESSURE_SEED"]
fn random_steps() {
    let number = |variable| std::env::var(variable).ok().map(|value| value.parse::<u64>().unwrap());
    let first_seed = number(SEED_VARIABLE).unwrap_or_else(|| panic!("{SEED_VARIABLE} is not set"));
    let (started, minutes) = (Instant::now(), number("PRESSURE_MINUTES").unwrap_or(60));
    let mut failures = Vec::new();
    for seed in first_seed.. {
        let nodes = if seed % 2 == 0 { 1 } else { 5 };
        let steps = steps::random_steps(seed, nodes).take(RANDOM_STEPS);
        if let Err(failure) = run_in_process("random_steps", Some(seed), nodes, steps) {
            failures.push(format!("seed {seed}, {failure}"));
        }
        if started.elapsed() >= Duration::from_secs(60 * minutes) {
            break;
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}
