//! The Gregorian calendar, in all years: days since 1970 as dates, times as text in ISO 8601, and back.
//!
//! Invariant: each day has one date, and [`day`] accepts no other dates. Times and their texts have the same order.

/// The days of 400 years, after which the calendar repeats itself.
const DAYS_PER_ERA: i64 = 146_097;

/// The days from March 1st of the year 0 to 1970.
const DAYS_BEFORE_EPOCH: i64 = 719_468;

pub const NANOS_PER_SECOND: i128 = 1_000_000_000;

const SECONDS_PER_DAY: i128 = 86_400;

/// The number of years between the earliest year that can be formatted and the year 0.
const MAX_YEARS_BEFORE_ZERO: i64 = 1_000_000_000_000;

/// Returns the year, the month and the day of the month of a day, counted from 1970-01-01.
#[must_use]
pub fn date(day: i64) -> [i64; 3] {
    // Years begin in March here, so that a leap day is the last day of its year.
    let day = day + DAYS_BEFORE_EPOCH;
    let (era, day) = (day.div_euclid(DAYS_PER_ERA), day.rem_euclid(DAYS_PER_ERA));
    let year = (day - day / 1460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (365 * year + year / 4 - year / 100);
    let month = (5 * day + 2) / 153;
    [400 * era + year + month / 10, (month + 2) % 12 + 1, day - (153 * month + 2) / 5 + 1]
}

/// Returns the day of a date, counted from 1970-01-01; `None` if there is no such date.
#[must_use]
pub fn day(date: [i64; 3]) -> Option<i64> {
    let [year, month, day] = date;
    let (year, month) = if month < 3 { (year - 1, month + 9) } else { (year, month - 3) };
    let leap_days = year.div_euclid(4) - year.div_euclid(100) + year.div_euclid(400);
    let day = 365 * year + leap_days + (153 * month + 2) / 5 + day - 1 - DAYS_BEFORE_EPOCH;
    (self::date(day) == date).then_some(day)
}

/// Returns the text of a time in nanoseconds since 1970: `2026-01-31T12:00:00.000000000Z`.
///
/// A year above 9999 is written as `Y` and twelve digits, which sorts after all others. A year before 0 is written as
/// `/` and twelve digits, which sorts before all others; these digits count from the earliest year, so that later years
/// sort after earlier ones.
#[must_use]
pub fn format_time(time: i128) -> String {
    let (seconds, nanos) = (time.div_euclid(NANOS_PER_SECOND), time.rem_euclid(NANOS_PER_SECOND));
    let (days, second) = (seconds.div_euclid(SECONDS_PER_DAY), seconds.rem_euclid(SECONDS_PER_DAY));
    #[expect(clippy::cast_possible_truncation, reason = "no type of times has as many days")]
    let [year, month, day] = date(days as i64);
    let year = match year {
        0..=9999 => format!("{year:04}"),
        10_000.. => format!("Y{year:012}"),
        _ => format!("/{:012}", year + MAX_YEARS_BEFORE_ZERO),
    };
    let [hour, minute, second] = [second / 3600, second / 60 % 60, second % 60];
    format!("{year}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{nanos:09}Z")
}

/// Parses a time, also with an offset or with fewer decimals, as other clients may write it. A date without a time is
/// midnight.
#[must_use]
pub fn parse_time(text: &str) -> Option<i128> {
    let (date, time) = text.split_once(['T', 't', ' ']).unwrap_or((text, "00:00:00Z"));
    let (date, first_year) = match date.strip_prefix('/') {
        Some(date) => (date, -MAX_YEARS_BEFORE_ZERO),
        None => (date.strip_prefix('Y').unwrap_or(date), 0),
    };
    let [year, month, day] = numbers(date, '-')?;
    let days = i128::from(self::day([first_year + year, month, day])?);

    let in_minutes = |offset| match numbers(offset, ':') {
        Some([hours @ 0..24, minutes @ 0..60]) => Some(hours * 60 + minutes),
        _ => None,
    };
    let (time, offset) = if let Some(time) = time.strip_suffix(['Z', 'z']) {
        (time, 0)
    } else if let Some((time, offset)) = time.split_once('+') {
        (time, in_minutes(offset)?)
    } else {
        let (time, offset) = time.split_once('-')?;
        (time, -in_minutes(offset)?)
    };
    let (time, fraction) = time.split_once('.').unwrap_or((time, "0"));
    let [hour @ 0..24, minute @ 0..60, second @ 0..=60] = numbers(time, ':')? else { return None };
    // Missing decimals are zeros, but a point without decimals is an error.
    let [nanos] = numbers(&format!("{fraction:0<9.9}"), '.').filter(|_| !fraction.is_empty())?;
    let second = (hour * 60 + minute - offset) * 60 + second;
    Some((days * SECONDS_PER_DAY + i128::from(second)) * NANOS_PER_SECOND + i128::from(nanos))
}

/// Splits text into exactly `N` numbers.
fn numbers<const N: usize>(text: &str, separator: char) -> Option<[i64; N]> {
    let number = |part: &str| {
        let is_number = (1..=12).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_digit());
        is_number.then(|| part.parse().ok()).flatten()
    };
    text.split(separator).map(number).collect::<Option<Vec<_>>>()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_round_trip() {
        for number in (-719_000..2_900_000).step_by(if cfg!(miri) { 10_007 } else { 1 }) {
            assert_eq!(day(date(number)), Some(number));
        }
        assert_eq!(date(0), [1970, 1, 1]);
        assert_eq!(date(11_016), [2000, 2, 29]);
        for invalid in [[1970, 2, 30], [1900, 2, 29], [1970, 13, 1], [1970, 0, 1], [1970, 1, 0]] {
            assert_eq!(day(invalid), None, "{invalid:?}");
        }
    }

    #[test]
    fn times_round_trip_as_text_in_the_same_order() {
        let (day, year) = (86_400 * NANOS_PER_SECOND, 31_556_952 * NANOS_PER_SECOND);
        let mut previous = String::new();
        for time in [
            -290_000_000_000 * year,
            -300_000 * year,
            -20_000 * year,
            -2_000 * year,
            -1_969 * year,
            -day,
            -1,
            0,
            1,
            951_782_400 * NANOS_PER_SECOND,
            951_868_800 * NANOS_PER_SECOND - 1,
            8_029 * year,
            8_031 * year,
            260_000 * year,
            290_000_000_000 * year,
        ] {
            let text = format_time(time);
            assert_eq!(parse_time(&text), Some(time), "{text}");
            assert!(previous < text, "{previous} {text}");
            previous = text;
        }
        assert_eq!(format_time(-1), "1969-12-31T23:59:59.999999999Z");
        assert_eq!(format_time(951_782_400 * NANOS_PER_SECOND), "2000-02-29T00:00:00.000000000Z");
    }

    #[test]
    fn other_forms_of_iso_8601_are_read() {
        let noon = parse_time("2026-01-31T12:00:00Z");
        assert_eq!(noon.map(format_time).as_deref(), Some("2026-01-31T12:00:00.000000000Z"));
        for text in ["2026-01-31t12:00:00.0z", "2026-01-31 13:30:00+01:30", "2026-01-31T02:00:00.000000000000-10:00"] {
            assert_eq!(parse_time(text), noon, "{text}");
        }
        assert_eq!(parse_time("2026-01-31"), parse_time("2026-01-31T00:00:00Z"));
        let invalid = "|now|2026|2026-01|2026-02-29|2026-13-01|2026-00-01|2026-01-00|2026-1a-01|-2026-01-31|+2026-01-31|\
                      9999999999999-01-01|2026-01-31T|2026-01-31T12:00:00|2026-01-31T24:00:00Z|2026-01-31T12:60:00Z|\
                      2026-01-31T12:00Z|2026-01-31T12:00:00+24:00|2026-01-31T12:00:00.Z|2026-01-31T12:00:00.1.2Z";
        for text in invalid.split('|') {
            assert_eq!(parse_time(text), None, "{text}");
        }
    }
}
