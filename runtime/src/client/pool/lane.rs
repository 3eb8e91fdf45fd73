//! [`Lane`]: the calls that share a queue, and a limit on connections.
//!
//! There are several lanes, so that listings that are read slowly delay neither short calls nor the pages of an index, and
//! calls that wait for other nodes delay no ping.

use super::PoolConfig;
use crate::client::outgoing::Outgoing;
use crate::client::timing::CallKind;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Lane {
    /// The only calls that share their connections.
    Unary,
    /// [Brief](Outgoing::brief) calls, such as the pages of an index.
    Brief,
    /// Streams and long calls.
    Long,
    /// Pings and probes.
    Test,
}

impl Lane {
    pub(super) const ALL: [Self; 4] = [Self::Unary, Self::Brief, Self::Long, Self::Test];

    #[inline(always)]
    pub(super) fn of(request: &Outgoing<'_>) -> Self {
        match request.kind {
            CallKind::Short | CallKind::SecondRead { .. } => Self::Unary,
            CallKind::Page | CallKind::PageStream => Self::Brief,
            CallKind::Long | CallKind::QueryStream | CallKind::Stream => Self::Long,
            CallKind::Test => Self::Test,
        }
    }

    /// Reports whether the calls of this lane have their connections to themselves.
    pub(super) fn is_exclusive(self) -> bool {
        self != Self::Unary
    }

    /// Returns how many connections the calls of this lane may use at once.
    pub(super) fn max_connections(self, config: &PoolConfig) -> usize {
        if self.is_exclusive() { config.max_streams } else { config.max_connections }
    }
}
