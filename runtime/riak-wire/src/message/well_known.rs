//! Conversions of protobuf's well-known types: `google.protobuf.Timestamp`, `Duration` and `Any`.
//!
//! These types are generated like all others, wherever a schema imports them, and the generator implements the traits
//! of this module for their owned forms. The conversions are not `TryFrom`, so that a program can have its own.
//!
//! ```
//! # extern crate riak_wire as riak_runtime;
//! use std::time::{Duration, SystemTime};
//!
//! use riak_runtime::well_known::{OutOfRange, TimestampExt};
//! # #[derive(Debug, PartialEq)]
//! # struct Timestamp { seconds: i64, nanos: i32 }
//! # impl TimestampExt for Timestamp {
//! #     fn from_parts(seconds: i64, nanos: i32) -> Self { Self { seconds, nanos } }
//! #     fn parts(&self) -> (i64, i32) { (self.seconds, self.nanos) }
//! # }
//!
//! let time = SystemTime::UNIX_EPOCH - Duration::from_millis(250);
//! let timestamp = Timestamp::from_system_time(time)?;
//! assert_eq!(timestamp, Timestamp { seconds: -1, nanos: 750_000_000 });
//! assert_eq!(timestamp.to_system_time()?, time);
//!
//! let wrong = Timestamp { seconds: 0, nanos: -1 };
//! assert_eq!(wrong.to_system_time(), Err(OutOfRange::Message { seconds: 0, nanos: -1 }));
//! # Ok::<(), OutOfRange>(())
//! ```

use std::error::Error;
use std::fmt;
use std::time::{Duration, SystemTime};

use crate::{Decode, DecodeError, Message};

/// The seconds from the year 1 to the end of the year 9999, counted from 1970.
pub(crate) const TIMESTAMP_SECONDS: std::ops::RangeInclusive<i64> = -62_135_596_800..=253_402_300_799;

/// The maximum number of seconds of a `google.protobuf.Duration`: about 10,000 years.
pub(crate) const MAX_DURATION_SECONDS: i64 = 315_576_000_000;

const NANOS_PER_SECOND: u32 = 1_000_000_000;

/// Why a time or duration cannot be converted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OutOfRange {
    /// The message holds a value that protobuf does not allow, or one that the type of the standard library cannot
    /// hold, such as a negative duration.
    Message {
        /// The seconds of the message.
        seconds: i64,
        /// The nanoseconds of the message.
        nanos: i32,
    },
    /// The value of the standard library is out of protobuf's range: 10,000 years for a duration, and the years 1 to
    /// 9999 for a time.
    Standard,
}

impl fmt::Display for OutOfRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Message { seconds, nanos } => {
                write!(f, "{seconds} seconds and {nanos} nanoseconds are out of range")
            }
            Self::Standard => f.write_str("the value is out of protobuf's range: times are in the years 1 to 9999, and durations last up to 10,000 years"),
        }
    }
}

impl Error for OutOfRange {}

/// Conversions of `google.protobuf.Timestamp`.
pub trait TimestampExt: Sized {
    /// Creates a message with these members.
    #[must_use]
    fn from_parts(seconds: i64, nanos: i32) -> Self;

    /// Returns the members `seconds` and `nanos`.
    fn parts(&self) -> (i64, i32);

    /// Converts a [`SystemTime`].
    ///
    /// # Errors
    ///
    /// If the time is not in the years 1 to 9999.
    fn from_system_time(time: SystemTime) -> Result<Self, OutOfRange> {
        let nanos = match time.duration_since(SystemTime::UNIX_EPOCH) {
            Ok(after) => after.as_nanos().cast_signed(),
            Err(error) => -error.duration().as_nanos().cast_signed(),
        };
        let second = i128::from(NANOS_PER_SECOND);
        // In protobuf, the nanoseconds are never negative, even for times before 1970, so the seconds are rounded down.
        match (i64::try_from(nanos.div_euclid(second)), i32::try_from(nanos.rem_euclid(second))) {
            (Ok(seconds), Ok(nanos)) if TIMESTAMP_SECONDS.contains(&seconds) => Ok(Self::from_parts(seconds, nanos)),
            _ => Err(OutOfRange::Standard),
        }
    }

