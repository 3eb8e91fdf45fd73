//! Decides which cluster gets the calls, when the nodes in the client's list may belong to different clusters.
//!
//! A node that has not joined yet, or has lost its data, is a cluster of its own. Such an *empty* node acknowledges
//! writes that the real cluster never sees. So the client asks each listed node for the id of its cluster, and holds an
//! election after each answer:
//!
//! - A node *votes* for the cluster that it has named last. It keeps this vote while it is down or restarts, so that an
//!   empty node does not win just because the members are down.
//! - The *peers* of a node are the other nodes in its cluster. An empty node has none.
//! - The *incumbent* is the cluster that has got the calls so far. A new client has none.
//!
//! | node 1        | node 2           | node 3           | winner                                    |
//! |---------------|------------------|------------------|-------------------------------------------|
//! | `a`           | `a`              | is yet to answer | `a`, which has a majority                 |
//! | `b`, peers    | is yet to answer | is yet to answer | none yet, since `b` can still be outvoted |
//! | `b`, no peers | `a`, peers       | was never up     | `a`, since `b` may be empty               |
//! | `b`, no peers | was never up     | was never up     | none, since `b` may be empty              |
//!
//! A node reports its peers only in response to a second request. `ask_for_peers.rs` makes that request in the two
//! situations in which this file reads peers: no cluster has a majority, or a node names another cluster than the
//! incumbent. A rule that reads peers in a further situation needs a matching rule there.
//!
//! An election depends only on the nodes' last answers. It uses no clock and no lock.

use super::report::{Report, ReportedPeers, holds_for_most, votes_for};
use crate::Blob;

/// Returns the id of the cluster that wins. `all_nodes` has a [`Report`] with the last answers of each listed node.
///
/// The rules apply in this order:
///
/// 1. A cluster with a [`majority`] wins at once.
/// 2. Otherwise, the nodes without peers take no part. Of the other clusters, the one with the most votes leads, and a
///    [`TieBreak`] decides between equal votes. The leader wins as soon as it [is known not to be empty](is_not_empty),
///    and later answers cannot outvote it.
/// 3. While a listed node still votes for the incumbent, another winner replaces it only if that winner
///    [has given a sign of peers](has_sign_of_peers).
///
/// Returns `None` if no cluster wins yet. The incumbent, if there is one, then keeps the calls.
pub(super) fn elect<'r>(all_nodes: &'r [Report], incumbent: Option<&Blob>) -> Option<&'r Blob> {
    let winner = majority(all_nodes).or_else(|| winner_without_majority(all_nodes, incumbent))?;
    let would_replace_incumbent = incumbent.is_some_and(|id| id != winner && votes_for(all_nodes, id) > 0);
    // Votes alone must not take the calls from a cluster that a listed node still votes for. A single empty node has
    // two votes if it is listed both with its address and with a host name, and would then outvote one member.
    if would_replace_incumbent && !has_sign_of_peers(winner, all_nodes) {
        return None;
    }
    Some(winner)
}

/// Returns the cluster that more than half of the listed nodes vote for. It wins without waiting for the other nodes.
pub(super) fn majority(all_nodes: &[Report]) -> Option<&Blob> {
    all_nodes.iter().filter_map(Report::vote).find(|id| 2 * votes_for(all_nodes, id) > all_nodes.len())
}

/// Reports whether some node that votes for this cluster has been asked for its peers, and has not said that it has
/// none. A failed request has to suffice, because some releases of Riak never serve it.
fn has_sign_of_peers(cluster: &Blob, all_nodes: &[Report]) -> bool {
    let mut voters = all_nodes.iter().filter(|node| node.vote() == Some(cluster));
    voters.any(|node| !matches!(node.peers, ReportedPeers::NotAsked | ReportedPeers::NoPeers))
}

