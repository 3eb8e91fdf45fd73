//! [`Stamp`]: the time of a change, which decides between concurrent changes.
//!
//! Invariant: a change has a greater stamp than the change that it replaces, whatever the clocks say. If the clock of a writer
//! shows 90, its change of a value with the stamp 70 gets the stamp 90, and that of a value with the stamp 100 gets 101.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Deserializer, Serialize, de};

use crate::typed::ValueFault;

/// Microseconds since 1970, which JavaScript's numbers still hold exactly.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(transparent)]
pub(in crate::typed) struct Stamp(pub(super) u64);

impl Stamp {
    /// The stamp of a value that was never changed, and of a key that was never removed.
    pub(super) const NONE: Self = Self(0);

    /// The stamp of a value that was copied into an absent field. It wins over the default, and loses to each change.
    pub(super) const COPY: Self = Self(1);

    /// Returns the time `age` before now.
    pub(super) fn ago(age: Duration) -> Self {
        let since_1970 = now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Self(since_1970.saturating_sub(age).as_micros().try_into().unwrap_or(u64::MAX))
    }

    pub(super) fn now() -> Self {
        Self::ago(Duration::ZERO)
    }

    /// Returns the stamp for a change of a value that has this stamp. Fails if no stamp is greater.
    pub(super) fn next(self) -> Result<Self, ValueFault> {
        let reason = "not stored, since the stored stamp is the greatest possible, so a concurrent write could undo the \
                      change: correct the program that has written it, and then `delete` the object and `create` it from \
                      new values";
        Ok(Self::now().max(Self(self.0.checked_add(1).ok_or_else(|| ValueFault::new(reason))?)))
    }

    pub(super) fn is_none(self) -> bool {
        self == Self::NONE
    }
}

impl<'de> Deserialize<'de> for Stamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let number = serde_json::Number::deserialize(deserializer)?;
        // Some libraries write each number back as a float, such as `1.799152415123456E15`. `Display` writes its digits.
        let micros = number.as_u64().or_else(|| number.as_f64()?.to_string().parse().ok());
        micros.map(Self).ok_or_else(|| de::Error::custom("a stamp has to be whole microseconds since 1970"))
    }
}

fn now() -> SystemTime {
    #[cfg(test)]
    if let Some(micros) = super::tests::CLOCK.get() {
        return UNIX_EPOCH + Duration::from_micros(micros);
    }
    SystemTime::now()
}
