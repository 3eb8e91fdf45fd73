//! [`read_page`]: fills a [`Page`] of a query with objects.
//!
//! Riak counts the size of its responses in index *entries*, each of which is a term and the key of an object. It ends a
//! response with a *continuation*, a token with which the next request goes on after the last entry.
//!
//! An entry is no result if its object is deleted, has left the range, or belongs at another of its entries. That is
//! known only after the object is read. So a page is filled in rounds, each of which lists entries and reads their
//! objects. If each entry is a result, one round is enough.
//!
//! An object with siblings can belong at a [later entry](Candidate::page_entry) than the one for which it is read. The
//! page then holds it back until it reaches that entry, so that it need not read the object again.
//!
//! Invariant: the next page begins right after the last entry that this page has used, so no entry is skipped or repeated.

use std::collections::HashSet;

use futures_util::{StreamExt, stream};
use riak_runtime::Blob;
use riak_runtime::client::{Call, CallError, NotSent};

use super::candidate::Candidate;
use super::earlier_pages::EarlierPages;
use super::index_range::IndexRange;
use super::matches::Read;
use super::selection::{Keys, Selection};
use super::{ObjectError, RiakObject, Typed};
use crate::index::{DEFAULT_PAGE_SIZE, EMPTY_PAGES, IndexEntry, IndexPages, SAME_PAGE};
use crate::riak_kv::RpbIndexReq;

/// A page that is not full ends after this many entries in the range for each object that it has room for.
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
pub(super) async fn read_page<T: RiakObject, C: Call + Clone>(
    objects: &Typed<T, C>,
    range: &IndexRange,
    request: RpbIndexReq,
    size: u32,
) -> Result<Page<Result<T, ObjectError>>, ObjectError> {
    if size == 0 {
        return Err(CallError::from(NotSent::Refused { reason: EMPTY_PAGES }).into());
    }
    let start = request.continuation.clone();
    let selection = Selection::new(objects, range, EarlierPages::new(start.as_ref()), Keys::Distinct);
    let (size, listed_keys, results, held_back) = (size as usize, HashSet::new(), Vec::new(), Vec::new());
    let mut reader = PageReader { objects, range, request, selection, listed_keys, size, results, held_back };
    let next = reader.fill(start.clone()).await?;
    // A node that ignores continuations would make the caller ask for this page for ever.
    if start.is_some() && next == start {
        return Err(CallError::from(NotSent::Refused { reason: SAME_PAGE }).into());
    }
    Ok(Page { objects: reader.results.into_iter().map(|placed| placed.result).collect(), next })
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
    let allowed = page_size.saturating_mul(MAX_ENTRIES_PER_OBJECT).saturating_sub(entries_requested);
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

/// A result, and the entry at which it belongs.
struct Placed<T> {
    position: IndexEntry,
    result: Result<T, ObjectError>,
}

/// A page that is being filled.
///
/// Its async methods take `&mut self` even if they change nothing. With `&self`, their futures would be `Send` only if
/// `T` is `Sync`, which a stored type need not be.
struct PageReader<'q, T, C> {
    objects: &'q Typed<T, C>,
    range: &'q IndexRange,
    request: RpbIndexReq,
    selection: Selection<T, C>,
    /// The keys of the entries so far, so that an object with several entries is read once. A page normally has few keys,
    /// so it can remember them all.
    listed_keys: HashSet<Blob>,
    /// How many results a full page has.
    size: usize,
    results: Vec<Placed<T>>,
    /// The objects whose entries the page has not reached yet, in the order of these entries. If the page ends first,
    /// they are dropped, and a later page reads them again.
    held_back: Vec<Placed<T>>,
}

