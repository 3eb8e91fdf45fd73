//! Step 4 of a write, **patch**: combines what the program has changed with the stored parts that its type would lose.
//!
//! For a type that declares only `age` and `home.city`:
//!
//! | | `age` | `home` | `note` |
//! |--|--|--|--|
//! | *stored*: the bytes in Riak | `36` | `{"city":"Ulm","zip":1}` | `"x"` |
//! | *reencoded*: what the type writes for them | `36` | `{"city":"Ulm"}` | |
//! | *new*: what it writes after the program's change | `37` | `{"city":"Ulm"}` | |
//! | result | `37` | `{"city":"Ulm","zip":1}` | `"x"` |
//!
//! Concurrent writes leave several stored values, the *siblings*. A *place* is a hash of the path to an item, such as
//! `home.city`. A *part* is what one sibling has at one place. It is *lossy* if its reencoded form lacks stored data, as
//! that of `home` does.
//!
//! A [`Patch`] walks through the new value. At each place, it first [decides](decide) what to store, which changes nothing,
//! and then builds the bytes for that [`Decision`]. At the end, [`moves`] checks the changes of all places together.
//!
//! ```text
//! apply
//!   fill                        once for each place, from the outermost value inwards
//!     decide                    decide.rs
//!     build                     copies stored or new bytes, or goes one level deeper:
//!       build_map, build_list   map.rs and list.rs, which call `fill` for the children
//!   check_moves                 moves.rs
//! ```

mod decide;
mod list;
mod map;
mod moves;

use std::borrow::Cow;
use std::cell::OnceCell;

use self::decide::Decision;
use self::moves::Changes;
use super::compare::{Comparison, Loss, StoredPart};
use super::{Codec, Problem, Refusal, Shapes};
use crate::typed::format::item::{Hashes, Item, Place, ROOT};
use crate::typed::merge::stored_form::{stamp_of, without_stamp};

/// Returns the bytes to store in place of the `siblings`. `shapes` are those of the `new` value.
pub(super) fn apply<'v>(
    codec: Codec,
    siblings: &mut [Comparison<'v>],
    new: Item<'v>,
    shapes: &Shapes,
) -> Result<Vec<u8>, Refusal<'v>> {
    let parts: Vec<_> = siblings.iter().map(|sibling| sibling.root).collect();
    let (has_undeclared_data, has_new_struct) = (first_lossy(&parts).is_some(), shapes.has_new_struct());
    let (stored_shapes, changes) = (parts.iter().map(|_| OnceCell::new()).collect(), Changes::default());
    let mut patch = Patch { codec, siblings, shapes, stored_shapes, has_undeclared_data, has_new_struct, changes };
    let root = Slot { place: ROOT, parts, new: Some(new), presence: Presence::InAllSiblings, is_entry: false };
    let bytes = patch.fill(root)?;
    patch.changes.check_moves(patch.siblings)?;
    Ok(bytes.unwrap_or_default().into_owned())
}

/// One place in the value, with the stored parts and the new item from which its result is made.
struct Slot<'v> {
    place: Place,
    /// What the siblings have stored here. Empty if the program has added the item.
    parts: Vec<StoredPart<'v>>,
    /// What the program writes here; `None` if it has removed the item, or if its type does not declare it.
    new: Option<Item<'v>>,
    presence: Presence,
    /// Whether this is an entry of a map. An entry that the new map lacks was removed, whereas a field that the new struct
    /// lacks may only have been skipped by `skip_serializing_if`.
    is_entry: bool,
}

/// Whether all siblings have a part at a place. If only some do, the type's merge may have dropped the part without seeing
/// its undeclared data. So a missing part then does not prove that the program has removed it.
#[derive(Clone, Copy, PartialEq)]
enum Presence {
    InAllSiblings,
    InSomeSiblings,
}

/// The bytes to store in a slot; `None` leaves the slot empty.
type Patched<'v> = Result<Option<Cow<'v, [u8]>>, Refusal<'v>>;

/// The state of the walk.
struct Patch<'p, 'v> {
    codec: Codec,
    siblings: &'p mut [Comparison<'v>],
    /// Which containers of the new value are lists, maps and structs with `#[derive(Merge)]`.
    shapes: &'p Shapes,
    /// The same for each sibling as its type reads it. These take another decoding, so they are computed on first use.
    stored_shapes: Vec<OnceCell<Shapes>>,
    /// Whether any sibling has data that the type would lose.
    has_undeclared_data: bool,
    /// Whether the program has put a new struct with `#[derive(Merge)]` in the place of a stored one, anywhere.
    has_new_struct: bool,
    /// What the walk has removed and written so far, for `check_moves`.
    changes: Changes<'v>,
}

impl<'v> Patch<'_, 'v> {
    /// Returns the bytes to store in `slot`. First discards the parts that are outdated or duplicates.
    fn fill(&mut self, mut slot: Slot<'v>) -> Patched<'v> {
        // A changed `Latest` is stored with a *stamp*, the time of its change: `{"$at":5,"$value":…}`. Only the parts with
        // the greatest stamp count, even in an undeclared field. A part without a stamp has `None`, which is less than any
        // stamp.
        let latest_stamp = slot.parts.iter().filter_map(|part| stamp_of(part.stored)).max();
        let outdated = slot.parts.extract_if(.., |part| stamp_of(part.stored) < latest_stamp);
        // An outdated part counts as removed, so that `check_moves` notices if the program has moved it. That is not needed
        // for a part that the type does not read.
        outdated.filter(|part| part.reencoded.is_some()).for_each(|part| self.changes.record_removed(part));
        // Siblings that agree in a part count as one.
        let mut seen = Hashes::default();
        slot.parts.retain(|part| seen.insert(part.stored.hash));
        self.build(self.decide(&slot)?, slot)
    }

    /// Returns the bytes for a slot, and records what they remove and write.
    fn build(&mut self, decision: Decision<'v>, mut slot: Slot<'v>) -> Patched<'v> {
        match decision {
            Decision::Keep(item) => Ok(Some(item.bytes.into())),
            Decision::Write { overwritten } => {
                if let Some(part) = overwritten {
                    self.changes.record_removed(part);
                }
                let Some(new) = slot.new else { return Ok(None) };
                self.changes.written.push(new);
                Ok(Some(new.bytes.into()))
            }
            Decision::InsideStamp(new) => {
                // Unwraps the `$value` of each part that the type reads, patches that value, and wraps it in the new stamp.
                for part in slot.parts.iter_mut().filter(|part| part.reencoded.is_some()) {
                    (part.stored, part.reencoded) = (without_stamp(part.stored), part.reencoded.map(without_stamp));
                }
                let value = self.fill(Slot { new: Some(without_stamp(new)), ..slot })?.unwrap_or_default();
                Ok(Some(new.with_replaced(without_stamp(new), &value).into()))
            }
            Decision::ByField(new) => self.build_map(slot, new),
            Decision::ByElement(new) => self.build_list(slot, new),
        }
    }
}

/// Returns the first part with data that the type would lose.
fn first_lossy<'v>(parts: &[StoredPart<'v>]) -> Option<StoredPart<'v>> {
    parts.iter().copied().find(|part| part.loss.first.is_some())
}
