//! Decides the [`Standing`] of a node whose build of Riak has no cluster ids.
//!
//! An *empty* node has not joined the cluster, or has lost its disk. It acknowledges writes that the members never see.
//! Without ids, the only sign of it is that it has no *peers*, which are the other nodes in its cluster:
//!
//! | node 1   | node 2   | node 3   | node 1 is                                                   |
//! |----------|----------|----------|-------------------------------------------------------------|
//! | peers    | is down  | is down  | inside, as the last member that is up                       |
//! | no peers | peers    | peers    | outside                                                     |
//! | no peers | is down  | is down  | unconfirmed, since the members may be down                  |
//! | no peers | no peers | is down  | inside if 1 and 2 have one name, as addresses of one node   |
//!
//! Riak's default node name is ignored, because all unconfigured nodes share it.
//!
//! A node that cannot tell is inside, because it waits for a frozen peer or has no request for peers. If the client cannot
//! see any peers, it trusts its list once most nodes have answered.
//!
//! Peers do not tell two clusters of several nodes apart.

use super::Standing;
use super::report::{Report, ReportedPeers, holds_for_most};

/// Returns the standing of `node`, which can be reached. `all_nodes` has a [`Report`] with the last answers of each
/// listed node, including `node`.
pub(super) fn standing_by_peers(node: &Report, all_nodes: &[Report]) -> Standing {
    let is_reachable_member = |other: &Report| other.peers == ReportedPeers::HasPeers && other.is_in_contact();
    let have_most_answered = holds_for_most(all_nodes, Report::has_answered);
    match node.peers {
        ReportedPeers::HasPeers | ReportedPeers::CannotTell => Standing::Inside,
        ReportedPeers::NoPeers if all_nodes.iter().any(is_reachable_member) => Standing::Outside,
        ReportedPeers::NoPeers if have_most_answered && is_only_node(node, all_nodes) => Standing::Inside,
        // The Riak user lacks the permission to list peers, so the configured list is trusted.
        ReportedPeers::Hidden if have_most_answered => Standing::Inside,
        // The servers may have none of the requests for peers. If another node has them, this node is starting.
        ReportedPeers::RequestFailed if have_most_answered && !all_nodes.iter().any(has_requests_for_peers) => {
            Standing::Inside
        }
        // Only a single node is trusted: of several that start together, an empty one is up first, because it loads no data.
        ReportedPeers::Starting if all_nodes.len() == 1 => Standing::Inside,
        ReportedPeers::NotAsked
        | ReportedPeers::NoPeers
        | ReportedPeers::Hidden
        | ReportedPeers::Starting
        | ReportedPeers::RequestFailed => Standing::Unconfirmed,
    }
}

/// Reports whether all addresses that have answered lead to `node`, which has no peers. Two nodes without peers may be an
/// empty node and the last member, if the user may see only the peers that are up.
fn is_only_node(node: &Report, all_nodes: &[Report]) -> bool {
    let mut answers = all_nodes.iter().filter(|other| other.has_answered());
    let is_same_node = |other: &Report| node.name.is_some() && other.name == node.name;
    all_nodes.len() == 1 || answers.all(|other| other.peers == ReportedPeers::NoPeers && is_same_node(other))
}

/// Reports whether the node has said whether it has peers, or will say so after its start.
fn has_requests_for_peers(node: &Report) -> bool {
    matches!(node.peers, ReportedPeers::HasPeers | ReportedPeers::NoPeers | ReportedPeers::Starting)
}
