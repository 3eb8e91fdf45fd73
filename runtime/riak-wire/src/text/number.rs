//! Parses the words that stand for numbers, bools and enum values in the text format.
//!
//! | type              | examples                       |
//! |-------------------|--------------------------------|
//! | integers          | `-15`, `017` (octal), `0xf`    |
//! | `float`, `double` | `1.5`, `1.5e1f`, `-inf`, `nan` |
//! | `bool`            | `true`, `True`, `t`, `1`       |
//! | an enum           | `PAID`, or an integer          |

use std::str::FromStr;

use crate::table::{EnumTable, Raw, Type};

/// A `bool` is parsed like an enum with these names, so the numbers 0 and 1 are accepted as well.
const BOOL_NAMES: &EnumTable =
    &EnumTable::closed("", &[("true", 1), ("True", 1), ("t", 1), ("false", 0), ("False", 0), ("f", 0)]);

/// Converts a word to its value on the wire. Returns `None` if it is no value of this type.
pub(super) fn parse(ty: Type, word: &str) -> Option<Raw<'static>> {
    let integer = match ty {
        Type::Float => return parse_float(word).map(|value: f32| Raw::Fixed32(value.to_bits())),
        Type::Double => return parse_float(word).map(|value: f64| Raw::Fixed64(value.to_bits())),
        Type::Bool => return parse(Type::Enum(BOOL_NAMES), word),
        Type::Enum(table) => table.number_of(word).map(i128::from).or_else(|| parse_integer(word))?,
        _ => parse_integer(word)?,
    };
    // A closed enum accepts only the numbers that it declares.
    ty.encode_integer(integer).filter(|raw| ty.knows(*raw))
}

fn parse_integer(word: &str) -> Option<i128> {
    let unsigned = word.strip_prefix('-').unwrap_or(word);
    let (radix, digits) = match unsigned.as_bytes() {
        [b'0', b'x' | b'X', ..] => (16, &unsigned[2..]),
        [b'0', _, ..] => (8, &unsigned[1..]),
        _ => (10, unsigned),
    };
    // `from_str_radix` would accept a second sign, but the scanner ends a word before it: `0x-5` arrives as `0x`.
    let magnitude = i128::from_str_radix(digits, radix).ok()?;
    Some(if unsigned == word { magnitude } else { -magnitude })
}

fn parse_float<F: FromStr>(word: &str) -> Option<F> {
    // Only integers can be octal, so `010` is refused instead of being read as ten.
    let is_octal = matches!(word.strip_prefix('-').unwrap_or(word).as_bytes(), [b'0', b'0'..=b'9', ..]);
    // The suffix is allowed in `1.5f`, but not in `nanf`.
    let without_suffix = || word.strip_suffix(['f', 'F']).filter(|word| !word.ends_with(char::is_alphabetic));
    if is_octal { None } else { word.parse().ok().or_else(|| without_suffix()?.parse().ok()) }
}
