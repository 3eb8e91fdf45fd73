//! Questions about whether the order of an array matters to the program's type. Each is about an array that it has written.
//!
//! | type | for `[1,2,1]`, it | for `[2,1]`, it writes | is a set | keeps the order |
//! |--|--|--|--|--|
//! | `Vec` | writes three elements | `[2,1]` | no | yes |
//! | a tuple | fails, and also for `[1]` | `[2,1]` | no | yes |
//! | `IndexSet` | writes two elements | `[2,1]` | no | yes |
//! | `BTreeSet` | writes two elements | `[1,2]` | yes | no |
//! | `HashSet` | writes two elements | either, by chance | yes | no |

use super::variation::reordered_arrays;
use super::{Edit, Effect, Item, Prober, Sharing, VARIATION_SAMPLES, hash};

impl<'v> Prober<'v> {
    /// Reports whether the type chooses the order of the elements itself, so that two orders stand for the same value.
    pub(crate) fn is_set(&self, array: &'v Item<'v>) -> bool {
        // `shape` makes the same edits to stored arrays, where an element can be ignored because it is unread.
        let effect = |edit| self.effect(array, edit, Sharing::Same(hash("is_set")));
        let elements = array.children();
        // The last test is slow, so the other ones rule out most lists and tuples.
        elements.iter().any(|element| element.hash != elements[0].hash)
            && effect(Edit::RepeatFirstElement) != Effect::Changed
            && (effect(Edit::RepeatFirstElement).is_accepted() || effect(Edit::RemoveFirstElement).is_accepted())
            && effect(Edit::ReverseElements) == Effect::Ignored
    }

    /// Returns the effect of [`Edit::ReverseElements`]. It is ignored if the type ever writes the elements in another order.
    pub(super) fn probe_reversal(&self, array: &'v Item<'v>) -> Effect {
        let root = self.root_of(array);
        let input = Edit::ReverseElements.apply(root, array);
        let Some(reversed) = Item::parse(root.notation(), &input) else { return Effect::Refused };
        // The edit changes nothing before the array.
        let address = reversed.address() + (array.address() - root.address());
        let is_reordered_in = |output: &[u8]| {
            let Some(output) = Item::parse(root.notation(), output) else { return false };
            reordered_arrays(&reversed, &output).contains(&hash(address))
        };
        // A `HashSet` of two elements has the reversed order half of the time.
        for _ in 0..VARIATION_SAMPLES {
            match (self.codec.recode)(&input) {
                None => return Effect::Refused,
                Some(output) if output != input && is_reordered_in(&output) => return Effect::Ignored,
                Some(_) => {}
            }
        }
        Effect::Changed
    }

    /// Reports whether the type writes the elements in the order in which it reads them. Unlike `is_set`, this also recognizes
    /// a `Vec` that is sorted when it is read.
    pub(crate) fn keeps_order(&self, array: &'v Item<'v>) -> bool {
        let elements = array.children();
        match elements.iter().position(|element| element.unordered_hash != elements[0].unordered_hash) {
            Some(other) => !self.effect(array, Edit::SwapElements(other), Sharing::All).may_be_ignored(),
            // The elements look alike, so a swap would show nothing.
            None => !self.is_set(array),
        }
    }
}
