//! Finds the markup that a comment clearly means: code, links to web pages, lists, tables, headings, and emphasis
//! around whole words.
//!
//! The Markdown parser finds the candidates. Blocks that are not meant are hidden from it beforehand, because they
//! would change how it reads the next lines. Emphasis and links are judged afterwards.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};

use super::url;

/// A part of a comment that is meant as markup.
pub(super) struct Markup {
    pub(super) kind: MarkupKind,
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
    FencedCode {
        is_closed: bool,
    },
    IndentedCode,
}

/// Returns the markup of a text, in order and without overlaps.
pub(super) fn find(text: &str) -> Vec<Markup> {
    // The paragraph at the end shows whether a code block would include the documentation that follows the comment.
    let masked = format!("{}\n\nend", mask(text));
    let mut found = Vec::new();
    // Up to here, the text has been searched for URLs, or is markup or a link.
    let mut searched = 0;
    for (event, range) in Parser::new_ext(&masked, Options::ENABLE_TABLES).into_offset_iter() {
        let Some(markup) = intended_markup(text, &event, range.clone()) else { continue };
        found.extend(urls(text, searched..markup.range.start));
        let begins_link = matches!(event, Event::Start(Tag::Link { .. }));
        searched = searched.max(if begins_link { range.end } else { markup.range.end });
        found.push(markup);
    }
    found.extend(urls(text, searched..text.len()));
    found
}

/// Replaces characters that are not meant as markup, such as those of HTML, quotes and escapes, by other punctuation.
/// The parser then finds the same elements as after these characters are escaped.
fn mask(text: &str) -> String {
    // `\|` does not end a cell of a table.
    let text = text.replace("\\|", "%%").replace(['<', '>', '\\'], "%");
    let mask_line = |line: &str| false_block_marker(line).map_or(line.to_owned(), |marker| line.replace(marker, "%"));
    text.split_inclusive('\n').map(mask_line).collect()
}

/// Returns the character with which a line only seems to begin a list, a heading or a code block.
fn false_block_marker(line: &str) -> Option<char> {
    let mut words = line.split_whitespace();
    // `* * * * * backup` is a schedule.
    if let Some(bullet @ ("*" | "-" | "+")) = words.next()
        && words.next() == Some(bullet)
    {
        return bullet.chars().next();
    }
    let after_list_markers = line.trim_start_matches(|char: char| char.is_ascii_digit() || " *-+.)".contains(char));
    let marker = after_list_markers.chars().next()?;
    let rest = after_list_markers.trim_start_matches(marker).trim();
    let is_language = || rest.chars().all(|char| char.is_ascii_alphanumeric() || ",+-_".contains(char));
    let is_false = match marker {
        // `# of retries`
        '#' => rest.chars().next().is_none_or(char::is_lowercase),
        // `~~~ Take care`
        '~' => !is_language(),
        // With further backticks, the line begins with a code span.
        '`' => after_list_markers.starts_with("```") && !is_language() && !rest.contains('`'),
        _ => false,
    };
    is_false.then_some(marker)
}

fn urls(text: &str, within: Range<usize>) -> impl Iterator<Item = Markup> {
    let start = within.start;
    let urls = url::find_all(text.get(within).unwrap_or_default()).into_iter();
    urls.map(move |url| Markup { kind: MarkupKind::Url, range: start + url.start..start + url.end })
}

/// Returns the characters that are markup in the element of an event, if the element is meant.
fn intended_markup(text: &str, event: &Event<'_>, element: Range<usize>) -> Option<Markup> {
    use MarkupKind::{FencedCode, IndentedCode, ListMarker, Verbatim};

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

/// Reports whether emphasis is around whole words, unlike that in `a*b*c`, `*.txt*`, `__init__` or `_row_id_`.
fn is_around_words(before: &str, emphasis: &str, after: &str) -> bool {
    const DELIMITERS: [char; 2] = ['*', '_'];
    const SENTENCE_PUNCTUATION: [char; 7] = ['.', ',', ':', ';', '!', '?', ')'];

    let words = emphasis.trim_matches(DELIMITERS);
    let is_identifier = emphasis.starts_with('_') && emphasis.matches('_').count() > 2;
    let is_in_word = |char: char| char.is_alphanumeric() || char == '`';
    let has_words = words.starts_with(is_in_word) && words.trim_end_matches(SENTENCE_PUNCTUATION).ends_with(is_in_word);

    // In `***both***`, the delimiters of other emphasis are around these.
    let (outer_before, outer_after) = (before.trim_end_matches('*'), after.trim_start_matches('*'));
    let is_balanced = before.len() - outer_before.len() == after.len() - outer_after.len();
    let is_boundary = |char: Option<char>| char.is_none_or(|char| char.is_whitespace() || char == '|');
    let stands_alone = is_boundary(outer_before.trim_end_matches('(').chars().next_back())
        && is_boundary(outer_after.trim_start_matches(SENTENCE_PUNCTUATION).chars().next());
    has_words && !is_identifier && is_balanced && stands_alone
}

/// Reports whether a link is `[text](URL)`, without characters that could give it another end.
fn is_web_link(link: &str) -> bool {
    let is_simple = |part: &str| !part.contains(['[', ']', '<', '\\']);
    // Markdown would decode an entity such as `&lt;` in the URL.
    let is_url = |target: &str| is_simple(target) && !target.contains(';') && url::starts_with_url(target);
    let parts = link.strip_prefix('[').and_then(|link| link.split_once("]("));
    parts.is_some_and(|(text, target)| is_simple(text) && is_url(target))
}
