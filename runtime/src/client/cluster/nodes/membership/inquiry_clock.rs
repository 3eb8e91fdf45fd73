//! [`InquiryClock`]: tells whether every node has been asked for its cluster since a certain moment.
//!
//! Asking one node once is called an *inquiry*. The clock ticks whenever an inquiry ends, at any node, and each node
//! keeps the tick of its latest inquiry. Ticks are used in place of real time, because two events never have the same
//! one.
//!
//! For example, a call begins to wait at tick 7. When the two nodes have the ticks 9 and 6, only the first has been asked
//! again. When they have 9 and 10, [`least_recent_tick`] is 9, which is later than 7.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::client::cluster::nodes::Member;

/// A moment on the [`InquiryClock`]. The default is the moment before any inquiry has ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Tick(u64);

/// Counts the inquiries that have ended.
#[derive(Debug, Default)]
pub(super) struct InquiryClock(AtomicU64);

impl InquiryClock {
    pub(super) fn current_tick(&self) -> Tick {
        Tick(self.0.load(Ordering::Relaxed))
    }

    /// Records the end of an inquiry, and returns its tick.
    pub(super) fn tick(&self) -> Tick {
        Tick(self.0.fetch_add(1, Ordering::Relaxed) + 1)
    }
}

/// Returns the tick of the node that was asked longest ago. Without nodes, nobody is left to ask, so the result is later
/// than any tick.
pub(super) fn least_recent_tick(members: &[Arc<Member>]) -> Tick {
    members.iter().map(|member| member.report().last_inquiry_tick).min().unwrap_or(Tick(u64::MAX))
}
