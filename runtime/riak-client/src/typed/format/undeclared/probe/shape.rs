//! [`Shape`]: whether an encoded array or map is a collection in Rust, or a struct or a tuple.
//!
//! | container | is | if the program's type |
//! |--|--|--|
//! | `[1,2]` | a collection | reads `[1,2,1]`, and writes fewer elements for `[]` |
//! | `{"a":1}` | a struct | refuses `{"a":1,"a":1}` |
//! | `{"a":1}` | a collection | writes one entry for `{"a":1,"a":1}`, and does not ignore an unknown key |
//!
//! Such a probe decodes the whole value. So containers at one *place*, such as the elements of a list, [share](Sharing) it.

use super::{Edit, Effect, Item, Kind, Place, Prober, Sharing};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Shape {
    /// A list, a set or a map.
    Collection,
    Struct,
    /// A tuple, an empty container, or a struct whose errors are caught, as in an `untagged` enum that falls back to a `Value`.
    /// Unlike a collection, it cannot be changed if it has hidden data. Unlike a struct, it has no aliases.
    Other,
}

impl<'v> Prober<'v> {
    pub(crate) fn is_collection(&self, container: &'v Item<'v>) -> bool {
        self.shape(container) == Shape::Collection
    }

    pub(crate) fn is_struct(&self, map: &'v Item<'v>) -> bool {
        // The second test alone would be right, but needs a probe for each of a thousand `HashMap`s with different keys.
        self.shape_at(self.place_of(map), map, Sharing::All) != Shape::Collection && self.shape(map) == Shape::Struct
    }

    /// With an `untagged` enum, one element of a list can be a struct and the next one a map. So maps share the probe only
    /// if they have the same first key.
    fn shape(&self, container: &'v Item<'v>) -> Shape {
        let sharing = container.entries().next().map_or(Sharing::All, |first| Sharing::SameFirstKey(first.key.hash));
        self.shape_at(self.place_of(container), container, sharing)
    }

    /// Like [`shape`](Self::shape), for a caller that has the place of the container, and chooses how the probe is shared.
    pub(super) fn shape_at(&self, place: Place, container: &'v Item<'v>, sharing: Sharing) -> Shape {
        let effect = |edit| self.effect_at(place, container, edit, sharing);
        let is_list =
            || effect(Edit::RepeatFirstElement).is_accepted() && effect(Edit::RemoveChildren) == Effect::Changed;
        // A struct that is read from a `Value` accepts repeated keys too. But unlike a map, it ignores an unknown key.
        let is_map =
            || effect(Edit::RepeatChildren) == Effect::Ignored && !effect(Edit::AddUnknownKey).may_be_ignored();
        match container.kind {
            _ if container.child_count() == 0 => Shape::Other,
            Kind::Array if is_list() => Shape::Collection,
            Kind::Map if is_map() => Shape::Collection,
            Kind::Map if effect(Edit::RepeatChildren) == Effect::Refused => Shape::Struct,
            _ => Shape::Other,
        }
    }
}
