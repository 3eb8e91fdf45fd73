//! Grows a buffer while a message is being written to its spare capacity.
//!
//! `Vec::reserve` only promises to preserve the bytes up to the vector's length. The length cannot include the
//! unfinished message, because the length prefixes in it are not all initialised yet. So the allocation is moved to a
//! `Vec<MaybeUninit<u8>>`, whose length includes the message, is grown there, and is moved back.
//!
//! Invariant: one vector owns the allocation at any time, and the buffer gets it back with its old length.

use std::mem::{self, ManuallyDrop, MaybeUninit};

use crate::wire::encode_buffer::{EncodeBuffer, first_capacity, reserve};

impl EncodeBuffer {
    /// Reserves `more` bytes after the offset `end`, and preserves the bytes before `end`.
    ///
    /// Not inlined into its caller, where it would make the encoding of rows and strings slower by an eighth
    /// (measured).
    ///
    /// # Safety
    ///
    /// `end` lies between the length and the capacity of the buffer.
    #[cold]
    #[inline(never)]
    pub(super) unsafe fn reserve_after(&mut self, end: usize, more: usize) {
        if self.buffer.capacity() == 0 {
            // There are no bytes to preserve.
            self.buffer = Vec::with_capacity(first_capacity(self.initial_capacity, more));
            return;
        }
        let mut buffer = ManuallyDrop::new(mem::take(&mut self.buffer));
        // SAFETY: `MaybeUninit<u8>` has the layout of `u8` and needs no initialisation, and `end` is at most the
        // capacity. `buffer` is never dropped, so `bytes` is the only owner of the allocation.
        let bytes = unsafe { Vec::from_raw_parts(buffer.as_mut_ptr().cast(), end, buffer.capacity()) };
        let mut guard = RestoreOnDrop { buffer: &mut self.buffer, len: buffer.len(), bytes };
        reserve(&mut guard.bytes, more);
    }
}

/// Moves the allocation of `bytes` back into `buffer`, also if reserving panics.
struct RestoreOnDrop<'b> {
    buffer: &'b mut Vec<u8>,
    /// The length that `buffer` had.
    len: usize,
    bytes: Vec<MaybeUninit<u8>>,
}

impl Drop for RestoreOnDrop<'_> {
    fn drop(&mut self) {
        let mut bytes = ManuallyDrop::new(mem::take(&mut self.bytes));
        // SAFETY: `MaybeUninit<u8>` has the layout of `u8`, and the first `len` bytes were initialised in the buffer.
        // `bytes` is never dropped, so the buffer is the only owner of the allocation.
        *self.buffer = unsafe { Vec::from_raw_parts(bytes.as_mut_ptr().cast(), self.len, bytes.capacity()) };
    }
}
