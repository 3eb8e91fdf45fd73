//! [`World`]: the simulated nodes of a run, and the means to make them fail. The client reaches each node through a
//! separate simulated network, so that a fault of the network can affect a single node.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use riak_client::MessageCode;
use riak_client::client::{Connection, ConnectionConfig, ConnectionError, Node as Address};
use riak_client::riak::RpbBucketProps;
use riak_testkit::{Clock, Cluster, ConditionalPutMode, DeleteMode, Faults, Network, Node, NodeBuilder, Proxy};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::task::LocalSet;
use tokio::time::{Instant, sleep};

use crate::conditions::{Conditions, EMPTY, Timeline};
use crate::data::{N_VALS, type_name};
use crate::scenario::{ClusterSetup, Fault, LARGE, Outsider};
use crate::trace::Traced;

/// As many large values fit into a queue as values of 4 MiB do by default.
pub(crate) const MAX_QUEUED_BYTES: usize = 16 * LARGE;

/// A chance of one percent, in cases per million.
const PERCENT: u32 = 10_000;

/// The requests that an overloaded node refuses. It still responds to pings.
const STORAGE_REQUESTS: [MessageCode; 5] = [
    MessageCode::RpbGetReq,
    MessageCode::RpbPutReq,
    MessageCode::RpbDelReq,
    MessageCode::DtFetchReq,
    MessageCode::DtUpdateReq,
];

/// The other requests of the client that a node does not know while it starts.
const QUERIES: [MessageCode; 4] = [
    MessageCode::RpbIndexReq,
    MessageCode::RpbListKeysReq,
    MessageCode::RpbGetBucketKeyPreflistReq,
    MessageCode::RpbMembershipReq,
];

/// Runs a future on a paused clock, in a single thread without sockets, and with the client's random choices seeded.
pub(crate) fn simulate<T>(seed: u64, future: impl Future<Output = T>) -> T {
    fastrand::seed(seed);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    LocalSet::new().block_on(&runtime, future)
}

#[derive(Debug)]
pub(crate) struct World {
    pub(crate) setup: ClusterSetup,
    pub(crate) members: Cluster,
    /// The cluster whose first node is the outsider.
    other_cluster: Cluster,
    /// The nodes that have the addresses of members with the fault [`Fault::Empty`], by the numbers of these.
    empty_nodes: Mutex<BTreeMap<usize, Node>>,
    builder: NodeBuilder,
    network: Network,
    /// For each node, the network between the client and the node.
    proxies: Vec<Proxy>,
    started_at: Instant,
    timeline: Mutex<Timeline>,
    requests: Arc<AtomicUsize>,
    peak_connections: AtomicUsize,
}

impl World {
    pub(crate) async fn start(setup: ClusterSetup, seed: u64) -> Arc<Self> {
        let network = Network::new();
        let mut builder = Node::builder()
            .network(&network)
            .clock(Clock::tokio(Duration::from_secs(1_700_000_000)))
            // So that the end of a run shows each delete that has happened.
            .delete_mode(DeleteMode::Keep)
            // As in Riak, concurrent writes can all pass their conditions.
            .conditional_put_mode(ConditionalPutMode::ApiOnly { gap: setup.condition_gap })
            .data_types();
        for (has_siblings, n_val) in N_VALS.into_iter().flat_map(|n_val| [(false, n_val), (true, n_val)]) {
            let props =
                RpbBucketProps { allow_mult: Some(has_siblings), n_val: Some(n_val), ..RpbBucketProps::default() };
            builder = builder.bucket_type(type_name(has_siblings, n_val), &props);
        }
        let members = builder.clone().seed(seed).nodes(setup.members).handoff_delay(setup.handoff_delay);
        let members = members.start().await.unwrap();
        let others = if setup.outsider == Outsider::Empty { 1 } else { 3 };
        let other_cluster = builder.clone().seed(!seed).nodes(others).start().await.unwrap();
        let nodes = members.iter().chain(&other_cluster[..1]).zip(0..);
        let proxies = nodes.map(|(node, number)| Proxy::in_network(&network, node.addr(), seed ^ number).unwrap());
        let world = Self {
            proxies: proxies.collect(),
            setup,
            members,
            other_cluster,
            empty_nodes: Mutex::default(),
            builder,
            network,
            started_at: Instant::now(),
            timeline: Mutex::new(Timeline::new(Duration::from_millis(50) + 2 * setup.response_time())),
            requests: Arc::default(),
            peak_connections: AtomicUsize::new(0),
        };
        for number in 0..world.proxies.len() {
            world.set_up_node(number, &Conditions::default()).await;
        }
        world.set_conditions(Conditions::default()).await;
        Arc::new(world)
    }

