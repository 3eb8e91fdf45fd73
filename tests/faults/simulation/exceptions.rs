//! The cases in which the client may break one of the [rules](crate::rules). There are three kinds:
//!
//! - Riak itself cannot keep the rule. For example, it loses concurrent writes in a bucket without siblings.
//! - A call fails because the client could otherwise return a wrong result.
//! - A call fails because it reaches a limit of the client, such as the retry budget.
//!
//! `docs/consistency.md` lists each case in which a result can be wrong. If a call fails, its error gives the reason.

use std::collections::BTreeSet;
use std::time::Duration;

use riak_client::client::NotSent;
use riak_client::{CallError, Quorum, ServerErrorKind};

use crate::calls::Answer;
use crate::conditions::{ABSENT, Conditions, EMPTY, Period, SILENT};
use crate::history::{History, Outcome, Suspicion};
use crate::method::{Effect, Keys, Method};
use crate::rules::Untruth;
use crate::scenario::{Fault, Job, KeyState, LARGE, Listing, Outsider, Scenario};
use crate::survey::Survey;
use crate::world::MAX_QUEUED_BYTES;

/// The number of calls that earn a retry with the default of the option `retry_percent`.
const CALLS_PER_RETRY: u64 = 10;

/// The default of the option `wait_timeout`.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a client takes at most to notice a change of the cluster.
const TIME_TO_NOTICE: Duration = Duration::from_secs(6);

/// How long a frozen node that has a call takes to count as down: a second of silence, and a second for a ping.
const TIME_TO_COUNT_AS_DOWN: Duration = Duration::from_secs(2);

/// The time between two attempts to connect to a node that is down.
const RECONNECT_INTERVAL: Duration = Duration::from_millis(250);

/// How long a new client takes at most to compare the clusters of healthy nodes.
const COMPARISON_TIME: Duration = Duration::from_secs(1);

pub(crate) fn excuse_untruth(history: &History<'_>, outcome: &Outcome, untruth: Untruth) -> bool {
    let is_excused = match untruth {
        Untruth::LostWrite => is_concurrent_without_siblings(history, outcome),
        Untruth::MissedObject => is_single_read_outvoted(history, outcome) || is_index_incomplete(outcome),
        Untruth::NeedlessSibling => false,
        Untruth::InventedObject
        | Untruth::RepeatedWrite
        | Untruth::DeniedChange
        | Untruth::Miscount
        | Untruth::LostSibling => return false,
    };
    is_excused || may_use_outsider(history, outcome.client_created_at, &outcome.period)
}

pub(crate) fn excuse_failure(history: &History<'_>, outcome: &Outcome) -> bool {
    is_ended_by_close(history, outcome)
        || cannot_be_repeated(history, outcome)
        || has_met_only_failing_nodes(history, outcome)
        || do_frozen_nodes_take_all_time(history, outcome)
        || is_lasting_conflict(history, outcome)
        || has_waited_for_key(history, outcome)
        || are_healthy_members_unconfirmed(history, outcome)
        || have_healthy_members_just_started(history, outcome)
        || is_link_congested(history, &outcome.period, Some(outcome.job.id))
        || waits_behind_calls_for_frozen_replicas(history, outcome)
        || is_cluster_too_slow(history, outcome)
        || is_delayed_by_crashes(history, outcome)
        || do_other_jobs_fill_queue(history, outcome)
}

pub(crate) fn excuse_blame(history: &History<'_>, suspicion: &Suspicion) -> bool {
    may_use_outsider(history, suspicion.client_created_at, &suspicion.period)
        || may_lack_majority(history, suspicion)
        || is_link_congested(history, &suspicion.period, None)
}

