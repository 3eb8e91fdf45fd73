//! Converts the values of `bytes` fields to blobs.
//!
//! Invariant: bytes that are read beyond a value lie within the input of the [`Context`].

use super::Context;
use crate::Blob;
use crate::blob::{INLINE, MIN_SHARED_LEN};

impl<'a> Context<'a> {
    /// Converts `bytes` to a blob: inline if short, and shared with the source if that is worthwhile.
    ///
    /// Fewer than 512 bytes are copied. The first value of a message that is too long to be inline has an allocation of
    /// its own; further values share blocks of up to 1 KiB, each of which lives as long as any of its values.
    #[inline]
    #[must_use]
    pub fn blob(&mut self, bytes: &'a [u8]) -> Blob {
        match self.short_blob(bytes) {
            Some(blob) => blob,
            None => self.other_blob(bytes),
        }
    }

    /// Converts `bytes` if they are short enough to be inline and not at the end of the input.
    ///
    /// The callers store this blob and that of [`Context::long_blob`] in separate branches, each from registers. If the
    /// branches were joined first, the blob would pass through memory, and moving it would stall on that store.
    #[expect(clippy::inline_always, reason = "otherwise the blob is passed in memory")]
    #[inline(always)]
    pub(in crate::wire) fn short_blob(&self, bytes: &'a [u8]) -> Option<Blob> {
        // For bytes outside the input, such as a constant, the offset wraps or is too large.
        let offset = self.offset_of(bytes.as_ptr() as usize);
        // SAFETY: `offset < inline_end`, so 24 bytes from the offset on lie within the input. The pointer is
        // derived from all of the input, and not from `bytes`. The length is at most `INLINE`.
        (bytes.len() <= INLINE && offset < self.inline_end)
            .then(|| unsafe { Blob::inline_from(self.input.as_ptr().add(offset), bytes.len()) })
    }

    /// Converts bytes of any length. [`Context::short_blob`] is faster for short values.
    ///
    /// Always inlined, because a function that is called returns a blob in memory.
    #[expect(clippy::inline_always, reason = "otherwise the blob is passed in memory")]
    #[inline(always)]
    pub(in crate::wire) fn long_blob(&mut self, bytes: &'a [u8]) -> Blob {
        match (bytes.len(), self.source) {
            (..=INLINE, _) => Blob::copy_from_slice(bytes),
            (..MIN_SHARED_LEN, _) => {
                // For bytes outside the input, this number is meaningless, but harmless.
                let remaining =
                    (self.input.as_ptr_range().end as usize).wrapping_sub(bytes.as_ptr_range().end as usize);
                self.arena.alloc(bytes, remaining)
            }
            (_, Some(source)) => source.share(bytes),
            (_, None) => Blob::copy_from_slice(bytes),
        }
    }

    #[inline(never)]
    fn other_blob(&mut self, bytes: &'a [u8]) -> Blob {
        self.long_blob(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::DecodeLimits;

    #[test]
    fn short_blobs_are_read_up_to_the_end_of_the_input() {
        let bytes: Vec<u8> = (0..60).collect();
        let (mut ctx, _) = Context::new(&bytes, None, &DecodeLimits::default());
        for start in 0..60 {
            for len in 0..=60 - start {
                assert_eq!(ctx.blob(&bytes[start..start + len]), bytes[start..start + len]);
            }
        }
    }
}
