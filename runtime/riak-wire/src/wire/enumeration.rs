//! Encodes and decodes enums. Open enums keep any number, and closed enums only known numbers.
//!
//! Invariant: a number that a closed enum does not know is kept among the unknown fields, under the field's own tag,
//! and is not replaced by a value.

use super::unknown_first::report_unknown_field;
use super::{Context, Int32, KeepUnknown, Reader, Reads, VARINT, Writer, Writes, growth, tag_len};
use crate::error::DecodeError;
use crate::varint;

/// An enum, generated or derived: converts its values from and to numbers, finds them by name, and lists them.
///
#[cfg_attr(feature = "derive", doc = "```")]
#[cfg_attr(not(feature = "derive"), doc = "```ignore")]
/// # extern crate riak_wire as riak_runtime;
/// use riak_runtime::RiakMessage;
/// use riak_runtime::wire::Enumeration;
///
/// #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
/// # #[riak(crate = riak_wire)]
/// #[riak(enum)]
/// enum Level {
///     #[default]
///     Low = 0,
///     #[riak(rename = "HIGH")]
///     High = 5,
/// }
///
/// assert_eq!(Level::DECLARED_VALUES, [Level::Low, Level::High]);
/// assert_eq!(Level::from_schema_name("HIGH"), Some(Level::High));
/// assert_eq!(Level::from_number(5).map(Level::number), Some(5));
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no enum of protobuf",
    note = "write `#[derive(Clone, Copy, Default, RiakMessage)]` and `#[riak(enum)]` at the enum; a message needs no \
            `enum` in its field's `#[riak(…)]`"
)]
pub trait Enumeration: Copy + Default + 'static {
    /// The values that the enum declares, in their order and without aliases.
    const DECLARED_VALUES: &'static [Self];

    /// The names of the values, for formats other than the binary format. Numbers without a name stay numbers.
    #[cfg(feature = "json")]
    const TABLE: &'static crate::table::EnumTable = &crate::table::EnumTable::open("", &[]);

    /// Returns the number on the wire.
    fn number(self) -> i32;

    /// Returns the value with this number; `None` if the enum is closed and has no such value.
    fn from_number(number: i32) -> Option<Self>;

    /// Returns the value that has this name or alias in the schema, such as `LEVEL_LOW`. Case matters. In a derived
    /// enum, the name is that of the variant, unless `rename` changes it.
    #[must_use]
    fn from_schema_name(schema_name: &str) -> Option<Self>;
}

/// An enum that can hold any number, so that [`Enumeration::from_number`] never returns `None`.
///
/// An `implicit` field needs such an enum. It has no way to say that its value is missing, so an unknown number would be
/// read as the default. Generated enums of proto3 are open, and so are derived enums with a variant `#[riak(other)]`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot hold a number that it does not declare, so this field would read it as the default",
    note = "add the variant `#[riak(other)] Other(i32)` to a derived enum, with `#[repr(i32)]` if its variants have \
            numbers, or make the field optional"
)]
pub trait OpenEnumeration: Enumeration {}

/// `enum`: written like `int32`. Reads only open enums: see [`read_closed`] for the others.
#[doc(hidden)]
#[derive(Debug)]
pub enum Enum {}

impl<E: Enumeration> Writes<E> for Enum {
    #[inline]
    fn write<'w>(value: &E, out: Writer<'w>) -> Writer<'w> {
        out.varint(i64::from(value.number()).cast_unsigned())
    }

    #[inline]
    fn put<'w>(tag: u32, value: &E, out: Writer<'w>) -> Writer<'w> {
        out.varint_field(tag, i64::from(value.number()).cast_unsigned())
    }

    #[inline]
    fn put_optional<'w>(tag: u32, value: &Option<E>, out: Writer<'w>) -> Writer<'w> {
        Int32::put_optional(tag, &value.map(E::number), out)
    }

    #[inline]
    fn is_zero(value: &E) -> bool {
        value.number() == 0 && has_zero::<E>()
    }
}

/// Reads any enum, if the caller has checked that the enum can hold the number.
pub(super) enum KnownEnum {}

impl<'a, E: Enumeration> Reads<'a, E> for KnownEnum {
    #[inline]
    fn read(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<E, DecodeError> {
        read_number(input, ctx).map(|number| E::from_number(number).unwrap_or_default())
    }

    #[inline]
    fn zero() -> Option<E> {
        if has_zero::<E>() { E::from_number(0) } else { None }
    }
}

impl<'a, E: OpenEnumeration> Reads<'a, E> for Enum {
    #[inline]
    fn read(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<E, DecodeError> {
        KnownEnum::read(input, ctx)
    }

    #[inline]
    fn zero() -> Option<E> {
        KnownEnum::zero()
    }

    #[inline]
    #[expect(clippy::cast_possible_truncation, reason = "protobuf takes the low bits")]
    fn read_packed(values: &mut Vec<E>, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        let from_bits = |bits| E::from_number((bits as u32).cast_signed()).unwrap_or_default();
        input.packed_varints(values, from_bits, ctx)
    }
}

/// Reports whether an absent field without presence stands for the number zero of an enum.
///
/// An open enum can hold any number. But if its values begin with `Free = 1`, an absent field means its default, and not
/// `Other(0)`. So `Other(0)` is written like any other unknown number.
#[inline]
fn has_zero<E: Enumeration>() -> bool {
    E::default().number() == 0 || E::DECLARED_VALUES.iter().any(|value| value.number() == 0)
}

#[inline]
#[expect(clippy::cast_possible_truncation, reason = "protobuf takes the low bits")]
fn read_number<'a>(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<i32, DecodeError> {
    Ok((input.varint(ctx)? as u32).cast_signed())
}

/// Keeps a number that a closed enum does not know as an unknown field.
#[cold]
#[inline(never)]
fn keep_number<'a>(
    tag: u32,
    number: i32,
    unknown: &mut impl KeepUnknown<'a>,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    let bits = i64::from(number).cast_unsigned();
    let [mut tag_buffer, mut value_buffer] = [[0; varint::MAX_LEN]; 2];
    let field = [varint::encode(tag.into(), &mut tag_buffer), varint::encode(bits, &mut value_buffer)].concat();
    // A value in a packed run has no tag of its own, so the kept field is longer than its part of the input.
    ctx.charge(unknown.size_of_made(field.len()), input)?;
    unknown.keep_made(&field);
    Ok(())
}

