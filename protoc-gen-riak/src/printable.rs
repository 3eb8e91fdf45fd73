//! Makes text safe for cargo and for terminals.
//!
//! Errors, warnings and paths quote the text of schemas. Cargo treats each line of a build script's output as an
//! instruction, and a terminal executes escape sequences, so all such text passes through [`printable`].

use riak_codegen::text::is_unprintable;

/// Returns a text as a single line, with escapes such as `\n` and `\u{1b}` in place of control characters. Applying it
/// twice changes nothing more.
pub(crate) fn printable(text: &str) -> String {
    let mut line = String::with_capacity(text.len());
    for char in text.chars() {
        if is_unprintable(char) {
            line.extend(char.escape_default());
        } else {
            line.push(char);
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_control_characters_are_escaped() {
        assert_eq!(printable("a\r\nb\u{1b}[2J\u{9b}\u{202e}"), r"a\r\nb\u{1b}[2J\u{9b}\u{202e}");
        assert_eq!(printable(r#"C:\größe "x""#), r#"C:\größe "x""#);
    }
}