    /// Returns the time since the start of the run.
    pub(crate) fn now(&self) -> Duration {
        self.started_at.elapsed()
    }

    pub(crate) fn timeline(&self) -> MutexGuard<'_, Timeline> {
        self.timeline.lock().unwrap()
    }

    /// Returns the address at which clients reach a node.
    pub(crate) fn address(&self, node: usize) -> Address {
        self.proxies[node].addr().into()
    }

    /// Returns the number of the node with this address.
    pub(crate) fn node_at(&self, address: &Address) -> Option<usize> {
        self.proxies.iter().position(|proxy| proxy.addr().port() == address.port())
    }

    pub(crate) fn open_connections(&self) -> usize {
        self.proxies.iter().map(Proxy::connections).sum()
    }

    /// Returns the most connections that a running node has had at once, including those that the client has closed while
    /// the node was working on a request.
    pub(crate) fn peak_connections(&self) -> usize {
        self.peak_connections.load(Ordering::Relaxed)
    }

    /// Returns the number of requests that clients have sent to the nodes.
    pub(crate) fn requests(&self) -> usize {
        self.requests.load(Ordering::Relaxed)
    }

    pub(crate) fn is_stopped(&self, node: usize) -> bool {
        self.timeline().current().fault(node) == Some(Fault::Stopped)
    }

    /// Opens a connection to a node, which takes a round trip and the login.
    pub(crate) async fn connect(&self, node: usize) -> Result<Connection, ConnectionError> {
        sleep(2 * self.latency(node)).await;
        if !self.is_stopped(node) && !self.setup.login_time.is_zero() {
            sleep(self.setup.login_time).await;
        }
        // The proxy of a stopped node would accept the connection.
        let address = if self.is_stopped(node) { self.node(node).addr() } else { self.proxies[node].addr() };
        let stream = self.network.connect(address).map_err(|error| ConnectionError::Io(Arc::new(error)))?;
        // Those that the kernel has accepted for a frozen node end as soon as the node runs again.
        let last_second = self.now().saturating_sub(Duration::from_secs(1))..self.now();
        if self.timeline().during(&last_second).all(|conditions| conditions.is_running(node)) {
            // The proxy counts the new connection only after this task has yielded.
            tokio::task::yield_now().await;
            self.peak_connections.fetch_max(self.proxies[node].connections(), Ordering::Relaxed);
        }
        Ok(connection_over(Traced::new(stream, node, self.started_at, Arc::clone(&self.requests))))
    }

    pub(crate) async fn set_conditions(&self, next: Conditions) {
        let previous = self.timeline().current().clone();
        self.timeline().push(self.now(), next.clone());
        for (number, proxy) in self.proxies.iter().enumerate() {
            let state = |conditions: &Conditions| (conditions.fault(number), conditions.upgraded.contains(&number));
            if state(&previous) != state(&next) {
                self.set_up_node(number, &next).await;
            }
            let faults = if next.fault(number) == Some(Fault::Unreliable) { unreliable() } else { Faults::new() };
            proxy.set_faults(faults.latency(self.latency(number)).bytes_per_second(next.link_limit.unwrap_or(0)));
        }
        self.members.heal();
        for member in 0..self.setup.members {
            match next.fault(member) {
                Some(Fault::CutOff | Fault::Starting) => self.members.cut_off(&[member]),
                Some(Fault::Isolated) => self.members.isolate(member),
                _ => {}
            }
        }
    }

    /// Puts the member or an empty node at an address, as the conditions say.
    async fn set_up_node(&self, number: usize, conditions: &Conditions) {
        let (member, empty) = (self.node(number), self.empty_nodes.lock().unwrap().remove(&number));
        if !conditions.fault(number).is_some_and(|fault| EMPTY.contains(&fault)) {
            drop(empty);
            return self.set_fault(member, number, conditions).await;
        }
        member.stop();
        // The seed decides the id of its cluster, which has to differ from all others.
        let seed = u64::try_from(self.now().as_millis()).unwrap() << 40 | (number as u64 + 1) << 32;
        let empty = match empty {
            Some(empty) => empty,
            None => self.builder.clone().seed(seed).bind(member.addr()).start().await.unwrap(),
        };
        self.set_fault(&empty, number, conditions).await;
        self.empty_nodes.lock().unwrap().insert(number, empty);
    }

    /// Replaces the fault that a node has by itself. The faults of the network are set elsewhere.
    async fn set_fault(&self, node: &Node, number: usize, conditions: &Conditions) {
        let (fault, is_upgraded) = (conditions.fault(number), conditions.upgraded.contains(&number));
        node.stop_failing();
        node.set_delay(if self.is_nearby(number) { Duration::ZERO } else { self.setup.request_time });
        // A frozen node that is thawed first would respond before it stops.
        if fault != Some(Fault::Stopped) {
            node.restart().await.unwrap();
            node.thaw();
        }
        let refuse = |code: MessageCode| {
            node.fail_at_random(code, format!("Unknown message code: {}", u8::from(code)), 100 * PERCENT);
        };
        match fault {
            Some(Fault::Stopped) => node.stop(),
            Some(Fault::Frozen) => node.freeze(),
            Some(Fault::Starting) => STORAGE_REQUESTS.into_iter().chain(QUERIES).for_each(refuse),
            Some(Fault::Slow(delay)) => node.set_delay(delay),
            Some(Fault::Overloaded(percent)) => {
                for code in STORAGE_REQUESTS {
                    node.fail_at_random(code, "overload", percent * PERCENT);
                }
            }
            Some(
                Fault::AlmostStarted
                | Fault::Empty
                | Fault::EmptyAlmostStarted
                | Fault::CutOff
                | Fault::Isolated
                | Fault::Unreliable,
            )
            | None => {}
        }
        let is_starting = matches!(fault, Some(Fault::Starting | Fault::AlmostStarted | Fault::EmptyAlmostStarted));
        if !self.setup.has_cluster_ids || is_upgraded || is_starting {
            refuse(MessageCode::RpbReplGetClusterIdReq);
        }
        if !self.setup.reports_members && !is_upgraded {
            refuse(MessageCode::RpbMembershipReq);
        }
        // Riak checks the permission only for a request that it knows.
        if !self.setup.permits_preflists && fault != Some(Fault::Starting) {
            let text = "Permission denied: User 'shop' does not have 'riak_kv.get_preflist' on default/riak-client";
            node.fail_at_random(MessageCode::RpbGetBucketKeyPreflistReq, text, 100 * PERCENT);
        }
    }

    fn is_nearby(&self, node: usize) -> bool {
        node == self.setup.outsider_node() && self.setup.outsider == Outsider::Foreign
    }

    fn latency(&self, node: usize) -> Duration {
        if self.is_nearby(node) { Duration::ZERO } else { self.setup.latency }
    }

    fn node(&self, number: usize) -> &Node {
        self.members.get(number).unwrap_or(&self.other_cluster[0])
    }
}

fn unreliable() -> Faults {
    Faults::new()
        .refuse(10 * PERCENT)
        .cut(2 * PERCENT)
        .truncate(2 * PERCENT)
        .stall(2 * PERCENT)
        .delay(5 * PERCENT)
        .wrong_code(PERCENT)
        .wrong_length(PERCENT)
}

pub(crate) fn connection_config() -> ConnectionConfig {
    ConnectionConfig::new().max_queued_bytes(MAX_QUEUED_BYTES)
}

pub(crate) fn connection_over(stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static) -> Connection {
    let (connection, driver) = Connection::new(stream, connection_config());
    tokio::spawn(driver);
    connection
}
