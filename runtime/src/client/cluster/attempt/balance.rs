//! [`Balance`]: which of the nodes that are up gets the next call.
//!
//! A balance only chooses: the cluster decides which nodes are candidates, and whether the call is retried.

use std::fmt;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use crate::client::node::Node;
use crate::client::random;

/// A node that a [`Balance`] can choose.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Candidate<'a> {
    /// The node.
    pub node: &'a Node,
    /// The number of this cluster's calls to which the node has not responded yet.
    pub in_flight: usize,
    /// The node's recent response time.
    ///
    /// A moving average that starts at zero and halves with each half second without a call. It leaves out the time to
    /// connect, streams, and calls that may take minutes. If the node does not respond, this is the time since its
    /// first overdue response.
    pub latency: Duration,
    /// The percentage of recent calls at which the node failed.
    ///
    /// A moving average that counts calls to which the node did not respond in time, or responded with an error that is
    /// not the caller's fault. It leaves out long calls without a response if the node has responded to others meanwhile,
    /// and timeouts that a request has set.
    pub failed_percent: u32,
}

/// Chooses a node for each call; passed to [`Cluster::balanced`](crate::client::Cluster::balanced).
pub trait Balance: fmt::Debug + Send + Sync + 'static {
    /// Returns the index of the candidate that gets the call. There are always two or more candidates; an index out of
    /// range counts as 0.
    fn choose(&self, candidates: &[Candidate<'_>]) -> usize;
}

/// The default: draws two nodes at random, and chooses the node that is likely to respond first.
///
/// This is the node for which the product `latency * (in_flight + 1)` is smaller. Drawing two nodes at random keeps the
/// single best node from getting every client's calls at once. A latency below a millisecond counts as a millisecond:
/// smaller differences are noise. Since a failing node often responds quickly, each six percent of failed calls double
/// the product.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct LeastLoaded;

impl LeastLoaded {
    /// Creates the balance.
    #[must_use]
    pub fn new() -> Self {
        Self
    }
}

/// The percentage of failures that doubles a node's cost. Every node fails a few calls; a node that fails all calls
/// gets less than one call in a thousand.
const PERCENT_PER_DOUBLING: u32 = 6;

fn cost(candidate: &Candidate<'_>) -> u128 {
    let latency = candidate.latency.max(Duration::from_millis(1));
    let cost = latency.as_micros() * (candidate.in_flight as u128 + 1);
    cost << (candidate.failed_percent.min(100) / PERCENT_PER_DOUBLING)
}

impl Balance for LeastLoaded {
    fn choose(&self, candidates: &[Candidate<'_>]) -> usize {
        let (first, second) = random::distinct_pair_below(candidates.len());
        if cost(&candidates[second]) < cost(&candidates[first]) { second } else { first }
    }
}

/// Chooses the nodes in turn, whatever their load. Suited to nodes that are themselves load balancers.
#[derive(Debug, Default)]
pub struct RoundRobin {
    next_index: AtomicUsize,
}

impl RoundRobin {
    /// Creates a balance that begins with the first node.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }
}

impl Balance for RoundRobin {
    fn choose(&self, candidates: &[Candidate<'_>]) -> usize {
        let next = self.next_index.fetch_add(1, Ordering::Relaxed);
        next % candidates.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counts(balance: &dyn Balance, loads: &[(usize, u64, u32)]) -> Vec<usize> {
        let node = Node::new("a", 1);
        let candidates: Vec<_> = loads
            .iter()
            .map(|&(in_flight, micros, failed_percent)| Candidate {
                node: &node,
                in_flight,
                latency: Duration::from_micros(micros),
                failed_percent,
            })
            .collect();
        let mut counts = vec![0; loads.len()];
        for _ in 0..3000 {
            counts[balance.choose(&candidates)] += 1;
        }
        counts
    }

    #[test]
    fn equal_nodes_get_equal_shares_despite_noise() {
        for loads in [[(3, 0, 0), (3, 0, 0), (3, 0, 0)], [(0, 90, 0), (0, 900, 0), (0, 10, 0)]] {
            let counts = counts(&LeastLoaded::new(), &loads);
            assert!(counts.iter().all(|count| (800..1200).contains(count)), "{counts:?}");
        }
    }

    #[test]
    fn a_slow_or_hanging_node_gets_no_calls() {
        let hanging = counts(&LeastLoaded::new(), &[(500, 1000, 0), (3, 1000, 0), (4, 1000, 0)]);
        assert_eq!(hanging[0], 0);
        let slow = counts(&LeastLoaded::new(), &[(3, 1000, 0), (3, 50_000, 0), (3, 1000, 0)]);
        assert_eq!(slow[1], 0);
    }

    #[test]
    fn a_node_that_fails_quickly_gets_no_calls() {
        let busy = (200, 50_000, 0);
        assert_eq!(counts(&LeastLoaded::new(), &[busy, (0, 100, 100), busy])[1], 0);
        // If all nodes fail occasionally, the failures make no difference.
        let counts = counts(&LeastLoaded::new(), &[(1, 900, 0), (1, 900, 5), (1, 900, 3)]);
        assert!(counts.iter().all(|count| (800..1200).contains(count)), "{counts:?}");
    }

    #[test]
    fn round_robin_is_even_whatever_the_load() {
        assert_eq!(counts(&RoundRobin::new(), &[(500, 1, 0), (0, 1, 0), (0, 9, 0)]), [1000; 3]);
    }
}
