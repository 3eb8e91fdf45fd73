//! [`Driver`]: the future that runs a connection, from its first byte to the shutdown of its socket.
//!
//! Tasks that make calls never touch the socket. They put their requests into a shared state, the [`Pipeline`], and take
//! their responses from it. The driver moves the bytes between that state and the socket, in two phases:
//!
//! 1. It runs [`Rounds`], each of which delivers responses, times out calls, reads and writes. This goes on until a
//!    round returns the reason why the connection has ended, for example that the server has closed it.
//! 2. It fails the remaining calls with that reason, and shuts the socket down.
//!
//! Invariants:
//! - when the driver ends, for whatever reason, every call has ended;
//! - a driver that runs to its end shuts the socket down before it drops it.

mod batching;
mod rounds;
mod socket;
#[cfg(test)]
mod tests;

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite};

use super::{Arc, Pipeline, Shared};
use crate::client::error::ConnectionError;
use crate::shutdown::Shutdown;
use rounds::Rounds;
use socket::BufferedSocket;

/// Maximum number of rounds in one poll. After them, the driver yields to other tasks.
const ROUNDS_PER_POLL: usize = 32;

/// Moves the bytes of a [`Connection`](crate::client::Connection).
///
/// Calls make progress only while this future is polled, usually by a task of its own. It ends when the
/// connection is closed: with `Ok` if the last handle was dropped, otherwise with the error that closed the
/// connection. If the driver is dropped earlier, all calls on the connection fail.
#[must_use = "calls make progress only while the driver is polled"]
pub struct Driver<IO> {
    /// Has the socket.
    rounds: Rounds<IO>,
    /// Has the pipeline, and reports to the connection's pool.
    shared: Arc<Shared>,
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
        driver.rounds.batching.begin_poll();
        for _ in 0..ROUNDS_PER_POLL {
            if let Err(error) = ready!(driver.rounds.poll_next(&driver.shared, cx)) {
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
        Self { rounds: Rounds::new(BufferedSocket::new(io, max_frame)), shared, ending: None }
    }

    /// Treats a failed write as if it had sent all bytes that it was given.
    ///
    /// TLS, and any other writer that buffers, needs this: a failed write may have sent a part of its bytes,
    /// and a call must not be reported as not sent if the server may have seen it. The driver also flushes
    /// when there is nothing left to read, since TLS itself replies to some messages.
    pub fn assume_sent(mut self) -> Self {
        self.rounds.socket.assume_sent = true;
        self
    }

    /// Shuts down the socket of a connection whose calls have all ended, and then returns the driver's result.
    fn poll_shutdown(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), ConnectionError>> {
        if let Some((_, shutdown)) = &mut self.ending {
            ready!(shutdown.poll(Pin::new(&mut self.rounds.socket.io), cx));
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
            pipeline.sync_driver(self.rounds.socket.bytes_written);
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
        f.debug_struct("Driver").field("written", &self.rounds.socket.bytes_written).finish_non_exhaustive()
    }
}
