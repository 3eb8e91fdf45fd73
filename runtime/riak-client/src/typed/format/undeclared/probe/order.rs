//! Questions about whether the order of an encoded array matters to the program's type.
//!
//! Each question modifies the array, and lets the type read and write the whole value. What it writes is the *output*. The
//! *baseline* is the output without a modification. After too many questions, `ask` returns `None`, and the answer is no.
//!
//! | question | modification | the answer is yes if |
//! |--|--|--|
//! | is `[1]` a set? | `[1,1]` | the output has `[1]` |
//! | does `[1,2]` keep its order? | `[2,1]` | the output changes |

use super::{Item, Prober};

impl<'v> Prober<'v> {
    /// Reports whether the type drops a repeated element of an array that it has written.
    pub(crate) fn is_set(&self, array: &'v Item<'v>) -> bool {
        let Some(first) = array.children().first() else { return false };
        let output = || self.output_with_children(array, array.children().iter().chain([first]));
        self.ask(array, "is_set", || output().is_some_and(|it| self.has_baseline_size(array, &it))).unwrap_or(false)
    }

    /// Reports whether the type writes the elements of an array in the order in which it reads them.
    pub(crate) fn keeps_order(&self, array: &'v Item<'v>) -> bool {
        let mut swapped: Vec<_> = array.children().iter().collect();
        let Some(other) = swapped.iter().position(|it| it.unordered_hash != swapped[0].unordered_hash) else {
            // The elements look alike, so a swap shows nothing. Only a set could have reordered them.
            return swapped.len() < 2 || !self.is_set(array);
        };
        swapped.swap(0, other);
        let probe = || !self.is_baseline(array, self.output_with_children(array, swapped));
        self.ask(array, "keeps_order", probe).unwrap_or(false)
    }
}
