//! The rules that the client has to keep in every run. [`exceptions`](crate::exceptions) lists the cases in which it
//! need not.
//!
//! Each rule has a short name, by which the other files refer to it:
//!
//! - "[true](untruth)": results are correct. A write or delete that succeeds was applied exactly once, and one whose
//!   error says that it was not applied has changed nothing. An object is not reported as missing if a replica that
//!   responds has it. A method for many keys returns one result for each key. The only writer of a key creates no
//!   siblings, and removes no sibling that it has not read.
//! - "[no worse](is_worse_than_plain_client)": a method succeeds if a [plain client](crate::plain) would succeed [well
//!   within](plain_time_limit) the timeout. If succeeding would risk a wrong result, the method may fail.
//! - "[no blame](unjust_blame)": the client never regards a node as down that responds to each request as Riak should.
//!   The time for which a node waits for another node does not count as its latency.
//! - "[in time](is_late)": each method ends by its deadline. Without a deadline, it ends within a time that follows
//!   from the client's options. Nothing keeps running after the run.
//! - "[recovers](misjudged_node)": some seconds after the faults have ended, the client regards each member as up, and
//!   sends calls to it. A node that keeps failing gets few calls.
//! - "[bounded](connection_limit)": the number of connections at a node stays within a small multiple of the client's
//!   limits. This includes connections that the client has closed while the node still holds them.

use std::time::Duration;

use crate::calls::Answer;
use crate::conditions::{ABSENT, Conditions};
use crate::data::{ORIGINAL, SIBLING};
use crate::exceptions::{self, WAIT_TIMEOUT};
use crate::history::{Blame, History, Outcome, Suspicion};
use crate::method::{Effect, Keys, Method};
use crate::plain::Comparison;
use crate::scenario::{Fault, KeyState, Lifetime, Route, Scenario, Start, Timeout};
use crate::survey::{COUNTED_GETS, Survey, SurveyedNode};

/// What limits a call if the client has no timeout: the default `call_timeout`.
const CALL_TIMEOUT: Duration = Duration::from_secs(70);

/// The default of the option `stream_idle_timeout`, which is longer.
const STREAM_IDLE_TIMEOUT: Duration = Duration::from_secs(120);

/// How late a method may end, because each of tokio's timers is rounded up to a millisecond.
const TIMER_TOLERANCE: Duration = Duration::from_millis(3);

/// The default of the option `max_streams`.
const MAX_STREAMS: usize = 8;

/// How many failures of each job are judged by the rule "no worse", whose exceptions look at all other outcomes.
const JUDGED_FAILURES: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rule {
    True,
    NoWorse,
    NoBlame,
    InTime,
    Recovers,
    Bounded,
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
    /// A key has no result, or two.
    Miscount,
    /// A write has not replaced the version that it was meant to replace.
    NeedlessSibling,
    /// A write or delete has removed a concurrent version that it has not merged.
    LostSibling,
}

