//! [`Selection`]: decides which index entries of a query become results, so that no object is returned twice.
//!
//! An *entry* is a term and the key of an object. Riak lists an object once for each of its terms, such as the tags of a
//! post. It also lists it for the terms of each *sibling*, which is a value that a concurrent write has left.
//!
//! An object is a result if it is in the query's range after its siblings are merged. A stream returns it at the first
//! of its entries that it meets. For example, Ada has an older sibling with the age 20, and a newer one with the age
//! 36, which wins the merge:
//!
//! | entry | result of `by_age(..)` |
//! |--|--|
//! | `(20, "ada")` | Ada, who is 36 |
//! | `(30, "bob")` | Bob, who is 30 |
//! | `(36, "ada")` | none, because Ada was returned |
//!
//! The stream does not wait for the entry 36: if Ada's newer sibling was written after Riak made its list, that entry
//! never comes.
//!
//! Pages need another rule, because a page does not know the results of earlier ones. It has to tell from the read of
//! Ada whether she was returned. Her term 20 cannot show that, because it is removed if the caller updates her between
//! two pages. So she [belongs on the page](Candidate::page_entry) of the entry 36, which an update keeps. A page that
//! selects her at the entry 20 holds her back until it reaches the place of the entry 36, whether Riak has listed that
//! entry or not. If the page ends before that place, a later page selects her again.

use std::collections::HashSet;

use riak_runtime::Blob;

use super::candidate::{Candidate, Match};
use super::earlier_pages::EarlierPages;
use super::index_range::IndexRange;
use super::matches::Read;
use super::{ObjectError, RiakObject, Typed};

/// The keys of the entries that a [`Selection`] is given.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keys {
    /// The caller passes on only the first entry of each key, so the selection need not remember keys.
    Distinct,
    /// The caller passes on all entries.
    MayRepeat,
}

/// The state of one stream or one page.
pub(super) struct Selection<T, C> {
    objects: Typed<T, C>,
    range: IndexRange,
    /// Knows the objects that earlier pages have returned, if the query continues after a page.
    earlier_pages: EarlierPages,
    /// The keys of the returned objects that have further entries, such as Ada. Bob is not remembered, because the
    /// query does not meet him again. So a stream of objects like him needs no memory, however long it is.
    returned_keys: HashSet<Blob>,
    keys: Keys,
}

impl<T: RiakObject, C: Clone> Selection<T, C> {
    pub(super) fn new(objects: &Typed<T, C>, range: &IndexRange, earlier_pages: EarlierPages, keys: Keys) -> Self {
        Self { objects: objects.clone(), range: range.clone(), earlier_pages, returned_keys: HashSet::new(), keys }
    }

    /// Returns the result for an entry and the read of its object. The reads have to come in the order of their
    /// entries.
    ///
    /// Returns `None` if the object was returned before, is deleted, or is no longer in the range.
    pub(super) fn select(&mut self, read: &Read) -> Result<Option<T>, ObjectError> {
        // The first entry that a continued query meets shows where the earlier pages end.
        self.earlier_pages.record_if_first(&read.entry);

        let candidate = Candidate::new(&self.range, read);
        if self.was_returned(&candidate) {
            return Ok(None);
        }
        // An error takes the place of the object, so it is returned once, too.
        let Some(result) = self.object_in_range(&candidate, read).transpose() else { return Ok(None) };

        // The read has returned the terms of all siblings, so it shows whether the query will meet this object again,
        // provided that the object has not changed since Riak listed it.
        let has_further_entries = candidate.terms_of_other_entries().next().is_some();
        if has_further_entries && self.keys == Keys::MayRepeat {
            self.returned_keys.insert(candidate.key.clone());
        }
        result.map(Some)
    }

    /// Returns the object of a read; `None` if it is deleted, or not in the range.
    fn object_in_range(&self, candidate: &Candidate<'_>, read: &Read) -> Result<Option<T>, ObjectError> {
        let Some(object) = self.objects.object_in(candidate.key, &read.response)? else { return Ok(None) };
        // Riak has listed the object, but it may have changed since then, or be listed only for a sibling that has lost
        // the merge. For example, `by_age(..25)` meets Ada's entry 20, but Ada is 36.
        let is_in_range = !matches!(candidate.compare(&self.objects, &object)?, Match::OutOfRange);
        Ok(is_in_range.then_some(object))
    }

    /// Reports whether the object was returned at another entry, by this stream or page or by an earlier page.
    fn was_returned(&self, candidate: &Candidate<'_>) -> bool {
        self.returned_keys.contains(candidate.key)
            || self.earlier_pages.have_returned(&self.objects, &self.range, candidate)
    }
}
