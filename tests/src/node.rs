//! [`Node`], a store behind a socket, and [`NodeBuilder`], which configures it.
//!
//! Invariant: dropping a node closes its socket and its connections.

use std::net::{Ipv4Addr, SocketAddr};
use std::panic::{RefUnwindSafe, UnwindSafe};
#[cfg(feature = "command")]
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fmt, io};

use riak_client::riak::RpbBucketProps;
use riak_runtime::Blob;
use riak_runtime::operation::ErrorFrame;
use riak_runtime::server::{Failure, Outbox, ServerConfig, Service, unserved};

use crate::block_list::Api;
use crate::clock::Clock;
use crate::cluster::ClusterBuilder;
use crate::conditional::ConditionalPutMode;
use crate::failures::{FailingService, Failures};
use crate::network::Network;
use crate::reserved_addr::ReservedAddr;
use crate::running_server::RunningServer;
use crate::services::{NodeInfo, Peer, connection};
use crate::socket::{Listener, Transport};
use crate::store::{Health, Settings, Store};
use crate::tombstone::DeleteMode;

/// The maximum frame size. Riak has no limit for frames, but refuses objects of more than 50 MB.
const MAX_FRAME_LEN: usize = 128 * 1024 * 1024;

/// A Riak node in this process, on a TCP socket of its own.
///
/// It ends with the tokio runtime that it was started in, and every `#[tokio::test]` has its own runtime. It runs until
/// it is [stopped](Node::stop), [shut down](Node::shutdown), or dropped, which closes its connections like a crash.
/// Another node can then replace it, with the same address ([`NodeBuilder::bind`]) and data ([`NodeBuilder::store`]).
/// A [`ReservedAddr`] keeps other tests from getting that address in between.
///
/// ```
/// use std::time::Duration;
///
/// use riak_client::{CallOptions, Riak};
/// use riak_testkit::Node;
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let node = Node::start().await?;
/// let riak = Riak::connect(node.addr()).await?;
/// node.freeze();
/// let limited = riak.with(CallOptions::new().timeout(Duration::from_millis(50)));
/// assert!(limited.server().ping().await.is_err());
/// node.thaw();
/// assert!(riak.server().ping().await.is_ok());
/// node.stop();
/// assert!(limited.server().ping().await.is_err());
/// node.restart().await?;
/// assert!(Riak::connect(node.addr()).await.is_ok());
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Node {
    transport: Transport,
    addr: SocketAddr,
    _reserved_addr: Option<ReservedAddr>,
    store: Store,
    failures: Failures,
    launcher: Launcher,
    /// The server, unless the node was stopped.
    running: Mutex<Option<RunningServer>>,
}

/// Starts the node's server on a socket. Called for each start of the node.
struct Launcher(Box<dyn Fn(Listener) -> RunningServer + Send + Sync>);

// The function has no state that a panic could leave inconsistent. Programs may rely on nodes being unwind safe.
impl UnwindSafe for Launcher {}
impl RefUnwindSafe for Launcher {}

impl fmt::Debug for Launcher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Launcher")
    }
}

impl Node {
    /// Starts a node with the settings of a fresh installation, on a free port of 127.0.0.1.
    ///
    /// The node stops with the tokio runtime that it was started in, and each `#[tokio::test]` has a runtime of its
    /// own. To share a node between tests, start it in a runtime that is never dropped:
    ///
    /// ```
    /// use std::sync::LazyLock;
    ///
    /// use riak_client::Riak;
    /// use riak_testkit::Node;
    /// use tokio::runtime::Runtime;
    /// use tokio::sync::OnceCell;
    ///
    /// static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().expect("threads can be started"));
    ///
    /// async fn node() -> &'static Node {
    ///     static NODE: OnceCell<Node> = OnceCell::const_new();
    ///     let start = || async { RUNTIME.spawn(Node::start()).await.expect("no panic").expect("a free port") };
    ///     NODE.get_or_init(start).await
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let riak = Riak::connect(node().await.addr()).await?;
    /// riak.server().ping().await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// If no socket can be bound.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with I/O and timers.
    pub async fn start() -> io::Result<Self> {
        Self::builder().start().await
    }

