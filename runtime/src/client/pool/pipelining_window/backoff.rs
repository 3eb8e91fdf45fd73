//! [`Backoff`]: how many responses a pipelining window waits for after it has shrunk, before it may grow again.
//!
//! The window limits the requests in flight on a connection. It judges each *round*, which is a group of requests that
//! were in flight together:
//!
//! - In a *delayed* round, the requests have waited for each other. That may be chance, so the first backoff is a
//!   single response. It doubles if pipelining fails again.
//! - In a *stalled* round, a request was slow on the server. The backoff is longer, and doubles while stalls are
//!   frequent. So a server with occasional slow requests gets one request at a time.
//! - Any other round is *good*, and its responses count the backoff down.
//!
//! For example:
//!
//! | time  | event                          | responses left to wait for |
//! |-------|--------------------------------|----------------------------|
//! | 0 s   | a stalled round ends           | 64                         |
//! | 0.2 s | good rounds had 40 responses   | 24                         |
//! | 0.5 s | another stalled round ends     | 128                        |
//! | 2 s   | a good round has one response  | 63, as the stall is old    |

use std::time::Duration;

use super::Round;
use crate::client::pool::pool_time::PoolTime;

/// The backoff after a delayed round doubles up to this many responses.
const MAX_DELAY_BACKOFF: u64 = 64;

/// The backoff after a stall, unless stalls are frequent.
const MIN_STALL_BACKOFF: u64 = 64;

/// The backoff after frequent stalls doubles up to this many responses.
const MAX_STALL_BACKOFF: u64 = 1 << 14;

/// A stall is *recent* for this long.
const RECENT_STALL_PERIOD: Duration = Duration::from_secs(1);

/// Stalls are *frequent* if the previous one is recent, and the responses since then are fewer than its backoff times
/// this factor. For example, after a backoff of 64, the next stall has to come within 512 responses.
const FREQUENT_STALL_FACTOR: u64 = 8;

#[derive(Debug, Default)]
pub(super) struct Backoff {
    /// The number of responses until the window may grow.
    responses_left: u64,
    /// The backoff that the last delayed round has caused; zero if pipelining has worked since.
    after_last_delay: u64,
    last_stall: Option<Stall>,
}

/// A round that has stalled.
#[derive(Clone, Copy, Debug)]
struct Stall {
    ended_at: PoolTime,
    /// The backoff that it has caused.
    backoff: u64,
    /// The number of responses in good rounds since then.
    responses_since: u64,
}

impl Backoff {
    /// Reports whether the window may grow.
    pub(super) fn is_over(&self) -> bool {
        self.responses_left == 0
    }

    pub(super) fn record_delayed_round(&mut self) {
        self.after_last_delay = (2 * self.after_last_delay).clamp(1, MAX_DELAY_BACKOFF);
        self.responses_left = self.after_last_delay;
    }

    pub(super) fn record_stalled_round(&mut self, round: Round, now: PoolTime) {
        let is_frequent = |previous: &Stall| previous.responses_since < FREQUENT_STALL_FACTOR * previous.backoff;
        let backoff = match self.recent_stall_before(round) {
            Some(previous) if is_frequent(&previous) => (2 * previous.backoff).min(MAX_STALL_BACKOFF),
            _ => MIN_STALL_BACKOFF,
        };
        self.responses_left = backoff;
        self.last_stall = Some(Stall { ended_at: now, backoff, responses_since: 0 });
    }

    pub(super) fn record_good_round(&mut self, round: Round) {
        let responses = round.responses as u64;
        if let Some(stall) = &mut self.last_stall {
            stall.responses_since += responses;
        }
        // Only a round of several requests shows that pipelining works again.
        if round.requests > 1 {
            self.after_last_delay = 0;
        }
        // While this process is overloaded, every round stalls. The resulting long backoff must not outlast the
        // overload.
        if self.recent_stall_before(round).is_none() {
            self.responses_left = self.responses_left.min(MIN_STALL_BACKOFF);
        }
        self.responses_left = self.responses_left.saturating_sub(responses);
    }

    /// Returns the last stall, if it was still recent when this round began.
    fn recent_stall_before(&self, round: Round) -> Option<Stall> {
        self.last_stall.filter(|stall| round.started_at.since(stall.ended_at) < RECENT_STALL_PERIOD)
    }
}
