//! [`Stall`]: for how long a single write or function has kept the turn on a key from passing on.

use std::time::Duration;

use super::clock::CHECK_INTERVAL;

/// What keeps the turn from passing on for any length of time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Obstacle {
    /// A write has had no response.
    Write,
    /// The program's function has not returned.
    Function,
}

#[derive(Clone, Copy)]
pub(crate) struct Stall {
    pub(crate) obstacle: Obstacle,
    /// Counted in the periodic checks of the waiters, so that a pause of the whole process does not count.
    pub(crate) duration: Duration,
}

impl Stall {
    /// Returns the stall after a check that has found `obstacle`. `previous` is the stall before that check.
    pub(super) fn after_check(previous: Option<Self>, obstacle: Obstacle) -> Self {
        match previous {
            Some(stall) if stall.obstacle == obstacle => Self { obstacle, duration: stall.duration + CHECK_INTERVAL },
            _ => Self { obstacle, duration: Duration::ZERO },
        }
    }
}
