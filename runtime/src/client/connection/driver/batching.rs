//! [`Batching`]: decides when the requests that callers have encoded are written, so that one write sends many.
//!
//! *Callers* add requests to the connection's [`Pipeline`], and wake the *driver*, the task that writes them. On a
//! runtime with several threads, a task that has just been woken runs next. So the first of many callers would make the
//! driver write before the others have added their requests. To avoid that, the driver *pauses*: it lets the other
//! tasks run once. For example, three callers have just got responses, and each is about to make its next call:
//!
//! ```text
//! without a pause:  caller A, write A, caller B, write B, caller C, write C
//! with a pause:     caller A, pause, caller B, caller C, write A B C
//! ```

use std::pin::pin;
use std::task::Context;
use std::time::{Duration, Instant};

use super::Pipeline;
use crate::WriteBuffer;

/// The number of requests that are written without a pause. With so many, the system call costs little per request.
const FULL_BATCH: u64 = 16;

/// After this long without a round of the driver, the runtime's knowledge of the socket may be *stale*: some programs
/// block the runtime's thread between calls. The driver would then not notice that the server has closed the
/// connection.
const READINESS_TIMEOUT: Duration = Duration::from_millis(10);

pub(super) struct Batching {
    pause: Pause,
    /// The total number of requests that were taken from the pipeline.
    requests_taken: u64,
    /// [`READINESS_TIMEOUT`] after the start of the last round. Adding to a time is faster than subtracting two times.
    stale_at: Instant,
    /// Whether the current round has begun [`READINESS_TIMEOUT`] or more after the previous one.
    may_be_stale: bool,
}

/// The pause before the next write.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pause {
    NotBegun,
    /// Lasts until the driver is polled again.
    Begun,
    Over,
}

/// What the driver does about the requests in the pipeline.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    /// Calls [`Batching::take`], and writes them.
    Take,
    /// Calls [`Batching::pause`].
    Pause,
    /// Nothing in this round.
    Wait,
}

impl Batching {
    pub(super) fn new(now: Instant) -> Self {
        Self { pause: Pause::NotBegun, requests_taken: 0, stale_at: now + READINESS_TIMEOUT, may_be_stale: false }
    }

    /// Records that the runtime polls the driver, which ends a pause.
    pub(super) fn begin_poll(&mut self) {
        if self.pause == Pause::Begun {
            self.pause = Pause::Over;
        }
    }

    /// Records that the driver begins a *round* of reading and writing. One poll may have several rounds.
    pub(super) fn begin_round(&mut self, now: Instant) {
        // Disabled for loom, whose executions must not depend on the time.
        self.may_be_stale = now >= self.stale_at && !cfg!(feature = "loom");
        self.stale_at = now + READINESS_TIMEOUT;
    }

    /// Reports whether any request that has been taken still waits for its response.
    pub(super) fn has_unanswered_requests(&self, pipeline: &Pipeline) -> bool {
        pipeline.in_flight.completed != self.requests_taken
    }

    pub(super) fn decide(&self, pipeline: &Pipeline) -> Decision {
        let batch_len = pipeline.in_flight.total() - self.requests_taken;
        // With a single caller, no other request can follow.
        let is_batch_complete = batch_len >= FULL_BATCH || pipeline.callers() < 2;
        match self.pause {
            _ if !pipeline.has_output() => Decision::Wait,
            Pause::Over => Decision::Take,
            // With stale knowledge of the socket, even a complete batch needs a pause, in which the runtime polls it.
            _ if is_batch_complete && !self.may_be_stale => Decision::Take,
            Pause::NotBegun => Decision::Pause,
            Pause::Begun => Decision::Wait,
        }
    }

    /// Moves all encoded requests into the buffer `empty`.
    pub(super) fn take(&mut self, pipeline: &mut Pipeline, empty: &mut WriteBuffer) {
        self.requests_taken = pipeline.in_flight.total();
        self.pause = Pause::NotBegun;
        pipeline.take_output(empty);
    }

    /// Begins a pause, and has the driver polled again after other tasks. The pipeline must not be locked.
    pub(super) fn pause(&mut self, cx: &mut Context<'_>) {
        self.pause = Pause::Begun;
        if self.may_be_stale {
            // `yield_now` also makes the runtime poll its sockets before it polls this task again.
            let _ = pin!(tokio::task::yield_now()).poll(cx);
        } else {
            cx.waker().wake_by_ref();
        }
    }
}
