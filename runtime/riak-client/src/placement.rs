//! [`ClusterIds`]: which nodes are outside of the cluster, so that they get no requests.
//!
//! Each cluster has an id. A node that is about to join takes over the id of the cluster. A node that has left, or has
//! lost its data, is a cluster of its own with a new id. What is written to it never reaches the other nodes. The
//! client uses the cluster that most of its nodes belong to.
//!
//! The first calls wait for this choice, so it is made without nodes that are slow to respond: see
//! [`Member::wait_for_others`]. Each later response can correct it.

use std::future::Future;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::join;
use futures_util::stream::FuturesUnordered;
use riak_runtime::Blob;
use riak_runtime::client::{CallOptions, Node, Outgoing, Placement, Pool, With};
use tokio::time::{Instant, timeout_at};

use crate::config::PROBE_BUCKET;
use crate::release::Release;
use crate::riak_kv::RpbGetBucketKeyPreflistReq;
use crate::{Riak, ServerErrorKind};

/// The limit for each request.
const TIMEOUT: Duration = Duration::from_secs(1);

/// How long the choice waits for silent nodes if the nodes that have responded are alone in their clusters, as empty nodes
/// are.
const WAIT_AFTER_LONE_NODE: Duration = Duration::from_millis(200);

/// How long the choice waits for other nodes after any other node has responded.
const WAIT_AFTER_MEMBER: Duration = Duration::from_millis(20);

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
    /// The node has not responded yet.
    Unknown,
    /// The node's release [has no id](Release::has_cluster_id) for its cluster, so the node gets calls in any case.
    WithoutId,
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
            if pools.len() > 1 {
                self.read_all(pools).await;
            }
        })
    }

    fn is_outside(&self, node: &Node) -> bool {
        let state = self.state();
        let member = state.members.iter().find(|member| member.node == *node);
        member.is_some_and(|member| match &member.membership {
            Membership::Unknown | Membership::WithoutId => false,
            Membership::Starting => true,
            Membership::Of(id) => state.cluster_id.as_ref() != Some(id),
        })
    }

    fn is_unconfirmed(&self, node: &Node) -> bool {
        !self.state().members.iter().any(|member| member.node == *node && member.membership != Membership::Unknown)
    }
}

impl ClusterIds {
    /// Asks all nodes for their clusters, and updates the state as their responses arrive.
    async fn read_all(&self, pools: &[Pool]) {
        let present = self.state().settled_cluster_id();
        let mut members: Vec<Member> = pools.iter().map(|pool| self.member(pool.node())).collect();
        let responsive = &AtomicUsize::new(0);
        let read =
            |(index, (pool, member)): (usize, (_, Member))| async move { (index, member.read(pool, responsive).await) };
        let mut reads: FuturesUnordered<_> = pools.iter().zip(members.clone()).enumerate().map(read).collect();
        let mut wait_ends_at: Option<Instant> = None;
        while !reads.is_empty() {
            let next = match wait_ends_at.filter(|end| Instant::now() < *end) {
                Some(end) => timeout_at(end, reads.next()).await.ok().flatten(),
                None => reads.next().await,
            };
            if let Some((index, member)) = next {
                let end = member.wait_for_others().map(|wait| Instant::now() + wait);
                wait_ends_at = wait_ends_at.into_iter().chain(end).min();
                members[index] = member;
            }
            let has_wait_ended = wait_ends_at.is_some_and(|end| end <= Instant::now());
            if reads.is_empty() || has_wait_ended && !may_miss_cluster(&members, responsive.load(Ordering::Relaxed)) {
                let cluster_id = choose_cluster(&members, present.clone());
                *self.0.write().unwrap_or_else(PoisonError::into_inner) =
                    State { members: members.clone(), cluster_id };
            }
        }
    }

    /// Returns what is known about a node.
    fn member(&self, node: &Node) -> Member {
        let known = self.state().members.iter().find(|member| member.node == *node).cloned();
        known.unwrap_or_else(|| Member { node: node.clone(), membership: Membership::Unknown, has_peers: false })
    }

