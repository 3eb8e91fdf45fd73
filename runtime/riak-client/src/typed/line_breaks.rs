//! [`check_line_breaks`]: refuses a write that adds a line break to an object's index terms or metadata.
//!
//! Riak copies both into the headers of its HTTP responses. A line break there adds headers, and two line breaks replace
//! the start of the body. Two kinds of values are accepted nevertheless:
//!
//! - Values that are stored already, so that the object stays writable.
//! - Binary index terms, because a hash of 32 bytes contains the byte of a line break in one of five cases.

use std::collections::HashSet;

use super::object::{Purpose, WriteTo, is_same_name};
use super::{ObjectWriter, ValueFault};
use crate::object::line_breaks::{LINE_BREAK, has_line_break, new_line_break};
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;

/// Checks `content`, which `write_to` has written. `stored` has the siblings that the content replaces.
pub(super) fn check_line_breaks(
    write_to: WriteTo<'_>,
    content: &RpbContent,
    stored: &[RpbContent],
) -> Result<(), ValueFault> {
    let fault = |name: &[u8]| {
        Err(ValueFault::new(format!("not stored, because {LINE_BREAK}")).of(&String::from_utf8_lossy(name)))
    };
    if let Some(name) = new_line_break(content, stored) {
        return fault(name);
    }
    let terms = terms_with_new_line_breaks(&content.indexes, stored.iter().flat_map(|sibling| &sibling.indexes));
    if terms.is_empty() {
        return Ok(());
    }
    // Only the type can tell text from bytes that happen to be UTF-8, such as the number 10 in big-endian order.
    let mut binary_indexes = Vec::new();
    let purpose = Purpose::BinaryIndexes(&mut binary_indexes);
    write_to(&mut ObjectWriter { content: &mut RpbContent::default(), purpose })?;
    let is_text = |pair: &&RpbPair| !binary_indexes.iter().any(|index| is_same_name(index, &pair.key));
    terms.into_iter().find(is_text).map_or(Ok(()), |pair| fault(&pair.key))
}

/// Returns the pairs whose value is UTF-8 with a line break, and is not the value of a `stored` pair.
fn terms_with_new_line_breaks<'p>(pairs: &'p [RpbPair], stored: impl Iterator<Item = &'p RpbPair>) -> Vec<&'p RpbPair> {
    let is_affected =
        |pair: &&RpbPair| pair.value.as_ref().is_some_and(|term| has_line_break(term) && term.to_str().is_ok());
    let mut found: Vec<_> = pairs.iter().filter(is_affected).collect();
    if !found.is_empty() {
        let stored: HashSet<_> = stored.map(|pair| &pair.value).collect();
        found.retain(|pair| !stored.contains(&pair.value));
    }
    found
}
