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

/// Converts the comments before and after a declaration to separate paragraphs. Either comment may be empty.
pub(crate) fn from_comments(leading: &str, trailing: &str) -> Docs {
    // Converted separately, because each comment has its own margins, and the first may leave a code block open.
    let (mut lines, mut trailing_lines) = (from_comment(leading).lines, from_comment(trailing).lines);
    if !lines.is_empty() && !trailing_lines.is_empty() {
        if check::continues_block(&lines.join("\n"), &trailing_lines.join("\n")) {
            // A fence without indentation ends any list.
            trailing_lines = fence::around(&margins::remove(trailing));
        }
        lines.push(String::new());
    }
    lines.append(&mut trailing_lines);
    Docs { lines }
}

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