pub(crate) fn excuse_misjudgement(history: &History<'_>, survey: &Survey, node: usize) -> bool {
    let has_fault = |fault| history.timeline.faults_of(node, &survey.period).any(|other| other == fault);
    // The node's inquiry may wait for a response that was lost.
    has_fault(Fault::Unreliable)
        // Without ids, a node that refuses a request may be of another release, which is no reason to avoid it.
        || has_fault(Fault::Starting) && !history.scenario.cluster.has_cluster_ids
        || may_use_outsider(history, survey.client_created_at, &(survey.period.end..survey.period.end))
        || is_taken_for_starting(history, node, survey.client_created_at, &survey.period)
}

/// A node whose probe waits for a majority of its replicas in vain cannot be told from one that reaches no peer.
fn may_lack_majority(history: &History<'_>, suspicion: &Suspicion) -> bool {
    let lacks_majority = |conditions: &Conditions| {
        conditions.count(&SILENT) > 0 && conditions.count(&SILENT) + conditions.count(&ABSENT) > 1
    };
    history.timeline.during(&suspicion.period).any(lacks_majority)
}

/// In a bucket without siblings, one of several concurrent writes overwrites the others. One client orders its updates,
/// so they are protected as long as they reach the same replicas.
fn is_concurrent_without_siblings(history: &History<'_>, outcome: &Outcome) -> bool {
    let is_protected = matches!(outcome.job.method.effect(), Effect::ReadAndWrite | Effect::Create)
        && outcome.job.before != KeyState::OnOneReplica
        && history.timeline.is_faultless(&outcome.period);
    !outcome.job.has_siblings && outcome.job.callers > 1 && !is_protected
}

/// Without a second read, replicas that lack an object can outvote those that have it. There is none in a blind delete.
fn is_single_read_outvoted(history: &History<'_>, outcome: &Outcome) -> bool {
    let (quorums, job) = (history.scenario.client.quorums, &outcome.job);
    let is_single_read = job.method == Method::ObjectsDeleteBlindly;
    let (n_val, members) = (job.n_val as usize, history.scenario.cluster.members);
    let quorum = if quorums.r == Some(Quorum::ONE) { 1 } else { n_val / 2 + 1 };
    let are_fallbacks_a_quorum = |conditions: &Conditions| {
        // A node that is cut off has fallbacks for all others. So has one that begins to start while it handles the read.
        let starting = |conditions: &Conditions| conditions.count(&[Fault::Starting]);
        let is_any_cut_off = conditions.count(&[Fault::CutOff]) > 0
            || starting(conditions) > starting(history.timeline.at(outcome.period.start));
        is_any_cut_off || conditions.count(&ABSENT) * n_val.div_ceil(members) >= quorum
    };
    // With `pr`, primaries have to respond.
    let is_outvoted_by_fallbacks =
        quorums.pr.is_none() && history.timeline.during(&outcome.period).any(are_fallbacks_a_quorum);
    // This state lasts from an outage of two nodes until their handoff. No quorum but `all` helps in it.
    let is_outvoted_by_primaries = job.before == KeyState::OnOneReplica && quorums.r != Some(Quorum::ALL);
    is_single_read && (is_outvoted_by_fallbacks || is_outvoted_by_primaries)
}

/// A query or listing asks one replica of each object.
fn is_index_incomplete(outcome: &Outcome) -> bool {
    outcome.job.method.effect().lists() && outcome.job.before == KeyState::OnOneReplica
}

/// A client recognises an empty node by its preference list, and other nodes outside by two members that have named their
/// cluster. It takes some seconds to notice that a member has become empty.
fn may_use_outsider(history: &History<'_>, client_created_at: Duration, period: &Period) -> bool {
    let (cluster, timeline) = (&history.scenario.cluster, &history.timeline);
    let lately = period.start.saturating_sub(TIME_TO_NOTICE)..period.end;
    let empty_nodes: Vec<_> =
        history.listed_members().filter(|node| timeline.has_fault(*node, &EMPTY, &lately)).collect();
    let is_unnoticed = |node: &usize| {
        let since_creation = lately.start.max(client_created_at)..lately.end;
        timeline.has_fault(*node, &EMPTY, period)
            && timeline.during(&since_creation).any(|conditions| conditions.is_running(*node))
    };
    let lists_outsider = history.scenario.listed_nodes().any(|node| node == cluster.outsider_node());
    let is_foreign = lists_outsider && cluster.outsider == Outsider::Foreign;
    let needed = if cluster.permits_preflists && !is_foreign { 0 } else { 2 };
    let voters =
        history.listed_members().filter(|member| has_named_cluster(history, *member, client_created_at, period));
    empty_nodes.iter().any(is_unnoticed)
        || (lists_outsider || !empty_nodes.is_empty())
            && (voters.count() < needed || may_call_host_name(history, &lately))
}