    /// Returns the time as a [`SystemTime`].
    ///
    /// # Errors
    ///
    /// If the message holds no time in the years 1 to 9999, or the system cannot represent the time.
    fn to_system_time(&self) -> Result<SystemTime, OutOfRange> {
        let (seconds, nanos) = self.parts();
        let error = OutOfRange::Message { seconds, nanos };
        let fraction = fraction(nanos).filter(|_| TIMESTAMP_SECONDS.contains(&seconds)).ok_or(error)?;
        let whole = Duration::from_secs(seconds.unsigned_abs());
        let epoch = SystemTime::UNIX_EPOCH;
        let time = if seconds < 0 { epoch.checked_sub(whole) } else { epoch.checked_add(whole) };
        time.and_then(|time| time.checked_add(fraction)).ok_or(error)
    }
}

/// Conversions of `google.protobuf.Duration`.
pub trait DurationExt: Sized {
    /// Creates a message with these members.
    #[must_use]
    fn from_parts(seconds: i64, nanos: i32) -> Self;

    /// Returns the members `seconds` and `nanos`.
    fn parts(&self) -> (i64, i32);

    /// Converts a [`Duration`] of the standard library.
    ///
    /// # Errors
    ///
    /// If it is longer than about 10,000 years.
    fn from_std(duration: Duration) -> Result<Self, OutOfRange> {
        let seconds = i64::try_from(duration.as_secs()).ok().filter(|seconds| *seconds <= MAX_DURATION_SECONDS);
        let seconds = seconds.ok_or(OutOfRange::Standard)?;
        Ok(Self::from_parts(seconds, duration.subsec_nanos().cast_signed()))
    }

    /// Returns the duration as a [`Duration`] of the standard library.
    ///
    /// # Errors
    ///
    /// If the duration is invalid, or negative, which [`Duration`] cannot represent.
    fn to_std(&self) -> Result<Duration, OutOfRange> {
        let (seconds, nanos) = self.parts();
        let whole = u64::try_from(seconds).ok().filter(|_| seconds <= MAX_DURATION_SECONDS).map(Duration::from_secs);
        let both = whole.zip(fraction(nanos)).map(|(whole, fraction)| whole + fraction);
        both.ok_or(OutOfRange::Message { seconds, nanos })
    }
}

/// Returns the nanoseconds of a time as a duration; `None` if they are out of range.
fn fraction(nanos: i32) -> Option<Duration> {
    u32::try_from(nanos).ok().filter(|nanos| *nanos < NANOS_PER_SECOND).map(|nanos| Duration::new(0, nanos))
}

/// The prefix of a type's name in a packed `Any`, the same as in other languages.
const TYPE_URL_PREFIX: &str = "type.googleapis.com/";

/// Why an `Any` was not unpacked.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum UnpackError {
    /// The `Any` holds another message.
    OtherType {
        /// The name of the requested type.
        wanted: &'static str,
        /// The `type_url` of the message in the `Any`.
        type_url: String,
    },
    /// The bytes are not a valid message of the type that the `Any` names.
    Malformed(DecodeError),
}

impl fmt::Display for UnpackError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OtherType { wanted, type_url } => {
                write!(f, "this is no {wanted}: its type is \"{type_url}\"")
            }
            Self::Malformed(error) => error.fmt(f),
        }
    }
}

impl Error for UnpackError {}

impl From<DecodeError> for UnpackError {
    fn from(error: DecodeError) -> Self {
        Self::Malformed(error)
    }
}

/// Packs messages into a `google.protobuf.Any`, and unpacks them by their names.
///
/// ```
/// # extern crate riak_wire as riak_runtime;
/// # use riak_runtime::well_known::AnyExt;
/// # #[derive(Clone, Default)]
/// # struct Any { type_url: String, value: Vec<u8> }
/// # impl AnyExt for Any {
/// #     fn from_parts(type_url: String, value: Vec<u8>) -> Self { Self { type_url, value } }
/// #     fn parts(&self) -> (&str, &[u8]) { (&self.type_url, &self.value) }
/// # }
/// # fn test<Order: riak_runtime::Message + for<'a> riak_runtime::Decode<'a>>(order: Order) -> Result<(), riak_runtime::well_known::UnpackError> {
/// let any = Any::pack(&order);
/// if any.is::<Order>() {
///     let order: Order = any.unpack()?;
/// }
/// # Ok(())
/// # }
/// ```
pub trait AnyExt: Sized {
    /// Creates a message with these members.
    #[must_use]
    fn from_parts(type_url: String, value: Vec<u8>) -> Self;

    /// Returns the members `type_url` and `value`.
    fn parts(&self) -> (&str, &[u8]);

