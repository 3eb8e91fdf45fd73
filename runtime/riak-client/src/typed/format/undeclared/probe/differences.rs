//! [`Comparison::differences`]: finds the items in which two encodings differ, apart from the order of maps.
//!
//! | expected | actual | differences |
//! |--|--|--|
//! | `{"a":1,"b":[2,3]}` | `{"b":[2,4],"a":1}` | the value `3` |
//! | `{"a":[1]}` | `{"a":[1,2]}` | the value `[1]`, because the elements cannot be paired |
//! | `[1,2]` | `[2,1]` | the order of `[1,2]` |
//! | `[[1,2],[2,1]]` | `[[2,1],[1,2]]` | the order of the outer array if it is a set, and otherwise that of each inner one |
//! | `[[1,"x"],[2,"y"]]` | `[[2,"p"],[1,"q"]]` | the value of the whole array, whose elements have both moved and changed |

use super::{ByHash, Item, Kind, Movement, hash};

pub(super) struct Difference<'e, 'a> {
    pub(super) aspect: Aspect,
    pub(super) expected: &'e Item<'e>,
    pub(super) actual: &'a Item<'a>,
    /// A hash of the keys and indexes that lead to these items. Only [`have_exchanged_values`] uses it, to recognize a
    /// field.
    path: u64,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Aspect {
    /// Two arrays have the same elements in different orders.
    Order,
    Value,
}

/// What is known about the items of the expected encoding.
pub(super) struct Comparison<'c> {
    pub(super) is_set: &'c dyn Fn(&Item<'_>) -> bool,
    /// Whether an item is compared as a whole, so that no difference inside it is returned.
    pub(super) is_atomic: &'c dyn Fn(&Item<'_>) -> bool,
}

impl Comparison<'_> {
    /// Returns the innermost items that differ.
    pub(super) fn differences<'e, 'a>(&self, expected: &'e Item<'e>, actual: &'a Item<'a>) -> Vec<Difference<'e, 'a>> {
        let whole = |aspect| vec![Difference { aspect, expected, actual, path: 0 }];
        match (expected.kind, actual.kind) {
            _ if expected.hash == actual.hash => Vec::new(),
            _ if (self.is_atomic)(expected) => whole(Aspect::Value),
            (Kind::Map, Kind::Map) if expected.keys_hash() == actual.keys_hash() => self.by_key(expected, actual),
            _ if self.is_reordered(expected, actual) => {
                whole(Aspect::Order).into_iter().chain(self.in_sorted_order(expected, actual)).collect()
            }
            (Kind::Array, Kind::Array) if expected.child_count() == actual.child_count() => {
                self.by_index(expected, actual).unwrap_or_else(|| whole(Aspect::Value))
            }
            _ => whole(Aspect::Value),
        }
    }

    /// Compares the values of two maps that have the same keys.
    fn by_key<'e, 'a>(&self, expected: &'e Item<'e>, actual: &'a Item<'a>) -> Vec<Difference<'e, 'a>> {
        let values = expected.common_values(actual);
        values.flat_map(|(key, expected, actual)| prepend_step(key.hash, self.differences(expected, actual))).collect()
    }

    /// Compares the elements of two permutations of an array. They can still differ in the order of their own arrays.
    fn in_sorted_order<'e, 'a>(&self, expected: &'e Item<'e>, actual: &'a Item<'a>) -> Vec<Difference<'e, 'a>> {
        let elements = sorted_elements(expected).into_iter().zip(sorted_elements(actual));
        elements.flat_map(|(expected, actual)| self.differences(expected, actual)).collect()
    }

    /// Compares the elements of two arrays of the same length. Returns `None` if the elements seem to have moved.
    fn by_index<'e, 'a>(&self, expected: &'e Item<'e>, actual: &'a Item<'a>) -> Option<Vec<Difference<'e, 'a>>> {
        let elements = expected.children().iter().zip(actual.children());
        let by_element: Vec<_> = elements.map(|(expected, actual)| self.differences(expected, actual)).collect();
        if have_exchanged_values(&by_element) {
            return None;
        }
        Some(by_element.into_iter().zip(0..).flat_map(|(found, index)| prepend_step(index, found)).collect())
    }

    /// Reports whether `actual` is the array `expected` in another order.
    fn is_reordered(&self, expected: &Item<'_>, actual: &Item<'_>) -> bool {
        match expected.movement_to(actual) {
            Movement::None => false,
            Movement::Certain => true,
            // `[[1,2],[2,1]]` to `[[2,1],[1,2]]`: either the outer array or each inner one has another order.
            Movement::Possible => (self.is_set)(expected),
        }
    }
}

/// Puts the key or the index of a child before the paths of its differences.
fn prepend_step<'e, 'a>(step: u64, found: Vec<Difference<'e, 'a>>) -> impl Iterator<Item = Difference<'e, 'a>> {
    found.into_iter().map(move |difference| Difference { path: hash((step, difference.path)), ..difference })
}

/// Two permutations of an array give the same result.
fn sorted_elements<'v>(array: &'v Item<'v>) -> Vec<&'v Item<'v>> {
    let mut elements: Vec<_> = array.children().iter().collect();
    elements.sort_unstable_by_key(|element| (element.unordered_hash, element.hash));
    elements
}

/// Reports whether the elements of an array have exchanged their values in at least one field. `by_element` has the
/// differences at each index.
///
/// From `[[1,"x"],[2,"y"]]` to `[[2,"p"],[1,"q"]]`, that holds for the numbers. So this may be a `HashSet` in another
/// order, in which each element has also got another nonce. Comparing it by index would then report the numbers as
/// changed.
fn have_exchanged_values(by_element: &[Vec<Difference<'_, '_>>]) -> bool {
    // For each field, the hashes of the actual values are added, and those of the expected ones subtracted. If the
    // values are the same in any order, they cancel out, as in (2 - 1) + (1 - 2) = 0.
    let mut balances = ByHash::<u64>::default();
    for difference in by_element.iter().flatten().filter(|it| it.aspect == Aspect::Value) {
        let balance = balances.entry(difference.path).or_default();
        *balance = balance.wrapping_add(difference.actual.hash).wrapping_sub(difference.expected.hash);
    }
    balances.values().any(|&balance| balance == 0)
}
