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

use super::{Entry, Item, Kind};

/// An item with more bytes than this is large.
const MAX_SMALL_LEN: usize = 512;

/// A container with more children than this is taken for a collection. A map has two children for each entry.
const MAX_CHILDREN_OF_STRUCT: usize = 128;

/// How many other elements stay in a list with a minimum length, such as the points of a polygon.
const OTHER_ELEMENTS: usize = 3;

/// How many levels of a struct's large members are shortened. Without a limit, a deep tree would take quadratic time.
const MAX_DEPTH: usize = 4;

/// Reports whether the type reads the whole value if these bytes replace the item that is being made small.
type IsReadable<'r> = &'r dyn Fn(&[u8]) -> bool;

/// The children that stay in a large container.
pub(super) enum Outline<'v> {
    /// The needed child comes first, and is followed by these.
    Collection { companions: Vec<&'v Item<'v>> },
    /// All children stay in their positions. A tuple counts as a struct.
    Struct { children: Vec<Cow<'v, [u8]>> },
}

impl<'v> Outline<'v> {
    pub(super) fn new(container: &'v Item<'v>, is_readable: IsReadable<'_>) -> Self {
        let children = || container.children().iter().map(|child| child.bytes);
        // A struct or a tuple refuses to read its children twice.
        let accepts_repetition = || is_readable(&container.with_children(children().chain(children())));
        if !has_many_children(container) && !accepts_repetition() {
            return Self::Struct {
                children: shorten_children(container, container.children(), MAX_DEPTH, is_readable),
            };
        }
        let only_one = container.with_children(one_element_or_entry(container).iter().map(|child| child.bytes));
        Self::Collection { companions: if is_readable(&only_one) { Vec::new() } else { likely_required(container) } }
    }
}

pub(super) fn is_large(item: &Item<'_>) -> bool {
    item.bytes.len() > MAX_SMALL_LEN
}

fn has_many_children(container: &Item<'_>) -> bool {
    container.child_count() > MAX_CHILDREN_OF_STRUCT
}

/// Returns the middle element of an array, or the key and the value of the middle entry of a map. In a struct with a flattened
/// map, the middle is the least likely place of a field.
fn one_element_or_entry<'v>(container: &'v Item<'v>) -> &'v [Item<'v>] {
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

/// Shortens one after another of the `kept` children of a `container`.
fn shorten_children<'v>(
    container: &'v Item<'v>,
    kept: &'v [Item<'v>],
    levels_left: usize,
    is_readable: IsReadable<'_>,
) -> Vec<Cow<'v, [u8]>> {
    let mut children: Vec<_> = kept.iter().map(|child| Cow::from(child.bytes)).collect();
    for (position, child) in kept.iter().enumerate().filter(|(_, child)| levels_left > 0 && is_large(child)) {
        let is_readable_as_child = |bytes: &[u8]| {
            let mut replaced: Vec<&[u8]> = children.iter().map(AsRef::as_ref).collect();
            replaced[position] = bytes;
            is_readable(&container.with_children(replaced))
        };
        children[position] = shorten(child, levels_left - 1, &is_readable_as_child);
    }
    children
}

/// Returns a smaller item that the type reads in place of a large one, or else that item.
fn shorten<'v>(item: &'v Item<'v>, levels_left: usize, is_readable: IsReadable<'_>) -> Cow<'v, [u8]> {
    if !item.is_container() {
        let empty_text = item.notation().short_text("");
        return if is_readable(&empty_text) { empty_text.into() } else { item.bytes.into() };
    }
    // One child stays, because some collections must not be empty.
    let only_one = one_element_or_entry(item);
    let kept = if is_readable(&item.with_children(only_one.iter().map(|child| child.bytes))) {
        only_one
    } else if has_many_children(item) {
        return item.bytes.into();
    } else {
        item.children()
    };
    item.with_children(shorten_children(item, kept, levels_left, is_readable)).into()
}
