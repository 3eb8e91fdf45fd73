//! [`Prober::differences`]: finds the items in which two encodings of a type differ, apart from the order of maps and sets.
//!
//! | first | second | differences |
//! |--|--|--|
//! | `{"a":1,"b":[2,3]}` | `{"b":[2,4],"a":1}` | `3` and `4` |
//! | `{"a":[1]}` | `{"a":[1,2]}` | `[1]` and `[1,2]`, because their elements cannot be paired |

use super::{Item, Kind, Prober};

impl<'v> Prober<'v> {
    /// Returns the innermost items of `first` that differ, each with the item that `second` has in its place.
    pub(super) fn differences<'s>(
        &self,
        first: &'v Item<'v>,
        second: &'s Item<'s>,
    ) -> Vec<(&'v Item<'v>, &'s Item<'s>)> {
        let (mut found, mut pending) = (Vec::new(), vec![(first, second)]);
        while let Some((first, second)) = pending.pop() {
            match (first.kind, second.kind) {
                _ if first.hash == second.hash => {}
                (Kind::Map, Kind::Map) if first.keys_hash() == second.keys_hash() => {
                    pending.extend(first.common_values(second));
                }
                _ if second.is_permutation_of(first) && self.is_set(first) => {}
                (Kind::Array, Kind::Array) if first.child_count() == second.child_count() => {
                    pending.extend(first.children().iter().zip(second.children()));
                }
                _ => found.push((first, second)),
            }
        }
        found
    }
}
