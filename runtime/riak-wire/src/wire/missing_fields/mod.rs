//! [`MissingFields`]: tracks which required fields are missing while an input is decoded.
//!
//! A singular message field may have several *occurrences* in the input, which protobuf merges. So a required field
//! that one occurrence lacks may still come. Until it does, a *record* says that it is missing. A record is stored
//! under the *path* of its message: the tags that lead there from the outermost message.
//!
//! For example, the field with the tag 10 occurs twice. Its message requires `a` (bit `0b01`) and `b` (bit `0b10`):
//!
//! | input | calls of the decoder | records afterwards |
//! |--|--|--|
//! | `10: {` | `enter`, `take_next_word` returns `0b11` | none |
//! | `a }` | `record` with `0b10`, `leave` | `[10]` lacks `b` |
//! | `10: {` | `enter`, `take_next_word` returns `0b10` | none |
//! | `b }` | `leave` | none, so `finish` succeeds |
//!
//! An *element* is a message in a repeated field, or an entry of a map. No later occurrence can complete it. But an
//! incomplete element is no error yet, because it may still be discarded: a later entry may have the same key, or a
//! oneof may replace the message around the element. When an element ends, its records are therefore reduced to one,
//! which moves to a path that no later element uses. Both paths begin with that of the enclosing message:
//!
//! | element | path while it is read | path of its record afterwards |
//! |--|--|--|
//! | of any repeated field | `[ELEMENT_TAG]` | `[INCOMPLETE_TAG]` |
//! | of the map with the tag 18 | `[ELEMENT_TAG]` | `[18, INCOMPLETE_TAG, key]` |
//!
//! Invariant: when an element begins, there is no record at its path or below it.
//!
//! Records take memory, which is charged to a `budget` of bytes. The methods that take a budget fail if it runs out.

mod path;
mod records;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use path::Path;
pub(super) use records::MissingWord;
use records::{Records, budget_exceeded};

use crate::error::{DecodeError, DecodeErrorKind};

/// Stands for an element in a path. No field has this tag.
pub(super) const ELEMENT_TAG: u32 = 0;

/// Stands for incomplete elements that have ended. No field has this tag.
const INCOMPLETE_TAG: u32 = 1;

/// The required fields that are missing so far.
#[derive(Debug, Default)]
pub(super) struct MissingFields {
    /// The path of the *current message*, which is the innermost message that is being read.
    path: Path,
    /// The messages that are being read, from the outermost message to the current message.
    open_messages: Vec<OpenMessage>,
    records: Records,
    /// A required enum field is also missing if its enum does not declare its value. To explain this in the error, the
    /// last such value is kept here, by the full name of the field.
    undeclared_values: BTreeMap<&'static str, i32>,
}

/// A message that is being read.
#[derive(Debug, Default)]
struct OpenMessage {
    /// Whether an earlier occurrence has been read.
    seen_before: bool,
    /// The index of the word that [`MissingFields::take_next_word`] returns next.
    next_word: usize,
    /// [`Records::total_added`] when the message began.
    records_added_before: usize,
}

impl MissingFields {
    /// Starts in the outermost message.
    pub(super) fn new() -> Self {
        Self { open_messages: vec![OpenMessage::default()], ..Self::default() }
    }

    /// Enters an occurrence of the field with this tag, or an element if the tag is [`ELEMENT_TAG`].
    pub(super) fn enter(&mut self, tag: u32, seen_before: bool) {
        self.path.push(tag);
        let records_added_before = self.records.total_added();
        self.open_messages.push(OpenMessage { seen_before, next_word: 0, records_added_before });
    }