impl<T: RiakObject, C: Call + Clone> PageReader<'_, T, C> {
    /// Makes rounds, beginning at a continuation, until the page is complete. Returns the continuation of the next page.
    async fn fill(&mut self, mut next: Option<Blob>) -> Result<Option<Blob>, CallError> {
        let (mut count, mut entries_requested) = (self.size, 0);
        loop {
            let round_start = next;
            let listing = self.list(round_start.clone(), count).await?;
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
                // An empty page goes on beyond its limit until it reaches an object that it holds back. Otherwise, a
                // caller that always asks for the first page would never get that object. It does not go on at a node
                // that ignores continuations.
                if !self.results.is_empty() || self.held_back.is_empty() || next == round_start {
                    return Ok(next);
                }
                count = self.size.saturating_mul(MAX_ENTRIES_PER_OBJECT);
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
        let next = entries.last().map(|last| self.continuation_after(&last.position));
        Ok(Listing { entries, next })
    }

    /// Queries the index from a continuation on, with this many entries in each response.
    fn responses(&self, continuation: Option<Blob>, max_results: usize) -> IndexPages<'_> {
        let max_results = Some(u32::try_from(max_results).unwrap_or(u32::MAX));
        self.objects.bucket.riak.index_pages(RpbIndexReq { max_results, continuation, ..self.request.clone() })
    }

    fn in_range(&self, response: Vec<IndexEntry>) -> impl Iterator<Item = Listed> {
        response.into_iter().filter_map(|entry| {
            let to_read = self.range.keep_entry(&self.objects.bucket, entry.clone())?;
            Some(Listed { position: entry, to_read })
        })
    }

    /// Reads the objects of a listing, and adds results until the page is full. Returns the continuation after the last
    /// entry that was used.
    async fn add_results(&mut self, mut listing: Listing) -> Option<Blob> {
        let last_listed = listing.entries.last().map(|listed| listed.position.clone());
        listing.entries.retain(|listed| match &listed.to_read {
            Ok(entry) => self.listed_keys.insert(entry.key.clone()),
            Err(_) => true,
        });
        let (positions, to_read): (Vec<_>, Vec<_>) =
            listing.entries.into_iter().map(|listed| (listed.position, listed.to_read)).unzip();
        let mut reads = stream::iter(positions).zip(self.objects.bucket.read_all(stream::iter(to_read)));

        // Reads that no longer fit on the page are still awaited, because cancelling them would close connections.
        while let Some((position, read)) = reads.next().await {
            self.release_up_to(&position);
            // One result more than the page has room for shows that the page has to end within this listing.
            if self.results.len() <= self.size {
                self.add_or_hold_back(position, read);
            }
        }
        if listing.next.is_none() {
            // The entry of a sibling that was written after the listing can be beyond the last listed entry.
            self.results.append(&mut self.held_back);
        } else if let Some(last_listed) = last_listed {
            self.release_up_to(&last_listed);
        }

        if self.results.len() <= self.size {
            return listing.next;
        }
        self.results.truncate(self.size);
        self.results.last().map(|last| self.continuation_after(&last.position))
    }

    /// Adds the result for the entry at `position`, if there is one. Holds it back if it belongs at a later entry.
    fn add_or_hold_back(&mut self, position: IndexEntry, read: Result<Read, ObjectError>) {
        let read = match read {
            Ok(read) => read,
            Err(error) => return self.results.push(Placed { position, result: Err(error) }),
        };
        let Some(result) = self.selection.select(&read).transpose() else { return };
        let page_entry = Candidate::new(self.range, &read).page_entry(self.objects);
        if self.range.compare(&page_entry, &position).is_gt() {
            self.held_back.insert(self.count_held_up_to(&page_entry), Placed { position: page_entry, result });
            // The page ends before it reaches any further ones.
            self.held_back.truncate(self.size.saturating_add(1));
        } else {
            self.results.push(Placed { position, result });
        }
    }

    /// Adds the held objects that belong at or before `position` to the results.
    ///
    /// An object's own entry need not have been listed, because its sibling may have been written after the listing.
    fn release_up_to(&mut self, position: &IndexEntry) {
        let count = self.count_held_up_to(position);
        self.results.extend(self.held_back.drain(..count));
    }

    fn count_held_up_to(&self, position: &IndexEntry) -> usize {
        self.held_back.partition_point(|held| self.range.compare(&held.position, position).is_le())
    }

    fn continuation_after(&self, entry: &IndexEntry) -> Blob {
        crate::client::continuation_after(&self.range.index, entry.term.as_deref(), &entry.key)
    }
}
