//! Writes a nested message, whose length has to precede it but is known only after it has been written.
//!
//! The *prefix* is that length as a varint, and the *body* is the message itself. (Map entries and packed fields are
//! written in the same way.) The writer skips some bytes for the prefix, writes the body, and then fills in the prefix.
//! It skips as many bytes as a lower bound of the length needs, most often one. For example, with the tag `0a`:
//!
//! | lower bound | length of the body | bytes written | note |
//! |--|--|--|--|
//! | 0 | 5 | `0a 05 body` | |
//! | 200 | 300 | `0a ac 02 body` | |
//! | 0 | 300 | `0a 00 body` | The prefix is too narrow, and is widened later. |
//!
//! All narrow prefixes are widened together when the outermost message is complete, so that each byte moves at most
//! once, at any depth. Computing all lengths in a first pass instead took 1.5 to 2 times as long, and needed 1.5 times
//! as much generated code.
//!
//! Invariant: [`Writer::length_prefixed`] initialises the bytes that it has skipped before it returns the writer.

use std::hint::cold_path;

use super::Writer;
use super::memory::Memory;
use crate::message::MAX_LEN;
use crate::varint::{self, write_tag};
use crate::wire::encode_buffer::WidePrefix;

/// A prefix that has been skipped. It has an offset and no pointer, because the memory moves when it grows.
struct SkippedPrefix {
    /// The offset of the body, which directly follows the prefix.
    body_offset: usize,
    /// How many bytes were skipped.
    width: usize,
    /// [`Memory::unstored_len`] before the body. *Unstored* bytes count towards the length, but are not in the memory:
    /// for example, a large blob that is sent without a copy, or the bytes that a narrow prefix in the body lacks.
    unstored_before: u64,
}

impl Writer<'_> {
    /// Writes a tag, a prefix, and `body`. `lower_bound` returns the lower bound of the body's length, and `write_body`
    /// writes the body.
    #[expect(clippy::inline_always, reason = "otherwise, recursive messages take up to 8 % more instructions")]
    #[inline(always)]
    pub(in crate::wire) fn length_prefixed<B: Copy>(
        self,
        tag: u32,
        body: B,
        lower_bound: impl FnOnce(B) -> usize,
        write_body: impl FnOnce(B, Self) -> Self,
    ) -> Self {
        let at_least = lower_bound(body);
        let width = if at_least < 0x80 { 1 } else { varint::len(at_least.min(MAX_LEN) as u64) };
        // SAFETY: a tag and a prefix take at most ten bytes. Both branches below initialise the prefix.
        let out = unsafe { self.ensure_slack_for_body(at_least).write_short(|to| write_tag(to, tag).add(width)) };
        let body_offset = out.memory.region.offset_of(out.cursor);
        let prefix = SkippedPrefix { body_offset, width, unstored_before: out.memory.unstored_len };

        // No two writers have the same lifetime, so `write_body` can only return the writer that it received.
        let out = write_body(body, out);

        // This is the length of the body if all of the body is stored. For the wrapping, see `fill_in`.
        let len = out.memory.region.offset_of(out.cursor).wrapping_sub(prefix.body_offset);
        if len < 0x80 && prefix.width == 1 && prefix.unstored_before == out.memory.unstored_len {
            // SAFETY: this writer has skipped the byte before the body, and its memory never shrinks.
            #[expect(clippy::cast_possible_truncation, reason = "less than 128")]
            unsafe {
                out.memory.region.base.add(prefix.body_offset - 1).write(len as u8);
            }
        } else {
            // Shorter messages then need no jump, which saves a thirtieth of the time to encode.
            cold_path();
            // SAFETY: this writer has skipped the prefix.
            unsafe { fill_in(out.memory, out.cursor, &prefix) };
        }
        out
    }

    /// Like [`Writer::ensure_slack`]. If the memory has to grow anyway, it also grows for a body of `at_least` bytes.
    #[inline]
    fn ensure_slack_for_body(mut self, at_least: usize) -> Self {
        if self.memory.region.is_past_limit(self.cursor) {
            // SAFETY: the cursor and the memory belong to the same writer.
            self.cursor = unsafe { self.memory.make_room_for_estimate(self.cursor, at_least) };
        }
        self
    }
}

/// Fills in the prefix of a body that ends at `cursor`. If the prefix is too narrow, sets it to zero, and has it
/// widened later.
///
/// # Safety
///
/// The writer of this memory has skipped `prefix`.
#[inline(never)]
unsafe fn fill_in(memory: &mut Memory<'_>, cursor: *mut u8, prefix: &SkippedPrefix) {
    // A writer that only counts bytes reuses its memory: it moves the cursor back, and adds the distance to the
    // unstored bytes. So the cursor may be before the body. Then the subtraction wraps, and the addition wraps back.
    let stored_len = (memory.region.offset_of(cursor) as u64).wrapping_sub(prefix.body_offset as u64);
    let len = stored_len.wrapping_add(memory.unstored_len - prefix.unstored_before);

    let (width, needed, offset) = (prefix.width, varint::len(len), prefix.body_offset - prefix.width);
    let value = if needed <= width { len } else { 0 };
    // SAFETY: the writer has skipped `width` bytes at this offset, and its memory never shrinks. `value` fits into
    // `width` bytes.
    unsafe { varint::write_padded(memory.region.base.add(offset), value, width) };
    if needed > width {
        memory.widen_later(WidePrefix { offset, width, needed, len });
    }
}
