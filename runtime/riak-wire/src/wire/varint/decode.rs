//! Decodes varints. All other code calls these functions.
//!
//! Invariant: only bytes between the two given pointers, or in the given slice, are read.

use super::{CONTINUATION_BITS, MAX_LEN};

/// Decodes the varint at the start of `bytes`, and returns its value and its length in bytes. `None` if `bytes` ends
/// within the varint, or it has more than 64 bits.
///
/// ```
/// # extern crate riak_wire as riak_runtime;
/// use riak_runtime::varint;
///
/// assert_eq!(varint::decode(&[0xac, 0x02, 7]), Some((300, 2)));
/// assert_eq!(varint::decode(&[0xac]), None);
/// ```
#[inline]
#[must_use]
pub fn decode(bytes: &[u8]) -> Option<(u64, usize)> {
    if let [first @ ..0x80, ..] = bytes {
        return Some((u64::from(*first), 1));
    }
    let range = bytes.as_ptr_range();
    // SAFETY: both pointers are those of a slice.
    let (value, end) = unsafe { decode_long(range.start, range.end) };
    let len = end as usize - range.start as usize;
    (len > 0).then_some((value, len))
}

/// Decodes a varint at `cursor`, and returns its value and a pointer past it. The caller has ruled out a varint of one
/// byte. If the bytes up to `end` do not begin with a varint, returns `cursor` unchanged.
///
/// The pointers are passed and returned by value, so that they stay in registers.
///
/// # Safety
///
/// `cursor` is at most `end`, and the bytes between them are readable.
#[inline(never)]
pub(in crate::wire) unsafe fn decode_long(cursor: *const u8, end: *const u8) -> (u64, *const u8) {
    // SAFETY: the caller guarantees that these bytes are readable.
    let bytes = unsafe { std::slice::from_raw_parts(cursor, end as usize - cursor as usize) };
    if let Some((value, len)) = bytes.first_chunk().and_then(|word| decode_two_to_five(u64::from_le_bytes(*word))) {
        return (value, bytes[len..].as_ptr());
    }
    // A longer varint, or the last field of a message. The compiler would not unroll a loop, which takes twice the
    // instructions.
    match bytes {
        [_, 0..0x80, ..] => join::<2>(bytes),
        [_, _, 0..0x80, ..] => join::<3>(bytes),
        [_, _, _, 0..0x80, ..] => join::<4>(bytes),
        [_, _, _, _, 0..0x80, ..] => join::<5>(bytes),
        [_, _, _, _, _, 0..0x80, ..] => join::<6>(bytes),
        [_, _, _, _, _, _, 0..0x80, ..] => join::<7>(bytes),
        [_, _, _, _, _, _, _, 0..0x80, ..] => join::<8>(bytes),
        [_, _, _, _, _, _, _, _, 0..0x80, ..] => join::<9>(bytes),
        // Only one bit of the tenth byte fits into 64 bits.
        [_, _, _, _, _, _, _, _, _, 0..=1, ..] => join::<MAX_LEN>(bytes),
        _ => (0, cursor),
    }
}

/// Joins the low seven bits of the first `LEN` bytes, and returns the value and a pointer past these bytes.
#[inline]
fn join<const LEN: usize>(bytes: &[u8]) -> (u64, *const u8) {
    let (varint, rest) = bytes.split_at(LEN);
    (varint.iter().rev().fold(0, |value, byte| value << 7 | u64::from(byte & 0x7f)), rest.as_ptr())
}

/// Decodes a varint of two to five bytes at the start of `word`, and returns its value and length.
///
/// Each length is a branch. The CPU predicts it, since the values of one field are often of equal length, and starts
/// the next read before the length is known.
#[expect(clippy::inline_always, reason = "otherwise the result passes through memory, which takes twice the time")]
#[inline(always)]
pub(in crate::wire) fn decode_two_to_five(word: u64) -> Option<(u64, usize)> {
    match word & CONTINUATION_BITS {
        more if more & 0x8000 == 0 => Some((word & 0x7f | word >> 1 & 0x3f80, 2)),
        more if more & 0x80_0000 == 0 => Some((compact_28(word & 0x7f_7f7f), 3)),
        more if more & 0x8000_0000 == 0 => Some((compact_28(word & 0x7f7f_7f7f), 4)),
        more if more & 0x80_0000_0000 == 0 => Some((compact_28(word & 0x7f7f_7f7f) | word >> 4 & 0x7_f000_0000, 5)),
        _ => None,
    }
}

/// Counts the varints in `bytes`, that is, the bytes without a continuation bit.
pub(in crate::wire) fn count(bytes: &[u8]) -> usize {
    const ONES: u64 = 0x0101_0101_0101_0101;
    let (words, rest) = bytes.as_chunks::<8>();
    // Eight counters of one byte each, none of which exceeds 255 within a chunk.
    let count = words.chunks(255).map(|words| {
        let ends = words.iter().fold(0, |ends, word| ends + (!u64::from_le_bytes(*word) >> 7 & ONES));
        ends.to_le_bytes().map(usize::from).iter().sum::<usize>()
    });
    count.sum::<usize>() + rest.iter().filter(|&&byte| byte < 0x80).count()
}

/// Joins eight groups of seven bits, one in each byte.
#[inline]
pub(in crate::wire) const fn compact(word: u64) -> u64 {
    let word = (word & 0x007f_007f_007f_007f) | (word & 0x7f00_7f00_7f00_7f00) >> 1;
    let word = (word & 0x0000_3fff_0000_3fff) | (word & 0x3fff_0000_3fff_0000) >> 2;
    (word & 0x0fff_ffff) | (word & 0x0fff_ffff_0000_0000) >> 4
}

/// Joins four groups of seven bits, one in each byte.
#[inline]
fn compact_28(word: u64) -> u64 {
    let word = (word & 0x007f_007f) | (word & 0x7f00_7f00) >> 1;
    (word & 0x3fff) | (word & 0x3fff_0000) >> 2
}
