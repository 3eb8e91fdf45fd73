//! [`Writer`]: a cursor that writes tags, varints and bytes.
//!
//! A writer writes to a *region* of memory. The last [`SLACK`] (64) bytes of the region are its *slack*, and the *limit* is
//! the address at which the slack begins:
//!
//! ```text
//!                cursor          limit
//! | written bytes | free bytes    | slack |
//! ```
//!
//! A *short write* takes at most `SLACK` bytes. If the cursor is not past the limit, any short write fits. So a tag and
//! a varint, whose lengths vary, need only the one test `cursor > limit`. A short write may leave the cursor in the
//! slack, and then the next write first asks [`Memory`] for more room. Longer writes compare their length with the room
//! that is left.
//!
//! Invariant: the cursor lies within the region, or at its end. The bytes that it has passed are initialised, except for
//! the length prefixes of messages that are still being written.
//!
//! | module | job |
//! |--|--|
//! | [`append`], [`collect`], [`written`] | run a writer for an existing buffer, for a new `Vec`, or to count bytes |
//! | [`delimited`] | writes bytes, text and blobs |
//! | [`length_prefix`] | writes nested messages, whose length is not known in advance |
//! | [`region`], [`memory`], [`reallocate`] | know the bounds of the region, and make room when it is full |

mod append;
mod collect;
mod delimited;
mod length_prefix;
mod memory;
mod reallocate;
mod region;
mod written;

use std::ptr;

pub(crate) use collect::too_long;
use memory::Memory;
use region::SLACK;

use super::cursor::write_array;
use crate::varint::{self, VarintWidth, write_long_varint, write_tag, write_varint};

/// The position at which a message is being written.
///
/// [`Message::encode`](crate::Message::encode) receives a writer, and returns it at its new position; so does each
/// method here. The writer is passed by value because its two words then stay in registers; through a reference, each
/// field would wait for the store of the previous field.
///
/// ```
/// # extern crate riak_wire as riak_runtime;
/// use riak_runtime::{Message, wire};
///
/// struct Greeting(&'static str);
///
/// impl Message for Greeting {
///     const NAME: &'static str = "Greeting";
///
///     fn encode<'w>(&self, out: wire::Writer<'w>) -> wire::Writer<'w> {
///         out.tag(0x0a).delimited(self.0.as_bytes())
///     }
/// }
///
/// assert_eq!(Greeting("hi").encode_to_vec(), b"\x0a\x02hi");
/// ```
#[must_use = "the returned writer is positioned after what was written"]
pub struct Writer<'w> {
    cursor: *mut u8,
    memory: &'w mut Memory<'w>,
}

