//! The times of a call: when it ends, when an attempt at it ends, and how long the server is told to work on it.
//!
//! They depend on the [`CallKind`]:
//!
//! | kind | shares its connection | ends with the cluster's `timeout` | limit of the connection | the server is told |
//! |--|--|--|--|--|
//! | `Short` | yes | yes | `call_timeout` | the time left |
//! | `SecondRead` | yes | yes | `call_timeout` | half of the time left, or less |
//! | `Test` | no | no | `call_timeout` | the time left, even in an encoded body |
//! | `Page` | no | no | `call_timeout` | the time left |
//! | `Long` | no | no | `long_call_timeout` | the time left |
//! | `PageStream`, `QueryStream` | no | no | `stream_idle_timeout` | the time left |
//! | `Stream` | no | no | `stream_idle_timeout` | the time left, or a day if there is no deadline |
//!
//! A call of any kind also ends at its own deadline. "The time left" is that of the attempt, less a margin for the response.
//!
//! Each step of a call leaves half of the time to the steps after it. So a request is queued for half of its time at most,
//! and an attempt [ends early](EarlyEnd) if another one can follow. For example, a read with a timeout of 8 seconds gets 4
//! seconds at the first node, 2 at the second, and 2 at the third, because the last attempt never ends early.
//!
//! This module uses no clock.

use std::time::{Duration, Instant};

use super::clock::saturating_add;
use super::connection::ConnectionConfig;

/// The maximum difference between a call's deadline and the timeout that the server is told.
///
/// The server is told to give up earlier than the caller, so that its response can still arrive: by an eighth of the
/// time that is left, but at most by this duration.
pub const MAX_RETURN_MARGIN: Duration = Duration::from_millis(100);

/// The maximum time that a call waits beyond the timeout that its request gives the server: for queueing, and for the
/// server's timeout error.
const MAX_RESPONSE_MARGIN: Duration = Duration::from_secs(10);

/// The timeout that the server gets for a stream without a deadline. Without a timeout, Riak ends a listing after a minute.
/// If the caller gives up earlier, it closes the connection, which stops Riak.
const STREAM_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);

/// What a call is, as far as that decides its times and its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CallKind {
    /// An ordinary unary call, such as a get or a put.
    Short,
    /// A read that the server may answer only at its timeout: see [`CallOptions::second_read`](super::CallOptions).
    SecondRead {
        /// The longest time that the server is told. A pool lowers it while many such reads wait in vain.
        max_wait_ms: u16,
    },
    /// A ping or probe of the client itself.
    Test,
    /// A call that is answered quickly although others of its operation are long, such as a page of an index.
    Page,
    /// A unary call that may keep the server busy for minutes, or a handshake.
    Long,
    /// A page whose response is a stream.
    PageStream,
    /// A stream whose time the server limits by a setting of its own.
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

/// What the timeout field of a request says, as the caller has passed it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TimeoutField {
    /// Nothing, so the client may set it.
    Unset,
    /// The server's default applies: the field is zero, or the request is an encoded body, which is sent unchanged.
    ServerDefault,
    Set(Duration),
}

impl TimeoutField {
    /// Returns a limit of the client, or a longer time if the field is set to one: a caller that gives up before the server
    /// never learns the outcome.
    pub(super) fn extend(self, limit: Duration) -> Duration {
        let Self::Set(own) = self else { return limit };
        limit.max(own.saturating_add(MAX_RESPONSE_MARGIN.min(own / 4)))
    }
}

/// When an attempt ends although its call has time left.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum EarlyEnd {
    #[default]
    Never,
    /// At this time, or as soon as the node is found to be unresponsive, unless the request has been sent.
    UnlessSent(Instant),
    /// At this time, or as soon as the node is found to be unresponsive, unless there is a response.
    UnlessAnswered(Instant),
    /// At this time, unless there is a response. The next attempt is made at the same node, over another connection. The
    /// server is not told this time: hardly any call takes as long, and each would be encoded with another field.
    UnlessAnsweredAtOnlyNode(Instant),
}

