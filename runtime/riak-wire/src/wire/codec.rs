//! The two traits that connect Rust types with protobuf types: how values are written, and how they are read.
//!
//! Invariant: [`Reads::read`] reads back what [`Writes::write`] writes.

use super::{Context, Reader, Writer, growth, text_field};
use crate::DecodeLimits;
use crate::error::DecodeError;

/// Encodes values of type `V` as the protobuf type `Self`.
#[diagnostic::on_unimplemented(
    message = "a value of type `{V}` cannot be written as protobuf's type `{Self}`",
    note = "for `bytes::Bytes`, enable the feature `bytes` of `riak-runtime`",
    note = "for other types, give the field in `#[riak(…)]` the wire type that fits its Rust type; if none fits, keep the \
            wire type, and add `with = \"module\"`, whose `to_wire` and `from_wire` convert the value"
)]
pub trait Writes<V> {
    /// The minimum length of an encoded value, without tag.
    const LEAST: usize = 1;

    /// Returns a cheap lower bound of this value's encoded length; see [`Message::at_least`](crate::Message::at_least).
    #[inline]
    fn at_least(_value: &V) -> usize {
        Self::LEAST
    }

    /// Returns a lower bound of the value's encoded length, or 0 if there is no value.
    #[inline]
    fn optional_at_least(value: &Option<V>) -> usize {
        value.as_ref().map_or(0, Self::at_least)
    }

    /// Writes the value, without tag.
    fn write<'w>(value: &V, out: Writer<'w>) -> Writer<'w>;

    /// Reports whether the value is zero or empty. Such a value is not written if its field has implicit presence.
    fn is_zero(value: &V) -> bool;

    /// Writes a field.
    #[inline]
    fn put<'w>(tag: u32, value: &V, out: Writer<'w>) -> Writer<'w> {
        Self::write(value, out.tag(tag))
    }

    /// Writes a field that may be absent.
    #[inline]
    fn put_optional<'w>(tag: u32, value: &Option<V>, out: Writer<'w>) -> Writer<'w> {
        match value {
            Some(value) => Self::put(tag, value, out),
            None => out,
        }
    }

    /// Writes a field that is omitted when zero or empty.
    #[inline]
    fn put_implicit<'w>(tag: u32, value: &V, out: Writer<'w>) -> Writer<'w> {
        if Self::is_zero(value) { out } else { Self::put(tag, value, out) }
    }

    /// Writes a repeated field with a tag for each value.
    #[inline]
    fn put_repeated<'w>(tag: u32, values: &[V], mut out: Writer<'w>) -> Writer<'w> {
        for value in values {
            out = Self::put(tag, value, out);
        }
        out
    }

    /// Writes a repeated field as one packed run.
    #[inline]
    fn put_packed<'w>(tag: u32, values: &[V], out: Writer<'w>) -> Writer<'w> {
        if values.is_empty() {
            return out;
        }
        out.length_prefixed(tag, values, |values| values.len() * Self::LEAST, Self::write_all)
    }

    /// Writes values without tags.
    #[inline]
    fn write_all<'w>(values: &[V], mut out: Writer<'w>) -> Writer<'w> {
        for value in values {
            out = Self::write(value, out);
        }
        out
    }
}

/// Decodes values of type `V` from the protobuf type `Self`.
#[diagnostic::on_unimplemented(
    message = "a value of type `{V}` cannot be read as protobuf's type `{Self}`",
    note = "for `bytes::Bytes`, enable the feature `bytes` of `riak-runtime`",
    note = "for other types, give the field in `#[riak(…)]` the wire type that fits its Rust type; if none fits, keep the \
            wire type, and add `with = \"module\"`, whose `to_wire` and `from_wire` convert the value"
)]
pub trait Reads<'a, V> {
    /// Reads a value whose tag has been read.
    ///
    /// # Errors
    ///
    /// If the input ends within the value, or the value is malformed.
    fn read(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<V, DecodeError>;

    /// Reads a value of the field with this full name, which an error about text then names.
    ///
    /// # Errors
    ///
    /// The errors of [`Reads::read`].
    #[inline]
    fn read_named(field: &'static str, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<V, DecodeError> {
        text_field(field, Self::read(input, ctx))
    }

    /// Reads a value into `target`. Generated code uses this for values that are expensive to move.
    ///
    /// # Errors
    ///
    /// The errors of [`Reads::read`].
    #[inline]
    fn set(target: &mut V, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        *target = Self::read(input, ctx)?;
        Ok(())
    }

    /// Returns the value that is encoded as zero or as no bytes, which is the value of an absent field without presence.
    /// `None` if `V` has no such value, like an enum without the number zero.
    #[inline]
    #[must_use]
    fn zero() -> Option<V> {
        // These bytes begin with a zero of each wire type.
        let (mut ctx, mut input) = Context::new(&[0; 8], None, &DecodeLimits::DEFAULT);
        Self::read(&mut input, &mut ctx).ok()
    }

    /// Returns the value of a map entry whose value field is absent. `entry` is the entry's reader, which is empty.
    ///
    /// # Errors
    ///
    /// If the value must not be absent: a message with required fields.
    #[inline]
    fn absent(_entry: Reader<'a>, _ctx: &mut Context<'a>) -> Result<V, DecodeError>
    where
        V: Default,
    {
        Ok(Self::zero().unwrap_or_default())
    }

    /// Reads a value into `target`, which may be `None`.
    ///
    /// # Errors
    ///
    /// The errors of [`Reads::read`].
    #[inline]
    fn set_optional(target: &mut Option<V>, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        *target = Some(Self::read(input, ctx)?);
        Ok(())
    }

    /// Reads a value, and appends it to `values`.
    ///
    /// # Errors
    ///
    /// The errors of [`Reads::read`]. Also fails if the values take too much memory.
    #[expect(clippy::inline_always, reason = "the reader stays in registers")]
    #[inline(always)]
    fn push(values: &mut Vec<V>, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        growth::reserve_one(values, input, ctx)?;
        values.push(Self::read(input, ctx)?);
        Ok(())
    }

    /// Reads a value, and all values that follow it with the same tag.
    ///
    /// # Errors
    ///
    /// The errors of [`Reads::read`].
    #[inline]
    fn read_repeated(
        tag: u32,
        values: &mut Vec<V>,
        input: &mut Reader<'a>,
        ctx: &mut Context<'a>,
    ) -> Result<(), DecodeError> {
        input.by_value(|mut input| {
            let len = input.remaining();
            Self::push(values, &mut input, ctx)?;
            if input.take_tag(tag) {
                growth::reserve_estimated(values, len - input.remaining(), input.remaining(), ctx);
                loop {
                    Self::push(values, &mut input, ctx)?;
                    if !input.take_tag(tag) {
                        break;
                    }
                }
            }
            Ok(input)
        })
    }

    /// Reads a packed run.
    ///
    /// # Errors
    ///
    /// The errors of [`Reads::read`].
    #[inline]
    fn read_packed(values: &mut Vec<V>, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        let mut run = input.nested(ctx)?;
        while run.remaining() > 0 {
            Self::push(values, &mut run, ctx)?;
        }
        Ok(())
    }
}
