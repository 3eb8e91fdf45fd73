//! [`Driver`]: the future that moves a connection's bytes between its socket and its pipeline.
//!
//! The [`Pipeline`] is the state that the driver shares with the *callers*, the tasks that make calls. Callers add
//! encoded requests to it, and take their responses from it. The driver works in *rounds*, until a round has to wait. A
//! round first updates the pipeline under its lock, and then does I/O without the lock. For example, for a single call:
//!
//! | round | in the pipeline | I/O |
//! |--|--|--|
//! | 1 | takes the request | writes it |
//! | 2 | | waits for the socket |
//! | 3 | | reads the response |
//! | 4 | delivers the response, and wakes the caller | waits |
//!
//! Invariants:
//! - the pipeline is never locked during I/O, or while a waker is called;
//! - when the driver ends, for whatever reason, every call has ended;
//! - a driver that runs to its end shuts the socket down before it drops it.

mod batching;
mod socket;
#[cfg(test)]
mod tests;

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};
use std::time::Instant;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::Sleep;

use super::{Arc, Pipeline, Shared};
use crate::client::clock::now;
use crate::client::error::ConnectionError;
use crate::shutdown::Shutdown;
use batching::{Batching, Decision};
use socket::BufferedSocket;

/// Maximum number of rounds in one poll. After them, the driver yields to other tasks.
const ROUNDS_PER_POLL: usize = 32;

/// Maximum number of *late reads* before a call times out.
///
/// A response may arrive in time while the driver is not polled. So a driver that finds a deadline in the past first
/// reads what has arrived. Without a maximum, a server that sends without end could postpone the timeout for ever.
const MAX_LATE_READS: usize = 16;

/// The result of a round or of its I/O. `Ready(Ok)` means that something has happened, so that another round follows.
/// An error ends the connection.
type PollStep = Poll<Result<(), ConnectionError>>;

/// Moves the bytes of a [`Connection`](crate::client::Connection).
///
/// Calls make progress only while this future is polled, usually by a task of its own. It ends when the
/// connection is closed: with `Ok` if the last handle was dropped, otherwise with the error that closed the
/// connection. If the driver is dropped earlier, all calls on the connection fail.
#[must_use = "calls make progress only while the driver is polled"]
pub struct Driver<IO> {
    socket: BufferedSocket<IO>,
    /// Has the pipeline, and reports to the connection's pool.
    shared: Arc<Shared>,
    batching: Batching,
    /// Fires when a call may be overdue.
    timer: Option<Pin<Box<Sleep>>>,
    /// The number of late reads in a row: see [`MAX_LATE_READS`].
    late_reads: usize,
    /// Empty between rounds. It is a field so that its allocation is reused.
    callers_to_wake: Vec<Waker>,
    /// Set while the socket is being shut down: why the connection has ended, and the shutdown in progress.
    ending: Option<(ConnectionError, Shutdown)>,
}

impl<IO: AsyncRead + AsyncWrite + Unpin> Future for Driver<IO> {
    type Output = Result<(), ConnectionError>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let driver = self.get_mut();
        if driver.ending.is_some() {
            return driver.poll_shutdown(cx);
        }
        driver.batching.begin_poll();
        for _ in 0..ROUNDS_PER_POLL {
            if let Err(error) = ready!(driver.round(cx)) {
                driver.fail_all_calls(&error);
                driver.ending = Some((error, Shutdown::default()));
                return driver.poll_shutdown(cx);
            }
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    }
}

impl<IO: AsyncRead + AsyncWrite + Unpin> Driver<IO> {
    pub(crate) fn new(io: IO, shared: Arc<Shared>, max_frame: usize) -> Self {
        let (socket, batching) = (BufferedSocket::new(io, max_frame), Batching::new(now()));
        Self { socket, shared, batching, timer: None, late_reads: 0, callers_to_wake: Vec::new(), ending: None }
    }

