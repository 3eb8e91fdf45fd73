//! Runs a [`Scenario`], and records its [`History`].
//!
//! After the last step of the scenario, the jobs get some more time while the faults stay as they are. Then all faults
//! end, so that every request that is still in transit is applied before the run reads the stored data.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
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
use crate::data::{Mark, Original, read_stored, store_original};
use crate::history::{History, Log, Outcome};
use crate::method::Keys;
use crate::node_list::NodeList;
use crate::scenario::{Action, ClientSetup, Job, Lifetime, Scenario};
use crate::survey::survey;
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
            list: NodeList::new(&world, &scenario.client.nodes),
            setup: scenario.client.clone(),
            shared_client: RefCell::default(),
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
                Action::AddNode(node) => program.add_node(*node),
                Action::Close => drop(jobs.spawn_local(Rc::clone(&program).close())),
            }
        }
        wait_for(&mut jobs, LAST_CONDITIONS).await;
        let requests_before_survey = world.requests();
        if scenario.is_surveyed {
            program.survey().await;
        }
        let survey_requests = world.requests() - requests_before_survey;
        sleep(Duration::from_millis(1)).await;
        let faultless = world.timeline().current().without_faults();
        world.set_conditions(faultless).await;
        wait_for(&mut jobs, TIME_TO_FINISH).await;
        let requests = world.requests() - survey_requests;
        if scenario.is_surveyed {
            program.survey().await;
        }
        let (unfinished_jobs, log) = (jobs.len(), program.log.take());
        drop((jobs, program));
        sleep(TIME_TO_SETTLE).await;

        let timeline = world.timeline().clone();
        History {
            scenario,
            timeline,
            originals,
            stored: for_each_key(scenario, |job, key| read_stored(&world.members, job, key)),
            log,
            unfinished_jobs,
            open_connections: world.open_connections(),
            peak_connections: world.peak_connections(),
            requests,
        }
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
    list: Arc<NodeList>,
    setup: ClientSetup,
    /// The client of [`Lifetime::WholeRun`], which the first job starts.
    shared_client: RefCell<Rc<OnceCell<Client>>>,
    log: RefCell<Log>,
}

impl Program {
    async fn run_job(self: Rc<Self>, job: Job, originals: Vec<Original>) {
        let started_at = self.world.now();
        let slot = match self.setup.lifetime {
            Lifetime::WholeRun => self.shared_client.borrow().clone(),
            Lifetime::OneJob => Rc::default(),
        };
        let client = match slot.get_or_try_init(|| self.start_client()).await {
            Ok(client) => client,
            Err(error) => {
                let starts = StartTimes { wait: started_at, method: self.world.now(), client: started_at };
                return self.record(&job, 1, starts, 0, vec![(0, Answer::Failed(error))]);
            }
        };
        let run_loop = async |mut keys: Vec<Range<usize>>| {
            let mut wait_started_at = started_at;
            while let Some(next) = keys.pop() {
                let starts = StartTimes { wait: wait_started_at, method: self.world.now(), client: client.created_at };
                let callers = (1..=job.callers).map(|mark| Caller {
                    riak: &client.handle,
                    job: &job,
                    originals: &originals,
                    mark,
                });
                join_all(callers.map(|caller| self.call(client, caller, &next, starts))).await;
                if !keys.is_empty() {
                    sleep(job.pause).await;
                }
                wait_started_at = self.world.now();
            }
        };
        let mut loops = std::pin::pin!(join_all(keys_of_loops(&job).into_iter().map(run_loop)));
        loop {
            let has_ended = timeout(STATS_INTERVAL, &mut loops).await.is_ok();
            self.log.borrow_mut().suspicions.extend(client.nodes_newly_down(&self.world));
            if has_ended {
                break;
            }
        }
        let slow_nodes = client.slow_nodes(&self.world).await;
        self.log.borrow_mut().suspicions.extend(slow_nodes);
        if self.setup.lifetime == Lifetime::OneJob {
            client.close().await;
        }
    }

    async fn call(&self, client: &Client, caller: Caller<'_>, keys: &Range<usize>, starts: StartTimes) {
        let answers = timeout(caller.job.cancel_after.unwrap_or(Duration::MAX), caller.call(keys)).await;
        let answers = answers.unwrap_or_else(|_| keys.clone().map(|key| (key, Answer::Cancelled)).collect());
        self.record(caller.job, caller.mark, starts, client.retries(), answers);
    }

    async fn start_client(&self) -> Result<Client, CallError> {
        let started_at = self.world.now();
        let client = Client::start(&self.list, &self.setup).await;
        self.log.borrow_mut().client_starts.push(started_at..self.world.now());
        client
    }

    fn add_node(&self, node: usize) {
        self.list.add(node);
        if let Some(client) = self.shared_client.borrow().get() {
            client.update_nodes(&self.list, self.setup.listing);
        }
    }

    async fn close(self: Rc<Self>) {
        let slot = self.shared_client.take();
        if let Some(client) = slot.get() {
            self.log.borrow_mut().closes.push(self.world.now());
            client.close().await;
        }
    }

    async fn survey(&self) {
        let slot = self.shared_client.borrow().clone();
        if let Some(client) = slot.get() {
            let survey = survey(client, &self.world).await;
            self.log.borrow_mut().surveys.push(survey);
        }
    }

    fn record(&self, job: &Job, mark: Mark, starts: StartTimes, retries: u64, answers: Vec<(usize, Answer)>) {
        let now = self.world.now();
        let outcomes = answers.into_iter().map(|(key, answer)| Outcome {
            job: job.clone(),
            key,
            mark,
            period: starts.wait..now,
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

/// Returns for each loop of a job the keys of its calls, those of the last call first.
fn keys_of_loops(job: &Job) -> Vec<Vec<Range<usize>>> {
    let keys_of_loop = |first: usize| (first..job.keys).step_by(job.loops).rev().map(|key| key..key + 1).collect();
    match job.method.keys() {
        Keys::One => (0..job.loops).map(keys_of_loop).collect(),
        Keys::Many => vec![std::iter::once(0..job.keys).collect()],
    }
}

#[derive(Clone, Copy)]
struct StartTimes {
    /// When the caller began to wait: for the client to start, or else for the method.
    wait: Duration,
    method: Duration,
    client: Duration,
}
