//! [`ConnectionConfig`]: limits and timeouts of a connection.
//!
//! With the default settings, nothing waits for ever, and no buffer grows without bound.

use std::time::Duration;

use crate::DecodeLimits;
use crate::settings::settings;

settings! {
    /// Settings of a [`Connection`](crate::client::Connection).
    ///
    /// Each field has a method of the same name that sets it. `None` disables a timeout.
    ///
    /// ```
    /// use std::time::Duration;
    /// use riak_runtime::client::ConnectionConfig;
    ///
    /// let config = ConnectionConfig::new()
    ///     .max_in_flight(64)
    ///     .call_timeout(Some(Duration::from_secs(5)));
    /// assert_eq!(config.max_in_flight, 64);
    /// ```
    pub struct ConnectionConfig {
        /// Maximum number of unary calls in flight; further calls wait in a queue. Default 256: enough for 250,000
        /// calls a second over a network with a round trip of one millisecond, and few enough that a call does not wait
        /// long for earlier calls. 0 counts as 1.
        pub max_in_flight: usize = 256,
        /// Maximum number of outstanding responses to calls that were dropped or timed out after they had been sent.
        /// The default is 128. Above the maximum, new calls are refused
        /// ([`ConnectionError::Owed`](crate::client::ConnectionError::Owed)), and the connection closes as soon as no
        /// caller waits for a response.
        pub max_owed: usize = 128,
        /// Maximum number of calls that wait to be sent; further calls fail with
        /// [`NotSent::QueueFull`](crate::client::NotSent::QueueFull). Default 65,536. In a pool, 0 counts as 1.
        pub max_queued: usize = 65_536,
        /// Maximum size of the encoded requests of calls that wait to be sent, in bytes; further calls fail with
        /// [`NotSent::QueueFull`](crate::client::NotSent::QueueFull). Default 64 MiB. A single request may wait
        /// whatever its size.
        pub max_queued_bytes: usize = 64 * 1024 * 1024,
        /// How long a call may be queued before it is sent. Default 10 seconds. A call with a deadline of its own is
        /// queued for at most half of its time, because a request that is sent just before the deadline makes the
        /// server do work whose result nobody uses.
        ///
        /// Pools and clusters have queues of their own, and use `PoolConfig::wait_timeout` instead.
        pub wait_timeout: Option<Duration> = Some(Duration::from_secs(10)),
        /// Maximum length of a received frame in bytes: message code and body, without the four bytes of the length
        /// prefix. Default 64 MiB ([`MAX_FRAME`](crate::frame::MAX_FRAME)). It does not apply to requests.
        pub max_frame: usize = crate::frame::MAX_FRAME,
        /// How deeply a response may be nested and how much memory decoding it may take. Default
        /// [`DecodeLimits::DEFAULT`].
        pub decode_limits: DecodeLimits = DecodeLimits::DEFAULT,
        /// How many bytes of a stream's responses are buffered for a slow consumer before reading from the socket
        /// stops. Default 256 KiB.
        pub stream_buffer: usize = 256 * 1024,
        /// How long the name lookup and the TCP connect may take together. Default 5 seconds.
        pub connect_timeout: Duration = Duration::from_secs(5),
        /// How long a unary call may take. Default 70 seconds, because Riak itself responds after 60 seconds with an
        /// error that is more specific than a timeout of the client.
        ///
        /// On a single connection, this includes the time in its queue. In a pool or cluster, the time begins when the
        /// request is sent, after the wait for a connection. If the request sets a timeout for the server, the call
        /// gets at least that timeout and a quarter more, up to ten seconds. All this also holds for the two limits
        /// below. To limit a call in any case, use [`CallOptions::timeout`](crate::client::CallOptions).
        pub call_timeout: Option<Duration> = Some(Duration::from_secs(70)),
        /// How long a call that keeps the server busy for long ([`Cost::Long`](crate::operation::Cost)) may take.
        /// Default one hour. A [brief](crate::client::Outgoing::brief) call, such as a page of an index, gets
        /// [`call_timeout`](Self#structfield.call_timeout).
        pub long_call_timeout: Option<Duration> = Some(Duration::from_hours(1)),
        /// How long a stream may take for each response. Default 2 minutes. Time during which reading has stopped
        /// because the consumer is slow does not count.
        pub stream_idle_timeout: Option<Duration> = Some(Duration::from_secs(120)),
    }
}

impl ConnectionConfig {
    /// Returns `max_queued` and `max_queued_bytes`, as a pool applies them.
    pub(crate) fn queue_limits(&self) -> (usize, usize) {
        (self.max_queued.max(1), self.max_queued_bytes)
    }
}
