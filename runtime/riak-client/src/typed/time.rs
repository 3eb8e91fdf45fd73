//! Times and dates as keys and terms: text in ISO 8601, with the same format for the types of all supported crates.
//!
//! Invariant: the texts sort like the times, in all years.

use std::ops::{Range, RangeTo};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use riak_runtime::Blob;
use riak_runtime::calendar::{NANOS_PER_SECOND, format_time, parse_time};

use super::term::{Order, RiakTerm, TermKind, TermShape};
use super::{TermRange, ValueFault};

/// Returns the text of the day that a time is in: `2026-01-31`.
#[cfg(any(test, feature = "chrono", feature = "jiff", feature = "time"))]
fn format_day(time: i128) -> String {
    format_time(time).split('T').next().unwrap_or_default().to_owned()
}

/// Returns the text of a time that has no zone: `2026-01-31T12:00:00.000000000`.
#[cfg(any(feature = "chrono", feature = "jiff", feature = "time"))]
fn format_local_time(time: i128) -> String {
    format_time(time).trim_end_matches('Z').to_owned()
}

/// Parses a time that has no zone.
#[cfg(any(feature = "chrono", feature = "jiff", feature = "time"))]
fn parse_local_time(text: &str) -> Option<i128> {
    parse_time(&format!("{text}Z"))
}

/// A type of points in time, or of days. A type without a zone counts as UTC.
trait Time: Sized {
    /// Returns the nanoseconds since 1970.
    fn nanos(&self) -> i128;

    /// Returns the time for a number of nanoseconds since 1970; `None` if it is out of the type's range.
    fn of(nanos: i128) -> Option<Self>;
}

impl Time for SystemTime {
    fn nanos(&self) -> i128 {
        let nanos = |since: Duration| i128::try_from(since.as_nanos()).unwrap_or(i128::MAX);
        self.duration_since(UNIX_EPOCH).map_or_else(|before| -nanos(before.duration()), nanos)
    }

    fn of(nanos: i128) -> Option<Self> {
        let (seconds, rest) = split_seconds(nanos)?;
        let whole_second = match seconds {
            0.. => UNIX_EPOCH.checked_add(Duration::from_secs(seconds.unsigned_abs())),
            _ => UNIX_EPOCH.checked_sub(Duration::from_secs(seconds.unsigned_abs())),
        };
        whole_second?.checked_add(Duration::from_nanos(rest.into()))
    }
}

/// Splits nanoseconds into whole seconds and the remaining nanoseconds.
fn split_seconds(nanos: i128) -> Option<(i64, u32)> {
    Some((nanos.div_euclid(NANOS_PER_SECOND).try_into().ok()?, nanos.rem_euclid(NANOS_PER_SECOND).try_into().ok()?))
}

#[cfg(feature = "chrono")]
impl<Z: chrono::TimeZone> Time for chrono::DateTime<Z>
where
    Self: From<chrono::DateTime<chrono::Utc>>,
{
    fn nanos(&self) -> i128 {
        // A leap second is counted as the second before it.
        let nanos = self.timestamp_subsec_nanos().min(999_999_999);
        i128::from(self.timestamp()) * NANOS_PER_SECOND + i128::from(nanos)
    }

    fn of(nanos: i128) -> Option<Self> {
        let (seconds, rest) = split_seconds(nanos)?;
        chrono::DateTime::from_timestamp(seconds, rest).map(Into::into)
    }
}

#[cfg(feature = "chrono")]
impl Time for chrono::NaiveDate {
    fn nanos(&self) -> i128 {
        self.and_time(chrono::NaiveTime::MIN).and_utc().nanos()
    }

    fn of(nanos: i128) -> Option<Self> {
        chrono::DateTime::<chrono::Utc>::of(nanos).map(|time| time.date_naive())
    }
}

#[cfg(feature = "chrono")]
impl Time for chrono::NaiveDateTime {
    fn nanos(&self) -> i128 {
        self.and_utc().nanos()
    }

    fn of(nanos: i128) -> Option<Self> {
        chrono::DateTime::<chrono::Utc>::of(nanos).map(|time| time.naive_utc())
    }
}

#[cfg(feature = "jiff")]
impl Time for jiff::Timestamp {
    fn nanos(&self) -> i128 {
        self.as_nanosecond()
    }

    fn of(nanos: i128) -> Option<Self> {
        Self::from_nanosecond(nanos).ok()
    }
}

#[cfg(feature = "jiff")]
impl Time for jiff::civil::Date {
    fn nanos(&self) -> i128 {
        self.duration_since(Self::constant(1970, 1, 1)).as_nanos()
    }

    fn of(nanos: i128) -> Option<Self> {
        // `Date::checked_add` rounds toward zero, which would give the next day for a time before 1970.
        jiff::civil::DateTime::of(nanos).map(jiff::civil::DateTime::date)
    }
}

#[cfg(feature = "jiff")]
impl Time for jiff::civil::DateTime {
    fn nanos(&self) -> i128 {
        self.duration_since(Self::constant(1970, 1, 1, 0, 0, 0, 0)).as_nanos()
    }

