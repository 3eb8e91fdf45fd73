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
///
/// Each row is an arm of the `match`, and the first row that fits applies. A dash means any value.
///
/// | named a cluster before | peers of `node`             | build of the cluster | member                   |
/// |------------------------|-----------------------------|----------------------|--------------------------|
/// | any refusing node      | `NotAsked`, `RequestFailed` | -                    | no                       |
/// | any refusing node      | `NoPeers`                   | -                    | in a single-node cluster |
/// | `node` itself          | `HasPeers`                  | -                    | yes                      |
/// | -                      | -                           | `WithoutIds`         | yes                      |
/// | -                      | -                           | `WithIds`            | no                       |
/// | -                      | `HasPeers`, `CannotTell`    | `Unclear`            | yes                      |
/// | -                      | the other three             | `Unclear`            | no                       |
#[expect(clippy::match_same_arms, reason = "each arm is a row of the table, with its own reason")]
pub(super) fn is_member_without_id(node: &Report, all_nodes: &[Report]) -> bool {
    use ReportedPeers::{CannotTell, HasPeers, NoPeers, NotAsked, RequestFailed};

    let is_upgrade_possible = may_be_upgrade(all_nodes);
    match (node.peers, ClusterBuild::guess(all_nodes)) {
        // The node has not shown that it has finished starting. A running node serves the request for its peers, even
        // if its build has no ids.
        (NotAsked | RequestFailed, _) if is_upgrade_possible => false,
        // A node without peers is probably empty, unless it is the whole cluster.
        (NoPeers, _) if is_upgrade_possible => is_single_node_cluster(all_nodes),
        // The node named the client's cluster before its restart, and its peers show that it has kept its data. The
        // peers of a node that has never named a cluster prove less, because they could be those of another cluster.
        (HasPeers, _) if node.refuses_after_naming_cluster() => true,
        // The build explains the refusal.
        (_, ClusterBuild::WithoutIds) => true,
        // The node would name its cluster if it had finished starting.
        (_, ClusterBuild::WithIds) => false,
        // For example, one of two nodes refuses, and the other is slow to respond. Nothing suggests that the refusing
        // node is empty, so calls need not wait for the slow node.
        (HasPeers | CannotTell, ClusterBuild::Unclear) => true,
        // In the same example, the refusing node may be empty, and the slow node may be the member.
        (NotAsked | RequestFailed | NoPeers, ClusterBuild::Unclear) => false,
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
