//! The text of a source file, and positions in it.
//!
//! Positions are counted in two ways. Diagnostics count lines and columns from 1, and columns in characters.
//! `SourceCodeInfo` counts from 0, and columns in bytes, where a tab advances to the next multiple of 8.
//!
//! Invariant: every offset that is returned or passed in is on a character boundary of the text.

use std::path::{Path, PathBuf};

use crate::Diagnostic;

/// A range of byte offsets in a file's text. The end is exclusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Span {
    pub(crate) start: usize,
    pub(crate) end: usize,
}

impl Span {
    /// Returns the span from the start of this one to the end of another.
    pub(crate) fn to(self, other: Self) -> Self {
        Self { start: self.start, end: other.end }
    }
}

/// The width of a tab in `SourceCodeInfo`.
const TAB_WIDTH: usize = 8;

/// The text of a file, with its names.
#[derive(Debug, Clone)]
pub(crate) struct SourceText {
    /// The name of the file in import statements.
    pub(crate) name: String,
    /// The name that diagnostics show: the path as it was given or found.
    pub(crate) display_name: String,
    /// The path of the file, or `None` for a built-in text.
    pub(crate) path: Option<PathBuf>,
    text: String,
    /// The offset at which each line starts.
    lines: Vec<usize>,
    /// The offset of each tab. Searching for tabs at each lookup would be slow for long lines.
    tabs: Vec<usize>,
    /// Whether the file has invalid bytes, which are U+FFFD in the text.
    pub(crate) is_lossy: bool,
}

impl SourceText {
    pub(crate) fn new(name: impl Into<String>, display_name: impl Into<String>, text: impl Into<String>) -> Self {
        let text = text.into();
        let lines = std::iter::once(0).chain(text.match_indices('\n').map(|(at, _)| at + 1)).collect();
        let tabs = text.match_indices('\t').map(|(at, _)| at).collect();
        let (name, display_name) = (name.into(), display_name.into());
        Self { name, display_name, path: None, text, lines, tabs, is_lossy: false }
    }

    /// Creates the text of the file at `path`.
    pub(crate) fn of_file(name: &str, path: &Path, text: String, is_lossy: bool) -> Self {
        Self { path: Some(path.to_owned()), is_lossy, ..Self::new(name, path.display().to_string(), text) }
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Returns the text of a span.
    pub(crate) fn slice(&self, span: Span) -> &str {
        &self.text[span.start..span.end]
    }

    /// Replaces the text. The new text must have the same length, the same line ends and the same strings.
    pub(crate) fn set_text(&mut self, text: String) {
        self.text = text;
    }

    /// Returns the line of an offset, counted from 0, and the offset of the start of the line.
    fn line_of(&self, offset: usize) -> (usize, usize) {
        let line = self.lines.partition_point(|&start| start <= offset) - 1;
        (line, self.lines[line])
    }

    /// Returns the line and column for diagnostics: from 1, in characters, not counting a byte order mark.
    pub(crate) fn line_and_column(&self, offset: usize) -> (u32, u32) {
        let (line, start) = self.line_of(offset);
        let before = self.text[start..offset].trim_start_matches('\u{feff}');
        let column = before.chars().count() + 1;
        (u32::try_from(line + 1).unwrap_or(u32::MAX), u32::try_from(column).unwrap_or(u32::MAX))
    }

    /// Returns the line and column for `SourceCodeInfo`: from 0, in bytes, with tabs expanded.
    pub(super) fn descriptor_position(&self, offset: usize) -> (i32, i32) {
        let (line, start) = self.line_of(offset);
        let [first, last] = [start, offset].map(|end| self.tabs.partition_point(|&tab| tab < end));
        let (mut column, mut from) = (0, start);
        for &tab in &self.tabs[first..last] {
            column += tab - from;
            column += TAB_WIDTH - column % TAB_WIDTH;
            from = tab + 1;
        }
        let number = |count: usize| i32::try_from(count).unwrap_or(i32::MAX);
        (number(line), number(column + offset - from))
    }

    /// Returns a span for `SourceCodeInfo`. The end line is omitted if it is the start line.
    pub(crate) fn span_numbers(&self, span: Span) -> Vec<i32> {
        let (start_line, start_column) = self.descriptor_position(span.start);
        let (end_line, end_column) = self.descriptor_position(span.end);
        if start_line == end_line {
            vec![start_line, start_column, end_column]
        } else {
            vec![start_line, start_column, end_line, end_column]
        }
    }

    /// Creates an error or warning at an offset.
    pub(crate) fn diagnose(&self, offset: usize, message: impl Into<String>) -> Diagnostic {
        let (line, column) = self.line_and_column(offset);
        Diagnostic::new(self.display_name.clone(), line, column, message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn diagnostics_count_characters_and_source_code_info_counts_bytes() {
        let source = SourceText::new("a", "a", "\u{feff}x\n\tä b\n");
        assert_eq!(source.line_and_column(3), (1, 1));
        let b = source.text().find('b').unwrap();
        assert_eq!(source.line_and_column(b), (2, 4));
        let span = Span { start: b, end: b + 1 };
        assert_eq!(source.span_numbers(span), [1, 11, 12]);
        let both = Span { start: 3, end: b + 1 };
        assert_eq!(source.span_numbers(both), [0, 3, 1, 12]);
        assert_eq!(source.line_and_column(source.text().len()), (3, 1));
    }
}
