//! [`Json`]: a JSON value in memory. A `google.protobuf.Any` is first read into a [`Json`], because its `@type` may
//! come last.

use std::{fmt, iter};

use serde::de::value::{Error as ValueError, MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeSeed, Deserializer, Error, IntoDeserializer, MapAccess, SeqAccess, Visitor};
use serde::forward_to_deserialize_any;

use crate::table::{MAX_DEPTH, too_deep_error};

/// The entries of an object.
pub(super) type Object = Vec<(String, Json)>;

/// Any JSON.
#[derive(Debug)]
pub(super) enum Json {
    Null,
    Bool(bool),
    Signed(i64),
    Unsigned(u64),
    Float(f64),
    Text(String),
    List(Vec<Json>),
    Object(Object),
}

/// Reads all entries of an object.
pub(super) fn read_object<'de, A: MapAccess<'de>>(map: A) -> Result<Object, A::Error> {
    // Each message takes at most two levels: its object, and a list or a map in it.
    AnyJson { levels_left: 2 * (MAX_DEPTH + 1) }.entries(map)
}

/// Returns the digits of a number, if `entries` is the object that `serde_json` passes for a number where a crate of
/// the program enables its feature `arbitrary_precision`.
pub(super) fn as_number(entries: &[(String, Json)]) -> Option<&str> {
    match entries {
        [(name, Json::Text(number))] if name == "$serde_json::private::Number" => Some(number),
        _ => None,
    }
}

/// Reads a [`Json`]. It limits the depth itself, because not every deserializer does.
#[derive(Clone, Copy)]
struct AnyJson {
    levels_left: usize,
}

impl AnyJson {
    fn nested<E: Error>(self) -> Result<Self, E> {
        Ok(Self { levels_left: self.levels_left.checked_sub(1).ok_or_else(|| E::custom(too_deep_error()))? })
    }

    fn entries<'de, A: MapAccess<'de>>(self, mut map: A) -> Result<Object, A::Error> {
        let (value, mut entries) = (self.nested()?, Vec::new());
        while let Some(name) = map.next_key()? {
            entries.push((name, map.next_value_seed(value)?));
        }
        Ok(entries)
    }
}

impl<'de> DeserializeSeed<'de> for AnyJson {
    type Value = Json;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Json, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for AnyJson {
    type Value = Json;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any JSON")
    }

    fn visit_unit<E: Error>(self) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_none<E: Error>(self) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Json, E> {
        Ok(Json::Bool(value))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Json, E> {
        Ok(Json::Signed(value))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Json, E> {
        Ok(Json::Unsigned(value))
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<Json, E> {
        Ok(Json::Float(value))
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<Json, E> {
        Ok(Json::Text(value.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Json, A::Error> {
        let element = self.nested()?;
        iter::from_fn(|| list.next_element_seed(element).transpose()).collect::<Result<_, _>>().map(Json::List)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Json, A::Error> {
        self.entries(map).map(Json::Object)
    }
}

impl IntoDeserializer<'_> for Json {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// Deserializes another type from the value in memory.
impl<'de> Deserializer<'de> for Json {
    type Error = ValueError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ValueError> {
        match self {
            Self::Null => visitor.visit_unit(),
            Self::Bool(value) => visitor.visit_bool(value),
            Self::Signed(value) => visitor.visit_i64(value),
            Self::Unsigned(value) => visitor.visit_u64(value),
            Self::Float(value) => visitor.visit_f64(value),
            Self::Text(value) => visitor.visit_string(value),
            Self::List(values) => visitor.visit_seq(SeqDeserializer::new(values.into_iter())),
            Self::Object(entries) => visitor.visit_map(MapDeserializer::new(entries.into_iter())),
        }
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map struct enum identifier ignored_any
    }
}
