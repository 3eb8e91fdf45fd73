//! [`Cursor`]: reads the binary form of a message with its table instead of its Rust type.
//!
//! In the binary form, a field may occur several times: the last number counts, and messages are merged. JSON and text
//! have each field once, so the occurrences must be merged before they are written. A codec merges them when it decodes
//! a message, and [`canonical`] merges them in bytes that a program received.
//!
//! Invariant: a field is unknown here if it is unknown to the message's codec. That includes a value with another wire
//! type, and a number that a closed enum does not have.

use std::borrow::Cow;
use std::iter;

use super::{Count, Field, Table, Type, TypeRegistry, put, put_value};
use crate::varint::{self, unzigzag32, unzigzag64, zigzag32, zigzag64};
use crate::wire::{DELIMITED, END_GROUP, FIXED32, FIXED64, GROUP, VARINT};

/// A value of a wire type. Several types of the schema may have this wire type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(missing_docs, reason = "protobuf's wire types")]
pub enum Raw<'a> {
    Varint(u64),
    Fixed64(u64),
    Delimited(&'a [u8]),
    /// The fields between a start tag and its end tag.
    Group(&'a [u8]),
    Fixed32(u32),
}

impl<'a> Raw<'a> {
    #[inline]
    pub(crate) fn wire_type(self) -> u32 {
        match self {
            Self::Varint(_) => VARINT,
            Self::Fixed64(_) => FIXED64,
            Self::Delimited(_) => DELIMITED,
            Self::Group(_) => GROUP,
            Self::Fixed32(_) => FIXED32,
        }
    }

    /// Returns the bytes of a length-delimited value or a group.
    #[inline]
    pub(crate) fn bytes(self) -> &'a [u8] {
        match self {
            Self::Delimited(bytes) | Self::Group(bytes) => bytes,
            _ => &[],
        }
    }

    /// Reports whether this is zero or empty.
    #[inline]
    pub(crate) fn is_zero(self) -> bool {
        match self {
            Self::Varint(value) | Self::Fixed64(value) => value == 0,
            Self::Fixed32(value) => value == 0,
            Self::Delimited(bytes) | Self::Group(bytes) => bytes.is_empty(),
        }
    }
}

/// Bytes that are not protobuf.
#[derive(Debug, PartialEq, Eq)]
pub struct Malformed;

/// Reads fields or single values. After an error, no bytes are left.
#[derive(Clone, Copy, Debug)]
pub struct Cursor<'a> {
    /// The bytes that are not read yet.
    pub rest: &'a [u8],
}

impl<'a> Cursor<'a> {
    /// A value of any type that is zero or empty.
    pub(crate) const ZERO: Self = Self { rest: &[0; 8] };

    /// Reads a varint.
    ///
    /// # Errors
    ///
    /// If the varint is cut off or too long.
    #[inline]
    pub fn varint(&mut self) -> Result<u64, Malformed> {
        let (value, rest) = match self.rest {
            [first @ ..0x80, rest @ ..] => (u64::from(*first), rest),
            [first, second @ ..0x80, rest @ ..] => (u64::from(first & 0x7f) | u64::from(*second) << 7, rest),
            _ => match varint::decode(self.rest) {
                Some((value, len)) => (value, &self.rest[len..]),
                None => return self.fail(),
            },
        };
        self.rest = rest;
        Ok(value)
    }

    #[inline]
    fn fail<T>(&mut self) -> Result<T, Malformed> {
        self.rest = &[];
        Err(Malformed)
    }

