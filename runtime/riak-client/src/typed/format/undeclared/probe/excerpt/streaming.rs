//! [`holds_for_whole_value`]: checks that a row of a collection has the same Rust type, whether or not the other rows are present.
//!
//! A decoder cannot go back in its input. To try several variants, as an `untagged` enum does, a type has to read the
//! whole collection into a buffer first. So the type of a row is fixed if the row is *streamed*: decoded before the
//! next one is read.
//!
//! The test replaces the row by `null`, and appends a junk row. If the error is the same when the input ends before
//! that junk, the type has refused the `null` without reading on:
//!
//! | type | error for `[null,"junk"]` | error for `[null,` | is streamed |
//! |--|--|--|--|
//! | `Vec<Row>` | `null` is no `Row` | the same | yes |
//! | an `untagged` enum around it | no variant matches | the input ends | no |
//! | `Vec<Option<String>>` | none | the input ends | no, because the test cannot tell |
//!
//! For a row of a map, the inputs are `{"key":null,"junk":"junk"}` and `{"key":null,`.

use super::{Effect, Item, JUNK, Level, Recoder, wrap};

/// The caller has edited `item` in a copy of the value that has only one row, and has observed `effect`. Reports
/// whether the edit is sure to have the same effect with all rows. `levels` are the containers from the whole value
/// down to that row.
pub(super) fn holds_for_whole_value(effect: Effect, item: &Item<'_>, levels: &[Level<'_>], recoder: &Recoder) -> bool {
    // A container in a written value is edited only to tell a struct from a collection. That depends on the Rust type
    // of the row alone, and so does whether an edit is refused. But whether a scalar is ignored can depend on the other
    // rows, as in a conversion that reads only the currency of the first row.
    let depends_only_on_type = effect == Effect::Refused || item.is_container();
    depends_only_on_type && is_streamed(recoder, levels)
}

fn is_streamed(recoder: &Recoder, levels: &[Level<'_>]) -> bool {
    let Some((level, outer_levels)) = levels.split_last() else { return false };
    let notation = level.container.notation();
    let (null, junk) = (notation.null(), notation.short_text(JUNK));
    let children = match level.row() {
        [key, _value] => vec![key.bytes, null, &junk, &junk],
        _element => vec![null, &junk],
    };
    let complete = wrap(outer_levels, &level.container.with_children(children));
    // No stored value is expected to have the junk text, so this finds the appended one.
    let Some(start_of_junk) = complete.windows(junk.len()).position(|window| window == junk) else { return false };
    let error = recoder.error_of(&complete);
    error.is_some() && error == recoder.error_of(&complete[..start_of_junk])
}
