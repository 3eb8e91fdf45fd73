//! [`ClusterConfig`]: how calls are spread over nodes, and retried.
//!
//! With the default settings, attempts are limited, in number and as a share of all calls.

use std::time::Duration;

use crate::client::cluster::health::{BreakerConfig, Probe};
use crate::client::outgoing::Outgoing;
use crate::client::pool::PoolConfig;
use crate::operation::Operation;
use crate::settings::settings;

settings! {
    /// Settings of a [`Cluster`](crate::client::Cluster).
    ///
    /// ```
    /// use riak_runtime::client::{ClusterConfig, PoolConfig, RetryConfig};
    ///
    /// let config = ClusterConfig::new()
    ///     .pool(PoolConfig::new().max_connections(32))
    ///     .retry(RetryConfig::new().max_attempts(2));
    /// assert_eq!(config.retry.max_attempts, 2);
    /// ```
    pub struct ClusterConfig {
        /// The number and lifetime of the connections to each node.
        pub pool: PoolConfig = PoolConfig::new(),
        /// When a node counts as down, and for how long it then gets no calls.
        pub breaker: BreakerConfig = BreakerConfig::new(),
        /// Whether and how soon failed calls are retried.
        pub retry: RetryConfig = RetryConfig::new(),
        /// How long a unary call may take, all attempts together. [`CallOptions::timeout`](crate::client::CallOptions)
        /// sets another time for a single call, and so does a request that sets a longer timeout for the server.
        ///
        /// Streams and long calls may take longer. For them, this is only the time for which nodes that cannot be
        /// connected to are retried, unless [`query_timeout`](Self#structfield.query_timeout) applies.
        ///
        /// Default `None`: each attempt has the connection's
        /// [`call_timeout`](crate::client::ConnectionConfig::call_timeout), and Riak its own timeout of 60
        /// seconds. Set it: only the program knows how long it can wait.
        pub timeout: Option<Duration> = None,
        /// How long an index query of Riak with a single response may take, all attempts together: each page,
        /// or a query without pages. A request that takes longer fails with an error for which
        /// [`is_timeout`](crate::client::CallError::is_timeout) is true, unless its last attempt has failed for another
        /// reason, such as a refused connection.
        ///
        /// As with [`timeout`](Self#structfield.timeout), a call's own deadline replaces this limit, and a request that
        /// sets a longer timeout for the server extends the limit.
        ///
        /// Queries under this limit leave half of [`budget_reserve`](RetryConfig#structfield.budget_reserve) to other calls.
        ///
        /// Default `None`: only the attempts have limits.
        pub query_timeout: Option<Duration> = None,
        /// A request without a body that shows whether a node still responds. It is sent:
        ///
        /// - to a node that has sent nothing for a second while a response is outstanding, or while there are streams or
        ///   long calls;
        /// - after each 250 ms of silence while the node has the second read of a missing object;
        /// - to each of several nodes by [`Cluster::connect`](crate::client::Cluster::connect), unless the nodes are asked for their
        ///   cluster, which shows the same;
        /// - on a new connection after all other connections were closed, because a load balancer accepts connections even
        ///   if all its nodes are down;
        /// - on idle connections that are to stay open ([`idle_timeout`](PoolConfig#structfield.idle_timeout)).
        ///
        /// If a server of your own protocol stops responding to pings, its streams and long calls are cancelled after a minute
        /// of silence, or after 10 seconds if they may be retried. A call that has already run for longer gets as much time
        /// again, but a stream at most two minutes, unless the server refuses connections.
        ///
        /// Default `None`: only the program's own short calls show that a node hangs, and long calls in progress at
        /// such a node are not cancelled. A [cluster for Riak](crate::client::Cluster::for_riak) sends Riak's ping.
        ///
        /// If the ping or the probe has [`served_by`](Operation::served_by), all streams and long calls count as Riak's.
        /// Riak forwards requests, so the failure of one node then also cancels quiet, retryable calls at the others.
        pub ping: Option<&'static Operation> = None,
        /// A request that shows whether a node that was down serves requests again, unlike a ping, to which a starting
        /// node responds. A call that finds a probe due starts the probe in the background, and does not wait for it.
        ///
        /// Default `None`: the ping is the probe. Without a ping either, such a call is itself the probe, and is made at
        /// another node if it fails. A cluster for Riak reads an object that does not exist.
        pub probe: Option<Probe> = None,
        /// Whether a [cluster for Riak](crate::client::Cluster::for_riak) asks each node for the id of its cluster, and leaves
        /// out the nodes of other clusters. Default `true`.
        ///
        /// With `false`, no call waits for ids, and each listed node counts as a member. That is safe only if every
        /// listed node is a member: a node that has not joined the cluster, or has lost its data, acknowledges writes
        /// that are lost.
        pub membership_check: bool = true,
    }
}

