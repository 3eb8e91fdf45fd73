//! [`FrameStream`] and [`Responses`]: the responses of a streaming call.
//!
//! Invariant: dropping a stream before its end cancels its call; after its end or an error, a stream yields nothing
//! more. A stream whose last response was taken holds no connection.

use std::any::Any;
use std::fmt;
use std::future::Future;
use std::marker::PhantomData;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures_core::Stream;
use tokio::task::coop::consume_budget;

use super::call::{Origin, decode};
use super::clock::now;
use super::connection::{self, Handle, Ticket};
use super::error::{CallError, ConnectionError, RequestDigest};
use crate::operation::{Answer, Operation, StreamEnd};
use crate::{DecodeLimits, Frame};

/// The responses of a streaming call as undecoded frames, including the frame that marks the end. Created by
/// [`frames`](super::frames()) and by [`Responses::into_frames`].
///
/// A stream has its connection to itself until its last response is taken. If it is not polled, reading from the socket
/// stops once [`stream_buffer`](super::ConnectionConfig::stream_buffer) is full, and other calls on the connection
/// wait until they time out. Dropping the stream before its end closes the connection; a pool or cluster replaces the
/// connection.
///
/// ```no_run
/// use riak_runtime::client::{Call, CallError, frames};
/// use riak_runtime::{Blob, Request};
///
/// /// Passes responses on without decoding them, as a proxy does.
/// async fn pass_on<R: Request>(server: &impl Call, body: &Blob) -> Result<(), CallError> {
///     let mut responses = frames(server, R::OPERATION, body).await?;
///     while let Some(frame) = responses.next().await {
///         let frame = frame?;
///         println!("code {}, {} bytes", frame.code, frame.body.len());
///     }
///     Ok(())
/// }
/// ```
#[must_use = "a stream occupies its connection until it is dropped"]
pub struct FrameStream {
    /// The call and its connection; `None` once the last response was taken.
    call: Option<(connection::Arc<Handle>, Ticket)>,
    /// The first response, received before the stream is handed to the caller.
    pub(super) first_frame: Option<Frame>,
    decode_limits: DecodeLimits,
    /// A value that is dropped when the call ends, such as the guard of a pooled connection.
    guard: Option<Box<dyn Any + Send + Sync>>,
    /// The attempt of a cluster, until its outcome is known.
    attempt: Option<Box<StreamAttempt>>,
    /// The request, if the caller has passed it as an encoded body.
    request: Option<RequestDigest>,
    /// Whether the last poll was pending.
    is_pending: bool,
}

/// A cluster's attempt at a streaming call.
struct StreamAttempt {
    origin: Origin,
    operation: &'static Operation,
    observer: Arc<dyn StreamObserver>,
}

/// Learns how a stream ends, so that a cluster can judge the node that sends it.
pub(super) trait StreamObserver: Send + Sync {
    /// Records that the stream has ended, successfully or with an error that is not the caller's fault.
    fn stream_ended(&self, result: Result<(), &CallError>);

    /// Records that the caller has dropped the stream before its end, without having read an error.
    fn stream_dropped(&self);
}

impl FrameStream {
    pub(super) fn new(handle: connection::Arc<Handle>, ticket: Ticket) -> Self {
        let decode_limits = handle.config.decode_limits;
        let call = Some((handle, ticket));
        Self { call, first_frame: None, decode_limits, guard: None, attempt: None, request: None, is_pending: false }
    }

    /// Sets the request that the stream's error records.
    pub(super) fn with_request(mut self, request: RequestDigest) -> Self {
        self.request = Some(request);
        self
    }

    /// Sets the origin that the stream's errors name, and the observer of the stream's end.
    pub(super) fn with_attempt(
        mut self,
        origin: Origin,
        operation: &'static Operation,
        observer: Arc<impl StreamObserver + 'static>,
    ) -> Self {
        self.attempt = Some(Box::new(StreamAttempt { origin, operation, observer }));
        self
    }

    /// Adds the origin to an error. If `is_nodes_fault`, the node's circuit breaker counts the error.
    fn with_origin(&mut self, error: CallError, is_nodes_fault: bool) -> CallError {
        let Some(attempt) = self.attempt.take() else { return error };
        if is_nodes_fault {
            attempt.observer.stream_ended(Err(&error));
        }
        attempt.origin.error(error, attempt.operation)
    }

