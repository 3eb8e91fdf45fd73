//! [`serve_connection`]: serves one connection, from its first frame to its close.
//!
//! Requests are handled in order, one at a time. The service appends its responses to a buffer, the [`Outbox`]. To
//! *flush* is to write the outbox to the socket. That happens when no complete request is left, when the outbox is
//! full, and while the service waits. For example, if three requests arrive together and the service responds at once:
//!
//! ```text
//! read ── respond ── respond ── respond ── flush ── wait for more bytes
//! ```
//!
//! [`ServedSocket`] does the reading and writing. [`Drain`] decides how long a connection goes on after it is told to
//! shut down.
//!
//! Invariant: all responses are written before this side closes the connection.

mod drain;
mod socket;

use std::future::poll_fn;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite};

use super::failure::{ErrorReply, Failure};
use super::outbox::Outbox;
use super::request_memory::{Share, grow_share, overload_error};
use super::server_config::ServerConfig;
use super::service::Service;
use crate::{Frame, FrameError};
use drain::Drain;
use socket::{Input, ServedSocket};

/// Serves one connection over any byte stream until either side closes it.
///
/// Some errors close the connection. The server then waits up to 2 seconds for the client to read the last response.
/// [`ServerConfig::grace`] is not used. If the future is dropped, so is `io`.
///
/// If the service panics, the client gets an error, and the connection stays open. The connection is closed if the
/// service has no error frame, or has already responded to the request.
///
/// # Errors
///
/// If reading or writing fails, or writing makes no progress within [`ServerConfig::write_timeout`].
///
/// # Panics
///
/// Panics outside of a tokio runtime with timers, if the server closes the connection or the settings have timeouts.
pub async fn serve_connection<IO, S>(io: IO, service: &S, config: &ServerConfig) -> io::Result<()>
where
    IO: AsyncRead + AsyncWrite + Unpin + Send,
    S: Service,
{
    serve_connection_until(io, service, config, std::future::pending()).await
}

/// Serves one connection like [`serve_connection`], and shuts it down once `stop` is ready: it responds to the requests
/// that have arrived, then closes. It also responds to requests in transit, as long as no more than 50 ms pass between
/// their bytes. A stream continues to its end.
///
/// Use this for connections that no [`Server`](super::Server) accepts, such as connections over Unix sockets. Drop the
/// future to close the connection at once.
///
#[cfg_attr(unix, doc = "```")]
#[cfg_attr(not(unix), doc = "```ignore")]
/// use std::sync::Arc;
/// use std::time::Duration;
///
/// use riak_runtime::server::{ServerConfig, Service, serve_connection_until};
/// use tokio::net::UnixListener;
/// use tokio::sync::watch;
/// use tokio::task::JoinSet;
///
/// /// Serves until `stop` has the value true or no sender, and then for 30 seconds at most.
/// async fn serve(listener: UnixListener, service: Arc<impl Service>, mut stop: watch::Receiver<bool>) {
///     let mut connections = JoinSet::new();
///     loop {
///         let accepted = tokio::select! {
///             accepted = listener.accept() => accepted,
///             _ = stop.wait_for(|stop| *stop) => break,
///         };
///         let Ok((socket, _)) = accepted else {
///             // As when too many files are open.
///             tokio::time::sleep(Duration::from_millis(100)).await;
///             continue;
///         };
///         let (service, mut stop) = (Arc::clone(&service), stop.clone());
///         connections.spawn(async move {
///             let stopped = async { drop(stop.wait_for(|stop| *stop).await) };
///             serve_connection_until(socket, &service, &ServerConfig::new(), stopped).await
///         });
///         while connections.try_join_next().is_some() {}
///     }
///     let ended = async { while connections.join_next().await.is_some() {} };
///     let _ = tokio::time::timeout(Duration::from_secs(30), ended).await;
/// }
/// ```
///
/// # Errors
///
/// Fails as [`serve_connection`] does.
///
/// # Panics
///
/// Panics as [`serve_connection`] does.
pub async fn serve_connection_until<IO, S>(
    io: IO,
    service: &S,
    config: &ServerConfig,
    stop: impl Future<Output = ()> + Send,
) -> io::Result<()>
where
    IO: AsyncRead + AsyncWrite + Unpin + Send,
    S: Service,
{
    let mut outbox = Outbox::new(config);
    let mut connection = ServedConnection {
        service,
        config,
        socket: ServedSocket::new(io, outbox.second_handle(), config),
        drain: Drain::new(),
        frame_memory: None,
        last_code: None,
    };
    // An I/O error leaves nothing to flush or to close.
    connection.serve(&mut outbox, pin!(stop)).await?;
    connection.socket.close().await
}

