//! [`Merge`]: merges siblings, which are concurrent writes of an object.
//!
//! Invariant: merges are idempotent: merging a sibling twice changes nothing. All clients merge siblings in the same
//! order, from the newest to the oldest, on which the union of lists depends.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, btree_map, hash_map};
use std::fmt;
use std::hash::{BuildHasher, Hash};

/// What becomes of the siblings of an object, which are concurrent writes. The derive's attribute
/// [`merge`](macro@crate::RiakObject#merge) selects the rule.
#[derive(Debug)]
#[non_exhaustive]
pub enum MergeRule<T> {
    /// Siblings are the error [`ObjectError::Siblings`](super::ObjectError::Siblings).
    None,
    /// The newest sibling wins, by the system clocks of the nodes. Such a type can be updated in any bucket.
    Newest,
    /// The function merges an older value into a newer one, as [`Merge::merge`] does.
    Function(fn(&mut T, T)),
}

/// A type whose siblings, which are concurrent writes, can be merged.
///
/// `#[riak(merge)]` before a struct or a member selects this merge, and the [union](Union) of a map calls it for the values.
/// For the value in an `Option`, give the member `merge = your_function`. Collections are merged by their union.
///
/// Siblings are merged from the newest to the oldest. Merging a sibling again must change nothing. The result should not depend
/// on the order either, because the clocks of the nodes decide which sibling is the newest. [`check_merge`] tests both.
///
/// If a merge cannot rank two values, such as two with equal times, it should keep `self`: the newer sibling, or the object
/// that is being saved. All clients sort siblings alike, so they still agree, but the other sibling's value is lost.
///
/// `check_merge` refuses a tie between two values whichever value is kept. So make sure that your merge keeps `self`, and leave
/// only the ties out of the test.
///
/// ```
/// use riak_client::typed::{Merge, check_merge};
///
/// /// How often each page was read, by the node that has counted.
/// #[derive(Clone, Debug, PartialEq)]
/// struct Reads([u64; 3]);
///
/// impl Merge for Reads {
///     fn merge(&mut self, other: Self) {
///         for (mine, theirs) in self.0.iter_mut().zip(other.0) {
///             *mine = theirs.max(*mine);
///         }
///     }
/// }
///
/// check_merge(&[Reads([1, 0, 5]), Reads([2, 0, 0]), Reads([0, 7, 4])], Reads::merge)?;
/// # Ok::<(), riak_client::typed::MergeFault>(())
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no merge",
    label = "`merge` needs one",
    note = "for a type of your own, write `impl riak_client::Merge for {Self}`",
    note = "the `union` of a map merges its values: for counts or texts that change concurrently, use `#[derive(RiakMap)]`",
    note = "or remove this `merge`, and say at each member how it is merged: `#[riak(merge = union)]`, `merge = max`, \
            `merge = newest`, or `merge = combine`, with your own `fn combine(newer: &mut T, older: T)`"
)]
pub trait Merge {
    /// Merges `other` into this value. `other` is the older value: an older sibling, or in a `save` the stored object. So if
    /// `other` always wins, as with a map's `extend`, the merge undoes the changes of a `save`.
    ///
    /// The merge of a whole object has to keep the object's key. Both values have that key.
    fn merge(&mut self, other: Self);
}

/// A collection whose siblings are merged by union: `#[riak(merge = union)]`.
///
/// An older element is added unless the collection already has an equal one. So an element that only one sibling has removed
/// is restored, and a `Vec` can lose duplicates: a `save` of `[7]` over `[5, 5, 5]` gives `[7, 5]`.
///
/// A map keeps all keys, and merges the values of a key that both siblings have. So its values have to implement [`Merge`], as
/// sets do. A map of counts or of texts has no union, because siblings do not show which of two values was changed: store
/// it as a [Riak map](crate::RiakMap).
///
/// Use a set or a map for more than a thousand elements. A `Vec` compares each element with all others, which blocks the
/// thread for seconds with tens of thousands of elements.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no union",
    label = "neither a set nor a `Vec`, nor a map whose values have a merge",
    note = "to combine the values, write `merge = combine`, with your own `fn combine(newer: &mut {Self}, older: {Self})`",
    note = "to keep the value of only one sibling, write `merge = max` or `merge = newest`"
)]
pub trait Union {
    /// Adds the elements that only an older sibling has.
    fn unite(&mut self, older: Self);
}

impl<T: Ord> Union for BTreeSet<T> {
    fn unite(&mut self, older: Self) {
        // `append` would keep the older of two equal elements in some versions of Rust, such as 1.89.
        self.extend(older);
    }
}

impl<T: Eq + Hash, S: BuildHasher> Union for HashSet<T, S> {
    fn unite(&mut self, older: Self) {
        self.extend(older);
    }
}

impl<K: Ord, V: Merge> Union for BTreeMap<K, V> {
    fn unite(&mut self, older: Self) {
        for (key, value) in older {
            match self.entry(key) {
                btree_map::Entry::Occupied(newer) => Merge::merge(newer.into_mut(), value),
                btree_map::Entry::Vacant(entry) => _ = entry.insert(value),
            }
        }
    }
}

impl<K: Eq + Hash, V: Merge, S: BuildHasher> Union for HashMap<K, V, S> {
    fn unite(&mut self, older: Self) {
        for (key, value) in older {
            match self.entry(key) {
                hash_map::Entry::Occupied(newer) => Merge::merge(newer.into_mut(), value),
                hash_map::Entry::Vacant(entry) => _ = entry.insert(value),
            }
        }
    }
}

