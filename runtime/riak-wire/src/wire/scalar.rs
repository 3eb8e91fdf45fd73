//! The numeric scalar types: how Rust values are written as these types, and read from them.
//!
//! Invariant: a type that overrides a provided function of [`Writes`] or [`Reads`] has the same behaviour, only faster.

use std::hint::cold_path;

use super::{Context, Reader, Reads, Writer, Writes};
use crate::Quorum;
use crate::error::DecodeError;
use crate::varint::{unzigzag32, unzigzag64, zigzag32, zigzag64};

/// Declares scalar types that have the same encoding on the wire. The first line names the functions of [`Writer`] and
/// [`Reader`] for this encoding. Each type has the minimum length of a value, a conversion of the value for the writer,
/// and a conversion of what the reader returns.
macro_rules! scalars {
    (
        value: $one:ident, field: $field:ident, values: $all:ident, packed run: $packed:ident;
        $($(#[$doc:meta])* $kind:ident($value:ty), $least:literal, |$v:ident| $encode:expr, |$raw:ident| $decode:expr;)*
    ) => {$(
        $(#[$doc])*
        #[doc(hidden)]
        #[derive(Debug)]
        pub enum $kind {}

        impl Writes<$value> for $kind {
            const LEAST: usize = $least;

            #[inline]
            fn write<'w>(&$v: &$value, out: Writer<'w>) -> Writer<'w> {
                out.$one($encode)
            }

            #[inline]
            fn put<'w>(tag: u32, &$v: &$value, out: Writer<'w>) -> Writer<'w> {
                out.$field(tag, $encode)
            }

            #[inline]
            fn put_optional<'w>(tag: u32, value: &Option<$value>, out: Writer<'w>) -> Writer<'w> {
                let Some($v) = *value else { return out };
                // Absent numbers then need no jump. A message with 3 of 29 fields takes up to a quarter less time to
                // encode, and one with all fields a hundredth more.
                cold_path();
                out.$field(tag, $encode)
            }

            #[inline]
            fn write_all<'w>(values: &[$value], out: Writer<'w>) -> Writer<'w> {
                out.$all(values, |&$v| $encode)
            }

            #[inline]
            fn is_zero(&$v: &$value) -> bool {
                is_default(&$encode)
            }
        }

        impl<'a> Reads<'a, $value> for $kind {
            #[inline]
            #[allow(clippy::cast_possible_truncation, reason = "protobuf takes the low bits")]
            fn read(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<$value, DecodeError> {
                let $raw = input.$one(ctx)?;
                Ok($decode)
            }

            #[inline]
            fn zero() -> Option<$value> {
                Some(<$value>::default())
            }

            #[inline]
            #[allow(clippy::cast_possible_truncation, reason = "protobuf takes the low bits")]
            fn read_packed(
                values: &mut Vec<$value>,
                input: &mut Reader<'a>,
                ctx: &mut Context<'a>,
            ) -> Result<(), DecodeError> {
                input.$packed(values, |$raw| $decode, ctx)
            }
        }
    )*};
}

/// Reports whether an encoded value is zero, or consists of zeros.
#[inline]
fn is_default<E: Default + PartialEq>(encoded: &E) -> bool {
    *encoded == E::default()
}

scalars! {
    value: varint, field: varint_field, values: varints, packed run: packed_varints;
    /// `int32`: negative values take ten bytes.
    Int32(i32), 1, |value| i64::from(value).cast_unsigned(), |bits| (bits as u32).cast_signed();
    /// `int64`: negative values take ten bytes.
    Int64(i64), 1, |value| value.cast_unsigned(), |bits| bits.cast_signed();
    /// `uint32`.
    Uint32(u32), 1, |value| u64::from(value), |bits| bits as u32;
    /// `uint64`.
    Uint64(u64), 1, |value| value, |bits| bits;
    /// `sint32`: zigzag, so that small negative values are short.
    Sint32(i32), 1, |value| u64::from(zigzag32(value)), |bits| unzigzag32(bits as u32);
    /// `sint64`: zigzag, so that small negative values are short.
    Sint64(i64), 1, |value| zigzag64(value), |bits| unzigzag64(bits);
    /// `bool`. Any number other than zero is read as true.
    Bool(bool), 1, |value| u64::from(value), |bits| bits != 0;
}

scalars! {
    value: array, field: array_field, values: arrays, packed run: packed_arrays;
    /// `fixed32`: four bytes.
    Fixed32(u32), 4, |value| value.to_le_bytes(), |bytes| u32::from_le_bytes(bytes);
    /// `fixed64`: eight bytes.
    Fixed64(u64), 8, |value| value.to_le_bytes(), |bytes| u64::from_le_bytes(bytes);
    /// `sfixed32`: four bytes.
    Sfixed32(i32), 4, |value| value.to_le_bytes(), |bytes| i32::from_le_bytes(bytes);
    /// `sfixed64`: eight bytes.
    Sfixed64(i64), 8, |value| value.to_le_bytes(), |bytes| i64::from_le_bytes(bytes);
    /// `float`. Negative zero does not count as zero, so it is written.
    Float(f32), 4, |value| value.to_le_bytes(), |bytes| f32::from_le_bytes(bytes);
    /// `double`. Negative zero does not count as zero, so it is written.
    Double(f64), 8, |value| value.to_le_bytes(), |bytes| f64::from_le_bytes(bytes);
}

