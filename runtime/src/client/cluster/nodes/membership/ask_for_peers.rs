//! Decides whether the client asks a node for its *peers*, which are the other nodes in that node's cluster.
//!
//! The client asks each listed node for the id of its cluster, and calls the cluster that most nodes name. In a healthy
//! cluster, all nodes name the same one, and nothing else is needed. If they do not, one of them may be *empty*: it has
//! not joined the cluster, or has lost its data. An empty node has no peers, so peers tell it from a member.
//!
//! Asking for peers takes a second request. So the client asks only in the situations below. The test
//! `no_decision_waits_for_peers_that_are_not_asked_for` fails if a decision needs peers in another one.

use super::Standing;
use super::election::majority;
use super::report::{Report, ReportedPeers};

/// Reports whether the client has to ask `node` for its peers.
///
/// A [`Report`] holds the last answers of one node, and `all_nodes` has the report of each listed node. `standing` says
/// whether `node` is inside the cluster that gets the calls, outside of it, or not confirmed yet.
pub(super) fn should_ask_for_peers(standing: Standing, node: &Report, all_nodes: &[Report]) -> bool {
    let is_answer_needed = match standing {
        // The node gets calls although the user may not see its peers, so asking again would only be denied again.
        Standing::Inside if node.peers == ReportedPeers::Hidden => false,
        // Without an id, only peers tell a member from an empty node.
        _ if node.answers_without_id() => true,
        // The node's cluster may be the real one, if the client has begun with an empty node. The calls move to that
        // cluster only after one of its nodes has been asked for its peers.
        Standing::Outside => true,
        // Without a majority, only a cluster with peers can win.
        Standing::Inside | Standing::Unconfirmed => majority(all_nodes).is_none(),
    };
    is_answer_needed && can_give_new_answer(node)
}

/// Reports whether a request for the node's peers could tell the client anything new.
fn can_give_new_answer(node: &Report) -> bool {
    // A node that does not answer the request for its cluster would not answer this one either.
    if !node.has_answered() || !node.is_in_contact() {
        return false;
    }
    match node.peers {
        // A node that has shown no peers may since have joined a cluster, or finished starting.
        ReportedPeers::NotAsked
        | ReportedPeers::NoPeers
        | ReportedPeers::Starting
        | ReportedPeers::RequestFailed
        | ReportedPeers::Hidden => true,
        // The node would say the same again.
        ReportedPeers::HasPeers | ReportedPeers::CannotTell => false,
    }
}
