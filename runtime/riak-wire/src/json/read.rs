//! Reads JSON into the binary form of a message.
//!
//! Invariant: a field is written to the binary form only once, because decoding would merge several occurrences. In
//! JSON, two values for one name, or for two members of a oneof, are errors.

use std::fmt;
use std::mem::take;

use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::{DecodeError, Engine as _, alphabet};
use serde::Deserializer;
use serde::de::value::{Error as ValueError, SeqAccessDeserializer};
use serde::de::{DeserializeSeed, Error, IgnoredAny, IntoDeserializer, MapAccess, SeqAccess, Unexpected, Visitor};

use super::any::{Json, as_number, object};
use super::write::key_text;
use super::{MISSING_ENUM_TABLE, number, paths, time};
use crate::Message as _;
use crate::table::{
    BinaryBuilder, Count, Cursor, EnumTable, Field, FromWire, MessageReader, Raw, SlotSet, SpecialJson, Table, Type,
    ValueOutcome, put, put_value, put_varint,
};
use crate::wire::END_GROUP;

impl<'de, M: FromWire> DeserializeSeed<'de> for MessageReader<'_, M> {
    type Value = M;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<M, D::Error> {
        let (table, mut builder) = (M::Message::TABLE, BinaryBuilder::new::<M::Message>(self.options));
        MessageSeed { table, builder: &mut builder }.deserialize(deserializer)?;
        match builder.outcome {
            ValueOutcome::Written => M::from_wire(builder.bytes).map_err(D::Error::custom),
            ValueOutcome::Null | ValueOutcome::Skipped => Err(null_error(&builder)),
        }
    }
}

/// Returns the error for `null` where a value is required.
fn null_error<E: Error>(builder: &BinaryBuilder<'_>) -> E {
    E::invalid_type(Unexpected::Unit, &&*format!("a value for {builder}"))
}

/// Returns a value as an error describes it.
fn quoted<'v>(builder: &BinaryBuilder<'_>, value: Unexpected<'v>) -> Unexpected<'v> {
    match value {
        _ if !builder.is_in_secret => value,
        Unexpected::Str(_) => Unexpected::Other("a secret string"),
        Unexpected::Bool(_) => Unexpected::Other("a secret boolean"),
        Unexpected::Signed(_) | Unexpected::Unsigned(_) | Unexpected::Float(_) => Unexpected::Other("a secret number"),
        _ => value,
    }
}

/// Reads the fields of a message.
struct MessageSeed<'t, 'o> {
    table: &'static Table,
    builder: &'t mut BinaryBuilder<'o>,
}

impl<'de> DeserializeSeed<'de> for MessageSeed<'_, '_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        let Self { table, builder } = self;
        builder.check(table).map_err(D::Error::custom)?;
        builder.message_with_types(table, |builder| match (table.special, table.fields) {
            (Some(SpecialJson::OnlyField), [field, ..]) => FieldSeed { field, builder }.deserialize(deserializer),
            _ => deserializer.deserialize_any(MessageSeed { table, builder }),
        })
    }
}

