//! [`Cbor`]: the format, and the deserializer for one item of it.
//!
//! Invariant: a type that `ciborium` reads correctly gets the same value here, so that stored values stay readable.
//! `tests/formats/libraries.rs` compares the calls that a visitor gets from both.

use std::borrow::Cow;
use std::convert::identity;
use std::mem::discriminant;
use std::ops::RangeInclusive;

use ciborium::Value;
use ciborium_ll::{Decoder, Header, simple, tag};
use half::f16;
use riak_runtime::Blob;
use serde::de::value::{Error, StrDeserializer, U64Deserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error as _, Expected, SeqAccess, Unexpected,
    VariantAccess, Visitor,
};
use serde::ser::Serialize;

use super::cursor::{
    self, Byte, Length, Syntax, check_f32_range, not_one_variant, too_deep, truncated, typed_array, unpaired,
    unread_data, unread_elements, visit_each_byte,
};
use super::item::Notation;
use super::partial_reads::{ContainerKind, PartialRead, PartialReads, Target};
use super::{Format, ValueFault, read_back, undeclared};

/// CBOR, by `serde`: `application/cbor`.
///
/// A value can have 128 levels. Bytes after the value are an error. So are elements, entries, bytes or the data of a
/// variant that the type leaves unread, because an update would drop them:
///
/// ```
/// use riak_client::typed::{Cbor, Format};
///
/// let stored = Cbor::encode(&(1, 2, 3)).unwrap();
/// assert_eq!(Cbor::decode(&stored), Ok((1, 2, 3)));
/// assert!(<Cbor as Format<(u8, u8)>>::decode(&stored).is_err());
/// ```
///
/// These items are skipped:
///
/// - A named field that the type lacks.
/// - An item whose error the type ignores. However, a type cannot ignore the error about unread elements, entries or data
///   of a variant, which is raised after the whole value has been read.
/// - The data of an unknown variant, for `#[serde(other)]`.
/// - An item that the type writes but does not read, as in `Size(u8, u8, #[serde(skip_deserializing)] u8)`. To recognize
///   it, `decode` encodes the value and reads it again, which takes several times as long. The item is an error if it
///   is then not written, for example because of `skip_serializing_if`: remove `skip_deserializing` in that case.
#[derive(Clone, Copy, Debug)]
pub struct Cbor;

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> Format<T> for Cbor {
    const CONTENT_TYPE: &'static str = "application/cbor";

    fn encode(value: &T) -> Result<Blob, ValueFault> {
        read_back::check::<Self, T>(value, Self::encode_unchecked(value)?, Notation::Cbor)
    }

    fn trace(value: &T) -> Result<u64, ValueFault> {
        read_back::trace(value, Notation::Cbor)
    }

    fn encode_unchecked(value: &T) -> Result<Blob, ValueFault> {
        undeclared::report_outline(value, Notation::Cbor);
        let mut bytes = Vec::new();
        match ciborium::into_writer(value, &mut bytes) {
            Ok(()) => Ok(bytes.into()),
            Err(ciborium::ser::Error::Value(reason)) => Err(Error::custom(reason).into()),
            Err(ciborium::ser::Error::Io(error)) => Err(error.into()),
        }
    }

    fn decode(bytes: &Blob) -> Result<T, ValueFault> {
        let partial_reads = PartialReads::default();
        let result = cursor::decode(bytes, CborSyntax { partial_reads: &partial_reads });
        if partial_reads.is_empty() { result } else { check_partial_reads(result?, bytes, partial_reads) }
    }
}

/// Returns `value`, unless `bytes` has items that its type neither reads nor writes.
#[cold]
fn check_partial_reads<T: Serialize + DeserializeOwned>(
    value: T,
    bytes: &[u8],
    stored: PartialReads,
) -> Result<T, ValueFault> {
    stored.remove_null_data();
    if stored.is_empty() {
        return Ok(value);
    }
    let rewritten = PartialReads::default();
    // After an error, `rewritten` is incomplete, which only makes the comparison stricter.
    if let Ok(bytes) = Cbor::encode_unchecked(&value) {
        let _ = T::deserialize(&mut CborCursor::at_value(&bytes, CborSyntax { partial_reads: &rewritten }));
    }
    stored.first_loss(rewritten).map_or(Ok(value), |loss| Err(describe_loss(&loss, bytes)))
}

