//! [`IndexQuery`]: objects by the terms of an index.
//!
//! Invariant: an object whose terms do not change meanwhile is returned if the index lists it in the range, and if it
//! still has a term in the range after its siblings are merged. It is returned once, unless the query returns terms too.

use std::collections::HashSet;
use std::future::{IntoFuture, ready};
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt, TryStreamExt};
use riak_runtime::Blob;
use riak_runtime::client::{Call, Cluster};

use super::range::{RangeFilter, TermRange};
use super::selection::{ReturnAt, Selection};
use super::term::{RiakTerm, TermKind, Terms};
use super::{ObjectError, RiakObject, Typed};
use crate::index::{DEFAULT_PAGE_SIZE, IndexEntry};
use crate::riak_kv::RpbIndexReq;
use crate::riak_kv::rpb_index_req::IndexQueryType;

/// Riak's index of the keys of a bucket.
const KEY_INDEX: &str = "$key";

/// Riak's index that lists all objects of a bucket under the bucket's name.
const BUCKET_INDEX: &str = "$bucket";

/// A query of objects of the type `T` by an index with terms of the type `I`. The methods `by_…` of a derived type
/// return it.
///
/// The query is sent when its results are requested, and reads the objects that the index names, up to 64 at a time. An
/// object is returned with its current value, and left out if it was deleted or has left the range meanwhile. An object
/// whose terms change within the range can be returned again or missed, so collect all keys before you change them.
///
/// **The objects are returned in Riak's order of their terms.** For integer keys, decimals and other types with an
/// [order](RiakTerm::order) of their own, that is the order of their texts: 1, 10, 100, 2. So to continue a query, use
/// [`after`](Self::after), and not a range that begins after the last result.
///
/// An object with siblings is returned once, and only if the merged object is in the range. Riak indexes only what is
/// stored: a term that a merge computes, and that no sibling has, finds the object only after its next update.
///
/// Awaiting a query returns all objects in a `Vec`, as [`all`](Self::all) does.
///
/// ```no_run
/// # use riak_client::{ObjectError, RiakObject};
/// # #[derive(Debug, serde::Serialize, serde::Deserialize, RiakObject)]
/// # #[riak(bucket = "users")]
/// # struct User { #[riak(key)] name: String, #[riak(index)] age: u32 }
/// # async fn example(riak: riak_client::Riak) -> Result<(), ObjectError> {
/// let users = riak.typed::<User>();
/// let everybody: Vec<User> = users.all().await?;
/// // One at a time, so that few objects are in memory.
/// let mut adults = users.by_age(18..).stream();
/// while let Some(user) = adults.next().await {
///     println!("{:?}", user?);
/// }
/// // The keys alone, which need no reads.
/// let mut names = users.by_age(36).keys();
/// // Changes the field by which the objects are found: first all keys, then the updates.
/// for name in users.by_age(..18).keys().all().await? {
///     users.update(name, |user| user.age += 1).await?;
/// }
/// // With the terms by which they were found.
/// let mut ages = users.by_age(..18).with_terms();
/// # Ok(())
/// # }
/// ```
#[must_use = "a query is sent when its results are asked for"]
pub struct IndexQuery<T, I, C = Cluster> {
    objects: Typed<T, C>,
    request: RpbIndexReq,
    /// Whether the range is empty.
    is_empty: bool,
    /// Filters the entries, if the request has a larger range than the caller asked for.
    filter: Option<RangeFilter<I>>,
    /// Whether an object may have several terms in the range.
    may_have_duplicates: bool,
}

/// A page of a query: see [`IndexQuery::page`].
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Page<T> {
    /// The objects.
    pub objects: Vec<T>,
    /// Where the next page begins, for [`IndexQuery::after`]; `None` after the last page. It is text that can be
    /// stored, or sent to another process. In a URL, it is understood even if it was not percent-encoded.
    pub next: Option<Blob>,
}