struct ServedConnection<'a, IO, S> {
    service: &'a S,
    config: &'a ServerConfig,
    socket: ServedSocket<IO>,
    drain: Drain,
    /// The memory that is reserved for the frame that is being received or handled; `None` if the frame is small.
    frame_memory: Option<Share>,
    /// The message code of the latest request.
    last_code: Option<u8>,
}

/// What the connection does after a step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Next {
    Continue,
    Close,
}

impl<IO: AsyncRead + AsyncWrite + Unpin, S: Service> ServedConnection<'_, IO, S> {
    /// Responds to requests until the connection has to be closed. The outbox may then still contain frames.
    async fn serve(&mut self, outbox: &mut Outbox, mut stop: Pin<&mut impl Future<Output = ()>>) -> io::Result<()> {
        loop {
            let next = match self.socket.reader.next_frame() {
                Ok(Some(request)) => self.serve_request(request, outbox).await?,
                Ok(None) => self.receive_more(stop.as_mut()).await?,
                Err(error) => self.refuse_invalid_frame(&error),
            };
            if next == Next::Close {
                return Ok(());
            }
        }
    }

    // Responding to a request.

    /// Responds to a request, and then makes room for the next one.
    async fn serve_request(&mut self, request: Frame, outbox: &mut Outbox) -> io::Result<Next> {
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
            Ok(()) => return Ok(Next::Continue),
            Err(Failure::Hangup) => return Ok(Next::Close),
            Err(Failure::Error(error)) => error,
        };
        // If the error comes from another server, its text depends on whether that server got the same request.
        #[cfg(feature = "connection")]
        let error = error.quote_unless_forwarded(&served);
        Ok(self.fail_request(code, &error))
    }

    /// Runs the service until it returns, and flushes whenever it waits. The outer error is that of the socket, and the
    /// inner one that of the request.
    async fn call_service(&mut self, request: Frame, outbox: &mut Outbox) -> io::Result<Result<(), Failure>> {
        let (service, code) = (self.service, request.code);
        // In an async block, so that a panic in `Service::call` itself occurs during a poll, where it is caught.
        let mut call = pin!(async { service.call(request, outbox).await });
        poll_fn(|cx| {
            // Unwind safety: the call is not polled again after a panic, and the outbox never holds part of a frame.
            let Ok(result) = catch_unwind(AssertUnwindSafe(|| call.as_mut().poll(cx))) else {
                // The program's panic hook has reported the panic.
                return Poll::Ready(Ok(Err(Failure::panicked())));
            };
            // Checked even if the service has returned: the end of its stream is not written yet, so any byte that has
            // arrived was sent during the stream.
            match self.poll_input_during_stream(cx)? {
                Poll::Ready(Input::Bytes) => {
                    let error = ErrorReply::new("Cannot send another request while one is in progress").and_close();
                    self.refuse(Some(code), &error);
                    return Poll::Ready(Ok(Err(Failure::Hangup)));
                }
                // A client cancels a stream by closing the connection. Until the next write, that looks the same as a
                // client that has closed only its sending side. Riak ends the stream in both cases.
                Poll::Ready(Input::End) if result.is_pending() => return Poll::Ready(Ok(Err(Failure::Hangup))),
                Poll::Ready(Input::End) | Poll::Pending => {}
            }
            if result.is_pending() {
                self.flush_while_service_waits(cx)?;
            }
            result.map(Ok)
        })
        .await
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

    /// Flushes as much as the socket accepts now, unless the drain holds the responses back.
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

    // Waiting for a request.

    /// Flushes, and waits for further bytes of the next request. The wait ends with `Close` if the client has closed
    /// its sending side or was idle for too long, or if the drain is over.
    async fn receive_more(&mut self, mut stop: Pin<&mut impl Future<Output = ()>>) -> io::Result<Next> {
        // All connections share one limit for the memory of large frames. A frame that does not fit is skipped.
        let has_memory = grow_share(&mut self.frame_memory, self.socket.reader.needed(), &self.config.decode_limits);
        if !has_memory {
            self.socket.reader.skip_frame();
            return Ok(self.refuse(None, &overload_error()));
        }
        self.socket.idle_timeout.reset();
        let mut wait = self.drain.begin_wait(self.socket.reader.is_within_frame());
        let waiting = poll_fn(|cx| -> Poll<io::Result<Next>> {
            if self.drain.is_out_of_time(&wait) {
                return Poll::Ready(Ok(Next::Close));
            }
            let is_flushed = !self.drain.holds_back_responses(cx) && self.socket.poll_flush(cx)?.is_ready();
            self.drain.begin_if_stopped(stop.as_mut(), cx);
            match self.socket.poll_read(cx)? {
                Poll::Ready(Input::Bytes) => return Poll::Ready(Ok(Next::Continue)),
                Poll::Ready(Input::End) => {}
                Poll::Pending if self.drain.has_begun() => ready!(self.drain.poll_silence(&mut wait, cx)),
                Poll::Pending if is_flushed => ready!(self.socket.idle_timeout.poll_expired(cx)),
                // A client that still has responses to read is not idle.
                Poll::Pending => return Poll::Pending,
            }
            Poll::Ready(Ok(Next::Close))
        });
        let next = waiting.await?;
        self.drain.end_wait(&wait);
        if next == Next::Close {
            self.refuse_request_in_transit();
        }
        Ok(next)
    }

    // Errors. To *refuse* a request is to fail it without calling the service.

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

    /// Refuses a frame that is empty or too long.
    fn refuse_invalid_frame(&mut self, error: &FrameError) -> Next {
        if matches!(error, FrameError::Empty) {
            // Riak closes the connection without a response.
            self.service.on_refused(None, &ErrorReply::new(error.to_string()).and_close());
            return Next::Close;
        }
        let text = format!("Invalid message packet, reason: {error}");
        self.refuse(None, &ErrorReply::new(text).nothing_applied().and_close())
    }

    /// Sends an error just before the server closes the connection. If a request is in transit, its client takes the
    /// error for the response, and so learns that the request took no effect.
    fn refuse_request_in_transit(&mut self) {
        // Only a flag tells this error from an overload, and not every service has flags in its errors.
        if !self.socket.is_half_closed && self.service.error_flags(self.last_code).is_some() {
            let mut error = overload_error();
            error.flags.shutting_down = true;
            self.send_error(self.last_code, &error);
        }
    }

    /// Tells the service that a request is refused, and sends the error.
    fn refuse(&mut self, code: Option<u8>, error: &ErrorReply) -> Next {
        self.service.on_refused(code, error);
        self.send_error(code, error)
    }

    /// Appends an error to the outbox, in the format that the service has for requests with this `code`.
    ///
    /// If the service has no such format, or the error is too long for a frame, the request gets no response. The
    /// connection then has to be closed, because clients match responses to requests by their order.
    fn send_error(&mut self, code: Option<u8>, error: &ErrorReply) -> Next {
        let Some(format) = self.service.error_frame(code) else { return Next::Close };
        let is_sent = error.push(format, self.service.error_flags(code), &mut self.socket.outbox.lock().frames).is_ok();
        // After the flag `shutting_down`, the client counts its later requests as not processed, so none may be
        // handled.
        if is_sent && !error.close && !error.flags.shutting_down { Next::Continue } else { Next::Close }
    }
}
