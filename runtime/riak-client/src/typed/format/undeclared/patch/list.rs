//! [`Patch::list`]: lets a list gain, lose and reorder whole elements, which keep their undeclared fields.
//!
//! An element has no identity but its value. The n-th of several equal elements in the new list takes the place of the n-th
//! of those that each sibling has.

use super::{Part, Patch, Patched, Presence, Problem, Refusal, first_lost};
use crate::typed::format::item::{ByHash, Hashes, Item, Place, element_place};

/// Returns what equal elements share. Elements that differ only in the order of their arrays count as equal, because the
/// comparison cannot tell which of them has been read from which stored element.
fn identity(element: &Part<'_>) -> u64 {
    element.reencoded.map_or(0, |reencoded| reencoded.unordered_hash)
}

/// Returns the stored list and the new elements, if the program has only appended these. A new struct that equals an old one
/// could also have been inserted before it.
fn appended<'v>(parts: &[Part<'v>], new: Item<'v>) -> Option<(Item<'v>, Vec<Item<'v>>)> {
    let [Part { stored, reencoded: Some(read), .. }] = *parts else { return None };
    let (mut new, old): (_, Hashes) = (new.children(), read.children().map(|element| element.hash).collect());
    let is_prefix = read.children().all(|old| new.next().is_some_and(|new| new.hash == old.hash));
    let added: Vec<_> = new.collect();
    (is_prefix && !added.iter().any(|it| it.is_container() && old.contains(&it.hash))).then_some((stored, added))
}

impl<'v> Patch<'_, 'v> {
    /// `new` and both forms of all `parts` are arrays.
    pub(super) fn list(&mut self, parts: &[Part<'v>], new: Item<'v>, place: Place, presence: Presence) -> Patched<'v> {
        // Beside a substitute or a default, it is uncertain which element has the undeclared data, so the list can only grow.
        if parts.iter().any(|part| part.loss.first.is_some() && part.loss.is_altered) {
            let Some((stored, added)) = appended(parts, new) else {
                return self.whole(parts, Some(new), place, presence);
            };
            self.changes.written.extend(&added);
            return Ok(Some(new.with_children(stored.children().chain(added).map(|element| element.bytes)).into()));
        }
        let mut stored = Vec::new();
        for part in parts {
            self.siblings[part.sibling].elements(part.stored, part.reencoded.unwrap_or(new), place, Some(&mut stored));
        }
        stored.sort_unstable_by_key(|element| (identity(element), element.sibling, element.stored.bytes.as_ptr()));

        let (mut new_counts, mut sources, mut children) = (ByHash::<usize>::default(), Vec::new(), Vec::new());
        for element in new.children() {
            let count = new_counts.entry(element.unordered_hash).or_default();
            let nth_in = |part: &Part<'v>| {
                let key = |it: &Part<'v>| (identity(it), it.sibling);
                let wanted = (element.unordered_hash, part.sibling);
                stored
                    .get(stored.partition_point(|it| key(it) < wanted) + *count)
                    .filter(|it| key(it) == wanted)
                    .copied()
            };
            let own: Vec<_> = parts.iter().filter_map(nth_in).collect();
            *count += 1;
            sources.extend(own.first().map(|source| source.stored.bytes.as_ptr()));
            self.changes.written.extend(own.is_empty().then_some(element));
            children.extend(match first_lost(&own) {
                Some(_) => self.part(own, Some(element), element_place(place), presence)?,
                None => Some(element.bytes.into()),
            });
        }

        let (has_one_source, has_same_order) =
            (parts.len() == 1 && presence == Presence::InAllSiblings, sources.is_sorted());
        let mut groups: Vec<_> = stored.chunk_by(|one, other| identity(one) == identity(other)).collect();
        // In the stored order, so that an error names the first element.
        groups.sort_unstable_by_key(|equal| (equal[0].sibling, equal[0].stored.bytes.as_ptr()));
        for equal in groups {
            let Some(lost) = first_lost(equal) else { continue };
            let new_count = new_counts.get(&identity(&equal[0])).copied().unwrap_or(0);
            let stored_count =
                equal.chunk_by(|one, other| one.sibling == other.sibling).map(<[_]>::len).max().unwrap_or(0);
            let are_twins = stored_count > 1 && equal.iter().any(|it| it.stored.hash != equal[0].stored.hash);
            let twins_stay = new_count == stored_count && has_one_source && has_same_order;
            if new_count > stored_count || are_twins && new_count > 0 && !twins_stay {
                return Err(Refusal(Problem::EQUAL_ELEMENTS, lost));
            }
            if new_count < stored_count && !has_one_source {
                return Err(Refusal(Problem::SIBLINGS_DIFFER, lost));
            }
            self.changes.remove(equal.iter().copied().filter(|_| new_count < stored_count));
        }
        Ok(Some(new.with_children(children).into()))
    }
}
