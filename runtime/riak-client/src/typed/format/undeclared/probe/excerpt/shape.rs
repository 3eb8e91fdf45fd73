//! [`Shape`]: guesses from its encoding whether a container is a collection, such as a `Vec` or a `HashMap`, or a struct.
//!
//! The guess decides which children an excerpt leaves out. A wrong guess only costs time, because each excerpt is
//! checked.

use super::{Item, Kind};

/// An item with more bytes than this is worth being made smaller.
const MAX_SMALL_LEN: usize = 512;

/// A map has two children for each entry, so this allows 64 fields.
const MAX_CHILDREN_OF_STRUCT: usize = 128;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Shape {
    /// Has too many children for a struct or a tuple.
    Collection,
    /// Any other array, and any other map whose values are all maps or all arrays, such as `{"home":{…},"work":{…}}`.
    Ambiguous,
    /// A map with mixed values, or with scalars. A scalar may be a tag, on which the types of the other entries depend.
    Struct,
}

impl Shape {
    pub(super) fn of<'v>(container: &'v Item<'v>) -> Self {
        let has_only = |kind| container.entries().all(|entry| entry.value.kind == kind);
        if container.child_count() > MAX_CHILDREN_OF_STRUCT {
            Self::Collection
        } else if container.kind == Kind::Array || has_only(Kind::Map) || has_only(Kind::Array) {
            Self::Ambiguous
        } else {
            Self::Struct
        }
    }
}

pub(super) fn is_large(item: &Item<'_>) -> bool {
    item.bytes.len() > MAX_SMALL_LEN
}

/// Returns how many children make a *row*: one element of an array, or the key and the value of an entry.
pub(super) fn children_per_row(collection: &Item<'_>) -> usize {
    if collection.kind == Kind::Map { 2 } else { 1 }
}

/// Encodes a collection with only its [`middle_row`].
pub(super) fn with_one_row<'v>(collection: &'v Item<'v>) -> Vec<u8> {
    collection.with_children(middle_row(collection).iter().map(|child| child.bytes))
}

/// Returns a typical row. It is taken from the middle, because a struct with a flattened map has its own fields first
/// or last.
pub(super) fn middle_row<'v>(collection: &'v Item<'v>) -> &'v [Item<'v>] {
    let mut rows = collection.children().chunks(children_per_row(collection));
    rows.nth(rows.len() / 2).unwrap_or_default()
}
