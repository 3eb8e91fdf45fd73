//! Responds to one request of a connection: calls the service, and turns its failure into an error for the client.
//!
//! The service appends its responses to a buffer, the [`Outbox`]. To *flush* is to write the outbox to the socket. That
//! happens whenever the service waits, so that the client of a stream gets each response without waiting for the end.
//!
//! | the service | the client gets | the connection |
//! |--|--|--|
//! | succeeds | its responses | goes on |
//! | fails, panics, returns without a response, or does not know the request | an error | goes on, unless the error says to close it |
//! | hangs up | no error | is closed |
//! | is streaming when the client sends more | an error, as from Riak | is closed |
//!
//! If the socket fails, a stream is dropped. Any other call runs to its end first, so that its work is not left half done.

use std::future::poll_fn;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use tokio::io::{AsyncRead, AsyncWrite};

use super::socket::Input;
use super::{Next, ServedConnection};
use crate::server::{ErrorReply, Failure, Outbox, Service};
use crate::{Frame, WriteBuffer};

impl<IO: AsyncRead + AsyncWrite + Unpin, S: Service> ServedConnection<'_, IO, S> {
    /// Responds to a request, and then makes room for the next one.
    pub(super) async fn serve_request(&mut self, request: Frame, outbox: &mut Outbox) -> io::Result<Next> {
        self.last_code = Some(request.code);
        self.drain.record_request();
        // Without this, pipelined requests with quick handlers would keep other tasks from running.
        tokio::task::coop::consume_budget().await;
        let next = self.respond(request, outbox).await?;

        // Releases the memory that was reserved for the request's frame and for its decoded message.
        self.frame_memory = None;
        let is_outbox_full = {
            let mut outbox = outbox.lock();
            outbox.memory = None;
            !outbox.has_room()
        };
        if is_outbox_full && next == Next::Continue {
            self.socket.flush().await?;
        }
        Ok(next)
    }

    /// Appends the responses to a request, or its error, to the outbox.
    async fn respond(&mut self, request: Frame, outbox: &mut Outbox) -> io::Result<Next> {
        let code = request.code;
        #[cfg(feature = "connection")]
        let served = request.clone();
        outbox.lock().begin_request();
        let result = if self.service.serves(code) {
            self.call_service(request, outbox).await?
        } else {
            let failure = Failure::unknown_code(code);
            if let Failure::Error(error) = &failure {
                self.service.on_refused(Some(code), error);
            }
            Err(failure)
        };
        let error = match result {
            Ok(()) if outbox.lock().has_any_response() => return Ok(Next::Continue),
            // The client would take the response to its next request for the response to this one.
            Ok(()) => ErrorReply::new(format!("the server's handler has not responded to the message code {code}")),
            Err(Failure::Hangup) => return Ok(Next::Close),
            Err(Failure::Error(error)) => error,
        };
        // If the error comes from another server, its text depends on whether that server got the same request.
        #[cfg(feature = "connection")]
        let error = error.quote_unless_forwarded(&served);
        Ok(self.fail_request(code, &error))
    }

    /// Runs the service until it returns. The outer error is that of the socket, and the inner one that of the request.
    async fn call_service(&mut self, request: Frame, outbox: &mut Outbox) -> io::Result<Result<(), Failure>> {
        let (service, code) = (self.service, request.code);
        // In an async block, so that a panic in `Service::call` itself occurs during a poll, where it is caught.
        let mut call = pin!(async { service.call(request, outbox).await });
        // Unwind safety: the call is not polled again after a panic, and the outbox never holds part of a frame. The
        // program's panic hook has reported the panic.
        let mut poll_call = |cx: &mut Context<'_>| {
            catch_unwind(AssertUnwindSafe(|| call.as_mut().poll(cx)))
                .unwrap_or_else(|_| Poll::Ready(Err(Failure::panicked())))
        };
        let mut has_returned = false;
        let result = poll_fn(|cx| {
            let result = poll_call(cx);
            has_returned = result.is_ready();
            self.after_poll_of_service(code, result, cx)
        })
        .await;
        if result.is_err() && !has_returned {
            let outbox = &self.socket.outbox;
            poll_fn(|cx| poll_without_socket(&mut poll_call, outbox, cx)).await;
        }
        result
    }

    /// Attends to the socket after a poll of the service. Returns the service's `result`, unless the client has
    /// interrupted a stream.
    fn after_poll_of_service(
        &mut self,
        code: u8,
        result: Poll<Result<(), Failure>>,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<Result<(), Failure>>> {
        match (self.poll_input_during_stream(cx)?, result) {
            // Also if the service has just returned: the end of its stream is not written yet, so these bytes were sent
            // during the stream.
            (Poll::Ready(Input::Bytes), _) => {
                let error = ErrorReply::new("Cannot send another request while one is in progress").and_close();
                self.refuse(Some(code), &error);
                Poll::Ready(Ok(Err(Failure::Hangup)))
            }
            (_, Poll::Ready(result)) => Poll::Ready(Ok(result)),
            // A client cancels a stream by closing the connection. Until the next write, that looks the same as a client
            // that has closed only its sending side. Riak ends the stream in both cases.
            (Poll::Ready(Input::End), Poll::Pending) => Poll::Ready(Ok(Err(Failure::Hangup))),
            (Poll::Pending, Poll::Pending) => {
                self.flush_while_service_waits(cx)?;
                Poll::Pending
            }
        }
    }

    /// Is ready if the client has sent anything during a stream. Is pending outside of a stream, and if the settings
    /// allow requests during streams.
    fn poll_input_during_stream(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Input>> {
        if !self.config.refuse_behind_stream || !self.socket.outbox.lock().is_client_within_stream() {
            return Poll::Pending;
        }
        // An earlier read may have returned bytes behind the stream's request.
        if self.socket.reader.is_within_frame() { Poll::Ready(Ok(Input::Bytes)) } else { self.socket.poll_read(cx) }
    }

    /// Flushes as much as the socket accepts now. During a shutdown, responses may be *held back* instead, so that a busy
    /// client stops sending further requests.
    fn flush_while_service_waits(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        if self.drain.holds_back_responses(cx) {
            let outbox = self.socket.outbox.lock();
            // A stream is flushed nevertheless, and so is a full outbox, since the service may be waiting for room.
            if !outbox.is_stream && outbox.has_room() {
                return Ok(());
            }
        }
        // An incomplete flush goes on at the next poll: the socket wakes this task when it accepts more.
        let _ = self.socket.poll_flush(cx)?;
        Ok(())
    }

    /// Sends the error of the current request, unless that request has its last response already.
    fn fail_request(&mut self, code: u8, error: &ErrorReply) -> Next {
        let outbox = self.socket.outbox.lock();
        if outbox.has_last_response() {
            // The error cannot be sent: the client would take it for the response to its next request.
            error.report_unsent(code);
            // After a single response, the connection is closed, so that the client notices that something went wrong.
            return if outbox.is_stream && !error.close { Next::Continue } else { Next::Close };
        }
        drop(outbox);
        self.send_error(Some(code), error)
    }
}

/// Runs a call after the socket has failed. Is ready when the call has returned, or is a stream, which may never end.
#[cold]
fn poll_without_socket(
    mut poll_call: impl FnMut(&mut Context<'_>) -> Poll<Result<(), Failure>>,
    outbox: &Outbox,
    cx: &mut Context<'_>,
) -> Poll<()> {
    let is_stream = || outbox.lock().is_stream;
    if is_stream() || poll_call(cx).is_ready() || is_stream() {
        return Poll::Ready(());
    }
    // The frames are discarded, so that the call does not wait for room in the outbox.
    let waiting_handler = outbox.lock().take_frames(&mut WriteBuffer::new());
    waiting_handler.into_iter().for_each(Waker::wake);
    Poll::Pending
}
