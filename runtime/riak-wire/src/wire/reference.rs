//! Compares the reader and the writer with reference implementations, which index slices and push to vectors.
//!
//! The references encode and decode varints themselves, because a test that used the codec's own functions would not
//! notice a mistake in them. Invariant: the references are safe code, and work byte by byte.

use std::borrow::Cow;

use super::encode_buffer::{EncodeBuffer, LargeValue};
use super::{Context, Reader, Writer};
use crate::error::DecodeErrorKind;
use crate::test_rng::{Rng, RngExt, repetitions};
use crate::{Blob, DecodeLimits};

/// A reader that indexes a slice.
#[derive(Clone)]
struct ReferenceReader<'a> {
    rest: &'a [u8],
    /// The value of `rest` before the last tag was read.
    rest_before_tag: &'a [u8],
}

type ReadResult<T> = Result<T, DecodeErrorKind>;

impl<'a> ReferenceReader<'a> {
    fn byte(&mut self) -> ReadResult<u8> {
        let (first, rest) = self.rest.split_first().ok_or(DecodeErrorKind::Truncated)?;
        self.rest = rest;
        Ok(*first)
    }

    fn take(&mut self, count: usize) -> ReadResult<&'a [u8]> {
        let (taken, rest) = self.rest.split_at_checked(count).ok_or(DecodeErrorKind::Truncated)?;
        self.rest = rest;
        Ok(taken)
    }

    fn varint(&mut self) -> ReadResult<u64> {
        let mut value = 0u128;
        for index in 0..10 {
            let byte = self.byte()?;
            value |= u128::from(byte & 0x7f) << (7 * index);
            if byte < 0x80 {
                return u64::try_from(value).map_err(|_| DecodeErrorKind::InvalidVarint);
            }
        }
        Err(DecodeErrorKind::InvalidVarint)
    }

    fn tag(&mut self) -> ReadResult<Option<u32>> {
        self.rest_before_tag = self.rest;
        if self.rest.is_empty() {
            return Ok(None);
        }
        let tag = self.varint()?;
        let len = self.rest_before_tag.len() - self.rest.len();
        u32::try_from(tag).ok().filter(|_| len <= 5).map(Some).ok_or(DecodeErrorKind::InvalidTag)
    }

    fn delimited(&mut self) -> ReadResult<&'a [u8]> {
        let len = self.varint()?;
        self.take(usize::try_from(len).unwrap_or(usize::MAX))
    }

    fn skip(&mut self, tag: u32) -> ReadResult<&'a [u8]> {
        let start = self.rest_before_tag;
        self.skip_value(tag)?;
        Ok(&start[..start.len() - self.rest.len()])
    }

    fn skip_value(&mut self, tag: u32) -> ReadResult<()> {
        if tag >> 3 == 0 {
            return Err(DecodeErrorKind::InvalidTag);
        }
        match tag & 7 {
            0 => self.varint().map(drop),
            1 => self.take(8).map(drop),
            2 => self.delimited().map(drop),
            3 => loop {
                match self.tag()? {
                    None => return Err(DecodeErrorKind::Truncated),
                    Some(end) if end & 7 == 4 && end >> 3 == tag >> 3 => return Ok(()),
                    Some(end) if end & 7 == 4 => return Err(DecodeErrorKind::UnexpectedEndGroup),
                    Some(inner) => self.skip_value(inner)?,
                }
            },
            4 => Err(DecodeErrorKind::UnexpectedEndGroup),
            5 => self.take(4).map(drop),
            _ => Err(DecodeErrorKind::InvalidTag),
        }
    }

    /// Consumes the tag in its shortest form, if that has one or two bytes.
    fn take_tag(&mut self, tag: u32) -> bool {
        let bytes = varint(tag.into());
        let is_next = bytes.len() <= 2 && self.rest.starts_with(&bytes);
        if is_next {
            self.rest_before_tag = self.rest;
            self.rest = &self.rest[bytes.len()..];
        }
        is_next
    }

    fn count_delimited(&self, tag: u32) -> usize {
        let mut reader = self.clone();
        let mut count = 1;
        while reader.delimited().is_ok() && reader.take_tag(tag) {
            count += 1;
        }
        count
    }
}

fn varint(mut value: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    loop {
        let low = u8::try_from(value % 128).unwrap();
        value /= 128;
        if value == 0 {
            bytes.push(low);
            return bytes;
        }
        bytes.push(low | 0x80);
    }
}

/// Returns bytes with many tags, short lengths and parts of long numbers.
fn fields(rng: &mut Rng) -> Vec<u8> {
    let len = rng.usize(..60);
    let likely = [0x08, 0x0a, 0x0b, 0x0c, 0x0d, 0x09, 0x82, 0x01, 0x80, 0xff, 0, 1, 2, 3];
    (0..len).map(|_| if rng.usize(..4) > 0 { rng.one_of(&likely) } else { rng.bytes(1)[0] }).collect()
}

