//! [`refuse_moves`]: refuses a write that seems to remove hidden data, but may have edited or moved the part that holds it.
//!
//! *Hidden data* is stored data that the program's type loses, such as an undeclared `zip`. If the program moves an
//! address, the encodings show only that one address is missing, and that another one, without a `zip`, is new. The
//! `zip` would be lost. So a removal is accepted only if the new value has no *destination*: no nested struct or list
//! element that is new or changed.
//!
//! If `{"age":1,"work":{"city":"Ulm","zip":1},"former":[]}` is stored:
//!
//! | new value | destination | result |
//! |--|--|--|
//! | `{"age":2,"work":null,"former":[]}` | none, because only the outermost struct has changed | `zip` is removed with `work` |
//! | `{"age":1,"work":null,"former":[{"city":"Ulm"}]}` | the new element | refused |

use super::destination::has_destination;
use super::{Kind, Part, Patch, Prober, Problem, Scope, Slot, ValueFault, hidden};

/// `root` has the whole new value, and the stored values that it replaces: several if concurrent writes have left
/// *siblings*. `patch` has the stored parts that the new value lacks.
pub(super) fn refuse_moves<'v>(prober: &'v Prober<'v>, root: &Slot<'v>, patch: &Patch<'v>) -> Result<(), ValueFault> {
    let removed = &patch.removed;
    let before_change: Vec<_> = root.sources.iter().filter_map(|sibling| sibling.reencoded).collect();
    let may_have_moved = || has_destination(prober, root.new, &before_change) || has_scalar_destination(patch);
    // These two tests are faster than the search for hidden data, which probes each removed part.
    if !removed.iter().any(|part| part.may_lose_data()) || !may_have_moved() {
        return Ok(());
    }
    // A program may overwrite an unknown variant. `variants.rs` checks that it has not moved one.
    match removed.iter().find_map(|&part| hidden::find(part, Scope::ExceptVariants)) {
        None => Ok(()),
        // The merge of the siblings may have removed the part, so the error must not suggest removing it in a separate
        // update.
        Some(hidden_data) if root.sources.len() > 1 => Err(Problem::REMOVED_IN_MERGE.at(hidden_data)),
        Some(hidden_data) => Err(Problem::MAYBE_MOVED.at(hidden_data)),
    }
}

/// If the type writes a removed struct as a scalar, such as `{"cents":5,"zip":1}` as `5`, any added scalar is a
/// destination too.
fn has_scalar_destination(patch: &Patch<'_>) -> bool {
    let is_written_as_scalar =
        |part: &Part<'_>| part.stored.is_container() && part.reencoded.is_some_and(|it| it.kind == Kind::Scalar);
    patch.removed.iter().any(is_written_as_scalar) && patch.added.iter().any(|item| item.kind == Kind::Scalar)
}
