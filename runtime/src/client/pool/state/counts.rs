//! Lists and counts the connections of a pool, without changing anything.

use super::{PoolState, PooledConnection};
use crate::client::pool::lane::Lane;
use crate::client::pool::pool_time::PoolTime;

impl<C: Clone, W> PoolState<C, W> {
    pub(crate) fn connections(&self) -> impl Iterator<Item = &C> {
        self.connections.iter().map(|pooled| &pooled.connection)
    }

    /// Returns the connections that calls of this lane are using.
    pub(crate) fn used_by(&self, lane: Lane) -> impl Iterator<Item = &C> {
        self.connections.iter().filter(move |pooled| pooled.used_by == Some(lane)).map(|pooled| &pooled.connection)
    }

    /// Returns the connections that exclusive calls are using, each with the time at which its call began.
    pub(crate) fn exclusive_connections(&self) -> impl Iterator<Item = (&C, PoolTime)> {
        let exclusive = self.connections.iter().filter(|pooled| pooled.is_exclusive());
        // A response is recorded only when it ends the call, so such a connection is silent since its call began.
        exclusive.map(|pooled| (&pooled.connection, pooled.silent_since()))
    }

    /// Returns how many more connections the calls of this lane may use before they reach the lane's limit.
    pub(super) fn connections_left_for(&self, lane: Lane) -> usize {
        lane.max_connections(&self.config).saturating_sub(self.used_by(lane).count())
    }

    /// Returns the number of connections that are not retired. A retired connection gets no new calls, and is closed
    /// after those in flight.
    pub(crate) fn open_count(&self) -> usize {
        self.connections.iter().filter(|pooled| !pooled.is_retired).count()
    }

    /// Returns the number of connections that can take unary calls: they are neither retired nor used by an exclusive
    /// call.
    pub(crate) fn unary_count(&self) -> usize {
        self.connections.iter().filter(|pooled| pooled.takes_unary_calls()).count()
    }

    /// Returns the number of unary calls that have a lease.
    pub(super) fn unary_calls_in_flight(&self) -> usize {
        self.connections.iter().filter(|pooled| !pooled.is_exclusive()).map(|pooled| pooled.calls).sum()
    }

    /// Reports whether no call has a lease.
    pub(crate) fn is_idle(&self) -> bool {
        self.connections.iter().all(PooledConnection::is_idle)
    }
}
