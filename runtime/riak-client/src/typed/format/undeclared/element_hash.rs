//! [`hasher_for`]: gives the equal elements of lists the same hash, even if they contain `HashSet`s.
//!
//! Two equal `HashSet`s can have different orders. So `[1,2]` equals `[2,1]` if the program's type reads the array as a
//! set, but not if it is a list or a tuple.
//!
//! | hash | ignores the order of | speed |
//! |--|--|--|
//! | `Item::hash` | maps | computed by the parser |
//! | [`value_hash`] | maps and sets | has to ask the type which arrays are sets |
//! | `Item::unordered_hash` | maps and all arrays | computed by the parser |

use super::{ByHash, Item, Kind, Prober, hash};

/// Returns a function that hashes the `items`, and no others. Two of them get the same hash if they differ at most in
/// the order of maps and sets. The items must be from the type's own encodings, because only those show which arrays
/// are sets.
pub(super) fn hasher_for<'v>(
    prober: &'v Prober<'v>,
    items: &mut dyn Iterator<Item = &'v Item<'v>>,
) -> impl Fn(&'v Item<'v>) -> u64 + use<'v> {
    // Equal items have the same `unordered_hash`, and so are in the same group.
    let mut first_of_group = ByHash::default();
    for item in items.filter(|item| item.has_arrays) {
        first_of_group.entry(item.unordered_hash).or_insert(item);
    }
    // If two items are equal, either both or neither equal the first of their group. So they get their hashes from the
    // same arm. For the lists `[1,2]`, `[2,1]` and `[2,1]`, the first gets its own hash, and the others `value_hash`.
    move |item| match first_of_group.get(&item.unordered_hash) {
        // The item has no array, and so no set.
        None => item.hash,
        // The usual case, which avoids the slow `value_hash`.
        Some(first) if prober.baseline_of(first).is_same(first, item) => first.hash,
        Some(_) => value_hash(prober, item),
    }
}

/// Returns a hash that ignores the order of maps and sets, but not that of lists and tuples.
fn value_hash<'v>(prober: &Prober<'v>, item: &'v Item<'v>) -> u64 {
    if !item.has_arrays {
        return item.hash;
    }
    let elements = item.children().iter().map(|element| value_hash(prober, element));
    let entries = item.entries().map(|entry| hash((entry.key.hash, value_hash(prober, entry.value))));
    // A sum is the same in any order, and a chain of hashes is not.
    let children = match item.kind {
        Kind::Map => entries.fold(0, u64::wrapping_add),
        _ if item.children().len() > 1 && prober.baseline_of(item).is_set(item) => elements.fold(0, u64::wrapping_add),
        _ => elements.fold(0, |earlier, element| hash((earlier, element))),
    };
    // Without `unordered_hash`, `[]` would equal `{}`, and CBOR tags would be ignored.
    hash((item.unordered_hash, children))
}
