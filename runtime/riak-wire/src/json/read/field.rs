//! [`FieldSeed`]: converts the JSON value of one field to its binary form, including the tag.
//!
//! `serde` calls the visitor's method for the kind of JSON value that it finds. That method checks whether the field's
//! type accepts such a value. For a field with the number 1:
//!
//! | field                   | JSON                   | bytes         |
//! |-------------------------|------------------------|---------------|
//! | `int32`                 | `7`, `7.0` or `"7"`    | `08 07`       |
//! | an enum with `PAID = 2` | `"PAID"`, `2` or `"2"` | `08 02`       |
//! | `bytes`                 | `"aGk="`               | `0a 02 68 69` |
//! | a list of `int32`       | `[7, 8]`               | `08 07 08 08` |
//! | the same list, packed   | `[7, 8]`               | `0a 02 07 08` |
//! | `int32`, or a list      | `null`                 | none          |

use std::fmt;

use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::{DecodeError, Engine as _, alphabet};
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Unexpected, Visitor};

use super::{Outcome, message::MessageSeed, null_error, redacted};
use crate::json::{MISSING_ENUM_TABLE, any, number};
use crate::table::{BinaryBuilder, Count, EnumTable, Field, MIN_INEXACT_INTEGER, Raw, Type, put_value, put_varint};
use crate::wire::{END_GROUP, GROUP};

/// Replaces a field's tag for the elements of a packed list, which are written without tags. No real tag is 0.
const NO_TAG: u32 = 0;

/// Appends a field to `builder`. Appends nothing unless the outcome is [`Outcome::Written`].
pub(super) struct FieldSeed<'b, 'o> {
    pub(super) field: &'b Field,
    pub(super) builder: &'b mut BinaryBuilder<'o>,
}

impl<'de> DeserializeSeed<'de> for FieldSeed<'_, '_> {
    type Value = Outcome;

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Outcome, D::Error> {
        let Self { field, builder } = self;
        let start = builder.bytes.len();
        let outcome = match field.ty {
            Type::Message(table) if !field.is_repeated() => builder
                .delimited(field.number, |builder| MessageSeed { table: table(), builder }.deserialize(deserializer))?,
            Type::Group(table) if !field.is_repeated() => {
                builder.tag(field.number, GROUP);
                let outcome = MessageSeed { table: table(), builder }.deserialize(deserializer)?;
                builder.tag(field.number, END_GROUP);
                outcome
            }
            _ => return deserializer.deserialize_any(Self { field, builder }),
        };
        // The tag of a message is written before its JSON is seen, so it has to be removed again for `null`.
        if outcome != Outcome::Written {
            builder.bytes.truncate(start);
        }
        Ok(outcome)
    }
}

