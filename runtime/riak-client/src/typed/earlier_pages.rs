//! [`EarlierPages`]: tells whether an object was on an earlier page of a query.
//!
//! Riak lists an object once for each of its terms, so the object can have *entries* on several pages. Another process may
//! have read the earlier pages, so nothing is known about them except where they end. That is enough: an object is returned
//! at its first entry, so it was on an earlier page if it has an entry before that end.
//!
//! For example, a page starts with the entry `(30, "bob")`, and later meets `(36, "ada")`. The read of Ada shows that she
//! also has the term 20, so the page leaves her out.

use riak_runtime::Blob;

use super::candidate::Candidate;
use super::index_range::IndexRange;
use super::term::RiakTerm;
use crate::index::IndexEntry;

/// Where the earlier pages of a query end.
pub(super) enum EarlierPages {
    /// The query starts at the beginning of its range.
    None,
    /// The query continues after a page, and has not met an entry yet.
    EndNotKnown,
    /// All entries before this one were on earlier pages.
    EndBefore(IndexEntry),
}

impl EarlierPages {
    pub(super) fn new(continuation: Option<&Blob>) -> Self {
        if continuation.is_some() { Self::EndNotKnown } else { Self::None }
    }

    /// Records an entry that the query has met. The first one shows where the earlier pages end.
    pub(super) fn record_if_first(&mut self, entry: &IndexEntry) {
        if matches!(self, Self::EndNotKnown) {
            *self = Self::EndBefore(entry.clone());
        }
    }

    /// Reports whether the object of `candidate` was on an earlier page.
    pub(super) fn have_returned<I: RiakTerm>(&self, range: &IndexRange<I>, candidate: &Candidate<'_, I>) -> bool {
        let Self::EndBefore(start) = self else { return false };
        // Riak sorts entries by their terms, and then by their keys.
        let is_before_start = |term| {
            let by_term = range.kind.compare(term, range.term_of(start));
            by_term.then_with(|| candidate.key.cmp(&start.key)).is_lt()
        };
        // An object that has lost its listed term has just changed. Its other entries may then be newer than the earlier
        // pages, so they prove nothing.
        candidate.terms_of_other_entries().any(is_before_start) && candidate.has_listed_term()
    }
}