fn describe_loss(loss: &PartialRead, bytes: &[u8]) -> ValueFault {
    let fault = ValueFault::from(if loss.container == ContainerKind::Enum { unread_data() } else { unread_elements() });
    let syntax = CborSyntax { partial_reads: &PartialReads::default() };
    match CborCursor::at_value(bytes, syntax).path_to(loss.bytes_to_end) {
        Ok(path) if !path.is_empty() => fault.of(path.strip_prefix('.').unwrap_or(&path)),
        _ => fault,
    }
}

#[derive(Clone, Copy)]
struct CborSyntax<'pass> {
    partial_reads: &'pass PartialReads,
}

type CborCursor<'de, 'pass> = cursor::Cursor<'de, CborSyntax<'pass>>;

impl<'pass> Syntax for CborSyntax<'pass> {
    const MAX_DEPTH: u16 = 128;
    const NOTATION: Notation = Notation::Cbor;

    #[inline]
    fn deserializer<'de>(cursor: &mut CborCursor<'de, 'pass>) -> impl Deserializer<'de, Error = Error> {
        cursor
    }

    fn skip(cursor: &mut CborCursor<'_, 'pass>) -> Result<(), Error> {
        // If the type has begun to read this item, it has ignored an error, and keeps nothing of the item.
        cursor.syntax.partial_reads.remove_within(cursor.bytes());
        let (header, body) = cursor.untagged_header()?;
        match header {
            Header::Array(len) => cursor.leave(&mut cursor.enter_array(body, len)?),
            Header::Map(len) => cursor.leave_map(&mut cursor.enter_map(body, len)?),
            Header::Text(Some(len)) | Header::Bytes(Some(len)) => cursor.consume_string(body, len).map(drop),
            Header::Text(None) => cursor.take_text(body, None).map(drop),
            Header::Bytes(None) => cursor.take_bytes(body, None).map(drop),
            Header::Break => Err(malformed()),
            _ => {
                cursor.consume(body);
                Ok(())
            }
        }
    }
}

