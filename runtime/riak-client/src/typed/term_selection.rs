//! [`TermSelection`]: decides the results of `with_terms`, which returns an object once for each of its terms.
//!
//! Normally, each index *entry*, which is a term and a key, is one result. But Riak also lists the terms of *siblings*, the
//! values that concurrent writes have left, and a read merges these to one object. For example, Ada has an older sibling with
//! the age 20, and a newer one with the age 36, which wins:
//!
//! | entry         | result                                 |
//! |---------------|----------------------------------------|
//! | `(20, "ada")` | `(36, Ada)`                            |
//! | `(30, "bob")` | `(30, Bob)`                            |
//! | `(36, "ada")` | none, because that result was returned |
//!
//! Waiting for the entry 36 could lose Ada: if her newer sibling was written after Riak made its list, that entry never
//! comes.

use std::collections::{HashMap, HashSet};

use riak_runtime::Blob;

use super::candidate::{Candidate, Match};
use super::earlier_pages::EarlierPages;
use super::index_range::IndexRange;
use super::matches::Read;
use super::term::RiakTerm;
use super::{ObjectError, RiakObject, Typed};

/// The state of one stream.
pub(super) struct TermSelection<T, C> {
    objects: Typed<T, C>,
    range: IndexRange,
    earlier_pages: EarlierPages,
    /// For each returned object with siblings or further entries, by its key, the term of its first result. Other objects
    /// are not remembered, because the query does not meet them again.
    first_results: HashMap<Blob, Blob>,
    /// The keys of the objects whose error was returned.
    failed_keys: HashSet<Blob>,
}

impl<T: RiakObject, C: Clone> TermSelection<T, C> {
    pub(super) fn new(objects: &Typed<T, C>, range: &IndexRange, earlier_pages: EarlierPages) -> Self {
        Self {
            objects: objects.clone(),
            range: range.clone(),
            earlier_pages,
            first_results: HashMap::new(),
            failed_keys: HashSet::new(),
        }
    }

    /// Returns the result for an entry and the read of its object, if there is one. The reads have to come in the order of
    /// their entries.
    pub(super) fn select<I: RiakTerm>(&mut self, read: &Read) -> Result<Option<(I, T)>, ObjectError> {
        self.earlier_pages.record_if_first(&read.entry);
        let candidate = Candidate::new(&self.range, read);
        let object = match self.objects.object_in(candidate.key, &read.response) {
            Ok(Some(object)) => object,
            Ok(None) => return Ok(None),
            // The error is about the object, and not about one of its terms, so it is returned once.
            Err(error) => {
                let is_on_earlier_page = self.earlier_pages.have_returned(&self.objects, &self.range, &candidate);
                let is_first = !is_on_earlier_page && self.failed_keys.insert(candidate.key.clone());
                return if is_first { Err(error) } else { Ok(None) };
            }
        };
        let comparison = candidate.compare(&self.objects, &object)?;
        let Some(term) = self.term_of_result(&candidate, comparison) else { return Ok(None) };
        if candidate.has_siblings() || candidate.terms_of_other_entries().next().is_some() {
            self.first_results.entry(candidate.key.clone()).or_insert_with(|| term.clone());
        }
        let value = I::from_term(&term).map_err(|fault| {
            self.objects.bucket.fault(candidate.key, None, fault.of(&self.range.index.to_string_lossy()))
        })?;
        Ok(Some((value, object)))
    }

    /// Returns the term with which an object is returned at this entry; `None` if the entry is no result.
    fn term_of_result(&self, candidate: &Candidate<'_>, comparison: Match) -> Option<Blob> {
        let first_result = self.first_results.get(candidate.key);
        let has_no_result_yet =
            || first_result.is_none() && !self.earlier_pages.have_returned(&self.objects, &self.range, candidate);
        match comparison {
            // The merged object has another term, as at Ada's entry 20. It is returned with that term, so that it is not lost.
            Match::OtherTerm(merged_term) => has_no_result_yet().then_some(merged_term),
            // Each term of the object is a result, also if earlier pages had the object with other terms. The exception is a
            // term that the arm above has already returned, as at Ada's entry 36.
            Match::SameTerm => (first_result != Some(candidate.listed_term)).then(|| candidate.listed_term.clone()),
            // The object has changed since Riak listed it. It keeps the listed term, so that the terms stay in order: if Bob
            // has turned 31, the result is still `(30, Bob)`.
            Match::Moved => has_no_result_yet().then(|| candidate.listed_term.clone()),
            Match::OutOfRange => None,
        }
    }
}
