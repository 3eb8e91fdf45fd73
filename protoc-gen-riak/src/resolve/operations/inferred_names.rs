//! Names an operation that is inferred from a table of message codes, after the row of its request.
//!
//! The name loses its suffix. It also loses its first word, if all requests of the same file begin with that word:
//!
//! | the requests of one file      | their operations     |
//! |-------------------------------|----------------------|
//! | `RpbGetReq`, `RpbListKeysReq` | `Get`, `ListKeys`    |
//! | `RpbGetReq`, `TsGetReq`       | `RpbGet`, `TsGet`    |
//! | `GetReq`, `GetAllReq`         | `Get`, `GetAll`      |
//!
//! In the last example, the common word stays, because nothing would be left of `GetReq`.

use riak_codegen::ident::{snake_case, upper_camel_case};
use riak_codegen::model::Direction;

use super::frames::named_direction;
use crate::lookup::last_part;
use crate::resolve::options::codes::{CodeRow, CodeTable};

/// Returns the name of the operation that sends the message in `row`, which is one of the rows of `table`.
pub(super) fn operation_name(table: &CodeTable, row: &CodeRow) -> String {
    let words = words_of(row);
    let (first_word, rest) = words.split_once('_').unwrap_or((&words, ""));
    let rest = rest.trim_start_matches('_');

    let prefix = format!("{first_word}_");
    let has_prefix_and_more = |other| words_of(other).strip_prefix(&prefix).is_some_and(|more| !more.is_empty());
    let rows_of_file = table.rows.iter().filter(|other| other.file == row.file);
    let mut requests_of_file = rows_of_file.filter(|other| named_direction(&other.name) == Direction::Request);
    let is_first_word_dropped = !rest.is_empty() && requests_of_file.all(has_prefix_and_more);
    upper_camel_case(if is_first_word_dropped { rest } else { &words })
}

/// Returns the name in a row in snake case, without the suffix `Req` or `Msg`: `rpb_list_keys` for `RpbListKeysReq`.
fn words_of(row: &CodeRow) -> String {
    let stem = row.name.strip_suffix("Req").or_else(|| row.name.strip_suffix("Msg"));
    // The message may be in a package, as `shop.GetReq`, or in another message, as `Get.Req`. Both give `Get`.
    let stem = stem.map(|stem| last_part(stem.trim_end_matches('.'))).filter(|stem| !stem.is_empty());
    // `snake_case` escapes a keyword of Rust, as in `r#type`.
    snake_case(stem.unwrap_or(&row.name)).replace("r#", "")
}
