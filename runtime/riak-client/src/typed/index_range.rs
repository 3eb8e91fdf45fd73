//! [`IndexRange`]: the part of an index that a query selects, and the request for it.
//!
//! Invariant: a range selects the values between its bounds, even if Riak sorts their terms differently.

use std::cmp::Ordering;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use riak_runtime::Blob;
use riak_runtime::client::{CallError, NotSent};

use super::bucket::Bucket;
use super::range::TermRange;
use super::term::{Order, RiakTerm, TermKind};
use super::{ObjectError, ValueFault};
use crate::index::IndexEntry;
use crate::riak_kv::RpbIndexReq;
use crate::riak_kv::rpb_index_req::IndexQueryType;

/// Riak's index of the keys of a bucket.
pub(super) const KEY_INDEX: &str = "$key";

/// Riak's index that lists all objects of a bucket under the bucket's name.
pub(super) const BUCKET_INDEX: &str = "$bucket";

/// An index, and a range of its terms.
///
/// The type of the terms is not a parameter, so that the code of queries is not compiled again for each such type.
#[derive(Clone)]
pub(super) struct IndexRange {
    /// The full name of the index, such as `age_int`.
    pub(super) index: Blob,
    /// How Riak sorts the index.
    pub(super) kind: TermKind,
    /// The first term that Riak is asked for.
    pub(super) first: Blob,
    /// The last term that Riak is asked for.
    pub(super) last: Blob,
    /// If Riak does not sort the terms like their values, it is asked for the whole index, and this selects the range.
    filter: Option<ValueFilter>,
    /// Why the query fails without a request, if it does.
    refusal: Option<&'static str>,
}

/// A range of values, in the order of their type.
#[derive(Clone)]
struct ValueFilter {
    /// Whether the range has a first or a last value.
    is_bounded: bool,
    contains: Arc<TermPredicate>,
}

/// Reports whether the value of a term is in a range. Fails if the term is not valid.
type TermPredicate = dyn Fn(&Blob) -> Result<bool, ValueFault> + Send + Sync + RefUnwindSafe;

impl IndexRange {
    /// Selects a range in the index with this name. Adds `_int` or `_bin` unless the name has one of them.
    pub(super) fn of_terms<I: RiakTerm>(name: &str, range: impl TermRange<I>) -> Self {
        let index = if TermKind::of_index(name.as_bytes()).is_some() { name.into() } else { I::KIND.index(name) };
        let mut range = Self::new(index, I::KIND, range);
        if TermKind::of_index(&range.index) != Some(I::KIND) {
            range.refusal = Some(
                "the name of the index does not fit the type of its terms: query an `_int` index with whole numbers, and \
                 a `_bin` index with text or bytes",
            );
        }
        range
    }

    /// Fails if Riak cannot answer the query.
    pub(super) fn check(&self) -> Result<(), CallError> {
        self.refusal.map_or(Ok(()), |reason| Err(NotSent::Refused { reason }.into()))
    }

    /// Selects a range of keys. Riak sorts keys as bytes, whatever their type.
    pub(super) fn of_keys<I: RiakTerm>(range: impl TermRange<I>) -> Self {
        Self::new(KEY_INDEX.into(), TermKind::Bytes, range)
    }

    /// Selects all objects of a bucket.
    pub(super) fn of_bucket(bucket: &Blob) -> Self {
        let (first, last) = (bucket.clone(), bucket.clone());
        Self { index: BUCKET_INDEX.into(), kind: TermKind::Bytes, first, last, filter: None, refusal: None }
    }

    fn new<I: RiakTerm>(index: Blob, kind: TermKind, range: impl TermRange<I>) -> Self {
        let (are_bounds, refusal) = (range.are_bounds(), range.refusal());
        let [first, last] = range.ends();
        // A prefix, for example, is defined by terms and not by values, so the order of the values does not matter.
        let is_of_terms = are_bounds == [false; 2] && I::KIND == kind;
        let order = if is_of_terms || first == last { None } else { kind.order::<I>() };
        let Some(order) = order else { return Self { index, kind, first, last, filter: None, refusal } };
        let bounds = [are_bounds[0].then_some(first), are_bounds[1].then_some(last)];
        let filter = Some(ValueFilter::new(order, bounds));
        Self { index, kind, first: kind.least(), last: kind.greatest(), filter, refusal }
    }

