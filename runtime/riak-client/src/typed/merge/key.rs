//! [`MapKey`]: the key of a map, which is read before it is known whether it is a marker such as `$at`, or a key of the program.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use serde::de::{self, IntoDeserializer, Visitor};
use serde::{Deserialize, Deserializer, forward_to_deserialize_any};

use super::plain_form::{Mismatch, Replay, with_quoted_types};

/// The key of a map, read without knowing its type.
#[derive(PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum MapKey<'de> {
    Text(Cow<'de, str>),
    Bytes(Vec<u8>),
    Unsigned(u64),
    Signed(i64),
    Bool(bool),
}

impl<'de> MapKey<'de> {
    pub(super) fn text(&self) -> Option<&str> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }

    /// Returns a deserializer that has this key.
    pub(super) fn replay<E: de::Error>(self, is_human_readable: bool) -> Replay<KeyDeserializer<'de, E>> {
        Replay::new(KeyDeserializer(self, PhantomData), is_human_readable)
    }

    /// Returns the `K` that is stored as this text, if there is one.
    pub(super) fn parse<K: Deserialize<'de>>(text: &'de str) -> Option<K> {
        K::deserialize(Self::Text(text.into()).replay::<Mismatch>(true)).ok()
    }
}

impl<'de> Deserialize<'de> for MapKey<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(KeyVisitor)
    }
}

struct KeyVisitor;

macro_rules! visit_key {
    ($($method:ident($value:ident: $type:ty) => $key:expr;)*) => {$(
        fn $method<E: de::Error>(self, $value: $type) -> Result<MapKey<'de>, E> {
            Ok($key)
        }
    )*};
}

impl<'de> Visitor<'de> for KeyVisitor {
    type Value = MapKey<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a key that is text, a number or bytes")
    }

    visit_key! {
        visit_borrowed_str(text: &'de str) => MapKey::Text(text.into());
        visit_str(text: &str) => MapKey::Text(text.to_owned().into());
        visit_bytes(bytes: &[u8]) => MapKey::Bytes(bytes.into());
        visit_u64(number: u64) => MapKey::Unsigned(number);
        visit_i64(number: i64) => MapKey::Signed(number);
        visit_bool(value: bool) => MapKey::Bool(value);
    }
}

pub(super) struct KeyDeserializer<'de, E>(MapKey<'de>, PhantomData<E>);

macro_rules! unquote {
    ($($method:ident $visit:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, E> {
            match self.0.text().and_then(|text| text.parse().ok()) {
                Some(value) => visitor.$visit(value),
                None => self.deserialize_any(visitor),
            }
        }
    )*};
}

impl<'de, E: de::Error> Deserializer<'de> for KeyDeserializer<'de, E> {
    type Error = E;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, E> {
        match self.0 {
            MapKey::Text(Cow::Borrowed(text)) => visitor.visit_borrowed_str(text),
            MapKey::Text(Cow::Owned(text)) => visitor.visit_string(text),
            MapKey::Bytes(bytes) => visitor.visit_byte_buf(bytes),
            MapKey::Unsigned(number) => visitor.visit_u64(number),
            MapKey::Signed(number) => visitor.visit_i64(number),
            MapKey::Bool(value) => visitor.visit_bool(value),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, E> {
        match self.0 {
            MapKey::Text(variant) => visitor.visit_enum(variant.into_deserializer()),
            _ => self.deserialize_any(visitor),
        }
    }

    with_quoted_types!(unquote);

    forward_to_deserialize_any! {
        f32 f64 char str string bytes byte_buf option unit unit_struct newtype_struct seq tuple tuple_struct map struct
        identifier ignored_any
    }
}
