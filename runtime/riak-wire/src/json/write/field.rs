//! Writes the value of one field as JSON: a single value, a list or a map.
//!
//! Two independent properties of the field decide what is written:
//!
//! - Its *type* decides how one value is read from the binary form. [`BinaryMessage::dispatch_on_type`] picks a closure
//!   for this, which returns something that `serde` can serialize.
//! - Its *count* decides how often that closure is called. A [`ValueSink`] makes these calls.
//!
//! For a `repeated sint32` with the bytes `08 01 08 04`, the closure reads one zigzag varint, and the sink calls it
//! twice to write `[-1,2]`. In this way the type is matched once for the whole list, because matching it takes as long
//! as writing a number.
//!
//! In this file, `input` begins after the field's first tag, and is advanced past the field's last value.

use std::cell::Cell;
use std::collections::BTreeMap;

use serde::ser::{Error, SerializeMap, SerializeSeq};
use serde::{Serialize, Serializer};

use super::scalar::{BytesValue, EnumValue, FloatValue, Quoted, StringValue, key_text};
use super::{BinaryMessage, JsonMessage};
use crate::table::{Count, Cursor, Field, MapEntry, Raw, Type};
use crate::varint::{unzigzag32, unzigzag64};

impl BinaryMessage<'_> {
    /// Writes a field as the value of the object's member whose name has just been written.
    #[inline(always)]
    pub(super) fn write_member_value<M: SerializeMap>(
        &self,
        field: &Field,
        input: &mut Cursor<'_>,
        map: &mut M,
    ) -> Result<(), M::Error> {
        if !field.is_repeated() {
            return self.dispatch_on_type(field, input, SingleMember(map));
        }
        let value = FieldValue::new(self, field, *input);
        map.serialize_value(&value)?;
        *input = value.end.get();
        Ok(())
    }

    /// Passes `sink` the closure that reads one value of the field's type.
    #[inline(always)]
    fn dispatch_on_type<K: ValueSink>(&self, field: &Field, input: &mut Cursor<'_>, sink: K) -> K::Result {
        // Read errors are ignored, because the bytes were either written by an encoder or checked before.
        #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
        match field.ty {
            Type::Int32 => sink.put(input, |input| input.varint().unwrap_or_default() as i32),
            Type::Uint32 => sink.put(input, |input| input.varint().unwrap_or_default() as u32),
            Type::Sint32 => sink.put(input, |input| unzigzag32(input.varint().unwrap_or_default() as u32)),
            Type::Int64 => sink.put(input, |input| Quoted(input.varint().unwrap_or_default().cast_signed())),
            Type::Uint64 => sink.put(input, |input| Quoted(input.varint().unwrap_or_default())),
            Type::Sint64 => sink.put(input, |input| Quoted(unzigzag64(input.varint().unwrap_or_default()))),
            Type::Bool => sink.put(input, |input| input.varint().unwrap_or_default() != 0),
            Type::Enum(table) => sink.put(input, |input| EnumValue {
                table,
                number: input.varint().unwrap_or_default() as i32,
                options: self.context.options,
            }),
            Type::Fixed32 => sink.put(input, |input| u32::from_le_bytes(input.array().unwrap_or_default())),
            Type::Sfixed32 => sink.put(input, |input| i32::from_le_bytes(input.array().unwrap_or_default())),
            Type::Float => sink.put(input, |input| FloatValue(f32::from_le_bytes(input.array().unwrap_or_default()))),
            Type::Fixed64 => sink.put(input, |input| Quoted(u64::from_le_bytes(input.array().unwrap_or_default()))),
            Type::Sfixed64 => sink.put(input, |input| Quoted(i64::from_le_bytes(input.array().unwrap_or_default()))),
            Type::Double => sink.put(input, |input| FloatValue(f64::from_le_bytes(input.array().unwrap_or_default()))),
            Type::String => {
                sink.put(input, |input| StringValue { field, bytes: input.delimited().unwrap_or_default() })
            }
            Type::Bytes => sink.put(input, |input| BytesValue(input.delimited().unwrap_or_default())),
            Type::Message(table) | Type::Group(table) => {
                let (number, is_group) = (field.number, matches!(field.ty, Type::Group(_)));
                let empty =
                    JsonMessage::new(BinaryMessage { table: table(), bytes: &[], depth: self.depth + 1, ..*self });
                sink.put(input, move |input| {
                    let bytes = if is_group { input.with_copy(|input| input.group(number)) } else { input.delimited() };
                    empty.with_bytes(bytes.unwrap_or_default())
                })
            }
        }
    }
}

