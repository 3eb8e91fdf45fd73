//! Writes length-delimited values: bytes, text and blobs.
//!
//! The writer's invariant also applies here; see [`super`]. A tag, a length and a value are written with a single check
//! only if they take at most `SLACK` bytes together.

use std::ptr;

use super::super::cursor::{MAX_SHORT_COPY, copy_short, write_array};
use super::Writer;
use crate::Blob;
use crate::varint::write_tag;

impl Writer<'_> {
    /// Writes a length and the bytes.
    #[inline]
    pub fn delimited(self, bytes: &[u8]) -> Self {
        self.varint(bytes.len() as u64).raw(bytes)
    }

    /// Writes a tag, a length and the bytes.
    #[inline]
    pub(in crate::wire) fn bytes_field(self, tag: u32, bytes: &[u8]) -> Self {
        let len = bytes.len();
        if len > MAX_SHORT_COPY {
            return self.long_field(tag, bytes);
        }
        // SAFETY: a tag of five bytes, one byte of length and at most `MAX_SHORT_COPY` bytes are fewer than `SLACK`.
        // The slice cannot overlap the writer's exclusive memory.
        unsafe {
            self.write_short(|to| {
                #[expect(clippy::cast_possible_truncation, reason = "at most 32")]
                let to = write_array(write_tag(to, tag), [len as u8]);
                copy_short(bytes.as_ptr(), to, len);
                to.add(len)
            })
        }
    }

    #[inline(never)]
    fn long_field(self, tag: u32, bytes: &[u8]) -> Self {
        if self.memory.should_omit(bytes.len()) {
            return self.varint_field(tag, 0);
        }
        self.varint_field(tag, bytes.len() as u64).raw(bytes)
    }

    /// Writes a tag, a length and a blob's bytes. A large blob may be stored by reference instead of being copied.
    #[inline]
    pub(in crate::wire) fn blob_field(self, tag: u32, blob: &Blob) -> Self {
        let Some((start, len)) = blob.as_inline() else {
            return self.long_blob_field(tag, blob);
        };
        // SAFETY: a tag of five bytes, one byte of length and the 24 bytes of a blob are fewer than `SLACK`. The first
        // `len` bytes of the blob are initialised, and the returned pointer is right after them.
        unsafe {
            self.write_short(|to| {
                #[expect(clippy::cast_possible_truncation, reason = "at most 23")]
                let to = write_array(write_tag(to, tag), [len as u8]);
                ptr::copy_nonoverlapping(start, to.cast(), size_of::<Blob>());
                to.add(len)
            })
        }
    }

    #[inline(never)]
    fn long_blob_field(self, tag: u32, blob: &Blob) -> Self {
        if self.memory.should_omit(blob.len()) {
            return self.varint_field(tag, 0);
        }
        self.varint_field(tag, blob.len() as u64).long_blob(blob)
    }

    /// Writes a length and a blob's bytes. A large blob may be stored by reference instead of being copied.
    pub(in crate::wire) fn blob(self, blob: &Blob) -> Self {
        self.varint(blob.len() as u64).long_blob(blob)
    }

    fn long_blob(self, blob: &Blob) -> Self {
        let bytes = blob.as_slice();
        if !self.memory.should_borrow(bytes.len()) {
            return self.raw(bytes);
        }
        self.memory.borrow_blob(self.cursor, blob);
        self
    }
}
