//! [`mix`]: finds the stored element that each element of a new list comes from.
//!
//! An element is recognized only by being unchanged, wherever it has moved. So a changed element is reported as removed.
//!
//! If the type has read `[a, b, c]`, and now writes `[c, a, x]`, then `c` and `a` come from their stored elements, `b` is
//! removed, and `x` is new. `x` may be an edited `b`, so it gets the spelling of `b`, but never its hidden data.

use super::change::fingerprint;
use super::hidden::{self, Scope};
use super::plan::{Action, Plan, Slot};
use super::{ByHash, Item, Pairs, Part, Prober, Problem, ValueFault};

/// Each of `lists` has the elements that one sibling stores for the array `new`, with the newest sibling first.
pub(super) fn mix<'v>(prober: &Prober<'v>, new: &'v Item<'v>, lists: &[Vec<Part<'v>>]) -> Result<Plan<'v>, ValueFault> {
    let news: Vec<_> = new.children().iter().map(|element| fingerprint(prober, element)).collect();
    let mut children: Vec<_> = new.children().iter().map(|new| Slot { new, sources: Vec::new() }).collect();
    let mut removed = Vec::new();
    for elements in lists {
        let olds: Vec<_> = elements.iter().map(|it| fingerprint(prober, it.old.unwrap_or(it.stored))).collect();
        let mut pairs = Pairs::new(olds.len(), news.len());
        pairs.pair_equal(|index| olds[index], |index| news[index]);
        for index in ambiguous_elements(elements, &olds, &news, &pairs) {
            hidden::refuse(prober, elements[index], Problem::EQUAL_ELEMENTS)?;
        }
        for (index, child) in children.iter_mut().enumerate() {
            child.sources.extend(pairs.source_of(index).map(|source| elements[source]));
        }
        removed.extend(pairs.unpaired_sources().map(|index| elements[index]));
    }
    // New and removed elements are paired in their order, for their spelling. The pairing stops at the first element with
    // hidden data, because skipping that element would give each later one the spelling of its neighbour.
    let without_hidden_data = removed.iter().take_while(|&&part| hidden::find(prober, part, Scope::All).is_none());
    for (child, &part) in children.iter_mut().filter(|child| child.sources.is_empty()).zip(without_hidden_data) {
        child.sources.push(part);
    }
    Ok(Plan { action: Action::Assemble(children), removed })
}

/// The elements of a list that are equal for the type.
#[derive(Default)]
struct EqualElements {
    old_count: usize,
    new_count: usize,
    /// The hash of the first one's stored item, which includes its hidden data.
    stored_hash: Option<u64>,
    is_stored_differently: bool,
}

/// Returns the indexes of the `elements` that `pairs` may have mistaken for an equal one. `olds` and `news` are hashes of
/// what the type writes for each element, before and after the change.
fn ambiguous_elements(elements: &[Part<'_>], olds: &[u64], news: &[u64], pairs: &Pairs) -> Vec<usize> {
    let mut groups = ByHash::<EqualElements>::default();
    for (element, &old) in elements.iter().zip(olds) {
        let group = groups.entry(old).or_default();
        group.old_count += 1;
        group.is_stored_differently |= *group.stored_hash.get_or_insert(element.stored.hash) != element.stored.hash;
    }
    for &new in news {
        groups.entry(new).or_default().new_count += 1;
    }
    let is_reordered = !(0..news.len()).filter_map(|index| pairs.source_of(index)).is_sorted();
    // In the examples, `a1` and `a2` are stored with different hidden data, and the type writes `a` for both.
    let is_ambiguous = |group: &EqualElements| match group.new_count {
        // `[a1, a2]` to `[]`: both are removed.
        0 => false,
        // `[a1]` to `[a, a]`: either may be the added one.
        count if count > group.old_count => true,
        // `[a1, a2]` to `[a]`: either may be the removed one.
        count if count < group.old_count => group.is_stored_differently,
        // `[a1, a2, b]` to `[b, a, a]`: the two may have changed places too.
        _ => group.is_stored_differently && is_reordered,
    };
    (0..olds.len()).filter(|&index| is_ambiguous(&groups[&olds[index]])).collect()
}
