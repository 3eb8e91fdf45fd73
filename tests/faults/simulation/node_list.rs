//! [`NodeList`]: the addresses that the simulated program gives to its client. This file also connects these addresses
//! to the simulated nodes.

use std::sync::{Arc, Mutex};

use riak_client::client::{Connecting, Connector, Dns, Node as Address};

use crate::world::{MAX_QUEUED_BYTES, World, connection_config};

#[derive(Debug)]
pub(crate) struct NodeList {
    pub(crate) world: Arc<World>,
    nodes: Mutex<Vec<usize>>,
}

impl NodeList {
    pub(crate) fn new(world: &Arc<World>, nodes: &[usize]) -> Arc<Self> {
        Arc::new(Self { world: Arc::clone(world), nodes: Mutex::new(nodes.to_vec()) })
    }

    /// Returns the name that stands for all nodes of the list.
    pub(crate) fn host_name() -> Address {
        Address::new("riak", 8087)
    }

    pub(crate) fn add(&self, node: usize) {
        self.nodes.lock().unwrap().push(node);
    }

    pub(crate) fn addresses(&self) -> Vec<Address> {
        self.nodes.lock().unwrap().iter().map(|node| self.world.address(*node)).collect()
    }

    /// Returns a source that resolves the host name. It is given the addresses, which need no real lookup.
    pub(crate) fn dns(&self) -> Arc<Dns> {
        Arc::new(Dns::new(self.addresses()))
    }

    /// Returns the node that a connection to the host name reaches: the first that accepts connections, if any does.
    fn first_reachable(&self) -> usize {
        let nodes = self.nodes.lock().unwrap();
        nodes.iter().copied().find(|node| !self.world.is_stopped(*node)).unwrap_or(nodes[0])
    }
}

impl Connector for NodeList {
    fn connect<'a>(&'a self, address: &'a Address) -> Connecting<'a> {
        Box::pin(self.world.connect(self.world.node_at(address).unwrap_or_else(|| self.first_reachable())))
    }

    fn queue_limits(&self) -> (usize, usize) {
        (connection_config().max_queued, MAX_QUEUED_BYTES)
    }
}
