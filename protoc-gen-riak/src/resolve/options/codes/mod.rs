//! The message-code table that accompanies a schema: a CSV file of `code,name,file`.
//!
//! `records` splits the text into cells, `columns` reads the header, and `reading` reads the rows with one separator.
//! This module chooses the separator.
//!
//! Invariant: a table has no duplicate codes or names, and one spelling of each file. A line that can mean two different
//! rows is an error.

mod columns;
mod reading;
mod records;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::HashMap;

use self::reading::Reading;
use crate::diagnostic::{Diagnostic, Diagnostics};
use crate::resolve::report::{SourceLocation, diagnostic};

/// The characters that may separate cells.
const SEPARATORS: [u8; 3] = *b",;\t";

/// A message-code table, which accompanies a schema without options.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CodeTable {
    pub(crate) rows: Vec<CodeRow>,
}

/// One row of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CodeRow {
    pub(crate) code: u8,
    /// The name of the message, usually without its package.
    pub(crate) name: String,
    /// The name of the schema file without `.proto`, if the row has one.
    pub(crate) file: Option<String>,
    /// The location of the name.
    pub(crate) location: SourceLocation,
    /// The location of the cell with the file, if the row has one.
    file_location: Option<SourceLocation>,
}

impl CodeTable {
    /// Parses a CSV file with rows `code,name,file`. The third column may be missing, and further columns are ignored.
    /// A header with these titles, or ones such as `Message Code`, may put the columns in another order. The separator
    /// is a comma, a semicolon or a tab, and the same in all rows. Titles, empty rows, lines that start with `#`, white
    /// space around values, and line ends of any kind are allowed.
    ///
    /// `file` is the file name in error messages.
    ///
    /// # Errors
    ///
    /// Returns an error for each line that is not a row or is ambiguous, for each duplicate code or name, and for each
    /// file that other rows spell differently. If the file has neither a header nor a row, only its first line is
    /// reported.
    pub fn parse(file: &str, text: &str) -> Result<Self, Diagnostics> {
        Self::default().extended(file, text)
    }

    /// Returns this table with the rows of a further file.
    pub(crate) fn extended(mut self, file: &str, text: &str) -> Result<Self, Diagnostics> {
        // Some spreadsheets still end lines with only a carriage return.
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
        // A file does not say which separator it has, so the one that gives the most rows applies.
        let readings = SEPARATORS.into_iter().map(|separator| Reading::new(file, &text, separator));
        let best = readings.min_by_key(|reading| Reverse((reading.rows.len(), reading.split_records)));
        let Reading { rows, mut errors, .. } = best.expect("there are separators");
        self.rows.extend(rows);
        errors.extend(duplicates(&self.rows));
        errors.extend(files_with_another_spelling(&self.rows));
        if errors.is_empty() { Ok(self) } else { Err(Diagnostics::sorted(errors, [file])) }
    }
}

/// Returns an error for each row whose code or name already occurs in an earlier row.
fn duplicates(rows: &[CodeRow]) -> Vec<Diagnostic> {
    let mut by_code: HashMap<u8, &CodeRow> = HashMap::new();
    let mut by_name: HashMap<&str, &CodeRow> = HashMap::new();
    let mut errors = Vec::new();
    for row in rows {
        let mut error = |message| errors.push(diagnostic(&row.location, message));
        let first = *by_code.entry(row.code).or_insert(row);
        if first != row && first.name == row.name {
            error(format!("{} already has the same row ({}): remove one of the two", row.name, first.location.short()));
            continue;
        }
        if first != row {
            let (code, location) = (row.code, first.location.short());
            error(format!("code {code} is taken by {} ({location})", first.name));
        }
        let first = *by_name.entry(&row.name).or_insert(row);
        if first != row {
            let (name, location) = (&row.name, first.location.short());
            error(format!(
                "{name} already has the code {} ({location}): remove one of the two, or, if these are messages of two \
                 packages, write each name with its package, such as shop.{name}",
                first.code
            ));
        }
    }
    errors
}

/// Returns an error for each row that spells its file differently from most rows. The file decides the client and the
/// names of its methods, so two spellings would split the client.
fn files_with_another_spelling(rows: &[CodeRow]) -> Vec<Diagnostic> {
    let cells: Vec<_> = rows.iter().filter_map(|row| row.file.as_deref().zip(row.file_location.as_ref())).collect();
    let mut counts: HashMap<&str, usize> = HashMap::new();
    for (file, _) in &cells {
        *counts.entry(file).or_default() += 1;
    }
    let mut usual_cells = HashMap::new();
    for &(file, location) in &cells {
        let usual = usual_cells.entry(normalized(file)).or_insert((file, location));
        if counts[file] > counts[usual.0] {
            *usual = (file, location);
        }
    }
    let error = |&(file, location): &(&str, &SourceLocation)| {
        let (usual, usual_location) = usual_cells[&normalized(file)];
        let other = usual_location.short();
        let text = format!("the file is \"{file}\" here, and \"{usual}\" in another row ({other}): use one spelling");
        (file != usual).then(|| diagnostic(location, text))
    };
    cells.iter().filter_map(error).collect()
}

/// Returns what all spellings of a file have in common: `v1/acme` for `./v1\ACME.proto`.
fn normalized(file: &str) -> String {
    let parts: Vec<&str> = file.split(['/', '\\']).filter(|part| !matches!(*part, "" | ".")).collect();
    parts.join("/").to_lowercase().trim_end_matches(".proto").to_owned()
}
