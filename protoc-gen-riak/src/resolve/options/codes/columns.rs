//! [`Columns`]: which cells of a row have the code, the name and the file, according to the header.

use super::name_column::{self, LIKELY_TITLES, NameColumn};
use super::records::Record;

// The titles of two columns, as `titled` takes them. Earlier titles take precedence.
const CODE_TITLES: [&str; 5] = ["code", "codes", "messagecode", "messagecodes", "msgcode"];
const FILE_TITLES: [&str; 3] = ["file", "filename", "protofile"];

/// A record that has the titles of the columns.
#[derive(Clone, Copy)]
pub(super) struct Header<'r> {
    pub(super) record: &'r Record<'r>,
    /// The column of the codes.
    pub(super) code: usize,
}

impl<'r> Header<'r> {
    /// Returns `None` if the record is not a header.
    pub(super) fn new(record: &'r Record<'r>) -> Option<Self> {
        // A row may have a message or a file with the name `Code`.
        let code = code_columns(record).next().filter(|_| !record.cells().any(is_number))?;
        Some(Self { record, code })
    }
}

/// Two columns, of which either may have the names.
pub(super) struct AmbiguousNames {
    pub(super) columns: [usize; 2],
}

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

    /// Returns the order that a header declares. Only the codes need a title.
    pub(super) fn of_header(header: &Header<'_>, body: &[&Record<'_>]) -> Result<Self, AmbiguousNames> {
        let Header { record, code } = *header;
        let file = titled(record, &FILE_TITLES).next();
        let name = match name_column::find(record, body, &[Some(code), file]) {
            NameColumn::Found(column) => column,
            NameColumn::Ambiguous(one, other) => {
                return Err(AmbiguousNames { columns: [one.min(other), one.max(other)] });
            }
            NameColumn::Missing => code + 1,
        };
        // As in Riak's table, the files follow the codes and the names, unless that column is about the messages.
        let is_usual = (code, name) == (Self::USUAL.code, Self::USUAL.name);
        let is_about_messages = |column| titled(record, &LIKELY_TITLES).any(|titled| titled == column);
        let usual_file = Self::USUAL.file.filter(|&column| is_usual && !is_about_messages(column));
        Ok(Self { code, name, file: file.or(usual_file) })
    }

    /// Returns the first column that is ignored, such as one with notes, if the code or the name comes after it.
    pub(super) fn first_note(self) -> Option<usize> {
        (0..self.code.max(self.name))
            .find(|&index| index != self.code && index != self.name && Some(index) != self.file)
    }

    /// Returns the columns of a row whose first note takes `extra_cells` more cells, because it contains the separator.
    pub(super) fn with_split_note(self, extra_cells: usize) -> Option<Self> {
        let note = self.first_note()?;
        let shift = |index| if index > note { index + extra_cells } else { index };
        Some(Self { code: shift(self.code), name: shift(self.name), file: self.file.map(shift) })
    }
}

/// Returns the columns whose titles say that they have the codes.
pub(super) fn code_columns(header: &Record<'_>) -> impl Iterator<Item = usize> {
    titled(header, &CODE_TITLES)
}

/// Returns the columns that have one of these titles, which are in lower case and have only letters and digits.
pub(super) fn titled(header: &Record<'_>, titles: &[&str]) -> impl Iterator<Item = usize> {
    let is_title = |cell: &str, title: &str| {
        cell.chars().filter(|char| char.is_alphanumeric()).flat_map(char::to_lowercase).eq(title.chars())
    };
    titles.iter().flat_map(move |title| (0..header.cells().len()).filter(move |&at| is_title(header.cell(at), title)))
}

/// Returns the digits of a whole number, which a spreadsheet may write as `232.0` or `232,00`. Three zeros are not
/// decimal places, because `1,000` may be a thousand.
pub(super) fn whole_digits(cell: &str) -> &str {
    cell.split_once(['.', ',']).filter(|(_, places)| matches!(*places, "0" | "00")).map_or(cell, |(whole, _)| whole)
}

/// Reports whether a cell has a whole number, of any size.
pub(super) fn is_number(cell: &str) -> bool {
    let digits = whole_digits(cell);
    !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())
}

/// Reports whether a cell has a valid name of a message, with or without its package.
pub(super) fn is_message_name(cell: &str) -> bool {
    cell.split('.').all(|part| {
        part.starts_with(|char: char| char.is_ascii_alphabetic() || char == '_')
            && part.chars().all(|char| char.is_ascii_alphanumeric() || char == '_')
    })
}
