//! [`Server`]: accepts connections until it is shut down.
//!
//! Invariant: the future of [`Server::serve`] owns the tasks of all connections, so that none of them outlives it.

#[cfg(feature = "tls-no-provider")]
mod tls;

use std::future::{Future, poll_fn, ready};
use std::io;
use std::net::SocketAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{self, Context, Poll};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Sleep;

use super::connection::serve_connection_until;
use super::server_config::ServerConfig;
use super::service::Service;
use crate::keepalive::keep_alive;
#[cfg(feature = "tls-no-provider")]
use crate::tls::ServerTls;

/// Delay after a failed accept that concerns more than one connection, such as a lack of file descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_secs(1);

/// Maximum number of connections that are accepted during a shutdown: the length of a listener's queue.
const MAX_QUEUED_CONNECTIONS: usize = 1024;

/// The maximum number of unsent bytes in a socket's buffer, if there is a write timeout. Enough to keep the socket busy
/// until the next write.
///
/// By default, a socket becomes writable again only when a third of its buffer is free, which may take more than a
/// megabyte: a slow client would look like a client that has stopped reading.
#[cfg(any(target_os = "android", target_os = "linux"))]
const MAX_UNSENT_BYTES: u32 = 128 * 1024;

/// `EPROTO` on Linux, which [`io::ErrorKind`] has no name for.
const PROTOCOL_ERROR: i32 = 71;

/// Accepts TCP connections and serves each in a task of its own. TCP keepalive detects clients that have vanished.
///
/// A server runs until its [`ServerHandle`] shuts it down. See the [module](super) for an example.
#[derive(Debug)]
pub struct Server {
    config: ServerConfig,
    handle: ServerHandle,
    #[cfg(feature = "tls-no-provider")]
    tls: Option<ServerTls>,
}

/// A handle to shut a [`Server`] down.
///
/// Clones refer to the same server; dropping a handle does nothing.
#[derive(Clone, Debug)]
pub struct ServerHandle {
    stop: watch::Sender<bool>,
    connections: Arc<AtomicUsize>,
}

impl ServerHandle {
    /// Stops accepting connections, except for connections in the listener's queue. Each connection responds to the
    /// requests that have arrived or are in transit, and then closes. A stream continues to its end, unless its handler
    /// observes [`stopped`](Self::stopped). [`Server::serve`] returns when all connections have closed. After
    /// [`grace`](ServerConfig::grace), it closes the remaining connections and drops their handlers. The server cannot
    /// interrupt a handler that blocks its thread, and waits for such a handler.
    ///
    /// A connection waits for requests in transit until its client has sent nothing for 50 ms, and for a second at most,
    /// unless a long request is still arriving.
    ///
    /// To stop at once, drop the future of [`Server::serve`].
    pub fn shut_down(&self) {
        self.stop.send_replace(true);
    }

    /// Waits until the server is shut down. The handler of an endless stream can end the stream then, so that the
    /// shutdown does not wait for it. It returns an error, because `Ok(())` tells the client that the data is complete:
    ///
    /// ```
    /// use riak_runtime::Request;
    /// use riak_runtime::server::{ErrorReply, Failure, Replies, ServerHandle, StreamHandler};
    ///
    /// /// Sends a response each second.
    /// struct Clock(ServerHandle);
    ///
    /// impl<R: Request> StreamHandler<R> for Clock {
    ///     async fn handle(&self, _: R, replies: &mut Replies<'_, R::Response>) -> Result<(), Failure> {
    ///         let second = std::time::Duration::from_secs(1);
    ///         while tokio::time::timeout(second, self.0.stopped()).await.is_err() {
    ///             replies.send(&R::Response::default()).await?;
    ///         }
    ///         Err(ErrorReply::new("the server is shutting down").retryable().into())
    ///     }
    /// }
    /// ```
    pub async fn stopped(&self) {
        // Cannot fail, because `self` owns the sender.
        let _ = self.stop.subscribe().wait_for(|stop| *stop).await;
    }

    /// Returns the number of open connections.
    #[must_use]
    pub fn connections(&self) -> usize {
        self.connections.load(Ordering::Relaxed)
    }
}

impl Default for Server {
    fn default() -> Self {
        Self::new(ServerConfig::default())
    }
}

impl Server {
    /// Creates a server. It serves once [`Server::serve`] is called and polled.
    #[must_use]
    pub fn new(config: ServerConfig) -> Self {
        let (stop, _) = watch::channel(false);
        Self {
            config,
            handle: ServerHandle { stop, connections: Arc::default() },
            #[cfg(feature = "tls-no-provider")]
            tls: None,
        }
    }

    /// Returns a handle that can shut the server down.
    #[must_use]
    pub fn handle(&self) -> ServerHandle {
        self.handle.clone()
    }

