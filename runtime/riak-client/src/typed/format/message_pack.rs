//! [`MessagePack`]: the format, and the deserializer for one item of it.
//!
//! Invariant: a type that `rmp-serde` reads correctly gets the same value here, so that stored values stay readable.
//! `tests/formats/libraries.rs` compares the calls that a visitor gets from both.

use riak_runtime::Blob;
use rmp::Marker;
use serde::de::value::Error;
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, Error as _, IgnoredAny, SeqAccess, VariantAccess, Visitor,
};
use serde::ser::Serialize;

use super::cursor::{
    self, Byte, Length, Syntax, check_f32_range, not_one_variant, out_of_range, truncated, unread_data,
    unread_elements, visit_each_byte,
};
use super::item::Notation;
use super::{Format, ValueFault, explain, is_one_of, locate, read_back, undeclared};

/// `MessagePack`, by `serde`: `application/vnd.msgpack`. Structs are maps with the names of their fields, so that other
/// programs can read them, and fields can be added.
///
/// Bytes after the value are an error. So are elements, entries, bytes or the data of a variant that the type leaves
/// unread, such as the 3 of `[1, 2, 3]` for a `(u8, u8)`, because an update would drop them.
///
/// `MessagePack` has no integers of 128 bits, so they are stored as 16 bytes, without a sign. Do not change a field between
/// `u128` and `i128`: a negative `i128` has the same bytes as a `u128` from 2^127 on.
///
/// Arrays and maps can be nested 127 levels deep. Enums can be nested deeper, up to 1,024 levels. The arrays and maps in
/// an enum can count toward that limit. In a debug build, hundreds of levels can need more than the 2 MiB of stack that a
/// thread has by default.
#[derive(Clone, Copy, Debug)]
pub struct MessagePack;

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> Format<T> for MessagePack {
    const CONTENT_TYPE: &'static str = "application/vnd.msgpack";

    fn reads(media_type: &str) -> bool {
        is_one_of(media_type, &["application/vnd.msgpack", "application/msgpack", "application/x-msgpack"])
    }

    fn encode(value: &T) -> Result<Blob, ValueFault> {
        read_back::check::<Self, T>(value, Self::encode_unchecked(value)?, Notation::MessagePack)
    }

    fn trace(value: &T) -> Result<u64, ValueFault> {
        read_back::trace(value, Notation::MessagePack)
    }

    fn encode_unchecked(value: &T) -> Result<Blob, ValueFault> {
        undeclared::report_outline(value, Notation::MessagePack);
        rmp_serde::to_vec_named(value).map(Blob::from).map_err(|error| {
            let mut serializer = rmp_serde::Serializer::new(std::io::sink()).with_struct_map();
            explain(locate(serde_path_to_error::serialize(value, &mut serializer)), error)
        })
    }

    fn decode(bytes: &Blob) -> Result<T, ValueFault> {
        cursor::decode(bytes, MessagePackSyntax { enum_depth: 0 })
    }
}

/// How many levels an enum may have, including those of its data. The lower [`Syntax::MAX_DEPTH`] applies only to arrays and
/// maps, because programs have stored enums with hundreds of levels.
const MAX_TOTAL_DEPTH: u16 = 1024;

/// How many enums are entered before [`MAX_TOTAL_DEPTH`] is checked, so that ordinary values do not pay for the check.
const UNCHECKED_ENUM_DEPTH: u16 = 127;

#[derive(Clone, Copy)]
struct MessagePackSyntax {
    /// The number of enums around the current item.
    enum_depth: u16,
}

type MessagePackCursor<'de> = cursor::Cursor<'de, MessagePackSyntax>;

impl Syntax for MessagePackSyntax {
    const MAX_DEPTH: u16 = 127;
    const NOTATION: Notation = Notation::MessagePack;

    #[inline]
    fn deserializer<'de>(cursor: &mut MessagePackCursor<'de>) -> impl Deserializer<'de, Error = Error> {
        cursor
    }

    fn skip(cursor: &mut MessagePackCursor<'_>) -> Result<(), Error> {
        let marker = cursor.marker()?;
        let inner = match marker {
            Marker::FixArray(_) | Marker::Array16 | Marker::Array32 => cursor.enter_array(marker),
            Marker::FixMap(_) | Marker::Map16 | Marker::Map32 => cursor.enter_map(marker),
            _ => return cursor.visit_scalar(marker, IgnoredAny).map(drop),
        };
        cursor.leave(&mut inner?)
    }
}

