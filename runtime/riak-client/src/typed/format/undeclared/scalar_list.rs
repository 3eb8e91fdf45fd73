//! [`with_stored_spelling`]: writes a changed list of scalars without an item in memory for each of them.
//!
//! JavaScript stores the floats `[5.0,6.0]` as `[5,6]`. If the program appends `7.5`, the result is `[5,6,7.5]`. A stored
//! element can be a single byte, and pairing it with a new one, as for other lists, would take over 200 bytes.

use super::{ByHash, Item, Kind, Part};

/// Reports whether `source` and `new` are arrays of scalars, and the type writes each stored scalar with the same value. An
/// array with a CBOR tag does not count, because [`with_stored_spelling`] would lose the tag.
pub(super) fn is_lossless(source: Part<'_>, new: &Item<'_>) -> bool {
    let is_flat = |array: &Item<'_>| array.kind == Kind::Array && array.parse_children().all(|it| !it.is_container());
    source.is_written_back() && !source.stored.has_tags() && is_flat(source.stored) && is_flat(new)
}

/// Encodes `new`, in which each scalar is spelled as the last equal one in `stored`, if there is one.
pub(super) fn with_stored_spelling(new: &Item<'_>, stored: &Item<'_>) -> Vec<u8> {
    // The hash of a scalar ignores its spelling.
    let spellings: ByHash<_> = stored.parse_children().map(|scalar| (scalar.hash, scalar.bytes)).collect();
    new.with_children(new.parse_children().map(|scalar| spellings.get(&scalar.hash).copied().unwrap_or(scalar.bytes)))
}
