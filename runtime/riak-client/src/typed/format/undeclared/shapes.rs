//! [`Shapes`]: what a Rust type has written at each place, which its encoding does not show.
//!
//! In JSON, a list looks like a tuple, and a map like a struct. But only a list or a map can lose a child and still be the
//! same thing. So the value is serialized once more, into a tree of [`Node`]s.

use std::cell::Cell;

use riak_runtime::Blob;
use serde::Serialize;

use crate::typed::format::item::{ByHash, Item, Notation, Place, ROOT, field_place};
use crate::typed::format::read_back::tracer::{Node, Role, Shape, Tracer};
use crate::typed::merge::stored_form::{stamp_of, without_stamp};

/// The shapes of the outermost value, and of the children of each value that is changed field by field. A `Latest` has the
/// shape of its value.
#[derive(Default)]
pub(super) struct Shapes(ByHash<Shape>);

#[derive(Default)]
enum Request {
    #[default]
    None,
    Open,
    Answered(Node),
}

thread_local! {
    /// A format of the program's own, such as one with compression, does not show that its type is `Serialize`. But it calls
    /// one of this crate's formats, which answers here.
    static REQUEST: Cell<Request> = const { Cell::new(Request::None) };
}

/// Gives [`Shapes::of`] the outline of a value, if it waits for one on this thread.
pub(in crate::typed::format) fn report_outline<T: Serialize>(value: &T, notation: Notation) {
    REQUEST.set(match REQUEST.take() {
        Request::Open => Tracer::outline(value, notation == Notation::Json).map_or(Request::None, Request::Answered),
        other => other,
    });
}

impl Shapes {
    /// Returns the shapes of the value that `encode` returns. A format that calls none of this crate's formats has none.
    pub(super) fn of(notation: Notation, encode: impl FnOnce() -> Option<Blob>) -> Self {
        REQUEST.set(Request::Open);
        let (bytes, mut shapes) = (encode().unwrap_or_default(), Self::default());
        if let (Request::Answered(outline), Some(root)) = (REQUEST.take(), Item::parse(notation, &bytes)) {
            shapes.add(&outline, root, ROOT);
        }
        shapes
    }

    fn add(&mut self, node: &Node, item: Item<'_>, place: Place) {
        if let (Some(_), [_stamp, value]) = (stamp_of(item), &node.children[..]) {
            return self.add(value, without_stamp(item), place);
        }
        self.0.extend((node.shape != Shape::Whole).then_some((place, node.shape)));
        let written = node.children.iter().filter(|child| !matches!(child.role, Role::Skipped(_)));
        let entries: Vec<_> = if self.is_changed_by_field(place) { item.entries().collect() } else { return };
        // The counts differ if the program's format changes the value after it has encoded it.
        if entries.len() == written.clone().count() {
            written.zip(entries).for_each(|(child, it)| self.add(child, it.value, field_place(place, it.key)));
        }
    }

    pub(super) fn at(&self, place: Place) -> Shape {
        self.0.get(&place).copied().unwrap_or_default()
    }

    pub(super) fn has_new_struct(&self) -> bool {
        self.0.iter().any(|(&place, &shape)| shape == Shape::NewStruct && place != ROOT)
    }

    pub(super) fn is_changed_by_field(&self, place: Place) -> bool {
        place == ROOT || matches!(self.at(place), Shape::Map | Shape::ReadStruct)
    }
}
