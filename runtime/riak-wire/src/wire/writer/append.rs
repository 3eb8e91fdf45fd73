//! Encodes a message at the end of an existing buffer.
//!
//! The message is written to the spare capacity of the buffer's vector. Only if it is complete and not too long is it
//! *committed*: the vector's length is extended over it. So a failure leaves the earlier bytes as they were.
//!
//! A header may precede the message. It begins with the message's length, which is known only afterwards. For example,
//! for a frame with the code 9 and a message of two bytes:
//!
//! ```text
//! after writing:     | earlier frames |  ?? ?? ?? ??  09  08 01
//! after the commit:  | earlier frames    00 00 00 03  09  08 01 |
//! ```
//!
//! Invariant: only initialised bytes are committed.

use super::Writer;
use super::memory::Memory;
use super::region::SLACK;
use super::written::Written;
use crate::message::MAX_LEN;
use crate::wire::cursor::write_array;
use crate::wire::encode_buffer::{DiscardOnDrop, EncodeBuffer};

impl Writer<'_> {
    /// Appends a header and the message that `write` writes. The header is `encode_len(length of the message)`,
    /// followed by `header_rest`.
    ///
    /// Returns whether the message has large blobs, which are not copied into the buffer. If so, the caller has to take
    /// them with [`EncodeBuffer::take_large`] before the next message.
    ///
    /// # Errors
    ///
    /// The length of the message, if it exceeds `max_len` or [`MAX_LEN`]. In this case, and if `write` panics, nothing
    /// is appended.
    #[inline]
    pub(crate) fn append<const LEN: usize, const REST: usize>(
        output: &mut EncodeBuffer,
        encode_len: impl FnOnce(usize) -> [u8; LEN],
        header_rest: [u8; REST],
        max_len: usize,
        write: impl for<'m> FnOnce(Writer<'m>) -> Writer<'m>,
    ) -> Result<bool, u64> {
        const { assert!(LEN + REST <= SLACK, "the header is written without a check") };
        debug_assert!(output.large_values.is_empty());
        // Resets `output` after an error or a panic. It is forgotten on success.
        let discard = DiscardOnDrop(output);
        let output = &mut *discard.0;

        // 1. Write all but the length.
        let written = Written::by(Memory::at_end_of(output), |mut out| {
            // SAFETY: `at_end_of` has made room for more than `SLACK` bytes, so the header fits. Its first `LEN` bytes
            // are skipped here, and initialised in step 3.
            out.cursor = unsafe { write_array(out.cursor.add(LEN), header_rest) };
            write(out)
        });

        // 2. Check the length. `header_start` is read only now, because a value that is kept across `write` takes a
        // register that has to be saved (measured: a twelfth of the time of a short frame).
        let header_start = output.buffer.len();
        let len = written.len_from(header_start + LEN + REST);
        if len > max_len.min(MAX_LEN) as u64 {
            return Err(len);
        }

        // 3. Fill in the length, and commit.
        #[expect(clippy::cast_possible_truncation, reason = "less than 2 GiB")]
        let len_bytes = encode_len(len as usize);
        // SAFETY: the message has at most `MAX_LEN` bytes. So by the invariant of `Written`, the vector is initialised up
        // to `end`, except for the `LEN` bytes that are written here.
        unsafe {
            write_array(output.buffer.as_mut_ptr().add(header_start), len_bytes);
            output.buffer.set_len(written.end);
        }

        // 4. Few messages have bytes that are not in the vector yet: large blobs, and the rest of length prefixes for
        // which the writer has left too little room.
        let mut has_large_blobs = false;
        if written.unstored_len != 0 {
            output.widen_prefixes();
            has_large_blobs = !output.large_values.is_empty();
        }
        std::mem::forget(discard);
        Ok(has_large_blobs)
    }

    /// Appends the message that `write` writes to a plain vector, without a header. All blobs are copied.
    ///
    /// # Errors
    ///
    /// The errors of [`Writer::append`].
    #[inline]
    pub(crate) fn extend(
        buffer: &mut Vec<u8>,
        max_len: usize,
        write: impl for<'m> FnOnce(Writer<'m>) -> Writer<'m>,
    ) -> Result<(), u64> {
        EncodeBuffer::with_vec(buffer, |output| Writer::append(output, |_| [], [], max_len, write)).map(drop)
    }
}
