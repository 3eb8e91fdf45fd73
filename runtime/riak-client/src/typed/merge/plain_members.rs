//! The merges `max`, `immutable` and `keep_plain`, which members select with an attribute.
//!
//! The first two store no stamps. Without a stamp, a merge cannot tell which sibling has changed a value. So a write refuses each change that the merge would
//! undo. For a stored 5:
//!
//! | the update sets | `merge = max` | `merge = immutable` |
//! |--|--|--|
//! | 7 | is stored | is refused |
//! | 3 | is refused, because a concurrent write would restore the 5 | is refused |

use super::{MergeMember, Recording, Walk, WriteKind};
use crate::typed::ValueFault;

/// Keeps the greater value, as `#[riak(merge = max)]` does.
///
/// That attribute also refuses an update that lowers the value. To allow it, for example to clear a field before you remove
/// it, name this function by its path: `#[riak(merge = riak_client::typed::merge::max)]`. A concurrent write can then restore
/// the greater value.
pub fn max<T: Ord>(newer: &mut T, older: T) {
    if older > *newer {
        *newer = older;
    }
}

/// Walks a member with `#[riak(merge = max)]`, and fails if it is less than its stored value. A fallback may be lowered, because
/// it is not stored.
#[doc(hidden)]
pub fn refuse_decrease<T: Ord>(value: &mut T, baseline: Option<&T>, walk: Walk) -> Result<(), ValueFault> {
    let reason = "not stored, since the member is less than the stored value, which `merge = max` would restore: assign \
                  `new.max(old)`, or to lower it or give it a default that varies, make it a `Latest` with `#[riak(merge)]`";
    let is_stored = matches!(walk, Walk::RecordChanges(Recording { kind: WriteKind::Update, .. }));
    walk.refuse_if(|| is_stored && baseline.is_some_and(|stored| *value < *stored), reason)
}

/// Merges a member with `#[riak(merge = immutable)]`. Siblings differ in it only if they have begun differently.
#[doc(hidden)]
pub fn keep_newer<T>(_newer: &mut T, _older: T) {}

/// Walks a member with `#[riak(merge = immutable)]`, and fails if it has changed.
#[doc(hidden)]
pub fn refuse_change<T: PartialEq>(value: &mut T, baseline: Option<&T>, walk: Walk) -> Result<(), ValueFault> {
    let reason = "not stored, since the member has changed, but has `merge = immutable`: to change it, or to give it a \
                  default that varies, such as the present time, make it a `Latest` with `#[riak(merge)]`";
    refuse_nan(value, walk)?;
    walk.refuse_if(|| baseline.is_some_and(|baseline| baseline != value), reason)
}

/// Fails if a write has a value with a NaN, because no comparison would show whether that value has changed.
pub(super) fn refuse_nan(value: &impl PartialEq, walk: Walk) -> Result<(), ValueFault> {
    let reason = "not stored, since the member contains a NaN, which `merge = immutable` and `merge = grow_only` cannot \
                  compare: make the member a `Latest` or a `MergeMap` with `#[riak(merge)]`, or write `None` for a NaN, \
                  and `replace` an object that has one";
    let is_write = !matches!(walk, Walk::MarkStart(_));
    if is_write && has_nan(value) { Err(ValueFault::new(reason)) } else { Ok(()) }
}

/// Reports whether a value contains a NaN, and so is not even equal to itself.
#[expect(clippy::eq_op)]
pub(super) fn has_nan<T: PartialEq>(value: &T) -> bool {
    value != value
}

/// Walks a member with `#[riak(merge = keep_plain)]`, which gets stamps only where it has some.
#[doc(hidden)]
pub fn keep_plain<T: MergeMember>(value: &mut T, other: Option<&T>, mut walk: Walk) -> Result<(), ValueFault> {
    if let Walk::RecordChanges(recording) = &mut walk {
        recording.keeps_plain = true;
    }
    value.walk(other, walk)
}
