//! [`IndexQuery`]: the public methods that find objects by the terms of an index.
//!
//! Riak answers a query with *entries*, each of which is a term and the key of an object, such as `(36, "ada")` in an
//! index of ages. An object can have several entries, and can change before it is read. So a query has up to three
//! steps:
//!
//! 1. List the entries of an [`IndexRange`].
//! 2. Read the object of each entry.
//! 3. Decide which of the objects are results: [`Selection`] does that, and [`TermSelection`] for `with_terms`.
//!
//! If an object has several entries, step 2 or step 3 removes the repeats. Step 2 does it where that saves many reads,
//! by skipping each entry whose key was listed before:
//!
//! | method                                            | repeats are removed by                       |
//! |---------------------------------------------------|----------------------------------------------|
//! | `page`                                            | step 2                                       |
//! | `keys`                                            | step 2, which reads nothing                  |
//! | `stream` of a range of a collection, like tags    | step 2                                       |
//! | any other `stream`                                | step 3                                       |
//! | `with_terms`                                      | step 3, which keeps one result for each term |
//!
//! A page may need these steps several times until it is full, which [`read_page`] does. A query that continues after a
//! page also gives step 3 an [`EarlierPages`], which recognizes the objects that earlier pages have returned.

use std::future::{IntoFuture, ready};
use std::marker::PhantomData;

use futures_util::future::{BoxFuture, Either};
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use riak_runtime::Blob;
use riak_runtime::client::{Call, Cluster};

use super::bucket::Bucket;
use super::earlier_pages::EarlierPages;
use super::index_range::{BUCKET_INDEX, IndexRange, KEY_INDEX};
use super::matches::Matches;
use super::page::{Page, read_page};
use super::range::TermRange;
use super::selection::{Keys, Selection};
use super::term::{RiakTerm, Terms};
use super::term_selection::TermSelection;
use super::{ObjectError, RiakObject, Typed};
use crate::index::{DistinctKeys, IndexEntry};
use crate::riak_kv::RpbIndexReq;

/// A query of objects of the type `T` by an index with terms of the type `I`. The methods `by_…` of a derived type
/// return it.
///
/// The query is sent when its results are requested. Riak lists the keys in the range, and the client reads their objects,
/// up to 64 at a time. Each object that does not change meanwhile is returned once. If `T` declares the index, an object
/// is returned only if its member is in the range, even if another program has changed the member and left the old term.
///
/// **The objects are returned in Riak's order of their terms.** For integer keys, decimals and other types with an
/// [order](RiakTerm::order) of their own, that is the order of their texts: 1, 10, 100, 2. So to continue a query, use
/// [`after`](Self::after), and not a range that begins after the last result.
///
/// These cases arise only with several writers:
///
/// - **An object changes during the query.** It is returned with its current value, or left out if it was deleted or has
///   left the range. If it moves within the range, Riak can list it twice or not at all. So to change the indexed member,
///   first collect all keys.
/// - **An object has siblings**, for example with the ages 20 and 36. Without a merge, it is one
///   [error](ObjectError::Siblings). Otherwise, it is returned once if the merged object is in the range. A stream has it at
///   the place of the first sibling, 20, even if the merged age is 36. A [page](Self::page) has it at the place of the
///   merged age.
/// - **The merged object has a term that no sibling has.** Riak indexes only what is stored. For a computed index, the write
///   that makes the siblings therefore stores the merged object. After a partition, or if your own merge computes a new
///   value for an indexed member, the term finds the object only after its next update, or [`Typed::merge_siblings`].
/// - **Another program writes an object without its terms.** Riak lists the object only after its next update.
///
/// Awaiting a query returns all objects in a `Vec`, or the first error. [`stream`](Self::stream) goes on after an object
/// that is not a `T`. A query of an index fails in a bucket type with `write_once` or strong consistency, because Riak
/// does not index its objects: see [`Riak::index_pages`](crate::Riak::index_pages).
///
/// ```
/// # use riak_client::{ObjectError, RiakObject};
/// # #[derive(Debug, serde::Serialize, serde::Deserialize, RiakObject)]
/// # #[riak(bucket = "users", bucket_type = "siblings")]
/// # struct User { #[riak(key)] name: String, #[riak(index)] age: u32 }
/// # riak_rustdoc::run(async |riak| {
/// let users = riak.typed::<User>();
/// # users.create(&User { name: "ada".into(), age: 200 }).await?;
/// let everybody: Vec<User> = users.all().await?;
/// // One at a time, so that few objects are in memory.
/// let mut adults = users.by_age(18..).stream();
/// while let Some(user) = adults.next().await {
///     println!("{:?}", user?);
/// }
/// // The keys alone, which need no reads.
/// let mut names = users.by_age(36).keys();
/// // Changes the field by which the objects are found: first all keys, then the updates.
/// for name in users.by_age(121..).keys().all().await? {
///     users.update(name, |user| user.age = user.age.min(120)).await?;
/// }
/// // With the terms by which they were found.
/// let mut ages = users.by_age(..18).with_terms();
/// # Ok(()) });
/// ```
#[must_use = "a query is sent when its results are asked for"]
pub struct IndexQuery<T, I, C = Cluster> {
    objects: Typed<T, C>,
    range: IndexRange,
    /// Where an earlier page has ended, if the query continues after it.
    continuation: Option<Blob>,
    /// Whether the indexed member is a collection, such as a list of tags.
    is_of_collection: bool,
    term: PhantomData<fn(&I)>,
}

