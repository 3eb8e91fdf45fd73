//! [`Form`]: reads a value that is stored either plainly, or as a map with stamps, such as `{"$at":5,"$value":"open"}`.
//!
//! Only the start of the value shows which form it has: the first key of a map. A deserializer cannot go back, so
//! [`Replay`] hands the start that was read to the value's type, followed by the rest. `#[serde(untagged)]` would buffer the
//! whole value instead, and lose the errors of its type, keys that are numbers, and the binary forms of CBOR.

use std::any::type_name;
use std::fmt;
use std::marker::PhantomData;

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{self, DeserializeSeed, IntoDeserializer, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, forward_to_deserialize_any};

use super::key::MapKey;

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

/// Reports whether `D` is the deserializer from which `serde`'s derive reads an absent field. To a visitor, that deserializer
/// looks exactly like a stored null, so only its name can tell.
pub(super) fn reads_absent_field<D>() -> bool {
    // Comparing the size first saves nearly all searches.
    size_of::<D>() == size_of::<&str>() && type_name::<D>().contains("::MissingFieldDeserializer<")
}

struct FormVisitor<T, M> {
    is_human_readable: bool,
    form: PhantomData<Form<T, M>>,
}

impl<'de, T: Deserialize<'de>, M> FormVisitor<T, M> {
    fn plain<D: Deserializer<'de>>(self, value: D) -> Result<Form<T, M>, D::Error> {
        T::deserialize(Replay::new(value, self.is_human_readable)).map(Form::Plain)
    }

    fn null<E: de::Error>(&self) -> Result<Form<T, M>, E> {
        let value = ().into_deserializer();
        T::deserialize(Replay { is_null: true, ..Replay::new(value, self.is_human_readable) }).map(Form::Plain)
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
        let first_key: Option<MapKey<'de>> = rest.next_key()?;
        let is_marked = first_key.as_ref().and_then(MapKey::text).is_some_and(|key| M::KEYS.contains(&key));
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
    Buffered(MapKey<'de>),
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

impl<D> Replay<D> {
    pub(super) fn new(value: D, is_human_readable: bool) -> Self {
        Self { value, is_null: false, is_human_readable }
    }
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

pub(super) use with_quoted_types;

/// Passes on the type that is asked for, because a [`MapKey`] needs it to remove the quotes.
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

/// An error without a message, so that trying whether a type reads a value needs no heap allocation.
#[derive(Debug)]
pub(super) struct Mismatch;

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
