//! The characters of a schema's text that must not reach a comment or a terminal.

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
