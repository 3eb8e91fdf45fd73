//! Enters and leaves nested messages and map entries.
//!
//! Entering a message uses up one level of the depth limit, and prepares the check of the message's required fields. For
//! that check, an input may be decoded twice. The *first pass* needs only the flag `lacks_all_required`. In the rare
//! *second pass*, `missing_fields` has to know which message is being read.
//!
//! ```text
//! ctx.descend(&body)?;
//! ctx.begin_message(tag, seen_before);
//! message.merge(body, ctx)?;
//! ctx.end_message()?;
//! ctx.ascend();
//! ```
//!
//! Consecutive messages of a repeated field share the first and the last line.

use std::hint::cold_path;

use super::Context;
use crate::error::{DecodeError, DecodeErrorKind};
use crate::message::MAX_LEN;
use crate::wire::missing_fields::ELEMENT_TAG;
use crate::wire::{Reader, Writer, Writes};

impl<'a> Context<'a> {
    /// Goes one level deeper. This is all that a group needs if its fields are skipped.
    ///
    /// # Errors
    ///
    /// If no level is left.
    #[inline]
    pub(in crate::wire) fn descend(&mut self, input: &Reader<'a>) -> Result<(), DecodeError> {
        if self.levels_left == 0 {
            return Err(self.fail(input, DecodeErrorKind::TooDeep));
        }
        self.levels_left -= 1;
        Ok(())
    }

    /// Leaves the level that [`Context::descend`] has entered.
    #[inline]
    pub(in crate::wire) fn ascend(&mut self) {
        self.levels_left += 1;
    }

    /// Prepares the check of a nested message's required fields.
    ///
    /// `tag` is the tag of its field, or [`ELEMENT_TAG`] if no later field can be merged into the message, as in a
    /// repeated field. `seen_before` says that the field has occurred earlier in the input, so that the message may
    /// already have required fields.
    #[inline]
    pub(in crate::wire) fn begin_message(&mut self, tag: u32, seen_before: bool) {
        match &mut self.missing_fields {
            None => self.lacks_all_required = !seen_before,
            Some(missing_fields) => {
                cold_path();
                missing_fields.enter(tag, seen_before);
            }
        }
    }

    /// Ends the message that [`Context::begin_message`] has begun.
    ///
    /// # Errors
    ///
    /// If tracking the missing fields takes too much memory.
    #[inline]
    pub(in crate::wire) fn end_message(&mut self) -> Result<(), DecodeError> {
        let Some(missing_fields) = &mut self.missing_fields else { return Ok(()) };
        cold_path();
        missing_fields.leave(&mut self.budget)
    }

    /// Enters a map entry. An entry does not use up a level, so only the second pass has anything to do: the value may
    /// occur several times within one entry, but is not merged with the value of another entry.
    #[inline]
    pub(in crate::wire) fn enter_entry(&mut self) {
        if let Some(missing_fields) = &mut self.missing_fields {
            missing_fields.enter(ELEMENT_TAG, false);
        }
    }

    /// Leaves the entry that [`Context::enter_entry`] has entered. `KeyType` is the protobuf type of the key, and
    /// `key_tag` is the tag of the key in the entry.
    ///
    /// # Errors
    ///
    /// If tracking the missing fields takes too much memory.
    #[inline]
    pub(in crate::wire) fn leave_entry<KeyType: Writes<K>, K>(
        &mut self,
        map_tag: u32,
        key_tag: u32,
        key: &K,
    ) -> Result<(), DecodeError> {
        if self.missing_fields.is_none() { Ok(()) } else { self.leave_entry_slow::<KeyType, K>(map_tag, key_tag, key) }
    }

    #[cold]
    #[inline(never)]
    fn leave_entry_slow<KeyType: Writes<K>, K>(
        &mut self,
        map_tag: u32,
        key_tag: u32,
        key: &K,
    ) -> Result<(), DecodeError> {
        let Some(missing_fields) = &mut self.missing_fields else { return Ok(()) };
        // Keys are compared as bytes. The key is encoded again, because the input may encode equal keys in different
        // ways.
        let put_key = |bytes: &mut Vec<u8>| {
            // Cannot fail: the key was part of a message, so it is not too long.
            let _ = Writer::extend(bytes, MAX_LEN, |out| KeyType::put(key_tag, key, out));
        };
        missing_fields.leave_entry(map_tag, KeyType::at_least(key), put_key, &mut self.budget)
    }
}