/// While no discovered node works, the client calls the host name again. Each connection to it may reach another node, as
/// behind a load balancer.
fn may_call_host_name(history: &History<'_>, period: &Period) -> bool {
    let is_outage = |conditions: &Conditions| !history.listed_members().any(|member| conditions.is_running(member));
    history.scenario.client.listing == Listing::HostName && history.timeline.during(period).any(is_outage)
}

/// Reports whether a member has certainly named its cluster to a client before a period, and no other cluster since.
fn has_named_cluster(history: &History<'_>, member: usize, client_created_at: Duration, period: &Period) -> bool {
    let timeline = &history.timeline;
    let later_inquiries = timeline.phase_ends().map(|start| start..start + TIME_TO_NOTICE);
    let in_time = later_inquiries.filter(|inquiry| client_created_at <= inquiry.start && inquiry.end <= period.start);
    in_time.chain(std::iter::once(client_created_at..client_created_at + COMPARISON_TIME)).any(|inquiry| {
        timeline.is_healthy(member, &inquiry)
            && !timeline.at(inquiry.end).upgraded.contains(&member)
            && !timeline.has_fault(member, &EMPTY, &(inquiry.start..period.end))
    })
}

/// In a cluster of mixed builds, a member that has never named its cluster to the client cannot be told from a node of
/// another cluster that is starting.
fn is_taken_for_starting(history: &History<'_>, member: usize, client_created_at: Duration, period: &Period) -> bool {
    let lately = history.timeline.at(period.start.saturating_sub(TIME_TO_NOTICE).max(client_created_at));
    history.timeline.at(period.end).upgraded.contains(&member)
        && history.listed_members().any(|other| !lately.upgraded.contains(&other))
        && !has_named_cluster(history, member, client_created_at, period)
}

/// A closed client begins no further call or attempt. Only the first attempt of a method with a single call has begun for
/// certain.
fn is_ended_by_close(history: &History<'_>, outcome: &Outcome) -> bool {
    let mut closes =
        history.log.closes.iter().filter(|close| (outcome.client_created_at..=outcome.period.end).contains(*close));
    let is_single_call = outcome.job.method.keys() == Keys::One && outcome.job.method.effect() == Effect::Write;
    let method_started_at = outcome.period.end.saturating_sub(outcome.took);
    closes
        .any(|close| !is_single_call || *close <= method_started_at || !history.timeline.is_faultless(&outcome.period))
}

/// A write that a failing node may have applied is not sent again, because it could happen twice. Nor is a listing that has
/// begun, because Riak cannot resume it, or one that is slow, because its usual duration is unknown.
fn cannot_be_repeated(history: &History<'_>, outcome: &Outcome) -> bool {
    let Answer::Failed(error) = &outcome.answer else { return false };
    let is_result = |other: &Outcome| other.job.id == outcome.job.id && matches!(other.answer, Answer::Found);
    let is_running_listing = outcome.job.method == Method::TypedListKeys
        && (error.is_timeout() || history.log.outcomes.iter().any(is_result));
    // An error of the forwarder names no node.
    let nodes = outcome.attempted_nodes.last().map_or(&history.scenario.client.nodes[..], std::slice::from_ref);
    let was_sent = !matches!(error.cause(), CallError::NotSent(_));
    (is_running_listing || was_sent && error.may_have_been_applied())
        && nodes.iter().any(|node| !history.timeline.is_healthy(*node, &outcome.period))
        && !nodes.iter().all(|node| should_have_left(history, *node, outcome))
}

