//! [`is_unchanged`]: compares what a type writes for a part before and after the program's change.
//!
//! Bytes do not tell whether a part has changed, because two equal `HashSet`s or `HashMap`s can have different orders.
//! `[1,2]` equals `[2,1]` if the type reads the array as a set, but not if it is a list or a tuple.
//!
//! | hash | ignores the order of | speed |
//! |--|--|--|
//! | `Item::hash` | maps | computed by the parser |
//! | [`value_hash`] | maps and sets | has to ask the type which arrays are sets |
//! | `Item::unordered_hash` | maps and all arrays | computed by the parser |

use super::{ByHash, Hashes, Item, Kind, Prober, hash};

/// Reports whether two items differ at most in the order of maps and sets.
pub(super) fn is_unchanged<'v>(prober: &Prober<'v>, before: &'v Item<'v>, after: &'v Item<'v>) -> bool {
    // Only if the two hashes disagree is the type asked which arrays are sets.
    before.hash == after.hash
        || (before.unordered_hash == after.unordered_hash && value_hash(prober, before) == value_hash(prober, after))
}

/// Returns a function that gives two of the `items` the same hash if they differ at most in the order of maps and sets.
pub(super) fn hasher_for<'v>(
    prober: &'v Prober<'v>,
    items: &mut dyn Iterator<Item = &'v Item<'v>>,
) -> impl Fn(&'v Item<'v>) -> u64 + use<'v> {
    // Only an item that also occurs in another order needs the slow `value_hash`.
    let (mut first_orders, mut in_several_orders) = (ByHash::default(), Hashes::default());
    for item in items.filter(|item| item.has_arrays) {
        if *first_orders.entry(item.unordered_hash).or_insert(item.hash) != item.hash {
            in_several_orders.insert(item.unordered_hash);
        }
    }
    move |item| if in_several_orders.contains(&item.unordered_hash) { value_hash(prober, item) } else { item.hash }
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
        _ if item.children().len() > 1 && prober.is_set(item) => elements.fold(0, u64::wrapping_add),
        _ => elements.fold(0, |earlier, element| hash((earlier, element))),
    };
    // `unordered_hash` adds the kind and the tags of the container.
    hash((item.unordered_hash, children))
}