impl<T: RiakObject, C: Call + Clone> Typed<T, C> {
    /// Queries an index for objects with a term in a range. `I` is the type of the member that has the terms. The
    /// methods `by_…` of a derived type call this.
    ///
    /// **Give the name without `_int` or `_bin`**, because the suffix for `I` is always added: `"email"` queries
    /// `email_bin`, and `"email_bin"` queries `email_bin_bin`. Only `"$key"` and `"$bucket"` get no suffix, and select
    /// the same objects as [`by_key`](Self::by_key) and [`all`](Self::all).
    pub fn index<I: Terms>(&self, name: &str, range: impl TermRange<I::Term>) -> IndexQuery<T, I::Term, C> {
        match name {
            KEY_INDEX => self.query_of_keys(range),
            BUCKET_INDEX => self.query_of_bucket(),
            _ => {
                let kind = I::Term::KIND;
                let mut query = self.query(kind.index(name), kind, RangeFilter::of(range, kind));
                query.may_have_duplicates = I::SEVERAL && query.request.key.is_none();
                query
            }
        }
    }

    /// Queries the objects of the bucket by their keys: one key, or a range of them.
    ///
    /// This reads Riak's index `$key`. The cost grows with the number of keys in the range. If Riak does not sort the
    /// keys like their values, as with numbers, the cost of a range grows with the number of keys in the bucket: an
    /// index of the same numbers is faster. The results are in Riak's order, too: 1, 10, 100, 2.
    pub fn by_key(&self, keys: impl TermRange<T::Key>) -> IndexQuery<T, T::Key, C> {
        self.query_of_keys(keys)
    }

    /// Queries all objects of the bucket.
    ///
    /// This reads Riak's index `$bucket`. The cost grows with the number of keys in the bucket.
    pub fn all(&self) -> IndexQuery<T, T::Key, C> {
        self.query_of_bucket()
    }

    fn query_of_keys<K: RiakTerm>(&self, keys: impl TermRange<K>) -> IndexQuery<T, K, C> {
        self.query(KEY_INDEX.into(), TermKind::Bytes, RangeFilter::of(keys, TermKind::Bytes))
    }

    fn query_of_bucket<K>(&self) -> IndexQuery<T, K, C> {
        let name = self.bucket.clone();
        self.query(BUCKET_INDEX.into(), TermKind::Bytes, (None, [name.clone(), name]))
    }

    fn query<I>(
        &self,
        index: Blob,
        kind: TermKind,
        (filter, ends): (Option<RangeFilter<I>>, [Blob; 2]),
    ) -> IndexQuery<T, I, C> {
        let is_empty = kind.is_empty(&ends);
        let [first, last] = ends;
        let mut request = RpbIndexReq {
            r#type: self.bucket_type.clone(),
            return_terms: filter.is_some().then_some(true),
            ..RpbIndexReq::new(self.bucket.clone(), index, IndexQueryType::Range)
        };
        if first == last {
            request.qtype = IndexQueryType::Eq;
            request.key = Some(first);
        } else {
            request.range_min = Some(first);
            request.range_max = Some(last);
        }
        IndexQuery { objects: self.clone(), request, is_empty, filter, may_have_duplicates: false }
    }
}

impl<T: RiakObject, I: RiakTerm, C: Call + Clone> IndexQuery<T, I, C> {
    /// Returns the objects, one at a time.
    pub fn stream<'c>(self) -> Matches<'c, T>
    where
        C: 'c,
    {
        // `entries` removes duplicates, except for those of earlier pages.
        let reads_each_object_once = self.may_have_duplicates && self.request.continuation.is_none();
        let query = if reads_each_object_once { self } else { self.requesting_terms() };
        let selection = query.selection(query.return_once_at());
        Matches::new(query.objects.clone().read_all(query.entries(), selection).map_ok(|(_, object)| object))
    }

