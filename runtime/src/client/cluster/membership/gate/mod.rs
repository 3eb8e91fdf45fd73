//! The gate, at which calls wait until some node is known to belong to the cluster.
//!
//! A node outside of the cluster acknowledges writes that the cluster never sees. So a background task for each listed
//! node (a [`Member`]) keeps asking the node which cluster it belongs to. The gate is *open* while the answers show that
//! some node is inside the cluster. It is shut just after the client has started, and while all nodes of the cluster are
//! down.
//!
//! A call stops waiting when the gate opens, or when every node has been asked again since the call began to wait. If
//! these new answers have not opened the gate, the call need not wait for its deadline. Asking one node once is called
//! an *inquiry*, and [`InquiryClock`](super::inquiry_clock::InquiryClock) tells which inquiries have ended since when.

/// How long a call waits at the gate, and what it does afterwards.
mod call;
/// How long `Cluster::connect` waits at the gate.
mod connect;
mod waiting_calls;

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::time::timeout;

use self::waiting_calls::CallAtGate;
use super::inquiry_clock::all_asked_at;
use super::{Standing, is_any_awaited};
use crate::client::clock::now;
use crate::client::cluster::{Cluster, ClusterInner, Member};

/// How often a waiting call checks its condition if nothing wakes it. So a missing wake-up delays a call by this time, but
/// cannot make it hang.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

impl Cluster {
    /// Waits until the gate is open, or until every node has been asked again without opening it.
    async fn wait_until_open_or_all_asked(&self, deadline: Option<Instant>) {
        let cluster = &self.inner;
        let wait_began_at = cluster.membership.inquiry_clock.now();
        // Until the first result of DNS has arrived, nodes are still missing in the list.
        let are_all_asked = || !cluster.discovery.is_awaited() && all_asked_at(&cluster.members()) > wait_began_at;
        self.wait_until(|| cluster.is_gate_open(&cluster.members()) || are_all_asked(), deadline).await;
    }

    /// Waits until `condition` is true, the deadline has passed, or the program has closed the client.
    ///
    /// The condition is checked when [`wake_gate_after`](ClusterInner::wake_gate_after) wakes the waiting calls, when the
    /// list of nodes changes, and after each [`RECHECK_INTERVAL`].
    async fn wait_until(&self, condition: impl Fn() -> bool, deadline: Option<Instant>) {
        // While this guard exists, the nodes are asked more often, and `Cluster::close` waits for the call.
        let _at_gate = CallAtGate::register(&self.inner);
        loop {
            // This future is created first, so that it also catches a wake-up between the check and the wait.
            let woken = self.inner.membership.updated.notified();
            let time_left = deadline.map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(now()));
            let is_client_closed = self.inner.members().iter().all(|member| member.pool.is_closed());
            if condition() || time_left.is_zero() || is_client_closed {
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
    ///
    /// Thousands of calls may be waiting, so not every result wakes them. Every wait at the gate ends either with an open
    /// gate, or when the last node has been asked again.
    pub(super) fn wake_gate_after(&self, record: impl FnOnce()) {
        let all_asked_before = all_asked_at(&self.members());
        record();
        if self.is_gate_open(&self.members()) || all_asked_at(&self.members()) != all_asked_before {
            self.membership.updated.notify_waiters();
        }
    }

    /// Reports whether calls may go on, because one of these nodes is inside the cluster.
    pub(super) fn is_gate_open(&self, members: &[Arc<Member>]) -> bool {
        let is_inside = |member: &Member| member.standing() == Standing::Inside;
        // The program can tell the client to avoid certain nodes.
        let is_preferred = |member: &Member| !self.placing.avoids(member.node());
        if members.iter().any(|member| is_inside(member) && is_preferred(member)) {
            return true;
        }
        // An avoided node opens the gate only when no node's first answer is awaited any more. Otherwise, a call would pass
        // too early, and fail, just because that node has answered first.
        members.iter().any(|member| is_inside(member)) && !is_any_awaited(members)
    }
}
