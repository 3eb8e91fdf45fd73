//! The traits that messages implement, whether derived or generated.
//!
//! Most messages have two forms: `Foo` owns its data, and `FooRef<'a>` borrows from the bytes that it was decoded from.
//! Both implement [`Message`], which encodes, and [`Decode`]. [`Owned`] and [`View`] convert between the forms,
//! [`Coded`] gives the message code used in frames, and [`Request`](crate::Request) describes a request and
//! its response.
//!
#![cfg_attr(feature = "derive", doc = "```")]
#![cfg_attr(not(feature = "derive"), doc = "```ignore")]
//! # extern crate riak_wire as riak_runtime;
//! use riak_runtime::{Decode, Message, RiakMessage};
//!
//! #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
//! # #[riak(crate = riak_wire)]
//! struct Place {
//!     #[riak(tag = 1)]
//!     shelf: u32,
//!     #[riak(tag = 2)]
//!     label: Option<String>,
//! }
//!
//! let place = Place { shelf: 7, label: Some("nuts".into()) };
//! let bytes = place.encode_to_vec();
//! assert_eq!(bytes, b"\x08\x07\x12\x04nuts");
//! assert_eq!(Place::decode(&bytes)?, place);
//! # Ok::<(), riak_runtime::DecodeError>(())
//! ```
//!
//! Invariants: a message's `encode` writes only whole fields, and what is encoded decodes to an equal value, whatever
//! `Default` returns.

pub(crate) mod extension;
pub(crate) mod quorum;
#[cfg(feature = "serde")]
mod serde;

// Re-exported at the root of the crate.
#[doc(hidden)]
pub mod calendar;
// Also re-exported at the root, but not hidden here, because rustdoc would then drop links to them from other crates.
pub mod debug;
pub mod forms;
pub mod operation;
pub mod well_known;

use crate::error::DecodeError;
#[cfg(feature = "json")]
use crate::table::Table;
use crate::wire::{Context, Reader, Writer, decode, too_long};
use crate::{Blob, DecodeLimits, varint};

/// The longest message that protobuf allows, in bytes: 2 GiB minus one byte.
pub const MAX_LEN: usize = i32::MAX as usize;

/// A message that can be encoded. Derived or generated; use
/// [`Message::encode_to_vec`], or [`WriteBuffer`](crate::WriteBuffer) for frames.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no message",
    note = "for a struct of your own, derive `Default` and `RiakMessage`"
)]
pub trait Message {
    /// The protobuf name with its package, such as `RpbGetReq`.
    const NAME: &'static str;

    /// How many bytes a value of this type allocates even if it is empty. Zero, except for a message in a `Box`, and
    /// for a message that always contains a boxed message. These bytes are charged to
    /// [`DecodeLimits::memory`](DecodeLimits#structfield.memory).
    const BEHIND: usize = 0;

    /// The message's fields, for formats other than the binary format. The generator writes this table if its setting
    /// `json` is on, and `#[derive(RiakMessage)]` writes it with the feature `json`. Other messages have no table.
    #[cfg(feature = "json")]
    const TABLE: &'static Table = &Table::missing(Self::NAME);

    /// Returns a lower bound of the encoded length that is cheap to compute, such as
    /// the length of one of the message's values.
    ///
    /// The bound decides how many bytes are reserved for the length prefix of a nested message. If the bound is too
    /// small, the bytes after the prefix may have to be moved; if it is too large, the prefix is longer than necessary.
    #[inline]
    fn at_least(&self) -> usize {
        0
    }

    /// The low-level step of encoding: to write into a `Vec`, call [`append_to`](Message::append_to).
    ///
    /// Writes the message's fields to `out`, and returns the writer at its new position.
    fn encode<'w>(&self, out: Writer<'w>) -> Writer<'w>;

    /// Like [`encode`](Message::encode), but also writes the fields of a request that is sent without a body. JSON and
    /// the text format are converted from these bytes.
    #[doc(hidden)]
    #[inline]
    fn encode_even_if_bodyless<'w>(&self, out: Writer<'w>) -> Writer<'w> {
        self.encode(out)
    }

    /// Returns the encoded length in bytes, without tag and length prefix. Encodes the message to find out.
    fn encoded_len(&self) -> usize {
        usize::try_from(Writer::count(|out| self.encode(out))).unwrap_or(usize::MAX)
    }

    /// Returns the encoded bytes. The vector may have spare capacity.
    ///
    /// # Panics
    ///
    /// If the message is longer than [`MAX_LEN`].
    #[inline]
    fn encode_to_vec(&self) -> Vec<u8> {
        Writer::collect(Self::NAME, size_of_val(self), |out| self.encode(out))
    }

    /// Appends the encoded bytes to `buffer`.
    ///
    /// # Panics
    ///
    /// If the message is longer than [`MAX_LEN`].
    #[inline]
    fn append_to(&self, buffer: &mut Vec<u8>) {
        Writer::extend(buffer, MAX_LEN, |out| self.encode(out)).unwrap_or_else(|len| too_long(Self::NAME, len));
    }

    /// Returns the encoded bytes with their length as a prefix, as [`Message::append_delimited_to`] does.
    ///
    /// # Panics
    ///
    /// If the message is longer than [`MAX_LEN`].
    fn encode_delimited_to_vec(&self) -> Vec<u8> {
        let mut buffer = Vec::new();
        self.append_delimited_to(&mut buffer);
        buffer
    }

    /// Appends the encoded bytes to `buffer` with their length as a prefix, so that messages can follow one another in
    /// a file or a stream: [`Decode::decode_delimited`] reads them.
    ///
    /// # Panics
    ///
    /// If the message is longer than [`MAX_LEN`].
    fn append_delimited_to(&self, buffer: &mut Vec<u8>) {
        let start = buffer.len();
        self.append_to(buffer);
        let len = (buffer.len() - start) as u64;
        // The length is only known now. It is written after the message and rotated to the front.
        Writer::extend(buffer, usize::MAX, |out| out.varint(len)).unwrap_or_else(|len| too_long(Self::NAME, len));
        buffer[start..].rotate_right(varint::len(len));
    }
}

