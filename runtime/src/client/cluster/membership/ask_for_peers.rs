//! Decides whether the client asks a node for its *peers*, which are the other nodes in that node's cluster.
//!
//! The client asks each listed node for the id of its cluster, and calls the cluster that most nodes name. In a healthy
//! cluster, all nodes name the same one, and nothing else is needed. If they do not, one of them may be *empty*: it has
//! not joined the cluster, or has lost its data. An empty node has no peers, so peers tell it from a member.
//!
//! Asking for peers takes a second request. So the client asks only in the three situations below, each of which has a
//! function. The test `no_decision_waits_for_peers_that_are_not_asked_for` fails if a decision needs peers in a fourth.
//!
//! That test tries lists of up to three nodes. In longer lists, one case is left out: a node has been downgraded to a
//! release without ids, and the other nodes that have named the cluster are down. A node that has always refused is
//! then not asked, and gets no calls until one of them is back.

use super::Standing;
use super::election::majority;
use super::report::{Report, ReportedPeers};
use super::without_id::may_be_upgrade;

/// Reports whether the client has to ask `node` for its peers.
///
/// A [`Report`] holds the last answers of one node, and `all_nodes` has the report of each listed node. `standing` says
/// whether `node` is inside the cluster that gets the calls, outside of it, or not confirmed yet.
pub(super) fn should_ask_for_peers(standing: Standing, node: &Report, all_nodes: &[Report]) -> bool {
    let is_answer_needed = is_in_other_cluster(standing)
        || is_affected_by_close_election(standing, node, all_nodes)
        || refuses_during_upgrade(node, all_nodes);
    is_answer_needed && can_give_new_answer(node)
}

/// The node names another cluster than the one that gets the calls.
///
/// Its cluster may be the real one, if the client has begun with an empty node that was up first. The calls move to that
/// cluster only after one of its nodes has been asked for its peers.
fn is_in_other_cluster(standing: Standing) -> bool {
    standing == Standing::Outside
}

/// No cluster is named by more than half of the listed nodes.
///
/// For example, two nodes name different clusters. The one that has peers wins.
fn is_affected_by_close_election(standing: Standing, node: &Report, all_nodes: &[Report]) -> bool {
    // A node whose build of Riak has no ids takes no part in the election. Once it gets calls, its peers change nothing.
    let gets_calls_without_id = standing == Standing::Inside && node.vote().is_none();
    majority(all_nodes).is_none() && !gets_calls_without_id
}

/// The node refuses to name its cluster, while the operator may be upgrading to a build of Riak that has no ids.
///
/// An upgraded member refuses, but so does an empty node that is starting. Only the member has peers.
fn refuses_during_upgrade(node: &Report, all_nodes: &[Report]) -> bool {
    node.refuses() && may_be_upgrade(all_nodes)
}

/// Reports whether a request for the node's peers could tell the client anything new.
fn can_give_new_answer(node: &Report) -> bool {
    // A node that does not answer the request for its cluster would not answer this one either.
    if !node.has_answered() || !node.is_in_contact() {
        return false;
    }
    match node.peers {
        // A node that has shown no peers may since have joined a cluster, or finished starting.
        ReportedPeers::NotAsked | ReportedPeers::NoPeers | ReportedPeers::RequestFailed => true,
        // The node would say the same again.
        ReportedPeers::HasPeers | ReportedPeers::CannotTell => false,
    }
}
