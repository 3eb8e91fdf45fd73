//! [`MissingFields`]: the required fields that are missing in messages whose field occurs several times. Protobuf
//! merges the occurrences of a singular message field, so a later occurrence may contain the fields that an earlier
//! occurrence lacks.
//!
//! Decoding first assumes that each occurrence is a complete message, which is true of nearly all inputs, and checks it
//! for required fields. Only an input that seems to lack a required field is decoded again, with this record of the
//! fields that are still missing.
//!
//! An element of a repeated field or a map cannot occur again, but it may still be discarded: if another member of a
//! oneof replaces the message that contains the element, or if a later map entry has the same key. An incomplete
//! element is therefore no error before the input ends. Invariant: once an element has been read, there are no records
//! below its path. If the element is incomplete, one record next to that path says so.
//!
//! A path consists of the tags that lead to a message, each as four big-endian bytes, so that in sorted order, the
//! paths below a path directly follow that path. The path of a map entry ends with its encoded key.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Bound;

use crate::error::{DecodeError, DecodeErrorKind};

/// Used in place of a tag for a message that cannot occur again, such as an element of a repeated field. All such
/// messages share one path, since their records are removed when they end.
pub(super) const ELEMENT_TAG: u32 = 0;

/// Used in place of a tag for all incomplete elements of a message or of one map entry. No field has this tag.
const INCOMPLETE_TAG: u32 = 1;

/// The required fields that are missing so far, in the message being read and in those around it.
#[derive(Debug, Default)]
pub(super) struct MissingFields {
    /// The path of the message being read.
    path: Vec<u8>,
    /// The messages on that path.
    open_messages: Vec<OpenMessage>,
    /// The fields that are missing, by the path of their message.
    records: BTreeMap<Vec<u8>, Vec<MissingWord>>,
    /// How many records have been created, including those that were removed.
    records_created: usize,
    /// The last undeclared value of each required enum field, by the field's full name, to explain why it is missing.
    undeclared_values: BTreeMap<&'static str, i32>,
}

/// A message that is being read.
#[derive(Debug)]
struct OpenMessage {
    /// Whether an earlier occurrence has been read.
    seen_before: bool,
    /// How many words of required fields the message has read with [`MissingFields::missing`].
    words: usize,
    /// How many records had been created when the message began.
    records_created_before: usize,
}

/// Up to 64 required fields, and which of them a message lacks.
#[derive(Debug)]
struct MissingWord {
    /// The index of these fields, in groups of 64, among all required fields of the message.
    word: usize,
    /// A bit for each of `fields`.
    missing: u64,
    message: &'static str,
    fields: &'static [&'static str],
}

impl MissingFields {
    /// Creates the record for the outermost message.
    pub(super) fn new() -> Self {
        let root = OpenMessage { seen_before: false, words: 0, records_created_before: 0 };
        Self { open_messages: vec![root], ..Self::default() }
    }

    /// Starts an occurrence of the field with this tag, or an [`ELEMENT_TAG`].
    pub(super) fn enter(&mut self, tag: u32, seen_before: bool) {
        self.path.extend(tag.to_be_bytes());
        self.open_messages.push(OpenMessage { seen_before, words: 0, records_created_before: self.records_created });
    }

    fn ascend(&mut self) {
        self.path.truncate(self.path.len() - size_of::<u32>());
    }

    /// Returns the path to which these tags lead from the message being read.
    fn path_below(&self, tags: &[u32]) -> Vec<u8> {
        let tags = tags.iter().flat_map(|tag| tag.to_be_bytes());
        self.path.iter().copied().chain(tags).collect()
    }

    /// Discards the records of a field of the message being read, and of the messages in it, because the field no
    /// longer has a value.
    pub(super) fn forget(&mut self, tag: u32) {
        let field = self.path_below(&[tag]);
        while let Some(path) = self.first_record(&field) {
            self.records.remove(&path);
        }
    }

