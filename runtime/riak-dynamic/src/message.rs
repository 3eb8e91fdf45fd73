//! [`Message`]: a message that was decoded with a schema.
//!
//! The meaning of a field, such as a key, a clock or a secret, comes from the schema's options, not from a list here.
//!
//! Invariant: invalid bytes are decoded as far as possible, and the text of the error is in [`Message::fault`]. A
//! secret is a [`Value::Secret`] or a [`Value::Unexplained`], and no other value.

use std::borrow::Cow;

use riak_codegen::model::{Kind, MessageId, Presence, Type};
use riak_runtime::operation::{ErrorFlags, StreamEnd};
use riak_runtime::wire::raw::Cursor;
use riak_runtime::{DecodeLimits, Frame, Quorum, varint};

use crate::protocol::Protocol;
use crate::wire::{Fault, Fields, Raw};

/// How deeply messages may nest, unless the caller has limits of its own.
pub(crate) const MAX_DEPTH: u32 = DecodeLimits::DEFAULT.depth;

/// The estimated memory of a value in bytes, in a [`Message`] and in its JSON together.
const VALUE_MEMORY: usize = 256;

/// The further memory of a message that has fields: the first allocations of its list and of its JSON object.
const MESSAGE_MEMORY: usize = 1024;

/// The message that holds another, encoded message in its field [`ANY_VALUE`].
const ANY: &str = "google.protobuf.Any";
const ANY_VALUE: u32 = 2;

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
    /// Bytes that are hidden, because the schema does not say whether they contain a secret.
    Unexplained {
        len: usize,
    },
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
        self.first_fault().is_none()
    }

    /// Returns the fault of this message, or else of the first nested message that has one, with that message's name.
    fn first_fault(&self) -> Option<String> {
        let own = self.fault.as_ref().map(|fault| match self.name {
            "" => fault.clone(),
            name => format!("in {name}, {fault}"),
        });
        own.or_else(|| {
            self.fields.iter().find_map(|field| match &field.value {
                Value::Message(message) => message.first_fault(),
                _ => None,
            })
        })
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

impl Shape {
    /// Returns the depth of such a message inside a message at `depth`. As in the decoder, map entries do not count.
    pub(crate) fn depth_inside(self, depth: u32) -> u32 {
        if matches!(self, Self::MapEntry { .. }) { depth } else { depth + 1 }
    }
}

/// The schema's information about a field.
pub(crate) struct FieldInfo<'a> {
    name: &'a str,
    ty: Type,
    pub(crate) kind: Kind,
    presence: Presence,
}