/// Returns the cluster that leads, unless it may be an empty node, or later answers could change the lead.
fn winner_without_majority<'r>(all_nodes: &'r [Report], incumbent: Option<&Blob>) -> Option<&'r Blob> {
    // If all else is equal, the first listed node wins. `max_by_key` returns the last maximum, so the order is reversed.
    let (_, leader) = candidates(all_nodes).rev().max_by_key(|&(node, cluster)| {
        (votes_for(all_nodes, cluster), TieBreak::of(node.peers, incumbent == Some(cluster)))
    })?;
    let is_lead_final = !can_be_outvoted(leader, all_nodes) && are_voters_asked_for_peers(all_nodes);
    (is_lead_final && (incumbent == Some(leader) || is_not_empty(leader, all_nodes))).then_some(leader)
}

/// Returns the nodes that may have peers, each with the cluster that it votes for.
fn candidates(all_nodes: &[Report]) -> impl DoubleEndedIterator<Item = (&Report, &Blob)> {
    all_nodes.iter().filter(|node| node.peers != ReportedPeers::NoPeers).filter_map(|node| Some((node, node.vote()?)))
}

/// Decides between clusters with equally many votes. Each voter gets one of these values, and the cluster of the voter
/// with the greatest value leads. The variants go from the least to the greatest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum TieBreak {
    /// The node has not served the request for its peers. It may have started empty.
    MayBeEmpty,
    /// The node has not been asked for its peers yet, or cannot tell, as happens while one of them is frozen.
    PeersUnknown,
    /// The node is a member of a real cluster.
    HasPeers,
    /// Between two real clusters, the calls stay where they are, so that the program's data is not split between them.
    Incumbent,
}

impl TieBreak {
    fn of(peers: ReportedPeers, votes_for_incumbent: bool) -> Self {
        match peers {
            _ if votes_for_incumbent => Self::Incumbent,
            ReportedPeers::NoPeers | ReportedPeers::Starting | ReportedPeers::RequestFailed | ReportedPeers::Hidden => {
                Self::MayBeEmpty
            }
            ReportedPeers::NotAsked | ReportedPeers::CannotTell => Self::PeersUnknown,
            ReportedPeers::HasPeers => Self::HasPeers,
        }
    }
}

/// Reports whether some node that votes for this cluster is a member of a real cluster, as far as the client can tell.
fn is_not_empty(cluster: &Blob, all_nodes: &[Report]) -> bool {
    all_nodes.iter().filter(|node| node.vote() == Some(cluster)).any(|node| match node.peers {
        ReportedPeers::HasPeers | ReportedPeers::CannotTell => true,
        // Most listed nodes have answered, and none of them is a better choice.
        ReportedPeers::RequestFailed | ReportedPeers::Hidden => holds_for_most(all_nodes, Report::has_answered),
        ReportedPeers::NotAsked | ReportedPeers::NoPeers | ReportedPeers::Starting => false,
    })
}

/// Reports whether the nodes that are yet to answer could give another cluster more votes. So the first of three nodes to
/// respond does not win for being the fastest.
fn can_be_outvoted(leader: &Blob, all_nodes: &[Report]) -> bool {
    let rivals = candidates(all_nodes).filter(|(_, cluster)| *cluster != leader);
    let best_rival_votes = rivals.map(|(_, cluster)| votes_for(all_nodes, cluster)).max().unwrap_or(0);
    // A node is awaited if it has never answered, and is not yet known to be down or frozen.
    let awaited_votes = all_nodes.iter().filter(|node| node.is_awaited()).count();
    best_rival_votes + awaited_votes > votes_for(all_nodes, leader)
}

/// Reports whether each voter that can be reached has been asked for its peers, which can change its [`TieBreak`].
fn are_voters_asked_for_peers(all_nodes: &[Report]) -> bool {
    let mut reachable_voters = all_nodes.iter().filter(|node| node.vote().is_some() && node.is_in_contact());
    reachable_voters.all(|node| node.peers != ReportedPeers::NotAsked)
}
