//! Random numbers for balancing load and for backoff, not for secrets.
//!
//! They come from the generator that `fastrand` has for each thread, which a simulation seeds to repeat a run.

use std::time::Duration;

/// Returns a random number.
pub(super) fn number() -> u32 {
    fastrand::u32(..)
}

/// Returns two different numbers below `limit`, which must be at least two.
pub(super) fn distinct_pair_below(limit: usize) -> (usize, usize) {
    let (first, second) = (fastrand::usize(..limit), fastrand::usize(..limit - 1));
    (first, if second >= first { second + 1 } else { second })
}

/// Returns a random time between half of `longest` and all of it.
pub(super) fn jitter(longest: Duration) -> Duration {
    let half = longest / 2;
    half.saturating_add(up_to(half))
}

/// Returns a random time between zero and `longest`.
pub(super) fn up_to(longest: Duration) -> Duration {
    // Divides before it multiplies, so that `Duration::MAX` does not overflow.
    longest / (1 << 16) * fastrand::u32(..1 << 16)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pairs_spread_over_the_range() {
        let mut counts = [[0; 5]; 5];
        for _ in 0..20_000 {
            let (first, second) = distinct_pair_below(5);
            counts[first][second] += 1;
        }
        for (first, counts) in counts.iter().enumerate() {
            for (second, &count) in counts.iter().enumerate() {
                let expected = if first == second { 0..1 } else { 800..1200 };
                assert!(expected.contains(&count), "{first} and {second}: {count}");
            }
        }
        assert!((0..100).all(|_| matches!(distinct_pair_below(2), (0, 1) | (1, 0))));
    }

    #[test]
    fn jitter_is_at_least_half_of_the_longest_time() {
        let longest = Duration::from_millis(100);
        for _ in 0..1000 {
            let jitter = jitter(longest);
            assert!(jitter >= longest / 2 && jitter <= longest, "{jitter:?}");
        }
        assert!(jitter(Duration::MAX) >= Duration::MAX / 2);
    }
}
