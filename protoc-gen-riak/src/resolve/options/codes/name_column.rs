//! Decides which column of a table with a header has the names of the messages.
//!
//! The title `name` settles this. Other titles do not: a column `Message` may describe each message, and a column
//! `Message Type` may say `request` or `response`. So the values of these columns decide, by their [`Evidence`].

use std::collections::HashSet;

use super::columns::{is_message_name, is_number, titled};
use super::records::Record;

/// The titles that always mean the names. Earlier titles take precedence.
const NAME_TITLES: [&str; 3] = ["name", "messagename", "msgname"];
/// The titles that may mean the names.
pub(super) const LIKELY_TITLES: [&str; 2] = ["message", "messagetype"];
/// The titles of a column that names the response to each message.
const RESPONSE_TITLES: [&str; 6] = ["response", "resp", "reply", "responsemessage", "responsename", "responsetype"];

/// The last words of most names of messages. Alone, such a word is the kind of a message, and not its name.
const DIRECTIONS: [&str; 5] = ["Req", "Resp", "Request", "Response", "Reply"];

/// Which column has the names, counted from 0.
pub(super) enum NameColumn {
    Found(usize),
    /// Two columns with different values are equally likely.
    Ambiguous(usize, usize),
    /// No title means the names, and the first row has no text.
    Missing,
}

/// The signs that a column has the names. Columns are compared by these fields, in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Evidence {
    /// Most rows have a valid name, and another one than the other rows. Not all need to, so that a typing error is
    /// reported in its row.
    has_names: bool,
    /// A name ends with one of the [`DIRECTIONS`]. Below one of the [`RESPONSE_TITLES`], such an ending is no sign: the
    /// row `1,PingResp,Ping` below `code,Response,Message` has the code of `Ping`.
    has_direction: bool,
    has_likely_title: bool,
}

/// Finds the column with the names. `taken` has the columns of the codes and the files.
pub(super) fn find(header: &Record<'_>, body: &[&Record<'_>], taken: &[Option<usize>]) -> NameColumn {
    if let Some(column) = titled(header, &NAME_TITLES).next() {
        return NameColumn::Found(column);
    }
    // With any title, the first column with text is a candidate as well. An earlier column may number the rows.
    let has_text =
        |(column, cell): (usize, &str)| !taken.contains(&Some(column)) && !cell.is_empty() && !is_number(cell);
    let first_with_text = body.first().and_then(|row| row.cells().enumerate().position(has_text));
    let candidates = titled(header, &LIKELY_TITLES).chain(first_with_text);
    let candidates: Vec<(usize, Evidence)> =
        candidates.map(|column| (column, evidence(header, body, column))).collect();

    let Some(strongest) = candidates.iter().map(|&(_, evidence)| evidence).max() else { return NameColumn::Missing };
    let best: Vec<usize> = candidates.iter().filter(|(_, it)| *it == strongest).map(|&(column, _)| column).collect();
    let differs = |&&other: &&usize| body.iter().any(|row| row.cell(other) != row.cell(best[0]));
    match best.iter().find(differs) {
        Some(&other) if strongest.has_names => NameColumn::Ambiguous(best[0], other),
        _ => NameColumn::Found(best[0]),
    }
}

fn evidence(header: &Record<'_>, body: &[&Record<'_>], column: usize) -> Evidence {
    let is_direction = |cell: &str| DIRECTIONS.iter().any(|word| word.eq_ignore_ascii_case(cell));
    let cells = body.iter().map(|row| row.cell(column));
    let names: HashSet<&str> = cells.filter(|cell| is_message_name(cell) && !is_direction(cell)).collect();
    let has_responses = titled(header, &RESPONSE_TITLES).any(|it| it == column);
    Evidence {
        has_names: names.len() * 2 > body.len(),
        has_direction: !has_responses && names.iter().any(|name| DIRECTIONS.iter().any(|word| name.ends_with(word))),
        // `request` does not make a column a candidate, because its cells may say `yes` or `no`.
        has_likely_title: titled(header, &LIKELY_TITLES).chain(titled(header, &["request"])).any(|it| it == column),
    }
}