    /// Treats a failed write as if it had sent all bytes that it was given.
    ///
    /// TLS, and any other writer that buffers, needs this: a failed write may have sent a part of its bytes,
    /// and a call must not be reported as not sent if the server may have seen it. The driver also flushes
    /// when there is nothing left to read, since TLS itself replies to some messages.
    pub fn assume_sent(mut self) -> Self {
        self.socket.assume_sent = true;
        self
    }

    /// Runs one round. Its steps are in one function so that they share one lock of the pipeline.
    fn round(&mut self, cx: &mut Context<'_>) -> PollStep {
        let now = now();
        self.batching.begin_round(now);

        // 1. Deliver the frames that have been read.
        let mut pipeline = self.shared.lock();
        pipeline.sync_driver(self.socket.bytes_written);
        if let Some(reason) = pipeline.finished() {
            return Poll::Ready(Err(reason.clone()));
        }
        pipeline.resume_stream(now);
        self.socket.deliver_frames(&mut pipeline, now)?;
        // A stream is paused while its caller has too many responses left to take.
        let may_read = pipeline.paused_stream().is_none();

        // 2. Time out overdue calls, unless a late read finds more to deliver.
        if may_read && pipeline.is_timer_due(now) && self.late_reads < MAX_LATE_READS {
            self.late_reads += 1;
            let progress = self.shared.take_progress(&mut pipeline);
            drop(pipeline);
            self.shared.report(progress, || now);
            if self.socket.poll_read(cx)?.is_ready() {
                return Poll::Ready(Ok(()));
            }
            pipeline = self.shared.lock();
            // A read over TLS may also write, and the error of a timeout says whether the request was written.
            pipeline.sync_driver(self.socket.bytes_written);
        }
        self.late_reads = 0;
        pipeline.expire(now);

        // 3. Take new requests, unless earlier ones are still being written.
        let expects_response = pipeline.in_flight.completed != self.batching.requests_taken;
        let decision = if self.socket.output.is_empty() { self.batching.decide(&pipeline) } else { Decision::Wait };
        if decision == Decision::Take {
            self.batching.take(&mut pipeline, &mut self.socket.output);
        }
        let (is_finished, deadline) = (pipeline.finished().is_some(), pipeline.next_deadline);

        // 4. Unlock, which also reports to the pool and wakes the callers.
        pipeline.wakers.register_driver(cx.waker());
        self.shared.unlock(pipeline, &mut self.callers_to_wake, || now);
        if decision == Decision::Pause {
            self.batching.pause(cx);
        }

        // 5. Read and write, or else wait. For a finished connection, the next round returns the reason.
        if is_finished || self.poll_io(may_read, expects_response, cx)?.is_ready() {
            return Poll::Ready(Ok(()));
        }
        self.poll_timer(deadline, cx).map(Ok)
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

    /// Shuts down the socket of a connection whose calls have all ended, and then returns the driver's result.
    fn poll_shutdown(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), ConnectionError>> {
        if let Some((_, shutdown)) = &mut self.ending {
            ready!(shutdown.poll(Pin::new(&mut self.socket.io), cx));
        }
        match self.ending.take() {
            // `Stopped` means that the program has closed the connection.
            Some((ConnectionError::Stopped, _)) | None => Poll::Ready(Ok(())),
            Some((error, _)) => Poll::Ready(Err(error)),
        }
    }
}

impl<IO> Driver<IO> {
    fn fail_all_calls(&self, error: &ConnectionError) {
        self.shared.with_pipeline(|pipeline| {
            // The error of each call says whether its request was written.
            pipeline.sync_driver(self.socket.bytes_written);
            pipeline.fail_all(error);
        });
    }
}

impl<IO> Drop for Driver<IO> {
    fn drop(&mut self) {
        self.fail_all_calls(&ConnectionError::Stopped);
        self.shared.driver_dropped.close();
    }
}

impl<IO> fmt::Debug for Driver<IO> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Driver").field("written", &self.socket.bytes_written).finish_non_exhaustive()
    }
}
