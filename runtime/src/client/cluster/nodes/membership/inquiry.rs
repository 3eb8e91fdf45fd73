//! [`Inquirer`]: the task that keeps asking one node which cluster it belongs to.
//!
//! A node that has left the cluster still acknowledges writes, which are then lost. So the client asks every listed
//! node, each in a task of its own, so that a frozen node delays no other node's answer.
//!
//! This file decides when a node is asked. [`record`](super::record) stores the answers, after which the client chooses
//! the cluster that most nodes name. A node of that cluster is *inside*, and gets calls. While no node is inside, calls
//! wait at the *gate*.
//!
//! One *inquiry* has these steps:
//!
//! 1. Ask the node for its cluster.
//! 2. If the answers do not suffice, ask whether the node has *peers*, which are other nodes in its cluster.
//! 3. If the choice still depends on nodes that have never answered, wait for them. After a second of silence, they are
//!    *overdue*, and the choice is made without them.
//!
//! For example, node A answers, but B and C are frozen. One vote of three is no majority, so A is asked, and has peers.
//! B and C could still outvote A, so A's task waits. After a second, it marks them as overdue. A is now inside, and the
//! gate opens.

use std::convert::Infallible;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::ask_for_peers::should_ask_for_peers;
use super::gate::is_gate_open;
use super::identify::RiakNode;
use super::record::{end_inquiry, mark_silent_nodes_overdue, record_answer, record_peers};
use super::{Standing, reports_of};
use crate::client::cluster::ClusterInner;
use crate::client::cluster::nodes::Member;

/// The pause between two inquiries. It is short, because a node that leaves the cluster gets writes until the next one.
const INTERVAL: Duration = Duration::from_secs(5);

/// The pause between two inquiries while calls wait at the gate.
const URGENT_INTERVAL: Duration = Duration::from_millis(100);

/// How long step 2 waits for the other nodes to make a majority, which saves the request for peers.
const MAJORITY_WAIT: Duration = Duration::from_millis(20);

/// How long a node that has never answered may be silent before it is overdue.
pub(super) const MAX_SILENCE: Duration = Duration::from_secs(1);

/// How often step 3 checks whether its wait is over.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The task that asks one node. Its references are weak, so that it does not keep the client alive.
struct Inquirer {
    /// The state of the whole client.
    cluster: Weak<ClusterInner>,
    /// The client's state for this node, including its last answers.
    member: Weak<Member>,
    /// Sends the requests of steps 1 and 2 to the node.
    node: RiakNode,
}

/// The error that ends the task: the client has been dropped, or the node has been removed from its list.
struct Dropped;

impl Inquirer {
    /// Makes one inquiry after another.
    async fn run(mut self) -> Result<Infallible, Dropped> {
        let wakeup = self.with_state(|_, member| Arc::clone(&member.membership.wakeup))?;
        loop {
            self.ask_for_cluster().await?;
            self.ask_for_peers_if_needed().await?;
            self.wait_for_other_nodes().await?;

            // A call at the gate waits for the end of an inquiry, and wakes this task to get one. `woken` is created
            // before the end is recorded, so that a call that comes too late for this inquiry still causes the next.
            let woken = wakeup.notified();
            self.with_state(end_inquiry)?;
            let pause = self.with_state(|cluster, _| pause_between_inquiries(cluster))?;
            let _ = timeout(pause, woken).await;
        }
    }

    /// Step 1.
    async fn ask_for_cluster(&mut self) -> Result<(), Dropped> {
        let answer = self.node.identity().await;
        self.with_state(|cluster, member| record_answer(cluster, member, answer))
    }

    /// Step 2.
    async fn ask_for_peers_if_needed(&mut self) -> Result<(), Dropped> {
        let has_id = self.with_state(|_, member| !member.report().answers_without_id())?;
        if has_id && self.with_state(is_request_for_peers_due)? {
            sleep(MAJORITY_WAIT).await;
        }
        // Checked again, because the other nodes may have made a majority meanwhile.
        if self.with_state(is_request_for_peers_due)? {
            let peers = self.node.peers().await;
            self.with_state(|cluster, member| record_peers(cluster, member, peers, self.node.name()))?;
        }
        Ok(())
    }

    /// Step 3. This task marks other nodes as overdue, because their own tasks are stuck in step 1.
    async fn wait_for_other_nodes(&mut self) -> Result<(), Dropped> {
        // The sleeps are added up in place of reading the clock, so that suspending the program makes no node overdue.
        let mut waited = Duration::ZERO;
        while self.with_state(must_wait_for_other_nodes)? {
            sleep(CHECK_INTERVAL).await;
            waited += CHECK_INTERVAL;
            if waited >= MAX_SILENCE {
                self.with_state(|cluster, _| mark_silent_nodes_overdue(cluster))?;
            }
        }
        Ok(())
    }

    /// Calls `action` with the cluster and the member. The task keeps them alive only for that long, and never across
    /// an `await`.
    fn with_state<T>(&self, action: impl FnOnce(&ClusterInner, &Arc<Member>) -> T) -> Result<T, Dropped> {
        let (cluster, member) = self.cluster.upgrade().zip(self.member.upgrade()).ok_or(Dropped)?;
        Ok(action(&cluster, &member))
    }
}

/// Starts the task for a node, unless it is running. No task is needed if the membership check is off, or if there
/// is no other node to compare with.
pub(crate) fn keep_asking(cluster: &Arc<ClusterInner>, member: &Arc<Member>) {
    if !cluster.membership.is_enabled.load(Ordering::Relaxed) || cluster.members().len() <= 1 {
        return;
    }
    member.pool.keep_running(&member.membership.task, || {
        let node = RiakNode::new(member.pool.clone());
        let inquirer = Inquirer { cluster: Arc::downgrade(cluster), member: Arc::downgrade(member), node };
        async { _ = inquirer.run().await }
    });
}

/// The condition of step 2.
fn is_request_for_peers_due(cluster: &ClusterInner, member: &Arc<Member>) -> bool {
    let (reports, generation) = (reports_of(&cluster.members()), member.pool.generation());
    let report = member.report();
    // Without an id, only new connections suggest that the node has restarted since the last inquiry.
    let may_have_restarted =
        report.answers_without_id() && report.is_in_contact() && report.peers_generation != generation;
    may_have_restarted || should_ask_for_peers(member.standing(), &report, &reports)
}

/// The condition of step 3: this node has answered and still gets no calls, while another node's first answer is
/// expected.
fn must_wait_for_other_nodes(cluster: &ClusterInner, member: &Arc<Member>) -> bool {
    let gets_calls = member.standing() == Standing::Inside;
    let has_answered = member.report().has_answered();
    has_answered && !gets_calls && cluster.members().iter().any(|other| other.report().is_awaited())
}

fn pause_between_inquiries(cluster: &ClusterInner) -> Duration {
    let is_urgent = cluster.membership.has_calls_at_gate() && !is_gate_open(&cluster.members());
    if is_urgent { URGENT_INTERVAL } else { INTERVAL }
}
