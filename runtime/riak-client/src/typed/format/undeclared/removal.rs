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
    let hidden_in = |&part: &Part<'v>| hidden::find(prober, part, Scope::WithoutVariants);
    let Some(hidden) = removed.iter().find_map(hidden_in) else { return Ok(()) };
    let is_scalar = |part: &&Part<'v>| part.old.is_some_and(|old| !old.is_container());
    let search = Search { prober, is_scalar_removed: removed.iter().filter(is_scalar).find_map(hidden_in).is_some() };
    let olds: Vec<_> = root.sources.iter().filter_map(|sibling| sibling.old).collect();
    if search.has_destination(root.new, &olds) { Err(Problem::MAYBE_MOVED.at(prober, hidden)) } else { Ok(()) }
}

struct Search<'s, 'v> {
    prober: &'s Prober<'v>,
    /// Whether the type writes a removed part with hidden data as a scalar. Otherwise, no scalar is a destination.
    is_scalar_removed: bool,
}

impl<'v> Search<'_, 'v> {
    /// `olds` are what the type wrote in the place of `new` before the change, for each sibling.
    fn has_destination(&self, new: &'v Item<'v>, olds: &[&'v Item<'v>]) -> bool {
        if !new.is_container() || olds.iter().any(|old| is_unchanged(self.prober, old, new)) {
            return false;
        }
        if new.kind == Kind::Array {
            let olds: Vec<_> = olds.iter().filter(|old| old.kind == Kind::Array).map(|old| self.count(old)).collect();
            // An element is added if the new array has it more often than each sibling has.
            return self.count(new).iter().any(|(hash, count)| olds.iter().all(|old| old.get(hash) < Some(count)));
        }
        let olds: Vec<_> = olds.iter().map(|old| old.entries_by_key()).collect();
        let olds_at = |key: u64| olds.iter().filter_map(|old| Some(old.get(&key)?.value)).collect::<Vec<_>>();
        self.prober.is_nested_struct(new)
            || new.entries().any(|entry| self.has_destination(entry.value, &olds_at(entry.key.hash)))
    }

    /// Returns how often an array has each element that could be a destination, by the hash of that element.
    fn count(&self, array: &'v Item<'v>) -> ByHash<usize> {
        let mut counts = ByHash::default();
        for element in array.children().iter().filter(|element| self.is_scalar_removed || element.is_container()) {
            *counts.entry(fingerprint(self.prober, element)).or_default() += 1;
        }
        counts
    }
}
