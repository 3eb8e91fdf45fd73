//! Separates the text of a comment from its style: markers, indentation, decorative lines and surrounding blank lines.
//!
//! The parser of the schema has already removed `//`, `/*` and `*/`, and one `*` from the start of each further line of
//! a block comment. *Markers* are the characters that other styles, such as Doxygen's, leave at the start of a line:
//!
//! | in the schema        | input              | output     | what happens                      |
//! |----------------------|--------------------|------------|-----------------------------------|
//! | `/// One.`           | `"/ One.\n"`       | `One.`     | the marker is removed             |
//! | `//!< One.`          | `"!< One.\n"`      | `One.`     | the markers are removed           |
//! | `/**One. */`         | `"*One. "`         | `One.`     | the marker is removed             |
//! | `/*\n** a\n** b\n*/` | `"\n* a\n* b\n"`   | `a\nb`     | the markers are removed           |
//! | `//* a\n//* b`       | `"* a\n* b\n"`     | `* a\n* b` | the bullets of a list stay        |
//! | `//*.txt`            | `"*.txt\n"`        | `*.txt`    | a part of a word stays            |
//! | `// a\n// ---\n// b` | `" a\n ---\n b\n"` | `a\n\nb`   | the decorative line becomes blank |

use riak_codegen::text::is_unprintable;

/// Returns the lines of a comment's text. They have no tabs or other control characters, and no trailing white space.
/// At least one line is not indented, because rustdoc would remove a common indentation before it parses the text.
pub(super) fn remove(comment: &str) -> Vec<String> {
    // A single carriage return also ends a line, because Rust rejects it in comments.
    let lines = comment.lines().flat_map(|line| line.split('\r'));
    let printable: Vec<String> = lines.map(|line| line.replace('\t', "    ").replace(is_unprintable, "")).collect();
    let mut lines: Vec<&str> = printable.iter().map(|line| line.trim_end()).collect();

    remove_markers(&mut lines);
    // In Markdown, a line such as `-----` would turn the text above it into a heading.
    edit_each(&mut lines, |line| if is_decoration(line) { "" } else { line });
    remove_extra_blank_lines(&mut lines);
    unindented(&lines).map(str::to_owned).collect()
}

/// Removes slashes, then asterisks, then `!` and `<`, which is their order in styles such as `///<` and `/**<`.
fn remove_markers(lines: &mut [&str]) {
    // The character directly after `//` or `/*` tells the style. In a plain comment, a line may begin with `/a/path`.
    let style = lines.first().and_then(|line| line.chars().next());
    if style == Some('/') {
        edit_each(lines, |line| line.trim_start_matches('/'));
    }
    if !are_asterisks_bullets(lines) {
        if style == Some('*') {
            lines[0] = without_opening_asterisk(lines[0]);
        }
        edit_each(lines, |line| without_markers(line, &['*']));
    }
    if matches!(style, Some('/' | '*' | '!' | '<')) {
        edit_each(lines, |line| without_markers(line, &['!', '<']));
    }
}

/// Reports whether the asterisks at the start of lines are the bullets of a list.
///
/// The list `//* a` and a block comment with lines such as `** a` arrive as the same lines, `* a`. So this guesses: a
/// block comment usually begins with a blank or decorative line, or has a line with nothing but asterisks.
fn are_asterisks_bullets(lines: &[&str]) -> bool {
    let is_block_opening = |line: &&str| line.is_empty() || is_decoration(line.trim_start_matches('*'));
    let has_line_of_asterisks = lines.iter().any(|line| !line.is_empty() && line.chars().all(|c| c == '*'));
    let bullet_count = lines.iter().filter(|line| line.starts_with("* ")).count();
    bullet_count > 1 && !lines.first().is_some_and(is_block_opening) && !has_line_of_asterisks
}

/// Removes the asterisk that is left of `/**Text` or `/**<`, but not the one in `//*emphasis*` or `//*.txt`.
fn without_opening_asterisk(first_line: &str) -> &str {
    let is_text = |rest: &&str| rest.starts_with(|c: char| c.is_alphabetic() || c == '<') && !rest.contains('*');
    first_line.strip_prefix('*').filter(is_text).unwrap_or(first_line)
}

/// Removes `markers` from the start of a line, unless they are a part of the first word, as in `**bold**` or `<tag>`.
fn without_markers<'l>(line: &'l str, markers: &[char]) -> &'l str {
    let rest = line.trim_start_matches(markers);
    if rest.is_empty() || rest.starts_with(' ') { rest } else { line }
}

/// Reports whether a line only repeats one character, such as `-----` or `###`.
fn is_decoration(line: &str) -> bool {
    let line = line.trim();
    match line.chars().next() {
        Some(first @ ('-' | '=')) => line.chars().all(|c| c == first),
        Some(first @ ('*' | '#' | '/' | '_')) => line.len() >= 3 && line.chars().all(|c| c == first),
        _ => false,
    }
}

/// Leaves one blank line between paragraphs, and none at the start or at the end.
fn remove_extra_blank_lines(lines: &mut Vec<&str>) {
    lines.dedup_by(|line, previous| line.is_empty() && previous.is_empty());
    lines.pop_if(|line| line.is_empty());
    if lines.first() == Some(&"") {
        lines.remove(0);
    }
}

/// Returns lines without their common indentation.
pub(super) fn unindented(lines: &[impl AsRef<str>]) -> impl Iterator<Item = &str> {
    let lines = lines.iter().map(AsRef::as_ref);
    let indent = |line: &str| line.len() - line.trim_start_matches(' ').len();
    let common_indent = lines.clone().filter(|line| !line.is_empty()).map(indent).min().unwrap_or(0);
    lines.map(move |line| line.get(common_indent..).unwrap_or_default())
}

fn edit_each(lines: &mut [&str], edit: fn(&str) -> &str) {
    for line in lines {
        *line = edit(line);
    }
}