/// In these methods, `body` is where the header of the current item ends. `len` is the length in that header, and `None`
/// for an indefinite length.
impl<'de> CborCursor<'de, '_> {
    /// Returns the first header of the current item that is not a tag, and the bytes after that header.
    #[inline]
    fn untagged_header(&self) -> Result<(Header, &'de [u8]), Error> {
        let mut rest = self.bytes();
        loop {
            match split_header(rest)? {
                (Header::Tag(_), tagged) => rest = tagged,
                untagged => return Ok(untagged),
            }
        }
    }

    /// Returns the last tag before the current item.
    fn innermost_tag(&self) -> Result<Option<u64>, Error> {
        let (mut rest, mut last) = (self.bytes(), None);
        while let (Header::Tag(tag), tagged) = split_header(rest)? {
            (rest, last) = (tagged, Some(tag));
        }
        Ok(last)
    }

    /// Lets `ciborium` read the current item. `T` must read the whole item or fail, as numbers and strings do.
    #[inline]
    fn take_with_ciborium<T: DeserializeOwned>(&mut self) -> Result<T, Error> {
        let mut rest = self.bytes();
        let value = ciborium::de::from_reader_with_buffer(&mut rest, &mut [0; CHUNK_BUFFER_SIZE]).map_err(describe)?;
        self.consume(rest);
        Ok(value)
    }

    /// Leaves only tagged integers and errors to `ciborium`, whose deserializer is slower than reading the header.
    #[inline]
    fn take_unsigned(&mut self) -> Result<u64, Error> {
        let (Header::Positive(integer), rest) = split_header(self.bytes())? else { return self.take_with_ciborium() };
        self.consume(rest);
        Ok(integer)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn take_float(&mut self) -> Result<f64, Error> {
        let (float, rest) = if let Some(([FLOAT_64, bits @ ..], rest)) = self.bytes().split_first_chunk::<9>() {
            (f64::from_be_bytes(*bits), rest)
        } else if let Some(([FLOAT_32, bits @ ..], rest)) = self.bytes().split_first_chunk::<5>() {
            (f32::from_be_bytes(*bits).into(), rest)
        } else if let Some(([FLOAT_16, bits @ ..], rest)) = self.bytes().split_first_chunk::<3>() {
            (f16::from_be_bytes(*bits).to_f64_const(), rest)
        } else {
            return self.take_any_number();
        };
        self.consume(rest);
        Ok(float)
    }

    /// Takes a float with a tag, or an integer, because JavaScript writes 5.0 as 5.
    #[expect(clippy::cast_precision_loss, reason = "JSON and MessagePack round large integers, too")]
    fn take_any_number(&mut self) -> Result<f64, Error> {
        let (header, rest) = self.untagged_header()?;
        let float = match header {
            Header::Float(float) => float,
            Header::Positive(integer) => integer as f64,
            Header::Negative(complement) => !i128::from(complement) as f64,
            _ => return Err(wrong_type(header, &"float")),
        };
        self.consume(rest);
        Ok(float)
    }

    #[inline]
    fn take_text(&mut self, body: &'de [u8], len: Option<usize>) -> Result<Cow<'de, str>, Error> {
        match len {
            Some(len) => std::str::from_utf8(self.consume_string(body, len)?).map(Cow::Borrowed).map_err(Error::custom),
            None => self.take_with_ciborium().map(Cow::Owned),
        }
    }

    fn take_bytes(&mut self, body: &'de [u8], len: Option<usize>) -> Result<Cow<'de, [u8]>, Error> {
        match len {
            Some(len) => self.consume_string(body, len).map(Cow::Borrowed),
            None => self.take_with_ciborium().map(Cow::Owned),
        }
    }

    #[inline]
    fn enter_array(&self, body: &'de [u8], len: Option<usize>) -> Result<Self, Error> {
        self.enter(body, len.map_or(Length::Indefinite, Length::Items))
    }

    #[inline]
    fn enter_map(&self, body: &'de [u8], len: Option<usize>) -> Result<Self, Error> {
        self.enter(body, len.map_or(Length::Indefinite, Length::of_map))
    }

    /// Like `leave`, but fails if a map of indefinite length ends after a key.
    #[inline]
    fn leave_map(&mut self, inner: &mut Self) -> Result<(), Error> {
        while inner.advance()? {}
        if inner.is_at_key() { Err(unpaired()) } else { self.leave(inner) }
    }

    /// Records that the type has asked neither for the current item of `inner`, nor for the items after it.
    #[cold]
    fn record_partial_read(&self, inner: &mut Self, container: ContainerKind, target: Target) -> Result<(), Error> {
        let is_null_data = container == ContainerKind::Enum && inner.is_null();
        let mut unread_items = 1;
        while inner.advance()? {
            unread_items += 1;
        }
        let bytes_to_end = self.untagged_header()?.1.len();
        self.syntax.partial_reads.push(PartialRead { container, target, unread_items, is_null_data, bytes_to_end });
        Ok(())
    }

    /// Returns the path from the current item to the container of a [`PartialRead`] inside it, such as `.lines[2].size`.
    fn path_to(&self, bytes_to_end: usize) -> Result<String, Error> {
        let (mut inner, is_map) = match self.untagged_header()? {
            (Header::Array(len), body) if body.len() > bytes_to_end => (self.enter_array(body, len)?, false),
            (Header::Map(len), body) if body.len() > bytes_to_end => (self.enter_map(body, len)?, true),
            _ => return Ok(String::new()),
        };
        let mut segment = String::new();
        while inner.advance()? {
            let item = inner.clone();
            if !is_map {
                segment = format!("[{}]", inner.count() - 1);
            } else if inner.is_at_key() {
                segment = match item.clone().take_with_ciborium() {
                    Ok(Value::Text(key)) => format!(".{key}"),
                    Ok(Value::Integer(key)) => format!(".{}", i128::from(key)),
                    _ => ".?".into(),
                };
            }
            CborSyntax::skip(&mut inner)?;
            if inner.bytes().len() < bytes_to_end {
                return Ok(segment + &item.path_to(bytes_to_end)?);
            }
        }
        Err(malformed())
    }

    fn visit_array<V: Visitor<'de>>(&mut self, container: ContainerKind, visitor: V) -> Result<V::Value, Error> {
        match self.untagged_header()? {
            (Header::Array(len), body) => {
                let mut inner = self.enter_array(body, len)?;
                let value = visitor.visit_seq(&mut inner)?;
                if inner.advance()? {
                    self.record_partial_read(&mut inner, container, Target::new(discriminant(&value)))?;
                }
                self.leave(&mut inner).map(|()| value)
            }
            (Header::Bytes(len), body) => match self.innermost_tag()? {
                Some(UINT_8_ARRAY | UINT_8_CLAMPED_ARRAY) => {
                    visit_each_byte(&self.take_bytes(body, len)?, identity, visitor)
                }
                Some(SINT_8_ARRAY) => visit_each_byte(&self.take_bytes(body, len)?, u8::cast_signed, visitor),
                Some(tag) if TYPED_ARRAYS.contains(&tag) => Err(typed_array()),
                _ => visit_each_byte(&self.take_bytes(body, len)?, Byte, visitor),
            },
            (header, _) => Err(wrong_type(header, &visitor)),
        }
    }

    fn visit_tagged<V: Visitor<'de>>(&mut self, visitor: V) -> Result<V::Value, Error> {
        let (tag, item) = match split_header(self.bytes())? {
            (Header::Tag(tag), item) => (Some(tag), item),
            _ => (None, self.bytes()),
        };
        let mut inner = self.enter(item, Length::Items(1))?;
        let value = visitor.visit_enum(TagAccess { tag, item: &mut inner })?;
        self.leave(&mut inner).map(|()| value)
    }
}

