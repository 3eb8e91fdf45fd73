//! The message-code table that accompanies a schema: a CSV file of `code,name,file`.
//!
//! `records` splits the text into cells, `sections` finds the header, `columns` finds the cells with the code and the
//! name, and `rows` reads them. `reading` takes these steps for one separator, and this module chooses the separator.
//!
//! Invariant: a table has no duplicate codes or names. A line that can mean two different rows is an error.

mod columns;
mod name_column;
mod reading;
mod records;
mod rows;
mod sections;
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
    pub(crate) location: SourceLocation,
    /// Whether a response may consist of several of these frames.
    pub(crate) may_stream: bool,
}

impl CodeTable {
    /// Parses a CSV file with rows `code,name,file`. The third column may be missing, and further columns are ignored.
    /// A header with these titles, or ones such as `Message Code`, may put the columns in another order. The separator
    /// is a comma, a semicolon or a tab. Titles above the header, empty rows, lines that start with `#`, white space
    /// around values, and line ends of any kind are allowed.
    ///
    /// `file` is the file name in error messages.
    ///
    /// # Errors
    ///
    /// Returns an error for each line that is not a row or is ambiguous, and for each duplicate code or name. If there
    /// is no header, and most lines do not begin with a number, the file is not a table, and only the first such line
    /// is reported.
    pub fn parse(file: &str, text: &str) -> Result<Self, Diagnostics> {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        // Some spreadsheets still end lines with only a carriage return.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let Reading { rows, mut errors, .. } = best_reading(file, &text);
        errors.extend(duplicates(&rows));
        if errors.is_empty() { Ok(Self { rows }) } else { Err(Diagnostics::sorted(errors, [file])) }
    }
}

/// Reads a table with the separator that gives the most rows.
fn best_reading(file: &str, text: &str) -> Reading {
    let readings = SEPARATORS.map(|separator| Reading::new(file, text, separator));
    let best = readings.into_iter().min_by_key(|reading| (Reverse(reading.rows.len()), reading.lines_without_code));
    let best = best.expect("there are separators");
    if best.errors.is_empty() || best.has_multiline_cell {
        return best;
    }
    // The file may not be CSV at all, but lines with different separators that were pasted together.
    let mixed = Reading::new(file, &text.replace(SEPARATORS.map(char::from), ",").replace('"', " "), b',');
    if mixed.errors.is_empty() && !mixed.may_have_split_values { mixed } else { best }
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
