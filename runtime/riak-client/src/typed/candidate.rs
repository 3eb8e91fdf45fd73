//! [`Candidate`]: compares an object that a query has read with the index entry that has led to it.
//!
//! An *entry* is a term and the key of an object, such as `(36, "ada")` in an index of ages. The object need not have the
//! term of its entry, for three reasons:
//!
//! - Riak lists an object under the terms of all its *siblings*, the values that concurrent writes have left. If Ada has
//!   siblings with the ages 36 and 37, she has both entries, but a read merges the siblings to one user with one age.
//! - The object is read after Riak has listed it, so another writer may have changed it in between.
//! - Another program may have changed the value, and left the old term. So the value decides, and not the stored terms.
//!
//! Invariant: an object is [`Match::OutOfRange`] only if that is certain.

use std::collections::HashSet;
use std::iter;

use riak_runtime::Blob;

use super::index_range::IndexRange;
use super::matches::Read;
use super::object::{ObjectWriter, Purpose, values_named};
use super::{ObjectError, RiakObject, Typed, newest_value};
use crate::index::IndexEntry;
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;

/// How an object, with its siblings merged, compares with its entry.
pub(super) enum Match {
    /// The object has the term of the entry.
    SameTerm,
    /// The entry belongs to another sibling, or is outdated. The merged value is in the range too, and this is its first
    /// term there.
    OtherTerm(Blob),
    /// The object has no siblings. It has changed since Riak listed it, but is still in the range.
    Moved,
    /// The object has no term in the range.
    OutOfRange,
}

/// An entry of a query, with the siblings that the read of its object has returned.
pub(super) struct Candidate<'r> {
    range: &'r IndexRange,
    pub(super) key: &'r Blob,
    /// The term of the entry.
    pub(super) listed_term: &'r Blob,
    /// An object without concurrent writes has exactly one.
    siblings: &'r [RpbContent],
}

impl<'r> Candidate<'r> {
    pub(super) fn new(range: &'r IndexRange, read: &'r Read) -> Self {
        Self { range, key: &read.entry.key, listed_term: range.term_of(&read.entry), siblings: &read.response.content }
    }

    pub(super) fn has_siblings(&self) -> bool {
        self.siblings.len() > 1
    }

    /// Reports whether any sibling still has the term under which Riak has listed the object.
    fn has_listed_term(&self) -> bool {
        self.terms_of_all_siblings().any(|term| term == self.listed_term)
    }

    /// Returns the terms of the other entries that the object now has in the range.
    pub(super) fn terms_of_other_entries(&self) -> impl Iterator<Item = &Blob> {
        self.terms_of_all_siblings().filter(|term| *term != self.listed_term && self.range.contains(term))
    }

    fn terms_of_entries(&self) -> impl Iterator<Item = &Blob> {
        iter::once(self.listed_term).chain(self.terms_of_other_entries())
    }

    fn terms_of_all_siblings(&self) -> impl Iterator<Item = &Blob> {
        self.siblings.iter().flat_map(|sibling| values_named(&sibling.indexes, &self.range.index))
    }

    /// Compares the entry with `merged`, which is the result of merging the siblings.
    pub(super) fn compare<T: RiakObject, C>(&self, objects: &Typed<T, C>, merged: &T) -> Result<Match, ObjectError> {
        // A key never changes.
        if self.range.is_of_keys() {
            return Ok(Match::SameTerm);
        }
        let terms = self.terms_of_merged(objects, merged)?;
        if terms.contains(self.listed_term) {
            return Ok(Match::SameTerm);
        }
        Ok(match self.range.first_of(terms.iter().filter(|term| self.range.contains(term))) {
            Some(first_term) if self.has_siblings() || self.has_listed_term() => Match::OtherTerm(first_term.clone()),
            Some(_) => Match::Moved,
            None => Match::OutOfRange,
        })
    }

    /// Returns the entry whose page the object belongs on.
    ///
    /// That is its first entry with a term of the merged value, because an update removes the terms that only other
    /// siblings have. If there is no such entry, it is the object's first entry, so that the object is not missed.
    pub(super) fn page_entry<T: RiakObject, C>(&self, objects: &Typed<T, C>) -> IndexEntry {
        let entry = |term: &Blob| IndexEntry { key: self.key.clone(), term: Some(term.clone()), object: None };
        // An object that has lost its listed term has just changed. Its other entries may then be newer than the
        // earlier pages, so they prove nothing.
        if self.terms_of_other_entries().next().is_none() || !self.has_listed_term() {
            return entry(self.listed_term);
        }
        // An object without siblings belongs at its first entry, so it need not be decoded. The error for siblings that
        // cannot be decoded belongs there too.
        let merged_terms = if self.has_siblings()
            && let Ok(Some(merged)) = objects.merge(self.key, self.siblings, None, None)
        {
            self.terms_of_merged(objects, &merged).unwrap_or_default().into_iter().collect()
        } else {
            HashSet::new()
        };
        let first_merged_term =
            self.range.first_of(self.terms_of_entries().filter(|term| merged_terms.contains(*term)));
        let term = first_merged_term.or_else(|| self.range.first_of(self.terms_of_entries()));
        entry(term.unwrap_or(self.listed_term))
    }

    /// Returns the terms that the merged object has in the index.
    ///
    /// If the type declares the index, these are the terms of its member. Otherwise, they are the stored terms of the
    /// newest sibling.
    fn terms_of_merged<T: RiakObject, C>(&self, objects: &Typed<T, C>, merged: &T) -> Result<Vec<Blob>, ObjectError> {
        let Some(newest) = newest_value(self.siblings) else { return Ok(Vec::new()) };
        let pair = |term: &Blob| RpbPair { value: Some(term.clone()), ..RpbPair::new(self.range.index.clone()) };
        let mut indexes: Vec<_> = values_named(&newest.indexes, &self.range.index).map(pair).collect();
        if indexes.is_empty() {
            // That proves nothing, because the writer of the sibling may not know the index. So Riak's entries count.
            indexes = self.terms_of_entries().map(pair).collect();
        }
        // Writing an object replaces the terms of the indexes that its type declares, and keeps all others.
        let mut content = RpbContent { indexes, ..RpbContent::default() };
        let mut writer = ObjectWriter { content: &mut content, purpose: Purpose::Terms };
        merged.write_to(&mut writer).map_err(|fault| objects.bucket.fault(self.key, None, fault))?;
        Ok(values_named(&content.indexes, &self.range.index).cloned().collect())
    }
}