    /// Keeps a value until the call ends, then drops it. Used by implementations of [`Call`](super::Call) that pool
    /// connections or count calls.
    pub fn keeping(mut self, kept: impl Send + Sync + 'static) -> Self {
        if self.call.is_some() {
            self.guard = Some(Box::new((self.guard.take(), kept)));
        }
        self
    }

    /// Returns the length of the first response's body; 0 if it was taken already.
    pub(super) fn first_len(&self) -> usize {
        self.first_frame.as_ref().map_or(0, |frame| frame.body.len())
    }

    /// Waits for the first response and keeps it.
    #[expect(clippy::manual_async_fn, reason = "an `async fn` stores its arguments twice (rust-lang/rust#62958)")]
    pub(super) fn with_first_response(mut self) -> impl Future<Output = Result<Self, CallError>> + Send {
        async move {
            self.first_frame = self.next().await.transpose()?;
            Ok(self)
        }
    }

    /// Returns the only response to a unary call that has [begun](Self::with_first_response).
    pub(super) fn into_only_response(mut self) -> Result<Frame, CallError> {
        // A unary call that has begun has a response, so the error is for completeness.
        self.first_frame.take().ok_or(CallError::Lost(ConnectionError::Stopped))
    }

    fn poll_frame(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Frame, CallError>>> {
        if let Some(frame) = self.first_frame.take() {
            return Poll::Ready(Some(Ok(frame)));
        }
        let Some((handle, ticket)) = &self.call else {
            if let Some(attempt) = self.attempt.take() {
                attempt.observer.stream_ended(Ok(()));
            }
            return Poll::Ready(None);
        };
        // Without this, a caller that is slower than the server would keep other tasks, and its own timeout, from
        // running.
        ready!(pin!(consume_budget()).poll(cx));
        let (is_paused, result, is_over) = handle.shared.with_pipeline(|pipeline| {
            let is_paused = pipeline.is_paused(*ticket);
            let result = pipeline.poll_frame(*ticket, cx.waker());
            let is_over = match &result {
                Poll::Pending => false,
                Poll::Ready(Some(Ok(_))) => pipeline.free_if_complete(*ticket),
                Poll::Ready(_) => true,
            };
            (is_paused, result, is_over)
        });
        self.is_pending = result.is_pending();
        let result = ready!(result);
        if is_over {
            self.call = None;
            self.guard = None;
        }
        Poll::Ready(result.map(|frame| {
            frame.map_err(|mut error| {
                if let Some(request) = self.request {
                    request.record_in(&mut error);
                }
                // If reading was paused, the caller has polled the stream too late.
                let is_callers_fault = is_paused && matches!(error, CallError::Timeout { .. });
                self.with_origin(error, !is_callers_fault)
            })
        }))
    }

    /// Returns the next frame; `None` after the last frame and after an error.
    ///
    /// No frame is lost if the future is dropped.
    pub async fn next(&mut self) -> Option<Result<Frame, CallError>> {
        std::future::poll_fn(|cx| self.poll_frame(cx)).await
    }

    /// Cancels the call, which closes the connection unless the call is over.
    fn cancel(&mut self) {
        self.first_frame = None;
        if let Some((handle, ticket)) = self.call.take() {
            let now = now();
            handle.shared.with_pipeline(|pipeline| pipeline.cancel(ticket, now));
        }
        self.guard = None;
        // If the last poll was pending, it is unknown whether the node still responds, so nothing is recorded.
        if let Some(attempt) = self.attempt.take().filter(|_| !self.is_pending) {
            attempt.observer.stream_dropped();
        }
    }
}

impl Drop for FrameStream {
    fn drop(&mut self) {
        self.cancel();
    }
}

impl Stream for FrameStream {
    type Item = Result<Frame, CallError>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.get_mut().poll_frame(cx)
    }
}

impl fmt::Debug for FrameStream {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FrameStream").field("over", &self.call.is_none()).finish_non_exhaustive()
    }
}

