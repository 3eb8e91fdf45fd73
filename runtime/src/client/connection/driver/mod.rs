//! [`Driver`]: moves a connection's bytes between its socket and its pipeline.
//!
//! The driver takes all encoded requests in one swap of buffers and sends them with vectored writes, after a [`Pause`]
//! in which other tasks can add requests. It reads into one buffer, and received frames are slices of this buffer. All
//! frames of a read are delivered under one lock.
//!
//! Invariants: the pipeline is never locked during I/O or while wakers are called; when the driver ends, for
//! whatever reason, every call has ended. The byte stream is shut down before it is dropped.

#[cfg(test)]
mod tests;

use std::fmt;
use std::future::Future;
use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker, ready};
use std::time::{Duration, Instant};

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::Sleep;

use super::Arc;
use super::Shared;
use crate::client::clock::now;
use crate::client::error::ConnectionError;
use crate::shutdown::Shutdown;
use crate::{FrameReader, WriteBuffer, frame_io};

/// Maximum number of rounds of writing and reading in one poll. After them, the driver yields to other tasks.
const ROUNDS_PER_POLL: usize = 32;

/// Minimum number of requests that are written without a [pause](Pause): with so many requests, the cost of the system
/// call per request is small.
const FULL_BATCH: u64 = 16;

/// After this long without polling, the readiness of the socket may be stale: some programs block the runtime's thread
/// between calls.
const READINESS_TIMEOUT: Duration = Duration::from_millis(10);

/// Maximum number of reads between the moment when a deadline has passed and the timeout of its call.
///
/// These reads find responses that arrived before the deadline. Their number is limited so that a server that sends
/// without end cannot postpone a timeout for ever.
const MAX_LATE_READS: usize = 16;

/// Moves the bytes of a [`Connection`](crate::client::Connection).
///
/// Calls make progress only while this future is polled, usually by a task of its own. It ends when the
/// connection is closed: with `Ok` if the last handle was dropped, otherwise with the error that closed the
/// connection. If the driver is dropped earlier, all calls on the connection fail.
#[must_use = "calls make progress only while the driver is polled"]
pub struct Driver<IO> {
    io: IO,
    shared: Arc<Shared>,
    reader: FrameReader,
    output: WriteBuffer,
    pause: Pause,
    /// When the last round began.
    last_round_start: Instant,
    /// Total number of requests taken from the pipeline.
    requests_taken: u64,
    /// Total number of bytes written.
    bytes_written: u64,
    /// Whether bytes may have been written but not flushed.
    needs_flush: bool,
    /// Whether the bytes of a failed write count as sent. TLS encrypts more than the socket accepts at once, so a
    /// failed write may have sent a part of its bytes.
    assume_sent: bool,
    /// The error of a failed write. The driver returns this error only after it has read everything that the server has
    /// sent.
    write_error: Option<io::Error>,
    timer: Option<Pin<Box<Sleep>>>,
    /// Whether bytes have been read since the last round, and no frame has been delivered since.
    has_undelivered_read: bool,
    /// Number of reads since the driver found a deadline that had passed.
    late_reads: usize,
    /// Empty between rounds. It is a field so that its allocation is reused.
    wakers: Vec<Waker>,
    /// How the connection has ended, while the byte stream is being shut down.
    ending: Option<(Result<(), ConnectionError>, Shutdown)>,
}

/// The pause before a write, in which other tasks run.
///
/// On a runtime with several threads, a task that has just been woken runs next. The first of many callers therefore
/// wakes the driver before the other callers have added their requests. Without a pause, a write would send only one or
/// two requests.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pause {
    None,
    /// In progress until the driver is polled again.
    Begun,
    Over,
}

impl<IO: AsyncRead + AsyncWrite + Unpin> Driver<IO> {
    pub(crate) fn new(io: IO, shared: Arc<Shared>, max_frame: usize) -> Self {
        Self {
            io,
            shared,
            reader: FrameReader::new(max_frame),
            output: WriteBuffer::new(),
            pause: Pause::None,
            last_round_start: now(),
            requests_taken: 0,
            bytes_written: 0,
            needs_flush: false,
            assume_sent: false,
            write_error: None,
            timer: None,
            has_undelivered_read: false,
            late_reads: 0,
            wakers: Vec::new(),
            ending: None,
        }
    }

