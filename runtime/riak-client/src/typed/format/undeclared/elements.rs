//! [`combine`]: finds the stored element that each element of a new list comes from, which is called its *source*.
//!
//! An element is recognized only by being unchanged, wherever it has moved. If the type has read `[a, b, c]`, and now
//! writes `[c, a, x]`:
//!
//! | element | result |
//! |--|--|
//! | `c` and `a` | have their stored elements as sources, and so keep all that is stored |
//! | `b` | is reported as removed, even if the program has edited it |
//! | `x` | may be the edited `b`, so a field that is equal in both keeps its stored *spelling*, such as `1.50` for `1.5` |
//!
//! `x` never gets any *hidden data* of `b`: stored data that the type loses, such as an undeclared field.

use super::element_hash::hasher_for;
use super::{Item, Pairs, Part, Problem, Slot, ValueFault, equal_elements, hidden};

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
        siblings_differ: bool,
    ) -> Result<Self, ValueFault> {
        let read_hashes: Vec<_> = stored.iter().map(as_read).map(hash).collect();
        let mut pairs = Pairs::new(read_hashes.len(), new_hashes.len());
        pairs.pair_equal(|index| read_hashes[index], |index| new_hashes[index]);
        equal_elements::refuse_ambiguous(&stored, &read_hashes, new_hashes, &pairs, siblings_differ)?;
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

/// Returns each element of the new list with its sources, and the stored elements that it lacks. Each of `lists` has
/// the elements that one sibling stores, from the newest sibling to the oldest.
pub(super) fn combine<'v>(
    slot: &Slot<'v>,
    lists: Vec<Vec<Part<'v>>>,
) -> Result<(impl Iterator<Item = Slot<'v>> + use<'v>, Vec<Part<'v>>), ValueFault> {
    let lists = pair_with_new_list(slot, lists)?;
    let removed: Vec<_> = lists.iter().flat_map(PairedList::removed).collect();
    if lists.len() > 1 {
        refuse_removal_in_merge(&removed)?;
    }
    refuse_distinct_tags(slot.new, &lists, &removed)?;
    Ok((slots(slot.new, lists, removed.clone()), removed))
}

fn pair_with_new_list<'v>(slot: &Slot<'v>, lists: Vec<Vec<Part<'v>>>) -> Result<Vec<PairedList<'v>>, ValueFault> {
    let (prober, new, siblings_differ) = (slot.sources[0].prober, slot.new.children(), slot.siblings_differ());
    let hash = hasher_for(prober, &mut lists.iter().flatten().map(as_read).chain(new));
    let new_hashes: Vec<_> = new.iter().map(&hash).collect();
    lists.into_iter().map(|stored| PairedList::new(stored, &new_hashes, &hash, siblings_differ)).collect()
}

/// Yields each element of the `new` list with the stored elements that equal it.
///
/// The first element that equals none is taken for an edit of the first `removed` one, and so on. A wrong guess can
/// only write `1.50` for `1.5`, because only elements without hidden data are used in this way.
fn slots<'v>(new: &'v Item<'v>, lists: Vec<PairedList<'v>>, removed: Vec<Part<'v>>) -> impl Iterator<Item = Slot<'v>> {
    // Skipping an element with hidden data would shift all later guesses by one position, so the guesses end there.
    let mut guesses = removed.into_iter().take_while(|&element| !hidden::exists(element));
    new.children().iter().enumerate().map(move |(index, new)| {
        let mut sources: Vec<_> = lists.iter().filter_map(|list| list.source_of(index)).collect();
        if sources.is_empty() {
            sources.extend(guesses.next());
        }
        Slot { new, sources }
    })
}

/// Suppose that `a1` and `a2` differ only in hidden data, and that the siblings are `[a1]` and `[a1, a2]`. The
/// program's merge sees only `[a]` and `[a, a]`. If it removes an `a`, it cannot mean a particular one.
fn refuse_removal_in_merge(removed: &[Part<'_>]) -> Result<(), ValueFault> {
    removed.iter().try_for_each(|&element| hidden::ensure_none(element, Problem::REMOVED_IN_MERGE))
}

/// A CBOR tag that the type ignores is copied like a spelling. If `[99(a), 98(b)]` becomes `[x]`, then `x` may be the
/// edited `b`, and the guess of [`slots`] would move the tag `99` to it. So a guess needs equal tags on all elements.
fn refuse_distinct_tags<'v>(new: &Item<'_>, lists: &[PairedList<'v>], removed: &[Part<'v>]) -> Result<(), ValueFault> {
    let has_ignored_tags = |it: &&Part<'v>| it.stored.is_container() && it.stored.tags() != as_read(it).tags();
    let Some(&tagged) = removed.iter().find(has_ignored_tags) else { return Ok(()) };
    let needs_guess = (0..new.child_count()).any(|index| lists.iter().all(|list| list.source_of(index).is_none()));
    let tags_differ = lists.iter().flat_map(|list| &list.stored).any(|it| it.stored.tags() != tagged.stored.tags());
    if needs_guess && tags_differ { Err(Problem::MAYBE_MOVED.at(tagged)) } else { Ok(()) }
}
