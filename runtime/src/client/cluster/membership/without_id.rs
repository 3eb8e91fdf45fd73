//! Decides whether a node that refuses to name its cluster is a member of the cluster, and so gets calls.
//!
//! The client asks each listed node for the id of its cluster, because an *empty* node, which has not joined the
//! cluster or has lost its disk, acknowledges writes that the members never see. A node refuses with the same error in
//! two cases:
//!
//! - The node runs a build of Riak that has no ids. It will refuse for ever, so it has to get calls without an id.
//! - The node is still starting. It must not get calls yet, because it may be empty.
//!
//! For example, an operator upgrades three members to a build without ids, one after the other. After its restart, each
//! member refuses, but says that it has *peers*, which are other nodes in its cluster. So it gets calls again. If one
//! of them has lost its disk, that node has no peers, and gets no calls.

use super::cluster_build::ClusterBuild;
use super::report::{Report, ReportedPeers};

/// Reports whether `node`, which refuses to name its cluster, is a member. This is decided again after each new answer.
///
/// A [`Report`] holds the last answers of one node. `all_nodes` has the report of each listed node, including `node`.
/// The caller has checked that `node` can be reached, and that it has not named another cluster than the client's.
pub(super) fn is_member_without_id(node: &Report, all_nodes: &[Report]) -> bool {
    if may_be_upgrade(all_nodes) {
        is_member_during_upgrade(node, all_nodes)
    } else {
        does_build_explain_refusal(node, all_nodes)
    }
}

/// Decides while the members may be running different builds. The peers of `node` then show whether it has kept its data.
fn is_member_during_upgrade(node: &Report, all_nodes: &[Report]) -> bool {
    match node.peers {
        // The node has not shown that it has finished starting. A running node serves the request for its peers, even
        // if its build has no ids.
        ReportedPeers::NotAsked | ReportedPeers::RequestFailed => false,
        // A node without peers is probably empty, unless it is the whole cluster.
        ReportedPeers::NoPeers => is_single_node_cluster(all_nodes),
        // The node named the client's cluster before its restart, and still has peers, so it is an upgraded member.
        ReportedPeers::HasPeers if node.refuses_after_naming_cluster() => true,
        // The node has never named a cluster, so its peers could be those of another cluster. Or it does not know
        // whether it has peers. Either way, the peers prove nothing.
        ReportedPeers::HasPeers | ReportedPeers::CannotTell => does_build_explain_refusal(node, all_nodes),
    }
}

/// Decides by the build that the cluster probably runs, as guessed from the answers of all nodes.
fn does_build_explain_refusal(node: &Report, all_nodes: &[Report]) -> bool {
    match ClusterBuild::guess(all_nodes) {
        // All members refuse, and so does this one.
        ClusterBuild::WithoutIds => true,
        // The node would name its cluster if it had finished starting.
        ClusterBuild::WithIds => false,
        // For example, one of two nodes refuses, and the other is slow to respond. Calls wait for the slow node only if
        // the refusing node may be empty, because it has no peers or has not answered the request for them.
        ClusterBuild::Unclear => matches!(node.peers, ReportedPeers::HasPeers | ReportedPeers::CannotTell),
    }
}

/// Reports whether the cluster may be in an upgrade to a build without ids, because some node has named a cluster
/// before, and refuses now.
///
/// That node has restarted, either with the new build, or with the old build, which is not ready yet. The list can have
/// both kinds at once, so each refusing node has to show by its peers which kind it is.
pub(super) fn may_be_upgrade(all_nodes: &[Report]) -> bool {
    all_nodes.iter().any(Report::refuses_after_naming_cluster)
}

/// Reports whether every node that has answered says that it has no peers. That happens if the cluster is a single
/// node, which is listed with several addresses.
fn is_single_node_cluster(all_nodes: &[Report]) -> bool {
    let mut answering_nodes = all_nodes.iter().filter(|node| node.has_answered());
    answering_nodes.all(|node| node.peers == ReportedPeers::NoPeers)
}
