//! Hides characters from the Markdown parser that only look like markup, and that would change how it reads the text
//! around them. For example, the parser would take the lines after `<div>` for HTML, and find no code span in them.
//!
//! Invariant: masking replaces ASCII characters by as many `%`, so an offset in the result is the same offset in the
//! comment.

/// Masks HTML, quotes, escapes and [false block markers](false_block_marker). The parser then finds the same elements
/// as it will find after these characters are escaped.
pub(super) fn mask(text: &str) -> String {
    // `\|` does not end a cell of a table.
    let text = text.replace("\\|", "%%").replace(['<', '>', '\\'], "%");
    let mask_line = |line: &str| false_block_marker(line).map_or(line.to_owned(), |marker| line.replace(marker, "%"));
    text.split_inclusive('\n').map(mask_line).collect()
}

/// Returns the character with which a line only seems to begin a list, a heading or a code block.
pub(super) fn false_block_marker(line: &str) -> Option<char> {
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