/// A message that can be decoded from bytes that live for `'a`. Owned forms can be decoded from bytes of any lifetime.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no message: for a type of another crate, write `#[riak(tag = …, bytes, with = \"module\")]` at \
               its field; for a struct of your own, derive `Default` and `RiakMessage`",
    note = "the module's `to_wire` and `from_wire` convert the value to `bytes` or another wire type; an alias such as \
            `type Id = u64` needs only the wire type, and no `Option`, `Vec` or map in it",
    note = "for an enum or a oneof, derive `RiakMessage` with `#[riak(enum)]` or `#[riak(oneof)]`, and write `enum` or \
            `oneof, tags(…)` at the field",
    note = "`with` does not read a nested message, so replace prost's wrappers and `prost_types` with structs of your \
            own, each scalar with `implicit`: `struct StringValue(#[riak(tag = 1, implicit)] String);`"
)]
pub trait Decode<'a>: Message + Default {
    /// Merges the fields of `input` into this message, as protobuf specifies: singular
    /// values are replaced, repeated values are appended, and nested messages are merged.
    ///
    /// # Errors
    ///
    /// If a field is malformed, a required field is missing, or a limit is exceeded.
    fn merge(&mut self, input: Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError>;

    /// Returns the message that decoding begins with: each field that may be absent is zero, `None` or empty. Members
    /// that are not encoded are as in [`Default`]. So is an `implicit` field that a module converts, which
    /// [`merge`](Decode::merge) sets to zero if it is absent.
    ///
    /// Derived types override this, because their `Default` may set fields. A hand-written impl for such a type overrides
    /// [`clear_wire_fields`](Decode::clear_wire_fields) as well.
    #[inline]
    #[must_use]
    fn without_wire_fields() -> Self {
        Self::default()
    }

    /// Sets the encoded fields to their values in [`without_wire_fields`](Decode::without_wire_fields). Called for a
    /// required message, which the `Default` of the enclosing message has created.
    #[inline]
    fn clear_wire_fields(&mut self) {
        // The old value is moved out, so that the enclosing message can still be created in place.
        drop(std::mem::replace(self, Self::without_wire_fields()));
    }

    /// Decodes a message, within [`DecodeLimits::DEFAULT`].
    ///
    /// # Errors
    ///
    /// If the bytes are not a valid message of this type; [`DecodeError`] says why and where.
    #[inline]
    fn decode(bytes: &'a [u8]) -> Result<Self, DecodeError> {
        Self::decode_within(bytes, &DecodeLimits::DEFAULT)
    }

    /// Decodes a message, within `limits`.
    ///
    /// # Errors
    ///
    /// If the bytes are not a valid message of this type, or exceed the limits.
    #[inline]
    fn decode_within(bytes: &'a [u8], limits: &DecodeLimits) -> Result<Self, DecodeError> {
        decode(bytes, None, limits)
    }

    /// Decodes the length-delimited message at the start of `input`, and advances `input`.
    ///
    #[cfg_attr(feature = "derive", doc = "```")]
    #[cfg_attr(not(feature = "derive"), doc = "```ignore")]
    /// # extern crate riak_wire as riak_runtime;
    /// use riak_runtime::{Decode, Message, RiakMessage};
    ///
    /// #[derive(Debug, Default, PartialEq, RiakMessage)]
    /// # #[riak(crate = riak_wire)]
    /// struct Event {
    ///     #[riak(tag = 1)]
    ///     id: u32,
    /// }
    ///
    /// let mut file = Event { id: 1 }.encode_delimited_to_vec();
    /// Event { id: 300 }.append_delimited_to(&mut file);
    /// assert_eq!(file, b"\x02\x08\x01\x03\x08\xac\x02");
    ///
    /// let mut rest = file.as_slice();
    /// assert_eq!(Event::decode_delimited(&mut rest)?, Event { id: 1 });
    /// assert_eq!(Event::decode_delimited(&mut rest)?, Event { id: 300 });
    /// assert!(rest.is_empty());
    /// # Ok::<(), riak_runtime::DecodeError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// [`Truncated`](crate::DecodeErrorKind::Truncated) if `input` ends before the message does: try again with more
    /// input. All other errors are final. After an error, `input` is unchanged.
    fn decode_delimited(input: &mut &'a [u8]) -> Result<Self, DecodeError> {
        let (ctx, mut reader) = Context::new(input, None, &DecodeLimits::DEFAULT);
        let bytes = reader.delimited(&ctx).map_err(|error| error.in_message(Self::NAME))?;
        let message = Self::decode(bytes).map_err(DecodeError::in_complete_message)?;
        *input = reader.rest();
        Ok(message)
    }
}

