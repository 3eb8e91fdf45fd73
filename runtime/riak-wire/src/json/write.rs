//! Writes the binary form of a message as JSON.
//!
//! Invariant: a written value is read back unchanged, or writing fails.

use std::cell::Cell;
use std::collections::BTreeMap;

use base64::Engine as _;
use base64::display::Base64Display;
use base64::engine::general_purpose::STANDARD;
use serde::ser::{Error, SerializeMap, SerializeSeq};
use serde::{Serialize, Serializer};

use super::{paths, time};
use crate::Message;
use crate::table::{
    Count, Cursor, EnumTable, Field, MAX_DEPTH, MapEntry, MessageWriter, ProtoOptions, Raw, SlotSet, SpecialJson,
    Table, Type, TypeRegistry, canonical, fields,
};
use crate::varint::{unzigzag32, unzigzag64};
use crate::well_known::OutOfRange;

impl<M: Message> Serialize for MessageWriter<'_, M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (options, registry) = (self.options, self.options.registry::<M>());
        let context = &WriteContext { options, registry, is_canonical: true };
        let bytes = &self.binary();
        JsonMessage::new(context, M::TABLE, bytes, 0).serialize(serializer)
    }
}

/// The state that a message shares with all messages nested in it.
struct WriteContext<'a> {
    options: &'a ProtoOptions,
    registry: TypeRegistry<'a>,
    /// Whether a codec has written the fields, which are then in canonical form. This is false among extensions and
    /// inside an `Any`, because a codec copies their bytes as they were received.
    is_canonical: bool,
}

/// A message, which may be nested in another message.
#[derive(Clone, Copy)]
struct JsonMessage<'a> {
    context: &'a WriteContext<'a>,
    table: &'static Table,
    bytes: &'a [u8],
    depth: usize,
    /// Whether the JSON is an object with the message's fields, the bytes are in canonical form, and `context` has the
    /// types for these fields.
    is_plain: bool,
    /// The type URL if the message is packed in an `Any`. It is written first.
    url: Option<&'a str>,
}

impl Serialize for JsonMessage<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !self.is_plain {
            return self.canonicalize_and_serialize(serializer);
        }
        let mut map = serializer.serialize_map(None)?;
        if let Some(url) = self.url {
            map.serialize_entry("@type", url)?;
        }
        let mut seen = SlotSet::default();
        self.write_fields(&mut seen, &mut map)?;
        if self.context.options.writes_all_fields {
            self.write_absent_fields(seen, &mut map)?;
        }
        map.end()
    }
}

impl<'a> JsonMessage<'a> {
    #[inline]
    fn new(context: &'a WriteContext<'a>, table: &'static Table, bytes: &'a [u8], depth: usize) -> Self {
        let is_plain = context.is_canonical
            && table.special.is_none()
            && depth < MAX_DEPTH
            && !context.registry.changes_inside(table);
        Self { context, table, bytes, depth, is_plain, url: None }
    }

