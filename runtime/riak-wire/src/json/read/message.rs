//! [`MessageSeed`]: converts the JSON of one message to the binary form of its fields.
//!
//! Most messages are objects, with a member for each field. Some of protobuf's well-known types have *special* JSON,
//! which `table.special` names. The visitor chooses by the kind of the JSON value:
//!
//! | JSON                   | accepted for                                              |
//! |------------------------|-----------------------------------------------------------|
//! | an object              | ordinary messages, `Any` and `Value`                      |
//! | a string               | `Timestamp`, `Duration`, `FieldMask` and `Value`          |
//! | a bool, number or list | only `Value`, which can hold any JSON                     |
//! | `null`                 | `Value` stores it; for other messages, the caller decides |
//!
//! `Struct`, `ListValue` and wrappers such as `Int32Value` do not reach the visitor. Their JSON is that of their only
//! field, which [`FieldSeed`] reads.

use std::fmt;

use serde::de::value::{Error as ValueError, SeqAccessDeserializer};
use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, IntoDeserializer};
use serde::de::{MapAccess, SeqAccess, Unexpected, Visitor};

use super::{NameSeed, Outcome, field::FieldSeed, well_known::ValueField};
use crate::json::time;
use crate::table::{BinaryBuilder, Raw, SlotSet, SpecialJson, Table, put};

/// Appends the fields of a message to `builder`. The caller writes the tag and the length around them.
pub(super) struct MessageSeed<'b, 'o> {
    pub(super) table: &'static Table,
    pub(super) builder: &'b mut BinaryBuilder<'o>,
}

impl<'de> DeserializeSeed<'de> for MessageSeed<'_, '_> {
    type Value = Outcome;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Outcome, D::Error> {
        let Self { table, builder } = self;
        // Fails if the message is nested too deep, or if its table is only a placeholder.
        builder.check(table).map_err(D::Error::custom)?;
        builder.message_with_types(table, |builder| match (table.special, table.fields) {
            (Some(SpecialJson::OnlyField), [field, ..]) => FieldSeed { field, builder }.deserialize(deserializer),
            _ => deserializer.deserialize_any(MessageSeed { table, builder }),
        })
    }
}

impl<'de> Visitor<'de> for MessageSeed<'_, '_> {
    type Value = Outcome;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let expected = match self.table.special {
            Some(SpecialJson::Timestamp) => "a time such as \"1970-01-01T00:00:00Z\"",
            Some(SpecialJson::Duration) => "a duration such as \"1.5s\"",
            Some(SpecialJson::FieldMask) => "paths such as \"user.displayName,photo\"",
            _ => "an object",
        };
        write!(f, "{expected} for {}", self.builder)
    }

    fn visit_unit<E: Error>(self) -> Result<Outcome, E> {
        if self.table.special != Some(SpecialJson::Value) {
            return Ok(Outcome::Null);
        }
        put(ValueField::Null as u32, Raw::Varint(0), &mut self.builder.bytes);
        Ok(Outcome::Written)
    }

    fn visit_none<E: Error>(self) -> Result<Outcome, E> {
        self.visit_unit()
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Outcome, E> {
        self.read_value_or_fail(ValueField::Bool, value.into_deserializer(), Unexpected::Bool(value))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Outcome, E> {
        self.read_value_or_fail(ValueField::Number, value.into_deserializer(), Unexpected::Signed(value))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Outcome, E> {
        self.read_value_or_fail(ValueField::Number, value.into_deserializer(), Unexpected::Unsigned(value))
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<Outcome, E> {
        self.read_value_or_fail(ValueField::Number, value.into_deserializer(), Unexpected::Float(value))
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Outcome, E> {
        match self.table.special {
            Some(SpecialJson::Timestamp) => self.read_time(text, time::parse_timestamp),
            Some(SpecialJson::Duration) => self.read_time(text, time::parse_duration),
            Some(SpecialJson::FieldMask) => self.read_field_mask(text),
            _ => self.read_value_or_fail(ValueField::String, text.into_deserializer(), Unexpected::Str(text)),
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Outcome, A::Error> {
        self.read_value_or_fail(ValueField::List, SeqAccessDeserializer::new(list), Unexpected::Seq)
    }

    fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<Outcome, A::Error> {
        match self.table.special {
            None => self.read_fields(object),
            Some(SpecialJson::Any) => self.read_any(object),
            Some(_) => self.read_object_as_value(object),
        }
    }
}

impl MessageSeed<'_, '_> {
    /// Reads the members of an object as the fields of an ordinary message.
    ///
    /// A *slot* is the index that identifies a field or extension within its message. The members of a oneof share a
    /// slot.
    fn read_fields<'de, A: MapAccess<'de>>(self, mut object: A) -> Result<Outcome, A::Error> {
        let Self { table, builder } = self;
        let (outer_location, is_message_secret) = (builder.current, builder.is_in_secret);
        // Fields usually come in the order of their slots, so the search for a name begins after the previous field.
        let (mut written, mut likely_slot) = (SlotSet::default(), 0);
        while let Some(found) = object.next_key_seed(NameSeed(|name: &str| {
            match builder.registry.by_json_name(table, name, likely_slot) {
                None if !builder.options.skips_unknown => Err(ValueError::custom(table.unknown_field_error(name))),
                found => Ok(found),
            }
        }))? {
            let Some((slot, field)) = found else {
                object.next_value::<IgnoredAny>()?;
                continue;
            };
            likely_slot = slot + 1;
            // Errors in the value name this field, and do not quote the value if it is a secret.
            builder.current = (table, Some(field));
            builder.is_in_secret = is_message_secret || field.secret;
            let outcome = if table.has_slot(slot) {
                object.next_value_seed(FieldSeed { field, builder })?
            } else {
                builder.extension(|builder| object.next_value_seed(FieldSeed { field, builder }))?
            };
            // A value that was not written does not count, so `{"cash": null, "card": "a"}` is a valid oneof.
            if outcome == Outcome::Written && !written.insert(slot) {
                return Err(A::Error::custom(table.set_twice_error(slot, field)));
            }
        }
        (builder.current, builder.is_in_secret) = (outer_location, is_message_secret);
        Ok(Outcome::Written)
    }
}
