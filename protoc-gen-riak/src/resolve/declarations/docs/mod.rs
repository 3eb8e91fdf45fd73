//! Converts comments of a schema to rustdoc.
//!
//! Schema comments are plain text, which may look like Markdown by chance. `margins` removes what belongs to the style
//! of a comment. `escape` keeps lists, tables, code and links to URLs, and escapes all other markup. `check` parses the
//! result as rustdoc does. If the result fails that check, the whole comment becomes a block of preformatted text.
//!
//! Invariant: rustdoc finds no HTML, no doctest and no link to an item in the output. Only `pulldown-cmark`, which is
//! the parser of rustdoc, decides where blocks and code begin and end.

mod check;
mod escape;
mod fence;
mod margins;
#[cfg(test)]
mod tests;

use riak_codegen::model::Docs;

/// Converts a comment to documentation. The comment has the same form as in descriptors: without `//`, `/*` and leading
/// `*`.
pub(crate) fn from_comment(comment: &str) -> Docs {
    let lines = margins::remove(comment);
    // Most comments are prose, for which parsing twice would only take time.
    if lines.iter().all(|line| is_prose(line)) {
        return Docs { lines };
    }
    let markdown = escape::to_markdown(&fence::around_plain_tables(&lines).join("\n"));
    let lines =
        if check::is_inert(&markdown) { markdown.lines().map(str::to_owned).collect() } else { fence::around(&lines) };
    Docs { lines }
}

/// Reports whether a line is empty, or begins with a word and has nothing that could be HTML, a link or code.
fn is_prose(line: &str) -> bool {
    line.chars().next().is_none_or(char::is_alphabetic) && !line.contains(['<', '[', ']', '`']) && !line.contains("://")
}
