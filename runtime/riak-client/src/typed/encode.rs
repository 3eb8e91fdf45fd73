//! Turns an object into the content that a write stores, and checks how that content is read back.
//!
//! Invariant: a write stores only content that its type has decoded, with the stamps and index terms of the object.

use riak_runtime::Blob;

use super::line_breaks::check_line_breaks;
use super::merge::Comparison;
use super::object::Purpose;
use super::read_notes::ReadNotes;
use super::replace::{Replacement, Source, UndeclaredFields, content_replacing};
use super::round_trip::check_same_terms;
use super::{MergeRule, ObjectError, ObjectWriter, RiakObject, RiakTerm, Typed, ValueFault};
use super::{has_several_values, newest_value};
use crate::riak_kv::RpbContent;

impl<T: RiakObject, C> Typed<T, C> {
    pub(super) const COPY: Purpose<'static> = Purpose::Copy { dropped_fields: T::DROPPED_FIELDS };

    /// Returns the content to store in place of `stored`. The `notes` are from decoding it, if that has been done.
    pub(super) fn encode(
        &self,
        object: &T,
        stored: &[RpbContent],
        notes: &ReadNotes,
    ) -> Result<RpbContent, ObjectError> {
        self.encode_with(object, stored, notes, Source::Program)
    }

    pub(super) fn encode_with(
        &self,
        object: &T,
        stored: &[RpbContent],
        notes: &ReadNotes,
        source: Source,
    ) -> Result<RpbContent, ObjectError> {
        let key = object.key().to_term();
        let notes_of = |sibling: &RpbContent| {
            let notes_of_new_read = || {
                let notes = ReadNotes::default();
                // The value can be of the type even if an index is not.
                _ = self.decode_with_notes(&key, sibling, None, Some(&notes));
                notes.of(sibling)
            };
            notes.of(sibling).or_else(notes_of_new_read)
        };
        let how = Replacement { fields: self.undeclared_fields, source, notes_of: &notes_of };
        let content = content_replacing(object, stored, how).map_err(|fault| {
            self.bucket.refusal(&key, newest_value(stored).and_then(|newest| newest.content_type.as_ref()), fault)
        })?;
        self.check_content(&key, object, &content, stored)?;
        Ok(content)
    }

    /// Fails unless `content` can be read back with the stamps and index terms of `object`, and adds no line break to those
    /// of `stored`.
    pub(super) fn check_content(
        &self,
        key: &Blob,
        object: &T,
        content: &RpbContent,
        stored: &[RpbContent],
    ) -> Result<(), ObjectError> {
        let read = self.read_back(key, object, content, Purpose::Verify)?;
        let checked = check_line_breaks(&read, content, stored).and_then(|()| check_same_terms(&read, content));
        checked.map_err(|fault| self.bucket.refusal(key, None, fault))
    }

    /// Returns the content of an object alone, without anything that is stored.
    pub(super) fn serialize(&self, object: &T, purpose: Purpose<'_>) -> Result<RpbContent, ObjectError> {
        let mut content = RpbContent::default();
        match object.write_to(&mut ObjectWriter { content: &mut content, purpose }) {
            Ok(()) => Ok(content),
            Err(fault) => Err(self.bucket.refusal(&object.key().to_term(), content.content_type.as_ref(), fault)),
        }
    }

    /// Returns an object as it will be read back after it is stored. An object that cannot be read back is refused,
    /// because each later update of it and each query that finds it would fail.
    pub(super) fn decode_as_stored(&self, key: &Blob, content: &RpbContent) -> Result<T, ObjectError> {
        self.decode(key, content, None).map_err(ObjectError::explain_not_stored)
    }

    /// Returns a copy of an object. `T` need not be `Clone`, so the copy is read back. Fails if the copy would be stored without
    /// the value of a field with `skip_deserializing`.
    pub(super) fn copy(&self, key: &Blob, object: &T) -> Result<T, ObjectError> {
        self.read_back(key, object, &self.serialize(object, Purpose::Save)?, Self::COPY)
    }

