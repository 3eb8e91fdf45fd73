//! Cancels streams and long calls that wait for a node that has failed.
//!
//! It is unknown how long such a call takes, so its silence alone says nothing. A call to Riak may also depend on any node,
//! because Riak forwards requests. So all nodes are [pinged](super::liveness) while there are such calls, and a call is
//! cancelled only after a ping has failed. It also has to be silent for this long, counted from when the failing node last
//! worked:
//!
//! | [`Failure`] | a call that may be retried | any other call |
//! |--|--|--|
//! | its own node does not respond | `attempt_timeout` | a minute |
//! | its own node refuses connections, as it does while it completes its calls to shut down | a minute | a minute |
//! | another node of Riak has failed since the call began | `attempt_timeout` | never: Riak ends such a job itself |
//! | another node of any other service has failed | never | never |
//!
//! "A minute" is `attempt_timeout` if that is longer. And the silence has to last as long as the call had run before it,
//! because a retry would repeat that work: a listing that has run for 5 minutes is cancelled after 5 minutes of silence.
//!
//! A stream of a service other than Riak may have waited for events for hours, and a retry does not repeat that wait. So in
//! the first row of the table, the stream's run time counts as at most [two minutes](MAX_COUNTED_RUN_TIME).

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use super::verdict::Verdict;
use crate::Blob;
use crate::client::clock::now;
use crate::client::cluster::nodes::Member;
use crate::client::connection::{Mutex, Slot, lock};
use crate::client::error::{CallError, ConnectionError};
use crate::client::node::Node;

/// The minute of the table above: Riak's own default timeout.
const SERVER_TIMEOUT: Duration = Duration::from_secs(60);

/// Caps the run time in [`Failure::cancel_at`] for streams of services other than Riak. Equals the default
/// `stream_idle_timeout`, so that a stream with the default settings times out first.
const MAX_COUNTED_RUN_TIME: Duration = Duration::from_secs(120);

/// The streams and long calls of a whole cluster.
#[derive(Debug, Default)]
pub(crate) struct LongCalls {
    /// How many are in flight.
    pub(crate) count: AtomicUsize,
    /// The last node that has stopped responding to pings, and when it went down.
    last_failure: Mutex<Option<(Node, Instant)>>,
}

impl LongCalls {
    pub(super) fn are_running(&self) -> bool {
        self.count.load(Ordering::Relaxed) > 0
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct FailedPing {
    sent_at: Instant,
    /// Whether the node has refused the connection.
    is_refused: bool,
}

/// A failure that may keep the long calls of one node from ever ending.
#[derive(Clone, Copy)]
enum Failure {
    OwnNode { last_response_at: Option<Instant>, is_refused: bool },
    OtherNode { down_since: Instant },
}

impl Failure {
    /// Returns when a call that was sent at `sent_at` is cancelled, as in the table above; `None` for never.
    fn cancel_at(self, call: &Slot, sent_at: Instant, attempt_timeout: Duration, is_for_riak: bool) -> Option<Instant> {
        let may_retry = call.request.retry().is_safe();
        let (failed_at, min_wait) = match self {
            Self::OwnNode { last_response_at, is_refused } => {
                let wait = if may_retry && !is_refused { attempt_timeout } else { attempt_timeout.max(SERVER_TIMEOUT) };
                (last_response_at.unwrap_or(sent_at), wait)
            }
            Self::OtherNode { down_since } if is_for_riak && may_retry && down_since > sent_at => {
                (down_since, attempt_timeout)
            }
            Self::OtherNode { .. } => return None,
        };
        // The timeout of a stream starts again with each response.
        let last_part_at = call.timeout_start.unwrap_or(sent_at);
        let silent_since = failed_at.max(last_part_at);
        let mut run_time = silent_since.saturating_duration_since(sent_at);
        if !is_for_riak && call.request.is_stream() && matches!(self, Self::OwnNode { is_refused: false, .. }) {
            run_time = run_time.min(MAX_COUNTED_RUN_TIME);
        }
        silent_since.checked_add(min_wait.max(run_time))
    }
}

impl Member {
    /// Pings the node in the background, unless a ping is outstanding.
    pub(super) fn start_ping(self: &Arc<Self>) {
        let Some(ping) = self.protocol.ping() else { return };
        let (member, pool) = (Arc::downgrade(self), self.pool.clone());
        let limit = self.attempt_timeout().min(SERVER_TIMEOUT);
        self.pool.keep_running(&self.ping_task, || async move {
            let sent_at = now();
            if let Err(error) = pool.test_call(ping, &Blob::new(), limit).await
                // Not if the client is at fault, such as with a wrong password.
                && Verdict::of(&error).health.is_failure()
                && let Some(member) = member.upgrade()
            {
                member.record_failed_ping(sent_at, &error);
            }
        });
    }

    /// Records a failed ping for the calls of this node and, if it is the first in a row, for those of the others.
    fn record_failed_ping(&self, sent_at: Instant, error: &CallError) {
        let was_failing = self.failed_ping().is_some();
        let is_refused = error.connection_error().is_some_and(ConnectionError::is_connection_refused);
        *lock(&self.last_failed_ping) = Some(FailedPing { sent_at, is_refused });
        let has_begun_to_fail = !was_failing && self.failed_ping().is_some();
        // A node that has never responded has no part in any call.
        if has_begun_to_fail && self.has_ever_responded() {
            let down_since = self.breaker().opened_at.unwrap_or(sent_at);
            *lock(&self.long_calls.last_failure) = Some((self.node().clone(), down_since));
        }
    }

    /// Returns the last ping if it has failed, and the node has responded to nothing since it was sent.
    fn failed_ping(&self) -> Option<FailedPing> {
        let last = *lock(&self.last_failed_ping);
        last.filter(|ping| self.is_silent_since(ping.sent_at))
    }

    /// Returns the setting `attempt_timeout`, but at least the time that a slow node needs for a probe.
    fn attempt_timeout(&self) -> Duration {
        self.config.retry.attempt_timeout.unwrap_or(Duration::MAX).max(self.probe_limit())
    }

    /// Returns the failure that threatens this node's long calls, if there is one.
    fn failure(&self) -> Option<Failure> {
        if let Some(FailedPing { is_refused, .. }) = self.failed_ping() {
            return Some(Failure::OwnNode { last_response_at: self.pool.state().last_response_at(), is_refused });
        }
        let (node, down_since) = lock(&self.long_calls.last_failure).clone()?;
        (node != *self.node()).then_some(Failure::OtherNode { down_since })
    }

    /// Cancels the node's long calls that have been silent for too long after a failure.
    pub(super) fn cancel_lost_calls(&self, now: Instant) {
        let (Some(failure), timeout) = (self.failure(), self.attempt_timeout()) else { return };
        let is_riak_cluster = self.protocol.is_for_riak();
        self.pool.give_up(now, |sent_at, call| {
            let is_for_riak = is_riak_cluster || call.request.operation().served_by.is_some();
            failure.cancel_at(call, sent_at, timeout, is_for_riak).is_some_and(|time| time < now)
        });
    }
}
