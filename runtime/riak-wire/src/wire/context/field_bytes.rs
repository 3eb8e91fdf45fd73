//! Finds the bytes of a whole field, including its tag, so that an unknown field can be kept byte for byte.
//!
//! A decoder learns that a field is unknown only after it has read the tag. Remembering the position of each tag would
//! slow down all known fields, so this module searches backwards from the value instead.
//!
//! A search is needed because a tag may be *overlong*, that is, padded with zeros. The tag 8 is usually `08`, but may
//! also be `88 00` or `88 80 00`.

use super::Context;
use crate::wire::{Reader, tag_len};

/// The maximum length of a tag in bytes.
pub(in crate::wire) const MAX_TAG_LEN: usize = 5;

impl<'a> Context<'a> {
    /// Returns the bytes of the field with this tag, whose value lies between the positions of the two readers. Returns
    /// `None` if the tag does not precede the value, or if the readers belong to another input.
    #[cold]
    pub(in crate::wire) fn field_bytes(
        &self,
        tag: u32,
        value_start: &Reader<'a>,
        value_end: &Reader<'a>,
    ) -> Option<&'a [u8]> {
        let (start, end) = (self.offset_of(value_start.address()), self.offset_of(value_end.address()));
        let before_value = self.input.get(..start)?;
        // At most one length matches, because the encodings differ in how many bytes of padding they end with.
        let len = (tag_len(tag)..=MAX_TAG_LEN).find(|&len| ends_with_tag(before_value, tag, len))?;
        self.input.get(start - len..end)
    }
}

/// Reports whether `bytes` end with `tag`, encoded as a varint of `len` bytes.
fn ends_with_tag(bytes: &[u8], tag: u32, len: usize) -> bool {
    let Some(start) = bytes.len().checked_sub(len) else { return false };
    bytes[start..].iter().enumerate().all(|(index, &byte)| {
        // Each byte has seven bits of the tag. Its highest bit says that another byte follows.
        let bits = u64::from(tag) >> (7 * index) & 0x7f;
        let continuation = if index + 1 < len { 0x80 } else { 0 };
        u64::from(byte) == bits | continuation
    })
}
