//! After an attempt has failed: records the failure, and either allows a retry or ends the call with an error.
//!
//! A *call* is one request of the program. The client makes one or more *attempts* at it, each at one node of the
//! cluster. [`CallAttempts`] is the state of one call, and a *member* is the client's state of one listed node.
//!
//! [`decide`] has all rules for whether another attempt follows. [`CallAttempts::retry_or_give_up`] only acts on its result.

mod budget; // how many calls may be retried
mod decision; // whether another attempt follows
mod diagnosis; // collects the facts for that decision
mod failed_attempts; // the failures of a call so far
mod timing; // how late a retry may begin

pub(super) use budget::{Allowance, Budget};
pub(super) use failed_attempts::FailedAttempts;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use self::decision::{Decision, decide};
use self::diagnosis::FailedAttempt;
use super::attempt::{ActiveAttempt, CallAttempts};
use super::nodes::membership::Standing;
use crate::client::clock::now;
use crate::client::error::{Attempt, CallError, NotSent, Tried};

impl CallAttempts<'_, '_> {
    /// Handles an attempt that has failed with `error`.
    ///
    /// Returns how long the caller has to pause before the next attempt. If no attempt may follow, returns the error of
    /// the whole call, which lists the failed attempts.
    pub(crate) fn retry_or_give_up(
        &mut self,
        attempt: ActiveAttempt,
        error: &CallError,
    ) -> Result<Duration, CallError> {
        let (cluster, member) = (&self.cluster.inner, Arc::clone(&attempt.member));
        let was_cut_short = attempt.early_end.has_caused(error, now());

        // The failure is recorded first, because it may mark the last healthy node as down, and the decision depends on
        // which nodes are left.
        let duration = attempt.failed(error, self.verdict_on_node(&member, error));
        self.restore_configured_nodes_if_all_are_down();
        let waits_for_node = self.waits_for_node(&member, error);
        let failure = FailedAttempt { member: &member, error, was_cut_short, waits_for_node };
        self.add_failed_attempt(&failure, duration);

        let pause = self.failed.backoff(self.members.len(), &cluster.config.retry);
        let is_retried = match decide(error, self.facts_after(&failure, pause)) {
            Decision::GiveUp => false,
            Decision::Retry => true,
            // All calls share the budget, so only the withdrawal itself shows whether a retry is left.
            Decision::RetryWithinBudget => cluster.budget.withdraw(self.retry_allowance()),
        };
        if !is_retried {
            return Err(self.take_final_error());
        }
        cluster.retries.fetch_add(1, Ordering::Relaxed);
        Ok(pause)
    }

    /// Discovery may have replaced the nodes that the program configured. If no listed node is healthy any more, the
    /// configured nodes return to the list, because they may be the only ones that can be reached.
    fn restore_configured_nodes_if_all_are_down(&mut self) {
        if self.cluster.inner.restore_configured_nodes() {
            self.members = self.cluster.inner.members();
        }
    }

    /// Replaces [`NotSent::PoolTimeout`] by a plain timeout if `query_timeout` applies, because the text of `PoolTimeout`
    /// advises a deadline, and the query already has one.
    fn without_advice_on_deadline(&self, error: &CallError) -> CallError {
        match *error {
            CallError::NotSent(NotSent::PoolTimeout { after }) if self.has_query_timeout() => {
                CallError::Timeout { after, sent: false }
            }
            _ => error.clone(),
        }
    }

    /// Adds an attempt to `self.failed`, the call's list of failures.
    fn add_failed_attempt(&mut self, failure: &FailedAttempt<'_>, duration: Duration) {
        let attempt =
            Attempt::new(failure.member.node().clone(), self.without_advice_on_deadline(failure.error), duration);
        if failure.waits_for_node {
            // The node is down or starting, and the call will try again and again until a node is up. If these attempts
            // counted towards `max_attempts`, the call would fail long before a restart is over.
            let call_duration = now().saturating_duration_since(self.started_at);
            self.failed.add_uncounted(attempt, call_duration);
        } else if self.is_first_block_by(failure.member, failure.error) {
            // During an upgrade, more nodes can block the request than `max_attempts` allows.
            self.failed.add_uncounted(attempt, duration);
        } else {
            self.failed.add(attempt);
        }
    }

    /// Moves the failed attempts into the error of the whole call.
    fn take_final_error(&mut self) -> CallError {
        let mut attempts = Vec::new();
        // Nodes that name another cluster get no attempts. If no other node is usable, the error lists them
        // nevertheless: the operator may have rebuilt the cluster on one of them, and needs to learn why the client
        // does not call it.
        if !self.members.iter().any(|member| member.is_usable()) {
            for member in self.members.iter().filter(|member| member.standing() == Standing::Outside) {
                attempts.push(Attempt::new(member.node().clone(), NotSent::OutsideOfCluster.into(), Duration::ZERO));
            }
        }
        attempts.append(&mut self.failed.list);
        Tried::error(attempts, self.request.operation(), self.request.retry())
    }
}
