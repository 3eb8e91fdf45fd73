//! Parses the strings that stand for numbers in JSON.
//!
//! Invariant: a string is accepted only if it would be a number in JSON, or is `NaN` or an infinity.

use crate::table::{Raw, Type};

/// Parses a number, `NaN` or an infinity as a value of this type.
#[inline(always)]
pub(super) fn parse(ty: Type, text: &str) -> Option<Raw<'static>> {
    // Rust's parser also accepts a plus sign and leading zeros.
    let is_plain = !matches!(text.as_bytes(), [b'+', ..] | [b'0', _, ..] | [b'-', b'0', ..]);
    match text.parse::<i64>() {
        Ok(value) if is_plain => ty.encode_integer(value.into()),
        _ => parse_unusual(ty, text),
    }
}

fn parse_unusual(ty: Type, text: &str) -> Option<Raw<'static>> {
    match (text, ty) {
        ("NaN", _) => ty.encode_float(f64::NAN),
        ("Infinity", _) => ty.encode_float(f64::INFINITY),
        ("-Infinity", _) => ty.encode_float(f64::NEG_INFINITY),
        _ if !is_number(text) => None,
        (_, Type::Double) => {
            text.parse().ok().filter(|value: &f64| value.is_finite()).map(|value| Raw::Fixed64(value.to_bits()))
        }
        (_, Type::Float) => {
            text.parse().ok().filter(|value: &f32| value.is_finite()).map(|value| Raw::Fixed32(value.to_bits()))
        }
        _ => ty.encode_integer(text.parse().ok().or_else(|| parse_exactly(text))?),
    }
}

/// Parses an integer with a fraction or an exponent, such as `2.50e1`, without rounding it to a float. Returns `None` if
/// the number is no integer, or too large.
fn parse_exactly(text: &str) -> Option<i128> {
    text.parse::<f64>().ok()?;
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = format!("{whole}{fraction}");
    let significant = digits.trim_end_matches('0');
    if matches!(significant, "" | "-") {
        return Some(0);
    }
    // The number is `significant` with `zeros` zeros after it. A negative count is a fraction.
    let zeros = exponent
        .parse::<i64>()
        .ok()?
        .checked_add(i64::try_from(whole.len()).ok()? - i64::try_from(significant.len()).ok()?)?;
    significant.parse::<i128>().ok()?.checked_mul(10_i128.checked_pow(zeros.try_into().ok()?)?)
}

/// Reports whether a string would be a number in JSON if it had no quotes.
pub(super) fn is_json_number(text: &str) -> bool {
    is_number(text) && text.parse::<f64>().is_ok()
}

/// Reports whether a string that Rust's parser accepts is also a number in JSON: without a plus sign and leading zeros,
/// and with digits on both sides of the point.
fn is_number(text: &str) -> bool {
    let digits = text.strip_prefix('-').unwrap_or(text);
    digits.starts_with(|char: char| char.is_ascii_digit())
        && !matches!(digits.as_bytes(), [b'0', b'0'..=b'9', ..])
        && !text.ends_with('.')
        && !text.contains(".e")
        && !text.contains(".E")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_are_parsed_like_json_numbers() {
        for (text, value) in [
            ("0", Some(0)),
            ("-0", Some(0)),
            ("1762000000000", Some(1_762_000_000_000)),
            ("-9223372036854775808", Some(i64::MIN.into())),
            ("18446744073709551615", Some(u64::MAX.into())),
            ("1e5", Some(100_000)),
            ("2.5e1", Some(25)),
            ("1e19", Some(10_000_000_000_000_000_000)),
            ("1.0", Some(1)),
            ("-0.0e99", Some(0)),
            ("-1200e-2", Some(-12)),
            ("0.012E+3", Some(12)),
            ("9007199254740993.0", Some(9_007_199_254_740_993)),
            ("1.234567890123456789e18", Some(1_234_567_890_123_456_789)),
            ("-9.223372036854775808e18", Some(i64::MIN.into())),
            ("9007199254740992.5", None),
            ("1.00000000000000000001", None),
            ("1e-400", None),
            ("123456789012345678", Some(123_456_789_012_345_678)),
        ] {
            let read = parse(Type::Int64, text).and_then(|raw| Type::Int64.decode_integer(raw));
            let large = parse(Type::Fixed64, text).and_then(|raw| Type::Fixed64.decode_integer(raw));
            assert_eq!(read.or(large), value, "{text}");
        }
        let longer = ["1234567890é", "18446744073709551616", "-9223372036854775809"];
        let others = ["0.5", "01", "-", "", "+1", " 1", "1.", ".5", "1.e5", "1e", "inf", "Infinity", "1e99"];
        for text in longer.into_iter().chain(others) {
            assert_eq!((parse(Type::Int64, text), parse(Type::Fixed64, text)), (None, None), "{text}");
        }
        assert_eq!(parse(Type::Double, "-2.5E-1"), Some(Raw::Fixed64((-0.25_f64).to_bits())));
        assert_eq!(parse(Type::Double, "-0"), Some(Raw::Fixed64((-0.0_f64).to_bits())));
        assert_eq!(parse(Type::Float, "-Infinity"), Some(Raw::Fixed32(f32::NEG_INFINITY.to_bits())));
        assert_eq!(parse(Type::Float, "7.038531e-26"), Some(Raw::Fixed32(0x15ae_43fd)));
        for text in ["nan", "inf", "1e999", "0x1", "1_0", "00", "+1.5"] {
            assert_eq!(parse(Type::Double, text), None, "{text}");
        }
    }
}
