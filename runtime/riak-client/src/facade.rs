//! [`Riak`]: a handle to all of Riak's services.
//!
//! Invariant: clones, and the clients that `with` and `with_quorums` return, share one [`ClientState`].

use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use riak_runtime::FrameError;
use riak_runtime::client::{
    Call, CallError, CallOptions, Cluster, ClusterStats, Connection, ConnectionConfig, ConnectionError, Node, NotSent,
    ToSocketAddrs, With,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::config::{ClientConfig, IntoConfig, InvalidConfig};
use crate::object::{BucketCache, KeyQueues};
use crate::riak_services::{
    RiakAae, RiakBucket, RiakDt, RiakKv, RiakMapReduce, RiakRepl, RiakSearch, RiakSecurity, RiakServer, RiakTs,
};

/// Reports whether a port is one of Riak's default HTTP ports: 8098, or 10018, 10028 and so on for development clusters
/// on a single machine.
fn is_http_port(port: u16) -> bool {
    port == 8098 || (10_018..=10_098).contains(&port) && port % 10 == 8
}

/// How long a node on an HTTP port may take to respond to a ping before the client tests for HTTP.
const PING_TIMEOUT: Duration = Duration::from_millis(500);

/// Sends an HTTP request to a node, and returns the first bytes of the response.
async fn send_http_request(node: &Node) -> io::Result<[u8; 4]> {
    let mut socket = TcpStream::connect((node.host(), node.port())).await?;
    socket.write_all(b"GET /ping HTTP/1.0\r\n\r\n").await?;
    let mut first_bytes = [0; 4];
    socket.read_exact(&mut first_bytes).await?;
    Ok(first_bytes)
}

/// The client: all of Riak's services, called through a [`Cluster`] of nodes, or through any other type that implements
/// [`Call`].
///
/// Clones share the connections, and [take turns](crate::object::Objects#one-client-does-not-race-with-itself) in updating a
/// key, so create one client and clone it. Calls may be made from many tasks at once, and their futures may be dropped at any
/// time: no call ever gets the response to another call. Dropping the last clone closes the connections;
/// [`Riak::close`] waits for calls in flight.
///
/// ```
/// use riak_client::riak_kv::RpbGetReq;
/// use riak_client::{Riak, ServerErrorKind};
///
/// # riak_rustdoc::run(async |_| { use riak_rustdoc::Riak;
/// let riak = Riak::connect("127.0.0.1:8087").await?;
/// let request = RpbGetReq::new("users", "alice").with_type("accounts");
/// match riak.kv().get(&request).await {
///     Ok(found) => println!("{:?}", found.content),
///     Err(error) if error.is(ServerErrorKind::NoSuchBucketType) => println!("create `accounts`"),
///     Err(error) => return Err(error.into()),
/// }
/// riak.close().await;
/// # Ok(()) });
/// ```
#[derive(Clone)]
pub struct Riak<C = Cluster> {
    call: C,
    pub(crate) state: Arc<ClientState>,
}

/// What a client and its clones share besides their connections.
#[derive(Default)]
pub(crate) struct ClientState {
    pub(crate) key_queues: KeyQueues,
    pub(crate) buckets: BucketCache,
}

impl<C: fmt::Debug> fmt::Debug for Riak<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Riak").field("call", &self.call).finish_non_exhaustive()
    }
}

impl Riak {
    /// Connects to all nodes of a cluster at once, and returns as soon as one node is connected, and it is known which
    /// nodes belong to the cluster. That needs responses from most of the listed nodes. If half of them or more are frozen,
    /// it takes about a second. If all are, it takes a second or half of the `timeout`, whichever is longer, but ten
    /// seconds at most; the first call then goes on waiting for them.
    ///
    /// With TLS, a node is connected only after the login, which may take longer than a call. So if a node accepts
    /// connections but stays silent, this takes up to `timeout` plus `wait_timeout` to fail: 11 seconds with `timeout=1s`,
    /// and 10 seconds without a `timeout`.
    ///
    /// Starts [discovery](crate::config::Discovery) if that is configured.
    ///
    /// Takes a [`ClientConfig`](crate::ClientConfig), a URL (`riak://host1,host2?timeout=2s`), `host:port`, or an
    /// address: see [`IntoConfig`].
    ///
    /// # Errors
    ///
    /// Fails if the configuration is invalid, or if no node can be connected to; the error names all nodes.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime with timers and IO.
    pub async fn connect(to: impl IntoConfig) -> Result<Self, ConnectError> {
        let config = to.into_config()?;
        let riak = Self::lazy(&config)?;
        riak.call.connect().await?;
        // The test for HTTP opens a socket of its own, which would bypass a custom connector.
        if !config.has_custom_connector() && config.nodes.iter().all(|node| is_http_port(node.port())) {
            riak.fail_if_http(&config).await?;
        }
        Ok(riak)
    }

