//! [`World`]: the nodes of a run, each behind a network of its own, and the faults that they have.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use riak_client::client::{Connecting, Connector};
use riak_client::riak::RpbBucketProps;
use riak_client::{Connection, ConnectionConfig, ConnectionError, MessageCode, Node as Address};
use riak_testkit::{Clock, Cluster, ConditionalPutMode, DeleteMode, Faults, Network, Node, Proxy};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::task::LocalSet;
use tokio::time::{Instant, sleep};

use crate::conditions::{Conditions, Timeline};
use crate::data::TYPE_WITH_SIBLINGS;
use crate::scenario::{ClusterSetup, Fault, Size};
use crate::trace::Traced;

/// As many large values fit into a queue as values of 4 MiB do by default.
pub(crate) const MAX_QUEUED_BYTES: usize = 16 * Size::LARGE;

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
    empty_node: Node,
    network: Network,
    /// For each node, the network between the client and the node.
    proxies: Vec<Proxy>,
    started_at: Instant,
    timeline: Mutex<Timeline>,
}

impl World {
    pub(crate) async fn start(setup: ClusterSetup, seed: u64) -> Arc<Self> {
        let network = Network::new();
        let builder = Node::builder()
            .network(&network)
            .clock(Clock::tokio(Duration::from_secs(1_700_000_000)))
            // So that the end of a run shows each delete that has happened.
            .delete_mode(DeleteMode::Keep)
            // As in Riak, concurrent writes can all pass their conditions.
            .conditional_put_mode(ConditionalPutMode::ApiOnly { gap: setup.latency })
            .data_types()
            .bucket_type(TYPE_WITH_SIBLINGS, &RpbBucketProps::default());
        let members = builder.clone().seed(seed).nodes(setup.members).handoff_delay(setup.handoff_delay);
        let members = members.start().await.unwrap();
        let empty_node = builder.seed(!seed).start().await.unwrap();
        let nodes = members.iter().chain([&empty_node]).zip(0..);
        let proxies = nodes.map(|(node, number)| Proxy::in_network(&network, node.addr(), seed ^ number).unwrap());
        let (proxies, started_at, timeline) = (proxies.collect(), Instant::now(), Mutex::new(Timeline::new()));
        let world = Self { setup, members, empty_node, network, proxies, started_at, timeline };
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

    /// Opens a connection to a node, which takes a round trip.
    pub(crate) async fn connect(&self, node: usize) -> Result<Connection, ConnectionError> {
        sleep(2 * self.setup.latency).await;
        // The proxy of a stopped node would accept the connection.
        let is_stopped = self.timeline().current().fault(node) == Some(Fault::Stopped);
        let address = if is_stopped { self.node(node).addr() } else { self.proxies[node].addr() };
        let stream = self.network.connect(address).map_err(|error| ConnectionError::Io(Arc::new(error)))?;
        Ok(connection_over(Traced::new(stream, node, self.started_at)))
    }

    pub(crate) async fn set_conditions(&self, next: Conditions) {
        let previous = self.timeline().current().clone();
        self.timeline().push(self.now(), next.clone());
        for (number, proxy) in self.proxies.iter().enumerate() {
            if previous.fault(number) != next.fault(number) {
                set_fault(self.node(number), next.fault(number)).await;
            }
            let faults = if next.fault(number) == Some(Fault::Unreliable) { unreliable() } else { Faults::new() };
            proxy.set_faults(faults.latency(self.setup.latency).bytes_per_second(next.link_limit.unwrap_or(0)));
        }
        self.members.heal();
        for member in (0..self.setup.members).filter(|member| next.fault(*member) == Some(Fault::CutOff)) {
            self.members.cut_off(&[member]);
        }
    }

    fn node(&self, number: usize) -> &Node {
        self.members.get(number).unwrap_or(&self.empty_node)
    }
}

/// Replaces the fault that a node has by itself. The faults of the network are set elsewhere.
async fn set_fault(node: &Node, fault: Option<Fault>) {
    node.stop_failing();
    node.set_delay(Duration::ZERO);
    // A frozen node that is thawed first would respond before it stops.
    if fault != Some(Fault::Stopped) {
        node.restart().await.unwrap();
        node.thaw();
    }
    match fault {
        Some(Fault::Stopped) => node.stop(),
        Some(Fault::Frozen) => node.freeze(),
        Some(Fault::Slow(delay)) => node.set_delay(delay),
        Some(Fault::Overloaded(percent)) => {
            for code in STORAGE_REQUESTS {
                node.fail_at_random(code, "overload", percent * PERCENT);
            }
        }
        Some(Fault::CutOff | Fault::Unreliable) | None => {}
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

/// Connects a client to the nodes of a world.
#[derive(Debug)]
pub(crate) struct NodeConnector(pub(crate) Arc<World>);

impl Connector for NodeConnector {
    fn connect<'a>(&'a self, address: &'a Address) -> Connecting<'a> {
        Box::pin(self.0.connect(self.0.node_at(address).expect("clients list only nodes that exist")))
    }

    fn queue_limits(&self) -> (usize, usize) {
        (connection_config().max_queued, MAX_QUEUED_BYTES)
    }
}
