//! Encodes and decodes maps. On the wire, a map is a repeated entry with a key (1) and a value (2).
//!
//! Invariant: an entry is always written with both fields. When read, a missing field is zero or empty, and the
//! last entry of a key wins.

use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher, Hash};

use super::enumeration::KnownEnum;
use super::missing_fields::ELEMENT_TAG;
use super::nested::{charge_heap, merge, put_message, read_message, read_optional_message};
use super::unknown::keep;
use super::{Context, Enumeration, KeepUnknown, Nested, Reader, Reads, Writer, Writes};
use crate::error::DecodeError;
use crate::message::{Decode, Message};

/// The tag of a message value in an entry.
const MESSAGE_VALUE_TAG: u32 = 2 << 3 | super::DELIMITED;

/// A Rust type that can hold a map field.
#[doc(hidden)]
pub trait Map<K, V> {
    /// Returns the entries.
    fn entries<'m>(&'m self) -> impl Iterator<Item = (&'m K, &'m V)>
    where
        K: 'm,
        V: 'm;

    /// Reports whether the map is empty.
    fn has_none(&self) -> bool;

    /// Adds an entry, or replaces the entry with this key.
    fn put_entry(&mut self, key: K, value: V);
}

macro_rules! maps {
    ($(impl[$($generics:tt)*] $map:ty;)*) => {$(
        impl<$($generics)*> Map<K, V> for $map {
            fn entries<'m>(&'m self) -> impl Iterator<Item = (&'m K, &'m V)>
            where
                K: 'm,
                V: 'm,
            {
                self.iter()
            }

            fn has_none(&self) -> bool {
                self.is_empty()
            }

            fn put_entry(&mut self, key: K, value: V) {
                self.insert(key, value);
            }
        }
    )*};
}

maps! {
    impl[K: Ord, V] BTreeMap<K, V>;
    impl[K: Eq + Hash, V, S: BuildHasher] HashMap<K, V, S>;
}

impl<'a, M: Decode<'a>> Reads<'a, M> for Nested {
    #[inline]
    fn read(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<M, DecodeError> {
        let body = input.nested(ctx)?;
        decode_value(MESSAGE_VALUE_TAG, body, ctx)
    }

    /// Merges the message with the value that was read before.
    #[inline]
    fn set(target: &mut M, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        read_message(MESSAGE_VALUE_TAG, target, true, input, ctx)
    }

    /// Decodes the message in place, so that no copy of it is on the stack while deeper levels are read.
    #[inline]
    fn set_optional(target: &mut Option<M>, input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        read_optional_message(MESSAGE_VALUE_TAG, target, input, ctx)
    }

    /// Decodes a message without fields, which fails if the message has required fields.
    fn absent(entry: Reader<'a>, ctx: &mut Context<'a>) -> Result<M, DecodeError> {
        decode_value(ELEMENT_TAG, entry, ctx)
    }
}

/// Decodes the message in an entry. `tag` is the tag of its field, or [`ELEMENT_TAG`].
#[inline]
fn decode_value<'a, M: Decode<'a>>(tag: u32, body: Reader<'a>, ctx: &mut Context<'a>) -> Result<M, DecodeError> {
    charge_heap::<M>(&body, ctx)?;
    let mut message = M::without_wire_fields();
    merge(tag, &mut message, false, body, ctx)?;
    Ok(message)
}

/// Writes a map of scalars, whose keys and values have the protobuf types `KeyType` and `ValueType`. The two tags are
/// the tags of the key and the value in an entry.
#[doc(hidden)]
pub fn put_map<'w, KeyType: Writes<K>, ValueType: Writes<V>, K, V>(
    tag: u32,
    [key_tag, value_tag]: [u32; 2],
    map: &impl Map<K, V>,
    mut out: Writer<'w>,
) -> Writer<'w> {
    for (key, value) in map.entries() {
        let put_entry = |value, out| ValueType::put(value_tag, value, KeyType::put(key_tag, key, out));
        out = out.length_prefixed(tag, value, |_| 0, put_entry);
    }
    out
}

