//! [`Discover`]: a source that keeps a cluster's list of nodes up to date; [`DiscoverError`]: why the list was not
//! updated.
//!
//! Invariant: a source that fails, panics, or names no reachable node changes nothing, so that the cluster is never
//! left without nodes. While none of the source's nodes is healthy, the configured nodes are called as well. Discovery
//! outlives the tokio runtime that it was started on, as long as another runtime calls the cluster.

use std::error::Error;
use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;
use std::{fmt, io};

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::member::Member;
use super::membership::{unconfirm_unasked_nodes, update_standings};
use crate::client::Excerpt;
use crate::client::cluster::{Cluster, ClusterInner};
use crate::client::error::CallError;
use crate::client::node::Node;
use crate::client::pool::SoleTask;

/// The future that [`Discover::nodes`] returns.
pub type Discovering<'a> = Pin<Box<dyn Future<Output = Result<Vec<Node>, DiscoverError>> + Send + 'a>>;

/// The minimum time between two queries, so that they do not overload the source.
const MIN_INTERVAL: Duration = Duration::from_millis(10);

/// The initial backoff until a source's first result. Each failed query doubles it before the pause, so the first pause is twice as long.
const FIRST_PAUSE: Duration = Duration::from_millis(50);

/// How long calls wait for further nodes of a source to refuse connections, once one node has accepted.
const REFUSAL_WAIT: Duration = Duration::from_millis(20);

/// How often a query in progress checks whether the cluster is still in use.
const IN_USE_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// A source of a cluster's list of nodes, queried by [`Cluster::keep_discovering`].
pub trait Discover: fmt::Debug + Send + Sync + 'static {
    /// Returns the nodes, or an error if they cannot be determined now. An error leaves the cluster's list of nodes
    /// unchanged.
    fn nodes<'a>(&'a self, cluster: &'a Cluster) -> Discovering<'a>;

    /// Reports whether the listed nodes only stand for the source's nodes, so that the first calls have to wait for its
    /// result. Such a source must not call the cluster.
    #[doc(hidden)]
    fn resolves_listed_names(&self) -> bool {
        false
    }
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

    // A name may lead to any of its addresses, also to a node outside of the cluster.
    fn resolves_listed_names(&self) -> bool {
        true
    }
}

/// The task that keeps a cluster's list of nodes up to date, and its source.
#[derive(Debug, Default)]
pub(crate) struct Discovery(Mutex<DiscoveryState>);

/// A source, and the time between two of its queries.
type ScheduledSource = (Arc<dyn Discover>, Duration);

#[derive(Debug, Default)]
pub(crate) struct DiscoveryState {
    /// Incremented with each new source.
    generation: u64,
    source: Option<ScheduledSource>,
    /// The task that queries the source.
    task: SoleTask,
    /// Whether calls wait for the first result of the source.
    is_awaited: bool,
    /// Why the last query of a source did not replace the list, as text.
    pub(crate) last_error: Option<String>,
}

