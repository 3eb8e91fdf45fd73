//! [`ResponseTimes`]: how fast a pool's node responds, and for how long it has not. Streams and long calls have no
//! response time, because it would say more about the request than about the node.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use super::pool_time::PoolTime;
use super::shared_state::SharedPoolState;
use crate::client::decaying_average::DecayingAverage;

/// The times that each call reads, in nanoseconds. They are written while the state of the pool is locked, and read without
/// the lock.
#[derive(Default)]
pub(super) struct ResponseTimes {
    /// When the node's [`Silence`](super::state::Silence) began; 0 if there is none.
    silent_since: AtomicU64,
    recent_latency: DecayingAverage,
    /// 0 before the first response.
    usual_latency: AtomicU64,
}

impl ResponseTimes {
    #[inline(always)]
    pub(super) fn set_silent_since(&self, since: Option<PoolTime>) {
        let since = since.map_or(0, |since| since.nanos().max(1));
        // Read first, because all cores share the cache line.
        if self.silent_since.load(Ordering::Relaxed) != since {
            self.silent_since.store(since, Ordering::Relaxed);
        }
    }

    #[inline(always)]
    pub(super) fn record(&self, response_time: Duration, now: PoolTime) {
        let nanos = (PoolTime::START + response_time).nanos().max(1);
        self.recent_latency.record(nanos, now.nanos());
        let usual = self.usual_latency.load(Ordering::Relaxed);
        let usual = if usual == 0 || nanos < usual { nanos } else { usual + (nanos - usual) / 8 };
        self.usual_latency.store(usual, Ordering::Relaxed);
    }
}

impl SharedPoolState {
    /// Returns the latency for load balancing, which decays. Otherwise, a node that was slow once would get no more calls,
    /// and could never show that it has recovered.
    pub(crate) fn latency(&self, now: Instant) -> Duration {
        Duration::from_nanos(self.times.recent_latency.value_at(self.time(now).nanos()))
    }

    /// Returns the latency for time limits: it does not decay, rises slowly, and falls at once, so that the late
    /// responses after a freeze do not hide the next freeze.
    pub(crate) fn usual_latency(&self) -> Duration {
        Duration::from_nanos(self.times.usual_latency.load(Ordering::Relaxed))
    }

    /// Returns how long unary calls have been in flight without any response from the node.
    pub(crate) fn silence(&self, now: Instant) -> Duration {
        match self.times.silent_since.load(Ordering::Relaxed) {
            0 => Duration::ZERO,
            since => Duration::from_nanos(self.time(now).nanos().saturating_sub(since)),
        }
    }

    /// Returns the number of calls that were sent during this [`silence`](Self::silence).
    pub(crate) fn silent_calls(&self) -> u32 {
        self.read().silence.calls()
    }

    /// Returns how long a second read has been in flight without any response from the node. Such reads do not count for
    /// [`silence`](Self::silence).
    pub(crate) fn second_read_silence(&self, now: Instant) -> Duration {
        self.read().second_read_silent_since().map_or(Duration::ZERO, |since| self.time(now).since(since))
    }

    /// See [`PoolState::is_response_due`](super::state::PoolState::is_response_due).
    pub(crate) fn is_response_due(&self, now: Instant) -> bool {
        self.read().is_response_due(self.time(now))
    }

    /// Returns when the node has last responded to a call, even in part, or completed a stream.
    pub(crate) fn last_response_at(&self) -> Option<Instant> {
        self.read().silence.last_response_at.map(|time| self.instant(time))
    }

    pub(crate) fn has_responded_within(&self, time: Duration, now: Instant) -> bool {
        self.last_response_at().is_some_and(|responded_at| now.saturating_duration_since(responded_at) < time)
    }

    /// Returns how long the last connection took to open.
    pub(crate) fn connect_time(&self) -> Duration {
        self.read().connect_attempts.connect_time
    }

    /// Reports whether a new connection has failed, and none has responded since.
    pub(crate) fn is_connecting_failing(&self) -> bool {
        self.read().connect_attempts.is_failing()
    }
}
