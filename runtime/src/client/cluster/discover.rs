//! [`Discover`]: a source that keeps a cluster's list of nodes up to date; [`DiscoverError`]: why the list was not
//! updated.
//!
//! Invariant: a source that fails, panics, or names no reachable node changes nothing, so that the cluster is never
//! left without nodes. While none of the source's nodes is healthy, the configured nodes are called as well. Discovery
//! outlives the tokio runtime that it was started on, as long as another runtime calls the cluster.

use std::error::Error;
use std::future::Future;
use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;
use std::{fmt, io};

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::heartbeat::Heartbeat;
use super::member::Member;
use super::{Cluster, ClusterInner};
use crate::client::clock::now;
use crate::client::error::CallError;
use crate::client::node::Node;

/// The future that [`Discover::nodes`] returns.
pub type Discovering<'a> = Pin<Box<dyn Future<Output = Result<Vec<Node>, DiscoverError>> + Send + 'a>>;

/// The minimum time between two queries, so that they do not overload the source.
const MIN_INTERVAL: Duration = Duration::from_millis(10);

/// How often a query in progress checks whether the cluster is still in use.
const IN_USE_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// A source of a cluster's list of nodes, queried by [`Cluster::keep_discovering`].
pub trait Discover: fmt::Debug + Send + Sync + 'static {
    /// Returns the nodes, or an error if they cannot be determined now. An error leaves the cluster's list of nodes
    /// unchanged.
    fn nodes<'a>(&'a self, cluster: &'a Cluster) -> Discovering<'a>;
}

/// A source that queries DNS: every address of the given names becomes a node, with the port that was given with the
/// name.
///
/// If one of the names cannot be looked up, the list stays as it is.
#[derive(Clone, Debug)]
pub struct Dns {
    names: Vec<Node>,
}

impl Dns {
    /// Creates a source that resolves these names.
    pub fn new(names: impl IntoIterator<Item = Node>) -> Self {
        Self { names: names.into_iter().collect() }
    }
}

impl Discover for Dns {
    fn nodes<'a>(&'a self, _: &'a Cluster) -> Discovering<'a> {
        Box::pin(async move {
            let mut nodes = Vec::new();
            for name in &self.names {
                // A partial list would remove the nodes that it lacks.
                let addresses = tokio::net::lookup_host((name.host(), name.port())).await;
                let addresses =
                    addresses.map_err(|error| DiscoverError::Lookup { name: name.clone(), error: Arc::new(error) })?;
                nodes.extend(addresses.map(Node::from));
            }
            nodes.sort();
            nodes.dedup();
            Ok(nodes)
        })
    }
}

/// The task that keeps a cluster's list of nodes up to date, and its source.
#[derive(Debug)]
pub(super) struct Discovery {
    state: Mutex<DiscoveryState>,
    pub(super) heartbeat: Heartbeat,
}

/// A source, and the time between two of its queries.
type ScheduledSource = (Arc<dyn Discover>, Duration);

#[derive(Debug, Default)]
pub(super) struct DiscoveryState {
    /// Incremented with each new source.
    generation: u64,
    source: Option<ScheduledSource>,
    /// The task that queries the source. A `JoinSet` aborts its tasks when it is dropped.
    task: JoinSet<()>,
    /// Why the last query of a source did not replace the list, as text.
    pub(super) last_error: Option<String>,
}

impl Discovery {
    pub(super) fn new() -> Self {
        Self { state: Mutex::default(), heartbeat: Heartbeat::new() }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, DiscoveryState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks the state, unless the source of this generation has been replaced. A replaced source's task may still run
    /// for a moment after it was aborted, and must change nothing. Queries by [`Cluster::discover`] have no generation.
    fn lock_generation(&self, generation: Option<u64>) -> Option<MutexGuard<'_, DiscoveryState>> {
        Some(self.lock()).filter(|state| generation.is_none_or(|generation| generation == state.generation))
    }

    /// Replaces the source and its task.
    fn replace(mut state: MutexGuard<'_, DiscoveryState>, source: Option<ScheduledSource>, task: JoinSet<()>) {
        state.generation += 1;
        let replaced = (std::mem::replace(&mut state.source, source), std::mem::replace(&mut state.task, task));
        // Unlocked first, because the source's `Drop` may lock the state.
        drop(state);
        drop(replaced);
    }

    pub(super) fn stop(&self) {
        let state = self.lock();
        self.heartbeat.stop();
        Self::replace(state, None, JoinSet::new());
    }

