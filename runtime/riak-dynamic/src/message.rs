//! [`Message`]: a message that was decoded with a schema.
//!
//! The meaning of a field, such as a key, a clock or a secret, comes from the schema's options, not from a list here.
//!
//! Invariant: invalid bytes are decoded as far as possible, and the text of the error is in [`Message::fault`]. A
//! secret is a [`Value::Secret`] and no other value.

use std::borrow::Cow;

use riak_codegen::model::{Kind, MessageId, Presence, Type};
use riak_runtime::operation::{ErrorFlags, StreamEnd};
use riak_runtime::table::Cursor;
use riak_runtime::{Frame, Quorum, varint};

use crate::protocol::Protocol;
use crate::wire::{Fields, Raw};

/// The maximum nesting of messages. Messages that nest deeper are shown as bytes.
pub(crate) const MAX_DEPTH: usize = 64;

/// The name of the field that marks the last response of a stream if the schema declares no flag for this purpose. No
/// schema declares this field.
pub const END_OF_STREAM: &str = "end_of_stream";

/// The name of the message with which services report errors if their schema declares none.
pub(crate) const DEFAULT_ERROR: &str = "error";

/// A message, with its fields in the order in which they were encoded.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Message<'a> {
    /// The full name of its type; empty if the schema has none.
    pub name: &'a str,
    /// The fields.
    pub fields: Vec<Field<'a>>,
    /// What is wrong with the bytes, if they are not a valid message.
    pub fault: Option<String>,
}

/// A field, or one value of a repeated field.
#[derive(Clone, Debug, PartialEq)]
pub struct Field<'a> {
    /// The name, or the number if the schema has no such field.
    pub name: Cow<'a, str>,
    /// The meaning of the field beyond its type.
    pub kind: Kind,
    /// Whether the field can have several values.
    pub is_repeated: bool,
    /// The value.
    pub value: Value<'a>,
}

/// The value of a field.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "protobuf's types")]
pub enum Value<'a> {
    Bool(bool),
    Int(i64),
    Uint(u64),
    Float(f64),
    /// A value of an enum, or a symbolic quorum.
    Name(&'a str),
    Bytes(&'a [u8]),
    /// The value of a secret field, of any type.
    Secret,
    Message(Message<'a>),
}

impl<'a> Message<'a> {
    /// Returns the values of a field, in order.
    pub fn values<'m>(&'m self, name: &'m str) -> impl Iterator<Item = &'m Value<'a>> {
        self.fields.iter().filter(move |field| field.name == name).map(|field| &field.value)
    }

    /// Reports whether a bool is set.
    #[must_use]
    pub fn has_flag(&self, name: &str) -> bool {
        self.values(name).last() == Some(&Value::Bool(true))
    }

    /// Reports whether the bytes of this message and of all nested messages are valid.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let is_valid = |field: &Field<'_>| match &field.value {
            Value::Message(message) => message.is_valid(),
            _ => true,
        };
        self.fault.is_none() && self.fields.iter().all(is_valid)
    }
}

/// The type of a message, as far as the schema has it.
#[derive(Clone, Copy)]
pub(crate) enum Shape {
    Message(MessageId),
    MapEntry {
        key: Type,
        value: Type,
    },
    /// The error frame of services that declare none.
    DefaultError,
    Unknown,
}

/// The schema's information about a field.
pub(crate) struct FieldInfo<'a> {
    name: &'a str,
    ty: Type,
    pub(crate) kind: Kind,
    presence: Presence,
}

impl FieldInfo<'_> {
    /// Returns the type of the message in a value; `None` if the value is no message, or has another wire type than in
    /// the schema.
    pub(crate) fn nested(&self, raw: Raw<'_>) -> Option<Shape> {
        match (raw, self.ty, self.presence) {
            (Raw::Delimited(_), value, Presence::Map { key }) => Some(Shape::MapEntry { key, value }),
            (Raw::Delimited(_), Type::Message(id), _) | (Raw::Group(_), Type::Group(id), _) => Some(Shape::Message(id)),
            _ => None,
        }
    }
}

