//! [`EncodeBuffer`]: the buffer that a [`Writer`](super::Writer) writes to, and the last step of encoding a message,
//! which widens length prefixes.
//!
//! Invariant: the offsets in `wide_prefixes` and `large_values` are offsets into the written bytes until the prefixes
//! are widened.

use crate::Blob;
use crate::varint;

/// The minimum length at which a [`Blob`] is not copied into a frame but sent from its own memory. Two more entries in
/// a vectored write cost less than such a copy.
pub(crate) const MIN_BORROWED_LEN: usize = 16 * 1024;

/// The maximum length of a value that an [outline](crate::frame::encode_outline) keeps.
pub(super) const MAX_OUTLINED_LEN: usize = 256;

/// A large value that is part of a frame by reference.
#[derive(Clone, Debug)]
pub(crate) struct LargeValue {
    /// The offset in the copied bytes at which the value is inserted.
    pub(crate) offset: usize,
    /// The value.
    pub(crate) blob: Blob,
}

/// A length prefix that needs more bytes than were reserved for it.
#[derive(Debug)]
pub(super) struct WidePrefix {
    /// Offset of the prefix.
    pub(super) offset: usize,
    /// How many bytes are reserved for the prefix.
    pub(super) width: usize,
    /// How many bytes the prefix needs.
    pub(super) needed: usize,
    /// The length of the message.
    pub(super) len: u64,
}

/// The destination of the written bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    /// The bytes are appended to the buffer.
    Buffer,
    /// The bytes are only counted: the caller needs only their number, or the message is too long.
    Count,
}

/// Buffers with less capacity grow faster.
const FAST_GROWTH_CAPACITY: usize = 16 * 1024;

/// Returns the capacity of a buffer's first allocation: at least `initial`, and at least an eighth more than `needed`,
/// because more bytes are likely to follow.
#[inline]
pub(super) fn first_capacity(initial: usize, needed: usize) -> usize {
    initial.max(needed + needed / 8)
}

/// Reserves capacity for `more` bytes in a buffer that has been allocated. A small buffer grows fourfold, because
/// moving its bytes is cheap.
pub(super) fn reserve<Byte>(buffer: &mut Vec<Byte>, more: usize) {
    let capacity = buffer.capacity();
    if capacity < FAST_GROWTH_CAPACITY {
        // A message that needs much capacity is likely to need more soon.
        let more = more + (more / 4).min(capacity);
        buffer.reserve_exact(more.max(4 * capacity - buffer.len()));
    } else {
        buffer.reserve(more);
    }
}

/// The minimum capacity at which a finished vector is shrunk.
pub(super) const MIN_SHRINK_CAPACITY: usize = 4096;

/// The buffer that a writer writes to. It is reused from one message to the next.
#[derive(Debug)]
pub(crate) struct EncodeBuffer {
    pub(crate) buffer: Vec<u8>,
    pub(super) target: Target,
    /// Whether large blobs go to `large_values` instead of being copied.
    pub(super) borrows_large: bool,
    /// Whether long values are written as empty values.
    pub(super) is_outline: bool,
    pub(super) wide_prefixes: Vec<WidePrefix>,
    pub(super) large_values: Vec<LargeValue>,
    /// The minimum capacity of the first allocation.
    pub(super) initial_capacity: usize,
}

impl EncodeBuffer {
    pub(super) const fn new(buffer: Vec<u8>, target: Target) -> Self {
        Self {
            buffer,
            target,
            borrows_large: false,
            is_outline: false,
            wide_prefixes: Vec::new(),
            large_values: Vec::new(),
            initial_capacity: 0,
        }
    }

    /// Creates a buffer of frames: large blobs are not copied.
    pub(crate) const fn for_frames() -> Self {
        let mut output = Self::new(Vec::new(), Target::Buffer);
        output.borrows_large = true;
        output
    }

    /// Creates a buffer for an outline, with room for that of most requests.
    #[inline]
    pub(crate) fn for_outline() -> Self {
        let mut output = Self::new(Vec::with_capacity(4 * MAX_OUTLINED_LEN), Target::Buffer);
        output.is_outline = true;
        output
    }

