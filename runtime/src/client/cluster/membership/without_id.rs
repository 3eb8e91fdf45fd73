//! Decides whether a node that refuses to name its cluster is a member of the cluster, and so gets calls.
//!
//! The client asks each listed node for the id of its cluster, because a node outside of the cluster acknowledges
//! writes that the members never see. A node refuses this request for one of two reasons, and sends the same error for
//! both:
//!
//! - The node runs a build of Riak that has no ids. It will refuse for ever, so it has to get calls without an id.
//! - The node is still starting. It must not get calls yet, because it may have started with an empty disk, which makes
//!   it a cluster of its own.
//!
//! Two other facts tell these cases apart. The first is what the other listed nodes have answered, because the members
//! of a cluster usually run the same build. The second is whether the node has *peers*, which are the other nodes in
//! its cluster. The client asks for the peers with a second request. An empty node has no peers.
//!
//! A [`Report`] holds the last answers of one node to both requests. The functions here only read reports. They are
//! called again after each new answer, so a node that is left out now can get calls a moment later. Their tests are in
//! `tests.rs`.

use std::cmp::Ordering;

use super::Peers;
use super::report::{Answer, Report, votes_for};

/// Reports whether `node`, which refuses to name its cluster, is a member.
///
/// `all_nodes` has the report of each listed node, including `node`. The caller has already left out the nodes that it
/// cannot reach, and those that have named another cluster than the client's.
pub(super) fn is_member_without_id(node: &Report, all_nodes: &[Report]) -> bool {
    if all_nodes.iter().any(Report::refuses_after_naming_cluster) {
        is_member_after_restarts(node, all_nodes)
    } else {
        // No node has changed from an id to a refusal, so the only question is which build the cluster runs.
        does_cluster_lack_ids(node, all_nodes)
    }
}

/// Decides about `node` when some listed node has named a cluster earlier, and refuses now.
///
/// Such a node has restarted, either with a new build that has no ids, or with the old build, which is not ready yet.
/// The list can have both kinds at once, so the peers of `node` have to show which kind it is.
///
/// For example, an operator upgrades three members to a build without ids, one after the other. After its restart, each
/// member refuses but has peers, so it gets calls again. If one of them has lost its disk, that node has no peers, and
/// gets no calls.
fn is_member_after_restarts(node: &Report, all_nodes: &[Report]) -> bool {
    let was_member = node.vote().is_some();
    match node.peers {
        // The node named the client's cluster before its restart, and its peers show that it has kept its data.
        Some(Peers::Present) if was_member => true,
        // The node has never named a cluster, so its peers could be those of another cluster. Or it does not say
        // whether it has peers. Either way, the peers prove nothing.
        Some(Peers::Present | Peers::Unknown) => does_cluster_lack_ids(node, all_nodes),
        // A node without peers is probably empty, unless the whole cluster is a single node.
        Some(Peers::Absent) => is_single_node_cluster(all_nodes),
        // A node that does not serve the request for its peers is still starting, because a running node serves it even
        // if its build has no ids. `None` means that the client has yet to make this request.
        Some(Peers::Unanswered) | None => false,
    }
}

/// Reports whether every node that has answered says that it has no peers. That happens if the cluster is a single
/// node, which is listed with several addresses.
fn is_single_node_cluster(all_nodes: &[Report]) -> bool {
    let mut answering_nodes = all_nodes.iter().filter(|node| node.has_answered());
    answering_nodes.all(|node| node.peers == Some(Peers::Absent))
}

/// Reports whether the cluster runs a build without ids, which would explain why `node` refuses. If not, `node` is
/// starting.
///
/// For example, two of three nodes refuse, and the third has not responded yet. Whatever the third will say, most nodes
/// refuse, so these two get calls. If the third then names its cluster and has peers, the build has ids after all, and
/// only the third gets calls until the other two have started.
fn does_cluster_lack_ids(node: &Report, all_nodes: &[Report]) -> bool {
    let count = |build: Build| all_nodes.iter().filter(|other| Build::of(other, all_nodes) == build).count();
    // One member with an id outweighs any number of refusals, because all the other members may be starting.
    if count(Build::HasIds) > 0 {
        return false;
    }
    match count(Build::SeemsToLackIds).cmp(&count(Build::MayHaveIds)) {
        Ordering::Greater => true,
        // For example, one node refuses and the other is slow to respond. If the refusing node has no peers, it is
        // probably empty, and the slow node is the member.
        Ordering::Equal => node.may_have_peers(),
        Ordering::Less => false,
    }
}

/// What the report of one node suggests about the build that the members run.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Build {
    /// The node is up, names its cluster, and does not look like an empty node.
    HasIds,
    /// The node has named a cluster or may soon do so, but it is no proof that the running members have ids.
    MayHaveIds,
    /// The node answers without naming a cluster.
    SeemsToLackIds,
    /// The node suggests nothing, and is not counted.
    Unknown,
}

impl Build {
    fn of(node: &Report, all_nodes: &[Report]) -> Self {
        let has_no_peers = node.peers == Some(Peers::Absent);
        let has_served_peers_request = matches!(node.peers, Some(Peers::Present | Peers::Absent | Peers::Unknown));
        match &node.answer {
            // The node has gone down since it answered, and may come back with another build.
            Answer::Named(_) if !node.is_in_contact() => Self::MayHaveIds,
            // No other node names this cluster, and the node has no peers. It may be an empty node with another build.
            Answer::Named(id) if has_no_peers && votes_for(all_nodes, id) == 1 => Self::MayHaveIds,
            Answer::Named(_) => Self::HasIds,
            // The node had an id before its restart, and has not shown yet that it has finished starting.
            Answer::Refused { .. } if node.refuses_after_naming_cluster() && !has_served_peers_request => {
                Self::MayHaveIds
            }
            // `Unsupported` means that the node runs a release from before ids existed.
            Answer::Refused { .. } | Answer::Unsupported { .. } => Self::SeemsToLackIds,
            // The first answer of the node may arrive at any moment.
            Answer::Awaited if node.is_in_contact() => Self::MayHaveIds,
            // The node has never answered, and is down or frozen. If it counted, it could keep calls from the others
            // for ever.
            Answer::Awaited | Answer::Overdue => Self::Unknown,
        }
    }
}
