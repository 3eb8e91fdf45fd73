//! [`Gate`]: lets a connection send a write only within the write's turn, and tells the key's queue when it is in flight.
//!
//! The request carries its gate, so this works even if the future of the write is dropped or no longer polled.
//!
//! The program can wrap the client in a [`Call`] of its own. Such a wrapper bypasses the gate if it sends a *copy*:
//!
//! ```text
//! let body = request.body()?;  // Calls `record_possible_copy`.
//! self.inner.unary(&Outgoing::raw_unary(request.operation(), &body)).await
//! ```
//!
//! A wrapper that only logs the body begins with the same call. So a copy is possible from that call until the original
//! request reaches a connection.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, OnceLock};

use riak_runtime::Frame;
use riak_runtime::client::{Answered, Call, CallError, DriverProbe, FrameStream, NotSent, Outgoing, WriteGate};
use tokio::time::Instant;

use super::queue::{KeyQueue, QueueState, TurnNumber};
use super::record::WriteRecord;

/// Why an attempt whose turn has ended is refused. The error is not `NotSent::Outdated`, which a cluster would retry.
pub(crate) const OVERTAKEN: &str = "its future was not polled, so a later write of the key went first";

/// How far a write has come.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// No attempt has passed the gate, or each was certainly not applied.
    NotApplied,
    /// Like `NotApplied`, but a wrapper has read the message since, and may have sent a copy.
    PossiblyCopied,
    /// An attempt is in flight, or has failed and may have been applied.
    Unconfirmed,
    Acknowledged,
}

/// The gate of one write. Its atomics are not in a mutex, because that would slow down each update.
pub(super) struct Gate {
    queue: Arc<KeyQueue>,
    turn: TurnNumber,
    /// How many admitted attempts are in flight, or may have been applied.
    live_attempts: AtomicUsize,
    is_possibly_copied: AtomicBool,
    is_acknowledged: AtomicBool,
    /// The first error after which the write may have been applied.
    error: OnceLock<Box<CallError>>,
    /// `None` unless other operations share the write.
    record: Option<Arc<WriteRecord>>,
}

impl Gate {
    pub(super) fn new(queue: Arc<KeyQueue>, turn: TurnNumber, record: Option<Arc<WriteRecord>>) -> Self {
        let (live_attempts, is_possibly_copied, is_acknowledged, error) = Default::default();
        Self { queue, turn, live_attempts, is_possibly_copied, is_acknowledged, error, record }
    }

    /// The stage is final once the turn has passed on, because the lock of the queue orders all updates before that.
    #[inline]
    pub(super) fn stage(&self) -> Stage {
        if self.is_acknowledged.load(Relaxed) {
            Stage::Acknowledged
        } else if self.live_attempts.load(Relaxed) > 0 {
            Stage::Unconfirmed
        } else if self.is_possibly_copied.load(Relaxed) {
            Stage::PossiblyCopied
        } else {
            Stage::NotApplied
        }
    }

    /// Returns the error of an unconfirmed write, if its connection has reported one.
    pub(super) fn error(&self) -> Option<CallError> {
        self.error.get().map(|error| CallError::clone(error))
    }

    fn record_attempt(&self) {
        if let Some(record) = &self.record {
            record.begin_attempt();
        }
    }
}

impl WriteGate for Gate {
    fn record_possible_copy(&self) {
        if self.stage() == Stage::NotApplied {
            self.is_possibly_copied.store(true, Relaxed);
            self.record_attempt();
        }
    }

    fn admit(&self, driver: DriverProbe) -> Result<(), NotSent> {
        self.queue.update(|queue| {
            queue.admit_attempt(self.turn, driver).map_err(|_| NotSent::Refused { reason: OVERTAKEN })?;
            let previous_stage = self.stage();
            self.live_attempts.fetch_add(1, Relaxed);
            self.is_possibly_copied.store(false, Relaxed);
            // A possible copy is recorded already, and has turned out to be this attempt.
            if previous_stage != Stage::PossiblyCopied {
                self.record_attempt();
            }
            Ok(())
        })
    }

    fn record_result(&self, result: Result<&Frame, &CallError>) {
        match result {
            Ok(_) => self.is_acknowledged.store(true, Relaxed),
            Err(error) if error.may_have_been_applied() => _ = self.error.set(Box::new(error.clone())),
            Err(_) => _ = self.live_attempts.fetch_sub(1, Relaxed),
        }
        if let Some(record) = &self.record {
            record.end_attempt(result);
        }
    }

    fn release(&self) {
        self.queue.update(QueueState::release_attempt);
    }
}

/// Adds a gate, and the deadline of the operation, to each request of `call`.
pub(crate) struct Gated<'c, C> {
    pub(super) call: &'c C,
    pub(super) gate: Arc<dyn WriteGate>,
    pub(super) deadline: Option<Instant>,
}

impl<C: Call> Call for Gated<'_, C> {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        let mut request = request.with_gate(Some(&self.gate));
        if let Some(deadline) = self.deadline {
            request = request.with_deadline(deadline.into_std());
        }
        self.call.unary(&request).await
    }

    // Needs no gate, because all writes are unary calls.
    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        self.call.stream(request).await
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        Some(self.call)
    }
}
