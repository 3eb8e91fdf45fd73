//! Reads a message from JSON.
//!
//! The JSON is first converted to protobuf's binary form, with the field names and types in the message's table. The
//! message's own decoder then decodes these bytes. For example, `{"orderId":"7","items":["a"]}` becomes
//! `08 07 12 01 61`.
//!
//! The conversion is done by *seeds*, which is `serde`'s term for deserializers with state. Each seed reads one JSON
//! value, appends its bytes to a shared [`BinaryBuilder`], and returns an [`Outcome`].
//!
//! | module         | reads                                                      |
//! |----------------|------------------------------------------------------------|
//! | [`message`]    | a message, which is usually an object                      |
//! | [`well_known`] | a message with a JSON form of its own, such as `Timestamp` |
//! | [`field`]      | the value of one field: a single value or a list           |
//! | [`map`]        | the entries of a map field                                 |
//!
//! Invariant: a field is written to the binary form only once, because decoding would merge several occurrences. In
//! JSON, two values for one name, or for two members of a oneof, are errors.

mod field;
mod map;
mod message;
mod well_known;

use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, Unexpected, Visitor, value::Error as ValueError};

use crate::table::{BinaryBuilder, FromWire, MessageReader};
use crate::{Message as _, excerpt};

impl<'de, M: FromWire> DeserializeSeed<'de> for MessageReader<'_, M> {
    type Value = M;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<M, D::Error> {
        let (table, mut builder) = (M::Message::TABLE, BinaryBuilder::new::<M::Message>(self.options));
        match (message::MessageSeed { table, builder: &mut builder })
            .deserialize(deserializer)
            .map_err(name_depth_limit)?
        {
            Outcome::Written => M::from_wire(builder.bytes).map_err(D::Error::custom),
            Outcome::Null | Outcome::Skipped => Err(null_error(&builder)),
        }
    }
}

/// Rewords the error of `serde_json` for its limit of 128 levels, which lists of messages reach before the limit for messages.
#[cold]
fn name_depth_limit<E: Error>(error: E) -> E {
    let text = error.to_string();
    if text.starts_with("recursion limit exceeded") {
        E::custom(format_args!("the JSON is too deep: {text}"))
    } else {
        error
    }
}

/// What a seed has done with a valid JSON value.
#[derive(Clone, Copy, PartialEq, Eq)]
// As wide as the pointer in an error of `serde_json`, so that a `Result` of the two is returned in registers.
#[repr(usize)]
enum Outcome {
    /// The value is in the binary form. For an empty list or map, that may be no bytes.
    Written,
    /// The value was `null`. In an object, that stands for an absent field. In a list or a map, it is an error.
    Null,
    /// The field's enum does not declare the value, and the option `ignore_unknown` is set.
    Skipped,
}

/// Returns the error for `null` where a value is required. A builder is displayed as the name of the current field.
fn null_error<E: Error>(builder: &BinaryBuilder<'_>) -> E {
    E::invalid_type(Unexpected::Unit, &&*format!("a value for {builder}"))
}

/// Returns how an error may describe a JSON value: only by its type if it is long, or if the schema marks the current
/// field as a secret.
fn redacted<'v>(builder: &BinaryBuilder<'_>, value: Unexpected<'v>) -> Unexpected<'v> {
    match value {
        Unexpected::Str(text) if text.len() > excerpt::MAX_BYTES => Unexpected::Other("a long string"),
        _ if !builder.is_in_secret => value,
        Unexpected::Str(_) => Unexpected::Other("a secret string"),
        Unexpected::Bool(_) => Unexpected::Other("a secret boolean"),
        Unexpected::Signed(_) | Unexpected::Unsigned(_) | Unexpected::Float(_) => Unexpected::Other("a secret number"),
        _ => value,
    }
}

/// Reads the name of an object's member, and passes it to a function, so that the name need not be copied. The name is
/// that of a field, or the key of a map entry.
struct NameSeed<F>(F);

impl<'de, T, F: FnOnce(&str) -> Result<T, ValueError>> DeserializeSeed<'de> for NameSeed<F> {
    type Value = T;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<T, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl<T, F: FnOnce(&str) -> Result<T, ValueError>> Visitor<'_> for NameSeed<F> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a name")
    }

    #[inline]
    fn visit_str<E: Error>(self, name: &str) -> Result<T, E> {
        (self.0)(name).map_err(E::custom)
    }
}