/// The owned form of a message.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no message that owns its data",
    note = "derive `Default` and `RiakMessage` for it, without borrowed fields"
)]
pub trait Owned: for<'a> Decode<'a> + Send + Sync + 'static {
    /// The form that borrows from the bytes that it was decoded from.
    type Ref<'a>: Decode<'a>;

    /// Shortens the lifetime of a borrowed form. The body is always just `view`: it compiles only for types that are
    /// covariant in their lifetime, for which [`Framed`](crate::Framed) is sound.
    fn shorten<'short, 'long: 'short>(view: &'short Self::Ref<'long>) -> &'short Self::Ref<'short>;

    /// Decodes a message, within [`DecodeLimits::DEFAULT`]. [`Blob`] fields of 512 bytes or more can share the memory
    /// of `blob` instead of being copied: see [`Blob`].
    ///
    /// # Errors
    ///
    /// If the bytes are not a valid message of this type.
    #[inline]
    fn decode_blob(blob: &Blob) -> Result<Self, DecodeError> {
        Self::decode_blob_within(blob, &DecodeLimits::DEFAULT)
    }

    /// Decodes a message as [`Owned::decode_blob`] does, within `limits`.
    ///
    /// # Errors
    ///
    /// If the bytes are not a valid message of this type, or exceed the limits.
    #[inline]
    fn decode_blob_within(blob: &Blob, limits: &DecodeLimits) -> Result<Self, DecodeError> {
        decode(blob, Some(blob), limits)
    }
}

/// The borrowed form of a message, which can be converted to the owned form.
pub trait View {
    /// The owned form.
    type Owned;

    /// Returns the same message in its owned form, copying the borrowed values.
    fn owned(&self) -> Self::Owned;
}

/// A message that has a message code and can therefore be the body of a frame.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no message code",
    note = "only a message with a code can be sent by itself: give it one with `#[riak(code = …)]`, or with `option \
            (riak.code)` in its schema, where its crate generates it"
)]
pub trait Coded {
    /// The message code.
    const CODE: u8;
}

impl<M: Message> Message for Box<M> {
    const NAME: &'static str = M::NAME;
    const BEHIND: usize = size_of::<M>() + M::BEHIND;
    #[cfg(feature = "json")]
    const TABLE: &'static Table = M::TABLE;

    #[inline]
    fn at_least(&self) -> usize {
        M::at_least(self)
    }

    #[inline]
    fn encode<'w>(&self, out: Writer<'w>) -> Writer<'w> {
        M::encode(self, out)
    }

    #[inline]
    fn encode_even_if_bodyless<'w>(&self, out: Writer<'w>) -> Writer<'w> {
        M::encode_even_if_bodyless(self, out)
    }
}

impl<'a, M: Decode<'a>> Decode<'a> for Box<M> {
    #[inline]
    fn merge(&mut self, input: Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        M::merge(self, input, ctx)
    }

    #[inline]
    fn without_wire_fields() -> Self {
        // Allocates first, so that the message is created in place.
        Box::write(Box::new_uninit(), M::without_wire_fields())
    }

    #[inline]
    fn clear_wire_fields(&mut self) {
        M::clear_wire_fields(self);
    }
}

impl<M: Message> Message for &M {
    const NAME: &'static str = M::NAME;
    #[cfg(feature = "json")]
    const TABLE: &'static Table = M::TABLE;

    #[inline]
    fn at_least(&self) -> usize {
        M::at_least(self)
    }

    #[inline]
    fn encode<'w>(&self, out: Writer<'w>) -> Writer<'w> {
        M::encode(self, out)
    }

    #[inline]
    fn encode_even_if_bodyless<'w>(&self, out: Writer<'w>) -> Writer<'w> {
        M::encode_even_if_bodyless(self, out)
    }
}

impl<M: Coded> Coded for &M {
    const CODE: u8 = M::CODE;
}

/// Reports whether two strings are equal. Unlike `==`, it can be called in constants.
pub(crate) const fn const_eq(a: &str, b: &str) -> bool {
    let (a, b) = (a.as_bytes(), b.as_bytes());
    let mut index = 0;
    while index < a.len() && index < b.len() && a[index] == b[index] {
        index += 1;
    }
    index == a.len() && index == b.len()
}
