//! Prints errors together with the schema lines that they refer to.
//!
//! The first line of each error is its `Display` text. If the file cannot be read or has changed, only the snippet is
//! left out.

use std::collections::HashMap;
use std::fs;
use std::ops::Range;

use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};

use crate::encoding::decode_file;
use crate::printable::printable;
use crate::{Diagnostic, Diagnostics};

/// Returns the errors, each followed by its line of the schema, with a mark below the position.
pub(crate) fn with_snippets(errors: &Diagnostics) -> String {
    let mut files: HashMap<&str, Vec<String>> = HashMap::new();
    let mut shown = Vec::new();
    for error in errors {
        let lines = files.entry(&error.file).or_insert_with(|| read_lines(&error.file));
        shown.push(error.to_string());
        shown.extend(snippet(error, lines).iter().flat_map(|snippet| snippet.lines()).map(printable));
    }
    shown.join("\n")
}

/// Returns the lines of a file, or no lines if it cannot be read.
fn read_lines(path: &str) -> Vec<String> {
    let decoded = decode_file(&fs::read(path).unwrap_or_default());
    decoded.map_or_default(|decoded| decoded.text.lines().map(str::to_owned).collect())
}

fn snippet(error: &Diagnostic, lines: &[String]) -> Option<String> {
    let number = usize::try_from(error.line).ok()?;
    let line = lines.get(number.checked_sub(1)?)?.trim_end();
    let mark = AnnotationKind::Primary.span(word_range_at(line, error.column)?);
    let source = Snippet::source(line).line_start(number).fold(false).annotation(mark);
    Some(Renderer::plain().render(&[Group::with_level(Level::ERROR).element(source)]))
}

/// Returns the range of the word that starts at a column of a line.
///
/// `column` counts characters or, if it comes from `protoc`, bytes with expanded tabs. These two ways of counting
/// differ only after a tab or a non-ASCII character. In this case, the offset at which a word starts is used.
fn word_range_at(line: &str, column: u32) -> Option<Range<usize>> {
    let column = usize::try_from(column).ok()?.checked_sub(1)?;
    let by_characters = line.char_indices().map(|(offset, _)| offset).nth(column);
    let candidates = [by_characters, offset_of_tabbed_column(line, column)];
    let starts_word = |offset: &usize| {
        let before = line[..*offset].chars().next_back();
        line[*offset..].starts_with(|char: char| !char.is_whitespace()) && !before.is_some_and(is_in_word)
    };
    let mut found = candidates.into_iter().flatten();
    let start = found.clone().find(starts_word).or_else(|| found.next())?;
    let rest = &line[start..];
    let word = rest.find(|char| !is_in_word(char)).unwrap_or(rest.len());
    let length = if word > 0 { word } else { rest.chars().next().map_or(0, char::len_utf8) };
    Some(start..start + length)
}

/// Returns the byte offset of a column that was counted with tab stops every 8 columns.
fn offset_of_tabbed_column(line: &str, column: usize) -> Option<usize> {
    let mut tabbed_column = 0;
    for (offset, byte) in line.bytes().enumerate() {
        if tabbed_column >= column {
            return Some(offset).filter(|offset| line.is_char_boundary(*offset));
        }
        tabbed_column += if byte == b'\t' { 8 - tabbed_column % 8 } else { 1 };
    }
    None
}

fn is_in_word(char: char) -> bool {
    char.is_alphanumeric() || char == '_' || char == '.'
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_word_at_a_column_is_marked() {
        let word = |line: &'static str, column| word_range_at(line, column).map(|range| &line[range]);
        assert_eq!(word("  Itm item = 1;", 3), Some("Itm"));
        assert_eq!(word("  Itm item = 1;", 12), Some("="));
        // The first column counts characters, and the second is a column of `protoc`.
        for column in [2, 9] {
            assert_eq!(word("\tItm item = 1;", column), Some("Itm"));
        }
        for column in [10, 11] {
            assert_eq!(word("/* é */ a.Itm item = 1;", column - 1), Some("a.Itm"));
        }
        assert_eq!(word("short", 80), None);
        assert_eq!(word("no column", 0), None);
    }

    #[test]
    fn errors_are_shown_with_their_lines() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("shop.proto");
        fs::write(&path, "message A {\n  Itm item = 1;\n}\n").unwrap();
        let file = path.display().to_string();
        let errors = vec![
            Diagnostic::new(&*file, 2, 3, "there is no type `Itm`"),
            Diagnostic::new(&*file, 9, 1, "gone"),
            Diagnostic::new("no.proto", 1, 1, "nowhere"),
        ];
        assert_eq!(
            with_snippets(&Diagnostics::sorted(errors, [])),
            format!(
                "{file}:2:3: there is no type `Itm`\n  |\n2 |   Itm item = 1;\n  |   ^^^\n{file}:9:1: gone\n\
                 no.proto:1:1: nowhere"
            )
        );
    }
}
