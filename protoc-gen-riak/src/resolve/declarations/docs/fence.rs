//! Fenced code blocks that rustdoc shows as they are, and does not run.

use super::margins;

/// The indentation that makes a code block without fences.
const CODE_INDENT: &str = "    ";

/// The language of a block that is not code, or not known to be other code than Rust.
const TEXT: &str = "text";

/// The languages that a code block keeps. rustdoc runs a block without a language, and gives many words a meaning.
const LANGUAGES: [&str; 22] = [
    TEXT,
    "bash",
    "c",
    "cpp",
    "csv",
    "elixir",
    "erlang",
    "go",
    "html",
    "http",
    "java",
    "javascript",
    "js",
    "json",
    "proto",
    "protobuf",
    "python",
    "sh",
    "sql",
    "toml",
    "xml",
    "yaml",
];

/// Returns the language to write after an opening fence that is followed by `info` in the schema.
pub(super) fn language(info: &str) -> &'static str {
    LANGUAGES.into_iter().find(|language| *language == info).unwrap_or(TEXT)
}

/// Returns lines between fences that none of the lines can close.
pub(super) fn around(lines: &[impl AsRef<str>]) -> Vec<String> {
    let runs = lines.iter().flat_map(|line| line.as_ref().split(|c| c != '`')).map(str::len);
    let fence = "`".repeat(runs.max().map_or(3, |longest| 3.max(longest + 1)));
    let lines = lines.iter().map(|line| line.as_ref().to_owned());
    [format!("{fence}{TEXT}")].into_iter().chain(lines).chain([fence]).collect()
}

/// Puts fences around each paragraph that is a table of aligned columns, which Markdown would take apart. A comment that
/// has fences already is written as Markdown, and stays as it is.
pub(super) fn around_plain_tables(lines: &[String]) -> Vec<String> {
    let is_markdown = lines.iter().any(|line| line.contains("```") || line.contains("~~~"));
    let paragraphs = lines.chunk_by(|line, next| line.is_empty() == next.is_empty());
    let fenced = paragraphs.flat_map(|paragraph| {
        let is_code = paragraph.iter().all(|line| line.starts_with(CODE_INDENT));
        let is_table = !is_markdown && !is_code && paragraph.iter().any(|line| underlines_columns(line));
        if is_table { around(paragraph) } else { paragraph.to_vec() }
    });
    fenced.collect()
}

/// Reports whether a line is like `-----  -------` or `+----+----+`.
fn underlines_columns(line: &str) -> bool {
    let columns = || line.split([' ', '+']).filter(|column| !column.is_empty());
    columns().count() > 1 && columns().all(|column| column.len() > 1 && column.chars().all(|c| matches!(c, '-' | '=')))
}

/// Appends a fenced code block of a comment, with a language that rustdoc does not run.
pub(super) fn push_fenced(block: &str, is_closed: bool, out: &mut String) {
    let (opening, rest) = block.split_at(block.find('\n').unwrap_or(block.len()));
    let info = opening.trim_start_matches(if opening.starts_with('`') { '`' } else { '~' });
    let fence = &opening[..opening.len() - info.len()];
    out.extend([fence, language(info.trim()), rest]);
    if !is_closed {
        out.extend(["\n", fence]);
    }
}

/// Appends an indented code block as a fenced one, in the same list item. `out` ends with the indentation of the block.
pub(super) fn push_indented(block: &str, out: &mut String) {
    out.truncate(out.strip_suffix(CODE_INDENT).unwrap_or(out).len());
    let item_indent = " ".repeat(out.rsplit('\n').next().map_or(0, str::len));
    let block = format!("{item_indent}{CODE_INDENT}{block}");
    let lines: Vec<&str> = block.lines().collect();
    let lines: Vec<&str> = margins::unindented(&lines).collect();
    for (index, line) in around(&lines).iter().enumerate() {
        if index > 0 {
            out.extend(["\n", if line.is_empty() { "" } else { &item_indent }]);
        }
        out.push_str(line);
    }
}
