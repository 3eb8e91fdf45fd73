//! [`serve_connection`]: serves one connection, from its first frame to its close.
//!
//! Buffered requests are handled in order, one at a time. Responses are written when no complete request is buffered,
//! when the outbox is full, or while a handler waits. A panic of the service is reported to the client like any other
//! failure. Invariant: all responses are written before this side closes the connection.

use std::future::{Future, poll_fn};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep_until, timeout};

use super::failure::{ErrorReply, Failure};
use super::outbox::Outbox;
use super::request_memory::{Share, grow_share, overload_error};
use super::server_config::ServerConfig;
use super::service::Service;
use crate::shutdown::shut_down;
use crate::{DecodeLimits, Frame, FrameError, FrameReader, WriteBuffer, frame_io};

/// How long the server waits for the client to read the last response and to close its side.
///
/// Closing a socket that has unread input resets the connection, which can discard a response that is still in transit.
const LINGER_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a connection that shuts down waits for further bytes from its client.
///
/// If the server closed at once, a request in transit would get no response, and its client could not tell whether it
/// took effect.
const NEXT_REQUEST_TIMEOUT: Duration = Duration::from_millis(50);

/// A timer that is ready later than this shows that the program had no processor time, in which it could have received a
/// request. The connection then waits once more.
const MAX_TIMER_DELAY: Duration = Duration::from_millis(20);

/// How long a new connection that shuts down waits for its first request. Longer than [`NEXT_REQUEST_TIMEOUT`], because a
/// client connects to send a request, and may be busy with other connections first.
const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

/// How long a connection that shuts down accepts further requests from a client that sends without a pause.
const MAX_DRAIN_TIME: Duration = Duration::from_secs(1);

/// How long a connection that shuts down writes responses at once. After that, it holds responses back, so that callers
/// who wait for them send no further requests.
const HOLD_BACK_AFTER: Duration = Duration::from_millis(200);

/// Total time for which a connection waits for requests while it holds responses back. Short, because callers may have
/// short timeouts.
const MAX_HELD_BACK_WAIT: Duration = Duration::from_millis(200);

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
        io,
        reader: FrameReader::new(config.max_frame),
        memory: None,
        decode_limits: config.decode_limits,
        outbox: outbox.second_handle(),
        unwritten: WriteBuffer::new(),
        is_half_closed: false,
        first_request_until: Some(Instant::now() + FIRST_REQUEST_TIMEOUT),
        stopped_at: None,
        hold_back_timer: None,
        hold_back_time: Duration::ZERO,
        refuse_behind_stream: config.refuse_behind_stream,
        idle_timeout: ProgressTimeout::new(config.idle_timeout),
        write_timeout: ProgressTimeout::new(config.write_timeout),
    };
    // An I/O error leaves nothing to flush or to close.
    connection.serve(service, &mut outbox, pin!(stop)).await?;
    connection.close().await
}

/// The state of a connection: its byte stream and buffers.
struct ServedConnection<IO> {
    io: IO,
    reader: FrameReader,
    /// The share of the request memory that the current frame takes, if the frame is large.
    memory: Option<Share>,
    decode_limits: DecodeLimits,
    outbox: Outbox,
    /// Bytes taken from the outbox and not yet written.
    unwritten: WriteBuffer,
    /// Whether the client has closed its sending side. It may still read.
    is_half_closed: bool,
    /// Until when the connection waits for its first request if it shuts down; `None` after the first request.
    first_request_until: Option<Instant>,
    /// When the shutdown began.
    stopped_at: Option<Instant>,
    /// During a shutdown, responses are held back until this timer expires.
    hold_back_timer: Option<Pin<Box<Sleep>>>,
    /// Total time spent waiting for requests while responses were held back.
    hold_back_time: Duration,
    refuse_behind_stream: bool,
    /// Times out a client that sends nothing while it has no responses to read.
    idle_timeout: ProgressTimeout,
    /// Times out a client that reads nothing of `unwritten`.
    write_timeout: ProgressTimeout,
}

