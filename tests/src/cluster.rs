//! [`Cluster`]: several nodes that keep replicas of each other's objects.
//!
//! Invariant: the response to a request depends only on the nodes that the requested node can reach, although all nodes
//! are in this process.

use std::io;
use std::net::SocketAddr;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use riak_runtime::Blob;
use riak_runtime::server::Service;
use tokio::task::JoinSet;

use crate::node::{NoService, Node, NodeBuilder};
use crate::services::{NodeInfo, Peer};
use crate::store::Store;

/// A cluster of Riak nodes in this process: a slice of [`Node`]s, each with replicas of its own.
///
/// Its nodes can be [stopped](Node::stop), [frozen](Node::freeze), and cut off from each other. Requests then get the
/// responses of a real cluster: fallback nodes replace unreachable ones, requests fail whose quorum cannot be met, and
/// concurrent writes become siblings. As soon as nodes reach each other again, hinted handoff starts
/// ([`ClusterBuilder::handoff_delay`]), and reads repair outdated replicas.
///
/// ```
/// use riak_client::riak::RpbBucketProps;
/// use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
/// use riak_client::Riak;
/// use riak_testkit::Node;
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let siblings = RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() };
/// let cluster = Node::builder().bucket_type("default", &siblings).nodes(3).start().await?;
/// let put = |value: &str| RpbPutReq {
///     key: Some("ada".into()),
///     ..RpbPutReq::new("users", RpbContent::new(value))
/// };
/// cluster.cut_off(&[0]);
/// Riak::connect(cluster[0].addr()).await?.kv().put(put("here")).await?;
/// Riak::connect(cluster[1].addr()).await?.kv().put(put("there")).await?;
/// cluster.heal();
/// let riak = Riak::connect(cluster.url()).await?;
/// assert_eq!(riak.kv().get(RpbGetReq::new("users", "ada")).await?.content.len(), 2);
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Cluster {
    nodes: Vec<Node>,
}

impl Deref for Cluster {
    type Target = [Node];

    fn deref(&self) -> &[Node] {
        &self.nodes
    }
}

impl Cluster {
    /// Returns the addresses of all nodes.
    #[must_use]
    pub fn addrs(&self) -> Vec<SocketAddr> {
        self.nodes.iter().map(Node::addr).collect()
    }

    /// Returns the nodes as a URL, which `Riak::connect` takes: `riak://127.0.0.1:32771,127.0.0.1:32772`.
    #[must_use]
    pub fn url(&self) -> String {
        let addrs: Vec<String> = self.nodes.iter().map(|node| node.addr().to_string()).collect();
        format!("riak://{}", addrs.join(","))
    }

    /// Cuts the nodes with these indices off from all others. The nodes that are cut off still reach each other, and
    /// clients reach every node.
    ///
    /// # Panics
    ///
    /// If an index is out of range.
    pub fn cut_off(&self, nodes: &[usize]) {
        if !nodes.is_empty() {
            self.nodes[0].store().cut_off(nodes);
        }
    }

    /// Drops all messages between the node with this index and the others, as in the first minute of a partition. Unlike
    /// after [`Cluster::cut_off`], the nodes still consider each other up. So requests wait for the replicas on the other
    /// side, until their timeouts or [`Cluster::heal`].
    ///
    /// ```
    /// use riak_client::riak_kv::RpbGetReq;
    /// use riak_client::{Riak, ServerErrorKind};
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let cluster = riak_testkit::Node::builder().nodes(3).start().await?;
    /// let riak = Riak::connect(cluster[0].addr()).await?;
    /// cluster.isolate(0);
    /// let get = RpbGetReq { timeout: Some(10), ..RpbGetReq::new("users", "ada") };
    /// assert!(riak.kv().get(&get).await.unwrap_err().is(ServerErrorKind::Timeout));
    /// cluster.heal();
    /// assert!(riak.kv().get(&get).await.is_ok());
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Panics
    ///
    /// If the index is out of range.
    pub fn isolate(&self, node: usize) {
        self.nodes[node].store().isolate();
    }

    /// Lets all nodes reach each other again.
    pub fn heal(&self) {
        self.nodes[0].store().cut_off(&[]);
    }

    /// [Shuts down](Node::shutdown) all nodes at the same time.
    pub async fn shutdown(self) {
        self.nodes.into_iter().map(Node::shutdown).collect::<JoinSet<()>>().join_all().await;
    }
}

