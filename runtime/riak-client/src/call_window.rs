//! [`CallWindow`]: how many calls of a bulk or query may be in flight, and how large they may be together.
//!
//! Calls in flight share a link, a pool and nodes, so together they can time out where each alone would succeed. No
//! constant suits all networks. Measured on Riak 3.2 with a timeout of 10 seconds, 8 calls at a time read 4 of 80 objects of
//! 1 MB at 500 kB/s, and 64 calls none. One call at a time read all, but with 10 ms of latency it read small objects at less
//! than a tenth of the speed of 64 calls.
//!
//! So the window begins with one call. The time of each call then shows which load would take a third of the time limit, if
//! the time grew in proportion to the load. On a fast network, the window is open for small calls after the first response.
//!
//! The window shrinks to that load at once, but grows by one call for each response, as in the slow start of TCP. A call
//! may have been fast only because its node had fewer calls than the others, or because its link allows short bursts.
//!
//! | a call that began in this [`Phase`] | is processed | fails slowly, or finds a queue full |
//! |--|--|--|
//! | `Minimal` | `Measured` | `Failing`, unless another call has been processed since |
//! | `Measured` | `Measured` | `Minimal`: the load may be the cause |
//! | `Failing` | `Measured` | no change |
//!
//! This module uses no clock.

use std::time::Duration;

/// What may be in flight although nothing shows that the link is fast enough.
const SMALL_LOAD: Load = Load { calls: usize::MAX, bytes: 64 * 1024 };

/// A number of calls, and the size of their requests and responses in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Load {
    pub(crate) calls: usize,
    pub(crate) bytes: usize,
}

impl Load {
    /// Returns the load with another call of this size.
    pub(crate) fn with_call(self, bytes: usize) -> Self {
        Self { calls: self.calls + 1, bytes: self.bytes + bytes }
    }

    /// Returns the load without a call of this size.
    pub(crate) fn without_call(self, bytes: usize) -> Self {
        Self { calls: self.calls - 1, bytes: self.bytes - bytes }
    }

    /// Reports whether the load is within a limit. A single call always is, whatever its size.
    pub(crate) fn fits(self, limit: Self) -> bool {
        self.calls <= 1 || self.calls <= limit.calls && self.bytes <= limit.bytes
    }
}

/// What is known about the load that the cluster can take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Nothing, so there is one call at a time.
    Minimal,
    /// The last call has shown that calls end in time with this load.
    Measured(Load),
    /// Calls fail even with the minimal load. Small calls are not limited, so that they need not time out one after
    /// another.
    Failing,
}

impl Phase {
    /// Reports whether this load may be in flight.
    pub(crate) fn admits(self, load: Load) -> bool {
        match self {
            Self::Minimal => load.calls == 1,
            Self::Measured(limit) => load.fits(limit),
            Self::Failing => load.fits(SMALL_LOAD),
        }
    }
}

#[derive(Debug)]
pub(crate) struct CallWindow {
    pub(crate) phase: Phase,
    /// How long a call should take. It stays below half of the time limit, after which attempts end early.
    pub(crate) target_time: Duration,
    /// The size of recent responses in bytes. It rises at once, and falls slowly.
    pub(crate) expected_response_len: usize,
}

impl CallWindow {
    /// Creates the window for calls that fail after `time_limit`.
    pub(crate) fn new(time_limit: Duration) -> Self {
        Self { phase: Phase::Minimal, target_time: time_limit / 3, expected_response_len: 0 }
    }

    /// Records that a node has processed a call. `load` was in flight when the call began, including the call itself.
    pub(crate) fn record_response(&mut self, load: Load, response_len: usize, took: Duration) {
        let scale = |count: usize| {
            let scaled = self.target_time.as_nanos().saturating_mul(count as u128).div_ceil(took.as_nanos().max(1));
            usize::try_from(scaled).unwrap_or(usize::MAX)
        };
        // `load` has only the size that was expected of this response.
        let bytes = load.bytes + response_len.saturating_sub(self.expected_response_len);
        let previous = if let Phase::Measured(limit) = self.phase { limit } else { SMALL_LOAD };
        self.phase = Phase::Measured(Load {
            calls: scale(load.calls).min(previous.calls.saturating_add(1)),
            bytes: scale(bytes).min(previous.bytes.max(bytes).saturating_add(bytes / load.calls)),
        });
        self.expected_response_len = response_len.max(self.expected_response_len - self.expected_response_len / 8);
    }

    /// Records that a call that began in this phase has failed slowly, or has found a queue full.
    pub(crate) fn record_congestion(&mut self, began_in: Phase) {
        self.phase = match (began_in, self.phase) {
            (Phase::Minimal, Phase::Minimal) => Phase::Failing,
            (Phase::Measured(_), _) => Phase::Minimal,
            (Phase::Minimal | Phase::Failing, phase) => phase,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_load_is_scaled_to_a_third_of_the_time_limit() {
        let mut window = CallWindow::new(Duration::from_secs(3));
        let admits = |window: &CallWindow, calls, bytes| window.phase.admits(Load { calls, bytes });
        assert!(admits(&window, 1, 4_000_000) && !admits(&window, 2, 100));
        window.record_response(Load { calls: 2, bytes: 100 }, 900, Duration::from_millis(10));
        assert_eq!(window.phase, Phase::Measured(Load { calls: 200, bytes: 66_036 }));
        window.record_response(Load { calls: 64, bytes: 64_000 }, 0, Duration::from_secs(2));
        assert_eq!(
            (window.phase, window.expected_response_len),
            (Phase::Measured(Load { calls: 32, bytes: 32_000 }), 788)
        );
    }

    #[test]
    fn the_window_grows_by_one_call_for_each_response() {
        let phase = Phase::Measured(Load { calls: 4, bytes: 4_000 });
        let mut window = CallWindow { phase, ..CallWindow::new(Duration::from_secs(3)) };
        window.record_response(Load { calls: 3, bytes: 3_000 }, 0, Duration::from_millis(1));
        assert_eq!(window.phase, Phase::Measured(Load { calls: 5, bytes: 5_000 }));
    }

    #[test]
    fn congestion_changes_the_phase_as_the_table_says() {
        use Phase::{Failing, Minimal};
        let measured = Phase::Measured(Load::default());
        for (began_in, present, expected) in [
            (Minimal, Minimal, Failing),
            (Minimal, measured, measured),
            (measured, measured, Minimal),
            (measured, Minimal, Minimal),
            (Failing, Failing, Failing),
        ] {
            let mut window = CallWindow { phase: present, ..CallWindow::new(Duration::MAX) };
            window.record_congestion(began_in);
            assert_eq!(window.phase, expected, "{began_in:?}, {present:?}");
        }
    }
}
