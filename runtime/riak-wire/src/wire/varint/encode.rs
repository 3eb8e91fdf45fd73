//! Encodes varints. All other code calls these functions.
//!
//! Most of these functions write at a raw pointer, which is passed and returned by value, so that it stays in a
//! register. Through a reference, the pointer would be stored and loaded again for each field.
//!
//! Invariant: each function writes no more bytes than its contract states, and returns a pointer past the varint.

use super::super::cursor::write_array;
use super::{CONTINUATION_BITS, MAX_LEN, len};

/// Encodes `value` into `buffer`, and returns the part of `buffer` that the varint takes.
///
/// ```
/// # extern crate riak_wire as riak_runtime;
/// use riak_runtime::varint;
///
/// let mut buffer = [0; varint::MAX_LEN];
/// assert_eq!(varint::encode(300, &mut buffer), [0xac, 0x02]);
/// ```
#[inline]
#[must_use]
pub fn encode(value: u64, buffer: &mut [u8; MAX_LEN]) -> &[u8] {
    let start = buffer.as_mut_ptr();
    // SAFETY: ten bytes are writable.
    let end = unsafe { write_varint(start, value) };
    &buffer[..end as usize - start as usize]
}

/// Encodes `value` in as many bytes as `bytes` has, with redundant leading zeros where it needs fewer.
///
/// # Panics
///
/// If `bytes` has fewer than [`len`]`(value)` bytes.
pub(in crate::wire) fn encode_padded(value: u64, bytes: &mut [u8]) {
    assert!(len(value) <= bytes.len(), "the varint does not fit into the slice");
    // SAFETY: the assertion shows that `bytes` is long enough for the varint, and all of `bytes` is writable.
    unsafe { write_padded(bytes.as_mut_ptr(), value, bytes.len()) };
}

/// Writes a tag, and returns a pointer past it.
///
/// # Safety
///
/// Five bytes at `to` are writable, which is the maximum length of a tag.
#[inline]
pub(in crate::wire) unsafe fn write_tag(to: *mut u8, tag: u32) -> *mut u8 {
    // SAFETY: five bytes are writable. The first two branches write one and two; `write_long_varint` writes at most
    // five for a value of 32 bits.
    unsafe {
        if tag < 0x80 {
            let [tag, ..] = tag.to_le_bytes();
            write_array(to, [tag])
        } else if tag < 0x4000 {
            let [low, high, ..] = (tag & 0x7f | 0x80 | (tag >> 7) << 8).to_le_bytes();
            write_array(to, [low, high])
        } else {
            write_long_varint(to, u64::from(tag))
        }
    }
}

/// Writes a varint, and returns a pointer past it.
///
/// # Safety
///
/// Ten bytes at `to` are writable.
#[inline]
pub(in crate::wire) unsafe fn write_varint(to: *mut u8, value: u64) -> *mut u8 {
    if value < 0x80 {
        let [byte, ..] = value.to_le_bytes();
        // SAFETY: ten bytes are writable, and one is written.
        unsafe { write_array(to, [byte]) }
    } else {
        // SAFETY: the contract is the same.
        unsafe { write_long_varint(to, value) }
    }
}

/// Writes a varint of two or more bytes, and returns a pointer past it.
///
/// Each length up to five bytes is a branch. The CPU predicts it, since the values of one field are often of equal
/// length, and starts the next write before the length is known.
///
/// # Safety
///
/// Ten bytes at `to` are writable, or five for a value below 2^35.
#[inline(never)]
pub(in crate::wire) unsafe fn write_long_varint(to: *mut u8, value: u64) -> *mut u8 {
    // SAFETY: the branches below 2^35 write four and five bytes. Both calls for larger values need ten writable bytes,
    // which the caller guarantees.
    unsafe {
        if value < 1 << 28 {
            let groups = spread_28(value);
            let (continuation, len) = match value {
                ..0x4000 => (0x80, 2),
                0x4000..0x20_0000 => (0x8080, 3),
                _ => (0x80_8080, 4),
            };
            write_array(to, (groups | continuation).to_le_bytes());
            return to.add(len);
        }
        if value < 1 << 35 {
            let [last, ..] = (value >> 28).to_le_bytes();
            let to = write_array(to, (spread_28(value) | 0x8080_8080).to_le_bytes());
            return write_array(to, [last]);
        }
        let width = VarintWidth::of(value);
        if width.len > 8 { write_padded(to, value, width.len) } else { width.write(to, value) }
    }
}

