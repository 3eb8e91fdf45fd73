//! [`run_in_process`]: takes steps in a process of its own, so that an abort or a hang is reported like other faults.

use std::env;
use std::process::{self, Command};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use tokio::runtime::Builder;

use crate::load::Load;
use crate::nodes::Nodes;
use crate::steps::Step;

/// The seed of random steps.
pub(crate) const SEED_VARIABLE: &str = "PRESSURE_SEED";

/// Set in the process that takes the steps.
const PROCESS_VARIABLE: &str = "PRESSURE_PROCESS";

/// The beginning of the line that names a step.
const STEP_PREFIX: &str = "step ";

/// After this time, a step counts as hanging. On a quiet machine, steps take less than ten seconds.
const MAX_STEP_TIME: Duration = Duration::from_secs(120);

/// Locked while a process takes steps, because they compete for the processors.
static PROCESSORS: Mutex<()> = Mutex::new(());

/// Starts this program again for the test `name`, which then takes the steps with this number of nodes. Fails with the
/// step that has failed. If the steps are random, the process gets their seed.
pub(crate) fn run_in_process(
    name: &str,
    seed: Option<u64>,
    nodes: usize,
    steps: impl IntoIterator<Item = Step>,
) -> Result<(), String> {
    if env::var_os(PROCESS_VARIABLE).is_some() {
        take_steps(nodes, steps);
    }
    let _guard = PROCESSORS.lock().unwrap_or_else(PoisonError::into_inner);
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", "--include-ignored", "--nocapture", name]).env(PROCESS_VARIABLE, "");
    command.envs(seed.map(|seed| (SEED_VARIABLE, seed.to_string())));
    let output = command.output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    print!("{printed}{}", String::from_utf8_lossy(&output.stderr));
    let step = printed.lines().rfind(|line| line.starts_with(STEP_PREFIX)).unwrap_or("the start");
    if output.status.success() { Ok(()) } else { Err(format!("{step}: {}", output.status)) }
}

/// Takes steps with the same client, and ends the process after the last step, or after the first that fails.
fn take_steps(nodes: usize, steps: impl IntoIterator<Item = Step>) -> ! {
    // The client has a runtime of its own, so that steps can block its threads, but not those of the nodes.
    let client_runtime = Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let has_failed = runtime.block_on(async {
        let nodes = Nodes::start(nodes).await;
        let load = Load::start(client_runtime.handle().clone(), nodes.url()).await;
        for (number, step) in (1..).zip(steps) {
            println!("{STEP_PREFIX}{number}: {step:?}");
            let _watchdog = start_watchdog();
            let callers = load.start_callers(&load.riak, step.callers());
            step.apply(&nodes, &load).await;
            callers.stop().await;
            load.check_recovery(step.later_callers(&nodes)).await;
            load.check_writes().await;
            if load.print_faults() {
                return true;
            }
        }
        false
    });
    // Not by a return, which would wait for threads that hang.
    process::exit(has_failed.into());
}

/// Ends the process if the returned value is not dropped in time.
fn start_watchdog() -> Sender<()> {
    let (step, ended) = mpsc::channel();
    thread::spawn(move || {
        if ended.recv_timeout(MAX_STEP_TIME) == Err(RecvTimeoutError::Timeout) {
            println!("the step has not ended after {MAX_STEP_TIME:?}");
            process::exit(1);
        }
    });
    step
}
