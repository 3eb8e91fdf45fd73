//! [`Memory`]: the block of memory that a [`Writer`](super::Writer) writes to, and what happens when it is full.
//!
//! The block is usually the allocation of a `Vec`, the *buffer*. The message is written to its spare capacity:
//!
//! ```text
//! base               start          cursor       limit
//! | earlier messages | stored bytes | free bytes | SLACK free bytes |
//! ```
//!
//! When the block is full, [`Memory::make_room`] acts by the [`Target`] of the output:
//!
//! - `Target::Buffer`: the buffer grows. The block may move, but offsets from `base` stay valid.
//! - `Target::Count`: only the length of the message is needed, because the caller has asked for no more, or because
//!   the message is too long to be sent. The cursor goes back to `start`, and the stored bytes are overwritten. So the
//!   code that writes a field is the same for both targets.
//!
//! The length of the message so far is `cursor - start`, plus the *unstored* bytes, which are not in the block. For
//! example, a writer that counts has filled the block with 200 bytes. After `make_room`, it has 0 stored bytes and 200
//! unstored bytes, so the length is still 200.
//!
//! Invariant: `base..limit + SLACK` is writable, only one writer uses it, and `start <= limit`. The exception is a
//! buffer that is not allocated yet. Its block is empty and its limit lies before `base`, so the first write allocates.

use std::mem::MaybeUninit;
use std::ptr;

use crate::Blob;
use crate::message::MAX_LEN;
use crate::wire::encode_buffer::{EncodeBuffer, LargeValue, MIN_BORROWED_LEN, Target, WidePrefix};

/// The number of bytes that may be written at the limit without a check: enough for a field with a tag, a length, and
/// [`MAX_SHORT_COPY`](crate::wire::cursor::MAX_SHORT_COPY) bytes.
pub(super) const SLACK: usize = 64;

/// The minimum size hint for which a new buffer is allocated in advance. The hint is the size of the message's struct.
/// A smaller struct most likely has a single field, a list or another message, so that its size says little about its
/// encoded length.
const MIN_PREALLOCATED_SIZE: usize = 128;

/// The maximum number of bytes to reserve on an estimate, because a hand-written
/// [`Message::at_least`](crate::Message::at_least) may be wrong.
const MAX_ESTIMATE: usize = 1 << 20;

/// All state of a writer except its cursor, which the writer keeps in a register.
pub(super) struct Memory<'w> {
    limit: *mut u8,
    base: *mut u8,
    /// The number of unstored bytes: bytes that were only counted, large blobs that are not copied, and the bytes that
    /// narrow length prefixes lack. They share one counter, so that the end of a nested message needs only one
    /// comparison to see that it has none of them.
    unstored_len: u64,
    output: &'w mut EncodeBuffer,
}

impl<'w> Memory<'w> {
    /// Creates the memory for a message that follows the bytes in the buffer, with room for `2 * SLACK` bytes.
    #[inline]
    pub(super) fn at_end_of(output: &'w mut EncodeBuffer) -> Self {
        output.buffer.reserve(2 * SLACK);
        let (base, limit) = base_and_limit(&mut output.buffer);
        Self { limit, base, unstored_len: 0, output }
    }

    /// Creates the memory for a message of about `size_hint` bytes, in a buffer that is not allocated yet.
    #[inline]
    pub(super) fn in_new_buffer(output: &'w mut EncodeBuffer, size_hint: usize) -> Self {
        assert!(output.buffer.capacity() == 0 && output.target == Target::Buffer);
        let capacity = size_hint.saturating_add(SLACK);
        let (base, limit) = if size_hint < MIN_PREALLOCATED_SIZE {
            output.initial_capacity = capacity;
            // An empty block: it begins and ends at the address `SLACK`.
            (ptr::without_provenance_mut(SLACK), ptr::null_mut())
        } else {
            output.buffer.reserve_exact(capacity);
            base_and_limit(&mut output.buffer)
        };
        Self { limit, base, unstored_len: 0, output }
    }

    /// Creates the memory for a message that is only counted. The block is `scratch`, and the buffer stays empty.
    #[inline]
    pub(super) fn in_scratch<const N: usize>(
        output: &'w mut EncodeBuffer,
        scratch: &'w mut [MaybeUninit<u8>; N],
    ) -> Self {
        const { assert!(N > SLACK) };
        assert!(output.buffer.is_empty() && output.target == Target::Count);
        let base: *mut u8 = scratch.as_mut_ptr().cast();
        Self { limit: base.wrapping_add(N - SLACK), base, unstored_len: 0, output }
    }

