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
//!
//! A `Slot` is one place in the value. It has the `new` item that the program writes there, and the `parts` that the
//! *siblings*, which are the stored values, have there. Each part has two forms: `stored`, and `reencoded`, which is what
//! the type writes after reading the stored form. A part is *lossy* if its reencoded form lacks stored data, such as `zip`.
//! It is *unchanged* if the new item equals its reencoded form.

use super::{Patch, Presence, Problem, Refusal, Shapes, Slot, StoredPart, first_lossy, stamp_of};
use crate::typed::format::item::{Item, Kind, ROOT};
use crate::typed::format::read_back::tracer::Shape;

#[derive(Clone, Copy)]
pub(super) enum Decision<'v> {
    /// Stores this item, and records no change, because a sibling has its data already.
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
    /// Decides what to store in `slot`. Fails if that would lose undeclared data that the program has not removed.
    pub(super) fn decide(&self, slot: &Slot<'v>) -> Result<Decision<'v>, Refusal<'v>> {
        // Equal bytes do not prove that nothing has changed in two cases. The outermost struct may have fields to drop or
        // convert. And the program may have assigned a new struct that is encoded like the stored one, but must not inherit
        // its undeclared fields.
        let may_hide_change = slot.place == ROOT || self.has_new_struct && first_lossy(&slot.parts).is_some();
        let has_same_bytes = |part: StoredPart<'v>| part.reencoded.map(|it| it.bytes) == slot.new.map(|it| it.bytes);
        let is_a =
            |kind, part: &StoredPart<'v>| part.stored.kind == kind && part.reencoded.is_some_and(|it| it.kind == kind);
        let are_all = |kind, new: Item<'v>| new.kind == kind && slot.parts.iter().all(|part| is_a(kind, part));
        let is_list = || self.has_undeclared_data && self.shapes.at(slot.place) == Shape::List;
        match (&slot.parts[..], slot.new) {
            // The program has not changed the only part.
            (&[only], _) if has_same_bytes(only) && !may_hide_change => Ok(Decision::Keep(only.stored)),
            // A `Latest` with the time of its last change: `{"$at":5,"$value":…}`.
            (_, Some(new)) if stamp_of(new).is_some() => Ok(Decision::InsideStamp(new)),
            // The outermost struct, a map, or a struct with `#[derive(Merge)]` that is still where it was read.
            (_, Some(new)) if are_all(Kind::Map, new) && self.shapes.is_by_field(slot.place) => {
                Ok(Decision::ByField(new))
            }
            // A list, but no tuple. Pairing its elements is needed only if some sibling has undeclared data.
            (_, Some(new)) if are_all(Kind::Array, new) && is_list() => Ok(Decision::ByElement(new)),
            _ => self.decide_whole(slot),
        }
    }

    /// Decides whether to keep or to replace a part as a whole.
    pub(super) fn decide_whole(&self, slot: &Slot<'v>) -> Result<Decision<'v>, Refusal<'v>> {
        let is_unchanged = |part: &StoredPart<'v>| part.reencoded.map(|it| it.hash) == slot.new.map(|it| it.hash);
        // Without a lossy part, nothing can be lost, so the write is never refused.
        let Some(part) = first_lossy(&slot.parts) else {
            return Ok(match (slot.new, slot.parts.first()) {
                (Some(new), _) if slot.parts.iter().any(is_unchanged) => Decision::Keep(new),
                // The type writes nothing for an undeclared null or an omitted empty value. Both stay.
                (None, Some(first)) if slot.parts.iter().all(is_unchanged) => Decision::Keep(first.stored),
                _ => Decision::Write { overwritten: None },
            });
        };
        // The candidates are the parts whose stored bytes may be the right result: each lossy part, and each unchanged part
        // whose stored data differs from its reencoded data, such as a `null` that is read as a default. With two
        // candidates, it is unknown which of them the new item comes from.
        let is_exact =
            |it: &StoredPart<'v>| it.reencoded.map(|read| read.unordered_hash) == Some(it.stored.unordered_hash);
        let candidates = slot.parts.iter().filter(|it| it.loss.first.is_some() || is_unchanged(it) && !is_exact(it));
        let is_new_struct = self.shapes.at(slot.place) == Shape::NewStruct;
        let is_single_value = !part.stored.is_container() && !part.reencoded.is_some_and(Item::is_container);
        // Each arm either returns a decision, or names the reason for a refusal. The first arm that matches wins.
        let problem = match slot.new {
            // Stored `{"city":"Ulm","zip":1}`, new `{"city":"Ulm"}`: the stored bytes stay.
            _ if is_unchanged(&part) && !is_new_struct && candidates.count() == 1 => {
                return Ok(Decision::Keep(part.stored));
            }
            // The type's merge has chosen between the siblings without seeing their undeclared data.
            _ if slot.parts.len() > 1 || slot.presence == Presence::InSomeSiblings => Problem::SIBLINGS_DIFFER,
            // Stored `"Paid"`, new `"Open"`: only the overwritten value is lost. The same holds for an empty container.
            _ if is_single_value || part.stored.is_blank() => return Ok(Decision::Write { overwritten: Some(part) }),
            // The type has read other data than is stored, such as `["Other"]` for `["Paid"]`, or does not write the part at
            // all. The program may not have seen the stored data, so it may not even remove the part.
            _ if part.loss.is_altered || part.reencoded.is_none() => Problem::CHANGED,
            // Stored `{"city":"Ulm","zip":1}`, new `null`: `zip` is removed together with its address.
            _ if self.is_removed(part, slot) => return Ok(Decision::Write { overwritten: Some(part) }),
            // The program has assigned a new struct with `#[derive(Merge)]`.
            _ if is_new_struct => Problem::NEW_STRUCT,
            // Stored `{"city":"Ulm","zip":1}`, new `{"city":"Bonn"}`.
            _ => Problem::CHANGED,
        };
        Err(Refusal(problem, part.loss))
    }

    /// Reports whether the program has removed the container in `part`, which is one of the parts in `slot`.
    fn is_removed(&self, part: StoredPart<'v>, slot: &Slot<'v>) -> bool {
        let root = self.siblings[part.sibling].root.stored;
        let find_shapes = || Shapes::of(root.notation, || (self.codec.recode)(root.bytes));
        let stored_shape = || self.stored_shapes[part.sibling].get_or_init(find_shapes).at(part.place);
        match slot.new {
            Some(new) => new.kind == Kind::Null,
            None if slot.is_entry => true,
            // `skip_serializing_if` has left out the field. That is a removal for an `Option` or a collection, but a struct
            // still exists.
            None => matches!(stored_shape(), Shape::Optional | Shape::List | Shape::Map),
        }
    }
}