impl Protocol {
    /// Decodes the body of a frame. If the body is not protobuf, or the schema has no message with this code, the body
    /// becomes a single field. That field is a secret if the unknown code is that of Riak's login.
    #[must_use]
    pub fn read_frame<'a>(&'a self, frame: &'a Frame) -> Message<'a> {
        if let Some(id) = self.body(frame.code) {
            return self.read(id, &frame.body);
        }
        if self.is_error(frame.code) {
            return self.read_as(Shape::DefaultError, &frame.body, 0);
        }
        let (kind, value) = if self.is_unknown_login(frame.code) {
            (Kind::Secret, Value::Secret)
        } else {
            (Kind::Plain, Value::Bytes(&frame.body))
        };
        let body = Field { name: "body".into(), kind, is_repeated: false, value };
        Message { fields: if frame.body.is_empty() { Vec::new() } else { vec![body] }, ..Message::default() }
    }

    /// Reads a message.
    #[must_use]
    pub fn read<'a>(&'a self, id: MessageId, bytes: &'a [u8]) -> Message<'a> {
        self.read_as(Shape::Message(id), bytes, 0)
    }

    fn read_as<'a>(&'a self, shape: Shape, bytes: &'a [u8], depth: usize) -> Message<'a> {
        let name = match shape {
            Shape::Message(id) => &self.schema.message(id).full_name,
            Shape::DefaultError => DEFAULT_ERROR,
            Shape::MapEntry { .. } | Shape::Unknown => "",
        };
        let mut message = Message { name, ..Message::default() };
        for field in (Fields { rest: bytes }) {
            match field {
                Ok((number, raw)) => self.push(shape, number, raw, depth, &mut message),
                Err(fault) => {
                    let name = fault.number.map(|number| match self.field_info(shape, number) {
                        Some(field) => format!("{} ", field.name),
                        None => format!("field {number} "),
                    });
                    message.fault = Some(name.unwrap_or_default() + &fault.text);
                }
            }
        }
        message
    }

