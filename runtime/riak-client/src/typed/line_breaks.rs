//! [`check_line_breaks`]: refuses a write that adds a line break to an object's index terms or metadata.
//!
//! Riak copies both into the headers of its HTTP responses. A line break there adds headers, and two line breaks replace
//! the start of the body. Two kinds of values are accepted nevertheless:
//!
//! - Values that are stored already, so that the object stays writable.
//! - Binary values, because a hash of 32 bytes contains the byte of a line break in one of five cases.

use std::collections::HashSet;

use riak_runtime::Blob;

use super::object::{Purpose, is_same_name};
use super::{ObjectWriter, RiakObject, ValueFault};
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;

/// Checks `content`, which `object` has written. `stored` has the siblings that the content replaces.
pub(super) fn check_line_breaks(
    object: &impl RiakObject,
    content: &RpbContent,
    stored: &[RpbContent],
) -> Result<(), ValueFault> {
    let fault = |pair: &RpbPair| {
        let reason = "not stored, because it has a line break, which would damage Riak's HTTP responses: remove or \
                      encode the line break";
        Err(ValueFault::new(reason).of(&pair.key.to_string_lossy()))
    };
    if let Some(pair) = new_line_breaks(&content.usermeta, stored.iter().flat_map(|sibling| &sibling.usermeta)).first()
    {
        return fault(pair);
    }
    let terms = new_line_breaks(&content.indexes, stored.iter().flat_map(|sibling| &sibling.indexes));
    if terms.is_empty() {
        return Ok(());
    }
    // Only the type can tell text from bytes that happen to be UTF-8, such as the number 10 in big-endian order.
    let mut binary_indexes = Vec::new();
    let purpose = Purpose::BinaryIndexes(&mut binary_indexes);
    object.write_to(&mut ObjectWriter { content: &mut RpbContent::default(), purpose })?;
    let is_text = |pair: &&RpbPair| !binary_indexes.iter().any(|index| is_same_name(index, &pair.key));
    terms.into_iter().find(is_text).map_or(Ok(()), fault)
}

/// Returns the pairs whose value is UTF-8 with a line break, and is not the value of a `stored` pair.
fn new_line_breaks<'p>(pairs: &'p [RpbPair], stored: impl Iterator<Item = &'p RpbPair>) -> Vec<&'p RpbPair> {
    let has_line_break =
        |value: &Blob| value.iter().any(|byte| matches!(byte, b'\r' | b'\n')) && value.to_str().is_ok();
    let mut found: Vec<_> = pairs.iter().filter(|pair| pair.value.as_ref().is_some_and(has_line_break)).collect();
    if !found.is_empty() {
        let stored: HashSet<_> = stored.map(|pair| &pair.value).collect();
        found.retain(|pair| !stored.contains(&pair.value));
    }
    found
}
