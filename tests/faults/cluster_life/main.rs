//! Clients read and write objects while operators change a real cluster: nodes join, leave, are replaced, lose their
//! disk and fail.
//!
//! The test needs the environment variables `RIAK_ADDR`, `RIAK_NODE` and `RIAK_NODE_DIRS`, which `.ci/real-riak`
//! describes and sets. It leaves the nodes in any state.
//!
//! By default, it applies [`SHORT_SEQUENCE`]. With `CLUSTER_LIFE_SEED`, it applies random steps for
//! `CLUSTER_LIFE_MINUTES`, 60 by default. The same seed leads to the same steps.
//!
//! | file | |
//! |--|--|
//! | `steps` | the steps, and which are possible next |
//! | `operator` | applies steps to the nodes |
//! | `load` | the calls, and the checks of their results |

mod load;
mod operator;
mod steps;

use std::time::Duration;

use tokio::time::{Instant, sleep};

use load::{GRACE, Load};
use operator::Operator;
use steps::{Nodes, RandomSteps, Step};

/// How long calls are checked after each step.
const CHECKED: Duration = Duration::from_secs(15);

/// Takes less than three minutes. Node 4 is outside of the cluster at the start.
const SHORT_SEQUENCE: [Step; 4] = [Step::StageJoin(4), Step::Kill(0), Step::Start(0), Step::CommitJoin(4)];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_can_always_use_a_cluster_that_operators_change() {
    let operator = Operator::start().await;
    let number = |variable| std::env::var(variable).ok().map(|value| value.parse::<u64>().unwrap());
    let minutes = number("CLUSTER_LIFE_MINUTES").unwrap_or(60);
    let steps: Box<dyn Iterator<Item = Step>> = match number("CLUSTER_LIFE_SEED") {
        Some(seed) => {
            println!("seed {seed}, {minutes} minutes");
            Box::new(RandomSteps::new(seed))
        }
        None => Box::new(SHORT_SEQUENCE.into_iter()),
    };

    let started = Instant::now();
    let mut nodes = Nodes::new();
    let (load, _tasks) = Load::start(&operator.addresses).await;
    sleep(GRACE + CHECKED).await;
    load.check_writes().await;
    for (number, step) in (1..).zip(steps) {
        if started.elapsed() > Duration::from_secs(60 * minutes) {
            break;
        }
        println!("{:>5} s, step {number}: {step:?}", started.elapsed().as_secs());
        load.step_begins().await;
        if nodes.destroys_data(step) {
            operator.settle(nodes).await;
            load.read_all().await;
        }
        operator.apply(step, nodes).await;
        nodes.apply(step);
        load.step_ends(nodes).await;
        sleep(GRACE + CHECKED).await;
        load.check_writes().await;
    }
    load.finish().await;
}
