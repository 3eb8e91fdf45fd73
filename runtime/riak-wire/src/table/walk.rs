//! Finds the values of a message's fields in its binary form, and tells them from unknown fields.
//!
//! JSON and text are written from the binary form, with a [`Table`] of the fields in place of the message's Rust type.
//! They have to show the values that the message's own decoder would store. So a value is *known* here only if that
//! decoder would not treat it as an unknown field.
//!
//! A *closed* enum holds only the numbers that it declares. Suppose that field 1 is a list of such an
//! enum, which declares 0 and 1:
//!
//! | bytes            | meaning                                      | known values |
//! |------------------|----------------------------------------------|--------------|
//! | `08 01`          | the number 1                                 | 1            |
//! | `08 09`          | the number 9                                 | none         |
//! | `0d 01 00 00 00` | a `fixed32`, which is the wrong wire type    | none         |
//! | `0a 03 01 09 00` | a *packed run*: 1, 9 and 0 behind one length | 1 and 0      |

use std::iter;

use super::{Count, Cursor, Field, Malformed, Raw, Table, Type, TypeRegistry};
use crate::wire::{GROUP, VARINT};

impl Type {
    /// Returns `false` if this is a closed enum that does not declare the number in `raw`, and `true` otherwise.
    #[inline]
    pub(crate) fn knows(&self, raw: Raw<'_>) -> bool {
        match (self, raw) {
            #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
            (Self::Enum(table), Raw::Varint(number)) if table.closed => table.entry(number as i32).is_some(),
            _ => true,
        }
    }
}

impl Field {
    /// Reports whether `raw`, which follows a tag with this field's number, is a known value or a packed run.
    pub(super) fn accepts(&self, raw: Raw<'_>) -> bool {
        if raw.wire_type() == self.wire_type() {
            return self.ty.knows(raw);
        }
        // A list of numbers may arrive as a packed run even if it is not declared as packed.
        let is_list = matches!(self.count, Count::Repeated | Count::Packed);
        is_list && matches!(raw, Raw::Delimited(_)) && self.wire_type() != GROUP
    }

    /// Reports whether `raw`, which this field [accepts](Self::accepts), is a packed run that ends within a value. No
    /// decoder has checked the runs in an extension or an `Any`.
    pub(super) fn is_truncated_run(&self, raw: Raw<'_>) -> bool {
        let wire_type = self.wire_type();
        let mut run = Cursor { rest: if raw.wire_type() == wire_type { &[] } else { raw.bytes() } };
        iter::from_fn(|| (!run.rest.is_empty()).then(|| run.value(wire_type))).any(|value| value.is_err())
    }

    /// Returns the known values in `raw`, which this field [accepts](Self::accepts): the values of a packed run, or
    /// else `raw` itself.
    pub(crate) fn values<'a>(&self, raw: Raw<'a>) -> impl Iterator<Item = Raw<'a>> + use<'a> {
        let (ty, wire_type) = (self.ty, self.wire_type());
        let is_run = raw.wire_type() != wire_type;
        let mut run = Cursor { rest: if is_run { raw.bytes() } else { &[] } };
        let run_values = iter::from_fn(move || run.value(wire_type).ok()).filter(move |raw| ty.knows(*raw));
        (!is_run).then_some(raw).into_iter().chain(run_values)
    }
}

impl Cursor<'_> {
    /// Skips the next tag if it is the tag of `field` and a known value follows. Returns whether the tag was skipped.
    #[expect(clippy::inline_always, reason = "this keeps the cursor in registers")]
    #[inline(always)]
    pub(crate) fn skip_tag_of(&mut self, field: &Field) -> bool {
        let mut ahead = *self;
        let is_match = ahead.tag() == Ok(field.tag) && ahead.is_at_known_value(field);
        if is_match {
            *self = ahead;
        }
        is_match
    }

    /// Reports whether the value at the cursor is known. The tag of `field` has just been read.
    #[inline]
    pub(crate) fn is_at_known_value(&self, field: &Field) -> bool {
        // A packed run or a map entry is not a varint. The numbers in it are not checked here.
        let needs_check = matches!(field.ty, Type::Enum(table) if table.closed) && field.tag & 7 == VARINT;
        !needs_check || self.clone().varint().is_ok_and(|number| field.ty.knows(Raw::Varint(number)))
    }
}

/// Splits the bytes of a message before the first field that [`canonical`](super::canonical()) refuses.
pub(crate) fn split_at_malformed_field<'a>(
    table: &Table,
    registry: &TypeRegistry<'_>,
    bytes: &'a [u8],
) -> (&'a [u8], &'a [u8]) {
    let (mut cursor, mut end) = (Cursor { rest: bytes }, 0);
    while let Ok(Some((tag, raw))) = cursor.field()
        && tag >> 3 != 0
        && !registry
            .by_number(table, tag >> 3)
            .is_some_and(|(_, field)| field.accepts(raw) && field.is_truncated_run(raw))
    {
        end = bytes.len() - cursor.rest.len();
    }
    bytes.split_at(end)
}

/// A tag and its value, as [`fields`] returns them.
pub(crate) struct WireField<'a> {
    pub(crate) number: u32,
    /// The index that identifies the field in its message, and its description. `None` for an unknown field.
    pub(crate) known: Option<(usize, &'static Field)>,
    pub(crate) raw: Raw<'a>,
}

/// Returns the fields of a message, including the extensions that `registry` lists.
///
/// The bytes have to be in [`canonical`](super::canonical()) form, in which a list is packed only if it is declared so.
pub(crate) fn fields<'a>(
    table: &'static Table,
    registry: TypeRegistry<'a>,
    bytes: &'a [u8],
) -> impl Iterator<Item = WireField<'a>> {
    let mut cursor = Cursor { rest: bytes };
    iter::from_fn(move || {
        let (tag, raw) = cursor.field().ok()??;
        let known = registry.by_tag(table, tag, 0).filter(|(_, field)| field.ty.knows(raw));
        Some(WireField { number: tag >> 3, known, raw })
    })
}

/// An entry of a map. On the wire, it is a message with the key as field 1 and the value as field 2.
///
/// Each cursor is positioned after the field's tag. If the field is absent, its cursor reads zero or an empty value.
pub(crate) struct MapEntry<'a> {
    pub(crate) key: Cursor<'a>,
    pub(crate) value: Cursor<'a>,
}

impl<'a> MapEntry<'a> {
    /// An entry in which both fields are absent.
    pub(crate) const EMPTY: Self = Self { key: Cursor::ZERO, value: Cursor::ZERO };

    /// Finds the key and the value in the bytes of an entry. If one of them occurs several times, the last one counts.
    ///
    /// Returns `None` if the value is not known, which makes the whole entry an unknown field.
    pub(crate) fn parse(key_type: &Type, value_type: &Type, bytes: &'a [u8]) -> Result<Option<Self>, Malformed> {
        let (mut entry, mut cursor) = (Self::EMPTY, Cursor { rest: bytes });
        while !cursor.rest.is_empty() {
            let tag = cursor.tag()?;
            if tag == 1 << 3 | key_type.wire_type() {
                entry.key = cursor;
            } else if tag == 2 << 3 | value_type.wire_type() {
                entry.value = cursor;
            }
            cursor.value(tag)?;
        }
        let value = entry.value.clone().value(value_type.wire_type())?;
        Ok(value_type.knows(value).then_some(entry))
    }
}
