//! Converts between the numbers in JSON or text and their values on the wire.
//!
//! The value on the wire depends on the field's type. For the number -1:
//!
//! | type       | value on the wire                                 |
//! |------------|---------------------------------------------------|
//! | `int32`    | `Raw::Varint(u64::MAX)`, sign-extended to 64 bits |
//! | `sint32`   | `Raw::Varint(1)`, in zigzag encoding              |
//! | `sfixed32` | `Raw::Fixed32(u32::MAX)`                          |
//! | `uint32`   | none, because the number is out of range          |
//!
//! Integers are passed as `i128`, because that holds every `i64` and every `u64`.

use super::{Raw, Type};
use crate::varint::{unzigzag32, unzigzag64, zigzag32, zigzag64};

/// 2^53, the least `f64` to which several integers are rounded.
pub(crate) const MIN_INEXACT_INTEGER: f64 = 9_007_199_254_740_992.0;

impl Type {
    /// Encodes an integer for a field of this type. Returns `None` if it is out of range, or if the type is neither a
    /// number nor an enum.
    #[inline]
    #[expect(clippy::cast_precision_loss, reason = "the nearest float is meant")]
    pub(crate) fn encode_integer(self, value: i128) -> Option<Raw<'static>> {
        Some(match self {
            Self::Int32 | Self::Enum(_) => Raw::Varint(i64::from(i32::try_from(value).ok()?).cast_unsigned()),
            Self::Int64 => Raw::Varint(i64::try_from(value).ok()?.cast_unsigned()),
            Self::Uint32 => Raw::Varint(u32::try_from(value).ok()?.into()),
            Self::Uint64 => Raw::Varint(u64::try_from(value).ok()?),
            Self::Sint32 => Raw::Varint(zigzag32(i32::try_from(value).ok()?).into()),
            Self::Sint64 => Raw::Varint(zigzag64(i64::try_from(value).ok()?)),
            Self::Fixed32 => Raw::Fixed32(u32::try_from(value).ok()?),
            Self::Fixed64 => Raw::Fixed64(u64::try_from(value).ok()?),
            Self::Sfixed32 => Raw::Fixed32(i32::try_from(value).ok()?.cast_unsigned()),
            Self::Sfixed64 => Raw::Fixed64(i64::try_from(value).ok()?.cast_unsigned()),
            // Converting an `i64` is faster than converting an `i128`.
            Self::Double => {
                Raw::Fixed64(i64::try_from(value).map_or_else(|_| value as f64, |value| value as f64).to_bits())
            }
            Self::Float => {
                Raw::Fixed32(i64::try_from(value).map_or_else(|_| value as f32, |value| value as f32).to_bits())
            }
            _ => return None,
        })
    }

    /// Encodes a decimal number that a parser has rounded to an `f64`. Returns `None` if it is out of range. An integer type
    /// or an enum accepts only a float without a fraction, such as `1e3`, and below [`MIN_INEXACT_INTEGER`].
    #[inline]
    pub(crate) fn encode_float(self, value: f64) -> Option<Raw<'static>> {
        match self {
            Self::Double => Some(Raw::Fixed64(value.to_bits())),
            Self::Float => {
                let rounded = nearest_f32(value);
                (rounded.is_finite() == value.is_finite()).then(|| Raw::Fixed32(rounded.to_bits()))
            }
            #[expect(clippy::cast_possible_truncation, reason = "it is a small integer")]
            _ if value.fract() == 0.0 && value.abs() < MIN_INEXACT_INTEGER => {
                self.encode_integer((value as i64).into())
            }
            _ => None,
        }
    }

    pub(crate) fn is_integer_of_64_bits(self) -> bool {
        matches!(self, Self::Int64 | Self::Uint64 | Self::Sint64 | Self::Fixed64 | Self::Sfixed64)
    }

    /// Decodes the value of an integer type or an enum. Returns `None` for other types, and for the wrong wire type.
    ///
    /// A type of 32 bits ignores the upper bits of a longer varint, as the binary decoder does.
    pub(crate) fn decode_integer(self, raw: Raw<'_>) -> Option<i128> {
        #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
        Some(match (self, raw) {
            (Self::Int32 | Self::Enum(_), Raw::Varint(value)) => (value as i32).into(),
            (Self::Uint32, Raw::Varint(value)) => (value as u32).into(),
            (Self::Int64, Raw::Varint(value)) | (Self::Sfixed64, Raw::Fixed64(value)) => value.cast_signed().into(),
            (Self::Sint32, Raw::Varint(value)) => unzigzag32(value as u32).into(),
            (Self::Sint64, Raw::Varint(value)) => unzigzag64(value).into(),
            (Self::Fixed32, Raw::Fixed32(value)) => value.into(),
            (Self::Sfixed32, Raw::Fixed32(value)) => value.cast_signed().into(),
            (Self::Uint64, Raw::Varint(value)) | (Self::Fixed64, Raw::Fixed64(value)) => value.into(),
            _ => return None,
        })
    }
}

/// Returns the `f32` that is nearest to the decimal number from which `value` was parsed.
#[inline]
#[expect(clippy::cast_possible_truncation, reason = "the nearest value is meant")]
fn nearest_f32(value: f64) -> f32 {
    // The first rounding may have ended exactly between two `f32`s, as for 7.038531e-26. The shortest digits of `value`
    // then show which of the two the number was nearer to.
    let is_halfway = (value.next_down() as f32).to_bits() != (value.next_up() as f32).to_bits();
    if is_halfway && value != 0.0 { format!("{value:e}").parse().unwrap_or(value as f32) } else { value as f32 }
}
