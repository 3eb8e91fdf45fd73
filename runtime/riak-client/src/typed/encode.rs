//! Turns an object into the content that a write stores, and checks how that content is read back.
//!
//! Invariant: before content is stored, it is decoded, and the result has the index terms of the object and the same
//! [stamps](super::merge), which are the times of changes that merges compare.

use riak_runtime::Blob;

use super::line_breaks::check_line_breaks;
use super::merge::Comparison;
use super::object::{Purpose, WriteTo};
use super::read_notes::ReadNotes;
use super::replace::{Replacement, Source, UndeclaredFields, content_replacing};
use super::round_trip::check_same_terms;
use super::{MergeRule, ObjectError, ObjectWriter, RiakObject, RiakTerm, Typed, ValueFault};
use super::{has_several_values, newest_value};
use crate::riak_kv::RpbContent;

impl<T: RiakObject, C> Typed<T, C> {
    /// The check of a copy that is made by encoding and decoding: it must not lose a field.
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

    /// Like [`encode`](Self::encode), for an object from any `source`.
    pub(super) fn encode_with(
        &self,
        object: &T,
        stored: &[RpbContent],
        notes: &ReadNotes,
        source: Source,
    ) -> Result<RpbContent, ObjectError> {
        let key = object.key().to_term();
        let notes_of = |sibling: &RpbContent| {
            let decode_for_notes = || {
                let notes = ReadNotes::default();
                // An error is ignored, because the value's notes are taken before an unreadable index fails the decoding.
                _ = self.decode_with_notes(&key, sibling, None, Some(&notes));
                notes.of(sibling)
            };
            notes.of(sibling).or_else(decode_for_notes)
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
        let write_to: WriteTo<'_> = &|writer| read.write_to(writer);
        let checked = check_line_breaks(write_to, content, stored).and_then(|()| check_same_terms(write_to, content));
        checked.map_err(|fault| self.bucket.refusal(key, None, fault))
    }

    /// Serializes an object, without the undeclared fields, indexes and metadata of the stored siblings.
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

    /// Decodes the `content` of `object`, and fails if stamps are lost.
    ///
    /// A *trace* is a hash of what a value serializes. If the result has another trace than `object`, then `object` is
    /// serialized with the purpose `check`, which makes the slower comparison and fails if the difference is a loss.
    pub(super) fn read_back(
        &self,
        key: &Blob,
        object: &T,
        content: &RpbContent,
        check: Purpose<'_>,
    ) -> Result<T, ObjectError> {
        let trace_of = |object| {
            let mut trace = 0;
            self.serialize(object, Purpose::Trace(&mut trace)).map(|_| trace)
        };
        let (written, mut read) = (trace_of(object)?, self.decode_as_stored(key, content)?);
        if written != trace_of(&read)? {
            self.serialize(object, check)?;
        }
        self.record_changes(key, &mut read, Some(object), Comparison::ReadBack)?;
        Ok(read)
    }

    /// Stamps the differences of `object` from `other`, if the type has stamps. Fails for a change that a merge would undo.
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

    /// Decodes and merges `siblings` a second time, so that [`record_changes`](Self::record_changes) has the object as it was
    /// before the program's change. Returns `None` if there is no object, or if the type has no stamps.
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
        // Nothing has changed, so this stamps nothing. It marks each nested struct as read, so that the struct keeps its
        // undeclared fields.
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
        // A write is refused if it may have moved a part with undeclared data. A removal by the merge and an insertion by the
        // program would look like such a move, and the merge could also hide one. So the two are applied one after the other.
        let is_merge = matches!(T::MERGE, MergeRule::Function(_)) && has_several_values(siblings);
        let may_have_undeclared_data =
            self.undeclared_fields == UndeclaredFields::Keep && !notes.are_round_trips_exact();
        let merge_notes = ReadNotes::default();
        if is_merge
            && may_have_undeclared_data
            && let Some(merged) = self.merge(key, siblings, None, Some(&merge_notes))?
        {
            let merged = self.encode_merged(key, merged, siblings, &merge_notes)?;
            return self.encode(object, &[merged], &ReadNotes::default());
        }
        self.encode(object, siblings, notes)
    }
}