    /// Returns the required fields that the current message lacks so far, as a *word* of 64 bits with one bit for each
    /// field. The first call is for the first 64 fields, the second call for the next 64, and so on. `all` has the bits
    /// of all fields in the word.
    ///
    /// Removes the record of the word. The decoder clears the bit of each field that it reads, and calls
    /// [`MissingFields::record`] if any bits are left.
    pub(super) fn take_next_word(&mut self, all: u64) -> u64 {
        let Some(message) = self.open_messages.last_mut() else { return all };
        let index = message.next_word;
        message.next_word += 1;
        if !message.seen_before {
            return all;
        }
        // Without a record, the earlier occurrences have had all fields of the word.
        self.records.take_word(&self.path, index).map_or(0, |word| word.missing)
    }

    /// Records that the current message ends without some required fields.
    pub(super) fn record(&mut self, word: MissingWord, budget: &mut usize) -> Result<(), DecodeError> {
        self.records.add(self.path.clone(), word, budget)
    }

    /// Notes that the required field with this full name has a value that its enum does not declare.
    pub(super) fn note_undeclared(&mut self, field: &'static str, number: i32) {
        self.undeclared_values.insert(field, number);
    }

    /// Discards the records in the current message's field with this tag, because a oneof has replaced the field.
    pub(super) fn forget(&mut self, tag: u32) {
        self.records.remove_subtree(&self.path.join(&[tag]));
    }

    /// Leaves an occurrence of a singular field, or an element of a repeated field.
    pub(super) fn leave(&mut self, budget: &mut usize) -> Result<(), DecodeError> {
        if !self.path.ends_with(ELEMENT_TAG) {
            // The records stay, for the next occurrence.
            self.open_messages.pop();
            self.path.pop();
            return Ok(());
        }
        let Some(word) = self.leave_element(budget) else { return Ok(()) };
        // One record is enough for all repeated fields of a message, since they can only be discarded together.
        let path = self.path.join(&[INCOMPLETE_TAG]);
        if self.records.contains(&path) { Ok(()) } else { self.records.add(path, word, budget) }
    }

    /// Leaves an entry of the map with this tag. The entry replaces an earlier entry with the same key. `put_key`
    /// appends the encoded key, and `key_len` is its approximate length.
    pub(super) fn leave_entry(
        &mut self,
        map_tag: u32,
        key_len: usize,
        put_key: impl FnOnce(&mut Vec<u8>),
        budget: &mut usize,
    ) -> Result<(), DecodeError> {
        let missing = self.leave_element(budget);
        let incomplete_entries = self.path.join(&[map_tag, INCOMPLETE_TAG]);
        // The key is only needed if the entry is incomplete, or may replace an incomplete entry.
        if missing.is_none() && self.records.first_path_in(&incomplete_entries).is_none() {
            return Ok(());
        }
        if key_len > *budget {
            return Err(budget_exceeded());
        }
        let path = incomplete_entries.with_key(put_key);
        self.records.remove(&path).refund(budget);
        missing.map_or(Ok(()), |word| self.records.add(path, word, budget))
    }

    /// Leaves an element, and removes all records in it. Returns the first record, or `None` if the element is
    /// complete.
    fn leave_element(&mut self, budget: &mut usize) -> Option<MissingWord> {
        let records_added_before = self.open_messages.pop().map_or(0, |element| element.records_added_before);
        let mut first = None;
        // The element began without records. If none was added since, as is usual, no search is needed.
        if self.records.total_added() != records_added_before {
            let removed = self.records.remove_subtree(&self.path);
            // Without the refund, a long list of incomplete elements would use up the budget, although it leaves only
            // one record.
            removed.refund(budget);
            first = removed.first;
        }
        self.path.pop();
        first
    }

    /// Ends the outermost message.
    ///
    /// # Errors
    ///
    /// If a required field is still missing.
    pub(super) fn finish(&self) -> Result<(), DecodeError> {
        let Some(word) = self.records.first() else { return Ok(()) };
        let error = DecodeError::missing(word.message, word.fields, word.missing);
        let DecodeErrorKind::MissingField { message, field } = error.kind() else { return Err(error) };
        let number = self.undeclared_values.get(format!("{message}.{field}").as_str()).copied();
        Err(error.with_undeclared_value(number))
    }
}