pub(crate) fn violations(history: &History<'_>) -> Vec<Violation> {
    let mut all = Vec::new();
    let mut add = |rule, summary: String, details: String| all.push(Violation { rule, summary, details });
    for job in history.scenario.jobs() {
        let is_failure = |outcome: &&Outcome| outcome.job.id == job.id && matches!(outcome.answer, Answer::Failed(_));
        let failures: Vec<&Outcome> = history.log.outcomes.iter().filter(is_failure).collect();
        let mut judged = failures.iter().step_by(failures.len().div_ceil(JUDGED_FAILURES).max(1));
        // A comparison takes a run of its own, so each job has only one.
        if let Some(outcome) = judged.find(|outcome| !exceptions::excuse_failure(history, outcome))
            && is_worse_than_plain_client(history, outcome)
        {
            add(Rule::NoWorse, "a plain client succeeds".to_owned(), outcome.to_string());
        }
    }
    for outcome in &history.log.outcomes {
        if let Some(untruth) = unexcused_untruth(history, outcome) {
            add(Rule::True, format!("{untruth:?}"), outcome.to_string());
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
    for survey in &history.log.surveys {
        for (number, node) in &survey.nodes {
            if let Some(summary) = misjudged_node(history, survey, *number, *node)
                && !exceptions::excuse_misjudgement(history, survey, *number)
            {
                add(Rule::Recovers, summary.to_owned(), format!("node {number}, {:?}: {node:?}", survey.period));
            }
        }
    }
    if connection_limit(history.scenario).is_some_and(|limit| history.peak_connections > limit) {
        add(Rule::Bounded, "connections pile up".to_owned(), history.peak_connections.to_string());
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

/// The rule "true", with its exceptions.
pub(crate) fn unexcused_untruth(history: &History<'_>, outcome: &Outcome) -> Option<Untruth> {
    untruth(history, outcome).filter(|untruth| !exceptions::excuse_untruth(history, outcome, *untruth))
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
        Answer::Miscounted => Some(Untruth::Miscount),
        Answer::Found | Answer::NotFound if has_changed => Some(Untruth::DeniedChange),
        Answer::Failed(error) if has_changed && !error.may_have_been_applied() => Some(Untruth::DeniedChange),
        Answer::Found if !may_exist => Some(Untruth::InventedObject),
        Answer::NotFound if is_missed => Some(Untruth::MissedObject),
        Answer::Done if effect.writes() && times_applied == 0 => Some(Untruth::LostWrite),
        Answer::Done if is_missed && has_ignored_object(history, outcome) => Some(Untruth::MissedObject),
        Answer::Done if has_removed_sibling(history, outcome) => Some(Untruth::LostSibling),
        Answer::Done if has_left_siblings(history, outcome) => Some(Untruth::NeedlessSibling),
        _ => None,
    }
}

/// Reports whether a method has removed the concurrent version of [`KeyState::WithSibling`], although it was not asked to
/// delete whatever it finds.
fn has_removed_sibling(history: &History<'_>, outcome: &Outcome) -> bool {
    let method = outcome.job.method;
    outcome.job.before == KeyState::WithSibling
        && (method.effect().writes() || method == Method::ObjectsDelete)
        && history.times_stored(outcome, SIBLING) == 0
}

/// Reports whether the only writer of a key, who has read the key or knows its clock, has left siblings. While a node fails,
/// the writer may not have seen what is stored.
fn has_left_siblings(history: &History<'_>, outcome: &Outcome) -> bool {
    let job = &outcome.job;
    let expected = match job.method.effect() {
        Effect::ReadAndWrite | Effect::Create => 1,
        _ if job.method == Method::ObjectsStore => 1 + usize::from(job.before == KeyState::WithSibling),
        _ => return false,
    };
    history.stored[&job.id][outcome.key].siblings > expected
        && job.callers == 1
        && job.before != KeyState::OnOneReplica
        && history.timeline.is_faultless(&outcome.period)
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
    let healthy: Vec<usize> = history.healthy_members(period).collect();
    // The forwarder is the client's only node. It knows no deadlines, so it is only as healthy as all of its nodes.
    let is_forwarder_unhealthy =
        scenario.client.route != Route::Direct && healthy.len() < history.listed_members().count();
    let Some(&node) = healthy.first().filter(|_| !is_forwarder_unhealthy) else { return false };
    let comparison = Comparison {
        scenario,
        job: &outcome.job,
        key: outcome.key,
        other_jobs: history.concurrent_jobs(outcome).collect(),
        node,
        asks_for_cluster: scenario.client.nodes.len() > 1
            && !does_connect_wait_for_ids(scenario)
            && outcome.client_created_at == period.start,
        is_logged_in: period.start > outcome.client_created_at + 2 * scenario.cluster.login_time
            && history.concurrent_jobs(outcome).next().is_none(),
        limit: plain_time_limit(history, outcome),
    };
    let mut all_conditions: Vec<&Conditions> = history.timeline.during(period).collect();
    all_conditions.dedup();
    // The last conditions are the most likely to fail the plain client as well.
    all_conditions.iter().rev().all(|conditions| comparison.succeeds_under(conditions))
}

/// Without the option `timeout`, `connect` takes nodes for frozen that are silent for a second.
fn does_connect_wait_for_ids(Scenario { cluster, client, .. }: &Scenario) -> bool {
    client.start == Start::Connect
        && (matches!(client.timeout, Timeout::Option(_)) || cluster.request_time < Duration::from_secs(1))
}

/// Returns how fast a plain client has to be. The client under test needs a margin for failover, and for its other calls.
fn plain_time_limit(history: &History<'_>, outcome: &Outcome) -> Duration {
    let timeout = history.scenario.client.timeout.duration().unwrap_or(CALL_TIMEOUT);
    let is_alone = outcome.job.callers * outcome.job.loops == 1 && history.concurrent_jobs(outcome).next().is_none();
    if history.timeline.during(&outcome.period).any(|conditions| !conditions.faults.is_empty()) {
        timeout / 5
    } else if is_alone && outcome.job.before == KeyState::Existing {
        timeout * 3 / 4
    } else if history.timeline.is_faultless(&outcome.period) {
        timeout / 2
    } else {
        timeout / 5
    }
}

/// The rule "no blame". Returns what the client has wrongly concluded.
fn unjust_blame(history: &History<'_>, suspicion: &Suspicion) -> Option<&'static str> {
    let Suspicion { node, period, blame, .. } = suspicion;
    let timeline = &history.timeline;
    // A node that is cut off still responds as Riak should.
    if *node == history.scenario.cluster.outsider_node()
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
pub(crate) fn is_late(history: &History<'_>, outcome: &Outcome) -> bool {
    let (method, timeout) = (outcome.job.method, history.scenario.client.timeout);
    let has_deadline = match timeout {
        Timeout::None => false,
        Timeout::Option(_) => !method.effect().lists(),
        Timeout::AllCalls(_) => true,
    };
    let timeout = timeout.duration().unwrap_or_default() + TIMER_TOLERANCE;
    let call_limit = if has_deadline { timeout } else { timeout + limit_without_deadline(history, outcome) };
    let limit = match method.keys() {
        Keys::One => call_limit,
        // It looks up the bucket type first.
        Keys::Many if method == Method::TypedListKeys => timeout + call_limit,
        // Each key and each page has a limit of its own, and may be repeated once.
        Keys::Many => 2 * (u32::try_from(outcome.job.keys).unwrap() + 1) * call_limit,
    };
    outcome.took > limit
}

/// Returns how long the attempts at a call without a deadline may take. Each waits for a node, for a connection, and, unless
/// all nodes respond or refuse at once, for its response.
fn limit_without_deadline(history: &History<'_>, outcome: &Outcome) -> Duration {
    let is_prompt = |conditions: &Conditions| {
        conditions.link_limit.is_none() && conditions.count(&ABSENT) == conditions.faults.len()
    };
    let is_prompt = history.timeline.during(&(Duration::ZERO..outcome.period.end)).all(is_prompt);
    history.scenario.client.attempts * (2 * WAIT_TIMEOUT + if is_prompt { Duration::ZERO } else { STREAM_IDLE_TIMEOUT })
}

/// The rule "recovers". Returns what the client does wrong with a node at the end of a survey.
fn misjudged_node(history: &History<'_>, survey: &Survey, number: usize, node: SurveyedNode) -> Option<&'static str> {
    let conditions = history.timeline.at(survey.period.end);
    if number == history.scenario.cluster.outsider_node() {
        return None;
    }
    if conditions.is_faultless() {
        return match node {
            SurveyedNode { is_up: false, .. } => Some("a member stays down"),
            SurveyedNode { all_attempts: 0, .. } => Some("a member gets no calls"),
            _ => None,
        };
    }
    let keeps_failing = matches!(
        conditions.fault(number),
        Some(
            Fault::Stopped | Fault::Frozen | Fault::Starting | Fault::Empty | Fault::Isolated | Fault::Overloaded(100)
        )
    );
    let is_only_fault = conditions.faults.len() == 1 && history.listed_members().count() > 1;
    let gets_many = node.late_attempts > COUNTED_GETS / 8;
    (keeps_failing && is_only_fault && gets_many).then_some("a failing node gets many calls")
}

/// The rule "bounded". Returns how many connections a node may hold; `None` if it has several clients.
fn connection_limit(scenario: &Scenario) -> Option<usize> {
    let has_one_client = scenario.client.lifetime == Lifetime::WholeRun && scenario.client.route == Route::Direct;
    let lists = scenario.jobs().any(|job| job.method.effect().lists());
    // Pings have connections of their own.
    has_one_client.then(|| 4 * scenario.client.pool_max + MAX_STREAMS * if lists { 3 } else { 1 })
}
