//! [`write_over`]: applies a program's change to a stored value, and keeps the rest of that value.
//!
//! Three forms of the value are compared:
//!
//! | form | what it is | example |
//! |--|--|--|
//! | *stored* | the bytes in Riak | `{"age":36,"note":"x"}` |
//! | *old* | what the type writes after reading the stored form | `{"age":36}` |
//! | *new* | what the type writes after the change | `{"age":37}` |
//!
//! The result is `{"age":37,"note":"x"}`. A stored field that the type ignores, such as `note`, is *undeclared*.
//!
//! Invariant: the type reads the result as it reads the new form. An undeclared field stays in its struct. It is dropped
//! only if the program has removed that struct, and the removal cannot be mistaken for an edit or a move. Otherwise, the
//! write is refused.

mod elements;
mod equality;
mod moves;
mod patch;
mod refusal;
mod siblings;
mod stored;
#[cfg(all(test, feature = "cbor", feature = "msgpack"))]
mod tests;

use std::borrow::Cow;

use riak_runtime::Blob;
use riak_runtime::wire::Ignore;

use self::equality::are_equal;
use self::refusal::{Refusal, Undeclared};
use self::stored::Stored;
use super::item::{Entry, Item, Notation};
use super::probe::Recode;
use super::{Format, ValueFault, value_bytes};
use crate::riak_kv::RpbContent;

/// How often a value is encoded to detect a type whose output varies. Once is not enough: a `HashSet` of two elements
/// that is serialized as one string has the same order half of the time.
const VARIATION_CHECKS: usize = 32;

/// The depths for [`patch::apply`] that a write tries in turn. A type that converts an old form, as with `#[serde(from)]`,
/// can misread a mix of stored and new parts. Each later attempt mixes fewer levels, and so keeps fewer stored bytes.
const PATCH_DEPTHS: [usize; 6] = [patch::ALL_LEVELS, 4, 3, 2, 1, 0];

/// Returns the bytes to store in place of `siblings`, of which the first is the newest. `new` is the result of
/// [`Format::encode`]. The fields of the outermost struct with the names `dropped` are not kept.
///
/// A sibling that is not a `T` is replaced.
pub(in crate::typed) fn write_over<F: Format<T>, T>(
    new: Blob,
    siblings: &[&RpbContent],
    dropped: &[&str],
) -> Result<Blob, ValueFault> {
    let stored: Vec<_> =
        siblings.iter().filter_map(|content| value_bytes::<F, T>(content).ok()).map(Cow::into_owned).collect();
    let recode = |bytes: &Blob| F::encode_unchecked(&F::decode(bytes).ok()?).ok();
    let is_readable = |bytes: &Blob| F::decode(bytes).is_ok();
    Ok(match Notation::of_content_type(F::CONTENT_TYPE) {
        Some(notation) => {
            Overwrite { notation, recode: &recode, is_readable: &is_readable, dropped }.run(&stored, new)?
        }
        None => write_over_message(&stored, new, &recode, &is_readable)?,
    })
}

/// Fails if a protobuf message would lose fields. A value in any other format is replaced, because only the
/// protobuf decoder reports discarded fields.
fn write_over_message(
    siblings: &[Blob],
    new: Blob,
    recode: Recode<'_>,
    is_readable: &dyn Fn(&Blob) -> bool,
) -> Result<Blob, Refusal> {
    for stored in siblings {
        if Ignore::discards_in(|| _ = is_readable(stored)) && is_readable(stored) {
            let is_unchanged = siblings.len() == 1 && recode(stored).is_some_and(|old| old == new);
            return if is_unchanged { Ok(stored.clone()) } else { Err(Refusal::UnknownProtobufFields) };
        }
    }
    Ok(new)
}

/// A write in JSON, CBOR or `MessagePack`. It is not generic, so that a program compiles it once for all its types.
struct Overwrite<'w> {
    notation: Notation,
    recode: Recode<'w>,
    is_readable: &'w dyn Fn(&Blob) -> bool,
    dropped: &'w [&'w str],
}

/// A sibling that its type would not write back byte for byte.
struct Sibling {
    stored: Blob,
    old: Blob,
    is_newest: bool,
}

