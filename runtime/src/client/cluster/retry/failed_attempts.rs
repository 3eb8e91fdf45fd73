//! [`FailedAttempts`]: the attempts at a call that have failed so far.

use std::time::Duration;

use super::decision::is_unknown_or_blocked;
use crate::client::cluster::setup::RetryConfig;
use crate::client::error::{Attempt, CallError, NotSent};
use crate::client::node::Node;
use crate::client::random;

#[derive(Debug, Default)]
pub(crate) struct FailedAttempts {
    /// The attempts in order, as the error of the call lists them.
    pub(crate) list: Vec<Attempt>,
    /// The number of attempts that count towards `max_attempts`.
    counted: u32,
    /// The number of all attempts, including those that are not listed.
    total: u32,
}

impl FailedAttempts {
    /// Adds an attempt that counts towards `max_attempts`.
    pub(super) fn add(&mut self, attempt: Attempt) {
        self.counted = self.counted.saturating_add(1);
        self.total = self.total.saturating_add(1);
        self.list.push(attempt);
    }

    /// Adds an attempt that does not count, because its node is not up or blocks the request. It replaces the previous
    /// attempt at that node, so that the error does not list hundreds of them, and has then taken all the time since the
    /// call began. An attempt that may have been applied stays in the list.
    pub(super) fn add_uncounted(&mut self, mut attempt: Attempt, call_duration: Duration) {
        let is_replaceable = |past: &Attempt| past.node == attempt.node && !past.error.is_outcome_unknown();
        if let Some(previous) = self.list.iter().rposition(is_replaceable) {
            self.list.remove(previous);
            attempt.after = call_duration;
        }
        self.total = self.total.saturating_add(1);
        self.list.push(attempt);
    }

    /// Returns how long the last attempt in the list took; zero if the list is empty.
    pub(super) fn duration_of_last(&self) -> Duration {
        self.list.last().map_or(Duration::ZERO, |attempt| attempt.after)
    }

    /// Returns the number of the next attempt, from 1.
    pub(crate) fn next_number(&self) -> usize {
        self.total as usize + 1
    }

    /// Returns how many more attempts may be made.
    pub(crate) fn attempts_left(&self, config: &RetryConfig) -> u32 {
        config.max_attempts.saturating_sub(self.counted)
    }

    /// Reports whether a node has refused the request as unknown or blocked.
    pub(super) fn lacks_request(&self, node: &Node) -> bool {
        self.list.iter().any(|attempt| attempt.node == *node && is_unknown_or_blocked(&attempt.error))
    }

    /// Returns the backoff before the next attempt. It is random, and grows with the number of attempts. There is none
    /// before the first attempts, as many as the cluster has `nodes`, unless all of them may be overloaded.
    pub(super) fn backoff(&self, nodes: usize, config: &RetryConfig) -> Duration {
        if (self.total as usize) < nodes && !self.list.last().is_some_and(|last| concerns_all_nodes(&last.error)) {
            return Duration::ZERO;
        }
        let doublings = self.total.saturating_sub(1).min(16);
        random::jitter(config.backoff_min.saturating_mul(1 << doublings).min(config.backoff_max))
    }
}

/// Reports whether an error may mean that the whole cluster is overloaded or lacks nodes.
fn concerns_all_nodes(error: &CallError) -> bool {
    match error {
        CallError::Server(_) => !is_unknown_or_blocked(error),
        CallError::NotSent(reason) => matches!(reason, NotSent::QueueFull { .. } | NotSent::Interrupted(_)),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_at_a_node_that_is_not_up_are_listed_once_and_not_counted() {
        let attempt = |host: &str, error| Attempt::new(Node::new(host, 1), error, Duration::ZERO);
        let unreachable = || CallError::from(NotSent::Connecting { after: Duration::ZERO });
        let (mut failed, config) = (FailedAttempts::default(), RetryConfig::new().max_attempts(3));
        failed.add(attempt("a", CallError::Timeout { after: Duration::ZERO, sent: true }));
        for seconds in 1..=10 {
            for host in ["a", "b"] {
                failed.add_uncounted(attempt(host, unreachable()), Duration::from_secs(seconds));
            }
        }
        let listed: Vec<_> = failed.list.iter().map(|attempt| (attempt.node.host(), attempt.after.as_secs())).collect();
        assert_eq!(listed, [("a", 0), ("a", 10), ("b", 10)]);
        assert_eq!((failed.next_number(), failed.attempts_left(&config)), (22, 2));
        assert!(failed.backoff(4, &config) > Duration::ZERO, "the list has fewer nodes than the cluster");
    }
}