    /// Treats a failed write as if it had sent all bytes that it was given.
    ///
    /// TLS, and any other writer that buffers, needs this: a failed write may have sent a part of its bytes,
    /// and a call must not be reported as not sent if the server may have seen it. The driver also flushes
    /// when there is nothing left to read, since TLS itself replies to some messages.
    pub fn assume_sent(mut self) -> Self {
        self.assume_sent = true;
        self
    }

    /// Delivers received frames, expires deadlines, then writes and reads once. Returns `Ready` if there may be more to
    /// do.
    fn round(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), ConnectionError>> {
        let now = now();
        let time_since_round = now.saturating_duration_since(std::mem::replace(&mut self.last_round_start, now));
        // Disabled for loom, whose executions must not depend on the time.
        let may_be_stale = time_since_round >= READINESS_TIMEOUT && !cfg!(feature = "loom");
        let mut pipeline = self.shared.lock();
        pipeline.sync_driver(self.bytes_written);
        if let Some(reason) = pipeline.finished() {
            return Poll::Ready(Err(reason.clone()));
        }
        pipeline.resume_stream(now);
        let mut may_receive = pipeline.paused_stream().is_none();
        // Deliver the frames of the last read, and frames that were held back for a slow consumer.
        while may_receive {
            match self.reader.next_frame() {
                Ok(Some(frame)) => pipeline.receive(frame, now)?,
                Ok(None) => break,
                Err(error) => {
                    pipeline.receive_bad_length(error, now)?;
                    self.reader.skip_frame();
                }
            }
            self.has_undelivered_read = false;
            may_receive = pipeline.paused_stream().is_none();
        }
        if std::mem::take(&mut self.has_undelivered_read) && may_receive {
            pipeline.receive_partial(now);
        }
        let is_late = pipeline.is_timer_due(now);
        if is_late && may_receive && self.late_reads < MAX_LATE_READS {
            // The response may have arrived in time while this task was not polled.
            self.late_reads += 1;
            let progress = self.shared.take_progress(&mut pipeline);
            drop(pipeline);
            self.shared.report(progress, || now);
            if self.poll_read(cx)?.is_ready() {
                return Poll::Ready(Ok(()));
            }
            pipeline = self.shared.lock();
            // A read over TLS can write as well, and the error of a call that times out says whether its request was
            // written.
            pipeline.sync_driver(self.bytes_written);
        }
        self.late_reads = 0;
        pipeline.expire(now);
        let (mut begins_pause, requests_taken) = (false, self.requests_taken);
        if self.output.is_empty() && pipeline.has_output() {
            let requests = pipeline.in_flight.total();
            // With a single caller, no other request can follow.
            let is_batch_full = requests - self.requests_taken >= FULL_BATCH || pipeline.callers() < 2;
            if is_batch_full && !may_be_stale || self.pause == Pause::Over {
                self.requests_taken = requests;
                pipeline.take_output(&mut self.output);
                self.pause = Pause::None;
            } else if self.pause == Pause::None {
                (self.pause, begins_pause) = (Pause::Begun, true);
            }
        }
        // The rest of this round handles the changes that the driver has made itself, so they need no wake-up.
        let finished = pipeline.finished().is_some();
        let deadline = pipeline.next_deadline;
        let is_response_due = pipeline.in_flight.completed != requests_taken;
        let progress = self.shared.take_progress(&mut pipeline);
        pipeline.wakers.register_driver(cx.waker());
        pipeline.wakers.take_callers(&mut self.wakers);
        let stale_wakers = pipeline.wakers.take_discarded();
        drop(pipeline);
        drop(stale_wakers);
        // Reported before the callers are woken, so that the pool already counts the connection as free.
        self.shared.report(progress, || now);
        self.wakers.drain(..).for_each(Waker::wake);
        if begins_pause && may_be_stale {
            // `yield_now` makes the runtime poll its sockets before it polls this task again.
            let _ = pin!(tokio::task::yield_now()).poll(cx);
        } else if begins_pause {
            cx.waker().wake_by_ref();
        }
        if finished {
            return Poll::Ready(Ok(()));
        }

        // Reads before it writes, so that nothing is written to a server that has closed the connection.
        let has_read = may_receive && self.poll_read(cx)?.is_ready();
        if !has_read && let Some(error) = self.write_error.take() {
            return Poll::Ready(Err(error.into()));
        }
        // Frames that arrive while no response is outstanding are delivered before the next request is written. If they
        // were delivered later, they would be taken for the response to that request.
        if has_read && !is_response_due {
            return Poll::Ready(Ok(()));
        }
        if self.poll_write(cx).is_ready() || has_read {
            return Poll::Ready(Ok(()));
        }
        self.poll_timer(deadline, cx).map(Ok)
    }

