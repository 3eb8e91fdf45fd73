//! Writes the messages in the package `google.protobuf` that have *special* JSON, and not an object with their fields.
//!
//! | message                                              | example in JSON                              |
//! |------------------------------------------------------|----------------------------------------------|
//! | `Timestamp`                                          | `"1970-01-01T00:00:01Z"`                     |
//! | `Duration`                                           | `"1.500s"`                                   |
//! | `FieldMask`                                          | `"user.displayName,photo"`                   |
//! | `Struct`, `ListValue`, wrappers such as `Int32Value` | that of their only field: `{}`, `[]`, `7`    |
//! | `Value`                                              | that of the field that is set: `null`, `"a"` |
//! | `Any`                                                | `{"@type":"/shop.Item","name":"a"}`          |

use serde::ser::{Error, SerializeMap};
use serde::{Serialize, Serializer};

use super::field::{FieldValue, ZeroValue};
use super::scalar::utf8;
use super::{BinaryMessage, JsonMessage, Origin, WriteContext};
use crate::Excerpt;
use crate::json::{paths, time};
use crate::table::{Cursor, Field, MapEntry, SpecialJson, Type, fields};
use crate::well_known::OutOfRange;

impl<'a> BinaryMessage<'a> {
    pub(super) fn write_special<S: Serializer>(&self, special: SpecialJson, serializer: S) -> Result<S::Ok, S::Error> {
        match special {
            SpecialJson::Timestamp => serializer.serialize_str(&self.time_text(time::timestamp)?),
            SpecialJson::Duration => serializer.serialize_str(&self.time_text(time::duration)?),
            SpecialJson::FieldMask => serializer.serialize_str(&self.field_mask_text()?),
            // `Missing` marks a type without a table, which the caller has refused already.
            SpecialJson::OnlyField | SpecialJson::Missing => self.write_only_field(serializer),
            SpecialJson::Value => self.check_value().and_then(|()| self.write_only_field(serializer)),
            SpecialJson::Any => self.write_any(serializer),
        }
    }

    /// Formats a `Timestamp` or a `Duration`. `format` takes seconds and nanoseconds, and fails if they are out of
    /// range.
    fn time_text<E: Error>(&self, format: fn(i64, i32) -> Option<String>) -> Result<String, E> {
        let (mut seconds, mut nanos) = self.fields_1_and_2(Type::Int64, Type::Int32);
        let seconds = seconds.varint().unwrap_or_default().cast_signed();
        #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
        let nanos = nanos.varint().unwrap_or_default() as i32;
        format(seconds, nanos).ok_or_else(|| E::custom(OutOfRange::Message { seconds, nanos }))
    }

    fn field_mask_text<E: Error>(&self) -> Result<String, E> {
        let mut json_paths = Vec::new();
        for field in fields(self.table, self.context.registry, self.bytes).filter(|field| field.known.is_some()) {
            let path = utf8(field.raw.bytes())?;
            json_paths.push(paths::to_json(path).ok_or_else(|| {
                E::custom(format!(
                    "the path {} of a `FieldMask` has no JSON: write snake_case, and each path on its own",
                    Excerpt(format_args!("{path:?}"))
                ))
            })?);
        }
        Ok(json_paths.join(","))
    }

    /// Writes a message that has at most one field set as the value of that field, without an object around it.
    fn write_only_field<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match (self.present_field(), self.table.fields.first()) {
            (Some((field, value)), _) => FieldValue::new(self, field, value).serialize(serializer),
            (None, Some(field)) => ZeroValue { message: self, field }.serialize(serializer),
            // All fields of a `Value` are in a oneof, so it has no field whose zero could be written.
            (None, None) => Err(S::Error::custom("a `google.protobuf.Value` without a value has no JSON")),
        }
    }

    /// Refuses a `Value` that would be read back as a different `Value`.
    fn check_value<E: Error>(&self) -> Result<(), E> {
        let Some((field, mut value)) = self.present_field() else { return Ok(()) };
        match field.ty {
            // `"NaN"` and `"Infinity"` would be read back as strings.
            Type::Double if !value.array().is_ok_and(|bits| f64::from_le_bytes(bits).is_finite()) => {
                Err(E::custom("a `google.protobuf.Value` that is no finite number has no JSON"))
            }
            // Only 0 is written as `null`. Any other number would be read back as a `double`.
            Type::Enum(_) if value.varint() != Ok(0) => {
                Err(E::custom("a `google.protobuf.Value` with an unknown `NullValue` has no JSON"))
            }
            _ => Ok(()),
        }
    }

    /// Writes the message that is packed in an `Any`, with the type URL as the member `@type`.
    fn write_any<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (mut url, mut bytes) = self.fields_1_and_2(Type::String, Type::Bytes);
        let (url, bytes) = (url.delimited().unwrap_or_default(), bytes.delimited().unwrap_or_default());
        if url.is_empty() && bytes.is_empty() {
            return serializer.serialize_map(None)?.end();
        }
        let url = utf8(url)?;
        let table = self.context.registry.packed_table(url).map_err(S::Error::custom)?;
        let context = &WriteContext { origin: Origin::Received, ..*self.context };
        let packed = BinaryMessage { context, table, bytes, depth: self.depth + 1 };
        if table.special.is_none() {
            return packed.prepare_and_write(Some(url), serializer);
        }
        // The JSON of the messages in this file has no place for `@type`, so it becomes the member `value`.
        let mut object = serializer.serialize_map(None)?;
        object.serialize_entry("@type", url)?;
        object.serialize_entry("value", &JsonMessage::new(packed))?;
        object.end()
    }

    /// Returns the declared field with which the bytes begin, and a cursor at its value.
    fn present_field(&self) -> Option<(&'static Field, Cursor<'a>)> {
        let mut input = Cursor { rest: self.bytes };
        let oneof_members = self.table.oneofs.iter().copied().flatten();
        let field = self.table.fields.iter().chain(oneof_members).find(|field| input.skip_tag_of(field))?;
        Some((field, input))
    }

    /// Returns cursors at the values of the fields 1 and 2, which have these types. An absent field is read as zero or
    /// empty. A map entry has the same two field numbers, so its parser does the work.
    fn fields_1_and_2(&self, first: Type, second: Type) -> (Cursor<'a>, Cursor<'a>) {
        let entry = MapEntry::parse(&first, &second, self.bytes).ok().flatten().unwrap_or(MapEntry::EMPTY);
        (entry.key, entry.value)
    }
}
