//! [`Changes::check_moves`]: refuses a write that may have moved or copied a part without its undeclared data.
//!
//! For a type that does not declare `zip`:
//!
//! | | `home` | `former` |
//! |--|--|--|
//! | stored | `{"city":"Ulm","zip":1}` | `[]` |
//! | the program writes | `null` | `[{"city":"Ulm"}]` |
//!
//! Each of the two changes is allowed alone, but together they lose the `zip` of an address that still exists. A moved
//! address cannot be recognized by its content, because the program may also have edited it. So a write that removes
//! undeclared data must not write any added or changed struct as a whole.
//!
//! Scalars have a rule of their own. If the type reads the unknown variant `"Paid"` as `"Other"`, then `"Other"` is a
//! *substitute*. A write that adds an `"Other"` anywhere may have copied it from there, and would store it in place of
//! `"Paid"`. So that write is refused too.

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
        // Only containers are recorded. `check_moves` finds a moved scalar by its substitute.
        if part.loss.first.is_some() && without_stamp(part.stored).is_container() {
            self.removed.push(part.loss);
        }
    }

    /// Fails if a written item could be a removed part, or if it contains a substitute.
    pub(super) fn check_moves(&self, siblings: &[Comparison<'v>]) -> Result<(), Refusal<'v>> {
        // Maps the hash of each substitute, such as `"Other"`, to the stored bytes, such as `"Paid"`.
        let substituted: ByHash<_> = siblings.iter().flat_map(|sibling| sibling.substitutes.iter().copied()).collect();
        if substituted.is_empty() && self.removed.is_empty() {
            return Ok(());
        }
        // Searches the written items at all depths. `copied` gets the stored bytes for the first substitute in a key or a
        // value.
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
        // Finds a removed part that could be among the written items. If the type only leaves out fields of a part, that
        // part contains a struct, so only a written struct is suspect. If the type alters the part, any written container is
        // suspect.
        let has_container = self.written.iter().any(|item| item.is_container());
        let moved = self.removed.iter().find(|loss| if loss.is_altered { has_container } else { has_struct });
        // The write is refused if either was found. The arms only choose the error.
        match (copied, moved) {
            // Many elements of a list can have the same substitute, so `copied` may belong to any of them. `loss` belongs to
            // an element that the program has removed or edited, so the error names that element.
            (Some(_), Some(&loss)) if loss.is_altered => Err(Refusal(Problem::SUBSTITUTED, loss)),
            (Some(_), _) => Err(Refusal(Problem::SUBSTITUTED, Loss { first: copied, is_altered: true })),
            (None, Some(&loss)) if has_struct_in_marker => Err(Refusal(Problem::REMOVED_FROM_SET, loss)),
            (None, Some(&loss)) => Err(Refusal(Problem::MAYBE_MOVED, loss)),
            (None, None) => Ok(()),
        }
    }
}

/// Reports whether an item may be one of the program's structs. Any encoded map counts, except the stamps and removals of
/// this crate's merging types, and a `SystemTime`, because most updates write those.
fn is_struct_of_program(item: Item<'_>) -> bool {
    let is_known_key = |key: Item<'_>| is_reserved_key(key) || key.is_text("secs_since_epoch");
    item.kind == Kind::Map && !item.first_key().is_some_and(is_known_key)
}
