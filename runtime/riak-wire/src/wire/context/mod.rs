//! State shared by all readers of one input: limits, and the required fields that are still missing.
//!
//! Invariant: `start..limit` is readable for `'a`. The hot path of a nested message tests `depth` once and
//! `lacks_all_required` once; all rare cases are handled only if one of these tests fails.

mod blobs;

use std::marker::PhantomData;
use std::mem::ManuallyDrop;

use super::missing_fields::{ELEMENT_TAG, MissingFields, MissingWord};
use super::{Reader, Writer, Writes};
use crate::blob::Arena;
use crate::error::{DecodeError, DecodeErrorKind};
use crate::message::MAX_LEN;
use crate::wire::limits::Budget;
use crate::{Blob, DecodeLimits};

/// State shared by all readers of one input: the nesting depth, the memory that may still be allocated, and the blob
/// that the input is a slice of.
pub struct Context<'a> {
    start: *const u8,
    limit: *const u8,
    /// Below this offset, 24 bytes of the input can be read at once.
    inline_end: usize,
    /// How many levels deeper the input may nest. While missing fields are recorded, the value is negative, counting up
    /// from `i32::MIN`, so that one test detects both this and the limit.
    depth: i32,
    /// The memory that may still be allocated.
    budget: Budget,
    /// How many bytes may still be reserved for predicted elements, which have not been read yet. Limited separately
    /// from the budget, because nested messages all predict elements from the same bytes of the input.
    predicted_budget: usize,
    /// The innermost group that is being read.
    group: Option<Group>,
    /// Whether the message that is about to be merged still lacks all of its required fields. If not, an earlier
    /// occurrence of the message has been read, or `missing_fields` has the fields that it lacks.
    lacks_all_required: bool,
    /// The tag and the length of the last short run of messages.
    last_run: (u32, u32),
    /// The required fields that are missing so far. `None` in the first pass; see [`MissingFields`].
    missing_fields: Option<Box<MissingFields>>,
    /// Allocates values of medium length.
    arena: Arena,
    source: Option<&'a Blob>,
    input: PhantomData<&'a [u8]>,
}

/// A group that is being read as a message.
///
/// A group has no length, and ends with its end tag. The message's `merge` does not know this tag and passes it to
/// `read_unknown`, which calls [`Context::end_group`].
#[derive(Clone, Copy)]
pub(super) struct Group {
    end_tag: u32,
    /// The value of [`Context::depth`] outside of the group's message, so that a message nested in the group cannot end
    /// the group.
    depth: i32,
    /// How many bytes of the input remain after the end tag, once the end tag has been read.
    remaining: Option<usize>,
}

/// The depth at which recording starts; see [`Context`].
const RECORDING_DEPTH: i32 = i32::MIN;

/// Returns how many bytes may be reserved for predicted elements: as much as the smallest elements of one message take,
/// and some more.
const fn max_predicted(input_len: usize) -> usize {
    input_len.saturating_mul(16)
}

#[expect(clippy::cast_possible_wrap, reason = "at most `i32::MAX`")]
const fn depth(limits: &DecodeLimits) -> i32 {
    if limits.depth > i32::MAX as u32 { i32::MAX } else { limits.depth as i32 }
}

impl<'a> Context<'a> {
    /// Creates a context for `input`, and a reader of all of it. Long values are shared with `source` if the input lies
    /// within it.
    #[inline]
    pub(crate) fn new(input: &'a [u8], source: Option<&'a Blob>, limits: &DecodeLimits) -> (Self, Reader<'a>) {
        let range = input.as_ptr_range();
        let context = Self {
            start: range.start,
            limit: range.end,
            inline_end: input.len().saturating_sub(crate::blob::INLINE),
            depth: depth(limits),
            budget: limits.budget(input.len()),
            predicted_budget: max_predicted(input.len()),
            group: None,
            lacks_all_required: true,
            last_run: (0, 0),
            missing_fields: None,
            arena: Arena::default(),
            source,
            input: PhantomData,
        };
        (context, Reader::new(input))
    }

    /// Enters a nested message. `seen_before` says whether an earlier occurrence of its field has been read. Returns
    /// `false` if the depth limit is reached or missing fields are recorded: then call [`Context::enter_recorded`]
    /// instead.
    #[inline]
    pub(crate) fn enter(&mut self, seen_before: bool) -> bool {
        if self.depth <= 0 {
            return false;
        }
        self.depth -= 1;
        self.lacks_all_required = !seen_before;
        true
    }

    /// Starts the next element of a repeated field, at the depth that was entered for the first element.
    #[inline]
    pub(super) fn begin_element(&mut self) {
        self.lacks_all_required = true;
    }

