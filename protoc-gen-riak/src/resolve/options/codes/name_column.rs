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

// The last words of most names of messages. Alone, such a word is the kind of a message, and not its name.
const REQUEST_ENDINGS: [&str; 2] = ["Req", "Request"];
const RESPONSE_ENDINGS: [&str; 3] = ["Resp", "Response", "Reply"];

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
    /// A name ends like that of a request or a response. A response counts only below a likely title, or if the column
    /// also has its request, as with `Ping` and `PingResp`. Otherwise the column may name the response to each message:
    /// the row `1,PingResp,Ping` below `code,Returns,Message` has the code of `Ping`.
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
    let is_direction =
        |cell: &str| REQUEST_ENDINGS.iter().chain(&RESPONSE_ENDINGS).any(|word| word.eq_ignore_ascii_case(cell));
    let cells = body.iter().map(|row| row.cell(column));
    let names: HashSet<&str> = cells.filter(|cell| is_message_name(cell) && !is_direction(cell)).collect();
    // `request` does not make a column a candidate, because its cells may say `yes` or `no`.
    let has_likely_title = titled(header, &LIKELY_TITLES).chain(titled(header, &["request"])).any(|it| it == column);
    let has_request = names.iter().any(|name| without_ending(name, &REQUEST_ENDINGS).is_some());
    let mut response_stems = names.iter().filter_map(|name| without_ending(name, &RESPONSE_ENDINGS));
    Evidence {
        has_names: names.len() * 2 > body.len(),
        has_direction: has_request || response_stems.any(|stem| has_likely_title || names.contains(stem)),
        has_likely_title,
    }
}

/// Returns `None` if the name has none of the endings.
fn without_ending<'n>(name: &'n str, endings: &[&str]) -> Option<&'n str> {
    endings.iter().find_map(|ending| name.strip_suffix(ending))
}