/// Reports whether the client has had the time to find out that a node does not run. Its inquiries show a node that is
/// stopped, starting or empty, but only a call shows one that is frozen. A node with another fault passes some probes, and
/// then gets calls again.
fn should_have_left(history: &History<'_>, node: usize, outcome: &Outcome) -> bool {
    let has_failed_since = |since: Duration, faults: &[Fault]| {
        let is_failing = |conditions: &Conditions| conditions.fault(node).is_some_and(|fault| faults.contains(&fault));
        history.timeline.during(&(since..outcome.period.end)).all(is_failing)
    };
    let has_shown_freeze = |earlier: &Outcome| {
        earlier.client_created_at == outcome.client_created_at
            && earlier.attempted_nodes.contains(&node)
            && earlier.period.end + 2 * TIME_TO_COUNT_AS_DOWN < outcome.period.start
            && has_failed_since(earlier.period.start, &[Fault::Frozen])
    };
    has_failed_since(
        outcome.period.start.saturating_sub(TIME_TO_NOTICE),
        &[Fault::Stopped, Fault::Starting, Fault::Empty],
    ) || history.log.outcomes.iter().any(has_shown_freeze)
}

/// A call has a limited number of attempts, and a client a retry budget, so that retries do not add to an overload. Each
/// attempt may meet another failing node.
fn has_met_only_failing_nodes(history: &History<'_>, outcome: &Outcome) -> bool {
    let nodes: BTreeSet<usize> = outcome.attempted_nodes.iter().copied().collect();
    !nodes.is_empty()
        && nodes.iter().all(|node| !history.timeline.is_healthy(*node, &outcome.period))
        && nodes.len() >= history.scenario.client.attempts as usize
        || !history.timeline.is_faultless(&outcome.period) && may_lack_retries(history, outcome)
}

/// Reports whether the retry budget may have been too small for the calls in flight during a method. Each method counts as
/// one call, and retries count as late as possible, so the real budget is at least as large.
fn may_lack_retries(history: &History<'_>, outcome: &Outcome) -> bool {
    let of_client = history.log.outcomes.iter().filter(|other| other.client_created_at == outcome.client_created_at);
    let mut events = Vec::new();
    for other in of_client {
        events.extend((other.job.method.keys() == Keys::One).then_some((other.period.start, None)));
        events.push((other.period.end, Some(other.client_retries)));
    }
    events.sort_unstable();
    let in_flight: usize = history.concurrent_jobs(outcome).chain([&outcome.job]).map(Job::calls_at_once).sum();
    // In tenths of a retry.
    let reserve = u64::from(history.scenario.client.retry_reserve) * CALLS_PER_RETRY;
    let (mut budget, mut paid_retries) = (reserve, 0);
    for (time, retries) in events.into_iter().take_while(|(time, _)| *time <= outcome.period.end) {
        match retries {
            None => budget = reserve.min(budget + 1),
            Some(retries) => {
                budget = budget.saturating_sub(retries.saturating_sub(paid_retries) * CALLS_PER_RETRY);
                paid_retries = paid_retries.max(retries);
            }
        }
        // A call that times out may have lacked the permission to end early, of which there are as many as retries.
        let needed = if outcome.answer.is_timeout() { in_flight as u64 } else { 1 };
        if time >= outcome.period.start && budget < needed * CALLS_PER_RETRY {
            return true;
        }
    }
    false
}

/// An attempt at a frozen node takes half of the time that is left. So a method whose calls meet several such nodes before
/// these count as down can run out of time.
fn do_frozen_nodes_take_all_time(history: &History<'_>, outcome: &Outcome) -> bool {
    let is_frozen =
        |node: &usize| history.timeline.faults_of(*node, &outcome.period).any(|fault| SILENT.contains(&fault));
    outcome.answer.is_timeout()
        && history.scenario.client.timeout.duration().is_some_and(|timeout| timeout <= TIME_TO_COUNT_AS_DOWN)
        && history.listed_members().filter(is_frozen).count() > 1
}

