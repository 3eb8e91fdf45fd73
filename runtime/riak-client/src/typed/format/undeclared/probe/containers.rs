//! Questions about how the program's type reads a stored array or map.
//!
//! Each question makes an [`Edit`] to the stored item of a [`Part`], lets the type read and write the result, and looks at the
//! [`Effect`]. Some containers are neither a collection nor a struct: a tuple, an empty container, or a struct whose errors
//! are caught, as in an `untagged` enum that falls back to a `Value`.

use super::{Edit, Effect, Item, Kind, Part, effect_of};

/// Reports whether a container is a list, a set or a map in Rust.
///
/// | container | is a collection if the type |
/// |--|--|
/// | `[1,2]` | reads `[1,2,1]`, and writes something else for `[]` |
/// | `{"a":1}` | writes one entry for `{"a":1,"a":1}`, and does not ignore an unknown key |
pub(crate) fn is_collection(container: Part<'_>) -> bool {
    let effect = |edit| effect_of(container, edit);
    match container.stored.kind {
        _ if container.stored.child_count() == 0 => false,
        Kind::Array => {
            effect(Edit::RepeatFirstElement).is_accepted() && effect(Edit::RemoveChildren) == Effect::Changed
        }
        // A struct that is read from a `Value` accepts repeated keys too, but ignores an unknown key.
        _ => effect(Edit::RepeatChildren) == Effect::Ignored && effect(Edit::AddUnknownKey) != Effect::Ignored,
    }
}

/// Reports whether a container is a struct in Rust, which refuses `{"a":1,"a":1}`.
pub(crate) fn is_struct(container: Part<'_>) -> bool {
    container.stored.kind == Kind::Map && effect_of(container, Edit::RepeatChildren) == Effect::Refused
}

/// Reports whether the type writes the elements of an array in their stored order. `written` has as many elements as the
/// stored array.
///
/// | type | for `[2,1]` in place of `[1,2]`, it writes | keeps the order |
/// |--|--|--|
/// | `Vec`, `IndexSet`, a tuple | `[2,1]`, or it fails | yes |
/// | `BTreeSet`, a `Vec` that is sorted when it is read | `[1,2]` | no |
/// | `HashSet` | either order, as it does without the edit | no |
pub(crate) fn keeps_order<'v>(array: Part<'v>, written: &'v [Item<'v>]) -> bool {
    let stored = array.stored.children();
    let differs_in_stored = |&index: &usize| stored[index].hash != stored[0].hash;
    let differs_in_written =
        |&index: &usize| !array.prober.baseline_of(array.stored).is_same(&written[0], &written[index]);
    let others = || 1..stored.len();
    match others().filter(differs_in_stored).find(differs_in_written) {
        Some(index) => effect_of(array, Edit::SwapElements(index)) != Effect::Ignored,
        // If the elements of either array are all equal, any order pairs them correctly.
        None => others().find(differs_in_stored).is_none() || others().find(differs_in_written).is_none(),
    }
}
