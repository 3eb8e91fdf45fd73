//! [`Changes::check_moves`]: refuses a write that may have moved or copied a part without its undeclared data.
//!
//! A program moves an address by removing it in one place and adding it in another, and may edit it on the way. That looks
//! like the removal of one address and the addition of another, so both are refused.

use super::{Comparison, Part, Problem, Refusal};
use crate::typed::format::item::{ByHash, Item, Kind, ROOT, walk};
use crate::typed::merge::stored_form;

#[derive(Default)]
pub(super) struct Changes<'v> {
    /// The containers with undeclared data that the write removes.
    removed: Vec<(&'v [u8], Container)>,
    /// The items that the write adds or changes.
    pub(super) written: Vec<Item<'v>>,
}

/// What a removed part can be in another place.
#[derive(Clone, Copy)]
enum Container {
    /// Only a struct has undeclared fields.
    Struct,
    Any,
}

impl<'v> Changes<'v> {
    pub(super) fn remove(&mut self, parts: impl IntoIterator<Item = Part<'v>>) {
        for part in parts.into_iter().filter(|part| stored_form::without_stamp(part.stored).is_container()) {
            let container = if part.loss.is_altered { Container::Any } else { Container::Struct };
            self.removed.extend(part.loss.first.map(|lost| (lost, container)));
        }
    }

    pub(super) fn check_moves(&self, siblings: &[Comparison<'v>]) -> Result<(), Refusal<'v>> {
        let substitutes: ByHash<_> = siblings.iter().flat_map(|sibling| sibling.substitutes.iter().copied()).collect();
        let (mut copied, mut has_struct) = (None, false);
        for &written in self.written.iter().filter(|_| !substitutes.is_empty() || !self.removed.is_empty()) {
            walk(written, ROOT, &mut |item, _| {
                let mut scalars = item.entries().map(|entry| entry.key).chain([item]);
                copied = copied.or_else(|| scalars.find_map(|scalar| substitutes.get(&scalar.hash)));
                has_struct |= is_struct_of_program(item);
            });
        }
        let has_container = self.written.iter().any(|item| item.is_container());
        let moved = self.removed.iter().find(|(_, container)| match container {
            Container::Struct => has_struct,
            Container::Any => has_container,
        });
        match (copied, moved) {
            (Some(lost), _) => Err(Refusal(Problem::SUBSTITUTED, lost)),
            (None, Some((lost, _))) => Err(Refusal(Problem::MAYBE_MOVED, lost)),
            (None, None) => Ok(()),
        }
    }
}

/// Excludes stamps, removals and a `SystemTime`, which are also maps, and change in most updates.
fn is_struct_of_program(item: Item<'_>) -> bool {
    let is_known = |key: Item<'_>| stored_form::is_reserved_key(key) || key.is_text("secs_since_epoch");
    item.kind == Kind::Map && !item.first_key().is_some_and(is_known)
}
