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
    FirstMergedTerm,
    /// At each entry with a term of the merged object.
    EachMergedTerm,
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
        let sibling_terms = || contents.iter().flat_map(|content| stored_terms(content, &self.index));
        // The ordinary case: the object has only the entry that was read. A query of one term gets no terms from Riak.
        if contents.len() == 1 && sibling_terms().eq([entry.term.as_ref().unwrap_or(&self.ends[0])]) {
            return Ok(Some(entry));
        }
        let merged_terms = objects.terms_of_merged(&entry.key, &self.index, contents, merged)?;
        let (of_merged, of_siblings) = (self.in_range(&merged_terms), self.in_range(sibling_terms()));
        let Some(term) = &entry.term else {
            // The query has not asked for terms, because it reads each object once.
            return Ok((!of_merged.is_empty()).then_some(entry));
        };
        let returned = if of_siblings.contains(&term) {
            returned_term(self.return_at, term, &of_merged, &of_siblings)
        } else {
            // The entry is outdated. The object's new entries may be behind the query, so it is returned here.
            (!of_merged.is_empty() && !self.returned_with_siblings.contains(&entry.key)).then(|| term.clone())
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
/// Both lists have only terms in the range, in Riak's order, and `of_siblings` contains `term`. For example, if the
/// siblings have the terms 1, 2 and 3, the object is returned at these entries:
///
/// | `of_merged` | `FirstEntry` | `FirstMergedTerm` | `EachMergedTerm` |
/// |--|--|--|--|
/// | 2 and 3 | 1 | 2 | 2 and 3 |
/// | 4, which the merge has computed | 1 | 1 | 1, with the term 4 |
/// | nothing | none | none | none |
fn returned_term(return_at: ReturnAt, term: &Blob, of_merged: &[&Blob], of_siblings: &[&Blob]) -> Option<Blob> {
    let first_of_merged = *of_merged.first()?;
    let first_of_both = of_merged.iter().find(|term| of_siblings.contains(term));
    match (return_at, first_of_both) {
        (ReturnAt::FirstMergedTerm, Some(first)) => (term == *first).then(|| term.clone()),
        (ReturnAt::EachMergedTerm, Some(_)) => of_merged.contains(&term).then(|| term.clone()),
        (ReturnAt::FirstEntry, _) | (_, None) => (term == of_siblings[0]).then(|| first_of_merged.clone()),
    }
}

impl<T: RiakObject, C> Typed<T, C> {
    /// Returns the terms that a merged object has in an index.
    ///
    /// These are the stored terms of the newest sibling, unless the merge has changed the indexed member. Stored terms
    /// are preferred, because the index may belong to another program, and the type may not even declare it.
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
