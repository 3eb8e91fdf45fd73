//! [`Selection`]: decides at which of its index entries a query returns an object.
//!
//! Riak lists an object under each term of each sibling. For example, an order with the siblings `open` and `paid` is
//! listed under both terms until its next write, although a read merges the siblings to one order.
//!
//! Invariant: for an object that has not changed since Riak listed it, the decision depends only on the entry and the
//! object. So it is the same on each page, and in each process.

use std::collections::HashSet;

use riak_runtime::Blob;

use super::object::stored_terms;
use super::range::RangeFilter;
use super::term::RiakTerm;
use super::{ObjectError, RiakObject, Typed, newest_value};
use crate::index::IndexEntry;
use crate::riak_kv::RpbContent;

/// The entries of an object at which a query returns the object.
#[derive(Clone, Copy)]
pub(super) enum ReturnAt {
    /// At the first entry in the range, because the query reads the object only for that entry.
    FirstEntry,
    /// At the first entry with a term of the merged object, so that objects are in the order of their terms.
    FirstOwnTerm,
    /// At each entry with a term of the merged object.
    EachOwnTerm,
}

/// The range of a query of a secondary index, to compare objects with it after they are read.
pub(super) struct Selection<I> {
    /// The full name of the index.
    pub(super) index: Blob,
    /// The first and the last term that Riak is asked for.
    pub(super) ends: [Blob; 2],
    pub(super) filter: Option<RangeFilter<I>>,
    pub(super) return_at: ReturnAt,
    /// The keys of the objects with siblings that were returned. The caller may update such an object before the query
    /// reaches the entries of its other siblings.
    pub(super) returned_with_siblings: HashSet<Blob>,
}

impl<I: RiakTerm> Selection<I> {
    /// Returns the entry with which the query returns `merged`; `None` if the query leaves the object out at this
    /// entry. `merged` is the object whose siblings are `contents`.
    pub(super) fn select<T: RiakObject, C>(
        &mut self,
        objects: &Typed<T, C>,
        entry: IndexEntry,
        contents: &[RpbContent],
        merged: &T,
    ) -> Result<Option<IndexEntry>, ObjectError> {
        let listed_terms = || contents.iter().flat_map(|content| stored_terms(content, &self.index));
        // The ordinary case: the object has only the entry that was read. A query of one term gets no terms from Riak.
        if contents.len() == 1 && listed_terms().eq([entry.term.as_ref().unwrap_or(&self.ends[0])]) {
            return Ok(Some(entry));
        }
        let own_terms = objects.terms_of_merged(&entry.key, &self.index, contents, merged)?;
        let (own, listed) = (self.in_range(&own_terms), self.in_range(listed_terms()));
        let Some(term) = &entry.term else {
            // The query has not asked for terms, because it reads each object once.
            return Ok((!own.is_empty()).then_some(entry));
        };
        let returned = if listed.contains(&term) {
            returned_term(self.return_at, term, &own, &listed)
        } else {
            // The object has changed since Riak listed it, so the query may not have any of its present entries.
            (!own.is_empty() && !self.returned_with_siblings.contains(&entry.key)).then(|| term.clone())
        };
        if returned.is_some() && contents.len() > 1 {
            self.returned_with_siblings.insert(entry.key.clone());
        }
        Ok(returned.map(|term| IndexEntry { term: Some(term), ..entry }))
    }

    /// Returns the terms that are in the range, in Riak's order.
    fn in_range<'t>(&self, terms: impl IntoIterator<Item = &'t Blob>) -> Vec<&'t Blob> {
        let [first, last] = &self.ends;
        let is_requested = |term: &&Blob| I::KIND.compare(first, term).is_le() && I::KIND.compare(term, last).is_le();
        // An invalid term is reported at its own entry.
        let passes_filter = |term: &&Blob| self.filter.as_ref().is_none_or(|filter| filter.contains(term) == Ok(true));
        let mut terms: Vec<_> = terms.into_iter().filter(is_requested).filter(passes_filter).collect();
        terms.sort_unstable_by(|one, other| I::KIND.compare(one, other));
        terms
    }
}

/// Returns the term with which an object is returned at the entry with `term`; `None` if it is not returned there.
///
/// `own` has the terms of the merged object, and `listed` those of all siblings, among them `term`. Both have only terms
/// in the range, in Riak's order.
fn returned_term(return_at: ReturnAt, term: &Blob, own: &[&Blob], listed: &[&Blob]) -> Option<Blob> {
    let first_own = *own.first()?;
    let first_own_and_listed = own.iter().find(|own| listed.contains(own));
    match (return_at, first_own_and_listed) {
        (ReturnAt::FirstOwnTerm, Some(first)) => (term == *first).then(|| term.clone()),
        (ReturnAt::EachOwnTerm, Some(_)) => own.contains(&term).then(|| term.clone()),
        // A merge can compute a term that no sibling has.
        (ReturnAt::FirstEntry, _) | (_, None) => (term == listed[0]).then(|| first_own.clone()),
    }
}

impl<T: RiakObject, C> Typed<T, C> {
    /// Returns the terms that a merged object has in an index.
    ///
    /// These are the stored terms of the newest sibling, unless the merge has changed the indexed member. The terms are
    /// not always computed from the object, because another program may write them differently, or alone.
    fn terms_of_merged(
        &self,
        key: &Blob,
        index: &Blob,
        contents: &[RpbContent],
        merged: &T,
    ) -> Result<Vec<Blob>, ObjectError> {
        let Some(newest) = newest_value(contents) else { return Ok(Vec::new()) };
        let computed_terms = |object: &T| {
            let mut content = RpbContent::default();
            self.write(object, &mut content).map(|()| stored_terms(&content, index).cloned().collect::<Vec<_>>())
        };
        if T::MERGES && contents.len() > 1 {
            let after_merge = computed_terms(merged)?;
            if after_merge != computed_terms(&self.decode(key, newest, None)?)? {
                return Ok(after_merge);
            }
        }
        Ok(stored_terms(newest, index).cloned().collect())
    }
}
