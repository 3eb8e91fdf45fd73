//! [`IntegerEncoding`]: an integer field of any type, for clients that set a request's timeout without knowing the
//! request's type.

use super::is_field;
use crate::error::DecodeError;
use crate::wire::{Context, FIXED32, FIXED64, VARINT};
use crate::{DecodeLimits, varint};

/// How the values of an integer type are encoded, if they are not negative.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IntegerEncoding {
    /// `int32`, `int64`, `uint32` and `uint64`.
    Varint,
    /// `sint32` and `sint64`.
    Zigzag,
    /// `fixed32` and `sfixed32`.
    Fixed32,
    /// `fixed64` and `sfixed64`.
    Fixed64,
}

impl IntegerEncoding {
    /// Returns the value of the field with this number; `None` if it is absent. A negative value counts as zero, except
    /// in an `sfixed32`, which cannot be told from a large `fixed32`.
    pub(super) fn read_field(self, body: &[u8], number: u32) -> Result<Option<u64>, DecodeError> {
        let wire_type = match self {
            Self::Varint | Self::Zigzag => VARINT,
            Self::Fixed32 => FIXED32,
            Self::Fixed64 => FIXED64,
        };
        let (mut ctx, mut input) = Context::new(body, None, &DecodeLimits::DEFAULT);
        let mut value = None;
        while let Some(tag) = input.tag(&ctx)? {
            if !is_field(tag, number, wire_type) {
                input.skip_value(tag, &mut ctx)?;
                continue;
            }
            value = Some(match self {
                Self::Varint => input.varint(&ctx)?.cast_signed(),
                Self::Zigzag => varint::unzigzag64(input.varint(&ctx)?),
                Self::Fixed32 => u32::from_le_bytes(input.array(&ctx)?).into(),
                Self::Fixed64 => i64::from_le_bytes(input.array(&ctx)?),
            });
        }
        Ok(value.map(|value| value.max(0).cast_unsigned()))
    }
}