impl<'a> FieldInfo<'a> {
    fn with_value(&self, value: Value<'a>) -> Field<'a> {
        Field { name: self.name.into(), kind: self.kind, is_repeated: self.is_repeated(), value }
    }

    fn is_repeated(&self) -> bool {
        matches!(self.presence, Presence::Repeated { .. } | Presence::Map { .. })
    }

    /// Reports whether the field can have a value of this wire type.
    fn accepts(&self, raw: Raw<'_>) -> bool {
        match (raw, self.ty) {
            _ if self.nested(raw).is_some() => true,
            _ if matches!(self.presence, Presence::Map { .. }) => false,
            (Raw::Group(_), _) | (_, Type::Message(_) | Type::Group(_)) => false,
            (raw, Type::String | Type::Bytes) => matches!(raw, Raw::Delimited(_)),
            (Raw::Delimited(_), _) => self.is_repeated(),
            (Raw::Varint(_), ty) => wire_type(ty) == 0,
            (Raw::Fixed64(_), ty) => wire_type(ty) == 1,
            (Raw::Fixed32(_), ty) => wire_type(ty) == 5,
        }
    }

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
    /// Decodes the body of a frame, as far as it is valid. If the body is not protobuf, or the schema has no message with
    /// this code, the body becomes a single field.
    #[must_use]
    pub fn read_frame<'a>(&'a self, frame: &'a Frame) -> Message<'a> {
        Reader::lenient(self).frame(frame)
    }

    /// Decodes the body of a frame that has to be valid.
    ///
    /// ```
    /// use riak_runtime::{DecodeLimits, Frame};
    ///
    /// let cut_off = Frame { code: 10, body: b"\x12\x09abc".into() };
    /// let error = riak_dynamic::protocol::riak().read_valid_frame(&cut_off, &DecodeLimits::new()).unwrap_err();
    /// assert_eq!(error, "in RpbGetResp, vclock has 9 bytes, of which 3 are here");
    /// ```
    ///
    /// # Errors
    ///
    /// If the body is malformed, lacks a required field, or exceeds a limit. The text names a limit by its option in a URL.
    pub fn read_valid_frame<'a>(&'a self, frame: &'a Frame, limits: &DecodeLimits) -> Result<Message<'a>, String> {
        let mut reader = Reader {
            protocol: self,
            max_depth: limits.depth,
            memory_left: limits.memory_limit(),
            // Riak sends many responses without a body, in place of one with default values.
            checks_required_fields: !frame.body.is_empty(),
        };
        let message = reader.frame(frame);
        message.first_fault().map_or(Ok(message), Err)
    }

    /// Decodes a message, as far as it is valid.
    #[must_use]
    pub fn read<'a>(&'a self, id: MessageId, bytes: &'a [u8]) -> Message<'a> {
        Reader::lenient(self).message(Shape::Message(id), bytes, 0)
    }

    /// Returns the type of the body of frames with this code; `None` if the code is unknown, or the body is not protobuf.
    pub(crate) fn shape_of_body(&self, code: u8) -> Option<Shape> {
        self.body(code).map(Shape::Message).or(self.is_error(code).then_some(Shape::DefaultError))
    }

    /// Reports whether the body of frames with this code is hidden as a whole.
    pub(crate) fn hides_body(&self, code: u8) -> bool {
        self.hides_unexplained && self.name(code).is_none()
    }

    /// Returns the field that explains a value. As in protobuf, a value of another wire type than its field's is an
    /// unknown field, but a secret stays a secret.
    pub(crate) fn explain(&self, shape: Shape, number: u32, raw: Raw<'_>) -> Option<FieldInfo<'_>> {
        let is_in_any = matches!(shape, Shape::Message(id) if self.schema.message(id).full_name == ANY);
        if self.hides_unexplained && is_in_any && number == ANY_VALUE {
            return None;
        }
        self.field_info(shape, number).filter(|field| field.kind == Kind::Secret || field.accepts(raw))
    }

    fn field_info(&self, shape: Shape, number: u32) -> Option<FieldInfo<'_>> {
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
}

/// Decodes one message with its nested messages.
struct Reader<'a> {
    protocol: &'a Protocol,
    /// How many levels of messages may be nested in the outermost message.
    max_depth: u32,
    /// How many bytes further values may take.
    memory_left: usize,
    /// Whether a missing required field is a fault.
    checks_required_fields: bool,
}

impl<'a> Reader<'a> {
    /// Creates a reader for people who look at bytes, which may be a part of a message.
    fn lenient(protocol: &'a Protocol) -> Self {
        Self { protocol, max_depth: MAX_DEPTH, memory_left: usize::MAX, checks_required_fields: false }
    }

