//! [`Columns`]: which cells of a row have the code, the name and the file, according to the header.

use super::records::Record;

// The titles of each column, in lower case and with only their letters and digits. Earlier titles take precedence.
const CODE_TITLES: [&str; 5] = ["code", "codes", "messagecode", "messagecodes", "msgcode"];
const NAME_TITLES: [&str; 5] = ["name", "messagename", "msgname", "messagetype", "message"];
const FILE_TITLES: [&str; 3] = ["file", "filename", "protofile"];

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

    /// Returns the order that a header declares, or `None` if the record is not a header.
    ///
    /// Only the codes need a title. Without a title, the names are in the first other column in which `first_row` has
    /// text, because an earlier column may number the rows.
    pub(super) fn of_header(header: &Record<'_>, first_row: Option<&Record<'_>>) -> Option<Self> {
        // A row may have a message or a file with the name `Code`.
        let code = code_columns(header).next().filter(|_| !header.cells().any(is_number))?;
        let file = titled(header, &FILE_TITLES).next();
        let has_name =
            |(index, cell): (usize, &str)| index != code && Some(index) != file && !cell.is_empty() && !is_number(cell);
        let name = titled(header, &NAME_TITLES).next().or_else(|| first_row?.cells().enumerate().position(has_name));
        let name = name.unwrap_or(code + 1);
        let is_usual = (code, name) == (Self::USUAL.code, Self::USUAL.name);
        Some(Self { code, name, file: file.or(Self::USUAL.file.filter(|_| is_usual)) })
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

/// Returns the columns that have one of these titles.
fn titled(header: &Record<'_>, titles: &[&str]) -> impl Iterator<Item = usize> {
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
