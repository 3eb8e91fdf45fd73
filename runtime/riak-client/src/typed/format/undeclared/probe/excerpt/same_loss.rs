//! [`has_same_loss`]: checks that the program's type keeps no data in an excerpt that it loses in the whole value.
//!
//! An *excerpt* is a copy of a large stored value that lacks most list elements. The *output* for either of the two is what the
//! type writes after reading it. The outputs are compared at the stored part that is to be probed:
//!
//! | stored part | output for the whole value | output for the excerpt | same loss |
//! |--|--|--|--|
//! | `"10:00.000"` | `"10:00"` | `"10:00"` | yes |
//! | `"Paid"` | `"Other"` | `"Paid"` | no: the type has read the excerpt as another type |
//!
//! Some parts have no item of their own in the output. For those, the container around the part is compared:
//!
//! | stored part | output for the whole value | output for the excerpt | same loss |
//! |--|--|--|--|
//! | the `zip` of `{"id":1,"zip":2}` | `{"id":1}` | `{"id":1}` | yes |
//! | the `zip` of `{"id":1,"zip":2}` | `{"id":1}` | `{"id":1,"zip":2}` | no |
//! | the `"b"` of the set `["b","a"]` | `["A","B"]` | `["B"]` | yes |

use super::{Baseline, Item, Level, OutputIndex, Part, Step};

/// `levels` are the containers that the `excerpt` has reduced, from the outermost one down towards `part`.
pub(super) fn has_same_loss(
    part: Part<'_>,
    excerpt: &Baseline<'_>,
    levels: &[Level<'_>],
    index: &mut OutputIndex,
) -> bool {
    let in_whole = part.reencoded.unwrap_or(part.reencoded_ancestor);
    let path_in_whole = part.prober.root_of(in_whole).path_to(in_whole);
    let Some(in_excerpt) = excerpt.output.at(&path_in_excerpt(path_in_whole, levels)) else { return false };
    // A member that is encrypted with a nonce differs in each output, and so cannot be compared.
    let is_exempt = |item: &Item<'_>| excerpt.varies(item);
    in_excerpt.unordered_hash == in_whole.unordered_hash || index.includes(in_whole, in_excerpt, &is_exempt)
}

/// Turns `rows[57].n` into `rows[0].n`, because the excerpt has only that row.
///
/// The `path` is in the output, and the `levels` are in the stored value. They still correspond step by step, because a stored item
/// is only ever paired with a reencoded one at the same depth, and with the same index.
fn path_in_excerpt<'v>(mut path: Vec<Step<'v>>, levels: &[Level<'_>]) -> Vec<Step<'v>> {
    for (step, level) in path.iter_mut().zip(levels) {
        if let Step::Index(index) = step {
            *index = level.reduced_position();
        }
    }
    path
}
