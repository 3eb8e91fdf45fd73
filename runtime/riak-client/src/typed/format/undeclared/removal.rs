//! [`refuse_moves`]: refuses a write that seems to remove hidden data, but may have edited or moved the part that holds it.
//!
//! *Hidden data* is stored data that the program's type loses, such as an undeclared `zip`. If the program moves an address,
//! the encodings show only that one address is missing, and that another one, without a `zip`, is new. So each new or changed
//! nested struct or list element is a possible *destination*, whatever it looks like. A removal is accepted only if the write
//! has no destination at all.
//!
//! If `{"age":1,"work":{"city":"Ulm","zip":1},"former":[]}` is stored:
//!
//! | new value | destination | result |
//! |--|--|--|
//! | `{"age":2,"work":null,"former":[]}` | none, because only the outermost struct has changed | `zip` is removed with `work` |
//! | `{"age":1,"work":null,"former":[{"city":"Ulm"}]}` | the new element | refused |

use super::element_hash::hasher_for;
use super::{Counts, Item, Kind, Part, Prober, Problem, Scope, Slot, ValueFault, hidden, probe};

/// `root` has the whole new value, and the stored values that it replaces: several if concurrent writes have left *siblings*.
/// `removed` are the stored parts that the new value lacks.
pub(super) fn refuse_moves<'v>(
    prober: &'v Prober<'v>,
    root: &Slot<'v>,
    removed: &[Part<'v>],
) -> Result<(), ValueFault> {
    let old_items: Vec<_> = root.sources.iter().filter_map(|sibling| sibling.reencoded).collect();
    // The search for hidden data comes last, because it probes each removed part.
    if !removed.iter().any(|part| part.may_lose_data()) || !has_destination(prober, root.new, &old_items) {
        return Ok(());
    }
    // Unknown variants are left to `variants.rs`.
    let hidden_data = removed.iter().find_map(|&part| hidden::find(part, Scope::ExceptVariants));
    // With siblings, the merge may have removed the part. The advice of `MAYBE_MOVED`, a separate update, would not help then.
    let problem = if root.sources.len() > 1 { Problem::SIBLINGS_DIFFER } else { Problem::MAYBE_MOVED };
    hidden_data.map_or(Ok(()), |data| Err(problem.at(data)))
}

/// Reports whether `new` is or contains a destination. `old_items` has the same item before the change, once for each sibling.
///
/// | old item | `new` | has a destination |
/// |--|--|--|
/// | the list `[a, b]` | `[b]` | no |
/// | the list `[a, b]` | `[a, c]` | yes |
/// | the nested struct `{"city":"Ulm"}` | `{"city":"Rom"}` | yes |
/// | the `HashMap` `{"ada":1}` | `{"ada":2}` | no: it is a collection, and a number is no destination |
fn has_destination<'v>(prober: &'v Prober<'v>, new: &'v Item<'v>, old_items: &[&'v Item<'v>]) -> bool {
    if !new.is_container() || old_items.iter().any(|old| prober.baseline_of(old).is_same(old, new)) {
        false
    } else if new.kind == Kind::Array {
        // The bytes of a member that is encrypted with a nonce are an array too, which has other elements in each write.
        has_added_element(prober, new, old_items) && !prober.baseline_of(new).has_nonce(new)
    } else {
        is_nested_struct(prober, new, old_items) || has_destination_in_entries(prober, new, old_items)
    }
}

/// Reports whether the changed map `new` is a nested struct, which is a destination. A collection such as a `HashMap` is none,
/// because it has no undeclared fields of its own.
fn is_nested_struct<'v>(prober: &'v Prober<'v>, new: &'v Item<'v>, old_items: &[&'v Item<'v>]) -> bool {
    // A probe needs entries to tell a struct from a collection. So for `{}`, the map is probed as it was before the change.
    let maps = if new.is_blank() { old_items } else { &[new] };
    !prober.is_outermost(new) && !maps.iter().any(|map| probe::is_collection(Part::from_output(prober, map)))
}

fn has_destination_in_entries<'v>(prober: &'v Prober<'v>, new: &'v Item<'v>, old_items: &[&'v Item<'v>]) -> bool {
    let old_maps: Vec<_> = old_items.iter().map(|old| old.entries_by_key()).collect();
    new.entries().any(|entry| {
        let old_entries = old_maps.iter().filter_map(|map| map.get(&entry.key.hash));
        has_destination(prober, entry.value, &old_entries.map(|it| it.value).collect::<Vec<_>>())
    })
}

/// Reports whether an element occurs more often in `new` than in each of the `old_items`, as `a` does in `[a, a]` for `[a]`.
fn has_added_element<'v>(prober: &'v Prober<'v>, new: &'v Item<'v>, old_items: &[&'v Item<'v>]) -> bool {
    let hash = hasher_for(prober, &mut old_items.iter().flat_map(|old| old.children()).chain(new.children()));
    let count_elements = |array: &'v Item<'v>| Counts::of(array.children().iter().map(&hash));
    let before: Vec<_> = old_items.iter().filter(|it| it.kind == Kind::Array).map(|it| count_elements(it)).collect();
    let after = count_elements(new);
    after.hashes().any(|element| before.iter().all(|before| before.count(element) < after.count(element)))
}
