//! [`ClusterBuild`]: a guess whether the cluster runs a build of Riak that has cluster ids.
//!
//! The client asks each listed node for the id of its cluster. A node refuses with the same error while it is starting,
//! and if its build has no ids. The members of a cluster usually run the same build, so the answers of all nodes
//! together tell these cases apart:
//!
//! | node 1  | node 2  | node 3            | guess                                        |
//! |---------|---------|-------------------|----------------------------------------------|
//! | refuses | refuses | names its cluster | `WithIds`: nodes 1 and 2 are starting        |
//! | refuses | refuses | is yet to answer  | `WithoutIds`, until node 3 names its cluster |
//! | refuses | is down | is yet to answer  | `Unclear`, if node 2 has never answered      |

use std::cmp::Ordering;

use super::report::{Answer, Report, ReportedPeers, votes_for};

/// The build that the members of the cluster probably run.
#[derive(Clone, Copy)]
pub(super) enum ClusterBuild {
    WithIds,
    WithoutIds,
    /// As many nodes suggest one build as the other.
    Unclear,
}

impl ClusterBuild {
    /// Guesses the build. `all_nodes` has a [`Report`] for each listed node, with the last answers of that node.
    pub(super) fn guess(all_nodes: &[Report]) -> Self {
        let count = |kind: Evidence| all_nodes.iter().filter(|node| Evidence::of(node, all_nodes) == kind).count();
        // One member with an id outweighs any number of refusals, because all the other members may be starting.
        if count(Evidence::ProvesIds) > 0 {
            return Self::WithIds;
        }
        match count(Evidence::SuggestsIds).cmp(&count(Evidence::SuggestsNoIds)) {
            Ordering::Greater => Self::WithIds,
            Ordering::Equal => Self::Unclear,
            Ordering::Less => Self::WithoutIds,
        }
    }
}

/// What the report of one node shows about the build of the members.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Evidence {
    ProvesIds,
    SuggestsIds,
    SuggestsNoIds,
    Nothing,
}

impl Evidence {
    /// A node's *peers* are the other nodes in its cluster. The client asks for them with a second request. A node is
    /// *in contact* if it can be reached, and its last answer is not too old.
    fn of(node: &Report, all_nodes: &[Report]) -> Self {
        use ReportedPeers::{Hidden, NoPeers, NotAsked, RequestFailed, Starting};

        match (&node.answer, node.peers) {
            // The node has gone down since it named its cluster, and may come back with another build.
            (Answer::Named(_), _) if !node.is_in_contact() => Self::SuggestsIds,
            // No other node names this cluster, and the node has no peers. It may be no member, and run another build.
            (Answer::Named(id), NoPeers) if votes_for(all_nodes, id) == 1 => Self::SuggestsIds,
            // The node is up, names its cluster, and looks like a member.
            (Answer::Named(_), _) => Self::ProvesIds,
            // The node named a cluster before its restart. It may do so again when it has finished starting, which it
            // would show by serving the request for its peers.
            (Answer::Refused { vote: Some(_) }, NotAsked | Starting | RequestFailed | Hidden) => Self::SuggestsIds,
            // The node has always refused, or refuses although it has finished starting. `Unsupported` means that it
            // runs a release from before ids existed.
            (Answer::Refused { .. } | Answer::Unsupported { .. }, _) => Self::SuggestsNoIds,
            // The first answer of the node may arrive at any moment, and may name a cluster.
            (Answer::Awaited, _) if node.is_in_contact() => Self::SuggestsIds,
            // The node has never answered, and is down or frozen. If it counted, it could keep calls from the refusing
            // nodes for ever.
            (Answer::Awaited | Answer::Overdue, _) => Self::Nothing,
        }
    }
}
