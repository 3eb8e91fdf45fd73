//! Which nodes of a cluster are up and reach each other, and which replicas a request goes to.
//!
//! Invariant: if there are enough nodes, the replicas of a key are at different nodes. (In Riak, this is not true for a
//! few keys at the end of the ring, if the number of partitions is not a multiple of the number of nodes.)

use std::borrow::Cow;

use super::State;
use super::replicas::{Objects, Site};
use crate::bucket::{Bucket, Location};
use crate::quorum::ReachableReplicas;
use crate::refusal::Refusal;

/// The state of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Health {
    #[default]
    Up,
    /// Its process is suspended. The other nodes consider it up, and wait for its responses.
    Frozen,
    Stopped,
}

/// A node of a cluster.
#[derive(Clone, Copy, Debug, Default)]
struct Member {
    health: Health,
    /// The side of the network partition that the node is on. Nodes on the same side reach each other.
    side: u32,
    /// Whether its messages to and from other nodes are lost, although the nodes consider each other up.
    is_isolated: bool,
}

/// The nodes of a cluster.
#[derive(Clone, Debug)]
pub(super) struct Members {
    nodes: Vec<Member>,
    /// The number of sides so far.
    sides: u32,
}

impl Members {
    pub(super) fn new(nodes: usize) -> Self {
        Self { nodes: vec![Member::default(); nodes], sides: 0 }
    }

    pub(super) fn len(&self) -> usize {
        self.nodes.len()
    }

    pub(super) fn set_health(&mut self, node: usize, health: Health) {
        self.nodes[node].health = health;
    }

    /// Cuts nodes off from all others. They still reach each other.
    pub(super) fn cut_off(&mut self, nodes: &[usize]) {
        self.sides += 1;
        for node in nodes {
            self.nodes[*node].side = self.sides;
        }
    }

    pub(super) fn isolate(&mut self, node: usize) {
        self.nodes[node].is_isolated = true;
    }

    /// Lets all nodes reach each other again.
    pub(super) fn heal(&mut self) {
        self.nodes.iter_mut().for_each(|member| (member.side, member.is_isolated) = (0, false));
    }

    /// Reports whether a node considers another one up.
    pub(super) fn reaches(&self, from: usize, to: usize) -> bool {
        self.nodes[to].health != Health::Stopped && self.nodes[from].side == self.nodes[to].side
    }

    /// Reports whether a node responds to the requests of a node, which may be itself.
    pub(super) fn responds(&self, node: usize, to: usize) -> bool {
        let is_isolated = self.nodes[node].is_isolated || self.nodes[to].is_isolated;
        self.nodes[node].health == Health::Up && (node == to || !is_isolated)
    }

    pub(super) fn is_frozen(&self, node: usize) -> bool {
        self.nodes[node].health == Health::Frozen
    }

    /// Reports whether requests may have to wait for a node.
    pub(super) fn has_silent_node(&self) -> bool {
        self.nodes.iter().any(|member| member.health == Health::Frozen || member.is_isolated)
    }
}

/// A replica that a request goes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PreflistEntry {
    pub(crate) partition: u32,
    pub(super) site: Site,
}

impl PreflistEntry {
    /// Reports whether the node is the one that the partition belongs to.
    pub(crate) fn is_primary(self) -> bool {
        self.site.node == self.site.owner
    }

    pub(crate) fn node(self) -> usize {
        self.site.node
    }
}

impl State {
    /// Reports whether a node responds to the node that handles the current request.
    pub(super) fn responds(&self, node: usize) -> bool {
        self.members.responds(node, self.current_node)
    }

    /// Returns the primary replicas of a key, whether their nodes are up or not.
    pub(super) fn primaries(&self, location: &Location, n_val: u32) -> Vec<PreflistEntry> {
        let partitions = self.ring.preflist(&location.bucket, &location.key, n_val);
        let entry = |(step, &partition): (usize, _)| {
            let node = (partitions[0] as usize + step) % self.members.len();
            PreflistEntry { partition, site: Site { node, owner: node } }
        };
        partitions.iter().enumerate().map(entry).collect()
    }

    /// Returns the replicas that a request for a key goes to: those at the primary nodes that this node considers up,
    /// and, with a sloppy quorum, fallbacks for the other primary nodes.
    pub(super) fn active_preflist(&self, location: &Location, n_val: u32, sloppy: bool) -> Vec<PreflistEntry> {
        let is_up = |node: &usize| self.members.reaches(self.current_node, *node);
        let primaries = self.primaries(location, n_val);
        let (mut preflist, down): (Vec<_>, Vec<_>) = primaries.iter().partition(|entry| is_up(&entry.node()));
        if sloppy && let Some(first) = primaries.first() {
            let steps = primaries.len()..self.ring.partitions() as usize;
            let fallbacks = steps.map(|step| (first.node() + step) % self.members.len()).filter(is_up);
            let stand_in =
                |(entry, node): (PreflistEntry, _)| PreflistEntry { site: Site { node, ..entry.site }, ..entry };
            preflist.extend(down.into_iter().zip(fallbacks).map(stand_in));
        }
        preflist
    }

    /// Returns nodes whose own replicas together have all keys.
    ///
    /// # Errors
    ///
    /// [`Refusal::InsufficientCoverage`] if this node reaches too few nodes, and [`Refusal::Timeout`] if one of the
    /// nodes is frozen.
    pub(super) fn coverage(&self, n_val: u32) -> Result<Vec<usize>, Refusal> {
        let nodes = self.members.len();
        let mut reached: Vec<usize> =
            (0..nodes).filter(|node| self.members.reaches(self.current_node, *node)).collect();
        // The replicas of a key are at consecutive nodes.
        let copies = nodes.min(n_val as usize);
        let is_covered = |first: usize| (0..copies).any(|step| reached.contains(&((first + step) % nodes)));
        if !(0..nodes).all(is_covered) {
            return Err(Refusal::InsufficientCoverage);
        }
        if !reached.iter().all(|node| self.responds(*node)) {
            return Err(Refusal::Timeout);
        }
        if copies == nodes {
            reached = vec![self.current_node];
        }
        Ok(reached)
    }

    /// Returns all objects of a bucket.
    ///
    /// # Errors
    ///
    /// The errors of [`State::coverage`].
    pub(super) fn bucket_objects(&self, bucket: &Bucket, n_val: u32) -> Result<Cow<'_, Objects>, Refusal> {
        let mut all: Cow<'_, Objects> = Cow::Owned(Objects::new());
        for node in self.coverage(n_val)? {
            let found = self.replicas.at(Site { node, owner: node }).buckets.get(bucket);
            match found {
                Some(found) if all.is_empty() => all = Cow::Borrowed(found),
                Some(found) => found.iter().for_each(|(key, object)| {
                    all.to_mut().entry(key.clone()).or_insert_with(|| object.clone());
                }),
                None => {}
            }
        }
        Ok(all)
    }
}

/// Counts the replicas and nodes in a preference list.
pub(super) fn count_reachable(preflist: &[PreflistEntry]) -> ReachableReplicas {
    let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    let mut nodes: Vec<usize> = preflist.iter().map(|entry| entry.site.node).collect();
    nodes.sort_unstable();
    nodes.dedup();
    ReachableReplicas {
        replicas: count(preflist.len()),
        primaries: count(preflist.iter().filter(|entry| entry.is_primary()).count()),
        nodes: count(nodes.len()),
    }
}
