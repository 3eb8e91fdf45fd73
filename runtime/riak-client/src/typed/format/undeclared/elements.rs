//! [`combine`]: finds the stored element that each element of a new list comes from.
//!
//! An element is recognized only by being unchanged, wherever it has moved. So a changed element is reported as removed.
//! *Hidden data* is stored data that the program's type loses, such as an undeclared field.
//!
//! If the type has read `[a, b, c]`, and now writes `[c, a, x]`, then `c` and `a` come from their stored elements, `b` is
//! removed, and `x` is new. `x` may be an edited `b`. So a field that is equal in both keeps its stored *spelling*, such as `1.50`
//! for `1.5`. But `x` never gets the hidden data of `b`.

use super::change::value_hash;
use super::{ByHash, Child, Item, Pairs, Part, Prober, Problem, Scope, Slot, ValueFault, hidden};

/// Returns the elements to write for `new`, and adds the stored elements that it lacks to `all_removed`. Each of `lists` has the
/// elements that one sibling stores, from the newest sibling to the oldest.
pub(super) fn combine<'v>(
    prober: &Prober<'v>,
    new: &'v Item<'v>,
    lists: &[Vec<Part<'v>>],
    all_removed: &mut Vec<Part<'v>>,
) -> Result<Vec<Child<'v>>, ValueFault> {
    let written: Vec<_> = new.children().iter().map(|element| value_hash(prober, element)).collect();
    let empty_slot = |new| Slot { new, sources: Vec::with_capacity(lists.len()) };
    let mut slots: Vec<_> = new.children().iter().map(empty_slot).collect();
    let mut removed = Vec::new();
    for elements in lists {
        let read: Vec<_> = elements.iter().map(|it| value_hash(prober, it.reencoded.unwrap_or(it.stored))).collect();
        let mut pairs = Pairs::new(read.len(), written.len());
        pairs.pair_equal(|index| read[index], |index| written[index]);
        refuse_ambiguous_elements(elements, &read, &written, &pairs)?;
        for (index, slot) in slots.iter_mut().enumerate() {
            slot.sources.extend(pairs.source_of(index).map(|source| elements[source]));
        }
        removed.extend(pairs.unpaired_sources().map(|index| elements[index]));
    }
    // Two elements that differ only in hidden data are equal for a merge. So if one sibling has removed one of them, the merge
    // may have removed the other one.
    if lists.len() > 1 {
        removed.iter().try_for_each(|&element| hidden::ensure_none(element, Problem::SIBLINGS_DIFFER))?;
    }
    inherit_spelling(&removed, &mut slots);
    all_removed.extend(removed);
    Ok(slots.into_iter().map(Child::New).collect())
}

/// Makes the first removed element the source of the first new one, and so on. This pairing is a guess, so it ends before the
/// first element with hidden data.
fn inherit_spelling<'v>(removed: &[Part<'v>], slots: &mut [Slot<'v>]) {
    let without_hidden_data = removed.iter().take_while(|&&element| hidden::find(element, Scope::All).is_none());
    for (slot, &element) in slots.iter_mut().filter(|slot| slot.sources.is_empty()).zip(without_hidden_data) {
        slot.sources.push(element);
    }
}

/// The elements of a list that are equal for the type.
#[derive(Default)]
struct EqualElements {
    read_count: usize,
    written_count: usize,
    /// The hash of the first one's stored item, which includes its hidden data.
    stored_hash: Option<u64>,
    is_stored_differently: bool,
}

/// Fails if `pairs` may have mistaken an element with hidden data for an equal one. `read` and `written` have the hash of
/// each element as the type sees it, before and after the change.
fn refuse_ambiguous_elements(
    elements: &[Part<'_>],
    read: &[u64],
    written: &[u64],
    pairs: &Pairs,
) -> Result<(), ValueFault> {
    let mut groups = ByHash::<EqualElements>::default();
    for (element, &hash) in elements.iter().zip(read) {
        let group = groups.entry(hash).or_default();
        group.read_count += 1;
        group.is_stored_differently |= *group.stored_hash.get_or_insert(element.stored.hash) != element.stored.hash;
    }
    for &hash in written {
        groups.entry(hash).or_default().written_count += 1;
    }
    let is_reordered = !(0..written.len()).filter_map(|index| pairs.source_of(index)).is_sorted();
    // In the examples, `a1` and `a2` are stored with different hidden data, and the type writes `a` for both.
    let is_ambiguous = |group: &EqualElements| match group.written_count {
        // `[a1, a2]` to `[]`: both are removed.
        0 => false,
        // `[a1]` to `[a, a]`: either may be the added one.
        count if count > group.read_count => true,
        // `[a1, a2]` to `[a]`: either may be the removed one.
        count if count < group.read_count => group.is_stored_differently,
        // `[a1, a2, b]` to `[b, a, a]`: the two may have changed places too.
        _ => group.is_stored_differently && is_reordered,
    };
    let mut ambiguous = elements.iter().zip(read).filter(|(_, hash)| is_ambiguous(&groups[hash]));
    ambiguous.try_for_each(|(&element, _)| hidden::ensure_none(element, Problem::EQUAL_ELEMENTS))
}
