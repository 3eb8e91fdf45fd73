//! Checks index queries, and scans over the objects of a bucket. Refuses requests that crash Riak, and keeps each page
//! within the range of its query.
//!
//! The rules follow from `to_index_query` in Riak's
//! [`riak_index.erl`](https://github.com/OpenRiak/riak_kv/blob/develop/src/riak_index.erl), whose errors crash the
//! process that serves the connection.

use super::continuation::{self, CheckedContinuation, RangeStart};
use crate::client::NotSent;
use crate::client::riak::erlang_term::IndexTerm;
use crate::client::riak::fields::{Fields, Raw, TRUE};
use crate::client::riak::schema::{index, query_type, scan};

/// The indexes that Riak can query.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Index {
    /// `$bucket`: all keys of the bucket.
    Bucket,
    /// `$key`: the keys as terms.
    Key,
    /// An index whose name ends in `_bin`.
    Bytes,
    /// An index whose name ends in `_int`.
    Integers,
}

impl Index {
    /// Returns the index of this name; `None` if Riak crashes on the name. Riak ignores the case of all names except
    /// `$bucket`.
    fn named(name: &[u8]) -> Option<Self> {
        if name == b"$bucket" {
            return Some(Self::Bucket);
        }
        let name = name.to_ascii_lowercase();
        // The suffix alone is not a valid name.
        let ends_with = |suffix: &[u8]| name.len() > suffix.len() && name.ends_with(suffix);
        match &*name {
            b"$key" => Some(Self::Key),
            _ if ends_with(b"_bin") => Some(Self::Bytes),
            _ if ends_with(b"_int") => Some(Self::Integers),
            _ => None,
        }
    }

    /// Returns where a range begins whose first term is `first`.
    fn start(self, first: Option<&[u8]>) -> RangeStart<'_> {
        let start = first.and_then(|first| match self {
            Self::Bucket => None,
            Self::Key => Some(RangeStart::Key(first)),
            Self::Bytes => Some(RangeStart::Term(IndexTerm::Bytes(first))),
            Self::Integers => Some(RangeStart::Term(IndexTerm::Integer(parse_integer(first)?))),
        });
        start.unwrap_or(RangeStart::Unbounded)
    }
}

/// Returns an index query with the [checked](continuation::check) continuation; `None` if it needs no change.
///
/// # Errors
///
/// [`NotSent::Refused`] if the query or its continuation could crash a node.
pub(super) fn corrected_query(query: Fields<'_>) -> Result<Option<Vec<u8>>, NotSent> {
    let start = range_start(query)?;
    let Some(received) = query.bytes(index::CONTINUATION) else { return Ok(None) };
    Ok(match continuation::check(received, &start)? {
        CheckedContinuation::Unchanged => None,
        CheckedContinuation::Changed(text) => Some(query.with(index::CONTINUATION, Raw::Delimited(text.as_bytes()))),
        // Without a continuation, Riak sorts the results only if `pagination_sort` is set.
        CheckedContinuation::BeforeRange => {
            Some(query.edited(&[index::CONTINUATION, index::PAGINATION_SORT], [(index::PAGINATION_SORT, TRUE)]))
        }
    })
}

/// Returns a scan over the objects of a bucket with the [checked](continuation::check) continuation; `None` if it needs
/// no change.
///
/// # Errors
///
/// [`NotSent::Refused`] if the continuation could crash a node.
pub(super) fn corrected_scan(scan: Fields<'_>) -> Result<Option<Vec<u8>>, NotSent> {
    let Some(received) = scan.bytes(scan::CONTINUATION) else { return Ok(None) };
    let start = RangeStart::Key(scan.bytes(scan::START_KEY).unwrap_or_default());
    Ok(match continuation::check(received, &start)? {
        CheckedContinuation::Unchanged => None,
        CheckedContinuation::Changed(text) => Some(scan.with(scan::CONTINUATION, Raw::Delimited(text.as_bytes()))),
        CheckedContinuation::BeforeRange => Some(scan.edited(&[scan::CONTINUATION], [])),
    })
}

/// Returns where the range of a query begins.
///
/// # Errors
///
/// [`NotSent::Refused`] if Riak would crash on the query's index or terms.
fn range_start(query: Fields<'_>) -> Result<RangeStart<'_>, NotSent> {
    let Some(index) = Index::named(query.bytes(index::INDEX).unwrap_or_default()) else {
        return Err(refusal!(
            "Riak crashes on an index whose name is not like `age_int` for numbers, or `city_bin` for text"
        ));
    };
    // Riak ignores the other terms in the request, and reports a missing term itself.
    let is_range = query.enum_value(index::QTYPE) == Some(query_type::RANGE);
    let bounds = if is_range { [index::RANGE_MIN, index::RANGE_MAX] } else { [index::KEY; 2] };
    let [first, last] = bounds.map(|field| query.bytes(field));
    let is_integer = |term: &[u8]| parse_integer(term).is_some();
    if index == Index::Integers && !(first.is_none_or(is_integer) && last.is_none_or(is_integer)) {
        return Err(refusal!("Riak crashes on a term of an _int index that is no decimal number"));
    }
    Ok(index.start(first))
}

/// Parses a term like Riak, except that a number of more than 128 bits is replaced by the nearest `i128`; `None` if
/// Riak cannot parse it.
#[must_use]
pub fn parse_integer(term: &[u8]) -> Option<i128> {
    let digits = term.strip_prefix(b"-").or_else(|| term.strip_prefix(b"+")).unwrap_or(term);
    if digits.is_empty() || !digits.iter().all(u8::is_ascii_digit) {
        return None;
    }
    let limit = if term.starts_with(b"-") { i128::MIN } else { i128::MAX };
    // Only numbers that do not fit fail here.
    Some(str::from_utf8(term).ok()?.parse().unwrap_or(limit))
}
