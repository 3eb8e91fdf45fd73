//! [`read_page`]: fills a [`Page`] of a query with objects.
//!
//! Riak's pages count index entries, but an entry is no result if its object is deleted, has left the range, or was
//! returned at an earlier entry. That is known only after the object is read. So a page is filled in rounds, each of which
//! lists entries and reads their objects. If each entry is a result, one round is enough.
//!
//! Invariant: the next page begins right after the last entry that this page has used, so no entry is skipped or repeated.

use futures_util::{StreamExt, stream};
use riak_runtime::Blob;
use riak_runtime::client::{Call, CallError, NotSent};

use super::index_range::IndexRange;
use super::selection::{Seen, Selection};
use super::term::RiakTerm;
use super::{ObjectError, RiakObject, Typed};
use crate::checked::continuation_after;
use crate::index::{DEFAULT_PAGE_SIZE, IndexEntry, SAME_PAGE};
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
    let start = request.continuation.clone();
    let selection = Selection::new(objects, range, start.as_ref(), Seen::all_keys());
    let page = Page { objects: Vec::new(), next: start.clone() };
    let mut reader = PageReader { objects, range, request, selection, size: size as usize, page, entries_used: 0 };
    reader.read_round().await?;
    while reader.page.next.is_some() && reader.entries_for_next_round() > 0 {
        reader.read_round().await?;
    }
    if start.is_some() && reader.page.next == start {
        return Err(CallError::from(NotSent::Refused { reason: SAME_PAGE }).into());
    }
    Ok(reader.page)
}

/// A page that is being filled.
struct PageReader<'q, T, I, C> {
    objects: &'q Typed<T, C>,
    range: &'q IndexRange<I>,
    request: RpbIndexReq,
    selection: Selection<T, I, C>,
    /// How many objects a full page has.
    size: usize,
    /// The results so far. Its `next` is where the next round begins.
    page: Page<Result<T, ObjectError>>,
    /// How many entries in the range the rounds so far have asked for.
    entries_used: usize,
}

impl<T: RiakObject, I: RiakTerm, C: Call + Clone> PageReader<'_, T, I, C> {
    /// Returns how many entries the next round asks for; 0 if the page is full, or has used up its entries.
    fn entries_for_next_round(&self) -> usize {
        let missing = self.size.saturating_sub(self.page.objects.len());
        if missing == 0 {
            return 0;
        }
        // A round expects as many entries without a result as all earlier rounds had together. So the rounds double in
        // size while they find nothing, and a page needs only a few of them.
        let without_result = self.entries_used - self.page.objects.len();
        let allowed = self.size.saturating_mul(MAX_ENTRIES_PER_OBJECT) - self.entries_used;
        (missing + without_result).min(allowed)
    }

    /// Lists entries, reads their objects, and adds results to the page until it is full.
    async fn read_round(&mut self) -> Result<(), ObjectError> {
        let count = self.entries_for_next_round();
        let entries = self.list_entries(count).await?;
        self.entries_used += count;
        // Before Riak 1.4, a node responds with all entries and knows no continuations, so the page must take them all.
        let capacity = if entries.len() > count { usize::MAX } else { self.size };

        let admit = |entry: IndexEntry| Some((entry.clone(), self.selection.admit(entry)?));
        let (positions, admitted): (Vec<_>, Vec<_>) = entries.into_iter().filter_map(admit).unzip();
        let mut reads = self.objects.read_all(stream::iter(admitted));
        let mut reads_used = 0;
        // Reads that no longer fit on the page are still awaited, because cancelling them would close connections.
        while let Some(read) = reads.next().await {
            if self.page.objects.len() < capacity {
                self.page.objects.extend(read.and_then(|read| self.selection.select_object(&read)).transpose());
                reads_used += 1;
            }
        }
        if reads_used < positions.len() {
            self.page.next = Some(continuation_after(&positions[reads_used - 1], self.range.kind));
        }
        Ok(())
    }

    /// Lists the next `count` entries in the range, and moves `page.next` behind them.
    async fn list_entries(&mut self, count: usize) -> Result<Vec<IndexEntry>, ObjectError> {
        let mut max_results = u32::try_from(count).unwrap_or(u32::MAX);
        if self.range.has_filter() && count > 0 {
            // Riak lists the whole index, in which few entries may be in the range, so small requests would be slow.
            max_results = max_results.max(DEFAULT_PAGE_SIZE);
        }
        let continuation = self.page.next.clone();
        let request = RpbIndexReq { max_results: Some(max_results), continuation, ..self.request.clone() };
        let mut responses = self.objects.riak.index_pages(request);
        let mut entries = Vec::new();
        while let Some(response) = responses.next().await {
            // An entry with an invalid term stays, so that it becomes an error on the page.
            entries.extend(response?.into_iter().filter(|entry| self.range.includes_entry(entry) != Ok(false)));
            if entries.len() >= count || !self.range.has_filter() {
                break;
            }
        }
        self.page.next = responses.continuation().cloned();
        if self.range.has_filter() && entries.len() > count {
            entries.truncate(count);
            self.page.next = entries.last().map(|last| continuation_after(last, self.range.kind));
        }
        Ok(entries)
    }
}
