//! Finds the markup that a comment clearly means: code, links to web pages, lists, tables, headings, and emphasis
//! around whole words.
//!
//! The caller keeps this markup, and escapes the text between it. In `**Note:** a*b*c`, only the two `**` are markup,
//! so the result is `**Note:** a\*b\*c`.
//!
//! The Markdown parser reads the [masked](super::mask) comment, and reports each element with its range, which is the
//! same in the comment itself. [`intended_markup`] then decides whether the author has meant the element.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};

use super::mask::{false_block_marker, mask};
use super::url;

/// A part of a comment that is meant as markup.
pub(super) struct Markup {
    pub(super) kind: MarkupKind,
    /// The byte offsets of the markup in the comment. For emphasis or a link, the words inside are not part of it.
    pub(super) range: Range<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MarkupKind {
    /// A code span, a delimiter of emphasis or of a link, the `#` of a heading, or the line below the head of a table.
    Verbatim,
    /// The bullet or the number of a list item.
    ListMarker,
    /// A URL, with or without angle brackets.
    Url,
    /// A code block between fences, including the fences.
    FencedCode {
        /// Whether the comment has the closing fence.
        is_closed: bool,
    },
    /// A code block that is marked by its indentation.
    IndentedCode,
}

/// Returns the markup of a text, in order and without overlaps.
pub(super) fn find(text: &str) -> Vec<Markup> {
    // The appended paragraph stands for the documentation that the generator writes after a comment.
    let masked = format!("{}\n\nend", mask(text));
    let mut found = Vec::new();
    // The parser does not report bare URLs, so the plain text before each markup is searched for them.
    let mut plain_start = 0;
    for (event, element) in Parser::new_ext(&masked, Options::ENABLE_TABLES).into_offset_iter() {
        let Some(markup) = intended_markup(text, &event, element.clone()) else { continue };
        found.extend(urls(text, plain_start..markup.range.start));
        // The text of a link is skipped as well, because a link cannot contain another link.
        let begins_link = matches!(event, Event::Start(Tag::Link { .. }));
        plain_start = plain_start.max(if begins_link { element.end } else { markup.range.end });
        found.push(markup);
    }
    found.extend(urls(text, plain_start..text.len()));
    found
}

/// Returns the URLs in a part of a text.
fn urls(text: &str, within: Range<usize>) -> impl Iterator<Item = Markup> {
    let start = within.start;
    let urls = url::find_all(text.get(within).unwrap_or_default()).into_iter();
    urls.map(move |url| Markup { kind: MarkupKind::Url, range: start + url.start..start + url.end })
}

/// Returns the markup at the start or the end of an element, which has this range in `text`. Returns `None` if the
/// element is not meant, or has no markup there.
fn intended_markup(text: &str, event: &Event<'_>, element: Range<usize>) -> Option<Markup> {
    use MarkupKind::{FencedCode, IndentedCode, ListMarker, Verbatim};

    // Without a closing fence, a block goes on into the paragraph that `find` has appended.
    let is_closed = element.end <= text.len();
    let start = element.start;
    let source = text.get(start..element.end.min(text.len()))?.trim_end_matches('\n');
    let end = start + source.len();
    let is_emphasis = || is_around_words(&text[..start], source, &text[end..]);
    let first_word = || source.split_whitespace().next().unwrap_or_default();
    let (kind, range) = match event {
        // A line that seems to begin a block would end a code span, in which it cannot be escaped.
        Event::Code(_) if source.lines().skip(1).all(|line| false_block_marker(line).is_none()) => {
            (Verbatim, start..end)
        }
        Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)) => (IndentedCode, start..end),
        Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) => (FencedCode { is_closed }, start..end),
        Event::Start(Tag::Emphasis) if is_emphasis() => (Verbatim, start..start + 1),
        Event::End(TagEnd::Emphasis) if is_emphasis() => (Verbatim, end - 1..end),
        Event::Start(Tag::Strong) if is_emphasis() => (Verbatim, start..start + 2),
        Event::End(TagEnd::Strong) if is_emphasis() => (Verbatim, end - 2..end),
        Event::Start(Tag::Link { .. }) if is_web_link(source) => (Verbatim, start..start + 1),
        Event::End(TagEnd::Link) if is_web_link(source) => (Verbatim, start + source.find(']')?..end),
        Event::Start(Tag::Heading { .. }) if source.starts_with('#') => (Verbatim, start..start + first_word().len()),
        Event::Start(Tag::Item) => {
            let marker_start = end - source.trim_start().len();
            (ListMarker, marker_start..marker_start + first_word().len())
        }
        Event::End(TagEnd::TableHead) => {
            let dashes = text[end..].strip_prefix('\n')?.lines().next()?;
            (Verbatim, end + 1..end + 1 + dashes.len())
        }
        _ => return None,
    };
    Some(Markup { kind, range })
}

/// Reports whether emphasis is around whole words. `before` and `after` are the text outside of its delimiters.
fn is_around_words(before: &str, emphasis: &str, after: &str) -> bool {
    const SENTENCE_PUNCTUATION: [char; 7] = ['.', ',', ':', ';', '!', '?', ')'];

    // `__init__` and `_row_id_` are identifiers.
    if emphasis.starts_with('_') && emphasis.matches('_').count() > 2 {
        return false;
    }
    // `*.txt*` is a pattern, because its content does not begin and end with a word.
    let content = emphasis.trim_matches(['*', '_']);
    let is_in_word = |char: char| char.is_alphanumeric() || char == '`';
    if !content.starts_with(is_in_word) || !content.trim_end_matches(SENTENCE_PUNCTUATION).ends_with(is_in_word) {
        return false;
    }
    // Further asterisks belong to an outer emphasis in `***both***`, but not in `**x*`.
    let (outer_before, outer_after) = (before.trim_end_matches('*'), after.trim_start_matches('*'));
    if before.len() - outer_before.len() != after.len() - outer_after.len() {
        return false;
    }
    // `a*b*c` is a product, because the delimiters are inside a word.
    let is_boundary = |char: Option<char>| char.is_none_or(|char| char.is_whitespace() || char == '|');
    is_boundary(outer_before.trim_end_matches('(').chars().next_back())
        && is_boundary(outer_after.trim_start_matches(SENTENCE_PUNCTUATION).chars().next())
}

/// Reports whether a link is `[text](URL)`, without characters that could give it another end.
fn is_web_link(link: &str) -> bool {
    let is_simple = |part: &str| !part.contains(['[', ']', '<', '\\']);
    // Markdown would decode an entity such as `&lt;` in the URL.
    let is_url = |target: &str| is_simple(target) && !target.contains(';') && url::starts_with_url(target);
    let parts = link.strip_prefix('[').and_then(|link| link.split_once("]("));
    parts.is_some_and(|(text, target)| is_simple(text) && is_url(target))
}
