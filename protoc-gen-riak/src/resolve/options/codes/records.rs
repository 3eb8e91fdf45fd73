//! Splits a CSV file into records and cells, and knows their positions for error messages.

use csv_core::{ReadFieldResult, ReaderBuilder};

/// A line of the file, or several lines if a cell in quotes has line breaks.
pub(super) struct Record<'t> {
    /// The text as it is in the file, without the last line end.
    pub(super) source: &'t str,
    /// The number of the first line.
    pub(super) line: u32,
    cells: Vec<Cell>,
}

struct Cell {
    /// The value, without surrounding white space and quotes.
    text: String,
    /// Where the value begins in the source of the record.
    offset: usize,
}

/// Returns the records that are not empty. Lines end with `\n`.
pub(super) fn split(text: &str, separator: u8) -> Vec<Record<'_>> {
    let mut reader = ReaderBuilder::new().delimiter(separator).build();
    // A value is never longer than the text, so the reader needs only one call for each cell.
    let mut value = vec![0; text.len() + 1];
    let mut records = Vec::new();
    let (mut rest, mut line) = (text, 1);
    while !rest.is_empty() {
        // The reader would skip an empty line as a part of the next cell.
        if let Some(next) = rest.strip_prefix('\n') {
            (rest, line) = (next, line + 1);
            continue;
        }
        let (mut cells, mut end) = (Vec::new(), 0);
        loop {
            let (result, read, written) = reader.read_field(&rest.as_bytes()[end..], &mut value);
            cells.push(Cell::new(&value[..written], &rest[end..end + read], end));
            end += read;
            if result != (ReadFieldResult::Field { record_end: false }) {
                break;
            }
        }
        let source = rest[..end].trim_end_matches('\n');
        records.push(Record { source, line, cells });
        (rest, line) = (&rest[source.len()..], line + count(source.matches('\n')));
    }
    records.retain(|record| record.values().next().is_some());
    records
}

impl Cell {
    /// Creates a cell whose `source` is at `offset` in its record.
    fn new(value: &[u8], source: &str, offset: usize) -> Self {
        // In CSV, a quote after a space is a part of the value, but people write `1, "A"`.
        let is_padding = |char: char| char.is_whitespace() || char == '"';
        let text = String::from_utf8_lossy(value).trim_matches(is_padding).to_owned();
        let padding = source.find(|char| !is_padding(char)).filter(|_| !text.is_empty());
        Self { text, offset: offset + padding.unwrap_or(0) }
    }
}

impl Record<'_> {
    /// Reports whether a cell has a line break.
    pub(super) fn is_multiline(&self) -> bool {
        self.source.contains('\n')
    }

    /// Returns the value of each cell.
    pub(super) fn cells(&self) -> impl ExactSizeIterator<Item = &str> {
        self.cells.iter().map(|cell| cell.text.as_str())
    }

    /// Returns the value of a cell, which is empty if the record is too short.
    pub(super) fn cell(&self, index: usize) -> &str {
        self.cells.get(index).map_or("", |cell| &cell.text)
    }

    /// Returns the values that are not empty.
    pub(super) fn values(&self) -> impl Iterator<Item = &str> {
        self.cells().filter(|cell| !cell.is_empty())
    }

    /// Returns the line and the column of a cell's value, or of the record if it is too short.
    pub(super) fn position(&self, index: usize) -> (u32, u32) {
        let before = &self.source[..self.cells.get(index).map_or(0, |cell| cell.offset)];
        (self.line + count(before.matches('\n')), 1 + count(before.chars().rev().take_while(|char| *char != '\n')))
    }
}

fn count(items: impl Iterator) -> u32 {
    u32::try_from(items.count()).unwrap_or(u32::MAX)
}