/// The configuration of a [`Cluster`], created by [`NodeBuilder::nodes`].
#[derive(Clone, Debug)]
pub struct ClusterBuilder<S = NoService> {
    node: NodeBuilder<S>,
    nodes: usize,
}

impl<S: Service> ClusterBuilder<S> {
    pub(crate) fn new(node: NodeBuilder<S>, nodes: usize) -> Self {
        Self { node, nodes }
    }

    /// Sets the delay between the end of a partition and hinted handoff. Default: zero. To test what clients see before
    /// the handoff, set a day, or use a [`Clock`](crate::Clock) that the test advances.
    #[must_use]
    pub fn handoff_delay(mut self, delay: Duration) -> Self {
        self.node.settings.handoff_delay = delay;
        self
    }

    /// Builds the store of the first node without starting the cluster.
    #[must_use]
    pub fn build_store(self) -> Store {
        self.node.store.unwrap_or_else(|| Store::new_cluster(self.node.settings, self.nodes))
    }

    /// Starts the nodes. Each of them listens before the first one responds.
    ///
    /// # Errors
    ///
    /// If a node cannot listen on its address, or the data file cannot be used.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with I/O and timers.
    pub async fn start(self) -> io::Result<Cluster> {
        let NodeBuilder {
            settings,
            store,
            transport,
            bind,
            advertised,
            name,
            version,
            block_list,
            server,
            service,
            ..
        } = self.node;
        let store = store.unwrap_or_else(|| Store::new_cluster(settings, self.nodes));
        #[cfg(feature = "command")]
        if let Some(path) = &self.node.data_file {
            crate::data_file::attach(&store, path).await?;
        }
        let service = Arc::new(service);
        let (mut listeners, mut peers) = (Vec::new(), Vec::new());
        // An existing store has a fixed number of nodes.
        for number in 0..store.nodes() {
            let (listener, reserved_addr) = transport.listen_and_reserve(nth_addr(bind, number)?).await?;
            let addr = match advertised {
                Some(first) => nth_addr(first, number)?,
                None => listener.local_addr()?,
            };
            peers.push(Peer { name: nth_name(&name, number + 1), addr });
            listeners.push((listener, reserved_addr));
        }
        let peers: Arc<[Peer]> = peers.into();
        let launch = |(number, (listener, reserved_addr))| {
            let node_info = NodeInfo {
                version: version.clone(),
                block_list: Arc::clone(&block_list),
                nodes: Arc::clone(&peers),
                number,
            };
            Node::launch(
                transport.clone(),
                listener,
                reserved_addr,
                store.of_node(number),
                node_info,
                server.clone(),
                Arc::clone(&service),
            )
        };
        Ok(Cluster { nodes: listeners.into_iter().enumerate().map(launch).collect::<io::Result<_>>()? })
    }
}

/// Returns the address of the node with this index in a cluster whose first node has the address `first`.
fn nth_addr(first: SocketAddr, number: usize) -> io::Result<SocketAddr> {
    let port = match first.port() {
        0 => Some(0),
        port => u16::try_from(number).ok().and_then(|number| port.checked_add(number)),
    };
    let out_of_range = || io::Error::new(io::ErrorKind::InvalidInput, "the ports of the nodes go beyond 65535");
    Ok(SocketAddr::new(first.ip(), port.ok_or_else(out_of_range)?))
}

/// Returns the name of a node of a cluster: `riak2@127.0.0.1` from `riak@127.0.0.1`.
fn nth_name(name: &Blob, number: usize) -> Blob {
    let end = name.iter().position(|byte| *byte == b'@').unwrap_or(name.len());
    let (first, rest) = name.split_at(end);
    [first, number.to_string().as_bytes(), rest].concat().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_have_names_and_ports_that_follow_each_other() {
        assert_eq!(nth_name(&"riak@127.0.0.1".into(), 2), "riak2@127.0.0.1");
        assert_eq!(nth_name(&"dev".into(), 12), "dev12");
        let addr = |port| SocketAddr::from(([127, 0, 0, 1], port));
        assert_eq!(nth_addr(addr(8087), 2).unwrap(), addr(8089));
        assert_eq!(nth_addr(addr(0), 2).unwrap(), addr(0));
        assert!(nth_addr(addr(65_535), 1).is_err());
    }
}