impl<T: RiakObject, C: Call + Clone> Typed<T, C> {
    /// Queries an index for objects with a term in a range. `I` is the type of the member that has the terms. The
    /// methods `by_…` of a derived type call this.
    ///
    /// The name may leave out `_int` or `_bin`, which follows from `I`: for text, `"email"` and `"email_bin"` both query
    /// `email_bin`. With the other suffix, the query fails. `"$key"` and `"$bucket"` select the same objects as
    /// [`by_key`](Self::by_key) and [`all`](Self::all).
    pub fn index<I: Terms>(&self, name: &str, range: impl TermRange<I::Term>) -> IndexQuery<T, I::Term, C> {
        match name {
            KEY_INDEX => self.query(IndexRange::of_keys(range)),
            BUCKET_INDEX => self.query(IndexRange::of_bucket(&self.bucket.name)),
            _ => IndexQuery { is_of_collection: I::SEVERAL, ..self.query(IndexRange::of_terms(name, range)) },
        }
    }

    /// Queries the objects of the bucket by their keys: one key, or a range of them.
    ///
    /// This reads Riak's index `$key`. The cost grows with the number of keys in the range. If Riak does not sort the
    /// keys like their values, as with numbers, the cost of a range grows with the number of keys in the bucket: an
    /// index of the same numbers is faster. The results are in Riak's order, too: 1, 10, 100, 2.
    pub fn by_key(&self, keys: impl TermRange<T::Key>) -> IndexQuery<T, T::Key, C> {
        self.query(IndexRange::of_keys(keys))
    }

    /// Queries all objects of the bucket.
    ///
    /// This reads Riak's index `$bucket`. The cost grows with the number of keys in the bucket.
    pub fn all(&self) -> IndexQuery<T, T::Key, C> {
        self.query(IndexRange::of_bucket(&self.bucket.name))
    }

    fn query<I>(&self, range: IndexRange) -> IndexQuery<T, I, C> {
        IndexQuery { objects: self.clone(), range, continuation: None, is_of_collection: false, term: PhantomData }
    }
}

impl<T: RiakObject, I: RiakTerm, C: Call + Clone> IndexQuery<T, I, C> {
    /// Returns the objects, one at a time.
    pub fn stream<'c>(self) -> Matches<'c, T>
    where
        C: 'c,
    {
        let (bucket, request) = (&self.objects.bucket, self.request_for_objects());
        // A post with five tags has five entries in `by_tags(..)`, and would be read five times. In other queries, only the
        // few objects with siblings have several entries, which is not worth the memory for remembering every key.
        let keys = if self.is_of_collection { Keys::Distinct } else { Keys::MayRepeat };
        let entries = bucket.entries_with(keys, &self.range, request);
        let mut selection = Selection::new(&self.objects, &self.range, self.earlier_pages(), keys);
        let reads = bucket.read_all(entries);
        Matches::new(reads.try_filter_map(move |read| ready(selection.select(&read))))
    }

    /// Returns the objects with the terms by which they were found, one at a time. An object with several terms in the
    /// range is returned with each of them.
    pub fn with_terms<'c>(self) -> Matches<'c, (I, T)>
    where
        C: 'c,
    {
        let mut selection = TermSelection::new(&self.objects, &self.range, self.earlier_pages());
        let bucket = &self.objects.bucket;
        let reads = bucket.read_all(bucket.entries(&self.range, self.request_for_objects()));
        Matches::new(reads.try_filter_map(move |read| ready(selection.select(&read))))
    }

    /// Returns the keys of the objects, one at a time. The objects are not read.
    ///
    /// Each key is returned once. For that, a query of a range keeps the keys in memory until it is dropped.
    ///
    /// Only Riak's index decides. So a key is returned if any sibling is in the range, or if another program has changed
    /// the member and left its old term. Check the member again in an update.
    ///
    /// A query of the bucket's keys ([`all`](Typed::all), [`by_key`](Typed::by_key)) also returns the keys of deleted
    /// objects, until Riak has removed them.
    pub fn keys<'c>(self) -> Matches<'c, T::Key>
    where
        C: 'c,
    {
        // No object is compared with its entry, so terms are not requested.
        let entries = self.objects.bucket.entries_with(Keys::Distinct, &self.range, self.request());
        Matches::new(entries.map(move |entry| self.objects.key_of(&entry?.key)))
    }