    /// Leaves a message entered with [`Context::enter`], or a group entered with [`Context::descend`].
    #[inline]
    pub(crate) fn leave(&mut self) {
        self.depth += 1;
    }

    /// Enters the nested message `body` while missing fields are recorded. `tag` is the tag of its field, or
    /// [`ELEMENT_TAG`].
    ///
    /// # Errors
    ///
    /// If the message nests too deep.
    #[cold]
    pub(crate) fn enter_recorded(&mut self, tag: u32, seen_before: bool, body: &Reader<'a>) -> Result<(), DecodeError> {
        self.descend(body)?;
        if let Some(missing_fields) = &mut self.missing_fields {
            missing_fields.enter(tag, seen_before);
        }
        self.lacks_all_required = false;
        Ok(())
    }

    /// Leaves a message entered with [`Context::enter_recorded`].
    ///
    /// # Errors
    ///
    /// If the records of missing fields take too much memory.
    #[cold]
    pub(crate) fn leave_recorded(&mut self) -> Result<(), DecodeError> {
        self.leave();
        match &mut self.missing_fields {
            Some(missing_fields) => missing_fields.leave(&mut self.budget.bytes),
            None => Ok(()),
        }
    }

    /// Enters a map entry, whose value may be split into several fields, but only within the entry. An entry is not a
    /// level of its own.
    #[inline]
    pub(super) fn enter_entry(&mut self) {
        if let Some(missing_fields) = &mut self.missing_fields {
            missing_fields.enter(ELEMENT_TAG, false);
        }
    }

    /// Leaves an entry, entered with [`Context::enter_entry`], of the map with this tag. `key_tag` is the tag of the
    /// key in the entry.
    ///
    /// # Errors
    ///
    /// If the records of missing fields take too much memory.
    #[inline]
    pub(super) fn leave_entry<KeyType: Writes<K>, K>(
        &mut self,
        tag: u32,
        key_tag: u32,
        key: &K,
    ) -> Result<(), DecodeError> {
        if self.missing_fields.is_none() { Ok(()) } else { self.leave_recorded_entry::<KeyType, K>(tag, key_tag, key) }
    }

    #[cold]
    #[inline(never)]
    fn leave_recorded_entry<KeyType: Writes<K>, K>(
        &mut self,
        tag: u32,
        key_tag: u32,
        key: &K,
    ) -> Result<(), DecodeError> {
        let Some(missing_fields) = &mut self.missing_fields else { return Ok(()) };
        let put_key = |path: &mut Vec<u8>| {
            // Encodes the key again, because entries may encode the same key in different ways. A key is never too
            // long, since it was part of a message.
            let _ = Writer::extend(path, MAX_LEN, |out| KeyType::put(key_tag, key, out));
        };
        missing_fields.leave_entry(tag, KeyType::at_least(key), put_key, &mut self.budget.bytes)
    }

    /// Starts a group whose start tag was read. Returns the group that contains it, which [`Context::close_group`]
    /// restores.
    pub(super) fn open_group(&mut self, tag: u32) -> Option<Group> {
        let end_tag = tag ^ super::GROUP ^ super::END_GROUP;
        self.group.replace(Group { end_tag, depth: self.depth, remaining: None })
    }

    /// Ends the current group at its end tag, `tag`, which was just read from `input`. Returns a reader that has no
    /// more fields.
    ///
    /// # Errors
    ///
    /// If the tag does not end that group.
    pub(super) fn end_group(&mut self, tag: u32, mut input: Reader<'a>) -> Result<Reader<'a>, DecodeError> {
        match &mut self.group {
            Some(group) if group.end_tag == tag && group.depth == self.depth + 1 => {
                group.remaining = Some(input.rest().len());
                Ok(input)
            }
            _ => Err(self.fail(&input, DecodeErrorKind::UnexpectedEndGroup)),
        }
    }

    /// Leaves the current group, and restores the group that contains it. Returns how many bytes of the input remain
    /// after the end tag, or `None` if the group had no end tag.
    pub(super) fn close_group(&mut self, outer: Option<Group>) -> Option<usize> {
        std::mem::replace(&mut self.group, outer)?.remaining
    }

    /// Enters a group whose fields are skipped.
    #[inline]
    pub(super) fn descend(&mut self, input: &Reader<'a>) -> Result<(), DecodeError> {
        if self.depth == 0 || self.depth == RECORDING_DEPTH {
            return Err(self.fail(input, DecodeErrorKind::TooDeep));
        }
        self.depth -= 1;
        Ok(())
    }

    /// Returns the bits of the next 64 required fields that are still missing: `all` of them, except those that were
    /// read in earlier parts of the message. To be called before the first field is read, once for each 64 fields.
    #[inline]
    #[must_use]
    pub fn missing(&mut self, all: u64) -> u64 {
        if self.lacks_all_required { all } else { self.missing_before(all) }
    }

    #[cold]
    #[inline(never)]
    fn missing_before(&mut self, all: u64) -> u64 {
        match &mut self.missing_fields {
            Some(missing_fields) => missing_fields.take_next_word(all),
            None => 0,
        }
    }

    /// Reports that a message ends without some of its required fields: those of `fields` whose bits are set in
    /// `missing`. `word` is the index of the call of [`Context::missing`] that returned them.
    ///
    /// # Errors
    ///
    /// If missing fields are not recorded, returns the error that the first of these fields is missing. If they are
    /// recorded, fails only if the records take too much memory.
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
        missing_fields.record(MissingWord { index: word, missing, message, fields }, &mut self.budget.bytes)
    }

