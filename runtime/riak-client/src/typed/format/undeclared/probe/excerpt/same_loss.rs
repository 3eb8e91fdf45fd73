//! [`loses_as_much`]: checks that the data which the program's type loses in the whole value is also lost in an excerpt.
//!
//! An *excerpt* is a copy of a large stored value that lacks most list elements. The *output* for either of the two is what the
//! type writes after reading it. The outputs are compared at the stored part that is to be probed:
//!
//! | stored part | output for the whole value | output for the excerpt | loses as much |
//! |--|--|--|--|
//! | `"10:00.000"` | `"10:00"` | `"10:00"` | yes |
//! | `"Paid"` | `"Other"` | `"Paid"` | no: the type has read the excerpt as another type |
//!
//! Some parts have no item of their own in the output. For those, the container around the part is compared:
//!
//! | stored part | output for the whole value | output for the excerpt | loses as much |
//! |--|--|--|--|
//! | the `zip` of `{"id":1,"zip":2}` | `{"id":1}` | `{"id":1}` | yes |
//! | the `zip` of `{"id":1,"zip":2}` | `{"id":1}` | `{"id":1,"zip":2}` | no |
//! | the `"b"` of the set `["b","a"]` | `["A","B"]` | `["B"]` | yes |

use super::{Baseline, Item, Level, OutputIndex, Part, Step};

/// `levels` are the containers that the `excerpt` has reduced, from the outermost one down towards `part`.
pub(super) fn loses_as_much(
    part: Part<'_>,
    excerpt: &Baseline<'_>,
    levels: &[Level<'_>],
    index: &mut OutputIndex,
) -> bool {
    let whole_output = part.reencoded.unwrap_or(part.reencoded_ancestor);
    let path = part.prober.root_of(whole_output).path_to(whole_output);
    let Some(excerpt_output) = excerpt.output.at(&with_reduced_indexes(path, levels)) else { return false };
    // A member that is encrypted with a nonce differs in each output, and so cannot be compared.
    let is_exempt = |item: &Item<'_>| excerpt.varies(item);
    excerpt_output.unordered_hash == whole_output.unordered_hash
        || index.includes(whole_output, excerpt_output, &is_exempt)
}

/// Turns `rows[57].n` into `rows[0].n`, because the excerpt has only that row.
///
/// The `path` is from the output, and the `levels` are from the stored value. They have the same depths and indexes, because a part
/// has no reencoded item if the type moves it.
fn with_reduced_indexes<'v>(mut path: Vec<Step<'v>>, levels: &[Level<'_>]) -> Vec<Step<'v>> {
    for (step, level) in path.iter_mut().zip(levels) {
        if let Step::Index(index) = step {
            *index = level.reduced_position();
        }
    }
    path
}
