//! Checks that rustdoc only shows some Markdown, and all of it, wherever it stands among other paragraphs.

use pulldown_cmark::{BrokenLink, CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};

use super::fence;
use super::url::starts_with_url;

/// The extensions of Markdown that rustdoc enables.
const RUSTDOC_OPTIONS: Options = Options::ENABLE_TABLES
    .union(Options::ENABLE_FOOTNOTES)
    .union(Options::ENABLE_STRIKETHROUGH)
    .union(Options::ENABLE_TASKLISTS)
    .union(Options::ENABLE_SMART_PUNCTUATION);

/// Lists that are nested more deeply are not meant to be lists, and browsers do not show them.
const MAX_LIST_DEPTH: usize = 16;

/// Reports whether Markdown has no HTML, no image, no quote, no doctest, and no links except to URLs.
pub(super) fn is_inert(markdown: &str) -> bool {
    // rustdoc treats an unknown reference as a link to an item.
    let as_link = |link: BrokenLink<'_>| Some((link.reference.into_static(), "".into()));
    let mut parser = Parser::new_with_broken_link_callback(markdown, RUSTDOC_OPTIONS, Some(as_link));
    // A definition could change the target of a link that the generator writes beside the comment.
    let has_definitions = parser.reference_definitions().iter().next().is_some();
    let mut list_depth = 0;
    !has_definitions
        && parser.all(|event| {
            match event {
                Event::Start(Tag::List(_)) => list_depth += 1,
                Event::End(TagEnd::List(_)) => list_depth -= 1,
                _ => {}
            }
            list_depth <= MAX_LIST_DEPTH && is_inert_event(&event)
        })
}

/// Reports whether a row of a table has more cells than the head. Markdown drops these cells.
pub(super) fn drops_cells(markdown: &str) -> bool {
    let mut cell_end = 0;
    markdown.contains('|')
        && Parser::new_ext(markdown, RUSTDOC_OPTIONS).into_offset_iter().any(|(event, range)| match event {
            Event::End(TagEnd::TableCell) => {
                cell_end = range.end;
                false
            }
            Event::End(TagEnd::TableRow) => {
                markdown.get(cell_end..range.end).is_some_and(|rest| rest.contains(|char| !"| \n".contains(char)))
            }
            _ => false,
        })
}

/// Reports whether `second`, after a blank line, would continue a block of `first`, such as a list. In that case,
/// `second` is parsed differently, so checking it alone is not enough.
pub(super) fn continues_block(first: &str, second: &str) -> bool {
    let both = format!("{first}\n\n{second}");
    let second_start = both.len() - second.trim_start_matches(' ').len();
    let mut elements = Parser::new_ext(&both, RUSTDOC_OPTIONS).into_offset_iter();
    elements.any(|(_, range)| range.start < first.len() && range.end > second_start)
}

fn is_inert_event(event: &Event<'_>) -> bool {
    match event {
        Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => fence::language(info) == &**info,
        Event::Start(Tag::Link { link_type, dest_url, .. }) => {
            matches!(link_type, LinkType::Inline | LinkType::Autolink) && starts_with_url(dest_url)
        }
        Event::Start(
            Tag::CodeBlock(CodeBlockKind::Indented)
            | Tag::BlockQuote(_)
            | Tag::Image { .. }
            | Tag::FootnoteDefinition(_),
        )
        | Event::FootnoteReference(_)
        | Event::Html(_)
        | Event::InlineHtml(_) => false,
        _ => true,
    }
}
