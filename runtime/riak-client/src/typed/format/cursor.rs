//! [`Cursor`]: keeps the position in a CBOR or `MessagePack` value, even if a `Deserialize` impl reads only a part of it.
//!
//! An item is a scalar, or an array or a map with all that it contains. The deserializers of `ciborium` and `rmp-serde`
//! go on reading wherever a type has stopped, and neither lets us set its position. If a type tries to read `zip` in
//! `{zip: "n/a", note: "keep"}` as a number and ignores the error, they take the letters `n/a` for the next keys and
//! values. So each format has a deserializer for a single item, and a cursor steps from one item to the next.
//!
//! Invariant: a cursor moves only from the start of an item to the end of that item. Each array or map gets a cursor of
//! its own. After an error inside an array, the outer cursor is thus still at the start of the array, and can skip it.
//!
//! | step in `["n/a", 7]` | inner cursor's `rest` | `count` | `is_current_unread` |
//! |--|--|--|--|
//! | the outer cursor `enter`s the array | `"n/a", 7` | 0 | no |
//! | `advance`; reading a number fails | `"n/a", 7` | 1 | yes |
//! | `advance` skips the unread item | `7` | 2 | yes |
//! | the deserializer `consume`s the number | empty | 2 | no |
//!
//! Then `leave` moves the outer cursor to the same position.
//!
//! Some functions are always inlined, because `benches/formats.rs` otherwise takes up to 1.5 times as long. Debug builds are
//! exempt, because inlining there makes each level of a value take more stack.

use std::fmt;

use serde::de::value::{Error, SeqDeserializer};
use serde::de::{
    Deserialize, DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error as _, IntoDeserializer, MapAccess,
    SeqAccess, Unexpected, VariantAccess, Visitor,
};

use super::item::Notation;
use super::{ValueFault, explain, locate_in_stored};

/// The byte that ends an array or a map of indefinite length, which only CBOR has.
const BREAK: u8 = 0xff;

/// What a [`Cursor`] needs from a format.
pub(super) trait Syntax: Copy {
    /// How many levels a value may have. A recursive type takes part of the stack for each level, and an overflow would
    /// abort the program.
    const MAX_DEPTH: u16;

    const NOTATION: Notation;

    /// Returns a deserializer for the cursor's current item.
    fn deserializer<'de>(cursor: &mut Cursor<'de, Self>) -> impl Deserializer<'de, Error = Error>;

    /// Moves the cursor to the end of its current item.
    fn skip(cursor: &mut Cursor<'_, Self>) -> Result<(), Error>;
}

/// Decodes a value, which has to be exactly one item.
pub(super) fn decode<T: DeserializeOwned, S: Syntax>(bytes: &[u8], syntax: S) -> Result<T, ValueFault> {
    let mut cursor = Cursor::at_value(bytes, syntax);
    let value = T::deserialize(S::deserializer(&mut cursor)).map_err(|error| {
        // The second pass finds the path of the invalid field.
        let mut cursor = Cursor::at_value(bytes, syntax);
        let second_pass = serde_path_to_error::deserialize::<_, T>(S::deserializer(&mut cursor));
        explain(locate_in_stored(second_pass, S::NOTATION, bytes), error)
    })?;
    let trailing = cursor.skip_to_end()?;
    // Trailing bytes are an error, because storing the value again would erase them.
    if !trailing.is_empty() {
        let (read, all) = (bytes.len() - trailing.len(), bytes.len());
        let reason = format!("trailing bytes: the type reads only {read} of {all} bytes: use objects()");
        return Err(ValueFault::new(reason));
    }
    Ok(value)
}

/// Visits a byte string as a sequence of `element(byte)`, and fails unless the type reads all of it.
pub(super) fn visit_each_byte<'de, V: Visitor<'de>, E: IntoDeserializer<'de, Error>>(
    bytes: &[u8],
    element: impl Fn(u8) -> E,
    visitor: V,
) -> Result<V::Value, Error> {
    let mut unread = bytes.iter();
    let value = visitor.visit_seq(SeqDeserializer::new(unread.by_ref().copied().map(element)))?;
    if unread.len() == 0 { Ok(value) } else { Err(unread_bytes(bytes.len() - unread.len(), bytes.len())) }
}

/// A byte of a byte string. It is not read as a wider number, because JavaScript stores a typed array, such as a
/// `Float32Array`, as the bytes of its numbers.
pub(super) struct Byte(pub(super) u8);

impl IntoDeserializer<'_, Error> for Byte {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

macro_rules! refuse_wider_numbers {
    ($($method:ident)+) => {$(
        fn $method<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
            Err(typed_array())
        }
    )+};
}

impl<'de> Deserializer<'de> for Byte {
    type Error = Error;

    #[inline]
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_u8(self.0)
    }

    refuse_wider_numbers! {
        deserialize_i16 deserialize_i32 deserialize_i64 deserialize_i128 deserialize_f32
        deserialize_u16 deserialize_u32 deserialize_u64 deserialize_u128 deserialize_f64
    }

    serde::forward_to_deserialize_any! {
        bool i8 u8 char str string bytes byte_buf option unit unit_struct newtype_struct seq tuple tuple_struct map struct
        enum identifier ignored_any
    }
}

