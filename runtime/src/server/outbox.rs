//! [`Outbox`] and [`Replies`]: collect the responses of handlers.
//!
//! The connection writes the outbox to the socket when a handler waits, and before it reads further requests. Several
//! responses thus go into one write. Invariant: only the task that serves the connection locks the outbox, and only
//! while it encodes a message, so that the lock is uncontended.

use std::fmt;
use std::future::poll_fn;
use std::marker::PhantomData;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

use super::failure::{ErrorReply, Failure};
use super::request_memory::{self, Share};
use super::server_config::ServerConfig;
use crate::operation::{Operation, StreamEnd};
use crate::wire::VARINT;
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
    shared: Arc<Mutex<OutboxState>>,
    decode_limits: DecodeLimits,
}

/// How far the response to the current request has come.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ResponseState {
    /// The last response has not been sent yet.
    Open,
    /// The last response is in the outbox, and no frame may follow it.
    Complete,
    /// The last response is being written, so that the client may have received it.
    Delivered,
}

/// The state that handlers and the connection share.
pub(super) struct OutboxState {
    /// Encoded responses.
    pub(super) out: WriteBuffer,
    /// Whether the response to the current request is a stream.
    pub(super) is_stream: bool,
    response: ResponseState,
    /// Number of bytes in `out` at which handlers have to wait: [`ServerConfig::write_buffer`].
    max_len: usize,
    /// The waker of a handler that waits for room.
    waker: Option<Waker>,
    /// The share of the request memory that the current request takes, if the request is large.
    pub(super) memory: Option<Share>,
}

impl OutboxState {
    /// Reports whether `out` is below its limit.
    pub(super) fn has_room(&self) -> bool {
        self.out.len() < self.max_len
    }

    /// Resets the state for another request.
    pub(super) fn begin(&mut self) {
        (self.is_stream, self.response) = (false, ResponseState::Open);
    }

    /// Reports whether the response to the current request is a stream, and the client cannot have received its end
    /// yet.
    pub(super) fn is_streaming(&self) -> bool {
        self.is_stream && self.response < ResponseState::Delivered
    }

    /// Reports whether the current request has its last response.
    pub(super) fn is_complete(&self) -> bool {
        self.response >= ResponseState::Complete
    }

    /// Appends the response that `push` writes. `last` says whether it is the last response to the request.
    fn append(
        &mut self,
        last: bool,
        push: impl FnOnce(&mut WriteBuffer) -> Result<(), FrameError>,
    ) -> Result<(), Failure> {
        if self.is_complete() {
            return Err(ErrorReply::new("a response was sent after the last one").and_close().into());
        }
        push(&mut self.out)?;
        if last {
            self.response = ResponseState::Complete;
        }
        Ok(())
    }

    /// Appends a response that is already encoded.
    fn append_frame(&mut self, last: bool, frame: WriteBuffer) -> Result<(), Failure> {
        self.append(last, |out| {
            out.append(frame);
            Ok(())
        })
    }

    /// Moves the encoded responses into `empty`, which is an empty buffer. Returns the waker of a handler that waits
    /// for room.
    pub(super) fn take(&mut self, empty: &mut WriteBuffer) -> Option<Waker> {
        std::mem::swap(&mut self.out, empty);
        // From now on, the client may receive the last response and send its next request.
        if self.response == ResponseState::Complete {
            self.response = ResponseState::Delivered;
        }
        self.waker.take()
    }
}

impl Outbox {
    pub(super) fn new(config: &ServerConfig) -> Self {
        let state = OutboxState {
            out: WriteBuffer::new(),
            is_stream: false,
            response: ResponseState::Open,
            max_len: config.write_buffer.max(1),
            waker: None,
            memory: None,
        };
        Self { shared: Arc::new(Mutex::new(state)), decode_limits: config.decode_limits }
    }

    /// Returns a second handle to the outbox, for the connection that writes it.
    pub(super) fn share(&self) -> Self {
        Self { shared: Arc::clone(&self.shared), decode_limits: self.decode_limits }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, OutboxState> {
        // Poisoning is ignored, because a message that panics while it is encoded leaves the state unchanged.
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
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
        // A service may have decoded the request before it passed the request on to another service. The message that
        // the first service decoded is dropped by now.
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
    /// connection, as with
    /// [`Outbox::answer`]; in a stream it is sent as the last response.
    ///
    /// # Errors
    ///
    /// If the frame is longer than a frame may be, or follows the last response. In the second case, the connection is
    /// closed as well.
    pub fn frame(&mut self, code: u8, body: &Blob) -> Result<(), Failure> {
        self.append(|out| out.push_blob(code, body, &[]))
    }

    fn append(&mut self, push: impl FnOnce(&mut WriteBuffer) -> Result<(), FrameError>) -> Result<(), Failure> {
        let mut state = self.lock();
        // The end of a stream is recorded by `Replies`.
        let last = !state.is_stream;
        state.append(last, push)
    }

    /// Begins a stream of responses to a request.
    pub fn replies<R: Request>(&mut self) -> Replies<'_, R::Response> {
        self.begin_stream();
        self.begin::<R>(None)
    }

    /// Begins a single response.
    pub(super) fn single_reply<R: Request>(&mut self) -> Replies<'_, R::Response> {
        self.begin::<R>(Some(WriteBuffer::new()))
    }

