//! Runs a [`Scenario`], and records its [`History`].
//!
//! After the last step, the jobs get some time under the last conditions. Then all faults end, so that every request that
//! is still on its way is applied before the stored data is read.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use riak_client::CallError;
use tokio::sync::OnceCell;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::calls::{Answer, Caller};
use crate::client::Client;
use crate::conditions::Conditions;
use crate::data::{Mark, Original, count_marks, store_original};
use crate::history::{History, Log, Outcome};
use crate::scenario::{Action, ClientSetup, Job, Lifetime, Scenario};
use crate::world::{World, simulate};

/// How long the last conditions last if jobs are still running. Longer than the default `call_timeout`.
const LAST_CONDITIONS: Duration = Duration::from_secs(100);

/// How long jobs may run after all faults have ended.
const TIME_TO_FINISH: Duration = Duration::from_secs(600);

/// The time for late requests and for hinted handoff.
const TIME_TO_SETTLE: Duration = Duration::from_secs(10);

/// The time between two looks at a client's statistics. Shorter than a circuit breaker stays open.
const STATS_INTERVAL: Duration = Duration::from_millis(100);

pub(crate) fn run(scenario: &Scenario) -> History<'_> {
    simulate(scenario.seed, async {
        let world = World::start(scenario.cluster, scenario.seed).await;
        let originals = for_each_key(scenario, |job, key| store_original(&world.members, job, key));
        // Without siblings, the later of two versions wins.
        sleep(Duration::from_millis(1)).await;
        let program = Rc::new(Program {
            world: Arc::clone(&world),
            setup: scenario.client.clone(),
            shared_client: OnceCell::new(),
            log: RefCell::default(),
        });

        let mut jobs = JoinSet::new();
        for step in &scenario.steps {
            if !step.after.is_zero() {
                sleep(step.after).await;
            }
            match &step.action {
                Action::Start(job) => {
                    jobs.spawn_local(Rc::clone(&program).run_job(job.clone(), originals[&job.id].clone()));
                }
                Action::Change(change) => {
                    let next = world.timeline().current().after(*change);
                    world.set_conditions(next).await;
                }
            }
        }
        wait_for(&mut jobs, LAST_CONDITIONS).await;
        sleep(Duration::from_millis(1)).await;
        world.set_conditions(Conditions::default()).await;
        wait_for(&mut jobs, TIME_TO_FINISH).await;
        let (unfinished_jobs, log) = (jobs.len(), program.log.take());
        drop((jobs, program));
        sleep(TIME_TO_SETTLE).await;

        let marks = for_each_key(scenario, |job, key| count_marks(&world.members, job, key));
        let (timeline, open_connections) = (world.timeline().clone(), world.open_connections());
        History { scenario, timeline, originals, marks, log, unfinished_jobs, open_connections }
    })
}

fn for_each_key<T>(scenario: &Scenario, value: impl Fn(&Job, usize) -> T) -> BTreeMap<usize, Vec<T>> {
    scenario.jobs().map(|job| (job.id, (0..job.keys).map(|key| value(job, key)).collect())).collect()
}

async fn wait_for(jobs: &mut JoinSet<()>, limit: Duration) {
    let all = async {
        while let Some(ended) = jobs.join_next().await {
            ended.expect("no job panics");
        }
    };
    // Jobs that take longer stay in the set.
    let _ = timeout(limit, all).await;
}

/// The program that uses the client.
struct Program {
    world: Arc<World>,
    setup: ClientSetup,
    /// The client of [`Lifetime::WholeRun`], which the first job starts.
    shared_client: OnceCell<Client>,
    log: RefCell<Log>,
}

impl Program {
    async fn run_job(self: Rc<Self>, job: Job, originals: Vec<Original>) {
        let (started_at, own_client) = (self.world.now(), OnceCell::new());
        let slot = match self.setup.lifetime {
            Lifetime::WholeRun => &self.shared_client,
            Lifetime::OneJob => &own_client,
        };
        let client = match slot.get_or_try_init(|| self.start_client()).await {
            Ok(client) => client,
            Err(error) => {
                let starts = StartTimes { job: started_at, method: self.world.now(), client: started_at };
                return self.record(&job, 1, starts, 0, vec![(0, Answer::Failed(error))]);
            }
        };
        let starts = StartTimes { job: started_at, method: self.world.now(), client: client.created_at };
        let call = async |mark| {
            let caller = Caller { riak: &client.handle, job: &job, originals: &originals, mark };
            let answers = timeout(job.cancel_after.unwrap_or(Duration::MAX), caller.call()).await;
            let cancelled = |_| (0..job.keys).map(|key| (key, Answer::Cancelled)).collect();
            self.record(&job, mark, starts, client.handle.stats().repeats, answers.unwrap_or_else(cancelled));
        };
        let mut callers = std::pin::pin!(join_all((1..=job.callers).map(call)));
        loop {
            let has_ended = timeout(STATS_INTERVAL, &mut callers).await.is_ok();
            self.log.borrow_mut().suspicions.extend(client.nodes_newly_down(&self.world));
            if has_ended {
                break;
            }
        }
        let slow_nodes = client.slow_nodes(&self.world).await;
        self.log.borrow_mut().suspicions.extend(slow_nodes);
        if let Some(client) = own_client.get() {
            client.close().await;
        }
    }

    async fn start_client(&self) -> Result<Client, CallError> {
        let started_at = self.world.now();
        let client = Client::start(&self.world, &self.setup).await;
        self.log.borrow_mut().client_starts.push(started_at..self.world.now());
        client
    }

    fn record(&self, job: &Job, mark: Mark, starts: StartTimes, retries: u64, answers: Vec<(usize, Answer)>) {
        let now = self.world.now();
        let outcomes = answers.into_iter().map(|(key, answer)| Outcome {
            job: job.clone(),
            key,
            mark,
            period: starts.job..now,
            took: now.saturating_sub(starts.method),
            client_created_at: starts.client,
            client_retries: retries,
            attempted_nodes: match &answer {
                Answer::Failed(CallError::Tried(tried)) => {
                    tried.attempts().iter().filter_map(|attempt| self.world.node_at(&attempt.node)).collect()
                }
                Answer::Failed(CallError::Server(error)) => {
                    error.node.iter().filter_map(|node| self.world.node_at(node)).collect()
                }
                _ => Vec::new(),
            },
            answer,
        });
        self.log.borrow_mut().outcomes.extend(outcomes);
    }
}

#[derive(Clone, Copy)]
struct StartTimes {
    job: Duration,
    method: Duration,
    client: Duration,
}
