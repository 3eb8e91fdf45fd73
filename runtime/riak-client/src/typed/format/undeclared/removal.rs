//! [`refuse_moves`]: refuses a write that seems to remove hidden data, but may have edited or moved the part that holds it.
//!
//! *Hidden data* is stored data that the program's type loses, such as an undeclared `zip`. If the program moves an address,
//! the encodings show only that one address is missing, and that another one, without a `zip`, is new. Such a new or changed
//! struct or list element is called a *destination*. It need not resemble the removed part, which the program may have
//! edited too. So a removal is accepted only if the write has no destination at all.
//!
//! If `{"work":{"city":"Ulm","zip":1},"former":[]}` is stored:
//!
//! | new value | destination | result |
//! |--|--|--|
//! | `{"work":null,"former":[]}` | none | `zip` is removed with `work` |
//! | `{"work":null,"former":[{"city":"Ulm"}]}` | the new element | refused |

use super::change::{is_unchanged, value_hash};
use super::{Item, Kind, Part, Prober, Problem, Scope, Slot, ValueFault, count, hidden};

/// `root` has the whole new value, and the stored values that it replaces. `removed` are the stored parts that it lacks.
pub(super) fn refuse_moves<'v>(prober: &Prober<'v>, root: &Slot<'v>, removed: &[Part<'v>]) -> Result<(), ValueFault> {
    // Unknown variants are left to `variants.rs`.
    let hidden_data = removed.iter().find_map(|&part| hidden::find(part, Scope::ExceptVariants));
    let originals: Vec<_> = root.sources.iter().filter_map(|sibling| sibling.reencoded).collect();
    // A program cannot split the merge of siblings into two updates, as the text of `MAYBE_MOVED` advises.
    let problem = if root.sources.len() > 1 { Problem::SIBLINGS_DIFFER } else { Problem::MAYBE_MOVED };
    match hidden_data {
        Some(data) if has_destination(prober, root.new, &originals) => Err(problem.at(data)),
        _ => Ok(()),
    }
}

/// Reports whether `new` is or contains a destination. `originals` has the same item before the change, once for each sibling.
fn has_destination<'v>(prober: &Prober<'v>, new: &'v Item<'v>, originals: &[&'v Item<'v>]) -> bool {
    match new.kind {
        Kind::Null | Kind::Scalar => false,
        _ if originals.iter().any(|original| is_unchanged(prober, original, new)) => false,
        // The bytes of a member that is encrypted with a nonce are an array too, which has other elements in each write.
        Kind::Array => has_added_element(prober, new, originals) && !prober.has_nonce(new),
        // A `HashMap` that has become `{}`. The last arm would take it for a struct.
        Kind::Map if new.is_blank() && originals.iter().any(|original| prober.is_collection(original)) => false,
        // The outermost struct or a `HashMap` is no destination itself, but one of its values may be.
        Kind::Map if prober.is_outermost(new) || prober.is_collection(new) => {
            let maps: Vec<_> = originals.iter().map(|original| original.entries_by_key()).collect();
            let values_at = |key| maps.iter().filter_map(|map| Some(map.get(&key)?.value)).collect::<Vec<_>>();
            new.entries().any(|entry| has_destination(prober, entry.value, &values_at(entry.key.hash)))
        }
        // A new or changed struct, such as `"home":{"city":"Ulm"}`, may be the removed one.
        Kind::Map => true,
    }
}

/// Reports whether an element occurs more often in `new` than in each of the `originals`, as `a` does in `[a, a]` for `[a]`.
fn has_added_element<'v>(prober: &Prober<'v>, new: &'v Item<'v>, originals: &[&'v Item<'v>]) -> bool {
    let count_elements =
        |array: &'v Item<'v>| count(array.children().iter().map(|element| value_hash(prober, element)));
    let arrays = originals.iter().filter(|original| original.kind == Kind::Array);
    let original_counts: Vec<_> = arrays.map(|array| count_elements(array)).collect();
    let is_added = |(element, in_new)| original_counts.iter().all(|counts| counts.get(element) < Some(in_new));
    count_elements(new).iter().any(is_added)
}
