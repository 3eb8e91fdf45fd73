//! Patches a list element by element, so that elements keep their undeclared fields when others are added, removed or moved.
//!
//! An element has no identity but its value as the type sees it. For a type that declares only `city`:
//!
//! | | first element | second element |
//! |--|--|--|
//! | stored | `{"city":"Ulm","zip":1}` | |
//! | *new*: what the program writes | `{"city":"Bonn"}` | `{"city":"Ulm"}` |
//! | result | `{"city":"Bonn"}` | `{"city":"Ulm","zip":1}` |
//!
//! Equal elements are matched in their order: in `[a, b, a]`, the second `a` gets the undeclared fields of the second stored `a`.
//!
//! `slot.parts` has the stored lists. There are several if *siblings*, which concurrent writes have left, differ in this
//! list. A list or an element has two forms: `stored`, and `reencoded`, which is what the type writes after reading the
//! stored form. It is *lossy* if the reencoded form lacks stored data.

use super::{Patch, Patched, Presence, Problem, Refusal, Slot, StoredPart, first_lossy};
use crate::typed::format::item::{ByHash, Hashes, Item, element_place};

/// Returns a hash of a stored element as the type sees it, or 0 if the type drops it. The order of nested arrays does not count,
/// because that of a `HashSet` differs each time.
fn value_id(element: &StoredPart<'_>) -> u64 {
    element.reencoded.map_or(0, |reencoded| reencoded.unordered_hash)
}

/// How a new list relates to the stored lists.
struct ListChange {
    /// The hashes of the new elements, grouped by [`value_id`]. Unlike that id, a hash depends on the order of nested arrays.
    new_hashes: ByHash<Vec<u64>>,
    /// Whether the list comes from a single stored list, and not from a merge of different ones.
    has_one_source: bool,
    /// Whether the stored elements that the new list has are still in their stored order.
    keeps_order: bool,
}

impl ListChange {
    /// Reports whether the program has removed an element from a `group` with undeclared data. A group is all stored
    /// elements with one `value_id`, sorted by sibling.
    ///
    /// Fails if it is uncertain which elements of the group the new list has. For an object with a single sibling:
    ///
    /// ```text
    /// stored                                            new                                 result
    /// [{"city":"Ulm","zip":1}]                          []                                  true
    /// [{"city":"Ulm","zip":1}]                          [{"city":"Ulm"}]                    false
    /// [{"city":"Ulm","zip":1}]                          [{"city":"Ulm"},{"city":"Ulm"}]     fails: is one a copy?
    /// [{"city":"Ulm","zip":1},{"city":"Ulm","zip":2}]   [{"city":"Ulm"}]                    fails: which one is left?
    /// ```
    fn removes_from<'v>(&self, group: &[StoredPart<'v>]) -> Result<bool, Refusal<'v>> {
        let Some(lossy) = first_lossy(group) else { return Ok(false) };
        let new_hashes = self.new_hashes.get(&value_id(&lossy)).map_or_default(Vec::as_slice);
        let old_hashes = group.iter().filter_map(|element| element.reencoded.as_ref()).map(|read| &read.hash);
        let new_count = new_hashes.len();
        // The greatest number of these elements in any one sibling.
        let old_count = group.chunk_by(|one, other| one.sibling == other.sibling).map(<[_]>::len).max().unwrap_or(0);
        let are_distinct = old_count > 1 && group.iter().any(|element| element.stored.hash != lossy.stored.hash);
        let are_untouched = self.has_one_source && self.keeps_order && old_hashes.eq(new_hashes);
        match new_count {
            // An additional equal element may be a copy, which would lack the undeclared fields, or a new element.
            _ if new_count > old_count => Err(Refusal(Problem::EQUAL_ELEMENTS, lossy.loss)),
            // Elements that differ only in undeclared data cannot be told apart after a change.
            1.. if are_distinct && !are_untouched => Err(Refusal(Problem::EQUAL_ELEMENTS, lossy.loss)),
            // The type's merge may have dropped the element, without seeing its undeclared data.
            _ if new_count < old_count && !self.has_one_source => Err(Refusal(Problem::SIBLINGS_DIFFER, lossy.loss)),
            _ => Ok(new_count < old_count),
        }
    }
}