    /// Reads a length-delimited value.
    #[inline]
    pub(crate) fn delimited(&mut self) -> Result<&'a [u8], Malformed> {
        let len = usize::try_from(self.varint()?).or_else(|_| self.fail())?;
        let Some((bytes, rest)) = self.rest.split_at_checked(len) else { return self.fail() };
        self.rest = rest;
        Ok(bytes)
    }

    #[inline]
    pub(crate) fn array<const N: usize>(&mut self) -> Result<[u8; N], Malformed> {
        let Some((array, rest)) = self.rest.split_first_chunk() else { return self.fail() };
        self.rest = rest;
        Ok(*array)
    }

    /// Reads the value after a tag. Only the wire type in the tag matters, except for a group.
    ///
    /// # Errors
    ///
    /// If the value is malformed.
    #[inline]
    pub fn value(&mut self, tag: u32) -> Result<Raw<'a>, Malformed> {
        Ok(match tag & 7 {
            VARINT => Raw::Varint(self.varint()?),
            FIXED64 => Raw::Fixed64(u64::from_le_bytes(self.array()?)),
            DELIMITED => Raw::Delimited(self.delimited()?),
            GROUP => Raw::Group(self.group(tag >> 3)?),
            FIXED32 => Raw::Fixed32(u32::from_le_bytes(self.array()?)),
            _ => return self.fail(),
        })
    }

    /// Calls `read` with a copy of the cursor, so that the compiler can keep the cursor itself in registers.
    #[inline]
    pub(crate) fn with_copy<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> T {
        let mut copy = *self;
        let value = read(&mut copy);
        *self = copy;
        value
    }

    /// Reads a group up to its end tag, and returns its fields. Not recursive, because groups may be nested to any
    /// depth.
    #[cold]
    pub(crate) fn group(&mut self, number: u32) -> Result<&'a [u8], Malformed> {
        let start = self.rest;
        let mut open = vec![number];
        loop {
            let len = start.len() - self.rest.len();
            let tag = self.tag()?;
            match tag & 7 {
                GROUP => open.push(tag >> 3),
                END_GROUP => {
                    if open.pop() != Some(tag >> 3) {
                        return self.fail();
                    }
                    if open.is_empty() {
                        return Ok(&start[..len]);
                    }
                }
                _ => drop(self.value(tag)?),
            }
        }
    }

    #[inline]
    pub(crate) fn tag(&mut self) -> Result<u32, Malformed> {
        u32::try_from(self.varint()?).or_else(|_| self.fail())
    }

    /// Reads the tag and the value of the next field; `None` at the end.
    ///
    /// # Errors
    ///
    /// If the field is malformed.
    pub fn field(&mut self) -> Result<Option<(u32, Raw<'a>)>, Malformed> {
        if self.rest.is_empty() {
            return Ok(None);
        }
        let tag = self.tag()?;
        Ok(Some((tag, self.value(tag)?)))
    }

    /// Skips the next tag if it is that of `field` and a known value follows. Returns whether the tag was skipped.
    #[expect(clippy::inline_always, reason = "this keeps the cursor in registers")]
    #[inline(always)]
    pub(crate) fn skip_tag_of(&mut self, field: &Field) -> bool {
        let mut ahead = *self;
        let has_next = ahead.tag() == Ok(field.tag) && ahead.has_known_value(field);
        if has_next {
            *self = ahead;
        }
        has_next
    }

    /// Returns `false` if the next value is a number that the field's closed enum does not have.
    #[inline]
    pub(crate) fn has_known_value(&self, field: &Field) -> bool {
        // Packed runs and map entries are checked when their values are read.
        let is_number = matches!(field.ty, Type::Enum(table) if table.closed) && field.tag & 7 == VARINT;
        !is_number || self.clone().varint().is_ok_and(|number| field.ty.knows(Raw::Varint(number)))
    }
}

impl Field {
    #[inline]
    pub(crate) fn is_repeated(&self) -> bool {
        matches!(self.count, Count::Repeated | Count::Packed | Count::Map(_))
    }

    /// Reports whether the codec reads this as a value of the field, and not as an unknown field.
    fn accepts(&self, raw: Raw<'_>) -> bool {
        let is_run = matches!(raw, Raw::Delimited(_)) && matches!(self.count, Count::Repeated | Count::Packed);
        match self.wire_type() {
            wire_type if wire_type == raw.wire_type() => self.ty.knows(raw),
            wire_type => is_run && wire_type != GROUP,
        }
    }

    /// Returns the values in one occurrence of the field: all values of a packed run, or a single value.
    pub(crate) fn values<'a>(&self, raw: Raw<'a>) -> impl Iterator<Item = Raw<'a>> + use<'a> {
        let (ty, wire_type) = (self.ty, self.wire_type());
        let is_run = raw.wire_type() != wire_type;
        let mut run = Cursor { rest: if is_run { raw.bytes() } else { &[] } };
        // A run that ends within a value was refused by the codec.
        let values = iter::from_fn(move || run.value(wire_type).ok()).filter(move |raw| ty.knows(*raw));
        (!is_run).then_some(raw).into_iter().chain(values)
    }
}

