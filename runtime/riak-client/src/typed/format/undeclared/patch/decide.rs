//! [`Decision`]: what a write stores in one place of a value. The functions here change nothing.
//!
//! Maps, lists and structs with `#[derive(Merge)]` are patched piece by piece. Any other item is kept or replaced *as a whole*,
//! because after a change it may be another thing, which must not inherit undeclared data. For a type that declares neither
//! `zip` nor the variant `Paid`:
//!
//! | stored | the program writes | decision |
//! |--|--|--|
//! | `{"city":"Ulm"}` | `{"city":"Bonn"}` | write, because nothing is lost |
//! | `{"city":"Ulm","zip":1}` | `{"city":"Ulm"}` | keep, because nothing has changed |
//! | `{"city":"Ulm","zip":1}` | `null` | overwrite, because the program has removed the address |
//! | `"Paid"` | `"Open"` | overwrite, because only the replaced value is lost |
//! | `{"city":"Ulm","zip":1}` | `{"city":"Bonn"}` | refuse, because Bonn may or may not have that `zip` |

use super::{Patch, Presence, Problem, Refusal, Shapes, Slot, StoredPart, first_lossy, stamp_of};
use crate::typed::format::item::{Item, Kind, ROOT};
use crate::typed::format::read_back::tracer::Shape;

#[derive(Clone, Copy)]
pub(super) enum Decision<'v> {
    /// Stores this item, which is no change.
    Keep(Item<'v>),
    /// Stores what the program writes, if anything. That drops the undeclared data of the `overwritten` part.
    Write { overwritten: Option<StoredPart<'v>> },
    /// Stores this new `Latest` with its stamp, and patches the value inside.
    InsideStamp(Item<'v>),
    /// Patches this new map or struct field by field.
    ByField(Item<'v>),
    /// Patches this new list element by element.
    ByElement(Item<'v>),
}

impl<'v> Patch<'_, 'v> {
    pub(super) fn decide(&self, slot: &Slot<'v>) -> Result<Decision<'v>, Refusal<'v>> {
        // The outermost struct may have fields to drop or convert. And a new struct must not inherit undeclared fields, even if
        // it is encoded like the stored one.
        let may_hide_change = slot.place == ROOT || self.has_new_struct && first_lossy(&slot.parts).is_some();
        let has_same_bytes = |part: StoredPart<'v>| part.reencoded.map(|it| it.bytes) == slot.new.map(|it| it.bytes);
        let is_a =
            |kind, part: &StoredPart<'v>| part.stored.kind == kind && part.reencoded.is_some_and(|it| it.kind == kind);
        let are_all = |kind, new: Item<'v>| new.kind == kind && slot.parts.iter().all(|part| is_a(kind, part));
        let is_list = || self.has_undeclared_data && self.shapes.at(slot.place) == Shape::List;
        match (&slot.parts[..], slot.new) {
            (&[only], _) if has_same_bytes(only) && !may_hide_change => Ok(Decision::Keep(only.stored)),
            (_, Some(new)) if stamp_of(new).is_some() => Ok(Decision::InsideStamp(new)),
            (_, Some(new)) if are_all(Kind::Map, new) && self.shapes.is_by_field(slot.place) => {
                Ok(Decision::ByField(new))
            }
            (_, Some(new)) if are_all(Kind::Array, new) && is_list() => Ok(Decision::ByElement(new)),
            _ => self.decide_whole(slot),
        }
    }

    /// Decides whether to keep or to replace a part as a whole.
    pub(super) fn decide_whole(&self, slot: &Slot<'v>) -> Result<Decision<'v>, Refusal<'v>> {
        let is_unchanged = |part: &StoredPart<'v>| part.reencoded.map(|it| it.hash) == slot.new.map(|it| it.hash);
        let Some(part) = first_lossy(&slot.parts) else {
            return Ok(match (slot.new, slot.parts.first()) {
                (Some(new), _) if slot.parts.iter().any(is_unchanged) => Decision::Keep(new),
                // The type writes nothing for an undeclared null or an omitted empty value. Both stay.
                (None, Some(first)) if slot.parts.iter().all(is_unchanged) => Decision::Keep(first.stored),
                _ => Decision::Write { overwritten: None },
            });
        };
        // A part could belong in the slot if it has undeclared data, or if the type reads it as the new value although it is
        // stored differently, as a null can be. An unchanged part stays only if there is no second such part.
        let is_exact =
            |it: &StoredPart<'v>| it.reencoded.map(|read| read.unordered_hash) == Some(it.stored.unordered_hash);
        let candidates = slot.parts.iter().filter(|it| it.loss.first.is_some() || is_unchanged(it) && !is_exact(it));
        let is_new_struct = self.shapes.at(slot.place) == Shape::NewStruct;
        let is_single_value = !part.stored.is_container() && !part.reencoded.is_some_and(Item::is_container);
        let problem = match slot.new {
            _ if is_unchanged(&part) && !is_new_struct && candidates.count() == 1 => {
                return Ok(Decision::Keep(part.stored));
            }
            // The type's merge has chosen between the siblings without seeing their undeclared data.
            _ if slot.parts.len() > 1 || slot.presence == Presence::InSomeSiblings => Problem::SIBLINGS_DIFFER,
            _ if is_single_value || part.stored.is_blank() => return Ok(Decision::Write { overwritten: Some(part) }),
            // The program has seen a substitute or a default, and not what is stored, so it cannot even remove the part.
            _ if part.loss.is_altered || part.reencoded.is_none() => Problem::CHANGED,
            new if self.is_removed(part, new) => return Ok(Decision::Write { overwritten: Some(part) }),
            _ if is_new_struct => Problem::NEW_STRUCT,
            _ => Problem::CHANGED,
        };
        Err(Refusal(problem, part.loss))
    }

    /// Reports whether the program has removed the container in `part`, and writes `new` in its place.
    fn is_removed(&self, part: StoredPart<'v>, new: Option<Item<'v>>) -> bool {
        let root = self.siblings[part.sibling].root.stored;
        let find_shapes = || Shapes::of(root.notation, || (self.codec.recode)(root.bytes));
        let stored_shape = || self.stored_shapes[part.sibling].get_or_init(find_shapes).at(part.place);
        match new {
            Some(new) => new.kind == Kind::Null,
            // An entry of a map is absent only if it was removed.
            None if part.stored_key.is_none() => true,
            // `skip_serializing_if` has left out the field. That is a removal for an `Option` or a collection, but a struct
            // still exists.
            None => matches!(stored_shape(), Shape::Optional | Shape::List | Shape::Map),
        }
    }
}
