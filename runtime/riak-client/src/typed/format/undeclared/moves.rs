//! [`MoveDetector`]: refuses a write if the program may have moved an item, which would lose its undeclared fields.
//!
//! In the examples, the stored addresses have an undeclared `zip`:
//!
//! | change | what the forms show | result |
//! |--|--|--|
//! | `work = None` | an item is removed | written |
//! | `former.extend(work.take())` | an item is removed, and a nested value is new | refused |
//! | two users in a map are swapped | the old form of an edited item is the new form of another | refused |

use super::refusal::{Refusal, Undeclared};
use super::stored::Stored;
use crate::typed::format::item::{Hashes, Item, Kind, Step};
use crate::typed::format::probe::TooManyProbes;

/// What a patch has removed, edited and added.
#[derive(Default)]
pub(super) struct MoveDetector<'v> {
    /// The items that the result lacks.
    removed: Vec<Part<'v>>,
    /// The nested items that have changed. Two swapped items look like two edits, and the undeclared fields in their
    /// children would stay at the old path.
    edited: Vec<Part<'v>>,
    /// The unordered hashes of the new forms of all nested items that have changed.
    edit_results: Hashes,
    /// Whether the program has added a struct or a map, or has set a field of a nested struct. Any removed item may have
    /// moved there.
    has_new_nested_value: bool,
}

/// A stored item that may have undeclared fields.
pub(super) struct Part<'v> {
    path: Vec<Step<'v>>,
    stored: &'v Item<'v>,
    /// `None` if the type does not write the item.
    old: Option<&'v Item<'v>>,
}

impl<'v> Part<'v> {
    /// Returns `None` if the item certainly has no undeclared fields.
    pub(super) fn new(path: &[Step<'v>], stored: &'v Item<'v>, old: Option<&'v Item<'v>>) -> Option<Self> {
        let differs = !stored.children.is_empty() && old.is_none_or(|old| old.unordered_hash != stored.unordered_hash);
        differs.then(|| Self { path: path.to_vec(), stored, old })
    }
}

impl<'v> MoveDetector<'v> {
    pub(super) fn record_removal(&mut self, part: Option<Part<'v>>) {
        self.removed.extend(part);
    }

    pub(super) fn record_edit(&mut self, part: Option<Part<'v>>, new: &Item<'_>) {
        self.edit_results.insert(new.unordered_hash);
        self.edited.extend(part);
    }

    pub(super) fn record_addition(&mut self, path: &[Step<'_>], new: &Item<'_>) {
        // The first step is a field of the outermost struct.
        let is_in_nested_struct = path.iter().skip(1).any(|step| matches!(step, Step::Key(_)));
        self.has_new_nested_value |= is_in_nested_struct || new.contains(Kind::Map);
    }

    pub(super) fn has_removals(&self) -> bool {
        !self.removed.is_empty()
    }

    /// Returns the first undeclared fields that the removed items have.
    pub(super) fn removed_fields(&self, value: &mut Stored<'v>) -> Result<Option<Undeclared>, TooManyProbes> {
        first_undeclared_fields(&self.removed, value)
    }

    /// Fails if an item that may have moved has undeclared fields.
    pub(super) fn check(&self, value: &mut Stored<'v>) -> Result<(), Refusal> {
        let is_swapped = |part: &&Part<'_>| part.old.is_some_and(|old| self.edit_results.contains(&old.unordered_hash));
        let swapped = self.edited.iter().filter(is_swapped);
        let moved = self.removed.iter().filter(|_| self.has_new_nested_value);
        first_undeclared_fields(swapped.chain(moved), value)?.map_or(Ok(()), |fields| Err(Refusal::MaybeMoved(fields)))
    }
}

fn first_undeclared_fields<'p, 'v: 'p>(
    parts: impl IntoIterator<Item = &'p Part<'v>>,
    value: &mut Stored<'v>,
) -> Result<Option<Undeclared>, TooManyProbes> {
    for Part { path, stored, old } in parts {
        if let Some(fields) = value.undeclared_in(stored, *old, &mut path.clone())? {
            return Ok(Some(fields));
        }
    }
    Ok(None)
}
