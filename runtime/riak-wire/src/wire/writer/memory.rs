//! [`Memory`]: makes room when a [`Writer`](super::Writer) has filled the bytes that it may write to.
//!
//! These bytes are the writer's *region*. They are usually the allocation of a `Vec`, the *buffer*. The message is
//! written to the buffer's spare capacity, from `start` up to the writer's *cursor*:
//!
//! ```text
//!                    start          cursor
//! | earlier messages | stored bytes | free bytes |
//! ```
//!
//! What happens when the region is full depends on the [`Target`]:
//!
//! | target | is used | [`Memory::make_room`] |
//! |--|--|--|
//! | `Buffer` | to encode a message | grows the buffer, which may move; offsets stay valid |
//! | `Count` | to get only its length | moves the cursor back to `start`, so that the bytes are overwritten |
//!
//! So the code that writes a field is the same for both. A message that becomes too long to be sent changes from
//! `Buffer` to `Count`, so that it takes no more memory, and its error can still state its length.
//!
//! The length of the message is the sum of its stored bytes and its *unstored* bytes, which are not in the region. For
//! example, a writer that counts has stored 200 bytes. After `make_room`, it has 0 stored and 200 unstored bytes.
//!
//! Invariant: the region is writable, and only one writer uses it. With the target `Buffer`, it is the whole buffer.

use std::mem::MaybeUninit;

use super::region::{Region, SLACK};
use crate::Blob;
use crate::message::MAX_LEN;
use crate::wire::encode_buffer::{EncodeBuffer, LargeValue, MAX_OUTLINED_LEN, MIN_BORROWED_LEN, Target, WidePrefix};

/// The minimum size hint for which a new buffer is allocated in advance. The hint is the size of the message's struct.
/// A smaller struct most likely has a single field, a list or another message, so that its size says little about its
/// encoded length.
const MIN_PREALLOCATED_SIZE: usize = 128;

/// The maximum number of bytes to reserve on an estimate, because a hand-written
/// [`Message::at_least`](crate::Message::at_least) may be wrong.
const MAX_ESTIMATE: usize = 1 << 20;

/// All state of a writer except its cursor, which the writer keeps in a register.
pub(super) struct Memory<'w> {
    pub(super) region: Region,
    /// The number of unstored bytes. The last three methods of this file add to it, each for one kind. The kinds share
    /// a counter, so that the end of a nested message needs only one comparison to see that it has none of them.
    pub(super) unstored_len: u64,
    /// Has the buffer and the target.
    output: &'w mut EncodeBuffer,
}

impl<'w> Memory<'w> {
    /// Creates the memory for a message that follows the bytes in the buffer, with room for `2 * SLACK` bytes.
    #[inline]
    pub(super) fn at_end_of(output: &'w mut EncodeBuffer) -> Self {
        output.buffer.reserve(2 * SLACK);
        Self { region: Region::of_vec(&mut output.buffer), unstored_len: 0, output }
    }

    /// Creates the memory for a message of about `size_hint` bytes, in a buffer that is not allocated yet.
    #[inline]
    pub(super) fn in_new_buffer(output: &'w mut EncodeBuffer, size_hint: usize) -> Self {
        assert!(output.buffer.capacity() == 0 && output.target == Target::Buffer);
        let capacity = size_hint.saturating_add(SLACK);
        let region = if size_hint < MIN_PREALLOCATED_SIZE {
            // The first write finds the region full. It then allocates, and knows how many bytes it needs.
            output.initial_capacity = capacity;
            Region::EMPTY
        } else {
            output.buffer.reserve_exact(capacity);
            Region::of_vec(&mut output.buffer)
        };
        Self { region, unstored_len: 0, output }
    }

    /// Creates the memory for a message that is only counted. The region is `scratch`, and the buffer stays empty.
    #[inline]
    pub(super) fn in_scratch(output: &'w mut EncodeBuffer, scratch: &'w mut [MaybeUninit<u8>; 4 * SLACK]) -> Self {
        assert!(output.buffer.is_empty() && output.target == Target::Count);
        Self { region: Region::of_array(scratch), unstored_len: 0, output }
    }

    /// Returns the address at which the message begins. The length of the buffer does not include the message.
    #[inline]
    pub(super) fn start(&self) -> *mut u8 {
        self.region.base.wrapping_add(self.output.buffer.len())
    }

    /// Returns a new cursor, at which at least `SLACK` bytes may be written.
    ///
    /// If the target is `Buffer` afterwards, there is room for `len` bytes more. With `Count`, there may not be. So a
    /// caller with a long value has to check the room again, and only count the value if it does not fit.
    ///
    /// # Safety
    ///
    /// `cursor` is that of the writer to which this memory belongs.
    #[cold]
    #[inline(never)]
    pub(super) unsafe fn make_room(&mut self, cursor: *mut u8, len: usize) -> *mut u8 {
        let offset = self.region.offset_of(cursor);
        let stored_len = offset - self.output.buffer.len();
        // The stored bytes may begin with the header of a frame, which has at most `SLACK` bytes.
        if stored_len as u64 + self.unstored_len > (MAX_LEN + SLACK) as u64 {
            self.output.target = Target::Count;
        }
        match self.output.target {
            Target::Buffer => {
                // SAFETY: the region is the whole buffer, so the cursor lies within the buffer's capacity.
                unsafe { self.output.reserve_after(offset, len + 2 * SLACK) };
                self.region = Region::of_vec(&mut self.output.buffer);
                self.region.base.wrapping_add(offset)
            }
            Target::Count => {
                self.count_without_storing(stored_len);
                self.start()
            }
        }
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

    /// Reports whether a blob of `len` bytes is to be sent from its own memory, instead of being copied.
    #[inline]
    pub(super) fn should_borrow(&self, len: usize) -> bool {
        len >= MIN_BORROWED_LEN && self.output.borrows_large && self.output.target == Target::Buffer
    }

    /// Reports whether a value of `len` bytes is to be written as an empty value.
    #[inline]
    pub(super) fn should_omit(&self, len: usize) -> bool {
        len > MAX_OUTLINED_LEN && self.output.is_outline
    }

    // The three kinds of unstored bytes.

    /// Adds `len` bytes that the target `Count` does not keep.
    #[inline]
    pub(super) fn count_without_storing(&mut self, len: usize) {
        self.unstored_len += len as u64;
    }

    /// Adds a large blob that belongs at `cursor`, and is sent from its own memory.
    #[inline]
    pub(super) fn borrow_blob(&mut self, cursor: *mut u8, blob: &Blob) {
        let offset = self.region.offset_of(cursor);
        self.unstored_len += blob.len() as u64;
        self.output.large_values.push(LargeValue { offset, blob: blob.clone() });
    }

    /// Adds the bytes that a length prefix lacks. They are inserted when the whole message has been written.
    #[inline]
    pub(super) fn widen_later(&mut self, prefix: WidePrefix) {
        self.unstored_len += (prefix.needed - prefix.width) as u64;
        if self.output.target == Target::Buffer {
            self.output.wide_prefixes.push(prefix);
        }
    }
}