    /// Serves all connections with one service until the server is shut down. If the
    /// future is dropped, all connections close at once.
    ///
    /// A panic of the service fails only its own request, as [`serve_connection`](super::serve_connection) describes.
    ///
    /// A failed accept is reported as an event of `tracing` with the target `riak`, if the feature `tracing` is on. If
    /// the error concerns one connection, such as a client that has already disconnected, the level is `DEBUG`, and the
    /// server goes on. For any other error, such as too many open files, the level is `WARN`, and accepting resumes
    /// after a second. A connection that fails later, for example by a timeout, is reported with the level `DEBUG`.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime with timers and IO. Also panics if `service` is a tuple with a service that
    /// would never get a request, because earlier services serve all of its message codes.
    pub async fn serve<S: Service>(self, listener: TcpListener, service: S) {
        if let Some(code) = service.unreachable_code() {
            panic!("two handlers serve requests with message code {code}: give each type of request its own code");
        }
        let service = Arc::new(service);
        self.serve_with(listener, move |_| Arc::clone(&service)).await;
    }

    /// Serves each connection with a service of its own, which can hold state of the connection. `service` creates it
    /// from the client's address. Otherwise like [`Server::serve`].
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime with timers and IO.
    #[cfg_attr(not(feature = "tls-no-provider"), expect(unused_mut, reason = "only TLS changes it"))]
    pub async fn serve_with<S: Service>(
        mut self,
        listener: TcpListener,
        mut service: impl FnMut(SocketAddr) -> S + Send,
    ) {
        #[cfg(feature = "tls-no-provider")]
        if let Some(tls) = self.tls.take() {
            let handle = self.handle();
            let open = move |socket, peer| {
                let (tls, handle, service) = (tls.clone(), handle.clone(), service(peer));
                async move { Ok((tls.accept(socket, handle.stopped()).await?, service)) }
            };
            return self.serve_listener(listener, open).await;
        }
        self.serve_opened(listener, move |socket, peer| ready(Ok((socket, service(peer))))).await;
    }

    /// Serves connections that need a setup first, such as a login. `open` gets each socket with the client's address,
    /// and returns the byte stream to serve and its service. Otherwise like [`Server::serve`].
    ///
    /// Connections are set up concurrently. A connection is closed if `open` returns an error, takes longer than the
    /// [`idle_timeout`](ServerConfig::idle_timeout), or is still running when the server shuts down.
    ///
    /// With [`handshake`](super::handshake()), clients change to TLS by one request and authenticate
    /// by another, as in Riak:
    ///
    #[cfg_attr(all(feature = "derive", feature = "tls-no-provider"), doc = "```")]
    #[cfg_attr(not(all(feature = "derive", feature = "tls-no-provider")), doc = "```ignore")]
    /// use std::sync::Arc;
    ///
    /// use riak_runtime::RiakMessage;
    /// use riak_runtime::server::{ErrorReply, Failure, Server, Service, handshake};
    /// use tokio::net::{TcpListener, TcpStream};
    /// use tokio_rustls::TlsAcceptor;
    ///
    /// #[derive(Clone, Debug, Default, RiakMessage)]
    /// #[riak(code = 232, response = StartTls)]
    /// struct StartTls;
    ///
    /// #[derive(Clone, Default, RiakMessage)]
    /// #[riak(code = 233, response = LoginResp)]
    /// struct LoginReq {
    ///     #[riak(tag = 1)]
    ///     user: String,
    ///     #[riak(tag = 2, secret)]
    ///     password: String,
    /// }
    ///
    /// #[derive(Clone, Debug, Default, RiakMessage)]
    /// #[riak(code = 234)]
    /// struct LoginResp;
    ///
    /// async fn serve(listener: TcpListener, tls: TlsAcceptor, service: Arc<impl Service>) {
    ///     let open = move |mut socket: TcpStream, _| {
    ///         let (tls, service) = (tls.clone(), Arc::clone(&service));
    ///         async move {
    ///             handshake(&mut socket, "TLS comes first", |_: StartTls| async { Ok(StartTls) }).await?;
    ///             let mut secured = tls.accept(socket).await?;
    ///             let login = handshake(&mut secured, "log in first", log_in).await?;
    ///             println!("{} has logged in", login.user);
    ///             Ok((secured, service))
    ///         }
    ///     };
    ///     Server::default().serve_opened(listener, open).await;
    /// }
    ///
    /// async fn log_in(login: LoginReq) -> Result<LoginResp, Failure> {
    ///     if login.user == "ada" && login.password == "1815" {
    ///         return Ok(LoginResp);
    ///     }
    ///     Err(ErrorReply::new("the user or the password is wrong").into())
    /// }
    /// ```
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime with timers and IO, and for a server with a certificate (`Server::tls`), because
    /// `open` gets the socket before any TLS handshake.
    pub async fn serve_opened<IO, S, F>(
        self,
        listener: TcpListener,
        mut open: impl FnMut(TcpStream, SocketAddr) -> F + Send,
    ) where
        IO: AsyncRead + AsyncWrite + Unpin + Send + 'static,
        S: Service,
        F: Future<Output = io::Result<(IO, S)>> + Send + 'static,
    {
        #[cfg(feature = "tls-no-provider")]
        assert!(self.tls.is_none(), "`serve_opened` does not use the certificate of `Server::tls`: use `serve_with`");
        let (handle, limit) = (self.handle(), self.config.idle_timeout);
        let open = move |socket, peer| wait_for_setup(open(socket, peer), handle.clone(), limit);
        self.serve_listener(listener, open).await;
    }