// The first bytes of some items.
const FALSE: u8 = 0xf4;
const TRUE: u8 = 0xf5;
const FLOAT_16: u8 = 0xf9;
const FLOAT_32: u8 = 0xfa;
const FLOAT_64: u8 = 0xfb;

// The tags of typed arrays, from RFC 8746. Only three of them have one byte for each element.
const TYPED_ARRAYS: RangeInclusive<u64> = 64..=87;
const UINT_8_ARRAY: u64 = 64;
const UINT_8_CLAMPED_ARRAY: u64 = 68;
const SINT_8_ARRAY: u64 = 72;

/// The size of the buffer through which `ciborium` copies a string of indefinite length.
const CHUNK_BUFFER_SIZE: usize = 32;

/// Returns the header at the start of `bytes`, and the bytes after it.
#[inline]
fn split_header(mut bytes: &[u8]) -> Result<(Header, &[u8]), Error> {
    match *bytes {
        // The header of a short array or map is a single byte, which is faster to read without the decoder.
        [header @ 0x80..=0x97, ref body @ ..] => Ok((Header::Array(Some(usize::from(header - 0x80))), body)),
        [header @ 0xa0..=0xb7, ref body @ ..] => Ok((Header::Map(Some(usize::from(header - 0xa0))), body)),
        _ => {
            let header = Decoder::from(&mut bytes).pull().map_err(|error| describe(error.into()))?;
            Ok((header, bytes))
        }
    }
}

/// Reports whether the bytes after the tag of a big integer have at most 128 bits.
fn fits_128_bits(tagged: &[u8]) -> bool {
    matches!(split_header(tagged), Ok((Header::Bytes(Some(..=16)), _)))
}

/// Implements methods of `Deserializer` that read a scalar with a method of the cursor, and pass it to one of the visitor.
macro_rules! deserialize_scalars {
    ($($($method:ident)+ => $visit:ident($take:ident),)+) => {$($(
        #[inline]
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            visitor.$visit(self.$take()?)
        }
    )+)+};
}

impl<'de> Deserializer<'de> for &mut CborCursor<'de, '_> {
    type Error = Error;

    deserialize_scalars! {
        deserialize_char => visit_char(take_with_ciborium),
        deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64 => visit_i64(take_with_ciborium),
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 => visit_u64(take_unsigned),
        deserialize_i128 => visit_i128(take_with_ciborium),
        deserialize_u128 => visit_u128(take_with_ciborium),
    }

    serde::forward_to_deserialize_any! { ignored_any }

