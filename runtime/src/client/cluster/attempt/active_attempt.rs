//! [`ActiveAttempt`]: an attempt in flight at a node.
//!
//! Invariant: every attempt is counted as ended, even if the call's future is dropped.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use crate::Frame;
use crate::client::call::{Answered, Origin};
use crate::client::clock::now;
use crate::client::cluster::health::{Circumstances, Verdict};
use crate::client::cluster::nodes::Member;
use crate::client::cluster::reporting::observe::AttemptReport;
use crate::client::error::{Attempt, CallError};
use crate::client::outgoing::Outgoing;
use crate::client::responses::FrameStream;
use crate::client::timing::EarlyEnd;
use crate::operation::Operation;

/// The numbers of attempts at one node.
#[derive(Debug, Default)]
pub(crate) struct AttemptCounts {
    pub(crate) started: AtomicU64,
    pub(crate) ended: AtomicU64,
    /// Those that have failed because of the node.
    pub(crate) failed: AtomicU64,
    /// Those in flight that have [reserved a retry](ActiveAttempt::try_reserve_retry).
    reserved_retries: AtomicU32,
}

/// An attempt in flight. Dropping it records its end.
pub(crate) struct ActiveAttempt {
    pub(crate) member: Arc<Member>,
    pub(crate) started_at: Instant,
    /// Whether the call has its connection to itself, as streams and long calls do.
    is_exclusive: bool,
    pub(crate) early_end: EarlyEnd,
    has_reserved_retry: bool,
    /// The report to tracing and metrics; `None` once the report is complete.
    report: Option<AttemptReport>,
}

impl ActiveAttempt {
    /// Begins an attempt. `number` is 1 for the first attempt at a call.
    #[inline(always)]
    pub(crate) fn new(request: &Outgoing<'_>, member: Arc<Member>, number: usize, now: Instant) -> Self {
        let (report, is_exclusive) = (Some(AttemptReport::new(request, member.node(), number)), request.is_exclusive());
        member.attempts.started.fetch_add(1, Ordering::Relaxed);
        if is_exclusive {
            member.long_calls.count.fetch_add(1, Ordering::Relaxed);
        }
        Self { member, started_at: now, is_exclusive, early_end: EarlyEnd::Never, has_reserved_retry: false, report }
    }

    /// Reserves a retry until the attempt ends, unless `max` attempts at this node have one already. Returns whether it has.
    ///
    /// The limit is per node, not per cluster: the attempts at a node that hangs use up all reservations, while responsive
    /// nodes get them back with each response.
    pub(super) fn try_reserve_retry(&mut self, max: u32) -> bool {
        let (reserved, add_one) = (&self.member.attempts.reserved_retries, |count| (count < max).then(|| count + 1));
        self.has_reserved_retry = reserved.try_update(Ordering::Relaxed, Ordering::Relaxed, add_one).is_ok();
        self.has_reserved_retry
    }

    /// Returns the origin of the response to this attempt. `failed` has the call's earlier attempts.
    #[inline(always)]
    pub(super) fn origin(&self, failed: Vec<Attempt>) -> Origin {
        let failed = if failed.is_empty() { None } else { Some(failed.into()) };
        Origin { node: self.member.node().clone(), started_at: self.started_at, failed }
    }

    /// Records the response to a unary call, and adds its origin.
    #[inline(always)]
    pub(super) fn succeeded(mut self, response: Frame, operation: &Operation, failed: Vec<Attempt>) -> Answered {
        self.end_report(Ok(response.body.len()));
        self.member.record_response(operation);
        Answered::from_node(response, self.origin(failed))
    }

    /// Records that a stream has begun. The attempt continues until the stream ends.
    pub(super) fn stream_began(&mut self, responses: &FrameStream, operation: &Operation) {
        self.end_report(Ok(responses.first_len()));
        self.member.served.insert(operation);
    }

    /// Records a failure, and returns how long the attempt took. `verdict` is what the error alone shows about the node.
    pub(crate) fn failed(mut self, error: &CallError, verdict: Verdict) -> Duration {
        self.end_report(Err(error));
        let circumstances = self.circumstances(now());
        self.member.record(verdict.given(error, &circumstances), Some(error));
        circumstances.took
    }

    fn circumstances(&self, now: Instant) -> Circumstances {
        let (state, took) = (self.member.pool.state(), now.saturating_duration_since(self.started_at));
        Circumstances {
            started_at: self.started_at,
            took,
            is_exclusive: self.is_exclusive,
            latency: state.usual_latency(),
            connect_time: state.connect_time(),
            responds_to_others: state.has_responded_within(took.max(self.member.config.breaker.open_min), now),
        }
    }

    /// Reports the length of the response, or the error.
    fn end_report(&mut self, result: Result<usize, &CallError>) {
        if let Some(mut report) = self.report.take() {
            report.ended(result);
        }
    }
}

impl Drop for ActiveAttempt {
    fn drop(&mut self) {
        self.member.attempts.ended.fetch_add(1, Ordering::Release);
        if self.is_exclusive {
            self.member.long_calls.count.fetch_sub(1, Ordering::Relaxed);
        }
        if self.has_reserved_retry {
            self.member.attempts.reserved_retries.fetch_sub(1, Ordering::Relaxed);
        }
    }
}
