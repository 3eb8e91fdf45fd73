//! [`Form`]: reads a value that is stored either plainly, or as a map with stamps, such as `{"$at":5,"$value":"open"}`.
//!
//! Only the start of the value shows which form it has: the first key of a map. A deserializer cannot go back, so
//! [`Replay`] hands the start that was read to the value's type, followed by the rest. `#[serde(untagged)]` would buffer the
//! whole value instead, and lose the errors of its type, keys that are numbers, and the binary forms of CBOR.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{self, DeserializeSeed, IntoDeserializer, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, forward_to_deserialize_any};

#[derive(Serialize)]
#[serde(untagged)]
pub(super) enum Form<T, M> {
    Plain(T),
    Marked(M),
}

/// A struct or enum that is stored in place of a plain value.
pub(super) trait Marked {
    /// The names of its fields or variants. A map that begins with one of them has this type.
    const KEYS: &[&str];
}

impl<'de, T: Deserialize<'de>, M: Marked + Deserialize<'de>> Deserialize<'de> for Form<T, M> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let visitor = FormVisitor { is_human_readable: deserializer.is_human_readable(), form: PhantomData };
        // A field may be absent if it is an `Option`. `serde` allows that only for a type that asks for one.
        let is_optional = visitor.null::<Mismatch>().is_ok();
        if is_optional { deserializer.deserialize_option(visitor) } else { deserializer.deserialize_any(visitor) }
    }
}

struct FormVisitor<T, M> {
    is_human_readable: bool,
    form: PhantomData<Form<T, M>>,
}

impl<'de, T: Deserialize<'de>, M> FormVisitor<T, M> {
    fn plain<D: Deserializer<'de>>(self, value: D) -> Result<Form<T, M>, D::Error> {
        T::deserialize(Replay { value, is_null: false, is_human_readable: self.is_human_readable }).map(Form::Plain)
    }

    fn null<E: de::Error>(&self) -> Result<Form<T, M>, E> {
        let value = ().into_deserializer();
        T::deserialize(Replay { value, is_null: true, is_human_readable: self.is_human_readable }).map(Form::Plain)
    }
}

macro_rules! visit_plain {
    ($($method:ident($type:ty))*) => {$(
        fn $method<E: de::Error>(self, value: $type) -> Result<Self::Value, E> {
            self.plain(value.into_deserializer())
        }
    )*};
}

impl<'de, T: Deserialize<'de>, M: Marked + Deserialize<'de>> Visitor<'de> for FormVisitor<T, M> {
    type Value = Form<T, M>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value, with or without a stamp")
    }

    visit_plain! {
        visit_bool(bool) visit_u64(u64) visit_u128(u128) visit_i64(i64) visit_i128(i128) visit_f32(f32) visit_f64(f64)
        visit_str(&str) visit_string(String) visit_bytes(&[u8])
    }

    fn visit_unit<E: de::Error>(self) -> Result<Self::Value, E> {
        self.null()
    }

    fn visit_none<E: de::Error>(self) -> Result<Self::Value, E> {
        self.null()
    }

    fn visit_some<D: Deserializer<'de>>(self, value: D) -> Result<Self::Value, D::Error> {
        value.deserialize_any(self)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, elements: A) -> Result<Self::Value, A::Error> {
        self.plain(SeqAccessDeserializer::new(elements))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut rest: A) -> Result<Self::Value, A::Error> {
        let first_key: Option<Key<'de>> = rest.next_key()?;
        let is_marked = first_key.as_ref().and_then(Key::text).is_some_and(|key| M::KEYS.contains(&key));
        let next = first_key.map_or(NextKey::End, NextKey::Buffered);
        let map = MapAccessDeserializer::new(ResumedMap { next, rest, is_human_readable: self.is_human_readable });
        if is_marked { M::deserialize(map).map(Form::Marked) } else { self.plain(map) }
    }
}

/// A map whose first key has been read.
struct ResumedMap<'de, A> {
    next: NextKey<'de>,
    rest: A,
    is_human_readable: bool,
}

enum NextKey<'de> {
    Buffered(Key<'de>),
    InRest,
    /// The map is empty, and its end has been read.
    End,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for ResumedMap<'de, A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        if matches!(self.next, NextKey::End) {
            return Ok(None);
        }
        match std::mem::replace(&mut self.next, NextKey::InRest) {
            NextKey::Buffered(key) => seed.deserialize(key.replay(self.is_human_readable)).map(Some),
            _ => self.rest.next_key_seed(seed),
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.rest.next_value_seed(seed)
    }
}