impl<IO: AsyncRead + AsyncWrite + Unpin> ServedConnection<IO> {
    /// Responds to requests until the client has closed its sending side, or the server has to close the connection.
    /// The outbox may still contain responses, or the error that closes the connection.
    async fn serve<S: Service>(
        &mut self,
        service: &S,
        outbox: &mut Outbox,
        mut stop: Pin<&mut impl Future<Output = ()>>,
    ) -> io::Result<()> {
        // The number of requests completed since the last wait for bytes.
        let mut completed = 0;
        let mut last_code = None;
        loop {
            let request = match self.reader.next_frame() {
                Ok(Some(request)) => request,
                Ok(None) if !grow_share(&mut self.memory, self.reader.needed(), &self.decode_limits) => {
                    if !self.refuse(service, None, &overload_error()) {
                        return Ok(());
                    }
                    self.reader.skip_frame();
                    continue;
                }
                Ok(None) => {
                    if !self.read_more(stop.as_mut(), completed).await? {
                        self.refuse_next_request(service, last_code);
                        return Ok(());
                    }
                    completed = 0;
                    continue;
                }
                // Riak closes the connection without a response.
                Err(error @ FrameError::Empty) => {
                    service.on_refused(None, &ErrorReply::new(error.to_string()).and_close());
                    return Ok(());
                }
                Err(error) => {
                    let error = ErrorReply::new(format!("Invalid message packet, reason: {error}"))
                        .nothing_applied()
                        .and_close();
                    self.refuse(service, None, &error);
                    return Ok(());
                }
            };
            self.first_request_until = None;
            last_code = Some(request.code);
            // Without this, pipelined requests with quick handlers would keep other tasks from running.
            tokio::task::coop::consume_budget().await;
            let stays_open = self.respond(service, request, outbox).await?;
            self.memory = None;
            completed += 1;
            let has_room = {
                let mut outbox = self.outbox.lock();
                outbox.memory = None;
                outbox.has_room()
            };
            if !stays_open {
                return Ok(());
            }
            if !has_room {
                self.flush().await?;
            }
        }
    }

    /// Responds to a request. Returns whether the connection stays open.
    async fn respond<S: Service>(&mut self, service: &S, request: Frame, outbox: &mut Outbox) -> io::Result<bool> {
        let code = request.code;
        #[cfg(feature = "connection")]
        let served = request.clone();
        self.outbox.lock().begin_request();
        let result = if service.serves(code) {
            self.call(service, request, outbox).await?
        } else {
            let failure = Failure::unknown_code(code);
            if let Failure::Error(error) = &failure {
                service.on_refused(Some(code), error);
            }
            Err(failure)
        };
        let error = match result {
            Ok(()) => return Ok(true),
            Err(Failure::Hangup) => return Ok(false),
            Err(Failure::Error(error)) => error,
        };
        #[cfg(feature = "connection")]
        let error = error.quote_unless_forwarded(&served);
        {
            let state = self.outbox.lock();
            // The error cannot be sent: the client would read a frame after the last response as the response to its
            // next request. After a complete stream the connection stays open. After a unary response it is closed, so
            // that the client notices that something went wrong.
            if state.has_last_response() {
                error.report_unsent(code);
                return Ok(state.is_stream && !error.close);
            }
        }
        let is_sent = self.push_error(&error, service, Some(code));
        // After the flag `shutting_down`, the client counts the requests behind this one as not processed.
        Ok(is_sent && !error.close && !error.flags.shutting_down)
    }

    /// Flushes the remaining responses and closes the connection.
    async fn close(mut self) -> io::Result<()> {
        self.flush().await?;
        if self.is_half_closed {
            shut_down(&mut self.io).await;
            return Ok(());
        }
        self.linger().await
    }

