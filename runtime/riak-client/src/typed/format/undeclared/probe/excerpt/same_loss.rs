//! [`has_same_loss`]: checks that the data which the program's type loses in the whole value is also lost in an excerpt.
//!
//! An *excerpt* is a copy of a large stored value that lacks most list elements. The *output* for either of the two is
//! what the type writes after reading it. The outputs are compared at the stored part that is to be probed:
//!
//! | stored part | output for the whole value | output for the excerpt | has the same loss |
//! |--|--|--|--|
//! | `"10:00.000"` | `"10:00"` | `"10:00"` | yes |
//! | `"Paid"` | `"Other"` | `"Paid"` | no: the type has read the excerpt as another type |
//!
//! Some parts have no item of their own in the output. For those, the container around the part is compared:
//!
//! | stored part | output for the whole value | output for the excerpt | has the same loss |
//! |--|--|--|--|
//! | the `zip` of `{"id":1,"zip":2}` | `{"id":1}` | `{"id":1}` | yes |
//! | the `zip` of `{"id":1,"zip":2}` | `{"id":1}` | `{"id":1,"zip":2}` | no |
//! | the `2.50` of the set `[2.50,1]` | `[1,2.5]` | `[2.5]` | yes |

use super::{Baseline, Item, OutputIndex, Step};

/// `in_whole_output` is the item from the second column. The item from the third column is at `path` in the output for
/// the `excerpt`. Reports whether the former includes the latter.
pub(super) fn has_same_loss(
    in_whole_output: &Item<'_>,
    excerpt: &Baseline<'_>,
    path: &[Step<'_>],
    index: &mut OutputIndex,
) -> bool {
    let Some(in_excerpt_output) = excerpt.output.at(path) else { return false };
    in_excerpt_output.unordered_hash == in_whole_output.unordered_hash
        || index.includes(in_whole_output, in_excerpt_output, excerpt)
}