    /// Fails if the nodes speak HTTP. Connecting to Riak's HTTP port succeeds, but requests of this client never get a
    /// response from it.
    async fn fail_if_http(&self, config: &ClientConfig) -> Result<(), CallError> {
        if self.with(CallOptions::new().timeout(PING_TIMEOUT)).server().ping().await.is_ok() {
            return Ok(());
        }
        for node in &config.nodes {
            if let Ok(Ok(first_bytes)) = timeout(config.connection.connect_timeout, send_http_request(node)).await
                && &first_bytes == b"HTTP"
            {
                // The error of a frame whose length prefix is `HTTP`.
                let length = u32::from_be_bytes(first_bytes) as usize;
                let frame = FrameError::TooLong { length, max: config.connection.max_frame };
                return Err(NotSent::Connection(ConnectionError::Frame(frame)).into());
            }
        }
        Ok(())
    }

    /// Creates a client that connects at its first call, which also starts [discovery](crate::config::Discovery) if that is
    /// configured.
    ///
    /// # Errors
    ///
    /// Fails if the configuration is invalid.
    pub fn lazy(to: impl IntoConfig) -> Result<Self, InvalidConfig> {
        let config = to.into_config()?;
        let riak = Self::over(config.build()?);
        config.discovery.start_with_next_call(&riak.call, &config.nodes);
        Ok(riak)
    }
}

/// For clients of a cluster, also those that [`Riak::with`] and [`Riak::with_quorums`] return.
impl<C: AsRef<Cluster>> Riak<C> {
    /// Returns a snapshot of each node's circuit breaker, latency, calls and connections.
    #[must_use]
    pub fn stats(&self) -> ClusterStats {
        self.call.as_ref().stats()
    }

    /// Refuses new calls, waits for calls in flight, and closes all connections.
    ///
    /// This includes open streams, as long as their callers read them: a stream that has not been read for 5 seconds is
    /// ended. See [`Cluster::close`] for what happens if the future is dropped.
    ///
    /// An operation that makes several calls, such as an update of an object, fails if the client is closed between
    /// them. When a program ends, wait for its own tasks first.
    pub async fn close(&self) {
        self.call.as_ref().close().await;
    }
}

impl Riak<Connection> {
    /// Connects to one node over a single connection, which is not re-established.
    ///
    /// No call is retried, and a stream makes all other calls wait.
    ///
    /// # Errors
    ///
    /// Fails if connecting fails or takes longer than [`connect_timeout`](ConnectionConfig::connect_timeout).
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime with timers and IO.
    pub async fn connect_one(address: impl ToSocketAddrs, config: ConnectionConfig) -> Result<Self, ConnectionError> {
        Connection::connect_with(address, config).await.map(Self::over)
    }
}

/// Why [`Riak::connect`] failed.
///
/// `{:?}` prints the same text as `{}`, because `main` and `unwrap` use `{:?}`; `{:#?}` shows the structure.
#[derive(Clone)]
#[non_exhaustive]
pub enum ConnectError {
    /// The configuration is invalid.
    Config(InvalidConfig),
    /// No node can be connected to. [`CallError::Tried`] names all of them.
    Call(CallError),
}

impl From<InvalidConfig> for ConnectError {
    fn from(error: InvalidConfig) -> Self {
        Self::Config(error)
    }
}

impl From<CallError> for ConnectError {
    fn from(error: CallError) -> Self {
        Self::Call(error)
    }
}

impl fmt::Display for ConnectError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Config(error) => error.fmt(f),
            Self::Call(error) => error.fmt(f),
        }
    }
}

riak_runtime::debug_as_text! { ConnectError: Config(error) Call(error) }

// `source` returns `None`, since the text of this error includes the text of its cause.
impl std::error::Error for ConnectError {}

impl<C: Call> Riak<C> {
    /// Creates a client whose calls go through `call`: a connection or cluster that clients of other schemas may use as
    /// well.
    ///
    /// Each client that this function creates orders only its own updates of a key. So call it once, and clone the client.
    pub fn over(call: C) -> Self {
        Self { call, state: Arc::default() }
    }

    /// Returns the same client with another carrier, which wraps this client's carrier.
    pub(crate) fn through<W>(&self, call: W) -> Riak<W> {
        Riak { call, state: Arc::clone(&self.state) }
    }

    /// Returns the [`Call`] that carries the calls, so that clients of other schemas can share it.
    pub const fn carrier(&self) -> &C {
        &self.call
    }

