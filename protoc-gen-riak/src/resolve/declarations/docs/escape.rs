//! Turns the text of a comment into Markdown: marks code blocks as text, turns URLs into links, and escapes brackets,
//! tags and quotes outside of code and links.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag};

use super::fence::{self, CODE_INDENT};
use super::margins;

/// A part of a comment in which nothing is escaped.
enum Verbatim {
    /// A code span or a link to a URL.
    Inline,
    FencedCode {
        is_closed: bool,
    },
    IndentedCode,
}

/// Returns the Markdown for a text.
pub(super) fn to_markdown(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut copied = 0;
    for (kind, range) in verbatim_parts(text) {
        // The code spans in the text of a link have been copied with the link.
        if range.start < copied {
            continue;
        }
        push_escaped(&text[copied..range.start], &mut out);
        let source = text[range.clone()].trim_end_matches('\n');
        match kind {
            Verbatim::Inline => out.push_str(source),
            Verbatim::FencedCode { is_closed } => push_fenced(source, is_closed, &mut out),
            Verbatim::IndentedCode => push_indented(source, &mut out),
        }
        copied = range.start + source.len();
    }
    push_escaped(&text[copied..], &mut out);
    out
}

/// Returns the code and the links of a text, in order.
fn verbatim_parts(text: &str) -> Vec<(Verbatim, Range<usize>)> {
    // Angle brackets are going to be escaped, so the parser gets other punctuation of the same length in their place.
    // The paragraph at the end shows whether a code block would include the documentation that follows the comment.
    let masked = format!("{}\n\nend", text.replace(['<', '>'], "%"));
    let events = Parser::new_ext(&masked, Options::ENABLE_TABLES).into_offset_iter();
    let parts = events.filter_map(|(event, range)| {
        let is_closed = range.end < masked.len();
        let range = range.start..range.end.min(text.len());
        let kind = match event {
            Event::Code(_) => Verbatim::Inline,
            Event::Start(Tag::Link { link_type: LinkType::Inline, dest_url, .. })
                if starts_url(&dest_url) && !text[range.clone()][1..].contains(['<', '[']) =>
            {
                Verbatim::Inline
            }
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) => Verbatim::FencedCode { is_closed },
            Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)) => Verbatim::IndentedCode,
            _ => return None,
        };
        Some((kind, range))
    });
    parts.collect()
}

/// Appends a fenced code block, with a language that rustdoc does not run.
fn push_fenced(block: &str, is_closed: bool, out: &mut String) {
    let (opening, rest) = block.split_at(block.find('\n').unwrap_or(block.len()));
    let info = opening.trim_start_matches(if opening.starts_with('`') { '`' } else { '~' });
    let fence = &opening[..opening.len() - info.len()];
    out.extend([fence, fence::language(info.trim()), rest]);
    if !is_closed {
        out.extend(["\n", fence]);
    }
}

/// Appends an indented code block as a fenced one, in the same list item. `out` ends with the indentation of the block.
fn push_indented(block: &str, out: &mut String) {
    out.truncate(out.strip_suffix(CODE_INDENT).unwrap_or(out).len());
    let item_indent = " ".repeat(last_line(out).len());
    let block = format!("{item_indent}{CODE_INDENT}{block}");
    let lines: Vec<&str> = block.lines().collect();
    let lines: Vec<&str> = margins::without_margin(&lines).collect();
    for (index, line) in fence::around(&lines).iter().enumerate() {
        if index > 0 {
            out.extend(["\n", if line.is_empty() { "" } else { &item_indent }]);
        }
        out.push_str(line);
    }
}

/// Appends text that is neither code nor a link.
fn push_escaped(text: &str, out: &mut String) {
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let after = &rest[first.len_utf8()..];
        let may_start_url = first == '<' || !out.ends_with(char::is_alphanumeric);
        if may_start_url && let Some((url, length)) = url_at(rest) {
            out.extend(["<", url, ">"]);
            rest = &rest[length..];
        } else if first == '\\' && after.starts_with(|c: char| c.is_ascii_punctuation()) {
            out.push_str(&rest[..2]);
            rest = &rest[2..];
        } else {
            if needs_escape(out, first, after) {
                out.push('\\');
            }
            out.push(first);
            rest = after;
        }
    }
}

/// Reports whether a character between these texts may be markup that a comment does not mean.
fn needs_escape(before: &str, char: char, after: &str) -> bool {
    match char {
        '[' | ']' | '`' => true,
        '<' => after.starts_with(|c: char| c.is_ascii_alphanumeric() || "/!?".contains(c)),
        // A quote begins at the start of a line or of a list item.
        '>' => {
            let before = before.trim_end_matches(|c: char| c.is_ascii_digit() || " -+*.)".contains(c));
            before.is_empty() || before.ends_with('\n')
        }
        // It would escape the angle bracket that the URL gets.
        '\\' => starts_url(after),
        _ => false,
    }
}

fn last_line(text: &str) -> &str {
    text.rsplit('\n').next().unwrap_or(text)
}

/// Reports whether a text begins with the URL of a web page.
pub(super) fn starts_url(text: &str) -> bool {
    let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    rest.is_some_and(|host| host.starts_with(char::is_alphanumeric))
}

/// Returns the URL at the start of a text, and the length that the URL has there, with its angle brackets if it has any.
fn url_at(text: &str) -> Option<(&str, usize)> {
    let bare = Some(text.strip_prefix('<').unwrap_or(text)).filter(|bare| starts_url(bare))?;
    let (url, after) =
        bare.split_at(bare.find(|c: char| c.is_whitespace() || "<>\"`[]|\\".contains(c)).unwrap_or(bare.len()));
    if text.starts_with('<') {
        return after.starts_with('>').then_some((url, url.len() + 2));
    }
    // Punctuation at the end belongs to the sentence.
    let is_in_parentheses = !url.contains('(');
    let url = url.trim_end_matches(|c| ".,;:!?'*_".contains(c) || (c == ')' && is_in_parentheses));
    Some((url, url.len()))
}
