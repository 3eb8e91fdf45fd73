//! [`TimeLimits`]: until when a call goes on, over all its attempts.
//!
//! | | short call | stream or long call |
//! |--|--|--|
//! | the request has a deadline | until then | until then |
//! | it has none, but the cluster has a timeout | for this time | without limit, but waits only for this time for a node that is up |
//! | neither | without limit | without limit |

use std::time::{Duration, Instant};

use crate::client::outgoing::Outgoing;

#[derive(Clone, Copy, Debug)]
pub(super) struct TimeLimits {
    /// When the call ends.
    pub(super) deadline: Option<Instant>,
    /// Until when it waits for nodes that are not up.
    wait_until: Option<Instant>,
}

impl TimeLimits {
    /// Returns the limits of a call that starts `now`. `timeout` is the cluster's.
    #[inline(always)]
    pub(super) fn new(request: &Outgoing<'_>, timeout: Option<Duration>, now: Instant) -> Self {
        // A timeout that the request gives to the server extends the cluster's timeout.
        let timeout_end = || now.checked_add(request.extend_limit(timeout?));
        let wait_until = request.deadline().or_else(timeout_end);
        Self { deadline: if request.is_exclusive() { request.deadline() } else { wait_until }, wait_until }
    }

    /// Reports whether the wait for nodes that are not up has an end.
    pub(super) fn has_wait_limit(&self) -> bool {
        self.wait_until.is_some()
    }

    /// Reports whether the next attempt may begin at this time; `None` is a time that the clock cannot represent.
    /// `is_waiting` says whether the call has no other choice than nodes that were not up.
    pub(super) fn may_begin(&self, is_waiting: bool, start: Option<Instant>) -> bool {
        let end = if is_waiting { self.wait_until } else { self.deadline };
        end.is_none_or(|end| start.is_some_and(|start| start < end))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::outgoing::tests::CONDITIONAL;

    #[test]
    fn the_timeout_of_the_cluster_limits_only_the_wait_of_a_stream() {
        let (start, body, second) = (Instant::now(), crate::Blob::new(), Duration::from_secs(1));
        let [unary, stream] = [Outgoing::raw_unary(&CONDITIONAL, &body), Outgoing::raw_stream(&CONDITIONAL, &body)];
        for (request, expected) in
            [(unary, [false, false]), (stream, [true, false]), (stream.with_deadline(start + 3 * second), [true, true])]
        {
            let limits = TimeLimits::new(&request, Some(second), start);
            let allows = |is_waiting| limits.may_begin(is_waiting, Some(start + 2 * second));
            assert_eq!([false, true].map(allows), expected);
        }
    }
}
