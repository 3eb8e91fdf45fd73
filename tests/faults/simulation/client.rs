//! [`Client`]: creates the client under test, and reads from its statistics which nodes it regards as down or slow.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use riak_client::client::{BreakerState, Cluster, NodeStats, With};
use riak_client::{CallError, CallOptions, ClientConfig, ConnectError, Riak, WithQuorums};
use tokio::time::sleep;

use crate::forwarder::Forwarder;
use crate::history::{Blame, Suspicion};
use crate::node_list::NodeList;
use crate::scenario::{ClientSetup, Listing, Route, Start, Timeout};
use crate::world::World;

/// The option `discover_every`.
const DISCOVERY_INTERVAL: Duration = Duration::from_secs(2);

/// One type for all setups, so that the methods are compiled once.
pub(crate) type Carrier = With<WithQuorums<Cluster>>;
pub(crate) type Handle = Riak<Carrier>;

pub(crate) struct Client {
    pub(crate) handle: Handle,
    riak: Riak,
    /// The client that connects to the nodes: the same as `riak`, or that of the forwarder.
    pub(crate) direct: Riak,
    pub(crate) created_at: Duration,
    /// For each node, when it was last seen up; `None` while it counts as down.
    last_seen_up: RefCell<BTreeMap<usize, Option<Duration>>>,
}

impl Client {
    pub(crate) async fn start(list: &Arc<NodeList>, setup: &ClientSetup) -> Result<Self, CallError> {
        let created_at = list.world.now();
        let addresses = match setup.listing {
            Listing::Addresses => list.addresses(),
            Listing::HostName => vec![NodeList::host_name()],
        };
        let nodes = ClientConfig::new(addresses).custom_connector(list.clone());
        let (mut config, forwarder) = if setup.route == Route::Direct {
            (nodes, None)
        } else {
            let riak = Riak::lazy(nodes).unwrap();
            let forwarder = Forwarder { riak: riak.clone(), stays_open: setup.route == Route::OpenForwarder };
            (ClientConfig::new(["forwarder".parse().unwrap()]).custom_connector(Arc::new(forwarder)), Some(riak))
        };
        config.cluster.pool.max_connections = setup.pool_max;
        config.cluster.retry.max_attempts = setup.attempts;
        config.cluster.retry.budget_reserve = setup.retry_reserve;
        let mut options = CallOptions::new();
        match setup.timeout {
            Timeout::None => {}
            Timeout::Option(timeout) => config = config.timeout(timeout),
            Timeout::AllCalls(timeout) => options = options.timeout(timeout),
        }
        let riak = match setup.start {
            Start::Lazy => Riak::lazy(config).unwrap(),
            Start::Build => Riak::over(config.build().unwrap()),
            Start::Connect => match Riak::connect(config).await {
                Ok(riak) => riak,
                Err(ConnectError::Call(error)) => return Err(error),
                Err(error) => panic!("{error}"),
            },
        };
        let direct = forwarder.unwrap_or_else(|| riak.clone());
        if setup.listing == Listing::HostName {
            direct.carrier().keep_discovering(list.dns(), DISCOVERY_INTERVAL);
        }
        let handle = riak.with_quorums(setup.quorums).with(options);
        Ok(Self { handle, riak, direct, created_at, last_seen_up: RefCell::default() })
    }

    /// Tells the client of the nodes that have been added to the list.
    pub(crate) fn update_nodes(&self, list: &NodeList, listing: Listing) {
        match listing {
            Listing::Addresses => self.direct.carrier().set_nodes(list.addresses()),
            Listing::HostName => self.direct.carrier().keep_discovering(list.dns(), DISCOVERY_INTERVAL),
        }
    }

    /// Returns how many retries the client has made.
    pub(crate) fn retries(&self) -> u64 {
        self.riak.stats().repeats
    }

    /// Returns the statistics of each node, with its number.
    pub(crate) fn node_stats(&self, world: &World) -> BTreeMap<usize, NodeStats> {
        self.direct.stats().nodes.into_iter().filter_map(|stats| Some((world.node_at(&stats.node)?, stats))).collect()
    }

    /// Returns the nodes that have come to count as down since the last look.
    pub(crate) fn nodes_newly_down(&self, world: &World) -> Vec<Suspicion> {
        let (mut suspicions, mut last_seen_up) = (Vec::new(), self.last_seen_up.borrow_mut());
        for (node, stats) in self.node_stats(world) {
            let last_seen_up = last_seen_up.entry(node).or_insert(Some(self.created_at));
            if stats.breaker == BreakerState::Closed {
                *last_seen_up = Some(world.now());
            } else if let Some(since) = last_seen_up.take() {
                suspicions.push(self.suspicion(world, node, since, Blame::Down(stats.outage_error)));
            }
        }
        suspicions
    }

    /// Returns the nodes whose average latency is more than the network explains.
    pub(crate) async fn slow_nodes(&self, world: &World) -> Vec<Suspicion> {
        let usual_latency = Duration::from_millis(20) + 5 * world.setup.response_time();
        let earlier = self.node_stats(world);
        sleep(Duration::from_millis(1)).await;
        // While a node is down or a response is outstanding, the statistics show the time since then, which grows.
        let is_slow = |(node, stats): &(usize, NodeStats)| {
            usual_latency < stats.latency && earlier.get(node).is_some_and(|earlier| stats.latency <= earlier.latency)
        };
        let slow = self.node_stats(world).into_iter().filter(is_slow);
        slow.map(|(node, stats)| self.suspicion(world, node, self.created_at, Blame::Latency(stats.latency))).collect()
    }

    fn suspicion(&self, world: &World, node: usize, since: Duration, blame: Blame) -> Suspicion {
        Suspicion { node, period: since..world.now(), client_created_at: self.created_at, blame }
    }

    pub(crate) async fn close(&self) {
        self.riak.close().await;
    }
}