    /// Returns a page with the first objects, or with the objects [after](Self::after) another page.
    ///
    /// A page has `size` objects unless it is the last one, which may be empty: [`Page::next`] says whether there is
    /// another page. To bound its reads, a page also ends after twenty times `size` entries in the range. So it can be
    /// short where nearly all entries belong to deleted objects, or to objects of other pages. Entries outside of the
    /// range do not count: if Riak does not sort the terms in the [order](RiakTerm::order) of their values, the client
    /// filters the entries, and one page may list the whole index. Nor does a page end empty once it has read an object
    /// that belongs at a later entry, because of its siblings. It then reads on until it has a result, however many such
    /// objects come first.
    ///
    /// An object with several terms in the range is on the page of its first term. An object with siblings is on the
    /// page of its merged value. So a job that updates each result meets each object once, except in these cases:
    ///
    /// - The object's terms change, for example because another writer adds a sibling. If the object then belongs on a
    ///   page that was already returned, it is on none of the following pages. If it moves to a later page, it can be
    ///   returned again.
    /// - Riak has no entry in the range for the merged value, because another program has not updated the terms, or
    ///   because the merge computes a new term. The object is then on the page of its first entry. An update stores the term of the
    ///   merged value, at which the object can be returned again.
    /// - A sibling without terms is written between two pages. An object with siblings can then be missed.
    ///
    /// ```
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
    /// # riak_rustdoc::run(async |riak| { adults(&riak, None).await?; Ok(()) });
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
    pub async fn page_of_results(self, size: u32) -> Result<Page<Result<T, ObjectError>>, ObjectError> {
        self.range.check()?;
        if self.range.is_empty() {
            return Ok(Page { objects: Vec::new(), next: None });
        }
        read_page(&self.objects, &self.range, self.request_for_objects(), size).await
    }

    /// Continues after a page, given its [`Page::next`]. `None` selects the first page. The value may come from a browser,
    /// because even a forged one cannot lead to objects outside of the query's range.
    pub fn after(mut self, next: Option<Blob>) -> Self {
        self.continuation = next.filter(|continuation| !continuation.is_empty());
        self
    }

    /// Returns the first and the last term, for a map-reduce job.
    ///
    /// # Errors
    ///
    /// Fails with the reason if Riak alone cannot select the objects of the query.
    pub(crate) fn range_in_riak(&self) -> Result<[Blob; 2], String> {
        self.range.check().map_err(|error| error.to_string())?;
        let index = &self.range.index;
        if self.range.is_narrower_than_request() {
            return Err(format!(
                "Riak cannot select this range of `{index}`, because it sorts the terms differently from their type: \
                 collect the keys of the query, and pass their locations to `Inputs::keys`"
            ));
        }
        if self.continuation.is_some() {
            return Err("a job cannot continue after a page: remove `after` from the query".to_owned());
        }
        Ok([self.range.first.clone(), self.range.last.clone()])
    }

    /// Returns the request for the keys of the entries.
    pub(crate) fn request(&self) -> RpbIndexReq {
        RpbIndexReq {
            r#type: self.objects.bucket.r#type.clone(),
            continuation: self.continuation.clone(),
            ..self.range.request(&self.objects.bucket.name)
        }
    }

    /// Returns the request for entries whose objects will be read.
    ///
    /// Each object is compared with the term of its entry, so the request asks for terms if entries can differ in them.
    /// In a query of a single term, or of keys, the terms are known without asking.
    fn request_for_objects(&self) -> RpbIndexReq {
        let mut request = self.request();
        if self.range.spans_several_terms() {
            request.return_terms = Some(true);
        }
        request
    }

    fn earlier_pages(&self) -> EarlierPages {
        EarlierPages::new(self.continuation.as_ref())
    }
}

impl<T: RiakObject, I: RiakTerm, C: Call + Clone + 'static> IntoFuture for IndexQuery<T, I, C> {
    type Output = Result<Vec<T>, ObjectError>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    /// Returns all objects.
    fn into_future(self) -> Self::IntoFuture {
        Box::pin(self.stream().all())
    }
}

opaque_debug!(IndexQuery<T, I, C>: range.index);

impl<C: Call + Clone> Bucket<C> {
    /// Sends a request, and returns the entries that are in the range.
    pub(super) fn entries<'c>(
        &self,
        range: &IndexRange,
        request: RpbIndexReq,
    ) -> impl Stream<Item = Result<IndexEntry, ObjectError>> + Send + use<'c, C>
    where
        C: 'c,
    {
        let (bucket, range) = (self.clone(), range.clone());
        let entries = match range.check() {
            Ok(()) if range.is_empty() => None,
            checked => Some(checked.map(|()| bucket.riak.index_pages(request).entries())),
        };
        let entries = stream::iter(entries).try_flatten().err_into();
        entries.try_filter_map(move |entry| ready(range.keep_entry(&bucket, entry).transpose()))
    }

    /// Like [`entries`](Self::entries). With [`Keys::Distinct`], returns only the first entry of each key.
    fn entries_with<'c>(
        &self,
        keys: Keys,
        range: &IndexRange,
        request: RpbIndexReq,
    ) -> impl Stream<Item = Result<IndexEntry, ObjectError>> + Send + use<'c, C>
    where
        C: 'c,
    {
        let entries = self.entries(range, request);
        if keys == Keys::MayRepeat || !range.spans_several_terms() {
            return Either::Left(entries);
        }
        let mut listed_keys = DistinctKeys::default();
        Either::Right(entries.try_filter(move |entry| ready(listed_keys.insert(&entry.key))))
    }
}
