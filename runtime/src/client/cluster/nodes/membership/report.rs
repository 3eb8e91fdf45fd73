//! [`Report`]: what one node has said about its cluster.

use std::time::Instant;

use super::inquiry_clock::Tick;
use super::{Identity, Peers};
use crate::Blob;
use crate::client::error::CallError;

/// A node's last answer to the question for its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Answer {
    /// It has never answered, and the election waits for it.
    #[default]
    Awaited,
    /// It has never answered, and has been silent for so long that the election goes on without it.
    Overdue,
    /// It belongs to the cluster with this id.
    Named(Blob),
    /// It is starting, or was built without the request for the id. It keeps its vote for the cluster that it has named last, if any.
    Refused { vote: Option<Blob> },
    /// Its version shows that it is too old for ids. It keeps its vote, too.
    Unsupported { vote: Option<Blob> },
}

/// What the client knows about a node's peers, which are the other nodes in its cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum ReportedPeers {
    /// The client has not asked for them since the node may last have restarted.
    #[default]
    NotAsked,
    /// The node has named its release, but does not serve its storage yet.
    Starting,
    /// The node has served no request. It may be starting, or may have none of the requests.
    RequestFailed,
    /// The user may make no request that would show them.
    Hidden,
    /// The node cannot say, because a peer is frozen, or because the server has no such request.
    CannotTell,
    NoPeers,
    HasPeers,
}

impl From<Peers> for ReportedPeers {
    fn from(peers: Peers) -> Self {
        match peers {
            Peers::Starting => Self::Starting,
            Peers::Unanswered => Self::RequestFailed,
            Peers::Hidden => Self::Hidden,
            Peers::Unknown => Self::CannotTell,
            Peers::Absent => Self::NoPeers,
            Peers::Present => Self::HasPeers,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Report {
    pub(super) answer: Answer,
    pub(super) peers: ReportedPeers,
    /// The [generation](crate::client::Pool::generation) of the node's connections when it reported `peers`.
    pub(super) peers_generation: u64,
    /// The node's own name when it reported `peers`. Several addresses of one node have the same name.
    pub(super) name: Option<Blob>,
    /// Why the client has lost contact with the node: it cannot be reached, or its last answer is old. That answer may
    /// then no longer hold.
    pub(super) contact_error: Option<CallError>,
    /// The tick at which the node's last inquiry ended.
    pub(super) last_inquiry_tick: Tick,
    pub(super) inquiry_ended_at: Option<Instant>,
}

impl Report {
    pub(super) fn record_identity(&mut self, identity: Identity) {
        let answer = match identity {
            Identity::Cluster(id) => Answer::Named(id),
            Identity::Refused => Answer::Refused { vote: self.vote().cloned() },
            Identity::Unsupported => Answer::Unsupported { vote: self.vote().cloned() },
        };
        // The node may have restarted without its data. Only the same id shows that it has not.
        let may_have_restarted = answer != self.answer || (!self.is_in_contact() && self.answers_without_id());
        if may_have_restarted {
            self.peers = ReportedPeers::NotAsked;
        }
        (self.answer, self.contact_error) = (answer, None);
    }

    /// Returns the cluster that the node has named last.
    pub(super) fn vote(&self) -> Option<&Blob> {
        match &self.answer {
            Answer::Awaited | Answer::Overdue => None,
            Answer::Named(id) => Some(id),
            Answer::Refused { vote } | Answer::Unsupported { vote } => vote.as_ref(),
        }
    }

    pub(super) fn has_answered(&self) -> bool {
        !matches!(self.answer, Answer::Awaited | Answer::Overdue)
    }

    /// Reports whether the node can be reached and its last answer is recent, as far as the client knows.
    pub(super) fn is_in_contact(&self) -> bool {
        self.contact_error.is_none()
    }

    /// Reports whether the node's first answer is still expected.
    pub(super) fn is_awaited(&self) -> bool {
        self.answer == Answer::Awaited && self.is_in_contact()
    }

    /// Reports whether the node's first answer is still expected, or the peers that have to stand in for its id.
    pub(super) fn is_answer_incomplete(&self) -> bool {
        let lacks_peers = self.answers_without_id() && self.is_in_contact() && self.peers == ReportedPeers::NotAsked;
        self.is_awaited() || lacks_peers
    }

    /// Reports whether the node's last answer has named no cluster.
    pub(super) fn answers_without_id(&self) -> bool {
        matches!(self.answer, Answer::Refused { .. } | Answer::Unsupported { .. })
    }

    /// Reports whether the node refuses to name a cluster, although it has named one before. It is starting, or has been
    /// upgraded to a build without ids.
    pub(super) fn refuses_after_naming_cluster(&self) -> bool {
        matches!(self.answer, Answer::Refused { vote: Some(_) })
    }
}

/// Returns the number of nodes that have last named the cluster with this id.
pub(super) fn votes_for(reports: &[Report], id: &Blob) -> usize {
    reports.iter().filter(|report| report.vote() == Some(id)).count()
}

/// Reports whether `condition` holds for more than half of the listed nodes.
pub(super) fn holds_for_most(reports: &[Report], condition: impl Fn(&Report) -> bool) -> bool {
    2 * reports.iter().filter(|report| condition(report)).count() > reports.len()
}
