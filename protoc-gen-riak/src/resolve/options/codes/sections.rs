//! [`Sections`]: which records of a table are its titles, its header and its body.
//!
//! ```text
//! sep=;                 a comment, which is skipped
//! Codes of the shop     a title
//! code;name;file        the header
//! 232;PriceReq;shop     the body
//! # not released yet    a comment
//! code;name;file        the header again, because two tables were joined: skipped
//! 233;PriceResp;shop    the body
//! ```

use super::columns::{Header, is_number};
use super::records::Record;

pub(super) struct Sections<'r> {
    /// The records above the header.
    pub(super) titles: Vec<&'r Record<'r>>,
    pub(super) header: Option<Header<'r>>,
    /// The records that have to be rows.
    pub(super) body: Vec<&'r Record<'r>>,
}

impl<'r> Sections<'r> {
    pub(super) fn new(records: &'r [Record<'r>]) -> Self {
        let content: Vec<&Record<'_>> = records.iter().filter(|record| !is_comment(record)).collect();
        let Some((at, header)) = find_header(&content) else {
            return Self { titles: Vec::new(), header: None, body: content };
        };
        let body = content[at + 1..].iter().copied().filter(|record| !record.cells().eq(header.record.cells()));
        Self { titles: content[..at].to_vec(), header: Some(header), body: body.collect() }
    }
}

/// Returns the header and its index. A title such as `Message codes` looks like a header, so the last one before the
/// first row counts.
fn find_header<'r>(records: &[&'r Record<'r>]) -> Option<(usize, Header<'r>)> {
    let mut found: Option<(usize, Header<'r>)> = None;
    for (index, record) in records.iter().enumerate() {
        let is_row = found.is_some_and(|(_, header)| is_number(record.cell(header.code)));
        if is_row {
            break;
        }
        if let Some(header) = Header::new(record) {
            found = Some((index, header));
        }
    }
    found
}

/// Reports whether a record is a comment, or like `sep=;`, which some spreadsheets write in the first line.
fn is_comment(record: &Record<'_>) -> bool {
    let first = record.values().next().unwrap_or_default();
    if first == "#" {
        // In the header `#,code,name`, this is the title of a column that numbers the rows.
        return Header::new(record).is_none();
    }
    if is_spreadsheet_error(first) {
        // In the row `#N/A,PriceReq`, a formula for the code has failed.
        return record.values().count() == 1;
    }
    first.starts_with('#') || first.eq_ignore_ascii_case("sep=")
}

/// Reports whether a cell has what a spreadsheet shows in place of a value: `#DIV/0!`, `#NAME?`, `#N/A` or `####`.
fn is_spreadsheet_error(cell: &str) -> bool {
    let Some(text) = cell.strip_prefix('#') else { return false };
    let has_words = text.contains(|char: char| char.is_lowercase() || char.is_whitespace());
    let is_overflow = text.len() > 1 && text.chars().all(|char| char == '#');
    !has_words && (text.ends_with(['!', '?']) || text == "N/A" || is_overflow)
}
