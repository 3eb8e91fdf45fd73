//! [`Changes::check_moves`]: refuses a write that may have moved or copied a part without its undeclared data.
//!
//! For a type that does not declare `zip`:
//!
//! | | `home` | `former` |
//! |--|--|--|
//! | stored | `{"city":"Ulm","zip":1}` | `[]` |
//! | the program writes | `null` | `[{"city":"Ulm"}]` |
//!
//! Each of the two changes is allowed alone, but together they lose the `zip` of an address that still exists. The program may
//! also edit an address on the way. So a write that removes undeclared data must not add or change any struct.

use super::{Comparison, Loss, Problem, Refusal, StoredPart};
use crate::typed::format::item::{ByHash, Item, Kind, ROOT, walk};
use crate::typed::merge::stored_form::{is_removal_marker, is_reserved_key, without_stamp};

/// What a write does in all places together.
#[derive(Default)]
pub(super) struct Changes<'v> {
    /// The losses of the containers that the write removes with their undeclared data.
    removed: Vec<Loss<'v>>,
    /// The items and keys that the write adds or changes.
    pub(super) written: Vec<Item<'v>>,
}

impl<'v> Changes<'v> {
    /// Records that the write removes or overwrites a part.
    pub(super) fn record_removed(&mut self, part: StoredPart<'v>) {
        // A scalar that the program moves is found among the substitutes.
        if part.loss.first.is_some() && without_stamp(part.stored).is_container() {
            self.removed.push(part.loss);
        }
    }

    /// Fails if a written item could be a removed part, or has a value that the type has read in place of stored data.
    pub(super) fn check_moves(&self, siblings: &[Comparison<'v>]) -> Result<(), Refusal<'v>> {
        // Such as the stored `"Paid"`, under the hash of the `"Other"` that the type has read for it.
        let substituted: ByHash<_> = siblings.iter().flat_map(|sibling| sibling.substitutes.iter().copied()).collect();
        if substituted.is_empty() && self.removed.is_empty() {
            return Ok(());
        }
        let (mut copied, mut has_struct, mut has_struct_in_marker) = (None, false, false);
        for &written in &self.written {
            walk(written, ROOT, &mut |item, _| {
                let mut keys_and_item = item.entries().map(|entry| entry.key).chain([item]);
                copied = copied.or_else(|| keys_and_item.find_map(|scalar| substituted.get(&scalar.hash).copied()));
                has_struct |= is_struct_of_program(item);
                // A `MergeSet` writes each removed element again, inside a marker.
                has_struct_in_marker |= is_struct_of_program(item) && is_removal_marker(written);
            });
        }
        // Undeclared fields are always in a struct. But a part that the type alters can be written as any container.
        let has_container = self.written.iter().any(|item| item.is_container());
        let moved = self.removed.iter().find(|loss| if loss.is_altered { has_container } else { has_struct });
        match (copied, moved) {
            // Many rows can have the same substitute, so the error names the row that the program has edited.
            (Some(_), Some(&loss)) if loss.is_altered => Err(Refusal(Problem::SUBSTITUTED, loss)),
            (Some(_), _) => Err(Refusal(Problem::SUBSTITUTED, Loss { first: copied, is_altered: true })),
            (None, Some(&loss)) if has_struct_in_marker => Err(Refusal(Problem::REMOVED_FROM_SET, loss)),
            (None, Some(&loss)) => Err(Refusal(Problem::MAYBE_MOVED, loss)),
            (None, None) => Ok(()),
        }
    }
}

/// Stamps, removals and a `SystemTime` are also encoded as maps. They do not count, because they change in most updates.
fn is_struct_of_program(item: Item<'_>) -> bool {
    let is_known_key = |key: Item<'_>| is_reserved_key(key) || key.is_text("secs_since_epoch");
    item.kind == Kind::Map && !item.first_key().is_some_and(is_known_key)
}
