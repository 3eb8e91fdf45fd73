//! Splits a CSV file into records and cells, with their positions for error messages.

use csv_core::{ReadFieldResult, ReaderBuilder};

/// A line of the file, or several lines if a cell in quotes has line breaks.
pub(super) struct Record<'t> {
    /// The text as it is in the file, without the last line end.
    pub(super) source: &'t str,
    /// The number of the first line.
    pub(super) line: u32,
    /// The values, without surrounding white space and quotes.
    pub(super) cells: Vec<String>,
    /// Where each cell begins in `source`.
    offsets: Vec<usize>,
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
        let (mut cells, mut offsets, mut end) = (Vec::new(), Vec::new(), 0);
        loop {
            let (result, read, written) = reader.read_field(&rest.as_bytes()[end..], &mut value);
            cells.push(String::from_utf8_lossy(&value[..written]).trim_matches(is_padding).to_owned());
            offsets.push(end);
            end += read;
            if result != (ReadFieldResult::Field { record_end: false }) {
                break;
            }
        }
        let source = rest[..end].trim_end_matches('\n');
        records.push(Record { source, line, cells, offsets });
        (rest, line) = (&rest[source.len()..], line + count(source.matches('\n')));
    }
    records.retain(|record| record.values().next().is_some());
    records
}

impl Record<'_> {
    /// Returns the value of a cell, which is empty if the record is too short.
    pub(super) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", String::as_str)
    }

    /// Returns the values that are not empty.
    pub(super) fn values(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(String::as_str).filter(|cell| !cell.is_empty())
    }

    /// Returns the line and the column of a cell's value, or of the record if the cell is empty.
    pub(super) fn position(&self, column: usize) -> (u32, u32) {
        let offset = self.offsets.get(column).filter(|_| !self.cell(column).is_empty());
        let from_value = self.source[offset.map_or(0, |offset| *offset)..].trim_start_matches(is_padding);
        let before = &self.source[..self.source.len() - from_value.len()];
        (self.line + count(before.matches('\n')), 1 + count(before.chars().rev().take_while(|char| *char != '\n')))
    }
}

/// In CSV, a quote after a space is a part of the value, but people write `1, "A"`.
fn is_padding(char: char) -> bool {
    char.is_whitespace() || char == '"'
}

fn count(items: impl Iterator) -> u32 {
    u32::try_from(items.count()).unwrap_or(u32::MAX)
}
