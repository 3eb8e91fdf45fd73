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

use std::collections::{HashMap, HashSet};

use riak_runtime::Blob;

use super::candidate::{Candidate, Match};
use super::index_range::IndexRange;
use super::matches::Read;
use super::term::RiakTerm;
use super::{ObjectError, RiakObject, Typed};
use crate::index::IndexEntry;

/// The state of one stream or one page.
///
/// The query passes each entry to [`admit`](Self::admit), and reads the objects of the admitted entries. It passes the
/// reads, in the order of their entries, either all to [`select_object`](Self::select_object) or all to
/// [`select_term`](Self::select_term).
pub(super) struct Selection<T, I, C> {
    objects: Typed<T, C>,
    range: IndexRange<I>,
    start: Start,
    reads: Reads,
    /// With [`Reads::OncePerKey`], the key of each admitted entry.
    admitted_keys: HashSet<Blob>,
    /// With [`Reads::OncePerEntry`], the returned objects that have further entries: the key, and the term of the first
    /// result.
    returned: HashMap<Blob, Blob>,
}

/// How often a query reads an object that has several entries. This trades requests for memory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reads {
    /// Only at its first entry. For that, the selection remembers every key.
    OncePerKey,
    /// At each entry. The read shows whether the object has further entries, and only such objects are remembered. So a
    /// stream of objects with one term and no siblings needs no memory, however long it is.
    OncePerEntry,
}

/// Where in its range a stream or a page starts.
enum Start {
    /// At the beginning, so there are no earlier pages.
    Beginning,
    /// After an earlier page. This becomes `At` when Riak lists the first entry.
    AfterPage,
    /// After an earlier page, with this entry. All entries before it were on earlier pages.
    At(IndexEntry),
}

impl<T: RiakObject, I: RiakTerm, C: Clone> Selection<T, I, C> {
    /// Creates the selection for a query that starts after `continuation`, or else at the beginning of its range.
    pub(super) fn new(objects: &Typed<T, C>, range: &IndexRange<I>, continuation: Option<&Blob>, reads: Reads) -> Self {
        Self {
            objects: objects.clone(),
            range: range.clone(),
            start: if continuation.is_some() { Start::AfterPage } else { Start::Beginning },
            reads,
            admitted_keys: HashSet::new(),
            returned: HashMap::new(),
        }
    }

    /// Returns an entry if its object has to be read, or an error if its term is not a valid `I`.
    pub(super) fn admit(&mut self, entry: IndexEntry) -> Option<Result<IndexEntry, ObjectError>> {
        if matches!(self.start, Start::AfterPage) {
            self.start = Start::At(entry.clone());
        }
        match self.range.includes_entry(&entry) {
            Err(fault) => Some(Err(self.objects.fault(&entry.key, None, fault))),
            // Riak lists entries outside of the range if it sorts the terms differently from the type `I`.
            Ok(false) => None,
            Ok(true) => match self.reads {
                Reads::OncePerKey => self.admitted_keys.insert(entry.key.clone()).then_some(Ok(entry)),
                Reads::OncePerEntry => Some(Ok(entry)),
            },
        }
    }

    /// Returns the object of a read, unless it was returned before, is deleted, or is no longer in the range.
    pub(super) fn select_object(&mut self, read: &Read) -> Result<Option<T>, ObjectError> {
        let candidate = Candidate::new(&self.range, read);
        if self.was_returned(&candidate) {
            return Ok(None);
        }
        let Some(object) = self.objects.object_in(candidate.key, &read.response)? else { return Ok(None) };
        if matches!(candidate.compare(&self.objects, &object)?, Match::OutOfRange) {
            return Ok(None);
        }
        if self.reads == Reads::OncePerEntry && candidate.terms_of_other_entries().next().is_some() {
            self.returned.insert(candidate.key.clone(), candidate.listed_term.clone());
        }
        Ok(Some(object))
    }

    /// Returns the object of a read with a term, for `with_terms`, which has a result for each term of the merged object.
    /// That needs [`Reads::OncePerEntry`].
    ///
    /// Normally, each entry is a result with its own term. An entry whose term the merged object lacks is a result only if
    /// the object has none so far, so that the object is not lost.
    pub(super) fn select_term(&mut self, read: &Read) -> Result<Option<(I, T)>, ObjectError> {
        let candidate = Candidate::new(&self.range, read);
        let (key, listed_term) = (candidate.key, candidate.listed_term);
        let Some(object) = self.objects.object_in(key, &read.response)? else { return Ok(None) };
        let term = match candidate.compare(&self.objects, &object)? {
            // Ada's entry 20, in the example at the top: the result is `(36, Ada)`.
            Match::OtherSibling(merged_term) => (!self.was_returned(&candidate)).then_some(merged_term),
            // Bob's entry is the result `(30, Bob)`. Ada's entry 36 is none, because she was returned with that term.
            Match::SameTerm => (self.returned.get(key) != Some(listed_term)).then(|| listed_term.clone()),
            // If Bob has turned 31 since Riak listed him, the result is still `(30, Bob)`, so that the terms stay in order.
            Match::Moved => (!self.was_returned(&candidate)).then(|| listed_term.clone()),
            Match::OutOfRange => None,
        };
        let Some(term) = term else { return Ok(None) };
        // Without siblings, each further entry is a result of its own, so the object need not be remembered.
        if candidate.has_siblings() {
            self.returned.entry(key.clone()).or_insert_with(|| term.clone());
        }
        let value = I::from_term(&term).map_err(|fault| self.objects.fault(key, None, fault))?;
        Ok(Some((value, object)))
    }

    /// Reports whether an object was returned at an earlier entry, by this selection or on an earlier page.
    fn was_returned(&self, candidate: &Candidate<'_, I>) -> bool {
        self.returned.contains_key(candidate.key) || self.was_on_earlier_page(candidate)
    }

    /// Reports whether an object was on an earlier page, because it has an entry before the start of this page.
    ///
    /// That is all that can be known about earlier pages, because another process may have read them. If a page starts at
    /// `(30, "bob")`, it meets Ada at her entry 36, sees that she also has the entry 20, and leaves her out.
    fn was_on_earlier_page(&self, candidate: &Candidate<'_, I>) -> bool {
        let Start::At(start) = &self.start else { return false };
        // Riak sorts entries by their terms, and then by their keys.
        let is_before_start = |term| {
            let by_term = self.range.kind.compare(term, self.range.term_of(start));
            by_term.then_with(|| candidate.key.cmp(&start.key)).is_lt()
        };
        // An object that has lost its listed term has just changed. Its other entries may then be newer than the earlier
        // pages, so they prove nothing.
        candidate.terms_of_other_entries().any(is_before_start) && candidate.has_listed_term()
    }
}
