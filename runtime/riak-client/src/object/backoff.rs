//! [`pauses`]: how often an update starts over after a conflict, and the pause before each round.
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

/// Returns the pause after this number of conflicts, which is at least 1. There is none after the last round.
pub(super) fn pause_after(conflicts: u32) -> Option<Duration> {
    (conflicts < MAX_ROUNDS).then(|| {
        let max_pause = FIRST_MAX_PAUSE.saturating_mul(1 << (conflicts - 1)).min(MAX_PAUSE);
        max_pause * fastrand::u32(..1 << 16) / (1 << 16)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_are_random_bounded_and_finite() {
        let draw = || (1..).map_while(pause_after).collect::<Vec<_>>();
        let pauses = draw();
        assert_eq!(pauses.len(), 31);
        for (conflicts, pause) in (1..).zip(&pauses) {
            let max_pause = Duration::from_millis(1_u64 << conflicts.min(6));
            assert!(*pause < max_pause, "{conflicts}: {pause:?}");
        }
        assert_ne!(pauses, draw());
    }
}
