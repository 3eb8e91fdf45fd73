//! [`Reduction`]: how a large container can be made small, so that the program's type still reads one of its children.
//!
//! If the child `b` is needed:
//!
//! | container | becomes | reduction |
//! |--|--|--|
//! | the list `[a,b,…,x,y,z]` | `[b]` | collection |
//! | the same with a minimum length | `[b,z,y,x]` | collection, in which `z`, `y` and `x` are required |
//! | a struct with a flattened map, `{"size":9,"ada":a,"bob":b,…}` | `{"bob":b,"size":9}` | collection, in which `size` is required |
//! | the struct `{"rows":b,"tags":[x,y,…],"text":"A long…"}` | `{"rows":b,"tags":[x],"text":""}` | struct |

use std::borrow::Cow;

use super::shape::{Shape, is_large, middle_row, with_one_row};
use super::shorten::{IsReadable, shorten_fields};
use super::{Edit, Entry, Item, Kind};

/// How many other elements stay in a list with a minimum length, such as the points of a polygon. With the needed
/// one, that makes the four points of a closed ring.
const REQUIRED_ELEMENTS: usize = 3;

pub(super) enum Reduction<'v> {
    /// The needed element or entry comes first, and is followed by the `required` children.
    Collection { required: Vec<&'v Item<'v>> },
    /// All children stay in their positions, and the long ones are shortened. A tuple counts as a struct.
    Struct { children: Vec<Cow<'v, [u8]>> },
}

impl<'v> Reduction<'v> {
    pub(super) fn of(container: &'v Item<'v>, is_readable: IsReadable<'_>) -> Self {
        let as_struct = || Self::Struct { children: shorten_fields(container, is_readable) };
        if !seems_to_be_collection(container, is_readable) {
            return as_struct();
        }
        if is_readable(&with_one_row(container)) {
            return Self::Collection { required: Vec::new() };
        }
        // The list has a minimum length. Any other elements would do. If they are too few, the type cannot read the
        // excerpt, and the whole value is probed instead.
        if container.kind == Kind::Array {
            return Self::Collection { required: container.children().iter().rev().take(REQUIRED_ELEMENTS).collect() };
        }
        // The map has required fields beside its rows.
        let required = unusual_entries(container);
        // A map with a large required entry is a struct with many fields. Its rows are inside that entry.
        if required.iter().any(|child| is_large(child)) { as_struct() } else { Self::Collection { required } }
    }
}

fn seems_to_be_collection<'v>(container: &'v Item<'v>, is_readable: IsReadable<'_>) -> bool {
    match Shape::of(container) {
        Shape::Collection => true,
        // A collection accepts its children twice. A struct refuses `{"a":1,"a":1}`, and a pair refuses `[1,2,1,2]`.
        Shape::Ambiguous => is_readable(&Edit::RepeatChildren.apply(container, container)),
        Shape::Struct => false,
    }
}

/// Returns the keys and values of the entries that look different from the middle one. The values of a flattened map
/// look alike, so these entries are probably the fields of the struct around it.
fn unusual_entries<'v>(map: &'v Item<'v>) -> Vec<&'v Item<'v>> {
    let Some(usual) = middle_row(map).last() else { return Vec::new() };
    let first_key = |value: &'v Item<'v>| value.entries().next().map(|entry| entry.key.hash);
    let is_usual = |&Entry { value, .. }: &Entry<'v>| {
        value.kind == usual.kind && value.is_number() == usual.is_number() && first_key(value) == first_key(usual)
    };
    map.entries().filter(|entry| !is_usual(entry)).flat_map(|entry| [entry.key, entry.value]).collect()
}
