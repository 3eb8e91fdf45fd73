//! [`Place`]: identifies a field, or the elements of a list, in all encodings of one type.

use super::{Item, Kind, hash};

/// A hash of the path to an item. All elements of an array have the same place.
pub(in crate::typed) type Place = u64;

pub(in crate::typed) const ROOT: Place = 0;

pub(in crate::typed) fn field_place(map: Place, key: Item<'_>) -> Place {
    hash((map, key.hash))
}

pub(in crate::typed) fn element_place(array: Place) -> Place {
    hash(array)
}

/// Calls `visit` with an item, and with each value and element in it.
pub(in crate::typed) fn walk<'v>(item: Item<'v>, place: Place, visit: &mut impl FnMut(Item<'v>, Place)) {
    visit(item, place);
    match item.kind {
        Kind::Map => item.entries().for_each(|entry| walk(entry.value, field_place(place, entry.key), visit)),
        _ => item.children().for_each(|element| walk(element, element_place(place), visit)),
    }
}