    /// Returns all objects at once.
    ///
    /// # Errors
    ///
    /// Fails if the query or a read fails, or if one of the objects is not a `T`: [`stream`](Self::stream) also returns
    /// the other objects.
    pub async fn all(self) -> Result<Vec<T>, ObjectError> {
        self.stream().all().await
    }

    /// Returns the objects with the terms by which they were found, one at a time. An object with several terms in the
    /// range is returned with each of them.
    pub fn with_terms<'c>(mut self) -> Matches<'c, (I, T)>
    where
        C: 'c,
    {
        self = Self { may_have_duplicates: false, ..self.requesting_terms() };
        // A query for a single term has the term in the field `key`. A query of all objects has the bucket there.
        let term = self.request.key.clone().filter(|_| self.request.index != BUCKET_INDEX);
        let objects = self.objects.clone();
        let selection = self.selection(ReturnAt::EachMergedTerm);
        let results = objects.clone().read_all(self.entries(), selection);
        Matches::new(results.map(move |result| {
            let (entry, object) = result?;
            // Riak returns terms only for ranges, and not for `$key`.
            let term = entry.term.as_ref().or(term.as_ref()).unwrap_or(&entry.key);
            let term = I::from_term(term).map_err(|fault| objects.fault(&entry.key, None, fault))?;
            Ok((term, object))
        }))
    }

    /// Returns the keys of the objects, one at a time. The objects are not read.
    ///
    /// So siblings are not merged: a key is returned if any sibling is in the range, and can be returned once for each
    /// sibling. Check the field again in an update.
    ///
    /// A query of the bucket's keys ([`all`](Typed::all), [`by_key`](Typed::by_key)) also returns the keys of deleted
    /// objects, until Riak has removed them.
    pub fn keys<'c>(self) -> Matches<'c, T::Key>
    where
        C: 'c,
    {
        let objects = self.objects.clone();
        Matches::new(self.entries().map(move |entry| objects.key_of(&entry?.key)))
    }

    /// Returns a page with the first objects, or with the objects [after](Self::after) another page.
    ///
    /// A page may have fewer objects than `size`, or none, even if other objects follow, for example because
    /// deleted objects are left out: [`Page::next`] says whether there is another page. An object with several terms in
    /// the range is on the page of its first term.
    ///
    /// ```no_run
    /// # use riak_client::{Blob, ObjectError, RiakObject};
    /// # #[derive(Debug, serde::Serialize, serde::Deserialize, RiakObject)]
    /// # #[riak(bucket = "users")]
    /// # struct User { #[riak(key)] name: String, #[riak(index)] age: u32 }
    /// /// Handles a request of a browser, which sends `next` back with its next request.
    /// async fn adults(
    ///     riak: &riak_client::Riak,
    ///     next: Option<Blob>,
    /// ) -> Result<(Vec<User>, Option<Blob>), ObjectError> {
    ///     let page = riak.typed::<User>().by_age(18..).after(next).page(50).await?;
    ///     Ok((page.objects, page.next))
    /// }
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if the query or a read fails, or if one of the objects is not a `T`:
    /// [`page_of_results`](Self::page_of_results) also returns the other objects, and where the next page begins.
    pub async fn page(self, size: u32) -> Result<Page<T>, ObjectError> {
        let Page { objects, next } = self.page_of_results(size).await?;
        Ok(Page { objects: objects.into_iter().collect::<Result<_, _>>()?, next })
    }