    /// Reports that the required field with this full name has a value that its enum does not declare. Only the second
    /// pass records this, which follows if the field has no other value.
    pub(super) fn undeclared_value(&mut self, field: &'static str, number: i32) {
        if let Some(missing_fields) = &mut self.missing_fields {
            missing_fields.note_undeclared(field, number);
        }
    }

    /// Reports that the messages with these tags were replaced by another member of their oneof, so that their missing
    /// fields no longer matter.
    #[inline]
    pub fn forget(&mut self, tags: &[u32]) {
        if self.depth < 0 {
            self.forget_recorded(tags);
        }
    }

    #[cold]
    #[inline(never)]
    fn forget_recorded(&mut self, tags: &[u32]) {
        if let Some(missing_fields) = &mut self.missing_fields {
            for tag in tags {
                missing_fields.forget(*tag);
            }
        }
    }

    /// Reports whether this is the first pass, in which no field has seemed to be missing.
    #[inline]
    pub(crate) fn is_first_pass(&self) -> bool {
        self.depth >= 0
    }

    /// Ends the first pass.
    #[inline]
    pub(crate) fn finish(self) {
        debug_assert!(self.missing_fields.is_none(), "the first pass records nothing");
        // Skips the drop of `missing_fields`, which the compiler does not know to be `None`.
        ManuallyDrop::new(self).arena.release();
    }

    /// Decides how decoding continues after a pass that failed or recorded missing fields. Returns `true` if the
    /// message is complete, and `false` if the input must be merged again into a new message, because a missing field
    /// may be in another occurrence of its message.
    ///
    /// # Errors
    ///
    /// The error of the pass, unless another pass may succeed.
    #[cold]
    #[inline(never)]
    pub(crate) fn resolve(
        &mut self,
        merged: Result<(), DecodeError>,
        limits: &DecodeLimits,
    ) -> Result<bool, DecodeError> {
        if let Some(missing_fields) = &mut self.missing_fields {
            return merged.and_then(|()| missing_fields.finish()).map(|()| true);
        }
        match merged {
            Err(error) if matches!(error.kind(), DecodeErrorKind::MissingField { .. }) => {
                self.missing_fields = Some(Box::new(MissingFields::new()));
                self.depth = RECORDING_DEPTH + depth(limits);
                self.lacks_all_required = false;
                let len = self.limit as usize - self.start as usize;
                (self.budget, self.predicted_budget, self.group) = (limits.budget(len), max_predicted(len), None);
                Ok(false)
            }
            merged => merged.map(|()| true),
        }
    }

    /// Predicts the number of messages in a short run with this tag: as many as in the previous run, if that had the
    /// same tag, since all rows of a table have the same number of cells.
    ///
    /// A prediction is used once, so that it does not apply to runs nested in the next run.
    #[inline]
    pub(super) fn predict_run_len(&mut self, tag: u32) -> Option<usize> {
        let (last_tag, count) = std::mem::take(&mut self.last_run);
        (last_tag == tag).then_some(count as usize)
    }

    /// Records how many messages a short run had.
    #[inline]
    pub(super) fn record_run_len(&mut self, tag: u32, count: usize) {
        // A short run has no more messages than bytes.
        #[expect(clippy::cast_possible_truncation, reason = "less than 256")]
        let count = count as u32;
        self.last_run = (tag, count);
    }

    /// Returns how many elements of `size` bytes may be added to an allocation of `old_size` bytes, at most `wanted`,
    /// and charges them to the budget.
    #[inline]
    pub(super) fn take_budget(&mut self, old_size: usize, wanted: usize, size: usize) -> usize {
        let Budget { bytes: available, allocation_overhead } = self.budget;
        // The old and the new allocation may exist at the same time, while the elements are moved.
        let unused = if allocation_overhead == 0 { 0 } else { old_size };
        let overhead = if old_size == 0 { allocation_overhead } else { 0 };
        // Most often, the budget is sufficient, which takes no division.
        if let Some(bytes) = wanted.checked_mul(size).and_then(|bytes| bytes.checked_add(overhead))
            && bytes <= available.saturating_sub(unused)
        {
            self.budget.bytes = available - bytes;
            return wanted;
        }
        self.take_rest(unused + overhead, size)
    }

