//! Which of the listed nodes belong to the cluster.
//!
//! A node that has not joined the cluster yet, has left it, or has lost its data is a cluster of its own. It acknowledges
//! writes that the members never see. So each node is asked which cluster it belongs to, and gets a [`Standing`]:
//!
//! | file | |
//! |--|--|
//! | `inquiry` | a task for each node asks it |
//! | `identify` | makes the requests of Riak for that |
//! | `record` | writes the answers to the node's [`Report`] |
//! | `election` | decides from all reports which cluster is used |
//! | `standing` | then decides the standing of each node |
//! | `without_id` | decides about a node that refuses to name its cluster |
//! | `cluster_build` | guesses for `without_id` whether the cluster's build of Riak has ids at all |
//! | `by_peers` | decides about a node whose build has no ids |
//! | `ask_for_peers` | decides whether these rules need a second request to a node |
//! | `gate` | calls wait there while no node is inside |
//! | `inquiry_clock` | tells a waiting call whether every node has been asked again |
//!
//! Standings follow from the reports and the list of nodes, so [`hold_election`] is called after each change to
//! either. It locks the chosen cluster, and then one report at a time.
//!
//! Invariant: a write is sent only to a node that is inside, and only such a node's response reaches the caller.

mod ask_for_peers;
mod by_peers;
mod cluster_build;
mod election;
mod gate;
mod identify;
mod inquiry;
mod inquiry_clock;
mod record;
mod report;
mod standing;
#[cfg(test)]
mod tests;
mod without_id;

pub(crate) use gate::wait_until_open_or_all_silent;
pub(crate) use inquiry::keep_asking;
pub(crate) use record::expire_old_answer;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use tokio::sync::Notify;

use super::member::Member;
use crate::Blob;
use crate::client::cluster::ClusterInner;
use crate::client::cluster::reporting::observe;
use crate::client::connection::{Mutex, MutexGuard, lock};
use crate::client::pool::SoleTask;
use gate::wake_gate_after;
use inquiry_clock::InquiryClock;
use report::Report;
use standing::new_standing;

/// What a node says when it is asked for its cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Identity {
    /// It belongs to the cluster with this id.
    Cluster(Blob),
    /// It refuses the request, either because it is starting, or for ever because its build lacks the request.
    Refused,
    /// Its release has no ids for clusters.
    Unsupported,
}

/// Whether a node's cluster has other nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Peers {
    /// The node names no other node, as an empty node does.
    Absent,
    /// The node has named its release, but does not serve its storage yet.
    Starting,
    /// The node has served no request. It may be starting, or may have none of the requests.
    Unanswered,
    /// The user may make no request that would show the node's peers.
    Hidden,
    /// The node cannot say, because a peer is frozen, or because the server has no such request.
    Unknown,
    /// The cluster has other nodes.
    Present,
}

/// Whether a node belongs to the cluster, from the best choice for a call to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    Inside,
    /// It is not known, or no longer, because the node may have restarted.
    Unconfirmed,
    Outside,
}

/// A [`Standing`] that each call can read without a lock. The default is `Unconfirmed`.
#[derive(Debug, Default)]
struct AtomicStanding(AtomicUsize);

impl AtomicStanding {
    const VALUES: [Standing; 3] = [Standing::Unconfirmed, Standing::Inside, Standing::Outside];

    #[inline(always)]
    fn load(&self) -> Standing {
        Self::VALUES[self.0.load(Ordering::Relaxed)]
    }

    fn store(&self, standing: Standing) {
        self.0.store(Self::VALUES.iter().position(|value| *value == standing).unwrap_or(0), Ordering::Relaxed);
    }
}

/// The part of the state that belongs to the whole cluster.
#[derive(Debug, Default)]
pub(crate) struct Membership {
    /// Whether the nodes are asked. Otherwise all are inside.
    is_enabled: AtomicBool,
    /// The id of the cluster that gets the calls. It stays locked while standings are updated.
    chosen: Mutex<Option<Blob>>,
    /// Wakes the calls that wait at the gate.
    updated: Notify,
    inquiry_clock: InquiryClock,
    /// The number of calls that wait at the gate.
    calls_at_gate: AtomicUsize,
}

