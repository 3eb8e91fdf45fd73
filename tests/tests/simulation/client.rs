//! [`Client`]: the client under test, and what its statistics say about the nodes.

use std::cell::RefCell;
use std::sync::Arc;
use std::time::Duration;

use riak_client::client::{NodeStats, With};
use riak_client::{BreakerState, CallError, CallOptions, ClientConfig, Cluster, ConnectError, Riak, WithQuorums};
use tokio::time::sleep;

use crate::forwarder::Forwarder;
use crate::history::{Blame, Suspicion};
use crate::scenario::{ClientSetup, Route, Start, Timeout};
use crate::world::{NodeConnector, World};

/// One type for all setups, so that the methods are compiled once.
pub(crate) type Carrier = With<WithQuorums<Cluster>>;
pub(crate) type Handle = Riak<Carrier>;

pub(crate) struct Client {
    pub(crate) handle: Handle,
    riak: Riak,
    /// The client that connects to the nodes: the same as `riak`, or that of the forwarder.
    direct: Riak,
    pub(crate) created_at: Duration,
    /// For each listed node, when it was last seen up; `None` while it counts as down.
    last_seen_up: RefCell<Vec<Option<Duration>>>,
}

impl Client {
    pub(crate) async fn start(world: &Arc<World>, setup: &ClientSetup) -> Result<Self, CallError> {
        let created_at = world.now();
        let nodes = ClientConfig::new(setup.nodes.iter().map(|node| world.address(*node)));
        let nodes = nodes.custom_connector(Arc::new(NodeConnector(Arc::clone(world))));
        let (mut config, forwarder) = match setup.route {
            Route::Direct => (nodes, None),
            Route::Forwarder => {
                let forwarder = Riak::lazy(nodes).unwrap();
                let config = ClientConfig::new(["forwarder".parse().unwrap()]);
                (config.custom_connector(Arc::new(Forwarder(forwarder.clone()))), Some(forwarder))
            }
        };
        config.cluster.pool.max_connections = setup.pool_max;
        let mut options = CallOptions::new();
        match setup.timeout {
            Timeout::None => {}
            Timeout::Option(timeout) => config = config.timeout(timeout),
            Timeout::AllCalls(timeout) => options = options.timeout(timeout),
        }
        let riak = match setup.start {
            Start::Lazy => Riak::lazy(config).unwrap(),
            Start::Connect => match Riak::connect(config).await {
                Ok(riak) => riak,
                Err(ConnectError::Call(error)) => return Err(error),
                Err(error) => panic!("{error}"),
            },
        };
        Ok(Self {
            handle: riak.with_quorums(setup.quorums).with(options),
            direct: forwarder.unwrap_or_else(|| riak.clone()),
            riak,
            created_at,
            last_seen_up: RefCell::new(vec![Some(created_at); setup.nodes.len()]),
        })
    }

    /// Returns the nodes that have come to count as down since the last look.
    pub(crate) fn nodes_newly_down(&self, world: &World) -> Vec<Suspicion> {
        let mut suspicions = Vec::new();
        for (stats, last_seen_up) in self.direct.stats().nodes.iter().zip(&mut *self.last_seen_up.borrow_mut()) {
            if stats.breaker == BreakerState::Closed {
                *last_seen_up = Some(world.now());
            } else if let Some(since) = last_seen_up.take() {
                suspicions.push(self.suspicion(world, stats, since, Blame::Down(stats.outage_error.clone())));
            }
        }
        suspicions
    }

    /// Returns the nodes whose average latency is more than the network explains.
    pub(crate) async fn slow_nodes(&self, world: &World) -> Vec<Suspicion> {
        let usual_latency = Duration::from_millis(20) + 10 * world.setup.latency;
        let earlier = self.direct.stats().nodes;
        sleep(Duration::from_millis(1)).await;
        // While a node is down or a response is outstanding, the statistics show the time since then, which grows.
        let is_slow = |(stats, earlier): &(NodeStats, NodeStats)| {
            usual_latency < stats.latency && stats.latency <= earlier.latency
        };
        let slow = self.direct.stats().nodes.into_iter().zip(earlier).filter(is_slow);
        slow.map(|(stats, _)| self.suspicion(world, &stats, self.created_at, Blame::Latency(stats.latency))).collect()
    }

    fn suspicion(&self, world: &World, stats: &NodeStats, since: Duration, blame: Blame) -> Suspicion {
        let node = world.node_at(&stats.node).expect("clients list only nodes that exist");
        Suspicion { node, period: since..world.now(), client_created_at: self.created_at, blame }
    }

    pub(crate) async fn close(&self) {
        self.riak.close().await;
    }
}
