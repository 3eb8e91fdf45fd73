//! [`meaning`]: which different scalars are spellings of one value.

use super::{Item, hash};

/// An `f64` holds each integer with this many digits exactly.
const EXACT_INTEGER_DIGITS: usize = 15;

/// Programs print an `f64` with at most this many digits, so a longer number has more precision than an `f64` keeps.
const FLOAT_DIGITS: usize = 17;

/// Returns a hash of a scalar that ignores the letter case, and the spelling of a number or of a time.
pub(in crate::typed) fn meaning(scalar: Item<'_>) -> u64 {
    let Some(text) = scalar.text().map(|text| text.to_lowercase()) else { return scalar.hash };
    if scalar.is_string() {
        return time_meaning(&text).unwrap_or_else(|| hash(&text));
    }
    let mantissa = text.split('e').next().unwrap_or_default();
    let digits = mantissa.trim_matches(['-', '.', '0']).bytes().filter(u8::is_ascii_digit).count();
    let max_digits = if mantissa.contains('.') { FLOAT_DIGITS } else { EXACT_INTEGER_DIGITS };
    // A number that is too small for an `f64` is parsed as zero.
    match text.parse::<f64>().ok().filter(|&number| digits <= max_digits && (number != 0.0 || digits == 0)) {
        Some(number) => hash(number.to_string()),
        None => hash(without_trailing_zeros(&text)),
    }
}

/// Returns the hash of a time in lower case, such as `2026-01-31t12:00:00.120+0000`; `None` for any other text. Trailing zeros and
/// the spelling of the zone do not count. A time without a zone equals only times without a zone.
fn time_meaning(text: &str) -> Option<u64> {
    let (date, rest) = text.split_once('t').filter(|(date, _)| date.len() == "2026-01-31".len())?;
    let (time, zone) = rest.split_at(rest.find(['z', '+', '-']).unwrap_or(rest.len()));
    let has_only = |part: &str, signs: &str| part.chars().all(|it| it.is_ascii_digit() || signs.contains(it));
    let zone = if zone == "z" { "+0000".to_owned() } else { zone.replace(':', "") };
    (has_only(date, "-") && has_only(time, ":.") && has_only(&zone, "+-"))
        .then(|| hash((date, without_trailing_zeros(time), zone)))
}

/// Turns `1.50` into `1.5`, and `12:00:00.000` into `12:00:00`.
fn without_trailing_zeros(text: &str) -> &str {
    if text.contains('.') && !text.contains('e') { text.trim_end_matches('0').trim_end_matches('.') } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_equals_only_times_in_its_zone() {
        let of = |time: &str| time_meaning(&format!("2027-01-01t12:00:{time}")).unwrap();
        assert_eq!([of("00.120000"), of("10.000"), of("00.120+0000")], [of("00.12"), of("10"), of("00.12z")]);
        assert_eq!(of("00+0100"), of("00+01:00"));
        for (one, other) in [("00", "00z"), ("00+01:00", "00+10:00"), ("00.5+01:00", "00.5+01:10"), ("10", "01")] {
            assert_ne!(of(one), of(other));
        }
        assert_eq!(time_meaning("version 10t1.10"), None);
    }
}
