//! [`loses_no_less`]: checks that the data which the program's type loses in the whole value is also lost in an excerpt.
//!
//! An *excerpt* is a copy of a large stored value that lacks most list elements. The *output* for either of the two is
//! what the type writes after reading it. The outputs are compared at the stored part that is to be probed:
//!
//! | stored part | output for the whole value | output for the excerpt | the excerpt loses no less |
//! |--|--|--|--|
//! | `"10:00.000"` | `"10:00"` | `"10:00"` | yes |
//! | `"Paid"` | `"Other"` | `"Paid"` | no: the type has read the excerpt as another type |
//!
//! Some parts have no item of their own in the output. For those, the container around the part is compared:
//!
//! | stored part | output for the whole value | output for the excerpt | the excerpt loses no less |
//! |--|--|--|--|
//! | the `zip` of `{"id":1,"zip":2}` | `{"id":1}` | `{"id":1}` | yes |
//! | the `zip` of `{"id":1,"zip":2}` | `{"id":1}` | `{"id":1,"zip":2}` | no |
//! | the `2.50` of the set `[2.50,1]` | `[1,2.5]` | `[2.5]` | yes |

use super::{Baseline, Item, OutputIndex, Step};

/// The type writes the part as `in_whole_output` if it reads the whole value, and as the item at `path` if it reads the
/// `excerpt`. Reports whether each key and value of the latter is also in the former.
pub(super) fn loses_no_less(
    in_whole_output: &Item<'_>,
    excerpt: &Baseline<'_>,
    path: &[Step<'_>],
    index: &mut OutputIndex,
) -> bool {
    let Some(in_excerpt_output) = excerpt.output.at(path) else { return false };
    in_excerpt_output.unordered_hash == in_whole_output.unordered_hash
        || index.includes(in_whole_output, in_excerpt_output, excerpt)
}
