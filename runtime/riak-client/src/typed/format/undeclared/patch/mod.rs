//! [`apply`]: builds the value to store from the *new form*, which is the encoding of the program's changed object, and from
//! the stored parts that the program has not changed.
//!
//! The walk follows the new form. For each item, it has the [`Part`]s of the siblings in the same place, and the item's
//! [`Shape`] decides what becomes of them:
//!
//! | shape | a change is applied |
//! |--|--|
//! | the outermost struct, a merging struct that was read, or a map | field by field, in [`map`] |
//! | a list | element by element, in [`list`] |
//! | any other | to the whole part, and is refused if that would lose undeclared data |
//!
//! A *merging struct* has `#[derive(Merge)]`. It is a *new struct* if the program has made it, or moved it from another place.
//! A new struct must not inherit the undeclared fields of the stored one.
//!
//! A part with undeclared data can be removed. Whether it may have moved instead is checked after the walk, in [`moves`].

mod list;
mod map;
mod moves;

use std::borrow::Cow;

use self::moves::Changes;
use super::comparison::{Comparison, Fields, Part};
use super::{Problem, Shapes, ValueFault};
use crate::typed::format::item::{ByHash, Hashes, Item, Kind, Place, ROOT};
use crate::typed::format::read_back::tracer::Shape;
use crate::typed::merge::stored_form::{stamp_of, without_stamp};

/// Returns the bytes to store in place of the `siblings`. `shapes` are those of `new`.
pub(super) fn apply<'v>(
    siblings: &mut [Comparison<'v>],
    new: Item<'v>,
    shapes: &Shapes,
) -> Result<Vec<u8>, ValueFault> {
    let parts: Vec<_> = siblings.iter().map(|sibling| sibling.root).collect();
    let (has_undeclared_data, has_new_struct) = (first_lost(&parts).is_some(), shapes.has_new_struct());
    let (stored_shapes, changes) = Default::default();
    let mut patch = Patch { siblings, shapes, has_undeclared_data, has_new_struct, stored_shapes, changes };
    let result = patch.part(parts, Some(new), ROOT, Presence::InAllSiblings).and_then(|result| {
        patch.changes.check_moves(patch.siblings)?;
        Ok(result.unwrap_or_default().into_owned())
    });
    result.map_err(|Refusal(problem, lost)| {
        let sibling = patch.siblings.iter().find(|sibling| sibling.root.stored.contains(lost));
        problem.at(sibling.and_then(|sibling| sibling.root.stored.path_to(lost)))
    })
}

/// A problem, and the stored bytes of the undeclared data that it concerns.
struct Refusal<'v>(Problem, &'v [u8]);

/// Which siblings have a part. If only some do, the type's merge may have dropped the part, without seeing its undeclared data.
#[derive(Clone, Copy, PartialEq)]
enum Presence {
    InAllSiblings,
    InSomeSiblings,
}

/// The bytes to store for an item; `None` leaves it out.
type Patched<'v> = Result<Option<Cow<'v, [u8]>>, Refusal<'v>>;

struct Patch<'p, 'v> {
    siblings: &'p mut [Comparison<'v>],
    shapes: &'p Shapes,
    has_undeclared_data: bool,
    has_new_struct: bool,
    /// The shapes of each sibling's reencoded form. They are computed only for [`Patch::is_removal`].
    stored_shapes: ByHash<Shapes>,
    changes: Changes<'v>,
}

/// Returns the first undeclared data in these parts.
fn first_lost<'v>(parts: &[Part<'v>]) -> Option<&'v [u8]> {
    parts.iter().find_map(|part| part.loss.first)
}

