//! Chooses the node for the next attempt at a call.
//!
//! The nodes with the best [`Rank`] are the candidates, and the cluster's [`Balance`](crate::client::Balance) chooses one of them.
//!
//! A cluster without pings and probes can learn only from a call that a node is back. There, the first attempt at a call may
//! go to a node that is down, whatever its rank: a [trial call](CallAttempts::begin_trial_call). Such a cluster has no nodes outside.
//!
//! Invariant: a member at which the call has failed is tried again only after all others that may get the call.

use std::sync::Arc;
use std::time::Instant;

use super::CallAttempts;
use super::balance::Candidate;
use crate::client::cluster::nodes::Member;
use crate::client::cluster::nodes::membership::Standing;

/// How well a node suits an attempt. Less is better, and an earlier field counts more than all later ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    standing: Standing,
    prospect: Prospect,
}

/// How likely a node is to respond, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Prospect {
    Up,
    /// The node is down, but may have recovered. It comes before `Failed`, so that each node is tried once.
    Down,
    /// The node is up, but the call has failed there.
    Failed,
    /// The node is down, and the call has failed there. The node that was tried least recently comes first.
    FailedAndDown {
        /// The index of the call's last attempt at the node.
        last_attempt: usize,
    },
}

impl CallAttempts<'_, '_> {
    /// Chooses the node of the next attempt; `None` if there are no nodes. Also starts the probes that are due.
    #[inline(always)]
    pub(crate) fn choose(&self, now: Instant) -> Option<Arc<Member>> {
        self.members.iter().for_each(|member| member.start_probe_if_due(now));
        if let [only] = &*self.members {
            return Some(Arc::clone(only));
        }
        self.begin_trial_call(now).or_else(|| self.ask_balance(&self.candidates(now))).cloned()
    }

    /// Reports whether the next attempt would be at a member that is up, and at which the call has not failed yet.
    pub(crate) fn has_untried_node(&self) -> bool {
        let best = self.members.iter().map(|member| self.rank(member)).min();
        best.is_some_and(|rank| rank.standing == Standing::Inside && rank.prospect == Prospect::Up)
    }

    /// Returns the members with the best rank, and their load.
    #[inline(always)]
    fn candidates(&self, now: Instant) -> Vec<Candidate<'_>> {
        let (mut best, mut candidates) = (None, Vec::new());
        // One pass, because a rank may change at any time.
        for member in self.members.iter() {
            let rank = self.rank(member);
            if best.is_none_or(|best| rank < best) {
                best = Some(rank);
                candidates.clear();
            }
            if best == Some(rank) {
                candidates.push(Candidate {
                    node: member.node(),
                    in_flight: member.in_flight(),
                    latency: member.expected_latency(now),
                    failed_percent: member.failed_percent(now),
                });
            }
        }
        candidates
    }

    /// Returns the member that the balance chooses. An index out of range counts as the first.
    #[inline(always)]
    fn ask_balance(&self, candidates: &[Candidate<'_>]) -> Option<&Arc<Member>> {
        let index = if candidates.len() > 1 { self.cluster.inner.balance.choose(candidates) } else { 0 };
        let chosen = candidates.get(index).or(candidates.first())?;
        self.members.iter().find(|member| std::ptr::eq(member.node(), chosen.node))
    }

    #[inline(always)]
    fn rank(&self, member: &Member) -> Rank {
        let (node, standing) = (member.node(), member.standing());
        let last_failure = self.failed.list.iter().rposition(|attempt| attempt.node == *node);
        Rank {
            standing,
            prospect: match (last_failure, member.is_up()) {
                (None, true) => Prospect::Up,
                (None, false) => Prospect::Down,
                (Some(_), true) => Prospect::Failed,
                (Some(last_attempt), false) => Prospect::FailedAndDown { last_attempt },
            },
        }
    }
}