/// Fails if a number is finite, but too large for an `f32`. `serde` would read it as infinity.
#[inline]
#[expect(clippy::cast_possible_truncation, reason = "this checks the result of the conversion")]
pub(super) fn check_f32_range(number: f64) -> Result<f64, Error> {
    if number.is_finite() && (number as f32).is_infinite() { Err(out_of_range("f32")) } else { Ok(number) }
}

/// How many items follow the header of an array or a map. A map's keys and values are separate items.
#[derive(Clone, Copy)]
pub(super) enum Length {
    Items(usize),
    /// The items end at [`BREAK`].
    #[cfg_attr(not(feature = "cbor"), expect(dead_code))]
    Indefinite,
}

impl Length {
    #[inline]
    pub(super) fn of_map(entries: usize) -> Self {
        Self::Items(entries.saturating_mul(2))
    }
}

/// A position among the items of one array or map.
#[derive(Clone)]
pub(super) struct Cursor<'de, S> {
    /// The bytes from the position to the end of the whole value.
    rest: &'de [u8],
    /// Whether `rest` begins with the current item. Otherwise, it begins with the next item.
    is_current_unread: bool,
    /// The number of items up to and including the current one.
    count: usize,
    /// The highest possible `count`.
    limit: usize,
    /// Whether the length is indefinite.
    ends_at_break: bool,
    /// How many further levels the items may have.
    pub(super) levels_left: u16,
    /// The state of the format, which inner cursors inherit.
    pub(super) syntax: S,
}

impl<'de, S: Syntax> Cursor<'de, S> {
    /// Creates a cursor whose current and only item is a whole value.
    pub(super) fn at_value(rest: &'de [u8], syntax: S) -> Self {
        Self {
            rest,
            is_current_unread: true,
            count: 1,
            limit: 1,
            ends_at_break: false,
            levels_left: S::MAX_DEPTH,
            syntax,
        }
    }

    /// Returns the bytes from the start of the current item.
    #[inline]
    pub(super) fn bytes(&self) -> &'de [u8] {
        self.rest
    }

    /// Moves to the end of the current item, given the bytes after it.
    #[inline]
    pub(super) fn consume(&mut self, rest: &'de [u8]) {
        self.rest = rest;
        self.is_current_unread = false;
    }

    /// Consumes a string whose header ends at `body`, and returns its content.
    #[inline]
    pub(super) fn consume_string(&mut self, body: &'de [u8], len: usize) -> Result<&'de [u8], Error> {
        let (content, rest) = body.split_at_checked(len).ok_or_else(truncated)?;
        self.consume(rest);
        Ok(content)
    }

    /// Returns a cursor for the items inside the current item, whose header ends at `body`.
    #[inline]
    pub(super) fn enter(&self, body: &'de [u8], length: Length) -> Result<Self, Error> {
        let levels_left = self.levels_left.checked_sub(1).ok_or_else(too_deep)?;
        Ok(Self { levels_left, ..self.enter_without_depth_limit(body, length) })
    }

    /// Like [`enter`](Self::enter), for a caller that limits the depth itself.
    #[inline]
    pub(super) fn enter_without_depth_limit(&self, body: &'de [u8], length: Length) -> Self {
        let (limit, ends_at_break) = match length {
            Length::Items(items) => (items, false),
            Length::Indefinite => (usize::MAX, true),
        };
        let (levels_left, syntax) = (self.levels_left, self.syntax);
        Self { rest: body, is_current_unread: false, count: 0, limit, ends_at_break, levels_left, syntax }
    }

    /// Consumes the item that `inner` has entered, including the items inside it that were not read.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn leave(&mut self, inner: &mut Self) -> Result<(), Error> {
        self.consume(inner.skip_to_end()?);
        Ok(())
    }

    /// Makes the next item the current one. Returns `false` if there is none.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn advance(&mut self) -> Result<bool, Error> {
        if self.count == self.limit {
            return Ok(false);
        }
        if (self.is_current_unread || self.ends_at_break) && !self.find_next_item()? {
            return Ok(false);
        }
        self.count += 1;
        self.is_current_unread = true;
        Ok(true)
    }

    /// Returns the number of items up to and including the current one.
    #[cfg(feature = "cbor")]
    pub(super) fn count(&self) -> usize {
        self.count
    }

    /// Advances from the name of an enum's variant to its data.
    #[inline]
    pub(super) fn variant_data(&mut self) -> Result<&mut Self, Error> {
        if self.advance()? {
            Ok(self)
        } else {
            Err(Error::invalid_type(Unexpected::UnitVariant, &"a variant with data"))
        }
    }

    /// Reports whether the current item of an enum is the data of one of `variants`. `variant` begins with the stored
    /// name. A type that accepts an unknown name, as `#[serde(other)]` does, asks to drop its data.
    #[cold]
    pub(super) fn is_data_of_known_variant(&self, variant: &'de [u8], variants: &[&str]) -> bool {
        let mut name = Self::at_value(variant, self.syntax);
        !self.is_at_key() && S::deserializer(&mut name).deserialize_identifier(IsOneOf(variants)) != Ok(false)
    }

    /// Reports whether the current item is null.
    #[cold]
    pub(super) fn is_null(&self) -> bool {
        <()>::deserialize(S::deserializer(&mut self.clone())).is_ok()
    }

    /// Skips the remaining items, and returns the bytes after the array or map.
    #[inline]
    fn skip_to_end(&mut self) -> Result<&'de [u8], Error> {
        if !self.is_current_unread && self.items_left() == Some(0) { Ok(self.rest) } else { self.skip_unread_items() }
    }

    #[cold]
    fn skip_unread_items(&mut self) -> Result<&'de [u8], Error> {
        while self.is_current_unread || self.advance()? {
            S::skip(self)?;
        }
        Ok(if self.ends_at_break { &self.rest[1..] } else { self.rest })
    }

    /// Skips the current item if it is unread. Returns `false` if a [`BREAK`] follows instead of an item.
    #[cold]
    fn find_next_item(&mut self) -> Result<bool, Error> {
        if self.is_current_unread {
            // A malformed item becomes the last one, so that a type that ignores errors does not loop forever.
            S::skip(self).inspect_err(|_| self.limit = self.count)?;
        }
        Ok(!(self.ends_at_break && self.rest.first() == Some(&BREAK)))
    }

    /// Returns the number of items after the current one, unless the length is indefinite.
    #[inline]
    pub(super) fn items_left(&self) -> Option<usize> {
        (!self.ends_at_break).then(|| self.limit - self.count)
    }

    /// Reports whether the current item of a map is a key.
    #[inline]
    pub(super) fn is_at_key(&self) -> bool {
        self.count % 2 == 1
    }
}

