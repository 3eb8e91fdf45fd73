//! Decides whether the client asks a node for its *peers*, which are the other nodes in that node's cluster.
//!
//! The client asks each listed node for the id of its cluster. A node *votes* for the cluster that it has named last,
//! and the cluster that wins this election gets the calls. In a healthy cluster, that is enough. Otherwise, peers help
//! to recognize an *empty* node, which has not joined the cluster or has lost its data. Such a node has no peers.
//!
//! Asking for peers takes a second request, so the client makes it only for a check that reads the answer:
//!
//! | the node                      | while                    | the check that needs its peers     |
//! |-------------------------------|--------------------------|------------------------------------|
//! | refuses to name its cluster   | [`may_be_upgrade`]       | `without_id::is_member_without_id` |
//! | votes for a cluster that lost | always                   | `election::may_be_single_node`     |
//! | has any other vote            | there is no [`majority`] | `election::is_lead_final`          |
//! | has no vote, and no calls     | there is no [`majority`] | `without_id::is_member_without_id` |
//!
//! A check that needs peers, but has no row here, would wait for ever. So the checks and this file call the same two
//! functions of the middle column, and the test `no_decision_waits_for_peers_that_are_not_asked_for` compares them.

use super::Standing;
use super::election::majority;
use super::report::{Report, ReportedPeers};
use super::without_id::may_be_upgrade;

/// Reports whether the client has to ask `node` for its peers.
///
/// A [`Report`] holds the last answers of one node, and `all_nodes` has the report of each listed node. `standing` says
/// whether `node` gets calls at present.
pub(super) fn should_ask_for_peers(standing: Standing, node: &Report, all_nodes: &[Report]) -> bool {
    can_get_new_answer(node) && is_answer_needed(standing, node, all_nodes)
}

/// Reports whether a request for the node's peers could tell the client anything new.
fn can_get_new_answer(node: &Report) -> bool {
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

/// Reports whether a check needs the node's peers. The first four arms are the rows of the table above.
#[expect(clippy::match_same_arms, reason = "each arm is a row of the table, with its own reason")]
fn is_answer_needed(standing: Standing, node: &Report, all_nodes: &[Report]) -> bool {
    match (standing, node.vote()) {
        // The operator may be upgrading to a build without ids. `is_member_without_id` then gives a refusing node no
        // calls until its peers show that it is an upgraded member, and not an empty node.
        _ if node.refuses() && may_be_upgrade(all_nodes) => true,
        // The node's cluster may have more votes than the cluster that gets the calls. It cannot take the calls over
        // while `may_be_single_node` is true, which it is until a voter has been asked.
        (Standing::Outside, _) => true,
        // Without a majority, `is_lead_final` lets no cluster win until each voter has been asked.
        (Standing::Inside | Standing::Unconfirmed, Some(_)) => majority(all_nodes).is_none(),
        // The node has never named a cluster. If it is unclear whether the cluster's build has ids,
        // `is_member_without_id` decides by the node's peers. With a majority, that is unclear only if a node has
        // been downgraded to a release without ids, and this node then waits for the voters that are down.
        (Standing::Unconfirmed, None) => majority(all_nodes).is_none(),
        // The node gets calls already, for example because its build has no ids. The election reads only the peers of
        // voters.
        (Standing::Inside, None) => false,
    }
}
