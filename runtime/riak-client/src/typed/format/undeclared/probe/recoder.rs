//! [`Recoder`]: lets the program's type read and write values, up to a total number of bytes.
//!
//! The limit keeps the time of a write linear in the size of its value, whatever the type is.

use std::cell::Cell;

use super::{Blob, Codec};

/// How many bytes any write may decode.
const MIN_BUDGET: usize = 128 << 20;

/// How many more bytes a write may decode for each byte of its value.
const BUDGET_PER_BYTE: usize = 256;

pub(super) struct Recoder {
    codec: Codec,
    /// How many bytes may still be decoded.
    budget: Cell<usize>,
}

impl Recoder {
    /// `size` is the number of bytes of the value.
    pub(super) fn new(codec: Codec, size: usize) -> Self {
        Self { codec, budget: Cell::new(MIN_BUDGET.saturating_add(size.saturating_mul(BUDGET_PER_BYTE))) }
    }

    /// Decodes `bytes` as the type, and encodes the result. Returns `None` if either fails, or if the budget is used
    /// up.
    pub(super) fn recode(&self, bytes: &[u8]) -> Option<Blob> {
        (self.spend(bytes)?.recode)(bytes)
    }

    /// Returns why the type cannot read `bytes`. Returns `None` if it can, or if the budget is used up.
    pub(super) fn error_of(&self, bytes: &[u8]) -> Option<String> {
        (self.spend(bytes)?.read)(&Blob::copy_from_slice(bytes)).err().map(|fault| fault.reason)
    }

    /// Takes the size of `bytes` from the budget, and returns the codec unless the budget is then used up.
    fn spend(&self, bytes: &[u8]) -> Option<Codec> {
        self.budget.update(|budget| budget.saturating_sub(bytes.len()));
        (!self.is_exhausted()).then_some(self.codec)
    }

    pub(super) fn is_exhausted(&self) -> bool {
        self.budget.get() == 0
    }
}
