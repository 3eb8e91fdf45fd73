//! [`Reading`]: the rows and the errors of a table, if a certain character is its separator.

use super::columns::{Columns, code_columns, is_number, whole_digits};
use super::records::{self, Record};
use super::{CodeRow, SEPARATORS};
use crate::diagnostic::Diagnostic;
use crate::resolve::report::SourceLocation;

/// What a table means with one separator.
pub(super) struct Reading {
    pub(super) rows: Vec<CodeRow>,
    pub(super) errors: Vec<Diagnostic>,
    /// The number of records below the header that have no number as their code.
    pub(super) lines_without_code: usize,
    /// Whether a cell in quotes has a line break.
    pub(super) has_multiline_cell: bool,
    /// Whether a note before a code, or a number such as `232,5`, may have been taken for several cells.
    pub(super) may_have_split_values: bool,
}

impl Reading {
    /// Reads a text whose lines end with `\n`. `file` is the file name in error messages.
    pub(super) fn new(file: &str, text: &str, separator: u8) -> Self {
        let records = records::split(text, separator);
        let content: Vec<&Record<'_>> = records.iter().filter(|record| !is_comment(record)).collect();
        let (titles, header, body) = match find_header(&content) {
            Some(at) => (&content[..at], Some(content[at]), &content[at + 1..]),
            None => (&[][..], None, &content[..]),
        };
        // Tables that were joined repeat their header.
        let is_repeated_header = |record: &&Record<'_>| header.is_some_and(|header| header.cells().eq(record.cells()));
        let body: Vec<&Record<'_>> = body.iter().copied().filter(|record| !is_repeated_header(record)).collect();
        let columns = header.and_then(|it| Columns::of_header(it, body.first().copied())).unwrap_or(Columns::USUAL);
        let reader = RowReader { file, separator, header, columns };

        let (mut rows, mut errors) = (Vec::new(), Vec::new());
        for record in &body {
            match reader.unambiguous_row(record) {
                Ok(row) => rows.push(row),
                Err(error) => errors.push(error),
            }
        }
        let without_code: Vec<_> = body.iter().filter(|record| !is_number(record.cell(columns.code))).collect();
        if without_code.len() * 2 > body.len() && header.is_none() {
            errors = vec![no_table_error(file, without_code[0])];
        }
        errors.extend(titles.iter().filter_map(|title| reader.row_above_header(title)));
        errors.extend(records.iter().filter_map(|record| reader.row_inside_cell(record)));
        Self {
            rows,
            errors,
            lines_without_code: without_code.len(),
            has_multiline_cell: records.iter().any(Record::is_multiline),
            may_have_split_values: columns.first_note().is_some()
                || body.iter().any(|record| is_number(record.cell(columns.code + 1))),
        }
    }
}

/// Returns the index of the header. A title such as `Message codes` looks like a header, so the last one before the
/// first row counts.
fn find_header(records: &[&Record<'_>]) -> Option<usize> {
    let mut header: Option<(usize, Columns)> = None;
    for (index, record) in records.iter().enumerate() {
        if header.is_some_and(|(_, columns)| is_number(record.cell(columns.code))) {
            break;
        }
        header = Columns::of_header(record, None).map(|columns| (index, columns)).or(header);
    }
    header.map(|(index, _)| index)
}

/// Reports whether a record is a comment, or like `sep=;`, which some spreadsheets write in the first line.
fn is_comment(record: &Record<'_>) -> bool {
    let mut values = record.values();
    let first = values.next().unwrap_or_default();
    let Some(text) = first.strip_prefix('#') else { return first.eq_ignore_ascii_case("sep=") };
    // `#` is also the title of a column that numbers the rows.
    let is_header = text.is_empty() && Columns::of_header(record, None).is_some();
    // The errors of spreadsheets begin with `#` as well: `#DIV/0!`, `#NAME?`, `#N/A`, `####`.
    let no_words = !text.contains(|char: char| char.is_lowercase() || char.is_whitespace());
    let is_error =
        text.ends_with(['!', '?']) || text == "N/A" || text.len() > 1 && text.chars().all(|char| char == '#');
    let is_row = no_words && is_error && values.next().is_some();
    !is_header && !is_row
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

/// Turns the records of one table into rows.
struct RowReader<'r> {
    file: &'r str,
    separator: u8,
    header: Option<&'r Record<'r>>,
    columns: Columns,
}

impl RowReader<'_> {
    /// Reads a row, unless the header allows a second meaning for it.
    fn unambiguous_row(&self, record: &Record<'_>) -> Result<CodeRow, Diagnostic> {
        let Some(header) = self.header else { return self.row(record, self.columns) };
        let extra_cells = record.cells().len().saturating_sub(header.cells().len());
        let mut shifted = (1..=extra_cells).rev().filter_map(|extra| self.columns.with_split_note(extra));
        if let Some(CodeRow { code, name, .. }) = shifted.find_map(|columns| self.row(record, columns).ok()) {
            let message = format!(
                "this row has more cells than the header, and may mean the code {code} for {name}: put quotes, without \
                 a space before them, around each cell that contains {:?}",
                char::from(self.separator)
            );
            return Err(self.error(record, 0, message));
        }
        let row = self.row(record, self.columns)?;
        let has_other_code = |&index: &usize| parse_code(record.cell(index)).is_some_and(|code| code != row.code);
        if let Some(index) = code_columns(header).find(has_other_code) {
            let message = format!("this is a second code for {}: give one of the two columns another title", row.name);
            return Err(self.error(record, index, message));
        }
        Ok(row)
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
        if !name.split('.').all(is_identifier) {
            return Err(self.error(record, columns.name, format!("\"{name}\" is not the name of a message")));
        }
        // A remark may follow the last cell after another separator.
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
    fn row_above_header(&self, title: &Record<'_>) -> Option<Diagnostic> {
        let is_row = [self.columns, Columns::USUAL].into_iter().any(|columns| self.row(title, columns).is_ok());
        let message = "this row is above the header: move it below, or begin it with # if it is a title";
        is_row.then(|| self.error(title, 0, message.to_owned()))
    }

    /// Returns an error if a stray quote may have joined rows into one record.
    fn row_inside_cell(&self, record: &Record<'_>) -> Option<Diagnostic> {
        let text = record.is_multiline().then(|| record.source.replace('"', " "))?;
        let is_row = |record: &Record<'_>| self.row(record, self.columns).is_ok();
        let lines = records::split(&text, self.separator);
        let (first, later) = lines.split_first()?;
        // The quotes are meant if the row is complete only with its later lines.
        let hidden = later.iter().find(|line| is_row(line)).filter(|_| is_row(first) || !is_row(record))?;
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

fn is_identifier(text: &str) -> bool {
    text.starts_with(|char: char| char.is_ascii_alphabetic() || char == '_')
        && text.chars().all(|char| char.is_ascii_alphanumeric() || char == '_')
}
