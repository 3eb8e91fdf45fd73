//! [`BufferedSocket`]: reads and writes the byte stream of a client's connection, and counts the written bytes.
//!
//! The [`Pipeline`] has the calls of the connection. Their encoded requests are moved to `output`, from where they are
//! written. Bytes that are read go to `reader`, and from there to the pipeline, one frame at a time.
//!
//! The count of written bytes decides whether a failed call is safe to retry: a request that is not completely written
//! cannot have been applied. So the count must never be too low. For example, a write of 100 bytes fails. A TCP socket
//! has then sent none of them. But TLS may have sent a part, so with `assume_sent` all 100 count as written.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Instant;

use tokio::io::{AsyncRead, AsyncWrite};

use super::{ConnectionError, Pipeline};
use crate::{FrameReader, WriteBuffer, frame_io};

pub(super) struct BufferedSocket<IO> {
    pub(super) io: IO,
    /// Whether `io` has buffers of its own, as TLS does, so that a failed write may have sent a part of its bytes.
    pub(super) assume_sent: bool,

    /// The bytes that have been read. Received frames are slices of this buffer.
    reader: FrameReader,
    /// Whether bytes have been read since [`Self::deliver_frames`] last ran.
    has_new_bytes: bool,

    /// The requests that are being written.
    pub(super) output: WriteBuffer,
    /// The total number of bytes written.
    pub(super) bytes_written: u64,
    /// Whether `io` may have bytes that only a flush sends.
    needs_flush: bool,
    /// The error of a failed write, after which nothing more is written. Reading goes on, since the server may have
    /// sent the reason before it closed the connection.
    pub(super) write_error: Option<io::Error>,
}

impl<IO: AsyncRead + AsyncWrite + Unpin> BufferedSocket<IO> {
    pub(super) fn new(io: IO, max_frame: usize) -> Self {
        Self {
            io,
            assume_sent: false,
            reader: FrameReader::new(max_frame),
            has_new_bytes: false,
            output: WriteBuffer::new(),
            bytes_written: 0,
            needs_flush: false,
            write_error: None,
        }
    }

    /// Reads once into `reader`. The end of the byte stream is an error.
    ///
    /// With `assume_sent`, this writes if there is nothing to read, and is then ready like [`Self::poll_write`].
    pub(super) fn poll_read(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), ConnectionError>> {
        match frame_io::poll_fill(&mut self.reader, Pin::new(&mut self.io), cx)? {
            Poll::Ready(0) => Poll::Ready(Err(ConnectionError::Closed { within_frame: self.reader.is_within_frame() })),
            Poll::Ready(_) => {
                self.has_new_bytes = true;
                Poll::Ready(Ok(()))
            }
            // TLS replies to some messages itself, for example to a request to renegotiate, but sends the reply only
            // with the next write or flush. The server may send no responses before it gets the reply.
            Poll::Pending if self.assume_sent => {
                self.needs_flush = true;
                self.poll_write(cx).map(Ok)
            }
            Poll::Pending => Poll::Pending,
        }
    }

    /// Passes the complete frames in the read buffer to the pipeline. Stops early if that pauses a stream, whose caller
    /// is too slow. The remaining frames then stay in the buffer for a later round.
    pub(super) fn deliver_frames(&mut self, pipeline: &mut Pipeline, now: Instant) -> Result<(), ConnectionError> {
        // Whether the last read has returned bytes, and these have not completed a frame so far.
        let mut is_partial = std::mem::take(&mut self.has_new_bytes);
        while pipeline.paused_stream().is_none() {
            match self.reader.next_frame() {
                Ok(Some(frame)) => pipeline.receive(frame, now)?,
                Ok(None) => break,
                Err(error) => {
                    pipeline.receive_bad_length(error, now)?;
                    self.reader.skip_frame();
                }
            }
            is_partial = false;
        }
        if is_partial && pipeline.paused_stream().is_none() {
            pipeline.receive_partial(now);
        } else if self.reader.is_within_frame() {
            // The next frame has begun in the same read in which the last one has ended.
            pipeline.forget_crash();
        }
        Ok(())
    }

    /// Writes `output`, and flushes. Is ready if this call has written the last of `output`, or has set `write_error`.
    /// Is pending if there was nothing to write, so that an idle connection does not keep its task busy.
    pub(super) fn poll_write(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if self.write_error.is_some() {
            return Poll::Pending;
        }
        let had_output = !self.output.is_empty();
        self.write_error = ready!(self.poll_write_and_flush(cx)).err();
        if had_output || self.write_error.is_some() { Poll::Ready(()) } else { Poll::Pending }
    }

    fn poll_write_and_flush(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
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
}
