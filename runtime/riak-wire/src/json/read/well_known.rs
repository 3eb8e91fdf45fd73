//! Reads the messages in the package `google.protobuf` whose JSON is not an object with their fields.
//!
//! | message     | example in JSON                     | fields in the binary form                        |
//! |-------------|-------------------------------------|--------------------------------------------------|
//! | `Timestamp` | `"1970-01-01T00:00:01Z"`            | 1: seconds, 2: nanoseconds                       |
//! | `Duration`  | `"1.5s"`                            | 1: seconds, 2: nanoseconds                       |
//! | `FieldMask` | `"user.displayName,photo"`          | 1, repeated: `user.display_name` and `photo`     |
//! | `Value`     | any JSON                            | one of [`ValueField`]                            |
//! | `Any`       | `{"@type":"/shop.Item","name":"a"}` | 1: the type URL, 2: the bytes of the `shop.Item` |

use serde::de::{DeserializeSeed, Deserializer, Error, IntoDeserializer, MapAccess, Unexpected};

use super::{Outcome, field::FieldSeed, message::MessageSeed, redacted};
use crate::json::any::{Json, as_number, read_object};
use crate::json::paths;
use crate::table::{Raw, SpecialJson, put};

/// The field numbers of `google.protobuf.Value`, which has one field for each kind of JSON value.
pub(super) enum ValueField {
    Null = 1,
    Number = 2,
    String = 3,
    Bool = 4,
    Struct = 5,
    List = 6,
}

impl MessageSeed<'_, '_> {
    /// Reads a `Timestamp` or a `Duration`. `parse` returns seconds and nanoseconds.
    pub(super) fn read_time<E: Error>(self, text: &str, parse: fn(&str) -> Option<(i64, i32)>) -> Result<Outcome, E> {
        let (seconds, nanos) = parse(text).ok_or_else(|| self.invalid_string(text))?;
        put(1, Raw::Varint(seconds.cast_unsigned()), &mut self.builder.bytes);
        put(2, Raw::Varint(i64::from(nanos).cast_unsigned()), &mut self.builder.bytes);
        Ok(Outcome::Written)
    }

    pub(super) fn read_field_mask<E: Error>(self, text: &str) -> Result<Outcome, E> {
        // An empty string has no paths, although `split` returns one.
        for json_path in text.split(',').filter(|_| !text.is_empty()) {
            let path = paths::from_json(json_path).ok_or_else(|| self.invalid_string(text))?;
            put(1, Raw::Delimited(path.as_bytes()), &mut self.builder.bytes);
        }
        Ok(Outcome::Written)
    }

    /// If the message is a `Value`, reads `json` into its field `kind`. For any other message, fails with an error that
    /// describes the JSON as `found`.
    pub(super) fn read_value_or_fail<'de, D: Deserializer<'de>>(
        self,
        kind: ValueField,
        json: D,
        found: Unexpected<'_>,
    ) -> Result<Outcome, D::Error> {
        match (self.table.special, self.table.by_number(kind as u32)) {
            (Some(SpecialJson::Value), Some((_, field))) => {
                FieldSeed { field, builder: self.builder }.deserialize(json)
            }
            _ => Err(D::Error::invalid_type(redacted(self.builder, found), &self)),
        }
    }

    /// Like [`read_value_or_fail`](Self::read_value_or_fail), for an object.
    pub(super) fn read_object_as_value<'de, A: MapAccess<'de>>(self, object: A) -> Result<Outcome, A::Error> {
        let members = read_object(object)?;
        // With its feature `arbitrary_precision`, `serde_json` passes a number as an object.
        if let Some(digits) = as_number(&members) {
            return self.read_value_or_fail(
                ValueField::Number,
                digits.into_deserializer(),
                Unexpected::Other("number"),
            );
        }
        self.read_value_or_fail(ValueField::Struct, Json::Object(members), Unexpected::Map).map_err(A::Error::custom)
    }

    /// Reads an `Any`. The whole object is buffered, because the member `@type` may come last.
    pub(super) fn read_any<'de, A: MapAccess<'de>>(self, object: A) -> Result<Outcome, A::Error> {
        let (mut members, builder) = (read_object(object)?, self.builder);
        let error = |fault: &str| A::Error::custom(builder.error_text(fault));
        let Some(type_index) = members.iter().position(|(name, _)| name == "@type") else {
            return if members.is_empty() { Ok(Outcome::Written) } else { Err(error("an `Any` has no \"@type\"")) };
        };
        let (_, Json::Text(url)) = members.remove(type_index) else {
            return Err(error("the \"@type\" of an `Any` is no text"));
        };
        let table = builder.registry.packed_table(&url).map_err(|fault| error(&fault))?;

        // The other members are the fields of the packed message. If that has special JSON, such as a string, the JSON
        // is in a member `value` instead. Go's library writes a `value` for `Empty`, too.
        let may_have_value = table.special.is_some() || table.name == "google.protobuf.Empty";
        let json = match &members[..] {
            [(name, _)] if may_have_value && name == "value" => members.remove(0).1,
            _ if table.special.is_none() => Json::Object(members),
            _ => return Err(error(&format!("an `Any` with a {} has a \"value\" and nothing else", table.name))),
        };
        if matches!(json, Json::Null) && table.special != Some(SpecialJson::Value) {
            return Err(error(&format!("the \"value\" of an `Any` with a {} cannot be null", table.name)));
        }
        builder.any(&url, |builder| MessageSeed { table, builder }.deserialize(json)).map_err(A::Error::custom)
    }

    fn invalid_string<E: Error>(&self, text: &str) -> E {
        E::invalid_value(redacted(self.builder, Unexpected::Str(text)), self)
    }
}
