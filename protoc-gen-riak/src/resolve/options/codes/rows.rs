//! [`RowReader`]: turns a record into a row, and finds rows in places where they would be lost.

use super::columns::{Columns, code_columns, is_message_name, whole_digits};
use super::records::{self, Record};
use super::{CodeRow, SEPARATORS};
use crate::diagnostic::Diagnostic;
use crate::resolve::report::SourceLocation;

/// Turns the records of one table into rows.
pub(super) struct RowReader<'r> {
    /// The file name in error messages.
    pub(super) file: &'r str,
    pub(super) separator: u8,
    pub(super) header: Option<&'r Record<'r>>,
    pub(super) columns: Columns,
}

impl RowReader<'_> {
    /// Reads a row, unless the header allows a second meaning for it.
    pub(super) fn unambiguous_row(&self, record: &Record<'_>) -> Result<CodeRow, Diagnostic> {
        let Some(header) = self.header else { return self.row(record, self.columns) };
        self.check_split_note(header, record)?;
        let row = self.row(record, self.columns)?;
        self.check_second_code(header, record, &row)?;
        Ok(row)
    }

    /// Rejects a record that is also a row if its surplus cells are parts of a note. Below `name,note,code`, the record
    /// `A,replaces 17,18,232` may have the code 18 or 232.
    fn check_split_note(&self, header: &Record<'_>, record: &Record<'_>) -> Result<(), Diagnostic> {
        let extra_cells = record.cells().len().saturating_sub(header.cells().len());
        let mut shifted = (1..=extra_cells).rev().filter_map(|extra| self.columns.with_split_note(extra));
        let Some(CodeRow { code, name, .. }) = shifted.find_map(|columns| self.row(record, columns).ok()) else {
            return Ok(());
        };
        let message = format!(
            "this row has more cells than the header, and may mean the code {code} for {name}: put quotes, without a \
             space before them, around each cell that contains {:?}",
            char::from(self.separator)
        );
        Err(self.error(record, 0, message))
    }

    /// Rejects a record with different codes in two columns, such as `A,2,232` below `name,Code,Message Code`.
    fn check_second_code(&self, header: &Record<'_>, record: &Record<'_>, row: &CodeRow) -> Result<(), Diagnostic> {
        let has_other_code = |&index: &usize| parse_code(record.cell(index)).is_some_and(|code| code != row.code);
        let Some(index) = code_columns(header).find(has_other_code) else { return Ok(()) };
        let message = format!("this is a second code for {}: give one of the two columns another title", row.name);
        Err(self.error(record, index, message))
    }

    /// Reads a row with these columns.
    fn row(&self, record: &Record<'_>, columns: Columns) -> Result<CodeRow, Diagnostic> {
        let (code, name) = (record.cell(columns.code), record.cell(columns.name));
        let Some(code) = parse_code(code) else {
            let message =
                format!("\"{code}\" is not a message code: a row is code,name,file, with a code from 0 to 255");
            return Err(self.error(record, columns.code, message));
        };
        if name.is_empty() {
            return Err(self.error(record, columns.code, format!("code {code} has no name: a row is code,name,file")));
        }
        if !is_message_name(name) {
            return Err(self.error(record, columns.name, format!("\"{name}\" is not the name of a message")));
        }
        // A remark may follow the last cell after another separator, as in `1,A,shop;new`.
        let file = columns.file.and_then(|index| record.cell(index).split(SEPARATORS.map(char::from)).next());
        let file = file.map(str::trim_end).filter(|file| !file.is_empty());
        let (line, column) = record.position(columns.name);
        Ok(CodeRow {
            code,
            name: name.to_owned(),
            file: file.map(|file| file.strip_suffix(".proto").unwrap_or(file).to_owned()),
            location: SourceLocation { file: self.file.to_owned(), line, column },
            may_stream: false,
        })
    }

    /// Returns an error if a line above the header is not a title but a row, as in a table that was sorted together
    /// with its header.
    pub(super) fn row_above_header(&self, title: &Record<'_>) -> Option<Diagnostic> {
        let is_row = [self.columns, Columns::USUAL].into_iter().any(|columns| self.row(title, columns).is_ok());
        let message = "this row is above the header: move it below, or begin it with # if it is a title";
        is_row.then(|| self.error(title, 0, message.to_owned()))
    }

    /// Returns an error if a stray quote may have joined rows into one record. The quote in `1,A,a,"new` begins a cell
    /// that includes the next line, `2,B,a`.
    pub(super) fn row_inside_cell(&self, record: &Record<'_>) -> Option<Diagnostic> {
        if !record.is_multiline() {
            return None;
        }
        let is_row = |record: &Record<'_>| self.row(record, self.columns).is_ok();
        let without_quotes = record.source.replace('"', " ");
        let lines = records::split(&without_quotes, self.separator);
        let (first_line, later_lines) = lines.split_first()?;
        // The quotes are meant if the row is complete only with its later lines.
        if is_row(record) && !is_row(first_line) {
            return None;
        }
        let hidden = later_lines.iter().find(|line| is_row(line))?;
        let message = format!(
            "this row is inside a cell, because of a quote in line {}: remove the quote, or the line break in the cell",
            record.line
        );
        Some(Diagnostic::new(self.file, record.line + hidden.line - 1, 1, message))
    }

    fn error(&self, record: &Record<'_>, cell: usize, message: String) -> Diagnostic {
        let (line, column) = record.position(cell);
        Diagnostic::new(self.file, line, column, message)
    }
}

fn parse_code(cell: &str) -> Option<u8> {
    whole_digits(cell).parse().ok()
}
