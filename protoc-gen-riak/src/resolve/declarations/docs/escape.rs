//! Turns the text of a comment into Markdown.
//!
//! The rule: the [markup](super::markup) that a comment clearly means stays, and every other character that rustdoc
//! could remove or replace gets a backslash. Quotes and dots get none, because generated code is also read as
//! source, and other tools copy its comments. Rustdoc may show them as typographic quotes and ellipses.

use super::fence;
use super::markup::{self, Markup, MarkupKind};

/// Returns the Markdown for a text.
pub(super) fn to_markdown(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let (mut plain_start, mut place) = (0, Place::BlockStart);
    for Markup { kind, range } in markup::find(text) {
        push_plain(&text[plain_start..range.start], place, &mut out);
        plain_start = range.end;
        let source = &text[range];
        match kind {
            MarkupKind::Verbatim | MarkupKind::ListMarker => out.push_str(source),
            MarkupKind::Url => out.extend(["<", source.trim_matches(['<', '>']), ">"]),
            MarkupKind::FencedCode { is_closed } => fence::push_fenced(source, is_closed, &mut out),
            MarkupKind::IndentedCode => fence::push_indented(source, &mut out),
        }
        place = if kind == MarkupKind::ListMarker { Place::BlockStart } else { Place::Inline };
    }
    push_plain(&text[plain_start..], place, &mut out);
    out
}

/// Reports whether a line can be documentation as it is.
pub(super) fn needs_no_escape(line: &str) -> bool {
    plain_chars(line, Place::BlockStart).all(|(_, is_special)| !is_special)
}

/// Where a character is in its line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    /// After nothing but spaces and list markers, where a quote, a heading, a list or a rule can begin.
    BlockStart,
    Inline,
}

/// Appends text that is not meant as markup, and whose first character is at `place`.
fn push_plain(text: &str, place: Place, out: &mut String) {
    for (char, is_special) in plain_chars(text, place) {
        if is_special {
            out.push('\\');
        }
        out.push(char);
    }
}

/// Returns each character of a text, and whether it needs a backslash.
fn plain_chars(text: &str, mut place: Place) -> impl Iterator<Item = (char, bool)> {
    text.char_indices().map(move |(at, char)| {
        let (before, after) = (&text[..at], &text[at + char.len_utf8()..]);
        let is_special = place == Place::BlockStart && may_begin_block(char, after) || is_special(before, char, after);
        place = match char {
            '\n' => Place::BlockStart,
            ' ' => place,
            _ => Place::Inline,
        };
        (char, is_special)
    })
}

/// Reports whether a character at the start of a line may begin a quote, a heading, a list item or a rule.
fn may_begin_block(char: char, after: &str) -> bool {
    let ends_word = |after: &str| after.chars().next().is_none_or(char::is_whitespace);
    match char {
        '>' => true,
        '#' => ends_word(after.trim_start_matches('#')),
        '-' | '+' | '*' | '_' => ends_word(after),
        _ => false,
    }
}

/// Reports whether rustdoc may remove or replace a character between these texts, anywhere in a line.
fn is_special(before: &str, char: char, after: &str) -> bool {
    let is_between = |test: fn(char) -> bool| before.ends_with(test) && after.starts_with(test);
    match char {
        // Links and code.
        '[' | ']' | '`' => true,
        // Emphasis and strikethrough.
        '*' | '~' => !is_between(char::is_whitespace),
        '_' => !is_between(char::is_whitespace) && !is_between(char::is_alphanumeric),
        // Escapes, HTML tags and entities.
        '\\' => !after.starts_with(|next: char| next.is_alphanumeric() || next == ' '),
        '<' => !after.starts_with([' ', '\n', '=']),
        '&' => after.trim_start_matches(|next: char| next.is_ascii_alphanumeric() || next == '#').starts_with(';'),
        // A typographic dash would change a flag such as `--all`.
        '-' => after.starts_with('-'),
        _ => false,
    }
}