impl Type {
    /// Returns a whole number as a value of this type; `None` if it is out of range, or the type has no such numbers.
    #[inline]
    pub(crate) fn encode_integer(self, value: i128) -> Option<Raw<'static>> {
        Some(match self {
            Self::Int32 | Self::Enum(_) => Raw::Varint(i64::from(i32::try_from(value).ok()?).cast_unsigned()),
            Self::Int64 => Raw::Varint(i64::try_from(value).ok()?.cast_unsigned()),
            Self::Uint32 => Raw::Varint(u32::try_from(value).ok()?.into()),
            Self::Uint64 => Raw::Varint(u64::try_from(value).ok()?),
            Self::Sint32 => Raw::Varint(zigzag32(i32::try_from(value).ok()?).into()),
            Self::Sint64 => Raw::Varint(zigzag64(i64::try_from(value).ok()?)),
            Self::Fixed32 => Raw::Fixed32(u32::try_from(value).ok()?),
            Self::Fixed64 => Raw::Fixed64(u64::try_from(value).ok()?),
            Self::Sfixed32 => Raw::Fixed32(i32::try_from(value).ok()?.cast_unsigned()),
            Self::Sfixed64 => Raw::Fixed64(i64::try_from(value).ok()?.cast_unsigned()),
            #[expect(clippy::cast_precision_loss, reason = "the nearest value is meant")]
            Self::Double | Self::Float => {
                // Converting an `i64` is faster than converting an `i128`.
                return self.encode_float(i64::try_from(value).map_or_else(|_| value as f64, |value| value as f64));
            }
            _ => return None,
        })
    }

    /// Returns a number as a value of this type, as [`encode_integer`](Self::encode_integer) does.
    #[inline]
    pub(crate) fn encode_float(self, value: f64) -> Option<Raw<'static>> {
        #[expect(clippy::cast_possible_truncation, reason = "the nearest value is meant")]
        match self {
            Self::Double => Some(Raw::Fixed64(value.to_bits())),
            Self::Float if value.is_finite() && (value as f32).is_infinite() => None,
            Self::Float => Some(Raw::Fixed32((value as f32).to_bits())),
            _ if value.fract() == 0.0 => self.encode_integer(value as i128),
            _ => None,
        }
    }

    /// Returns a value of this type as a whole number; `None` if the type has other values.
    pub(crate) fn decode_integer(self, raw: Raw<'_>) -> Option<i128> {
        #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
        Some(match (self, raw) {
            (Self::Int32 | Self::Enum(_), Raw::Varint(value)) => (value as i32).into(),
            (Self::Uint32, Raw::Varint(value)) => (value as u32).into(),
            (Self::Int64, Raw::Varint(value)) | (Self::Sfixed64, Raw::Fixed64(value)) => value.cast_signed().into(),
            (Self::Sint32, Raw::Varint(value)) => unzigzag32(value as u32).into(),
            (Self::Sint64, Raw::Varint(value)) => unzigzag64(value).into(),
            (Self::Fixed32, Raw::Fixed32(value)) => value.into(),
            (Self::Sfixed32, Raw::Fixed32(value)) => value.cast_signed().into(),
            (Self::Uint64, Raw::Varint(value)) | (Self::Fixed64, Raw::Fixed64(value)) => value.into(),
            _ => return None,
        })
    }

    /// Returns `false` if this is a closed enum that does not have the number.
    #[inline]
    pub(crate) fn knows(&self, raw: Raw<'_>) -> bool {
        match self {
            #[expect(clippy::cast_possible_truncation, reason = "as protobuf truncates them")]
            Self::Enum(table) if table.closed => {
                !matches!(raw, Raw::Varint(number) if table.entry(number as i32).is_none())
            }
            _ => true,
        }
    }
}

/// A set of slots. See [`Table::by_number`].
#[derive(Debug, Default)]
pub(crate) struct SlotSet {
    first: u64,
    others: Vec<bool>,
}

impl SlotSet {
    /// Adds a slot, and reports whether it is new.
    #[inline]
    pub(crate) fn insert(&mut self, slot: usize) -> bool {
        if slot >= 64 {
            return insert_other(&mut self.others, slot - 64);
        }
        let old = self.first;
        self.first |= 1 << slot;
        self.first != old
    }
}

#[cold]
fn insert_other(others: &mut Vec<bool>, slot: usize) -> bool {
    others.resize(others.len().max(slot + 1), false);
    !std::mem::replace(&mut others[slot], true)
}

/// Returns the fields of a message whose bytes are in canonical form: for each field its number, its slot and
/// description if the field is known, and its value.
pub(crate) fn fields<'a>(
    table: &'static Table,
    registry: TypeRegistry<'a>,
    bytes: &'a [u8],
) -> impl Iterator<Item = (u32, Option<(usize, &'static Field)>, Raw<'a>)> {
    let mut cursor = Cursor { rest: bytes };
    iter::from_fn(move || {
        let (tag, raw) = cursor.field().ok()??;
        let found = registry.by_tag(table, tag, 0);
        Some((tag >> 3, found.filter(|(_, field)| field.ty.knows(raw)), raw))
    })
}

/// Returns cursors at the key and at the value of a map entry. `None` if the value is a number that a closed enum does
/// not have, which makes the entry an unknown field.
pub(crate) fn entry<'a>(key: &Type, value: &Type, entry: &'a [u8]) -> Result<Option<[Cursor<'a>; 2]>, Malformed> {
    let (mut found, mut cursor) = ([Cursor::ZERO; 2], Cursor { rest: entry });
    while !cursor.rest.is_empty() {
        let tag = cursor.tag()?;
        let part = cursor;
        cursor.value(tag)?;
        for (number, ty) in [(1, key), (2, value)] {
            if tag == number << 3 | ty.wire_type() {
                found[number as usize - 1] = part;
            }
        }
    }
    let raw = found[1].clone().value(value.wire_type())?;
    Ok(Some(found).filter(|_| value.knows(raw)))
}