/// Reads all fields except single messages.
impl<'de> Visitor<'de> for FieldSeed<'_, '_> {
    type Value = Outcome;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.field.count, self.field.ty) {
            (Count::Map(_), _) => f.write_str("an object"),
            (Count::Repeated | Count::Packed, _) => f.write_str("a list"),
            (_, Type::Bytes) => f.write_str("bytes in base64"),
            (_, Type::Double | Type::Float) => f.write_str("a number, \"NaN\", \"Infinity\" or \"-Infinity\""),
            (_, ty) => write!(f, "{ty}"),
        }?;
        write!(f, " for {}", self.builder)
    }

    fn visit_unit<E: Error>(self) -> Result<Outcome, E> {
        // `null` is the JSON of this enum's only value.
        let is_null_value = matches!(self.field.ty, Type::Enum(table) if table.name == "google.protobuf.NullValue");
        Ok(if is_null_value && !self.field.is_repeated() { self.write(Raw::Varint(0)) } else { Outcome::Null })
    }

    fn visit_none<E: Error>(self) -> Result<Outcome, E> {
        self.visit_unit()
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Outcome, E> {
        self.read_scalar(|ty| matches!(ty, Type::Bool).then_some(Raw::Varint(value.into())), Unexpected::Bool(value))
    }

    #[inline]
    fn visit_i64<E: Error>(self, value: i64) -> Result<Outcome, E> {
        self.read_scalar(|ty| ty.encode_integer(value.into()), Unexpected::Signed(value))
    }

    #[inline]
    fn visit_u64<E: Error>(self, value: u64) -> Result<Outcome, E> {
        self.read_scalar(|ty| ty.encode_integer(value.into()), Unexpected::Unsigned(value))
    }

    #[inline]
    fn visit_f64<E: Error>(self, value: f64) -> Result<Outcome, E> {
        if value.abs() >= MIN_INEXACT_INTEGER && self.field.ty.is_integer_of_64_bits() && !self.field.is_repeated() {
            let fault = "the number is out of range, or may have been rounded: write it in quotes";
            return Err(E::custom(self.builder.error_text(fault)));
        }
        self.read_scalar(|ty| ty.encode_float(value), Unexpected::Float(value))
    }

    #[inline]
    fn visit_str<E: Error>(self, text: &str) -> Result<Outcome, E> {
        match self.field.ty {
            _ if self.field.is_repeated() => Err(E::invalid_type(redacted(self.builder, Unexpected::Str(text)), &self)),
            Type::String => Ok(self.write(Raw::Delimited(text.as_bytes()))),
            Type::Bytes => self.read_base64(text),
            Type::Enum(table) => self.read_enum_string(table, text),
            _ => self.read_scalar(|ty| number::parse(ty, text), Unexpected::Str(text)),
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Outcome, A::Error> {
        let Self { field, builder } = self;
        let mut read_elements = |tag, builder: &mut BinaryBuilder<'_>| {
            // Each element is read like the value of a field that is no list.
            let element = &Field { count: Count::Single, tag, ..*field };
            while let Some(outcome) = list.next_element_seed(FieldSeed { field: element, builder })? {
                if outcome == Outcome::Null {
                    return Err(null_error(builder));
                }
            }
            Ok(Outcome::Written)
        };
        match field.count {
            Count::Repeated => read_elements(field.tag, builder),
            Count::Packed => builder.delimited(field.number, |builder| read_elements(NO_TAG, builder)),
            _ => Err(A::Error::invalid_type(Unexpected::Seq, &FieldSeed { field, builder })),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<Outcome, A::Error> {
        if let Count::Map(key_type) = self.field.count {
            return self.read_map(*key_type, object);
        }
        // With its feature `arbitrary_precision`, `serde_json` passes a number as an object.
        let members = any::read_object(object)?;
        self.read_scalar(|ty| number::parse(ty, any::as_number(&members)?), Unexpected::Map)
    }
}

impl FieldSeed<'_, '_> {
    /// Reads a number or a bool. `encode` converts it for the field's type, and returns `None` if that type cannot hold
    /// it. `found` describes the JSON value for errors.
    #[inline(always)]
    fn read_scalar<E: Error>(
        self,
        encode: impl Fn(Type) -> Option<Raw<'static>>,
        found: Unexpected,
    ) -> Result<Outcome, E> {
        match encode(self.field.ty).filter(|_| !self.field.is_repeated()) {
            Some(raw) if self.field.ty.knows(raw) => Ok(self.write(raw)),
            Some(_) => self.skip_or_refuse_enum_value(found),
            None => Err(E::invalid_value(redacted(self.builder, found), &self)),
        }
    }

    /// Reads the name of an enum value, or else its number in quotes.
    fn read_enum_string<E: Error>(self, table: &EnumTable, text: &str) -> Result<Outcome, E> {
        let by_json_name = || table.json_names.iter().find(|(name, _)| *name == text).map(|(_, number)| *number);
        if let Some(number) = table.number_of(text).or_else(by_json_name) {
            return Ok(self.write(Raw::Varint(i64::from(number).cast_unsigned())));
        }
        if number::is_json_number(text) {
            return self.read_scalar(|ty| number::parse(ty, text), Unexpected::Str(text));
        }
        // An enum that was generated without its names has a placeholder table with an empty name. Such an enum may
        // well declare this value, so `ignore_unknown` must not skip it.
        if table.name.is_empty() {
            return Err(E::custom(self.builder.error_text(MISSING_ENUM_TABLE)));
        }
        self.skip_or_refuse_enum_value(Unexpected::Str(text))
    }

    /// Handles a name that the field's enum does not declare, or a number that its closed enum does not declare.
    #[cold]
    fn skip_or_refuse_enum_value<E: Error>(self, found: Unexpected<'_>) -> Result<Outcome, E> {
        if self.builder.options.skips_unknown {
            return Ok(Outcome::Skipped);
        }
        Err(E::invalid_value(redacted(self.builder, found), &self))
    }

    #[inline(always)]
    fn read_base64<E: Error>(self, text: &str) -> Result<Outcome, E> {
        let bytes = &mut self.builder.bytes;
        put_varint(self.field.tag.into(), bytes);
        // Four characters encode three bytes, so the length is known before the text is decoded.
        let padding = text.bytes().rev().take_while(|letter| *letter == b'=').count();
        put_varint((text.len() - padding) as u64 * 3 / 4, bytes);
        decode_base64(text, bytes)
            .map_err(|_| E::invalid_value(redacted(self.builder, Unexpected::Str(text)), &self))?;
        Ok(Outcome::Written)
    }

    /// Appends the field's tag and a value.
    #[inline(always)]
    fn write(self, raw: Raw<'_>) -> Outcome {
        if self.field.tag != NO_TAG {
            put_varint(self.field.tag.into(), &mut self.builder.bytes);
        }
        put_value(raw, &mut self.builder.bytes);
        Outcome::Written
    }
}

/// Decodes base64 in the standard or the URL-safe alphabet, with or without padding, and appends the result to `bytes`.
fn decode_base64(text: &str, bytes: &mut Vec<u8>) -> Result<(), DecodeError> {
    const CONFIG: GeneralPurposeConfig = GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true);
    static STANDARD: GeneralPurpose = GeneralPurpose::new(&alphabet::STANDARD, CONFIG);
    static URL_SAFE: GeneralPurpose = GeneralPurpose::new(&alphabet::URL_SAFE, CONFIG);
    let start = bytes.len();
    STANDARD.decode_vec(text, bytes).or_else(|_| {
        bytes.truncate(start);
        URL_SAFE.decode_vec(text, bytes)
    })
}
