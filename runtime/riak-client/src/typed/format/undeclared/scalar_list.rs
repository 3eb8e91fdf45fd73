//! [`with_stored_spelling`]: writes a long, changed list of scalars without an item in memory for each of them.
//!
//! JavaScript stores the floats `[5.0,6.0]` as `[5,6]`. If the program appends `7.5`, the result is `[5,6,7.5]`. A
//! stored element can be a single byte, and pairing it with a new one, as for other lists, would take over 200 bytes.

use super::{ByHash, Item, Kind, Part, hash};

/// A shorter array needs little memory, and may be a tuple, whose elements are of different types.
const MIN_LEN: usize = 64;

/// Encodes `new` with the stored *spellings*: if `5` is stored and the type writes `5.0` for it, each new `5.0` becomes
/// `5`.
///
/// Returns `None` unless `source` and `new` are arrays of scalars, and the type writes the stored scalars with their
/// values and in their order. Also returns `None` if a spelling or a CBOR tag would be lost, as in `[5,5.0]`.
pub(super) fn with_stored_spelling<'v>(source: Part<'v>, new: &Item<'v>) -> Option<Vec<u8>> {
    let is_flat = |array: &Item<'_>| array.kind == Kind::Array && array.parse_children().all(|it| !it.is_container());
    let is_long = source.stored.child_count() >= MIN_LEN;
    let loses_only_spelling = source.is_written_back() && !source.stored.has_tags();
    if !(is_long && loses_only_spelling && is_flat(source.stored) && is_flat(new)) {
        return None;
    }
    let mut spellings = ByHash::default();
    for (stored, reencoded) in source.stored.parse_children().zip(source.reencoded?.parse_children()) {
        let spelling = *spellings.entry(hash(reencoded.bytes)).or_insert(stored.bytes);
        if stored.hash != reencoded.hash || spelling != stored.bytes {
            return None;
        }
    }
    let respell = |scalar: Item<'v>| spellings.get(&hash(scalar.bytes)).map_or(scalar.bytes, |stored| stored);
    Some(new.with_children(new.parse_children().map(respell)))
}
