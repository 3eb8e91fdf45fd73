//! [`pair`]: finds, for each element of a stored array, the element that the program's type writes for it.
//!
//! The *reencoded* array is what the type writes after reading the stored one. Elements are paired by their positions, or not
//! at all:
//!
//! | stored | reencoded | the type is | result |
//! |--|--|--|--|
//! | `[{"a":2,"zip":1},{"a":1}]` | `[{"a":2},{"a":1}]` | any | paired, because each element has only lost fields |
//! | `[1.50,2]` | `[1.5,2]` | a `Vec` | paired, because the type keeps the order |
//! | `[2.50,1]` | `[1,2.5]` | a `BTreeSet` | opaque |
//! | `[1,2,3]` | `[1,2]` | any | opaque |

use std::iter;

use super::{Item, Kind, Layout, Part};

/// Returns the layout of the stored `array`.
pub(super) fn pair<'v>(array: Part<'v>, reencoded: &'v Item<'v>) -> Layout<'v> {
    let Part { prober, stored, .. } = array;
    let pairs = stored.children().iter().zip(reencoded.children());
    let is_visibly_in_order = || pairs.clone().all(|(stored, reencoded)| has_only_extra_fields(stored, reencoded));
    // The bytes of an encrypted member are an array too, but change in each write. Asking the type is slow, so it comes last.
    let keeps_order = || !prober.has_nonce(reencoded) && prober.keeps_order(reencoded);
    if stored.children().len() != reencoded.children().len() || !(is_visibly_in_order() || keeps_order()) {
        return Layout::Opaque;
    }
    Layout::Elements(pairs.map(|(stored, reencoded)| array.child(stored, Some(reencoded))).collect())
}

/// Reports whether `stored` equals `reencoded`, apart from extra fields of its structs. The common fields have to be in the
/// same order.
pub(super) fn has_only_extra_fields(stored: &Item<'_>, reencoded: &Item<'_>) -> bool {
    if stored.hash == reencoded.hash || stored.kind != reencoded.kind || !stored.is_container() {
        return stored.hash == reencoded.hash;
    }
    // The children are parsed one at a time, so that a long array needs no memory.
    let (mut children, mut written) = (stored.parse_children(), reencoded.parse_children());
    if stored.kind == Kind::Array {
        return written.all(|written| children.next().is_some_and(|child| has_only_extra_fields(&child, &written)))
            && children.next().is_none();
    }
    let mut entries = iter::from_fn(|| children.next().zip(children.next()));
    // `find` continues after the previous match, which keeps the time linear.
    iter::from_fn(|| written.next().zip(written.next())).all(|(key, written)| {
        entries.find(|entry| entry.0.hash == key.hash).is_some_and(|(_, value)| has_only_extra_fields(&value, &written))
    })
}