    fn frame(&mut self, frame: &'a Frame) -> Message<'a> {
        if let Some(shape) = self.protocol.shape_of_body(frame.code) {
            return self.message(shape, &frame.body, 0);
        }
        let value = if self.protocol.hides_body(frame.code) {
            Value::Unexplained { len: frame.body.len() }
        } else {
            Value::Bytes(&frame.body)
        };
        let body = Field { name: "body".into(), kind: Kind::Plain, is_repeated: false, value };
        Message { fields: if frame.body.is_empty() { Vec::new() } else { vec![body] }, ..Message::default() }
    }

    fn message(&mut self, shape: Shape, bytes: &'a [u8], depth: u32) -> Message<'a> {
        let name = match shape {
            Shape::Message(id) => &self.protocol.schema.message(id).full_name,
            Shape::DefaultError => DEFAULT_ERROR,
            Shape::MapEntry { .. } | Shape::Unknown => "",
        };
        let mut fields = Vec::new();
        let fault = self.add_fields(shape, bytes, depth, &mut fields).err();
        Message { name, fields, fault }
    }

    /// Adds the fields of a message, up to its first fault.
    fn add_fields(
        &mut self,
        shape: Shape,
        bytes: &'a [u8],
        depth: u32,
        out: &mut Vec<Field<'a>>,
    ) -> Result<(), String> {
        if depth > self.max_depth {
            return Err(format!("the messages are nested too deeply: decode_depth allows {} levels", self.max_depth));
        }
        if !bytes.is_empty() {
            self.take_memory(MESSAGE_MEMORY)?;
        }
        for field in (Fields { rest: bytes }) {
            let (number, raw) = field.map_err(|fault| self.describe(shape, &fault))?;
            self.add_field(shape, number, raw, depth, out)?;
        }
        match shape {
            Shape::Message(id) if self.checks_required_fields => {
                let declared = self.protocol.schema.message(id).fields.iter();
                let mut required = declared.filter(|field| field.presence == Presence::Required);
                let missing = required.find(|field| out.iter().all(|found| found.name != field.name));
                missing.map_or(Ok(()), |field| Err(format!("the required field {} is missing", field.name)))
            }
            _ => Ok(()),
        }
    }

    /// Adds the value of a field, or the values of a packed field.
    fn add_field(
        &mut self,
        shape: Shape,
        number: u32,
        raw: Raw<'a>,
        depth: u32,
        out: &mut Vec<Field<'a>>,
    ) -> Result<(), String> {
        self.take_memory(VALUE_MEMORY)?;
        let protocol = self.protocol;
        let Some(info) = protocol.explain(shape, number, raw) else {
            let value = self.unexplained_value(raw, depth);
            out.push(match protocol.field_info(shape, number).filter(|info| info.accepts(raw)) {
                Some(info) => info.with_value(value),
                None => Field { name: number.to_string().into(), kind: Kind::Plain, is_repeated: true, value },
            });
            return Ok(());
        };
        let mut push = |value| out.push(info.with_value(value));
        match (raw, info.nested(raw)) {
            _ if info.kind == Kind::Secret => push(Value::Secret),
            (Raw::Delimited(bytes) | Raw::Group(bytes), Some(nested)) => {
                push(Value::Message(self.message(nested, bytes, nested.depth_inside(depth))));
            }
            (Raw::Delimited(bytes), _) if matches!(info.ty, Type::String | Type::Bytes) => push(Value::Bytes(bytes)),
            (Raw::Delimited(bytes), _) => {
                let mut packed = Cursor { rest: bytes };
                while !packed.rest.is_empty() {
                    self.take_memory(VALUE_MEMORY)?;
                    let raw = packed.value(wire_type(info.ty)).ok();
                    let value = raw.and_then(|raw| protocol.number(info.ty, info.kind, raw));
                    push(value.ok_or_else(|| format!("{} ends within a number", info.name))?);
                }
            }
            _ => protocol.number(info.ty, info.kind, raw).into_iter().for_each(push),
        }
        Ok(())
    }

    /// Returns a value that the schema does not explain, as far as the wire type determines it, unless it is hidden.
    fn unexplained_value(&mut self, raw: Raw<'a>, depth: u32) -> Value<'a> {
        match raw {
            Raw::Delimited(bytes) if self.protocol.hides_unexplained => Value::Unexplained { len: bytes.len() },
            // The length of a number would tell its magnitude.
            _ if self.protocol.hides_unexplained => Value::Secret,
            Raw::Varint(value) | Raw::Fixed64(value) => Value::Uint(value),
            Raw::Fixed32(value) => Value::Uint(value.into()),
            Raw::Group(bytes) => Value::Message(self.message(Shape::Unknown, bytes, depth + 1)),
            Raw::Delimited(bytes) => Value::Bytes(bytes),
        }
    }

    fn take_memory(&mut self, bytes: usize) -> Result<(), String> {
        let left = self.memory_left.checked_sub(bytes);
        // After the first failure, all others fail, too, so that the outer messages are not read on.
        self.memory_left = left.unwrap_or(0);
        left.map(drop).ok_or_else(|| "the fields take more memory than decode_memory allows".to_owned())
    }

    fn describe(&self, shape: Shape, fault: &Fault) -> String {
        let name = fault.number.map(|number| match self.protocol.field_info(shape, number) {
            Some(field) => format!("{} ", field.name),
            None => format!("field {number} "),
        });
        name.unwrap_or_default() + &fault.text
    }
}

/// Returns the wire type of a number.
fn wire_type(ty: Type) -> u32 {
    match ty {
        Type::Fixed64 | Type::Sfixed64 | Type::Double => 1,
        Type::Fixed32 | Type::Sfixed32 | Type::Float => 5,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::protocol::riak;

    #[test]
    fn a_sint32_is_truncated_as_the_codec_truncates_it() {
        let number = |ty| riak().number(ty, Kind::Plain, Raw::Varint((1 << 32) + 2));
        assert_matches!(number(Type::Sint32), Some(Value::Int(1)));
        assert_matches!(number(Type::Sint64), Some(Value::Int(0x8000_0001)));
    }
}
