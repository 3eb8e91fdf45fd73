//! [`Traced`]: wraps a connection, and counts the requests that the client writes to it. It can also print all frames,
//! which helps to find out why a run has failed.

use std::cell::Cell;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};

use riak_client::{AnyMessage, Frame};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::Instant;

/// How many characters of a message are printed.
const MAX_TEXT_LEN: usize = 200;

thread_local! {
    /// The number of the last connection; `None` unless connections are traced.
    static LAST_CONNECTION: Cell<Option<usize>> = const { Cell::new(None) };
}

/// Traces the connections that `run` opens.
pub(crate) fn with_trace(run: impl FnOnce()) {
    LAST_CONNECTION.set(Some(0));
    run();
    LAST_CONNECTION.set(None);
}

pub(crate) struct Traced<S> {
    stream: S,
    requests: RequestCounter,
    trace: Option<Trace>,
}

impl<S> Traced<S> {
    /// Wraps a connection to a node, in a run that has begun at `run_started_at`. Each request is added to `requests`.
    pub(crate) fn new(stream: S, node: usize, run_started_at: Instant, requests: Arc<AtomicUsize>) -> Self {
        LAST_CONNECTION.set(LAST_CONNECTION.get().map(|last| last + 1));
        let trace = LAST_CONNECTION.get().map(|number| Trace {
            name: format!("node {node} #{number}"),
            run_started_at,
            written: Vec::new(),
            read: Vec::new(),
        });
        if let Some(trace) = &trace {
            trace.print("opened");
        }
        Self { stream, requests: RequestCounter { count: requests, prefix: Vec::new(), bytes_left: 0 }, trace }
    }
}

struct RequestCounter {
    count: Arc<AtomicUsize>,
    /// The bytes of an incomplete length prefix.
    prefix: Vec<u8>,
    /// The bytes that the current frame lacks.
    bytes_left: usize,
}

impl RequestCounter {
    fn add(&mut self, mut bytes: &[u8]) {
        loop {
            let skipped = self.bytes_left.min(bytes.len());
            self.bytes_left -= skipped;
            let Some((byte, rest)) = bytes[skipped..].split_first() else { return };
            bytes = rest;
            self.prefix.push(*byte);
            if let Some(length) = self.prefix.first_chunk() {
                self.bytes_left = u32::from_be_bytes(*length) as usize;
                self.prefix.clear();
                self.count.fetch_add(1, Ordering::Relaxed);
            }
        }
    }
}

struct Trace {
    name: String,
    run_started_at: Instant,
    /// The bytes of incomplete frames in each direction.
    written: Vec<u8>,
    read: Vec<u8>,
}

impl Trace {
    fn print(&self, event: &str) {
        println!("  {:>9?}  {}  {event}", self.run_started_at.elapsed(), self.name);
    }

    fn print_complete_frames(&mut self) {
        while let Some(text) = take_frame(&mut self.written) {
            self.print(&format!("> {text}"));
        }
        while let Some(text) = take_frame(&mut self.read) {
            self.print(&format!("< {text}"));
        }
    }
}

impl Drop for Trace {
    fn drop(&mut self) {
        self.print("closed");
    }
}

/// Removes the first frame if it is complete, and returns it as text.
fn take_frame(bytes: &mut Vec<u8>) -> Option<String> {
    let len = usize::try_from(u32::from_be_bytes(*bytes.first_chunk()?)).ok()?;
    let (&code, body) = bytes.get(4..4 + len)?.split_first()?;
    let message = AnyMessage::decode(&Frame { code, body: body.to_vec().into() });
    bytes.drain(..4 + len);
    let text = message.map_or_else(|error| error.to_string(), |message| format!("{message:?}"));
    Some(format!("{len} bytes: {text:.MAX_TEXT_LEN$}"))
}

impl<S: AsyncRead + Unpin> AsyncRead for Traced<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(cx, buffer))?;
        if let Some(trace) = &mut self.trace {
            trace.read.extend(&buffer.filled()[before..]);
            trace.print_complete_frames();
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Traced<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let count = ready!(Pin::new(&mut self.stream).poll_write(cx, bytes))?;
        self.requests.add(&bytes[..count]);
        if let Some(trace) = &mut self.trace {
            trace.written.extend(&bytes[..count]);
            trace.print_complete_frames();
        }
        Poll::Ready(Ok(count))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
