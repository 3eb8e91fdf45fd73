//! Encodes a message that has no buffer yet: into a new vector, or only to count its bytes.
//!
//! The writer writes to the spare capacity of the vector, whose length stays 0 until the message is complete.
//!
//! Invariant: the returned vector contains only initialised bytes.

use std::mem::{self, MaybeUninit};

use super::Writer;
use super::memory::Memory;
use super::region::SLACK;
use super::written::Written;
use crate::message::MAX_LEN;
use crate::wire::encode_buffer::{EncodeBuffer, MIN_SHRINK_CAPACITY, Target};

impl Writer<'_> {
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
        let written = Written::by(Memory::in_new_buffer(&mut output, size_hint), write);
        if written.len_from(0) > MAX_LEN as u64 {
            too_long(name, written.len_from(0));
        }

        // The general case. `into_vec` shrinks a large vector that is mostly empty. It also inserts the unstored bytes,
        // which here are the rest of length prefixes for which the writer has left too little room.
        let capacity = output.buffer.capacity();
        if capacity > MIN_SHRINK_CAPACITY || written.unstored_len != 0 {
            // SAFETY: the message has at most `MAX_LEN` bytes. So by the invariant of `Written`, the vector is
            // initialised up to `end`.
            unsafe { output.buffer.set_len(written.end) };
            return output.into_vec();
        }

        // The common case needs neither. It builds the same vector from its parts, because moving `output.buffer` would
        // load two of its fields at once, and stall until the store of each has completed (measured: a quarter of the
        // time of a sparse message). Without unstored bytes, `output` has no other allocation, so nothing leaks.
        mem::forget(output);
        // SAFETY: `base` and `capacity` are those of the forgotten vector, which is initialised up to `end`, as above.
        // If it was never allocated, `capacity` and `end` are 0, and `base` is not null.
        unsafe { Vec::from_raw_parts(written.base, written.end, capacity) }
    }

    /// Counts the bytes that `write` writes. They go to a small array, which is overwritten whenever it is full.
    pub(crate) fn count(write: impl for<'m> FnOnce(Writer<'m>) -> Writer<'m>) -> u64 {
        let mut scratch = [MaybeUninit::uninit(); 4 * SLACK];
        let mut output = EncodeBuffer::new(Vec::new(), Target::Count);
        Written::by(Memory::in_scratch(&mut output, &mut scratch), write).len_from(0)
    }
}

/// Panics because a message is longer than protobuf allows.
#[cold]
pub(crate) fn too_long(name: &str, len: u64) -> ! {
    panic!("{name} takes {len} bytes, and protobuf allows no more than {MAX_LEN}")
}