/// The properties that all varints of one length share.
pub(in crate::wire) struct VarintWidth {
    /// The smallest value of this length.
    min: u64,
    /// The number of values of this length.
    count: u64,
    pub(in crate::wire) len: usize,
    /// The continuation bits of the bytes, if there are at most eight.
    continuation: u64,
}

impl VarintWidth {
    #[inline]
    pub(in crate::wire) fn of(value: u64) -> Self {
        let len = len(value);
        let bits = 7 * (len - 1);
        let min = if len == 1 { 0 } else { 1 << bits };
        let count = if len > 8 { u64::MAX - min } else { (0x80 << bits) - min };
        let continuation = if len > 8 { 0 } else { CONTINUATION_BITS & ((1 << (8 * (len - 1))) - 1) };
        Self { min, count, len, continuation }
    }

    /// Reports whether a value has this length. A width of nine also accepts values of ten bytes, which the caller
    /// writes in the same way.
    #[inline]
    pub(in crate::wire) fn fits(&self, value: u64) -> bool {
        value.wrapping_sub(self.min) < self.count
    }

    /// Writes a value of this length, and returns a pointer past it. Writes all groups at once: 7 bits in each byte,
    /// and the continuation bit in all but the last.
    ///
    /// # Safety
    ///
    /// The length is at most eight, and eight bytes at `to` are writable.
    #[inline]
    pub(in crate::wire) unsafe fn write(&self, to: *mut u8, value: u64) -> *mut u8 {
        // SAFETY: the caller guarantees that eight bytes are writable and that the length is no more.
        unsafe {
            to.cast::<[u8; 8]>().write((spread(value) | self.continuation).to_le_bytes());
            to.add(self.len)
        }
    }
}

/// Writes a varint of exactly `len` bytes, one byte after the other, and returns a pointer past it.
///
/// # Safety
///
/// `len` is at least the varint's shortest length, and as many bytes at `to` are writable.
#[cold]
#[inline(never)]
pub(in crate::wire) unsafe fn write_padded(to: *mut u8, mut value: u64, len: usize) -> *mut u8 {
    debug_assert!(super::len(value) <= len);
    // SAFETY: the caller guarantees `len` writable bytes.
    unsafe {
        for index in 0..len - 1 {
            to.add(index).write(value.to_le_bytes()[0] | 0x80);
            value >>= 7;
        }
        to.add(len - 1).write(value.to_le_bytes()[0]);
        to.add(len)
    }
}

/// Spreads the lower 56 bits over eight bytes, 7 bits in each.
#[inline]
const fn spread(value: u64) -> u64 {
    let value = value & 0x0fff_ffff | (value & 0x00ff_ffff_f000_0000) << 4;
    let value = value & 0x0000_3fff_0000_3fff | (value & 0x0fff_c000_0fff_c000) << 2;
    value & 0x007f_007f_007f_007f | (value & 0x3f80_3f80_3f80_3f80) << 1
}

/// Spreads the lower 28 bits over four bytes, 7 bits in each.
#[inline]
#[expect(clippy::cast_possible_truncation, reason = "28 bits")]
const fn spread_28(value: u64) -> u32 {
    let value = value as u32;
    let value = value & 0x3fff | (value & 0x0fff_c000) << 2;
    value & 0x007f_007f | (value & 0x3f80_3f80) << 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn padded_varints_have_the_requested_length() {
        let mut bytes = [0; 3];
        encode_padded(5, &mut bytes);
        assert_eq!(bytes, [0x85, 0x80, 0x00]);
        encode_padded(127, &mut bytes[..1]);
        assert_eq!(bytes[0], 127);
    }

    #[test]
    #[should_panic(expected = "the varint does not fit into the slice")]
    fn an_empty_slice_is_refused() {
        encode_padded(0, &mut []);
    }

    #[test]
    #[should_panic(expected = "the varint does not fit into the slice")]
    fn a_slice_shorter_than_the_varint_is_refused() {
        encode_padded(128, &mut [0]);
    }
}
