//! [`ClusterIds`]: which nodes are outside of the cluster, so that they get no requests.
//!
//! Each cluster has an id. A node that is about to join takes over the id of the cluster. A node that has left, or has
//! lost its data, is a cluster of its own with a new id. What is written to it never reaches the other nodes. The
//! client uses the cluster that most of its nodes belong to.

use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};
use std::time::Duration;

use futures_util::future::join_all;
use riak_runtime::Blob;
use riak_runtime::client::{CallOptions, Node, Outgoing, Placement, Pool, With};

use crate::config::PROBE_BUCKET;
use crate::release::Release;
use crate::riak_kv::RpbGetBucketKeyPreflistReq;
use crate::{Riak, ServerErrorKind};

/// The limit for each request. A node that does not respond delays the result for all nodes by this time.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The cluster of each node that the client knows.
#[derive(Debug, Default)]
pub(crate) struct ClusterIds(RwLock<State>);

#[derive(Debug, Default)]
struct State {
    members: Vec<Member>,
    /// The cluster that gets the requests; `None` if no node has returned the id of its cluster.
    cluster_id: Option<Blob>,
}

#[derive(Clone, Debug)]
struct Member {
    node: Node,
    membership: Membership,
    /// Whether the node's cluster had other nodes when the node first returned its id.
    has_peers: bool,
}

/// What is known about the cluster of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Membership {
    /// The node has never returned the id of its cluster. [Some releases](Release::has_cluster_id) cannot.
    Unknown,
    /// The node starts. It belongs to no cluster until it is known whether it still has its data.
    Starting,
    /// The node belongs to the cluster with this id.
    Of(Blob),
}

impl Placement for ClusterIds {
    fn replicas(&self, _: &Outgoing<'_>) -> Option<Arc<[Node]>> {
        None
    }

    fn update<'a>(&'a self, pools: &'a [Pool]) -> Pin<Box<dyn Future<Output = ()> + Send + 'a>> {
        Box::pin(async move {
            // A single node gets all calls anyway.
            if pools.len() < 2 {
                return;
            }
            let known = |pool: &Pool| self.state().members.iter().find(|member| member.node == *pool.node()).cloned();
            let members = join_all(pools.iter().map(|pool| Member::read(pool, known(pool)))).await;
            let mut state = self.0.write().unwrap_or_else(PoisonError::into_inner);
            let cluster_id = choose_cluster(&members, state.cluster_id.take());
            *state = State { members, cluster_id };
        })
    }

    fn is_outside(&self, node: &Node) -> bool {
        let state = self.state();
        let member = state.members.iter().find(|member| member.node == *node);
        member.is_some_and(|member| match &member.membership {
            Membership::Unknown => false,
            Membership::Starting => true,
            Membership::Of(id) => state.cluster_id.as_ref() != Some(id),
        })
    }
}

impl ClusterIds {
    fn state(&self) -> RwLockReadGuard<'_, State> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Member {
    /// Asks a node for its cluster. `known` is what the client knows from earlier responses:
    ///
    /// | membership before | response | membership after |
    /// |--|--|--|
    /// | `Unknown` | an id | `Of` this id |
    /// | `Unknown` | an error, or none in time | `Unknown` |
    /// | `Starting` or `Of` | an id | `Of` this id |
    /// | `Starting` or `Of` | an error that says that the node starts | `Starting` |
    /// | `Starting` or `Of` | another error, or none in time | the same as before |
    async fn read(pool: &Pool, known: Option<Self>) -> Self {
        let riak = Riak::over(pool.clone()).with(CallOptions::new().timeout(TIMEOUT));
        match known.filter(|member| member.membership != Membership::Unknown) {
            Some(member) => Self { membership: member.membership.update(&riak).await, ..member },
            None => Self::first_read(&riak, pool.node().clone()).await,
        }
    }

    /// Asks a node that has never returned the id of its cluster.
    async fn first_read(riak: &Riak<With<Pool>>, node: Node) -> Self {
        if has_cluster_id(riak).await
            && let Ok(response) = riak.replication().get_cluster_id().await
        {
            return Self { node, membership: Membership::Of(response.cluster_id), has_peers: has_peers(riak).await };
        }
        Self { node, membership: Membership::Unknown, has_peers: false }
    }
}

impl Membership {
    /// Asks a node that has returned the id of its cluster before.
    async fn update(self, riak: &Riak<With<Pool>>) -> Self {
        match riak.replication().get_cluster_id().await {
            Ok(response) => Self::Of(response.cluster_id),
            // While a node starts, it refuses this request, but may already accept writes.
            Err(error) if error.is(ServerErrorKind::NotServed) => Self::Starting,
            Err(_) => self,
        }
    }
}

/// Reports whether a node can return the id of its cluster.
async fn has_cluster_id(riak: &Riak<With<Pool>>) -> bool {
    let info = riak.server().get_server_info().await;
    info.is_ok_and(|info| Release::of(&info).is_some_and(Release::has_cluster_id))
}

/// Reports whether a node's cluster has other nodes.
async fn has_peers(riak: &Riak<With<Pool>>) -> bool {
    // Needs no permission, but finds only nodes that are up, and exists only since 3.0.10.
    if riak.replication().membership().await.is_ok_and(|response| response.up_nodes.len() > 1) {
        return true;
    }
    let replicas = riak.kv().preflist(RpbGetBucketKeyPreflistReq::new(PROBE_BUCKET, "0")).await;
    replicas.is_ok_and(|list| list.preflist.windows(2).any(|pair| pair[0].node != pair[1].node))
}

/// Returns the cluster that most nodes belong to. Of several such clusters, `present` is preferred, then a cluster of
/// several nodes, then the cluster of the first node.
fn choose_cluster(members: &[Member], present: Option<Blob>) -> Option<Blob> {
    let ids = || {
        members.iter().filter_map(|member| match &member.membership {
            Membership::Of(id) => Some((id, member.has_peers)),
            Membership::Unknown | Membership::Starting => None,
        })
    };
    let size = |id: &Blob| ids().filter(|(other, _)| *other == id).count();
    // Reversed, because `max_by_key` returns the last maximum.
    let chosen = ids().rev().max_by_key(|&(id, has_peers)| (size(id), present.as_ref() == Some(id), has_peers));
    chosen.map(|(id, _)| id.clone()).or(present)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Creates members of these clusters; an empty name stands for a node that starts. A cluster whose name has several
    /// letters has several nodes.
    fn members(clusters: &[&'static str]) -> Vec<Member> {
        let member = |(&id, port): (&&'static str, u16)| Member {
            node: Node::new("riak", port),
            membership: if id.is_empty() { Membership::Starting } else { Membership::Of(id.into()) },
            has_peers: id.len() > 1,
        };
        clusters.iter().zip(1..).map(member).collect()
    }

    #[test]
    fn the_cluster_of_most_nodes_gets_the_requests() {
        for (clusters, present, expected) in [
            (&["a", "main", "main"][..], None, "main"),
            (&["a", "main", "main"], Some("a"), "main"),
            // A tie: an outage or a node that has lost its data moves no writes to another cluster.
            (&["a", "main"], Some("a"), "a"),
            (&["main", "a"], Some("a"), "a"),
            (&["a", "main"], None, "main"),
            (&["main", "other"], None, "main"),
            (&["b", "a"], None, "b"),
            // All nodes start.
            (&["", ""], Some("main"), "main"),
        ] {
            let chosen = choose_cluster(&members(clusters), present.map(Blob::from));
            assert_eq!(chosen, Some(expected.into()), "{clusters:?}, {present:?}");
        }
    }
}