    /// Serves the connections of a listener. `open` sets each connection up, and fails if the server shuts down
    /// meanwhile.
    async fn serve_listener<IO, S, F>(self, listener: TcpListener, open: impl FnMut(TcpStream, SocketAddr) -> F + Send)
    where
        IO: AsyncRead + AsyncWrite + Unpin + Send + 'static,
        S: Service,
        F: Future<Output = io::Result<(IO, S)>> + Send + 'static,
    {
        let handle = self.handle();
        let accept = move |cx: &mut Context<'_>| match listener.poll_accept(cx) {
            // Tokio may report a connection in the listener's queue late. During a shutdown, the server does not wait
            // for it, and accepts connections directly.
            Poll::Pending if *handle.stop.borrow() => accept_waiting(&listener),
            accepted => accepted,
        };
        self.serve_accepted(accept, open).await;
    }

    /// Serves the connections that `accept` returns. Drops `accept`, and with it the listener, before waiting for the
    /// connections to end.
    async fn serve_accepted<IO, S, F>(
        self,
        mut accept: impl FnMut(&mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> + Send,
        mut open: impl FnMut(TcpStream, SocketAddr) -> F + Send,
    ) where
        IO: AsyncRead + AsyncWrite + Unpin + Send + 'static,
        S: Service,
        F: Future<Output = io::Result<(IO, S)>> + Send + 'static,
    {
        let mut stop = pin!(self.handle.stopped());
        let mut tasks = JoinSet::new();
        // The delay before the next accept, after an accept has failed.
        let mut delay: Option<Pin<Box<Sleep>>> = None;
        let mut has_failed = false;
        loop {
            let accepted = poll_fn(|cx| {
                if stop.as_mut().poll(cx).is_ready() {
                    return Poll::Ready(None);
                }
                while let Poll::Ready(Some(_)) = tasks.poll_join_next(cx) {}
                if self.is_full(&tasks) {
                    return Poll::Pending;
                }
                if let Some(sleep) = &mut delay {
                    task::ready!(sleep.as_mut().poll(cx));
                    delay = None;
                }
                accept(cx).map(Some)
            });
            match accepted.await {
                None => break,
                Some(Ok(accepted)) => {
                    has_failed = false;
                    self.spawn_connection(accepted, &mut open, &mut tasks);
                }
                Some(Err(error)) => {
                    has_failed = true;
                    let concerns_one = concerns_one_connection(&error);
                    report_accept_error(&error, concerns_one);
                    if !concerns_one {
                        delay = Some(Box::pin(tokio::time::sleep(ACCEPT_RETRY_DELAY)));
                    }
                }
            }
        }
        // Connections in the listener's queue may have sent requests already, so they are accepted as well. After a
        // failed accept, the next accept would most likely fail too.
        for _ in 0..MAX_QUEUED_CONNECTIONS {
            if has_failed || self.is_full(&tasks) {
                break;
            }
            match poll_fn(|cx| Poll::Ready(accept(cx))).await {
                Poll::Ready(Ok(accepted)) => self.spawn_connection(accepted, &mut open, &mut tasks),
                Poll::Ready(Err(error)) if concerns_one_connection(&error) => {}
                _ => break,
            }
        }
        drop(accept);
        // Limited, because a client may never read and a handler may never return.
        let ended = async { while tasks.join_next().await.is_some() {} };
        let _ = tokio::time::timeout(self.config.grace, ended).await;
        // Waits until the remaining tasks are dropped, because the program may then close resources that their handlers
        // use.
        tasks.shutdown().await;
    }

    /// Reports whether the server has reached its maximum number of connections.
    fn is_full(&self, tasks: &JoinSet<()>) -> bool {
        !tasks.is_empty() && self.config.max_connections.is_some_and(|max| tasks.len() >= max)
    }

    /// Spawns the task of an accepted connection. Its error is only reported, because it affects no other connection.
    fn spawn_connection<IO, S, F>(
        &self,
        (socket, peer): (TcpStream, SocketAddr),
        open: &mut impl FnMut(TcpStream, SocketAddr) -> F,
        tasks: &mut JoinSet<()>,
    ) where
        IO: AsyncRead + AsyncWrite + Unpin + Send + 'static,
        S: Service,
        F: Future<Output = io::Result<(IO, S)>> + Send + 'static,
    {
        // Fails only if the connection has ended already.
        let _ = socket.set_nodelay(true);
        keep_alive(&socket);
        #[cfg(any(target_os = "android", target_os = "linux"))]
        if self.config.write_timeout.is_some() {
            // Fails only if the connection has ended already.
            let _ = socket2::SockRef::from(&socket).set_tcp_notsent_lowat(MAX_UNSENT_BYTES);
        }
        // A panic of `open` concerns one client. The panic hook has reported it.
        let Ok(opening) = catch_unwind(AssertUnwindSafe(|| open(socket, peer))) else { return };
        let (config, counted) = (self.config.clone(), ConnectionCount::new(self.handle.clone()));
        // Boxed, so that tokio's code for tasks is compiled once, not for each service.
        let connection: Pin<Box<dyn Future<Output = ()> + Send>> = Box::pin(async move {
            let result = match opening.await {
                Ok((io, service)) => serve_connection_until(io, &service, &config, counted.0.stopped()).await,
                Err(error) => Err(error),
            };
            if let Err(error) = result {
                report_connection_error(&error);
            }
        });
        tasks.spawn(connection);
    }
}

