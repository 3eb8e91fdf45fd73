//! [`is_unchanged`]: compares what the type writes for a part before (`old`) and after (`new`) the program's change.
//!
//! Bytes do not tell whether a part has changed, because two equal `HashSet`s or `HashMap`s can have different orders.
//! `[1,2]` equals `[2,1]` if the type reads the array as a set, but not if it is a list or a tuple.

use super::{Item, Kind, Prober, hash};

/// Reports whether two items differ at most in the order of maps and sets.
pub(super) fn is_unchanged<'v>(prober: &Prober<'v>, old: &'v Item<'v>, new: &'v Item<'v>) -> bool {
    // `hash` depends on the order of all arrays, and `unordered_hash` on none. Only if they disagree is the type asked.
    old.hash == new.hash
        || (old.unordered_hash == new.unordered_hash && fingerprint(prober, old) == fingerprint(prober, new))
}

/// Returns a hash that ignores the order of maps and sets, but not that of lists and tuples.
pub(super) fn fingerprint<'v>(prober: &Prober<'v>, item: &'v Item<'v>) -> u64 {
    if !item.has_arrays {
        return item.hash;
    }
    let elements = item.children().iter().map(|element| fingerprint(prober, element));
    let entries = item.entries().map(|entry| hash((entry.key.hash, fingerprint(prober, entry.value))));
    // A sum is the same in any order, and a chain of hashes is not.
    let content = match item.kind {
        Kind::Map => entries.fold(0, u64::wrapping_add),
        _ if item.children().len() > 1 && prober.is_set(item) => elements.fold(0, u64::wrapping_add),
        _ => elements.fold(0, |earlier, element| hash((earlier, element))),
    };
    hash((item.unordered_hash, content))
}