    /// Calls the service, and writes its responses while it runs. A client that sends another request during a stream
    /// gets an error, after which the connection is closed.
    async fn call<S: Service>(
        &mut self,
        service: &S,
        request: Frame,
        outbox: &mut Outbox,
    ) -> io::Result<Result<(), Failure>> {
        let code = request.code;
        // In an async block, so that a panic in `call` itself occurs while the future is polled, where it is caught.
        let mut call = pin!(async { service.call(request, outbox).await });
        poll_fn(|cx| {
            // The call is not polled again after a panic, and the outbox never holds part of a frame.
            let Ok(result) = catch_unwind(AssertUnwindSafe(|| call.as_mut().poll(cx))) else {
                // The program's panic hook has reported the panic.
                return Poll::Ready(Ok(Err(Failure::panicked())));
            };
            // A client must not send a request during a stream. Checked before the end of the stream is written: any
            // byte that has arrived by then was sent during the stream.
            let is_watched = self.refuse_behind_stream && self.outbox.lock().is_client_within_stream();
            let is_interrupted = is_watched && self.poll_interruption(cx)?.is_ready();
            if is_interrupted && self.reader.is_within_frame() {
                let error = ErrorReply::new("Cannot send another request while one is in progress").and_close();
                self.refuse(service, Some(code), &error);
                return Poll::Ready(Ok(Err(Failure::Hangup)));
            }
            if result.is_ready() {
                return result.map(Ok);
            }
            if is_interrupted {
                return Poll::Ready(Ok(Err(Failure::Hangup)));
            }
            if self.holds_back(cx) {
                let outbox = self.outbox.lock();
                // Responses are flushed nevertheless during a stream, and while a handler waits for room in the outbox.
                if !outbox.is_stream && outbox.has_room() {
                    return Poll::Pending;
                }
            }
            match self.poll_flush(cx) {
                Poll::Ready(Err(error)) => Poll::Ready(Err(error)),
                // A flush that makes room wakes the handler, so this returns `Pending` in either case.
                Poll::Ready(Ok(())) | Poll::Pending => Poll::Pending,
            }
        })
        .await
    }

    /// Is ready once the client has sent bytes after the current request, or has closed its sending side.
    ///
    /// A client can cancel a stream only by closing the connection. Until the next write, the server cannot distinguish
    /// that from a client that has closed its sending side only. Riak ends the stream in both cases.
    fn poll_interruption(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.reader.is_within_frame() { Poll::Ready(Ok(())) } else { self.poll_read(cx).map_ok(drop) }
    }

    /// Flushes responses and waits for bytes. Returns `false` if the connection has to be closed: the client has closed
    /// its sending side or was idle for too long, or the server shuts down and no bytes have arrived within
    /// [`NEXT_REQUEST_TIMEOUT`]. `completed` is the number of requests completed since the last wait.
    async fn read_more(&mut self, mut stop: Pin<&mut impl Future<Output = ()>>, completed: usize) -> io::Result<bool> {
        self.idle_timeout.reset();
        let started_at = Instant::now();
        let mut next_request = None;
        // A client that pipelines requests may have further requests in transit, so its responses are not held back at
        // once.
        if let Some(stopped) = self.stopped_at
            && self.hold_back_timer.is_none()
            && (completed == 1 || stopped.elapsed() >= HOLD_BACK_AFTER)
        {
            self.hold_back_timer = Some(Box::pin(sleep_until(stopped + MAX_DRAIN_TIME)));
        }
        // The limits are for further requests, not for the rest of a long request.
        let continues_request = completed == 0 && self.reader.is_within_frame();
        let has_waited_enough = self.hold_back_time >= MAX_HELD_BACK_WAIT;
        let filled = poll_fn(|cx| {
            let is_late = |stopped: Instant| has_waited_enough || stopped.elapsed() >= MAX_DRAIN_TIME;
            if !continues_request && self.stopped_at.is_some_and(is_late) {
                return Poll::Ready(Ok(false));
            }
            let flushed = !self.holds_back(cx) && self.poll_flush(cx)?.is_ready();
            if self.stopped_at.is_none() && stop.as_mut().poll(cx).is_ready() {
                self.stopped_at = Some(Instant::now());
            }
            if let Poll::Ready(count) = self.poll_read(cx)? {
                return Poll::Ready(Ok(count > 0));
            }
            if self.stopped_at.is_some() {
                let until = self.first_request_until.unwrap_or(started_at).max(started_at + NEXT_REQUEST_TIMEOUT);
                // Even if this time has passed, other tasks run and the socket is polled once more before the timer is
                // ready.
                let timer = next_request.get_or_insert_with(|| Box::pin(sleep_until(until.max(Instant::now()))));
                ready!(timer.as_mut().poll(cx));
                if timer.deadline().elapsed() < MAX_TIMER_DELAY {
                    return Poll::Ready(Ok(false));
                }
                timer.as_mut().reset(Instant::now() + NEXT_REQUEST_TIMEOUT);
                return timer.as_mut().poll(cx).map(|()| Ok(false));
            }
            // A client that still has responses to read is not idle.
            if flushed && self.idle_timeout.poll_expired(cx).is_ready() {
                return Poll::Ready(Ok(false));
            }
            Poll::Pending
        })
        .await;
        if self.hold_back_timer.is_some() && !continues_request {
            self.hold_back_time += started_at.elapsed();
        }
        filled
    }

