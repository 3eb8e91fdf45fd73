//! The times of a call, which depend on its [`CallKind`]:
//!
//! | kind | shares its connection | ends with the cluster's `timeout` | limit of the connection |
//! |--|--|--|--|
//! | `Short`, `SecondRead` | yes | yes | `call_timeout` |
//! | `Test`, `Page` | no | no | `call_timeout` |
//! | `Long` | no | no | `long_call_timeout` |
//! | `PageStream`, `QueryStream`, `Stream` | no | no | `stream_idle_timeout` |
//!
//! These times occur:
//!
//! | time | meaning |
//! |--|--|
//! | `own_deadline` | set by the caller for this call or else, for a query, by the cluster's `query_timeout`; replaces the default deadline |
//! | `default_deadline` | the start of the call plus the cluster's `timeout` |
//! | `call_deadline` | ends the call: its own deadline or else, for the kinds marked above, the default deadline |
//! | `wait_deadline` | ends the wait for a node to be up: the call's own deadline or else, for all kinds, the default deadline |
//! | `attempt_end` | ends one attempt: the call's deadline, or an [`early_end`] before that |
//!
//! [`server_timeout`] says how long the server is told to work on an attempt.
//!
//! ```text
//! call begins      attempt begins       half_of_attempt          attempt_end   call_deadline
//!     |------------------|---------------------|-----------------------|--------------|
//!       earlier attempts   may wait in a queue   waits for the response  next attempt
//! ```
//!
//! [`CallLimits`] holds for all attempts at a call, and [`Timing`] for one. This module uses no clock.

mod early_end;
mod server_timeout;

use std::time::{Duration, Instant};

use super::clock::saturating_add;
use super::connection::ConnectionConfig;
pub(super) use early_end::{EarlyEnd, NextNode};
pub use server_timeout::MAX_RETURN_MARGIN;
pub(super) use server_timeout::TimeoutField;

/// What a call is, as far as that decides its times and its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallKind {
    /// An ordinary unary call, such as a get or a put.
    Short,
    /// A read that the server may answer only at its timeout: see [`CallOptions::second_read`](super::CallOptions).
    SecondRead {
        /// The longest time that the server is told. A pool lowers it while many such reads wait in vain.
        max_wait_ms: u16,
    },
    /// A ping or probe of the client itself.
    Test,
    /// A small part of a long operation, such as a page of an index, which the server returns quickly.
    Page,
    /// A unary call that may keep the server busy for minutes, or a handshake.
    Long,
    /// A page whose response is a stream.
    PageStream,
    /// A stream that the server ends by a setting of its own, such as an index query.
    QueryStream,
    /// Any other stream.
    Stream,
}

impl CallKind {
    pub(super) fn is_stream(self) -> bool {
        matches!(self, Self::PageStream | Self::QueryStream | Self::Stream)
    }

    /// Reports whether a call needs its connection to itself.
    pub(super) fn is_exclusive(self) -> bool {
        !matches!(self, Self::Short | Self::SecondRead { .. })
    }

    /// Reports whether it is unknown how long a healthy node takes for a call.
    pub(super) fn is_open_ended(self) -> bool {
        matches!(self, Self::Long | Self::QueryStream | Self::Stream)
    }

    /// Returns how long a connection waits for the response to a call or, in a stream, for each response.
    pub(super) fn connection_limit(self, config: &ConnectionConfig) -> Option<Duration> {
        match self {
            Self::Short | Self::SecondRead { .. } | Self::Test | Self::Page => config.call_timeout,
            Self::Long => config.long_call_timeout,
            Self::PageStream | Self::QueryStream | Self::Stream => config.stream_idle_timeout,
        }
    }
}

/// The times of one attempt at a call.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Timing {
    /// When the whole call ends; `None` if only the limits of its connections apply.
    pub(super) call_deadline: Option<Instant>,
    pub(super) early_end: EarlyEnd,
}

impl Timing {
    /// Returns when the attempt ends without a response.
    pub(super) fn attempt_end(&self) -> Option<Instant> {
        match self.early_end {
            EarlyEnd::UnlessAnswered(end) | EarlyEnd::ToReconnect(end) => Some(self.capped(end)),
            EarlyEnd::Never | EarlyEnd::UnlessSent(_) => self.call_deadline,
        }
    }

    /// Returns the time by which the request must have been sent.
    pub(super) fn send_by(&self) -> Option<Instant> {
        if let EarlyEnd::UnlessSent(end) = self.early_end { Some(self.capped(end)) } else { self.attempt_end() }
    }

    /// Returns when half of the attempt's time is over, counted from `start`. A request is queued for that long at most.
    pub(super) fn half_of_attempt(&self, start: Instant) -> Option<Instant> {
        self.attempt_end().map(|end| halfway(start, end))
    }

    /// Returns this time, or the call's deadline if that is earlier.
    pub(super) fn capped(&self, time: Instant) -> Instant {
        self.call_deadline.map_or(time, |deadline| deadline.min(time))
    }

    /// Lets the attempt end later, because a part of its response has arrived and another attempt would not be faster.
    pub(super) fn postpone_early_end(&mut self, delay: Duration) {
        if let EarlyEnd::UnlessAnswered(end) | EarlyEnd::ToReconnect(end) = &mut self.early_end {
            *end = saturating_add(*end, delay);
        }
    }
}

/// The deadlines of a call over all its attempts, as the table above defines them. `None` means no limit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CallLimits {
    pub(super) call_deadline: Option<Instant>,
    pub(super) wait_deadline: Option<Instant>,
}

impl CallLimits {
    #[inline(always)]
    pub(super) fn new(kind: CallKind, own_deadline: Option<Instant>, default_deadline: Option<Instant>) -> Self {
        let wait_deadline = own_deadline.or(default_deadline);
        Self { call_deadline: if kind.is_exclusive() { own_deadline } else { wait_deadline }, wait_deadline }
    }

    /// Returns when half of the time is over that the call has left at `now`.
    pub(super) fn half_of_call(&self, now: Instant) -> Option<Instant> {
        self.call_deadline.map(|deadline| halfway(now, deadline))
    }
}

fn halfway(start: Instant, end: Instant) -> Instant {
    start + end.saturating_duration_since(start) / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeout_of_the_cluster_limits_only_the_wait_of_a_stream() {
        let [one, two] = [1, 2].map(|secs| Some(Instant::now() + Duration::from_secs(secs)));
        for (kind, own_deadline, expected) in [
            (CallKind::Short, None, (one, one)),
            (CallKind::Stream, None, (None, one)),
            (CallKind::Stream, two, (two, two)),
        ] {
            let limits = CallLimits::new(kind, own_deadline, one);
            assert_eq!((limits.call_deadline, limits.wait_deadline), expected, "{kind:?}");
        }
    }
}
