//! The gate, at which calls wait until some node is known to belong to the cluster.
//!
//! A node outside of the cluster acknowledges writes that the cluster never sees. So a background task for each listed
//! node (a [`Member`]) keeps asking the node which cluster it belongs to. One round of questions to one node is an
//! *inquiry*. The gate is *open* while the answers show that some node is inside the cluster. It is shut just after the
//! client has started, and while all nodes of the cluster are down.
//!
//! This file has the waiting and the waking. [`WaitFor`] lists all that a call can wait for, and these events make a
//! waiting call check again:
//!
//! | event                                               | noticed through                   |
//! |-----------------------------------------------------|-----------------------------------|
//! | an inquiry records a result, and the gate is open   | [`ClusterInner::wake_gate_after`] |
//! | the node that was asked longest ago ends an inquiry | [`ClusterInner::wake_gate_after`] |
//! | the list of nodes changes, or a DNS query ends      | `ClusterInner::update_standings`  |
//! | anything else, such as the closing of the client    | [`RECHECK_INTERVAL`]              |

/// How long a call waits at the gate, and what it does afterwards.
mod call;
/// How long `Cluster::connect` waits at the gate.
mod connect;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use tokio::time::timeout;

use super::{Standing, is_any_awaited};
use crate::client::clock::now;
use crate::client::cluster::{Cluster, ClusterInner, Member};

/// How often a waiting call checks its condition if nothing wakes it.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// What a call at the gate waits for. A new condition needs an arm in [`is_met`](Self::is_met), and an event in the
/// table above.
#[derive(Clone, Copy)]
enum WaitFor<'m> {
    /// The gate is open, or each node has ended another inquiry. The latter lets a call fail soon if all nodes are
    /// down, instead of only at its deadline.
    ///
    /// Inquiries are numbered in the order in which they end. `last_inquiry` is the highest number before the wait.
    OpenOrAllAsked { last_inquiry: u64 },
    /// The client no longer waits for the first answer of `member`, and the gate is open for `members`, which is the
    /// call's copy of the list of nodes. The answer alone does not show whether `member` is inside, because the answers
    /// of the other nodes decide which cluster gets the calls.
    OpenAndAnswered { member: &'m Member, members: &'m [Arc<Member>] },
}

impl WaitFor<'_> {
    fn is_met(self, cluster: &ClusterInner) -> bool {
        match self {
            // Woken by the first three events of the table.
            Self::OpenOrAllAsked { last_inquiry } => {
                if cluster.is_gate_open(&cluster.members()) {
                    return true;
                }
                // While the first result of DNS is awaited, the list of nodes is incomplete.
                !cluster.discovery.is_awaited() && cluster.oldest_inquiry().is_none_or(|oldest| oldest > last_inquiry)
            }
            // Woken by the first event, whether the answer or the opening comes last.
            Self::OpenAndAnswered { member, members } => !member.report().is_awaited() && cluster.is_gate_open(members),
        }
    }
}

impl Cluster {
    /// Waits for [`WaitFor::OpenOrAllAsked`], counting the inquiries from now on.
    async fn wait_until_open_or_all_asked(&self, deadline: Option<Instant>) {
        let last_inquiry = self.inner.membership.inquiries.load(Ordering::Relaxed);
        self.wait_until(WaitFor::OpenOrAllAsked { last_inquiry }, deadline).await;
    }

    /// Waits until the condition is met, the deadline has passed, or the program has closed the client.
    async fn wait_until(&self, condition: WaitFor<'_>, deadline: Option<Instant>) {
        let _at_gate = CallAtGate::register(&self.inner);
        loop {
            // This future is created first, so that it also catches a wake-up between the check and the wait.
            let woken = self.inner.membership.updated.notified();
            let time_left = deadline.map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(now()));
            let is_client_closed = self.inner.members().iter().all(|member| member.pool.is_closed());
            if condition.is_met(&self.inner) || time_left.is_zero() || is_client_closed {
                return;
            }
            // The tasks that make the inquiries end if the program drops the tokio runtime on which they run. Unless
            // they are started again, the gate stays shut for ever.
            self.start_tasks();
            let _ = timeout(time_left.min(RECHECK_INTERVAL), woken).await;
        }
    }
}

impl ClusterInner {
    /// Runs `record`, which records a result of an inquiry, and then wakes the waiting calls if their wait may be over.
    pub(super) fn wake_gate_after(&self, record: impl FnOnce()) {
        let oldest_before = self.oldest_inquiry();
        record();
        // Thousands of calls may be waiting, so only the first two events of the table wake them.
        if self.is_gate_open(&self.members()) || self.oldest_inquiry() != oldest_before {
            self.membership.updated.notify_waiters();
        }
    }

    /// Reports whether calls may go on, because one of these nodes is inside.
    pub(super) fn is_gate_open(&self, members: &[Arc<Member>]) -> bool {
        let mut inside = members.iter().filter(|member| member.standing() == Standing::Inside);
        // The program can tell the client to avoid a node. Such a node opens the gate only when no node's first answer
        // is awaited any more. Otherwise, a call would pass too early, and fail, because that node answered first.
        inside.any(|member| !self.placing.avoids(member.node()) || !is_any_awaited(members))
    }

    /// Returns the number of the last inquiry at the node that was asked longest ago, or `None` if there are no nodes.
    fn oldest_inquiry(&self) -> Option<u64> {
        self.members().iter().map(|member| member.report().last_inquiry).min()
    }

    pub(in crate::client::cluster) fn has_calls_at_gate(&self) -> bool {
        self.membership.calls_at_gate.load(Ordering::Relaxed) > 0
    }
}

/// Counts a call as waiting at the gate until this value is dropped.
///
/// While such calls wait, inquiries follow each other after a shorter pause, and [`Cluster::close`] waits for the
/// calls.
struct CallAtGate<'c> {
    calls_at_gate: &'c AtomicUsize,
}

impl<'c> CallAtGate<'c> {
    fn register(cluster: &'c ClusterInner) -> Self {
        let calls_at_gate = &cluster.membership.calls_at_gate;
        // Only the first waiting call starts new inquiries, so that a thousand calls cause no more of them than one.
        let is_first = calls_at_gate.fetch_add(1, Ordering::Relaxed) == 0;
        if is_first {
            cluster.members().iter().for_each(|member| member.ask_again());
        }
        Self { calls_at_gate }
    }
}

impl Drop for CallAtGate<'_> {
    fn drop(&mut self) {
        self.calls_at_gate.fetch_sub(1, Ordering::Relaxed);
    }
}
