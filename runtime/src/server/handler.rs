//! [`Handler`] and [`StreamHandler`]: services of one operation each, for requests without a generated server trait.
//!
//! Invariant: these services decode, respond and fail exactly like generated dispatchers.

use std::fmt;
use std::future::{Future, poll_fn};
use std::marker::PhantomData;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

use tokio::sync::mpsc;

use super::failure::Failure;
use super::outbox::Outbox;
use super::replies::Replies;
use super::service::Service;
use crate::operation::ErrorFrame;
use crate::{Coded, Frame, Owned, Request};

/// Responds to each request of one type with one message.
///
/// Functions and closures that return a future implement this trait. A type of your own can implement the trait for
/// several requests, whose handlers share its state:
///
#[cfg_attr(feature = "derive", doc = "```")]
#[cfg_attr(not(feature = "derive"), doc = "```ignore")]
/// use std::sync::Arc;
/// use std::sync::atomic::{AtomicU64, Ordering};
///
/// use riak_runtime::RiakMessage;
/// use riak_runtime::server::{Failure, Handler, Service, unary};
///
/// #[derive(Clone, Debug, Default, RiakMessage)]
/// #[riak(code = 232, response = StockResp)]
/// struct StoreReq(#[riak(tag = 1)] u64);
///
/// #[derive(Clone, Debug, Default, RiakMessage)]
/// #[riak(code = 233, response = StockResp)]
/// struct StockReq;
///
/// #[derive(Clone, Debug, Default, RiakMessage)]
/// #[riak(code = 234)]
/// struct StockResp(#[riak(tag = 1)] u64);
///
/// #[derive(Clone, Default)]
/// struct Shelf(Arc<AtomicU64>);
///
/// impl Handler<StoreReq> for Shelf {
///     async fn handle(&self, StoreReq(count): StoreReq) -> Result<StockResp, Failure> {
///         Ok(StockResp(self.0.fetch_add(count, Ordering::Relaxed) + count))
///     }
/// }
///
/// impl Handler<StockReq> for Shelf {
///     async fn handle(&self, _: StockReq) -> Result<StockResp, Failure> {
///         Ok(StockResp(self.0.load(Ordering::Relaxed)))
///     }
/// }
///
/// fn service() -> impl Service {
///     let shelf = Shelf::default();
///     (unary::<StoreReq, _>(shelf.clone()), unary::<StockReq, _>(shelf))
/// }
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not respond to `{R}`",
    note = "write a closure `|request: {R}| async move {{ … }}`, or implement `Handler<{R}>`"
)]
pub trait Handler<R: Request>: Send + Sync + 'static {
    /// Responds to a request. A failure is sent instead of a response.
    ///
    /// The future runs to its end even if the client cancels the call or disconnects. Only the end of a shutdown's
    /// [`grace`](super::ServerConfig::grace) drops it.
    fn handle(&self, request: R) -> impl Future<Output = Result<R::Response, Failure>> + Send;
}

impl<R, F, A> Handler<R> for F
where
    R: Request,
    F: Fn(R) -> A + Send + Sync + 'static,
    A: Future<Output = Result<R::Response, Failure>> + Send,
{
    fn handle(&self, request: R) -> impl Future<Output = Result<R::Response, Failure>> + Send {
        self(request)
    }
}

impl<R: Request, H: Handler<R>> Handler<R> for Arc<H> {
    fn handle(&self, request: R) -> impl Future<Output = Result<R::Response, Failure>> + Send {
        (**self).handle(request)
    }
}

/// Responds to each request of one type with a stream.
///
/// Closures that take a request and a [`Sender`](mpsc::Sender) for the responses, and return a future, implement this
/// trait: see [`streaming`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not respond to `{R}` with a stream",
    note = "write a closure `|request: {R}, responses: tokio::sync::mpsc::Sender<_>| async move {{ … }}` with the type \
            of the responses in place of `_`, or implement `StreamHandler<{R}>`"
)]
pub trait StreamHandler<R: Request>: Send + Sync + 'static {
    /// Sends the responses to a request. The stream ends when this method returns, or with a response that has the flag
    /// for the end. A failure is sent as the last frame.
    ///
    /// The future is dropped if the connection fails or the client closes it. [`Service::call`] says when the server
    /// notices that.
    fn handle(
        &self,
        request: R,
        replies: &mut Replies<'_, R::Response>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;
}

impl<R, F, A> StreamHandler<R> for F
where
    R: Request,
    F: Fn(R, mpsc::Sender<R::Response>) -> A + Send + Sync + 'static,
    A: Future<Output = Result<(), Failure>> + Send,
{
    async fn handle(&self, request: R, replies: &mut Replies<'_, R::Response>) -> Result<(), Failure> {
        // A closure cannot return a future that borrows an argument, so `replies` cannot be passed to it.
        let (sender, mut responses) = mpsc::channel(1);
        let mut call = pin!(self(request, sender));
        let mut result = None;
        loop {
            let response = poll_fn(|cx| {
                if result.is_none()
                    && let Poll::Ready(returned) = call.as_mut().poll(cx)
                {
                    if returned.is_err() {
                        responses.close();
                    }
                    result = Some(returned);
                }
                match responses.poll_recv(cx) {
                    // The closure has dropped the sender and has not returned yet.
                    Poll::Ready(None) if result.is_none() => Poll::Pending,
                    response => response,
                }
            });
            match response.await {
                Some(response) => replies.send(&response).await?,
                None => return result.unwrap_or(Ok(())),
            }
        }
    }
}

