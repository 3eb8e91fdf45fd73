//! [`Query`]: a validated index request.
//!
//! Invariant: the checks run in Riak's order, because the first one that fails decides the response.

use std::ops::Bound;

use riak_client::riak_kv::RpbIndexReq;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_runtime::Blob;

use crate::index::{IndexTerm, Position, Regex, normalize_name};
use crate::refusal::Refusal;

/// The entries that a query asks for, in the order of the index.
#[derive(Clone, Debug)]
pub(crate) enum Target {
    /// The bucket's keys, up to and including the last one, if it is set.
    Keys { first: Bound<Blob>, last: Option<Blob> },
    /// Terms of an index, each with the key of its object, up to and including the last term.
    Terms { index: Blob, first: Bound<(IndexTerm, Blob)>, last: IndexTerm },
}

/// An index query.
#[derive(Clone, Debug)]
pub(crate) struct Query {
    pub(crate) target: Target,
    pub(crate) regex: Option<Regex>,
    /// Whether the query is for a range of terms, so that its results have terms.
    pub(crate) has_terms: bool,
    /// Whether the client gets the terms.
    pub(crate) return_terms: bool,
    /// Whether the results are sorted. The results of pages always are.
    pub(crate) sorted: bool,
    /// The size of a page.
    pub(crate) max_results: Option<usize>,
}

impl Query {
    /// Parses a request.
    ///
    /// # Errors
    ///
    /// The first error in the request.
    pub(crate) fn parse(request: &RpbIndexReq) -> Result<Self, Refusal> {
        let (min, max) = match request.qtype {
            IndexQueryType::Eq => {
                let key = request.key.as_ref().ok_or(Refusal::InvalidEquality)?;
                (key, key)
            }
            IndexQueryType::Range => match (&request.range_min, &request.range_max) {
                (Some(min), Some(max)) => (min, max),
                (min, max) => return Err(Refusal::InvalidRange { min: min.clone(), max: max.clone() }),
            },
        };
        let regex = request.term_regex.as_ref().map(Regex::new).transpose()?;
        let target = target(request, min, max)?;
        if regex.is_some()
            && let Target::Terms { first: Bound::Included((first, _)) | Bound::Excluded((first, _)), .. } = &target
            && let IndexTerm::Integer(_) = first
        {
            return Err(Refusal::RegexOnInteger);
        }
        let has_terms = request.qtype == IndexQueryType::Range && matches!(target, Target::Terms { .. });
        let max_results = request.max_results.map(|most| usize::try_from(most).unwrap_or(usize::MAX));
        let is_sorted = max_results.is_some() || request.continuation.is_some();
        Ok(Self {
            target,
            regex,
            has_terms,
            return_terms: has_terms && request.return_terms == Some(true),
            sorted: is_sorted || request.pagination_sort == Some(true),
            max_results,
        })
    }
}

/// Returns the target that the index's name, the ends of the range and the continuation describe.
///
/// A continuation replaces the start of the range. As in Riak, it may lie before the range, and then the results do too.
fn target(request: &RpbIndexReq, min: &Blob, max: &Blob) -> Result<Target, Refusal> {
    let index = normalize_name(&request.index);
    let is_bucket = *index == *b"$bucket";
    if is_bucket || *index == *b"$key" {
        let first = match request.continuation.as_ref().map(Position::from_request).transpose()? {
            Some(last) => Bound::Excluded(last.key),
            None if is_bucket => Bound::Unbounded,
            None => Bound::Included(min.clone()),
        };
        return Ok(Target::Keys { first, last: (!is_bucket).then(|| max.clone()) });
    }
    let (min, last) = (IndexTerm::parse(&index, min)?, IndexTerm::parse(&index, max)?);
    let first = match request.continuation.as_ref().map(Position::from_request).transpose()? {
        Some(last) => Bound::Excluded((last.term.unwrap_or(min), last.key)),
        None => Bound::Included((min, Blob::new())),
    };
    Ok(Target::Terms { index, first, last })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(index: &str, qtype: IndexQueryType) -> RpbIndexReq {
        RpbIndexReq { index: index.into(), qtype, ..RpbIndexReq::default() }
    }

    fn error_text(request: &RpbIndexReq) -> String {
        Query::parse(request).unwrap_err().to_string()
    }

    #[test]
    fn operands_are_required() {
        assert_eq!(error_text(&request("x_bin", IndexQueryType::Eq)), "Invalid equality query undefined");
        let half = RpbIndexReq { range_min: Some("a".into()), ..request("x_bin", IndexQueryType::Range) };
        assert_eq!(error_text(&half), "Invalid range query: <<\"a\">> -> undefined");
    }

    #[test]
    fn regular_expressions_are_for_text() {
        let eq = |index, pattern: &[u8]| RpbIndexReq {
            key: Some("7".into()),
            term_regex: Some(pattern.into()),
            ..request(index, IndexQueryType::Eq)
        };
        assert_eq!(error_text(&eq("n_int", b"7")), "Can not use term regular expression in integer query");
        assert!(error_text(&eq("n_bin", b"(")).starts_with("Invalid term regular expression <<\"(\">> : "));
        assert!(Query::parse(&eq("n_bin", b"^7")).unwrap().regex.unwrap().is_match(b"77"));
    }

    #[test]
    fn only_ranges_of_terms_return_terms() {
        let terms = |index, qtype| {
            let ends = RpbIndexReq {
                key: Some("1".into()),
                range_min: Some("1".into()),
                range_max: Some("2".into()),
                ..request(index, qtype)
            };
            Query::parse(&RpbIndexReq { return_terms: Some(true), ..ends }).unwrap().return_terms
        };
        assert!(terms("n_int", IndexQueryType::Range));
        assert!(!terms("n_int", IndexQueryType::Eq));
        assert!(!terms("$key", IndexQueryType::Range));
    }
}
