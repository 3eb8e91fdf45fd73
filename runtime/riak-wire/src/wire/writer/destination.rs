//! Creates a [`Writer`] for each destination of a message, and commits the bytes that it has written.
//!
//! | function | destination | if the message is too long |
//! |--|--|--|
//! | [`Writer::append`] | the end of a reused buffer, after a header | returns an error |
//! | [`Writer::extend`] | the end of a `Vec` | returns an error |
//! | [`Writer::collect`] | a new `Vec` | panics |
//! | [`Writer::count`] | none: only the length is needed | returns the length |
//!
//! A writer writes to the spare capacity of a vector. *Committing* the message extends the vector's length over it.
//!
//! Some bytes of a message may be *unstored*: they count towards its length, but the writer has not put them into the
//! vector. They are of two kinds:
//!
//! - Large blobs that are sent from their own memory, and the bytes by which length prefixes are too narrow. The
//!   [`EncodeBuffer`] has a list of each, and widens the prefixes after the commit.
//! - Bytes that are only counted. Once a writer's output exceeds `MAX_LEN + SLACK` bytes, the vector no longer grows.
//!   The writer overwrites it with garbage, and only counts, so that the error can state the length.
//!
//! Invariant: a message is committed only if it has at most [`MAX_LEN`] bytes, so garbage is never committed.

use std::mem::{self, MaybeUninit};

use super::Writer;
use super::memory::{Memory, SLACK};
use crate::message::MAX_LEN;
use crate::wire::cursor::write_array;
use crate::wire::encode_buffer::{DiscardOnDrop, EncodeBuffer, MIN_SHRINK_CAPACITY, Target};

/// What a writer has left in its memory.
struct Written {
    /// The start of the memory, which may have moved since the writer was created.
    base: *mut u8,
    /// The offset of the writer's final position from `base`.
    end: usize,
    /// The number of unstored bytes.
    unstored_len: u64,
}

impl Writer<'_> {
    /// Appends a header and the message that `write` writes. The header is `encode_len(length of the message)`,
    /// followed by `header_rest`. In a frame, these are four bytes of length and the message code.
    ///
    /// Returns whether the message has large blobs. If so, the caller has to take them with
    /// [`EncodeBuffer::take_large`] before the next message.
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
        let discard = DiscardOnDrop(output);
        let output = &mut *discard.0;
        let written = run(Memory::at_end_of(output), |mut out| {
            // SAFETY: `at_end_of` has made room for more than `SLACK` bytes, so the header fits. Its first `LEN` bytes
            // are skipped here, and initialised before the commit.
            out.cursor = unsafe { write_array(out.cursor.add(LEN), header_rest) };
            write(out)
        });

        // Read only now, because a value that is kept across `write` takes a register that has to be saved (measured: a
        // twelfth of the time of a short frame).
        let start = output.buffer.len();
        // A writer that only counts may have stored fewer bytes than the header has. Then the subtraction wraps, and
        // the addition wraps back.
        let stored_len = (written.end - start).wrapping_sub(LEN + REST) as u64;
        let len = stored_len.wrapping_add(written.unstored_len);
        if len > max_len.min(MAX_LEN) as u64 {
            return Err(len);
        }

        #[expect(clippy::cast_possible_truncation, reason = "less than 2 GiB")]
        let len_bytes = encode_len(len as usize);
        // SAFETY: header and message have at most `SLACK + MAX_LEN` bytes, so the writer has not begun to count. It has
        // initialised the bytes up to `end`, within the buffer's capacity, except for the first `LEN`.
        unsafe {
            write_array(output.buffer.as_mut_ptr().add(start), len_bytes);
            output.buffer.set_len(written.end);
        }
        let has_large_blobs = written.unstored_len != 0 && output.finish_message();
        mem::forget(discard);
        Ok(has_large_blobs)
    }

    /// Appends the bytes that `write` writes to `buffer`.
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

    /// Returns the bytes that `write` writes. `size_hint` is an estimate of their number.
    ///
    /// The vector may have spare capacity. Copying the bytes to a vector of exactly their length would stall the CPU
    /// until the writer's stores have completed (measured: a third of the time of a short message).
    ///
    /// # Panics
    ///
    /// If `write` writes more than [`MAX_LEN`] bytes. `name` is the name of the message.
    #[inline]
    pub(crate) fn collect(
        name: &str,
        size_hint: usize,
        write: impl for<'m> FnOnce(Writer<'m>) -> Writer<'m>,
    ) -> Vec<u8> {
        let mut output = EncodeBuffer::new(Vec::new(), Target::Buffer);
        let written = run(Memory::in_new_buffer(&mut output, size_hint), write);
        let len = written.end as u64 + written.unstored_len;
        if len > MAX_LEN as u64 {
            too_long(name, len);
        }

        let capacity = output.buffer.capacity();
        if capacity > MIN_SHRINK_CAPACITY || written.unstored_len != 0 {
            // SAFETY: the message is not too long, so the writer has initialised the bytes up to `end`, within the
            // buffer's capacity.
            unsafe { output.buffer.set_len(written.end) };
            // Widens the prefixes, and shrinks the vector if it is mostly empty.
            return output.into_vec();
        }
        // The fast path. Moving `output.buffer` out would load two of its fields at once, and stall until the store of
        // each has completed (measured: a quarter of the time of a sparse message). So the vector is built from its
        // parts. Nothing leaks, because without unstored bytes the lists of `output` are empty.
        mem::forget(output);
        // SAFETY: `base` and `capacity` are those of the forgotten buffer. If it was never allocated, `capacity` and
        // `end` are 0, and `base` is not null. As above, the bytes up to `end` are initialised.
        unsafe { Vec::from_raw_parts(written.base, written.end, capacity) }
    }

    /// Counts the bytes that `write` writes.
    pub(crate) fn count(write: impl for<'m> FnOnce(Writer<'m>) -> Writer<'m>) -> u64 {
        let mut scratch = [MaybeUninit::uninit(); 4 * SLACK];
        let mut output = EncodeBuffer::new(Vec::new(), Target::Count);
        let written = run(Memory::in_scratch(&mut output, &mut scratch), write);
        written.end as u64 + written.unstored_len
    }
}

/// Calls `write` with a writer to `memory`. This is the only place that creates a writer.
///
/// `write` has to work for any lifetime `'m`, so the only writer that it can return is the writer that it received.
#[inline]
fn run(memory: Memory<'_>, write: impl for<'m> FnOnce(Writer<'m>) -> Writer<'m>) -> Written {
    // The move shortens the lifetime of the memory to that of the borrow below.
    let mut memory = memory;
    let Writer { cursor, memory } = write(Writer { cursor: memory.start(), memory: &mut memory });
    Written { base: memory.base(), end: memory.offset_of(cursor), unstored_len: memory.unstored_len() }
}

/// Panics because a message is longer than protobuf allows.
#[cold]
pub(crate) fn too_long(name: &str, len: u64) -> ! {
    panic!("{name} takes {len} bytes, and protobuf allows no more than {MAX_LEN}")
}
