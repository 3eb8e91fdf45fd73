//! [`differences`]: finds the items in which two encodings of a type differ, apart from the order of maps and sets.
//!
//! | first | second | differences |
//! |--|--|--|
//! | `{"a":1,"b":[2,3]}` | `{"b":[2,4],"a":1}` | `3` and `4` |
//! | `{"a":[1]}` | `{"a":[1,2]}` | `[1]` and `[1,2]`, because their elements cannot be paired |

use super::{Item, Kind, Prober};

/// Two different items that the encodings have in the same place.
pub(super) struct Difference<'f, 's> {
    pub(super) first: &'f Item<'f>,
    pub(super) second: &'s Item<'s>,
}

/// Returns the innermost items in which `second` differs from `first`.
pub(super) fn differences<'f, 's>(
    prober: &Prober<'f>,
    first: &'f Item<'f>,
    second: &'s Item<'s>,
) -> Vec<Difference<'f, 's>> {
    let (mut found, mut pending) = (Vec::new(), vec![(first, second)]);
    while let Some((first, second)) = pending.pop() {
        let has_same_shape = || first.kind == second.kind && first.children().len() == second.children().len();
        match first.kind {
            _ if first.hash == second.hash => {}
            Kind::Map if has_same_shape() && first.keys_hash() == second.keys_hash() => {
                let entries = second.entries_by_key();
                pending.extend(first.entries().filter_map(|it| Some((it.value, entries.get(&it.key.hash)?.value))));
            }
            // The same set in another order.
            Kind::Array if first.unordered_hash == second.unordered_hash && prober.is_set(first) => {}
            Kind::Array if has_same_shape() => pending.extend(first.children().iter().zip(second.children())),
            _ => found.push(Difference { first, second }),
        }
    }
    found
}
