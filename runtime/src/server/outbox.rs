//! [`Outbox`]: the buffer between a service, which appends responses, and the connection, which writes them.
//!
//! A request gets either one response, or a *stream* of any number of responses. For a request with one response:
//!
//! | step | who calls it | [`ResponseState`] afterwards |
//! |--|--|--|
//! | [`OutboxState::begin_request`] | the connection | `Missing` |
//! | [`Outbox::answer`] encodes the response | the service | `Complete` |
//! | [`OutboxState::take_frames`] empties the buffer, to write it | the connection | `Taken` |
//!
//! The connection leaves the frames in the buffer until the service waits, the buffer is full, or no request is left to
//! handle. So several responses go into one write.
//!
//! Invariant: the service and the connection run in the same task, and neither holds the lock while it waits. So the
//! lock is uncontended.

use std::fmt;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

use super::failure::{ErrorReply, Failure};
use super::replies::Replies;
use super::request_memory::{self, Share};
use super::server_config::ServerConfig;
use crate::{
    Blob, Coded, DecodeError, DecodeErrorKind, DecodeLimits, Frame, FrameError, Message, Owned, Request, WriteBuffer,
};

/// A type that can be sent as a response: a message with a code, or an enum of such messages.
pub trait Reply: Sync {
    /// Appends the response to `out` as one frame.
    ///
    /// # Errors
    ///
    /// If the response is longer than a frame may be.
    fn push(&self, out: &mut WriteBuffer) -> Result<(), FrameError>;
}

impl<M: Message + Coded + Sync> Reply for M {
    fn push(&self, out: &mut WriteBuffer) -> Result<(), FrameError> {
        out.push(M::CODE, self)
    }
}

/// The responses that wait to be written to one client. A [`Service`] puts its frames here.
///
/// [`Service`]: super::Service
pub struct Outbox {
    state: Arc<Mutex<OutboxState>>,
    decode_limits: DecodeLimits,
}

impl Outbox {
    pub(super) fn new(config: &ServerConfig) -> Self {
        let state = OutboxState {
            frames: WriteBuffer::new(),
            max_len: config.write_buffer.max(1),
            waiting_handler: None,
            is_stream: false,
            response: ResponseState::Missing,
            memory: None,
        };
        Self { state: Arc::new(Mutex::new(state)), decode_limits: config.decode_limits }
    }

    /// Returns a second handle, with which the connection takes frames while the service has borrowed this handle.
    pub(super) fn second_handle(&self) -> Self {
        Self { state: Arc::clone(&self.state), decode_limits: self.decode_limits }
    }

    #[inline]
    pub(super) fn lock(&self) -> MutexGuard<'_, OutboxState> {
        // Poisoning is ignored, because a message that panics while it is encoded leaves the state unchanged.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Decodes a request within the connection's [`decode_limits`](ServerConfig::decode_limits).
    ///
    /// # Errors
    ///
    /// If the body is malformed or exceeds the limits, if other requests take the memory that the message needs, or if
    /// the operation is `bodyless` and the request has a body. Return the failure from the service: Riak sends the same
    /// error.
    pub fn decode<R: Request + Owned>(&self, request: &Frame) -> Result<R, Failure> {
        if R::OPERATION.bodyless && !request.body.is_empty() {
            return Err(DecodeError::new(DecodeErrorKind::InvalidTag, 0).into());
        }
        // A service that wraps another service may have decoded this request already. Its message is dropped by now, so
        // the memory that was reserved for that message is released.
        self.lock().memory = None;
        let (decoded, memory) = request_memory::decode(request, &self.decode_limits)?;
        if memory.is_some() {
            self.lock().memory = memory;
        }
        Ok(decoded)
    }

    /// Appends the only response to a request. An error that the service returns afterwards cannot be sent: it closes
    /// the connection.
    ///
    /// # Errors
    ///
    /// If the response is longer than a frame may be, or follows the last response. In the second case, the connection
    /// is closed as well.
    pub fn answer<A: Reply + ?Sized>(&mut self, response: &A) -> Result<(), Failure> {
        self.append(|out| response.push(out))
    }

    /// Appends a frame whose body is already encoded: the only response to a request, or, after
    /// [`Outbox::begin_stream`], any number of them. An error that the service returns afterwards closes the
    /// connection, as with [`Outbox::answer`]; in a stream it is sent as the last response.
    ///
    /// # Errors
    ///
    /// If the frame is longer than a frame may be, or follows the last response. In the second case, the connection is
    /// closed as well.
    pub fn frame(&mut self, code: u8, body: &Blob) -> Result<(), Failure> {
        self.append(|out| out.push_blob(code, body, &[]))
    }

