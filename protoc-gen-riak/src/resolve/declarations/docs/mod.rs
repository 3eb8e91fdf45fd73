//! Converts comments of a schema to rustdoc.
//!
//! Schema comments are plain text, which may look like Markdown by chance. `margins` removes what belongs to the style
//! of a comment. `markup` finds the Markdown that is meant, and `escape` escapes the rest. `check` parses the result as
//! rustdoc does. If the result fails that check, the whole comment becomes a block of preformatted text.
//!
//! Invariant: rustdoc finds no HTML, no doctest and no link to an item in the output. Only `pulldown-cmark`, which is
//! the parser of rustdoc, decides where blocks and code begin and end.

mod check;
mod escape;
mod fence;
mod margins;
mod markup;
mod mask;
#[cfg(test)]
mod tests;
mod url;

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
    let is_safe = check::is_inert(&markdown) && !check::drops_cells(&markdown);
    let lines = if is_safe { markdown.lines().map(str::to_owned).collect() } else { fence::around(&lines) };
    Docs { lines }
}

/// Reports whether a line is empty, or begins with a word and has nothing that could be markup.
fn is_prose(line: &str) -> bool {
    line.chars().next().is_none_or(char::is_alphabetic) && !line.contains("://") && escape::needs_no_escape(line)
}
