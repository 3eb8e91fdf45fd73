//! The four rules that every run has to keep. [`exceptions`](crate::exceptions) has what Riak itself cannot promise.
//!
//! | rule | meaning |
//! |--|--|
//! | [true](untruth) | A write or delete that succeeds has happened, once. One that "was not applied" has not. "Not found" is never said of an object that a responding replica has. |
//! | [no worse](is_worse_than_plain_client) | Where a [plain client](crate::plain) succeeds within a fifth of the timeout, the method succeeds. If this rule and the first exclude each other, the first wins. |
//! | [no blame](unjust_blame) | A node that answers each request as Riak should never counts as down, and waiting for another node is not its latency. |
//! | [in time](is_late) | Each method ends by its deadline, and nothing is left running. |

use std::collections::BTreeSet;
use std::time::Duration;

use crate::calls::Answer;
use crate::conditions::Conditions;
use crate::data::ORIGINAL;
use crate::exceptions;
use crate::history::{Blame, History, Outcome, Suspicion};
use crate::method::{Effect, Keys};
use crate::plain::Comparison;
use crate::scenario::{Fault, Route, Start, Timeout};

/// What limits a call if the client has no timeout: the default `call_timeout`.
const CALL_TIMEOUT: Duration = Duration::from_secs(70);

/// How late a method may end, because each of tokio's timers is rounded up to a millisecond.
const TIMER_TOLERANCE: Duration = Duration::from_millis(3);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rule {
    True,
    NoWorse,
    NoBlame,
    InTime,
}

#[derive(Debug)]
pub(crate) struct Violation {
    pub(crate) rule: Rule,
    /// What is wrong, in the same words for all violations of this kind.
    pub(crate) summary: String,
    pub(crate) details: String,
}

/// How a method has broken the rule "true".
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Untruth {
    /// It has acted as if an existing object were missing.
    MissedObject,
    InventedObject,
    LostWrite,
    RepeatedWrite,
    /// It has changed something although it has said that it did not.
    DeniedChange,
}

pub(crate) fn violations(history: &History<'_>) -> Vec<Violation> {
    let mut all = Vec::new();
    let mut add = |rule, summary: String, details: String| all.push(Violation { rule, summary, details });
    // A comparison takes a run of its own, and has the same result for all failures of a job.
    let mut compared_jobs = BTreeSet::new();
    for outcome in &history.log.outcomes {
        if let Some(untruth) = untruth(history, outcome)
            && !exceptions::excuse_untruth(history, outcome, untruth)
        {
            add(Rule::True, format!("{untruth:?}"), outcome.to_string());
        }
        if matches!(outcome.answer, Answer::Failed(_))
            && !exceptions::excuse_failure(history, outcome)
            && compared_jobs.insert(outcome.job.id)
            && is_worse_than_plain_client(history, outcome)
        {
            add(Rule::NoWorse, "a plain client succeeds".to_owned(), outcome.to_string());
        }
        if is_late(history, outcome) {
            add(Rule::InTime, "a method is late".to_owned(), outcome.to_string());
        }
    }
    for suspicion in &history.log.suspicions {
        if let Some(summary) = unjust_blame(history, suspicion)
            && !exceptions::excuse_blame(history, suspicion)
        {
            add(Rule::NoBlame, summary.to_owned(), suspicion.to_string());
        }
    }
    if let Timeout::Option(timeout) = history.scenario.client.timeout {
        for period in
            history.log.client_starts.iter().filter(|period| period.end > period.start + timeout + TIMER_TOLERANCE)
        {
            add(Rule::InTime, "connecting is late".to_owned(), format!("{period:?}"));
        }
    }
    // A forwarder keeps its connections until its own calls have ended, which may take an hour.
    let leaked_connections = if history.scenario.client.route == Route::Direct { history.open_connections } else { 0 };
    for (count, summary) in [(history.unfinished_jobs, "jobs never end"), (leaked_connections, "connections stay open")]
    {
        if count > 0 {
            add(Rule::InTime, summary.to_owned(), count.to_string());
        }
    }
    all
}