    /// Returns the bits of the fields that are still missing in the next word of required fields. `all` has the bits of
    /// all fields in this word.
    pub(super) fn missing(&mut self, all: u64) -> u64 {
        let Some(message) = self.open_messages.last_mut() else {
            return all;
        };
        let word = message.words;
        message.words += 1;
        if !message.seen_before {
            return all;
        }
        let Some(words) = self.records.get_mut(&self.path) else {
            return 0;
        };
        let missing = words.iter().position(|missing| missing.word == word);
        let missing = missing.map_or(0, |index| words.swap_remove(index).missing);
        if words.is_empty() {
            self.records.remove(&self.path);
        }
        missing
    }

    /// Records that the current occurrence ends without some required fields.
    ///
    /// # Errors
    ///
    /// If `budget`, in bytes, does not suffice.
    pub(super) fn record(
        &mut self,
        word: usize,
        message: &'static str,
        fields: &'static [&'static str],
        missing: u64,
        budget: &mut usize,
    ) -> Result<(), DecodeError> {
        charge(&self.path, budget)?;
        self.records_created += 1;
        let words = self.records.entry(self.path.clone()).or_default();
        words.push(MissingWord { word, missing, message, fields });
        Ok(())
    }

    /// Records that the required field with this full name has a value that its enum does not declare.
    pub(super) fn record_undeclared(&mut self, field: &'static str, number: i32) {
        self.undeclared_values.insert(field, number);
    }

    /// Ends an occurrence, or an element of a repeated field.
    ///
    /// # Errors
    ///
    /// If `budget`, in bytes, does not suffice.
    pub(super) fn leave(&mut self, budget: &mut usize) -> Result<(), DecodeError> {
        if !self.path.ends_with(&ELEMENT_TAG.to_be_bytes()) {
            self.open_messages.pop();
            self.ascend();
            return Ok(());
        }
        let missing = self.end_element(budget);
        self.record_incomplete(self.path_below(&[INCOMPLETE_TAG]), missing, budget)
    }

    /// Ends an entry of the map with this tag. The entry was entered as an [`ELEMENT_TAG`], and replaces an earlier
    /// entry with the same key. `put_key` appends the encoded key, and `key_len` is its approximate length.
    ///
    /// # Errors
    ///
    /// If `budget`, in bytes, does not suffice.
    pub(super) fn leave_entry(
        &mut self,
        tag: u32,
        key_len: usize,
        put_key: impl FnOnce(&mut Vec<u8>),
        budget: &mut usize,
    ) -> Result<(), DecodeError> {
        let missing = self.end_element(budget);
        let mut path = self.path_below(&[tag, INCOMPLETE_TAG]);
        // The key is only needed if the entry is incomplete, or may replace an incomplete entry.
        if missing.is_none() && self.first_record(&path).is_none() {
            return Ok(());
        }
        if key_len > *budget {
            return Err(budget_exceeded());
        }
        put_key(&mut path);
        if self.records.remove(&path).is_some() {
            *budget = budget.saturating_add(record_size(&path));
        }
        self.record_incomplete(path, missing, budget)
    }

    /// Ends the outermost message.
    ///
    /// # Errors
    ///
    /// If a required field is missing.
    pub(super) fn finish(&self) -> Result<(), DecodeError> {
        let Some(word) = self.records.values().flatten().next() else { return Ok(()) };
        let error = DecodeError::missing(word.message, word.fields, word.missing);
        let DecodeErrorKind::MissingField { message, field } = error.kind() else { return Err(error) };
        let number = self.undeclared_values.get(format!("{message}.{field}").as_str()).copied();
        Err(error.with_undeclared_value(number))
    }

    /// Records at `path`, below the message being read, that an element lacks the `missing` fields, if there are any.
    /// One record is enough for all elements at this path, since they can only be discarded together.
    fn record_incomplete(
        &mut self,
        path: Vec<u8>,
        missing: Option<MissingWord>,
        budget: &mut usize,
    ) -> Result<(), DecodeError> {
        let Some(missing) = missing else { return Ok(()) };
        if let Entry::Vacant(vacant) = self.records.entry(path) {
            charge(vacant.key(), budget)?;
            vacant.insert(vec![missing]);
            self.records_created += 1;
        }
        Ok(())
    }

    /// Leaves an element. Removes the records at or below it, returns their memory to the budget, and returns the first
    /// record.
    fn end_element(&mut self, budget: &mut usize) -> Option<MissingWord> {
        let records_created_before = self.open_messages.pop().map_or(0, |element| element.records_created_before);
        let mut first = None;
        // If no record was created since the element began, the element has no records, because it had none at first.
        if self.records_created == records_created_before {
            self.ascend();
            return first;
        }
        while let Some(path) = self.first_record(&self.path) {
            for word in self.records.remove(&path).unwrap_or_default() {
                *budget = budget.saturating_add(record_size(&path));
                first.get_or_insert(word);
            }
        }
        self.ascend();
        first
    }

    /// Returns the path of the first record at `start` or below it.
    fn first_record(&self, start: &[u8]) -> Option<Vec<u8>> {
        let (path, _) = self.records.range::<[u8], _>((Bound::Included(start), Bound::Unbounded)).next()?;
        path.starts_with(start).then(|| path.clone())
    }
}

