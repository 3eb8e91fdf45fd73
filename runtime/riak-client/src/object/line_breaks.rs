//! Finds line breaks that a write adds to an object's metadata.
//!
//! Riak copies metadata into the headers of its HTTP responses. A line break there adds headers, and two line breaks replace
//! the start of the body. Text that is stored already is accepted, so that the object stays writable.

use riak_runtime::client::{CallError, Excerpt, NotSent};

use super::Location;
use crate::riak_kv::RpbContent;

/// The reason and the advice in errors.
pub(crate) const LINE_BREAK: &str =
    "it has a line break, which would damage Riak's HTTP responses: remove or encode the line break";

/// Searches blocks of a fixed length, which the compiler compares at once. The last block overlaps the block before it.
#[inline]
pub(crate) fn has_line_break(text: &[u8]) -> bool {
    if let Some(last) = text.last_chunk::<8>() {
        text.as_chunks::<8>().0.iter().any(|block| is_in_block(block)) || is_in_block(last)
    } else if let (Some(first), Some(last)) = (text.first_chunk::<4>(), text.last_chunk::<4>()) {
        is_in_block(first) || is_in_block(last)
    } else {
        is_in_block(text)
    }
}

/// Reports whether a line break is in `block`. Does not return early, because that would need a branch for each byte.
#[inline]
fn is_in_block(block: &[u8]) -> bool {
    block.iter().fold(false, |found, &byte| found | (byte == b'\r') | (byte == b'\n'))
}

/// Reports whether the metadata of `content` has a line break.
pub(super) fn is_affected(content: &RpbContent) -> bool {
    find_header(content, has_line_break).is_some()
}

/// Returns the name of the metadata in which `content` has a line break that none of the `stored` siblings has.
#[inline]
pub(crate) fn new_line_break<'c>(content: &'c RpbContent, stored: &[RpbContent]) -> Option<&'c [u8]> {
    if !is_affected(content) {
        return None;
    }
    let is_stored = |text: &[u8]| stored.iter().any(|sibling| find_header(sibling, |stored| stored == text).is_some());
    find_header(content, |text| has_line_break(text) && !is_stored(text))
}

/// Fails if `content` has a line break in its metadata that none of the `stored` siblings has.
pub(super) fn check(location: &Location, content: &RpbContent, stored: &[RpbContent]) -> Result<(), CallError> {
    let Some(name) = new_line_break(content, stored) else { return Ok(()) };
    let name = Excerpt(name.escape_ascii());
    let text = format!("{}: `{name}`: not stored, because {LINE_BREAK}", Excerpt(location));
    Err(CallError::from(NotSent::Refused { reason: LINE_BREAK }).of_operation(text))
}

/// Tests each text that becomes a part of a header, and returns the name of the first match.
///
/// Index terms are left out, because only a program's own type can tell text from a binary term, such as a hash.
#[inline]
fn find_header(content: &RpbContent, matches: impl Fn(&[u8]) -> bool) -> Option<&[u8]> {
    let RpbContent { content_type, charset, content_encoding, usermeta, indexes, .. } = content;
    for (name, text) in [("content_type", content_type), ("charset", charset), ("content_encoding", content_encoding)] {
        if text.as_deref().is_some_and(&matches) {
            return Some(name.as_bytes());
        }
    }
    let pair = usermeta.iter().find(|pair| matches(&pair.key) || pair.value.as_deref().is_some_and(&matches));
    pair.or_else(|| indexes.iter().find(|pair| matches(&pair.key))).map(|pair| &*pair.key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_break_is_found_at_any_position() {
        for len in 0..30 {
            // The bytes between those of the two line breaks.
            let text: Vec<u8> = [11, 12].into_iter().cycle().take(len).collect();
            assert!(!has_line_break(&text));
            for (position, byte) in (0..len).flat_map(|position| [(position, b'\r'), (position, b'\n')]) {
                let mut text = text.clone();
                text[position] = byte;
                assert!(has_line_break(&text), "{text:?}");
            }
        }
    }
}