    fn begin<R: Request>(&mut self, single: Option<WriteBuffer>) -> Replies<'_, R::Response> {
        Replies { outbox: self, operation: R::OPERATION, has_ended: false, single, response: PhantomData }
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
            state.waker = Some(cx.waker().clone());
            Poll::Pending
        })
        .await;
    }
}

impl fmt::Debug for Outbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Outbox").field("bytes", &self.lock().out.len()).finish_non_exhaustive()
    }
}

/// The stream of responses to one request, which a streaming method sends to.
///
/// The client's call returns only with the first response. So a method that may have to wait for its data should send a
/// response at once, such as the current state or a response without values.
///
/// The stream ends when the method returns: the dispatcher then sends a frame that says so, see
/// [`StreamEnd`]. If the responses have a flag for the end, a response in which it is set ends the stream as well.
pub struct Replies<'o, A> {
    outbox: &'o mut Outbox,
    operation: &'static Operation,
    /// Whether a response has ended the stream.
    has_ended: bool,
    /// The encoded response to a request that gets a single response; `None` in a stream. It is empty until the handler
    /// sends the response. The response is then held back until the handler returns, because a second response is an
    /// error.
    single: Option<WriteBuffer>,
    response: PhantomData<fn(A)>,
}

impl<A: Reply> Replies<'_, A> {
    /// Sends a response. Then waits while [`write_buffer`](ServerConfig::write_buffer) bytes or more are buffered, so
    /// that a slow client delays the method instead of filling memory.
    ///
    /// The response is written only when the method waits, which `send` itself does not while the buffer has room. So
    /// move a long computation between two responses to [`spawn_blocking`](tokio::task::spawn_blocking).
    ///
    /// An error that the method returns after the last response is not sent.
    ///
    /// # Errors
    ///
    /// If the response is longer than a frame may be, or follows the last response. In the second case, the connection
    /// is closed as well. If the request gets a single response, a second response is an error too, and the client then
    /// gets only the error.
    pub async fn send(&mut self, response: &A) -> Result<(), Failure> {
        if self.has_ended {
            let text = format!("{}: a response was sent after the last one", self.operation.name);
            return Err(ErrorReply::new(text).and_close().into());
        }
        let mut frame = WriteBuffer::new();
        response.push(&mut frame)?;
        let is_last = self.is_last(&frame)?;
        if let Some(single) = &mut self.single {
            if !single.is_empty() {
                self.has_ended = true;
                return Err(several_responses(self.operation));
            }
            if !is_last {
                *single = frame;
                return Ok(());
            }
        }
        self.has_ended = is_last;
        self.outbox.lock().append_frame(is_last, frame)?;
        self.outbox.room().await;
        Ok(())
    }

    /// Reports whether an encoded response ends the stream.
    fn is_last(&self, frame: &WriteBuffer) -> Result<bool, Failure> {
        let mut slices = [std::io::IoSlice::new(&[]); 2];
        let is_last = |frame: &[u8]| match self.operation.stream_end(frame[4]) {
            Some(end) => Ok(end.is_last(&frame[crate::frame::HEADER..])?),
            None => Ok(false),
        };
        match frame.slices(&mut slices) {
            1 => is_last(&slices[0]),
            _ => is_last(&frame.to_vec()),
        }
    }
}

impl<A> Replies<'_, A> {
    /// Ends the stream, unless a response has ended it. Dispatchers call it when the method has succeeded.
    ///
    /// # Errors
    ///
    /// If a request that gets a single response got several responses or none.
    #[expect(clippy::unused_async, reason = "like `send`, so that it can wait in a later version")]
    pub async fn finish(self) -> Result<(), Failure> {
        let end = self.operation.stream_end(self.operation.response);
        match self.single {
            Some(single) if !single.is_empty() => {
                if self.has_ended {
                    return Err(several_responses(self.operation));
                }
                return self.outbox.lock().append_frame(true, single);
            }
            // Without a flag for the end, there is no frame that could be sent instead of a response.
            Some(_) if end.is_none_or(|end| end == StreamEnd::NO_FLAG) => {
                let text = format!("{}: the server's handler has not responded to it", self.operation.name);
                return Err(ErrorReply::new(text).into());
            }
            _ => {}
        }
        if let Some(end) = end
            && !self.has_ended
        {
            self.outbox.lock().append(true, |out| {
                out.write(self.operation.response, |body| body.tag(end.field << 3 | VARINT).varint(1))
            })?;
        }
        Ok(())
    }
}

/// Returns the error for several responses to a request that gets a single response.
#[cold]
fn several_responses(operation: &Operation) -> Failure {
    let text = format!("{}: there are several responses, and the request asks for a single one", operation.name);
    ErrorReply::new(text).into()
}

impl<A> fmt::Debug for Replies<'_, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replies")
            .field("operation", &self.operation.name)
            .field("ended", &self.has_ended)
            .finish_non_exhaustive()
    }
}