    /// Calls `append` with an `EncodeBuffer` that appends to `buffer`.
    #[inline]
    pub(crate) fn with_vec<R>(buffer: &mut Vec<u8>, append: impl FnOnce(&mut Self) -> R) -> R {
        /// Moves the vector back into `buffer`, even if `append` panics.
        struct ReturnOnDrop<'b>(&'b mut Vec<u8>, EncodeBuffer);
        impl Drop for ReturnOnDrop<'_> {
            fn drop(&mut self) {
                std::mem::swap(self.0, &mut self.1.buffer);
            }
        }
        let output = Self::new(std::mem::take(buffer), Target::Buffer);
        append(&mut ReturnOnDrop(buffer, output).1)
    }

    /// Widens the length prefixes of a finished message that are too narrow, if there are any.
    #[cold]
    #[inline(never)]
    pub(super) fn widen_prefixes(&mut self) {
        debug_assert_eq!(self.target, Target::Buffer);
        if !self.wide_prefixes.is_empty() {
            self.widen();
        }
    }

    /// Finishes a message, and returns the buffer, which is shrunk if it is mostly empty.
    #[inline(never)]
    pub(super) fn into_vec(mut self) -> Vec<u8> {
        self.widen_prefixes();
        if self.buffer.capacity() >= MIN_SHRINK_CAPACITY && self.buffer.capacity() / 2 > self.buffer.len() {
            self.buffer.shrink_to_fit();
        }
        self.buffer
    }

    /// Removes and returns the large values of the last message.
    pub(crate) fn take_large(&mut self) -> impl Iterator<Item = LargeValue> + '_ {
        self.large_values.drain(..)
    }

    /// Gives each prefix in `wide_prefixes` the bytes that it needs. Works from the last prefix to the first, so that
    /// each byte moves once, however deep it is nested.
    fn widen(&mut self) {
        // Prefixes are recorded when their messages end, so the prefixes of nested messages come first. Sort the
        // prefixes by position.
        self.wide_prefixes.sort_by_key(|prefix| prefix.offset);
        let mut shift = self.wide_prefixes.iter().map(|prefix| prefix.needed - prefix.width).sum::<usize>();
        let mut end = self.buffer.len();
        self.buffer.resize(end + shift, 0);
        let mut large = self.large_values.iter_mut().rev().peekable();
        for prefix in self.wide_prefixes.drain(..).rev() {
            let body = prefix.offset + prefix.width;
            while let Some(large) = large.next_if(|large| large.offset >= body) {
                large.offset += shift;
            }
            self.buffer.copy_within(body..end, body + shift);
            shift -= prefix.needed - prefix.width;
            end = prefix.offset;
            varint::encode_padded(prefix.len, &mut self.buffer[end + shift..][..prefix.needed]);
        }
    }
}

/// When dropped, discards an unfinished message, which is too long or whose `encode` panicked. Forgotten when the
/// message is finished.
pub(super) struct DiscardOnDrop<'o>(pub(super) &'o mut EncodeBuffer);

impl Drop for DiscardOnDrop<'_> {
    #[cold]
    #[inline(never)]
    fn drop(&mut self) {
        self.0.target = Target::Buffer;
        // Frees the memory that the message took, which may be gigabytes.
        self.0.wide_prefixes = Vec::new();
        self.0.large_values = Vec::new();
        self.0.buffer.shrink_to(self.0.buffer.len() + MIN_SHRINK_CAPACITY);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Writer;

    #[test]
    fn prefixes_may_be_widened_in_any_order() {
        // Three messages, the second nested in the first. Their length prefixes are at the offsets 0, 1 and 7, and have
        // one byte each so far.
        let mut output = EncodeBuffer::new(b"\0\0aaabc\0d".to_vec(), Target::Buffer);
        let mut widened = |offset, needed, len| {
            output.wide_prefixes.push(WidePrefix { offset, width: 1, needed, len });
        };
        widened(1, 2, 300);
        widened(0, 3, 20_000);
        widened(7, 2, 128);
        output.large_values = [2, 5, 9].map(|offset| LargeValue { offset, blob: Blob::new() }).into();
        output.widen();
        assert_eq!(output.buffer, b"\xa0\x9c\x01\xac\x02aaabc\x80\x01d");
        assert_eq!(output.large_values.iter().map(|large| large.offset).collect::<Vec<_>>(), [5, 8, 13]);
        assert!(output.wide_prefixes.is_empty());
    }

    #[test]
    fn a_refused_message_frees_its_memory() {
        let mut output = EncodeBuffer::for_frames();
        output.buffer.extend(b"before");
        let body = vec![0; 1 << 20];
        let refused = Writer::append(
            &mut output,
            |_| [],
            [],
            1_000,
            |out| out.length_prefixed(0x0a, &body, |_| 0, |body, out| out.raw(body)),
        );
        assert!(refused.is_err_and(|len| len > 1 << 20));
        assert_eq!(output.buffer, b"before");
        assert!(output.buffer.capacity() < 2 * MIN_SHRINK_CAPACITY, "{}", output.buffer.capacity());
    }
}