/// A write's condition can fail in each round, because the two sides of a partition disagree about the object.
fn is_lasting_conflict(history: &History<'_>, outcome: &Outcome) -> bool {
    let kinds = [ServerErrorKind::ConditionFailed, ServerErrorKind::NotFound];
    let is_cut_off = |member| history.timeline.faults_of(member, &outcome.period).any(|fault| fault == Fault::CutOff);
    let is_conflict = |error: &CallError| {
        kinds.iter().any(|kind| error.is(*kind)) || error.to_string().contains("other writers were first")
    };
    matches!(&outcome.answer, Answer::Failed(error) if is_conflict(error)) && history.listed_members().any(is_cut_off)
}

/// The callers of a job take turns at their key, and each waits for up to half of its time.
fn has_waited_for_key(history: &History<'_>, outcome: &Outcome) -> bool {
    let has_waited = history.scenario.client.timeout.duration().is_some_and(|timeout| outcome.took >= timeout / 2);
    outcome.job.callers > 1 && outcome.job.method.locks_key() && has_waited && outcome.answer.is_timeout()
}

/// Reports whether the callers of a job update the same object, so that each reads what the others have written.
fn shares_object(job: &Job) -> bool {
    job.callers > 1 && job.method.effect() == Effect::ReadAndWrite
}

/// A member gets no calls while it has not answered an inquiry since its last fault, or while the client cannot tell it from an
/// outsider because several other nodes are failing or outside.
fn are_healthy_members_unconfirmed(history: &History<'_>, outcome: &Outcome) -> bool {
    let (timeline, period) = (&history.timeline, &outcome.period);
    let lately = period.start.saturating_sub(TIME_TO_NOTICE)..period.end;
    let outsiders =
        history.scenario.listed_nodes().filter(|node| *node == history.scenario.cluster.outsider_node()).count();
    let are_several_failing = timeline.during(&lately).any(|conditions| conditions.faults.len() + outsiders > 1);
    let is_election_open =
        period.start < outcome.client_created_at + COMPARISON_TIME || !history.scenario.cluster.permits_preflists;
    let is_unconfirmed = |member| {
        !timeline.is_healthy(member, &lately)
            || is_taken_for_starting(history, member, outcome.client_created_at, period)
    };
    history.scenario.client.nodes.len() > 1
        && (history.healthy_members(period).all(is_unconfirmed) || are_several_failing && is_election_open)
        || may_use_outsider(history, outcome.client_created_at, period)
}

/// A client pauses between its attempts to connect to a node that is down, so it notices a restart a little later.
fn have_healthy_members_just_started(history: &History<'_>, outcome: &Outcome) -> bool {
    let (timeline, period) = (&history.timeline, &outcome.period);
    let just_before = period.start.saturating_sub(RECONNECT_INTERVAL)..period.start;
    let mut healthy = history.healthy_members(period);
    healthy.all(|member| timeline.faults_of(member, &just_before).any(|fault| fault == Fault::Stopped))
}

/// Calls that wait for frozen replicas hold their connections, and delay the calls that are queued or pipelined behind
/// them. If a single node fails, only second reads wait, and calls with the quorum `all` or an unusual `n_val`.
fn waits_behind_calls_for_frozen_replicas(history: &History<'_>, outcome: &Outcome) -> bool {
    let client = &history.scenario.client;
    let jobs = || history.concurrent_jobs(outcome).chain([&outcome.job]);
    let callers: usize = jobs().map(Job::calls_at_once).sum();
    let needs_second_reads = |job: &&Job| matches!(job.before, KeyState::Missing | KeyState::OnOneReplica);
    let are_second_reads_many =
        jobs().filter(needs_second_reads).map(Job::calls_at_once).sum::<usize>() >= 4 * client.pool_max;
    // A call goes on waiting for a frozen replica after other nodes are back.
    let first_start = history.concurrent_outcomes(outcome).map(|other| other.period.start).min();
    let period = first_start.unwrap_or(outcome.period.start)..outcome.period.end;
    let do_calls_wait = |conditions: &Conditions| {
        let count = |kinds| conditions.count(kinds);
        let is_quorum_missing = count(&SILENT) + count(&ABSENT) > 1
            || client.quorums.w == Some(Quorum::ALL)
            || jobs().any(|job| job.n_val != 3);
        count(&SILENT) > 0 && (is_quorum_missing || are_second_reads_many)
    };
    outcome.answer.is_timeout() && callers > 1 && history.timeline.during(&period).any(do_calls_wait)
}