impl<'de> MessagePackCursor<'de> {
    #[inline]
    fn marker(&self) -> Result<Marker, Error> {
        self.bytes().first().map(|&byte| Marker::from_u8(byte)).ok_or_else(truncated)
    }

    /// Returns the `N` bytes after the marker, and the bytes after those.
    #[inline]
    fn after_marker<const N: usize>(&self) -> Result<([u8; N], &'de [u8]), Error> {
        let (bytes, rest) = self.bytes().get(1..).and_then(<[u8]>::split_first_chunk).ok_or_else(truncated)?;
        Ok((*bytes, rest))
    }

    /// Consumes an item that has `N` bytes after its marker, and returns them.
    #[inline]
    fn take<const N: usize>(&mut self) -> Result<[u8; N], Error> {
        let (bytes, rest) = self.after_marker()?;
        self.consume(rest);
        Ok(bytes)
    }

    /// Returns the length in the header of a string, an array or a map, and the bytes after that header.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn length(&self, marker: Marker) -> Result<(usize, &'de [u8]), Error> {
        match marker {
            Marker::FixStr(len) | Marker::FixArray(len) | Marker::FixMap(len) => {
                self.after_marker().map(|([], body)| (len.into(), body))
            }
            Marker::Str8 | Marker::Bin8 => self.after_marker().map(|([len], body)| (len.into(), body)),
            Marker::Str16 | Marker::Bin16 | Marker::Array16 | Marker::Map16 => {
                self.after_marker().map(|(len, body)| (u16::from_be_bytes(len).into(), body))
            }
            _ => self.after_marker().map(|(len, body)| (u32::from_be_bytes(len) as usize, body)),
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn take_string(&mut self, marker: Marker) -> Result<&'de [u8], Error> {
        let (len, body) = self.length(marker)?;
        self.consume_string(body, len)
    }

    fn skip_extension(&mut self) -> Result<(), Error> {
        let mut body = self.bytes();
        let header = rmp::decode::read_ext_meta(&mut body).map_err(|_| truncated())?;
        self.consume_string(body, header.size as usize).map(drop)
    }

