//! [`shorten_fields`]: replaces the long fields of a struct by short ones that the program's type can still read.
//!
//! A probe of one row of a list has to decode the struct around that list, so the other fields should be cheap:
//!
//! | field | becomes | stays as it is, for example, if it |
//! |--|--|--|
//! | `"A long text…"` | `""` | is encrypted |
//! | `[a,b,c,…]` | `[b]` | has a minimum length |
//! | `{"id":1,"text":"A long text…"}` | `{"id":1,"text":""}` | has only short fields |

use std::borrow::Cow;
use std::cmp::Reverse;

use super::Item;
use super::shape::{Shape, is_large, middle_row, with_one_row};

/// A field of the struct with more bytes than this is shortened. Further down, only large items are.
const MAX_SHORT_FIELD_LEN: usize = 64;

/// These two limit the number of decodes, for a wide struct and for a deep tree.
const MAX_SHORTENED_CHILDREN: usize = 64;
const MAX_DEPTH: usize = 4;

/// Reports whether the type reads the whole value if these bytes replace the item that is being made small.
pub(super) type IsReadable<'r> = &'r dyn Fn(&[u8]) -> bool;

/// Returns the bytes of each child of a struct or a tuple.
pub(super) fn shorten_fields<'v>(container: &'v Item<'v>, is_readable: IsReadable<'_>) -> Vec<Cow<'v, [u8]>> {
    shorten_children(container, container.children(), 0, is_readable)
}

/// Shortens the longest of the `kept` children of a `container`, one after another. `depth` is 0 for the struct itself.
fn shorten_children<'v>(
    container: &'v Item<'v>,
    kept: &'v [Item<'v>],
    depth: usize,
    is_readable: IsReadable<'_>,
) -> Vec<Cow<'v, [u8]>> {
    let is_worth_shortening = |child: &Item<'_>| match depth {
        0 => child.bytes.len() > MAX_SHORT_FIELD_LEN,
        1..MAX_DEPTH => is_large(child),
        _ => false,
    };
    let mut longest: Vec<_> = kept.iter().enumerate().filter(|(_, child)| is_worth_shortening(child)).collect();
    longest.sort_by_key(|(_, child)| Reverse(child.bytes.len()));
    longest.truncate(MAX_SHORTENED_CHILDREN);

    let mut children: Vec<_> = kept.iter().map(|child| Cow::from(child.bytes)).collect();
    for (position, child) in longest {
        let is_readable_as_child = |bytes: &[u8]| {
            let mut replaced: Vec<&[u8]> = children.iter().map(AsRef::as_ref).collect();
            replaced[position] = bytes;
            is_readable(&container.with_children(replaced))
        };
        children[position] = shorten(child, depth + 1, &is_readable_as_child);
    }
    children
}

/// Returns a smaller item that the type reads in place of a long one, or else that item.
fn shorten<'v>(item: &'v Item<'v>, depth: usize, is_readable: IsReadable<'_>) -> Cow<'v, [u8]> {
    if !item.is_container() {
        let empty_text = item.notation().short_text("");
        return if is_readable(&empty_text) { empty_text.into() } else { item.bytes.into() };
    }
    // One element or entry stays, because some collections must not be empty.
    let kept = match Shape::of(item) {
        Shape::Collection | Shape::Ambiguous if is_readable(&with_one_row(item)) => middle_row(item),
        Shape::Collection => return item.bytes.into(),
        Shape::Ambiguous | Shape::Struct => item.children(),
    };
    item.with_children(shorten_children(item, kept, depth, is_readable)).into()
}
