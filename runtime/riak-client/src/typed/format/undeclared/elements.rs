//! [`trace`]: finds the stored element that each element of a new list comes from.
//!
//! An element is recognized only by being unchanged, wherever it has moved. So a changed element counts as removed and
//! added, and [`removal`](super::removal) refuses that if the element had hidden data.

use super::change::fingerprint;
use super::hidden::{self, Scope};
use super::part::Part;
use super::probe::Prober;
use super::refusal::{Problem, Refusal};
use crate::typed::format::item::{ByHash, Item, Pairs};

pub(super) struct Origins<'v> {
    /// For each new element, its part in each sibling that has it.
    pub(super) sources: Vec<Vec<Part<'v>>>,
    /// The stored elements that are changed or removed.
    pub(super) removed: Vec<Part<'v>>,
}

/// The elements of a list that are equal for the type.
#[derive(Default)]
struct EqualElements {
    old_count: usize,
    new_count: usize,
    first_stored_hash: Option<u64>,
    is_stored_differently: bool,
}

/// Traces the elements of the array `new`. Each of `siblings` has the stored elements of that array, with the newest first.
pub(super) fn trace<'v>(
    prober: &Prober<'v>,
    new: &'v Item<'v>,
    siblings: &[Vec<Part<'v>>],
) -> Result<Origins<'v>, Refusal> {
    let news: Vec<_> = new.children().iter().map(|element| fingerprint(prober, element)).collect();
    let (mut sources, mut removed) = (vec![Vec::new(); news.len()], Vec::new());
    for elements in siblings {
        let olds: Vec<_> = elements.iter().map(|it| fingerprint(prober, it.old.unwrap_or(it.stored))).collect();
        let mut pairs = Pairs::new(olds.len(), news.len());
        pairs.pair_equal(|index| olds[index], |index| news[index]);
        for index in ambiguous_elements(elements, &olds, &news, &pairs) {
            hidden::refuse_any(prober, elements[index], Problem::EqualElements)?;
        }
        for (index, sources) in sources.iter_mut().enumerate() {
            sources.extend(pairs.source_of(index).map(|source| elements[source]));
        }
        removed.extend(pairs.unpaired_sources().map(|index| elements[index]));
    }
    // A changed element keeps the spelling of a removed one. That is a guess, so it must not move hidden data.
    let without_hidden_data = removed.iter().take_while(|&&part| hidden::find(prober, part, Scope::All).is_none());
    for (sources, &part) in sources.iter_mut().filter(|sources| sources.is_empty()).zip(without_hidden_data) {
        sources.push(part);
    }
    Ok(Origins { sources, removed })
}

/// Returns the indexes of the `elements` that `pairs` may have mistaken for an equal one. `olds` and `news` are the
/// fingerprints of the elements in the two forms.
fn ambiguous_elements(elements: &[Part<'_>], olds: &[u64], news: &[u64], pairs: &Pairs) -> Vec<usize> {
    let mut groups = ByHash::<EqualElements>::default();
    for (element, &old) in elements.iter().zip(olds) {
        let group = groups.entry(old).or_default();
        group.old_count += 1;
        group.is_stored_differently |=
            *group.first_stored_hash.get_or_insert(element.stored.hash) != element.stored.hash;
    }
    for &new in news {
        groups.entry(new).or_default().new_count += 1;
    }
    let is_reordered = !(0..news.len()).filter_map(|index| pairs.source_of(index)).is_sorted();
    let is_ambiguous = |group: &EqualElements| match group.new_count {
        0 => false,
        // Any of them may be the added one.
        count if count > group.old_count => true,
        count => group.is_stored_differently && (count < group.old_count || is_reordered),
    };
    (0..olds.len()).filter(|&index| is_ambiguous(&groups[&olds[index]])).collect()
}
