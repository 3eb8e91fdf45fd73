//! [`Shape`]: whether an encoded array or map is a collection in Rust, or a struct or a tuple.
//!
//! The program's type shows this by what it does if the children of the container are repeated:
//!
//! | the type reads | and then | shape |
//! |--|--|--|
//! | `[1,2,1,2]`, or `{"a":1,"a":1}` | fails | [`Shape::StructOrTuple`] |
//! | `[1,2,1,2]` | writes four elements | [`Shape::List`] |
//! | `[1,2,1,2]` | writes two elements | [`Shape::Set`] |
//! | `{"a":1,"a":1}` | writes one entry | [`Shape::Map`] |
//!
//! Such a probe decodes the whole value. So containers at one *place*, such as the elements of a list, [share](Sharing) it.

use super::{Edit, Effect, Item, Kind, Prober, Sharing};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Shape {
    StructOrTuple,
    List,
    Set,
    Map,
    /// For example, an empty container, or a struct in an `untagged` enum that falls back to a `Value`. It is neither a
    /// collection nor a struct, so a write treats it as the one of the two that allows less.
    Unknown,
}

impl Shape {
    pub(super) fn is_collection(self) -> bool {
        matches!(self, Self::List | Self::Set | Self::Map)
    }
}

impl<'v> Prober<'v> {
    pub(crate) fn is_collection(&self, container: &'v Item<'v>) -> bool {
        self.shape(container).is_collection()
    }

    pub(crate) fn is_set(&self, array: &'v Item<'v>) -> bool {
        self.shape(array) == Shape::Set
    }

    pub(crate) fn is_struct(&self, map: &'v Item<'v>) -> bool {
        // The second test alone would be right, but needs a probe for each of a thousand `HashMap`s with different keys.
        let is_collection_at_place = self.shape_at(self.place_of(map), map, Sharing::All).is_collection();
        !is_collection_at_place && self.shape(map) == Shape::StructOrTuple
    }

    /// Reports whether the type writes the elements of an array in the order in which it reads them, and does not sort them.
    pub(crate) fn keeps_order(&self, array: &'v Item<'v>) -> bool {
        let elements = array.children();
        match elements.iter().position(|element| element.unordered_hash != elements[0].unordered_hash) {
            Some(other) => !self.effect(array, Edit::SwapElements(other), Sharing::All).may_be_ignored(),
            // The elements look alike, so a swap would show nothing.
            None => elements.len() < 2 || !self.is_set(array),
        }
    }

    /// With an `untagged` enum, one element of a list can be a struct and the next one a map. So maps share the probe only
    /// if they have the same first key.
    fn shape(&self, container: &'v Item<'v>) -> Shape {
        let sharing = container.entries().next().map_or(Sharing::All, |first| Sharing::Same(first.key.hash));
        self.shape_at(self.place_of(container), container, sharing)
    }

    /// Like [`shape`](Self::shape), for a caller that has the place of the container, and chooses how the probe is shared.
    pub(super) fn shape_at(&self, place: u64, container: &'v Item<'v>, sharing: Sharing) -> Shape {
        if container.child_count() == 0 {
            return Shape::Unknown;
        }
        let effect = |edit| self.effect_at(place, container, edit, sharing);
        match (container.kind, effect(Edit::RepeatChildren)) {
            (_, Effect::Refused) => Shape::StructOrTuple,
            (Kind::Array, Effect::Changed) => Shape::List,
            (Kind::Array, Effect::Ignored) => Shape::Set,
            // A struct that is read from a `Value` accepts repeated keys too. But unlike a map, it ignores an unknown key.
            (Kind::Map, Effect::Ignored) if !effect(Edit::AddUnknownKey).may_be_ignored() => Shape::Map,
            _ => Shape::Unknown,
        }
    }
}
