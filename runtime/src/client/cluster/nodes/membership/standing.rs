//! Decides the [`Standing`] of one listed node, which says whether the node gets calls.
//!
//! The client asks each listed node for the id of its cluster, and chooses one of the clusters that they name. Each
//! node then has one of three standings:
//!
//! | standing      | the node                             | gets calls    |
//! |---------------|--------------------------------------|---------------|
//! | `Inside`      | belongs to the chosen cluster        | yes           |
//! | `Outside`     | belongs to another cluster           | no            |
//! | `Unconfirmed` | has not shown which of the two it is | perhaps later |

use super::Standing;
use super::by_peers::standing_by_peers;
use super::report::{Answer, Report};
use super::without_id::standing_of_refusing_node;
use crate::Blob;

/// Returns the new standing of `node`, whose standing so far is `previous`.
///
/// A [`Report`] holds the last answers of one node, and `all_nodes` has the report of each listed node. `chosen` is the
/// id of the cluster that gets the calls, or `None` if none has been chosen yet.
pub(super) fn new_standing(previous: Standing, node: &Report, all_nodes: &[Report], chosen: Option<&Blob>) -> Standing {
    // A node's vote is the cluster that it has named last, even if it has gone down or restarted since.
    let votes_for_other_cluster = node.vote().zip(chosen).is_some_and(|(vote, chosen)| vote != chosen);
    if votes_for_other_cluster {
        return Standing::Outside;
    }
    // The node cannot be reached, or its last answer is old. It may have restarted without its data in the meantime.
    if !node.is_in_contact() {
        return Standing::Unconfirmed;
    }
    match node.answer {
        // The node has never answered. It is inside if it used to be the only listed node, which is not asked. It then
        // keeps its calls when the program adds other nodes.
        Answer::Awaited | Answer::Overdue => previous,
        // The node names the chosen cluster, since any other name was handled above.
        Answer::Named(_) if chosen.is_some() => Standing::Inside,
        // The node's release is older than cluster ids.
        Answer::Unsupported { .. } => standing_by_peers(node, all_nodes),
        // The node refuses to name its cluster. It gets calls if its build has no ids, but not if it is starting.
        Answer::Refused { .. } => standing_of_refusing_node(node, all_nodes),
        // No cluster has been chosen yet.
        Answer::Named(_) => Standing::Unconfirmed,
    }
}