    /// Returns a builder that configures a node before it starts.
    #[must_use]
    pub fn builder() -> NodeBuilder {
        NodeBuilder {
            settings: Settings::default(),
            store: None,
            transport: Transport::Tcp,
            bind: SocketAddr::from((Ipv4Addr::LOCALHOST, 0)),
            advertised: None,
            name: Blob::from_static(b"riak@127.0.0.1"),
            version: Blob::from_static(b"3.2.3"),
            block_list: Arc::default(),
            server: ServerConfig::default().max_frame(MAX_FRAME_LEN),
            #[cfg(feature = "command")]
            data_file: None,
            service: NoService,
        }
    }

    /// Returns the address that the node listens on.
    #[must_use]
    pub fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Returns the node as a URL, which `Riak::connect` takes: `riak://127.0.0.1:32771`. Options may follow it, such as
    /// `?timeout=50ms`.
    #[must_use]
    pub fn url(&self) -> String {
        format!("riak://{}", self.addr)
    }

    /// Returns the store that holds the node's data.
    #[must_use]
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Returns the number of open connections.
    #[must_use]
    pub fn connections(&self) -> usize {
        self.running().as_ref().map_or(0, RunningServer::connections)
    }

    fn running(&self) -> MutexGuard<'_, Option<RunningServer>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Responds to the next `count` requests of one kind with an error, whichever connections they come from, instead
    /// of handling them. `request` is their message code: a
    /// [`MessageCode`](riak_client::MessageCode), or the number of a message of your own.
    ///
    /// Clients retry a request after some errors, such as `overload`, and each attempt counts.
    ///
    /// ```
    /// use riak_client::riak_kv::RpbGetReq;
    /// use riak_client::{MessageCode, Riak, ServerErrorKind};
    /// use riak_testkit::Node;
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let node = Node::start().await?;
    /// let riak = Riak::connect(node.addr()).await?;
    /// node.fail_next(MessageCode::RpbGetReq, "overload", 10);
    /// let error = riak.kv().get(RpbGetReq::new("users", "alice")).await.unwrap_err();
    /// assert!(error.is(ServerErrorKind::Overload));
    /// assert_eq!(node.stop_failing(), 7, "the client makes three attempts");
    /// assert!(riak.kv().get(RpbGetReq::new("users", "alice")).await.is_ok());
    /// # Ok(())
    /// # }
    /// ```
    pub fn fail_next(&self, request: impl Into<u8>, error: impl Into<Blob>, count: usize) {
        self.failures.inject(request.into(), error.into(), count);
    }

    /// Responds to some requests of one kind with an error, like [`Node::fail_next`], until [`Node::stop_failing`].
    /// `chance` is the number of affected requests in a million. `fastrand::seed` makes the choice repeatable in a
    /// runtime with one thread.
    ///
    /// ```
    /// use riak_client::riak_kv::RpbGetReq;
    /// use riak_client::client::ConnectionConfig;
    /// use riak_client::{MessageCode, Riak};
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let node = riak_testkit::Node::start().await?;
    /// let riak = Riak::connect_one(node.addr(), ConnectionConfig::new()).await?;
    /// node.fail_at_random(MessageCode::RpbGetReq, "overload", 500_000);
    /// let mut failures = 0;
    /// for _ in 0..100 {
    ///     failures += u32::from(riak.kv().get(RpbGetReq::new("users", "alice")).await.is_err());
    /// }
    /// assert!((10..90).contains(&failures));
    /// # Ok(())
    /// # }
    /// ```
    pub fn fail_at_random(&self, request: impl Into<u8>, error: impl Into<Blob>, chance: u32) {
        self.failures.inject_at_random(request.into(), error.into(), chance);
    }

    /// Ends all injected errors. Returns the number of errors of [`Node::fail_next`] that no request has received: zero
    /// if the code under test made as many requests as the test expects.
    pub fn stop_failing(&self) -> usize {
        self.failures.clear()
    }

