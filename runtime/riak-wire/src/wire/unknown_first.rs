//! [`encode_unknown_first`]: encodes a message so that its unknown fields do not override its declared fields.
//!
//! A message writes its unknown fields last, and a decoder keeps the last value of an enum or a oneof. So if a program
//! sets such a field while the unknown fields hold an earlier value, a program with a newer schema reads the earlier value.
//!
//! Messages do not describe their fields at run time. So the encoded message is decoded again, and the decoder reports the
//! addresses of the unknown fields.
//!
//! Invariant: only the order of the fields within each message changes, so all length prefixes stay valid.

use std::cell::RefCell;
use std::ops::Range;

use super::{Context, DELIMITED, GROUP, tag_len, varint};
use crate::{DecodeLimits, Owned};

thread_local! {
    /// The addresses that the decoder has reported, while [`unknown_fields_in`] runs. They are not in the [`Context`],
    /// because each decode would have to initialize and drop them.
    static REPORTED: RefCell<Option<Vec<usize>>> = const { RefCell::new(None) };
}

/// Encodes a message with the unknown fields of each nested message before its declared fields. The undeclared numbers in a
/// list of enums override nothing, and stay at the end of the list.
#[doc(hidden)]
pub fn encode_unknown_first<M: Owned>(message: &M) -> Vec<u8> {
    let bytes = message.encode_to_vec();
    let unknown = unknown_fields_in(|| drop(M::decode(&bytes)));
    if unknown.is_empty() {
        return bytes;
    }
    let mut out = Vec::with_capacity(bytes.len());
    append_reordered(&bytes, &unknown, &mut out);
    out
}

/// Called by the decoder with the address of an unknown field's tag.
#[inline]
pub(super) fn report_unknown_field(address: usize) {
    // `try_with` fails only during the destruction of thread-locals.
    let _ = REPORTED.try_with(|reported| reported.borrow_mut().as_mut().map(|reported| reported.push(address)));
}

/// Returns the sorted addresses of the unknown fields that `decode` reads.
fn unknown_fields_in(decode: impl FnOnce()) -> Vec<usize> {
    /// Restores the previous state, also if `decode` panics.
    struct Restore(Option<Vec<usize>>);

    impl Drop for Restore {
        fn drop(&mut self) {
            REPORTED.set(self.0.take());
        }
    }

    let _restore = Restore(REPORTED.replace(Some(Vec::new())));
    decode();
    let mut addresses = REPORTED.take().unwrap_or_default();
    addresses.sort_unstable();
    addresses
}

/// Appends `message`, in which the fields at the sorted addresses `unknown` come first.
fn append_reordered(message: &[u8], unknown: &[usize], out: &mut Vec<u8>) {
    let Range { start, end } = message.as_ptr_range();
    let unknown =
        &unknown[unknown.partition_point(|&it| it < start.addr())..unknown.partition_point(|&it| it < end.addr())];
    let Some(fields) = (!unknown.is_empty()).then(|| fields(message)).flatten() else {
        return out.extend_from_slice(message);
    };
    let is_unknown = |field: &&Field<'_>| unknown.binary_search(&field.bytes.as_ptr().addr()).is_ok();
    for field in fields.iter().filter(is_unknown) {
        out.extend_from_slice(field.bytes);
    }
    for field in fields.iter().filter(|field| !is_unknown(field)) {
        let Range { start, end } = field.contents();
        out.extend_from_slice(&field.bytes[..start]);
        append_reordered(&field.bytes[start..end], unknown, out);
        out.extend_from_slice(&field.bytes[end..]);
    }
}

/// An encoded field. `bytes` includes the tag.
struct Field<'a> {
    tag: u32,
    bytes: &'a [u8],
}

impl Field<'_> {
    /// Returns the range of `bytes` that can be a nested message. The tag has to have its shortest encoding.
    fn contents(&self) -> Range<usize> {
        let (tag_len, len) = (tag_len(self.tag), self.bytes.len());
        match (self.tag & 7, varint::decode(&self.bytes[tag_len..])) {
            (DELIMITED, Some((_, prefix_len))) => tag_len + prefix_len..len,
            (GROUP, _) => tag_len..len - tag_len,
            _ => len..len,
        }
    }
}

/// Splits a message into its fields; `None` if it is malformed.
fn fields(message: &[u8]) -> Option<Vec<Field<'_>>> {
    let (mut ctx, mut input) = Context::new(message, None, &DecodeLimits::DEFAULT);
    let mut fields = Vec::new();
    while let Some(tag) = input.tag(&ctx).ok()? {
        fields.push(Field { tag, bytes: input.skip_field(tag, &mut ctx).ok()? });
    }
    Some(fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reordered(message: &[u8], offsets: &[usize]) -> Vec<u8> {
        let mut out = Vec::new();
        let addresses: Vec<_> = offsets.iter().map(|offset| message.as_ptr().addr() + offset).collect();
        append_reordered(message, &addresses, &mut out);
        out
    }

    #[test]
    fn unknown_fields_come_first_in_messages_and_groups() {
        // Field 1 is a message, and field 2 a group. In all three, field 3 is declared and field 4 unknown.
        let message = [0x0a, 4, 0x18, 1, 0x20, 2, 0x13, 0x18, 3, 0x20, 4, 0x14, 0x18, 5, 0x20, 6];
        let expected = [0x20, 6, 0x0a, 4, 0x20, 2, 0x18, 1, 0x13, 0x20, 4, 0x18, 3, 0x14, 0x18, 5];
        assert_eq!(reordered(&message, &[4, 9, 14]), expected);
    }

    #[test]
    fn bytes_that_are_no_message_are_copied() {
        let message = [0x0a, 4, 0xff, 0xff, 0x20, 2];
        assert_eq!(reordered(&message, &[4]), message);
    }

    #[test]
    fn no_addresses_are_collected_after_a_panic() {
        assert!(std::panic::catch_unwind(|| unknown_fields_in(|| panic!("in a conversion"))).is_err());
        report_unknown_field(1);
        assert_eq!(REPORTED.take(), None);
    }
}