/// All values of a field that is present, in a form that `serde` can serialize.
pub(super) struct FieldValue<'a, 'bytes> {
    message: &'a BinaryMessage<'a>,
    field: &'a Field,
    start: Cursor<'bytes>,
    /// The position after the last value, once the values have been written. It is a `Cell` because `serialize` takes
    /// `&self`, and separate from `start` because a serializer may call `serialize` more than once.
    end: Cell<Cursor<'bytes>>,
}

impl<'a, 'bytes> FieldValue<'a, 'bytes> {
    #[inline]
    pub(super) fn new(message: &'a BinaryMessage<'a>, field: &'a Field, input: Cursor<'bytes>) -> Self {
        Self { message, field, start: input, end: Cell::new(input) }
    }
}

impl Serialize for FieldValue<'_, '_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (field, mut input) = (self.field, self.start);
        let result = self.message.dispatch_on_type(field, &mut input, AnyCount { field, serializer });
        self.end.set(input);
        result
    }
}

/// The value of a field that is absent: zero, or an empty string, list or map.
pub(super) struct ZeroValue<'a> {
    pub(super) message: &'a BinaryMessage<'a>,
    pub(super) field: &'a Field,
}

impl Serialize for ZeroValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.field.count {
            Count::Single | Count::Implicit => {
                FieldValue::new(self.message, self.field, Cursor::ZERO).serialize(serializer)
            }
            Count::Repeated | Count::Packed => [(); 0].serialize(serializer),
            Count::Map(_) => BTreeMap::<u8, u8>::new().serialize(serializer),
        }
    }
}

/// Writes the values of a field. This is a trait and not a callback, because it has to be generic over their type.
trait ValueSink {
    type Result;

    /// Calls `read` for each value of the field, and serializes what it returns.
    fn put<'a, T: Serialize>(self, input: &mut Cursor<'a>, read: impl Fn(&mut Cursor<'a>) -> T) -> Self::Result;
}

/// The sink for the most common case: a single value in an object. It is faster than [`AnyCount`], because it needs no
/// [`FieldValue`].
struct SingleMember<'m, M>(&'m mut M);

impl<M: SerializeMap> ValueSink for SingleMember<'_, M> {
    type Result = Result<(), M::Error>;

    #[inline(always)]
    fn put<'a, T: Serialize>(self, input: &mut Cursor<'a>, read: impl Fn(&mut Cursor<'a>) -> T) -> Self::Result {
        self.0.serialize_value(&read(input))
    }
}

/// The sink for a single value, a list or a map. The field has to occur at least once.
struct AnyCount<'f, S> {
    field: &'f Field,
    serializer: S,
}

impl<S: Serializer> ValueSink for AnyCount<'_, S> {
    type Result = Result<S::Ok, S::Error>;

    fn put<'a, T: Serialize>(self, input: &mut Cursor<'a>, read: impl Fn(&mut Cursor<'a>) -> T) -> Self::Result {
        let Self { field, serializer } = self;
        let mut has_next = true;
        match field.count {
            Count::Single | Count::Implicit => read(input).serialize(serializer),
            // Each value has a tag of its own.
            Count::Repeated => {
                let mut list = serializer.serialize_seq(None)?;
                // The compiler can keep a local copy in registers.
                let mut local_input = *input;
                while has_next {
                    list.serialize_element(&read(&mut local_input))?;
                    has_next = local_input.skip_tag_of(field);
                }
                *input = local_input;
                list.end()
            }
            // All values are in one length-delimited value, without tags.
            Count::Packed => {
                let mut list = serializer.serialize_seq(None)?;
                let mut packed = Cursor { rest: input.delimited().unwrap_or_default() };
                while !packed.rest.is_empty() {
                    list.serialize_element(&read(&mut packed))?;
                }
                list.end()
            }
            // Each entry has a tag of its own.
            Count::Map(key_type) => {
                let mut map = serializer.serialize_map(None)?;
                while has_next {
                    let entry = MapEntry::parse(key_type, &field.ty, input.delimited().unwrap_or_default())
                        .map_err(|_| S::Error::custom("an entry of a map is malformed"))?;
                    // `None` is an entry whose value a closed enum does not declare.
                    if let Some(mut entry) = entry {
                        let key = entry.key.value(key_type.wire_type()).unwrap_or(Raw::Delimited(&[]));
                        map.serialize_key(key_text(key_type, key, &mut itoa::Buffer::new())?)?;
                        map.serialize_value(&read(&mut entry.value))?;
                    }
                    has_next = input.skip_tag_of(field);
                }
                map.end()
            }
        }
    }
}