    fn append(&mut self, encode: impl FnOnce(&mut WriteBuffer) -> Result<(), FrameError>) -> Result<(), Failure> {
        let mut state = self.lock();
        // Only `Replies` recognizes the last response of a stream, and it appends to the state directly.
        let is_last = !state.is_stream;
        state.append(is_last, encode)
    }

    /// Begins a stream of responses to a request.
    pub fn replies<R: Request>(&mut self) -> Replies<'_, R::Response> {
        self.begin_stream();
        Replies::for_stream(self, R::OPERATION)
    }

    /// Declares that the response is a stream, with any number of frames. A request that arrives before the end of the
    /// stream is an error ([`refuse_behind_stream`](ServerConfig::refuse_behind_stream)). So call this only for
    /// streaming operations, because clients pipeline other requests: see
    /// [`Operation::is_streamed`](crate::Operation::is_streamed).
    pub fn begin_stream(&mut self) {
        self.lock().is_stream = true;
    }

    /// Waits until the outbox contains fewer bytes than [`write_buffer`](ServerConfig::write_buffer). This applies the
    /// back-pressure of a client that does not read.
    pub async fn room(&mut self) {
        poll_fn(|cx| {
            let mut state = self.lock();
            if state.has_room() {
                return Poll::Ready(());
            }
            state.waiting_handler = Some(cx.waker().clone());
            Poll::Pending
        })
        .await;
    }
}

impl fmt::Debug for Outbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Outbox").field("bytes", &self.lock().frames.len()).finish_non_exhaustive()
    }
}

/// The state that the service and the connection share. The *current request* is the one that the service handles.
pub(super) struct OutboxState {
    /// The encoded responses, to the current request and to earlier ones.
    pub(super) frames: WriteBuffer,
    /// The number of bytes in `frames` at which the outbox is full: [`ServerConfig::write_buffer`].
    max_len: usize,
    /// The waker of a handler that waits in [`Outbox::room`].
    waiting_handler: Option<Waker>,
    /// Whether the current request gets a stream.
    pub(super) is_stream: bool,
    response: ResponseState,
    /// The memory that is reserved for the decoded message of the current request; `None` if the message is small.
    pub(super) memory: Option<Share>,
}

/// Where the last response to the current request is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ResponseState {
    /// The service has appended no response.
    Missing,
    /// The service has appended earlier responses of a stream, but not the last one.
    Open,
    /// It is in the outbox.
    Complete,
    /// The connection has taken it, so the client may have received it.
    Taken,
}

impl OutboxState {
    /// Makes the next request the current one.
    pub(super) fn begin_request(&mut self) {
        self.is_stream = false;
        self.response = ResponseState::Missing;
    }

    /// Appends the response that `encode` writes. `is_last` says whether it is the last response to the current
    /// request.
    pub(super) fn append(
        &mut self,
        is_last: bool,
        encode: impl FnOnce(&mut WriteBuffer) -> Result<(), FrameError>,
    ) -> Result<(), Failure> {
        // The client would take a further frame for the response to its next request.
        if self.has_last_response() {
            return Err(ErrorReply::new("a response was sent after the last one").and_close().into());
        }
        encode(&mut self.frames)?;
        self.response = if is_last { ResponseState::Complete } else { ResponseState::Open };
        Ok(())
    }

    /// Like [`OutboxState::append`], for a response that is already encoded.
    #[inline]
    pub(super) fn append_frame(&mut self, is_last: bool, frame: WriteBuffer) -> Result<(), Failure> {
        self.append(is_last, |frames| {
            frames.append(frame);
            Ok(())
        })
    }

    /// Moves all frames into the buffer `empty`. Returns the waker of a handler that waits for room, which the caller
    /// has to wake.
    pub(super) fn take_frames(&mut self, empty: &mut WriteBuffer) -> Option<Waker> {
        std::mem::swap(&mut self.frames, empty);
        if self.response == ResponseState::Complete {
            self.response = ResponseState::Taken;
        }
        self.waiting_handler.take()
    }

    pub(super) fn has_room(&self) -> bool {
        self.frames.len() < self.max_len
    }

    /// Reports whether the service has appended the last response to the current request.
    pub(super) fn has_last_response(&self) -> bool {
        matches!(self.response, ResponseState::Complete | ResponseState::Taken)
    }

    /// Reports whether the service has appended any response to the current request.
    pub(super) fn has_any_response(&self) -> bool {
        self.response != ResponseState::Missing
    }

    /// Reports whether the current request gets a stream whose end the client cannot have received yet. Until then, the
    /// client must not send its next request.
    pub(super) fn is_client_within_stream(&self) -> bool {
        self.is_stream && self.response != ResponseState::Taken
    }
}
