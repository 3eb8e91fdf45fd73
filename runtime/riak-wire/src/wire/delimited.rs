//! The types `bytes` and `string`: how Rust values are written as these types, and read from them.
//!
//! Invariant: a type that overrides a provided function of [`Writes`] or [`Reads`] has the same behaviour, only faster.

use std::borrow::Cow;

use super::reader::text;
use super::{Context, Reader, Reads, Writer, Writes, growth};
use crate::Blob;
use crate::error::{DecodeError, DecodeErrorKind};

/// `bytes`.
#[doc(hidden)]
#[derive(Debug)]
pub enum Bytes {}

impl Writes<Blob> for Bytes {
    #[inline]
    fn at_least(value: &Blob) -> usize {
        value.len()
    }

    #[inline]
    fn write<'w>(value: &Blob, out: Writer<'w>) -> Writer<'w> {
        out.blob(value)
    }

    #[inline]
    fn put<'w>(tag: u32, value: &Blob, out: Writer<'w>) -> Writer<'w> {
        out.blob_field(tag, value)
    }

    #[inline]
    fn is_zero(value: &Blob) -> bool {
        value.is_empty()
    }
}

impl<'a> Reads<'a, Blob> for Bytes {
    #[inline]
    fn read(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<Blob, DecodeError> {
        let bytes = input.delimited(ctx)?;
        Ok(ctx.blob(bytes))
    }

    #[inline]
    fn zero() -> Option<Blob> {
        Some(Blob::new())
    }

    // The functions below override the provided functions because a `Result<Blob, _>` would be passed in memory
    // (measured on a list of keys: four times the time).
    //
    // Short blobs are stored by inlined code, so that no registers have to be saved for a call (measured: a tenth of
    // the time of decoding an `RpbPutReq`). All others are stored by functions that are not inlined, which keeps the
    // functions below small enough to be inlined.
    #[inline]
    fn set(target: &mut Blob, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        let bytes = input.delimited(ctx)?;
        if target.is_inline()
            && let Some(blob) = ctx.short_blob(bytes)
        {
            overwrite(target, blob);
        } else {
            set_long_blob(target, bytes, ctx);
        }
        Ok(())
    }

    #[inline]
    fn set_optional(
        target: &mut Option<Blob>,
        input: &mut Reader<'a>,
        ctx: &mut Context<'a>,
    ) -> Result<(), DecodeError> {
        let bytes = input.delimited(ctx)?;
        if target.as_ref().is_none_or(Blob::is_inline)
            && let Some(blob) = ctx.short_blob(bytes)
        {
            overwrite(target, Some(blob));
        } else {
            set_long_blob(target, bytes, ctx);
        }
        Ok(())
    }

    #[expect(clippy::inline_always, reason = "a short value needs no call")]
    #[inline(always)]
    fn push(values: &mut Vec<Blob>, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        let bytes = input.delimited(ctx)?;
        growth::reserve_one(values, input, ctx)?;
        match ctx.short_blob(bytes) {
            Some(blob) => values.push(blob),
            None => push_long_blob(values, bytes, ctx),
        }
        Ok(())
    }
}

/// Overwrites a value without dropping it. The callers have checked that it owns no memory, which would be leaked.
#[inline]
fn overwrite<V>(target: &mut V, value: V) {
    std::mem::forget(std::mem::replace(target, value));
}

/// Sets a `Blob` or an `Option<Blob>`.
#[inline(never)]
fn set_long_blob<'a, V: From<Blob>>(target: &mut V, bytes: &'a [u8], ctx: &mut Context<'a>) {
    *target = ctx.long_blob(bytes).into();
}

#[inline(never)]
fn push_long_blob<'a>(values: &mut Vec<Blob>, bytes: &'a [u8], ctx: &mut Context<'a>) {
    values.push(ctx.long_blob(bytes));
}

/// `string`: bytes that must be UTF-8.
#[doc(hidden)]
#[derive(Debug)]
pub enum Text {}

/// Implements types that point to bytes or text, and are written as their target. To read a value, `$read` reads the
/// target, from which `$convert` creates the value.
macro_rules! delimited {
    ($($kind:ident: $value:ty as $target:ty, $read:expr, $convert:expr;)*) => {$(
        #[allow(clippy::extra_unused_lifetimes, reason = "some types borrow")]
        impl<'a> Writes<$value> for $kind {
            #[inline]
            fn at_least(value: &$value) -> usize {
                value.len()
            }

            #[inline]
            fn write<'w>(value: &$value, out: Writer<'w>) -> Writer<'w> {
                let target: &$target = value;
                out.delimited(target.as_ref())
            }

            #[inline]
            fn put<'w>(tag: u32, value: &$value, out: Writer<'w>) -> Writer<'w> {
                let target: &$target = value;
                out.bytes_field(tag, target.as_ref())
            }

            #[inline]
            fn is_zero(value: &$value) -> bool {
                value.is_empty()
            }
        }

        impl<'a> Reads<'a, $value> for $kind {
            #[inline]
            fn read(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<$value, DecodeError> {
                $read(input, ctx).map($convert)
            }

            #[inline]
            fn zero() -> Option<$value> {
                Some(<$value>::default())
            }
        }
    )*};
}

