//! [`GrowOnly`]: the merge `grow_only`, which unites plain collections.
//!
//! A union with a concurrent write would restore a removed element, and keep an edited one twice. So an update may only add.
//! A union keeps the order of only one list, so an update may add to a list only at its end.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque, btree_map, hash_map};
use std::hash::{BuildHasher, Hash};

use serde::Serialize;

use super::plain_members::refuse_nan;
use super::{MergeMember, ValueFault, Walk};

/// A collection with `#[riak(merge = grow_only)]`, or a value in such a map.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no merge for `grow_only`",
    label = "neither a set nor a `Vec`, nor a map whose values are such collections or have a merge",
    note = "if the values of a map are replaced as a whole, make them `Latest<T>`",
    note = "for counts, use `#[derive(RiakMap)]`"
)]
pub trait GrowOnly: Sized {
    /// Adds the elements that only an older sibling has.
    fn unite(&mut self, older: Self);

    /// Does what [`MergeMember::walk`] does.
    ///
    /// # Errors
    ///
    /// Fails if an element of `stored` is missing.
    fn walk_collection(&mut self, stored: Option<&Self>, walk: Walk) -> Result<(), ValueFault>;
}

const NOT_GROWN: &str = "not stored, since an element was removed or edited, which `merge = grow_only` would undo after a \
    concurrent write: make the member a `MergeSet<T>` or a `MergeMap<Id, Latest<T>>`, with `#[riak(merge)]`";

/// The values of a map can have a merge.
#[diagnostic::do_not_recommend]
impl<T: MergeMember> GrowOnly for T {
    fn unite(&mut self, older: Self) {
        self.merge_sibling(older);
    }

    fn walk_collection(&mut self, stored: Option<&Self>, walk: Walk) -> Result<(), ValueFault> {
        self.walk(stored, walk)
    }
}

macro_rules! sets {
    ($(impl[$($generics:tt)*] $set:ty;)*) => {$(
        impl<$($generics)*> GrowOnly for $set {
            fn unite(&mut self, older: Self) {
                // Of two equal elements, `extend` keeps the newer one in `self`. `BTreeSet::append` does not promise that.
                self.extend(older);
            }

            fn walk_collection(&mut self, stored: Option<&Self>, walk: Walk) -> Result<(), ValueFault> {
                // `contains` would miss an edit of an element whose `Ord` compares only an id.
                walk.refuse_if(|| stored.into_iter().flatten().any(|element| self.get(element) != Some(element)), NOT_GROWN)
            }
        }
    )*};
}

sets! {
    impl[T: Ord] BTreeSet<T>;
    impl[T: Eq + Hash, S: BuildHasher] HashSet<T, S>;
}

macro_rules! maps {
    ($(impl[$($generics:tt)*] $map:ty, in $module:ident;)*) => {$(
        impl<$($generics)*> GrowOnly for $map {
            fn unite(&mut self, older: Self) {
                for (key, value) in older {
                    match self.entry(key) {
                        $module::Entry::Occupied(newer) => newer.into_mut().unite(value),
                        $module::Entry::Vacant(entry) => _ = entry.insert(value),
                    }
                }
            }

            fn walk_collection(&mut self, stored: Option<&Self>, walk: Walk) -> Result<(), ValueFault> {
                walk.refuse_if(|| stored.into_iter().flatten().any(|(key, _)| !self.contains_key(key)), NOT_GROWN)?;
                self.iter_mut().try_for_each(|(key, value)| {
                    value.walk_collection(stored.and_then(|map| map.get(key)), walk.of_child(|map| map.entry(key, None)))
                })
            }
        }
    )*};
}

maps! {
    impl[K: Ord + Serialize, V: GrowOnly] BTreeMap<K, V>, in btree_map;
    impl[K: Eq + Hash + Serialize, V: GrowOnly, S: BuildHasher] HashMap<K, V, S>, in hash_map;
}

/// The union has each element as often as the sibling that has it more often. Those of the older list are appended.
impl<T: PartialEq> GrowOnly for Vec<T> {
    fn unite(&mut self, older: Self) {
        let are_missing = are_missing(&older, self);
        self.extend(
            older.into_iter().zip(are_missing).filter_map(|(element, is_missing)| is_missing.then_some(element)),
        );
    }

    fn walk_collection(&mut self, stored: Option<&Self>, walk: Walk) -> Result<(), ValueFault> {
        refuse_nan(self, walk)?;
        walk.refuse_if(|| stored.is_some_and(|stored| are_missing(stored, self).contains(&true)), NOT_GROWN)?;
        let reason = "not stored, since the order of the list has changed, which `merge = grow_only` would undo after a \
                      concurrent write: add elements with `push`, and sort a copy when you read them, or use a `BTreeSet`";
        walk.refuse_if(|| stored.is_some_and(|stored| !self.starts_with(stored)), reason)
    }
}

/// Reports for each of `elements` whether `list` lacks it. An element of `list` matches only one of them.
fn are_missing<T: PartialEq>(elements: &[T], list: &[T]) -> Vec<bool> {
    // Both usually have their common elements in the same order, so each search begins after the previous match.
    let mut unmatched: VecDeque<_> = list.iter().collect();
    let is_missing = |element| {
        let Some(position) = unmatched.iter().position(|candidate| *candidate == element) else { return true };
        unmatched.rotate_left(position);
        unmatched.pop_front();
        false
    };
    elements.iter().map(is_missing).collect()
}