impl<R: Request, H: StreamHandler<R>> StreamHandler<R> for Arc<H> {
    fn handle(
        &self,
        request: R,
        replies: &mut Replies<'_, R::Response>,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        (**self).handle(request, replies)
    }
}

/// A service of one operation. Created by [`unary`] and [`streaming`].
pub struct OperationService<R, H, Kind> {
    handler: H,
    kind: PhantomData<fn(R) -> Kind>,
}

/// Marks an [`OperationService`] that sends one response to each request.
#[derive(Debug)]
pub enum Unary {}

/// Marks an [`OperationService`] that responds to each request with a stream.
#[derive(Debug)]
pub enum Streaming {}

/// Creates a service that responds to the requests of one type with a closure or another
/// [`Handler`]. A tuple of services serves the requests of all of them.
///
/// If the request asks for a stream, the client gets a stream with a single response.
///
/// ```
/// use riak_runtime::server::{Service, unary};
/// use riak_runtime::{Owned, Request};
///
/// /// Responds to each request with a default response.
/// fn stub<R: Request + Owned>() -> impl Service
/// where
///     R::Response: Default,
/// {
///     unary(|_: R| async { Ok(R::Response::default()) })
/// }
/// ```
pub fn unary<R: Request + Owned, H: Handler<R>>(handler: H) -> OperationService<R, H, Unary> {
    OperationService { handler, kind: PhantomData }
}

/// Creates a service that responds to the requests of one type with streams, by a closure or another [`StreamHandler`].
///
/// The stream ends when the closure's future has returned and all senders are dropped. An error that it returns is sent
/// after the responses. [`send`](mpsc::Sender::send) waits for a client that reads slowly. If the client cancels the
/// call, the future is dropped, and senders in other tasks fail.
///
/// A task that panics drops its sender, too, so that the client would take the stream for complete. Await the task's
/// [`JoinHandle`](tokio::task::JoinHandle) in the closure, and return an error if the task has failed.
///
/// If the request does not ask for a stream, or its operation has none, the handler has to send exactly one response.
///
#[cfg_attr(feature = "derive", doc = "```")]
#[cfg_attr(not(feature = "derive"), doc = "```ignore")]
/// use riak_runtime::RiakMessage;
/// use riak_runtime::server::{Service, streaming};
/// use tokio::sync::mpsc::Sender;
///
/// #[derive(Clone, Debug, Default, RiakMessage)]
/// #[riak(code = 1, response = CountResp, stream)]
/// struct CountReq(#[riak(tag = 1)] u32);
///
/// #[derive(Clone, Debug, Default, RiakMessage)]
/// #[riak(code = 2)]
/// struct CountResp(#[riak(tag = 1)] u32);
///
/// fn count() -> impl Service {
///     streaming(|CountReq(to): CountReq, responses: Sender<CountResp>| async move {
///         for number in 1..=to {
///             responses.send(CountResp(number)).await?;
///         }
///         Ok(())
///     })
/// }
/// ```
pub fn streaming<R: Request + Owned, H: StreamHandler<R>>(handler: H) -> OperationService<R, H, Streaming> {
    OperationService { handler, kind: PhantomData }
}

impl<R, H, Kind> fmt::Debug for OperationService<R, H, Kind> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OperationService").finish_non_exhaustive()
    }
}

impl<R: Request + Owned, H: Handler<R>> Service for OperationService<R, H, Unary> {
    fn serves(&self, code: u8) -> bool {
        code == <R as Coded>::CODE
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        R::OPERATION.error_frame()
    }

    fn error_flags(&self, _: Option<u8>) -> Option<u32> {
        R::OPERATION.error_flags
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        let message = outbox.decode::<R>(&request)?;
        let is_streamed = R::OPERATION.is_streamed(&request.body)?;
        let response = self.handler.handle(message).await?;
        if !is_streamed {
            return outbox.answer(&response);
        }
        // The request asks for a stream, so the client waits for the end of the stream.
        let mut replies = outbox.replies::<R>();
        replies.send(&response).await?;
        replies.finish().await
    }
}

impl<R: Request + Owned, H: StreamHandler<R>> Service for OperationService<R, H, Streaming> {
    fn serves(&self, code: u8) -> bool {
        code == <R as Coded>::CODE
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        R::OPERATION.error_frame()
    }

    fn error_flags(&self, _: Option<u8>) -> Option<u32> {
        R::OPERATION.error_flags
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        let message = outbox.decode::<R>(&request)?;
        let mut replies = if R::OPERATION.is_streamed(&request.body)? {
            outbox.replies::<R>()
        } else {
            Replies::for_single(outbox, R::OPERATION)
        };
        self.handler.handle(message, &mut replies).await?;
        replies.finish().await
    }
}
