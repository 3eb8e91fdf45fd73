//! [`Written`]: creates a [`Writer`], runs it, and says what it has written.
//!
//! A writer puts most bytes into its [`Memory`]. The others are *unstored*: they count towards the length of the message,
//! but are not in the memory. For example, a large blob is sent from where it is, without a copy.
//!
//! Invariant: if a writer has written at most [`MAX_LEN`](crate::message::MAX_LEN) bytes to a vector, after a header of
//! at most [`SLACK`](super::region::SLACK) bytes, it has initialised the vector up to [`Written::end`]. After more bytes,
//! it only counts them, and the vector contains garbage. So callers check the length before they use the bytes.

use super::Writer;
use super::memory::Memory;

pub(super) struct Written {
    /// The start of the memory, which may have moved since the writer was created.
    pub(super) base: *mut u8,
    /// The offset of the writer's final position from `base`.
    pub(super) end: usize,
    pub(super) unstored_len: u64,
}

impl Written {
    /// Calls `write` with a writer to `memory`. This is the only place that creates a writer.
    ///
    /// `write` has to work for any lifetime `'m`, so the only writer that it can return is the writer that it received.
    #[inline]
    pub(super) fn by(memory: Memory<'_>, write: impl for<'m> FnOnce(Writer<'m>) -> Writer<'m>) -> Self {
        // The move shortens the lifetime of the memory to that of the borrow below.
        let mut memory = memory;
        let Writer { cursor, memory } = write(Writer { cursor: memory.start(), memory: &mut memory });
        Self { base: memory.region.base, end: memory.region.offset_of(cursor), unstored_len: memory.unstored_len }
    }

    /// Returns the length of a message that begins at the offset `start`, including its unstored bytes.
    #[inline]
    pub(super) fn len_from(&self, start: usize) -> u64 {
        self.end as u64 + self.unstored_len - start as u64
    }
}
