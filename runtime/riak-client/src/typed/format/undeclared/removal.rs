//! [`refuse_moves`]: refuses a write that seems to remove hidden data, but may have edited or moved the part that holds it.
//!
//! Encodings do not tell a removal and an addition from a move. So a removal is certain only if the new value has no
//! *destination*: a nested struct or a list element that no sibling has in that place.
//!
//! If `{"work":{"city":"Ulm","zip":1},"former":[]}` is stored, and the type does not declare `zip`:
//!
//! | new value | destination | result |
//! |--|--|--|
//! | `{"work":null,"former":[]}` | none | `zip` is removed with `work` |
//! | `{"work":null,"former":[{"city":"Ulm"}]}` | the new element | refused |

use super::change::{fingerprint, is_unchanged};
use super::hidden::{self, Scope};
use super::{ByHash, Item, Kind, Part, Prober, Problem, Slot, ValueFault};

/// `root` is the whole new value with its siblings, and `removed` are the stored parts that its write would lack.
pub(super) fn refuse_moves<'v>(prober: &Prober<'v>, root: &Slot<'v>, removed: &[Part<'v>]) -> Result<(), ValueFault> {
    let hidden = removed.iter().find_map(|&part| hidden::find(prober, part, Scope::WithoutVariants));
    let olds: Vec<_> = root.sources.iter().filter_map(|sibling| sibling.old).collect();
    match hidden {
        Some(hidden) if has_destination(prober, root.new, &olds) => Err(Problem::MAYBE_MOVED.at(prober, hidden)),
        _ => Ok(()),
    }
}

/// `olds` are what the type wrote in the place of `new` before the change, for each sibling.
fn has_destination<'v>(prober: &Prober<'v>, new: &'v Item<'v>, olds: &[&'v Item<'v>]) -> bool {
    if !new.is_container() || olds.iter().any(|old| is_unchanged(prober, old, new)) {
        return false;
    }
    if new.kind == Kind::Array {
        let olds: Vec<_> = olds.iter().filter(|old| old.kind == Kind::Array).map(|old| count(prober, old)).collect();
        // An element is added if the new array has it more often than each sibling has.
        let is_added = |(hash, count)| olds.iter().all(|old| old.get(hash) < Some(count));
        // The bytes of a member that is encrypted with a nonce differ in each write, but are no elements.
        return count(prober, new).iter().any(is_added) && !prober.is_nonce(new, new);
    }
    // An empty map cannot be told from a struct, but what it was before can.
    if new.is_blank() && olds.iter().any(|old| prober.is_collection(old)) {
        return false;
    }
    let olds: Vec<_> = olds.iter().map(|old| old.entries_by_key()).collect();
    let olds_at = |key: u64| olds.iter().filter_map(|old| Some(old.get(&key)?.value)).collect::<Vec<_>>();
    prober.is_nested_struct(new) || new.entries().any(|it| has_destination(prober, it.value, &olds_at(it.key.hash)))
}

/// Returns how often an array has each element, by the hash of that element.
fn count<'v>(prober: &Prober<'v>, array: &'v Item<'v>) -> ByHash<usize> {
    let mut counts = ByHash::default();
    for element in array.children() {
        *counts.entry(fingerprint(prober, element)).or_default() += 1;
    }
    counts
}
