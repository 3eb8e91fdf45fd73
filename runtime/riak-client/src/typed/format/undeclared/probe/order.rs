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
        let elements = array.children();
        // Equal elements have only one order.
        if elements.iter().all(|element| element.hash == elements[0].hash) {
            return false;
        }
        let effect = |edit| self.effect(array, edit, Sharing::WrittenArrays);
        // The reversal is slow, so lists and tuples are ruled out first.
        let may_be_set = match effect(Edit::RepeatFirstElement) {
            // A `Vec`.
            Effect::Changed => false,
            // A tuple also refuses to lose an element, and a set that refuses duplicates does not.
            Effect::Refused | Effect::Unknown => effect(Edit::RemoveFirstElement).is_accepted(),
            Effect::Ignored | Effect::JunkWritten => true,
        };
        may_be_set && effect(Edit::ReverseElements) == Effect::Ignored
    }

    /// Runs the probe that `is_set` asks for with [`Edit::ReverseElements`]. The edit is ignored if the type ever writes the
    /// elements in another order than the reversed one.
    pub(super) fn probe_reversal(&self, array: &'v Item<'v>) -> Effect {
        let root = self.root_of(array);
        let input = Edit::ReverseElements.apply(root, array);
        let Some(reversed) = Item::parse(root.notation(), &input) else { return Effect::Refused };
        // The edit changes no byte before the array, so the array has the same offset in the edited value.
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
