//! [`RetryTiming`]: whether a call has enough time left for a retry.
//!
//! A *call* is one request of the program, and the client makes one or more *attempts* at it. For example, a call has
//! 3 s left when an attempt fails, and the fastest node usually needs 2 s for a response:
//!
//! | the failed attempt                               | a retry needs      | is it made |
//! |--------------------------------------------------|--------------------|------------|
//! | lost its connection after 5 s                    | two responses, 4 s | no         |
//! | got the error "overload" after 10 ms             | 10 ms              | yes        |
//! | was cut short by the client, to try another node | any time           | yes        |

use std::time::{Duration, Instant};

use crate::client::timing::CallLimits;

/// All that decides how late a retry may begin.
pub(super) struct RetryTiming {
    /// The two deadlines of the call. `call_deadline` ends the whole call, and `wait_deadline` ends only its wait for a
    /// node that is up. They are the same, except for streams and long calls: the client's default timeout limits how
    /// long these wait for a node, but not how long they run.
    pub(crate) limits: CallLimits,
    /// Whether each node is down or has been tried, so that the call is waiting for one to come up.
    pub(super) is_waiting_for_node: bool,
    /// Whether the client has ended the failed attempt early, in order to leave time for a retry.
    pub(super) was_cut_short: bool,
    /// The time that the fastest node usually needs for a response.
    pub(super) best_latency: Duration,
    /// How long the failed attempt took. Repeated attempts at a node that is down count as one, which began with the
    /// call.
    pub(super) attempt_duration: Duration,
}

impl RetryTiming {
    /// Reports whether a retry may begin at `start`.
    pub(super) fn allows_retry_at(&self, start: Instant) -> bool {
        self.latest_start().is_none_or(|latest| start < latest)
    }

    /// Returns the time before which a retry has to begin, or `None` if there is no such limit.
    fn latest_start(&self) -> Option<Instant> {
        // Attempts at nodes that are down do not count towards `max_attempts`, so only this deadline ends them.
        if self.is_waiting_for_node {
            return self.limits.wait_deadline;
        }
        let deadline = self.limits.call_deadline?;
        // The client has given up the attempt in order to make this retry. It would be pointless to refuse the retry
        // now, even if responses have become slower since the attempt began.
        if self.was_cut_short {
            return Some(deadline);
        }
        // Any other retry needs time for its response. If it began later, it would only time out, and leave the outcome
        // of a write unknown. The client uses the same limit when it decides whether to cut an attempt short.
        let by_latency = self.limits.last_retry_at(self.best_latency)?;
        // The latency may be out of date, and a quick failure shows that a node can be faster now. So a retry never
        // needs more time than the failed attempt took.
        let by_failed_attempt = deadline.checked_sub(self.attempt_duration).unwrap_or(deadline);
        Some(by_latency.max(by_failed_attempt))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::timing::CallKind;

    #[test]
    fn a_retry_has_to_begin_while_it_can_still_succeed() {
        let (start, secs) = (Instant::now(), Duration::from_secs);
        let at = |seconds| Some(start + secs(seconds));
        let slow_failure = || RetryTiming {
            limits: CallLimits::new(CallKind::Short, None, at(10)),
            is_waiting_for_node: false,
            was_cut_short: false,
            best_latency: secs(2),
            attempt_duration: secs(5),
        };
        assert_eq!(slow_failure().latest_start(), at(6));
        assert_eq!(RetryTiming { attempt_duration: secs(1), ..slow_failure() }.latest_start(), at(9));
        assert_eq!(RetryTiming { was_cut_short: true, ..slow_failure() }.latest_start(), at(10));

        let limits = CallLimits::new(CallKind::Stream, None, at(10));
        assert_eq!(RetryTiming { limits, ..slow_failure() }.latest_start(), None);
        assert_eq!(RetryTiming { limits, is_waiting_for_node: true, ..slow_failure() }.latest_start(), at(10));
    }
}
