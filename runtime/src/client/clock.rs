//! The clock of all layers of the client: tokio's, which tests can pause and advance.

use std::time::{Duration, Instant};

/// Returns the time of tokio's clock.
pub(crate) fn now() -> Instant {
    tokio::time::Instant::now().into_std()
}

/// Returns `now + after`, or a time ten years away if the clock cannot represent it.
#[inline]
pub(crate) fn saturating_add(now: Instant, after: Duration) -> Instant {
    const NEVER: Duration = Duration::from_hours(10 * 365 * 24);
    now.checked_add(after).unwrap_or_else(|| now + NEVER)
}
