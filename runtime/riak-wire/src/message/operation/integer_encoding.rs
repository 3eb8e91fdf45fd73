//! [`IntegerEncoding`]: an integer field of any type, for clients that set a request's timeout without knowing the
//! request's type.

use super::is_field;
use crate::DecodeLimits;
use crate::error::DecodeError;
use crate::wire::{Context, FIXED32, FIXED64, VARINT};

/// How the values of an integer type are encoded, if they are not negative.
#[doc(hidden)]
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

/// Returns the bits of the integer field with this number; `None` if it is absent.
pub(super) fn integer_field(body: &[u8], number: u32) -> Result<Option<u64>, DecodeError> {
    let (mut ctx, mut input) = Context::new(body, None, &DecodeLimits::DEFAULT);
    let mut value = None;
    while let Some(tag) = input.tag(&ctx)? {
        if is_field(tag, number, VARINT) {
            value = Some(input.varint(&ctx)?);
        } else if is_field(tag, number, FIXED32) {
            value = Some(u32::from_le_bytes(input.array(&ctx)?).into());
        } else if is_field(tag, number, FIXED64) {
            value = Some(u64::from_le_bytes(input.array(&ctx)?));
        } else {
            input.skip_value(tag, &mut ctx)?;
        }
    }
    Ok(value)
}
