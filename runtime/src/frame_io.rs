//! Reads and writes frames on byte streams, for clients and servers.
//!
//! Invariant: [`read_single`] reads no byte after the frame.

use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};

use crate::{Frame, FrameError, FrameReader, WriteBuffer};

/// Maximum number of slices in a vectored write.
const MAX_SLICES: usize = 64;

/// Reads once from the stream. Returns the number of bytes, which is 0 once the peer has closed the stream.
#[inline]
pub(crate) fn poll_fill(
    reader: &mut FrameReader,
    io: Pin<&mut impl AsyncRead>,
    cx: &mut Context<'_>,
) -> Poll<io::Result<usize>> {
    let mut buffer = ReadBuf::new(reader.spare());
    let count = match ready!(io.poll_read(cx, &mut buffer)) {
        Ok(()) => buffer.filled().len(),
        // TLS reports this error if the peer closes the connection without a `close_notify` alert. The length prefix
        // shows whether a frame was truncated, so the error is treated like a normal end of the stream.
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => 0,
        Err(error) => return Poll::Ready(Err(error)),
    };
    reader.advance(count);
    Poll::Ready(Ok(count))
}

/// Reads a single frame, for handshakes. The bytes after it may belong to another protocol. Bytes that were sent in
/// clear before the switch to TLS must never be taken for bytes that were sent after the switch.
pub(crate) async fn read_single(
    reader: &mut FrameReader,
    io: &mut (impl AsyncRead + Unpin),
) -> io::Result<Result<Frame, FrameError>> {
    // Reads only the length at first, which says how many bytes follow.
    let mut missing = size_of::<u32>();
    loop {
        io.read_exact(&mut reader.spare()[..missing]).await?;
        reader.advance(missing);
        if let Some(frame) = reader.next_frame().transpose() {
            return Ok(frame);
        }
        missing = reader.missing();
    }
}

/// Writes once, as many bytes as the stream accepts. Returns their number.
#[inline]
pub(crate) fn poll_write(
    buffer: &mut WriteBuffer,
    io: Pin<&mut impl AsyncWrite>,
    cx: &mut Context<'_>,
) -> Poll<io::Result<usize>> {
    let mut slices = [IoSlice::new(&[]); MAX_SLICES];
    let used = buffer.slices(&mut slices);
    let written = match &slices[..used] {
        // `write` is faster than `writev` for a single slice.
        [only] => io.poll_write(cx, only),
        offered => io.poll_write_vectored(cx, offered),
    };
    let count = ready!(written)?;
    if count == 0 {
        return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
    }
    buffer.consume(count);
    Poll::Ready(Ok(count))
}

/// Returns how many bytes [`poll_write`] passes to the stream.
#[cfg(feature = "connection")]
pub(crate) fn next_write_len(buffer: &WriteBuffer) -> usize {
    let mut slices = [IoSlice::new(&[]); MAX_SLICES];
    let used = buffer.slices(&mut slices);
    slices[..used].iter().map(|slice| slice.len()).sum()
}

/// Writes all bytes of the buffer, and flushes the stream.
pub(crate) async fn send(buffer: &mut WriteBuffer, io: &mut (impl AsyncWrite + Unpin)) -> io::Result<()> {
    while !buffer.is_empty() {
        poll_fn(|cx| poll_write(buffer, Pin::new(&mut *io), cx)).await?;
    }
    io.flush().await
}
