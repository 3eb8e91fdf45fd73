//! [`Progress`]: what a connection reports to its pool.
//!
//! The pool counts the calls that it has given to each connection, and needs to know when they end. So each call is
//! reported exactly once: as `completed` if its request was appended to the connection's output, and else as `unsent`.
//!
//! The connection collects changes while it is locked, and reports them together after it is unlocked. For example, if
//! one read returns the responses to three calls, the pool gets one report with `completed: 3`.

use std::time::Instant;

use crate::client::error::ConnectionError;

/// What has changed on a connection since its last report.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    /// The number of requests that are no longer in flight: they have their last response, or the connection has
    /// failed.
    pub(crate) completed: usize,
    /// The number of calls that have ended without ever being in flight.
    pub(crate) unsent: usize,
    /// Whether the connection takes no more calls.
    pub(crate) is_closed: bool,
    /// The error of a connection that has failed before its first response, unless this client has caused the failure.
    pub(crate) closed_before_first_response: Option<ConnectionError>,
    /// Set if calls have timed out after their requests were written: the latest time at which one of them began to
    /// wait for its response.
    pub(crate) timed_out_since: Option<Instant>,
    /// Whether a part of a response has arrived.
    pub(crate) has_partial_response: bool,
    /// Whether a response says that the server has waited until its own timeout, usually for another node.
    pub(crate) has_server_timeout: bool,
}

impl Progress {
    /// Returns the report of one call that was not sent.
    pub(crate) fn one_unsent() -> Self {
        Self { unsent: 1, ..Self::default() }
    }

    /// Reports whether anything has changed. Two fields need no test: `closed_before_first_response` is only set
    /// together with `is_closed`, and `has_server_timeout` together with `completed`.
    pub(super) fn needs_report(&self) -> bool {
        let ended_calls = self.completed + self.unsent;
        ended_calls > 0 || self.is_closed || self.timed_out_since.is_some() || self.has_partial_response
    }
}