/// The responses of a streaming call, decoded.
///
/// Implements [`Stream`]; [`Responses::next`] and [`Responses::all`] work without combinators. The stream has a
/// connection to itself, which is closed if the stream is dropped before its last response: see [`FrameStream`].
///
/// **On a single [`Connection`](super::Connection), make no other call while you read a stream.** The call waits for
/// the end of the stream. It times out if the rest of the stream does not fit into the
/// [`stream_buffer`](super::ConnectionConfig::stream_buffer), so the same loop may work with little data and fail with
/// more. Collect the responses first with [`Responses::all`], or use a pool.
///
#[cfg_attr(all(feature = "derive", feature = "server"), doc = "```")]
#[cfg_attr(not(all(feature = "derive", feature = "server")), doc = "```ignore")]
/// # use riak_runtime::RiakMessage;
/// # use riak_runtime::client::{CallExt, Connection};
/// # use riak_runtime::server::{Failure, Replies, Server, StreamHandler, streaming};
/// #[derive(Clone, Debug, Default, RiakMessage)]
/// #[riak(code = 232, response = CountResp, stream)]
/// struct CountReq {
///     #[riak(tag = 1)]
///     to: u32,
/// }
///
/// #[derive(Clone, Debug, Default, RiakMessage)]
/// #[riak(code = 233)]
/// struct CountResp {
///     #[riak(tag = 1)]
///     number: u32,
/// }
/// # struct Counter;
/// # impl StreamHandler<CountReq> for Counter {
/// #     async fn handle(&self, request: CountReq, replies: &mut Replies<'_, CountResp>) -> Result<(), Failure> {
/// #         for number in 1..=request.to {
/// #             replies.send(&CountResp { number }).await?;
/// #         }
/// #         Ok(())
/// #     }
/// # }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
/// # let address = listener.local_addr()?;
/// # tokio::spawn(Server::default().serve(listener, streaming(Counter)));
/// # let connection = Connection::connect(address).await?;
/// let mut responses = connection.call_stream(&CountReq { to: 3 }).await?;
/// let mut numbers = Vec::new();
/// while let Some(response) = responses.next().await {
///     numbers.push(response?.number);
/// }
/// assert_eq!(numbers, [1, 2, 3]);
/// # Ok(())
/// # }
/// ```
#[must_use = "a stream occupies its connection until it is dropped"]
pub struct Responses<A> {
    frames: FrameStream,
    operation: &'static Operation,
    response: PhantomData<fn() -> A>,
}

impl<A: Answer> Responses<A> {
    /// Decodes frames as responses of `operation`.
    pub fn new(frames: FrameStream, operation: &'static Operation) -> Self {
        Self { frames, operation, response: PhantomData }
    }

    /// Returns the next response; `None` after the last response and after an error. A response that cannot be decoded
    /// is an error and closes the connection.
    ///
    /// No response is lost if the future is dropped.
    pub async fn next(&mut self) -> Option<Result<A, CallError>> {
        std::future::poll_fn(|cx| self.poll_response(cx)).await
    }

    /// Collects all remaining responses.
    ///
    /// # Errors
    ///
    /// Returns the first error; the responses before it are dropped.
    pub async fn all(mut self) -> Result<Vec<A>, CallError> {
        let mut responses = Vec::new();
        while let Some(response) = self.next().await {
            responses.push(response?);
        }
        Ok(responses)
    }

    fn poll_response(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<A, CallError>>> {
        let response = match ready!(self.frames.poll_frame(cx)) {
            Some(Ok(frame)) => match decode(&frame, self.operation, &self.frames.decode_limits) {
                response if carries_no_response(self.operation, &frame, response.is_ok()) => {
                    // This was the last frame, so the stream has ended.
                    return self.frames.poll_frame(cx).map(|_| None);
                }
                response => response.map_err(|error| self.frames.with_origin(error, true)),
            },
            Some(Err(error)) => Err(error),
            None => return Poll::Ready(None),
        };
        if response.is_err() {
            // The rest of the stream is incomplete.
            self.frames.cancel();
        }
        Poll::Ready(Some(response))
    }
}

/// Reports whether a frame only ends its stream, and is not a response. If the responses have a flag for the end,
/// programs may wait for the response in which the flag is set. A frame with this flag alone is therefore a response,
/// unless the responses have required fields.
fn carries_no_response(operation: &Operation, frame: &Frame, is_decoded: bool) -> bool {
    let end = operation.stream_end(frame.code).filter(|end| !is_decoded || *end == StreamEnd::NO_FLAG);
    end.is_some_and(|end| end.is_alone(&frame.body))
}

impl<A> Responses<A> {
    /// Returns the remaining responses, undecoded.
    pub fn into_frames(self) -> FrameStream {
        self.frames
    }
}

impl<A: Answer> Stream for Responses<A> {
    type Item = Result<A, CallError>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.get_mut().poll_response(cx)
    }
}

impl<A> fmt::Debug for Responses<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Responses").field("operation", &self.operation.name).field("frames", &self.frames).finish()
    }
}
