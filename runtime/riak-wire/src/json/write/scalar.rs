//! The scalar values whose JSON is not simply that of their Rust type. Each has a wrapper that `serde` can serialize.
//!
//! | type in the schema  | wrapper         | examples in JSON |
//! |---------------------|-----------------|------------------|
//! | `int64`, `fixed64`… | [`Quoted`]      | `"7"`            |
//! | `float`, `double`   | [`FloatValue`]  | `0.5`, `"NaN"`   |
//! | an enum             | [`EnumValue`]   | `"PAID"`, `9`    |
//! | `string`            | [`StringValue`] | `"hi"`           |
//! | `bytes`             | [`BytesValue`]  | `"aGk="`         |

use base64::Engine as _;
use base64::display::Base64Display;
use base64::engine::general_purpose::STANDARD;
use serde::ser::Error;
use serde::{Serialize, Serializer};

use crate::table::{EnumTable, Field, ProtoOptions, Raw, Type};
use crate::wire::text;

/// An integer of 64 bits. It is written as a string, because JavaScript would round a number.
pub(super) struct Quoted<I>(pub(super) I);

impl<I: itoa::Integer + Copy> Serialize for Quoted<I> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(itoa::Buffer::new().format(self.0))
    }
}

/// A `float` or a `double`. Infinities and `NaN` are written as strings, because JSON has no such numbers.
pub(super) struct FloatValue<F>(pub(super) F);

impl<F: Copy + Into<f64> + Serialize> Serialize for FloatValue<F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0.into() {
            value if value.is_finite() => self.0.serialize(serializer),
            f64::INFINITY => serializer.serialize_str("Infinity"),
            f64::NEG_INFINITY => serializer.serialize_str("-Infinity"),
            _ => serializer.serialize_str("NaN"),
        }
    }
}

/// A value of an enum, written as its name if it has one and the options do not ask for numbers.
pub(super) struct EnumValue<'a> {
    pub(super) table: &'static EnumTable,
    pub(super) number: i32,
    pub(super) options: &'a ProtoOptions,
}

impl Serialize for EnumValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Only 0 is written as `null`, because `null` is read back as 0.
        if self.table.name == "google.protobuf.NullValue" && self.number == 0 {
            return serializer.serialize_unit();
        }
        let json_name = self.table.json_names.iter().find(|(_, number)| *number == self.number);
        match json_name.map(|(name, _)| *name).or_else(|| self.table.name_of(self.number)) {
            Some(name) if !self.options.writes_enum_numbers => serializer.serialize_str(name),
            _ => serializer.serialize_i32(self.number),
        }
    }
}

/// The bytes of a string. They may not be UTF-8, because a message can store a `string` field as bytes.
pub(super) struct StringValue<'a> {
    pub(super) field: &'a Field,
    pub(super) bytes: &'a [u8],
}

impl Serialize for StringValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let valid = text(self.bytes).ok_or_else(|| {
            S::Error::custom(format_args!("the string field {} is not UTF-8, so it has no JSON", self.field.name))
        });
        serializer.serialize_str(valid?)
    }
}

/// Bytes, which are a base64 string in JSON.
pub(super) struct BytesValue<'a>(pub(super) &'a [u8]);

impl Serialize for BytesValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Neither branch allocates memory. Short values are faster if they are encoded in one piece.
        let mut buffer = [0; 64];
        match STANDARD.encode_slice(self.0, &mut buffer) {
            Ok(len) => serializer.serialize_str(text(&buffer[..len]).unwrap_or_default()),
            Err(_) => serializer.collect_str(&Base64Display::new(self.0, &STANDARD)),
        }
    }
}

/// Returns the key of a map entry, which is a string in JSON whatever its type. `buffer` holds the digits of an
/// integer.
pub(in crate::json) fn key_text<'a, E: Error>(
    ty: &Type,
    key: Raw<'a>,
    buffer: &'a mut itoa::Buffer,
) -> Result<&'a str, E> {
    match (ty, key) {
        (Type::Bool, Raw::Varint(value)) => Ok(if value == 0 { "false" } else { "true" }),
        _ => ty.decode_integer(key).map_or_else(|| utf8(key.bytes()), |number| Ok(buffer.format(number))),
    }
}

pub(super) fn utf8<E: Error>(bytes: &[u8]) -> Result<&str, E> {
    std::str::from_utf8(bytes).map_err(E::custom)
}
