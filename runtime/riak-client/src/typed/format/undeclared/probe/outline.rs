//! [`Outline`]: guesses how a large container can be made small, so that the program's type still reads one of its children.
//!
//! The result is a part of an *excerpt*, which is a small copy of a large value. A wrong guess only costs time, because each
//! excerpt is checked before it is used. If the child `b` is needed:
//!
//! | container | [`Reduction::Strong`] | [`Reduction::Weak`] |
//! |--|--|--|
//! | the list `[a,b,…,x,y,z]` | `[b]` | `[b,z,y,x]` |
//! | the struct `{"rows":b,"tags":[x,y,…],"text":"A long…"}` | `{"rows":b,"tags":[x],"text":""}` | unchanged |
//! | a struct with a flattened map, `{"size":9,"ada":a,"bob":b,…}` | `{"bob":b}` | `{"bob":b,"size":9}` |

use std::borrow::Cow;

use super::{Entry, Item, Kind};

/// An item with more bytes than this is large.
const MAX_SMALL_LEN: usize = 512;

/// A container with more children than this is taken for a collection. A map has two children for each entry.
const MAX_CHILDREN_OF_STRUCT: usize = 128;

/// How many other elements a weak reduction keeps, for a list with a minimum length, such as the points of a polygon.
const OTHER_ELEMENTS: usize = 3;

#[derive(Clone, Copy, Hash)]
pub(super) enum Reduction {
    /// Gives the smallest excerpt, and suits most types.
    Strong,
    /// For a type that refuses the smallest excerpt.
    Weak,
}

/// The children that stay in a large container.
pub(super) enum Outline<'v> {
    /// The needed child comes first, and is followed by these.
    Collection { companions: Vec<&'v Item<'v>> },
    /// All children stay in their positions. A tuple counts as a struct.
    Struct { children: Vec<Cow<'v, [u8]>> },
}

impl<'v> Outline<'v> {
    /// `is_readable` reports whether the type reads some bytes in place of the `container`.
    pub(super) fn new(container: &'v Item<'v>, reduction: Reduction, is_readable: impl Fn(&[u8]) -> bool) -> Self {
        let child_bytes = || container.children().iter().map(|child| child.bytes);
        // A struct or a tuple refuses to read its children twice.
        let accepts_repetition = || is_readable(&container.with_children(child_bytes().chain(child_bytes())));
        let is_collection = has_many_children(container) || accepts_repetition();
        match reduction {
            Reduction::Strong if is_collection => Self::Collection { companions: Vec::new() },
            Reduction::Weak if is_collection => Self::Collection { companions: likely_required(container) },
            Reduction::Strong => Self::Struct { children: container.children().iter().map(shortened).collect() },
            Reduction::Weak => Self::Struct { children: child_bytes().map(Cow::from).collect() },
        }
    }
}

pub(super) fn is_large(item: &Item<'_>) -> bool {
    item.bytes.len() > MAX_SMALL_LEN
}

fn has_many_children(container: &Item<'_>) -> bool {
    container.child_count() > MAX_CHILDREN_OF_STRUCT
}

/// Returns a small item that the type probably accepts in place of `item`.
fn shortened<'v>(item: &Item<'v>) -> Cow<'v, [u8]> {
    let is_tuple = || item.children().iter().any(|element| element.kind != item.children()[0].kind);
    // A collection keeps its first element or entry, because some collections must not be empty.
    let kept_children = match item.kind {
        _ if !is_large(item) => return item.bytes.into(),
        Kind::Null | Kind::Scalar => return item.notation().short_text("").into(),
        Kind::Array if has_many_children(item) || !is_tuple() => 1,
        Kind::Map if has_many_children(item) => 2,
        Kind::Array | Kind::Map => item.child_count(),
    };
    item.with_children(item.parse_children().take(kept_children).map(|child| shortened(&child))).into()
}

/// Returns the children without which the type may refuse a collection.
fn likely_required<'v>(collection: &'v Item<'v>) -> Vec<&'v Item<'v>> {
    if collection.kind == Kind::Array {
        return collection.children().iter().rev().take(OTHER_ELEMENTS).collect();
    }
    // The values of a flattened map look alike, and are the majority. So an entry that looks different may be a required field.
    let first_key = |value: &'v Item<'v>| value.entries().next().map(|entry| entry.key.hash);
    let look = |entry: &Entry<'v>| (entry.value.kind, entry.value.is_number(), first_key(entry.value));
    let middle = collection.entries().count() / 2;
    let usual_look = collection.entries().nth(middle).as_ref().map(look);
    collection.entries().filter(|it| Some(look(it)) != usual_look).flat_map(|it| [it.key, it.value]).collect()
}