impl Writer<'_> {
    /// Makes a short write: calls `write` with the cursor, and moves the cursor to the pointer that `write` returns.
    ///
    /// # Safety
    ///
    /// `write` writes to no more than the first `SLACK` bytes at its argument. It returns a pointer to one of these
    /// bytes, or right after them. It has initialised all bytes before that pointer, except for a length prefix, which
    /// the caller has to fill in before it returns the writer.
    #[inline]
    unsafe fn write_short(self, write: impl FnOnce(*mut u8) -> *mut u8) -> Self {
        let mut out = self.ensure_slack();
        out.cursor = write(out.cursor);
        out
    }

    /// Ensures that `SLACK` bytes may be written at the cursor.
    #[inline]
    fn ensure_slack(mut self) -> Self {
        if self.memory.region.is_past_limit(self.cursor) {
            // SAFETY: the cursor and the memory belong to the same writer.
            self.cursor = unsafe { self.memory.make_room(self.cursor, 0) };
        }
        self
    }

    /// Writes one byte.
    #[inline]
    pub fn byte(self, byte: u8) -> Self {
        self.array([byte])
    }

    /// Writes a tag: field number and wire type. If the tag is a constant, the compiler keeps only the branch that is
    /// taken.
    #[inline]
    pub fn tag(self, tag: u32) -> Self {
        // SAFETY: a tag takes at most five bytes.
        unsafe { self.write_short(|to| write_tag(to, tag)) }
    }

    /// Writes a varint.
    #[inline]
    pub fn varint(self, value: u64) -> Self {
        // SAFETY: a varint takes at most ten bytes.
        unsafe { self.write_short(|to| write_varint(to, value)) }
    }

    /// Writes an array of up to 16 bytes.
    #[inline]
    pub fn array<const N: usize>(self, bytes: [u8; N]) -> Self {
        const { assert!(N <= 16, "longer arrays are written as `raw`") };
        // SAFETY: `N` is at most 16, which is less than `SLACK`.
        unsafe { self.write_short(|to| write_array(to, bytes)) }
    }

    /// Writes bytes unchanged and without a length prefix.
    #[inline]
    pub fn raw(mut self, bytes: &[u8]) -> Self {
        let len = bytes.len();
        if len > self.memory.region.room_at(self.cursor) {
            // SAFETY: the cursor and the memory belong to the same writer.
            self.cursor = unsafe { self.memory.make_room(self.cursor, len) };
            // The region does not grow if only the length of the message is needed.
            if len > self.memory.region.room_at(self.cursor) {
                self.memory.count_without_storing(len);
                return self;
            }
        }
        // SAFETY: there is room for `len` bytes. The shared slice cannot overlap the region, to which this writer has
        // exclusive access.
        unsafe {
            ptr::copy_nonoverlapping(bytes.as_ptr(), self.cursor, len);
            self.cursor = self.cursor.add(len);
        }
        self
    }

    /// Writes a tag and a varint.
    #[expect(clippy::inline_always, reason = "called in cold branches, where the compiler would not inline it")]
    #[inline(always)]
    pub(super) fn varint_field(self, tag: u32, value: u64) -> Self {
        let mut out = self.ensure_slack();
        // SAFETY: a tag and a varint take at most fifteen bytes, and `SLACK` bytes may be written.
        out.cursor = unsafe { write_varint(write_tag(out.cursor, tag), value) };
        out
    }

    /// Writes a tag and an array of up to 16 bytes.
    #[expect(clippy::inline_always, reason = "called in cold branches, where the compiler would not inline it")]
    #[inline(always)]
    pub(super) fn array_field<const N: usize>(self, tag: u32, bytes: [u8; N]) -> Self {
        const { assert!(N <= 16, "no scalar is that long") };
        let mut out = self.ensure_slack();
        // SAFETY: a tag and the array take at most 21 bytes, and `SLACK` bytes may be written.
        out.cursor = unsafe { write_array(write_tag(out.cursor, tag), bytes) };
        out
    }

    /// Writes each of `values` as a varint, without tags. Several values share one short write.
    #[inline]
    pub(super) fn varints<V>(mut self, values: &[V], to_u64: impl Fn(&V) -> u64) -> Self {
        // Most often, a varint is as long as the previous varint, so the width is kept from one value to the next.
        let mut width = VarintWidth::of(0);
        for chunk in values.chunks(SLACK / varint::MAX_LEN) {
            // SAFETY: a chunk has at most `SLACK / MAX_LEN` values, each of which writes at most `MAX_LEN` bytes, so
            // all of them fit into `SLACK` bytes.
            self = unsafe {
                self.write_short(|mut to| {
                    for value in chunk {
                        let value = to_u64(value);
                        if !width.fits(value) {
                            width = VarintWidth::of(value);
                        }
                        // `width.write` stores one word of eight bytes.
                        to = if width.len > 8 { write_long_varint(to, value) } else { width.write(to, value) };
                    }
                    to
                })
            };
        }
        self
    }

    /// Writes each of `values` as `N` bytes, without tags. Several values share one short write.
    #[inline]
    pub(super) fn arrays<V, const N: usize>(mut self, values: &[V], to_bytes: impl Fn(&V) -> [u8; N]) -> Self {
        for chunk in values.chunks(SLACK / N) {
            // SAFETY: a chunk has at most `SLACK / N` values of `N` bytes, which fit into `SLACK` bytes.
            self = unsafe {
                self.write_short(|mut to| {
                    for value in chunk {
                        to = write_array(to, to_bytes(value));
                    }
                    to
                })
            };
        }
        self
    }
}