/// In a slow cluster, there is no time for more than the plain client does: to wait for other calls, since small ones are
/// never held back, or for up to three more reads of an object that only one replica has.
fn is_cluster_too_slow(history: &History<'_>, outcome: &Outcome) -> bool {
    let Scenario { cluster, client, .. } = history.scenario;
    let responses = match outcome.job.before {
        KeyState::OnOneReplica => 8,
        _ if outcome.job.calls_at_once() > 1 => 3,
        _ => 1,
    };
    outcome.answer.is_timeout()
        && client.timeout.duration().is_some_and(|timeout| responses * cluster.response_time() >= timeout)
}

/// Each crash closes a connection that other calls share or wait for, and a pool pauses between connections that fail.
fn is_delayed_by_crashes(history: &History<'_>, outcome: &Outcome) -> bool {
    let is_timeout_short =
        history.scenario.client.timeout.duration().is_some_and(|timeout| timeout <= 2 * RECONNECT_INTERVAL);
    outcome.answer.is_timeout()
        && is_timeout_short
        && history.concurrent_jobs(outcome).any(|job| job.method.effect() == Effect::Crash)
}

/// A bulk takes a quarter of the queue at most. Calls that find it full fail at once, so that they do not pile up.
fn do_other_jobs_fill_queue(history: &History<'_>, outcome: &Outcome) -> bool {
    let bytes = |job: &Job| (job.keys * job.size).min(MAX_QUEUED_BYTES / 4);
    let writers = history.concurrent_jobs(outcome).chain([&outcome.job]).filter(|job| job.method.effect().writes());
    matches!(&outcome.answer, Answer::Failed(error) if matches!(error.cause(), CallError::NotSent(NotSent::QueueFull { .. })))
        && writers.map(bytes).sum::<usize>() >= MAX_QUEUED_BYTES
}

/// A slow link can be congested by more requests than a plain client has in flight:
///
/// - the link becomes slower while a job reads or writes ahead;
/// - it is too slow for the values of another job than `failed_job`, whose requests stay on the link after their timeouts;
/// - small calls of another job, which are never held back, take longer than `wait_timeout` together;
/// - the callers of a job repeat their updates after conflicts.
fn is_link_congested(history: &History<'_>, period: &Period, failed_job: Option<usize>) -> bool {
    let timeline = &history.timeline;
    history.log.outcomes.iter().any(|load| {
        let until_failure = load.period.start..period.end;
        let Some(link_limit) = timeline.during(&until_failure).filter_map(|conditions| conditions.link_limit).min()
        else {
            return false;
        };
        let is_abandoned = load.answer.is_timeout() || matches!(load.answer, Answer::Cancelled);
        let is_too_large = load.job.size > 0 && is_abandoned && Some(load.job.id) != failed_job;
        let is_surprised = load.job.method.keys() == Keys::Many && timeline.has_link_slowed(&until_failure);
        let transfer_time = Duration::from_millis(1000 * (load.job.keys * load.job.size) as u64 / link_limit);
        let is_small_bulk = load.job.size < LARGE
            && load.job.method.keys() == Keys::Many
            && transfer_time > WAIT_TIMEOUT
            && Some(load.job.id) != failed_job;
        (is_too_large || is_small_bulk || is_surprised || shares_object(&load.job))
            && load.period.start <= period.end
            && period.start <= load.period.end + transfer_time
    })
}
