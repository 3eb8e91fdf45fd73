//! [`Membership`]: whether the nodes that a command calls belong to the cluster.
//!
//! A node that has not joined the cluster, has left it, or has lost its data is a cluster of its own. The client sends
//! no calls to such a node. This module reports these nodes, and finds those that turn out to be outside while a copy runs.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use riak_client::client::{Connector, Node, NodeStats, Pool, PoolConfig};
use riak_client::{Blob, CallOptions, Riak};
use tokio::time::{sleep, timeout};

use crate::cluster::PING_TIMEOUT;
use crate::failure::Failure;
use crate::outage::max_wait;

/// How long a command waits for all nodes to name their clusters, so that it can report those that are outside.
const SHORT_WAIT: Duration = Duration::from_millis(250);

const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The state of the nodes before a command's first request.
pub(crate) struct Membership {
    nodes: Vec<NodeStats>,
}

impl Membership {
    /// Waits until it is known which nodes belong to the cluster, or until the other nodes count as silent.
    pub(crate) async fn read(riak: &Riak) -> Self {
        let is_expected = |node: &NodeStats| node.is_unconfirmed && node.pool.connect_failures == 0;
        wait_while_any(riak, SHORT_WAIT, is_expected).await;
        Self { nodes: riak.stats().nodes }
    }

    /// Returns a message for each node that is outside of the cluster.
    pub(crate) fn outside_nodes(&self) -> impl Iterator<Item = String> {
        let outside = self.nodes.iter().filter(|node| node.is_outside);
        outside.map(|node| format!("{} is outside of the cluster, and is not used", node.node))
    }

    /// Records the cluster of each node at the start of a copy.
    pub(crate) async fn begin_copy(self, connector: Arc<dyn Connector>) -> CopyStart {
        let members = self.nodes.iter().filter(|node| !node.is_unconfirmed && !node.is_outside);
        let read = async |node: &NodeStats| Some((node.node.clone(), read_cluster_id(&node.node, &connector).await?));
        let cluster_ids = join_all(members.map(read)).await.into_iter().flatten().collect();
        CopyStart { nodes: self.nodes, cluster_ids, connector }
    }
}

/// The state of the nodes at the start of a copy.
pub(crate) struct CopyStart {
    nodes: Vec<NodeStats>,
    /// The cluster of each member that has named it.
    cluster_ids: Vec<(Node, Blob)>,
    connector: Arc<dyn Connector>,
}

impl CopyStart {
    /// Checks at the end of a copy that all nodes that it has called belong to the cluster.
    ///
    /// # Errors
    ///
    /// If one of them does not, because it may have responded without the cluster's data.
    pub(crate) async fn check_unchanged(&self, riak: &Riak) -> Result<(), Failure> {
        let calls_before = |node: &NodeStats| self.nodes.iter().find(|old| old.node == node.node).map(|old| old.calls);
        let was_called = |node: &NodeStats| node.calls > calls_before(node).unwrap_or(0);
        // A member that restarts is unconfirmed until it names its cluster again.
        let is_starting = |node: &NodeStats| node.is_unconfirmed && node.pool.connections > 0;
        wait_while_any(riak, max_wait(riak), |node| is_starting(node) && was_called(node)).await;
        // The client notices a change only after some seconds, and never at its only node.
        let has_changed = async |(node, id): &(Node, Blob)| {
            read_cluster_id(node, &self.connector).await.is_some_and(|now| now != *id).then(|| node.clone())
        };
        let changed: Vec<Node> =
            join_all(self.cluster_ids.iter().map(has_changed)).await.into_iter().flatten().collect();
        let is_suspect = |node: &&NodeStats| {
            was_called(node) && (node.is_outside || is_starting(node) || changed.contains(&node.node))
        };
        let suspects = names(riak.stats().nodes.iter().filter(is_suspect));
        if suspects.is_empty() {
            return Ok(());
        }
        Err(Failure::Failed(format!(
            "{suspects} got requests, and is now outside of the cluster, so objects may be missing: run the command again"
        )))
    }
}

/// Asks a node for the id of its cluster; `None` if it is down, or its release has no such id.
async fn read_cluster_id(node: &Node, connector: &Arc<dyn Connector>) -> Option<Blob> {
    let pool = Pool::new(node.clone(), Arc::clone(connector), PoolConfig::new());
    let riak = Riak::over(pool).with(CallOptions::new().timeout(PING_TIMEOUT));
    riak.replication().get_cluster_id().await.ok().map(|response| response.cluster_id)
}

/// Waits while a condition holds for any node, but no longer than `limit`.
pub(crate) async fn wait_while_any(riak: &Riak, limit: Duration, condition: impl Fn(&NodeStats) -> bool) {
    let wait = async {
        while riak.stats().nodes.iter().any(&condition) {
            sleep(POLL_INTERVAL).await;
        }
    };
    let _ = timeout(limit, wait).await;
}

fn names<'n>(nodes: impl Iterator<Item = &'n NodeStats>) -> String {
    nodes.map(|node| node.node.to_string()).collect::<Vec<_>>().join(", ")
}