    fn state(&self) -> RwLockReadGuard<'_, State> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Returns the cluster that gets the requests, unless it is a lone node that was chosen while others were silent.
    fn settled_cluster_id(&self) -> Option<Blob> {
        let is_any_silent = self.members.iter().any(|member| member.membership == Membership::Unknown);
        let has_any_peers = self.members.iter().any(|member| member.has_peers);
        self.cluster_id.clone().filter(|_| has_any_peers || !is_any_silent)
    }
}

/// Reports whether only lone nodes are known so far, while `responsive` other nodes are about to name their clusters.
fn may_miss_cluster(members: &[Member], responsive: usize) -> bool {
    responsive > 0 && !members.iter().any(|member| member.has_peers)
}

impl Member {
    /// Asks a node for its cluster, and returns what is then known about it. `responsive` counts the node from its first
    /// response, which shows that it is not frozen, until its last one.
    async fn read(self, pool: &Pool, responsive: &AtomicUsize) -> Self {
        let riak = Riak::over(pool.clone()).with(CallOptions::new().timeout(TIMEOUT));
        if let Membership::Of(_) = self.membership {
            return Self { membership: self.membership.update(&riak).await, ..self };
        }
        match riak.server().get_server_info().await {
            Ok(info) if Release::of(&info).is_some_and(Release::has_cluster_id) => {}
            Err(error) if error.server_error().is_none() => return self,
            _ => return Self { membership: Membership::WithoutId, ..self },
        }
        responsive.fetch_add(1, Ordering::Relaxed);
        let (membership, has_peers) = join(self.membership.update(&riak), has_peers(&riak)).await;
        responsive.fetch_sub(1, Ordering::Relaxed);
        let has_peers = has_peers && matches!(membership, Membership::Of(_));
        Self { node: self.node, membership, has_peers }
    }

    /// Returns how long the choice of a cluster waits for the other nodes after this node's response; `None` if the
    /// response does not allow a choice.
    fn wait_for_others(&self) -> Option<Duration> {
        match self.membership {
            Membership::Unknown | Membership::Starting => None,
            Membership::Of(_) if !self.has_peers => Some(WAIT_AFTER_LONE_NODE),
            Membership::Of(_) | Membership::WithoutId => Some(WAIT_AFTER_MEMBER),
        }
    }
}

impl Membership {
    /// Asks a node for the id of its cluster. If that fails, the membership stays as it is.
    async fn update(self, riak: &Riak<With<Pool>>) -> Self {
        match riak.replication().get_cluster_id().await {
            Ok(response) => Self::Of(response.cluster_id),
            // While a node starts, it refuses this request, but may already accept writes.
            Err(error) if error.is(ServerErrorKind::NotServed) => Self::Starting,
            Err(_) => self,
        }
    }
}

/// Reports whether a node's cluster has other nodes.
async fn has_peers(riak: &Riak<With<Pool>>) -> bool {
    let replicas = riak.kv().preflist(RpbGetBucketKeyPreflistReq::new(PROBE_BUCKET, "0")).await;
    if replicas.is_ok_and(|list| list.preflist.windows(2).any(|pair| pair[0].node != pair[1].node)) {
        return true;
    }
    // Needs no permission, but waits for frozen members, and exists only since 3.0.10.
    riak.replication().membership().await.is_ok_and(|response| response.up_nodes.len() > 1)
}

/// Returns the cluster that most nodes belong to. Of several such clusters, `present` is preferred, then a cluster of
/// several nodes, then the cluster of the first node.
fn choose_cluster(members: &[Member], present: Option<Blob>) -> Option<Blob> {
    let ids = || {
        members.iter().filter_map(|member| match &member.membership {
            Membership::Of(id) => Some((id, member.has_peers)),
            Membership::Unknown | Membership::WithoutId | Membership::Starting => None,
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
