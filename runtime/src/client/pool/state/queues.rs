//! [`Queues`]: the calls that wait for a connection.
//!
//! Each [`CallKind`] has a queue of its own, so that calls of one kind do not wait for those of another.

use crate::client::connection::ConnectionConfig;
use crate::client::error::NotSent;
use crate::client::pool::call_kind::CallKind;
use crate::client::queue::{Queue, QueueLimits};

/// Queued calls of type `W`.
#[derive(Debug)]
pub(crate) struct Queues<W> {
    /// The queue of each [`CallKind`]. The positions of calls are unique across all queues.
    by_kind: [Queue<W>; CallKind::ALL.len()],
    last_position: u64,
    unary_limits: QueueLimits,
    /// The limits of each other kind.
    exclusive_limits: QueueLimits,
    is_closed: bool,
}

impl<W> Queues<W> {
    pub(super) fn new(max_exclusive: usize) -> Self {
        Self {
            by_kind: Default::default(),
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
    pub(crate) fn check_room(&self, kind: CallKind, len: usize) -> Result<(), NotSent> {
        if self.is_closed {
            return Err(NotSent::Closed);
        }
        let limits = if kind.is_exclusive() { self.exclusive_limits } else { self.unary_limits };
        self.by_kind[kind as usize].check_room(len, limits)
    }

    /// Appends a call whose request has `len` bytes, and returns its position.
    pub(crate) fn push(&mut self, kind: CallKind, len: usize, call: W) -> Result<u64, NotSent> {
        self.check_room(kind, len)?;
        self.last_position += 1;
        self.by_kind[kind as usize].push(self.last_position, call, len);
        Ok(self.last_position)
    }

    /// Removes and returns the oldest call of a kind.
    pub(super) fn pop(&mut self, kind: CallKind) -> Option<W> {
        let (position, _) = self.by_kind[kind as usize].first()?;
        self.remove(position)
    }

    /// Removes the call at this position; `None` if it is not queued any more.
    pub(crate) fn remove(&mut self, position: u64) -> Option<W> {
        self.by_kind.iter_mut().find_map(|queue| queue.remove(position))
    }

    /// Removes and returns the calls that match.
    pub(crate) fn remove_matching(&mut self, matches: impl Fn(&W) -> bool) -> Vec<W> {
        self.by_kind.iter_mut().flat_map(|queue| queue.remove_all(&matches)).collect()
    }

    /// Refuses further calls, and returns the queued calls.
    pub(crate) fn close(&mut self) -> Vec<W> {
        self.is_closed = true;
        self.remove_matching(|_| true)
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Returns the kinds of the queued calls. The kind whose first call has waited longest comes first.
    pub(super) fn kinds(&self) -> impl Iterator<Item = CallKind> + use<W> {
        let first = |kind: CallKind| self.by_kind[kind as usize].first().map(|(position, _)| (position, kind));
        let mut firsts = CallKind::ALL.map(first);
        firsts.sort_unstable();
        firsts.into_iter().flatten().map(|(_, kind)| kind)
    }

    /// Returns the number of queued calls of a kind.
    pub(super) fn count(&self, kind: CallKind) -> usize {
        self.by_kind[kind as usize].len()
    }

    /// Returns the number of queued calls of all kinds.
    pub(crate) fn total(&self) -> usize {
        self.by_kind.iter().map(Queue::len).sum()
    }
}