    /// Refuses the request that may be in transit while the server closes the connection: its client takes the error
    /// for the response. Without a response, the client could not tell whether its request took effect.
    fn refuse_next_request<S: Service>(&mut self, service: &S, last_code: Option<u8>) {
        // Without flags, the client would take the refusal for an overload.
        if !self.is_half_closed && service.error_flags(last_code).is_some() {
            let mut error = overload_error();
            error.flags.shutting_down = true;
            self.push_error(&error, service, last_code);
        }
    }

    /// Reports whether responses are being held back because of the shutdown.
    fn holds_back(&mut self, cx: &mut Context<'_>) -> bool {
        self.hold_back_timer.as_mut().is_some_and(|until| until.as_mut().poll(cx).is_pending())
    }

    async fn flush(&mut self) -> io::Result<()> {
        poll_fn(|cx| self.poll_flush(cx)).await
    }

    /// Appends the error of a request that does not reach the service, and reports it to the service. Returns like
    /// [`push_error`](Self::push_error).
    fn refuse<S: Service>(&mut self, service: &S, code: Option<u8>, error: &ErrorReply) -> bool {
        service.on_refused(code, error);
        self.push_error(error, service, code)
    }

    /// Appends an error to the outbox. Returns false, and appends nothing, if there is no error frame or the error is
    /// too long for a frame.
    fn push_error(&mut self, error: &ErrorReply, service: &impl Service, code: Option<u8>) -> bool {
        let Some(frame) = service.error_frame(code) else { return false };
        error.push(frame, service.error_flags(code), &mut self.outbox.lock().frames).is_ok()
    }

    /// Reads into the reader's buffer, and returns the number of bytes: 0 once the client has closed its sending side.
    fn poll_read(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<usize>> {
        if self.is_half_closed {
            return Poll::Ready(Ok(0));
        }
        let count = ready!(frame_io::poll_fill(&mut self.reader, Pin::new(&mut self.io), cx))?;
        self.is_half_closed = count == 0;
        Poll::Ready(Ok(count))
    }

    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        loop {
            if self.unwritten.is_empty() {
                let mut state = self.outbox.lock();
                if state.frames.is_empty() {
                    break;
                }
                let handler = state.take_frames(&mut self.unwritten);
                drop(state);
                handler.into_iter().for_each(std::task::Waker::wake);
            }
            if frame_io::poll_write(&mut self.unwritten, Pin::new(&mut self.io), cx)?.is_pending() {
                return self.poll_blocked(cx);
            }
            self.write_timeout.reset();
        }
        if Pin::new(&mut self.io).poll_flush(cx)?.is_pending() {
            return self.poll_blocked(cx);
        }
        self.write_timeout.reset();
        Poll::Ready(Ok(()))
    }

    /// Fails once a write has been blocked for longer than [`write_timeout`](ServerConfig::write_timeout).
    fn poll_blocked(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.write_timeout.poll_expired(cx));
        let text = "the client read none of its responses within the write timeout";
        Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, text)))
    }

    /// Shuts down the sending side, then discards input until the client closes its side.
    async fn linger(&mut self) -> io::Result<()> {
        let drained = poll_fn(|cx| {
            ready!(Pin::new(&mut self.io).poll_shutdown(cx))?;
            let mut bytes = [0; 4096];
            loop {
                let mut buffer = ReadBuf::new(&mut bytes);
                ready!(Pin::new(&mut self.io).poll_read(cx, &mut buffer))?;
                if buffer.filled().is_empty() {
                    return Poll::Ready(Ok(()));
                }
            }
        });
        timeout(LINGER_TIMEOUT, drained).await.unwrap_or(Ok(()))
    }
}

/// A timeout for a client that makes no progress.
struct ProgressTimeout {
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
    fn poll_expired(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let Some(limit) = self.limit else { return Poll::Pending };
        self.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep(limit))).as_mut().poll(cx)
    }

    /// Stops the timer, because the client has made progress.
    fn reset(&mut self) {
        self.timer = None;
    }
}
