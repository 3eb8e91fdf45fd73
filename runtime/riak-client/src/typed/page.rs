//! [`read_page`]: fills a [`Page`] of a query with objects.
//!
//! Riak counts the size of its responses in index *entries*, each of which is a term and the key of an object. It ends a
//! response with a *continuation*, a token with which the next request goes on after the last entry.
//!
//! An entry is no result if its object is deleted, has left the range, or was returned at an earlier entry. That is
//! known only after the object is read. So a page is filled in rounds, each of which lists entries and reads their
//! objects. If each entry is a result, one round is enough.
//!
//! Invariant: the next page begins right after the last entry that this page has used, so no entry is skipped or repeated.

use std::collections::HashSet;

use futures_util::{StreamExt, stream};
use riak_runtime::Blob;
use riak_runtime::client::{Call, CallError, NotSent};

use super::earlier_pages::EarlierPages;
use super::index_range::IndexRange;
use super::selection::{Keys, Selection};
use super::term::RiakTerm;
use super::{ObjectError, RiakObject, Typed};
use crate::checked::continuation_after;
use crate::index::{DEFAULT_PAGE_SIZE, EMPTY_PAGES, IndexEntry, IndexPages, SAME_PAGE};
use crate::riak_kv::RpbIndexReq;

/// A page that is not full ends after this many entries for each object that it has room for.
const MAX_ENTRIES_PER_OBJECT: usize = 20;

/// A page of a query: see [`IndexQuery::page`](super::IndexQuery::page).
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Page<T> {
    /// The objects.
    pub objects: Vec<T>,
    /// Where the next page begins, for [`IndexQuery::after`](super::IndexQuery::after); `None` after the last page. It is
    /// text that can be stored, or sent to another process. In a URL, it is understood even if it was not percent-encoded.
    pub next: Option<Blob>,
}

/// Reads a page of `size` objects. `request` is the request for `range`, with the continuation of the previous page.
pub(super) async fn read_page<T: RiakObject, I: RiakTerm, C: Call + Clone>(
    objects: &Typed<T, C>,
    range: &IndexRange<I>,
    request: RpbIndexReq,
    size: u32,
) -> Result<Page<Result<T, ObjectError>>, ObjectError> {
    if size == 0 {
        return Err(CallError::from(NotSent::Refused { reason: EMPTY_PAGES }).into());
    }
    let start = request.continuation.clone();
    let selection = Selection::new(objects, range, EarlierPages::new(start.as_ref()), Keys::Distinct);
    let (listed_keys, results) = (HashSet::new(), Vec::new());
    let mut reader = PageReader { objects, range, request, selection, listed_keys, size: size as usize, results };
    let next = reader.fill(start.clone()).await?;
    // A node that ignores continuations would make the caller ask for this page for ever.
    if start.is_some() && next == start {
        return Err(CallError::from(NotSent::Refused { reason: SAME_PAGE }).into());
    }
    Ok(Page { objects: reader.results, next })
}

/// Returns how many entries the next round asks for; 0 if the page is full, or has reached its limit of entries.
///
/// A round expects as many entries without a result as all earlier rounds had together. For example, if 20 entries have
/// given a page of 20 only 15 results, the next round asks for 5 + 5 entries. So rounds double in size while they find
/// nothing, and a page needs only a few of them.
fn entries_for_next_round(page_size: usize, results: usize, entries_requested: usize) -> usize {
    if results >= page_size {
        return 0;
    }
    let (missing, without_result) = (page_size - results, entries_requested.saturating_sub(results));
    let allowed = page_size.saturating_mul(MAX_ENTRIES_PER_OBJECT) - entries_requested;
    (missing + without_result).min(allowed)
}

/// The entries of one round.
struct Listing {
    entries: Vec<Listed>,
    /// The continuation after the last of them; `None` at the end of the range.
    next: Option<Blob>,
}

/// An entry in the range.
struct Listed {
    /// The entry, from which a continuation can be made if the page ends here.
    position: IndexEntry,
    /// The same entry, or the error that takes its place if its term is not valid.
    to_read: Result<IndexEntry, ObjectError>,
}

