//! [`Predictions`]: helps to reserve capacity for the values of a repeated field before they have been read.
//!
//! A *run* is a sequence of consecutive fields with the same tag. Its length is not on the wire, and counting it means
//! reading it twice. The decoder avoids this in two ways:
//!
//! - A run of messages is *short* if it begins within the last 256 bytes of its message. If it has a second element, it
//!   is taken to be as long as the previous short run, because all rows of a table have the same number of cells.
//! - The length of other runs is estimated from the bytes that are left. Nested messages all make their estimates from
//!   the same bytes, so together they could reserve far more than the input can fill. An *allowance* limits the sum.

use super::Context;

/// The allowance for each byte of the input. It is enough for one estimate that covers all of the input: an empty
/// `bytes` value takes 2 bytes there, and 24 in memory.
const ALLOWANCE_PER_INPUT_BYTE: usize = 16;

/// What the decoder remembers about the runs of one input.
#[derive(Default)]
pub(in crate::wire) struct Predictions {
    /// How many bytes have been reserved on estimates. The decoder's memory limit applies to these bytes as well.
    estimated_size: usize,
    last_short_run: ShortRun,
}

/// A short run of `len` messages. The default has the tag 0, and so matches no field.
#[derive(Default)]
struct ShortRun {
    tag: u32,
    len: u32,
}

impl Predictions {
    /// Remembers that a short run with this tag had `len` messages.
    #[inline]
    pub(in crate::wire) fn record_run_len(&mut self, tag: u32, len: usize) {
        #[expect(clippy::cast_possible_truncation, reason = "a short run has no more messages than bytes")]
        let len = len as u32;
        self.last_short_run = ShortRun { tag, len };
    }

    /// Returns the length of the last short run, if that had this tag. Forgets that run, so that its length is not also
    /// applied to a run that is nested in the new run.
    #[inline]
    pub(in crate::wire) fn take_run_len(&mut self, tag: u32) -> Option<usize> {
        let run = std::mem::take(&mut self.last_short_run);
        (run.tag == tag).then_some(run.len as usize)
    }
}

impl Context<'_> {
    /// Takes `wanted` values of `value_size` bytes from the allowance, or as many as are left. Returns their number.
    #[inline]
    pub(in crate::wire) fn take_allowance(&mut self, wanted: usize, value_size: usize) -> usize {
        let left = self.input.len().saturating_mul(ALLOWANCE_PER_INPUT_BYTE) - self.predictions.estimated_size;
        let count = wanted.min(left / value_size.max(1));
        self.predictions.estimated_size += count * value_size;
        count
    }
}