// `Cow` and `Box` are for hand-written messages. A `Cow` is always read as borrowed.
delimited! {
    Bytes: Vec<u8> as [u8], Reader::delimited_to_copy, <[u8]>::to_vec;
    Bytes: &'a [u8] as [u8], Reader::delimited, |bytes| bytes;
    Bytes: Box<[u8]> as [u8], Reader::delimited_to_copy, Into::into;
    Bytes: Cow<'a, [u8]> as [u8], Reader::delimited, Cow::Borrowed;
    Text: String as str, read_copied_text, str::to_owned;
    Text: &'a str as str, read_text, |text| text;
    Text: Box<str> as str, read_copied_text, Into::into;
    Text: Cow<'a, str> as str, read_text, Cow::Borrowed;
}

#[cfg(feature = "bytes")]
delimited! { Bytes: bytes::Bytes as [u8], Reader::delimited_to_copy, bytes::Bytes::copy_from_slice; }

/// Adds the full name of the field that was decoded to an error about its text.
///
/// # Errors
///
/// Returns the error in `result`.
#[doc(hidden)]
#[inline]
pub fn text_field<T>(field: &'static str, result: Result<T, DecodeError>) -> Result<T, DecodeError> {
    result.map_err(|error| error.in_text_field(field))
}

#[expect(clippy::inline_always, reason = "the reader stays in registers")]
#[inline(always)]
fn read_text<'a>(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<&'a str, DecodeError> {
    let bytes = input.delimited(ctx)?;
    text(bytes).ok_or_else(|| ctx.fail(input, DecodeErrorKind::InvalidUtf8))
}

/// Reads text, and charges a copy of it to the budget.
#[inline]
fn read_copied_text<'a>(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<&'a str, DecodeError> {
    let text = read_text(input, ctx)?;
    ctx.charge_copy(text.as_bytes(), text.len())?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::super::scalar::tests::round_trip;
    use super::*;
    use crate::DecodeLimits;

    #[test]
    fn values_of_each_type_round_trip() {
        round_trip::<Text, String>(&[String::new(), "é".into()], &mut Vec::new());
        round_trip::<Bytes, Vec<u8>>(&[vec![], vec![0xff; 200]], &mut Vec::new());
        round_trip::<Bytes, Blob>(&[Blob::new(), Blob::from(vec![0xff; 200])], &mut Vec::new());
        #[cfg(feature = "bytes")]
        round_trip::<Bytes, _>(
            &[bytes::Bytes::new(), bytes::Bytes::from_static(b"\x00text"), vec![7; 1 << 14].into()],
            &mut Vec::new(),
        );
    }

    #[test]
    fn a_blob_that_is_replaced_is_released() {
        // A value of 1 KiB, which is shared with the input, and then a short value.
        let mut bytes = vec![0x80, 0x08];
        bytes.extend([7; 1024]);
        bytes.extend([2, 8, 8]);
        bytes.extend([0; 30]);
        let start = bytes.as_ptr();
        let source = Blob::from(bytes);
        let (mut ctx, mut input) = Context::new(&source, Some(&source), &DecodeLimits::default());
        let mut again = input.clone();
        let (mut target, mut optional) = (Blob::new(), None::<Blob>);
        for _ in 0..2 {
            Bytes::set(&mut target, &mut input, &mut ctx).unwrap();
            Bytes::set_optional(&mut optional, &mut again, &mut ctx).unwrap();
        }
        assert_eq!((&target[..], optional.as_deref()), (&[8, 8][..], Some(&[8, 8][..])));
        let unshared = Vec::from(source);
        assert_eq!(unshared.as_ptr(), start, "something else refers to the input");
    }

    #[test]
    fn text_must_be_utf8() {
        let (mut ctx, mut input) = Context::new(&[1, 0xff], None, &DecodeLimits::default());
        let error = <Text as Reads<String>>::read(&mut input, &mut ctx).unwrap_err();
        assert_eq!(*error.kind(), DecodeErrorKind::InvalidUtf8);
    }

    #[test]
    fn pointers_are_written_as_their_targets() {
        let buffer = Writer::collect("", 0, |out| {
            let out = Bytes::write(&Cow::Borrowed(&b"ab"[..]), out);
            let out = Text::write(&Cow::Borrowed("ab"), out);
            let out = Bytes::write(&Box::<[u8]>::from(&b"ab"[..]), out);
            Text::write(&Box::<str>::from("ab"), out)
        });
        assert_eq!(buffer, b"\x02ab\x02ab\x02ab\x02ab");
        let (mut ctx, mut input) = Context::new(&buffer, None, &DecodeLimits::default());
        let cow: Cow<'_, [u8]> = Bytes::read(&mut input, &mut ctx).unwrap();
        assert_matches!(cow, Cow::Borrowed(b"ab"));
        let cow: Cow<'_, str> = Text::read(&mut input, &mut ctx).unwrap();
        assert_matches!(cow, Cow::Borrowed("ab"));
        let bytes: Box<[u8]> = Bytes::read(&mut input, &mut ctx).unwrap();
        let text: Box<str> = Text::read(&mut input, &mut ctx).unwrap();
        assert_eq!((&*bytes, &*text), (&b"ab"[..], "ab"));
    }
}