/// The rule "true".
fn untruth(history: &History<'_>, outcome: &Outcome) -> Option<Untruth> {
    let (job, effect) = (&outcome.job, outcome.job.method.effect());
    let existed = job.before.exists();
    let times_applied = history.times_stored(outcome, outcome.mark);
    let is_deleted = effect.deletes() && existed && history.times_stored(outcome, ORIGINAL) == 0;
    let has_changed = times_applied > 0 || is_deleted;
    let is_missed = existed && a_replica_with_the_object_responds(history, outcome);
    // Another caller of the job may have created the object.
    let may_exist = existed || (effect.writes() && job.callers > 1);
    match &outcome.answer {
        _ if times_applied > 1 => Some(Untruth::RepeatedWrite),
        Answer::Foreign => Some(Untruth::InventedObject),
        Answer::Found | Answer::NotFound if has_changed => Some(Untruth::DeniedChange),
        Answer::Failed(error) if has_changed && !error.may_have_been_applied() => Some(Untruth::DeniedChange),
        Answer::Found if !may_exist => Some(Untruth::InventedObject),
        Answer::NotFound if is_missed => Some(Untruth::MissedObject),
        Answer::Done if effect.writes() && times_applied == 0 => Some(Untruth::LostWrite),
        Answer::Done if is_missed && has_ignored_object(history, outcome) => Some(Untruth::MissedObject),
        _ => None,
    }
}

/// Reports whether a successful write or delete of an existing object has left what only a missing object explains.
fn has_ignored_object(history: &History<'_>, outcome: &Outcome) -> bool {
    let is_original_kept = history.times_stored(outcome, ORIGINAL) > 0;
    match outcome.job.method.effect() {
        Effect::Create => true,
        Effect::ReadAndWrite => !is_original_kept,
        Effect::Delete | Effect::ReadAndDelete => is_original_kept,
        _ => false,
    }
}

/// Reports whether each member that may have handled the call could get the object from a replica all the time.
fn a_replica_with_the_object_responds(history: &History<'_>, outcome: &Outcome) -> bool {
    let holders = &history.original(outcome).holders;
    history.timeline.during(&outcome.period).all(|conditions| {
        let mut handlers = history.listed_members().filter(|member| conditions.is_running(*member));
        handlers.all(|member| holders.iter().any(|holder| conditions.replica_responds(*holder, member)))
    })
}

/// The rule "no worse", for a method that has failed. The plain client has to succeed under all conditions that the
/// method has met.
fn is_worse_than_plain_client(history: &History<'_>, outcome: &Outcome) -> bool {
    let (scenario, period) = (history.scenario, &outcome.period);
    let healthy: Vec<usize> =
        history.listed_members().filter(|node| history.timeline.is_healthy(*node, period)).collect();
    // The forwarder is the client's only node. It knows no deadlines, so it is only as healthy as all of its nodes.
    let is_forwarder_unhealthy =
        scenario.client.route == Route::Forwarder && healthy.len() < history.listed_members().count();
    let Some(&node) = healthy.first().filter(|_| !is_forwarder_unhealthy) else { return false };
    let comparison = Comparison {
        scenario,
        job: &outcome.job,
        other_jobs: history.concurrent_jobs(outcome).collect(),
        node,
        asks_for_cluster: scenario.client.nodes.len() > 1
            && scenario.client.start == Start::Lazy
            && outcome.client_created_at == period.start,
        limit: scenario.client.timeout.duration().unwrap_or(CALL_TIMEOUT) / 5,
    };
    let mut all_conditions: Vec<&Conditions> = history.timeline.during(period).collect();
    all_conditions.dedup();
    // The last conditions are the most likely to fail the plain client as well.
    all_conditions.iter().rev().all(|conditions| comparison.succeeds_under(conditions))
}

/// The rule "no blame". Returns what the client has wrongly concluded.
fn unjust_blame(history: &History<'_>, suspicion: &Suspicion) -> Option<&'static str> {
    let Suspicion { node, period, blame, .. } = suspicion;
    let timeline = &history.timeline;
    // A node that is cut off still responds as Riak should.
    if *node == history.scenario.cluster.empty_node()
        || timeline.faults_of(*node, period).any(|fault| fault != Fault::CutOff)
    {
        return None;
    }
    match blame {
        Blame::Down(_) => Some("a healthy node counts as down"),
        Blame::Latency(_) => {
            // A response that a thaw has released looks like that of a slow node, and a slow link is latency.
            let has_slow_link = timeline.during(period).any(|conditions| conditions.link_limit.is_some());
            (!has_slow_link && !timeline.has_thaw_until(period.end)).then_some("a healthy node counts as slow")
        }
    }
}

/// The rule "in time".
fn is_late(history: &History<'_>, outcome: &Outcome) -> bool {
    let method = outcome.job.method;
    let timeout = match history.scenario.client.timeout {
        Timeout::None => return false,
        Timeout::Option(_) if method.effect().lists() => return false,
        Timeout::Option(timeout) | Timeout::AllCalls(timeout) => timeout + TIMER_TOLERANCE,
    };
    // With many keys, each key and each page has a deadline of its own, and may be repeated once.
    let deadlines = match method.keys() {
        Keys::One => 1,
        Keys::Many => 2 * (u32::try_from(outcome.job.keys).unwrap() + 1),
    };
    outcome.took > deadlines * timeout
}