    /// Records the result of a query. An error is reported to tracing if it differs from the previous error. The result
    /// of a source that has been replaced is ignored.
    #[cfg_attr(not(feature = "tracing"), allow(unused_variables, reason = "only events need it"))]
    fn record(&self, error: Option<&DiscoverError>, generation: Option<u64>) {
        // Before the lock, because the source may have defined the error.
        let error = error.map(ToString::to_string);
        let Some(mut state) = self.lock_generation(generation) else { return };
        let last = std::mem::replace(&mut state.last_error, error.clone());
        // Unlocked first, because a tracing subscriber may call `Cluster::stats`.
        drop(state);
        #[cfg(feature = "tracing")]
        if let Some(error) = error.as_deref().filter(|error| last.as_deref() != Some(error)) {
            tracing::warn!(target: "riak", error, "the list of nodes stays as it was");
        }
    }
}

impl Cluster {
    /// Queries `source` once, and replaces the list of nodes with its result.
    ///
    /// New nodes are connected to first, and left out if that fails: a source may name addresses that cannot be reached
    /// from here, such as addresses behind network address translation, or that the nodes' certificates do not name.
    ///
    /// The last error of any source is also in [`ClusterStats::discovery_error`](super::ClusterStats::discovery_error).
    ///
    /// # Errors
    ///
    /// If the source fails or names no nodes, if none of its nodes is known or can be connected to, or if the cluster
    /// is closed. The list stays as it was.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime with timers and IO.
    pub async fn discover(&self, source: &dyn Discover) -> Result<(), DiscoverError> {
        self.query(source, None).await
    }

    /// Queries `source` once. If `generation` is given and another source has replaced this source, changes nothing.
    async fn query(&self, source: &dyn Discover, generation: Option<u64>) -> Result<(), DiscoverError> {
        let result = self.update_nodes(source, generation).await;
        self.inner.discovery.record(result.as_ref().err(), generation);
        result
    }

    async fn update_nodes(&self, source: &dyn Discover, generation: Option<u64>) -> Result<(), DiscoverError> {
        let nodes = source.nodes(self).await?;
        if nodes.is_empty() {
            return Err(DiscoverError::NoNodes);
        }
        let current_nodes = self.nodes();
        let mut connecting = JoinSet::new();
        for node in nodes.iter().filter(|node| !current_nodes.contains(node)) {
            let member = self.inner.new_member(node.clone());
            connecting.spawn(async move {
                match member.pool.connect().await {
                    Ok(()) => Ok(member),
                    Err(error) => Err(DiscoverError::Unreachable { node: member.node().clone(), error }),
                }
            });
        }
        let mut connected_members: Vec<Arc<Member>> = Vec::new();
        let mut unreachable = DiscoverError::NoNodes;
        while let Some(result) = connecting.join_next().await {
            // A panic of the connector counts as a failure to connect.
            match result.unwrap_or(Err(DiscoverError::Panicked)) {
                Ok(member) => connected_members.push(member),
                Err(error) => unreachable = error,
            }
        }
        let find = |node: Node| connected_members.iter().find(|member| *member.node() == node).map(Arc::clone);
        let is_replaced = self.inner.update_list(|list| {
            let discovery = self.inner.discovery.lock_generation(generation);
            discovery.is_some() && list.replace_nodes(nodes, find)
        });
        if is_replaced {
            return Ok(());
        }
        let is_closed = self.inner.is_closed.load(Ordering::Relaxed);
        Err(if is_closed { DiscoverError::Closed } else { unreachable })
    }

    /// Takes the list of nodes from `source` from now on.
    ///
    /// The source is queried at once, and then again whenever `every` (at least 10 ms) has passed since its last
    /// result. It replaces any earlier source.
    ///
    /// The queries run in a task of the current tokio runtime. If that runtime shuts down or is not driven, the first
    /// call that is made more than 5 s after a query was due starts a new task on the caller's runtime. A source that
    /// fails or panics changes nothing, and is queried again. A closed cluster queries no source.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime with timers.
    pub fn keep_discovering(&self, source: Arc<dyn Discover>, every: Duration) {
        self.start_discovery(self.inner.discovery.lock(), (source, every.max(MIN_INTERVAL)));
    }

    /// Does the same as [`Cluster::keep_discovering`], but begins with the next call, so that no runtime is needed yet.
    #[doc(hidden)]
    pub fn discover_from_next_call(&self, source: Arc<dyn Discover>, every: Duration) {
        Discovery::replace(self.inner.discovery.lock(), Some((source, every.max(MIN_INTERVAL))), JoinSet::new());
        self.inner.discovery.heartbeat.start_with_next_call();
    }