    /// Adds the value of a field, or the values of a packed field.
    fn push<'a>(&'a self, shape: Shape, number: u32, raw: Raw<'a>, depth: usize, message: &mut Message<'a>) {
        let Message { fields, fault, .. } = message;
        let Some(field) = self.field_info(shape, number) else {
            let value = self.unknown_value(raw, depth);
            return fields.push(Field { name: number.to_string().into(), kind: Kind::Plain, is_repeated: true, value });
        };
        let FieldInfo { name, ty, kind, presence } = field;
        let is_repeated = matches!(presence, Presence::Repeated { .. } | Presence::Map { .. });
        let mut push = |value| fields.push(Field { name: name.into(), kind, is_repeated, value });
        if kind == Kind::Secret {
            return push(Value::Secret);
        }
        match (raw, field.nested(raw)) {
            (Raw::Delimited(bytes) | Raw::Group(bytes), Some(nested)) => push(match depth {
                ..MAX_DEPTH => Value::Message(self.read_as(nested, bytes, depth + 1)),
                _ => Value::Bytes(bytes),
            }),
            (Raw::Delimited(bytes), _) if matches!(ty, Type::String | Type::Bytes) => push(Value::Bytes(bytes)),
            (Raw::Delimited(bytes), _) if is_repeated => {
                let mut values = Cursor { rest: bytes };
                while !values.rest.is_empty() {
                    let Ok(raw) = values.value(wire_type(ty)) else {
                        *fault = Some(format!("{name} ends within a number"));
                        break;
                    };
                    push(self.number(ty, kind, raw).unwrap_or(Value::Bytes(bytes)));
                }
            }
            // The value has another type than in the schema.
            _ => push(self.number(ty, kind, raw).unwrap_or_else(|| self.unknown_value(raw, depth))),
        }
    }

    pub(crate) fn field_info(&self, shape: Shape, number: u32) -> Option<FieldInfo<'_>> {
        let entry = |name, ty| Some(FieldInfo { name, ty, kind: Kind::Plain, presence: Presence::Explicit });
        match shape {
            Shape::Message(_) if number == StreamEnd::NO_FLAG.field => entry(END_OF_STREAM, Type::Bool),
            Shape::Message(id) => {
                let field = self.schema.message(id).fields.iter().find(|field| field.number == number)?;
                Some(FieldInfo { name: &field.name, ty: field.ty, kind: field.kind, presence: field.presence })
            }
            Shape::MapEntry { key, .. } if number == 1 => entry("key", key),
            Shape::MapEntry { value, .. } if number == 2 => entry("value", value),
            Shape::DefaultError => match number {
                1 => entry("text", Type::Bytes),
                2 => entry("number", Type::Uint32),
                ErrorFlags::DEFAULT_FIELD => entry("flags", Type::Uint32),
                _ => None,
            },
            Shape::MapEntry { .. } | Shape::Unknown => None,
        }
    }

    /// Returns a number; `None` if its wire type does not match the type in the schema.
    fn number(&self, ty: Type, kind: Kind, raw: Raw<'_>) -> Option<Value<'_>> {
        #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
        Some(match (ty, raw) {
            (Type::Bool, Raw::Varint(value)) => Value::Bool(value != 0),
            (Type::Uint32, Raw::Varint(value)) if kind == Kind::Quorum => match Quorum(value as u32) {
                Quorum::ONE => Value::Name("one"),
                Quorum::QUORUM => Value::Name("quorum"),
                Quorum::ALL => Value::Name("all"),
                Quorum::DEFAULT => Value::Name("default"),
                Quorum(replicas) => Value::Uint(replicas.into()),
            },
            (Type::Uint32, Raw::Varint(value)) => Value::Uint(u64::from(value as u32)),
            (Type::Uint64, Raw::Varint(value)) | (Type::Fixed64, Raw::Fixed64(value)) => Value::Uint(value),
            (Type::Int32, Raw::Varint(value)) => Value::Int(i64::from(value as i32)),
            (Type::Int64, Raw::Varint(value)) | (Type::Sfixed64, Raw::Fixed64(value)) => {
                Value::Int(value.cast_signed())
            }
            (Type::Sint32, Raw::Varint(value)) => Value::Int(varint::unzigzag32(value as u32).into()),
            (Type::Sint64, Raw::Varint(value)) => Value::Int(varint::unzigzag64(value)),
            (Type::Enum(id), Raw::Varint(value)) => {
                let number = value as i32;
                let mut values = self.schema.enumeration(id).values.iter();
                let named = values.find(|value| value.number == number);
                named.map_or(Value::Int(number.into()), |value| Value::Name(&value.name))
            }
            (Type::Fixed32, Raw::Fixed32(value)) => Value::Uint(value.into()),
            (Type::Sfixed32, Raw::Fixed32(value)) => Value::Int(value.cast_signed().into()),
            (Type::Float, Raw::Fixed32(value)) => Value::Float(f32::from_bits(value).into()),
            (Type::Double, Raw::Fixed64(value)) => Value::Float(f64::from_bits(value)),
            _ => return None,
        })
    }

    /// Returns the value of a field that the schema lacks, as far as the wire type determines it.
    fn unknown_value<'a>(&'a self, raw: Raw<'a>, depth: usize) -> Value<'a> {
        match raw {
            Raw::Varint(value) | Raw::Fixed64(value) => Value::Uint(value),
            Raw::Fixed32(value) => Value::Uint(value.into()),
            Raw::Group(bytes) if depth < MAX_DEPTH => Value::Message(self.read_as(Shape::Unknown, bytes, depth + 1)),
            Raw::Group(bytes) | Raw::Delimited(bytes) => Value::Bytes(bytes),
        }
    }
}

/// Returns the wire type of a number in a packed field.
fn wire_type(ty: Type) -> u32 {
    match ty {
        Type::Fixed64 | Type::Sfixed64 | Type::Double => 1,
        Type::Fixed32 | Type::Sfixed32 | Type::Float => 5,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::riak;

    #[test]
    fn a_sint32_is_truncated_as_the_codec_truncates_it() {
        let number = |ty| riak().number(ty, Kind::Plain, Raw::Varint((1 << 32) + 2));
        assert!(matches!(number(Type::Sint32), Some(Value::Int(1))));
        assert!(matches!(number(Type::Sint64), Some(Value::Int(0x8000_0001))));
    }
}