    /// Returns a [page](Self::page) on which an object that cannot be read, or is not a `T`, is an error among the
    /// other objects.
    ///
    /// # Errors
    ///
    /// Fails if the query fails.
    pub async fn page_of_results(mut self, size: u32) -> Result<Page<Result<T, ObjectError>>, ObjectError> {
        if self.is_empty {
            return Ok(Page { objects: Vec::new(), next: None });
        }
        self = self.requesting_terms();
        // If the request has a larger range than the caller asked for, most entries may be filtered out, so that small
        // pages would be slow.
        let full_limit = if self.filter.is_some() && size > 0 { size.max(DEFAULT_PAGE_SIZE) } else { size };
        let (mut found, mut limit) = (Vec::new(), full_limit);
        let next = loop {
            let (entries, next) = self.entry_page(limit).await?;
            let remaining = size as usize - found.len();
            let numbered = entries.into_iter().zip(1..);
            let matching: Vec<_> =
                numbered.filter_map(|(entry, number)| Some((self.matching(entry)?, number))).collect();
            let last_fitting = remaining.checked_sub(1).and_then(|index| matching.get(index));
            if let Some((_, number)) = last_fitting
                && matching.len() > remaining
                && *number < limit
            {
                // Only the end of a page has a continuation. So the page is requested again, up to the last entry that
                // fits. Before Riak 1.4, there are no continuations, and one response has all entries.
                limit = *number;
                continue;
            }
            found.extend(matching.into_iter().map(|(entry, _)| entry));
            if next.is_none() || found.len() >= size as usize || self.filter.is_none() {
                break next;
            }
            (self.request.continuation, limit) = (next, full_limit);
        };
        let mut seen = HashSet::new();
        found.retain(|entry| !self.may_have_duplicates || is_new(entry, &mut seen));
        let selection = self.selection(self.return_once_at());
        // An object that has changed meanwhile is selected at all of its entries.
        let mut returned = HashSet::new();
        let objects = self.objects.read_all(stream::iter(found), selection);
        let objects = objects.try_filter(|(entry, _)| ready(returned.insert(entry.key.clone())));
        Ok(Page { objects: objects.map_ok(|(_, object)| object).collect().await, next })
    }

    /// Asks Riak for the term of each entry, if an object can have several entries.
    fn requesting_terms(mut self) -> Self {
        if self.request.qtype == IndexQueryType::Range && !self.is_of_keys() {
            self.request.return_terms = Some(true);
        }
        self
    }

    /// Reports whether the query reads `$key` or `$bucket`, which have one entry for each object.
    fn is_of_keys(&self) -> bool {
        self.request.index == KEY_INDEX || self.request.index == BUCKET_INDEX
    }

    /// Returns the first and the last term that Riak is asked for.
    fn ends(&self) -> [Blob; 2] {
        let RpbIndexReq { key, range_min, range_max, .. } = &self.request;
        [range_min, range_max].map(|end| end.as_ref().or(key.as_ref()).cloned().unwrap_or_default())
    }

    fn return_once_at(&self) -> ReturnAt {
        if self.may_have_duplicates { ReturnAt::FirstEntry } else { ReturnAt::FirstMergedTerm }
    }

    /// Returns `None` if each entry stands for its object.
    fn selection(&self, return_at: ReturnAt) -> Option<Selection<I>> {
        (!self.is_of_keys()).then(|| Selection {
            index: self.request.index.clone(),
            ends: self.ends(),
            filter: self.filter.clone(),
            return_at,
            returned_with_siblings: HashSet::new(),
        })
    }

    /// Returns a page of entries, and the continuation of the next page.
    async fn entry_page(&self, size: u32) -> Result<(Vec<IndexEntry>, Option<Blob>), ObjectError> {
        let mut pages = self.objects.riak.index_pages(RpbIndexReq { max_results: Some(size), ..self.request.clone() });
        let entries = pages.next().await.transpose()?.unwrap_or_default();
        let next = pages.continuation().cloned();
        if next.is_some() && next == self.request.continuation {
            // The continuation leads to the same page again. The next call returns the error for that.
            pages.next().await.transpose()?;
        }
        Ok((entries, next))
    }

    /// Continues after a page, given its [`Page::next`]. `None` selects the first page. No `next` leads to objects
    /// outside of the query's range, so it may come from a browser.
    pub fn after(mut self, next: Option<Blob>) -> Self {
        self.request.continuation = next;
        self
    }