impl<'de> Visitor<'de> for MessageSeed<'_, '_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let expected = match self.table.special {
            Some(SpecialJson::Timestamp) => "a time such as \"1970-01-01T00:00:00Z\"",
            Some(SpecialJson::Duration) => "a duration such as \"1.5s\"",
            Some(SpecialJson::FieldMask) => "paths such as \"user.displayName,photo\"",
            _ => "an object",
        };
        write!(f, "{expected} for {}", self.builder)
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        if self.table.special == Some(SpecialJson::Value) {
            put(1, Raw::Varint(0), &mut self.builder.bytes);
        } else {
            self.builder.outcome = ValueOutcome::Null;
        }
        Ok(())
    }

    fn visit_none<E: Error>(self) -> Result<(), E> {
        self.visit_unit()
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<(), E> {
        self.value(4, value.into_deserializer(), Unexpected::Bool(value))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<(), E> {
        self.value(2, value.into_deserializer(), Unexpected::Signed(value))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        self.value(2, value.into_deserializer(), Unexpected::Unsigned(value))
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<(), E> {
        self.value(2, value.into_deserializer(), Unexpected::Float(value))
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<(), E> {
        let time = match self.table.special {
            Some(SpecialJson::Timestamp) => time::parse_timestamp(value),
            Some(SpecialJson::Duration) => time::parse_duration(value),
            Some(SpecialJson::FieldMask) => {
                for path in value.split(',').filter(|_| !value.is_empty()) {
                    let path = paths::from_json(path);
                    let path =
                        path.ok_or_else(|| E::invalid_value(quoted(self.builder, Unexpected::Str(value)), &self))?;
                    put(1, Raw::Delimited(path.as_bytes()), &mut self.builder.bytes);
                }
                return Ok(());
            }
            _ => return self.value(3, value.into_deserializer(), Unexpected::Str(value)),
        };
        let (seconds, nanos) =
            time.ok_or_else(|| E::invalid_value(quoted(self.builder, Unexpected::Str(value)), &self))?;
        put(1, Raw::Varint(seconds.cast_unsigned()), &mut self.builder.bytes);
        put(2, Raw::Varint(i64::from(nanos).cast_unsigned()), &mut self.builder.bytes);
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<(), A::Error> {
        self.value(6, SeqAccessDeserializer::new(list), Unexpected::Seq)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<(), A::Error> {
        match self.table.special {
            None => self.object(map),
            Some(SpecialJson::Any) => self.any(map),
            _ => {
                let entries = object(map)?;
                match as_number(&entries) {
                    Some(number) => self.value(2, number.into_deserializer(), Unexpected::Other("number")),
                    None => self.value(5, Json::Object(entries), Unexpected::Map).map_err(A::Error::custom),
                }
            }
        }
    }
}

impl MessageSeed<'_, '_> {
    /// Reads a value that is not an object. Only a `google.protobuf.Value` accepts such values. It stores the value in
    /// its field with this number.
    fn value<'de, D: Deserializer<'de>>(
        self,
        number: u32,
        deserializer: D,
        unexpected: Unexpected<'_>,
    ) -> Result<(), D::Error> {
        match self.table.by_number(number) {
            Some((_, field)) if self.table.special == Some(SpecialJson::Value) => {
                FieldSeed { field, builder: self.builder }.deserialize(deserializer)
            }
            _ => Err(D::Error::invalid_type(quoted(self.builder, unexpected), &self)),
        }
    }

    fn object<'de, A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let Self { table, builder } = self;
        let (mut seen, mut next, mut found, outer) = (SlotSet::default(), 0, None, builder.current);
        let is_message_secret = builder.is_in_secret;
        while let Some(()) = map.next_key_seed(NameSeed(|name: &str| {
            found = builder.registry.by_json_name(table, name, next);
            if found.is_some() || builder.options.skips_unknown {
                Ok(())
            } else {
                Err(ValueError::custom(table.unknown_field_error(name)))
            }
        }))? {
            let Some((slot, field)) = found else {
                map.next_value::<IgnoredAny>()?;
                continue;
            };
            next = slot + 1;
            builder.current = (table, Some(field));
            builder.is_in_secret = is_message_secret || field.secret;
            if table.has_slot(slot) {
                map.next_value_seed(FieldSeed { field, builder })?;
            } else {
                builder.extension(|builder| map.next_value_seed(FieldSeed { field, builder }))?;
            }
            if take(&mut builder.outcome) == ValueOutcome::Written && !seen.insert(slot) {
                return Err(A::Error::custom(table.set_twice_error(slot, field)));
            }
        }
        (builder.current, builder.is_in_secret) = (outer, is_message_secret);
        Ok(())
    }

    /// Reads an `Any`, whose `@type` may come last.
    fn any<'de, A: MapAccess<'de>>(self, map: A) -> Result<(), A::Error> {
        let (mut entries, builder) = (object(map)?, self.builder);
        let error = |fault: &str| A::Error::custom(builder.error_text(fault));
        let Some(index) = entries.iter().position(|(name, _)| name == "@type") else {
            return if entries.is_empty() { Ok(()) } else { Err(error("an `Any` has no \"@type\"")) };
        };
        let (_, Json::Text(url)) = entries.remove(index) else {
            return Err(error("the \"@type\" of an `Any` is no text"));
        };
        let table = builder.registry.packed_table(&url).map_err(|fault| error(&fault))?;
        let json = match (table.special, <[_; 1]>::try_from(entries)) {
            (Some(_), Ok([(name, value)])) if name == "value" => value,
            // Go writes a `value` for this message, too.
            (None, Ok([(name, value)])) if name == "value" && table.name == "google.protobuf.Empty" => value,
            (None, Ok([entry])) => Json::Object(vec![entry]),
            (None, Err(entries)) => Json::Object(entries),
            _ => return Err(error(&format!("an `Any` with a {} has a \"value\" and nothing else", table.name))),
        };
        builder.any(&url, |builder| MessageSeed { table, builder }.deserialize(json)).map_err(A::Error::custom)
    }
}

/// Deserializes the name of a field, or the key of a map entry, and passes it to a function.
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

/// Reads the value of a field: a single value with its tag, a list or a map.
struct FieldSeed<'t, 'o> {
    field: &'t Field,
    builder: &'t mut BinaryBuilder<'o>,
}

impl<'de> DeserializeSeed<'de> for FieldSeed<'_, '_> {
    type Value = ();

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        let Self { field, builder } = self;
        let start = builder.bytes.len();
        match field.ty {
            Type::Message(table) if !field.is_repeated() => {
                builder.delimited(field.number, |builder| {
                    MessageSeed { table: table(), builder }.deserialize(deserializer)
                })?;
            }
            Type::Group(table) if !field.is_repeated() => {
                builder.tag(field.number, crate::wire::GROUP);
                MessageSeed { table: table(), builder }.deserialize(deserializer)?;
                builder.tag(field.number, END_GROUP);
            }
            _ => return deserializer.deserialize_any(Self { field, builder }),
        }
        if builder.outcome != ValueOutcome::Written {
            builder.bytes.truncate(start);
        }
        Ok(())
    }
}

impl FieldSeed<'_, '_> {
    #[inline(always)]
    #[expect(clippy::unnecessary_wraps, reason = "visitors return it")]
    fn write<E>(self, raw: Raw<'_>) -> Result<(), E> {
        // The values of a packed run have no tags.
        if self.field.tag > 0 {
            put_varint(self.field.tag.into(), &mut self.builder.bytes);
        }
        put_value(raw, &mut self.builder.bytes);
        Ok(())
    }

    #[inline(always)]
    fn number<E: Error>(self, read: impl Fn(Type) -> Option<Raw<'static>>, found: Unexpected<'_>) -> Result<(), E> {
        match read(self.field.ty) {
            Some(raw) if !self.field.is_repeated() => {
                if self.field.ty.knows(raw) {
                    self.write(raw)
                } else {
                    self.undeclared_value(found)
                }
            }
            _ => Err(E::invalid_value(quoted(self.builder, found), &self)),
        }
    }

    fn name<E: Error>(self, table: &EnumTable, name: &str) -> Result<(), E> {
        if let Some(number) = table.number_of(name) {
            return self.write(Raw::Varint(i64::from(number).cast_unsigned()));
        }
        if number::is_json_number(name) {
            return self.number(|ty| number::parse(ty, name), Unexpected::Str(name));
        }
        // Without a table, the enum may well declare the name, so `ignore_unknown` must not skip it.
        if table.name.is_empty() {
            return Err(E::custom(self.builder.error_text(MISSING_ENUM_TABLE)));
        }
        self.undeclared_value(Unexpected::Str(name))
    }

    /// Skips or rejects a name that the field's enum does not declare, or a number that its closed enum does not.
    #[cold]
    fn undeclared_value<E: Error>(self, found: Unexpected<'_>) -> Result<(), E> {
        if self.builder.options.skips_unknown {
            self.builder.outcome = ValueOutcome::Skipped;
            return Ok(());
        }
        Err(E::invalid_value(quoted(self.builder, found), &self))
    }

    fn entries<'de, A: MapAccess<'de>>(self, key: Type, mut map: A) -> Result<(), A::Error> {
        let (key, value) = (&Field::new(1, "key", key), &Field::new(2, self.field.name, self.field.ty));
        let first = self.builder.bytes.len();
        loop {
            let start = self.builder.bytes.len();
            let is_end = self.builder.delimited(self.field.number, |builder| {
                let write = |name: &str| {
                    let value = FieldSeed { field: key, builder };
                    match (key.ty, name) {
                        (Type::Bool, "true" | "false") => value.visit_bool(name == "true"),
                        _ => value.visit_str(name),
                    }
                };
                if map.next_key_seed(NameSeed(write))?.is_none() {
                    return Ok(true);
                }
                map.next_value_seed(FieldSeed { field: value, builder }).map(|()| false)
            })?;
            let outcome = take(&mut self.builder.outcome);
            if outcome == ValueOutcome::Null {
                return Err(null_error(self.builder));
            }
            if is_end || outcome == ValueOutcome::Skipped {
                self.builder.bytes.truncate(start);
            }
            if is_end {
                return check_keys(key.ty, self.builder, first);
            }
        }
    }
}

impl<'de> Visitor<'de> for FieldSeed<'_, '_> {
    type Value = ();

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

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        match self.field.ty {
            Type::Enum(table) if table.name == "google.protobuf.NullValue" && !self.field.is_repeated() => {
                self.write(Raw::Varint(0))
            }
            _ => {
                self.builder.outcome = ValueOutcome::Null;
                Ok(())
            }
        }
    }

    fn visit_none<E: Error>(self) -> Result<(), E> {
        self.visit_unit()
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<(), E> {
        self.number(|ty| matches!(ty, Type::Bool).then_some(Raw::Varint(value.into())), Unexpected::Bool(value))
    }

    #[inline]
    fn visit_i64<E: Error>(self, value: i64) -> Result<(), E> {
        self.number(|ty| ty.encode_integer(value.into()), Unexpected::Signed(value))
    }

    #[inline]
    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        self.number(|ty| ty.encode_integer(value.into()), Unexpected::Unsigned(value))
    }

    #[inline]
    fn visit_f64<E: Error>(self, value: f64) -> Result<(), E> {
        self.number(|ty| ty.encode_float(value), Unexpected::Float(value))
    }

    #[inline]
    fn visit_str<E: Error>(self, value: &str) -> Result<(), E> {
        match self.field.ty {
            _ if self.field.is_repeated() => Err(E::invalid_type(quoted(self.builder, Unexpected::Str(value)), &self)),
            Type::String => self.write(Raw::Delimited(value.as_bytes())),
            Type::Bytes => {
                let bytes = &mut self.builder.bytes;
                put_varint(self.field.tag.into(), bytes);
                // Four characters encode three bytes, so the length is known before the text is decoded.
                let padding = value.bytes().rev().take_while(|letter| *letter == b'=').count();
                put_varint((value.len() - padding) as u64 * 3 / 4, bytes);
                base64(value, bytes).map_err(|_| E::invalid_value(quoted(self.builder, Unexpected::Str(value)), &self))
            }
            Type::Enum(table) => self.name(table, value),
            _ => self.number(|ty| number::parse(ty, value), Unexpected::Str(value)),
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        let Self { field, builder } = self;
        let mut read = |tag, builder: &mut BinaryBuilder<'_>| {
            let element = &Field { count: Count::Single, tag, ..*field };
            while list.next_element_seed(FieldSeed { field: element, builder })?.is_some() {
                if take(&mut builder.outcome) == ValueOutcome::Null {
                    return Err(null_error(builder));
                }
            }
            Ok(())
        };
        match field.count {
            Count::Repeated => read(field.tag, builder),
            Count::Packed => builder.delimited(field.number, |builder| read(0, builder)),
            _ => Err(A::Error::invalid_type(Unexpected::Seq, &FieldSeed { field, builder })),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<(), A::Error> {
        if let Count::Map(key) = self.field.count {
            return self.entries(*key, map);
        }
        let entries = object(map)?;
        self.number(|ty| number::parse(ty, as_number(&entries)?), Unexpected::Map)
    }
}

/// Fails if two entries of a map have the same key. The entries start at `first` in the binary form.
fn check_keys<E: Error>(ty: Type, builder: &BinaryBuilder<'_>, first: usize) -> Result<(), E> {
    let (mut entries, mut keys) = (Cursor { rest: &builder.bytes[first..] }, Vec::new());
    while let Ok(Some((_, entry))) = entries.field() {
        // Skips the tag of the key, which has one byte.
        keys.extend(Cursor { rest: &entry.bytes()[1..] }.value(ty.wire_type()));
    }
    keys.sort_unstable();
    let Some(pair) = keys.windows(2).find(|pair| pair[0] == pair[1]) else { return Ok(()) };
    if builder.is_in_secret {
        return Err(E::custom(builder.error_text("a secret key comes twice")));
    }
    let mut buffer = itoa::Buffer::new();
    let key = key_text::<ValueError>(&ty, pair[0], &mut buffer).map_err(E::custom)?;
    Err(E::custom(builder.error_text(&format!("the key {key:?} comes twice"))))
}

/// Decodes base64 in either alphabet, with or without padding, and appends the result to `bytes`.
fn base64(text: &str, bytes: &mut Vec<u8>) -> Result<(), DecodeError> {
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