impl Discovery {
    pub(crate) fn lock(&self) -> MutexGuard<'_, DiscoveryState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn is_awaited(&self) -> bool {
        self.lock().is_awaited
    }

    /// Locks the state, unless the source of this generation has been replaced. A replaced source's task may still run
    /// for a moment after it was aborted, and must change nothing. Queries by [`Cluster::discover`] have no generation.
    fn lock_generation(&self, generation: Option<u64>) -> Option<MutexGuard<'_, DiscoveryState>> {
        Some(self.lock()).filter(|state| generation.is_none_or(|generation| generation == state.generation))
    }

    /// Replaces the source, and ends its task.
    pub(crate) fn set_source(&self, source: Option<ScheduledSource>) {
        let mut state = self.lock();
        state.generation += 1;
        state.is_awaited = source.as_ref().is_some_and(|(source, _)| source.resolves_listed_names());
        let replaced = (std::mem::replace(&mut state.source, source), std::mem::take(&mut state.task));
        // Unlocked first, because the source's `Drop` may lock the state.
        drop(state);
        drop(replaced);
    }

    /// Records the result of a query. An error is reported to tracing if it differs from the previous error. The result
    /// of a source that has been replaced is ignored.
    #[cfg_attr(not(feature = "tracing"), allow(unused_variables, reason = "only events need it"))]
    fn record(&self, error: Option<&DiscoverError>, generation: Option<u64>) {
        // Before the lock, because the source may have defined the error.
        let error = error.map(ToString::to_string);
        let Some(mut state) = self.lock_generation(generation) else { return };
        state.is_awaited = false;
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
    /// The last error of any source is also in [`ClusterStats::discovery_error`](crate::client::ClusterStats::discovery_error).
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
        update_standings(&self.inner);
        result
    }

    async fn update_nodes(&self, source: &dyn Discover, generation: Option<u64>) -> Result<(), DiscoverError> {
        let nodes = source.nodes(self).await?;
        if nodes.is_empty() {
            return Err(DiscoverError::NoNodes);
        }
        let current_nodes = self.nodes();
        let new_nodes = nodes.iter().filter(|node| !current_nodes.contains(node));
        let mut new_members: Vec<Arc<Member>> = new_nodes.map(|node| self.inner.new_member(node.clone())).collect();
        let connect = |member: Arc<Member>| async move { (member.pool.connect().await, member) };
        let mut connecting: JoinSet<_> = new_members.iter().cloned().map(connect).collect();
        let (mut unreachable, mut max_wait) = (DiscoverError::NoNodes, Duration::MAX);
        while let Ok(Some(Ok((result, member)))) = timeout(max_wait, connecting.join_next()).await {
            match result {
                // A host that is off must not delay calls. It is listed, and counts as down later.
                Ok(()) if self.inner.discovery.is_awaited() => max_wait = REFUSAL_WAIT,
                Ok(()) => {}
                Err(error) => {
                    new_members.retain(|other| !Arc::ptr_eq(other, &member));
                    unreachable = DiscoverError::Unreachable { node: member.node().clone(), error };
                }
            }
        }
        let find = |node: Node| new_members.iter().find(|member| *member.node() == node).map(Arc::clone);
        let is_replaced = self.inner.update_list(|list| {
            let discovery = self.inner.discovery.lock_generation(generation);
            discovery.is_some() && list.replace_nodes(nodes, find)
        });
        if is_replaced {
            return Ok(());
        }
        Err(if self.inner.is_list_final() { DiscoverError::Closed } else { unreachable })
    }

    /// Takes the list of nodes from `source` from now on.
    ///
    /// The source is queried at once, and then again whenever `every` (at least 10 ms) has passed since its last
    /// result. Until a query has succeeded, the pauses begin at 100 ms, and double. It replaces any earlier source.
    ///
    /// The queries run in a task of the current tokio runtime. Once another runtime makes calls, they move to the thread
    /// that then drives the connections (see [`Pool`](crate::client::Pool)). A source that fails or panics changes nothing,
    /// and is queried again. A closed cluster queries no source.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime with timers.
    pub fn keep_discovering(&self, source: Arc<dyn Discover>, every: Duration) {
        self.discover_from_next_call(source, every);
        resume_discovery(&self.inner);
    }

    /// Does the same as [`Cluster::keep_discovering`], but begins with the next call, so that no runtime is needed yet.
    #[doc(hidden)]
    pub fn discover_from_next_call(&self, source: Arc<dyn Discover>, every: Duration) {
        if self.inner.is_list_final() {
            return;
        }
        self.inner.discovery.set_source(Some((source, every.max(MIN_INTERVAL))));
        unconfirm_unasked_nodes(&self.inner);
        self.inner.upkeep.make_due();
    }
}

/// Starts the task that queries the source, unless it is running.
pub(crate) fn resume_discovery(cluster: &Arc<ClusterInner>) {
    let (state, guard) = (cluster.discovery.lock(), &cluster.upkeep.runtime_guard);
    if let Some(source) = &state.source {
        // A strong reference would keep the cluster alive.
        guard.keep_running(&state.task, || run_discovery(Arc::downgrade(cluster), state.generation, source.clone()));
    }
}

async fn run_discovery(cluster: Weak<ClusterInner>, generation: u64, (source, every): ScheduledSource) {
    // Until the first result, all calls go to the few nodes that are configured, so queries follow each other sooner.
    let mut pause = FIRST_PAUSE;
    while let Some(inner) = cluster.upgrade().filter(|inner| !inner.is_list_final()) {
        // The query runs in a separate task, so that a panic of the source does not end the discovery task.
        let (mut query, source) = (JoinSet::new(), Arc::clone(&source));
        query.spawn(async move { Cluster { inner }.query(&*source, Some(generation)).await });
        let joined = loop {
            match timeout(IN_USE_CHECK_INTERVAL, query.join_next()).await {
                Ok(joined) => break joined,
                // The cluster was dropped: a source that hangs must not keep it alive.
                Err(_) if cluster.strong_count() <= 1 => return,
                Err(_) => {}
            }
        };
        if let (Some(Err(_)), Some(inner)) = (&joined, cluster.upgrade()) {
            inner.discovery.record(Some(&DiscoverError::Panicked), Some(generation));
        }
        pause = if matches!(joined, Some(Ok(Ok(())))) { every } else { every.min(pause.saturating_mul(2)) };
        sleep(pause).await;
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
            Self::Lookup { name, error } => write!(f, "{} could not be looked up: {error}", Excerpt(name)),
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
