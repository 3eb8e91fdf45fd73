//! [`Excerpt`]: the beginning of a text that may be long.
//!
//! The number of omitted characters is shown, so that nobody takes an excerpt for the whole text.

use std::fmt;

/// Maximum number of bytes shown. Three excerpts in one error fit a screen.
pub(crate) const MAX_BYTES: usize = 400;

/// Displays the beginning of a text that may be long, such as a key or a server's crash report.
#[derive(Clone, Copy, Debug)]
pub struct Excerpt<T>(pub T);

impl<T: fmt::Display> fmt::Display for Excerpt<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = self.0.to_string();
        match text.char_indices().find(|(start, char)| start + char.len_utf8() > MAX_BYTES) {
            None => f.write_str(&text),
            Some((end, _)) => write!(f, "{}… ({} more characters)", &text[..end], text[end..].chars().count()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_long_texts_are_cut_and_only_between_characters() {
        assert_eq!(Excerpt("é".repeat(MAX_BYTES / 2)).to_string(), "é".repeat(MAX_BYTES / 2));
        let start = "a".repeat(MAX_BYTES - 1);
        assert_eq!(Excerpt(format_args!("{start}éb")).to_string(), format!("{start}… (2 more characters)"));
    }
}
