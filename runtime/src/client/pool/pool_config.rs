//! [`PoolConfig`]: how many connections to a node there are, and for how long.
//!
//! With the default settings, the number of connections is limited, and nothing waits for ever.

use std::time::Duration;

use crate::settings::settings;

settings! {
    /// Settings of a [`Pool`](super::Pool).
    ///
    /// Each field has a method of the same name that sets it. A time of `None` means no limit.
    ///
    /// ```
    /// use riak_runtime::client::PoolConfig;
    ///
    /// let config = PoolConfig::new().max_connections(32).max_streams(4);
    /// assert_eq!(config.max_connections, 32);
    /// ```
    pub struct PoolConfig {
        /// The number of connections for unary calls that are kept open even if unused, once the pool has been used.
        /// Default 1, so that the first call after a pause does not have to connect. The number is limited to
        /// [`max_connections`](Self#structfield.max_connections).
        pub min_connections: usize = 1,
        /// The maximum number of connections for unary calls. Default 16; 0 counts as 1. A Riak node works on one
        /// request of a connection at a time, so it takes several connections to make it work in parallel. Further
        /// calls are queued; they are pipelined only where that has cost no time lately. More connections help if the
        /// node waits for its disks. They slow down a node that responds at once, because fewer requests share a system
        /// call.
        ///
        /// Pipelining hides the round trip to a distant node, but an occasional slow call then delays the calls behind
        /// it. The pool estimates the round trip as the shortest time of connecting or of a call, until it has no
        /// connection left. That estimate has two limits:
        ///
        /// - It is too short if a nearby proxy accepts the connections, or if the route gets longer. Calls that take
        ///   100 ms or more may then not be pipelined.
        /// - It is too long if logins are slow, and no call has ended within 50 ms yet. Calls to a near node can then
        ///   be pipelined like those to a distant one.
        pub max_connections: usize = 16,
        /// The number of unary calls per connection above which another connection is opened, if calls would otherwise
        /// wait for longer than connecting takes. Default 1; 0 counts as 1. A higher value keeps the number of
        /// connections low, but makes more calls wait for a connection.
        pub target_in_flight: usize = 1,
        /// The maximum number of connections for streams and calls of [`Cost::Long`](crate::operation::Cost), each of
        /// which has its own. Default 8, because each of these calls makes a node read much of its data. 0 counts as 1.
        /// [Brief](crate::client::Outgoing::brief) calls, such as a page of an index, have as many connections in
        /// addition, so that they do not wait for streams. So do pings and probes.
        pub max_streams: usize = 8,
        /// The number of streams and long calls that may wait for a connection; further calls fail with
        /// [`NotSent::QueueFull`](crate::client::NotSent::QueueFull). Default 1,024; 0 counts as 1. As many brief calls
        /// may wait in addition, and as many pings and probes. The number of queued unary calls is limited by
        /// [`max_queued`](crate::client::ConnectionConfig::max_queued).
        pub max_waiting: usize = 1024,
        /// How long a unary call may wait for a connection. Default 10 seconds. While connections are open, it also waits
        /// for at most half of the time until its deadline.
        ///
        /// A stream or long call may wait 60 times as long for earlier streams and long calls to end, as long as their
        /// callers read them. If another node can take the call, it fails over after the shorter time.
        pub wait_timeout: Duration = Duration::from_secs(10),
        /// How long a connection may be idle before it is closed. Default 5 minutes. Riak itself never closes an idle
        /// connection; firewalls do, mostly after an hour, some sooner. The last
        /// [`min_connections`](Self#structfield.min_connections) get a [`ping`](crate::client::ClusterConfig::ping)
        /// after half of this time, and stay open. Without a ping, they are replaced.
        pub idle_timeout: Option<Duration> = Some(Duration::from_secs(300)),
        /// How long a connection is used before it is replaced. Default one hour. The last
        /// [`min_connections`](Self#structfield.min_connections) are used until their successors are ready.
        ///
        /// Each connection is used for up to a fifth longer, so that not all connections expire at once. Behind a load
        /// balancer, replacing connections spreads them again over nodes that have recovered. Calls in flight are not
        /// interrupted.
        pub max_lifetime: Option<Duration> = Some(Duration::from_hours(1)),
    }
}
