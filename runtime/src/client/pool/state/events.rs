//! Updates the state of a pool, which has the connections to one node, when a connection opens, responds or closes.
//!
//! A call has a *lease* of a connection while it uses that connection. Short *unary* calls can share a connection, and
//! an *exclusive* call, such as a stream, has its own. `silence` counts the unary calls since the node's last response,
//! so that the client notices a frozen node. Each event has one method here:
//!
//! | method                 | leases that end        | `silence`                         |
//! |------------------------|------------------------|-----------------------------------|
//! | `on_connection_opened` | none                   | stays                             |
//! | `on_calls_not_sent`    | one for each call      | counts these calls no longer      |
//! | `on_partial_response`  | none                   | is reset                          |
//! | `on_responses`         | one for each response  | is reset                          |
//! | `on_connection_closed` | all of that connection | is reset if no unary call is left |
//!
//! The last four are called by [`PoolState::record_progress`]. The methods `close_unusable` and `close_where` are
//! defined in `retirement.rs`, and `record_server_timeout` in `second_reads.rs`.

use std::time::Duration;

use super::{PoolState, PooledConnection};
use crate::client::connection::Progress;
use crate::client::pool::lane::Lane;
use crate::client::pool::pool_time::PoolTime;

impl<C: Clone, W> PoolState<C, W> {
    /// Handles a connection that has been opened, which took `connect_time`.
    ///
    /// Returns `false`, and does not add the connection, if the pool has been closed or has abandoned this attempt to
    /// connect.
    pub(crate) fn on_connection_opened(
        &mut self,
        opened: PooledConnection<C>,
        connect_time: Duration,
        now: PoolTime,
    ) -> bool {
        let is_still_wanted = self.connect_attempts.attempt_succeeded(opened.id, connect_time, now);
        if !is_still_wanted || self.queues.is_closed() {
            return false;
        }
        if self.connections.is_empty() {
            self.generation += 1;
            // The node's name may resolve to another address by now.
            self.round_trip = connect_time;
        } else {
            self.round_trip = self.round_trip.min(connect_time);
        }
        self.connections.push(opened);
        // A connection past its lifetime stays open until it has a replacement, which may be this one.
        self.close_unusable(now);
        true
    }

    /// Handles a report of the connection with this id. One report can contain several events, such as three responses
    /// and one call that was not sent.
    ///
    /// Returns the average time that the node took for each of these responses, as a sample of its latency. Returns
    /// `None` if the report shows nothing about the latency.
    pub(crate) fn record_progress(&mut self, id: u64, progress: &Progress, now: PoolTime) -> Option<Duration> {
        if progress.is_closed {
            self.on_connection_closed(id, progress, now);
            return None;
        }
        // A connection that the pool has already removed may still report.
        let index = self.index_of(id)?;
        self.on_calls_not_sent(index, progress.unsent);
        if progress.has_partial_response {
            self.on_partial_response(now);
        }
        let latency = if progress.completed > 0 { self.on_responses(index, progress.completed, now) } else { None };

        // A retired connection gets no new calls, and has stayed open only for those in flight.
        if self.connections[index].is_retired && self.connections[index].is_idle() {
            self.close_where(|connection| connection.id == id);
        }
        // The node has waited for other nodes until its timeout. That time says nothing about the node's own speed.
        if latency.is_some() && progress.has_server_timeout {
            self.record_server_timeout(now);
            return None;
        }
        latency
    }

    /// Handles calls that had a lease but never sent their requests, for example because their callers dropped them.
    fn on_calls_not_sent(&mut self, index: usize, count: usize) {
        let connection = &mut self.connections[index];
        // Each unary call was added to `silence` when it got its lease, but no response will come. The other calls keep
        // waiting, so only these are subtracted.
        if !connection.is_exclusive() {
            self.silence.stop_expecting(count);
        }
        connection.end_calls(count);
    }

    /// Handles the first bytes of a large response. They end no lease, but show that the node is not frozen.
    fn on_partial_response(&mut self, now: PoolTime) {
        self.silence.responded(now);
    }

    /// Handles `count` complete responses, each of which ends a lease. Returns the average time for one of them, or
    /// `None` for an exclusive call, whose time depends more on its request than on the node.
    fn on_responses(&mut self, index: usize, count: usize, now: PoolTime) -> Option<Duration> {
        // Any response shows that the node is not frozen, so the silence ends for all calls, whatever `count` is.
        self.silence.responded(now);
        let connection = &mut self.connections[index];
        // Only a response proves that connecting works, because a load balancer accepts connections even if its nodes
        // are down.
        if !connection.has_responded {
            self.connect_attempts.new_connection_responded();
        }
        // No request in flight was sent before `busy_since`, so at least one round trip has passed since then.
        self.round_trip = self.round_trip.min(now.since(connection.busy_since));
        // The connection may take more calls at a time from now on, if there are calls that would use the room.
        let has_queued_calls = self.queues.count(Lane::Unary) > 0;
        connection.record_responses(count, has_queued_calls, self.round_trip, now)
    }

    /// Handles a connection that takes no more calls. Removing it ends all its leases.
    fn on_connection_closed(&mut self, id: u64, progress: &Progress, now: PoolTime) {
        // A server that accepts connections and closes them at once is treated like one that refuses them. Otherwise,
        // the pool would reconnect without a pause.
        if progress.closed_before_first_response.is_some() {
            self.connect_attempts.new_connection_failed(now);
        }
        let Some(index) = self.index_of(id) else { return };
        self.on_calls_not_sent(index, progress.unsent);
        self.close_where(|connection| connection.id == id);
        // If no unary call is left on any connection, the node has nothing to respond to, and must not count as frozen.
        if self.unary_calls_in_flight() == 0 {
            self.silence.stop_expecting_any();
        }
    }

    fn index_of(&self, id: u64) -> Option<usize> {
        self.connections.iter().position(|connection| connection.id == id)
    }
}
