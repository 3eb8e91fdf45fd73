//! [`ClusterStats`]: a snapshot of the state of a cluster's nodes.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::observe::RedactedError;
use crate::client::clock::now;
use crate::client::cluster::Cluster;
use crate::client::cluster::health::BreakerState;
use crate::client::cluster::nodes::Member;
use crate::client::cluster::nodes::membership::Standing;
use crate::client::connection::lock;
use crate::client::node::Node;
use crate::client::pool::PoolStats;

/// A snapshot of the state of a [`Cluster`], and its counters since it was created.
///
/// Counters only grow. The other values may be from slightly different moments.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClusterStats {
    /// One entry for each node that calls go to now.
    pub nodes: Vec<NodeStats>,
    /// Retries so far, at any node.
    pub repeats: u64,
    /// Why the last query of a [source of nodes](crate::client::Discover) did not replace the list; `None` if it did, or if
    /// there was no query.
    pub discovery_error: Option<String>,
}

/// The state of one node, as seen by this cluster's calls.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeStats {
    /// The node.
    pub node: Node,
    /// The state of the node's circuit breaker, which decides whether it gets calls.
    pub breaker: BreakerState,
    /// Whether the node gets no calls because it belongs to another cluster than most nodes.
    pub is_outside: bool,
    /// Whether the node gets no calls because it is not known if it belongs to the cluster: it has not named its cluster
    /// since it last came up, or may be empty.
    pub is_unconfirmed: bool,
    /// Why the last call to the node failed, such as a refused password; `None` while its breaker is closed.
    pub outage_error: Option<String>,
    /// The node's recent response time: the same moving average as
    /// [`Candidate::latency`](crate::client::Candidate::latency). If the node is down, the time since it went down.
    pub latency: Duration,
    /// Attempts in flight, open streams included.
    pub in_flight: usize,
    /// Attempts at calls so far.
    pub calls: u64,
    /// Attempts so far that failed because of the node, not of the request.
    pub failures: u64,
    /// The connections to the node.
    pub pool: PoolStats,
}

impl Cluster {
    /// Returns a snapshot of the state of each node.
    #[must_use]
    pub fn stats(&self) -> ClusterStats {
        let (members, now) = (self.inner.members(), now());
        let stats_of = |member: &Arc<Member>| {
            let is_outside = member.standing() == Standing::Outside;
            let (breaker, outage) = {
                let breaker = member.breaker();
                let state = if is_outside { BreakerState::Open } else { breaker.state() };
                (state, breaker.outage_duration(now))
            };
            let outage_error =
                lock(&member.availability.outage_error).clone().filter(|_| breaker != BreakerState::Closed);
            NodeStats {
                node: member.node().clone(),
                breaker,
                is_outside,
                is_unconfirmed: member.standing() == Standing::Unconfirmed,
                outage_error: outage_error.map(|error| RedactedError(&error).to_string()),
                latency: member.expected_latency(now).max(outage),
                in_flight: member.in_flight(),
                calls: member.attempts.started.load(Ordering::Relaxed),
                failures: member.attempts.failed.load(Ordering::Relaxed),
                pool: member.pool.stats(),
            }
        };
        ClusterStats {
            nodes: members.iter().map(stats_of).collect(),
            repeats: self.inner.retries.load(Ordering::Relaxed),
            discovery_error: self.inner.discovery.lock().last_error.clone(),
        }
    }
}