    /// Decodes the `content` of `object`. Fails if stamps are lost. If the result serializes otherwise than `object`, the
    /// slower `check` decides whether that is an error.
    pub(super) fn read_back(
        &self,
        key: &Blob,
        object: &T,
        content: &RpbContent,
        check: Purpose<'_>,
    ) -> Result<T, ObjectError> {
        let trace = |object| {
            let mut trace = 0;
            self.serialize(object, Purpose::Trace(&mut trace)).map(|_| trace)
        };
        let (written, mut read) = (trace(object)?, self.decode_as_stored(key, content)?);
        if written != trace(&read)? {
            self.serialize(object, check)?;
        }
        self.record_changes(key, &mut read, Some(object), Comparison::ReadBack)?;
        Ok(read)
    }

    /// Stamps the differences of `object` from `other`, if the type has stamps.
    pub(super) fn record_changes(
        &self,
        key: &Blob,
        object: &mut T,
        other: Option<&T>,
        comparison: Comparison,
    ) -> Result<(), ObjectError> {
        let Some(record) = T::RECORD_CHANGES else { return Ok(()) };
        record(object, other, comparison.into()).map_err(|fault| self.bucket.refusal(key, None, fault))
    }

    /// Returns the merged `siblings` once more, for [`record_changes`](Self::record_changes); `None` if there is no object, or
    /// if the type records nothing.
    pub(super) fn unchanged(
        &self,
        key: &Blob,
        siblings: &[RpbContent],
        notes: Option<&ReadNotes>,
    ) -> Result<Option<T>, ObjectError> {
        if T::RECORD_CHANGES.is_some() { self.merge(key, siblings, None, notes) } else { Ok(None) }
    }

    /// Fails unless `object` has the key under which it was read.
    pub(super) fn check_same_key(&self, key: &Blob, object: &T) -> Result<(), ObjectError> {
        let reason = "an update cannot change the key: while nobody writes the object, `create` it with the new key, and if \
                      that succeeds, delete the old key";
        if object.key().has_term(key) { Ok(()) } else { Err(self.bucket.refusal(key, None, ValueFault::new(reason))) }
    }

    /// Returns the content that replaces `siblings` with `merged`, which the type's rule has made from them.
    pub(super) fn encode_merged(
        &self,
        key: &Blob,
        mut merged: T,
        siblings: &[RpbContent],
        notes: &ReadNotes,
    ) -> Result<RpbContent, ObjectError> {
        // This stamps nothing, but shows that each nested struct is the one that was read in its place.
        let unchanged = self.unchanged(key, siblings, None)?;
        self.record_changes(key, &mut merged, unchanged.as_ref(), Comparison::Update)?;
        self.encode(&merged, siblings, notes)
    }

    /// Returns the content that replaces `siblings` with `object`, which the program has made from their merge.
    pub(super) fn encode_after_merge(
        &self,
        key: &Blob,
        object: &T,
        siblings: &[RpbContent],
        notes: &ReadNotes,
    ) -> Result<RpbContent, ObjectError> {
        // Together, the merge and the program's change can look like a move, or hide one. So if there may be undeclared data,
        // they are applied one after the other.
        let is_merge = matches!(T::MERGE, MergeRule::Function(_)) && has_several_values(siblings);
        let keeps_data = self.undeclared_fields == UndeclaredFields::Keep && !notes.show_exact_round_trips();
        let merge_notes = ReadNotes::default();
        match (is_merge && keeps_data)
            .then(|| self.merge(key, siblings, None, Some(&merge_notes)))
            .transpose()?
            .flatten()
        {
            Some(merged) => {
                let merged = self.encode_merged(key, merged, siblings, &merge_notes)?;
                self.encode(object, &[merged], &ReadNotes::default())
            }
            None => self.encode(object, siblings, notes),
        }
    }
}
