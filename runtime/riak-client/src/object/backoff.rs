//! [`UpdateBackoff`]: how often an update starts over after a conflict, and the pause before each round.
//!
//! Pauses are random, so that each of many concurrent writers sooner or later writes without a conflict. The number of
//! pauses is limited.

use std::time::Duration;

/// The maximum number of rounds of an update. Fifty updates that begin at once need fewer.
const MAX_ROUNDS: u32 = 32;

/// The upper bound of the pause after the first conflict. It doubles with each further conflict.
const FIRST_MAX_PAUSE: Duration = Duration::from_millis(2);

/// The upper bound of any pause.
const MAX_PAUSE: Duration = Duration::from_millis(64);

#[derive(Debug)]
pub(super) struct UpdateBackoff {
    conflicts: u32,
}

impl UpdateBackoff {
    pub(super) fn new() -> Self {
        Self { conflicts: 0 }
    }

    /// Records a conflict. Returns the pause before the next round, or `None` if this was the last round.
    pub(super) fn next_pause(&mut self) -> Option<Duration> {
        self.conflicts += 1;
        if self.conflicts >= MAX_ROUNDS {
            return None;
        }
        let max_pause = FIRST_MAX_PAUSE.saturating_mul(1 << (self.conflicts - 1)).min(MAX_PAUSE);
        Some(max_pause * fastrand::u32(..1 << 16) / (1 << 16))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_are_random_bounded_and_finite() {
        let draw = || {
            let mut backoff = UpdateBackoff::new();
            std::iter::from_fn(|| backoff.next_pause()).collect::<Vec<_>>()
        };
        let pauses = draw();
        assert_eq!(pauses.len(), 31);
        for (conflicts, pause) in (1..).zip(&pauses) {
            let max_pause = Duration::from_millis(1_u64 << conflicts.min(6));
            assert!(*pause < max_pause, "{conflicts}: {pause:?}");
        }
        assert_ne!(pauses, draw());
    }
}