/// The times of one attempt at a call.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Timing {
    /// When the whole call ends; `None` if only the limits of its connections apply.
    pub(super) call_deadline: Option<Instant>,
    pub(super) early_end: EarlyEnd,
}

impl Timing {
    /// Returns when the attempt ends without a response.
    pub(super) fn attempt_end(&self) -> Option<Instant> {
        match self.early_end {
            EarlyEnd::UnlessAnswered(end) | EarlyEnd::UnlessAnsweredAtOnlyNode(end) => Some(self.capped(end)),
            EarlyEnd::Never | EarlyEnd::UnlessSent(_) => self.call_deadline,
        }
    }

    /// Returns the time by which the request must have been sent.
    pub(super) fn send_by(&self) -> Option<Instant> {
        if let EarlyEnd::UnlessSent(end) = self.early_end { Some(self.capped(end)) } else { self.attempt_end() }
    }

    /// Returns when half of the attempt's time is over, counted from `start`.
    pub(super) fn half_time(&self, start: Instant) -> Option<Instant> {
        self.attempt_end().map(|end| halfway(start, end))
    }

    /// Returns this time, or the call's deadline if that is earlier.
    pub(super) fn capped(&self, time: Instant) -> Instant {
        self.call_deadline.map_or(time, |deadline| deadline.min(time))
    }

    /// Lets the attempt end later, because a part of its response has arrived and another attempt would not be faster.
    pub(super) fn postpone_early_end(&mut self, delay: Duration) {
        if let EarlyEnd::UnlessAnswered(end) | EarlyEnd::UnlessAnsweredAtOnlyNode(end) = &mut self.early_end {
            *end = saturating_add(*end, delay);
        }
    }

    /// Returns the timeout that is added to a request that is sent `now`, so that the server's timeout error arrives before
    /// the attempt ends; `None` if the request is sent as it is.
    pub(super) fn server_timeout(&self, kind: CallKind, field: TimeoutField, now: Instant) -> Option<Duration> {
        let end = match self.early_end {
            EarlyEnd::UnlessAnsweredAtOnlyNode(_) => self.call_deadline,
            _ => self.attempt_end(),
        };
        let time_left = end.map(|end| end.saturating_duration_since(now));
        let with_margin = time_left.map(|time| time.saturating_sub(MAX_RETURN_MARGIN.min(time / 8)));
        match (kind, field) {
            (CallKind::SecondRead { max_wait_ms }, TimeoutField::Set(own)) => {
                let half_time = self.half_time(now).map_or(Duration::MAX, |half_time| half_time - now);
                Some(half_time.min(Duration::from_millis(max_wait_ms.into()))).filter(|limit| *limit < own)
            }
            (CallKind::Stream, TimeoutField::Unset) => with_margin.or(Some(STREAM_TIMEOUT)),
            (_, TimeoutField::Unset) | (CallKind::Test, TimeoutField::ServerDefault) => with_margin,
            (_, TimeoutField::Set(_) | TimeoutField::ServerDefault) => None,
        }
    }
}

/// Until when a cluster goes on with a call, over all attempts.
#[derive(Clone, Copy, Debug)]
pub(super) struct CallLimits {
    pub(super) deadline: Option<Instant>,
    /// Until when the call waits for a node to be up. The cluster's timeout limits this for calls of all kinds.
    pub(super) wait_until: Option<Instant>,
}

impl CallLimits {
    /// Returns the limits of a call with this deadline of its own. `timeout_end` is when the cluster's timeout is over.
    #[inline(always)]
    pub(super) fn new(kind: CallKind, own_deadline: Option<Instant>, timeout_end: Option<Instant>) -> Self {
        let wait_until = own_deadline.or(timeout_end);
        Self { deadline: if kind.is_exclusive() { own_deadline } else { wait_until }, wait_until }
    }

    /// Returns when half of the time is over that the call has left at `now`.
    pub(super) fn half_time(&self, now: Instant) -> Option<Instant> {
        self.deadline.map(|deadline| halfway(now, deadline))
    }

