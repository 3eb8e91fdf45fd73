//! [`Stamp`]: the time of a change, which decides between concurrent changes.
//!
//! Invariant: a change has a greater stamp than the change that it replaces, whatever the clocks say.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

/// Microseconds since 1970, which JavaScript's numbers still hold exactly.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Stamp(u64);

impl Stamp {
    /// The stamp of a value that was never changed, and of a key that was never removed.
    pub(super) const NONE: Self = Self(0);

    /// Returns the time `age` before now.
    pub(super) fn ago(age: Duration) -> Self {
        let since_1970 = now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Self(since_1970.saturating_sub(age).as_micros().try_into().unwrap_or(u64::MAX))
    }

    /// Returns the stamp for a change of a value that has this stamp.
    pub(super) fn next(self) -> Self {
        Self::ago(Duration::ZERO).max(Self(self.0.saturating_add(1)))
    }

    /// Returns the stamp for an initial value: half of the present time. So it loses to any change, and wins over an earlier
    /// initial value.
    pub(super) fn initial() -> Self {
        Self(Self::NONE.next().0.div_ceil(2))
    }

    pub(super) fn is_none(self) -> bool {
        self == Self::NONE
    }
}

fn now() -> SystemTime {
    #[cfg(test)]
    if let Some(micros) = super::tests::CLOCK.get() {
        return UNIX_EPOCH + Duration::from_micros(micros);
    }
    SystemTime::now()
}
