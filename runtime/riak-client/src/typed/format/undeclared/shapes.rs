//! [`Shapes`]: which kind of Rust value is behind each part of an encoded value.
//!
//! In JSON, a list looks like a tuple, and a map like a struct. But only a list or a map can lose a child and still be the same
//! thing. So the value is serialized once more, into an *outline*, which is a tree of [`Node`]s with their [`Shape`]s:
//!
//! | Rust | JSON | shape |
//! |--|--|--|
//! | `Vec<u8>` | `[1,2]` | `List` |
//! | `(u8, u8)` | `[1,2]` | `Whole` |
//! | `BTreeMap<String, u8>` | `{"x":1}` | `Map` |
//! | `Point { x: u8 }` | `{"x":1}` | `Whole` |
//! | `Point { x: Latest<u8> }`, where it was read | `{"x":1}` | `ReadStruct` |

use riak_runtime::Blob;
use serde::Serialize;

use crate::typed::format::item::{ByHash, Item, Notation, Place, ROOT, field_place};
use crate::typed::format::read_back::tracer::{Node, Role, Shape, Tracer};
use crate::typed::merge::stored_form::{stamp_of, without_stamp};
use crate::typed::thread_state::{OUTLINE, OutlineRequest};

/// The shapes of the outermost value, and of the children of each value that is changed field by field. A `Latest` has the
/// shape of its value.
#[derive(Default)]
pub(super) struct Shapes(ByHash<Shape>);

/// Gives [`Shapes::of`] the outline of a value, if it waits for one on this thread.
pub(in crate::typed::format) fn report_outline<T: Serialize>(value: &T, notation: Notation) {
    let answer = || Tracer::outline(value, notation == Notation::Json).map(OutlineRequest::Answered);
    OUTLINE.set(match OUTLINE.replace(OutlineRequest::None) {
        OutlineRequest::Open => answer().unwrap_or(OutlineRequest::None),
        other => other,
    });
}

impl Shapes {
    /// Returns the shapes of the value that `encode` returns. A format that calls none of this crate's formats has none.
    pub(super) fn of(notation: Notation, encode: impl FnOnce() -> Option<Blob>) -> Self {
        OUTLINE.set(OutlineRequest::Open);
        let (bytes, mut shapes) = (encode().unwrap_or_default(), Self::default());
        if let OutlineRequest::Answered(outline) = OUTLINE.replace(OutlineRequest::None)
            && let Some(root) = Item::parse(notation, &bytes)
        {
            shapes.add(&outline, root, ROOT);
        }
        shapes
    }

    /// Adds the shape of `node`, and those of the fields inside. `item` is the encoding of `node`.
    fn add(&mut self, node: &Node, item: Item<'_>, place: Place) {
        if let (Some(_), [_stamp, value]) = (stamp_of(item), &node.children[..]) {
            return self.add(value, without_stamp(item), place);
        }
        if node.shape != Shape::Whole {
            self.0.insert(place, node.shape);
        }
        if !self.is_by_field(place) {
            return;
        }
        let written = node.children.iter().filter(|child| !matches!(child.role, Role::Skipped(_)));
        let fields: Vec<_> = item.entries().collect();
        // The counts differ if the program's format changes the value after it has encoded it.
        if fields.len() == written.clone().count() {
            for (child, field) in written.zip(fields) {
                self.add(child, field.value, field_place(place, field.key));
            }
        }
    }

    pub(super) fn at(&self, place: Place) -> Shape {
        self.0.get(&place).copied().unwrap_or_default()
    }

    /// Reports whether any nested struct with `#[derive(Merge)]` has taken the place of a stored one.
    pub(super) fn has_new_struct(&self) -> bool {
        self.0.iter().any(|(&place, &shape)| shape == Shape::NewStruct && place != ROOT)
    }

    /// Reports whether the value at this place is still the same thing after a change of some of its fields.
    pub(super) fn is_by_field(&self, place: Place) -> bool {
        place == ROOT || matches!(self.at(place), Shape::Map | Shape::ReadStruct)
    }
}
