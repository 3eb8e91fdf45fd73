//! Removes what belongs to the style of a comment: markers, indentation, decorative lines and blank lines around it.

use riak_codegen::text::is_unprintable;

/// Returns the lines of a comment's text. They have no tabs or other control characters, and no trailing white space.
/// At least one line is not indented, because rustdoc would remove a common indentation before it parses the text.
pub(super) fn remove(comment: &str) -> Vec<String> {
    let is_marked = comment.starts_with(['/', '!', '*', '<']);
    // A single carriage return also ends a line, because Rust rejects it in comments.
    let mut lines: Vec<String> = comment
        .lines()
        .flat_map(|line| line.split('\r'))
        .map(|line| line.replace('\t', "    ").replace(is_unprintable, ""))
        .map(|line| if is_marked { strip_doc_marker(&line).to_owned() } else { line })
        .map(|line| line.trim_start_matches('*').trim_end().to_owned())
        .map(|line| if is_decoration(&line) { String::new() } else { line })
        .collect();
    lines.dedup_by(|line, before| line.is_empty() && before.is_empty());
    lines.pop_if(|line| line.is_empty());
    let start = usize::from(lines.first().is_some_and(String::is_empty));
    without_margin(&lines[start..]).map(str::to_owned).collect()
}

/// Returns lines without their common indentation.
pub(super) fn without_margin(lines: &[impl AsRef<str>]) -> impl Iterator<Item = &str> {
    let lines = lines.iter().map(AsRef::as_ref);
    let indent = |line: &str| line.len() - line.trim_start_matches(' ').len();
    let margin = lines.clone().filter(|line| !line.is_empty()).map(indent).min().unwrap_or(0);
    lines.map(move |line| line.get(margin..).unwrap_or_default())
}

/// Removes the markers of Doxygen comments: `///`, `//!`, `/**`, and `///<` after a field.
fn strip_doc_marker(line: &str) -> &str {
    let text = line.trim_start_matches(['/', '*']);
    let text = text.strip_prefix('!').filter(|rest| rest.is_empty() || rest.starts_with([' ', '<'])).unwrap_or(text);
    text.strip_prefix('<').filter(|rest| rest.starts_with(' ')).unwrap_or(text)
}

/// Reports whether a line repeats one character, such as `-----`. In Markdown, the text above it would be a heading.
fn is_decoration(line: &str) -> bool {
    let line = line.trim();
    let Some(first) = line.chars().next() else {
        return false;
    };
    line.chars().all(|c| c == first)
        && (matches!(first, '-' | '=') || (matches!(first, '*' | '#' | '/' | '_') && line.len() > 2))
}