    // Long arrays of booleans or floats can take twice as long if `ciborium` is called for each element.
    #[inline]
    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let [header @ (FALSE | TRUE), ref rest @ ..] = *self.bytes() else {
            return visitor.visit_bool(self.take_with_ciborium()?);
        };
        self.consume(rest);
        visitor.visit_bool(header == TRUE)
    }

    #[inline]
    fn deserialize_f64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_f64(self.take_float()?)
    }

    #[inline]
    fn deserialize_f32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_f64(check_f32_range(self.take_float()?)?)
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let (header, body) = split_header(self.bytes())?;
        match header {
            Header::Positive(_) => self.deserialize_u64(visitor),
            Header::Negative(magnitude) if i64::try_from(magnitude).is_ok() => self.deserialize_i64(visitor),
            Header::Negative(_) => self.deserialize_i128(visitor),
            Header::Float(_) => self.deserialize_f64(visitor),
            Header::Simple(simple::FALSE | simple::TRUE) => self.deserialize_bool(visitor),
            Header::Simple(simple::NULL | simple::UNDEFINED) => self.deserialize_option(visitor),
            Header::Text(Some(_)) => self.deserialize_str(visitor),
            Header::Text(_) => self.deserialize_string(visitor),
            Header::Bytes(Some(_)) => self.deserialize_bytes(visitor),
            Header::Bytes(_) => self.deserialize_byte_buf(visitor),
            Header::Array(_) => self.deserialize_seq(visitor),
            Header::Map(_) => self.deserialize_map(visitor),
            Header::Tag(tag::BIGPOS) if fits_128_bits(body) => self.deserialize_u128(visitor),
            Header::Tag(tag::BIGNEG) if fits_128_bits(body) => self.deserialize_i128(visitor),
            Header::Tag(_) => self.visit_tagged(visitor),
            Header::Simple(_) | Header::Break => Err(wrong_type(header, &visitor)),
        }
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.untagged_header()? {
            (Header::Text(len), body) => visitor.visit_str(&self.take_text(body, len)?),
            (header, _) => Err(wrong_type(header, &visitor)),
        }
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.untagged_header()? {
            (Header::Text(len), body) => visitor.visit_string(self.take_text(body, len)?.into_owned()),
            (header, _) => Err(wrong_type(header, &visitor)),
        }
    }

    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        // Half of a struct's items are short names, whose header is a single byte. This saves a fifth of the time.
        if let [header @ 0x60..=0x77, body @ ..] = self.bytes() {
            return visitor.visit_str(&self.take_text(body, Some(usize::from(header - 0x60)))?);
        }
        match self.untagged_header()? {
            (Header::Text(len), body) => visitor.visit_str(&self.take_text(body, len)?),
            (Header::Bytes(len), body) => visitor.visit_bytes(&self.take_bytes(body, len)?),
            (header, _) => Err(wrong_type(header, &visitor)),
        }
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.untagged_header()? {
            (Header::Bytes(len), body) => visitor.visit_bytes(&self.take_bytes(body, len)?),
            _ => self.deserialize_seq(visitor),
        }
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.untagged_header()? {
            (Header::Bytes(len), body) => visitor.visit_byte_buf(self.take_bytes(body, len)?.into_owned()),
            _ => self.deserialize_seq(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match split_header(self.bytes())? {
            (Header::Simple(simple::NULL | simple::UNDEFINED), rest) => {
                self.consume(rest);
                visitor.visit_none()
            }
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.take_with_ciborium().and_then(|()| visitor.visit_unit())
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_unit(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.visit_array(ContainerKind::Array, visitor)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.visit_array(ContainerKind::Tuple, visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(self, _: &str, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let mut inner = match self.untagged_header()? {
            (Header::Map(len), body) => self.enter_map(body, len)?,
            (header, _) => return Err(wrong_type(header, &visitor)),
        };
        let value = visitor.visit_map(&mut inner)?;
        if inner.advance()? {
            self.record_partial_read(&mut inner, ContainerKind::Map, Target::new(discriminant(&value)))?;
        }
        self.leave_map(&mut inner).map(|()| value)
    }

    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        self.deserialize_map(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(self, name: &str, variants: &[&str], visitor: V) -> Result<V::Value, Error> {
        if name == TagAccess::ENUM_NAME {
            return self.visit_tagged(visitor);
        }
        // An enum is either the name of a variant, or a map from that name to the variant's data.
        let (mut inner, expected_count) = match self.untagged_header()? {
            (Header::Text(_), _) => (self.enter(self.bytes(), Length::Items(1))?, 1),
            (Header::Map(len), body) => (self.enter_map(body, len)?, 2),
            (header, _) => return Err(wrong_type(header, &visitor)),
        };
        let variant = inner.bytes();
        let value = visitor.visit_enum(&mut inner)?;
        if inner.advance()? && inner.is_data_of_known_variant(variant, variants) {
            self.record_partial_read(&mut inner, ContainerKind::Enum, Target::new(discriminant(&value)))?;
        }
        while inner.advance()? {}
        if inner.count() == expected_count { self.leave(&mut inner).map(|()| value) } else { Err(not_one_variant()) }
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

impl<'de> VariantAccess<'de> for &mut CborCursor<'de, '_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        let syntax = self.syntax;
        match self.variant_data() {
            Ok(data) => seed.deserialize(data),
            // A unit variant was stored. A type that ignores errors can read it, because it accepts an empty input.
            Err(error) => seed.deserialize(&mut CborCursor::at_value(&[], syntax)).map_err(|_| error),
        }
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.variant_data()?.deserialize_any(visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        self.variant_data()?.deserialize_any(visitor)
    }
}

/// An item and its tag, as the enum that `ciborium::Value` and the types in `ciborium::tag` read: either
/// `@@TAGGED@@(tag, item)` or `@@UNTAGGED@@(item)`.
struct TagAccess<'a, 'de, 'pass> {
    /// The tag, until it has been read.
    tag: Option<u64>,
    item: &'a mut CborCursor<'de, 'pass>,
}

impl TagAccess<'_, '_, '_> {
    const ENUM_NAME: &'static str = "@@TAG@@";
}

impl<'de> EnumAccess<'de> for TagAccess<'_, 'de, '_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), Error> {
        let name = if self.tag.is_some() { "@@TAGGED@@" } else { "@@UNTAGGED@@" };
        Ok((seed.deserialize(StrDeserializer::new(name))?, self))
    }
}

impl<'de> VariantAccess<'de> for TagAccess<'_, 'de, '_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Err(Error::invalid_type(Unexpected::Other("tag"), &"a unit variant"))
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        self.item.newtype_variant_seed(seed)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(self)
    }

    fn struct_variant<V: Visitor<'de>>(self, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        Err(Error::invalid_type(Unexpected::Other("tag"), &visitor))
    }
}