    /// Fails if the type has not asked for all items, such as the 3 of `[1, 2, 3]` for a `(u8, u8)`.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn leave_at_end(&mut self, inner: &mut Self) -> Result<(), Error> {
        if inner.items_left() != Some(0) {
            return Err(unread_elements());
        }
        self.leave(inner)
    }

    #[inline]
    fn visit_array<V: Visitor<'de>>(&mut self, marker: Marker, visitor: V) -> Result<V::Value, Error> {
        let mut inner = self.enter_array(marker)?;
        let value = visitor.visit_seq(&mut inner);
        if value.is_ok() {
            self.leave_at_end(&mut inner)?;
        }
        value
    }

    #[inline]
    fn visit_map<V: Visitor<'de>>(&mut self, marker: Marker, visitor: V) -> Result<V::Value, Error> {
        let mut inner = self.enter_map(marker)?;
        let value = visitor.visit_map(&mut inner);
        if value.is_ok() {
            self.leave_at_end(&mut inner)?;
        }
        value
    }

    /// Visits an item that is neither an array nor a map.
    #[inline]
    fn visit_scalar<V: Visitor<'de>>(&mut self, marker: Marker, visitor: V) -> Result<V::Value, Error> {
        match marker {
            Marker::FixStr(_) | Marker::Str8 | Marker::Str16 | Marker::Str32 => {
                visit_text(self.take_string(marker)?, visitor)
            }
            Marker::Bin8 | Marker::Bin16 | Marker::Bin32 => visitor.visit_borrowed_bytes(self.take_string(marker)?),
            Marker::FixExt1
            | Marker::FixExt2
            | Marker::FixExt4
            | Marker::FixExt8
            | Marker::FixExt16
            | Marker::Ext8
            | Marker::Ext16
            | Marker::Ext32 => {
                let item = self.bytes();
                self.skip_extension()?;
                visit_extension(item, visitor)
            }
            _ => self.visit_primitive(visitor),
        }
    }

    /// Visits a number, a boolean or nil.
    #[inline]
    fn visit_primitive<V: Visitor<'de>>(&mut self, visitor: V) -> Result<V::Value, Error> {
        match self.marker()? {
            Marker::Null => self.take().and_then(|[]| visitor.visit_unit()),
            Marker::True => self.take().and_then(|[]| visitor.visit_bool(true)),
            Marker::False => self.take().and_then(|[]| visitor.visit_bool(false)),
            Marker::FixPos(number) => self.take().and_then(|[]| visitor.visit_u8(number)),
            Marker::FixNeg(number) => self.take().and_then(|[]| visitor.visit_i8(number)),
            Marker::U8 => visitor.visit_u8(u8::from_be_bytes(self.take()?)),
            Marker::U16 => visitor.visit_u16(u16::from_be_bytes(self.take()?)),
            Marker::U32 => visitor.visit_u32(u32::from_be_bytes(self.take()?)),
            Marker::U64 => visitor.visit_u64(u64::from_be_bytes(self.take()?)),
            Marker::I8 => visitor.visit_i8(i8::from_be_bytes(self.take()?)),
            Marker::I16 => visitor.visit_i16(i16::from_be_bytes(self.take()?)),
            Marker::I32 => visitor.visit_i32(i32::from_be_bytes(self.take()?)),
            Marker::I64 => visitor.visit_i64(i64::from_be_bytes(self.take()?)),
            Marker::F32 => visitor.visit_f32(f32::from_be_bytes(self.take()?)),
            Marker::F64 => visitor.visit_f64(f64::from_be_bytes(self.take()?)),
            marker => Err(wrong_marker(marker)),
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn enter_array(&self, marker: Marker) -> Result<Self, Error> {
        let (len, body) = self.length(marker)?;
        self.enter(body, Length::Items(len))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn enter_map(&self, marker: Marker) -> Result<Self, Error> {
        let (len, body) = self.length(marker)?;
        self.enter(body, Length::of_map(len))
    }

    /// Enters an enum, which is either the name of a variant, or a map from that name to the variant's data.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn enter_enum(&self) -> Result<Self, Error> {
        let marker = self.marker()?;
        if !matches!(marker, Marker::FixMap(_) | Marker::Map16 | Marker::Map32) {
            return Ok(self.enter_without_depth_limit(self.bytes(), Length::Items(1)));
        }
        let (1, body) = self.length(marker)? else { return Err(not_one_variant()) };
        // One check covers all deeper enums.
        if self.syntax.enum_depth == UNCHECKED_ENUM_DEPTH {
            self.check_total_depth()?;
        }
        let mut inner = self.enter_without_depth_limit(body, Length::of_map(1));
        inner.syntax.enum_depth += 1;
        Ok(inner)
    }

    /// Fails if anything in the current item is deeper than [`MAX_TOTAL_DEPTH`]. This skips the item with a copy of the
    /// cursor, which takes little stack. Decoding an enum with many variants could overflow the stack before the limit.
    #[cold]
    fn check_total_depth(&self) -> Result<(), Error> {
        let mut copy = self.clone();
        copy.levels_left = MAX_TOTAL_DEPTH - self.syntax.enum_depth;
        MessagePackSyntax::skip(&mut copy)
    }
}

#[cfg_attr(not(debug_assertions), inline(always))]
fn visit_text<'de, V: Visitor<'de>>(bytes: &'de [u8], visitor: V) -> Result<V::Value, Error> {
    match std::str::from_utf8(bytes) {
        Ok(text) => visitor.visit_borrowed_str(text),
        // Early versions of the format had no other type for bytes.
        Err(error) => visitor.visit_borrowed_bytes(bytes).map_err(|_: Error| Error::custom(error)),
    }
}

/// Lets `rmp-serde` read an item of an extension type, such as a timestamp.
fn visit_extension<'de, V: Visitor<'de>>(item: &'de [u8], visitor: V) -> Result<V::Value, Error> {
    let mut deserializer = rmp_serde::Deserializer::from_read_ref(item);
    deserializer.deserialize_newtype_struct(rmp_serde::MSGPACK_EXT_STRUCT_NAME, visitor).map_err(Error::custom)
}

#[cold]
fn wrong_marker(marker: Marker) -> Error {
    Error::custom(rmp_serde::decode::Error::TypeMismatch(marker))
}