    /// Returns how many elements of `size` bytes can be allocated if `unused` bytes of the budget remain, and charges
    /// the elements.
    #[cold]
    #[inline(never)]
    fn take_rest(&mut self, unused: usize, size: usize) -> usize {
        let count = self.budget.bytes.saturating_sub(unused) / size.max(1);
        self.budget.bytes -= count * size;
        count
    }

    /// Returns for how many predicted elements of `size` bytes memory may be reserved, at most `wanted`.
    #[inline]
    pub(super) fn take_predicted(&mut self, wanted: usize, size: usize) -> usize {
        let bytes = wanted.saturating_mul(size);
        if bytes <= self.predicted_budget {
            self.predicted_budget -= bytes;
            return wanted;
        }
        std::mem::take(&mut self.predicted_budget) / size.max(1)
    }

    /// Charges `size` bytes of an element about to be allocated to the budget.
    #[inline]
    pub(crate) fn charge(&mut self, size: usize, input: &Reader<'a>) -> Result<(), DecodeError> {
        self.charge_at(size, input.address())
    }

    /// Charges an allocation of `capacity` bytes for a copy of `bytes`, unless only elements are charged.
    #[inline]
    pub(super) fn charge_copy(&mut self, bytes: &[u8], capacity: usize) -> Result<(), DecodeError> {
        match self.budget.allocation_overhead {
            0 => Ok(()),
            overhead => self.charge_at(capacity.saturating_add(overhead), bytes.as_ptr() as usize),
        }
    }

    #[inline]
    fn charge_at(&mut self, size: usize, address: usize) -> Result<(), DecodeError> {
        match self.budget.bytes.checked_sub(size) {
            Some(left) => {
                self.budget.bytes = left;
                Ok(())
            }
            None => Err(self.fail_at(address, DecodeErrorKind::TooManyElements)),
        }
    }

    /// Returns the bytes of a field from its tag, which must end where `value` begins, up to `end`. `None` if the bytes
    /// there are not this tag, or not part of this input.
    ///
    /// Searching backwards for the tag avoids recording the position of each tag on the hot path.
    #[cold]
    pub(super) fn field(&self, tag: u32, value: &Reader<'a>, end: &Reader<'a>) -> Option<&'a [u8]> {
        // SAFETY: `start..limit` is readable for `'a`, since `new` took both from one slice.
        let input: &'a [u8] =
            unsafe { std::slice::from_raw_parts(self.start, self.limit as usize - self.start as usize) };
        let [value, end] = [value, end].map(|at| at.address().wrapping_sub(self.start as usize));
        let preceding = input.get(..value)?;
        // The tag may be overlong. At most one length matches, since a longer encoding ends in more groups of zeros.
        let len = (super::tag_len(tag)..=MAX_TAG_LEN).find(|&len| ends_with_tag(preceding, tag, len))?;
        input.get(value - len..end)
    }

    /// Returns the error that the value just read is not valid for `field`. For modules that convert values to foreign
    /// types.
    #[inline]
    #[must_use]
    pub fn refuse(&self, input: &Reader<'a>, field: &'static str) -> DecodeError {
        self.fail(input, DecodeErrorKind::InvalidValue { field })
    }

    /// Returns an error at the reader's position.
    #[inline]
    pub(crate) fn fail(&self, input: &Reader<'a>, kind: DecodeErrorKind) -> DecodeError {
        self.fail_at(input.address(), kind)
    }

    #[cold]
    #[inline(never)]
    fn fail_at(&self, address: usize, kind: DecodeErrorKind) -> DecodeError {
        DecodeError::new(kind, address.wrapping_sub(self.start as usize))
    }
}

/// The maximum length of a tag in bytes.
pub(super) const MAX_TAG_LEN: usize = 5;

/// Reports whether `bytes` end with `tag`, encoded in `len` bytes.
fn ends_with_tag(bytes: &[u8], tag: u32, len: usize) -> bool {
    let Some(start) = bytes.len().checked_sub(len) else { return false };
    bytes[start..].iter().enumerate().all(|(index, &byte)| {
        let group = u64::from(tag) >> (7 * index) & 0x7f;
        let continuation = if index + 1 < len { 0x80 } else { 0 };
        u64::from(byte) == group | continuation
    })
}