    /// Returns the request for the entries. It asks for their terms only if the filter needs them.
    pub(super) fn request(&self, bucket: &Blob) -> RpbIndexReq {
        let request = |query_type| RpbIndexReq::new(bucket.clone(), self.index.clone(), query_type);
        if self.first == self.last {
            return RpbIndexReq { key: Some(self.first.clone()), ..request(IndexQueryType::Eq) };
        }
        RpbIndexReq {
            range_min: Some(self.first.clone()),
            range_max: Some(self.last.clone()),
            return_terms: self.has_filter().then_some(true),
            ..request(IndexQueryType::Range)
        }
    }

    /// Reports whether the range ends before it begins. Riak would swap the ends, so it must not get such a range.
    pub(super) fn is_empty(&self) -> bool {
        self.kind.compare(&self.first, &self.last).is_gt()
    }

    /// Reports whether the index is `$key` or `$bucket`, in which each object has one entry that never changes.
    pub(super) fn is_of_keys(&self) -> bool {
        self.index == KEY_INDEX || self.index == BUCKET_INDEX
    }

    /// Reports whether the range can have more than one term of an object, so that Riak can list the object repeatedly.
    pub(super) fn spans_several_terms(&self) -> bool {
        !self.is_of_keys() && self.first != self.last
    }

    /// Reports whether the client reads the whole index, and checks the term of each entry.
    pub(super) fn has_filter(&self) -> bool {
        self.filter.is_some()
    }

    /// Reports whether Riak may list entries with valid terms that are outside of the range.
    pub(super) fn is_narrower_than_request(&self) -> bool {
        self.filter.as_ref().is_some_and(|filter| filter.is_bounded)
    }

    /// Returns the term of an entry. Riak sends none for its indexes of keys, nor for a query of a single term.
    pub(super) fn term_of<'e>(&'e self, entry: &'e IndexEntry) -> &'e Blob {
        if self.is_of_keys() { &entry.key } else { entry.term.as_ref().unwrap_or(&self.first) }
    }

    /// Compares two entries as Riak sorts them: by their terms, and then by their keys.
    pub(super) fn compare(&self, one: &IndexEntry, other: &IndexEntry) -> Ordering {
        self.kind.compare(self.term_of(one), self.term_of(other)).then_with(|| one.key.cmp(&other.key))
    }

    /// Returns the term that Riak sorts before the others.
    pub(super) fn first_of<'t>(&self, terms: impl Iterator<Item = &'t Blob>) -> Option<&'t Blob> {
        terms.min_by(|one, other| self.kind.compare(one, other))
    }

    /// Returns an entry that Riak has listed, if it is in the range. If its term is not valid, that is unknown, so
    /// an error takes the place of the entry.
    pub(super) fn keep_entry<C>(
        &self,
        bucket: &Bucket<C>,
        entry: IndexEntry,
    ) -> Option<Result<IndexEntry, ObjectError>> {
        let Some(filter) = &self.filter else { return Some(Ok(entry)) };
        match (filter.contains)(self.term_of(&entry)) {
            Ok(is_in_range) => is_in_range.then_some(Ok(entry)),
            Err(fault) => Some(Err(bucket.fault(&entry.key, None, fault.of(&self.index.to_string_lossy())))),
        }
    }

    /// Reports whether any term is in the range. An invalid term is not, because it is an error only at its own entry.
    pub(super) fn contains(&self, term: &Blob) -> bool {
        let is_requested = self.kind.compare(&self.first, term).is_le() && self.kind.compare(term, &self.last).is_le();
        is_requested && self.filter.as_ref().is_none_or(|filter| (filter.contains)(term) == Ok(true))
    }
}

impl ValueFilter {
    /// `bounds` has the terms of the first and of the last value; `None` where the range is open.
    fn new<I: RiakTerm>(order: Order<I>, bounds: [Option<Blob>; 2]) -> Self {
        let is_bounded = bounds.iter().any(Option::is_some);
        let contains = move |term: &Blob| {
            let value = I::from_term(term)?;
            let compare_with = |bound: &Option<Blob>| match bound {
                Some(bound) => order(&value, &I::from_term(bound).ok()?),
                None => Some(Ordering::Equal),
            };
            let [first, last] = &bounds;
            Ok(compare_with(first).is_some_and(Ordering::is_ge) && compare_with(last).is_some_and(Ordering::is_le))
        };
        Self { is_bounded, contains: Arc::new(contains) }
    }
}
