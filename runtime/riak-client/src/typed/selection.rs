//! [`Selection`]: decides which index entries of a query become results. No other code removes duplicates.
//!
//! An *entry* is a term and the key of an object. Entries and objects do not correspond one to one:
//!
//! - An object has an entry for each of its terms, such as the tags of a post.
//! - It also has the entries of all its siblings. An order with the siblings `open` and `paid` is listed under both terms
//!   until its next write, although a read merges the siblings to one order.
//! - It is read after Riak has listed it, so another writer may have changed it in between.
//!
//! The rule is that an object is returned at the first entry at which the query meets it, if it is in the range when it is
//! read. The query never waits for a later entry of the object, because Riak may have made its list before that entry
//! existed. If the order above is `paid`, a query of all terms thus returns it at the entry `open`.

use std::collections::{HashMap, HashSet};

use riak_runtime::Blob;

use super::index_range::IndexRange;
use super::matches::Read;
use super::object::{ObjectWriter, Purpose, stored_terms};
use super::term::RiakTerm;
use super::{ObjectError, RiakObject, Typed, newest_value};
use crate::index::IndexEntry;
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;

/// The state of one stream or one page.
///
/// Each entry that Riak lists goes to [`admit`](Self::admit). The object of an admitted entry is read, and the read goes
/// to [`select_object`](Self::select_object) or [`select_term`](Self::select_term), in the order of the entries.
pub(super) struct Selection<T, I, C> {
    objects: Typed<T, C>,
    range: IndexRange<I>,
    start: Start,
    seen: Seen,
}

/// Where in its range a stream or a page starts.
enum Start {
    /// At the beginning, so there are no earlier pages.
    Beginning,
    /// After an earlier page. Riak has not listed an entry yet.
    AfterPage,
    /// After an earlier page, with this entry. All entries before it were on earlier pages.
    At(IndexEntry),
}

/// What a selection remembers in order to recognize an object at its later entries.
pub(super) enum Seen {
    /// The key of each admitted entry. Later entries with the same key are not admitted, so each object is read once.
    AllKeys(HashSet<Blob>),
    /// Only the returned objects that Riak can list again, each with the term of its first result. All entries are
    /// admitted. A stream of objects with one term and no siblings thus needs no memory, however long it is.
    OnlyRepeatable(HashMap<Blob, Blob>),
}

impl Seen {
    pub(super) fn all_keys() -> Self {
        Self::AllKeys(HashSet::new())
    }

    pub(super) fn only_repeatable() -> Self {
        Self::OnlyRepeatable(HashMap::new())
    }

    /// Records an entry before its read. Returns `false` if the object need not be read again.
    fn record_entry(&mut self, key: &Blob) -> bool {
        match self {
            Self::AllKeys(keys) => keys.insert(key.clone()),
            Self::OnlyRepeatable(_) => true,
        }
    }

    /// Records a result whose object Riak can list again.
    fn record_result(&mut self, key: &Blob, term: &Blob) {
        if let Self::OnlyRepeatable(results) = self {
            results.entry(key.clone()).or_insert_with(|| term.clone());
        }
    }

    /// Returns the term of the first recorded result of an object.
    fn first_result(&self, key: &Blob) -> Option<&Blob> {
        match self {
            // The second entry of an object is not admitted, so an object that is read has no result yet.
            Self::AllKeys(_) => None,
            Self::OnlyRepeatable(results) => results.get(key),
        }
    }
}

/// How an object, with its siblings merged, compares with the entry that has led to it.
enum Match {
    /// The object has the term of the entry.
    SameTerm,
    /// The entry belongs to an older sibling, or is outdated. This is the object's first term in the range.
    OtherTerm(Blob),
    /// The object has no term in the range.
    OutOfRange,
}

impl<T: RiakObject, I: RiakTerm, C: Clone> Selection<T, I, C> {
    /// Creates the selection for a query that starts after `continuation`, or else at the beginning of its range.
    pub(super) fn new(objects: &Typed<T, C>, range: &IndexRange<I>, continuation: Option<&Blob>, seen: Seen) -> Self {
        let start = if continuation.is_some() { Start::AfterPage } else { Start::Beginning };
        Self { objects: objects.clone(), range: range.clone(), start, seen }
    }

    /// Returns an entry if its object has to be read, or an error if its term is not valid.
    pub(super) fn admit(&mut self, entry: IndexEntry) -> Option<Result<IndexEntry, ObjectError>> {
        if matches!(self.start, Start::AfterPage) {
            self.start = Start::At(entry.clone());
        }
        match self.range.includes_entry(&entry) {
            Ok(true) => self.seen.record_entry(&entry.key).then_some(Ok(entry)),
            Ok(false) => None,
            Err(fault) => Some(Err(self.objects.fault(&entry.key, None, fault))),
        }
    }

    /// Returns the object of a read, for a query with one result for each object.
    pub(super) fn select_object(&mut self, read: &Read) -> Result<Option<T>, ObjectError> {
        let Read { entry, response } = read;
        if self.was_returned(read) {
            return Ok(None);
        }
        let Some(object) = self.objects.object_in(&entry.key, response)? else { return Ok(None) };
        if matches!(self.compare(read, &object)?, Match::OutOfRange) {
            return Ok(None);
        }
        if self.terms_of_other_entries(read).next().is_some() {
            self.seen.record_result(&entry.key, self.range.term_of(entry));
        }
        Ok(Some(object))
    }