    /// Writes the pending output. An error is returned only when there is nothing left to read, since the server may
    /// have sent the reason before it closed the connection.
    fn poll_write(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if self.write_error.is_some() {
            return Poll::Pending;
        }
        let had_output = !self.output.is_empty();
        match ready!(self.try_write(cx)) {
            Ok(()) if !had_output => return Poll::Pending,
            result => self.write_error = result.err(),
        }
        Poll::Ready(())
    }

    fn try_write(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.output.is_empty() {
            let result = ready!(frame_io::poll_write(&mut self.output, Pin::new(&mut self.io), cx));
            if result.is_err() && self.assume_sent {
                self.bytes_written += frame_io::next_write_len(&self.output) as u64;
            }
            self.bytes_written += result? as u64;
            self.needs_flush = true;
        }
        if self.needs_flush {
            ready!(Pin::new(&mut self.io).poll_flush(cx))?;
            self.needs_flush = false;
        }
        Poll::Ready(Ok(()))
    }

    /// Reads once. The next round delivers the frames.
    fn poll_read(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), ConnectionError>> {
        let count = match frame_io::poll_fill(&mut self.reader, Pin::new(&mut self.io), cx)? {
            Poll::Ready(count) => count,
            // TLS replies to some messages itself, for example to a request to renegotiate, but sends the reply only
            // with the next write or flush. The server may send no responses before it gets the reply.
            Poll::Pending if self.assume_sent => {
                self.needs_flush = true;
                return self.poll_write(cx).map(Ok);
            }
            Poll::Pending => return Poll::Pending,
        };
        if count == 0 {
            let within_frame = self.reader.is_within_frame();
            return Poll::Ready(Err(ConnectionError::Closed { within_frame }));
        }
        self.has_undelivered_read = true;
        Poll::Ready(Ok(()))
    }

    /// Shuts down the byte stream of a connection whose calls have all ended.
    fn poll_end(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), ConnectionError>> {
        if let Some((_, shutdown)) = &mut self.ending {
            ready!(shutdown.poll(Pin::new(&mut self.io), cx));
        }
        Poll::Ready(self.ending.take().map_or(Ok(()), |(result, _)| result))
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

impl<IO> Driver<IO> {
    /// Ends every call with `error`.
    fn fail(&self, error: &ConnectionError) {
        self.shared.with_pipeline(|pipeline| {
            pipeline.sync_driver(self.bytes_written);
            pipeline.fail_all(error);
        });
    }
}

impl<IO: AsyncRead + AsyncWrite + Unpin> Future for Driver<IO> {
    type Output = Result<(), ConnectionError>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let driver = self.get_mut();
        if driver.ending.is_some() {
            return driver.poll_end(cx);
        }
        if driver.pause == Pause::Begun {
            driver.pause = Pause::Over;
        }
        for _ in 0..ROUNDS_PER_POLL {
            if let Err(error) = ready!(driver.round(cx)) {
                driver.fail(&error);
                let result = match error {
                    ConnectionError::Stopped => Ok(()),
                    error => Err(error),
                };
                driver.ending = Some((result, Shutdown::default()));
                return driver.poll_end(cx);
            }
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    }
}

impl<IO> Drop for Driver<IO> {
    fn drop(&mut self) {
        self.fail(&ConnectionError::Stopped);
        self.shared.driver_dropped.close();
    }
}

impl<IO> fmt::Debug for Driver<IO> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Driver").field("written", &self.bytes_written).finish_non_exhaustive()
    }
}
