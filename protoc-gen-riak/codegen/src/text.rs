//! Prepares text from schemas and other input for comments and terminals.

use std::borrow::Cow;

/// Reports whether a character controls how text is shown: a line break, the start of an escape sequence, or a change
/// of the direction of text, which the compiler rejects in comments.
///
/// ```
/// use riak_codegen::text::is_unprintable;
///
/// assert_eq!("a\n\u{202e}é".replace(is_unprintable, "?"), "a??é");
/// ```
#[must_use]
pub fn is_unprintable(char: char) -> bool {
    char.is_control() || matches!(char, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Replaces the end of a text by `…` if the text has more than `max_chars` characters.
///
/// ```
/// use riak_codegen::text::without_end;
///
/// assert_eq!(["äöü", "äöüß"].map(|text| without_end(text, 3)), ["äöü", "äöü…"]);
/// ```
#[must_use]
pub fn without_end(text: &str, max_chars: usize) -> String {
    match text.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Replaces the middle of a text by `…` if the text has more than `max_len` bytes.
#[must_use]
pub fn without_middle(text: &str, max_len: usize) -> Cow<'_, str> {
    if text.len() <= max_len {
        return text.into();
    }
    let kept = max_len.saturating_sub('…'.len_utf8()) / 2;
    let start = (0..=kept).rev().find_map(|end| text.get(..end));
    let end = (text.len() - kept..).find_map(|start| text.get(start..));
    format!("{}…{}", start.unwrap_or_default(), end.unwrap_or_default()).into()
}