    /// Reports whether another attempt may begin at `start`. `is_waiting` says whether the call only waits for a node to be
    /// up. Any other attempt needs the `expected` time, or it would only leave the outcome of a write unknown.
    pub(super) fn allows_retry(&self, is_waiting: bool, start: Instant, expected: Duration) -> bool {
        let (end, needed) = if is_waiting { (self.wait_until, Duration::ZERO) } else { (self.deadline, expected) };
        end.is_none_or(|end| end.saturating_duration_since(start) > needed)
    }

    /// Returns when an attempt that another one can follow ends early.
    #[inline(always)]
    pub(super) fn early_end(&self, attempt: &AttemptFacts) -> EarlyEnd {
        let half_time = self.half_time(attempt.started_at).map(|time| time - attempt.started_at);
        let Some(limit) = half_time.into_iter().chain(attempt.timeout).min() else { return EarlyEnd::Never };
        let after = |min_time: Duration| saturating_add(attempt.started_at, limit.max(min_time));
        match (attempt.next_node, attempt.may_be_repeated) {
            (NextNode::Other { best_latency }, true) => EarlyEnd::UnlessAnswered(after(3 * best_latency)),
            (NextNode::Other { best_latency }, false) => EarlyEnd::UnlessSent(after(best_latency)),
            (NextNode::Same { latency }, true) => EarlyEnd::UnlessAnsweredAtOnlyNode(after(10 * latency)),
            (NextNode::Same { .. }, false) | (NextNode::NoFaster, _) => EarlyEnd::Never,
        }
    }
}

fn halfway(start: Instant, end: Instant) -> Instant {
    start + end.saturating_duration_since(start) / 2
}

/// What decides when an attempt ends early, besides the time that its call has left.
#[derive(Clone, Copy, Debug)]
pub(super) struct AttemptFacts {
    pub(super) started_at: Instant,
    /// The setting for how long an attempt may take if another one can follow.
    pub(super) timeout: Option<Duration>,
    pub(super) next_node: NextNode,
    /// Whether the request may be sent again after a node has received it, and the retry budget allows that.
    pub(super) may_be_repeated: bool,
}

/// Where the next attempt would be made, and how fast it could be. An attempt gets a multiple of that time in any case, so
/// that calls to a slow cluster do not move from node to node until their time is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NextNode {
    Other {
        /// The usual latency of the fastest node.
        best_latency: Duration,
    },
    /// At the only node, which may be a load balancer.
    Same { latency: Duration },
    /// At the only node, and nothing shows that it could respond sooner.
    NoFaster,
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
            assert_eq!((limits.deadline, limits.wait_until), expected, "{kind:?}");
        }
    }

    #[test]
    fn an_attempt_ends_early_only_if_the_next_one_can_help() {
        let (started_at, secs) = (Instant::now(), Duration::from_secs);
        let at = |seconds| started_at + secs(seconds);
        let other = |seconds| NextNode::Other { best_latency: secs(seconds) };
        let read = AttemptFacts { started_at, timeout: Some(secs(10)), next_node: other(0), may_be_repeated: true };
        let write = AttemptFacts { may_be_repeated: false, ..read };
        let before = |next_node, attempt| AttemptFacts { next_node, ..attempt };
        for (deadline, attempt, expected) in [
            (None, read, EarlyEnd::UnlessAnswered(at(10))),
            (Some(at(2)), read, EarlyEnd::UnlessAnswered(at(1))),
            (Some(at(4)), before(other(1), read), EarlyEnd::UnlessAnswered(at(3))),
            (None, before(NextNode::Same { latency: secs(0) }, read), EarlyEnd::UnlessAnsweredAtOnlyNode(at(10))),
            (None, before(NextNode::Same { latency: secs(7) }, read), EarlyEnd::UnlessAnsweredAtOnlyNode(at(70))),
            (None, before(NextNode::NoFaster, read), EarlyEnd::Never),
            (None, write, EarlyEnd::UnlessSent(at(10))),
            (None, before(NextNode::Same { latency: secs(0) }, write), EarlyEnd::Never),
            (None, AttemptFacts { timeout: None, ..read }, EarlyEnd::Never),
        ] {
            let limits = CallLimits::new(CallKind::Short, deadline, None);
            assert_eq!(limits.early_end(&attempt), expected, "{attempt:?}");
        }
    }
}
