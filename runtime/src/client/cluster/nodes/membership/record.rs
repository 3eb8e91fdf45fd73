//! Records what the client learns when it asks a node for its cluster.
//!
//! Asking a node once is an *inquiry*, and the node's [`Report`](super::Report) holds the results. After each change to
//! a report, [`update_report`] decides anew which nodes get calls. These are all changes:
//!
//! | event | change to the report | the node then |
//! |--|--|--|
//! | the node answers | `answer` is set, `contact_error` is cleared | gets calls if it belongs to the chosen cluster |
//! | it says whether it has peers | `peers` is set | may decide the choice if the votes do not |
//! | it cannot be reached | `contact_error` is set | gets no calls until its next answer |
//! | its answer expires | `contact_error` is set | gets no calls until its next answer |
//! | it has never answered, and is silent | `answer` is `Overdue` | no longer delays the choice of the cluster |
//! | an inquiry ends | its tick and time are set | is unaffected |

use std::sync::Arc;
use std::time::Duration;

use super::inquiry::MAX_SILENCE;
use super::report::Answer;
use super::{Identity, Peers, Standing, update_report};
use crate::Blob;
use crate::client::clock::now;
use crate::client::cluster::ClusterInner;
use crate::client::cluster::health::Verdict;
use crate::client::cluster::nodes::Member;
use crate::client::error::{CallError, NotSent};

/// How long an answer holds without another inquiry. It gets this old only while the program or its runtime is paused.
const MAX_ANSWER_AGE: Duration = Duration::from_secs(20);

/// Records the node's answer to the question for its cluster, or why there is none.
pub(super) fn record_answer(cluster: &ClusterInner, member: &Member, answer: Result<Identity, CallError>) {
    match answer {
        Ok(identity) => update_report(cluster, member, |report| report.record_identity(identity)),
        // The node is busy or frozen. Its open connections show that it has not restarted, so its last answer
        // holds.
        Err(_) if member.pool.has_connections() => {}
        Err(error) => {
            // The node's circuit breaker learns of the failure, too.
            member.record(Verdict::of(&error), Some(&error));
            update_report(cluster, member, |report| report.contact_error = Some(error));
        }
    }
}

pub(super) fn record_peers(cluster: &ClusterInner, member: &Member, peers: Peers, name: Option<Blob>) {
    let generation = member.pool.generation();
    update_report(cluster, member, |report| {
        (report.peers, report.peers_generation, report.name) = (peers.into(), generation, name);
    });
}

/// Lets an answer expire that is too old, because the node may have left the cluster meanwhile. The program's calls
/// run this check, because the task that makes the inquiries cannot while its runtime is paused.
pub(crate) fn expire_old_answer(cluster: &ClusterInner, member: &Member) {
    if member.report().inquiry_ended_at.is_some_and(|ended_at| now() - ended_at > MAX_ANSWER_AGE) {
        let error = NotSent::Unconfirmed { after: MAX_ANSWER_AGE }.into();
        // The time is cleared, so that the answer expires only once.
        update_report(cluster, member, |report| (report.contact_error, report.inquiry_ended_at) = (Some(error), None));
        member.ask_again();
    }
}

/// Marks the nodes that have never answered, and have sent nothing for [`MAX_SILENCE`].
pub(super) fn mark_silent_nodes_overdue(cluster: &ClusterInner) {
    for member in cluster.members().iter().filter(|member| !member.report().has_answered()) {
        // A node that responds to any request is only slow, so its answer is still awaited.
        let has_responded = member.pool.state().has_responded_within(MAX_SILENCE, now());
        update_report(cluster, member, |report| {
            // The answer may have arrived meanwhile.
            if !report.has_answered() {
                report.answer = if has_responded { Answer::Awaited } else { Answer::Overdue };
            }
        });
    }
}

/// Records that an inquiry has ended, whatever its result.
pub(super) fn end_inquiry(cluster: &ClusterInner, member: &Arc<Member>) {
    // The ticks number the ends of all inquiries. They show a waiting call which nodes have been asked again.
    let tick = cluster.membership.inquiry_clock.tick();
    update_report(cluster, member, |report| {
        (report.last_inquiry_tick, report.inquiry_ended_at) = (tick, Some(now()));
    });
    // A failed inquiry may have made the node count as down until a probe succeeds. Usually a call starts that
    // probe, but an idle client makes no calls.
    if member.standing() == Standing::Inside {
        member.start_probe_if_due(now());
    }
}