    #[inline]
    pub(super) fn base(&self) -> *mut u8 {
        self.base
    }

    /// Returns the address at which the message begins. The length of the buffer does not include the message.
    #[inline]
    pub(super) fn start(&self) -> *mut u8 {
        self.base.wrapping_add(self.output.buffer.len())
    }

    /// Returns the offset of `cursor` from the base.
    #[inline]
    pub(super) fn offset_of(&self, cursor: *mut u8) -> usize {
        cursor as usize - self.base as usize
    }

    /// Reports whether fewer than `SLACK` bytes may be written at `cursor`.
    #[inline]
    pub(super) fn is_past_limit(&self, cursor: *mut u8) -> bool {
        cursor > self.limit
    }

    /// Returns how many bytes may be written at `cursor`.
    #[inline]
    pub(super) fn room_at(&self, cursor: *mut u8) -> usize {
        self.limit as usize + SLACK - cursor as usize
    }

    #[inline]
    pub(super) fn unstored_len(&self) -> u64 {
        self.unstored_len
    }

    /// Returns the new cursor, which is not past the limit. If the buffer has grown, there is room for `len` bytes and
    /// `SLACK` more. If bytes are only counted, there may be no room for `len` bytes.
    ///
    /// # Safety
    ///
    /// `cursor` is that of the writer to which this memory belongs.
    #[cold]
    #[inline(never)]
    pub(super) unsafe fn make_room(&mut self, cursor: *mut u8, len: usize) -> *mut u8 {
        let offset = self.offset_of(cursor);
        let stored_len = offset - self.output.buffer.len();
        // The stored bytes may begin with the header of a frame, which has at most `SLACK` bytes.
        let is_too_long = stored_len as u64 + self.unstored_len > (MAX_LEN + SLACK) as u64;
        if is_too_long || self.output.target == Target::Count {
            self.output.target = Target::Count;
            self.count_without_storing(stored_len);
            return self.start();
        }
        // SAFETY: with `Target::Buffer`, the block is the buffer, so the cursor lies within the buffer's capacity.
        unsafe { self.output.reserve_after(offset, len + 2 * SLACK) };
        (self.base, self.limit) = base_and_limit(&mut self.output.buffer);
        self.base.wrapping_add(offset)
    }

    /// Like [`Memory::make_room`], for a nested message that is estimated to have `len` bytes.
    ///
    /// # Safety
    ///
    /// The contract of [`Memory::make_room`].
    #[cold]
    #[inline(never)]
    pub(super) unsafe fn make_room_for_estimate(&mut self, cursor: *mut u8, len: usize) -> *mut u8 {
        // A long message may consist of a large blob, which needs no room if it is not copied.
        let max_len = if self.output.borrows_large { MIN_BORROWED_LEN } else { MAX_ESTIMATE };
        // SAFETY: the contract is the same.
        unsafe { self.make_room(cursor, len.min(max_len)) }
    }

    /// Adds `len` bytes to the length of the message, which are not in the block.
    #[inline]
    pub(super) fn count_without_storing(&mut self, len: usize) {
        self.unstored_len += len as u64;
    }

    /// Records a length prefix that needs more bytes than it has in the block.
    #[inline]
    pub(super) fn widen_later(&mut self, prefix: WidePrefix) {
        self.count_without_storing(prefix.needed - prefix.width);
        if self.output.target == Target::Buffer {
            self.output.wide_prefixes.push(prefix);
        }
    }

    /// Reports whether a blob of `len` bytes is to be sent from its own memory, instead of being copied into the block.
    #[inline]
    pub(super) fn should_borrow(&self, len: usize) -> bool {
        len >= MIN_BORROWED_LEN && self.output.borrows_large && self.output.target == Target::Buffer
    }

    /// Records that the bytes of `blob` belong at `cursor`, without copying them.
    #[inline]
    pub(super) fn borrow_blob(&mut self, cursor: *mut u8, blob: &Blob) {
        let offset = self.offset_of(cursor);
        self.count_without_storing(blob.len());
        self.output.large_values.push(LargeValue { offset, blob: blob.clone() });
    }
}

/// Returns the base and the limit of a buffer whose capacity is at least `SLACK`.
#[inline]
fn base_and_limit(buffer: &mut Vec<u8>) -> (*mut u8, *mut u8) {
    let base = buffer.as_mut_ptr();
    (base, base.wrapping_add(buffer.capacity() - SLACK))
}
