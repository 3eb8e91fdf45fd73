//! How many connections [second reads](crate::client::CallOptions::second_read) may occupy while they wait for a frozen
//! replica.
//!
//! Each such read holds its connection until its timeout. With one second and 16 connections, a node would serve 16 reads
//! of missing objects a second, and no other calls. So once a node has waited in vain, only half of the connections are
//! used for the whole wait. Further second reads wait about as long as a replica that works needs to respond.
//!
//! Measured on four nodes of Riak 3.2, one of them frozen, with 64 callers that read missing objects: they make four times
//! as many reads as with the whole wait, and other callers 1.8 times as many.

use std::time::Duration;

use super::PoolState;
use crate::client::pool::pool_time::PoolTime;

/// For how long a timeout of the server in a unary call is taken as a sign of a frozen replica.
const FROZEN_REPLICA_PERIOD: Duration = Duration::from_secs(2);

/// The shortest wait for replicas. It allows for a read from a disk, which the average latency may not include.
const MIN_WAIT: Duration = Duration::from_millis(50);

impl<C: Clone, W> PoolState<C, W> {
    /// Records that a second read has got a lease of this connection. The node may wait for frozen nodes before it
    /// responds. So no call is pipelined behind the read, and the node's silence does not show that it has frozen itself.
    pub(crate) fn record_second_read(&mut self, id: u64) {
        self.silence.calls_unsent(1);
        if let Some(pooled) = self.connections.iter_mut().find(|pooled| pooled.id == id) {
            pooled.has_second_read = true;
        }
    }

    /// Records that the node has waited for a replica until the timeout of a unary call.
    pub(super) fn record_server_timeout(&mut self, now: PoolTime) {
        self.last_server_timeout_at = Some(now);
    }

    /// Reports whether the node has recently waited for a replica until its timeout.
    pub(crate) fn may_have_frozen_replica(&self, now: PoolTime) -> bool {
        self.last_server_timeout_at.is_some_and(|timeout_at| now.since(timeout_at) < FROZEN_REPLICA_PERIOD)
    }

    /// Returns how long a second read that has just got its lease may wait for replicas; `None` if only its own timeout
    /// applies. `latency` is the node's.
    pub(crate) fn second_read_wait(&self, latency: Duration, now: PoolTime) -> Option<Duration> {
        let is_busy = || self.unary_load() > self.config.max_connections / 2;
        (self.may_have_frozen_replica(now) && is_busy()).then(|| MIN_WAIT.max(10 * latency))
    }
}
