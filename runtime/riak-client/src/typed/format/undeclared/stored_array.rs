//! [`pair`]: finds, for each element of a stored array, the element that the program's type writes for it.
//!
//! The *reencoded* array is what the type writes after reading the stored one. Elements are paired by their positions,
//! or not at all:
//!
//! | stored | reencoded | the type is | result |
//! |--|--|--|--|
//! | `[{"a":2,"zip":1},{"a":1}]` | `[{"a":2},{"a":1}]` | any | paired, because each element has only lost fields |
//! | `[1.50,2]` | `[1.5,2]` | a `Vec` | paired, because the type keeps the order |
//! | `[2.50,1]` | `[1,2.5]` | a `BTreeSet` | opaque |
//! | `[1,2,3]` | `[1,2]` | any | opaque |

use super::{Item, Kind, Layout, Movement, Part, probe};

/// Returns the layout of the stored `array`.
pub(super) fn pair<'v>(array: Part<'v>, reencoded: &'v Item<'v>) -> Layout<'v> {
    let stored = array.stored;
    if stored.child_count() != reencoded.child_count() || !is_in_order(array, reencoded) {
        return Layout::Opaque;
    }
    let pairs = stored.children().iter().zip(reencoded.children());
    Layout::Elements(pairs.map(|(stored, reencoded)| array.child(stored, Some(reencoded))).collect())
}

/// Reports whether each stored element has become the reencoded one at its position. Both arrays have the same length.
fn is_in_order<'v>(array: Part<'v>, reencoded: &'v Item<'v>) -> bool {
    let Part { prober, stored, .. } = array;
    if is_equal_except_for_extra_fields(stored, reencoded) {
        return true;
    }
    match stored.movement_to(reencoded) {
        Movement::Certain => false,
        // The elements differ only in the order of their sets, or in the spelling of numbers.
        Movement::None if array.is_written_back() => true,
        // The bytes of a member that is encrypted with a nonce change in each write, and so have no pairs.
        _ if prober.baseline_of(reencoded).has_nonce(reencoded) => false,
        _ => probe::keeps_order(array, reencoded.children()),
    }
}

/// Reports whether `stored` equals `reencoded`, except that its structs may have more fields. The common fields have to
/// be in the same order. Children are parsed one at a time, so that a long array needs no memory.
pub(super) fn is_equal_except_for_extra_fields(stored: &Item<'_>, reencoded: &Item<'_>) -> bool {
    match (stored.kind, reencoded.kind) {
        _ if stored.hash == reencoded.hash => true,
        (Kind::Array, Kind::Array) if stored.child_count() == reencoded.child_count() => {
            let mut pairs = stored.parse_children().zip(reencoded.parse_children());
            pairs.all(|(stored, reencoded)| is_equal_except_for_extra_fields(&stored, &reencoded))
        }
        (Kind::Map, Kind::Map) => has_all_fields(stored, reencoded),
        _ => false,
    }
}

/// Reports whether the `stored` map has each field of the `reencoded` one, in the same order and with an equal value.
fn has_all_fields(stored: &Item<'_>, reencoded: &Item<'_>) -> bool {
    let mut stored_entries = stored.parse_entries();
    reencoded.parse_entries().all(|(key, reencoded_value)| {
        // `find` continues after the previous match, which keeps the time linear.
        let stored_entry = stored_entries.find(|(stored_key, _)| stored_key.hash == key.hash);
        stored_entry.is_some_and(|(_, stored_value)| is_equal_except_for_extra_fields(&stored_value, &reencoded_value))
    })
}
