//! Builds the content that each kind of write stores, from the program's object and the siblings that were read.

use std::collections::HashSet;
use std::iter;

use riak_runtime::Blob;
use riak_runtime::client::Call;

use super::merge::{Comparison, Rank};
use super::object::{Purpose, Read, comparable_name};
use super::read_notes::ReadNotes;
use super::replace::Source;
use super::{MergeRule, ObjectError, RiakObject, Typed, newest_value, older_values};
use crate::Fetched;
use crate::object::Changed;
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;
use crate::sibling_metrics::SiblingOutcome;

/// An object as an update has written it, and the result of its change.
pub(super) struct Updated<T, R> {
    pub(super) object: T,
    pub(super) result: R,
}

/// When the merge of siblings is stored.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Need {
    Always,
    IfTermIsMissing,
}

impl<T: RiakObject, C: Call> Typed<T, C> {
    /// Returns the content of a `create`.
    pub(super) fn encode_new(&self, object: &T) -> Result<RpbContent, ObjectError> {
        self.encode(object, &[], &ReadNotes::default())
    }

    /// Returns the content of a `save_blindly`.
    pub(super) fn encode_blind(&self, key: &Blob, object: &T) -> Result<RpbContent, ObjectError> {
        let content = self.serialize(object, Purpose::Save)?;
        self.check_content(key, object, &content, &[])?;
        Ok(content)
    }

    /// Returns the content with which a `save` replaces the siblings from which its object was read.
    pub(super) fn encode_after_read(
        &self,
        key: &Blob,
        object: &T,
        read: &[RpbContent],
    ) -> Result<RpbContent, ObjectError> {
        let notes = ReadNotes::default();
        let Some(stored) = self.unchanged(key, read, Some(&notes))? else { return self.encode(object, read, &notes) };
        let mut stamped = self.copy(key, object)?;
        // The copy is rounded as the type writes it. Unless the stored object is too, the rounding would count as a change.
        let stored = if notes.are_round_trips_exact() {
            stored
        } else {
            self.read_back(key, &stored, &self.serialize(&stored, Purpose::Save)?, Purpose::Verify)?
        };
        self.record_changes(key, &mut stamped, Some(&stored), Comparison::Update)?;
        self.encode_after_merge(key, &stamped, read, &notes)
    }

    /// Returns the content with which a `save` without a clock replaces what its read has found.
    pub(super) fn encode_over(&self, key: &Blob, object: &T, found: &Fetched) -> Result<RpbContent, ObjectError> {
        let notes = ReadNotes::default();
        if let MergeRule::Function(merge) = T::MERGE
            && let Some(older) = self.merge_read(key, found.contents(), found.vclock(), Some(&notes))?
        {
            let mut merged = self.copy(key, object)?;
            merge(&mut merged, older);
            return self.encode_with(&merged, found.contents(), &notes, Source::Merge);
        }
        self.encode(object, found.contents(), &notes)
    }

    /// Returns the content with which a `replace` overwrites `siblings`.
    pub(super) fn encode_replacement(
        &self,
        key: &Blob,
        object: &T,
        siblings: &[RpbContent],
    ) -> Result<RpbContent, ObjectError> {
        // Without stamps, a concurrent write of any member would restore all others. Unreadable siblings have none.
        let (mut stamped, mut rank) = (None, None);
        if T::RECORD_CHANGES.is_some() {
            let stored = self.unchanged(key, siblings, None).ok().flatten();
            let stamped = stamped.insert(self.copy(key, object)?);
            self.record_changes(key, stamped, stored.as_ref(), Comparison::Replacement)?;
            rank = Some(Rank::replacement_entry(siblings).map_err(|fault| self.bucket.refusal(key, None, fault))?);
        }
        let object = stamped.as_ref().unwrap_or(object);
        let mut content = self.serialize(object, Purpose::Save)?;
        self.check_content(key, object, &content, siblings)?;
        content.usermeta.extend(rank);
        Ok(content)
    }

