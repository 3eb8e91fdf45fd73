//! The terms of a bucket's objects in secondary indexes, and the execution of a query over them.
//!
//! Invariant: sorted results are in order and limited to a page. Unsorted results are split into the parts of a scan,
//! each in reverse order, as a real node returns them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use riak_runtime::Blob;

use crate::index::query::Target;
use crate::index::{IndexTerm, Position, Query};
use crate::store::Objects;

/// One result: the key and, if the query is for a range of terms, its term.
pub(crate) type IndexEntry = (Option<IndexTerm>, Blob);

/// The terms of each index of a bucket, by the name of the index. Each term has the key of its object.
#[derive(Debug, Default)]
pub(crate) struct IndexTerms(BTreeMap<Blob, BTreeSet<(IndexTerm, Blob)>>);

impl IndexTerms {
    /// Replaces the entries of an object. Each entry has the name of its index and the term.
    pub(crate) fn replace(&mut self, key: &Blob, old: Vec<(Blob, IndexTerm)>, new: Vec<(Blob, IndexTerm)>) {
        for (index, term) in old {
            if let Some(terms) = self.0.get_mut(&index) {
                terms.remove(&(term, key.clone()));
                if terms.is_empty() {
                    self.0.remove(&index);
                }
            }
        }
        for (index, term) in new {
            self.0.entry(index).or_default().insert((term, key.clone().compact()));
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Splits the results of a query into the parts in which the ring returns them; sorted results are one part. Also
/// returns the continuation, if the page is full. `part_of` returns the part of the scan that contains a key.
pub(crate) fn split(
    query: &Query,
    found: BTreeSet<IndexEntry>,
    parts: u32,
    part_of: impl Fn(&Blob) -> u32,
) -> (Vec<Vec<IndexEntry>>, Option<Blob>) {
    if !query.sorted {
        let mut by_part = vec![Vec::new(); parts as usize];
        for entry in found.into_iter().rev() {
            by_part[part_of(&entry.1) as usize].push(entry);
        }
        return (by_part, None);
    }
    let page: Vec<IndexEntry> = found.into_iter().take(query.max_results.unwrap_or(usize::MAX)).collect();
    let last = page.last().filter(|_| query.max_results == Some(page.len()));
    let continuation = last.map(|(term, key)| Position { term: term.clone(), key: key.clone() }.encode());
    (vec![page], continuation)
}

/// Returns the results that are not on an earlier page, in order: by term and key, or by key. The iterator is lazy.
pub(crate) fn search<'a>(
    query: &'a Query,
    objects: &'a Objects,
    terms: Option<&'a IndexTerms>,
) -> Box<dyn Iterator<Item = IndexEntry> + 'a> {
    let matches = |bytes: &[u8]| query.regex.as_ref().is_none_or(|regex| regex.is_match(bytes));
    match &query.target {
        Target::Keys { first, last } => {
            let keys = objects.range((first.clone(), Bound::Unbounded)).map(|(key, _)| key);
            let in_range = keys.take_while(move |key| last.as_ref().is_none_or(|last| *key <= last));
            Box::new(in_range.filter(move |key| matches(key)).map(|key| (None, key.clone())))
        }
        Target::Terms { index, first, last } => {
            let entries = terms.and_then(|terms| terms.0.get(index)).into_iter();
            let entries = entries.flat_map(move |entries| entries.range((first.clone(), Bound::Unbounded)));
            let in_range = entries.take_while(move |(term, _)| term <= last);
            let matching = in_range.filter(move |(term, _)| matches(&term.to_blob()));
            Box::new(matching.map(|(term, key)| (query.has_terms.then(|| term.clone()), key.clone())))
        }
    }
}

#[cfg(test)]
mod tests {
    use riak_client::riak_kv::RpbIndexReq;
    use riak_client::riak_kv::rpb_index_req::IndexQueryType;

    use super::*;

    /// Otherwise, each query would take longer the more objects its bucket has.
    #[test]
    fn a_query_of_terms_reads_no_object() {
        let query = |term: &'static str| {
            let request = RpbIndexReq { key: Some(term.into()), ..RpbIndexReq::new("b", "n_int", IndexQueryType::Eq) };
            Query::parse(&request).unwrap()
        };
        let mut terms = IndexTerms::default();
        for number in ["1", "2", "3"] {
            let Target::Terms { index, last, .. } = query(number).target else { panic!("not a query of terms") };
            terms.replace(&format!("k{number}").into(), Vec::new(), vec![(index, last)]);
        }
        let keys: Vec<Blob> = search(&query("2"), &Objects::new(), Some(&terms)).map(|(_, key)| key).collect();
        assert_eq!(keys, ["k2"]);
    }
}