macro_rules! deserialize_primitives {
    ($($method:ident)+) => {$(
        #[inline]
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.visit_primitive(visitor)
        }
    )+};
}

/// The methods that pass an item to `rmp-serde` need not consume it, because the cursor skips an unread item.
impl<'de> Deserializer<'de> for &mut MessagePackCursor<'de> {
    type Error = Error;

    deserialize_primitives! {
        deserialize_bool
        deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64
    }

    serde::forward_to_deserialize_any! { char bytes byte_buf unit map ignored_any }

    #[inline]
    fn deserialize_f32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.bytes().first() == Some(&Marker::F64.to_u8()) {
            return visitor.visit_f64(check_f32_range(f64::from_be_bytes(self.take()?))?);
        }
        self.visit_primitive(visitor)
    }

    // Long arrays of floats are read faster without the match on all markers.
    #[inline]
    fn deserialize_f64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.bytes().first() == Some(&Marker::F64.to_u8()) {
            return visitor.visit_f64(f64::from_be_bytes(self.take()?));
        }
        self.visit_primitive(visitor)
    }

    #[inline]
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.marker()? {
            marker @ (Marker::FixArray(_) | Marker::Array16 | Marker::Array32) => self.visit_array(marker, visitor),
            marker @ (Marker::FixMap(_) | Marker::Map16 | Marker::Map32) => self.visit_map(marker, visitor),
            marker => self.visit_scalar(marker, visitor),
        }
    }

    #[inline]
    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        // Most strings are short, and this is faster than matching all markers.
        match self.marker()? {
            marker @ Marker::FixStr(_) => visit_text(self.take_string(marker)?, visitor),
            _ => self.deserialize_any(visitor),
        }
    }

    #[inline]
    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_str(visitor)
    }

    #[inline]
    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_str(visitor)
    }

    fn deserialize_u128<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        // `rmp-serde` would convert a negative integer to a large one.
        if rmp::decode::read_int::<i64, _>(&mut self.bytes()).is_ok_and(i64::is_negative) {
            return Err(out_of_range("u128"));
        }
        visitor.visit_u128(rmp_serde::from_slice(self.bytes()).map_err(Error::custom)?)
    }

    fn deserialize_i128<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_i128(rmp_serde::from_slice(self.bytes()).map_err(Error::custom)?)
    }

    #[inline]
    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.marker()? {
            Marker::Null => self.take().and_then(|[]| visitor.visit_none()),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        match self.marker()? {
            Marker::FixArray(0) => self.take().and_then(|[]| visitor.visit_unit()),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, name: &str, visitor: V) -> Result<V::Value, Error> {
        match name {
            rmp_serde::MSGPACK_EXT_STRUCT_NAME => visit_extension(self.bytes(), visitor),
            _ => visitor.visit_newtype_struct(self),
        }
    }

    /// Like `deserialize_any`, except that bytes are a sequence. Structs use it too, and can be arrays or maps.
    #[inline]
    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.marker()? {
            marker @ (Marker::FixArray(_) | Marker::Array16 | Marker::Array32) => self.visit_array(marker, visitor),
            marker @ (Marker::FixMap(_) | Marker::Map16 | Marker::Map32) => self.visit_map(marker, visitor),
            marker @ (Marker::Bin8 | Marker::Bin16 | Marker::Bin32) => {
                visit_each_byte(self.take_string(marker)?, Byte, visitor)
            }
            marker => self.visit_scalar(marker, visitor),
        }
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(self, _: &str, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, variants: &[&str], visitor: V) -> Result<V::Value, Error> {
        let mut inner = self.enter_enum()?;
        let variant = inner.bytes();
        let value = visitor.visit_enum(&mut inner)?;
        if inner.advance()? && inner.is_data_of_known_variant(variant, variants) && !inner.is_null() {
            return Err(unread_data());
        }
        self.leave(&mut inner).map(|()| value)
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

impl<'de> VariantAccess<'de> for &mut MessagePackCursor<'de> {
    type Error = Error;

    #[inline]
    fn unit_variant(self) -> Result<(), Error> {
        self.next_element::<()>().map(drop)
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        seed.deserialize(self.variant_data()?)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.variant_data()?.deserialize_seq(visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        self.variant_data()?.deserialize_seq(visitor)
    }
}
