//! Charges the allocations of decoding to a budget, so that a short input cannot exhaust the memory.
//!
//! The *budget* is the number of bytes that may still be allocated. To *charge* an allocation is to subtract its size
//! before it is made.

use super::Context;
use crate::error::{DecodeError, DecodeErrorKind};
use crate::wire::Reader;

/// The overhead of an allocation in bytes: the allocator's record of it, its alignment and its minimum size.
const ALLOCATION_OVERHEAD: usize = 24;

impl<'a> Context<'a> {
    /// Charges `size` bytes.
    ///
    /// # Errors
    ///
    /// If the budget is too small. The error has the position of `input`.
    #[inline]
    pub(in crate::wire) fn charge(&mut self, size: usize, input: &Reader<'a>) -> Result<(), DecodeError> {
        self.charge_at(size, input.address())
    }

    /// Charges an allocation of `capacity` bytes for a copy of `bytes`, which are part of the input.
    ///
    /// # Errors
    ///
    /// If the budget is too small. The error has the position of `bytes`.
    #[inline]
    pub(in crate::wire) fn charge_copy(&mut self, bytes: &[u8], capacity: usize) -> Result<(), DecodeError> {
        self.charge_at(capacity.saturating_add(ALLOCATION_OVERHEAD), bytes.as_ptr() as usize)
    }

    #[inline]
    fn charge_at(&mut self, size: usize, address: usize) -> Result<(), DecodeError> {
        match self.budget.checked_sub(size) {
            Some(left) => {
                self.budget = left;
                Ok(())
            }
            None => Err(self.fail_at(address, DecodeErrorKind::TooManyElements)),
        }
    }

    /// Charges the growth of a vector from `old_capacity` by `wanted` values, or by as many as the budget allows.
    /// Returns the number of values that were charged.
    #[inline]
    pub(in crate::wire) fn charge_growth<V>(&mut self, old_capacity: usize, wanted: usize) -> usize {
        // The old and the new allocation may exist at the same time, while the values are moved. The old allocation is
        // freed afterwards, so these bytes have to be available, but are not charged.
        let old_size = old_capacity * size_of::<V>();
        // A vector has one allocation, so only its first growth has an overhead.
        let overhead = if old_size == 0 { ALLOCATION_OVERHEAD } else { 0 };
        // Most often, all values fit, and no division is needed.
        if let Some(size) = wanted.checked_mul(size_of::<V>()).and_then(|size| size.checked_add(overhead))
            && size <= self.budget.saturating_sub(old_size)
        {
            self.budget -= size;
            return wanted;
        }
        self.charge_as_many_as_fit(size_of::<V>(), old_size + overhead)
    }

    /// Charges as many values of `value_size` bytes as leave `keep_free` bytes of the budget, and returns their number.
    #[cold]
    #[inline(never)]
    fn charge_as_many_as_fit(&mut self, value_size: usize, keep_free: usize) -> usize {
        let count = self.budget.saturating_sub(keep_free) / value_size.max(1);
        self.budget -= count * value_size;
        count
    }
}
