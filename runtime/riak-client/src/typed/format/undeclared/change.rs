//! Decides whether and how the program has changed a part, by comparing its old form with its new form.
//!
//! Bytes do not tell whether a part has changed, because two equal `HashSet`s or `HashMap`s can have different orders.
//! `[1,2]` equals `[2,1]` if the type reads the array as a set, but not if it is a list or a tuple.

use super::probe::Prober;
use crate::typed::format::item::{Item, Kind, hash};

/// Reports whether two items differ at most in the order of maps and sets.
pub(super) fn is_unchanged<'v>(prober: &Prober<'v>, old: &'v Item<'v>, new: &'v Item<'v>) -> bool {
    old.hash == new.hash
        || (old.unordered_hash == new.unordered_hash && fingerprint(prober, old) == fingerprint(prober, new))
}

/// Returns a hash that ignores the order of maps and sets.
pub(super) fn fingerprint<'v>(prober: &Prober<'v>, item: &'v Item<'v>) -> u64 {
    if !item.has_arrays {
        return item.hash;
    }
    let elements = item.children().iter().map(|element| fingerprint(prober, element));
    let entries = item.entries().map(|entry| hash((entry.key.hash, fingerprint(prober, entry.value))));
    let content = match item.kind {
        Kind::Map => entries.fold(0, u64::wrapping_add),
        _ if item.children().len() > 1 && prober.is_set(item) => elements.fold(0, u64::wrapping_add),
        _ => elements.fold(0, |earlier, element| hash((earlier, element))),
    };
    hash((item.unordered_hash, content))
}

/// Reports whether a field has changed outside of its lists, sets and maps. A form lacks a field that it skips.
///
/// `{"name":"a","tags":[1]}` is edited by another name, but not by another tag.
pub(super) fn is_edited<'v>(prober: &Prober<'v>, old: Option<&'v Item<'v>>, new: Option<&'v Item<'v>>) -> bool {
    let mut forms = old.into_iter().chain(new);
    let is_collection = |item: &'v Item<'v>| item.is_container() && (item.is_blank() || prober.is_collection(item));
    match old.zip(new) {
        Some((old, new)) if is_unchanged(prober, old, new) => false,
        _ if forms.all(is_collection) => false,
        Some((old, new)) if old.kind == Kind::Map && new.kind == Kind::Map => {
            let (olds, news) = (old.entries_by_key(), new.entries_by_key());
            let removed = old.entries().filter(|entry| !news.contains_key(&entry.key.hash));
            new.entries().any(|new| is_edited(prober, olds.get(&new.key.hash).map(|it| it.value), Some(new.value)))
                || removed.into_iter().any(|old| is_edited(prober, Some(old.value), None))
        }
        _ => true,
    }
}
