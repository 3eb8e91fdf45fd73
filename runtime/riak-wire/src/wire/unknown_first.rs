//! [`encode_unknown_first`]: encodes a message so that its unknown fields do not override its declared fields.
//!
//! A message writes its unknown fields last, and of two members of a oneof, a decoder keeps the last. So if a program sets
//! a oneof whose previous member it does not declare, a program with a newer schema still reads the previous member.
//!
//! Messages do not describe their fields at run time. So the message is encoded twice, with and without its unknown
//! fields, and the two encodings are compared.
//!
//! Invariant: only the order of the fields within each message changes, so all length prefixes stay valid.

use std::collections::HashMap;

use super::{Context, DELIMITED, GROUP, UnknownFields, VARINT, tag_len, varint};
use crate::{DecodeLimits, Message};

/// A field has both a declared number of its closed enum, and an undeclared number among the unknown fields. Neither can
/// be written first, because the field may hold one value, or be a list whose order matters.
#[doc(hidden)]
#[derive(Debug, PartialEq, Eq)]
pub struct AmbiguousEnum {
    pub field_number: u32,
}

/// Encodes a message with the unknown fields of each nested message before the declared fields. The undeclared numbers
/// of a list of enums stay at the end of the list.
///
/// # Errors
///
/// See [`AmbiguousEnum`].
#[doc(hidden)]
pub fn encode_unknown_first(message: &impl Message) -> Result<Vec<u8>, AmbiguousEnum> {
    let (complete, has_unknown) = UnknownFields::detect_writes(|| message.encode_to_vec());
    if !has_unknown {
        return Ok(complete);
    }
    let declared = UnknownFields::omit_writes(|| message.encode_to_vec());
    let mut out = Vec::with_capacity(complete.len());
    append_reordered(&complete, &declared, &mut out)?;
    Ok(out)
}

/// Appends the message `complete`, whose encoding without unknown fields is `declared`.
fn append_reordered(complete: &[u8], declared: &[u8], out: &mut Vec<u8>) -> Result<(), AmbiguousEnum> {
    let Some(Comparison { declared, unknown }) = Comparison::of(complete, declared) else {
        out.extend_from_slice(complete);
        return Ok(());
    };
    let mut tag_counts = HashMap::<u32, usize>::new();
    for field in &declared {
        *tag_counts.entry(field.complete.tag).or_default() += 1;
    }
    let mut list_ends = Vec::new();
    for field in unknown {
        let packed_tag = field.tag & !7 | DELIMITED;
        match (field.tag & 7, tag_counts.get(&field.tag), tag_counts.get(&packed_tag)) {
            (VARINT, Some(1), _) => return Err(AmbiguousEnum { field_number: field.tag >> 3 }),
            (VARINT, Some(_), _) | (VARINT, _, Some(_)) => list_ends.extend_from_slice(field.bytes),
            _ => out.extend_from_slice(field.bytes),
        }
    }
    for DeclaredField { complete, without_unknown } in declared {
        let complete = complete.parts();
        out.extend_from_slice(complete.prefix);
        append_reordered(complete.contents, without_unknown.parts().contents, out)?;
        out.extend_from_slice(complete.suffix);
    }
    out.append(&mut list_ends);
    Ok(())
}

/// The fields of a message that has unknown fields, itself or in a nested message.
struct Comparison<'a> {
    declared: Vec<DeclaredField<'a>>,
    unknown: Vec<Field<'a>>,
}

struct DeclaredField<'a> {
    complete: Field<'a>,
    without_unknown: Field<'a>,
}

impl<'a> Comparison<'a> {
    /// Returns `None` if there are no unknown fields, or if the bytes are not two encodings of one message. That happens
    /// in a field whose conversion, the attribute `with`, compresses a message.
    fn of(complete: &'a [u8], declared: &'a [u8]) -> Option<Self> {
        if complete.len() <= declared.len() {
            return None;
        }
        let mut complete = fields(complete)?.into_iter();
        let pair = |without_unknown: Field<'a>| {
            let complete = complete.next().filter(|field| field.tag == without_unknown.tag)?;
            Some(DeclaredField { complete, without_unknown })
        };
        let declared = fields(declared)?.into_iter().map(pair).collect::<Option<_>>()?;
        Some(Self { declared, unknown: complete.collect() })
    }
}

/// An encoded field. `bytes` includes the tag.
struct Field<'a> {
    tag: u32,
    bytes: &'a [u8],
}

/// A field, split around the bytes that can be a nested message.
struct FieldParts<'a> {
    prefix: &'a [u8],
    contents: &'a [u8],
    suffix: &'a [u8],
}

impl<'a> Field<'a> {
    /// Splits a declared field, whose tag has its shortest encoding.
    fn parts(&self) -> FieldParts<'a> {
        let tag_len = tag_len(self.tag);
        let (prefix_len, suffix_len) = match (self.tag & 7, varint::decode(&self.bytes[tag_len..])) {
            (DELIMITED, Some((_, length_len))) => (tag_len + length_len, 0),
            (GROUP, _) => (tag_len, tag_len),
            _ => (self.bytes.len(), 0),
        };
        let (prefix, rest) = self.bytes.split_at(prefix_len);
        let (contents, suffix) = rest.split_at(rest.len() - suffix_len);
        FieldParts { prefix, contents, suffix }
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

    fn reordered(complete: &[u8], declared: &[u8]) -> Result<Vec<u8>, AmbiguousEnum> {
        let mut out = Vec::new();
        append_reordered(complete, declared, &mut out).map(|()| out)
    }

    #[test]
    fn unknown_fields_come_first_in_messages_and_groups() {
        // Field 1 is a message, and field 2 a group. In all three, field 3 is declared and field 4 unknown.
        let complete = [0x0a, 4, 0x18, 1, 0x20, 2, 0x13, 0x18, 3, 0x20, 4, 0x14, 0x18, 5, 0x20, 6];
        let declared = [0x0a, 2, 0x18, 1, 0x13, 0x18, 3, 0x14, 0x18, 5];
        let expected = [0x20, 6, 0x0a, 4, 0x20, 2, 0x18, 1, 0x13, 0x20, 4, 0x18, 3, 0x14, 0x18, 5];
        assert_eq!(reordered(&complete, &declared).unwrap(), expected);
    }

    #[test]
    fn undeclared_numbers_stay_at_the_end_of_a_list() {
        for list in [&[0x08, 1, 0x08, 1][..], &[0x0a, 1, 1]] {
            let complete = [list, &[0x08, 9]].concat();
            assert_eq!(reordered(&complete, list).unwrap(), complete);
        }
        assert_eq!(reordered(&[0x08, 1, 0x08, 9], &[0x08, 1]), Err(AmbiguousEnum { field_number: 1 }));
    }

    #[test]
    fn bytes_that_are_no_message_are_copied() {
        for complete in [[0x0a, 4, 0xff, 0xff, 0xff, 0xff], [0x0a, 4, 0x10, 1, 0x20, 2]] {
            assert_eq!(reordered(&complete, &[0x0a, 2, 0x18, 1]).unwrap(), complete);
        }
    }

    #[test]
    fn unknown_fields_are_written_again_after_a_panic() {
        let mut message = UnknownFields::new();
        message.push(&[0x08, 1]);
        assert_eq!(UnknownFields::omit_writes(|| message.encode_to_vec()), []);
        assert!(std::panic::catch_unwind(|| UnknownFields::omit_writes(|| panic!("in a conversion"))).is_err());
        assert_eq!(encode_unknown_first(&message).unwrap(), [0x08, 1]);
    }
}
