//! [`is_streamed`]: finds out whether the program's type decodes a row of a collection before it reads the next one.
//!
//! A decoder cannot go back in its input. To try several variants, as an `untagged` enum does, a type has to read the whole
//! collection into a buffer first. So if a row is streamed, its type does not depend on the other rows.
//!
//! The test puts a `null` in place of the row. It lets the type read that value once as a whole, and once cut off after the `null`:
//!
//! | type | error for `[null,"junk"]` | error for `[null,` | is streamed |
//! |--|--|--|--|
//! | `Vec<Row>` | `null` is no `Row` | the same | yes |
//! | an `untagged` enum around it | no variant matches | the input ends | no |
//! | `Vec<Option<String>>` | none | the input ends | no, because the test cannot tell |

use super::{JUNK, Level, Recoder, wrap};

/// The row is the child at the last of the `levels`, which lead from the whole value down to that row.
pub(super) fn is_streamed(recoder: &Recoder, levels: &[Level<'_>]) -> bool {
    let Some((level, outer_levels)) = levels.split_last() else { return false };
    let (null, junk) = (level.container.notation().null(), level.container.notation().short_text(JUNK));
    let children = match level.row() {
        [key, _value] => vec![key.bytes, null, &junk, &junk],
        _element => vec![null, &junk],
    };
    let whole = wrap(outer_levels, &level.container.with_children(children));
    let start_of_junk = whole.windows(junk.len()).position(|window| window == junk).unwrap_or(0);
    let error = recoder.error_of(&whole);
    error.is_some() && error == recoder.error_of(&whole[..start_of_junk])
}
