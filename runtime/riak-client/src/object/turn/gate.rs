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

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use riak_runtime::Frame;
use riak_runtime::client::{Answered, Call, CallError, DriverProbe, FrameStream, NotSent, Outgoing, WriteGate};
use tokio::time::Instant;

use super::queue::{KeyQueue, QueueState, TurnNumber};
use super::record::WriteRecord;

/// The error of an attempt whose turn has ended. Not `NotSent::Outdated`, which a cluster would retry.
const OVERTAKEN: NotSent =
    NotSent::Refused { reason: "its future was not polled, so a later write of the key went first" };

/// How far a write has come. It never returns to an earlier stage.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Unsent = 0,
    /// A wrapper has read the message, and may have sent a copy.
    PossiblyCopied = 1,
    /// At least one attempt has passed the gate.
    Admitted = 2,
}

impl Stage {
    fn from_number(number: u8) -> Self {
        match number {
            0 => Self::Unsent,
            1 => Self::PossiblyCopied,
            _ => Self::Admitted,
        }
    }
}

/// The gate of one write.
pub(super) struct Gate {
    queue: Arc<KeyQueue>,
    turn: TurnNumber,
    /// The number of a [`Stage`]. It becomes `Admitted` only under the lock of the queue.
    stage: AtomicU8,
    /// `None` unless other operations share the write.
    record: Option<Arc<WriteRecord>>,
}

impl Gate {
    pub(super) fn new(queue: Arc<KeyQueue>, turn: TurnNumber, record: Option<Arc<WriteRecord>>) -> Self {
        Self { queue, turn, stage: AtomicU8::new(Stage::Unsent as u8), record }
    }

    #[inline]
    pub(super) fn stage(&self) -> Stage {
        Stage::from_number(self.stage.load(Ordering::Relaxed))
    }

    /// Sets the stage, unless the write is at a later one. Returns the previous stage.
    fn advance_to(&self, stage: Stage) -> Stage {
        Stage::from_number(self.stage.fetch_max(stage as u8, Ordering::Relaxed))
    }

    fn record_attempt(&self) {
        if let Some(record) = &self.record {
            record.begin_attempt();
        }
    }
}

impl WriteGate for Gate {
    fn record_possible_copy(&self) {
        if self.advance_to(Stage::PossiblyCopied) == Stage::Unsent {
            self.record_attempt();
        }
    }

    fn admit(&self, driver: DriverProbe) -> Result<(), NotSent> {
        self.queue.update(|queue| {
            queue.admit_attempt(self.turn, driver).map_err(|_| OVERTAKEN)?;
            let previous_stage = self.advance_to(Stage::Admitted);
            // A possible copy is recorded already, and has turned out to be this attempt.
            if previous_stage != Stage::PossiblyCopied {
                self.record_attempt();
            }
            Ok(())
        })
    }

    fn record_result(&self, result: Result<&Frame, &CallError>) {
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
