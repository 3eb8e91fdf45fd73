//! [`Clock`]: the node's source of the time.
//!
//! Invariant: a manual clock moves only when it is advanced, so that tests of timestamps and of delayed reaping need
//! not sleep.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::time::Instant;

/// A clock: the system clock, tokio's clock, or a manual clock that a test advances.
///
/// ```
/// use riak_testkit::Clock;
/// use std::time::Duration;
///
/// let clock = Clock::manual(Duration::from_secs(1_700_000_000));
/// clock.advance(Duration::from_millis(2_500));
/// assert_eq!(clock.now(), Duration::from_millis(1_700_000_002_500));
/// ```
#[derive(Clone, Debug, Default)]
pub struct Clock {
    source: Source,
}

#[derive(Clone, Debug, Default)]
enum Source {
    #[default]
    System,
    Manual(Arc<Mutex<Duration>>),
    Tokio {
        started_at: Instant,
        since_epoch: Duration,
    },
}

impl Clock {
    /// Returns the system's clock.
    #[must_use]
    pub fn system() -> Self {
        Self { source: Source::System }
    }

    /// Creates a clock that starts at this time since the Unix epoch, and follows tokio's clock, even if that is paused.
    #[must_use]
    pub fn tokio(since_epoch: Duration) -> Self {
        Self { source: Source::Tokio { started_at: Instant::now(), since_epoch } }
    }

    /// Creates a clock that stands at this time since the Unix epoch until it is
    /// [advanced](Clock::advance). Clones share the time.
    #[must_use]
    pub fn manual(since_epoch: Duration) -> Self {
        Self { source: Source::Manual(Arc::new(Mutex::new(since_epoch))) }
    }

    /// Returns the time since the Unix epoch.
    #[must_use]
    pub fn now(&self) -> Duration {
        match &self.source {
            Source::Tokio { started_at, since_epoch } => since_epoch.saturating_add(started_at.elapsed()),
            Source::Manual(time) => *time.lock().unwrap_or_else(PoisonError::into_inner),
            // A system clock set to before 1970 counts as zero.
            Source::System => SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default(),
        }
    }

    /// Advances a manual clock. Has no effect on other clocks.
    pub fn advance(&self, by: Duration) {
        if let Source::Manual(time) = &self.source {
            let mut time = time.lock().unwrap_or_else(PoisonError::into_inner);
            *time = time.saturating_add(by);
        }
    }
}
