//! [`Rounds`]: the work of a connection's driver, one round at a time.
//!
//! The [`Pipeline`] is the state that the driver shares with the *callers*, the tasks that make calls. Callers add
//! encoded requests to it, and take their responses from it. A *round* first updates the pipeline under its lock, and
//! then does I/O without the lock. For example, for a single call:
//!
//! | round | in the pipeline | I/O |
//! |--|--|--|
//! | 1 | takes the request | writes it |
//! | 2 | | waits for the socket |
//! | 3 | | reads the response |
//! | 4 | delivers the response, and wakes the caller | waits |
//!
//! A response may arrive in time while the driver is not polled. So a round that finds a deadline in the past first
//! makes a *late read*. Calls time out only if that read finds nothing.
//!
//! Invariant: the pipeline is never locked during I/O, or while a waker is called.

use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use std::time::Instant;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::Sleep;

use super::batching::{Batching, Decision};
use super::{BufferedSocket, ConnectionError, Pipeline, Shared};
use crate::client::clock::now;
use crate::client::connection::MutexGuard;

/// Maximum number of late reads in a row. Without it, a server that sends without end could postpone a timeout for ever.
const MAX_LATE_READS: usize = 16;

/// The result of a round or of its I/O. `Ready(Ok)` means that something has happened, so that another round follows.
/// An error ends the connection.
type PollStep = Poll<Result<(), ConnectionError>>;

/// The state that lasts from one round to the next.
pub(super) struct Rounds<IO> {
    pub(super) socket: BufferedSocket<IO>,
    /// Decides when new requests are written.
    pub(super) batching: Batching,
    /// Fires when a call may be overdue.
    timer: Option<Pin<Box<Sleep>>>,
    /// The number of late reads in a row.
    late_reads: usize,
    /// Empty between rounds. It is a field so that its allocation is reused.
    callers_to_wake: Vec<Waker>,
}

impl<IO: AsyncRead + AsyncWrite + Unpin> Rounds<IO> {
    pub(super) fn new(socket: BufferedSocket<IO>) -> Self {
        Self { socket, batching: Batching::new(now()), timer: None, late_reads: 0, callers_to_wake: Vec::new() }
    }

    /// Runs one round. `shared` has the pipeline. For speed, a round without a late read locks it only once.
    pub(super) fn poll_next(&mut self, shared: &Shared, cx: &mut Context<'_>) -> PollStep {
        let now = now();
        self.batching.begin_round(now);

        // 1. Deliver the responses that earlier rounds have read.
        let mut pipeline = shared.lock();
        self.deliver(&mut pipeline, now)?;
        // Nothing is read while the caller of a stream has too many responses left to take.
        let may_read = pipeline.paused_stream().is_none();

        // 2. Time out overdue calls, unless a late read finds more to deliver.
        if may_read && pipeline.is_timer_due(now) && self.late_reads < MAX_LATE_READS {
            let Some(locked_again) = self.read_late(shared, pipeline, now, cx)? else { return Poll::Ready(Ok(())) };
            pipeline = locked_again;
        }
        self.late_reads = 0;
        pipeline.expire(now);

        // 3. Take new requests, unless earlier ones are still being written.
        let expects_response = self.batching.has_unanswered_requests(&pipeline);
        let decision = if self.socket.output.is_empty() { self.batching.decide(&pipeline) } else { Decision::Wait };
        if decision == Decision::Take {
            self.batching.take(&mut pipeline, &mut self.socket.output);
        }

        // 4. Unlock, which also reports to the connection's pool and wakes the callers.
        let (is_finished, deadline) = (pipeline.finished().is_some(), pipeline.next_deadline);
        pipeline.wakers.register_driver(cx.waker());
        shared.unlock(pipeline, &mut self.callers_to_wake, || now);
        if decision == Decision::Pause {
            self.batching.pause(cx);
        }

        // 5. Read and write, or else wait. For a finished connection, the next round returns the reason.
        if is_finished || self.poll_io(may_read, expects_response, cx)?.is_ready() {
            return Poll::Ready(Ok(()));
        }
        self.poll_timer(deadline, cx).map(Ok)
    }

    /// Passes the frames that have been read to their calls. Fails if the connection is *finished*: it takes no more
    /// calls, and has none in flight.
    fn deliver(&mut self, pipeline: &mut Pipeline, now: Instant) -> Result<(), ConnectionError> {
        // The pipeline needs to know which requests are written, because only these can have a response.
        pipeline.sync_driver(self.socket.bytes_written);
        if let Some(reason) = pipeline.finished() {
            return Err(reason.clone());
        }
        pipeline.resume_stream(now);
        self.socket.deliver_frames(pipeline, now)
    }

    /// Unlocks the pipeline, and makes a late read. Returns `None` if the read has made progress, so that a new round
    /// has to begin. Otherwise, returns the pipeline, which is locked again.
    fn read_late<'s>(
        &mut self,
        shared: &'s Shared,
        mut pipeline: MutexGuard<'s, Pipeline>,
        now: Instant,
        cx: &mut Context<'_>,
    ) -> Result<Option<MutexGuard<'s, Pipeline>>, ConnectionError> {
        self.late_reads += 1;
        let progress = shared.take_progress(&mut pipeline);
        drop(pipeline);
        shared.report(progress, || now);
        if self.socket.poll_read(cx)?.is_ready() {
            return Ok(None);
        }
        let mut pipeline = shared.lock();
        // A read over TLS may also write, and the error of a timeout says whether the request was written.
        pipeline.sync_driver(self.socket.bytes_written);
        Ok(Some(pipeline))
    }

    /// Reads once, and writes.
    ///
    /// `expects_response` says whether a request that an earlier round has taken still waits for its response.
    fn poll_io(&mut self, may_read: bool, expects_response: bool, cx: &mut Context<'_>) -> PollStep {
        // Reads before it writes, so that nothing is written to a server that has closed the connection.
        let has_read = may_read && self.socket.poll_read(cx)?.is_ready();
        // A failed write ends the connection only when nothing more is read, since the server may have sent the reason.
        if !has_read && let Some(error) = self.socket.write_error.take() {
            return Poll::Ready(Err(error.into()));
        }
        // Bytes that no request has asked for are delivered before the next request is written. Otherwise, they would
        // be taken for the response to that request.
        if has_read && !expects_response {
            return Poll::Ready(Ok(()));
        }
        let has_written = self.socket.poll_write(cx).is_ready();
        if has_read || has_written { Poll::Ready(Ok(())) } else { Poll::Pending }
    }

    /// Sets the timer to `deadline` and polls it.
    fn poll_timer(&mut self, deadline: Option<Instant>, cx: &mut Context<'_>) -> Poll<()> {
        let Some(deadline) = deadline else { return Poll::Pending };
        let at = tokio::time::Instant::from_std(deadline);
        let timer = self.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep_until(at)));
        // A fired timer must be reset before it is polled again.
        if timer.deadline() != at || timer.is_elapsed() {
            timer.as_mut().reset(at);
        }
        timer.as_mut().poll(cx)
    }
}