/// Performs the same random operations on both readers, until one fails or both are at the end.
fn compare<'a>(reader: &mut Reader<'a>, reference: &mut ReferenceReader<'a>, ctx: &mut Context<'a>, rng: &mut Rng) {
    const TAGS: [u32; 4] = [0x0a, 0x08, 0x82, 0x0802];
    while !reference.rest.is_empty() {
        let kind = |error: crate::DecodeError| error.kind().clone();
        let tag = rng.one_of(&TAGS);
        assert_eq!(reader.clone().count_delimited(tag, ctx), reference.count_delimited(tag));
        let failed = match rng.usize(..8) {
            0 => assert_same(reader.varint(ctx).map_err(kind), reference.varint()).is_none(),
            1 => assert_same(reader.delimited(ctx).map_err(kind), reference.delimited()).is_none(),
            2 => {
                let array = reference.take(4).map(|bytes| <[u8; 4]>::try_from(bytes).unwrap());
                assert_same(reader.array::<4>(ctx).map_err(kind), array).is_none()
            }
            3 => {
                assert_eq!(reader.take_tag(tag), reference.take_tag(tag));
                false
            }
            4 => {
                let (rest_before_tag, nested) = (reference.rest_before_tag, reference.delimited());
                match (reader.nested(ctx).map_err(kind), nested) {
                    (Ok(mut inner), Ok(bytes)) => {
                        compare(&mut inner, &mut ReferenceReader { rest: bytes, rest_before_tag }, ctx, rng);
                        false
                    }
                    (reader, nested) => {
                        assert_eq!(reader.err(), nested.err());
                        true
                    }
                }
            }
            5 => {
                assert_eq!(reader.clone().rest(), reference.rest);
                false
            }
            _ => match assert_same(reader.tag(ctx).map_err(kind), reference.tag()).flatten() {
                None => true,
                Some(tag) => assert_same(reader.skip_field(tag, ctx).map_err(kind), reference.skip(tag)).is_none(),
            },
        };
        if failed {
            return;
        }
        assert_eq!(reader.remaining(), reference.rest.len());
    }
}

/// Checks that both results are the same, and returns the value if there is one.
fn assert_same<T: PartialEq + std::fmt::Debug>(reader: ReadResult<T>, reference: ReadResult<T>) -> Option<T> {
    assert_eq!(reader, reference);
    reference.and(reader).ok()
}

#[test]
fn the_reader_agrees_with_the_reference() {
    let mut rng = Rng::with_seed(1);
    for _ in 0..repetitions(100_000) {
        let bytes = fields(&mut rng);
        let (mut ctx, mut reader) = Context::new(&bytes, None, &DecodeLimits::DEFAULT);
        compare(&mut reader, &mut ReferenceReader { rest: &bytes, rest_before_tag: &bytes }, &mut ctx, &mut rng);
    }
}

#[test]
#[cfg_attr(miri, ignore = "takes minutes under Miri")]
fn varints_are_read_with_any_number_of_following_bytes() {
    // Every pattern of continuation bits, over every length of input.
    for pattern in 0..4096_usize {
        for len in 0..=12 {
            let byte = |index: usize| (index * 37 + pattern) % 128 + (pattern >> index) % 2 * 128;
            let bytes: Vec<u8> = (0..len).map(|index| u8::try_from(byte(index)).unwrap()).collect();
            let (ctx, mut reader) = Context::new(&bytes, None, &DecodeLimits::DEFAULT);
            let mut reference = ReferenceReader { rest: &bytes, rest_before_tag: &bytes };
            if assert_same(reader.varint(&ctx).map_err(|error| error.kind().clone()), reference.varint()).is_some() {
                assert_eq!(reader.remaining(), reference.rest.len());
            }
        }
    }
}

/// Returns the bytes with the large values inserted at their offsets.
fn insert_large(bytes: &[u8], large: &[LargeValue]) -> Vec<u8> {
    let mut whole = Vec::new();
    let mut start = 0;
    for LargeValue { offset, blob } in large {
        whole.extend_from_slice(&bytes[start..*offset]);
        whole.extend_from_slice(blob);
        start = *offset;
    }
    whole.extend_from_slice(&bytes[start..]);
    whole
}

#[test]
fn the_writer_agrees_with_the_reference() {
    const LENGTHS: &[usize] = &[0, 1, 2, 3, 4, 7, 8, 9, 15, 16, 22, 23, 24, 31, 32, 33, 200, 16383, 16384, 20000];
    let mut rng = Rng::with_seed(2);
    for _ in 0..repetitions(3_000) {
        let values: Vec<(usize, u64, Blob)> = (0..rng.usize(..20))
            .map(|_| {
                // Few large values, because they are slow to create.
                let lengths = if rng.usize(..20) > 0 { &LENGTHS[..17] } else { LENGTHS };
                let value = rng.u64(..) >> rng.usize(..64);
                (rng.usize(..6), value, Blob::from(rng.bytes_of(lengths)))
            })
            .collect();
        let mut expected = Vec::new();
        for (operation, value, blob) in &values {
            match operation {
                0 => expected.extend(varint(*value)),
                1 => expected.extend(varint(*value & 0xffff_ffff)),
                2 => expected.extend(value.to_le_bytes()),
                3 => expected.extend_from_slice(blob),
                _ => expected.extend([&varint(blob.len() as u64), &blob[..]].concat()),
            }
        }
        assert_encodes(&mut rng, &expected, |mut out| {
            for (operation, value, blob) in &values {
                out = match operation {
                    0 => out.varint(*value),
                    1 => out.tag(u32::try_from(*value & 0xffff_ffff).unwrap()),
                    2 => out.array(value.to_le_bytes()),
                    3 => out.raw(blob),
                    4 => out.delimited(blob),
                    _ => out.blob(blob),
                }
            }
            out
        });
    }
}

