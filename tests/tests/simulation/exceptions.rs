//! The exceptions to the [rules](crate::rules): what Riak cannot promise, and failures that are the price of the rule
//! "true" or of a limit of the client. `docs/operating.md` states each of them.

use std::collections::BTreeSet;
use std::time::Duration;

use riak_client::{CallError, ServerErrorKind};

use crate::calls::Answer;
use crate::history::{History, Outcome};
use crate::method::{Keys, Method};
use crate::rules::Untruth;
use crate::scenario::{Fault, KeyState};

/// The default of the option `attempts`.
const ATTEMPTS: usize = 3;

/// The default of the option `retry_reserve`.
const RETRY_RESERVE: u64 = 100;

/// How long a client takes at most to notice a change of the cluster.
const TIME_TO_NOTICE: Duration = Duration::from_secs(6);

/// How long a new client takes at most to compare the clusters of healthy nodes.
const COMPARISON_TIME: Duration = Duration::from_secs(1);

pub(crate) fn excuse_untruth(history: &History<'_>, outcome: &Outcome, untruth: Untruth) -> bool {
    let is_excused = match untruth {
        Untruth::LostWrite => is_concurrent_without_siblings(outcome),
        Untruth::MissedObject => is_single_read_outvoted(history, outcome) || is_index_incomplete(outcome),
        Untruth::InventedObject | Untruth::RepeatedWrite | Untruth::DeniedChange => return false,
    };
    is_excused || may_use_empty_node(history, outcome.client_created_at)
}

pub(crate) fn excuse_failure(history: &History<'_>, outcome: &Outcome) -> bool {
    cannot_be_repeated(history, outcome)
        || has_met_only_failing_nodes(history, outcome)
        || is_conflict_across_partition(history, outcome)
        || are_healthy_members_unconfirmed(history, outcome)
        || has_link_slowed_under_load(history, outcome)
        || do_second_reads_fill_pool(history, outcome)
}

/// In a bucket without siblings, one of several concurrent writes overwrites the others.
fn is_concurrent_without_siblings(outcome: &Outcome) -> bool {
    !outcome.job.has_siblings && outcome.job.callers > 1
}

/// Without a second read, replicas that lack an object can outvote those that have it. There is none in `bulk()`, in a
/// blind delete, and if the program has set read quorums.
fn is_single_read_outvoted(history: &History<'_>, outcome: &Outcome) -> bool {
    let quorums = history.scenario.client.quorums;
    let is_single_read = quorums.r.or(quorums.pr).is_some()
        || matches!(outcome.job.method, Method::BulkGet | Method::BulkDelete | Method::ObjectsDeleteBlindly);
    let mut faults = history.timeline.during(&outcome.period).flat_map(|conditions| conditions.faults.values());
    let has_fallbacks = faults.any(|fault| matches!(fault, Fault::Stopped | Fault::CutOff));
    is_single_read && (has_fallbacks || outcome.job.before == KeyState::OnOneReplica)
}

/// A query or listing asks one replica of each object.
fn is_index_incomplete(outcome: &Outcome) -> bool {
    outcome.job.method.effect().lists() && outcome.job.before == KeyState::OnOneReplica
}

/// A client recognises an empty node by the majority of its nodes. So it needs two members that respond when it starts.
pub(crate) fn may_use_empty_node(history: &History<'_>, client_created_at: Duration) -> bool {
    let period = client_created_at..client_created_at + COMPARISON_TIME;
    history.scenario.client.nodes.contains(&history.scenario.cluster.empty_node())
        && history.listed_members().filter(|member| history.timeline.is_healthy(*member, &period)).count() < 2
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
    (is_running_listing || error.may_have_been_applied())
        && nodes.iter().any(|node| !history.timeline.is_healthy(*node, &outcome.period))
}

/// A call has a limited number of attempts, and a client a retry budget, so that retries do not add to an overload. Each
/// attempt may meet another failing node.
fn has_met_only_failing_nodes(history: &History<'_>, outcome: &Outcome) -> bool {
    let nodes: BTreeSet<usize> = outcome.attempted_nodes.iter().copied().collect();
    let attempts = if outcome.client_retries < RETRY_RESERVE { ATTEMPTS } else { 1 };
    nodes.len() >= attempts && nodes.iter().all(|node| !history.timeline.is_healthy(*node, &outcome.period))
}

/// The two sides of a partition can disagree about an object, so that a write's condition fails in each round.
fn is_conflict_across_partition(history: &History<'_>, outcome: &Outcome) -> bool {
    let kinds = [ServerErrorKind::ConditionFailed, ServerErrorKind::NotFound];
    let is_cut_off = |member| history.timeline.faults_of(member, &outcome.period).any(|fault| fault == Fault::CutOff);
    matches!(&outcome.answer, Answer::Failed(error) if kinds.iter().any(|kind| error.is(*kind)))
        && history.listed_members().any(is_cut_off)
}

/// A node that was failing when the client started may be empty. It gets no calls until it has named its cluster.
fn are_healthy_members_unconfirmed(history: &History<'_>, outcome: &Outcome) -> bool {
    let (timeline, period) = (&history.timeline, &outcome.period);
    let at_start = outcome.client_created_at..outcome.client_created_at + COMPARISON_TIME;
    let lately = period.start.saturating_sub(TIME_TO_NOTICE)..period.end;
    let mut healthy = history.listed_members().filter(|member| timeline.is_healthy(*member, period));
    history.scenario.client.nodes.len() > 1
        && healthy.all(|member| !timeline.is_healthy(member, &at_start) && !timeline.is_healthy(member, &lately))
}

/// The rule "true" needs second reads, which hold their connections for a while if a replica is frozen. Calls of further
/// callers can then time out in the queue.
fn do_second_reads_fill_pool(history: &History<'_>, outcome: &Outcome) -> bool {
    let mut faults = history.timeline.during(&outcome.period).flat_map(|conditions| conditions.faults.values());
    matches!(&outcome.answer, Answer::Failed(error) if matches!(error.cause(), CallError::Timeout { sent: false, .. }))
        && matches!(outcome.job.before, KeyState::Missing | KeyState::OnOneReplica)
        && outcome.job.callers >= 4 * history.scenario.client.pool_max
        && faults.any(|fault| *fault == Fault::Frozen)
}

/// What reads or writes ahead cannot take back its calls in flight when a link becomes slower. They delay other calls.
fn has_link_slowed_under_load(history: &History<'_>, outcome: &Outcome) -> bool {
    let is_load = |other: &&Outcome| other.job.method.keys() == Keys::Many && other.job.id != outcome.job.id;
    history.log.outcomes.iter().filter(is_load).any(|load| {
        let until_failure = load.period.start..outcome.period.end;
        outcome.period.start <= load.period.end && history.timeline.has_link_slowed(&until_failure)
    })
}
