//! [`Region`]: the addresses that a [`Writer`](super::Writer) may write to.
//!
//! A region begins at its *base*. Its *limit* lies [`SLACK`] bytes before its end, so that `cursor <= limit` shows in
//! one comparison that any short value fits:
//!
//! ```text
//! base                        limit
//! | ...                       | SLACK bytes |
//! ```
//!
//! For example, a region of 100 bytes has its limit at the offset 36. A cursor at the offset 40 is past the limit, and
//! has room for 60 bytes.
//!
//! This file only computes addresses. It never reads or writes through them.

use std::mem::MaybeUninit;
use std::ptr;

/// The number of bytes that may be written at the limit without a check: enough for a field with a tag, a length, and
/// [`MAX_SHORT_COPY`](crate::wire::cursor::MAX_SHORT_COPY) bytes.
pub(super) const SLACK: usize = 64;

#[derive(Clone, Copy)]
pub(super) struct Region {
    limit: *mut u8,
    pub(super) base: *mut u8,
}

impl Region {
    /// A region of no bytes, for a vector that is not allocated yet.
    ///
    /// It begins and ends at the address `SLACK`, so its limit is the address 0. A cursor at its base is thus past the
    /// limit and has no room, as in any full region. The base is not null, so it can be the pointer of an empty vector.
    pub(super) const EMPTY: Self = Self { limit: ptr::null_mut(), base: ptr::without_provenance_mut(SLACK) };

    /// Returns the whole allocation of a vector. Panics if its capacity is less than `SLACK`.
    #[inline]
    pub(super) fn of_vec(vec: &mut Vec<u8>) -> Self {
        assert!(vec.capacity() >= SLACK);
        let base = vec.as_mut_ptr();
        Self { limit: base.wrapping_add(vec.capacity() - SLACK), base }
    }

    #[inline]
    pub(super) fn of_array<const N: usize>(array: &mut [MaybeUninit<u8>; N]) -> Self {
        const { assert!(N > SLACK) };
        let base: *mut u8 = array.as_mut_ptr().cast();
        Self { limit: base.wrapping_add(N - SLACK), base }
    }

    /// Returns the offset of `cursor` from the base.
    #[inline]
    pub(super) fn offset_of(self, cursor: *mut u8) -> usize {
        cursor as usize - self.base as usize
    }

    /// Reports whether fewer than `SLACK` bytes may be written at `cursor`.
    #[inline]
    pub(super) fn is_past_limit(self, cursor: *mut u8) -> bool {
        cursor > self.limit
    }

    /// Returns how many bytes may be written at `cursor`.
    #[inline]
    pub(super) fn room_at(self, cursor: *mut u8) -> usize {
        self.limit as usize + SLACK - cursor as usize
    }
}
