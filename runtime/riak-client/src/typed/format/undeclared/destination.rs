//! [`has_destination`]: searches a new value for a place to which the program may have moved a struct.
//!
//! The caller accepts the removal of a struct only if there is no such place, because a moved struct would lose the
//! stored fields that its type does not declare.
//!
//! A *destination* is a nested struct or a list element that is new or changed, whatever it looks like:
//!
//! | before the change | after it | has a destination |
//! |--|--|--|
//! | the list `[a, b]` | `[b]` | no |
//! | the list `[a, b]` | `[a, c]` or `[a, a]` | yes |
//! | the nested struct `{"city":"Ulm"}` | `{"city":"Rom"}` | yes |
//! | the outermost struct `{"age":1}` | `{"age":2}` | no, because no nested struct can take its place |
//! | the `HashMap` `{"ada":1}` | `{"ada":2}` | no, because it is no struct, and neither is its value |
//!
//! The type has written all items in this file. `old` has the versions of the item `new` before the change: usually
//! one, several if the program has merged concurrent writes, and none if the item is new.

use super::element_hash::hasher_for;
use super::{Counts, Item, Kind, Part, Prober, probe};

/// Reports whether `new` is or contains a destination.
pub(super) fn has_destination<'v>(prober: &'v Prober<'v>, new: &'v Item<'v>, old: &[&'v Item<'v>]) -> bool {
    let is_unchanged = || old.iter().any(|old| prober.baseline_of(old).is_same(old, new));
    match new.kind {
        Kind::Null | Kind::Scalar => false,
        _ if is_unchanged() => false,
        // The bytes of a member that is encrypted with a nonce are an array too, which has other elements in each
        // write.
        Kind::Array => has_added_element(prober, new, old) && !prober.baseline_of(new).has_nonce(new),
        Kind::Map => may_be_nested_struct(prober, new, old) || has_destination_in_entries(prober, new, old),
    }
}

fn may_be_nested_struct<'v>(prober: &'v Prober<'v>, new: &'v Item<'v>, old: &[&'v Item<'v>]) -> bool {
    if prober.is_outermost(new) {
        return false;
    }
    // A probe needs entries to tell a struct from a `HashMap`. So for `{}`, the map is probed as it was before the
    // change.
    let versions = if new.is_blank() { old } else { &[new] };
    let is_collection = versions.iter().any(|map| probe::is_collection(Part::from_output(prober, map)));
    !is_collection
}

fn has_destination_in_entries<'v>(prober: &'v Prober<'v>, new: &'v Item<'v>, old: &[&'v Item<'v>]) -> bool {
    let old_maps: Vec<_> = old.iter().map(|map| map.entries_by_key()).collect();
    new.entries().any(|entry| {
        let old_values: Vec<_> = old_maps.iter().filter_map(|map| Some(map.get(&entry.key.hash)?.value)).collect();
        has_destination(prober, entry.value, &old_values)
    })
}

/// Reports whether an element occurs more often in the array `new` than in any old version of it.
fn has_added_element<'v>(prober: &'v Prober<'v>, new: &'v Item<'v>, old: &[&'v Item<'v>]) -> bool {
    let element_hash = hasher_for(prober, &mut old.iter().flat_map(|old| old.children()).chain(new.children()));
    let count_elements = |array: &'v Item<'v>| Counts::of(array.children().iter().map(&element_hash));
    let old_counts: Vec<_> = old.iter().filter(|it| it.kind == Kind::Array).map(|it| count_elements(it)).collect();
    let highest_old_count = |element| old_counts.iter().map(|counts| counts.count(element)).max().unwrap_or(0);
    let new_counts = count_elements(new);
    new_counts.hashes().any(|element| new_counts.count(element) > highest_old_count(element))
}