impl<'v> Patch<'_, 'v> {
    /// Returns what to store in a place where the siblings have these `parts`, and the program wants `new`.
    fn part(
        &mut self,
        mut parts: Vec<Part<'v>>,
        new: Option<Item<'v>>,
        place: Place,
        presence: Presence,
    ) -> Patched<'v> {
        // Only the `Latest` with the greatest stamp counts, even in an undeclared field. Any stamp is greater than `None`.
        let latest = parts.iter().filter_map(|part| stamp_of(part.stored)).max();
        let superseded = parts.extract_if(.., |part| stamp_of(part.stored) < latest);
        self.changes.remove(superseded.filter(|part| part.reencoded.is_some()));
        // Siblings that agree in a part count as one.
        let mut seen = Hashes::default();
        parts.retain(|part| seen.insert(part.stored.hash));

        let is_unchanged = |part: &Part<'v>| part.reencoded.map(|it| it.bytes) == new.map(|it| it.bytes);
        // Even an unchanged part can contain a new struct, or be the outermost one, with dropped or converted fields.
        let needs_walk = place == ROOT || self.has_new_struct && first_lost(&parts).is_some();
        let value = match (&parts[..], new) {
            ([only], _) if is_unchanged(only) && !needs_walk => return Ok(Some(only.stored.bytes.into())),
            (_, None) => return self.whole(&parts, None, place, presence),
            (_, Some(new)) => without_stamp(new),
        };
        // If `new` has a stamp, the value inside is patched, and then put back beside the new stamp.
        if let Some(stamped) = new.filter(|new| new.bytes.len() != value.bytes.len()) {
            for part in parts.iter_mut().filter(|part| part.reencoded.is_some()) {
                (part.stored, part.reencoded) = (without_stamp(part.stored), part.reencoded.map(without_stamp));
            }
            let bytes = self.part(parts, Some(value), place, presence)?.unwrap_or_default();
            return Ok(Some(stamped.with_replaced(value, &bytes).into()));
        }
        let has_same_kind =
            |it: &Part<'v>| it.stored.kind == value.kind && it.reencoded.is_some_and(|it| it.kind == value.kind);
        match (parts.iter().all(has_same_kind).then_some(value.kind), self.shapes.at(place)) {
            (Some(Kind::Map), _) if self.shapes.is_changed_by_field(place) => self.map(&parts, value, place, presence),
            (Some(Kind::Array), Shape::List) if self.has_undeclared_data => self.list(&parts, value, place, presence),
            _ => self.whole(&parts, new, place, presence),
        }
    }

    /// Keeps, replaces or removes a part as a whole.
    fn whole(&mut self, parts: &[Part<'v>], new: Option<Item<'v>>, place: Place, presence: Presence) -> Patched<'v> {
        let is_unchanged = |part: &Part<'v>| part.reencoded.map(|it| it.hash) == new.map(|it| it.hash);
        let Some((lossy, lost)) = parts.iter().find_map(|part| Some((*part, part.loss.first?))) else {
            self.changes.written.extend(new.filter(|_| !parts.iter().any(is_unchanged)));
            // The type writes nothing for an undeclared null or an omitted empty value, which stay.
            let unwritten = parts.first().filter(|_| parts.iter().all(|part| part.reencoded.is_none()));
            return Ok(new.or_else(|| unwritten.map(|part| part.stored)).map(|item| item.bytes.into()));
        };
        // An unchanged part stays only if no other sibling could claim its place: with undeclared data, or with other stored
        // bytes that the type reads as the same value, such as a null.
        let is_exact =
            |part: &Part<'v>| part.reencoded.is_some_and(|it| it.unordered_hash == part.stored.unordered_hash);
        let claims = parts.iter().filter(|it| it.loss.first.is_some() || is_unchanged(it) && !is_exact(it));
        let is_new_struct = self.shapes.at(place) == Shape::NewStruct;
        if is_unchanged(&lossy) && claims.count() == 1 && !is_new_struct {
            return Ok(Some(lossy.stored.bytes.into()));
        }
        let is_single_value = !lossy.stored.is_container() && !lossy.reencoded.is_some_and(Item::is_container);
        let problem = match new {
            // The type's merge has chosen between the siblings without seeing their undeclared data.
            _ if parts.len() > 1 || presence == Presence::InSomeSiblings => Problem::SIBLINGS_DIFFER,
            // Overwriting an unknown variant, for example, loses only the value that the program has replaced.
            _ if is_single_value || lossy.stored.is_blank() => return Ok(self.overwrite(lossy, new)),
            // The program has seen a substitute or a default, and not what is stored.
            _ if lossy.loss.is_altered || lossy.reencoded.is_none() => Problem::ALTERED,
            // The program has removed the container, and with it the undeclared fields inside.
            _ if self.is_removal(lossy, new) => return Ok(self.overwrite(lossy, new)),
            _ if is_new_struct => Problem::NEW_STRUCT,
            _ => Problem::CHANGED,
        };
        Err(Refusal(problem, lost))
    }

    fn overwrite(&mut self, part: Part<'v>, new: Option<Item<'v>>) -> Option<Cow<'v, [u8]>> {
        self.changes.remove([part]);
        self.changes.written.extend(new);
        new.map(|new| new.bytes.into())
    }

    /// Reports whether the program has removed a container. A struct that `skip_serializing_if` leaves out is absent, too,
    /// but still exists.
    fn is_removal(&mut self, part: Part<'v>, new: Option<Item<'v>>) -> bool {
        let Comparison { codec, root, .. } = self.siblings[part.sibling];
        let stored_shapes = || Shapes::of(root.stored.notation, || (codec.recode)(root.stored.bytes));
        match new {
            Some(new) => new.kind == Kind::Null,
            // An entry of a map is absent only if it was removed.
            None if part.field_name.is_none() => true,
            None => {
                let shape = self.stored_shapes.entry(part.sibling as u64).or_insert_with(stored_shapes).at(part.place);
                matches!(shape, Shape::Optional | Shape::List | Shape::Map)
            }
        }
    }
}
