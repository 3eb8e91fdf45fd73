//! Decides whether a node that refuses to name its cluster gets calls.
//!
//! Two kinds of nodes send the same refusal. A member whose build has no ids has to get calls. A node that is still
//! starting must not get any, because it may be empty.
//!
//! For example, in a rolling upgrade to a build without ids, each member refuses after its restart, but has peers. So it
//! keeps getting calls. A node that has restarted without its data has no peers, and gets none.
//!
//! | a node | means |
//! |--|--|
//! | abstains | its last answer has named no cluster |
//! | has lost its id | it refuses now, and has named a cluster before |
//! | is awaited | its first answer is still expected |
//! | has a `doubt` | it cannot be reached, or its answer is old |

use std::cmp::Ordering;

use super::Peers;
use super::election::{count, votes_for};
use super::report::{Answer, Report};
use crate::Blob;

/// Reports whether a node that refuses to name its cluster is a member.
///
/// If any node has lost its id, the list may have both upgraded and starting nodes. Their peers tell them apart:
///
/// | the node | is a member |
/// |--|--|
/// | has peers, and has named the chosen cluster before | yes |
/// | may have peers otherwise, perhaps in another cluster | if [its build lacks ids](does_build_lack_ids) |
/// | has no peers | only if no node has any, as in a cluster of one node with several addresses |
/// | has not answered | no, because it is starting: a build that has dropped its ids can answer |
pub(super) fn is_member_without_id(report: &Report, reports: &[Report]) -> bool {
    if !reports.iter().any(Report::has_lost_id) {
        return does_build_lack_ids(report, reports);
    }
    match report.peers {
        Some(Peers::Present) if report.vote().is_some() => true,
        Some(Peers::Present | Peers::Unknown) => does_build_lack_ids(report, reports),
        Some(Peers::Absent) => reports.iter().all(|other| !other.has_answered() || other.peers == report.peers),
        Some(Peers::Unanswered) | None => false,
    }
}

/// Reports whether a node that refuses to name its cluster does so because of its build, and not because it is starting.
///
/// Members usually have the same build. So the node is starting if a node that is up names a cluster, unless that is a lone node
/// without peers. Otherwise the numbers decide:
///
/// | nodes that name no cluster, against those that do or still may | the node |
/// |--|--|
/// | more | lacks ids |
/// | as many | lacks ids if it may have peers; without peers, it is probably the outsider |
/// | fewer | is starting |
fn does_build_lack_ids(report: &Report, reports: &[Report]) -> bool {
    let is_lone = |other: &Report, id: &Blob| other.peers == Some(Peers::Absent) && votes_for(reports, id) == 1;
    let is_member_with_id =
        |other: &Report| matches!(&other.answer, Answer::Named(id) if other.doubt.is_none() && !is_lone(other, id));
    if reports.iter().any(is_member_with_id) {
        return false;
    }
    let is_restarting = |other: &Report| other.has_lost_id() && matches!(other.peers, None | Some(Peers::Unanswered));
    let may_name_cluster =
        |other: &Report| matches!(other.answer, Answer::Named(_)) || other.is_awaited() || is_restarting(other);
    match count(reports, |other| other.abstains() && !is_restarting(other)).cmp(&count(reports, may_name_cluster)) {
        Ordering::Greater => true,
        Ordering::Equal => report.may_have_peers(),
        Ordering::Less => false,
    }
}
