//! [`Columns`]: which cells of a row have the code, the name and the file, according to the header.

use super::records::Record;
use crate::lookup::MAX_NAME_LEN;

// The titles of the columns, in lower case and with only their letters and digits.
const CODE_TITLES: &[&str] = &["code", "codes", "messagecode", "messagecodes", "msgcode"];
const NAME_TITLES: &[&str] = &["name", "messagename", "msgname"];
const FILE_TITLES: &[&str] = &["file", "filename", "proto", "protofile"];
const NOTE_TITLES: &[&str] = &["note", "notes", "comment", "comments", "description"];

/// The positions of the columns in a row, counted from 0.
#[derive(Clone, Copy)]
pub(super) struct Columns {
    pub(super) code: usize,
    pub(super) name: usize,
    pub(super) file: Option<usize>,
}

impl Columns {
    /// The order of Riak's table, which has no header.
    pub(super) const USUAL: Self = Self { code: 0, name: 1, file: Some(2) };

    /// Returns the order that a header declares, or the reason why it is ambiguous or incomplete.
    pub(super) fn of_header(header: &Record<'_>, body: &[&Record<'_>]) -> Result<Self, &'static str> {
        let [code] = titled(header, CODE_TITLES)[..] else {
            return Err("several columns may have the codes: give only one of them the title code");
        };
        let file = titled(header, FILE_TITLES).first().copied();
        let mut names = titled(header, NAME_TITLES);
        if names.is_empty() {
            // Another title, such as `Message`, may also be that of descriptions. So the values have to leave no doubt.
            let may_have_names = |&column: &usize| body.iter().any(|row| is_message_name(row.cell(column)));
            let taken = [titled(header, NOTE_TITLES), titled(header, FILE_TITLES)].concat();
            let others = (0..header.cells.len()).filter(|column| *column != code && !taken.contains(column));
            names = others.filter(may_have_names).take(2).collect();
        }
        let name = match names[..] {
            [name] => name,
            [] => return Err("the column with the names of the messages is missing: add it, with the title name"),
            _ => {
                return Err(
                    "it is unclear which column has the names of the messages: give only that one the title name",
                );
            }
        };
        // As in Riak's table, the files follow the codes and the names, unless that column is about the messages.
        let is_usual = (code, name) == (0, 1) && !titled(header, &["message", "messagetype"]).contains(&2);
        Ok(Self { code, name, file: file.or(Self::USUAL.file.filter(|_| is_usual)) })
    }
}

/// Reports whether a record has the titles of the columns. A row may have a message or a file with the name `Code`.
pub(super) fn is_header(record: &Record<'_>) -> bool {
    let has_code = record.values().any(|cell| parse_code(cell).is_some());
    !has_code && record.values().count() > 1 && !titled(record, CODE_TITLES).is_empty()
}

/// Returns the columns that have one of these titles.
fn titled(header: &Record<'_>, titles: &[&str]) -> Vec<usize> {
    let title = |column| header.cell(column).replace(|char: char| !char.is_alphanumeric(), "").to_lowercase();
    (0..header.cells.len()).filter(|&column| titles.contains(&title(column).as_str())).collect()
}

/// Parses a code, which a spreadsheet may write as `232.0` or `232,00`. But `1,000` may be a thousand.
pub(super) fn parse_code(cell: &str) -> Option<u8> {
    let with_zeros = cell.split_once(['.', ',']).filter(|(_, places)| matches!(*places, "0" | "00"));
    with_zeros.map_or(cell, |(whole, _)| whole).parse().ok()
}

/// Reports whether a cell has a valid name of a message, with or without its package.
pub(super) fn is_message_name(cell: &str) -> bool {
    cell.len() <= MAX_NAME_LEN
        && cell.split('.').all(|part| {
            part.starts_with(|char: char| char.is_ascii_alphabetic() || char == '_')
                && part.chars().all(|char| char.is_ascii_alphanumeric() || char == '_')
        })
}