    /// Writes a message that is not plain: it has special JSON, its bytes may not be in canonical form, or it has other
    /// types than the message around it.
    #[cold]
    fn canonicalize_and_serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.table.check(self.depth).map_err(S::Error::custom)?;
        let registry = self.context.registry.inside(self.table);
        let context = &WriteContext { registry, ..*self.context };
        let bytes =
            if context.is_canonical { Ok(self.bytes.into()) } else { canonical(self.table, &registry, self.bytes) };
        let bytes = &bytes.map_err(|_| self.malformed_error())?;
        let message = JsonMessage { context, bytes, is_plain: true, ..*self };
        match self.table.special {
            Some(special) => message.special(special, serializer),
            None => message.serialize(serializer),
        }
    }

    /// Writes the fields in the message's bytes, and adds their slots to `seen`.
    #[inline]
    fn write_fields<M: SerializeMap>(&self, seen: &mut SlotSet, map: &mut M) -> Result<(), M::Error> {
        let WriteContext { options, ref registry, is_canonical } = *self.context;
        let (mut input, mut next) = (Cursor { rest: self.bytes }, 0);
        while !input.rest.is_empty() {
            let remaining = input.rest;
            let Ok(tag) = input.tag() else { break };
            let found = registry.by_tag(self.table, tag, next);
            let is_declared = found.is_some_and(|(slot, _)| self.table.has_slot(slot));
            // A codec writes unknown fields last, and extensions are among them.
            if !is_declared && is_canonical && registry.extends(self.table) {
                return self.write_extensions(remaining, seen, map);
            }
            let Some((slot, field)) = found.filter(|(slot, field)| {
                let is_shown = !(field.secret && options.omits_secrets);
                // The codec writes all values of a field together. A later occurrence is an unknown field, such as a
                // map entry whose value is not among the values of a closed enum.
                is_shown && input.is_at_known_value(field) && !seen.contains(*slot)
            }) else {
                let Ok(_) = input.with_copy(|input| input.value(tag)) else { break };
                continue;
            };
            seen.insert(slot);
            next = slot + 1;
            if !self.table.is_ambiguous && is_declared {
                map.serialize_key(if options.writes_schema_names { field.name } else { field.json })?;
            } else {
                map.serialize_key(&*self.table.unique_json_name(slot, field, options.writes_schema_names))?;
            }
            if field.is_repeated() {
                let values = RepeatedValues { message: self, field, input, end: Cell::new(input) };
                map.serialize_value(&values)?;
                input = values.end.get();
            } else {
                self.value(field, &mut input, ObjectValue(map))?;
            }
        }
        Ok(())
    }

    /// Writes the extensions among the `unknown_fields` of the message, which may not be in canonical form.
    #[cold]
    fn write_extensions<M: SerializeMap>(
        &self,
        unknown_fields: &[u8],
        seen: &mut SlotSet,
        map: &mut M,
    ) -> Result<(), M::Error> {
        let context = &WriteContext { is_canonical: false, ..*self.context };
        let bytes = &canonical(self.table, &context.registry, unknown_fields).map_err(|_| self.malformed_error())?;
        JsonMessage { context, bytes, ..*self }.write_fields(seen, map)
    }

    fn malformed_error<E: Error>(&self) -> E {
        E::custom(format!("the bytes of a {} are malformed", self.table.name))
    }

    /// Writes the fields that are empty or zero.
    #[cold]
    fn write_absent_fields<M: SerializeMap>(&self, mut seen: SlotSet, map: &mut M) -> Result<(), M::Error> {
        let ProtoOptions { writes_schema_names, omits_secrets, .. } = *self.context.options;
        for (slot, field) in self.table.fields.iter().enumerate() {
            let is_left_out = matches!(field.count, Count::Single) || field.secret && omits_secrets;
            if seen.insert(slot) && !is_left_out {
                map.serialize_key(&*self.table.unique_json_name(slot, field, writes_schema_names))?;
                self.write_zero(field, ObjectValue(map))?;
            }
        }
        Ok(())
    }

    /// Writes the value of an absent field.
    fn write_zero<P: ValueSink>(&self, field: &Field, sink: P) -> P::Done {
        let input = &mut Cursor::ZERO.clone();
        match field.count {
            Count::Single | Count::Implicit => self.value(field, input, sink),
            Count::Repeated | Count::Packed => sink.put(input, |_| [(); 0]),
            Count::Map(_) => sink.put(input, |_| BTreeMap::<u8, u8>::new()),
        }
    }

    fn special<S: Serializer>(&self, special: SpecialJson, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { context, table, bytes, .. } = *self;
        // `entry` can read some of these types, because they have a field 1 and a field 2, as map entries do.
        let entry = |key, value| {
            let entry = MapEntry::parse(key, value, bytes).ok().flatten().unwrap_or(MapEntry::EMPTY);
            [entry.key, entry.value]
        };
        match special {
            SpecialJson::Any => return self.any(entry(&Type::String, &Type::Bytes), serializer),
            SpecialJson::Timestamp | SpecialJson::Duration => {
                let parts = entry(&Type::Int64, &Type::Int32);
                let [seconds, nanos] = parts.map(|mut part| part.varint().unwrap_or_default().cast_signed());
                #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
                let nanos = nanos as i32;
                let text = if special == SpecialJson::Timestamp { time::timestamp } else { time::duration };
                let text = text(seconds, nanos);
                return serializer
                    .serialize_str(&text.ok_or_else(|| S::Error::custom(OutOfRange::Message { seconds, nanos }))?);
            }
            SpecialJson::FieldMask => {
                let paths = fields(table, context.registry, bytes).filter(|path| path.known.is_some());
                let paths = paths.map(|path| {
                    let path = text(path.raw.bytes())?;
                    paths::to_json(path).ok_or_else(|| {
                        let text = format!(
                            "the path {path:?} of a `FieldMask` has no JSON: write snake_case, and each path on its own"
                        );
                        S::Error::custom(text)
                    })
                });
                return serializer.serialize_str(&paths.collect::<Result<Vec<_>, _>>()?.join(","));
            }
            SpecialJson::Value | SpecialJson::Field | SpecialJson::Missing => {}
        }
        let mut input = Cursor { rest: bytes };
        let mut all = table.fields.iter().chain(table.oneofs.iter().copied().flatten());
        match (all.find(|field| input.skip_tag_of(field)), table.fields) {
            // Infinities and `NaN` are errors only in a `google.protobuf.Value`.
            (Some(Field { ty: Type::Double, .. }), _)
                if special == SpecialJson::Value
                    && !input.clone().array().is_ok_and(|bits| f64::from_le_bytes(bits).is_finite()) =>
            {
                Err(S::Error::custom("a `google.protobuf.Value` that is no finite number has no JSON"))
            }
            (Some(Field { ty: Type::Enum(_), .. }), _)
                if special == SpecialJson::Value && input.clone().varint() != Ok(0) =>
            {
                Err(S::Error::custom("a `google.protobuf.Value` with an unknown `NullValue` has no JSON"))
            }
            (Some(field), _) => self.value(field, &mut input, WholeField(field, serializer)),
            (None, [field, ..]) => {
                self.write_zero(field, WholeField(&Field { count: Count::Single, ..*field }, serializer))
            }
            (None, []) => Err(S::Error::custom("a `google.protobuf.Value` without a value has no JSON")),
        }
    }

    fn any<S: Serializer>(&self, parts: [Cursor<'_>; 2], serializer: S) -> Result<S::Ok, S::Error> {
        let [url, bytes] = parts.map(|mut part| part.delimited().unwrap_or_default());
        if url.is_empty() && bytes.is_empty() {
            return serializer.serialize_map(None)?.end();
        }
        let url = text(url)?;
        let table = self.context.registry.packed_table(url).map_err(S::Error::custom)?;
        let context = &WriteContext { is_canonical: false, ..*self.context };
        let message = JsonMessage::new(context, table, bytes, self.depth + 1);
        if table.special.is_none() {
            return JsonMessage { url: Some(url), ..message }.serialize(serializer);
        }
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("@type", url)?;
        map.serialize_entry("value", &message)?;
        map.end()
    }

    /// Passes the values of a field to `sink`, beginning with the value at `input`. The type is matched once for all
    /// values of a list, because matching it takes as long as writing a number.
    #[inline(always)]
    fn value<P: ValueSink>(&self, field: &Field, input: &mut Cursor<'_>, sink: P) -> P::Done {
        // Truncated values do not occur, because the bytes were written by a codec or checked.
        #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
        match field.ty {
            Type::Int32 => sink.put(input, |input| input.varint().unwrap_or_default() as i32),
            Type::Uint32 => sink.put(input, |input| input.varint().unwrap_or_default() as u32),
            Type::Sint32 => sink.put(input, |input| unzigzag32(input.varint().unwrap_or_default() as u32)),
            Type::Int64 => sink.put(input, |input| StringNumber(input.varint().unwrap_or_default().cast_signed())),
            Type::Uint64 => sink.put(input, |input| StringNumber(input.varint().unwrap_or_default())),
            Type::Sint64 => sink.put(input, |input| StringNumber(unzigzag64(input.varint().unwrap_or_default()))),
            Type::Bool => sink.put(input, |input| input.varint().unwrap_or_default() != 0),
            Type::Enum(table) => sink.put(input, |input| EnumValue {
                table,
                number: input.varint().unwrap_or_default() as i32,
                options: self.context.options,
            }),
            Type::Fixed32 => sink.put(input, |input| u32::from_le_bytes(input.array().unwrap_or_default())),
            Type::Sfixed32 => sink.put(input, |input| i32::from_le_bytes(input.array().unwrap_or_default())),
            Type::Float => sink.put(input, |input| FloatValue(f32::from_le_bytes(input.array().unwrap_or_default()))),
            Type::Fixed64 => {
                sink.put(input, |input| StringNumber(u64::from_le_bytes(input.array().unwrap_or_default())))
            }
            Type::Sfixed64 => {
                sink.put(input, |input| StringNumber(i64::from_le_bytes(input.array().unwrap_or_default())))
            }
            Type::Double => sink.put(input, |input| FloatValue(f64::from_le_bytes(input.array().unwrap_or_default()))),
            Type::String => {
                sink.put(input, |input| StringValue { field, bytes: input.delimited().unwrap_or_default() })
            }
            Type::Bytes => sink.put(input, |input| BytesValue(input.delimited().unwrap_or_default())),
            Type::Message(table) | Type::Group(table) => {
                let (number, is_group) = (field.number, matches!(field.ty, Type::Group(_)));
                let nested = JsonMessage::new(self.context, table(), &[], self.depth + 1);
                sink.put(input, move |input| {
                    let bytes = if is_group { input.with_copy(|input| input.group(number)) } else { input.delimited() };
                    JsonMessage { bytes: bytes.unwrap_or_default(), ..nested }
                })
            }
        }
    }
}

