//! Charges the allocations of decoding to a budget, so that a short input cannot exhaust the memory.
//!
//! The *budget* is the number of bytes that may still be allocated. To *charge* an allocation is to subtract its size
//! before it is made. The [`Budget`] is of one of two kinds:
//!
//! | | full accounting, the default | only elements, if the deprecated `expansion` limit applies |
//! |--|--|--|
//! | `allocation_overhead`, the allocator's own bytes | 24 | 0 |
//! | copies of the input, such as strings | charged | free |
//! | while a vector is moved, its old allocation | has to fit, too | ignored |

use super::Context;
use crate::error::{DecodeError, DecodeErrorKind};
use crate::wire::Reader;
use crate::wire::limits::Budget;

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
        if self.budget.counts_only_elements() {
            return Ok(());
        }
        self.charge_at(capacity.saturating_add(self.budget.allocation_overhead), bytes.as_ptr() as usize)
    }

    #[inline]
    fn charge_at(&mut self, size: usize, address: usize) -> Result<(), DecodeError> {
        match self.budget.bytes.checked_sub(size) {
            Some(left) => {
                self.budget.bytes = left;
                Ok(())
            }
            None => Err(self.fail_at(address, DecodeErrorKind::TooManyElements)),
        }
    }

    /// Charges the growth of a vector from `old_capacity` by `wanted` values, or by as many as the budget allows.
    /// Returns the number of values that were charged.
    #[inline]
    pub(in crate::wire) fn charge_growth<V>(&mut self, old_capacity: usize, wanted: usize) -> usize {
        let budget = &mut self.budget;
        let old_size = old_capacity * size_of::<V>();
        // The old and the new allocation may exist at the same time, while the values are moved. The old allocation is
        // freed afterwards, so these bytes have to be available, but are not charged.
        let temporary = if budget.counts_only_elements() { 0 } else { old_size };
        // A vector has one allocation, so only its first growth has an overhead.
        let overhead = if old_size == 0 { budget.allocation_overhead } else { 0 };
        // Most often, all values fit, and no division is needed.
        if let Some(size) = wanted.checked_mul(size_of::<V>()).and_then(|size| size.checked_add(overhead))
            && size <= budget.bytes.saturating_sub(temporary)
        {
            budget.bytes -= size;
            return wanted;
        }
        budget.charge_as_many_as_fit(size_of::<V>(), temporary + overhead)
    }
}

impl Budget {
    #[inline]
    fn counts_only_elements(&self) -> bool {
        self.allocation_overhead == 0
    }

    /// Charges as many values of `value_size` bytes as leave `keep_free` bytes of the budget, and returns their number.
    #[cold]
    #[inline(never)]
    fn charge_as_many_as_fit(&mut self, value_size: usize, keep_free: usize) -> usize {
        let count = self.bytes.saturating_sub(keep_free) / value_size.max(1);
        self.bytes -= count * value_size;
        count
    }
}