    fn start_discovery(&self, state: MutexGuard<'_, DiscoveryState>, source: ScheduledSource) {
        // `close` sets the flag and then stops discovery: either it stops this source, or the flag is seen here.
        if self.inner.is_closed.load(Ordering::Relaxed) {
            // Unlocked before the source is dropped, because its `Drop` may lock the state.
            drop(state);
            return;
        }
        let mut task = JoinSet::new();
        // A strong reference would keep the cluster alive.
        task.spawn(run_discovery(Arc::downgrade(&self.inner), state.generation + 1, source.clone()));
        self.inner.discovery.heartbeat.record(Duration::ZERO);
        Discovery::replace(state, Some(source), task);
    }

    /// Starts a new task for a source whose task was lost.
    #[cold]
    pub(super) fn resume_discovery(&self) {
        // Checked again under the lock, so that only one caller starts a task, and only for the current source.
        let state = self.inner.discovery.lock();
        if let Some(source) = state.source.clone().filter(|_| self.inner.discovery.heartbeat.is_lost(now())) {
            self.start_discovery(state, source);
        }
    }
}

async fn run_discovery(cluster: Weak<ClusterInner>, generation: u64, (source, every): ScheduledSource) {
    let heartbeat = |pause| {
        let inner = cluster.upgrade()?;
        inner.discovery.lock_generation(Some(generation)).map(|_locked| inner.discovery.heartbeat.record(pause))
    };
    while let Some(inner) = cluster.upgrade() {
        // The query runs in a separate task, so that a panic of the source does not end the discovery task.
        let (mut query, source) = (JoinSet::new(), Arc::clone(&source));
        query.spawn(async move { Cluster { inner }.query(&*source, Some(generation)).await });
        let joined = loop {
            match timeout(IN_USE_CHECK_INTERVAL, query.join_next()).await {
                Ok(joined) => break joined,
                // The cluster was dropped: a source that hangs must not keep it alive.
                Err(_) if cluster.strong_count() <= 1 => return,
                Err(_) => _ = heartbeat(IN_USE_CHECK_INTERVAL),
            }
        };
        if let (Some(Err(_)), Some(inner)) = (joined, cluster.upgrade()) {
            inner.discovery.record(Some(&DiscoverError::Panicked), Some(generation));
        }
        heartbeat(every);
        sleep(every).await;
    }
}

/// Why a [source](Discover) of nodes did not replace a cluster's list, which stays as it was.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum DiscoverError {
    /// The source queries the cluster, whose nodes do not serve the request.
    NotServed {
        /// The name of the request's operation.
        operation: &'static str,
        /// The first release that serves it, if known.
        since: Option<&'static str>,
    },
    /// The source queries the cluster, and the call failed or its response is malformed.
    Call(CallError),
    /// A name cannot be looked up in DNS.
    Lookup {
        /// The name and the port.
        name: Node,
        /// The error of the lookup.
        error: Arc<io::Error>,
    },
    /// The source failed in another way.
    Other(Arc<dyn Error + Send + Sync>),
    /// The source names no node, or none with an address that a client can use.
    NoNodes,
    /// None of the nodes that the source names can be connected to.
    Unreachable {
        /// One of the nodes.
        node: Node,
        /// Why it cannot be connected to.
        error: CallError,
    },
    /// The source panicked.
    Panicked,
    /// The cluster is closed.
    Closed,
}

impl DiscoverError {
    /// Creates the error of a source that fails in its own way.
    pub fn other(error: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self::Other(error.into().into())
    }
}

impl From<CallError> for DiscoverError {
    fn from(error: CallError) -> Self {
        Self::Call(error)
    }
}

impl fmt::Display for DiscoverError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotServed { operation, since } => {
                write!(f, "the cluster does not serve {operation}")?;
                if let Some(since) = since {
                    write!(f, ", which needs version {since} or later")?;
                }
                f.write_str(": discover nodes by DNS, or not at all")
            }
            Self::Call(error) => write!(f, "the cluster could not be asked for its nodes: {error}"),
            Self::Lookup { name, error } => write!(f, "{name} could not be looked up: {error}"),
            Self::Other(error) => write!(f, "the source of nodes failed: {error}"),
            Self::NoNodes => f.write_str(
                "the source names no node with an address that a client can use: check the addresses on which the \
                 nodes listen",
            ),
            Self::Unreachable { node, error } => write!(
                f,
                "none of the nodes that the source names can be connected to: check that their addresses can be \
                 reached from here; {node}: {error}"
            ),
            Self::Panicked => f.write_str("the source of nodes panicked"),
            Self::Closed => f.write_str("the cluster is closed"),
        }
    }
}

// `source` returns `None`, because the text of the error includes the text of its cause.

impl Error for DiscoverError {}