fn text<E: Error>(bytes: &[u8]) -> Result<&str, E> {
    std::str::from_utf8(bytes).map_err(E::custom)
}

/// The destination of a field's values. `read` reads one value.
trait ValueSink: Sized {
    type Done;

    fn put<'a, T: Serialize>(self, input: &mut Cursor<'a>, read: impl Fn(&mut Cursor<'a>) -> T) -> Self::Done;
}

/// Writes a single value as the value of an object's entry.
struct ObjectValue<'m, M>(&'m mut M);

impl<M: SerializeMap> ValueSink for ObjectValue<'_, M> {
    type Done = Result<(), M::Error>;

    #[inline(always)]
    fn put<'a, T: Serialize>(
        self,
        input: &mut Cursor<'a>,
        read: impl Fn(&mut Cursor<'a>) -> T,
    ) -> Result<(), M::Error> {
        self.0.serialize_value(&read(input))
    }
}

/// Writes all values of a field that has at least one value.
struct WholeField<'f, S>(&'f Field, S);

impl<S: Serializer> ValueSink for WholeField<'_, S> {
    type Done = Result<S::Ok, S::Error>;

    fn put<'a, T: Serialize>(self, input: &mut Cursor<'a>, read: impl Fn(&mut Cursor<'a>) -> T) -> Self::Done {
        let (Self(field, serializer), mut has_next) = (self, true);
        match field.count {
            Count::Single | Count::Implicit => read(input).serialize(serializer),
            Count::Repeated => {
                let mut list = serializer.serialize_seq(None)?;
                let mut copy = *input;
                while has_next {
                    list.serialize_element(&read(&mut copy))?;
                    has_next = copy.skip_tag_of(field);
                }
                *input = copy;
                list.end()
            }
            Count::Packed => {
                let mut list = serializer.serialize_seq(None)?;
                let mut run = Cursor { rest: input.delimited().unwrap_or_default() };
                while !run.rest.is_empty() {
                    list.serialize_element(&read(&mut run))?;
                }
                list.end()
            }
            Count::Map(key) => {
                let mut map = serializer.serialize_map(None)?;
                while has_next {
                    let entry = MapEntry::parse(key, &field.ty, input.delimited().unwrap_or_default())
                        .map_err(|_| S::Error::custom("an entry of a map is malformed"))?;
                    if let Some(MapEntry { key: mut name, mut value }) = entry {
                        let name = name.value(key.wire_type()).unwrap_or(Raw::Delimited(&[]));
                        map.serialize_key(key_text(key, name, &mut itoa::Buffer::new())?)?;
                        map.serialize_value(&read(&mut value))?;
                    }
                    has_next = input.skip_tag_of(field);
                }
                map.end()
            }
        }
    }
}

