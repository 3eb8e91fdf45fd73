//! [`ServerConfig`]: limits of a server and its connections.
//!
//! With the default settings, a server behaves like a real node, except that frames have a maximum length.

use std::time::Duration;

use crate::DecodeLimits;
use crate::settings::settings;

settings! {
    /// Settings of a [`Server`](super::Server) and its connections.
    ///
    /// Each field has a method of the same name that sets it.
    ///
    /// ```
    /// use riak_runtime::DecodeLimits;
    /// use riak_runtime::server::ServerConfig;
    ///
    /// // Limits the size of requests.
    /// let limits = DecodeLimits::new().depth(20).memory(64 * 1024 * 1024);
    /// let config = ServerConfig::new().max_frame(1024 * 1024).decode_limits(limits);
    /// assert_eq!(config.write_buffer, 64 * 1024);
    /// ```
    pub struct ServerConfig {
        /// Maximum length of a received frame in bytes: message code and body, without the four bytes of the length
        /// prefix. The response to a longer frame is an error, and the connection is closed. Default 64 MiB
        /// ([`MAX_FRAME`](crate::frame::MAX_FRAME)).
        pub max_frame: usize = crate::frame::MAX_FRAME,
        /// Number of bytes of responses that are buffered for a client that does not read them. At this number,
        /// [`Replies::send`](super::Replies::send) waits, and no further request is handled. Default 64 KiB.
        pub write_buffer: usize = 64 * 1024,
        /// Whether a request that arrives while a stream is being sent gets an error and closes the connection, as in
        /// Riak, instead of waiting for the end of the stream. Default true.
        ///
        /// If true, the server also notices at once when a client closes the connection, or its sending side, during a
        /// stream, and drops the handler. If false, it notices that when it sends the next responses.
        pub refuse_behind_stream: bool = true,
        /// How deeply a request may be nested and how much memory decoding it may take. Default
        /// [`DecodeLimits::DEFAULT`].
        ///
        /// The [`memory`](DecodeLimits#structfield.memory) is a limit for all requests in progress together, on all
        /// connections of the program. A request that takes up to 1 MiB is always decoded. A larger request that does
        /// not fit into the remaining memory gets the error "overload". The frames of requests have the same limit,
        /// from their first byte.
        pub decode_limits: DecodeLimits = DecodeLimits::DEFAULT,
        /// Maximum number of open connections; 0 counts as 1. Further clients wait in the listener's queue. Set this
        /// below the limit of open files. Clients keep unused connections open: see
        /// [`idle_timeout`](Self::idle_timeout). Default `None`: no limit.
        ///
        /// By default, a client opens up to 16 connections for unary calls, and more for streams, long calls, pages and
        /// pings: see `PoolConfig::max_streams`. It also replaces up to 48 connections a minute on which it has
        /// cancelled slow calls. The server holds such a connection until its handler returns, so the unary calls of
        /// one client can occupy 64 connections, and more if handlers take minutes. Each abandoned long call also
        /// occupies a connection until its handler returns, and the client does not limit their number.
        ///
        /// A client cannot tell that a connection is still in the listener's queue, and sends calls on it. These calls
        /// wait, can run after their client has given up, and are reset at a shutdown. The same happens at the limit of
        /// open files. So allow enough connections for all clients together.
        pub max_connections: Option<usize> = None,
        /// How long a server that shuts down waits for its connections to finish before it closes them. Default 30
        /// seconds.
        pub grace: Duration = Duration::from_secs(30),
        /// How long a connection may be idle before it is closed: the client sends nothing, and all its responses are
        /// written. Default `None`: idle connections stay open, as in Riak.
        ///
        /// If the errors of the service have [flags](crate::operation::ErrorFlags), as they have by default in a service
        /// of your own, a request that is in transit during the close is refused. A `Cluster` repeats it, but a `Pool`
        /// returns the error, and a `Connection` stays closed. If all clients use a `Cluster`, choose a short time, such
        /// as a second, so that idle connections do not keep other clients waiting at
        /// [`max_connections`](Self::max_connections) or at the limit of open files. That helps only if clients pause
        /// for that long.
        ///
        /// Without flags, as with Riak's requests, such a request gets no response. In that case, or if clients use a
        /// `Pool`, choose a longer time than clients keep unused connections.
        ///
        /// This time also limits the setup of a connection in [`Server::serve_opened`](super::Server::serve_opened),
        /// such as a login.
        pub idle_timeout: Option<Duration> = None,
        /// How long the socket of a client may accept no bytes that wait to be written, before the connection is closed
        /// and the handler of its request is dropped. The time starts anew with each byte that the socket accepts. A
        /// full socket accepts more bytes only after the client has read some hundred KiB, or up to a few MiB on
        /// systems other than Linux: give slow clients the time for that. Default `None`: a client that has stopped
        /// reading keeps its connection and its handler, as in Riak, until its socket fails or the server shuts down.
        pub write_timeout: Option<Duration> = None,
    }
}