impl Overwrite<'_> {
    fn run(&self, siblings: &[Blob], new: Blob) -> Result<Blob, Refusal> {
        let siblings = self.siblings_to_keep(siblings, &new)?;
        if siblings.is_empty() {
            return Ok(new);
        }
        let new_item = Item::parse(self.notation, &new).ok_or(Refusal::NotComparable)?;
        for depth in PATCH_DEPTHS {
            let result = self.patch_all(&siblings, &new_item, depth)?;
            if self.is_read_as(&result, &new_item) {
                return Ok(result.into_owned().into());
            }
        }
        Err(self.first_undeclared_fields(&siblings)?.map_or(Refusal::NotComparable, Refusal::ReadDifferently))
    }

    /// Returns the siblings that may have something that the new form would lose.
    fn siblings_to_keep(&self, siblings: &[Blob], new: &Blob) -> Result<Vec<Sibling>, Refusal> {
        let mut to_keep = Vec::new();
        for (index, stored) in siblings.iter().enumerate() {
            let stored = self.without_dropped_fields(stored);
            let Some(old) = (self.recode)(&stored) else {
                let is_of_another_type = !(self.is_readable)(&stored);
                if is_of_another_type {
                    continue;
                }
                return Err(Refusal::NotComparable);
            };
            if self.has_more_to_keep(&stored, &old, new) {
                to_keep.push(Sibling { stored, old, is_newest: index == 0 });
            }
        }
        Ok(to_keep)
    }

    /// Returns the new form with the stored parts of all `siblings`.
    fn patch_all<'n>(&self, siblings: &[Sibling], new: &'n Item<'n>, depth: usize) -> Result<Cow<'n, [u8]>, Refusal> {
        let mut result = Cow::Borrowed(new.bytes);
        for sibling in siblings {
            let patched = self.patch(sibling, new, depth)?;
            result = if *result == *new.bytes {
                patched
            } else {
                siblings::combine(&result, &patched, new, self.recode)?.into()
            };
        }
        Ok(result)
    }

    fn first_undeclared_fields(&self, siblings: &[Sibling]) -> Result<Option<Undeclared>, Refusal> {
        for sibling in siblings {
            let (stored, old) = self.parse(sibling)?;
            if let Some(fields) = Stored::new(&stored, &old, self.recode).undeclared_fields()? {
                return Ok(Some(fields));
            }
        }
        Ok(None)
    }

    /// Reports whether `stored` may have something that the new form would lose. White space and the order of keys do not
    /// count if they are the only difference, and the value has changed: keeping them would take several times as long
    /// for each value with a `HashMap`.
    fn has_more_to_keep(&self, stored: &Blob, old: &Blob, new: &Blob) -> bool {
        let hash = |bytes| Item::hash_of(self.notation, bytes);
        stored != old && (old == new || hash(stored).is_none_or(|stored| Some(stored) != hash(old)))
    }

    /// Returns the new form with the stored parts of one sibling.
    fn patch<'n>(&self, sibling: &Sibling, new: &'n Item<'n>, depth: usize) -> Result<Cow<'n, [u8]>, Refusal> {
        let (stored, old) = self.parse(sibling)?;
        let mut value = Stored::new(&stored, &old, self.recode);
        // A format of the program's own can read another notation or charset than it writes.
        let can_be_copied = stored.notation() == self.notation
            && (self.notation != Notation::Json || std::str::from_utf8(stored.bytes).is_ok());
        if !(can_be_copied && sibling.is_newest) {
            match value.undeclared_fields()? {
                // The sibling has only declared fields, and the new form has their merged values.
                None => return Ok(new.bytes.into()),
                Some(fields) if !can_be_copied => return Err(Refusal::OtherNotation(fields)),
                Some(_) => {}
            }
        }
        let patched = patch::apply(&mut value, new, depth)?;
        if value.are_shared_answers_right() {
            return Ok(patched.into());
        }
        match value.undeclared_fields()? {
            None => Ok(new.bytes.into()),
            Some(fields) => Err(Refusal::AmbiguousTypes(fields)),
        }
    }

    /// Returns the stored form and the old form.
    fn parse<'s>(&self, sibling: &'s Sibling) -> Result<(Item<'s>, Item<'s>), Refusal> {
        self.parse_stored(&sibling.stored).zip(Item::parse(self.notation, &sibling.old)).ok_or(Refusal::NotComparable)
    }

    fn parse_stored<'s>(&self, stored: &'s [u8]) -> Option<Item<'s>> {
        [&self.notation].into_iter().chain(Notation::ALL).find_map(|&notation| Item::parse(notation, stored))
    }

    /// Removes the fields with the names `dropped`, except for those that the type needs: a flattened struct can have a
    /// field with the name of a skipped member.
    fn without_dropped_fields(&self, stored: &Blob) -> Blob {
        let mut result = stored.clone();
        let item = (!self.dropped.is_empty()).then(|| self.parse_stored(stored)).flatten();
        let Some(item) = item else { return result };
        let mut kept: Vec<_> = item.entries().collect();
        let names: Vec<_> = item.entries().filter_map(|entry| entry.key.text()).collect();
        for &name in self.dropped.iter().filter(|&dropped| names.iter().any(|name| name == dropped)) {
            let others: Vec<_> =
                kept.iter().copied().filter(|entry| entry.key.text().as_deref() != Some(name)).collect();
            let shorter = item.with_children(&others.iter().copied().flat_map(Entry::bytes).collect::<Vec<_>>()).into();
            if (self.is_readable)(&shorter) {
                (result, kept) = (shorter, others);
            }
        }
        result
    }

    /// Reports whether the type reads `result` as it reads the new form. Also true for a type that writes something else
    /// each time, such as a nonce, because such a type cannot be checked.
    fn is_read_as(&self, result: &[u8], new: &Item<'_>) -> bool {
        if result == new.bytes
            || (result.len() == new.bytes.len() && Item::hash_of(self.notation, result) == Some(new.hash))
        {
            return true;
        }
        let recode = |bytes: &[u8]| (self.recode)(&Blob::copy_from_slice(bytes));
        let Some(read) = recode(result) else { return false };
        if *read == *new.bytes {
            return true;
        }
        let Some(read) = Item::parse(self.notation, &read) else { return false };
        if are_equal(new, &read, self.recode) {
            return true;
        }
        // The type can have fields that it writes but does not read.
        let Some(expected) = recode(new.bytes) else { return false };
        let Some(expected) = Item::parse(self.notation, &expected) else { return false };
        // A type that varies only in the order of an array does not explain other differences.
        let is_only_reordered = read.unordered_hash == expected.unordered_hash;
        let varies_by_itself = |again: Blob| {
            Item::parse(self.notation, &again).is_some_and(|again| {
                again.unordered_hash != expected.unordered_hash
                    || (is_only_reordered && !are_equal(&expected, &again, self.recode))
            })
        };
        are_equal(&expected, &read, self.recode)
            || (0..VARIATION_CHECKS).filter_map(|_| recode(new.bytes)).any(varies_by_itself)
    }
}
