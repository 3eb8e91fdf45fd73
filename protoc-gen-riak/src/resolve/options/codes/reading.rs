//! [`Reading`]: the rows and the errors of a table, if a certain character is its separator.
//!
//! ```text
//! Codes of the shop     a title, which is skipped
//! code;name;file        the header, which is optional
//! 232;PriceReq;shop     a row
//! # not released yet    a comment
//! code;name;file        the header again, because two tables were joined: skipped
//! 233;PriceResp;shop    a row
//! ```

use super::columns::{Columns, is_header, is_message_name, parse_code};
use super::records::{self, Record};
use super::{CodeRow, SEPARATORS};
use crate::diagnostic::Diagnostic;
use crate::resolve::report::SourceLocation;

/// What a table means with one separator.
pub(super) struct Reading<'t> {
    /// The file name in error messages.
    file: &'t str,
    pub(super) rows: Vec<CodeRow>,
    pub(super) errors: Vec<Diagnostic>,
    /// The number of records that the separator splits into several cells.
    pub(super) split_records: usize,
}

impl<'t> Reading<'t> {
    /// Reads a text whose lines end with `\n`.
    pub(super) fn new(file: &'t str, text: &str, separator: u8) -> Self {
        let records = records::split(text, separator);
        let split_records = records.iter().filter(|record| record.cells.len() > 1).count();
        let mut reading = Self { file, rows: Vec::new(), errors: Vec::new(), split_records };
        let content: Vec<&Record<'_>> = records.iter().filter(|record| !is_comment(record)).collect();
        let columns = match content.iter().position(|record| is_header(record)) {
            Some(at) => reading.read_with_header(&content[..at], content[at], &content[at + 1..]),
            None => reading.read_without_header(&content),
        };
        reading.errors.extend(records.iter().filter_map(|record| row_inside_cell(file, record, separator, columns)));
        reading
    }

