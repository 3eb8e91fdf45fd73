//! Removes what belongs to the style of a comment: markers, indentation, decorative lines and blank lines around it.

use riak_codegen::text::is_unprintable;

/// Returns the lines of a comment's text. They have no tabs or other control characters, and no trailing white space.
/// At least one line is not indented, because rustdoc would remove a common indentation before it parses the text.
pub(super) fn remove(comment: &str) -> Vec<String> {
    // A single carriage return also ends a line, because Rust rejects it in comments.
    let lines = comment.lines().flat_map(|line| line.split('\r'));
    let lines: Vec<String> = lines.map(|line| line.replace('\t', "    ").replace(is_unprintable, "")).collect();
    let lines = without_markers(lines.iter().map(|line| line.trim_end()).collect());
    let mut lines: Vec<&str> = lines.into_iter().map(|line| if is_decoration(line) { "" } else { line }).collect();
    lines.dedup_by(|line, before| line.is_empty() && before.is_empty());
    lines.pop_if(|line| line.is_empty());
    let start = usize::from(lines.first().is_some_and(|line| line.is_empty()));
    without_margin(&lines[start..]).map(str::to_owned).collect()
}

/// Returns lines without their common indentation.
pub(super) fn without_margin(lines: &[impl AsRef<str>]) -> impl Iterator<Item = &str> {
    let lines = lines.iter().map(AsRef::as_ref);
    let indent = |line: &str| line.len() - line.trim_start_matches(' ').len();
    let margin = lines.clone().filter(|line| !line.is_empty()).map(indent).min().unwrap_or(0);
    lines.map(move |line| line.get(margin..).unwrap_or_default())
}

/// Removes the markers of Doxygen comments (`///`, `//!`, `/**`, and `///<` after a field), and a margin of asterisks.
fn without_markers(mut lines: Vec<&str>) -> Vec<&str> {
    let Some(&first) = lines.first() else { return lines };
    if first.starts_with('/') {
        lines = lines.into_iter().map(|line| line.trim_start_matches('/')).collect();
    }
    if !is_list(&lines) {
        // `/**Text */`, but not `//*emphasis*` or `//*.txt`.
        let is_text = |text: &&str| text.starts_with(|c: char| c.is_alphabetic() || c == '<') && !text.contains('*');
        lines[0] = first.strip_prefix('*').filter(is_text).unwrap_or(lines[0]);
        lines = lines.into_iter().map(|line| strip_marker(line, &['*'])).collect();
    }
    if first.starts_with(['/', '!', '*', '<']) {
        lines = lines.into_iter().map(|line| strip_marker(line, &['!', '<'])).collect();
    }
    lines
}

/// Removes these characters from the start of a line, unless they are a part of the first word.
fn strip_marker<'l>(line: &'l str, marker: &[char]) -> &'l str {
    let rest = line.trim_start_matches(marker);
    if rest.is_empty() || rest.starts_with(' ') { rest } else { line }
}

/// Reports whether the asterisks at the start of lines are bullets, as in `//* item`. A descriptor has the same text
/// for a block comment with the margin `**`, but such a comment has asterisks or an opening on a line of their own.
fn is_list(lines: &[&str]) -> bool {
    let opens_block =
        lines.first().is_some_and(|first| first.is_empty() || is_decoration(first.trim_start_matches('*')));
    let has_empty_item = lines.iter().any(|line| !line.is_empty() && line.chars().all(|c| c == '*'));
    !opens_block && !has_empty_item && lines.iter().filter(|line| line.starts_with("* ")).count() > 1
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
