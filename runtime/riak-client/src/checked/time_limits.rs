//! Chooses the time limits of index queries and of scans over the objects of a bucket.

use riak_runtime::Coded;
use riak_runtime::client::Outgoing;

use crate::riak_kv::{RpbCSBucketReq, RpbIndexReq};

/// Reports whether Riak limits the time of a request, with the setting `secondary_index_timeout` in `riak.conf`.
pub(super) fn has_server_timeout(request: &Outgoing<'_>) -> bool {
    matches!(request.operation().request, RpbIndexReq::CODE | RpbCSBucketReq::CODE)
}

/// Reports whether a request queries an index, even if its body is already encoded.
pub(super) fn is_index_query(request: &Outgoing<'_>) -> bool {
    request.operation().request == RpbIndexReq::CODE
}

/// Reports whether a request is a query for a single page, which takes a short time. With a regular expression, Riak
/// may have to scan many terms to fill the page.
pub(super) fn is_short(request: &Outgoing<'_>) -> bool {
    let query = request.message::<RpbIndexReq>();
    query.is_some_and(|query| query.max_results.is_some() && query.term_regex.is_none())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::riak_kv::rpb_index_req::IndexQueryType;

    /// Riak applies a regular expression while it scans the index.
    #[test]
    fn a_page_with_a_regular_expression_is_not_short() {
        let page = RpbIndexReq { max_results: Some(10), ..RpbIndexReq::new("b", "n_bin", IndexQueryType::Range) };
        assert!(is_short(&Outgoing::unary(&page)));
        assert!(!is_short(&Outgoing::unary(&RpbIndexReq { term_regex: Some("x$".into()), ..page })));
    }
}
