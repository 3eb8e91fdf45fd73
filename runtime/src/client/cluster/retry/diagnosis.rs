//! Interprets the error of a failed attempt: what it shows about the node, and which facts decide about a retry.
//!
//! A *call* is one request of the program, and the client makes one or more *attempts* at it. In each method here,
//! `member` is the node at which the attempt has failed. No method changes anything.
//!
//! [`Verdict::of`] judges a node by the error alone. This file adds what depends on the request or on the other nodes.
//! For example, a timeout normally counts against a node, but not if the request itself has asked for it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::decision::{CallFacts, is_node_unavailable};
use super::timing::RetryTiming;
use crate::client::clock::{now, saturating_add};
use crate::client::cluster::attempt::CallAttempts;
use crate::client::cluster::health::{NotServed, Verdict};
use crate::client::cluster::nodes::Member;
use crate::client::error::{CallError, ConnectionError, NotSent, ServerErrorKind};
use crate::client::timing::TimeoutField;

/// An attempt that has just failed.
pub(super) struct FailedAttempt<'a> {
    pub(crate) member: &'a Member,
    pub(crate) error: &'a CallError,
    /// Whether the client has ended the attempt early, in order to leave time for an attempt at another node.
    pub(super) was_cut_short: bool,
    /// The result of [`CallAttempts::waits_for_node`].
    pub(super) waits_for_node: bool,
}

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

    /// Reports whether the node is unavailable, and the call may wait until a node is up.
    pub(super) fn waits_for_node(&self, member: &Member, error: &CallError) -> bool {
        // Without a deadline, the call could wait for ever.
        let can_wait = self.are_retries_enabled() && self.limits.wait_deadline.is_some();
        can_wait && is_node_unavailable(error, self.why_request_is_unknown(member, error))
    }

    /// Reports whether the node's configuration blocks the request, and this call learns that only now.
    pub(super) fn is_first_block_by(&self, member: &Member, error: &CallError) -> bool {
        self.are_retries_enabled()
            && error.means(ServerErrorKind::Disabled)
            && !self.failed.lacks_request(member.node())
    }

    fn are_retries_enabled(&self) -> bool {
        self.cluster.inner.config.retry.max_attempts > 1
    }

    /// Collects the facts for a retry that would begin after `pause`. `self.failed` has to list the failed attempt.
    pub(super) fn facts_after(&self, failure: &FailedAttempt<'_>, pause: Duration) -> CallFacts {
        let (cluster, &FailedAttempt { member, error, was_cut_short, waits_for_node }) = (&self.cluster.inner, failure);
        let timing = RetryTiming {
            limits: self.limits,
            is_waiting_for_node: waits_for_node && !self.has_untried_node(),
            was_cut_short,
            best_latency: self.best_latency(),
            attempt_duration: self.failed.duration_of_last(),
        };
        CallFacts {
            is_closed: cluster.is_closed.load(Ordering::Relaxed),
            attempts_left: self.failed.attempts_left(&cluster.config.retry),
            has_time: timing.allows_retry_at(saturating_add(now(), pause)),
            waits_for_node,
            is_safe: self.request.retry().is_safe(),
            sets_timeout: self.request_sets_timeout(),
            // A node that has already refused this kind of request would do so again.
            has_other_node: self.other_members(member).any(|other| !self.failed.lacks_request(other.node())),
            is_refused_only_here: self.is_only_node_to_refuse_connections(member, error),
        }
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