/// Adds what the deserializers in `serde::de::value` lack: the value can be inside an `Option` or a newtype.
pub(super) struct Replay<D> {
    value: D,
    is_null: bool,
    is_human_readable: bool,
}

/// Calls a macro with the methods of `Deserializer` and `Visitor` for the types that JSON quotes in the key of a map.
macro_rules! with_quoted_types {
    ($each:ident) => {
        $each! {
            deserialize_bool visit_bool deserialize_u8 visit_u8 deserialize_u16 visit_u16 deserialize_u32 visit_u32
            deserialize_u64 visit_u64 deserialize_u128 visit_u128 deserialize_i8 visit_i8 deserialize_i16 visit_i16
            deserialize_i32 visit_i32 deserialize_i64 visit_i64 deserialize_i128 visit_i128
        }
    };
}

macro_rules! forward {
    ($($method:ident $visit:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
            self.value.$method(visitor)
        }
    )*};
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Replay<D> {
    type Error = D::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.value.deserialize_any(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        if self.is_null { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &'static str, visitor: V) -> Result<V::Value, D::Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.value.deserialize_enum(name, variants, visitor)
    }

    fn is_human_readable(&self) -> bool {
        self.is_human_readable
    }

    with_quoted_types!(forward);

    forward_to_deserialize_any! {
        f32 f64 char str string bytes byte_buf unit unit_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}

/// The key of a map, read without knowing its type.
pub(super) enum Key<'de> {
    Text(Cow<'de, str>),
    Bytes(Vec<u8>),
    Unsigned(u64),
    Signed(i64),
    Bool(bool),
}

impl<'de> Key<'de> {
    pub(super) fn text(&self) -> Option<&str> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }

    /// Returns a deserializer that has this key.
    pub(super) fn replay<E: de::Error>(self, is_human_readable: bool) -> Replay<KeyDeserializer<'de, E>> {
        Replay { value: KeyDeserializer(self, PhantomData), is_null: false, is_human_readable }
    }

    /// Returns the `K` that is stored as this text, if there is one.
    pub(super) fn parse<K: Deserialize<'de>>(text: &'de str) -> Option<K> {
        K::deserialize(Self::Text(text.into()).replay::<Mismatch>(true)).ok()
    }
}

impl<'de> Deserialize<'de> for Key<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(KeyVisitor)
    }
}

struct KeyVisitor;

macro_rules! visit_key {
    ($($method:ident($value:ident: $type:ty) => $key:expr;)*) => {$(
        fn $method<E: de::Error>(self, $value: $type) -> Result<Key<'de>, E> {
            Ok($key)
        }
    )*};
}

impl<'de> Visitor<'de> for KeyVisitor {
    type Value = Key<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a key that is text, a number or bytes")
    }

    visit_key! {
        visit_borrowed_str(text: &'de str) => Key::Text(text.into());
        visit_str(text: &str) => Key::Text(text.to_owned().into());
        visit_bytes(bytes: &[u8]) => Key::Bytes(bytes.into());
        visit_u64(number: u64) => Key::Unsigned(number);
        visit_i64(number: i64) => Key::Signed(number);
        visit_bool(value: bool) => Key::Bool(value);
    }
}

pub(super) struct KeyDeserializer<'de, E>(Key<'de>, PhantomData<E>);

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
            Key::Text(Cow::Borrowed(text)) => visitor.visit_borrowed_str(text),
            Key::Text(Cow::Owned(text)) => visitor.visit_string(text),
            Key::Bytes(bytes) => visitor.visit_byte_buf(bytes),
            Key::Unsigned(number) => visitor.visit_u64(number),
            Key::Signed(number) => visitor.visit_i64(number),
            Key::Bool(value) => visitor.visit_bool(value),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, E> {
        match self.0 {
            Key::Text(variant) => visitor.visit_enum(variant.into_deserializer()),
            _ => self.deserialize_any(visitor),
        }
    }

    with_quoted_types!(unquote);

    forward_to_deserialize_any! {
        f32 f64 char str string bytes byte_buf option unit unit_struct newtype_struct seq tuple tuple_struct map struct
        identifier ignored_any
    }
}

/// An error without a message, so that trying whether a type reads a value needs no heap allocation.
#[derive(Debug)]
struct Mismatch;

impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the value has another type")
    }
}

impl std::error::Error for Mismatch {}

impl de::Error for Mismatch {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }
}