impl<'de, S: Syntax> SeqAccess<'de> for Cursor<'de, S> {
    type Error = Error;

    #[inline]
    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Error> {
        if self.advance()? { seed.deserialize(S::deserializer(self)).map(Some) } else { Ok(None) }
    }

    fn size_hint(&self) -> Option<usize> {
        self.items_left()
    }
}

impl<'de, S: Syntax> MapAccess<'de> for Cursor<'de, S> {
    type Error = Error;

    #[inline]
    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        // The type has not asked for the value of the previous key.
        if self.is_at_key() {
            self.advance()?;
        }
        self.next_element_seed(seed)
    }

    #[inline]
    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        if self.is_at_key() && self.advance()? { seed.deserialize(S::deserializer(self)) } else { Err(unpaired()) }
    }

    fn size_hint(&self) -> Option<usize> {
        self.items_left().map(|items| items / 2)
    }
}

/// The items of an enum are the name of its variant, and the variant's data if it has any.
impl<'de, S: Syntax> EnumAccess<'de> for &mut Cursor<'de, S>
where
    Self: VariantAccess<'de, Error = Error>,
{
    type Error = Error;
    type Variant = Self;

    #[inline]
    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), Error> {
        let variant = self.next_element_seed(seed)?.ok_or_else(not_one_variant)?;
        Ok((variant, self))
    }
}

/// Reads the name of a variant, and reports whether it is in the list.
struct IsOneOf<'a>(&'a [&'a str]);

impl Visitor<'_> for IsOneOf<'_> {
    type Value = bool;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("the name of a variant")
    }

    fn visit_str<E>(self, name: &str) -> Result<bool, E> {
        Ok(self.0.contains(&name))
    }

    fn visit_bytes<E>(self, name: &[u8]) -> Result<bool, E> {
        Ok(self.0.iter().any(|known| known.as_bytes() == name))
    }
}

#[cold]
pub(super) fn unread_elements() -> Error {
    Error::custom("the array or map has more elements than the type: add them to the type")
}

#[cold]
pub(super) fn unread_data() -> Error {
    Error::custom("the variant has data that the type lacks: add the data to the variant")
}

#[cold]
fn unread_bytes(read: usize, all: usize) -> Error {
    Error::custom(format_args!("the type reads only {read} of the {all} bytes of a byte string: use a `Blob`"))
}

#[cold]
pub(super) fn typed_array() -> Error {
    Error::custom(
        "a byte string, such as a typed array of JavaScript, is no list of these numbers: read it as a `Blob`, or let \
         JavaScript write `Array.from(numbers)`",
    )
}

#[cold]
pub(super) fn out_of_range(number_type: &str) -> Error {
    Error::custom(format_args!("the number is out of the range of {number_type}"))
}

#[cold]
pub(super) fn truncated() -> Error {
    Error::custom("the value is incomplete: read it with objects()")
}

#[cold]
pub(super) fn too_deep() -> Error {
    Error::custom("depth limit exceeded: the value has too many levels")
}

#[cold]
pub(super) fn unpaired() -> Error {
    Error::custom("the keys and values of a map are not in pairs")
}

#[cold]
pub(super) fn not_one_variant() -> Error {
    Error::custom("the map of an enum must have exactly one entry")
}
