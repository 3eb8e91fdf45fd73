//! [`encode_unknown_first`]: encodes a message so that its unknown fields do not override its declared fields.
//!
//! A message writes its unknown fields last, and a decoder keeps the last value of an enum or a oneof. For example, a
//! program decodes an enum value that its schema lacks, keeps it as an unknown field, and then sets the enum field. Both
//! values are encoded, so a reader with a newer schema gets the stale value.
//!
//! Messages have no run-time reflection, so the encoded bytes are decoded to find the unknown fields. The decoder reports
//! the memory address of each unknown field's tag.
//!
//! Invariant: only the order of the fields within each message changes, so all length prefixes stay valid.

use std::cell::RefCell;
use std::ops::Range;

use super::{Context, DELIMITED, GROUP, tag_len, varint};
use crate::{DecodeLimits, Owned};

thread_local! {
    /// `None` unless [`unknown_fields_in`] is running. A thread-local rather than a field of [`Context`], so that other
    /// decodes need not initialize and drop a `Vec`.
    static ADDRESSES: RefCell<Option<Vec<usize>>> = const { RefCell::new(None) };
}

/// Encodes `message` with unknown fields before declared fields, at every nesting level.
///
/// Unknown values of a repeated enum override nothing. The decoder does not report them, so they stay last. If the bytes
/// cannot be decoded, as beyond a limit, some unknown fields stay last too, so the caller has to refuse such bytes.
#[doc(hidden)]
pub fn encode_unknown_first<M: Owned>(message: &M) -> Vec<u8> {
    let bytes = message.encode_to_vec();
    let addresses = unknown_fields_in(|| drop(M::decode(&bytes)));
    if addresses.is_empty() {
        return bytes;
    }
    let mut out = Vec::with_capacity(bytes.len());
    append_reordered(&bytes, &addresses, &mut out);
    out
}

/// Called by the decoder with the address of an unknown field's tag.
#[inline]
pub(super) fn report_unknown_field(address: usize) {
    // `try_with` fails only during the destruction of thread-locals.
    let _ = ADDRESSES.try_with(|cell| cell.borrow_mut().as_mut().map(|addresses| addresses.push(address)));
}

/// Returns the sorted addresses of the unknown fields that `decode` reads.
fn unknown_fields_in(decode: impl FnOnce()) -> Vec<usize> {
    /// Restores the previous state, also if `decode` panics.
    struct Restore(Option<Vec<usize>>);

    impl Drop for Restore {
        fn drop(&mut self) {
            ADDRESSES.set(self.0.take());
        }
    }

    let _restore = Restore(ADDRESSES.replace(Some(Vec::new())));
    decode();
    let mut addresses = ADDRESSES.take().unwrap_or_default();
    addresses.sort_unstable();
    addresses
}

/// Appends `message` to `out`, and moves the unknown fields to the front at every nesting level. `addresses` has the sorted
/// memory addresses of their tags.
fn append_reordered(message: &[u8], addresses: &[usize], out: &mut Vec<u8>) {
    let addresses = addresses_within(message, addresses);
    // Strings and bytes end here too, because they contain no reported address.
    if addresses.is_empty() {
        return out.extend_from_slice(message);
    }
    let Some(fields) = split_into_fields(message) else { return out.extend_from_slice(message) };
    let is_unknown = |field: &&Field<'_>| addresses.binary_search(&field.bytes.as_ptr().addr()).is_ok();
    for field in fields.iter().filter(is_unknown) {
        out.extend_from_slice(field.bytes);
    }
    for field in fields.iter().filter(|field| !is_unknown(field)) {
        let Range { start, end } = field.payload_range();
        out.extend_from_slice(&field.bytes[..start]);
        append_reordered(&field.bytes[start..end], addresses, out);
        out.extend_from_slice(&field.bytes[end..]);
    }
}

/// Returns those of the sorted `addresses` that point into `bytes`.
fn addresses_within<'a>(bytes: &[u8], addresses: &'a [usize]) -> &'a [usize] {
    let Range { start, end } = bytes.as_ptr_range();
    let [first, after_last] = [start, end].map(|bound| addresses.partition_point(|&address| address < bound.addr()));
    &addresses[first..after_last]
}

/// An encoded field. `bytes` includes the tag.
struct Field<'a> {
    tag: u32,
    bytes: &'a [u8],
}

impl Field<'_> {
    /// Returns the range of `bytes` that can be a nested message. Assumes that the tag is a minimal varint, as the
    /// encoder writes it.
    fn payload_range(&self) -> Range<usize> {
        let (tag_len, len) = (tag_len(self.tag), self.bytes.len());
        match (self.tag & 7, varint::decode(&self.bytes[tag_len..])) {
            (DELIMITED, Some((_, prefix_len))) => tag_len + prefix_len..len,
            // The end tag of a group is as long as its start tag.
            (GROUP, _) => tag_len..len - tag_len,
            _ => len..len,
        }
    }
}

/// Splits a message into its fields; `None` if it is malformed.
fn split_into_fields(message: &[u8]) -> Option<Vec<Field<'_>>> {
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
        // Field 1 is a message, and field 2 a group. In both, and in the outer message, field 3 is declared and field 4 unknown.
        let message = [0x0a, 4, 0x18, 1, 0x20, 2, 0x13, 0x18, 3, 0x20, 4, 0x14, 0x18, 5, 0x20, 6];
        let expected = [0x20, 6, 0x0a, 4, 0x20, 2, 0x18, 1, 0x13, 0x20, 4, 0x18, 3, 0x14, 0x18, 5];
        assert_eq!(reordered(&message, &[4, 9, 14]), expected);
    }

    #[test]
    fn a_malformed_payload_is_copied_unchanged() {
        let message = [0x0a, 4, 0xff, 0xff, 0x20, 2];
        assert_eq!(reordered(&message, &[4]), message);
    }

    #[test]
    fn no_addresses_are_collected_after_a_panic() {
        assert!(std::panic::catch_unwind(|| unknown_fields_in(|| panic!("in a conversion"))).is_err());
        report_unknown_field(1);
        assert_eq!(ADDRESSES.take(), None);
    }
}
