//! Decides whether a node that refuses to name its cluster is a member of the cluster, and so gets calls.
//!
//! The client asks each listed node for the id of its cluster, because an *empty* node, which has not joined the
//! cluster or has lost its disk, acknowledges writes that the members never see. A node refuses with the same error in
//! two cases:
//!
//! - The node runs a build of Riak that has no ids. It will refuse for ever, so it has to get calls without an id.
//! - The node is still starting. It must not get calls yet, because it may be empty.
//!
//! Two things tell these cases apart. One is the build that the cluster probably runs, which [`ClusterBuild`] guesses
//! from the answers of all nodes. The other is whether the node has *peers*, which are other nodes in its cluster. The
//! client asks for them with a second request, and an empty node has none.
//!
//! Usually, all members run the same build, and that build decides. But an operator may upgrade the members to a build
//! without ids, one after the other. Then the peers decide first:
//!
//! | the other nodes     | the refusing node                     | is it a member            |
//! |---------------------|---------------------------------------|---------------------------|
//! | name the cluster    | has always refused                    | no, it is starting        |
//! | have always refused | has always refused                    | yes, the build has no ids |
//! | name the cluster    | named it before, and still has peers  | yes, it has been upgraded |
//! | name the cluster    | named it before, and has no peers now | no, it has lost its data  |

use super::cluster_build::ClusterBuild;
use super::report::{Report, ReportedPeers};

/// Reports whether `node`, which refuses to name its cluster, is a member. This is decided again after each new answer.
///
/// A [`Report`] holds the last answers of one node. `all_nodes` has the report of each listed node, including `node`.
/// The caller has checked that `node` can be reached, and that it has not named another cluster than the client's.
#[expect(clippy::match_same_arms, reason = "each row has its own reason")]
pub(super) fn is_member_without_id(node: &Report, all_nodes: &[Report]) -> bool {
    use ReportedPeers::{CannotTell, HasPeers, NoPeers, NotAsked, RequestFailed};

    let is_upgrade = may_be_upgrade(all_nodes);
    // The first row that matches decides.
    match (is_upgrade, node.peers, ClusterBuild::guess(all_nodes)) {
        // The node named the client's cluster before its restart, and still has peers. It is an upgraded member.
        (true, HasPeers, _) if node.refuses_after_naming_cluster() => true,
        // A node without peers is probably empty, unless it is the whole cluster.
        (true, NoPeers, _) => is_single_node_cluster(all_nodes),
        // The node may still be starting, because a running node serves the request for its peers with any build.
        (true, NotAsked | RequestFailed, _) => false,

        // The remaining rows also apply during an upgrade, to a node that cannot tell whether it has peers, or that has
        // never named a cluster. The peers of such a node could be those of another cluster.

        // All members refuse, so this refusal is no sign of an empty node.
        (_, _, ClusterBuild::WithoutIds) => true,
        // A member would name its cluster, so this node is starting.
        (_, _, ClusterBuild::WithIds) => false,
        // The build is unclear if, for example, one of two nodes refuses and the other has not answered yet. The
        // refusing node is then a member if it is running, and has not said that it lacks peers.
        (_, HasPeers | CannotTell, ClusterBuild::Unclear) => true,
        (_, NoPeers | NotAsked | RequestFailed, ClusterBuild::Unclear) => false,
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