/// Elements that only the older list has are appended.
impl<T: PartialEq> Union for Vec<T> {
    fn unite(&mut self, older: Self) {
        for element in older {
            if !self.contains(&element) {
                self.push(element);
            }
        }
    }
}

macro_rules! merge_by_union {
    ($($Collection:ident<$($Parameter:ident),+>)+) => {$(
        impl<$($Parameter),+> Merge for $Collection<$($Parameter),+> where Self: Union {
            fn merge(&mut self, other: Self) {
                self.unite(other);
            }
        }
    )+};
}

merge_by_union!(BTreeSet<T> HashSet<T, S> Vec<T> BTreeMap<K, V> HashMap<K, V, S>);

/// Keeps the greater value: `#[riak(merge = max)]`.
pub fn max<T: Ord>(newer: &mut T, older: T) {
    if older > *newer {
        *newer = older;
    }
}

/// Keeps the elements of both: `#[riak(merge = union)]`.
pub fn union<T: Union>(newer: &mut T, older: T) {
    newer.unite(older);
}

/// Values for which a merge is not commutative, associative or idempotent: see [`check_merge`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MergeFault(String);

impl fmt::Display for MergeFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for MergeFault {}

/// Checks with these values that a merge does not depend on the order of siblings, nor on how many of them are merged
/// at a time, and that merging a sibling again changes nothing.
///
/// Three values are enough to find each fault, so call this function in a property test with three random values.
/// A merge that keeps `self` in a tie loses the other value, and is refused: see [`Merge`].
///
/// ```
/// use riak_client::typed::check_merge;
///
/// // Siblings have a common past, which a sum counts twice.
/// let fault = check_merge(&[1, 2], |sum, other| *sum += other).unwrap_err();
/// assert_eq!(fault.to_string(), "1 merged with itself is 2: a sibling that comes again must change nothing");
/// ```
///
/// # Errors
///
/// Fails with the values that show the fault.
pub fn check_merge<T: Clone + fmt::Debug + PartialEq>(
    values: &[T],
    merge: impl Fn(&mut T, T),
) -> Result<(), MergeFault> {
    let merged = |one: &T, other: &T| {
        let mut result = one.clone();
        merge(&mut result, other.clone());
        result
    };
    for a in values {
        let twice = merged(a, a);
        if twice != *a {
            return Err(MergeFault(format!(
                "{a:?} merged with itself is {twice:?}: a sibling that comes again must change nothing"
            )));
        }
        for b in values {
            let (ab, ba) = (merged(a, b), merged(b, a));
            if ab != ba {
                return Err(MergeFault(format!(
                    "{a:?} and {b:?} are merged to {ab:?}, and in the other order to {ba:?}"
                )));
            }
            for c in values {
                let (left, right) = (merged(&ab, c), merged(a, &merged(b, c)));
                if left != right {
                    return Err(MergeFault(format!(
                        "{a:?}, {b:?} and {c:?} are merged to {left:?}, and to {right:?} if the last two are \
                         merged first"
                    )));
                }
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_fault_of_a_merge_is_found() {
        check_merge(&[3, 1, 2], max).unwrap();
        let sets = [BTreeSet::from([1]), BTreeSet::from([1, 2]), BTreeSet::new()];
        check_merge(&sets, union).unwrap();
        let fault = |merge: fn(&mut i32, i32)| check_merge(&[1, 5, 9], merge).unwrap_err().to_string();
        assert!(fault(|one, other| *one = other).contains("in the other order"));
        assert!(fault(|one, other| *one += other).contains("merged with itself"));
        // A mean depends on which siblings are merged first.
        assert!(fault(|one, other| *one = i32::midpoint(*one, other)).contains("if the last two are merged first"));
    }

    #[test]
    fn unions_have_all_elements_and_merge_the_values_of_maps() {
        // Each sibling has changed another key.
        let (newer, older) = ([("a", vec![1, 2]), ("b", vec![1])], [("a", vec![1]), ("b", vec![1, 3]), ("c", vec![4])]);
        let expected = [("a", vec![1, 2]), ("b", vec![1, 3]), ("c", vec![4])];
        let (mut ordered, mut hashed) = (BTreeMap::from(newer.clone()), HashMap::from(newer));
        union(&mut ordered, older.clone().into());
        union(&mut hashed, older.into());
        assert_eq!((ordered, hashed), (expected.clone().into(), expected.into()));
        let mut list = vec!["b", "a"];
        union(&mut list, vec!["a", "c"]);
        assert_eq!(list, ["b", "a", "c"]);
    }

    #[test]
    fn a_set_keeps_the_newer_of_two_equal_elements() {
        // Equal texts in different allocations, which only their addresses tell apart.
        let [newer, older] = ["a", "a"].map(String::from);
        let mut ordered = BTreeSet::from([newer.as_str()]);
        union(&mut ordered, BTreeSet::from([older.as_str(), "b"]));
        let mut hashed = HashSet::from([newer.as_str()]);
        union(&mut hashed, HashSet::from([older.as_str(), "b"]));
        assert_eq!((ordered.len(), hashed.len()), (2, 2));
        assert_eq!([ordered.get("a"), hashed.get("a")].map(|kept| kept.unwrap().as_ptr()), [newer.as_ptr(); 2]);
    }
}