    /// Packs a message, with the type `type.googleapis.com/pkg.Message`.
    ///
    /// All instances of a generic type have the same name: a packed `Created<User>` [is](AnyExt::is) also a
    /// `Created<Order>`. To tell them apart, pack a message that is not generic.
    ///
    /// # Panics
    ///
    /// If the message is longer than [`MAX_LEN`](crate::message::MAX_LEN).
    #[must_use]
    fn pack<M: Message>(message: &M) -> Self {
        Self::from_parts(format!("{TYPE_URL_PREFIX}{}", M::NAME), message.encode_to_vec())
    }

    /// Reports whether this holds an `M`: whether the name after the last `/` of `type_url` is that of `M`.
    #[must_use]
    fn is<M: Message>(&self) -> bool {
        self.parts().0.rsplit('/').next() == Some(M::NAME)
    }

    /// Decodes the message, in its owned or its borrowed form.
    ///
    /// The type is recognized by its name, which all instances of a generic type share: a packed `Created<User>` can be
    /// unpacked as a `Created<Order>`.
    ///
    /// # Errors
    ///
    /// If this holds a message of another type, or a malformed message.
    fn unpack<'a, M: Decode<'a>>(&'a self) -> Result<M, UnpackError> {
        let (type_url, value) = self.parts();
        if !self.is::<M>() {
            return Err(UnpackError::OtherType { wanted: M::NAME, type_url: type_url.to_owned() });
        }
        Ok(M::decode(value)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq)]
    struct Parts(i64, i32);

    impl TimestampExt for Parts {
        fn from_parts(seconds: i64, nanos: i32) -> Self {
            Self(seconds, nanos)
        }

        fn parts(&self) -> (i64, i32) {
            (self.0, self.1)
        }
    }

    impl DurationExt for Parts {
        fn from_parts(seconds: i64, nanos: i32) -> Self {
            Self(seconds, nanos)
        }

        fn parts(&self) -> (i64, i32) {
            (self.0, self.1)
        }
    }

    #[test]
    fn times_convert_both_ways() {
        let epoch = SystemTime::UNIX_EPOCH;
        let at = |seconds, nanos| Duration::new(seconds, nanos);
        for (time, parts) in [
            (epoch, Parts(0, 0)),
            // Windows counts in steps of 100 ns.
            (epoch + at(1, 999_999_900), Parts(1, 999_999_900)),
            (epoch - at(0, 100), Parts(-1, 999_999_900)),
            (epoch - at(5, 0), Parts(-5, 0)),
            (epoch + at(253_402_300_799, 999_999_900), Parts(253_402_300_799, 999_999_900)),
        ] {
            assert_eq!(Parts::from_system_time(time), Ok(parts));
            assert_eq!(parts.to_system_time(), Ok(time));
        }
    }

    #[test]
    fn times_out_of_range_are_errors() {
        let later = SystemTime::UNIX_EPOCH + Duration::new(253_402_300_800, 0);
        assert_eq!(Parts::from_system_time(later), Err(OutOfRange::Standard));
        for parts in [
            Parts(253_402_300_800, 0),
            Parts(-62_135_596_801, 0),
            Parts(i64::MIN, i32::MIN),
            Parts(i64::MAX, i32::MAX),
            Parts(0, 1_000_000_000),
            Parts(0, -1),
        ] {
            assert_eq!(parts.to_system_time(), Err(OutOfRange::Message { seconds: parts.0, nanos: parts.1 }));
        }
    }

    #[test]
    fn durations_convert_both_ways_or_are_errors() {
        for (duration, parts) in [
            (Duration::ZERO, Parts(0, 0)),
            (Duration::new(3, 5), Parts(3, 5)),
            (Duration::new(315_576_000_000, 999_999_999), Parts(315_576_000_000, 999_999_999)),
        ] {
            assert_eq!(Parts::from_std(duration), Ok(parts));
            assert_eq!(parts.to_std(), Ok(duration));
        }
        assert_eq!(Parts::from_std(Duration::MAX), Err(OutOfRange::Standard));
        assert_eq!(Parts::from_std(Duration::from_secs(315_576_000_001)), Err(OutOfRange::Standard));
        for parts in
            [Parts(-1, 0), Parts(0, -1), Parts(1, 1_000_000_000), Parts(315_576_000_001, 0), Parts(i64::MIN, 0)]
        {
            assert_eq!(parts.to_std(), Err(OutOfRange::Message { seconds: parts.0, nanos: parts.1 }));
        }
    }
}