/// All values of a list or map.
struct RepeatedValues<'a> {
    message: &'a JsonMessage<'a>,
    field: &'static Field,
    /// The position of the first value.
    input: Cursor<'a>,
    /// The position after the last value, once the values have been written.
    end: Cell<Cursor<'a>>,
}

impl Serialize for RepeatedValues<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { message, field, mut input, ref end } = *self;
        let written = message.value(field, &mut input, WholeField(field, serializer));
        end.set(input);
        written
    }
}

/// Returns the key of a map entry, which is a string in JSON whatever its type.
pub(super) fn key_text<'a, E: Error>(ty: &Type, key: Raw<'a>, buffer: &'a mut itoa::Buffer) -> Result<&'a str, E> {
    match (ty, key) {
        (Type::Bool, Raw::Varint(value)) => Ok(if value == 0 { "false" } else { "true" }),
        _ => ty.decode_integer(key).map_or_else(|| text(key.bytes()), |number| Ok(buffer.format(number))),
    }
}

/// A number of 64 bits. It is a string in JSON, because JavaScript would round a number.
struct StringNumber<I>(I);

impl<I: itoa::Integer + Copy> Serialize for StringNumber<I> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(itoa::Buffer::new().format(self.0))
    }
}

/// A number that is a string in JSON if it is not finite.
struct FloatValue<F>(F);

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