/// A message to write: values, and nested messages.
struct Tree {
    tag: u32,
    value: Blob,
    /// The lower bound of the length that is passed to [`Writer::length_prefixed`].
    at_least: usize,
    children: Vec<Tree>,
}

impl Tree {
    fn random(rng: &mut Rng, depth: usize) -> Self {
        const LENGTHS: &[usize] = &[0, 1, 5, 22, 23, 24, 33, 100, 120, 126, 127, 128, 300, 16_380, 16_384, 20_000];
        let children = if depth == 0 { 0 } else { rng.usize(..5) };
        let children: Vec<Tree> = (0..children).map(|_| Self::random(rng, depth - 1)).collect();
        let lengths = if rng.usize(..30) > 0 { &LENGTHS[..13] } else { LENGTHS };
        let value = Blob::from(rng.bytes_of(lengths));
        let at_least = rng.one_of(&[0, value.len(), value.len() + 1]);
        Self { tag: rng.one_of(&[0x0a, 0x7a, 0x82, 0x7ffa, 0x7fff_fffa]), value, at_least, children }
    }

    /// Returns the encoded message, built from the inside out.
    fn encode_reference(&self) -> Vec<u8> {
        let mut body = varint(self.tag.into());
        body.extend(varint(self.value.len() as u64));
        body.extend_from_slice(&self.value);
        for tree in &self.children {
            let inner = tree.encode_reference();
            body.extend(varint(tree.tag.into()));
            body.extend(varint(inner.len() as u64));
            body.extend(inner);
        }
        body
    }

    fn write<'w>(&self, out: Writer<'w>) -> Writer<'w> {
        let mut out = out.blob_field(self.tag, &self.value);
        for tree in &self.children {
            out = out.length_prefixed(tree.tag, tree, |tree| tree.at_least, Self::write);
        }
        out
    }
}

#[test]
fn nested_messages_have_the_shortest_prefix() {
    let mut rng = Rng::with_seed(4);
    for round in 0..repetitions(3_000) {
        let tree = Tree::random(&mut rng, round % 6);
        assert_encodes(&mut rng, &tree.encode_reference(), |out| tree.write(out));
    }
}

#[test]
fn a_lower_bound_above_the_length_makes_the_prefix_overlong() {
    let written = Writer::collect("", 0, |out| out.length_prefixed(0x0a, 7, |_| 20_000, |byte, out| out.byte(byte)));
    assert_eq!(written, [0x0a, 0x81, 0x80, 0x00, 7]);
}

/// Checks that the output is as expected, for each kind of destination.
fn assert_encodes(rng: &mut Rng, expected: &[u8], write: impl for<'w> Fn(Writer<'w>) -> Writer<'w>) {
    let before = rng.bytes_of(&[0, 1, 39]);
    let mut buffer = Vec::with_capacity(before.len() + rng.usize(..=2 * expected.len()));
    buffer.extend_from_slice(&before);
    let max = crate::message::MAX_LEN;
    let large = EncodeBuffer::with_vec(&mut buffer, |output| Writer::append(output, |_| [], [], max, &write));
    assert_eq!(large, Ok(false));
    assert_eq!(buffer, [&before[..], expected].concat());
    assert_eq!(Writer::collect("", rng.usize(..100), &write), expected);
    assert_eq!(Writer::count(&write), expected.len() as u64);
    let mut frames = EncodeBuffer::for_frames();
    frames.buffer.extend_from_slice(&before);
    let has_large = Writer::append(&mut frames, usize::to_be_bytes, [1, 2], max, &write);
    let large: Vec<LargeValue> = frames.take_large().collect();
    assert_eq!(has_large, Ok(!large.is_empty()));
    let header = &expected.len().to_be_bytes();
    assert_eq!(insert_large(&frames.buffer, &large), [&before[..], header, &[1, 2], expected].concat());
}

#[test]
fn blobs_have_the_bytes_of_the_input() {
    let mut rng = Rng::with_seed(3);
    for _ in 0..repetitions(20_000) {
        let len = rng.one_of(&[0, 10, 23, 24, 25, 60, 600, 3000]);
        let before = rng.one_of(&[0, 3, 600]);
        let source = Blob::from(rng.bytes(before + len)).slice(before..);
        let shared = rng.bool().then_some(&source);
        let (mut ctx, _) = Context::new(&source, shared, &DecodeLimits::DEFAULT);
        for _ in 0..5 {
            let start = rng.usize(..=len);
            let end = start + rng.usize(..=len - start);
            let part = Cow::Borrowed(&source[start..end]);
            assert_eq!(ctx.blob(&source[start..end]), *part);
        }
    }
}
