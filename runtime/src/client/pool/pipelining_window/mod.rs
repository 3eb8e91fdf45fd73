//! [`PipeliningWindow`]: how many requests may be in flight on one connection.
//!
//! A server handles one request of a connection at a time, so each request waits for all requests before it. Pipelining
//! costs no time if it only hides the round trip, or if the server responds at once. Both can be measured: several
//! requests then take hardly longer than a single request. The window doubles while this is true, and shrinks as soon
//! as it is not.
//!
//! The window measures in *rounds*. A round ends when it has as many responses as it had requests in flight at once.
//! For example, a single request takes 2 ms, so a round of several may take 3 ms. More calls are always queued:
//!
//! | requests in the round | it took | its `Outcome` | size of the window afterwards |
//! |-----------------------|---------|---------------|-------------------------------|
//! | 1                     | 2 ms    | `Good`        | 2                             |
//! | 2                     | 2.1 ms  | `Good`        | 4                             |
//! | 4                     | 3.5 ms  | `Delayed`     | 2                             |
//! | 2                     | 150 ms  | `Stalled`     | 1                             |
//!
//! Invariant: the size is never zero, and nothing is pipelined behind a request whose response is overdue.

mod backoff;
mod server_speed;

use std::time::Duration;

use self::backoff::Backoff;
use self::server_speed::ServerSpeed;
use super::pool_time::PoolTime;

/// A round that takes this long, and at least two round trips, is assumed to contain a request that was slow on the
/// server.
const MIN_STALL_TIME: Duration = Duration::from_millis(100);

/// The greatest `max_calls` for batching.
const MAX_BATCH: usize = 128;

/// The greatest `max_silence` for batching.
const MAX_BATCH_SILENCE: Duration = Duration::from_millis(1);

/// The conditions for sending another request on a connection that has requests in flight.
#[derive(Clone, Copy, Debug)]
pub(super) struct PipeliningLimits {
    /// Fewer requests than this must be in flight.
    pub(super) max_calls: usize,
    /// The connection must not have waited for its next response for longer than this. Otherwise, a request in flight
    /// may be slow, and would hold up the new one.
    pub(super) max_silence: Duration,
}

/// The window of one connection.
#[derive(Debug, Default)]
pub(super) struct PipeliningWindow {
    /// How many requests may be in flight.
    size: usize,
    /// The configured limit of `size`.
    max_size: usize,
    /// Twice the time that a round may take. It is stored, so that not every call has to compute it.
    max_silence: Duration,
    /// The round that is in progress.
    round: Round,
    /// What earlier rounds have shown about the server.
    speed: ServerSpeed,
    /// Keeps the window from growing for a while after it has shrunk.
    backoff: Backoff,
}

#[derive(Clone, Copy, Debug, Default)]
struct Round {
    started_at: PoolTime,
    /// The greatest number of requests that were in flight at once.
    requests: usize,
    /// The number of responses so far.
    responses: usize,
}

/// What the duration of a round shows.
#[derive(Clone, Copy)]
enum Outcome {
    /// Pipelining has cost no time, or the round had a single request.
    Good,
    /// The requests have waited for each other.
    Delayed,
    /// A request was slow on the server, and has held up any requests behind it.
    Stalled,
}

impl PipeliningWindow {
    pub(super) fn new(max_size: usize, now: PoolTime) -> Self {
        let round = Round { started_at: now, requests: 0, responses: 0 };
        Self { size: 1, max_size: max_size.max(1), round, ..Self::default() }
    }

    /// Records that a request was sent while `others` requests were in flight.
    pub(super) fn record_request(&mut self, others: usize, now: PoolTime) {
        // The time for which the connection was idle belongs to no round.
        if others == 0 {
            self.round = Round { started_at: now, requests: 0, responses: 0 };
        }
        self.round.requests = self.round.requests.max(others + 1);
    }

    /// Records `count` responses that have arrived together, after which `in_flight` requests are left.
    /// `has_queued_calls` says whether calls are waiting that would use a larger window. `round_trip` is the pool's
    /// estimate of the time that a call spends on the network.
    pub(super) fn record_responses(
        &mut self,
        count: usize,
        in_flight: usize,
        has_queued_calls: bool,
        round_trip: Duration,
        now: PoolTime,
    ) {
        self.speed.record_read(count);
        self.round.responses += count;
        if self.round.responses < self.round.requests {
            return;
        }
        let took = now.since(self.round.started_at);
        self.speed.record_round(self.round, took);
        self.resize(self.outcome_of_round(took, round_trip), has_queued_calls, now);
        self.max_silence = 2 * self.speed.max_round_time();
        self.round = Round { started_at: now, requests: in_flight, responses: 0 };
    }

    fn outcome_of_round(&self, took: Duration, round_trip: Duration) -> Outcome {
        if took >= MIN_STALL_TIME.max(2 * round_trip) {
            Outcome::Stalled
        } else if self.round.requests > 1 && took > self.speed.max_round_time() {
            Outcome::Delayed
        } else {
            Outcome::Good
        }
    }

    /// Adapts the size to the round that has just ended.
    fn resize(&mut self, outcome: Outcome, has_queued_calls: bool, now: PoolTime) {
        match outcome {
            Outcome::Stalled => {
                self.backoff.record_stalled_round(self.round, now);
                self.size = 1;
            }
            Outcome::Delayed => {
                self.backoff.record_delayed_round();
                self.size = self.size.div_ceil(2);
            }
            Outcome::Good => {
                self.backoff.record_good_round(self.round);
                if self.should_grow(has_queued_calls) {
                    self.size = (2 * self.size).min(self.max_size);
                }
            }
        }
    }

    /// Reports whether the window grows after a good round.
    fn should_grow(&self, has_queued_calls: bool) -> bool {
        // If the server responds at once, the window also grows while no calls are queued. It then has room for the
        // calls of another connection, should that one be late.
        let is_useful = has_queued_calls || self.responds_at_once();
        // A round that has not filled the window does not show that this size is good.
        let was_full = self.round.requests >= self.size;
        is_useful && was_full && self.backoff.is_over()
    }

    /// Reports whether the server needs so little time for a request that another connection would be no faster.
    pub(super) fn responds_at_once(&self) -> bool {
        self.speed.responds_at_once
    }

    /// Returns the limits for a request that finds no idle connection.
    pub(super) fn pipelining_limits(&self) -> PipeliningLimits {
        PipeliningLimits { max_calls: self.size, max_silence: self.max_silence }
    }

    /// Returns the stricter limits for *batching*: sending a request here although another connection may be idle, so
    /// that one system call carries many requests. That pays only if the responses come at once and arrive together,
    /// so a batch may be only twice as large as the groups in which responses have arrived.
    pub(super) fn batching_limits(&self) -> PipeliningLimits {
        let batch_size = if self.responds_at_once() { MAX_BATCH.min(2 * self.speed.responses_per_read) } else { 0 };
        PipeliningLimits { max_calls: self.size.min(batch_size), max_silence: self.max_silence.min(MAX_BATCH_SILENCE) }
    }
}

#[cfg(test)]
mod tests;
