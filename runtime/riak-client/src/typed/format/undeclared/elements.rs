//! [`combine`]: finds the stored element that each element of a new list comes from, which is called its *source*.
//!
//! An element is recognized only by being unchanged, wherever it has moved. If the type has read `[a, b, c]`, and now writes
//! `[c, a, x]`:
//!
//! | element | result |
//! |--|--|
//! | `c` and `a` | have their stored elements as sources, and so keep all that is stored |
//! | `b` | is reported as removed, even if the program has edited it |
//! | `x` | may be the edited `b`, so a field that is equal in both keeps its stored *spelling*, such as `1.50` for `1.5` |
//!
//! `x` never gets any *hidden data* of `b`: stored data that the type loses, such as an undeclared field.

use super::element_hash::hasher_for;
use super::{Item, Pairs, Part, Prober, Problem, Slot, ValueFault, equal_elements, hidden};

/// The elements that one sibling stores, paired with the equal elements of the new list.
struct PairedList<'v> {
    stored: Vec<Part<'v>>,
    pairs: Pairs,
}

impl<'v> PairedList<'v> {
    /// `hash` is the same for equal elements, and `new_hashes` has its result for each new element.
    fn new(
        stored: Vec<Part<'v>>,
        new_hashes: &[u64],
        hash: impl Fn(&'v Item<'v>) -> u64,
        is_merged: bool,
    ) -> Result<Self, ValueFault> {
        let read_hashes: Vec<_> = stored.iter().map(as_read).map(hash).collect();
        let mut pairs = Pairs::new(read_hashes.len(), new_hashes.len());
        pairs.pair_equal(|index| read_hashes[index], |index| new_hashes[index]);
        equal_elements::refuse_ambiguous(&stored, &read_hashes, new_hashes, &pairs, is_merged)?;
        Ok(Self { stored, pairs })
    }

    fn source_of(&self, new_index: usize) -> Option<Part<'v>> {
        self.pairs.source_of(new_index).map(|index| self.stored[index])
    }

    fn removed(&self) -> impl Iterator<Item = Part<'v>> {
        self.pairs.unpaired_sources().map(|index| self.stored[index])
    }
}

/// Returns a stored element as the program has seen it.
fn as_read<'v>(element: &Part<'v>) -> &'v Item<'v> {
    element.reencoded.unwrap_or(element.stored)
}

/// Returns each element of `new` with its sources, and the stored elements that `new` lacks. Each of `lists` has the elements
/// that one sibling stores, from the newest sibling to the oldest.
pub(super) fn combine<'v>(
    prober: &'v Prober<'v>,
    new: &'v Item<'v>,
    lists: Vec<Vec<Part<'v>>>,
) -> Result<(impl Iterator<Item = Slot<'v>> + use<'v>, Vec<Part<'v>>), ValueFault> {
    let hash = hasher_for(prober, &mut lists.iter().flatten().map(as_read).chain(new.children()));
    let new_hashes: Vec<_> = new.children().iter().map(&hash).collect();
    let is_merged = lists.len() > 1;
    let lists: Vec<_> =
        lists.into_iter().map(|it| PairedList::new(it, &new_hashes, &hash, is_merged)).collect::<Result<_, _>>()?;
    let removed: Vec<_> = lists.iter().flat_map(PairedList::removed).collect();
    // Suppose that `a1` and `a2` differ only in hidden data. A merge sees the siblings `[a1]` and `[a1, a2]` as `[a]` and
    // `[a, a]`. So if it removes an element, it cannot have known which one.
    if is_merged {
        removed.iter().try_for_each(|&element| hidden::ensure_none(element, Problem::SIBLINGS_DIFFER))?;
    }
    let mut spelling_sources = spelling_sources(removed.clone());
    let slots = new.children().iter().enumerate().map(move |(index, new)| {
        let mut sources: Vec<_> = lists.iter().filter_map(|list| list.source_of(index)).collect();
        if sources.is_empty() {
            sources.extend(spelling_sources.next());
        }
        Slot { new, sources }
    });
    Ok((slots, removed))
}

/// Yields a source for each new element that equals no stored one, as `b` is for `x`. The first such element is taken for an edit
/// of the first `removed` one, and so on. A wrong guess can only write `1.50` for `1.5`, because these sources have no hidden data.
fn spelling_sources(removed: Vec<Part<'_>>) -> impl Iterator<Item = Part<'_>> {
    // Skipping an element with hidden data would shift all later sources by one position, so the sources end there.
    removed.into_iter().take_while(|&element| !hidden::exists(element))
}
