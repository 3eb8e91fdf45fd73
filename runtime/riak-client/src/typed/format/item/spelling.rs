//! [`meaning`]: which different scalars are spellings of one value.

use super::{Item, hash};

/// An `f64` holds each integer with this many digits exactly.
const EXACT_INTEGER_DIGITS: usize = 15;

/// Programs print an `f64` with at most this many digits, so a longer number has more precision than an `f64` keeps.
const FLOAT_DIGITS: usize = 17;

/// Returns a hash of a scalar that ignores the letter case, and the spelling of a number or of a time in UTC.
pub(in crate::typed) fn meaning(scalar: Item<'_>) -> u64 {
    let Some(text) = scalar.text().map(|text| text.to_lowercase()) else { return scalar.hash };
    if scalar.is_string() {
        let time = text.strip_suffix("+00:00").or_else(|| text.strip_suffix('z'));
        // A time begins with a date, such as `2026-01-31t`.
        return match time.filter(|time| time.as_bytes().get(10) == Some(&b't')) {
            Some(time) => hash((without_trailing_zeros(time), "UTC")),
            None => hash(text),
        };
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

/// Turns `1.50` into `1.5`, and `12:00:00.000` into `12:00:00`.
fn without_trailing_zeros(text: &str) -> &str {
    if text.contains('.') && !text.contains('e') { text.trim_end_matches('0').trim_end_matches('.') } else { text }
}