    fn of(nanos: i128) -> Option<Self> {
        let (seconds, rest) = split_seconds(nanos)?;
        let since_1970 = jiff::SignedDuration::new(seconds, rest.try_into().ok()?);
        Self::constant(1970, 1, 1, 0, 0, 0, 0).checked_add(since_1970).ok()
    }
}

#[cfg(feature = "time")]
impl Time for time::OffsetDateTime {
    fn nanos(&self) -> i128 {
        self.unix_timestamp_nanos()
    }

    fn of(nanos: i128) -> Option<Self> {
        Self::from_unix_timestamp_nanos(nanos).ok()
    }
}

#[cfg(feature = "time")]
impl Time for time::Date {
    fn nanos(&self) -> i128 {
        self.midnight().assume_utc().nanos()
    }

    fn of(nanos: i128) -> Option<Self> {
        time::OffsetDateTime::of(nanos).map(time::OffsetDateTime::date)
    }
}

#[cfg(feature = "time")]
impl Time for time::PrimitiveDateTime {
    fn nanos(&self) -> i128 {
        self.assume_utc().nanos()
    }

    fn of(nanos: i128) -> Option<Self> {
        time::OffsetDateTime::of(nanos).map(|time| Self::new(time.date(), time.time()))
    }
}

/// Explains why a term is not a time of the type whose terms `format` writes.
fn invalid_term(format: fn(i128) -> String) -> ValueFault {
    let example = format(0);
    let lacks_zone = example.contains('T') && !example.ends_with('Z');
    let advice = if lacks_zone { "the type has no zone" } else { "hours need a zone" };
    ValueFault::new(format!("the stored text is not a time such as `{example}`: {advice}"))
}

macro_rules! terms {
    ($($(#[$feature:meta])* $format:ident, $parse:ident of $time:ty $(where [$($generics:tt)*] [$($bound:tt)*])?;)*) => {$(
        $(#[$feature])*
        #[diagnostic::do_not_recommend]
        impl $(<$($generics)*>)? RiakTerm for $time $(where $($bound)*)? {
            const SHAPE: TermShape = TermShape::Time;

            fn to_term(&self) -> Blob {
                $format(self.nanos()).into()
            }

            fn from_term(term: &Blob) -> Result<Self, ValueFault> {
                term.to_str().ok().and_then($parse).and_then(Self::of).ok_or_else(|| invalid_term($format))
            }

            fn order() -> Option<Order<Self>> {
                None
            }
        }

        /// The range excludes its upper bound, so the last time is one nanosecond before the bound.
        $(#[$feature])*
        #[diagnostic::do_not_recommend]
        impl $(<$($generics)*>)? TermRange<$time> for Range<$time> $(where $($bound)*)? {
            fn ends(self) -> [Blob; 2] {
                [self.start.to_term(), $format(self.end.nanos() - 1).into()]
            }

            fn are_bounds(&self) -> [bool; 2] {
                [true, true]
            }
        }

        $(#[$feature])*
        #[diagnostic::do_not_recommend]
        impl $(<$($generics)*>)? TermRange<$time> for RangeTo<$time> $(where $($bound)*)? {
            fn ends(self) -> [Blob; 2] {
                [TermKind::Bytes.least(), $format(self.end.nanos() - 1).into()]
            }

            fn are_bounds(&self) -> [bool; 2] {
                [false, true]
            }
        }
    )*};
}

terms! {
    format_time, parse_time of SystemTime;
    #[cfg(feature = "chrono")]
    format_time, parse_time of chrono::DateTime<Z> where [Z: chrono::TimeZone<Offset: Send> + 'static] [chrono::DateTime<Z>: From<chrono::DateTime<chrono::Utc>>];
    #[cfg(feature = "chrono")]
    format_day, parse_time of chrono::NaiveDate;
    #[cfg(feature = "chrono")]
    format_local_time, parse_local_time of chrono::NaiveDateTime;
    #[cfg(feature = "jiff")]
    format_time, parse_time of jiff::Timestamp;
    #[cfg(feature = "jiff")]
    format_day, parse_time of jiff::civil::Date;
    #[cfg(feature = "jiff")]
    format_local_time, parse_local_time of jiff::civil::DateTime;
    #[cfg(feature = "time")]
    format_time, parse_time of time::OffsetDateTime;
    #[cfg(feature = "time")]
    format_day, parse_time of time::Date;
    #[cfg(feature = "time")]
    format_local_time, parse_local_time of time::PrimitiveDateTime;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_formatted_as_its_day() {
        assert_eq!(format_day(parse_time("2024-12-31T23:59:59.5Z").unwrap()), "2024-12-31");
        assert_eq!(format_day(-1), "1969-12-31");
    }

    /// Python writes a time without a zone by default.
    #[test]
    fn a_time_without_a_zone_is_refused_with_the_reason() {
        let error = SystemTime::from_term(&"2026-01-31T12:00:00".into()).unwrap_err();
        assert!(error.reason.contains("need a zone"), "{error}");
    }
}
