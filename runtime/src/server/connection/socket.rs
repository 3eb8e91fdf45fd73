//! [`ServedSocket`]: reads a client's requests from a byte stream, and writes the responses in the outbox to it.
//!
//! ```text
//! byte stream ── poll_read ──> reader, which splits the bytes into frames
//! byte stream <── poll_flush ── unwritten <── outbox, to which the service appends
//! ```

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, timeout};

use crate::server::{Outbox, ServerConfig};
use crate::shutdown::shut_down;
use crate::{FrameReader, WriteBuffer, frame_io};

/// How long the server waits for the client to read the last response and to close its side.
const LINGER_TIMEOUT: Duration = Duration::from_secs(2);

/// The byte stream of a connection, with its buffers and timeouts.
pub(super) struct ServedSocket<IO> {
    io: IO,
    pub(super) reader: FrameReader,
    pub(super) outbox: Outbox,
    /// Bytes that were taken from the outbox, and are not written yet.
    unwritten: WriteBuffer,
    /// Whether the client has closed its sending side. It may still read.
    pub(super) is_half_closed: bool,
    /// Times out a client that sends nothing. The connection runs it, because only the connection knows when it is
    /// waiting for a request.
    pub(super) idle_timeout: ProgressTimeout,
    /// Times out a client that reads none of its responses.
    write_timeout: ProgressTimeout,
}

/// The result of a read.
pub(super) enum Input {
    /// The reader has further bytes.
    Bytes,
    /// The client has closed its sending side.
    End,
}

impl<IO: AsyncRead + AsyncWrite + Unpin> ServedSocket<IO> {
    pub(super) fn new(io: IO, outbox: Outbox, config: &ServerConfig) -> Self {
        Self {
            io,
            reader: FrameReader::new(config.max_frame),
            outbox,
            unwritten: WriteBuffer::new(),
            is_half_closed: false,
            idle_timeout: ProgressTimeout::new(config.idle_timeout),
            write_timeout: ProgressTimeout::new(config.write_timeout),
        }
    }

    /// Reads once into the reader's buffer.
    pub(super) fn poll_read(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Input>> {
        if !self.is_half_closed {
            let count = ready!(frame_io::poll_fill(&mut self.reader, Pin::new(&mut self.io), cx))?;
            self.is_half_closed = count == 0;
        }
        Poll::Ready(Ok(if self.is_half_closed { Input::End } else { Input::Bytes }))
    }

    /// Writes all responses in the outbox, and flushes the byte stream.
    pub(super) async fn flush(&mut self) -> io::Result<()> {
        poll_fn(|cx| self.poll_flush(cx)).await
    }

    pub(super) fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        loop {
            if self.unwritten.is_empty() {
                let mut outbox = self.outbox.lock();
                if outbox.frames.is_empty() {
                    break;
                }
                let waiting_handler = outbox.take_frames(&mut self.unwritten);
                drop(outbox);
                waiting_handler.into_iter().for_each(Waker::wake);
            }
            if frame_io::poll_write(&mut self.unwritten, Pin::new(&mut self.io), cx)?.is_pending() {
                return self.poll_write_timeout(cx);
            }
            self.write_timeout.reset();
        }
        if Pin::new(&mut self.io).poll_flush(cx)?.is_pending() {
            return self.poll_write_timeout(cx);
        }
        self.write_timeout.reset();
        Poll::Ready(Ok(()))
    }

    /// Fails once a write has been blocked for longer than [`write_timeout`](ServerConfig::write_timeout).
    fn poll_write_timeout(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.write_timeout.poll_expired(cx));
        let text = "the client read none of its responses within the write timeout";
        Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, text)))
    }

    /// Writes the remaining responses, and closes the connection.
    pub(super) async fn close(&mut self) -> io::Result<()> {
        self.flush().await?;
        if self.is_half_closed {
            shut_down(&mut self.io).await;
            return Ok(());
        }
        // The client may still send. Closing a socket that has unread input resets the connection, which can discard a
        // response that is still in transit. So the client gets time to close its side first.
        timeout(LINGER_TIMEOUT, poll_fn(|cx| self.poll_linger(cx))).await.unwrap_or(Ok(()))
    }

    /// Shuts down the sending side, then discards input until the client closes its side.
    fn poll_linger(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.io).poll_shutdown(cx))?;
        let mut bytes = [0; 4096];
        loop {
            let mut buffer = ReadBuf::new(&mut bytes);
            ready!(Pin::new(&mut self.io).poll_read(cx, &mut buffer))?;
            if buffer.filled().is_empty() {
                return Poll::Ready(Ok(()));
            }
        }
    }
}

/// A timeout for a client that makes no progress.
pub(super) struct ProgressTimeout {
    /// `None` disables the timeout.
    limit: Option<Duration>,
    /// The running timer; `None` while the client makes progress.
    timer: Option<Pin<Box<Sleep>>>,
}

impl ProgressTimeout {
    fn new(limit: Option<Duration>) -> Self {
        Self { limit, timer: None }
    }

    /// Starts the timer unless it is running, and is ready once it has expired.
    pub(super) fn poll_expired(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let Some(limit) = self.limit else { return Poll::Pending };
        self.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep(limit))).as_mut().poll(cx)
    }

    /// Stops the timer, because the client has made progress.
    pub(super) fn reset(&mut self) {
        self.timer = None;
    }
}