    /// Returns the object of a read with a term, for a query with one result for each term of each object.
    pub(super) fn select_term(&mut self, read: &Read) -> Result<Option<(I, T)>, ObjectError> {
        let Read { entry, response } = read;
        let Some(object) = self.objects.object_in(&entry.key, response)? else { return Ok(None) };
        let has_siblings = response.content.len() > 1;
        let listed_term = self.range.term_of(entry);
        let term = match self.compare(read, &object)? {
            Match::OutOfRange => return Ok(None),
            // The order of the example above was returned with `paid` at the entry `open`, and this is the entry `paid`.
            Match::SameTerm if self.seen.first_result(&entry.key) == Some(listed_term) => return Ok(None),
            Match::OtherTerm(_) if self.was_returned(read) => return Ok(None),
            Match::OtherTerm(own_term) if has_siblings => own_term,
            // An object without siblings has another term only if it has changed since Riak listed it. It keeps the listed
            // term, so that the results stay in order.
            Match::SameTerm | Match::OtherTerm(_) => listed_term.clone(),
        };
        if has_siblings {
            self.seen.record_result(&entry.key, &term);
        }
        let value = I::from_term(&term).map_err(|fault| self.objects.fault(&entry.key, None, fault))?;
        Ok(Some((value, object)))
    }

    /// Reports whether the object of a read was returned at an earlier entry, by this selection or on an earlier page.
    fn was_returned(&self, read: &Read) -> bool {
        self.seen.first_result(&read.entry.key).is_some() || self.was_on_earlier_page(read)
    }

    /// Another process may have read the earlier pages, so nothing is known about them except where they end. But an
    /// unchanged object was on one of them if it has an entry before that end.
    fn was_on_earlier_page(&self, read: &Read) -> bool {
        let Start::At(start) = &self.start else { return false };
        // Riak sorts entries by their terms, and then by their keys.
        let is_before_start = |term| {
            let by_term = self.range.kind.compare(term, self.range.term_of(start));
            by_term.then_with(|| read.entry.key.cmp(&start.key)).is_lt()
        };
        // An object without its listed term has changed, so its other entries may be newer than the earlier pages.
        self.terms_of_other_entries(read).any(is_before_start) && self.has_listed_term(read)
    }

    /// Returns the terms of the object's entries in the range, except for the entry that was read.
    fn terms_of_other_entries<'r>(&'r self, read: &'r Read) -> impl Iterator<Item = &'r Blob> {
        let listed_term = self.range.term_of(&read.entry);
        self.terms_of_siblings(read).filter(move |term| *term != listed_term && self.range.contains(term))
    }

    /// Reports whether any sibling still has the term under which Riak has listed the object.
    fn has_listed_term(&self, read: &Read) -> bool {
        let listed_term = self.range.term_of(&read.entry);
        self.terms_of_siblings(read).any(|term| term == listed_term)
    }

    fn terms_of_siblings<'r>(&'r self, read: &'r Read) -> impl Iterator<Item = &'r Blob> {
        read.response.content.iter().flat_map(|sibling| stored_terms(sibling, &self.range.index))
    }

    /// Compares `merged`, the object of a read, with the entry of the read.
    fn compare(&self, read: &Read, merged: &T) -> Result<Match, ObjectError> {
        // The ordinary case: the object has no siblings, and has not changed.
        if self.range.is_of_keys() || (read.response.content.len() == 1 && self.has_listed_term(read)) {
            return Ok(Match::SameTerm);
        }
        let terms = self.terms_of_merged(read, merged)?;
        if terms.contains(self.range.term_of(&read.entry)) {
            return Ok(Match::SameTerm);
        }
        let in_range = terms.into_iter().filter(|term| self.range.contains(term));
        Ok(in_range
            .min_by(|one, other| self.range.kind.compare(one, other))
            .map_or(Match::OutOfRange, Match::OtherTerm))
    }

    /// Returns the terms that `merged`, the object of a read, has in the index.
    fn terms_of_merged(&self, read: &Read, merged: &T) -> Result<Vec<Blob>, ObjectError> {
        let siblings = &read.response.content;
        let Some(newest) = newest_value(siblings) else { return Ok(Vec::new()) };
        let stored: Vec<Blob> = stored_terms(newest, &self.range.index).cloned().collect();
        if stored.is_empty() {
            // Either the member has no terms, or the sibling is from an older program that does not know the index.
            return self.terms_after_update(&read.entry, merged);
        }
        if T::MERGES && siblings.len() > 1 {
            let with_merge = self.terms_after_update(&read.entry, merged)?;
            let newest_alone = self.objects.decode(&read.entry.key, newest, None)?;
            if with_merge != self.terms_after_update(&read.entry, &newest_alone)? {
                return Ok(with_merge);
            }
        }
        // No merge has changed the indexed member. The stored terms are preferred to those that the type computes, because
        // another program may write them in another form, such as an address in lower case.
        Ok(stored)
    }

    /// Returns the terms that an update would store for `object`, if the present object had only the term of `entry`.
    ///
    /// If the type declares the index, these are the terms of its member. Otherwise, an update keeps the present term. So
    /// the query trusts Riak's entry where the type knows nothing about the index.
    fn terms_after_update(&self, entry: &IndexEntry, object: &T) -> Result<Vec<Blob>, ObjectError> {
        let listed =
            RpbPair { value: Some(self.range.term_of(entry).clone()), ..RpbPair::new(self.range.index.clone()) };
        let mut content = RpbContent { indexes: vec![listed], ..RpbContent::default() };
        let mut writer = ObjectWriter { content: &mut content, purpose: Purpose::Terms };
        object.write_to(&mut writer).map_err(|fault| self.objects.fault(&entry.key, None, fault))?;
        Ok(stored_terms(&content, &self.range.index).cloned().collect())
    }
}