    /// Returns a client that applies these options to each call: a deadline, and whether it may be retried. It shares
    /// the connections, and can be kept and moved to other tasks. If the [carrier](Self::carrier) of the calls cannot
    /// be cloned, pass a reference to it to [`Riak::over`].
    ///
    /// ```no_run
    /// # async fn example(riak: riak_client::Riak) -> Result<(), riak_client::CallError> {
    /// use riak_client::{CallOptions, riak_kv::RpbGetReq};
    /// use std::time::Duration;
    ///
    /// let quick = riak.with(CallOptions::new().timeout(Duration::from_millis(200)));
    /// let found = quick.kv().get(RpbGetReq::new("users", "alice")).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn with(&self, options: CallOptions) -> Riak<With<C>>
    where
        C: Clone,
    {
        self.through(With::new(self.call.clone(), options))
    }

    /// Returns the client for requests about the node itself: ping, its name and release.
    pub const fn server(&self) -> RiakServer<&C> {
        RiakServer::new(&self.call)
    }

    /// Returns the client for the requests that set up a secured connection.
    ///
    /// It is rarely needed: the feature `tls` makes these requests.
    pub const fn security(&self) -> RiakSecurity<&C> {
        RiakSecurity::new(&self.call)
    }

    /// Returns the client for the properties of buckets and bucket types.
    ///
    /// Commit hooks need no `has_precommit` or `has_postcommit`, because the [checks](crate::Checked) set these flags.
    pub const fn buckets(&self) -> RiakBucket<&C> {
        RiakBucket::new(&self.call)
    }

    /// Returns the client for objects, listings, secondary indexes, and the counters of Riak 1.4.
    ///
    /// Requests that Riak is known to crash on are refused: see [`Checked`](crate::Checked).
    pub const fn kv(&self) -> RiakKv<&C> {
        RiakKv::new(&self.call)
    }

    /// Returns the client for the raw requests about data types, for which [`Riak::convergent`] is the safer way.
    ///
    /// The data types are counters, sets, maps, `HyperLogLog`s and grow-only sets.
    ///
    /// Requests that Riak is known to crash on are refused: see [`Checked`](crate::Checked).
    pub const fn data_types(&self) -> RiakDt<&C> {
        RiakDt::new(&self.call)
    }

    /// Returns the client for raw map/reduce requests, whose jobs `Riak::map_reduce_over` (feature `derive`) builds for you.
    pub const fn map_reduce(&self) -> RiakMapReduce<&C> {
        RiakMapReduce::new(&self.call)
    }

    /// Returns the client for the full-text search of Riak 2.0 to 2.9.
    ///
    /// ```no_run
    /// # async fn example(riak: riak_client::Riak) -> Result<(), riak_client::CallError> {
    /// use riak_client::riak_search::RpbSearchQueryReq;
    ///
    /// let query = RpbSearchQueryReq::new("name_s:ada", "users").with_rows(10);
    /// let found = riak.search().query(query).await?;
    /// println!("{:?} results, of which these are the first: {:?}", found.num_found, found.docs);
    /// # Ok(())
    /// # }
    /// ```
    pub const fn search(&self) -> RiakSearch<&C> {
        RiakSearch::new(&self.call)
    }

    /// Returns the client for Riak TS.
    ///
    /// ```no_run
    /// # async fn example(riak: riak_client::Riak) -> Result<(), riak_client::CallError> {
    /// use riak_client::riak_ts::{TsCell, TsInterpolation, TsPutReq, TsQueryReq, TsRow};
    ///
    /// // A cell for each column of the table, in their order.
    /// let sensor = TsCell::default().with_varchar_value("kitchen");
    /// let time = TsCell::default().with_timestamp_value(1_767_225_600_000);
    /// let celsius = TsCell::default().with_double_value(20.5);
    /// let row = TsRow::default().with_cells([sensor, time, celsius]);
    /// riak.time_series().put(TsPutReq::new("readings").with_rows([row])).await?;
    ///
    /// let select = "SELECT celsius FROM readings WHERE sensor = 'kitchen' AND time > 1767225000000 AND time < 1767226000000";
    /// let query = TsQueryReq::default().with_query(TsInterpolation::new(select));
    /// for row in riak.time_series().query(query).await?.rows {
    ///     println!("{:?}", row.cells[0].double_value);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub const fn time_series(&self) -> RiakTs<&C> {
        RiakTs::new(&self.call)
    }

    /// Returns the client for replication queues and for the cluster's membership.
    pub const fn replication(&self) -> RiakRepl<&C> {
        RiakRepl::new(&self.call)
    }

    /// Returns the client for folds over the anti-entropy trees and key stores.
    ///
    /// A fold over nodes that run without Tictac AAE, as they do by default, fails with [`CallError::Misconfigured`].
    pub const fn anti_entropy(&self) -> RiakAae<&C> {
        RiakAae::new(&self.call)
    }
}
