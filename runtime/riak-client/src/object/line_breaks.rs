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

#[inline(always)]
#[expect(
    clippy::inline_always,
    reason = "each write searches several short texts, and a call costs as much as a search"
)]
pub(crate) fn has_line_break(text: &[u8]) -> bool {
    // Most texts are ruled out eight bytes at a time. The words may overlap.
    let is_suspect = if let (Some((&first, rest)), Some(&last)) = (text.split_first_chunk(), text.last_chunk()) {
        let is_suspect = |word| has_low_byte(u64::from_ne_bytes(word));
        is_suspect(first) || is_suspect(last) || (rest.len() > 8 && rest.as_chunks().0.iter().copied().any(is_suspect))
    } else if let (Some(&first), Some(&last)) = (text.first_chunk(), text.last_chunk()) {
        has_low_byte(u64::from(u32::from_ne_bytes(first)) << 32 | u64::from(u32::from_ne_bytes(last)))
    } else {
        true
    };
    is_suspect && search_each_byte(text)
}

/// Reports whether any byte of `word` is at most `\r`, which includes `\n`. Only such a byte starts a borrow in the
/// subtraction, which sets its high bit.
#[inline]
fn has_low_byte(word: u64) -> bool {
    let each_byte = |byte| u64::from_ne_bytes([byte; 8]);
    word.wrapping_sub(each_byte(b'\r' + 1)) & !word & each_byte(0x80) != 0
}

#[inline(never)]
fn search_each_byte(text: &[u8]) -> bool {
    text.iter().any(|byte| matches!(byte, b'\r' | b'\n'))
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
#[inline]
pub(super) fn check(location: &Location, content: &RpbContent, stored: &[RpbContent]) -> Result<(), CallError> {
    new_line_break(content, stored).map_or(Ok(()), |name| Err(refusal(location, name)))
}

#[cold]
fn refusal(location: &Location, name: &[u8]) -> CallError {
    let name = Excerpt(name.escape_ascii());
    let text = format!("{}: `{name}`: not stored, because {LINE_BREAK}", Excerpt(location));
    CallError::from(NotSent::Refused { reason: LINE_BREAK }).of_operation(text)
}

/// Tests each text that becomes a part of a header, and returns the name of the first match.
///
/// Index terms are left out, because only a program's own type can tell text from a binary term, such as a hash.
#[inline]
fn find_header(content: &RpbContent, matches: impl Fn(&[u8]) -> bool) -> Option<&[u8]> {
    let RpbContent { content_type, charset, content_encoding, usermeta, indexes, .. } = content;
    if let Some(text) = content_type
        && matches(text)
    {
        return Some(b"content_type");
    }
    if let Some(text) = charset
        && matches(text)
    {
        return Some(b"charset");
    }
    if let Some(text) = content_encoding
        && matches(text)
    {
        return Some(b"content_encoding");
    }
    let pair = usermeta.iter().find(|pair| matches(&pair.key) || pair.value.as_deref().is_some_and(&matches));
    pair.or_else(|| indexes.iter().find(|pair| matches(&pair.key))).map(|pair| &*pair.key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_break_is_found_at_any_position() {
        for (len, other_byte) in (0..30).flat_map(|len| [0, 11, 14, b'a', 0x8a, 0xff].map(|byte| (len, byte))) {
            let text = vec![other_byte; len];
            assert!(!has_line_break(&text));
            for (position, byte) in (0..len).flat_map(|position| [(position, b'\r'), (position, b'\n')]) {
                let mut text = text.clone();
                text[position] = byte;
                assert!(has_line_break(&text), "{text:?}");
            }
        }
    }
}
