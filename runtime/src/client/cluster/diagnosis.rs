//! Interprets the error of a failed attempt: what it shows about the node, and whether a retry can help.
//!
//! A *call* is one request of the program, and the client makes one or more *attempts* at it. In each method here,
//! `member` is the node at which the attempt has failed. No method changes anything.
//!
//! The rules that depend only on the error are in [`Verdict::of`] and [`CallFacts::next_step`]. This file adds what depends
//! on the request or on the other nodes. For example, a timeout normally counts against a node, but not if the request
//! itself has asked for it. The two answers are computed separately, because recording the verdict can change the list of
//! nodes, on which the next step depends.

use std::sync::Arc;

use super::attempts::CallAttempts;
use super::member::Member;
use super::retry::{CallFacts, NextStep};
use super::served::NotServed;
use super::verdict::Verdict;
use crate::client::error::{CallError, ConnectionError, NotSent, ServerErrorKind};
use crate::client::timing::TimeoutField;

impl CallAttempts<'_, '_> {
    /// Returns what the error shows about the health of the node.
    pub(super) fn verdict_on_node(&self, member: &Member, error: &CallError) -> Verdict {
        // The node will refuse the next connection as well, so calls should go to the other nodes.
        if self.is_only_node_to_refuse_connections(member, error) {
            return Verdict::DOWN;
        }
        // The node has worked for as long as the program asked it to, so the timeout is no fault of the node.
        if self.request_sets_timeout() && error.means(ServerErrorKind::Timeout) {
            return Verdict::RESPONDED;
        }
        match self.why_request_is_unknown(member, error) {
            // The node may serve all other requests, so this error must not count against it.
            Some(NotServed::OtherRelease | NotServed::ByAnyNode | NotServed::Unclear) => Verdict::UNKNOWN,
            Some(NotServed::Starting) | None => Verdict::of(error),
        }
    }

    /// Returns whether a retry is safe and can help.
    pub(super) fn next_step_after(&self, member: &Member, error: &CallError) -> NextStep {
        let are_retries_enabled = self.cluster.inner.config.retry.max_attempts > 1;
        let facts = CallFacts {
            is_safe: self.request.retry().is_safe(),
            sets_timeout: self.request_sets_timeout(),
            // Without a deadline, a call that waited for a node to come up could wait for ever.
            can_wait: are_retries_enabled && self.limits.wait_deadline.is_some(),
            not_served: self.why_request_is_unknown(member, error),
            // A node that has already refused this request as unknown would do so again.
            has_other_node: self.other_members(member).any(|other| !self.failed.has_refused_as_unknown(other.node())),
            is_refused_only_here: self.is_only_node_to_refuse_connections(member, error),
        };
        facts.next_step(error)
    }

    /// Reports whether the program has set the field of the request that limits the server's time.
    fn request_sets_timeout(&self) -> bool {
        matches!(self.request.timeout_field(), TimeoutField::Set(_))
    }

    /// Explains the error "Unknown message code". Returns `None` for any other error.
    ///
    /// A node sends this error both while it starts and if its release lacks the request. The requests that each node
    /// has served so far tell these cases apart. For example, a node that has served the same request before must be
    /// starting.
    fn why_request_is_unknown(&self, member: &Member, error: &CallError) -> Option<NotServed> {
        if !error.means(ServerErrorKind::NotServed) {
            return None;
        }
        let served_by_each_node: Vec<_> = self.members.iter().map(|member| &member.served).collect();
        Some(NotServed::explain(&member.served, &served_by_each_node, self.request.operation()))
    }

    /// Reports whether the node has rejected a new connection, for example because of the password, although the client
    /// has connections to another node.
    ///
    /// The fault is then with this node, and a retry elsewhere can help. If no node accepts the client, its own
    /// settings are probably wrong.
    fn is_only_node_to_refuse_connections(&self, member: &Member, error: &CallError) -> bool {
        matches!(error, CallError::NotSent(NotSent::Connection(ConnectionError::Refused(_))))
            && self.other_members(member).any(|other| other.pool.stats().connections > 0)
    }

    fn other_members(&self, member: &Member) -> impl Iterator<Item = &Arc<Member>> {
        self.members.iter().filter(|other| other.node() != member.node())
    }
}