impl<'v> Patch<'_, 'v> {
    /// Returns the patched list. After two special cases, it has three phases: collect the stored elements, build each new
    /// element from its stored matches, and check the stored elements for removals and ambiguous matches.
    ///
    /// `new` is an array, and so are the stored and the reencoded form of each part in `slot`.
    pub(super) fn build_list(&mut self, slot: Slot<'v>, new: Item<'v>) -> Patched<'v> {
        // If the program has only appended, all stored elements are copied. That needs no matching, so it also works if the
        // type alters elements.
        if let Some((stored, added)) = appended_to_altered(&slot.parts, new) {
            self.changes.written.extend(&added);
            return Ok(Some(new.with_children(stored.children().chain(added).map(|element| element.bytes)).into()));
        }
        // If the type drops, unites or adds elements, it is uncertain which of its elements has the undeclared data.
        let len = |array: Item<'_>| array.children().count();
        if slot.parts.iter().any(|list| is_altered(list) && list.reencoded.map(len) != Some(len(list.stored))) {
            return self.build(self.decide_whole(&slot)?, slot);
        }
        // Phase 1: collect the elements of all stored lists, each with its reencoded form and its loss.
        let mut stored = Vec::new();
        for list in &slot.parts {
            let reencoded = list.reencoded.unwrap_or(new);
            self.siblings[list.sibling].compare_arrays(list.stored, reencoded, slot.place, Some(&mut stored));
        }
        // Sorted for the binary search in `nth_equal`. The elements of one sibling are slices of one buffer, so their memory
        // addresses give their stored order.
        stored.sort_unstable_by_key(|element| (value_id(element), element.sibling, element.stored.bytes.as_ptr()));

        // Phase 2: match the n-th new element of each value with the n-th stored element of that value, in each sibling.
        // `addresses` collects the memory addresses of the matches, which ascend if the program has kept their order.
        let (mut children, mut new_hashes, mut addresses) = (Vec::new(), ByHash::<Vec<u64>>::default(), Vec::new());
        for element in new.children() {
            let (id, earlier) = (element.unordered_hash, new_hashes.entry(element.unordered_hash).or_default());
            let parts: Vec<_> =
                slot.parts.iter().filter_map(|list| nth_equal(&stored, id, list.sibling, earlier.len())).collect();
            earlier.push(element.hash);
            match parts.first() {
                Some(matched) => addresses.push(matched.stored.bytes.as_ptr()),
                None => self.changes.written.push(element),
            }
            // Only an element with a lossy match needs stored bytes.
            children.push(match first_lossy(&parts) {
                Some(_) => {
                    let child = Slot { place: element_place(slot.place), parts, new: Some(element), ..slot };
                    self.fill(child)?.unwrap_or_default()
                }
                None => element.bytes.into(),
            });
        }

        // Phase 3: refuse ambiguous matches, and record removed elements, which the program may have moved to another place.
        let has_one_source = slot.parts.len() == 1 && slot.presence == Presence::InAllSiblings;
        let change = ListChange { new_hashes, has_one_source, keeps_order: addresses.is_sorted() };
        let mut groups: Vec<_> = stored.chunk_by(|one, other| value_id(one) == value_id(other)).collect();
        // In the stored order, so that an error names the first element.
        groups.sort_unstable_by_key(|group| (group[0].sibling, group[0].stored.bytes.as_ptr()));
        for group in groups {
            if change.removes_from(group)? {
                for &element in group {
                    self.changes.record_removed(element);
                }
            }
        }
        Ok(Some(new.with_children(children).into()))
    }
}

/// Returns the element of `sibling` that has the value `id`, after `skipped` others with that id. `stored` must be sorted by
/// value id, and then by sibling.
fn nth_equal<'v>(stored: &[StoredPart<'v>], id: u64, sibling: usize, skipped: usize) -> Option<StoredPart<'v>> {
    let first = stored.partition_point(|element| (value_id(element), element.sibling) < (id, sibling));
    stored.get(first + skipped).copied().filter(|element| value_id(element) == id && element.sibling == sibling)
}

/// Reports whether a list is lossy, and the type does more than leave out fields: for example, it reads `["Paid"]` as
/// `["Other"]`, or drops an element.
fn is_altered(list: &StoredPart<'_>) -> bool {
    list.loss.first.is_some() && list.loss.is_altered
}

/// Returns the stored list and the added elements, if there is a single altered list, and the program has only appended to it.
fn appended_to_altered<'v>(lists: &[StoredPart<'v>], new: Item<'v>) -> Option<(Item<'v>, Vec<Item<'v>>)> {
    let [list] = lists else { return None };
    let (read, mut new_elements) = (list.reencoded.filter(|_| is_altered(list))?, new.children());
    let is_prefix = read.children().all(|old| new_elements.next().is_some_and(|new| new.hash == old.hash));
    let (added, old_hashes): (Vec<_>, Hashes) = (new_elements.collect(), read.children().map(|old| old.hash).collect());
    // An added container that equals an old element could also have been inserted before that element.
    let is_ambiguous = added.iter().any(|element| element.is_container() && old_hashes.contains(&element.hash));
    (is_prefix && !is_ambiguous).then_some((list.stored, added))
}