    /// Returns the first and the last term, for a map-reduce job.
    ///
    /// # Errors
    ///
    /// Fails with the reason if Riak alone cannot select the objects of the query.
    pub(crate) fn range_in_riak(&self) -> Result<[Blob; 2], String> {
        let index = &self.request.index;
        if self.filter.as_ref().is_some_and(RangeFilter::has_bounds) {
            return Err(format!(
                "Riak cannot select this range of `{index}`, because it sorts the terms differently from their type: \
                 collect the keys of the query, and pass their locations to `Inputs::keys`"
            ));
        }
        if self.request.continuation.as_ref().is_some_and(|continuation| !continuation.is_empty()) {
            return Err("a job cannot continue after a page: remove `after` from the query".to_owned());
        }
        Ok(self.ends())
    }

    /// Returns the request for the entries, which names the bucket and the index.
    pub(crate) fn request(&self) -> &RpbIndexReq {
        &self.request
    }

    /// Returns the entries in the range.
    fn entries<'c>(self) -> impl Stream<Item = Result<IndexEntry, ObjectError>> + Send + 'c
    where
        C: 'c,
    {
        let mut seen = HashSet::new();
        let entries = (!self.is_empty).then(|| self.objects.riak.index_pages(self.request.clone()).entries());
        stream::iter(entries).flatten().filter_map(move |entry| {
            let entry = entry.map_or_else(|error| Some(Err(error.into())), |entry| self.matching(entry));
            ready(entry.filter(|entry| !self.may_have_duplicates || is_new(entry, &mut seen)))
        })
    }

    /// Returns an entry if its term is in the range. Fails if the term cannot be converted to a value.
    fn matching(&self, entry: IndexEntry) -> Option<Result<IndexEntry, ObjectError>> {
        let Some(filter) = &self.filter else { return Some(Ok(entry)) };
        match filter.contains(entry.term.as_ref().unwrap_or(&entry.key)) {
            Ok(is_in_range) => is_in_range.then_some(Ok(entry)),
            Err(fault) => Some(Err(self.objects.fault(&entry.key, None, fault))),
        }
    }
}

impl<T: RiakObject, I: RiakTerm, C: Call + Clone + 'static> IntoFuture for IndexQuery<T, I, C> {
    type Output = Result<Vec<T>, ObjectError>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    /// Returns all objects, as [`all`](Self::all) does.
    fn into_future(self) -> Self::IntoFuture {
        Box::pin(self.all())
    }
}

/// Reports whether an entry is an error, or the first entry of its object.
fn is_new(entry: &Result<IndexEntry, ObjectError>, seen: &mut HashSet<Blob>) -> bool {
    entry.as_ref().map_or(true, |entry| seen.insert(entry.key.clone()))
}

opaque_debug!(IndexQuery<T, I, C>: request.index);

/// The results of a query or [`Typed::get_many`], one at a time.
///
/// An object that cannot be read is an error, after which other objects can follow. An error of the query itself is the
/// last item.
#[must_use = "nothing is requested until `next` is polled"]
pub struct Matches<'c, T> {
    matches: BoxStream<'c, Result<T, ObjectError>>,
}

impl<'c, T> Matches<'c, T> {
    pub(super) fn new(matches: impl Stream<Item = Result<T, ObjectError>> + Send + 'c) -> Self {
        Self { matches: Box::pin(matches) }
    }

    /// Returns the next result; `None` after the last result.
    ///
    /// Cancel safe: no result is lost if the future is dropped.
    pub async fn next(&mut self) -> Option<Result<T, ObjectError>> {
        self.matches.next().await
    }

    /// Returns all remaining results.
    ///
    /// # Errors
    ///
    /// Fails with the first error.
    pub async fn all(self) -> Result<Vec<T>, ObjectError> {
        self.matches.try_collect().await
    }
}

impl<T> Stream for Matches<'_, T> {
    type Item = Result<T, ObjectError>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.matches.as_mut().poll_next(cx)
    }
}

opaque_debug!(Matches<'c, T>);
