//! [`History`]: the record of one run, with the result of each call and the data that is stored at the end. The
//! [rules](crate::rules) are checked against this record.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use crate::calls::Answer;
use crate::conditions::{Period, Timeline};
use crate::data::{Mark, Original, Stored};
use crate::scenario::{Job, Scenario};
use crate::survey::Survey;

#[derive(Debug)]
pub(crate) struct History<'s> {
    pub(crate) scenario: &'s Scenario,
    pub(crate) timeline: Timeline,
    /// What was stored before the run, by the id of the job and the number of the key.
    pub(crate) originals: BTreeMap<usize, Vec<Original>>,
    /// What is stored after the run, in the same order.
    pub(crate) stored: BTreeMap<usize, Vec<Stored>>,
    pub(crate) log: Log,
    /// The jobs that were still running long after all faults had ended.
    pub(crate) unfinished_jobs: usize,
    /// The connections that were still open some seconds after all clients had been dropped.
    pub(crate) open_connections: usize,
    /// The most connections that a running node has had at once.
    pub(crate) peak_connections: usize,
    /// The requests that the nodes were sent until the jobs had ended.
    #[allow(dead_code, reason = "only the program `print_measures` uses it")]
    pub(crate) requests: usize,
}

/// What the jobs record while they run.
#[derive(Debug, Default)]
pub(crate) struct Log {
    pub(crate) outcomes: Vec<Outcome>,
    pub(crate) suspicions: Vec<Suspicion>,
    /// The time that each start of a client has taken.
    pub(crate) client_starts: Vec<Period>,
    /// When the program has begun to close a client.
    pub(crate) closes: Vec<Duration>,
    pub(crate) surveys: Vec<Survey>,
}

/// The answer that one caller has got for one key.
#[derive(Debug)]
pub(crate) struct Outcome {
    pub(crate) job: Job,
    pub(crate) key: usize,
    pub(crate) mark: Mark,
    pub(crate) answer: Answer,
    /// The time of the method. That of a job's first method includes the start of the client.
    pub(crate) period: Period,
    /// The time of the method alone.
    pub(crate) took: Duration,
    pub(crate) client_created_at: Duration,
    /// How many retries the client had made at the end of the method, for all its calls.
    pub(crate) client_retries: u64,
    /// The nodes that the error names, one for each attempt at the call that has failed.
    pub(crate) attempted_nodes: Vec<usize>,
}

/// Something bad that a client's statistics have said about a node.
#[derive(Debug)]
pub(crate) struct Suspicion {
    pub(crate) node: usize,
    /// The time in which the client has formed its opinion.
    pub(crate) period: Period,
    pub(crate) client_created_at: Duration,
    pub(crate) blame: Blame,
}

#[derive(Debug)]
pub(crate) enum Blame {
    /// The node counts as down, perhaps because of this error.
    Down(Option<String>),
    Latency(Duration),
}

impl History<'_> {
    pub(crate) fn original(&self, outcome: &Outcome) -> &Original {
        &self.originals[&outcome.job.id][outcome.key]
    }

    /// Returns how often a mark is stored under the key of an outcome after the run.
    pub(crate) fn times_stored(&self, outcome: &Outcome, mark: Mark) -> usize {
        self.stored[&outcome.job.id][outcome.key].marks[mark]
    }

    /// Returns the outcomes of all methods that have run at the same time as this one, which is among them.
    pub(crate) fn concurrent_outcomes(&self, outcome: &Outcome) -> impl Iterator<Item = &Outcome> {
        let Period { start, end } = outcome.period;
        self.log.outcomes.iter().filter(move |other| other.period.start <= end && start <= other.period.end)
    }

    /// Returns the other jobs that have run at the same time as the method of an outcome.
    pub(crate) fn concurrent_jobs(&self, outcome: &Outcome) -> impl Iterator<Item = &Job> {
        let mut ids: BTreeSet<usize> = self.concurrent_outcomes(outcome).map(|other| other.job.id).collect();
        ids.remove(&outcome.job.id);
        self.scenario.jobs().filter(move |job| ids.contains(&job.id))
    }

    /// Returns the members that the client lists from its start, and may call.
    pub(crate) fn listed_members(&self) -> impl Iterator<Item = usize> {
        let Scenario { cluster, client, .. } = self.scenario;
        client.nodes.iter().copied().filter(|node| *node != cluster.outsider_node())
    }

    /// Returns those of the listed members that have no fault in a period.
    pub(crate) fn healthy_members(&self, period: &Period) -> impl Iterator<Item = usize> {
        self.listed_members().filter(|member| self.timeline.is_healthy(*member, period))
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { job, key, mark, answer, period, .. } = self;
        write!(f, "job {} ({:?}), key {key}, caller {mark}, {period:?}: {answer:?}", job.id, job.method)
    }
}

impl fmt::Display for Suspicion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, period, blame, .. } = self;
        match blame {
            Blame::Down(error) => write!(f, "node {node}, {period:?}: {}", error.as_deref().unwrap_or("no error")),
            Blame::Latency(latency) => write!(f, "node {node}, {period:?}: latency {latency:?}"),
        }
    }
}
