//! Checks that messages have their required fields, in one pass over the input or in two.
//!
//! The generated decoder of a message has one bit for each required field. With the required fields `a` and `b`:
//!
//! ```text
//! let mut missing = ctx.missing(0b11);
//! while let Some(tag) = input.tag(ctx)? { /* reads a field, and clears its bit */ }
//! if missing != 0 {
//!     ctx.lacks(0, "M", &["a", "b"], missing)?;
//! }
//! ```
//!
//! But a message field may have several *occurrences* in the input, which protobuf merges. So the first occurrence may
//! have only `a`, and the second only `b`. Tracking this is expensive and hardly ever needed, so there are two passes:
//!
//! | | first pass | second pass |
//! |--|--|--|
//! | runs | always | if the first pass has failed for a missing field |
//! | `missing` for a first occurrence | all bits | all bits |
//! | `missing` for a later occurrence | 0, since the first was complete | the bits that earlier occurrences have left |
//! | `lacks` | fails | stores the bits in [`MissingFields`] |
//!
//! The second pass fails if any bits are left at the end of the input.

use std::mem::ManuallyDrop;

use super::{Context, Predictions};
use crate::DecodeLimits;
use crate::error::{DecodeError, DecodeErrorKind};
use crate::wire::missing_fields::{MissingFields, MissingWord};

/// How decoding continues after a pass over the input.
pub(crate) enum PassOutcome {
    /// The message is complete.
    Complete,
    /// The input has to be merged again, into a new message, with the same context.
    NeedsSecondPass,
}

impl Context<'_> {
    /// Returns the bits of the next 64 required fields that are still missing: `all` of them, except those that were
    /// read in earlier occurrences of the message. To be called before the first field is read, once for each 64
    /// fields.
    ///
    /// Further calls may follow, for bits that are never passed to [`Context::lacks`]. These calls return `all` in the
    /// first occurrence of a message and 0 in later ones, so `missing(1) != 0` tests for the first occurrence.
    #[inline]
    #[must_use]
    pub fn missing(&mut self, all: u64) -> u64 {
        if self.lacks_all_required { all } else { self.missing_slow(all) }
    }

    #[cold]
    #[inline(never)]
    fn missing_slow(&mut self, all: u64) -> u64 {
        match &mut self.missing_fields {
            Some(missing_fields) => missing_fields.take_next_word(all),
            // A later occurrence in the first pass.
            None => 0,
        }
    }

    /// Reports that a message ends without some of its required fields: those of `fields` whose bits are set in
    /// `missing`. `word` is 0 for the first 64 required fields of the message, 1 for the next 64, and so on.
    ///
    /// # Errors
    ///
    /// In the first pass over the input, always returns the error that the first of these fields is missing. The second
    /// pass stores the bits for later occurrences of the message, and fails here only if that takes too much memory.
    #[cold]
    #[inline(never)]
    pub fn lacks(
        &mut self,
        word: usize,
        message: &'static str,
        fields: &'static [&'static str],
        missing: u64,
    ) -> Result<(), DecodeError> {
        let Some(missing_fields) = &mut self.missing_fields else {
            return Err(DecodeError::missing(message, fields, missing));
        };
        missing_fields.record(MissingWord { index: word, missing, message, fields }, &mut self.budget)
    }

    /// Reports that the messages with these tags belong to a oneof whose value is replaced, so that their missing fields
    /// no longer matter.
    #[inline]
    pub fn forget(&mut self, tags: &[u32]) {
        if !self.is_first_pass() {
            self.forget_slow(tags);
        }
    }

    #[cold]
    #[inline(never)]
    fn forget_slow(&mut self, tags: &[u32]) {
        if let Some(missing_fields) = &mut self.missing_fields {
            for tag in tags {
                missing_fields.forget(*tag);
            }
        }
    }

    /// Notes that the required field with this full name has a value that its enum does not declare, so that the error
    /// can say why the field is missing. The first pass ignores this, because a second pass follows if it matters.
    pub(in crate::wire) fn note_undeclared(&mut self, field: &'static str, number: i32) {
        if let Some(missing_fields) = &mut self.missing_fields {
            missing_fields.note_undeclared(field, number);
        }
    }

    #[inline]
    pub(in crate::wire) fn is_first_pass(&self) -> bool {
        self.missing_fields.is_none()
    }

    /// Drops the context after a successful first pass. Only the arena can own memory then. A plain `drop` makes
    /// decoding a short message take a seventh more instructions.
    #[inline]
    pub(in crate::wire) fn drop_after_first_pass(self) {
        debug_assert!(self.missing_fields.is_none(), "the first pass records nothing");
        ManuallyDrop::new(self).arena.release();
    }

    /// Ends a pass, whose result is `merged`. If a second pass is needed, resets the context for it.
    ///
    /// # Errors
    ///
    /// The error of the pass, unless a second pass may succeed. Also fails if a required field is still missing after
    /// the second pass.
    #[cold]
    #[inline(never)]
    pub(crate) fn end_pass(
        &mut self,
        merged: Result<(), DecodeError>,
        limits: &DecodeLimits,
    ) -> Result<PassOutcome, DecodeError> {
        match (merged, &self.missing_fields) {
            (Ok(()), None) => Ok(PassOutcome::Complete),
            (Ok(()), Some(missing_fields)) => missing_fields.finish().map(|()| PassOutcome::Complete),
            (Err(error), None) if matches!(error.kind(), DecodeErrorKind::MissingField { .. }) => {
                self.begin_second_pass(limits);
                Ok(PassOutcome::NeedsSecondPass)
            }
            (Err(error), _) => Err(error),
        }
    }

    fn begin_second_pass(&mut self, limits: &DecodeLimits) {
        self.missing_fields = Some(Box::new(MissingFields::new()));
        self.lacks_all_required = false;
        // The first pass may have failed at any depth, and within a group.
        self.levels_left = limits.depth;
        self.group = None;
        // The message of the first pass is dropped, so its memory is available again.
        self.budget = limits.memory_limit();
        self.predictions = Predictions::default();
    }
}