/// Like [`keep_number`], for a singular field. Also reports the field, because the kept number could override its value.
#[cold]
#[inline(never)]
fn keep_single_number<'a>(
    tag: u32,
    number: i32,
    unknown: &mut impl KeepUnknown<'a>,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    // The address is used only for input that this codec has written, whose varints have their shortest encoding.
    let field_len = tag_len(tag) + varint::len(i64::from(number).cast_unsigned());
    report_unknown_field(input.address().wrapping_sub(field_len));
    keep_number(tag, number, unknown, input, ctx)
}

/// Reads a closed enum's value. If the enum does not know the number, passes it to `keep` and returns `None`.
#[inline]
fn read_or_keep<'a, E: Enumeration>(
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
    keep: impl FnOnce(i32, &Reader<'a>, &mut Context<'a>) -> Result<(), DecodeError>,
) -> Result<Option<E>, DecodeError> {
    let number = read_number(input, ctx)?;
    let value = E::from_number(number);
    if value.is_none() {
        keep(number, input, ctx)?;
    }
    Ok(value)
}

/// Reads a closed enum's value; `None` if the enum does not know the number, which is then added to the unknown fields.
/// `tag` is the tag of the field.
///
/// # Errors
///
/// If the input ends within the value, or the value is malformed.
#[doc(hidden)]
#[inline]
pub fn read_closed<'a, E: Enumeration>(
    tag: u32,
    unknown: &mut impl KeepUnknown<'a>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<Option<E>, DecodeError> {
    read_or_keep(input, ctx, |number, input, ctx| keep_single_number(tag, number, unknown, input, ctx))
}

/// Like [`read_closed`], for an element of a list.
#[inline]
fn read_closed_element<'a, E: Enumeration>(
    tag: u32,
    unknown: &mut impl KeepUnknown<'a>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<Option<E>, DecodeError> {
    read_or_keep(input, ctx, |number, input, ctx| keep_number(tag, number, unknown, input, ctx))
}

/// Like [`read_closed`], for the required field with the full name `field`. If the field stays missing because the enum
/// does not know the number, the error says so.
///
/// # Errors
///
/// The errors of [`read_closed`].
#[doc(hidden)]
#[inline]
pub fn read_required_closed<'a, E: Enumeration>(
    field: &'static str,
    tag: u32,
    unknown: &mut impl KeepUnknown<'a>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<Option<E>, DecodeError> {
    read_or_keep(input, ctx, |number, input, ctx| keep_required_number(tag, number, unknown, input, ctx, field))
}

/// Like [`keep_single_number`], for a required field. A single function, because two calls would make the decoder spill
/// `number` on the hot path.
#[cold]
#[inline(never)]
fn keep_required_number<'a>(
    tag: u32,
    number: i32,
    unknown: &mut impl KeepUnknown<'a>,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
    field: &'static str,
) -> Result<(), DecodeError> {
    ctx.note_undeclared(field, number);
    keep_single_number(tag, number, unknown, input, ctx)
}

/// Reads a value of a repeated closed enum, and all values that follow it with the same tag.
///
/// # Errors
///
/// The errors of [`read_closed`].
#[doc(hidden)]
#[inline]
pub fn read_repeated_closed<'a, E: Enumeration>(
    tag: u32,
    values: &mut Vec<E>,
    unknown: &mut impl KeepUnknown<'a>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    input.by_value(|mut input| {
        loop {
            growth::reserve_one(values, &input, ctx)?;
            values.extend(read_closed_element::<E>(tag, unknown, &mut input, ctx)?);
            if !input.take_tag(tag) {
                return Ok(input);
            }
        }
    })
}

/// Reads a packed run of a closed enum. `tag` is the tag of the run.
///
/// # Errors
///
/// The errors of [`read_closed`].
#[doc(hidden)]
#[inline]
pub fn read_packed_closed<'a, E: Enumeration>(
    tag: u32,
    values: &mut Vec<E>,
    unknown: &mut impl KeepUnknown<'a>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    input.by_value(|mut input| {
        let mut run = input.nested(ctx)?;
        while run.remaining() > 0 {
            growth::reserve_one(values, &run, ctx)?;
            values.extend(read_closed_element::<E>(tag & !7 | VARINT, unknown, &mut run, ctx)?);
        }
        Ok(input)
    })
}

#[cfg(test)]
mod tests {
    use riak_derive::RiakMessage;

    use super::super::scalar::tests::round_trip;
    use super::*;

    #[derive(Debug, Clone, Copy, Default, PartialEq, RiakMessage)]
    #[riak(crate = "crate", enum)]
    enum Level {
        #[default]
        Low,
        #[riak(other)]
        Other(i32),
    }

    #[test]
    fn any_number_of_an_open_enum_round_trips() {
        round_trip::<Enum, _>(
            &[Level::Low, Level::Other(3), Level::Other(300), Level::Other(-1), Level::Other(i32::MIN)],
            &mut Vec::new(),
        );
    }
}