/// Writes a map of messages. The two tags are the tags of the key and the value in an entry.
#[doc(hidden)]
pub fn put_message_map<'w, KeyType: Writes<K>, K, M: Message>(
    tag: u32,
    [key_tag, value_tag]: [u32; 2],
    map: &impl Map<K, M>,
    mut out: Writer<'w>,
) -> Writer<'w> {
    for (key, value) in map.entries() {
        let put_entry = |value, out| put_message(value_tag, value, KeyType::put(key_tag, key, out));
        out = out.length_prefixed(tag, value, M::at_least, put_entry);
    }
    out
}

/// Returns how much memory a further entry of a B-tree takes at most, besides what its key and value own. The first
/// entry allocates a node with space for eleven; in later nodes, at least five of the eleven slots are used.
fn entry_size<K, V>(map: &impl Map<K, V>) -> usize {
    let node = 11 * (size_of::<K>() + size_of::<V>()) + 16;
    if map.has_none() { node } else { node.div_ceil(5) }
}

/// Reads one entry of the map field with this tag. The two other tags are the tags of the key and the value in an
/// entry.
///
/// # Errors
///
/// If the entry is malformed, or the entries take too much memory for the size of the input.
#[doc(hidden)]
#[expect(clippy::inline_always, reason = "the reader stays in registers")]
#[inline(always)]
pub fn read_map<'a, KeyType: Reads<'a, K> + Writes<K>, ValueType: Reads<'a, V>, K: Default, V: Default>(
    tag: u32,
    entry_tags: [u32; 2],
    map: &mut impl Map<K, V>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    let entry = input.nested(ctx)?;
    read_entry::<KeyType, ValueType, K, V>(tag, entry_tags, map, entry, ctx)
}

fn read_entry<'a, KeyType: Reads<'a, K> + Writes<K>, ValueType: Reads<'a, V>, K: Default, V: Default>(
    map_tag: u32,
    [key_tag, value_tag]: [u32; 2],
    map: &mut impl Map<K, V>,
    mut entry: Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    ctx.charge(entry_size(map), &entry)?;
    ctx.enter_entry();
    let mut key = KeyType::zero().unwrap_or_default();
    let mut value = None;
    while let Some(tag) = entry.tag(ctx)? {
        if tag == key_tag {
            key = KeyType::read(&mut entry, ctx)?;
        } else if tag == value_tag {
            match &mut value {
                Some(value) => ValueType::set(value, &mut entry, ctx)?,
                None => ValueType::set_optional(&mut value, &mut entry, ctx)?,
            }
        } else {
            entry.skip_value(tag, ctx)?;
        }
    }
    // A closure, because without optimisation each move of the value takes stack for a copy. The closure's frame exists
    // only after the deeper levels have been read.
    let insert = || {
        let value = match value.take() {
            Some(value) => value,
            None => ValueType::absent(entry, ctx)?,
        };
        ctx.leave_entry::<KeyType, K>(map_tag, key_tag, &key)?;
        map.put_entry(key, value);
        Ok(())
    };
    insert()
}

/// Reads one entry of a map whose values are a closed enum. If the enum does not know the number, the whole entry is
/// added to the unknown fields.
///
/// # Errors
///
/// The errors of [`read_map`].
#[doc(hidden)]
pub fn read_map_closed<'a, KeyType: Reads<'a, K> + Writes<K>, K: Default, E: Enumeration>(
    tag: u32,
    [key_tag, value_tag]: [u32; 2],
    map: &mut impl Map<K, E>,
    unknown: &mut impl KeepUnknown<'a>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    let mut entry = input.clone().nested(ctx)?;
    let mut is_known = true;
    while let Some(tag) = entry.tag(ctx)? {
        if tag == value_tag {
            #[expect(clippy::cast_possible_truncation, reason = "protobuf takes the low bits")]
            let number = (entry.varint(ctx)? as u32).cast_signed();
            is_known = E::from_number(number).is_some();
        } else {
            entry.skip_value(tag, ctx)?;
        }
    }
    if is_known {
        read_map::<KeyType, KnownEnum, K, E>(tag, [key_tag, value_tag], map, input, ctx)
    } else {
        input.by_value(|input| keep(tag, unknown, input, ctx))
    }
}
