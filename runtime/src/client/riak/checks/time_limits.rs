//! Chooses the time limits of index queries, and of scans over the objects of a bucket.

use super::Kind;
use crate::client::Outgoing;
use crate::client::riak::fields::Fields;
use crate::client::riak::schema::index;

pub(super) fn apply<'r>(kind: Kind, request: Outgoing<'r>, fields: Fields<'_>) -> Outgoing<'r> {
    match kind {
        // Riak times out streamed queries and scans itself, after the `secondary_index_timeout` of `riak.conf`.
        Kind::Query | Kind::Scan if request.is_stream() => request.without_stream_timeout(),
        // Unlike other long calls, a slow page is retried at another node.
        Kind::Query if is_page(fields) => request.brief().with_query_timeout(),
        Kind::Query => request.with_query_timeout(),
        _ => request,
    }
}

/// Reports whether a query is for a single page, which takes a short time. With a regular expression, Riak may have to scan
/// many terms to fill the page.
fn is_page(query: Fields<'_>) -> bool {
    query.has(index::MAX_RESULTS) && !query.has(index::TERM_REGEX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::riak::fields::{Raw, encode};

    /// Riak applies a regular expression while it scans the index.
    #[test]
    fn a_query_with_a_regular_expression_is_no_page() {
        let page = encode([(index::MAX_RESULTS, Raw::Varint(10))]);
        assert!(is_page(Fields(&page)));
        assert!(!is_page(Fields(&Fields(&page).with(index::TERM_REGEX, Raw::Delimited(b"x$")))));
    }
}
