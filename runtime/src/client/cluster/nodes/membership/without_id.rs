//! Decides whether a node that refuses to name its cluster is a member of the cluster, and so gets calls.
//!
//! The client asks each listed node for the id of its cluster, because an *empty* node, which has not joined the
//! cluster or has lost its disk, acknowledges writes that the members never see. A node refuses with the same error in
//! two cases:
//!
//! - The node runs a build of Riak that has no ids. It will refuse for ever, so only its peers can show that it is a member.
//! - The node is still starting. It must not get calls yet, because it may be empty.
//!
//! Two rules tell these cases apart:
//!
//! 1. Usually, all members run the same build, so a node is [judged by that build](judge_by_build). If a member
//!    names its cluster, the refusing node is starting. If all nodes refuse, the build has no ids.
//! 2. An operator may upgrade the members to a build without ids, one after the other. An upgraded member then refuses
//!    while the others still name the cluster, and rule 1 would leave it without calls. So during an upgrade, a node is
//!    first [judged by its peers](judge_during_upgrade), which are the other nodes in its cluster. The client asks for them
//!    with a second request. An upgraded member still has peers, and an empty node has none.

use super::Standing;
use super::by_peers::standing_by_peers;
use super::cluster_build::ClusterBuild;
use super::report::{Report, ReportedPeers};

/// Returns the standing of `node`, which refuses to name its cluster. This is decided again after each new answer.
///
/// A [`Report`] holds the last answers of one node. `all_nodes` has the report of each listed node, including `node`.
/// The caller has checked that `node` can be reached, and that it has not named another cluster than the client's.
pub(super) fn standing_of_refusing_node(node: &Report, all_nodes: &[Report]) -> Standing {
    if may_be_upgrade(all_nodes)
        && let Some(standing) = judge_during_upgrade(node, all_nodes)
    {
        return standing;
    }
    judge_by_build(node, all_nodes)
}

/// Rule 1. Returns the standing of `node`, given the build that the answers of all nodes suggest.
fn judge_by_build(node: &Report, all_nodes: &[Report]) -> Standing {
    match (ClusterBuild::guess(all_nodes), node.peers) {
        // All members refuse, so this refusal is no sign of an empty node.
        (ClusterBuild::WithoutIds, _) => standing_by_peers(node, all_nodes),
        // For example, one of two nodes refuses, and the other has not answered yet. The refusing node is a member if it
        // has served the request for its peers, and has not said that it has none.
        (ClusterBuild::Unclear, ReportedPeers::HasPeers | ReportedPeers::CannotTell) => Standing::Inside,
        // A member would name its cluster, so this node may be starting.
        (ClusterBuild::WithIds | ClusterBuild::Unclear, _) => Standing::Unconfirmed,
    }
}

/// Rule 2. Returns the standing of `node`, or `None` if its peers do not decide it.
fn judge_during_upgrade(node: &Report, all_nodes: &[Report]) -> Option<Standing> {
    match node.peers {
        // The node named the client's cluster before its restart, and still has peers. It is an upgraded member.
        ReportedPeers::HasPeers if node.refuses_after_naming_cluster() => Some(Standing::Inside),
        // A node without peers is probably empty, unless it is the whole cluster.
        ReportedPeers::NoPeers => Some(standing_by_peers(node, all_nodes)),
        // The node has not served the request for its peers, so nothing shows that it has finished starting.
        ReportedPeers::NotAsked | ReportedPeers::Starting | ReportedPeers::RequestFailed | ReportedPeers::Hidden => {
            Some(Standing::Unconfirmed)
        }
        // The node has never named a cluster, so its peers could be those of another cluster. Or it does not know
        // whether it has peers, as happens while one of them is frozen.
        ReportedPeers::HasPeers | ReportedPeers::CannotTell => None,
    }
}

/// Reports whether the cluster may be in an upgrade to a build without ids. The sign of it is a node that has named a
/// cluster before, and refuses now.
///
/// That is no proof, because a node that restarts with the same build also refuses for a while.
fn may_be_upgrade(all_nodes: &[Report]) -> bool {
    all_nodes.iter().any(Report::refuses_after_naming_cluster)
}
