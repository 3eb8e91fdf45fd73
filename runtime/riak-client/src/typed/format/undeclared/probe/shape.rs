//! [`Shape`]: whether an encoded array or map is a collection in Rust, or a struct or a tuple.
//!
//! The program's type shows this by what it does if the children of the container are repeated:
//!
//! | the type reads | and then | shape |
//! |--|--|--|
//! | `[1,2,1,2]`, or `{"a":1,"a":1}` | fails | [`Shape::Struct`] |
//! | `[1,2,1,2]` | writes four elements | [`Shape::List`] |
//! | `[1,2,1,2]` | writes two elements | [`Shape::Set`] |
//! | `{"a":1,"a":1}` | writes one entry | [`Shape::Map`] |
//!
//! Such a *probe* decodes the whole value, so all items at one *place* share it. A place is a path without the steps into
//! collections: `lines[0].tags` and `lines[1].tags` are one place, but the fields `home` and `work` are two.

use super::{Edit, Effect, Item, Kind, Prober, Step, hash};

/// A map with more entries is not expected to be a plain struct.
const MAX_STRUCT_FIELDS: usize = 32;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Shape {
    /// A struct or a tuple.
    Struct,
    List,
    Set,
    Map,
    /// For example, an empty container, or a struct in an `untagged` enum that falls back to a `Value`.
    Unknown,
}

impl<'v> Prober<'v> {
    /// Returns the shape of the containers at the place of this one.
    pub(crate) fn shape(&self, container: &'v Item<'v>) -> Shape {
        self.probe_shape(self.place_of(container), container, None)
    }

    /// Like [`shape`](Self::shape), but right even if one element of a list is a struct and the next one a map, as with an
    /// `untagged` enum. Only maps with the same first key share their probe, so this can be slow for many maps.
    pub(crate) fn exact_shape(&self, container: &'v Item<'v>) -> Shape {
        let first_key = container.entries().next().map(|entry| entry.key.hash);
        self.probe_shape(self.place_of(container), container, first_key)
    }

    /// Reports whether a container is certainly a list, a set or a map.
    pub(crate) fn is_collection(&self, container: &'v Item<'v>) -> bool {
        matches!(self.exact_shape(container), Shape::List | Shape::Set | Shape::Map)
    }

    /// Returns a hash of the place of an item.
    pub(super) fn place_of(&self, item: &Item<'_>) -> u64 {
        self.root_of(item).ancestors_of(item).fold(0, |place, (parent, step, child)| {
            // The children of a map are its keys and its values.
            let is_wide = parent.children().len() > 2 * MAX_STRUCT_FIELDS;
            match (self.probe_shape(place, parent, None), step) {
                (Shape::List | Shape::Set | Shape::Map, _) => hash(place),
                // A struct with a flattened `HashMap` can have thousands of entries. Values with the same keys share a place.
                _ if is_wide && child.kind == Kind::Map => hash((place, child.keys_hash())),
                (_, Step::Key(key)) => hash((place, key.hash)),
                (_, Step::Index(index)) => hash((place, index)),
            }
        })
    }

    fn probe_shape(&self, place: u64, container: &'v Item<'v>, group: Option<u64>) -> Shape {
        if container.is_blank() {
            return Shape::Unknown;
        }
        let effect = |edit| self.effect_at(place, container, edit, group);
        match (container.kind, effect(Edit::RepeatChildren)) {
            (_, Effect::Refused) => Shape::Struct,
            (Kind::Array, Effect::Changed) => Shape::List,
            (Kind::Array, Effect::Ignored) => Shape::Set,
            // A struct that is read from a `Value` accepts repeated keys too. But unlike a map, it ignores an unknown key.
            (Kind::Map, Effect::Ignored) if !effect(Edit::AddUnknownKey).may_be_ignored() => Shape::Map,
            _ => Shape::Unknown,
        }
    }
}