/// A value of an enum, written as its name if it is known.
struct EnumValue<'a> {
    table: &'static EnumTable,
    number: i32,
    options: &'a ProtoOptions,
}

impl Serialize for EnumValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Only 0 is written as `null`, because `null` is read back as 0.
        if self.table.name == "google.protobuf.NullValue" && self.number == 0 {
            return serializer.serialize_unit();
        }
        match self.table.name_of(self.number) {
            Some(name) if !self.options.writes_enum_numbers => serializer.serialize_str(name),
            _ => serializer.serialize_i32(self.number),
        }
    }
}

/// The bytes of a string. They may not be UTF-8, because a message can store a `string` field as bytes.
struct StringValue<'a> {
    field: &'a Field,
    bytes: &'a [u8],
}

impl Serialize for StringValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let text = std::str::from_utf8(self.bytes).map_err(|_| {
            S::Error::custom(format_args!("the string field {} is not UTF-8, so it has no JSON", self.field.name))
        });
        serializer.serialize_str(text?)
    }
}

/// Bytes, which are a base64 string in JSON.
struct BytesValue<'a>(&'a [u8]);

impl Serialize for BytesValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Neither branch allocates memory. Short values are faster if they are encoded in one piece.
        let mut text = [0; 64];
        match STANDARD.encode_slice(self.0, &mut text) {
            Ok(len) => serializer.serialize_str(std::str::from_utf8(&text[..len]).unwrap_or_default()),
            Err(_) => serializer.collect_str(&Base64Display::new(self.0, &STANDARD)),
        }
    }
}
