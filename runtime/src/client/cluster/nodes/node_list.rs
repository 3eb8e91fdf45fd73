//! [`NodeList`]: the nodes that a cluster calls, and how that list is replaced.
//!
//! A *node* is an address. A *member* is a listed node with its state, such as its connections. The list has two
//! origins:
//!
//! - The program sets the *configured* nodes.
//! - A *source*, such as DNS, may later replace them with the nodes that it has discovered.
//!
//! A source can be wrong, for example if it has asked a node that is cut off from the rest of the cluster. So the
//! configured nodes remain a fallback for the time when no member is [healthy](Member::is_healthy):
//!
//! | event                                     | members afterwards |
//! |-------------------------------------------|--------------------|
//! | the program sets A                        | A                  |
//! | the source finds B and C, and they are up | B, C               |
//! | B and C go down, and a call fails         | B, C, A            |

use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError, Weak};

use super::member::Member;
use super::membership::update_standings;
use crate::client::clock::now;
use crate::client::cluster::reporting::observe;
use crate::client::cluster::{Cluster, ClusterInner};
use crate::client::{Node, Pool};

#[derive(Default)]
pub(crate) struct NodeList {
    /// Replaced as a whole, so that a call can keep its copy without holding the lock of the list.
    members: Arc<[Arc<Member>]>,
    /// The nodes that the program has set, whether or not they are members now.
    configured_nodes: Vec<Node>,
    /// Former members. Each lives as long as some call refers to it, and `Cluster::close` has to wait for those calls.
    removed_members: Vec<Weak<Member>>,
}

impl Cluster {
    /// Returns the nodes that calls go to now.
    #[must_use]
    pub fn nodes(&self) -> Vec<Node> {
        self.inner.members().iter().map(|member| member.node().clone()).collect()
    }

    /// Replaces the list of nodes.
    ///
    /// Nodes that stay keep their connections; calls in flight to removed nodes run to their end. Does nothing on a
    /// closed cluster.
    ///
    /// A source of nodes ([`Discover`](crate::client::Discover)) may replace the list again. If later none of the source's
    /// nodes can be called, the nodes given here are called as well.
    pub fn set_nodes(&self, nodes: impl IntoIterator<Item = Node>) {
        let nodes: Vec<Node> = nodes.into_iter().collect();
        self.inner.update_list(|list| {
            list.configured_nodes.clone_from(&nodes);
            list.replace_nodes(nodes, |node| Some(self.inner.new_member(node)))
        });
    }
}

impl ClusterInner {
    /// Returns a snapshot of the members.
    pub(crate) fn members(&self) -> Arc<[Arc<Member>]> {
        Arc::clone(&self.list.read().unwrap_or_else(PoisonError::into_inner).members)
    }

    /// Returns the members, and the former members that are still in use: these may have calls in flight, or get a call
    /// from a caller with an older snapshot.
    pub(crate) fn members_in_use(&self) -> Vec<Arc<Member>> {
        let list = self.list.read().unwrap_or_else(PoisonError::into_inner);
        list.members.iter().cloned().chain(list.removed_members.iter().filter_map(Weak::upgrade)).collect()
    }

    /// Reports whether the list may no longer change, because the cluster is closed. Calls that began before that may
    /// still wait for the source's first result, so the list is not final while that result is awaited.
    pub(super) fn is_list_final(&self) -> bool {
        self.is_closed.load(Ordering::Relaxed) && !self.discovery.is_awaited()
    }

    /// Runs `update` on the locked list, unless the list is final. Both `update` and this method return whether the
    /// members were replaced.
    pub(super) fn update_list(&self, update: impl FnOnce(&mut NodeList) -> bool) -> bool {
        let mut list = self.list.write().unwrap_or_else(PoisonError::into_inner);
        // Keeps the old members until the list is unlocked, because dropping them closes connections.
        let before = Arc::clone(&list.members);
        let is_replaced = !self.is_list_final() && update(&mut list);
        let removed: Vec<_> = before.iter().filter(|member| !list.contains(member.node())).collect();
        drop(list);

        // The log has said that these nodes are down, and will never say that they are back.
        for member in removed.into_iter().filter(|member| member.breaker().is_outage) {
            observe::node_is_removed(member.node());
        }
        // New members need their background tasks, which the next call starts.
        self.upkeep.make_due();
        // The listed nodes vote on which of them belong to the cluster, so that result may have changed.
        update_standings(self);
        is_replaced
    }

    /// Adds the configured nodes to the list again if no member is healthy. Returns whether the members were replaced.
    pub(crate) fn restore_configured_nodes(&self) -> bool {
        let is_needed = {
            let list = self.list.read().unwrap_or_else(PoisonError::into_inner);
            !list.configured_nodes.iter().all(|node| list.contains(node)) && !is_any_healthy(&list.members)
        };
        if !is_needed {
            return false;
        }
        self.update_list(|list| {
            let members = list.members.iter().map(|member| member.node());
            let nodes: Vec<Node> = members.chain(&list.configured_nodes).cloned().collect();
            list.replace_nodes(nodes, |node| Some(self.new_member(node)))
        })
    }

    /// Creates a member that has no connections yet, and is not in the list yet.
    pub(super) fn new_member(&self, node: Node) -> Arc<Member> {
        let (connector, ping) = (Arc::clone(&self.connector), Arc::clone(&self.protocol.ping));
        let pool = Pool::with_ping(node, connector, self.config.pool.clone(), ping);
        Arc::new(Member::new(pool, self.config.clone(), Arc::clone(&self.protocol), Arc::clone(&self.long_calls)))
    }
}

impl NodeList {
    /// Makes `nodes` the members.
    ///
    /// `new_member` creates the member for a node that has none yet, or returns `None` to leave the node out. If that
    /// leaves out all of `nodes`, this method changes nothing and returns `false`. An empty `nodes` is accepted.
    pub(super) fn replace_nodes(&mut self, nodes: Vec<Node>, new_member: impl Fn(Node) -> Option<Arc<Member>>) -> bool {
        let has_nodes = !nodes.is_empty();
        let mut next = Vec::new();
        for node in nodes {
            // A node that is listed twice gets one member, and a node that is a member already keeps its state.
            if find(&next, &node).is_none() {
                next.extend(find(&self.members, &node).cloned().or_else(|| new_member(node)));
            }
        }
        if has_nodes && next.is_empty() {
            return false;
        }

        // If none of the next members is healthy, the configured nodes stay as the fallback.
        let needs_fallback = !is_any_healthy(&next);
        let must_stay = |member: &Arc<Member>| needs_fallback && self.configured_nodes.contains(member.node());
        let not_in_next = self.members.iter().filter(|member| !next.iter().any(|other| Arc::ptr_eq(other, member)));
        let (staying, removed): (Vec<_>, Vec<_>) = not_in_next.cloned().partition(must_stay);
        next.extend(staying);

        self.removed_members.retain(|member| member.strong_count() > 0);
        self.removed_members.extend(removed.iter().map(Arc::downgrade));
        self.members = next.into();
        true
    }

    fn contains(&self, node: &Node) -> bool {
        find(&self.members, node).is_some()
    }
}

fn find<'m>(members: &'m [Arc<Member>], node: &Node) -> Option<&'m Arc<Member>> {
    members.iter().find(|member| member.node() == node)
}

fn is_any_healthy(members: &[Arc<Member>]) -> bool {
    let now = now();
    members.iter().any(|member| member.is_healthy(now))
}