impl Writes<Quorum> for Uint32 {
    #[inline]
    fn write<'w>(value: &Quorum, out: Writer<'w>) -> Writer<'w> {
        Self::write(&value.0, out)
    }

    #[inline]
    fn put<'w>(tag: u32, value: &Quorum, out: Writer<'w>) -> Writer<'w> {
        Self::put(tag, &value.0, out)
    }

    #[inline]
    fn put_optional<'w>(tag: u32, value: &Option<Quorum>, out: Writer<'w>) -> Writer<'w> {
        Self::put_optional(tag, &value.map(|quorum| quorum.0), out)
    }

    #[inline]
    fn is_zero(value: &Quorum) -> bool {
        value.0 == 0
    }
}

impl<'a> Reads<'a, Quorum> for Uint32 {
    #[inline]
    fn read(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<Quorum, DecodeError> {
        Self::read(input, ctx).map(Quorum)
    }

    #[inline]
    fn zero() -> Option<Quorum> {
        Some(Quorum(0))
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::DecodeLimits;

    /// Checks that a repeated field is read as it was written.
    pub(in crate::wire) fn round_trip<'a, K: Writes<V> + Reads<'a, V>, V: Clone + PartialEq + std::fmt::Debug>(
        values: &[V],
        buffer: &'a mut Vec<u8>,
    ) {
        *buffer = Writer::collect("", 0, |out| K::put_repeated(0x0a, values, out));
        let (mut ctx, mut input) = Context::new(buffer, None, &DecodeLimits::default());
        assert_eq!(input.tag(&ctx).unwrap(), Some(0x0a));
        let mut read = Vec::new();
        K::read_repeated(0x0a, &mut read, &mut input, &mut ctx).unwrap();
        assert_eq!((read.as_slice(), input.remaining()), (values, 0));
        check_optional_fields::<K, V>(values);
    }

    fn check_optional_fields<K: Writes<V>, V: Clone>(values: &[V]) {
        for (tag, value) in values.iter().flat_map(|value| [(0x0a, value), (0x8000, value)]) {
            let optional = Writer::collect("", 0, |out| K::put_optional(tag, &Some(value.clone()), out));
            assert_eq!(optional, Writer::collect("", 0, |out| K::put(tag, value, out)));
            assert_eq!(Writer::count(|out| K::put_optional(tag, &None, out)), 0);
        }
    }

    #[test]
    fn the_smallest_and_largest_numbers_round_trip() {
        let signed32 = [0, 1, -1, 63, -64, i32::MAX, i32::MIN];
        let signed64 = [0, 1, -1, 1 << 33, i64::MAX, i64::MIN];
        round_trip::<Int32, _>(&signed32, &mut Vec::new());
        round_trip::<Sint32, _>(&signed32, &mut Vec::new());
        round_trip::<Sfixed32, _>(&signed32, &mut Vec::new());
        round_trip::<Int64, _>(&signed64, &mut Vec::new());
        round_trip::<Sint64, _>(&signed64, &mut Vec::new());
        round_trip::<Sfixed64, _>(&signed64, &mut Vec::new());
        round_trip::<Uint32, _>(&[0, 127, 128, u32::MAX], &mut Vec::new());
        round_trip::<Uint32, _>(&[Quorum::ALL, Quorum::ONE, Quorum(3)], &mut Vec::new());
        round_trip::<Fixed32, _>(&[0, u32::MAX], &mut Vec::new());
        round_trip::<Uint64, _>(&[0, 1 << 63, u64::MAX], &mut Vec::new());
        round_trip::<Fixed64, _>(&[0, u64::MAX], &mut Vec::new());
        round_trip::<Bool, _>(&[true, false], &mut Vec::new());
        round_trip::<Float, _>(&[0.0, -0.5, f32::INFINITY], &mut Vec::new());
        round_trip::<Double, _>(&[0.0, -0.5, f64::MIN_POSITIVE], &mut Vec::new());
    }

    #[test]
    fn packed_runs_round_trip_and_an_empty_run_is_omitted() {
        let values = [0, -1, 300, i64::MAX];
        let buffer = Writer::collect("", 0, |out| Sint64::put_packed(0x0a, &values, out));
        let (mut ctx, mut input) = Context::new(&buffer, None, &DecodeLimits::default());
        input.tag(&ctx).unwrap();
        let mut read = Vec::new();
        Sint64::read_packed(&mut read, &mut input, &mut ctx).unwrap();
        assert_eq!(read, values);
        assert_eq!(Writer::count(|out| Sint64::put_packed(0x0a, &[], out)), 0);
    }

    #[test]
    fn negative_zero_is_written_in_a_field_with_implicit_presence() {
        assert!(!Double::is_zero(&-0.0) && Double::is_zero(&0.0));
        assert_eq!(Writer::count(|out| Float::put_implicit(0x0d, &-0.0, out)), 5);
        assert_eq!(Writer::count(|out| Float::put_implicit(0x0d, &0.0, out)), 0);
    }
}
