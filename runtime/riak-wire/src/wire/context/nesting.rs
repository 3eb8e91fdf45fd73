//! Enters and leaves nested messages and map entries.
//!
//! Entering a message uses up one level of the depth limit. It also prepares the check of the message's required
//! fields, for which an input may be decoded twice. In the *first pass*, the flag `lacks_all_required` is enough for
//! this. In the rare *second pass*, `missing_fields` has to know which message is being read.
//!
//! So there is a fast path for the first pass, and a slow path for the second pass and for the depth limit:
//!
//! ```text
//! if ctx.try_enter(seen_before) {
//!     message.merge(body, ctx)?;
//!     ctx.leave();
//! } else {
//!     ctx.enter_slow(tag, seen_before, &body)?;
//!     message.merge(body, ctx)?;
//!     ctx.leave_slow()?;
//! }
//! ```
//!
//! `seen_before` says that the message's field has occurred earlier in the input, so that the message may already have
//! required fields. On the fast path, a message costs one test of the depth and one test of the flag.

use super::Context;
use crate::error::{DecodeError, DecodeErrorKind};
use crate::message::MAX_LEN;
use crate::wire::missing_fields::ELEMENT_TAG;
use crate::wire::{Reader, Writer, Writes};

impl<'a> Context<'a> {
    /// Enters a nested message on the fast path. Returns `false`, and changes nothing, if the slow path is needed.
    #[inline]
    pub(in crate::wire) fn try_enter(&mut self, seen_before: bool) -> bool {
        if !self.depth.allows_fast_path() {
            return false;
        }
        self.depth = self.depth.inner();
        self.lacks_all_required = !seen_before;
        true
    }

    /// Starts the next message of a repeated field. On the fast path, consecutive messages share one call of
    /// [`Context::try_enter`].
    #[inline]
    pub(in crate::wire) fn begin_element(&mut self) {
        self.lacks_all_required = true;
    }

    /// Goes one level deeper in either pass, without regard to required fields. This is all that a group needs if its
    /// fields are skipped.
    ///
    /// # Errors
    ///
    /// If no level is left.
    #[inline]
    pub(in crate::wire) fn descend(&mut self, input: &Reader<'a>) -> Result<(), DecodeError> {
        if self.depth.is_at_limit() {
            return Err(self.fail(input, DecodeErrorKind::TooDeep));
        }
        self.depth = self.depth.inner();
        Ok(())
    }

    /// Leaves the level that [`Context::try_enter`] or [`Context::descend`] has entered.
    #[inline]
    pub(in crate::wire) fn leave(&mut self) {
        self.depth = self.depth.outer();
    }

    /// Enters the nested message `body` on the slow path. `tag` is the tag of its field, or [`ELEMENT_TAG`] if no later
    /// field can be merged into the message, as in a repeated field.
    ///
    /// # Errors
    ///
    /// If no level is left.
    #[cold]
    pub(in crate::wire) fn enter_slow(
        &mut self,
        tag: u32,
        seen_before: bool,
        body: &Reader<'a>,
    ) -> Result<(), DecodeError> {
        self.descend(body)?;
        if let Some(missing_fields) = &mut self.missing_fields {
            missing_fields.enter(tag, seen_before);
        }
        // In the second pass, `missing_fields` decides which fields a message lacks.
        self.lacks_all_required = false;
        Ok(())
    }

    /// Leaves the message that [`Context::enter_slow`] has entered.
    ///
    /// # Errors
    ///
    /// If tracking the missing fields takes too much memory.
    #[cold]
    pub(in crate::wire) fn leave_slow(&mut self) -> Result<(), DecodeError> {
        self.leave();
        match &mut self.missing_fields {
            Some(missing_fields) => missing_fields.leave(&mut self.budget),
            None => Ok(()),
        }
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