    /// Lets each request of a client wait this long before the node handles it, as on a busy machine. The requests of a
    /// connection wait one after the other. The other nodes of its cluster do not wait for it. Default: zero.
    ///
    /// ```
    /// use std::time::{Duration, Instant};
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let node = riak_testkit::Node::start().await?;
    /// let riak = riak_client::Riak::connect(node.addr()).await?;
    /// node.set_delay(Duration::from_millis(20));
    /// let start = Instant::now();
    /// riak.server().ping().await?;
    /// assert!(start.elapsed() >= Duration::from_millis(20));
    /// # Ok(())
    /// # }
    /// ```
    pub fn set_delay(&self, delay: Duration) {
        self.failures.set_delay(delay);
    }

    /// Stops the node like a crash: its connections are closed, and its port refuses new ones. Its data stays in its
    /// [`Store`]. A loopback port that the system has chosen stays [reserved](ReservedAddr) until the node is dropped.
    pub fn stop(&self) {
        self.store.set_health(Health::Stopped);
        drop(self.running().take());
    }

    /// Starts a stopped node again, at its address and with its data. Has no effect on a running node.
    ///
    /// # Errors
    ///
    /// If it cannot listen on its address.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with I/O and timers.
    pub async fn restart(&self) -> io::Result<()> {
        // The runtime of the last server may have ended.
        let is_running = self.running().as_ref().is_some_and(|running| !running.has_ended());
        if !is_running {
            let listener = self.transport.listen(self.addr).await?;
            *self.running() = Some((self.launcher.0)(listener));
            self.set_frozen(false);
        }
        Ok(())
    }

    /// Freezes the node, like a suspended process or a machine that swaps: it accepts connections and requests, but
    /// responds to none of them until it is [thawed](Node::thaw). The other nodes of its cluster consider it up, so
    /// their requests that need its replicas wait for it, until their own timeouts. Has no effect on a stopped node.
    pub fn freeze(&self) {
        self.set_frozen(true);
    }

    /// Thaws a frozen node. It responds to the requests that arrived in the meantime.
    pub fn thaw(&self) {
        self.set_frozen(false);
    }

    fn set_frozen(&self, is_frozen: bool) {
        if self.running().is_some() {
            self.store.set_health(if is_frozen { Health::Frozen } else { Health::Up });
            self.failures.set_frozen(is_frozen);
        }
    }

    /// Stops accepting connections, lets each open connection finish its current request, and returns when all are
    /// closed. The node's data stays in its [`Store`]. A frozen node is thawed first.
    pub async fn shutdown(self) {
        self.thaw();
        let running = self.running().take();
        if let Some(running) = running {
            running.shut_down().await;
        }
        self.store.set_health(Health::Stopped);
    }

    /// Starts a node on a socket.
    pub(crate) fn launch<S: Service>(
        transport: Transport,
        listener: Listener,
        reserved_addr: Option<ReservedAddr>,
        store: Store,
        node_info: NodeInfo,
        config: ServerConfig,
        service: Arc<S>,
    ) -> io::Result<Self> {
        let addr = listener.local_addr()?;
        let failures = Failures::default();
        let (node_store, injected) = (store.clone(), failures.clone());
        let new_service = Arc::new(move || FailingService {
            service: (Arc::clone(&service), connection(&node_store, &node_info)),
            failures: injected.clone(),
        });
        let launcher = Launcher(Box::new(move |listener| {
            let new_service = Arc::clone(&new_service);
            RunningServer::start(listener, config.clone(), move || new_service())
        }));
        let running = Mutex::new(Some((launcher.0)(listener)));
        // The node that used this store before may have been stopped.
        store.set_health(Health::Up);
        Ok(Self { transport, addr, _reserved_addr: reserved_addr, store, failures, launcher, running })
    }
}

