//! [`Patch::list`]: lets a list gain, lose and reorder whole elements, which keep their undeclared fields.
//!
//! An element has no identity but its value. Equal elements are matched in their order: in `[a, b, a]`, the second `a` gets
//! the undeclared fields of the second `a` of each sibling.

use super::{Part, Patch, Patched, Presence, Problem, Refusal, first_lost};
use crate::typed::format::item::{ByHash, Hashes, Item, Place, element_place};

/// Returns a hash of an element as the type sees it, or 0 if the type drops it. Elements that differ only in the order of their
/// arrays count as equal, because the comparison cannot tell which of them has been read from which stored element.
fn identity(element: &Part<'_>) -> u64 {
    element.reencoded.map_or(0, |reencoded| reencoded.unordered_hash)
}

/// Returns the stored list and the added elements, if the program has done nothing but append. Returns `None` if an added
/// container equals an old element, because it could also have been inserted before that element.
fn appended<'v>(parts: &[Part<'v>], new: Item<'v>) -> Option<(Item<'v>, Vec<Item<'v>>)> {
    let [Part { stored, reencoded: Some(read), .. }] = *parts else { return None };
    let (mut new, old): (_, Hashes) = (new.children(), read.children().map(|element| element.hash).collect());
    let is_prefix = read.children().all(|old| new.next().is_some_and(|new| new.hash == old.hash));
    let added: Vec<_> = new.collect();
    (is_prefix && !added.iter().any(|it| it.is_container() && old.contains(&it.hash))).then_some((stored, added))
}

impl<'v> Patch<'_, 'v> {
    /// Returns the patched list. `new` is an array, and so are the stored and the reencoded form of all `parts`.
    pub(super) fn list(&mut self, parts: &[Part<'v>], new: Item<'v>, place: Place, presence: Presence) -> Patched<'v> {
        // If the type alters elements, it is uncertain which element has the undeclared data, so the list can only grow.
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
        // Groups equal elements by sibling. Within one sibling, the order of the addresses is the stored order.
        stored.sort_unstable_by_key(|element| (identity(element), element.sibling, element.stored.bytes.as_ptr()));

        // Gives each new element the stored bytes of its match. `sources` has the addresses of these matches.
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
            let matches: Vec<_> = parts.iter().filter_map(nth_in).collect();
            *count += 1;
            sources.extend(matches.first().map(|source| source.stored.bytes.as_ptr()));
            self.changes.written.extend(matches.is_empty().then_some(element));
            children.extend(match first_lost(&matches) {
                Some(_) => self.part(matches, Some(element), element_place(place), presence)?,
                None => Some(element.bytes.into()),
            });
        }

        // Checks each group of equal elements that has undeclared data.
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
            // Elements that are equal for the type, but are stored differently, cannot be told apart after a change.
            let is_ambiguous = stored_count > 1 && equal.iter().any(|it| it.stored.hash != equal[0].stored.hash);
            let is_unchanged = new_count == stored_count && has_one_source && has_same_order;
            // An additional equal element may be a copy, which would lack the undeclared fields, or a new element.
            if new_count > stored_count || is_ambiguous && new_count > 0 && !is_unchanged {
                return Err(Refusal(Problem::EQUAL_ELEMENTS, lost));
            }
            // The type's merge may have dropped the element, without seeing its undeclared data.
            if new_count < stored_count && !has_one_source {
                return Err(Refusal(Problem::SIBLINGS_DIFFER, lost));
            }
            self.changes.remove(equal.iter().copied().filter(|_| new_count < stored_count));
        }
        Ok(Some(new.with_children(children).into()))
    }
}