/// Returns how much memory a record at this path takes.
fn record_size(path: &[u8]) -> usize {
    2 * (size_of::<Vec<u8>>() + size_of::<Vec<MissingWord>>()) + path.len() + size_of::<MissingWord>()
}

/// Charges a record at this path to the budget: paths may be long even where the fields are short.
fn charge(path: &[u8], budget: &mut usize) -> Result<(), DecodeError> {
    *budget = budget.checked_sub(record_size(path)).ok_or_else(budget_exceeded)?;
    Ok(())
}

fn budget_exceeded() -> DecodeError {
    DecodeError::new(DecodeErrorKind::TooManyElements, 0)
}

#[cfg(test)]
mod tests {
    use super::*;
    const FIELDS: &[&str] = &["a", "b"];
    const BUDGET: usize = 1_000;

    /// Reads an occurrence of the field with this tag. `present` has the bits of the required fields that it contains.
    fn read_part(missing_fields: &mut MissingFields, tag: u32, seen_before: bool, present: u64) {
        missing_fields.enter(tag, seen_before);
        let missing = missing_fields.missing(0b11) & !present;
        if missing != 0 {
            missing_fields.record(0, "M", FIELDS, missing, &mut { BUDGET }).unwrap();
        }
        missing_fields.leave(&mut { BUDGET }).unwrap();
    }

    fn outcome(missing_fields: &MissingFields) -> Result<(), DecodeErrorKind> {
        missing_fields.finish().map_err(|error| error.kind().clone())
    }

    fn lacks(field: &'static str) -> Result<(), DecodeErrorKind> {
        Err(DecodeErrorKind::MissingField { message: "M", field })
    }

    #[test]
    fn later_occurrences_supply_missing_fields() {
        let mut missing_fields = MissingFields::new();
        read_part(&mut missing_fields, 10, false, 0b01);
        read_part(&mut missing_fields, 18, false, 0b11);
        read_part(&mut missing_fields, 10, true, 0b10);
        read_part(&mut missing_fields, 10, true, 0);
        assert_eq!(outcome(&missing_fields), Ok(()));
    }

    #[test]
    fn a_field_that_no_occurrence_has_is_missing() {
        let mut missing_fields = MissingFields::new();
        read_part(&mut missing_fields, 10, false, 0b01);
        read_part(&mut missing_fields, 18, false, 0b10);
        read_part(&mut missing_fields, 10, true, 0b01);
        read_part(&mut missing_fields, 18, true, 0b01);
        assert_eq!(outcome(&missing_fields), lacks("b"));
    }

