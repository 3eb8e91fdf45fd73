//! Makes text safe for cargo and for terminals.
//!
//! Errors, warnings and paths quote the text of schemas. Cargo treats each line of a build script's output as an
//! instruction, and a terminal executes escape sequences, so all such text passes through [`printable`].

use riak_codegen::text::{is_unprintable, without_middle};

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

/// Shortens an error message that quotes a long input. Keeps the start and the end, which say what is wrong and what
/// to do.
pub(crate) fn shortened(message: &str) -> String {
    const MAX_WORD_LEN: usize = 200;
    const MAX_MESSAGE_LEN: usize = 560;
    // Long names are cut first, so that the sentence around them stays complete.
    let words: Vec<_> = message.split(' ').map(|word| without_middle(word, MAX_WORD_LEN)).collect();
    without_middle(&words.join(" "), MAX_MESSAGE_LEN).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_names_and_long_messages_lose_their_middle() {
        let message = shortened(&format!("`{}` is taken: rename it", "ä".repeat(5000)));
        assert_eq!(message, format!("`{0}…{0}` is taken: rename it", "ä".repeat(48)));
        assert_eq!(shortened(&message), message);
        let message = shortened(&format!("the text {}is wrong", "ä ".repeat(5000)));
        assert!(message.len() <= 560 && message.starts_with("the text ä") && message.ends_with("ä is wrong"));
    }

    #[test]
    fn only_control_characters_are_escaped() {
        assert_eq!(printable("a\r\nb\u{1b}[2J\u{9b}\u{202e}"), r"a\r\nb\u{1b}[2J\u{9b}\u{202e}");
        assert_eq!(printable(r#"C:\größe "x""#), r#"C:\größe "x""#);
    }
}
