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
//! This file has that loop, and sends errors. [`respond`] handles one request, and [`wait`] waits for the next one.
//! [`ServedSocket`] does the reading and writing. [`Drain`] decides how long a connection goes on after it is told to
//! shut down.
//!
//! Invariant: all responses are written before this side closes the connection.

mod drain;
mod respond;
mod socket;
mod wait;

use std::io;
use std::pin::{Pin, pin};

use tokio::io::{AsyncRead, AsyncWrite};

use super::failure::ErrorReply;
use super::outbox::Outbox;
use super::request_memory::Share;
use super::server_config::ServerConfig;
use super::service::Service;
use crate::FrameError;
use drain::Drain;
use socket::ServedSocket;

/// Serves one connection over any byte stream until either side closes it.
///
/// Some errors close the connection. The server then waits up to 2 seconds for the client to read the last response.
/// [`ServerConfig::grace`] is not used. If the future is dropped, so is `io`.
///
/// If the service panics, the client gets an error, and the connection stays open. The connection is closed if the
/// service has no error frame, or has already responded to the request. In the middle of a stream, this crate's client
/// closes the connection after any error.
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

    /// *Refuses* a request: sends an error without calling the service, which is only told about it.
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