impl<'de> SeqAccess<'de> for TagAccess<'_, 'de, '_> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Error> {
        match self.tag.take() {
            Some(tag) => seed.deserialize(U64Deserializer::new(tag)).map(Some),
            None => self.item.next_element_seed(seed),
        }
    }
}

/// Converts an error of `ciborium`, which displays like `Semantic(None, "…")`, to a sentence.
#[cold]
fn describe(error: ciborium::de::Error<std::io::Error>) -> Error {
    match error {
        ciborium::de::Error::Io(_) => truncated(),
        ciborium::de::Error::Syntax(_) => malformed(),
        ciborium::de::Error::Semantic(_, reason) => Error::custom(reason),
        ciborium::de::Error::RecursionLimitExceeded => too_deep(),
    }
}

#[cold]
fn malformed() -> Error {
    Error::custom("the value is not valid CBOR: read it with objects()")
}

#[cold]
fn wrong_type(found: Header, expected: &dyn Expected) -> Error {
    let found = match found {
        Header::Positive(_) | Header::Negative(_) => "integer",
        Header::Float(_) => "floating point",
        Header::Simple(simple::FALSE | simple::TRUE) => "boolean",
        Header::Simple(simple::NULL | simple::UNDEFINED) => "null",
        Header::Simple(_) => "simple value",
        Header::Text(_) => "string",
        Header::Bytes(_) => "bytes",
        Header::Array(_) => "sequence",
        Header::Map(_) => "map",
        Header::Tag(_) => "tag",
        Header::Break => return malformed(),
    };
    Error::invalid_type(Unexpected::Other(found), expected)
}
