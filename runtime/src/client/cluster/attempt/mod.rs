//! Makes the calls of a [`Cluster`]: one attempt after another, until one succeeds.
//!
//! | step of an attempt | in |
//! |--|--|
//! | choose a node, and wait if none is known to belong to the cluster | `choose`, `nodes::membership::gate` |
//! | [limit its time](CallAttempts::begin_attempt), so that another attempt can follow | `timing` |
//! | send the request, and wait for the first response | `pool` |
//! | after a failure, decide whether another attempt follows | `retry` |
//!
//! [`CallAttempts::run`] takes these steps in a loop. A unary call first tries a shortcut, which covers only an idle
//! connection to a member, and enters the loop at the [`Stage`] that it has reached.
//!
//! Invariant: there are no more attempts than configured, except at nodes that are not up, and none begins after the
//! deadline.

mod active_attempt; // an attempt in flight
mod balance; // compares the load of nodes
mod choose; // chooses the node for an attempt

pub(super) use active_attempt::{ActiveAttempt, AttemptCounts};
pub use balance::{Balance, Candidate, LeastLoaded, RoundRobin};

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use super::Cluster;
use super::nodes::Member;
use super::nodes::membership::Standing;
use super::retry::{Allowance, FailedAttempts};
use super::setup::{prepare_for, start_tasks_if_due};
use crate::DecodeLimits;
use crate::client::call::{Answered, Call};
use crate::client::clock::now;
use crate::client::error::{CallError, NotSent};
use crate::client::outgoing::Outgoing;
use crate::client::responses::FrameStream;
use crate::client::timing::{CallLimits, NextNode, Timing};

impl Call for Cluster {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        request.check_unary()?;
        let mut call = CallAttempts::new(self, request)?;
        // Nearly all calls succeed on this shortcut. It saves boxing the large future of `run`.
        let stage = if let Some(member) = call.choose_inside(call.started_at) {
            let attempt = call.begin_attempt(member, call.started_at);
            match attempt.member.pool.send_at_once(&call.timed_request(&attempt), attempt.started_at).await {
                Some(Ok(response)) => return Ok(attempt.succeeded(response, request.operation(), Vec::new())),
                Some(Err(error)) => Stage::Failed(attempt, error),
                // No connection was idle.
                None => Stage::Unsent(attempt),
            }
        } else {
            Stage::WithoutNode
        };
        let (attempt, responses) = Box::pin(call.run(stage)).await?;
        Ok(attempt.succeeded(responses.into_only_response()?, request.operation(), call.failed.list))
    }

    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        let mut call = CallAttempts::new(self, request)?;
        // Boxed, to keep the caller's future small.
        let (mut attempt, responses) = Box::pin(call.run(Stage::WithoutNode)).await?;
        attempt.stream_began(&responses, request.operation());
        let origin = attempt.origin(call.failed.list);
        let stream = responses.with_attempt(origin, request.operation(), Arc::clone(&attempt.member));
        // The attempt counts as in flight until the stream ends.
        Ok(stream.keeping(attempt))
    }

    fn decode_limits(&self) -> DecodeLimits {
        self.inner.connector.decode_limits()
    }

    fn max_queued_bytes(&self) -> usize {
        self.inner.connector.queue_limits().1
    }

    fn timeout(&self) -> Option<Duration> {
        self.inner.config.timeout
    }

    fn allows_shared_requests(&self) -> bool {
        true
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        None::<&Self>
    }
}

/// How far the present attempt at a call has come.
pub(crate) enum Stage {
    /// No node has been chosen yet.
    WithoutNode,
    /// The request is still to be sent to the chosen node.
    Unsent(ActiveAttempt),
    /// A read is still to be sent to a node that has not named its cluster yet. Its result is held back until the node has,
    /// and discarded if that is another cluster.
    EarlyRead(ActiveAttempt),
    /// The failure is still to be recorded.
    Failed(ActiveAttempt, CallError),
}

/// The state of one call across its attempts.
pub(crate) struct CallAttempts<'c, 'r> {
    pub(crate) cluster: &'c Cluster,
    pub(crate) request: &'c Outgoing<'r>,
    /// A snapshot of the cluster's list, which is renewed after the call has waited.
    pub(crate) members: Arc<[Arc<Member>]>,
    pub(crate) started_at: Instant,
    pub(crate) limits: CallLimits,
    /// The earlier attempts at this call.
    pub(crate) failed: FailedAttempts,
}

