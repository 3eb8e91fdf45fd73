//! [`Selection`]: decides which index entries of a query become results, so that no object is returned twice.
//!
//! An *entry* is a term and the key of an object. Riak lists an object once for each of its terms, such as the tags of a
//! post. It also lists it for the terms of each *sibling*, which is a value that a concurrent write has left.
//!
//! The rule is that an object is returned at the first of its entries that the query meets. For example, Ada has an older
//! sibling with the age 20, and a newer one with the age 36, which wins when the siblings are merged:
//!
//! | entry | result of `by_age(..)` |
//! |--|--|
//! | `(20, "ada")` | Ada, who is 36 |
//! | `(30, "bob")` | Bob, who is 30 |
//! | `(36, "ada")` | none, because Ada was returned |
//!
//! Waiting for the entry 36 would keep the results in order, but could lose Ada: if her newer sibling was written after
//! Riak made its list, that entry never comes.

use std::collections::HashSet;

use riak_runtime::Blob;

use super::candidate::{Candidate, Match};
use super::earlier_pages::EarlierPages;
use super::index_range::IndexRange;
use super::matches::Read;
use super::term::RiakTerm;
use super::{ObjectError, RiakObject, Typed};
use crate::index::IndexEntry;

/// The state of one stream or one page.
///
/// The query passes each entry to [`admit`](Self::admit), reads the objects of the admitted entries, and passes the reads
/// to [`select`](Self::select), in the order of their entries.
pub(super) struct Selection<T, I, C> {
    objects: Typed<T, C>,
    range: IndexRange<I>,
    earlier_pages: EarlierPages,
    reads: Reads,
    /// The keys whose further entries are no results. [`Reads`] says when a key is added.
    handled_keys: HashSet<Blob>,
}

/// How often a query reads an object that has several entries. This trades requests for memory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reads {
    /// Only at its first entry. For that, every key is remembered before its read.
    OncePerKey,
    /// Possibly at each entry. A key is remembered only after its read, and only if the read shows further entries. So a
    /// stream of objects with one term and no siblings needs no memory, however long it is.
    OncePerEntry,
}

impl<T: RiakObject, I: RiakTerm, C: Clone> Selection<T, I, C> {
    pub(super) fn new(objects: &Typed<T, C>, range: &IndexRange<I>, earlier_pages: EarlierPages, reads: Reads) -> Self {
        Self { objects: objects.clone(), range: range.clone(), earlier_pages, reads, handled_keys: HashSet::new() }
    }

    /// Records an entry in the range, and reports whether its object has to be read.
    pub(super) fn admit(&mut self, entry: &IndexEntry) -> bool {
        self.earlier_pages.record_entry(entry);
        match self.reads {
            Reads::OncePerKey => self.handled_keys.insert(entry.key.clone()),
            Reads::OncePerEntry => true,
        }
    }

    /// Returns the object of a read, unless it was returned before, is deleted, or is no longer in the range.
    pub(super) fn select(&mut self, read: &Read) -> Result<Option<T>, ObjectError> {
        // With `OncePerKey`, `admit` has already left out the repeated keys.
        let checks_keys = self.reads == Reads::OncePerEntry;
        let candidate = Candidate::new(&self.range, read);
        if checks_keys && self.handled_keys.contains(candidate.key) {
            return Ok(None);
        }
        if self.earlier_pages.contain(&self.range, &candidate) {
            return Ok(None);
        }
        let Some(object) = self.objects.object_in(candidate.key, &read.response)? else { return Ok(None) };
        if matches!(candidate.compare(&self.objects, &object)?, Match::OutOfRange) {
            return Ok(None);
        }
        if checks_keys && candidate.terms_of_other_entries().next().is_some() {
            self.handled_keys.insert(candidate.key.clone());
        }
        Ok(Some(object))
    }
}
