//! [`EarlierPages`]: tells whether an object was on an earlier page of a query.
//!
//! Riak lists an object once for each of its terms, so the object can have *entries* on several pages. Another process may
//! have read the earlier pages, so nothing is known about them except where they end. That is enough: an object belongs
//! on the page of [one of its entries](Candidate::page_entry), so it was returned if that entry is before that end.
//!
//! For example, a page starts with the entry `(30, "bob")`, and later meets `(36, "ada")`. The read of Ada shows that she
//! also has a sibling with the term 20. If that sibling wins the merge, the page leaves her out.

use riak_runtime::Blob;

use super::candidate::Candidate;
use super::index_range::IndexRange;
use super::{RiakObject, Typed};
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
    pub(super) fn have_returned<T: RiakObject, C>(
        &self,
        objects: &Typed<T, C>,
        range: &IndexRange,
        candidate: &Candidate<'_>,
    ) -> bool {
        let Self::EndBefore(start) = self else { return false };
        range.compare(&candidate.page_entry(objects), start).is_lt()
    }
}