impl<'c, 'r> CallAttempts<'c, 'r> {
    /// Begins a call, which makes no attempt yet. Fails if the cluster is closed.
    #[inline(always)]
    fn new(cluster: &'c Cluster, request: &'c Outgoing<'r>) -> Result<Self, NotSent> {
        let (inner, now) = (&cluster.inner, now());
        if inner.is_closed.load(Ordering::Relaxed) {
            return Err(NotSent::Closed);
        }
        inner.budget.deposit();
        prepare_for(inner, request.operation());
        start_tasks_if_due(inner, now);
        let deadline_after = |timeout| now.checked_add(request.timeout_field().extend(timeout));
        let own_deadline = inner.config.query_timeout_of(request).map_or(request.deadline(), deadline_after);
        let limits = CallLimits::new(request.kind, own_deadline, inner.config.timeout.and_then(deadline_after));
        Ok(Self {
            cluster,
            request,
            members: inner.members(),
            started_at: now,
            limits,
            failed: FailedAttempts::default(),
        })
    }

    /// Goes on from this stage until an attempt succeeds, or none may follow. Returns the attempt and its responses.
    async fn run(&mut self, mut stage: Stage) -> Result<(ActiveAttempt, FrameStream), CallError> {
        loop {
            let (result, attempt) = match stage {
                Stage::WithoutNode => {
                    stage = self.pass_gate().await?;
                    continue;
                }
                Stage::Unsent(attempt) => (self.send(&attempt).await, attempt),
                Stage::EarlyRead(attempt) => (self.read_early(&attempt).await, attempt),
                Stage::Failed(attempt, error) => (Err(error), attempt),
            };
            let backoff = match result {
                Ok(responses) => return Ok((attempt, responses)),
                Err(error) => self.retry_or_give_up(attempt, &error)?,
            };
            if !backoff.is_zero() {
                tokio::time::sleep(backoff).await;
            }
            stage = Stage::WithoutNode;
        }
    }

    /// Sends the request, and waits for the first response.
    pub(crate) async fn send(&self, attempt: &ActiveAttempt) -> Result<FrameStream, CallError> {
        if self.request.is_second_read() {
            attempt.member.watch_wakeup.notify_one();
        }
        attempt.member.pool.begin(&self.timed_request(attempt), attempt.started_at).await
    }

    pub(crate) fn is_last_attempt(&self) -> bool {
        self.failed.attempts_left(&self.cluster.inner.config.retry) <= 1
    }

    #[inline(always)]
    pub(crate) fn has_query_timeout(&self) -> bool {
        self.cluster.inner.config.query_timeout_of(self.request).is_some()
    }

    /// Returns how much of the retry budget this call may use. Under `query_timeout`, each page that is too slow is sent
    /// again, which would leave no retries for calls such as gets.
    #[inline(always)]
    pub(crate) fn retry_allowance(&self) -> Allowance {
        if self.has_query_timeout() { Allowance::AboveHalfReserve } else { Allowance::All }
    }

    /// Counts an attempt as in flight at a node. Unless it is the last one, it gets an early end, so that another can follow.
    #[inline(always)]
    pub(crate) fn begin_attempt(&self, member: Arc<Member>, now: Instant) -> ActiveAttempt {
        let mut attempt = ActiveAttempt::new(self.request, member, self.failed.next_number(), now);
        if self.is_last_attempt() {
            return attempt;
        }
        let (inner, mut may_resend) = (&self.cluster.inner, self.request.may_be_sent_again());
        let mut timeout = inner.config.retry.attempt_timeout.map(|limit| self.request.timeout_field().extend(limit));
        if !attempt.member.is_up() && self.members.iter().any(|other| other.is_up()) {
            // The node is unlikely to respond at all, so a longer wait would not help even if the budget has no retry.
            timeout = Some(attempt.member.probe_limit());
        } else if may_resend {
            // No more requests may be given up after they were sent than the retry budget could pay for.
            may_resend = attempt.try_reserve_retry(inner.budget.retries(self.retry_allowance()));
        }
        attempt.early_end = self.limits.early_end(now, timeout, may_resend, self.next_node());
        attempt
    }

    /// Returns the request with the times of an attempt.
    #[inline(always)]
    fn timed_request(&self, attempt: &ActiveAttempt) -> Outgoing<'r> {
        let mut request = *self.request;
        request.timing = Timing { call_deadline: self.limits.call_deadline, early_end: attempt.early_end };
        request
    }

    /// Returns where the attempt after this one would be made.
    #[inline(always)]
    fn next_node(&self) -> NextNode {
        match &*self.members {
            // Nothing says how long an exclusive call should take, or any call before the node's first response.
            [only] if self.request.is_exclusive() || !only.served.has_started() => NextNode::NoFaster,
            [_] => NextNode::Same { latency: self.best_latency() },
            _ => NextNode::Other { best_latency: self.best_latency() },
        }
    }

    /// Returns the usual latency of the fastest member; zero if none has responded yet.
    #[inline(always)]
    pub(crate) fn best_latency(&self) -> Duration {
        let candidates = self.members.iter().filter(|member| member.standing() != Standing::Outside);
        let latencies = candidates.map(|member| member.pool.state().usual_latency());
        latencies.filter(|latency| !latency.is_zero()).min().unwrap_or_default()
    }
}
