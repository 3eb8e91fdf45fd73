//! [`Queues`]: the calls that wait for a connection.
//!
//! Each [`Lane`] has a queue of its own, so that calls of one lane do not wait for those of another.

use crate::client::connection::ConnectionConfig;
use crate::client::error::NotSent;
use crate::client::pool::lane::Lane;
use crate::client::pool::sharing::Sharing;
use crate::client::queue::{Queue, QueueLimits};

/// Queued calls of type `W`.
#[derive(Debug)]
pub(crate) struct Queues<W> {
    /// The queue of each [`Lane`]. The positions of calls are unique across all queues.
    by_lane: [Queue<(W, Sharing)>; Lane::ALL.len()],
    last_position: u64,
    unary_limits: QueueLimits,
    /// The limits of each other lane.
    exclusive_limits: QueueLimits,
    is_closed: bool,
}

impl<W> Queues<W> {
    pub(super) fn new(max_exclusive: usize) -> Self {
        Self {
            by_lane: Default::default(),
            last_position: 0,
            unary_limits: QueueLimits { calls: ConnectionConfig::new().max_queued, bytes: usize::MAX },
            exclusive_limits: QueueLimits { calls: max_exclusive, bytes: usize::MAX },
            is_closed: false,
        }
    }

    pub(crate) fn set_unary_limits(&mut self, limits: QueueLimits) {
        self.unary_limits = limits;
    }

    /// Checks that a call whose request has `len` bytes may be queued.
    pub(crate) fn check_room(&self, lane: Lane, len: usize) -> Result<(), NotSent> {
        if self.is_closed {
            return Err(NotSent::Closed);
        }
        let limits = if lane.is_exclusive() { self.exclusive_limits } else { self.unary_limits };
        self.by_lane[lane as usize].check_room(len, limits)
    }

    /// Appends a call whose request has `len` bytes, and returns its position.
    pub(crate) fn push(&mut self, lane: Lane, sharing: Sharing, len: usize, call: W) -> Result<u64, NotSent> {
        self.check_room(lane, len)?;
        self.last_position += 1;
        self.by_lane[lane as usize].push(self.last_position, (call, sharing), len);
        Ok(self.last_position)
    }

    /// Removes and returns the oldest call of a lane.
    pub(super) fn pop(&mut self, lane: Lane) -> Option<W> {
        let (position, _) = self.by_lane[lane as usize].first()?;
        self.remove(position)
    }

    /// Removes the call at this position; `None` if it is not queued any more.
    pub(crate) fn remove(&mut self, position: u64) -> Option<W> {
        self.by_lane.iter_mut().find_map(|queue| queue.remove(position)).map(|(call, _)| call)
    }

    /// Removes and returns the calls that match.
    pub(crate) fn remove_matching(&mut self, matches: impl Fn(&W) -> bool) -> Vec<W> {
        let removed = self.by_lane.iter_mut().flat_map(|queue| queue.remove_all(|(call, _)| matches(call)));
        removed.map(|(call, _)| call).collect()
    }

    /// Refuses further calls, and returns the queued calls.
    pub(crate) fn close(&mut self) -> Vec<W> {
        self.is_closed = true;
        self.remove_matching(|_| true)
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Returns the lane and the sharing of the first call of each queue. The call that has waited longest comes first.
    pub(super) fn first_calls(&self) -> impl Iterator<Item = (Lane, Sharing)> + use<W> {
        let first = |lane: Lane| {
            let (position, (_, sharing)) = self.by_lane[lane as usize].first()?;
            Some((position, lane, *sharing))
        };
        let mut firsts = Lane::ALL.map(first);
        firsts.sort_unstable();
        firsts.into_iter().flatten().map(|(_, lane, sharing)| (lane, sharing))
    }

    /// Returns the number of queued calls of a lane.
    pub(super) fn count(&self, lane: Lane) -> usize {
        self.by_lane[lane as usize].len()
    }

    /// Returns the number of queued calls of all lanes.
    pub(crate) fn total(&self) -> usize {
        self.by_lane.iter().map(Queue::len).sum()
    }
}