/// The configuration of a [`Node`], created by [`Node::builder`].
#[derive(Clone, Debug)]
pub struct NodeBuilder<S = NoService> {
    pub(crate) settings: Settings,
    pub(crate) store: Option<Store>,
    pub(crate) transport: Transport,
    pub(crate) bind: SocketAddr,
    pub(crate) advertised: Option<SocketAddr>,
    pub(crate) name: Blob,
    pub(crate) version: Blob,
    pub(crate) block_list: Arc<[Api]>,
    pub(crate) server: ServerConfig,
    #[cfg(feature = "command")]
    pub(crate) data_file: Option<PathBuf>,
    pub(crate) service: S,
}

impl<S: Service> NodeBuilder<S> {
    /// Sets the address to listen on. Default: a free port of 127.0.0.1.
    #[must_use]
    pub fn bind(mut self, addr: impl Into<SocketAddr>) -> Self {
        self.bind = addr.into();
        self
    }

    /// Lets the node listen in a [`Network`] in memory, instead of on a TCP socket. There, the limit `max_connections`
    /// of a [`ServerConfig`] does not apply.
    #[must_use]
    pub fn network(mut self, network: &Network) -> Self {
        self.transport = Transport::Memory(network.clone());
        self
    }

    /// Sets the address that the node reports to clients, for example that of a proxy in front of it. Default: the
    /// address that the node listens on.
    #[must_use]
    pub fn advertise(mut self, addr: impl Into<SocketAddr>) -> Self {
        self.advertised = Some(addr.into());
        self
    }

    /// Sets the node's name. Default: `riak@127.0.0.1`.
    #[must_use]
    pub fn node_name(mut self, name: impl Into<Blob>) -> Self {
        self.name = name.into();
        self
    }

    /// Sets the release that the node reports. Default: `3.2.3`, the release that the node's responses are compared
    /// with.
    #[must_use]
    pub fn version(mut self, version: impl Into<Blob>) -> Self {
        self.version = version.into();
        self
    }

    /// Sets the requests that the node refuses, like the setting `api_block_list` of `OpenRiak` 3.4.2. Default: none.
    ///
    /// ```
    /// use riak_client::riak_kv::RpbListKeysReq;
    /// use riak_client::{Riak, ServerErrorKind};
    /// use riak_testkit::{Api, Node};
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let node = Node::builder().api_block_list([Api::MapReduce, Api::List]).start().await?;
    /// let riak = Riak::connect(node.addr()).await?;
    /// let error = riak.kv().list_keys(RpbListKeysReq::new("users")).await.unwrap_err();
    /// assert!(error.is(ServerErrorKind::Disabled));
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn api_block_list(mut self, apis: impl IntoIterator<Item = Api>) -> Self {
        self.block_list = apis.into_iter().collect();
        self
    }

    /// Adds a bucket type that is active at once. `props` holds the properties that differ from those of a new type,
    /// which keeps siblings. The name `default` changes the default type.
    ///
    /// Every node starts with the types `siblings`, `counters`, `sets`, `maps`, `gsets` and `hlls`. A type of the same name
    /// replaces such a type.
    ///
    /// ```
    /// use riak_client::riak::RpbBucketProps;
    /// use riak_client::object::ConcurrentWrites;
    /// use riak_client::{Location, Riak};
    /// use riak_testkit::Node;
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let node = Node::builder().bucket_type("accounts", &RpbBucketProps::default()).start().await?;
    /// let riak = Riak::connect(node.addr()).await?;
    /// let users = Location::new("users", "any").of_type("accounts");
    /// assert_eq!(riak.objects().concurrent_writes(&users).await?, ConcurrentWrites::Kept);
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn bucket_type(mut self, name: impl Into<Blob>, props: &RpbBucketProps) -> Self {
        self.settings.types.create(name.into(), props);
        self
    }

    /// Does nothing, because every node has the bucket types for data types.
    #[doc(hidden)]
    #[must_use]
    pub fn data_types(self) -> Self {
        self
    }

    /// Sets how long tombstones are kept. Default: three seconds.
    #[must_use]
    pub fn delete_mode(mut self, mode: DeleteMode) -> Self {
        self.settings.delete_mode = mode;
        self
    }