    /// Returns the object from which `update_or_create` starts if nothing is stored.
    pub(super) fn fallback(&self, key: &Blob, initial: &T) -> Result<T, ObjectError> {
        // Each round decodes its own copy, because `T` need not be `Clone`.
        let mut copy = self.decode_as_stored(key, &self.serialize(initial, Self::COPY)?)?;
        self.record_changes(key, &mut copy, None, Comparison::Insertion)?;
        Ok(copy)
    }

    /// Applies `change` to the object in `found`, or else to the result of `initial`.
    pub(super) fn update_round<R, E: From<ObjectError>>(
        &self,
        key: &Blob,
        found: &Fetched,
        initial: impl Fn() -> Result<T, ObjectError>,
        change: impl Fn(&mut T) -> Result<R, E>,
    ) -> Result<Changed<Updated<T, R>>, E> {
        let (stored, notes) = (found.contents(), ReadNotes::default());
        let mut object = self.merge_read(key, stored, found.vclock(), Some(&notes))?.map_or_else(&initial, Ok)?;
        let result = change(&mut object)?;
        let mut rank = None;
        if let Some(stored) = self.unchanged(key, stored, None)? {
            self.record_changes(key, &mut object, Some(&stored), Comparison::Update)?;
        } else if T::RECORD_CHANGES.is_some() {
            self.record_changes(key, &mut object, Some(&initial()?), Comparison::Fallback)?;
            rank = Some(Rank::fallback_entry());
        }
        self.check_same_key(key, &object)?;
        let mut content = self.encode_after_merge(key, &object, stored, &notes)?;
        content.usermeta.extend(rank);
        object.forget_read();
        Ok(Changed { content: Some(content), result: Updated { object, result } })
    }

    /// Applies `merge` to the siblings in `found`, if there are several.
    pub(super) fn resolve_round(
        &self,
        key: &Blob,
        found: &Fetched,
        merge: impl Fn(Vec<T>) -> T,
    ) -> Result<Changed<Option<T>>, ObjectError> {
        let Some(newest) = newest_value(found.contents()) else {
            return Ok(Changed { content: None, result: None });
        };
        let values = iter::once(newest).chain(older_values(found.contents(), newest));
        let (read, notes) = (Read::new(found.vclock(), found.contents()), ReadNotes::default());
        let decoded = values.map(|content| self.decode_with_notes(key, content, read.as_ref(), Some(&notes)));
        let mut siblings: Vec<T> = decoded.collect::<Result<_, ObjectError>>()?;
        if siblings.len() == 1 {
            return Ok(Changed { content: None, result: siblings.pop() });
        }
        let mut merged = merge(siblings);
        SiblingOutcome::Merged.count(T::BUCKET);
        if let Some(stored) = self.unchanged(key, found.contents(), None)? {
            self.record_changes(key, &mut merged, Some(&stored), Comparison::Update)?;
        }
        self.check_same_key(key, &merged)?;
        let content = Some(self.encode(&merged, found.contents(), &notes)?);
        merged.forget_read();
        Ok(Changed { content, result: Some(merged) })
    }

    /// Returns the merge of several siblings by the rule of the type, if it has to be stored.
    pub(super) fn encode_merge_of(
        &self,
        key: &Blob,
        siblings: &[RpbContent],
        need: Need,
    ) -> Result<Option<RpbContent>, ObjectError> {
        let notes = ReadNotes::default();
        let merged = match self.merge_read(key, siblings, None, Some(&notes)) {
            Ok(Some(merged)) => merged,
            Err(error) if need == Need::Always => return Err(error),
            // Siblings that cannot be read have no merge that a query could miss. Each read reports them.
            _ => return Ok(None),
        };
        let is_listed = have_all_terms(siblings, &self.serialize(&merged, Purpose::Terms)?.indexes);
        (need == Need::Always || !is_listed).then(|| self.encode_merged(key, merged, siblings, &notes)).transpose()
    }
}

/// Reports whether each of the `terms` is in one of the `siblings`.
fn have_all_terms(siblings: &[RpbContent], terms: &[RpbPair]) -> bool {
    let entry = |pair: &RpbPair| (comparable_name(&pair.key), pair.value.clone());
    let listed: HashSet<_> = siblings.iter().flat_map(|sibling| &sibling.indexes).map(entry).collect();
    terms.iter().all(|term| listed.contains(&entry(term)))
}
