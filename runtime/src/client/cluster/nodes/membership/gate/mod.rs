//! The gate, at which calls wait until some node is known to belong to the cluster.
//!
//! A node outside of the cluster acknowledges writes that the cluster never sees. So a background task for each listed
//! node (a [`Member`]) keeps asking the node which cluster it belongs to. The gate is *open* while the answers show that
//! some node is inside the cluster. It is shut just after the client has started, and while all nodes of the cluster are
//! down.
//!
//! A call stops waiting when the gate opens. It also stops once every node has been asked again in vain, so that it
//! need not wait for its deadline. Asking one node once is called an *inquiry*. Each inquiry that ends gets the next
//! *tick* of a counter that all nodes share. For example, a call begins to wait at tick 7:
//!
//! | last inquiry of node A | of node B | the call                           |
//! |------------------------|-----------|------------------------------------|
//! | tick 8                 | tick 6    | waits for node B                   |
//! | tick 8                 | tick 9    | stops waiting, as both are after 7 |

/// How long a call waits at the gate, and what it does afterwards.
mod call;
/// How long `Cluster::connect` waits at the gate.
mod connect;
mod waiting_calls;

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::time::timeout;

pub(crate) use self::connect::wait_until_open_or_all_silent;
use self::waiting_calls::CallAtGate;
use super::Standing;
use super::inquiry_clock::least_recent_tick;
use crate::client::clock::now;
use crate::client::cluster::ClusterInner;
use crate::client::cluster::nodes::Member;
use crate::client::cluster::setup::start_tasks;

/// How often a waiting call checks its condition if nothing wakes it. So a missing wake-up delays a call by this time, but
/// cannot make it hang.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Waits until the gate is open, or until an inquiry of every node has ended since the wait began.
async fn wait_until_open_or_all_asked(cluster: &Arc<ClusterInner>, deadline: Option<Instant>) {
    let tick_before_wait = cluster.membership.inquiry_clock.current_tick();
    let are_all_asked = || {
        // Until the first result of DNS has arrived, nodes are still missing in the list.
        let is_list_complete = !cluster.discovery.is_awaited();
        is_list_complete && least_recent_tick(&cluster.members()) > tick_before_wait
    };
    wait_until(cluster, || is_gate_open(&cluster.members()) || are_all_asked(), deadline).await;
}

/// Waits until `condition` is true, the deadline has passed, or the program has closed the client.
///
/// The condition is checked when [`wake_gate_after`] wakes the waiting calls, when the list of nodes changes, and
/// after each [`RECHECK_INTERVAL`].
async fn wait_until(cluster: &Arc<ClusterInner>, condition: impl Fn() -> bool, deadline: Option<Instant>) {
    // While this guard exists, the nodes are asked more often, and `Cluster::close` waits for the call.
    let _at_gate = CallAtGate::register(cluster);
    loop {
        // This future is created first, so that it also catches a wake-up between the check and the wait.
        let woken = cluster.membership.updated.notified();
        let time_left = deadline.map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(now()));
        let is_client_closed = cluster.members().iter().all(|member| member.pool.is_closed());
        if condition() || time_left.is_zero() || is_client_closed {
            return;
        }
        // The tasks that make the inquiries end if the program drops the tokio runtime on which they run. Unless
        // they are started again, the gate stays shut for ever.
        start_tasks(cluster);
        let _ = timeout(time_left.min(RECHECK_INTERVAL), woken).await;
    }
}

/// Runs `record`, which records a result of an inquiry, and then wakes the waiting calls if their wait may be over.
///
/// Thousands of calls may be waiting, so not every result wakes them. Every wait at the gate ends either with an open
/// gate, or when the last node has been asked again.
pub(super) fn wake_gate_after(cluster: &ClusterInner, record: impl FnOnce()) {
    let least_recent_before = least_recent_tick(&cluster.members());
    record();
    // That tick changes when the node that was asked longest ago has been asked again.
    let may_all_be_asked = || least_recent_tick(&cluster.members()) != least_recent_before;
    if is_gate_open(&cluster.members()) || may_all_be_asked() {
        cluster.membership.updated.notify_waiters();
    }
}

/// Reports whether calls may go on, because one of these nodes is inside the cluster.
pub(super) fn is_gate_open(members: &[Arc<Member>]) -> bool {
    members.iter().any(|member| member.standing() == Standing::Inside)
}
