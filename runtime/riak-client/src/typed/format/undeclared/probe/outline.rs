//! [`Outline`]: how a large container can be made small, so that the program's type still reads one of its children.
//!
//! Each smaller form is tried, and is used only if the type can read it. If the child `b` is needed:
//!
//! | container | becomes |
//! |--|--|
//! | the list `[a,b,…,x,y,z]` | `[b]`, or if the list has a minimum length, `[b,z,y,x]` |
//! | a struct with a flattened map, `{"size":9,"ada":a,"bob":b,…}` | `{"bob":b,"size":9}` |
//! | the struct `{"rows":b,"tags":[x,y,…],"text":"A long…"}` | `{"rows":b,"tags":[x],"text":""}` |

use std::borrow::Cow;

use super::shorten::shorten_fields;
use super::{Entry, Item, Kind};

/// An item with more bytes than this is large.
const MAX_SMALL_LEN: usize = 512;

/// A container with more children than this is taken for a collection. A map has two children for each entry.
const MAX_CHILDREN_OF_STRUCT: usize = 128;

/// How many other elements stay in a list with a minimum length, such as the points of a polygon.
const OTHER_ELEMENTS: usize = 3;

/// Reports whether the type reads the whole value if these bytes replace the item that is being made small.
pub(super) type IsReadable<'r> = &'r dyn Fn(&[u8]) -> bool;

/// The children that stay in a large container.
pub(super) enum Outline<'v> {
    /// The needed child comes first, and is followed by these.
    Collection { companions: Vec<&'v Item<'v>> },
    /// All children stay in their positions. A tuple counts as a struct.
    Struct { children: Vec<Cow<'v, [u8]>> },
}

/// How much of a container may be left out.
#[derive(Clone, Copy, Hash)]
pub(super) enum Reduction {
    /// Anything without which the type still reads the value.
    Full,
    /// Only the rows of a long collection. An `untagged` enum could read any other reduction as another variant.
    OnlyRows,
}

impl<'v> Outline<'v> {
    pub(super) fn new(container: &'v Item<'v>, reduction: Reduction, is_readable: IsReadable<'_>) -> Self {
        let reduction = if is_read_through_value(container, is_readable) { Reduction::OnlyRows } else { reduction };
        match reduction {
            Reduction::Full => match companions_in_collection(container, is_readable) {
                Some(companions) => Self::Collection { companions },
                None => Self::Struct { children: shorten_fields(container, is_readable) },
            },
            // A collection without these children could be read as another variant too.
            Reduction::OnlyRows if has_many_children(container) => {
                Self::Collection { companions: likely_required(container) }
            }
            Reduction::OnlyRows => {
                Self::Struct { children: container.children().iter().map(|child| child.bytes.into()).collect() }
            }
        }
    }
}

/// Reports whether a map is a struct that the program converts from a `Value`. That code may try one version after another.
fn is_read_through_value(container: &Item<'_>, is_readable: IsReadable<'_>) -> bool {
    let has_required_field = || !is_readable(&container.with_children([b""; 0]));
    container.kind == Kind::Map && has_required_field() && accepts_repetition(container, is_readable)
}

/// A collection and a `Value` accept their children twice. A struct refuses `{"a":1,"a":1}`, and a pair refuses `[1,2,1,2]`.
fn accepts_repetition(container: &Item<'_>, is_readable: IsReadable<'_>) -> bool {
    let children = || container.children().iter().map(|child| child.bytes);
    is_readable(&container.with_children(children().chain(children())))
}

/// Returns the children that have to stay beside each row; `None` if the container is no collection.
fn companions_in_collection<'v>(container: &'v Item<'v>, is_readable: IsReadable<'_>) -> Option<Vec<&'v Item<'v>>> {
    let is_collection =
        has_many_children(container) || (has_only_rows(container) && accepts_repetition(container, is_readable));
    if !is_collection {
        return None;
    }
    if is_readable(&container.with_children(one_element_or_entry(container).iter().map(|child| child.bytes))) {
        return Some(Vec::new());
    }
    let companions = likely_required(container);
    // Such a map is a struct with many fields. Its rows are further down.
    let is_struct = container.kind == Kind::Map && companions.iter().any(|it| is_large(it));
    (!is_struct).then_some(companions)
}

/// A scalar in a map may be a tag, on which the type of the other entries depends.
pub(super) fn has_only_rows<'v>(container: &'v Item<'v>) -> bool {
    container.entries().all(|entry| entry.value.is_container())
}

pub(super) fn is_large(item: &Item<'_>) -> bool {
    item.bytes.len() > MAX_SMALL_LEN
}

pub(super) fn has_many_children(container: &Item<'_>) -> bool {
    container.child_count() > MAX_CHILDREN_OF_STRUCT
}

/// Returns the middle element of an array, or the key and the value of the middle entry of a map. The middle is used because
/// a struct with a flattened map usually has its own fields first or last.
pub(super) fn one_element_or_entry<'v>(container: &'v Item<'v>) -> &'v [Item<'v>] {
    let mut all = container.children().chunks(if container.kind == Kind::Map { 2 } else { 1 });
    all.nth(all.len() / 2).unwrap_or_default()
}

/// Returns the children without which the type may refuse a collection.
fn likely_required<'v>(collection: &'v Item<'v>) -> Vec<&'v Item<'v>> {
    if collection.kind == Kind::Array {
        return collection.children().iter().rev().take(OTHER_ELEMENTS).collect();
    }
    // The values of a flattened map look alike. So an entry that looks different may be a required field.
    let look = |value: &'v Item<'v>| (value.kind, value.is_number(), value.entries().next().map(|it| it.key.hash));
    let usual_look = one_element_or_entry(collection).last().map(look);
    let is_unusual = |entry: &Entry<'v>| Some(look(entry.value)) != usual_look;
    collection.entries().filter(is_unusual).flat_map(|entry| [entry.key, entry.value]).collect()
}