    /// Sets how the condition of a put is checked. Default: [`ConditionalPutMode::ApiOnly`] with 1 ms between
    /// the check and the write.
    #[must_use]
    pub fn conditional_put_mode(mut self, mode: ConditionalPutMode) -> Self {
        self.settings.conditional_put_mode = mode;
        self
    }

    /// Sets the source of the time. Default: the system clock.
    #[must_use]
    pub fn clock(mut self, clock: Clock) -> Self {
        self.settings.clock = clock;
        self
    }

    /// Derives keys, vtags and vclocks from this seed, so that the same requests in the same order produce the same
    /// values. Default: a random seed.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.settings.seed = Some(seed);
        self
    }

    /// Sets the number of partitions of the ring, rounded up to a power of two. Default: 8, and 64 in a cluster. The
    /// number affects preference lists, and the number of parts of a scan.
    #[must_use]
    pub fn ring_size(mut self, partitions: u32) -> Self {
        self.settings.ring_size = Some(partitions);
        self
    }

    /// Sets the maximum number of results in one frame of a stream. Default: 100, as in Riak.
    #[must_use]
    pub fn part_size(mut self, results: usize) -> Self {
        self.settings.result_parts.part_size = results;
        self
    }

    /// Sets the time that each part of a scan counts towards a request's timeout. A request with a shorter timeout gets
    /// the parts that fit and then an error. The node does not actually wait. Default: zero.
    #[must_use]
    pub fn part_time(mut self, time: Duration) -> Self {
        self.settings.result_parts.part_time = time;
        self
    }

    /// Sets the maximum size of a stored object in bytes, metadata and siblings included, above which writes are
    /// refused. Default: 50 MiB, as in Riak.
    #[must_use]
    pub fn max_object_size(mut self, bytes: usize) -> Self {
        self.settings.limits.max_object_size = bytes;
        self
    }

    /// Sets the size of an object in bytes above which reads and writes of it are logged ([`Store::warnings`]).
    /// Default: 5 MiB, as in Riak.
    #[must_use]
    pub fn warn_object_size(mut self, bytes: usize) -> Self {
        self.settings.limits.warn_object_size = bytes;
        self
    }

    /// Sets the maximum number of siblings of an object, above which writes are refused. Default: 100, as in Riak.
    #[must_use]
    pub fn max_siblings(mut self, siblings: usize) -> Self {
        self.settings.limits.max_siblings = siblings;
        self
    }

    /// Sets the number of siblings above which writes of an object are logged ([`Store::warnings`]). Default: 25, as in
    /// Riak.
    #[must_use]
    pub fn warn_siblings(mut self, siblings: usize) -> Self {
        self.settings.limits.warn_siblings = siblings;
        self
    }

    /// Sets the limits that the node imposes on its clients, such as the maximum frame size, whose default is 128 MiB.
    #[must_use]
    pub fn server_config(mut self, config: ServerConfig) -> Self {
        self.server = config;
        self
    }

    /// Uses an existing store, which keeps the settings that it was created with. Two nodes on one store look like a
    /// cluster to clients, and a restarted node can keep its data.
    #[must_use]
    pub fn store(mut self, store: Store) -> Self {
        self.store = Some(store);
        self
    }

    /// Keeps the node's data in a file, which is created if there is none, so that a later node can go on with it:
    /// objects and tombstones, data types, bucket types and the properties of buckets.
    ///
    /// A write is in the file before the client gets the response, so it survives the end of the process, even `kill
    /// -9`. The operating system decides when it reaches the disk: after a power failure, the last writes may be lost,
    /// which [`Store::warnings`] reports. Every later release opens the files of this one.
    ///
    /// If the disk is full, writes fail, and change nothing. If the file is damaged, or is from a later release with a
    /// newer format, the start fails with the reason, and the file stays unchanged.
    ///
    /// Bucket types in the file take precedence over those of this builder. A cluster may have more or fewer nodes than
    /// the cluster that wrote the file. The file is locked until the node's [`Store`] is dropped; another node waits a
    /// second for the lock. A store that was set with [`NodeBuilder::store`] has to be empty.
    ///
    /// ```
    /// use riak_testkit::{DataFileError, Node};
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// # let directory = std::env::temp_dir().join(format!("riak-testkit-{}", std::process::id()));
    /// # std::fs::create_dir_all(&directory)?;
    /// # let (notes, data) = (directory.join("notes.txt"), directory.join("riak.data"));
    /// let node = Node::builder().data_file(&data).start().await?;
    /// # drop(node);
    ///
    /// std::fs::write(&notes, "not for a node")?;
    /// let error = Node::builder().data_file(&notes).start().await.unwrap_err();
    /// let reason = error.get_ref().and_then(|error| error.downcast_ref());
    /// assert!(matches!(reason, Some(DataFileError::Foreign(_))));
    /// # std::fs::remove_dir_all(directory)?;
    /// # Ok(())
    /// # }
    /// ```
    #[cfg(feature = "command")]
    #[must_use]
    pub fn data_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.data_file = Some(path.into());
        self
    }

    /// Adds a service with messages of its own next to Riak's. It takes precedence over the node's services and over
    /// services that were added earlier, so it may also respond to Riak's own requests.
    ///
    /// A generated dispatcher serves every code of its service, including methods that the trait leaves unimplemented:
    /// with `RiakKvService` over a trait that only implements `get`, every put fails. To respond to single codes,
    /// implement [`Service`] itself.
    #[must_use]
    pub fn with_service<T: Service>(self, service: T) -> NodeBuilder<(T, S)> {
        NodeBuilder {
            settings: self.settings,
            store: self.store,
            transport: self.transport,
            bind: self.bind,
            advertised: self.advertised,
            name: self.name,
            version: self.version,
            block_list: self.block_list,
            server: self.server,
            #[cfg(feature = "command")]
            data_file: self.data_file,
            service: (service, self.service),
        }
    }

    /// Turns the node into a cluster of 1 to 255 nodes, each with the settings of this builder: call the other methods
    /// first. If a port is set ([`NodeBuilder::bind`]), the nodes have this port and the ports that follow it. The
    /// first node `riak@127.0.0.1` is called `riak1@127.0.0.1`, and so on.
    #[must_use]
    pub fn nodes(self, nodes: usize) -> ClusterBuilder<S> {
        ClusterBuilder::new(self, nodes.clamp(1, 255))
    }

    /// Builds the node's store without starting a node.
    #[must_use]
    pub fn build_store(self) -> Store {
        self.store.unwrap_or_else(|| Store::new_cluster(self.settings, 1))
    }

    /// Starts the node. If its port is in use, it tries again for a tenth of a second: a node that was dropped frees
    /// its port a moment later.
    ///
    /// # Errors
    ///
    /// If it cannot listen on its address, or cannot use its data file.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with I/O and timers.
    pub async fn start(self) -> io::Result<Node> {
        let store = self.store.unwrap_or_else(|| Store::new_cluster(self.settings, 1));
        #[cfg(feature = "command")]
        if let Some(path) = &self.data_file {
            crate::data_file::attach(&store, path).await?;
        }
        // Listens only after the data is loaded, so that the first client that connects gets responses.
        let (listener, reserved_addr) = self.transport.listen_and_reserve(self.bind).await?;
        let addr = self.advertised.map_or_else(|| listener.local_addr(), Ok)?;
        let nodes = [Peer { name: self.name, addr }].into();
        let node_info = NodeInfo { version: self.version, block_list: self.block_list, nodes, number: 0 };
        Node::launch(self.transport, listener, reserved_addr, store, node_info, self.server, Arc::new(self.service))
    }
}

/// The extra service of a node that serves only Riak's messages.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct NoService;

impl Service for NoService {
    fn serves(&self, _: u8) -> bool {
        false
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        None
    }

    async fn call(&self, request: riak_runtime::Frame, _: &mut Outbox) -> Result<(), Failure> {
        unserved(request.code).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tests can use a node inside of `catch_unwind`.
    #[test]
    fn nodes_are_unwind_safe() {
        fn check<T: UnwindSafe + RefUnwindSafe + Send + Sync>() {}
        check::<Node>();
    }
}