/// Reports whether a codec writes nothing for this value, because it is the zero of a field without presence.
fn is_left_out(field: &Field, raw: Raw<'_>) -> bool {
    // A derived enum need not declare zero. An absent field then means its default, so the codec writes the number zero.
    let lacks_zero = || matches!(field.ty, Type::Enum(table) if !table.values.is_empty() && table.entry(0).is_none());
    matches!(field.count, Count::Implicit) && raw.is_zero() && !lacks_zero()
}

/// Returns a message in canonical form, as its codec writes it: each field once, and in order.
pub(crate) fn canonical<'a>(
    table: &'static Table,
    registry: &TypeRegistry<'_>,
    bytes: &'a [u8],
) -> Result<Cow<'a, [u8]>, Malformed> {
    let (mut cursor, mut fields) = (Cursor { rest: bytes }, Vec::new());
    let (mut seen, mut last_tag, mut last_position, mut is_canonical) = (SlotSet::default(), 0, 0, true);
    while let Some((tag, raw)) = cursor.field()? {
        if tag >> 3 == 0 {
            return Err(Malformed);
        }
        let found = registry.by_number(table, tag >> 3).filter(|(_, field)| field.accepts(raw));
        if let Some((slot, field)) = found {
            let is_same_run = last_tag == tag && matches!(field.count, Count::Repeated | Count::Map(_));
            // A codec drops unknown numbers from packed runs, and zeros of fields without presence.
            let may_be_dropped = matches!(field.count, Count::Packed) || is_left_out(field, raw);
            is_canonical &= tag == field.tag && !may_be_dropped && (is_same_run || seen.insert(slot));
        }
        last_tag = if found.is_some() { tag } else { 0 };
        // A codec writes unknown fields last.
        let position = found.map_or(u32::MAX, |(slot, _)| table.position(slot));
        is_canonical &= last_position <= position;
        last_position = position;
        fields.push((position, found.map(|(_, field)| field), tag, raw));
    }
    if is_canonical {
        return Ok(Cow::Borrowed(bytes));
    }
    fields.sort_by_key(|(position, ..)| *position);
    let mut merged = Vec::with_capacity(bytes.len());
    for values in fields.chunk_by(|(position, ..), (next, ..)| position == next) {
        let Some((_, Some(field), _, last)) = values.last() else {
            for (.., tag, raw) in values {
                put(tag >> 3, *raw, &mut merged);
            }
            continue;
        };
        // The last member of a oneof and the last number count, and messages are merged.
        let values = values.rsplit(|(.., tag, _)| tag >> 3 != field.number).next().unwrap_or_default();
        let values = values.iter().map(|(.., raw)| *raw);
        let elements = values.clone().flat_map(|raw| field.values(raw));
        let bodies = || values.map(Raw::bytes).collect::<Vec<_>>().concat();
        match (field.count, field.ty) {
            _ if is_left_out(field, *last) => {}
            (Count::Repeated | Count::Map(_), _) => elements.for_each(|raw| put(field.number, raw, &mut merged)),
            (Count::Packed, _) => {
                let mut run = Vec::new();
                elements.for_each(|raw| put_value(raw, &mut run));
                if !run.is_empty() {
                    put(field.number, Raw::Delimited(&run), &mut merged);
                }
            }
            (_, Type::Message(_)) => put(field.number, Raw::Delimited(&bodies()), &mut merged),
            (_, Type::Group(_)) => put(field.number, Raw::Group(&bodies()), &mut merged),
            _ => put(field.number, *last, &mut merged),
        }
    }
    Ok(Cow::Owned(merged))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_bytes_are_left_after_an_error() {
        for (fault, bytes) in [
            ("a tag of more than 32 bits", &[0x80, 0x80, 0x80, 0x80, 0x10][..]),
            ("an invalid wire type", &[0x0e]),
            ("an end tag without a group", &[0x0c]),
            ("the end tag of another group", &[0x0b, 0x14]),
            ("a length beyond the end", &[0x0a, 0x80, 0x80, 0x80, 0x80, 0x10]),
        ] {
            // A valid field follows.
            let mut cursor = Cursor { rest: &[bytes, &[0x08, 1]].concat() };
            assert_eq!((cursor.field(), cursor.rest), (Err(Malformed), &[][..]), "{fault}");
        }
    }
}
