//! [`Counter`]: a counter of a map.
//!
//! Invariant: arithmetic wraps, so that the difference of two values is the sum of the increments between them, even
//! after an overflow.

use std::fmt;
use std::ops::{AddAssign, SubAssign};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A counter in a map. Concurrent increments are all applied.
///
/// ```
/// use riak_client::Counter;
///
/// let mut visits = Counter::from(41);
/// visits += 1;
/// assert_eq!(visits, 42);
/// assert_eq!(visits.value() / 2, 21);
/// ```
///
/// An edit of the map sends the difference between the old and the new value. Setting a counter to 0 subtracts the
/// value that was read, and keeps concurrent increments. If two edits do that at the same time, the value is subtracted
/// twice, and the counter becomes negative.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Counter(i64);

impl Counter {
    /// Returns the value.
    #[must_use]
    pub const fn value(self) -> i64 {
        self.0
    }

    /// Returns the sum of the increments since an earlier value.
    pub(super) fn increments_since(self, earlier: i64) -> i64 {
        self.0.wrapping_sub(earlier)
    }
}

impl AddAssign<i64> for Counter {
    fn add_assign(&mut self, by: i64) {
        self.0 = self.0.wrapping_add(by);
    }
}

impl SubAssign<i64> for Counter {
    fn sub_assign(&mut self, by: i64) {
        self.0 = self.0.wrapping_sub(by);
    }
}

impl From<i64> for Counter {
    fn from(value: i64) -> Self {
        Self(value)
    }
}

impl From<Counter> for i64 {
    fn from(counter: Counter) -> Self {
        counter.0
    }
}

impl PartialEq<i64> for Counter {
    fn eq(&self, other: &i64) -> bool {
        self.0 == *other
    }
}

impl PartialOrd<i64> for Counter {
    fn partial_cmp(&self, other: &i64) -> Option<std::cmp::Ordering> {
        self.0.partial_cmp(other)
    }
}

impl fmt::Display for Counter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Serialized as a number.
impl Serialize for Counter {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Counter {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        i64::deserialize(deserializer).map(Self)
    }
}
