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

/// Returns the pause after each conflict. There is none after the last round.
pub(super) fn pauses() -> impl Iterator<Item = Duration> {
    (0..MAX_ROUNDS - 1).map(|earlier_conflicts| {
        let max_pause = FIRST_MAX_PAUSE.saturating_mul(1 << earlier_conflicts).min(MAX_PAUSE);
        max_pause * fastrand::u32(..1 << 16) / (1 << 16)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_are_random_bounded_and_finite() {
        let draw = || pauses().collect::<Vec<_>>();
        let pauses = draw();
        assert_eq!(pauses.len(), 31);
        for (conflicts, pause) in (1..).zip(&pauses) {
            let max_pause = Duration::from_millis(1_u64 << conflicts.min(6));
            assert!(*pause < max_pause, "{conflicts}: {pause:?}");
        }
        assert_ne!(pauses, draw());
    }
}