    /// Adds the rows of a table in the usual order, and returns that order.
    fn read_without_header(&mut self, records: &[&Record<'_>]) -> Columns {
        let first_row = records.iter().position(|record| !is_title(record));
        let title_count = first_row.filter(|&at| self.row(records[at], Columns::USUAL).is_ok()).unwrap_or(0);
        records[title_count..].iter().for_each(|record| self.add(self.row(record, Columns::USUAL)));
        // Another kind of file, such as a schema, would cause an error for each of its lines.
        if self.rows.is_empty() && self.errors.len() > 1 {
            self.errors.truncate(1);
            self.errors[0].message.push_str(
                "; no other line is a row either: if the columns have another order, add a header with the titles \
                 code and name",
            );
        }
        Columns::USUAL
    }

    /// Adds the rows below a header, and returns the order of their columns.
    fn read_with_header(&mut self, titles: &[&Record<'_>], header: &Record<'_>, body: &[&Record<'_>]) -> Columns {
        let body: Vec<&Record<'_>> = body.iter().copied().filter(|record| record.cells != header.cells).collect();
        let columns = match Columns::of_header(header, &body) {
            Ok(columns) => columns,
            Err(reason) => {
                self.add(Err(self.error(header, 0, reason)));
                return Columns::USUAL;
            }
        };
        for title in titles {
            // This happens if a table is sorted together with its header.
            if self.row(title, columns).is_ok() || self.row(title, Columns::USUAL).is_ok() {
                let reason = "this row is above the header: move it below, or begin it with # if it is a title";
                self.add(Err(self.error(title, 0, reason)));
            }
        }
        for record in body {
            // Below `name,note,code`, the record `A,replaces 17,18,232` may have the code 18 or 232.
            let has_surplus = record.cells.iter().skip(header.cells.len()).any(|cell| !cell.is_empty());
            if has_surplus && columns.code.max(columns.name) > 1 {
                let reason = "this row has more cells than the header: put quotes, without a space before them, around \
                              each cell that contains the separator";
                self.add(Err(self.error(record, 0, reason)));
            } else {
                self.add(self.row(record, columns));
            }
        }
        columns
    }

    fn add(&mut self, row: Result<CodeRow, Diagnostic>) {
        match row {
            Ok(row) => self.rows.push(row),
            Err(error) => self.errors.push(error),
        }
    }

    fn row(&self, record: &Record<'_>, columns: Columns) -> Result<CodeRow, Diagnostic> {
        let (code, name) = (record.cell(columns.code), record.cell(columns.name));
        let Some(code) = parse_code(code) else {
            let advice = advice(code).unwrap_or(": a row is code,name,file, with a code from 0 to 255");
            return Err(self.error(record, columns.code, &format!("\"{code}\" is not a message code{advice}")));
        };
        if name.is_empty() {
            return Err(self.error(record, columns.code, &format!("code {code} has no name: a row is code,name,file")));
        }
        if !is_message_name(name) {
            let advice = advice(name).unwrap_or_default();
            return Err(self.error(record, columns.name, &format!("\"{name}\" is not the name of a message{advice}")));
        }
        // A remark may follow the last cell after another separator, as in `1,A,shop;new`.
        let file = columns.file.and_then(|column| record.cell(column).split(SEPARATORS.map(char::from)).next());
        let file = file.map(str::trim_end).filter(|file| !file.is_empty());
        let location = |column| {
            let (line, column) = record.position(column);
            SourceLocation { file: self.file.to_owned(), line, column, path: Vec::new() }
        };
        Ok(CodeRow {
            code,
            name: name.to_owned(),
            file: file.map(|file| file.strip_suffix(".proto").unwrap_or(file).to_owned()),
            location: location(columns.name),
            file_location: file.and(columns.file).map(location),
        })
    }

    fn error(&self, record: &Record<'_>, column: usize, message: &str) -> Diagnostic {
        let (line, column) = record.position(column);
        Diagnostic::new(self.file, line, column, message)
    }
}

/// Returns the end of the error about an invalid cell, if the cell shows that the file was saved in the wrong way.
fn advice(cell: &str) -> Option<&'static str> {
    if cell.contains(char::REPLACEMENT_CHARACTER) {
        return Some(": save the table as CSV in UTF-8");
    }
    let has_other_separator = cell.contains(SEPARATORS.map(char::from)) && cell.contains(char::is_alphabetic);
    has_other_separator
        .then_some(": a row is code,name,file, with only commas, only semicolons or only tabs in a table")
}

/// Returns an error if a stray quote may have joined rows into one record. The quote in `1,A,a,"new` begins a cell that
/// includes the next line, `2,B,a`.
fn row_inside_cell(file: &str, record: &Record<'_>, separator: u8, columns: Columns) -> Option<Diagnostic> {
    let is_row = |line: &str| {
        let cell = |column| line.split(char::from(separator)).nth(column).unwrap_or_default().trim_matches([' ', '"']);
        parse_code(cell(columns.code)).is_some() && is_message_name(cell(columns.name))
    };
    // The quotes are meant if the row is complete only with its later lines.
    if parse_code(record.cell(columns.code)).is_some() && !is_row(record.source.lines().next()?) {
        return None;
    }
    let (line, _) = (record.line..).zip(record.source.lines()).skip(1).find(|(_, line)| is_row(line))?;
    let message = format!(
        "this row is inside a cell, because of a quote in line {}: remove the quote, or the line break in the cell",
        record.line
    );
    Some(Diagnostic::new(file, line, 1, message))
}

/// Reports whether a record above the rows is a single text, which cannot be a damaged row.
fn is_title(record: &Record<'_>) -> bool {
    let text = record.cell(0);
    record.values().eq([text]) && text.starts_with(char::is_alphabetic) && !text.contains(SEPARATORS.map(char::from))
}

/// Reports whether a record is a comment, or like `sep=;`, which some spreadsheets write in the first line.
fn is_comment(record: &Record<'_>) -> bool {
    match record.values().next().unwrap_or_default() {
        // In the header `#,code,name`, this is the title of a column that numbers the rows.
        "#" => !is_header(record),
        // In the row `#N/A,PriceReq`, a formula for the code has failed.
        first if is_spreadsheet_error(first) => record.values().count() == 1,
        first => first.starts_with('#') || first.eq_ignore_ascii_case("sep="),
    }
}

/// Reports whether a cell has what a spreadsheet shows in place of a value: `#DIV/0!`, `#NAME?`, `#N/A` or `####`.
fn is_spreadsheet_error(cell: &str) -> bool {
    let has_words = cell.contains(|char: char| char.is_lowercase() || char.is_whitespace());
    cell.starts_with('#') && !has_words && (cell.ends_with(['!', '?', '#']) || cell == "#N/A")
}