/// A page that is being filled.
///
/// Its async methods take `&mut self` even if they change nothing. With `&self`, their futures would be `Send` only if
/// `T` is `Sync`, which a stored type need not be.
struct PageReader<'q, T, I, C> {
    objects: &'q Typed<T, C>,
    range: &'q IndexRange<I>,
    request: RpbIndexReq,
    selection: Selection<T, I, C>,
    /// The keys of the entries so far, so that an object with several entries is read once. A page has few keys, so it
    /// can remember them all.
    listed_keys: HashSet<Blob>,
    /// How many results a full page has.
    size: usize,
    results: Vec<Result<T, ObjectError>>,
}

impl<T: RiakObject, I: RiakTerm, C: Call + Clone> PageReader<'_, T, I, C> {
    /// Makes rounds, beginning at a continuation, until the page is complete. Returns the continuation of the next page.
    async fn fill(&mut self, mut next: Option<Blob>) -> Result<Option<Blob>, CallError> {
        let (mut count, mut entries_requested) = (self.size, 0);
        loop {
            let listing = self.list(next, count).await?;
            if listing.entries.len() > count {
                // Before Riak 1.4, a node sends all entries and knows no continuations, so the page must take them all.
                self.size = self.size.max(listing.entries.len());
            }
            next = self.add_results(listing).await;
            entries_requested += count;
            if next.is_none() {
                return Ok(None);
            }
            count = entries_for_next_round(self.size, self.results.len(), entries_requested);
            if count == 0 {
                return Ok(next);
            }
        }
    }

    /// Lists the `count` entries in the range that follow a continuation.
    async fn list(&mut self, continuation: Option<Blob>, count: usize) -> Result<Listing, CallError> {
        if self.range.has_filter() {
            return self.list_filtered(continuation, count).await;
        }
        let mut responses = self.responses(continuation, count);
        let response = responses.next().await.transpose()?.unwrap_or_default();
        Ok(Listing { entries: self.in_range(response).collect(), next: responses.continuation().cloned() })
    }

    /// Like [`list`](Self::list), for terms that Riak sorts differently from their type, such as the names of an enum's
    /// variants. Riak then lists the whole index, and the client keeps the entries in the range.
    async fn list_filtered(&mut self, continuation: Option<Blob>, count: usize) -> Result<Listing, CallError> {
        // Few entries may be in the range, so small responses would take many requests.
        let mut responses = self.responses(continuation, count.max(DEFAULT_PAGE_SIZE as usize));
        let mut entries = Vec::new();
        while entries.len() < count
            && let Some(response) = responses.next().await
        {
            entries.extend(self.in_range(response?));
        }
        if entries.len() <= count {
            return Ok(Listing { entries, next: responses.continuation().cloned() });
        }
        entries.truncate(count);
        let next = entries.last().map(|last| continuation_after(&last.position, self.range.kind));
        Ok(Listing { entries, next })
    }

    /// Queries the index from a continuation on, with this many entries in each response.
    fn responses(&self, continuation: Option<Blob>, max_results: usize) -> IndexPages<'_> {
        let max_results = Some(u32::try_from(max_results).unwrap_or(u32::MAX));
        self.objects.riak.index_pages(RpbIndexReq { max_results, continuation, ..self.request.clone() })
    }

    fn in_range(&self, response: Vec<IndexEntry>) -> impl Iterator<Item = Listed> {
        response.into_iter().filter_map(|entry| {
            let to_read = self.range.keep_entry(self.objects, entry.clone())?;
            Some(Listed { position: entry, to_read })
        })
    }

    /// Reads the objects of a listing, and adds results until the page is full. Returns the continuation after the last
    /// entry that was used.
    async fn add_results(&mut self, mut listing: Listing) -> Option<Blob> {
        listing.entries.retain(|listed| match &listed.to_read {
            Ok(entry) => self.listed_keys.insert(entry.key.clone()),
            Err(_) => true,
        });
        let (positions, to_read): (Vec<_>, Vec<_>) =
            listing.entries.into_iter().map(|listed| (listed.position, listed.to_read)).unzip();
        let mut reads = stream::iter(positions).zip(self.objects.read_all(stream::iter(to_read)));

        let (mut last_used, mut has_unused) = (None, false);
        // Reads that no longer fit on the page are still awaited, because cancelling them would close connections.
        while let Some((position, read)) = reads.next().await {
            if self.results.len() < self.size {
                self.results.extend(read.and_then(|read| self.selection.select(&read)).transpose());
                last_used = Some(position);
            } else {
                has_unused = true;
            }
        }
        match last_used {
            Some(last_used) if has_unused => Some(continuation_after(&last_used, self.range.kind)),
            _ => listing.next,
        }
    }
}