    #[test]
    fn replacing_a_message_removes_its_records() {
        let mut missing_fields = MissingFields::new();
        read_part(&mut missing_fields, 10, false, 0b01);
        missing_fields.forget(18);
        missing_fields.forget(10);
        read_part(&mut missing_fields, 18, false, 0b11);
        read_part(&mut missing_fields, 10, false, 0b10);
        assert_eq!(outcome(&missing_fields), lacks("a"));
        let mut missing_fields = MissingFields::new();
        missing_fields.enter(26, false);
        read_part(&mut missing_fields, 10, false, 0b01);
        missing_fields.leave(&mut { BUDGET }).unwrap();
        missing_fields.forget(26);
        assert_eq!(outcome(&missing_fields), Ok(()));
    }

    /// Reads an element that contains a message, with the tag 10 and the `present` fields.
    fn read_element(missing_fields: &mut MissingFields, present: u64) {
        missing_fields.enter(ELEMENT_TAG, false);
        read_part(missing_fields, 10, false, present);
        missing_fields.leave(&mut { BUDGET }).unwrap();
    }

    #[test]
    fn an_element_does_not_complete_another_one() {
        let mut missing_fields = MissingFields::new();
        read_element(&mut missing_fields, 0b01);
        read_element(&mut missing_fields, 0b11);
        assert_eq!(outcome(&missing_fields), lacks("b"));
        // The first record is reported.
        read_element(&mut missing_fields, 0b10);
        assert_eq!(outcome(&missing_fields), lacks("b"));
    }

    #[test]
    fn an_element_is_discarded_with_the_message_around_it() {
        let mut missing_fields = MissingFields::new();
        missing_fields.enter(26, false);
        read_element(&mut missing_fields, 0b01);
        missing_fields.leave(&mut { BUDGET }).unwrap();
        assert_eq!(outcome(&missing_fields), lacks("b"));
        missing_fields.forget(26);
        assert_eq!(outcome(&missing_fields), Ok(()));
    }

    /// Reads an entry of the map with this tag, whose value has the `present` fields.
    fn read_entry(missing_fields: &mut MissingFields, tag: u32, key: &[u8], present: u64) {
        missing_fields.enter(ELEMENT_TAG, false);
        read_part(missing_fields, 18, false, present);
        let put_key = |path: &mut Vec<u8>| path.extend(key);
        missing_fields.leave_entry(tag, key.len(), put_key, &mut { BUDGET }).unwrap();
    }

    #[test]
    fn an_entry_replaces_the_entry_with_the_same_key() {
        let mut missing_fields = MissingFields::new();
        read_entry(&mut missing_fields, 10, b"key", 0b01);
        read_entry(&mut missing_fields, 10, b"", 0b11);
        read_entry(&mut missing_fields, 26, b"key", 0b11);
        assert_eq!(outcome(&missing_fields), lacks("b"));
        read_entry(&mut missing_fields, 10, b"key", 0b10);
        assert_eq!(outcome(&missing_fields), lacks("a"));
        read_entry(&mut missing_fields, 10, b"key", 0b11);
        assert_eq!(outcome(&missing_fields), Ok(()));
    }

    #[test]
    fn removed_records_return_their_memory_to_the_budget() {
        let mut budget = BUDGET;
        let mut missing_fields = MissingFields::new();
        for _ in 0..100 {
            missing_fields.enter(ELEMENT_TAG, false);
            missing_fields.record(0, "M", FIELDS, 0b01, &mut budget).unwrap();
            missing_fields.leave(&mut budget).unwrap();
            missing_fields.enter(ELEMENT_TAG, false);
            missing_fields.record(0, "M", FIELDS, 0b01, &mut budget).unwrap();
            missing_fields.leave_entry(10, 3, |path| path.extend(b"key"), &mut budget).unwrap();
        }
        let kept = record_size(&[0; 4]) + record_size(&[0; 4 + 4 + 3]);
        assert_eq!(budget, BUDGET - kept);
        assert!(missing_fields.record(0, "M", FIELDS, 0b01, &mut 0).is_err());
    }
}
