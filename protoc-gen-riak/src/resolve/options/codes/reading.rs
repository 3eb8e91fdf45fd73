//! [`Reading`]: the rows and the errors of a table, if a certain character is its separator.
//!
//! A file does not say which separator it has. So it is read with each, and the caller compares the readings.

use super::CodeRow;
use super::columns::{AmbiguousNames, Columns, is_number};
use super::records::{self, Record};
use super::rows::RowReader;
use super::sections::Sections;
use crate::diagnostic::Diagnostic;

/// What a table means with one separator.
pub(super) struct Reading {
    pub(super) rows: Vec<CodeRow>,
    pub(super) errors: Vec<Diagnostic>,
    /// The number of records below the header that have no number as their code.
    pub(super) lines_without_code: usize,
    /// Whether a cell in quotes has a line break.
    pub(super) has_multiline_cell: bool,
    /// Whether the separator may have split a value into two cells: a note before the code, such as `replaces 17,18`,
    /// or a number with a decimal comma, such as `232,5`.
    pub(super) may_have_split_values: bool,
}

impl Reading {
    /// Reads a text whose lines end with `\n`. `file` is the file name in error messages.
    pub(super) fn new(file: &str, text: &str, separator: u8) -> Self {
        let records = records::split(text, separator);
        let Sections { titles, header, body } = Sections::new(&records);
        let (columns, header_error) = match header {
            None => (Columns::USUAL, None),
            Some(header) => match Columns::of_header(&header, &body) {
                Ok(columns) => (columns, None),
                // The rows are read in spite of the error, because their number decides which separator is right.
                Err(ambiguous) => {
                    let columns = Columns { code: header.code, name: ambiguous.columns[0], file: None };
                    (columns, Some(ambiguous_names_error(file, header.record, &ambiguous)))
                }
            },
        };
        let reader = RowReader { file, separator, header: header.map(|header| header.record), columns };

        let (rows, mut errors) = read_rows(&reader, &body);
        let without_code: Vec<_> = body.iter().filter(|record| !is_number(record.cell(columns.code))).collect();
        // Another kind of file, such as a schema, would cause an error for each of its lines.
        let is_no_table = header.is_none() && without_code.len() * 2 > body.len();
        if is_no_table {
            errors = vec![no_table_error(file, without_code[0])];
        }
        errors.extend(header_error);
        errors.extend(titles.iter().filter_map(|title| reader.row_above_header(title)));
        errors.extend(records.iter().filter_map(|record| reader.row_inside_cell(record)));

        let has_number_after_code = body.iter().any(|record| is_number(record.cell(columns.code + 1)));
        Self {
            rows,
            errors,
            lines_without_code: without_code.len(),
            has_multiline_cell: records.iter().any(Record::is_multiline),
            may_have_split_values: columns.first_note().is_some() || has_number_after_code,
        }
    }
}

/// Returns the rows of a table's body, and an error for each record that is not a row.
fn read_rows(reader: &RowReader<'_>, body: &[&Record<'_>]) -> (Vec<CodeRow>, Vec<Diagnostic>) {
    let (mut rows, mut errors) = (Vec::new(), Vec::new());
    for record in body {
        match reader.unambiguous_row(record) {
            Ok(row) => rows.push(row),
            Err(error) => errors.push(error),
        }
    }
    (rows, errors)
}

fn ambiguous_names_error(file: &str, header: &Record<'_>, ambiguous: &AmbiguousNames) -> Diagnostic {
    let [one, other] = ambiguous.columns.map(|column| header.cell(column));
    let message = format!(
        "either \"{one}\" or \"{other}\" may be the column with the names of the messages: give that column the title \
         name"
    );
    Diagnostic::new(file, header.line, 1, message)
}

/// Returns the only error about a file in which most lines have no code. `record` is the first such line.
fn no_table_error(file: &str, record: &Record<'_>) -> Diagnostic {
    const MAX_CHARS: usize = 40;
    let line = record.source.trim();
    let shown = |char: char| if char.is_control() { char::REPLACEMENT_CHARACTER } else { char };
    let excerpt: String = line.chars().take(MAX_CHARS).map(shown).collect();
    let ellipsis = if line.chars().nth(MAX_CHARS).is_some() { "…" } else { "" };
    let message = format!(
        "this file is not a table of message codes: such a table has lines code,name,file, such as \
         9,RpbGetReq,riak_kv, or a header with the titles code and name, and the first other line is \
         \"{excerpt}{ellipsis}\""
    );
    Diagnostic::new(file, record.line, 1, message)
}
