//! Takes one call through the gate, which holds calls back until some node is known to belong to the cluster.
//!
//! The client asks each listed node (a [`Member`]) which cluster it belongs to. The gate is *open* while the answers
//! show that some node is *inside* the cluster. A call that finds the gate shut waits for one of these events:
//!
//! | event                                            | then                                   |
//! |--------------------------------------------------|----------------------------------------|
//! | the gate opens                                   | the call goes to a node that is inside |
//! | each node was asked in vain, or the time is over | the attempt fails with the reason      |
//! | the call is a read, and half of its time is over | the call is sent as an early read      |
//!
//! An *early read* goes to a node that has not named its cluster yet, and its result is held back until the node has.
//! That is safe because a read changes nothing. It helps in a slow cluster. Suppose that a node takes 1.1 s for each
//! response, and the timeout is 3 s. Learning the node's cluster takes two responses, or 2.2 s, so a read that began
//! only then would time out. An early read begins after 1.5 s.

use std::sync::Arc;
use std::time::Instant;

use super::super::Standing;
use super::super::report::{Report, ReportedPeers};
use super::waiting_calls::CallAtGate;
use super::{is_gate_open, wait_until, wait_until_open_or_all_asked};
use crate::client::clock::now;
use crate::client::cluster::attempt::{ActiveAttempt, CallAttempts, Stage};
use crate::client::cluster::nodes::Member;
use crate::client::error::{CallError, NotSent};
use crate::client::responses::FrameStream;
use crate::operation::Retry;

// `CallAttempts` is the state of one call, and `self.members` is its copy of the list of nodes.
impl CallAttempts<'_, '_> {
    /// Chooses the node of the next attempt without waiting. Returns `None` if that node is not inside, in which case
    /// the caller has to use [`pass_gate`](Self::pass_gate).
    #[inline(always)]
    pub(crate) fn choose_inside(&self, now: Instant) -> Option<Arc<Member>> {
        self.choose(now).filter(|member| member.standing() == Standing::Inside)
    }

    /// Waits if the gate is shut, and then begins the next attempt. The result tells the caller how to go on:
    ///
    /// - [`Stage::Unsent`]: the node of the attempt is inside, so send the request.
    /// - [`Stage::EarlyRead`]: pass the attempt to [`read_early`](Self::read_early).
    /// - [`Stage::Failed`]: no node is inside, so let the rules for retries decide whether the call waits again.
    ///
    /// Fails only if the list of nodes is empty.
    pub(crate) async fn pass_gate(&mut self) -> Result<Stage, NotSent> {
        // A read with a deadline first waits for half of its time, and keeps the other half for an early read.
        if self.request.retry() == Retry::ReadOnly && self.limits.call_deadline.is_some() {
            self.wait_if_shut(self.limits.half_of_call(now())).await;
            if let Some(member) = self.node_for_early_read() {
                return Ok(Stage::EarlyRead(self.begin_attempt(member, now())));
            }
        }

        // A call without a deadline waits as long as it would wait for a connection.
        let wait_timeout = self.cluster.inner.config.pool.wait_timeout;
        self.wait_if_shut(self.limits.call_deadline.or_else(|| now().checked_add(wait_timeout))).await;

        let member = self.choose(now()).ok_or(NotSent::NoNodes)?;
        let attempt = self.begin_attempt(member, now());
        match self.check_inside(&attempt.member) {
            Ok(()) => Ok(Stage::Unsent(attempt)),
            Err(error) => Ok(Stage::Failed(attempt, error)),
        }
    }

    /// Waits until the gate is open, each node has been asked for its cluster again, or the deadline has passed. After
    /// a wait, copies the list of nodes again, since it may have changed.
    async fn wait_if_shut(&mut self, deadline: Option<Instant>) {
        if !is_gate_open(&self.members) {
            wait_until_open_or_all_asked(&self.cluster.inner, deadline).await;
            self.members = self.cluster.inner.members();
        }
    }

    /// Returns a node for an early read. Returns `None` if the gate is open, because the read can then go to a node
    /// that is inside.
    fn node_for_early_read(&self) -> Option<Arc<Member>> {
        if is_gate_open(&self.members) {
            return None;
        }
        // The node has responded to some request, so it is not frozen, but it has not answered the inquiry yet.
        let is_slow = |member: &Member| member.report().is_answer_incomplete() && member.has_ever_responded();
        self.members.iter().find(|member| is_slow(member)).cloned()
    }

    /// Sends an early read, and then waits for the node to name its cluster.
    ///
    /// Unless the node turns out to be inside, its response is discarded, because a node outside of the cluster
    /// would report every object as missing.
    pub(crate) async fn read_early(&self, attempt: &ActiveAttempt) -> Result<FrameStream, CallError> {
        // The call counts as waiting while it is sent, so that the node is asked for its cluster meanwhile.
        let _at_gate = CallAtGate::register(&self.cluster.inner);
        let result = self.send(attempt).await;

        let member = &attempt.member;
        // The node's own answer does not show whether it is inside, because the answers of all nodes decide which cluster
        // gets the calls.
        let is_standing_known = || !member.report().is_answer_incomplete() && is_gate_open(&self.members);
        wait_until(&self.cluster.inner, is_standing_known, self.limits.call_deadline).await;
        self.check_inside(member)?;
        result
    }

    /// Succeeds if the node is inside. Otherwise returns the error that tells the program why the node gets no calls.
    fn check_inside(&self, member: &Member) -> Result<(), CallError> {
        match member.standing() {
            Standing::Inside => Ok(()),
            Standing::Outside => Err(NotSent::OutsideOfCluster.into()),
            Standing::Unconfirmed => Err(self.why_unconfirmed(&member.report())),
        }
    }

    fn why_unconfirmed(&self, report: &Report) -> CallError {
        match &report.contact_error {
            // If the request for the node's cluster has failed, its error, such as "connection refused", says the most.
            Some(error @ CallError::NotSent(_)) => error.clone(),
            // `Lost` would tell the program that its own request may have been applied, but only the request for the
            // node's cluster was lost.
            Some(CallError::Lost(error)) => NotSent::Connection(error.clone()).into(),
            None if matches!(report.peers, ReportedPeers::NoPeers | ReportedPeers::Hidden) => {
                NotSent::MayBeEmpty.into()
            }
            _ => NotSent::Unconfirmed { after: now() - self.started_at }.into(),
        }
    }
}