/// Waits for the setup of a connection, at most for `limit`. Fails once the server shuts down.
async fn wait_for_setup<T>(
    opening: impl Future<Output = io::Result<T>>,
    server: ServerHandle,
    limit: Option<Duration>,
) -> io::Result<T> {
    let opening = unless_stopped(opening, server.stopped());
    match limit {
        Some(limit) => tokio::time::timeout(limit, opening).await?,
        None => opening.await,
    }
}

/// Waits for a step of a connection's setup. Fails once `shutdown` is ready.
pub(crate) async fn unless_stopped<T>(
    step: impl Future<Output = io::Result<T>>,
    shutdown: impl Future<Output = ()>,
) -> io::Result<T> {
    let (mut step, mut shutdown) = (pin!(step), pin!(shutdown));
    poll_fn(|cx| match step.as_mut().poll(cx) {
        Poll::Pending => shutdown.as_mut().poll(cx).map(|()| Err(io::Error::other("the server is shutting down"))),
        result @ Poll::Ready(_) => result,
    })
    .await
}

/// Accepts a connection from the listener's queue directly, without tokio's readiness.
fn accept_waiting(listener: &TcpListener) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
    let (socket, peer) = match socket2::SockRef::from(listener).accept() {
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Poll::Pending,
        accepted => accepted?,
    };
    let peer = peer.as_socket().ok_or(io::ErrorKind::AddrNotAvailable)?;
    socket.set_nonblocking(true)?;
    Poll::Ready(Ok((TcpStream::from_std(socket.into())?, peer)))
}

/// Reports whether an accept failed because of the accepted connection, so that the next accept may succeed at once.
fn concerns_one_connection(error: &io::Error) -> bool {
    use io::ErrorKind as Kind;
    // On Linux, `accept` also returns pending network errors of the new socket.
    let has_matching_kind = matches!(
        error.kind(),
        Kind::ConnectionAborted
            | Kind::ConnectionReset
            | Kind::ConnectionRefused
            | Kind::Interrupted
            | Kind::HostUnreachable
            | Kind::NetworkUnreachable
            | Kind::NetworkDown
    );
    has_matching_kind || (cfg!(target_os = "linux") && error.raw_os_error() == Some(PROTOCOL_ERROR))
}

/// Reports a failed accept to tracing, if the feature is on.
#[cfg_attr(not(feature = "tracing"), expect(unused_variables, reason = "only tracing uses them"))]
fn report_accept_error(error: &io::Error, concerns_one: bool) {
    #[cfg(feature = "tracing")]
    if concerns_one {
        tracing::debug!(target: "riak", %error, "a connection could not be accepted");
    } else {
        tracing::warn!(target: "riak", %error, "no connection can be accepted: the next attempt is in 1 s");
    }
}

/// Reports a failed connection to tracing, if the feature is on.
#[cfg_attr(not(feature = "tracing"), expect(unused_variables, reason = "only tracing uses them"))]
fn report_connection_error(error: &io::Error) {
    #[cfg(feature = "tracing")]
    tracing::debug!(target: "riak", %error, "a connection has failed");
}

/// Counts a connection as open until this is dropped.
struct ConnectionCount(ServerHandle);

impl ConnectionCount {
    fn new(server: ServerHandle) -> Self {
        server.connections.fetch_add(1, Ordering::Relaxed);
        Self(server)
    }
}

impl Drop for ConnectionCount {
    fn drop(&mut self) {
        self.0.connections.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(all(test, feature = "tracing"))]
mod tests;