/// The part of the state that belongs to one node.
#[derive(Debug, Default)]
pub(super) struct NodeMembership {
    standing: AtomicStanding,
    report: Mutex<Report>,
    /// Ends the pause between two inquiries.
    wakeup: Arc<Notify>,
    /// The task that makes the inquiries.
    task: SoleTask,
}

impl Member {
    /// Starts the next inquiry now, unless one is running.
    pub(super) fn ask_again(&self) {
        self.membership.wakeup.notify_waiters();
    }

    #[inline(always)]
    pub(crate) fn standing(&self) -> Standing {
        self.membership.standing.load()
    }

    fn set_standing(&self, standing: Standing) {
        let previous = self.standing();
        self.membership.standing.store(standing);
        match (previous, standing) {
            (Standing::Inside | Standing::Unconfirmed, Standing::Outside) => observe::node_is_outside(self.node()),
            (Standing::Outside, Standing::Inside) => observe::node_is_back(self.node()),
            _ => {}
        }
    }

    /// Locks the node's report.
    fn report(&self) -> MutexGuard<'_, Report> {
        lock(&self.membership.report)
    }
}

fn reports_of(members: &[Arc<Member>]) -> Vec<Report> {
    members.iter().map(|member| member.report().clone()).collect()
}

/// From now on, sends calls only to the nodes that belong to the same cluster as most others. The nodes are asked from the
/// next call on, so no runtime is needed yet. Does nothing if the setting `membership_check` is off.
pub(crate) fn enable_membership_check(cluster: &ClusterInner) {
    if cluster.config.membership_check {
        cluster.membership.is_enabled.store(true, Ordering::Relaxed);
        unconfirm_unasked_nodes(cluster);
    }
}

/// Reports whether there is anything to compare: the list has several nodes, or DNS may yet turn its only name into
/// several.
pub(crate) fn is_membership_checked(cluster: &ClusterInner) -> bool {
    cluster.membership.is_enabled.load(Ordering::Relaxed)
        && (cluster.members().len() > 1 || cluster.discovery.is_awaited())
}

/// Makes the nodes unconfirmed that are inside only because nothing was compared so far. Called when the membership
/// check or discovery by DNS is turned on.
pub(super) fn unconfirm_unasked_nodes(cluster: &ClusterInner) {
    // Waits for an election that has begun before the change, because it would make all nodes inside again.
    let election = lock(&cluster.membership.chosen);
    for member in cluster.members().iter() {
        if is_membership_checked(cluster) && !member.report().has_answered() {
            member.set_standing(Standing::Unconfirmed);
        }
    }
    drop(election);
    update_standings(cluster);
}

/// Updates the standings after a change to the list of nodes, and wakes the calls at the gate.
pub(super) fn update_standings(cluster: &ClusterInner) {
    hold_election(cluster);
    cluster.membership.updated.notify_waiters();
}

/// Changes the report of a node, and updates the standings.
fn update_report(cluster: &ClusterInner, member: &Member, change: impl FnOnce(&mut Report)) {
    wake_gate_after(cluster, || {
        change(&mut member.report());
        hold_election(cluster);
    });
}

/// Gives each node the standing that follows from the present reports.
fn hold_election(cluster: &ClusterInner) {
    let mut chosen = lock(&cluster.membership.chosen);
    let members = cluster.members();
    // The first choice waits for the list from DNS.
    let can_choose = chosen.is_some() || !cluster.discovery.is_awaited();
    if !is_membership_checked(cluster) {
        members.iter().for_each(|member| member.set_standing(Standing::Inside));
    } else if can_choose {
        // Each node gets its standing from the same snapshot of the reports.
        let reports = reports_of(&members);
        // While the election is open, the chosen cluster stays.
        *chosen = election::elect(&reports, chosen.as_ref()).or(chosen.as_ref()).cloned();
        for (member, report) in members.iter().zip(&reports) {
            member.set_standing(new_standing(member.standing(), report, &reports, chosen.as_ref()));
        }
    }
}