impl ClusterConfig {
    /// Returns the setting `query_timeout` if it applies to this request.
    #[inline]
    pub(crate) fn query_timeout_of(&self, request: &Outgoing<'_>) -> Option<Duration> {
        self.query_timeout.filter(|_| request.uses_query_timeout && request.deadline().is_none())
    }
}

settings! {
    /// Whether and how soon failed calls are retried.
    ///
    /// Which calls may be retried is decided by the schema ([`Retry`](crate::operation::Retry)) or by the caller
    /// ([`CallOptions::retry`](crate::client::CallOptions::retry)).
    pub struct RetryConfig {
        /// The maximum number of attempts at a call. Default 3. With 1 (or 0), no call is retried.
        ///
        /// With more attempts, a call with a deadline does not count attempts at nodes that cannot be connected to.
        /// While there is no other node, the call retries these nodes, with a backoff, until its deadline, so that it
        /// survives the restart of a single node. The same holds for streams and long calls, until the cluster's
        /// [`timeout`](ClusterConfig#structfield.timeout) has passed.
        pub max_attempts: u32 = 3,
        /// How long an attempt may take if the call can be sent again afterwards, as a get can. Default 10 seconds, so
        /// that a node that hangs delays such a call by no more than that. If the call has a deadline, an attempt also
        /// gets no more than half of the time that is left.
        ///
        /// Neither limit applies to the last attempt. Nor do they end the wait for the response to a stream, to a long
        /// call, or to a request that must not be applied twice, or if the budget allows no retry when the attempt
        /// begins. Such an attempt ends early only if it has not been sent yet, and there is another node.
        ///
        /// With a single node, which may be a load balancer, the limits apply to short calls such as a get, once the
        /// node has served a request.
        ///
        /// An attempt may take longer if the nodes usually respond slowly, or if the request sets a longer timeout for
        /// the server, as with [`call_timeout`](crate::client::ConnectionConfig::call_timeout).
        pub attempt_timeout: Option<Duration> = Some(Duration::from_secs(10)),
        /// The upper bound of the backoff before the second attempt. It doubles with each further attempt. Default 10
        /// ms.
        ///
        /// The actual backoff is random, between half of this time and all of it. There is a backoff only if the server
        /// responded with an error, if too many calls are queued, or if every node has been tried.
        pub backoff_min: Duration = Duration::from_millis(10),
        /// The upper bound of the backoff before any attempt. Default 1 second.
        pub backoff_max: Duration = Duration::from_secs(1),
        /// The number of retries that a hundred calls allow, on top of the reserve. Default 10: when all nodes are
        /// slow, more retries would make them slower.
        ///
        /// Retries of calls that were not sent, or that a node does not serve, do not count. More than 100 counts as
        /// 100.
        pub budget_percent: u32 = 10,
        /// The number of retries allowed whatever their share. Default 100; once used up, it fills again with the share
        /// of later calls. Requests under [`query_timeout`](ClusterConfig#structfield.query_timeout) leave half of it, rounded
        /// down, to other calls.
        pub budget_reserve: u32 = 100,
    }
}
