//! [`keeps_order`]: finds out whether the program's type writes the elements of an array in their stored order.
//!
//! If it does, the stored and the written element at each index belong together. The test exchanges two stored
//! elements, lets the type read and write the array, and looks at the [`Effect`] on what it writes:
//!
//! | type | effect of the swap | keeps the order |
//! |--|--|--|
//! | a tuple of different types | `Refused` | yes |
//! | `BTreeSet`, `HashSet` | `Ignored` | no |
//! | `Vec`, `IndexSet`, any other tuple | `Changed` | yes |
//! | a `Vec` that the type reverses, or sorts by a key that is equal in the two elements | `Changed` | no |

use super::{Edit, Effect, Item, Part, effect_of, is_collection};

/// `written` has the elements that the type writes for the stored `array`. Both have the same length, which is not 0.
pub(crate) fn keeps_order<'v>(array: Part<'v>, written: &'v [Item<'v>]) -> bool {
    let (stored, baseline) = (array.stored.children(), array.prober.baseline_of(array.stored));
    let others = || 1..stored.len();
    let differs_in_stored = |index: usize| stored[index].hash != stored[0].hash;
    let differs_in_written = |index: usize| !baseline.is_same(&written[0], &written[index]);

    // Among equal elements, any order is right.
    if !others().any(differs_in_stored) || !others().any(differs_in_written) {
        return true;
    }
    // A swap shows only with an element that differs from the first one in both arrays. If there is none, then the
    // different elements are at other indexes in the two, so the type has moved them.
    let Some(index) = others().find(|&index| differs_in_stored(index) && differs_in_written(index)) else {
        return false;
    };
    match effect_of(array, Edit::SwapElements(index)) {
        Effect::Refused => true,
        Effect::Ignored => false,
        Effect::Changed => !is_rearranged_list(array),
    }
}

/// Reports whether an array is in the last row of the table. Two more probes each make an edit to the stored array, and
/// undo it in the written one. That cancels out for a list that keeps its order:
///
/// | edit | does not cancel out if the type |
/// |--|--|
/// | `RepeatFirstElement`, which appends an element | reverses or rotates the list |
/// | `ReverseTwice`, which reverses the list | sorts it |
///
/// The edits can also change a tuple, whose elements have different types. So the array has to be a collection too.
fn is_rearranged_list(array: Part<'_>) -> bool {
    let has_effect = |edit| effect_of(array, edit) == Effect::Changed;
    // For two elements, the swap was a reversal already.
    let is_sorted = || array.stored.child_count() > 2 && has_effect(Edit::ReverseTwice);
    (has_effect(Edit::RepeatFirstElement) || is_sorted()) && is_collection(array)
}
